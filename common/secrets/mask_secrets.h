// Configuration as text without its secrets.
#ifndef JETTYFLEET_COMMON_SECRETS_MASK_SECRETS_H_
#define JETTYFLEET_COMMON_SECRETS_MASK_SECRETS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// "***" and four hexadecimal digits of the value's SHA-256: enough to see that two values differ (but for one case in
// 65,536), too little to find a value by trying.
std::string MaskOf(absl::string_view value);

// The digits of a mask would let a reader test guesses of the secret. Before masked text is shown, this class replaces
// them with a count, so that equal secrets still look equal in all texts that one object has numbered.
class MaskNumbering {
 public:
  std::string Apply(absl::string_view text);

 private:
  std::map<std::string, std::size_t> numbers_;
};

// One value, or a whole command line: masked are what begins with OBF:, MD5: or CRYPT:, a URL's USER:PASSWORD@, and
// what stands behind a secret's name: NAME=VALUE, "NAME": VALUE, --NAME VALUE.
std::string MaskValue(absl::string_view value);

// NAME=VALUE, as in an environment: all of the value if it is a secret by its name, else as MaskValue does.
std::string MaskSetting(absl::string_view setting);

enum class TextKind {
  kLines,  // ini, properties, environment files: KEY=VALUE or KEY: VALUE a line
  kRealm,  // a realm's users, USER: PASSWORD[,ROLE...] a line
  kXml,
};

// By the file's name; what is not known is taken for lines.
TextKind TextKindOf(absl::string_view path);

// A whole file, comments too. Rather masks too much than too little. Private keys in PEM are masked as a block.
std::string MaskSecrets(absl::string_view text, TextKind kind);

// Names that belong to secrets.

// Whether what stands under this key is a secret by its name, in whatever spelling: DB_PASS, stopKey, api.key,
// -Ddb.password, ... In doubt it is one. Not so what only describes one (keyStorePath, key.alias) and what Jetty and
// Java themselves have under such names (needClientAuth).
bool IsSecretKey(absl::string_view key);

// The same for a name that only a blank parts from its value, as properties may have it: "Key managers are ..." is
// a sentence.
bool IsSecretKeyBeforeBlank(absl::string_view key, absl::string_view value);

// Whether text[begin, end) is a server that only sounds like a secret: redis://auth:6379, with the port behind `end`.
bool IsServerWithPort(absl::string_view text, std::size_t begin, std::size_t end);

// One tag of XML text, broken ones too.

// All positions count from the beginning of the text that was read.
struct XmlTag {
  struct Attribute {
    absl::string_view name;
    // Of the value, without its quotes. It may reach beyond the tag's end, see `doubtful`.
    std::size_t begin = 0;
    std::size_t end = 0;
    // The value holds a '<', which XML forbids, or its quote is never closed: nobody can say where the tag ends. It
    // then ends, for us, at that '<', so that a tag that begins there is seen as well.
    bool doubtful = false;
  };

  absl::string_view name;  // with the '!' or '?' of a declaration or an instruction
  std::vector<Attribute> attributes;
  // Just past its '>', or at a '<' before that, or the end of the text.
  std::size_t end = 0;
  bool closes = false;       // </NAME>
  bool empty = false;        // <NAME/>
  bool well_formed = false;  // an opening or closing tag just as XML wants it
};

// Whether markup may begin at the '<' that stands at `at`: "1 < 2" is none.
bool BeginsMarkup(absl::string_view text, std::size_t at);

// The tag, declaration or instruction that begins at the '<' at `at`. An apostrophe is a quote only behind a '='. Takes
// time for what it reads, and reads no further than the attributes' ends.
XmlTag ReadXmlTag(absl::string_view text, std::size_t at);

// Works on the text, not on a parsed document, so that comments, layout and broken XML stay as they are. Masked are:
// everything within an element that is a secret's by its name, or by a name or value of an attribute (<Set
// name="password">), and that element's own values save those that name it; the text and the values after a text that
// is such a name itself (<Arg>password</Arg><Arg>...); in texts and values what follows "password:" or "password =" on
// a line; and what MaskValue masks anywhere. In comments, instructions and CDATA as outside of them. Where broken XML
// leaves it open what belongs to a secret, more is masked rather than less: to the text's end if a secret's element, or
// a quote, is never closed. Takes time and space for the text's length.
std::string MaskXml(absl::string_view text);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SECRETS_MASK_SECRETS_H_
