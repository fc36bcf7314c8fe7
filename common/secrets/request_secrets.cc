#include "common/secrets/request_secrets.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/secrets/mask_secrets.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kPlaceholders[] = {"${user}", "${password}", "${secret}"};

// Takes the result of masking `original`. It restores the placeholders, and removes the digest from the other masks.
std::string WithoutDigests(std::string masked, absl::string_view original) {
  for (const absl::string_view placeholder : kPlaceholders) {
    if (!absl::StrContains(original, placeholder)) continue;
    const std::string quoted = absl::StrCat("\"", placeholder, "\"");
    absl::StrReplaceAll({{MaskOf(placeholder), placeholder}, {MaskOf(quoted), quoted}}, &masked);
  }
  const std::size_t stars = absl::string_view(kHiddenSecret).size();
  const std::size_t digits = MaskOf("").size() - stars;
  for (std::size_t at = masked.find(kHiddenSecret); at != std::string::npos; at = masked.find(kHiddenSecret, at + 1)) {
    const std::string digest = masked.substr(at + stars, digits);
    if (digest.size() == digits && std::all_of(digest.begin(), digest.end(), absl::ascii_isxdigit)) {
      masked.erase(at + stars, digits);
    }
  }
  return masked;
}

// Each part of such a body names its field in a header, and has the value after an empty line.
std::string HideSecretParts(absl::string_view body) {
  constexpr absl::string_view kName = " name=\"";
  std::string hidden;
  for (std::size_t name = body.find(kName); name != body.npos; name = body.find(kName)) {
    name += kName.size();
    const bool is_secret = IsSecretKey(body.substr(name, body.find('"', name) - name));
    const std::size_t empty_line = std::min(body.find("\n\r\n", name), body.find("\n\n", name));
    const std::size_t value = is_secret && empty_line != body.npos ? body.find('\n', empty_line + 1) + 1 : name;
    absl::StrAppend(&hidden, body.substr(0, value));
    body.remove_prefix(value);
    if (value == name) continue;
    absl::StrAppend(&hidden, kHiddenSecret);
    body.remove_prefix(std::min({body.find("\r\n--"), body.find("\n--"), body.size()}));
  }
  return absl::StrCat(hidden, body);
}

bool HasPlaceholder(absl::string_view text) {
  return absl::c_any_of(kPlaceholders, [text](absl::string_view one) { return absl::StrContains(text, one); });
}

// In a query or a form, only '&' ends a value, and a name may have encoded brackets.
std::string HideSecretFields(absl::string_view fields) {
  std::vector<std::string> hidden;
  for (const absl::string_view field : absl::StrSplit(fields, '&')) {
    const std::pair<absl::string_view, absl::string_view> pair = absl::StrSplit(field, absl::MaxSplits('=', 1));
    const std::string name = absl::StrReplaceAll(absl::AsciiStrToLower(pair.first), {{"%5b", "["}, {"%5d", "]"}});
    const bool is_secret = IsSecretKey(pair.first) || IsSecretKey(name) || absl::EndsWith(name, "jwt") ||
                           absl::EndsWith(name, "sessionid");
    const bool has_literal_value = !pair.second.empty() && !HasPlaceholder(pair.second);
    hidden.push_back(is_secret && has_literal_value ? absl::StrCat(pair.first, "=", kHiddenSecret)
                                                    : HideSecrets(field));
  }
  return absl::StrJoin(hidden, "&");
}

// This is how curl and its like take a login: -u USER:PASSWORD, also as the last of several options.
std::string HideLoginOptions(absl::string_view text) {
  std::vector<std::string> words = absl::StrSplit(text, ' ');
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& option = words[i - 1];
    const bool takes_login = option == "--user" || (absl::StartsWith(option, "-") && absl::EndsWith(option, "u"));
    if (takes_login && absl::StrContains(words[i], ':')) words[i] = kHiddenSecret;
  }
  return absl::StrJoin(words, " ");
}

}  // namespace

std::string HideSecrets(absl::string_view text) { return HideLoginOptions(WithoutDigests(MaskValue(text), text)); }

std::string HideSecretsInQueries(absl::string_view text) {
  std::string hidden;
  for (std::size_t query = text.find('?'); query != text.npos; query = text.find('?')) {
    const std::size_t end = std::min(text.find_first_of(" \t\r\n\"", query), text.size());
    absl::StrAppend(&hidden, text.substr(0, query + 1), HideSecretFields(text.substr(query + 1, end - query - 1)));
    text.remove_prefix(end);
  }
  return absl::StrCat(hidden, text);
}

std::string HideSecretsInHeader(absl::string_view name, absl::string_view value) {
  if (!IsSecretKey(name) && !absl::EqualsIgnoreCase(name, "Cookie")) return HideSecrets(value);
  return HasPlaceholder(value) ? HideSecrets(value) : kHiddenSecret;
}

std::string HideSecretsInBody(absl::string_view body) {
  if (absl::StartsWith(absl::StripLeadingAsciiWhitespace(body), "<")) return WithoutDigests(MaskXml(body), body);
  if (absl::StartsWith(body, "--")) return HideSecrets(HideSecretParts(body));
  const bool is_form = body.find_first_of("={[\n") == body.find('=');
  return is_form ? HideSecretFields(body) : HideSecrets(body);
}

}  // namespace jettyfleet
