#include "coordinator/http/http_server.h"

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <deque>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/http/http_stream.h"
#include "common/pki/certificate.h"
#include "common/tls/credentials.h"

namespace jettyfleet {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

// Of those who read the metrics, and of browsers, which keep one open for what is new.
constexpr int kMostOfTheFleet = 256;
constexpr int kMostOfAnyone = 1024;
constexpr std::size_t kLongestHeader = 8 << 10;
// For a request to come, and for its answer to be taken.
constexpr std::chrono::seconds kPatience(30);
// Of an answer that goes on, for somebody who reads slowly: no more than this waits.
constexpr std::size_t kMostWaiting = 256 << 10;
constexpr unsigned char kSessions[] = {'j', 'e', 't', 't', 'y', 'f', 'l', 'e', 'e', 't'};
// A session that is resumed counts on the certificate that was looked at when it began.
constexpr std::chrono::seconds kSessionLasts(300);

absl::StatusOr<tcp::endpoint> ParseEndpoint(const std::string& listen) {
  const std::size_t colon = listen.rfind(':');
  const std::string host = colon == std::string::npos ? "" : listen.substr(0, colon);
  uint32_t port = 0;
  error_code problem;
  const auto address =
      asio::ip::make_address(std::string(absl::StripPrefix(absl::StripSuffix(host, "]"), "[")), problem);
  if (problem || !absl::SimpleAtoi(listen.substr(colon + 1), &port) || port > 65535) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", listen, "' is not a valid ADDRESS:PORT, such as 0.0.0.0:7412 or [::]:7412"));
  }
  return tcp::endpoint(address, static_cast<uint16_t>(port));
}

absl::StatusOr<std::shared_ptr<asio::ssl::context>> MakeContext(const TlsMaterial& tls, HttpCallers callers) {
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
  error_code problem;
  context->set_options(asio::ssl::context::default_workarounds | asio::ssl::context::no_tlsv1 |
                       asio::ssl::context::no_tlsv1_1);
  context->use_certificate_chain(asio::buffer(tls.certificate_pem), problem);
  if (!problem) context->use_private_key(asio::buffer(tls.key_pem), asio::ssl::context::pem, problem);
  const bool asks = callers == HttpCallers::kOfTheFleet;
  if (!problem && asks) context->add_certificate_authority(asio::buffer(tls.ca_pem), problem);
  if (problem) return absl::InvalidArgumentError(absl::StrCat("the certificate cannot be used: ", problem.message()));
  context->set_verify_mode(asks ? asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert
                                : asio::ssl::verify_none);
  // Without a name of their own OpenSSL ends the handshakes of clients that resume their session.
  SSL_CTX_set_session_id_context(context->native_handle(), kSessions, sizeof kSessions);
  SSL_CTX_set_timeout(context->native_handle(), kSessionLasts.count());
  return context;
}

std::optional<HttpPeer> PeerOf(SSL* connection) {
  const X509Ptr certificate(SSL_get1_peer_certificate(connection));
  if (certificate == nullptr) return std::nullopt;
  const absl::StatusOr<CertificateInfo> info = Inspect(certificate.get());
  if (!info.ok()) return std::nullopt;
  absl::StatusOr<Identity> identity = ParseIdentity(info->uri);
  if (!identity.ok()) return std::nullopt;
  return HttpPeer{*std::move(identity), info->serial, info->not_after};
}

// One peer's requests, one after the other. Owned by whatever is under way; the server's thread only.
class Conversation : public std::enable_shared_from_this<Conversation> {
 public:
  // `end` is called when it is over.
  Conversation(tcp::socket socket, std::shared_ptr<asio::ssl::context> context, const HttpServer::Handler& handler,
               asio::io_context& io, std::function<void()> end)
      : context_(std::move(context)), stream_(io, context_.get()), handler_(handler), io_(io), end_(std::move(end)) {
    stream_.connection().socket() = std::move(socket);
  }
  ~Conversation() {
    *gone_ = true;
    end_();
  }

  void Begin() {
    Hurry();
    stream_.AcceptHandshake([self = this->shared_from_this()](error_code problem) {
      if (problem) return;
      if (self->stream_.is_tls()) self->peer_ = PeerOf(self->stream_.session());
      self->Read();
    });
  }

 private:
  void Hurry() { stream_.connection().expires_after(kPatience); }

  void Read() {
    parser_.emplace();
    parser_->header_limit(kLongestHeader);
    Hurry();
    http::async_read(stream_, buffer_, *parser_, [self = this->shared_from_this()](error_code problem, std::size_t) {
      if (!problem) self->Answer();
    });
  }

  void Answer() {
    const http::verb method = parser_->get().method();
    if (method != http::verb::get && method != http::verb::head) {
      return Write({405, "text/plain; charset=utf-8", "only GET is supported\n"});
    }
    // Nobody takes or gives anything while the answer is made. Only the wait keeps this alive, so that it ends with the
    // server, whoever still has the callback.
    stream_.connection().expires_never();
    answer_ = {503, "text/plain; charset=utf-8", "the coordinator did not answer in time\n"};
    answered_.expires_after(kPatience);
    answered_.async_wait([self = this->shared_from_this()](error_code) { self->Write(std::move(self->answer_)); });
    handler_({std::string(parser_->get().target()), peer_, std::string(parser_->get()[http::field::cookie]), gone_},
             [weak = this->weak_from_this()](HttpAnswer answer) {
               const std::shared_ptr<Conversation> self = weak.lock();
               if (self == nullptr) return;
               asio::post(self->io_, [weak, answer = std::move(answer)]() mutable {
                 if (const std::shared_ptr<Conversation> waiting = weak.lock()) waiting->Take(std::move(answer));
               });
             });
  }

  void Take(HttpAnswer answer) {
    if (goes_on_) return Append(std::move(answer));
    // Too late where the wait is over already.
    if (answered_.cancel() == 0) return;
    goes_on_ = writes_ = answer.goes_on;  // what follows waits for the header
    answer_ = std::move(answer);
  }

  void Write(HttpAnswer answer) {
    const auto& request = parser_->get();
    response_ = {static_cast<http::status>(answer.status), request.version()};
    response_.set(http::field::content_type, answer.type);
    for (const auto& [name, value] : answer.headers) response_.insert(name, value);
    if (answer.goes_on) return BeginToGoOn(std::move(answer.body));
    response_.keep_alive(request.keep_alive());
    response_.content_length(answer.body.size());
    if (request.method() != http::verb::head) response_.body() = std::move(answer.body);
    Hurry();
    http::async_write(stream_, response_, [self = this->shared_from_this()](error_code problem, std::size_t) {
      if (problem) return;
      if (self->response_.keep_alive()) return self->Read();
      self->Close();
    });
  }

  void BeginToGoOn(std::string body) {
    response_.chunked(true);
    serializer_.emplace(response_);
    stream_.connection().expires_never();
    AwaitHangUp();
    parts_.push_front(std::move(body));
    http::async_write_header(stream_, *serializer_, [self = this->shared_from_this()](error_code problem, std::size_t) {
      if (!problem) self->WritePart();
    });
  }

  // Nothing is expected from whoever listens but the end.
  void AwaitHangUp() {
    stream_.async_read_some(asio::buffer(unexpected_),
                            [self = this->shared_from_this()](error_code problem, std::size_t) {
                              if (!problem) return self->AwaitHangUp();
                              self->HangUp();
                            });
  }

  void HangUp() {
    error_code ignored;
    stream_.connection().socket().close(ignored);
  }

  void Append(HttpAnswer answer) {
    std::size_t waiting = answer.body.size();
    for (const std::string& part : parts_) waiting += part.size();
    if (waiting > kMostWaiting) return HangUp();
    if (!answer.body.empty()) parts_.push_back(std::move(answer.body));
    is_last_ = is_last_ || !answer.goes_on;
    if (!writes_) WritePart();
  }

  // The front, for as long as there is one.
  void WritePart() {
    writes_ = !parts_.empty();
    if (parts_.empty()) {
      if (is_last_) HangUp();
      return;
    }
    part_ = std::move(parts_.front());
    parts_.pop_front();
    if (part_.empty()) return WritePart();
    asio::async_write(stream_, http::make_chunk(asio::buffer(part_)),
                      [self = this->shared_from_this()](error_code problem, std::size_t) {
                        if (!problem) self->WritePart();
                      });
  }

  void Close() {
    Hurry();
    stream_.Shutdown([self = this->shared_from_this()](error_code) {});
  }

  // Borrowed by the stream; the server may have another one by now.
  const std::shared_ptr<asio::ssl::context> context_;
  HttpStream stream_;
  const HttpServer::Handler& handler_;
  asio::io_context& io_;
  const std::function<void()> end_;
  std::optional<HttpPeer> peer_;
  HttpAnswer answer_;
  asio::steady_timer answered_{io_};
  beast::flat_buffer buffer_{2 * kLongestHeader};
  std::optional<http::request_parser<http::empty_body>> parser_;
  http::response<http::string_body> response_;
  const std::shared_ptr<std::atomic<bool>> gone_ = std::make_shared<std::atomic<bool>>(false);

  // Of an answer that goes on.
  bool goes_on_ = false;
  bool is_last_ = false;
  bool writes_ = false;
  std::optional<http::response_serializer<http::string_body>> serializer_;
  std::deque<std::string> parts_;
  std::string part_;  // being written
  std::array<char, 256> unexpected_;
};

class Server final : public HttpServer {
 public:
  Server(Handler handler, HttpCallers callers) : handler_(std::move(handler)), callers_(callers) {}
  ~Server() override {
    io_.stop();
    if (thread_.joinable()) thread_.join();
  }

  absl::Status Listen(const std::string& listen) {
    const absl::StatusOr<tcp::endpoint> endpoint = ParseEndpoint(listen);
    if (!endpoint.ok()) return endpoint.status();
    error_code problem;
    acceptor_.open(endpoint->protocol(), problem);
    if (!problem) acceptor_.set_option(tcp::acceptor::reuse_address(true), problem);
    if (!problem) acceptor_.bind(*endpoint, problem);
    if (!problem) acceptor_.listen(asio::socket_base::max_listen_connections, problem);
    if (problem) return absl::UnavailableError(absl::StrCat("cannot listen on ", listen, ": ", problem.message()));
    port_ = acceptor_.local_endpoint().port();
    return absl::OkStatus();
  }

  // Before Run, or on its thread.
  void set_context(std::shared_ptr<asio::ssl::context> context) { context_ = std::move(context); }

  void Run() {
    Accept();
    thread_ = std::thread([this] { io_.run(); });
  }

  absl::Status Show(const TlsMaterial& tls) override {
    absl::StatusOr<std::shared_ptr<asio::ssl::context>> context = MakeContext(tls, callers_);
    if (!context.ok()) return context.status();
    asio::post(io_, [this, context = *std::move(context)] { set_context(context); });
    return absl::OkStatus();
  }

  int port() const override { return port_; }

 private:
  void Accept() {
    acceptor_.async_accept([this](error_code problem, tcp::socket socket) {
      if (!problem) {
        if (connections_ < most_) Converse(std::move(socket));
        return Accept();
      }
      // Out of descriptors: others end soon.
      rest_.expires_after(std::chrono::seconds(1));
      rest_.async_wait([this](error_code) { Accept(); });
    });
  }

  void Converse(tcp::socket socket) {
    ++connections_;
    const auto end = [this] { --connections_; };
    std::make_shared<Conversation>(std::move(socket), context_, handler_, io_, end)->Begin();
  }

  const Handler handler_;
  const HttpCallers callers_;
  const int most_ = callers_ == HttpCallers::kAnyone ? kMostOfAnyone : kMostOfTheFleet;
  int connections_ = 0;                          // the server's thread
  std::shared_ptr<asio::ssl::context> context_;  // the same; null: plain text
  // After what the conversations in it refer to.
  asio::io_context io_;
  tcp::acceptor acceptor_{io_};
  asio::steady_timer rest_{io_};
  int port_ = 0;
  std::thread thread_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const std::string& listen, const TlsMaterial* tls,
                                                              Handler handler, HttpCallers callers) {
  auto server = std::make_unique<Server>(std::move(handler), callers);
  if (tls != nullptr) {
    absl::StatusOr<std::shared_ptr<asio::ssl::context>> context = MakeContext(*tls, callers);
    if (!context.ok()) return context.status();
    server->set_context(*std::move(context));
  } else if (!IsLoopback(listen)) {
    return absl::InvalidArgumentError(absl::StrCat(listen, " is not a loopback address, so it requires a certificate"));
  }
  if (const absl::Status listening = server->Listen(listen); !listening.ok()) return listening;
  server->Run();
  return std::unique_ptr<HttpServer>(std::move(server));
}

}  // namespace jettyfleet
