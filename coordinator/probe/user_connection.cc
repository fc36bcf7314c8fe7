#include "coordinator/probe/user_connection.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/error.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/http/final_header.h"

namespace jettyfleet {

namespace beast = boost::beast;
namespace http = beast::http;
namespace net = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t kBodyPieceBytes = 16 << 10;

bool IsClosedByPeer(error_code error) {
  return error == http::error::end_of_stream || error == net::error::eof || error == net::error::connection_reset ||
         error == net::error::broken_pipe || error == net::error::connection_aborted || IsClosedWithoutFarewell(error);
}

RequestFailure FailureOf(error_code error, bool connecting) {
  if (error == beast::error::timeout) return RequestFailure::kTimeout;
  if (connecting) return RequestFailure::kConnect;
  if (error == http::error::body_limit || error == http::error::header_limit || error == http::error::buffer_overflow) {
    return RequestFailure::kTooLarge;
  }
  // All else of HTTP's own is the peer's grammar; an answer cut off is the connection's end.
  if (error.category() == http::make_error_code(http::error::end_of_stream).category() &&
      error != http::error::end_of_stream && error != http::error::partial_message) {
    return RequestFailure::kMalformed;
  }
  return RequestFailure::kReset;
}

// Returns the kind of failure of a status that was not the expected one.
RequestFailure FailureOfStatus(unsigned status) {
  if (status >= 200 && status < 400) return RequestFailure::kUnexpected;
  if (status == 429) return RequestFailure::kLimited;
  if (status >= 400 && status < 500) return RequestFailure::kStatus4xx;
  if (status >= 500 && status < 600) return RequestFailure::kStatus5xx;
  return RequestFailure::kMalformed;
}

}  // namespace

void UserConnection::Send(std::size_t step, const std::string& cookies, std::chrono::steady_clock::time_point deadline,
                          std::function<void(Answer)> done) {
  deadline_ = deadline;
  done_ = std::move(done);
  step_ = step;
  const PreparedRequest& prepared = settings_.requests[step].prepared;
  request_ = {};
  request_.method_string(prepared.method);
  request_.target(settings_.TargetOf(step));
  request_.set(http::field::host, url_.host_header);
  request_.set(http::field::user_agent, "jettyfleet-probe");
  for (const auto& [name, value] : prepared.headers) request_.set(name, value);
  if (!cookies.empty()) {
    const std::string described(request_[http::field::cookie]);
    request_.set(http::field::cookie, described.empty() ? cookies : absl::StrCat(described, "; ", cookies));
  }
  request_.body() = prepared.body;
  if (!prepared.body.empty() || !IsReadOnly(settings_.requests[step].described)) {
    request_.content_length(prepared.body.size());
  }
  // The URL may lead elsewhere since.
  if (stream_.has_value() && (stream_->is_tls() != url_.tls || port_ != url_.port)) Close();
  reused_ = stream_.has_value();
  if (reused_) {
    Write();
  } else {
    Connect();
  }
}

void UserConnection::Connect() {
  if (address_.endpoints().empty()) {
    address_.OnConnectFailed();
    net::post(io_, [this] { Finish({.failure = RequestFailure::kConnect}); });
    return;
  }
  port_ = url_.port;
  stream_.emplace(io_, url_.tls ? settings_.tls.get() : nullptr);
  stream_->connection().expires_at(deadline_);
  stream_->connection().async_connect(address_.endpoints(), [this](error_code error, const net::ip::tcp::endpoint&) {
    if (error) return OnError(error, /*connecting=*/true);
    // A small request must not wait for the acknowledgement of an earlier one.
    error_code ignored;
    stream_->connection().socket().set_option(net::ip::tcp::no_delay(true), ignored);
    Handshake();
  });
}

void UserConnection::Handshake() {
  if (stream_->is_tls()) {
    // The certificate has to be the host's, as browsers ask for.
    SSL* const session = stream_->session();
    error_code no_address;
    net::ip::make_address(url_.host, no_address);
    if (no_address) {
      SSL_set1_host(session, url_.host.c_str());
    } else {
      X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), url_.host.c_str());
    }
  }
  stream_->Handshake(url_.host, [this](error_code error) {
    if (!error) return Write();
    if (error == beast::error::timeout) return OnError(error, /*connecting=*/true);
    const long verdict = SSL_get_verify_result(stream_->session());
    Answer answer{.failure = RequestFailure::kTls};
    answer.detail = verdict == X509_V_OK ? error.message() : X509_verify_cert_error_string(verdict);
    Close();
    Finish(std::move(answer));
  });
}

void UserConnection::MakeParser() {
  parser_.emplace();
  parser_->header_limit(kLargestHeaderBytes);
  // A response to HEAD announces the length of a body that it does not have.
  parser_->skip(request_.method() == http::verb::head);
  parser_->body_limit(parser_->skip() ? std::numeric_limits<uint64_t>::max() : settings_.largest_body_bytes);
  parser_->get().body().most_bytes = settings_.kept_body_bytes;
}

void UserConnection::Write() {
  MakeParser();
  stream_->connection().expires_at(deadline_);
  http::async_write(*stream_, request_, [this](error_code error, std::size_t) {
    if (error) return OnError(error, /*connecting=*/false);
    ReadHeader();
  });
}

void UserConnection::ReadHeader() {
  const auto next_parser = [this]() -> auto& {
    // The peer has received the request, so it must not be sent again.
    reused_ = false;
    MakeParser();
    return *parser_;
  };
  ReadFinalHeader(*stream_, buffer_, *parser_, next_parser, [this](error_code error) {
    // Beast 1.74 finds the announced length too large and then forgets it when the body's first bytes came with the
    // header (basic_parser::put goes on after finish_header).
    const bool is_too_large =
        !error && !parser_->skip() && parser_->content_length().value_or(0) > settings_.largest_body_bytes;
    if (is_too_large) error = http::error::body_limit;
    if (error) return OnError(error, /*connecting=*/false);
    ReadBody();
  });
}

void UserConnection::ReadBody() {
  // Beast reads as much as the buffer has room for, which would otherwise be as little as 512 bytes.
  buffer_.reserve(kBodyPieceBytes);
  const bool until_the_end = parser_->need_eof();
  http::async_read(*stream_, buffer_, *parser_, [this, until_the_end](error_code error, std::size_t) {
    if (error && !(until_the_end && IsClosedWithoutFarewell(error))) return OnError(error, /*connecting=*/false);
    OnReadDone();
  });
}

void UserConnection::OnReadDone() {
  stream_->connection().expires_never();
  Answer answer;
  answer.status = parser_->get().result_int();
  answer.location = std::string(parser_->get()[http::field::location]);
  const TrafficRequest& sent = settings_.requests[step_];
  answer.mismatch = sent.expected.Mismatch(answer.status, parser_->get().body().kept, sent.credentials_key);
  if (!answer.mismatch.empty()) {
    answer.failure =
        sent.expected.AcceptsStatus(answer.status) ? RequestFailure::kUnexpected : FailureOfStatus(answer.status);
  }
  const auto range = parser_->get().equal_range(http::field::set_cookie);
  for (auto field = range.first; field != range.second; ++field) answer.set_cookies.emplace_back(field->value());
  // Bytes that nobody asked for would be taken for the next answer. A load balancer in TCP mode cannot tell an idle
  // connection from one in use, and a node would be drained for as long as it is there.
  if (settings_.requests_per_second <= kMostNewConnections || !parser_->keep_alive() || buffer_.size() > 0 || answer.failure == RequestFailure::kMalformed) Close();
  if (!answer.failure.has_value()) answer.body = std::move(parser_->get().body().kept);
  Finish(std::move(answer));
}

void UserConnection::OnError(error_code error, bool connecting) {
  const bool no_byte_came = !parser_.has_value() || !parser_->got_some();
  Close();
  if (reused_ && no_byte_came && IsClosedByPeer(error)) {
    reused_ = false;
    return Connect();
  }
  const RequestFailure failure = FailureOf(error, connecting);
  if (connecting) address_.OnConnectFailed();
  Finish({.failure = failure});
}

void UserConnection::Close() {
  stream_.reset();
  buffer_.clear();
}

void UserConnection::Finish(Answer answer) {
  // Moved out first: `done` may send the next request.
  const std::function<void(Answer)> done = std::exchange(done_, nullptr);
  answer.target = std::string(request_.target());
  done(std::move(answer));
}

WaitingClient::WaitingClient(net::io_context& io, TrafficSettings checked) : io(io), settings(std::move(checked)) {
  address.LookUp([] {});
  io.restart();
  io.run();
}

Answer WaitingClient::Send(std::size_t step, const std::string& cookies, std::chrono::steady_clock::time_point end) {
  Answer answer;
  const auto timeout = std::chrono::steady_clock::now() + absl::ToChronoMilliseconds(settings.timeout);
  connection.Send(step, cookies, std::min(end, timeout), [&answer](Answer came) { answer = std::move(came); });
  io.restart();
  io.run();
  connection.Close();
  return answer;
}

}  // namespace jettyfleet
