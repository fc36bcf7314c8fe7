#include "coordinator/probe/user_session.h"

#include <algorithm>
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

bool IsName(absl::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isgraph(c) && !absl::StrContains("()<>@,;:\\\"/[]?={}", c);
  });
}

// What may go back into a header as it came: nothing that could end the line or the cookie.
bool IsValue(absl::string_view value) {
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

struct SplitCookie {
  std::string session;
  std::string worker;
};

// As Jetty does: the last dot, unless it is the first character.
SplitCookie Split(const std::string& cookie) {
  const std::size_t dot = cookie.rfind('.');
  if (dot == std::string::npos || dot == 0) return {cookie, ""};
  return {cookie.substr(0, dot), cookie.substr(dot + 1)};
}

}  // namespace

void CookieJar::Store(absl::string_view set_cookie, absl::Time now) {
  const std::vector<absl::string_view> parts = absl::StrSplit(set_cookie, ';');
  if (!absl::StrContains(parts[0], '=')) return;
  const auto [name, value] = NameAndValue(parts[0]);
  if (name.size() + value.size() > kLongestCookie || !IsName(name) || !IsValue(value)) return;
  const absl::Time expires_at = ExpiryOf(parts, now);
  if (expires_at <= now) {
    cookies_.erase(std::string(name));
    return;
  }
  if (cookies_.size() >= kMostCookies && cookies_.count(std::string(name)) == 0) return;
  cookies_[std::string(name)] = Cookie{std::string(value), expires_at};
}

std::string CookieJar::Header(absl::Time now) {
  std::erase_if(cookies_, [now](const auto& entry) { return entry.second.expires_at <= now; });
  std::string header;
  for (const auto& [name, cookie] : cookies_) {
    absl::StrAppend(&header, header.empty() ? "" : "; ", name, "=", cookie.value);
  }
  return header;
}

absl::string_view CookieJar::SessionValue() const {
  for (const auto& [name, cookie] : cookies_) {
    if (absl::StrContains(absl::AsciiStrToLower(name), "session")) return cookie.value;
  }
  return {};
}

SessionVerdict SessionJudge::Judge(const SessionEvidence& evidence) {
  const auto [session, worker] = Split(evidence.cookie);
  const std::string& node = evidence.node.empty() ? worker : evidence.node;
  // A page without the counter (an answer of another application, say) tells nothing where there are no cookies.
  if (session.empty() && session_.empty() && !evidence.counter.has_value()) return SessionVerdict::kUnknown;

  const bool can_compare = evidence.counter.has_value() && counter_.has_value();
  SessionVerdict verdict = SessionVerdict::kKept;
  if (!established_) {
    verdict = SessionVerdict::kEstablished;
  } else if (!session_.empty() && session != session_) {
    verdict = SessionVerdict::kLost;
  } else if (session_.empty() && can_compare && *evidence.counter == 1) {
    verdict = SessionVerdict::kLost;
  } else if (can_compare && *evidence.counter <= *counter_) {
    verdict = SessionVerdict::kRegressed;
  } else if (!node.empty() && !node_.empty() && node != node_) {
    verdict = SessionVerdict::kMoved;
  }

  established_ = !session.empty() || evidence.counter.has_value();
  session_ = session;
  // Kept over a page without it, so that the next one is compared with the last that was seen.
  if (evidence.counter.has_value() || verdict == SessionVerdict::kLost) counter_ = evidence.counter;
  if (!node.empty()) node_ = node;
  return verdict;
}

}  // namespace jettyfleet
