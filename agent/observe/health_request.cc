#include "agent/observe/health_request.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "agent/observe/error_page.h"
#include "agent/observe/http_exchange.h"

namespace jettyfleet {
namespace {

constexpr int64_t kPatternMemoryBytes = 1 << 20;
constexpr std::size_t kLongestVersion = 64;

// Returns null for an empty pattern.
std::shared_ptr<const RE2> CompilePattern(const std::string& pattern) {
  // Latin-1: bodies are bytes, and one that is not valid UTF-8 must match all the same.
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryBytes);
  return pattern.empty() ? nullptr : std::make_shared<const RE2>(pattern, options);
}

// An invalid pattern finds nothing, so the version is unknown then.
std::string FindVersion(const std::string& body, const std::string& version_pattern) {
  const std::shared_ptr<const RE2> pattern = CompilePattern(version_pattern);
  std::string version;
  const bool usable = pattern != nullptr && pattern->ok() && pattern->NumberOfCapturingGroups() == 1;
  if (!usable || !RE2::PartialMatch(body, *pattern, &version)) return "";
  const bool plain =
      version.size() <= kLongestVersion && std::all_of(version.begin(), version.end(), absl::ascii_isprint);
  return plain ? version : "";
}

// If `pattern` is null, any body is accepted.
v1::HttpFact HealthFrom(const HttpResponse& response, const ProbeRequest& request, const RE2* pattern) {
  v1::HttpFact fact = response.fact;
  if (fact.status() == 0) return fact;
  const bool expected = fact.status() == request.expected_status;
  const bool matches = pattern == nullptr || RE2::PartialMatch(response.body, *pattern);
  if (pattern != nullptr) fact.set_body_matches(matches ? v1::ANSWER_YES : v1::ANSWER_NO);
  fact.set_healthy(expected && matches ? v1::ANSWER_YES : v1::ANSWER_NO);
  fact.set_version(FindVersion(response.body, request.version_pattern));
  fact.set_is_servers_error_page(!expected && IsServersErrorPage(fact.status(), response.body));
  // Jetty says so where the request's name is none of its certificate's.
  const bool is_nameless = fact.tls() && fact.status() == 400 && request.host.empty();
  if (!expected) {
    fact.set_error(absl::StrCat("answered ", fact.status(), ", expected ", request.expected_status,
                                is_nameless ? "; set health.host to a name in its certificate" : ""));
  } else if (!matches) {
    fact.set_error(
        absl::StrCat("the expected body was not found in the ", response.body.size(), " bytes of the response"));
  }
  return fact;
}

}  // namespace

void SendHealthRequest(boost::asio::io_context& io, boost::asio::ssl::context& tls, const ProbeJob& job,
                       const std::function<void(v1::HttpFact)>& done) {
  const std::shared_ptr<const RE2> pattern = CompilePattern(job.request.body_pattern);
  if (pattern != nullptr && !pattern->ok()) {
    return done(UnknownHttpFact(
        job.request.resource, absl::StrCat("the expected body is not a valid regular expression: ", pattern->error())));
  }
  ExchangeOverHttp(io, tls, job, {}, [request = job.request, pattern, done](const HttpResponse& response) {
    done(HealthFrom(response, request, pattern.get()));
  });
}

}  // namespace jettyfleet
