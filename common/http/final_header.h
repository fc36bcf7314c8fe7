// Reads the header of an HTTP response, and skips interim responses such as "103 Early Hints" before it.
#ifndef JETTYFLEET_COMMON_HTTP_FINAL_HEADER_H_
#define JETTYFLEET_COMMON_HTTP_FINAL_HEADER_H_

#include <boost/beast/http/read.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <functional>

namespace jettyfleet {

// Calls `done` once `parser` has the header of the final response. A parser reads only one response, so `next_parser`
// has to replace it with a fresh one after each interim response. The stream's own deadline ends an endless series.
template <typename Stream, typename Buffer, typename Parser, typename NextParser>
void ReadFinalHeader(Stream& stream, Buffer& buffer, Parser& parser, NextParser next_parser,
                     std::function<void(boost::system::error_code)> done) {
  boost::beast::http::async_read_header(
      stream, buffer, parser,
      [&stream, &buffer, &parser, next_parser, done](boost::system::error_code error, std::size_t) {
        // "101 Switching Protocols" is the last HTTP response on its connection.
        const bool is_interim = !error && parser.get().result_int() / 100 == 1 && parser.get().result_int() != 101;
        if (!is_interim) return done(error);
        ReadFinalHeader(stream, buffer, next_parser(), next_parser, done);
      });
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HTTP_FINAL_HEADER_H_
