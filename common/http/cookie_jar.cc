#include "common/http/cookie_jar.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jettyfleet {
namespace {

// RFC 6265's date in its usual form, and Netscape's with dashes, which Jetty sends.
constexpr const char* kDateFormats[] = {"%a, %d %b %Y %H:%M:%S GMT", "%a, %d-%b-%Y %H:%M:%S GMT"};

bool IsCookieName(absl::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isgraph(c) && !absl::StrContains("()<>@,;:\\\"/[]?={}", c);
  });
}

// What may go back into a header as it came: nothing that could end the line or the cookie.
bool IsCookieValue(absl::string_view value) {
  return std::all_of(value.begin(), value.end(), [](char c) { return absl::ascii_isprint(c) && c != ';'; });
}

std::pair<absl::string_view, absl::string_view> NameAndValue(absl::string_view part) {
  const std::pair<absl::string_view, absl::string_view> split = absl::StrSplit(part, absl::MaxSplits('=', 1));
  return {absl::StripAsciiWhitespace(split.first), absl::StripAsciiWhitespace(split.second)};
}

// InfiniteFuture when no attribute says otherwise.
absl::Time ExpiryOf(const std::vector<absl::string_view>& parts, absl::Time now) {
  absl::Time expires_at = absl::InfiniteFuture();
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto [name, value] = NameAndValue(parts[i]);
    if (absl::EqualsIgnoreCase(name, "Max-Age")) {
      int64_t seconds = 0;
      if (absl::SimpleAtoi(value, &seconds)) return seconds <= 0 ? absl::InfinitePast() : now + absl::Seconds(seconds);
    } else if (absl::EqualsIgnoreCase(name, "Expires")) {
      for (const char* const format : kDateFormats) {
        absl::Time date;
        if (absl::ParseTime(format, std::string(value), &date, nullptr)) expires_at = date;
      }
    }
  }
  return expires_at;
}

absl::string_view PathOfTarget(absl::string_view target) { return target.substr(0, target.find_first_of(";?#")); }

// Returns the cookie's Path attribute, or else the folder of the page that has set it (RFC 6265, 5.1.4).
std::string PathOfCookie(const std::vector<absl::string_view>& parts, absl::string_view target) {
  absl::string_view path;
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto [name, value] = NameAndValue(parts[i]);
    if (absl::EqualsIgnoreCase(name, "Path")) path = value;
  }
  if (absl::StartsWith(path, "/")) return std::string(path);
  const absl::string_view page = PathOfTarget(target);
  const std::size_t slash = page.rfind('/');
  return slash == 0 || slash == absl::string_view::npos ? "/" : std::string(page.substr(0, slash));
}

bool IsWithinCookiePath(absl::string_view page, absl::string_view path) {
  if (!absl::StartsWith(page, path)) return path == "/";
  return page.size() == path.size() || path.back() == '/' || page[path.size()] == '/';
}

}  // namespace

void CookieJar::Store(absl::string_view set_cookie, absl::string_view target, absl::Time now) {
  const std::vector<absl::string_view> parts = absl::StrSplit(set_cookie, ';');
  if (!absl::StrContains(parts[0], '=')) return;
  const auto [name, value] = NameAndValue(parts[0]);
  if (name.size() + value.size() > kLongestCookie || !IsCookieName(name) || !IsCookieValue(value)) return;
  const std::pair key(std::string(name), PathOfCookie(parts, target));
  const absl::Time expires_at = ExpiryOf(parts, now);
  if (expires_at <= now) {
    cookies_.erase(key);
    return;
  }
  if (cookies_.size() >= kMostCookies && !cookies_.contains(key)) return;
  cookies_[key] = Cookie{std::string(value), expires_at};
}

std::string CookieJar::Header(absl::string_view target, absl::Time now) {
  std::erase_if(cookies_, [now](const auto& entry) { return entry.second.expires_at <= now; });
  // Browsers send the cookies with longer paths first, and servers use the first of a name.
  std::multimap<std::size_t, std::string, std::greater<>> by_path_length;
  for (const auto& [key, cookie] : cookies_) {
    const auto& [name, path] = key;
    if (!IsWithinCookiePath(PathOfTarget(target), path)) continue;
    by_path_length.emplace(path.size(), absl::StrCat(name, "=", cookie.value));
  }
  std::string header;
  for (const auto& [length, pair] : by_path_length) absl::StrAppend(&header, header.empty() ? "" : "; ", pair);
  return header;
}

absl::string_view CookieJar::SessionValue() const {
  for (const auto& [key, cookie] : cookies_) {
    if (absl::StrContains(absl::AsciiStrToLower(key.first), "session")) return cookie.value;
  }
  return {};
}

}  // namespace jettyfleet
