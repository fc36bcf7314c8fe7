// The connection of a virtual user, which high rates keep alive, and the request under way on it.
#ifndef JETTYFLEET_COORDINATOR_PROBE_USER_CONNECTION_H_
#define JETTYFLEET_COORDINATOR_PROBE_USER_CONNECTION_H_

#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/http/http_stream.h"
#include "coordinator/probe/http_url.h"
#include "coordinator/probe/traffic_settings.h"
#include "coordinator/probe/traffic_tally.h"
#include "coordinator/probe/truncated_body.h"

namespace jettyfleet {

struct Answer {
  std::optional<RequestFailure> failure;  // nullopt: a complete response as expected
  std::string body;                       // of a success, up to the settings' kept_body_bytes
  std::vector<std::string> set_cookies;   // of any answer whose header arrived whole
  unsigned status = 0;                    // 0: none came
  std::string location;                   // of a redirect
  std::string detail;                     // of a failure, where there is more to say than its kind
  std::string target;                     // that was asked for, such as "/shop/?a=b"
  std::string mismatch;                   // of a response that was not as expected, such as "GET / returned 401"
};

// Owned by TrafficRun, on its io thread; `io`, `address` and `settings` outlive it. Destroyed only when the loop has ended.
//
// A reused connection that the peer closed before any byte of the answer is replaced, and the request sent once more:
// servers close idle connections when they like, the close can cross a request on its way, and a client cannot tell the
// one from the other. Browsers do the same for idempotent requests (RFC 9112, 9.3.1), so users do not see it. Its time
// still counts from when the request was due. On a new connection nothing is repeated.
class UserConnection {
 public:
  static constexpr std::size_t kLargestHeaderBytes = 16 << 10;

  UserConnection(boost::asio::io_context& io, ServerAddress& address, const TrafficSettings& settings)
      : io_(io), address_(address), settings_(settings), url_(settings.url) {}
  UserConnection(const UserConnection&) = delete;
  UserConnection& operator=(const UserConnection&) = delete;

  // Sends request `step` of the settings; `done` is called exactly once, after this call has returned, by `deadline` at
  // the latest. Only when no request is under way. `cookies` empty: no Cookie header.
  void Send(std::size_t step, const std::string& cookies, std::chrono::steady_clock::time_point deadline,
            std::function<void(Answer)> done);

  // Drops an idle connection.
  void Close();

 private:
  void Connect();
  void Handshake();
  void Write();
  void MakeParser();
  void ReadHeader();
  void ReadBody();
  void OnReadDone();
  // Repeats the request or finishes with the failure that `error` means.
  void OnError(boost::system::error_code error, bool connecting);
  void Finish(Answer answer);

  boost::asio::io_context& io_;
  ServerAddress& address_;
  const TrafficSettings& settings_;
  const HttpUrl& url_;

  std::optional<HttpStream> stream_;
  uint16_t port_ = 0;  // that it leads to
  boost::beast::flat_buffer buffer_;
  std::size_t step_ = 0;
  boost::beast::http::request<boost::beast::http::string_body> request_;
  std::optional<boost::beast::http::response_parser<TruncatedBody>> parser_;
  std::chrono::steady_clock::time_point deadline_;
  bool reused_ = false;
  std::function<void(Answer)> done_;
};

// A client that waits for each answer, on the thread that owns it and `io`. Each request has a connection of its own.
struct WaitingClient {
  // Looks the name up.
  WaitingClient(boost::asio::io_context& io, TrafficSettings checked);

  // Returns after the settings' timeout, or at `end`, at the latest.
  Answer Send(std::size_t step, const std::string& cookies, std::chrono::steady_clock::time_point end);
  // Sends the first request, which is a GET of the URL unless requests are described.
  Answer Get(const std::string& cookies, std::chrono::steady_clock::time_point end) { return Send(0, cookies, end); }

  boost::asio::io_context& io;
  TrafficSettings settings;  // only its URL changes, by redirects
  ServerAddress address{io, settings.url};
  UserConnection connection{io, address, settings};
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_USER_CONNECTION_H_
