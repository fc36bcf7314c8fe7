// Prepares the requests of a traffic description, with the credentials that the coordinator's host has for them.
#ifndef JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_REQUESTS_H_
#define JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_REQUESTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/description/url_login.h"
#include "common/http/described_request.h"
#include "common/http/expected_response.h"
#include "proto/description.pb.h"
#include "proto/request.pb.h"

namespace jettyfleet {

inline constexpr char kTrafficCredentialsDirectory[] = "/etc/jettyfleet/credentials";

struct TrafficRequest {
  v1::HttpRequest described;
  PreparedRequest prepared;
  ExpectedResponse expected;
  // This is the key of the description that gives the request its login, or would give it one.
  std::string credentials_key;
};

// Reads the credentials files in `directory`. FailedPrecondition names the file that cannot be used and what to do.
absl::StatusOr<std::vector<TrafficRequest>> PrepareTrafficRequests(const v1::TrafficDescription& traffic,
                                                                   const std::string& directory);

// Returns an error that says what to do if the coordinator cannot read `file`, which is that of traffic.authorities.
absl::Status CheckAuthoritiesAreReadable(const std::string& file);

// Returns the first error that the two functions above have for any traffic of the description.
absl::Status CheckTrafficFiles(const v1::ClusterDescription& description, const UrlLogins& logins,
                               const std::string& directory = kTrafficCredentialsDirectory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_REQUESTS_H_
