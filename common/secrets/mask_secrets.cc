#include "common/secrets/mask_secrets.h"

#include <openssl/sha.h>

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kObfuscated[] = {"OBF:", "MD5:", "CRYPT:"};

bool IsKeyCharacter(char c) {
  return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-' || c == '[' || c == ']';
}

// Past the quote that closes what opens here. An escaped quote closes only what an escaped one opened, and 'it'\''s' is
// one value.
std::size_t EndOfQuoted(absl::string_view text, std::size_t from) {
  const char quote = text[from];
  const bool escaped = from > 0 && text[from - 1] == '\\';
  for (std::size_t at = from + 1; at < text.size(); ++at) {
    if (text[at] != quote || (quote == '"' && !escaped && text[at - 1] == '\\')) continue;
    if (quote != '\'' || !absl::StartsWith(text.substr(at), "'\\''")) return at + 1;
    at += 3;
  }
  return text.size();
}

// Past the brace that closes what opens here, and what opens within it. "}}" is a '}' within, as SQL Server's URLs have
// it.
std::size_t EndOfBraces(absl::string_view text, std::size_t from) {
  const char opening = text[from];
  const char closing = opening == '{' ? '}' : ']';
  int depth = 0;
  for (std::size_t at = from; at < text.size(); ++at) {
    if (text[at] == opening) ++depth;
    if (text[at] != closing || --depth > 0) continue;
    if (text.substr(at + 1, 1) != "}") return at + 1;
    depth = 1;
    ++at;
  }
  return text.size();
}

// Where a value within a longer text ends: a URL's parameter, a word, or what stands in quotes or braces.
std::size_t EndOfValue(absl::string_view text, std::size_t from, absl::string_view ends = "&;\"'<>") {
  if (from < text.size() && (text[from] == '"' || text[from] == '\'')) return EndOfQuoted(text, from);
  if (from < text.size() && (text[from] == '{' || text[from] == '[')) return EndOfBraces(text, from);
  while (from < text.size() && !absl::ascii_isspace(text[from]) && ends.find(text[from]) == absl::string_view::npos) {
    from += absl::StartsWith(text.substr(from), "\\ ") ? 2 : 1;
  }
  return from;
}

// OBF:..., MD5:..., CRYPT:... wherever they stand.
std::string MaskObfuscated(absl::string_view text) {
  std::string masked;
  for (std::size_t at = 0; at < text.size();) {
    std::size_t end = at;
    for (const absl::string_view prefix : kObfuscated) {
      const std::size_t value = at + prefix.size();
      if (!absl::StartsWithIgnoreCase(text.substr(at), prefix)) continue;
      if (const std::size_t value_end = EndOfValue(text, value); value_end > value) end = value_end;
    }
    if (end == at) {
      masked.push_back(text[at++]);
    } else {
      absl::StrAppend(&masked, MaskOf(text.substr(at, end - at)));
      at = end;
    }
  }
  return masked;
}

// SCHEME://USER:PASSWORD@ and Oracle's USER/PASSWORD@. The user goes as well: where it ends cannot always be told.
std::string MaskUserInfo(absl::string_view text) {
  std::string masked;
  while (!text.empty()) {
    std::size_t start = text.find("://");
    const std::size_t oracle = text.find(":thin:");
    if (start != absl::string_view::npos) start += 3;
    if (oracle != absl::string_view::npos && oracle + 6 < start) start = oracle + 6;
    if (start == absl::string_view::npos) break;
    std::size_t end = start;
    while (end < text.size() && !absl::ascii_isspace(text[end]) && text[end] != '"' && text[end] != '<') ++end;
    // A password may hold a '/' or an '@' that was not escaped, so that the last '@' counts: that of the servers, and
    // only without one there that of the parameters.
    const absl::string_view word = text.substr(start, end - start);
    std::size_t at = word.substr(0, word.find_first_of("?;")).rfind('@');
    if (at == absl::string_view::npos) at = word.rfind('@');
    absl::StrAppend(&masked, text.substr(0, start));
    if (at != absl::string_view::npos && at > 0) {
      absl::StrAppend(&masked, MaskOf(text.substr(start, at)));
      start += at;
    }
    absl::StrAppend(&masked, text.substr(start, end - start));
    text.remove_prefix(end);
  }
  absl::StrAppend(&masked, text);
  return masked;
}

std::size_t SkipBlanks(absl::string_view text, std::size_t at) {
  return std::min(text.find_first_not_of(" \t", at), text.size());
}

struct Range {
  std::size_t begin = 0;
  std::size_t end = 0;
};

// The value of the secret whose name is text[begin, end); empty where there is none.
Range ValueOfName(absl::string_view text, std::size_t begin, std::size_t end) {
  // An option's value may hold what would end a URL's parameter.
  const bool option = text[begin] == '-';
  const absl::string_view ends = option ? "\"" : "&;\"'<>";
  const std::size_t separator = std::min(text.find_first_not_of("\\\"' \t?+", end), text.size());
  std::size_t value = separator + 1;
  if (separator < text.size() && text[separator] == '=') {
    if (absl::ascii_isspace(text[separator - 1])) value = SkipBlanks(text, value);
  } else if (separator < text.size() && text[separator] == ':' && text.substr(value, 2) != "//" &&
             !IsServerWithPort(text, begin, end)) {
    value = SkipBlanks(text, value);
    // Authorization: Bearer ...
    if (value > separator + 1 && value < text.size() && absl::string_view("\\\"'{[").find(text[value]) == text.npos)
      return {value, std::min(text.find_first_of("\"'\n", value), text.size())};
  } else if (option && end < text.size() && absl::ascii_isblank(text[end])) {
    value = SkipBlanks(text, end);
  } else {
    return {};
  }
  // The quotes of a text within quotes.
  if (const std::size_t quote = text.find_first_not_of('\\', value); quote != text.npos && text[quote] == '"')
    value = quote;
  return {value, EndOfValue(text, value, ends)};
}

// What stands behind a secret's name, anywhere in a text.
std::string MaskParameters(absl::string_view text) {
  std::string masked;
  std::size_t copied = 0;
  for (std::size_t key = 0; key < text.size();) {
    std::size_t end = key;
    while (end < text.size() && IsKeyCharacter(text[end])) ++end;
    const Range value = end > key && IsSecretKey(text.substr(key, end - key)) ? ValueOfName(text, key, end) : Range();
    if (value.end > value.begin) {
      absl::StrAppend(&masked, text.substr(copied, value.begin - copied),
                      MaskOf(text.substr(value.begin, value.end - value.begin)));
      copied = end = value.end;
    }
    key = std::max(end, key + 1);
  }
  absl::StrAppend(&masked, text.substr(copied));
  return masked;
}

// KEY=VALUE, KEY: VALUE, or a property's "KEY VALUE", also commented out or exported.
std::string MaskLine(absl::string_view line) {
  std::size_t key = 0;
  while (key < line.size() && !IsKeyCharacter(line[key])) ++key;
  if (absl::StartsWith(line.substr(key), "-D")) key += 2;
  if (absl::StartsWith(line.substr(key), "export ")) key += 7;
  std::size_t end = key;
  while (end < line.size() && IsKeyCharacter(line[end])) ++end;
  if (IsSecretKey(line.substr(key, end - key))) {
    std::size_t value = end;
    while (value < line.size() && (absl::ascii_isspace(line[value]) || line[value] == '?' || line[value] == '+'))
      ++value;
    const bool separated = value < line.size() && (line[value] == '=' || line[value] == ':');
    if (separated) ++value;
    while (value < line.size() && absl::ascii_isspace(line[value])) ++value;
    const bool secret = separated || IsSecretKeyBeforeBlank(line.substr(key, end - key), line.substr(value));
    if (secret && value > end && value < line.size())
      return absl::StrCat(line.substr(0, value), MaskOf(line.substr(value)));
  }
  return MaskValue(line);
}

// USER: PASSWORD[,ROLE...]
std::string MaskRealmLine(absl::string_view line) {
  const std::size_t separator = line.find_first_of(":=");
  if (separator == absl::string_view::npos) return MaskLine(line);
  std::size_t value = separator + 1;
  while (value < line.size() && absl::ascii_isspace(line[value])) ++value;
  const std::size_t end = std::min(line.find(',', value), line.size());
  if (value >= end) return std::string(line);
  return absl::StrCat(line.substr(0, value), MaskOf(line.substr(value, end - value)), line.substr(end));
}

std::string MaskLines(absl::string_view text, std::string (*mask_line)(absl::string_view)) {
  std::vector<std::string> lines;
  // A line that ends with a backslash goes on in the next, and so does a secret.
  bool secret_goes_on = false;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    std::string masked = secret_goes_on && !line.empty() ? MaskOf(line) : mask_line(line);
    secret_goes_on = absl::EndsWith(absl::StripTrailingAsciiWhitespace(line), "\\") && masked != line;
    lines.push_back(std::move(masked));
  }
  return absl::StrJoin(lines, "\n");
}

// Everything between the lines BEGIN and END of a private key; to the end of the text where the key is cut short.
std::string MaskPrivateKeys(absl::string_view text) {
  std::string masked;
  for (;;) {
    const std::size_t begin = text.find("-----BEGIN ");
    if (begin == absl::string_view::npos) break;
    std::size_t line_end = text.find('\n', begin);
    if (line_end == absl::string_view::npos) line_end = text.size();
    absl::StrAppend(&masked, text.substr(0, line_end));
    const bool is_private = absl::StrContains(text.substr(begin, line_end - begin), "PRIVATE KEY");
    text.remove_prefix(line_end);
    if (!is_private) continue;
    const std::size_t end = std::min(text.find("-----END "), text.size());
    absl::StrAppend(&masked, "\n", MaskOf(text.substr(0, end)), "\n");
    text.remove_prefix(end);
  }
  absl::StrAppend(&masked, text);
  return masked;
}

}  // namespace

std::string MaskOf(absl::string_view value) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(value.data()), value.size(), digest);
  return absl::StrCat("***", absl::BytesToHexString({reinterpret_cast<const char*>(digest), 2}));
}

std::string MaskNumbering::Apply(absl::string_view text) {
  constexpr std::string_view kStars = "***";
  constexpr std::size_t kDigits = 4;
  std::string numbered(text);
  for (std::size_t at = numbered.find(kStars); at != std::string::npos; at = numbered.find(kStars, at + 1)) {
    const std::string digits = numbered.substr(at + kStars.size(), kDigits);
    if (digits.size() < kDigits || digits.find_first_not_of("0123456789abcdef") != std::string::npos) continue;
    const std::size_t number = numbers_.try_emplace(digits, numbers_.size() + 1).first->second;
    numbered.replace(at + kStars.size(), kDigits, absl::StrCat(absl::Hex(number, absl::kZeroPad4)));
  }
  return numbered;
}

std::string MaskValue(absl::string_view value) { return MaskParameters(MaskUserInfo(MaskObfuscated(value))); }

std::string MaskSetting(absl::string_view setting) {
  const std::size_t equals = setting.find('=');
  const absl::string_view name = setting.substr(0, equals);
  // A command or an address is no name, and may hold secrets by itself: redis://:PASSWORD@cache/?token=...
  const bool named = equals != absl::string_view::npos &&
                     name.find_first_of(" \t\r\n\"'@?&;") == absl::string_view::npos &&
                     !absl::StrContains(name, "://") && IsSecretKey(name);
  if (!named || equals + 1 == setting.size()) return MaskValue(setting);
  return absl::StrCat(name, "=", MaskOf(setting.substr(equals + 1)));
}

TextKind TextKindOf(absl::string_view path) {
  const std::string name = absl::AsciiStrToLower(path.substr(path.rfind('/') + 1));
  if (absl::EndsWith(name, ".xml")) return TextKind::kXml;
  if (absl::StrContains(name, "realm") || absl::StrContains(name, "users")) return TextKind::kRealm;
  return TextKind::kLines;
}

std::string MaskSecrets(absl::string_view text, TextKind kind) {
  const std::string without_keys = MaskPrivateKeys(text);
  if (kind == TextKind::kXml) return MaskXml(without_keys);
  return MaskLines(without_keys, kind == TextKind::kRealm ? MaskRealmLine : MaskLine);
}

}  // namespace jettyfleet
