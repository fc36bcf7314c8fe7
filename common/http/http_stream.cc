#include "common/http/http_stream.h"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/beast/ssl/ssl_stream.hpp>
#include <utility>

namespace jettyfleet {

class HttpStream::Tls : public boost::beast::ssl_stream<boost::beast::tcp_stream&> {
 public:
  using ssl_stream::ssl_stream;
};

HttpStream::HttpStream(boost::asio::io_context& io, boost::asio::ssl::context* tls)
    : executor_(io.get_executor()),
      connection_(io),
      tls_(tls == nullptr ? nullptr : std::make_unique<Tls>(connection_, *tls)) {}

HttpStream::~HttpStream() = default;

SSL* HttpStream::session() { return tls_->native_handle(); }

void HttpStream::Handshake(const std::string& name, Handler done) {
  if (!is_tls()) return done({});
  boost::system::error_code no_address;
  boost::asio::ip::make_address(name, no_address);
  if (no_address && !name.empty()) SSL_set_tlsext_host_name(session(), name.c_str());
  tls_->async_handshake(boost::asio::ssl::stream_base::client, std::move(done));
}

void HttpStream::AcceptHandshake(Handler done) {
  if (!is_tls()) return done({});
  tls_->async_handshake(boost::asio::ssl::stream_base::server, std::move(done));
}

void HttpStream::Shutdown(Handler done) {
  if (!is_tls()) return done({});
  tls_->async_shutdown(std::move(done));
}

void HttpStream::ReadSome(boost::asio::mutable_buffer buffer, TransferHandler done) {
  if (is_tls()) return tls_->async_read_some(buffer, std::move(done));
  connection_.async_read_some(buffer, std::move(done));
}

void HttpStream::WriteSome(const std::vector<boost::asio::const_buffer>& buffers, TransferHandler done) {
  if (is_tls()) return tls_->async_write_some(buffers, std::move(done));
  connection_.async_write_some(buffers, std::move(done));
}

bool IsClosedWithoutFarewell(const boost::system::error_code& error) {
  return error == boost::asio::ssl::error::stream_truncated;
}

}  // namespace jettyfleet
