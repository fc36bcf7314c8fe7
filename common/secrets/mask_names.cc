#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/secrets/mask_secrets.h"

namespace jettyfleet {
namespace {

// Anywhere in a name.
constexpr absl::string_view kSecretParts[] = {
    "password", "passwd",  "passphrase", "pwd",         "secret",      "token",     "credential", "apikey",
    "api-key",  "api_key", "privatekey", "private-key", "private_key", "accesskey", "access-key", "access_key"};
// At the end of a word: DB_PASS, dbpass.
constexpr absl::string_view kSecretEnds[] = {"pass", "passw", "passcode", "passkey", "pswd",   "psw",
                                             "pw",   "psk",   "cred",     "creds",   "bearer", "authorization"};
// The same, unless the name's last word says that it only is about the secret.
constexpr absl::string_view kDoubtfulEnds[] = {"key", "keys", "auth", "salt", "private", "sig", "signature"};
constexpr absl::string_view kDescriptions[] = {
    "algorithm",  "alias",    "aliases",  "bits",     "cert",    "class",   "column",  "conf",  "config",
    "constraint", "count",    "dir",      "domain",   "enabled", "factory", "format",  "host",  "id",
    "length",     "location", "method",   "methods",  "mode",    "module",  "name",    "names", "path",
    "policy",     "port",     "provider", "required", "schemes", "size",    "timeout", "ttl",   "type"};
// These only look like a secret's. As two words they are one: COM_PASS.
constexpr absl::string_view kHarmlessWords[] = {"bypass", "compass", "donkey",   "encompass", "monkey",
                                                "sacred", "surpass", "trespass", "turkey"};
// In one word or in two.
constexpr absl::string_view kHarmlessPairs[] = {
    "foreignkey", "hotkey",         "keymanager",     "keyspace",   "keystore",     "keytab",    "passthrough",
    "primarykey", "privatedevices", "privatenetwork", "privatetmp", "privateusers", "publickey", "resauth"};
// Ends of names in Jetty and Java, without what parts their words: yes or no, a number, an address, a method.
constexpr absl::string_view kKnownNames[] = {
    "allowcredentials", "clientsecretbasic",     "clientsecretpost", "maxsettingskeys", "logoutwhenidtokenisexpired",
    "needclientauth",   "authorizationendpoint", "mailsmtpauth",     "tokenendpoint",   "wantclientauth"};
constexpr absl::string_view kKnownPackages[] = {"com.sun.", "jakarta.",           "java.", "javax.",
                                                "jdk.",     "org.eclipse.jetty.", "sun."};

template <typename List>
bool Has(const List& list, absl::string_view word) {
  return std::find(std::begin(list), std::end(list), word) != std::end(list);
}

template <typename List>
bool EndsWithOneOf(const List& list, absl::string_view word) {
  return std::any_of(std::begin(list), std::end(list),
                     [word](absl::string_view end) { return absl::EndsWith(word, end); });
}

// In lower case: "DB2Pass.theKEY" is db, pass, the, key.
std::vector<std::string> Words(absl::string_view name) {
  std::vector<std::string> words;
  bool goes_on = false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (!absl::ascii_isalpha(name[i])) {
      goes_on = false;
      continue;
    }
    // The last capital of several begins the next word: API|Key.
    const bool begins = absl::ascii_isupper(name[i]) && i > 0 &&
                        (absl::ascii_islower(name[i - 1]) || (i + 1 < name.size() && absl::ascii_islower(name[i + 1])));
    if (!goes_on || begins) words.emplace_back();
    words.back().push_back(absl::ascii_tolower(name[i]));
    goes_on = true;
  }
  return words;
}

bool HasSecretPart(absl::string_view lower_name) {
  return std::any_of(std::begin(kSecretParts), std::end(kSecretParts),
                     [lower_name](absl::string_view part) { return absl::StrContains(lower_name, part); });
}

bool IsHarmless(const std::vector<std::string>& words, std::size_t at) {
  return Has(kHarmlessWords, words[at]) || Has(kHarmlessPairs, words[at]) ||
         (at > 0 && Has(kHarmlessPairs, absl::StrCat(words[at - 1], words[at]))) ||
         (at + 1 < words.size() && Has(kHarmlessPairs, absl::StrCat(words[at], words[at + 1])));
}

bool HasSecretWord(const std::vector<std::string>& words) {
  const bool describes = !words.empty() && Has(kDescriptions, words.back());
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool secret = EndsWithOneOf(kSecretEnds, words[i]) || (!describes && EndsWithOneOf(kDoubtfulEnds, words[i]));
    if (secret && !IsHarmless(words, i)) return true;
  }
  return false;
}

}  // namespace

bool IsSecretKey(absl::string_view key) {
  absl::ConsumePrefix(&key, "-D");
  // Most words of a text are short, and the shortest name is "pw".
  if (key.size() < 2) return false;
  std::string letters;
  for (const char c : key) {
    if (absl::ascii_isalnum(c)) letters.push_back(absl::ascii_tolower(c));
  }
  if (EndsWithOneOf(kKnownNames, letters)) return false;
  if (HasSecretPart(absl::AsciiStrToLower(key))) return true;
  // Of a path, and of what Java and Jetty name by package, the last part says what it is.
  key.remove_prefix(key.rfind('/') + 1);
  for (const absl::string_view package : kKnownPackages) {
    if (!absl::StartsWith(key, package)) continue;
    key.remove_prefix(key.rfind('.') + 1);
    break;
  }
  return HasSecretWord(Words(key));
}

bool IsSecretKeyBeforeBlank(absl::string_view key, absl::string_view value) {
  if (!IsSecretKey(key)) return false;
  const bool plain = std::all_of(key.begin(), key.end(), absl::ascii_isalpha);
  const bool sentence = absl::StripAsciiWhitespace(value).find_first_of(" \t") != absl::string_view::npos;
  return !plain || !sentence || HasSecretPart(absl::AsciiStrToLower(key));
}

bool IsServerWithPort(absl::string_view text, std::size_t begin, std::size_t end) {
  if (begin == 0 || (text[begin - 1] != '/' && text[begin - 1] != '@') || text.substr(end, 1) != ":") return false;
  std::size_t port = end + 1;
  while (port < text.size() && absl::ascii_isdigit(text[port])) ++port;
  return port > end + 1 && (port == text.size() || absl::ascii_isspace(text[port]) ||
                            absl::string_view("/,;?\"'<").find(text[port]) != absl::string_view::npos);
}

}  // namespace jettyfleet
