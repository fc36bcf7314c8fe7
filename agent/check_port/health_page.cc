#include "agent/check_port/health_page.h"

#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "agent/check_port/connect.h"
#include "common/http/final_header.h"
#include "common/http/http_stream.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::size_t kMaxPageBytes = 64 << 10;
constexpr uint32_t kMaxPageHeaderBytes = 32 << 10;
// Together these stay below the 8 KiB that Jetty allows for the headers of a request.
constexpr std::size_t kMaxCookies = 8;
constexpr std::size_t kMaxCookieBytes = 512;

}  // namespace

// This is one connection to the application. It reports the status 0 if no HTTP response came.
class HealthPage::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(std::shared_ptr<HealthPage> page, std::function<void(const CheckResponse&)> done)
      : page_(std::move(page)),
        stream_(page_->io_, page_->settings_.tls ? &page_->tls_ : nullptr),
        done_(std::move(done)) {
    MakeParser();
  }

  void Start(bool with_proxy_header) {
    stream_.connection().expires_after(kHealthPageTimeout);
    ConnectToApplication(stream_.connection(), page_->settings_.address,
                         Then(with_proxy_header ? &Exchange::WriteProxyHeader : &Exchange::Handshake));
  }

 private:
  // This completion handler continues with `step`, unless the operation has failed.
  struct Continuation {
    std::shared_ptr<Exchange> self;
    void (Exchange::*step)();
    void operator()(const error_code& error, std::size_t = 0) const { error ? self->done_({}) : (*self.*step)(); }
  };
  Continuation Then(void (Exchange::*step)()) { return {shared_from_this(), step}; }

  void WriteProxyHeader() {
    error_code ignored;
    const auto from = stream_.connection().socket().local_endpoint(ignored);
    const auto to = stream_.connection().socket().remote_endpoint(ignored);
    output_ = absl::StrCat("PROXY ", to.address().is_v6() ? "TCP6 " : "TCP4 ", from.address().to_string(), " ",
                           to.address().to_string(), " ", from.port(), " ", to.port(), "\r\n");
    boost::asio::async_write(stream_.connection(), boost::asio::buffer(output_), Then(&Exchange::Handshake));
  }

  void Handshake() { stream_.Handshake(page_->settings_.server_name, Then(&Exchange::Write)); }

  void Write() {
    output_ = page_->FormatRequest();
    boost::asio::async_write(stream_, boost::asio::buffer(output_), Then(&Exchange::Read));
  }

  http::response_parser<http::buffer_body>& MakeParser() {
    parser_.emplace();
    // A longer page is cut off at the end of `body_`, and is no error.
    parser_->body_limit(std::numeric_limits<uint64_t>::max());
    parser_->header_limit(kMaxPageHeaderBytes);
    parser_->skip(page_->settings_.method == "HEAD");
    return *parser_;
  }

  void Read() {
    ReadFinalHeader(
        stream_, input_, *parser_, [this]() -> http::response_parser<http::buffer_body>& { return MakeParser(); },
        [self = shared_from_this()](const error_code& error) { error ? self->done_({}) : self->ReadBody(); });
  }

  void ReadBody() {
    body_.resize(kMaxPageBytes);
    parser_->get().body().data = body_.data();
    parser_->get().body().size = body_.size();
    http::async_read(stream_, input_, *parser_,
                     [self = shared_from_this()](const error_code& error, std::size_t) { self->Finish(error); });
  }

  void Finish(const error_code& error) {
    const bool has_ended = IsClosedWithoutFarewell(error) && parser_->is_header_done() && parser_->need_eof();
    if (error && error != http::error::need_buffer && !has_ended) return done_({});
    body_.resize(body_.size() - parser_->get().body().size);
    CheckResponse response = {.status = parser_->get().result_int(), .body = std::move(body_), .headers = ""};
    for (const auto& header : parser_->get()) {
      const std::string value(header.value());
      if (header.name() == http::field::set_cookie) page_->StoreCookie(value);
      if (header.name() == http::field::content_type || header.name() == http::field::content_encoding) {
        absl::StrAppend(&response.headers, std::string(header.name_string()), ": ", value, "\r\n");
      }
    }
    done_(response);
  }

  const std::shared_ptr<HealthPage> page_;
  HttpStream stream_;
  const std::function<void(const CheckResponse&)> done_;
  std::string output_;
  boost::beast::flat_buffer input_{kMaxPageBytes};
  std::optional<http::response_parser<http::buffer_body>> parser_;
  std::string body_;
};

HealthPage::HealthPage(boost::asio::io_context& io, CheckSettings settings)
    : io_(io),
      settings_(std::move(settings)),
      body_pattern_(settings_.body_pattern, RE2::Latin1),
      uses_proxy_header_(settings_.proxy_protocol) {
  if (settings_.certificate_pem.empty()) return;
  const auto pem = boost::asio::buffer(settings_.certificate_pem);
  error_code error;
  tls_.use_certificate_chain(pem, error);
  if (!error) tls_.use_private_key(pem, boost::asio::ssl::context::pem, error);
  if (error)
    LogWarning(
        absl::StrCat("cannot use health.client_certificate: ", error.message(), "; replace the certificate file"));
}

void HealthPage::Request(const std::function<void(const HealthPageResult&)>& done) {
  const bool with_header = uses_proxy_header_;
  const auto deadline = std::chrono::steady_clock::now() + kHealthPageTimeout;
  Send(with_header, [this, with_header, deadline, done](const CheckResponse& first) {
    const bool may_retry = !settings_.tls && !settings_.proxy_protocol && std::chrono::steady_clock::now() < deadline;
    if (WasUnderstood(first) || !may_retry) return done(Evaluate(first));
    // The agent's probe also passes at a port that expects a PROXY header although none is described.
    Send(!with_header, [this, with_header, first, done](const CheckResponse& second) {
      if (WasUnderstood(second)) uses_proxy_header_ = !with_header;
      done(Evaluate(WasUnderstood(second) ? second : first));
    });
  });
}

void HealthPage::Send(bool with_proxy_header, std::function<void(const CheckResponse&)> done) {
  std::make_shared<Exchange>(shared_from_this(), std::move(done))->Start(with_proxy_header);
}

std::string HealthPage::FormatRequest() const {
  const std::string& method = settings_.method;
  std::string text = absl::StrCat(method, " ", settings_.target, " HTTP/1.1\r\nConnection: close\r\n");
  bool sends_cookies = !cookies_.empty();
  for (const std::string& header : settings_.headers) {
    absl::StrAppend(&text, header, "\r\n");
    if (absl::StartsWithIgnoreCase(header, "Cookie:")) sends_cookies = false;
  }
  if (sends_cookies)
    absl::StrAppend(&text, "Cookie: ", absl::StrJoin(cookies_, "; ", absl::PairFormatter("=")), "\r\n");
  if (!settings_.data.empty() || method == "POST" || method == "PUT" || method == "PATCH") {
    absl::StrAppend(&text, "Content-Length: ", settings_.data.size(), "\r\n");
  }
  return absl::StrCat(text, "\r\n", settings_.data);
}

void HealthPage::StoreCookie(const std::string& set_cookie) {
  const std::string pair = set_cookie.substr(0, set_cookie.find(';'));
  const std::size_t equals = pair.find('=');
  if (equals == pair.npos || pair.size() > kMaxCookieBytes) return;
  const std::string name = pair.substr(0, equals);
  cookies_.erase(name);
  if (equals + 1 < pair.size() && cookies_.size() < kMaxCookies) cookies_[name] = pair.substr(equals + 1);
}

bool HealthPage::WasUnderstood(const CheckResponse& response) const {
  return response.status == settings_.status || (response.status != 0 && response.status != 400);
}

HealthPageResult HealthPage::Evaluate(const CheckResponse& response) {
  using Kind = HealthPageResult::Kind;
  const uint32_t status = response.status;
  if (status == settings_.status && RE2::PartialMatch(response.body, body_pattern_)) return {Kind::kServing, response};
  // The session may be the cause, so the next request goes without it.
  cookies_.clear();
  if (status == 0) return {Kind::kNoResponse};
  if (status == settings_.status) return {Kind::kFailing, response};
  if (status == 401 || status == 403 || status == 429) return {Kind::kRejected};
  return {status < 400 ? Kind::kServing : Kind::kFailing, response};
}

}  // namespace jettyfleet
