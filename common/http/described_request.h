// Checks a described request, and turns it into what is sent. Everything here is pure.
#ifndef JETTYFLEET_COMMON_HTTP_DESCRIBED_REQUEST_H_
#define JETTYFLEET_COMMON_HTTP_DESCRIBED_REQUEST_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/request.pb.h"

namespace jettyfleet {

inline constexpr std::size_t kMaxRequestsInSequence = 32;
// The limit leaves room for a signed token.
inline constexpr std::size_t kMaxCredentialsBytes = 8192;

struct RequestProblem {
  std::string key;   // as in the YAML, such as "method"
  std::string what;  // what is wrong and what to do
};

// Returns the first problem of the request itself. Whether a request with placeholders has credentials is left to the
// caller, because it may inherit them.
std::optional<RequestProblem> FindRequestProblem(const v1::HttpRequest& request);

// Returns the described method. Without one, it is POST for a request with data and GET otherwise.
std::string MethodOf(const v1::HttpRequest& request);

// Returns whether the method is GET or HEAD, so that repeating the request should change nothing.
bool IsReadOnly(const v1::HttpRequest& request);

// Returns the described headers. A request with data gets a Content-Type if it has none: JSON if the data starts with
// '{' or '[', and otherwise a form.
std::map<std::string, std::string> HeadersOf(const v1::HttpRequest& request);

// Returns whether the query, the headers or the data contain ${user}, ${password} or ${secret}.
bool HasPlaceholders(const v1::HttpRequest& request);

// Returns `request` with `credentials` unless it names its own, and with those of `headers` that it does not have.
v1::HttpRequest WithDefaults(v1::HttpRequest request, const std::string& credentials,
                             const std::map<std::string, std::string>& headers);

// This may contain secrets, so no part of it belongs in a message.
struct PreparedRequest {
  std::string method;
  std::string target;
  // The sender adds Content-Length and its cookies, and Host and User-Agent unless they are here.
  std::map<std::string, std::string> headers;
  std::string body;
};

// `credentials_text` is the content of the credentials file, or nullopt if the request has none. Its line replaces the
// placeholders, encoded for the place where each stands. A request without placeholders gets Basic authentication.
//
// FailedPrecondition means that the text is missing or has the wrong form. The message then reads well after the
// file's path and ": ", and never quotes the text.
absl::StatusOr<PreparedRequest> PrepareRequest(const v1::HttpRequest& request,
                                               const std::optional<std::string>& credentials_text);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HTTP_DESCRIBED_REQUEST_H_
