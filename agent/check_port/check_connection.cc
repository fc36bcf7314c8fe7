#include "agent/check_port/check_connection.h"

#include <boost/asio/write.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <utility>

#include "agent/check_port/connect.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

using boost::system::error_code;
// One type of handler for all transfers keeps the compilation short.
using TransferHandler = std::function<void(const error_code&, std::size_t)>;

constexpr std::chrono::seconds kPeerTimeout{10};
// A load balancer may keep one connection for all its checks.
constexpr std::chrono::minutes kRelayIdleTimeout{5};
constexpr char kAgentPath[] = "/.jettyfleet-check";
constexpr char kUnknownPathText[] =
    "This check port is not in any cluster description yet, so it answers only for / and the application's health "
    "page.\n";

CheckResponse VerdictResponse(HealthPageResult::Kind kind) {
  const bool serves = kind == HealthPageResult::Kind::kServing || kind == HealthPageResult::Kind::kRejected;
  return serves ? CheckResponse{200, "OK\n"} : CheckResponse{503, "The application is not serving.\n"};
}

void WarnOfTlsOnce(bool is_relayed) {
  static bool has_warned = false;
  if (std::exchange(has_warned, true)) return;
  LogWarning(
      is_relayed
          ? "TLS connections are forwarded to Jetty, so all of Jetty's pages are exposed on this port; switch the load "
            "balancer's checks to plain HTTP, then remove the port's legacy file (see reference/balancers.md)"
          : "a check over TLS was refused; switch the load balancer's checks on this port to plain HTTP");
}

}  // namespace

CheckConnection::CheckConnection(boost::asio::ip::tcp::socket socket, ApplicationMonitor& monitor)
    : peer_(std::move(socket)), jetty_(peer_.get_executor()), monitor_(monitor) {}

void CheckConnection::Start() {
  peer_.expires_after(kPeerTimeout);
  ReadRequest();
}

void CheckConnection::Close() {
  peer_.close();
  jetty_.close();
  waiter_ = nullptr;
}

void CheckConnection::ReadRequest() {
  const std::size_t before = input_.size();
  input_.resize(kMaxCheckRequestBytes);
  TransferHandler on_read = [this, self = shared_from_this(), before](const error_code& error, std::size_t size) {
    if (error) return;
    input_.resize(before + size);
    const CheckRequest request = ParseCheckRequest(input_);
    const bool is_from_agent = request.kind == CheckRequest::Kind::kHttp && request.path == kAgentPath;
    if (monitor_.relay() == CheckPortRelay::kEverything && !is_from_agent) return StartRelay();
    switch (request.kind) {
      case CheckRequest::Kind::kIncomplete:
        return ReadRequest();
      case CheckRequest::Kind::kInvalid:
        return Respond({400, "This port answers only health checks in plain HTTP/1.\n"});
      case CheckRequest::Kind::kTls:
        WarnOfTlsOnce(monitor_.relay() == CheckPortRelay::kTls);
        if (monitor_.relay() == CheckPortRelay::kTls) StartRelay();
        return;
      case CheckRequest::Kind::kHttp:
        return Answer(request);
    }
  };
  peer_.async_read_some(boost::asio::buffer(input_) + before, std::move(on_read));
}

void CheckConnection::Answer(const CheckRequest& request) {
  is_head_ = request.is_head;
  is_busy_ = true;
  if (request.path == kAgentPath) return Respond({200, "jettyfleet-check\n"});
  const CheckSettings* const settings = monitor_.settings();
  const bool wants_page = settings != nullptr && request.path == settings->target.substr(0, settings->target.find('?'));
  const bool answers_any_path =
      settings == nullptr || monitor_.is_described() || monitor_.relay() != CheckPortRelay::kNothing;
  if (!wants_page && request.path != "/" && !answers_any_path) return Respond({404, kUnknownPathText});
  const auto waiter = std::make_shared<ApplicationMonitor::Waiter>(
      [self = shared_from_this(), wants_page](const HealthPageResult& result) {
        self->Respond(wants_page && result.response.status != 0 ? result.response : VerdictResponse(result.kind));
      });
  waiter_ = waiter;
  monitor_.Check(waiter);
}

void CheckConnection::Respond(const CheckResponse& response) {
  waiter_ = nullptr;
  output_ = FormatCheckResponse(response, is_head_);
  peer_.expires_after(kPeerTimeout);
  TransferHandler on_written = [this, self = shared_from_this()](error_code error, std::size_t) {
    is_busy_ = false;
    if (!error) peer_.socket().shutdown(boost::asio::socket_base::shutdown_send, error);
    if (!error) DiscardInput();
  };
  boost::asio::async_write(peer_, boost::asio::buffer(output_), std::move(on_written));
}

// Closing a socket with unread input resets the connection, and the peer could lose the response.
void CheckConnection::DiscardInput() {
  input_.resize(kMaxCheckRequestBytes);
  TransferHandler on_read = [self = shared_from_this()](const error_code& error, std::size_t) {
    if (!error) self->DiscardInput();
  };
  peer_.async_read_some(boost::asio::buffer(input_), std::move(on_read));
}

void CheckConnection::StartRelay() {
  is_busy_ = true;
  jetty_.expires_after(kHealthPageTimeout);
  ConnectToApplication(jetty_, monitor_.jetty(), [this, self = shared_from_this()](const error_code& error) {
    if (error) return;
    Relay(peer_, jetty_, input_);
    Relay(jetty_, peer_, output_);
  });
}

void CheckConnection::Relay(Stream& from, Stream& to, std::string& bytes) {
  TransferHandler on_read = [&, self = shared_from_this()](const error_code& error, std::size_t size) {
    bytes.resize(size);
    if (!error) return self->Relay(from, to, bytes);
    // A peer may end its half of the connection, and still wait for the response.
    error_code ignored;
    if (error == boost::asio::error::eof)
      return void(to.socket().shutdown(boost::asio::socket_base::shutdown_send, ignored));
    self->Close();
  };
  TransferHandler on_written = [&, on_read](const error_code& error, std::size_t) {
    if (error) return Close();
    bytes.resize(kMaxCheckRequestBytes);
    from.expires_after(kRelayIdleTimeout);
    from.async_read_some(boost::asio::buffer(bytes), TransferHandler(on_read));
  };
  if (bytes.empty()) return on_written({}, 0);
  to.expires_after(kRelayIdleTimeout);
  boost::asio::async_write(to, boost::asio::buffer(bytes), std::move(on_written));
}

}  // namespace jettyfleet
