// One HTTP connection, in plain text or over TLS.
#ifndef JETTYFLEET_COMMON_HTTP_HTTP_STREAM_H_
#define JETTYFLEET_COMMON_HTTP_HTTP_STREAM_H_

#include <openssl/ssl.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/beast/core/buffers_prefix.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace jettyfleet {

// Asio and Beast read from and write to this class as they do with a socket. Its operations are compiled once, in
// http_stream.cc, because the compiler needs several seconds for each handler type that reaches Asio's TLS templates.
//
// One request or client owns the stream, and uses it only on the one thread that runs `io`. `io` and `tls` outlive it.
// The TLS context decides which certificates are accepted.
class HttpStream {
 public:
  using executor_type = boost::asio::io_context::executor_type;
  using Handler = absl::AnyInvocable<void(boost::system::error_code)>;
  using TransferHandler = absl::AnyInvocable<void(boost::system::error_code, std::size_t)>;

  // The stream is not connected yet. It speaks plain text if `tls` is null.
  HttpStream(boost::asio::io_context& io, boost::asio::ssl::context* tls);
  ~HttpStream();

  bool is_tls() const { return tls_ != nullptr; }
  // Returns the TCP connection, which has the socket and the timeouts.
  boost::beast::tcp_stream& connection() { return connection_; }
  // Requires is_tls().
  SSL* session();

  // A client calls this once it is connected. `name` is sent to the server unless it is an address, which the protocol
  // does not allow. In plain text, `done` is called at once.
  void Handshake(const std::string& name, Handler done);
  // A server calls this once it has accepted the connection. In plain text, `done` is called at once.
  void AcceptHandshake(Handler done);
  // Announces the end of a TLS session to the peer. In plain text, `done` is called at once.
  void Shutdown(Handler done);

  // Asio's stream concept prescribes the next three names.
  executor_type get_executor() { return executor_; }

  template <typename Buffers>
  void async_read_some(const Buffers& buffers, TransferHandler done) {
    ReadSome(boost::beast::buffers_front(buffers), std::move(done));
  }

  template <typename Buffers>
  void async_write_some(const Buffers& buffers, TransferHandler done) {
    WriteSome({boost::asio::buffer_sequence_begin(buffers), boost::asio::buffer_sequence_end(buffers)},
              std::move(done));
  }

 private:
  class Tls;

  void ReadSome(boost::asio::mutable_buffer buffer, TransferHandler done);
  void WriteSome(const std::vector<boost::asio::const_buffer>& buffers, TransferHandler done);

  const executor_type executor_;
  boost::beast::tcp_stream connection_;
  const std::unique_ptr<Tls> tls_;
};

// Returns whether the peer closed the connection without ending the TLS session, as many servers do. HTTP decides
// whether the response is complete.
bool IsClosedWithoutFarewell(const boost::system::error_code& error);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HTTP_HTTP_STREAM_H_
