#include "agent/observe/smoke_request.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/observe/http_exchange.h"
#include "agent/observe/redirect.h"
#include "common/clock.h"
#include "common/http/cookie_jar.h"
#include "common/http/expected_response.h"
#include "common/text.h"

namespace jettyfleet {

struct SmokeSession {
  CookieJar cookies;
  // Once the port has answered, no other protocol is tried on it, because that could send a request twice.
  bool knows_protocol = false;
  bool tls = false;
  bool proxy_protocol = false;
};

namespace {

constexpr std::size_t kMaxSessions = 32;
constexpr std::size_t kMaxSmokeBodyBytes = 1 << 20;
constexpr int kMaxRedirects = 10;

bool IsRedirectStatus(uint32_t status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

bool ClaimsHttps(const PreparedRequest& message) {
  return std::any_of(message.headers.begin(), message.headers.end(), [](const auto& header) {
    const std::string line = absl::AsciiStrToLower(absl::StrCat(header.first, ":", header.second));
    return line == "x-forwarded-proto:https" ||
           (absl::StartsWith(line, "forwarded:") && absl::StrContains(line, "proto=https"));
  });
}

void AddCookies(const std::string& cookies, PreparedRequest* message) {
  if (cookies.empty()) return;
  for (auto& [name, value] : message->headers) {
    if (absl::EqualsIgnoreCase(name, "Cookie")) return absl::StrAppend(&value, "; ", cookies);
  }
  message->headers["Cookie"] = cookies;
}

// Changes `message` as browsers do: a form that was posted is followed by a GET.
void ApplyRedirect(uint32_t status, std::string target, PreparedRequest* message) {
  message->target = std::move(target);
  const bool becomes_get = status == 303 ? message->method != "HEAD" : status < 303 && message->method == "POST";
  if (!becomes_get) return;
  message->method = "GET";
  message->body.clear();
  std::erase_if(message->headers, [](const auto& one) { return absl::StartsWithIgnoreCase(one.first, "Content-"); });
}

// One request and the redirects that follow it. It keeps itself alive until its end.
class RedirectChain : public std::enable_shared_from_this<RedirectChain> {
 public:
  RedirectChain(boost::asio::io_context& io, boost::asio::ssl::context& tls, ProbeJob job,
                std::shared_ptr<SmokeSession> session, ExpectedResponse expected,
                std::function<void(v1::HttpFact)> done)
      : io_(io),
        tls_(tls),
        job_(std::move(job)),
        name_(absl::StrCat(job_.message.method, " ", job_.message.target.substr(0, job_.message.target.find('?')))),
        session_(std::move(session)),
        expected_(std::move(expected)),
        done_(std::move(done)),
        deadline_(SystemClock().MonotonicNow() + job_.request.timeout) {}

  void SendNext() {
    ProbeJob hop = job_;
    hop.request.timeout = std::max(deadline_ - SystemClock().MonotonicNow(), absl::Milliseconds(1));
    hop.request.tls |= session_->tls;
    hop.request.proxy_protocol |= session_->proxy_protocol;
    AddCookies(session_->cookies.Header(job_.message.target, absl::Now()), &hop.message);
    ExchangeOverHttp(io_, tls_, hop,
                     {.max_body_bytes = kMaxSmokeBodyBytes, .detect_protocol = !session_->knows_protocol},
                     [self = shared_from_this()](const HttpResponse& response) { self->OnResponse(response); });
  }

 private:
  void OnResponse(const HttpResponse& response) {
    const uint32_t status = response.fact.status();
    if (status == 0) return FinishWithoutResponse(response);
    session_->knows_protocol = true;
    session_->tls = response.fact.tls();
    session_->proxy_protocol = response.used_proxy_protocol;
    for (const std::string& cookie : response.set_cookies) {
      session_->cookies.Store(cookie, job_.message.target, absl::Now());
    }

    const bool expects_redirect = job_.request.expected_status / 100 == 3;
    if (!IsRedirectStatus(status) || response.location.empty() || expects_redirect) return Finish(response);
    std::optional<std::string> target =
        LocalRedirectTarget({.host = job_.request.host.empty() ? response.fact.address() : job_.request.host,
                             .port = job_.request.port,
                             .is_https = response.fact.tls() || ClaimsHttps(job_.message),
                             .target = job_.message.target},
                            response.location);
    if (!target.has_value()) return FinishAtForeignRedirect(response);
    if (++redirects_ > kMaxRedirects) {
      return Report(response.fact, absl::StrCat(name_, " was redirected more than ", kMaxRedirects, " times"));
    }
    ApplyRedirect(status, *std::move(target), &job_.message);
    SendNext();
  }

  // Parameters are left out, because they may hold a session id or a token.
  std::string RedirectNote() const {
    if (redirects_ == 0) return "";
    const std::string& target = job_.message.target;
    return absl::StrCat(" (after a redirect to ", OneLine(target.substr(0, target.find_first_of(";?"))), ")");
  }

  // The page behind such a redirect was not seen, so the request has proven nothing.
  void FinishAtForeignRedirect(const HttpResponse& response) {
    Report(response.fact, absl::StrCat(name_, " returned ", response.fact.status(), RedirectNote(),
                                       ", and a redirect to another host or to HTTPS is not followed; add the header "
                                       "'X-Forwarded-Proto: https', set health.host, or set the request's status to ",
                                       response.fact.status()));
  }

  void Finish(const HttpResponse& response) {
    const std::string mismatch =
        expected_.Mismatch(response.fact.status(), response.body, job_.request.credentials_key);
    Report(response.fact, mismatch.empty() ? "" : absl::StrCat(mismatch, RedirectNote()));
  }

  void FinishWithoutResponse(const HttpResponse& response) {
    v1::HttpFact fact = response.fact;
    const std::string limit = absl::FormatDuration(absl::Ceil(job_.request.timeout, absl::Milliseconds(100)));
    fact.set_error(absl::StrCat(name_, response.timed_out ? " got no complete response within " : " failed: ",
                                response.timed_out ? limit : fact.error(), RedirectNote()));
    done_(std::move(fact));
  }

  void Report(v1::HttpFact fact, const std::string& problem) {
    fact.set_healthy(problem.empty() ? v1::ANSWER_YES : v1::ANSWER_NO);
    fact.set_error(problem);
    done_(std::move(fact));
  }

  boost::asio::io_context& io_;
  boost::asio::ssl::context& tls_;
  ProbeJob job_;  // its message is that of the latest redirect
  const std::string name_;
  const std::shared_ptr<SmokeSession> session_;
  const ExpectedResponse expected_;
  const std::function<void(v1::HttpFact)> done_;
  const absl::Duration deadline_;
  int redirects_ = 0;
};

absl::StatusOr<ExpectedResponse> ExpectationOf(const ProbeJob& job) {
  v1::HttpRequest described;
  described.set_method(job.message.method);
  described.set_path(job.message.target);
  described.set_credentials(job.request.credentials);
  described.set_status(job.request.expected_status);
  described.set_text(job.request.body_pattern);
  return ExpectedResponse::Of(described);
}

}  // namespace

void SmokeRequestSender::Send(const ProbeJob& job, const std::function<void(v1::HttpFact)>& done) {
  const ProbeRequest& request = job.request;
  if (request.starts_session) {
    if (sessions_.size() >= kMaxSessions) sessions_.erase(sessions_.begin());
    sessions_[request.session] = std::make_shared<SmokeSession>();
  }
  const auto session = sessions_.find(request.session);
  if (session == sessions_.end()) {
    return done(UnknownHttpFact(
        request.resource, "the agent's HTTP prober was restarted during the test and lost its cookies; try again"));
  }
  absl::StatusOr<ExpectedResponse> expected = ExpectationOf(job);
  if (!expected.ok()) return done(UnknownHttpFact(request.resource, expected.status().message()));
  std::make_shared<RedirectChain>(io_, tls_, job, session->second, *std::move(expected), done)->SendNext();
}

}  // namespace jettyfleet
