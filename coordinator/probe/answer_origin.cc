#include "coordinator/probe/answer_origin.h"

#include <cstddef>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestLocation = 200;

bool IsSame(const HttpUrl& a, const HttpUrl& b) {
  return a.tls == b.tls && a.host == b.host && a.port == b.port && a.target == b.target;
}

// Applications often answer a POST with a redirect, so that counts only if it changes the scheme.
bool IsRedirectOfBalancer(const TrafficSettings& settings, const v1::HttpRequest& request, const Answer& answer,
                          const SessionEvidence& evidence) {
  if (request.status() != 0 || !evidence.cookie.empty()) return false;
  if (IsReadOnly(request)) return true;
  const absl::StatusOr<HttpUrl> next = ResolveLocation(settings.url, answer.location);
  return next.ok() && next->tls && !settings.url.tls;
}

}  // namespace

bool IsRedirect(const Answer& answer) { return answer.status >= 300 && answer.status < 400 && answer.status != 304; }

std::string RedirectWords(const Answer& answer) {
  const std::string to = absl::CHexEscape(answer.location.substr(0, kLongestLocation));
  return absl::StrCat(answer.status, to.empty() ? "" : " to ", to);
}

std::string AnswerOrigin::Instead(const TrafficSettings& settings, std::size_t step, const Answer& answer,
                                  const SessionEvidence& evidence) {
  const bool has_pattern = settings.node_pattern != nullptr || settings.counter_pattern != nullptr;
  const bool shows = !evidence.node.empty() || evidence.counter.has_value();
  const v1::HttpRequest& request = settings.requests[step].described;
  if (!shows && request.text().empty()) {
    if (IsRedirect(answer) && IsRedirectOfBalancer(settings, request, answer, evidence)) return RedirectWords(answer);
    const bool nothing_shows_application =
        step + 1 == settings.requests.size() && steps_with_pattern_.empty() && evidence.cookie.empty();
    if (!IsRedirect(answer) && has_pattern && (steps_with_pattern_.contains(step) || nothing_shows_application)) {
      return absl::StrCat(answer.status, " with a page that matches neither node_pattern nor counter_pattern");
    }
  }
  if (shows) steps_with_pattern_.insert(step);
  has_answered_ = true;
  return "";
}

std::string AnsweringNode(const TrafficSettings& settings, const Answerers& answerers, const std::string& body,
                          const std::string& session, const std::vector<std::string>& cookies) {
  const std::string named = ReadEvidence(settings, body, session).node;
  if (!named.empty()) return named;
  const std::size_t dot = session.rfind('.');
  const std::string worker = dot == std::string::npos ? "" : session.substr(dot + 1);
  if (answerers.nodes.contains(worker)) return worker;
  for (const std::string& cookie : cookies) {
    const std::string pair = cookie.substr(0, cookie.find(';'));
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos) continue;
    const std::string value = pair.substr(equals + 1);
    // Apache writes a dot before the member's route.
    for (const std::string& name : {value, std::string(absl::StripPrefix(value, "."))}) {
      const auto found = answerers.node_of_server.find(name);
      if (found != answerers.node_of_server.end()) return found->second;
      if (answerers.nodes.contains(name)) return name;
    }
  }
  return "";
}

absl::StatusOr<HttpUrl> ResolveLocation(const HttpUrl& from, const std::string& location) {
  const std::string scheme = from.tls ? "https:" : "http:";
  // Of a fragment servers are told nothing.
  const std::string text = location.substr(0, location.find('#'));
  if (absl::StrContains(text.substr(0, text.find_first_of("/?")), ':')) return ParseHttpUrl(text);
  if (absl::StartsWith(text, "//")) return ParseHttpUrl(absl::StrCat(scheme, text));
  const std::string authority = absl::StrCat(scheme, "//", from.host_header);
  if (absl::StartsWith(text, "/")) return ParseHttpUrl(absl::StrCat(authority, text));
  const std::string path = from.target.substr(0, from.target.find('?'));
  if (absl::StartsWith(text, "?")) return ParseHttpUrl(absl::StrCat(authority, path, text));
  return ParseHttpUrl(absl::StrCat(authority, path.substr(0, path.rfind('/') + 1), text));
}

bool FollowRedirect(const Answer& answer, TrafficSettings* settings, ServerAddress* address) {
  if (!IsRedirect(answer) || settings->redirects_left == 0 || settings->has_described_requests) return false;
  absl::StatusOr<HttpUrl> next = ResolveLocation(settings->url, answer.location);
  if (!next.ok() || next->host != settings->url.host || IsSame(*next, settings->url)) return false;
  if (settings->has_login && settings->url.tls && !next->tls) return false;
  if (next->tls && settings->tls == nullptr && !TrustAuthorities(settings->authorities, &settings->tls).ok()) {
    return false;
  }
  --settings->redirects_left;
  settings->url = *std::move(next);
  address->Lead(settings->url);
  return true;
}

}  // namespace jettyfleet
