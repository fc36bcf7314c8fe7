// A body for Beast's parser that keeps the first bytes of a response, and discards the others as they arrive.
#ifndef JETTYFLEET_COORDINATOR_PROBE_TRUNCATED_BODY_H_
#define JETTYFLEET_COORDINATOR_PROBE_TRUNCATED_BODY_H_

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/optional.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

namespace jettyfleet {

// Beast's concept of a body prescribes the names of the nested types and of their functions.
struct TruncatedBody {
  struct value_type {
    std::string kept;
    std::size_t most_bytes = 0;  // The parser's owner sets this before the body is read.
  };

  class reader {
   public:
    template <bool kIsRequest, typename Fields>
    reader(boost::beast::http::header<kIsRequest, Fields>&, value_type& body) : body_(body) {}

    void init(const boost::optional<uint64_t>&, boost::system::error_code& error) { error = {}; }

    std::size_t put(boost::asio::const_buffer piece, boost::system::error_code& error) {
      const std::size_t room = body_.most_bytes - body_.kept.size();
      body_.kept.append(static_cast<const char*>(piece.data()), std::min(piece.size(), room));
      error = {};
      return piece.size();
    }

    void finish(boost::system::error_code& error) { error = {}; }

   private:
    value_type& body_;
  };
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_TRUNCATED_BODY_H_
