// Keeps the cookies of one client between its requests.
#ifndef JETTYFLEET_COMMON_HTTP_COOKIE_JAR_H_
#define JETTYFLEET_COMMON_HTTP_COOKIE_JAR_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jettyfleet {

// This follows RFC 6265 as far as one application needs it. Max-Age takes precedence over Expires, and a time in the
// past deletes a cookie. Domain and Secure are ignored, because every request goes to the site that set the
// cookies. Cookies beyond the limits, or with a malformed name or value, are ignored, as in browsers.
class CookieJar {
 public:
  static constexpr std::size_t kMostCookies = 32;
  static constexpr std::size_t kLongestCookie = 4096;

  // Takes the value of one "Set-Cookie" header from the response to a request for `target`, such as "/shop/?a=b".
  void Store(absl::string_view set_cookie, absl::string_view target, absl::Time now);

  // Returns the value of the "Cookie" header for a request for `target`, or "". It forgets what has expired.
  std::string Header(absl::string_view target, absl::Time now);

  // The value of the session's cookie: the first by name whose name contains "session" in any case (JSESSIONID is
  // Jetty's; an operator may rename it). Empty: there is none.
  absl::string_view SessionValue() const;

 private:
  struct Cookie {
    std::string value;
    absl::Time expires_at = absl::InfiniteFuture();
  };
  // The key is a cookie's name and its path.
  std::map<std::pair<std::string, std::string>, Cookie> cookies_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HTTP_COOKIE_JAR_H_
