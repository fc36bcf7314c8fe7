#include "common/secrets/request_secrets.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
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

}  // namespace

std::string HideSecrets(absl::string_view text) { return WithoutDigests(MaskValue(text), text); }

std::string HideSecretsInQueries(absl::string_view text) {
  std::string hidden;
  for (std::size_t query = text.find('?'); query != text.npos; query = text.find('?')) {
    const std::size_t end = std::min(text.find_first_of(" \t\r\n", query), text.size());
    absl::StrAppend(&hidden, text.substr(0, query), HideSecrets(text.substr(query, end - query)));
    text.remove_prefix(end);
  }
  return absl::StrCat(hidden, text);
}

std::string HideSecretsInHeader(absl::string_view name, absl::string_view value) {
  if (!IsSecretKey(name) && !absl::EqualsIgnoreCase(name, "Cookie")) return HideSecrets(value);
  const bool has_placeholder = std::any_of(std::begin(kPlaceholders), std::end(kPlaceholders),
                                           [value](absl::string_view one) { return absl::StrContains(value, one); });
  return has_placeholder ? HideSecrets(value) : kHiddenSecret;
}

std::string HideSecretsInBody(absl::string_view body) {
  if (absl::StartsWith(absl::StripLeadingAsciiWhitespace(body), "<")) return WithoutDigests(MaskXml(body), body);
  return HideSecrets(absl::StartsWith(body, "--") ? HideSecretParts(body) : body);
}

}  // namespace jettyfleet
