// This reads the entries of a .conf file according to a table of its keys.
#ifndef JETTYFLEET_COMMON_SETTINGS_READER_H_
#define JETTYFLEET_COMMON_SETTINGS_READER_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "common/settings/syntax.h"

namespace jettyfleet {

struct ConfKey {
  enum class Form {
    kSingle,
    kList,
    kHostList,     // Commas and spaces separate its items even between quotes.
    kText,         // It may contain '#', quotes and brackets, as URLs and mail addresses do.
    kAddressList,  // It is a text, or a list of quoted texts.
    kForeignText,  // Only the site's own program knows its syntax.
    kPassword,     // Without quotes it extends to the end of the line.
  };
  enum class Empty { kRefused, kOnlyQuoted, kBetterQuoted, kAllowed };
  // A key may always be repeated with the same value.
  enum class Repeat { kRefused, kAdds, kReplaces };
  // Returns the value in its canonical form, or an error whose message can follow the key's name.
  using Check = absl::StatusOr<std::string> (*)(const std::string& value);

  absl::string_view name;
  Form form = Form::kSingle;
  Empty empty = Empty::kRefused;
  Repeat repeat = Repeat::kRefused;
  Check check = nullptr;
};

struct ConfValue {
  int line = 0;
  std::vector<std::string> items;  // An empty value has none.
};
using ConfValues = std::map<std::string, ConfValue>;

// Returns the valid entries and reports the others. Of two conflicting values, the first is returned.
ConfValues ReadConfEntries(absl::Span<const ConfEntry> entries, absl::Span<const ConfKey> keys,
                           FileDiagnostics* diagnostics);

// Names the valid keys, and the entry's key unless that may be a part of a secret.
std::string UnknownKeyMessage(const ConfEntry& entry, absl::Span<const ConfKey> keys);

// Does the same as ReadConfEntries for a file without sections.
ConfValues ReadConf(absl::string_view bytes, absl::Span<const ConfKey> keys, FileDiagnostics* diagnostics);

// Returns the key's items with commas between them, or an empty text if it is not set.
std::string ConfText(const ConfValues& values, const std::string& key);

// Returns a null pointer if there is no such key.
const ConfKey* FindConfKey(absl::Span<const ConfKey> keys, absl::string_view name);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SETTINGS_READER_H_
