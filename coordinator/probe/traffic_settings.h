// A traffic description, checked and ready for use.
#ifndef JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_SETTINGS_H_
#define JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_SETTINGS_H_

#include <re2/re2.h>

#include <boost/asio/ssl/context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/probe/http_url.h"
#include "coordinator/probe/traffic_requests.h"
#include "coordinator/probe/user_session.h"
#include "proto/description.pb.h"

namespace jettyfleet {

inline constexpr uint32_t kMostRequestsPerSecond = 5000;
inline constexpr uint32_t kMostVirtualUsers = 1000;
// A second: up to this rate each request has a connection of its own. Each keeps a port of this host for a minute after
// its end, and there are 28,000.
inline constexpr uint32_t kMostNewConnections = 200;
inline constexpr uint64_t kLargestBodyBytes = 8 << 20;
// Only the start of a body is kept and searched. The second limit is for all virtual users together, because each of
// them may be receiving a body.
inline constexpr std::size_t kMostKeptBodyBytes = 1 << 20;
inline constexpr std::size_t kMostKeptBytesOfAllUsers = 64 << 20;
inline constexpr std::size_t kLongestPattern = 256;
inline constexpr std::size_t kLongestNodeName = 255;

// Moves only.
struct TrafficSettings {
  HttpUrl url;
  // There is at least one. Unless `has_described_requests`, it is a GET of wherever `url` leads.
  std::vector<TrafficRequest> requests;
  bool has_described_requests = false;
  // Some request is sent with credentials.
  bool has_login = false;
  uint32_t requests_per_second = 50;
  uint32_t virtual_users = 20;
  absl::Duration timeout = absl::Seconds(2);
  uint64_t largest_body_bytes = kLargestBodyBytes;
  std::size_t kept_body_bytes = kMostKeptBodyBytes;
  // RE2 and not std::regex: time linear in the body, and no recursion that a page could drive off the stack. Null:
  // none.
  std::unique_ptr<RE2> counter_pattern;
  std::unique_ptr<RE2> node_pattern;
  uint32_t redirects_left = 5;  // that are still followed
  std::string authorities;      // a file; empty: the system's
  // For an https URL.
  std::unique_ptr<boost::asio::ssl::context> tls;

  // Returns the path and query of the request with the index `step`.
  const std::string& TargetOf(std::size_t step) const {
    return has_described_requests ? requests[step].prepared.target : url.target;
  }
};

// Makes what judges certificates by the authorities in `file`, or by the system's where it is empty. InvalidArgument: it
// cannot be read.
absl::Status TrustAuthorities(const std::string& file, std::unique_ptr<boost::asio::ssl::context>* tls);

// 0 or unset means the value above. InvalidArgument names the field and what is wrong with it. Reads the authorities'
// file where one is described, and the credentials files (traffic_requests.h).
absl::StatusOr<TrafficSettings> CheckTraffic(const v1::TrafficDescription& description,
                                             const std::string& credentials_directory = kTrafficCredentialsDirectory);

// What a successful answer's body and the jar's session cookie show.
SessionEvidence ReadEvidence(const TrafficSettings& settings, const std::string& body, std::string cookie);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_SETTINGS_H_
