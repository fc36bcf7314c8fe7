// Reads the settings of HAProxy's configuration files that its admin socket does not report.
#ifndef JETTYFLEET_AGENT_HAPROXY_CONFIGURATION_H_
#define JETTYFLEET_AGENT_HAPROXY_CONFIGURATION_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jettyfleet {

// A `backend` or `listen` section, including what it inherits from `defaults`.
struct HaproxyBackend {
  bool is_http = false;
  // These are the names of its directives, such as "srvtcpka-idle", and its options, such as "option redispatch".
  std::set<std::string> directives;
  // These are the conditions of `retry-on`.
  std::set<std::string> retry_on;
  // Its health check sends these headers. Secrets, and values that HAProxy computes for each check, are left out.
  std::map<std::string, std::string> check_headers;
  // This is `timeout server`, or zero if there is none.
  absl::Duration server_timeout;
  // This is `timeout connect`, or zero if there is none.
  absl::Duration connect_timeout;
  // Some server has `on-marked-down shutdown-sessions`, which cuts its requests when it is put into maintenance.
  bool shuts_down_sessions = false;
  // A client stays with one server. If a cookie of HAProxy's own does that, it is named.
  bool has_affinity = false;
  std::string affinity_cookie;
  // This is `tcp-ut` of `default-server`, or zero if there is none. Servers that are not listed by name get it.
  absl::Duration default_user_timeout;
  // This maps each server's name to its `tcp-ut`, or to zero if it has none.
  std::map<std::string, absl::Duration> user_timeouts;
  // Its health check requests this path and expects this status. They are empty and 0 if the file does not say.
  std::string check_path;
  uint32_t check_status = 0;
  // The remaining members are about the side of the clients, which a `frontend` or `listen` section has.
  // This maps the address of each `bind`, such as ":80", to whether it speaks TLS.
  std::map<std::string, bool> binds;
  // This is the `crt` of the first `bind` that has one.
  std::string certificate;
  std::string default_backend;
  bool redirects_to_https = false;
};

struct HaproxyConfiguration {
  // This is the first `stats socket` in the file system, or empty if there is none.
  std::string admin_socket;
  // A relative `crt` is below this directory.
  std::string certificate_base;
  std::map<std::string, HaproxyBackend> backends;
  std::map<std::string, HaproxyBackend> frontends;
};

// Lines that it does not understand are skipped. It does not evaluate `.if` blocks or environment variables.
HaproxyConfiguration ParseHaproxyConfiguration(absl::string_view text);

// Returns the files and directories that a command line of HAProxy names with `-f`.
std::vector<std::string> ConfigurationPathsIn(const std::vector<std::string>& argv);

// Returns the files and directories that a running HAProxy was started with. It blocks.
absl::StatusOr<std::vector<std::string>> ConfigurationPathsOf(pid_t haproxy);

// Reads files, and the `.cfg` files of directories, in the order in which HAProxy does. It fails if any of them
// cannot be read. It blocks.
absl::StatusOr<HaproxyConfiguration> ReadHaproxyConfiguration(const std::vector<std::string>& paths);

// Reads the configuration files of a running HAProxy. It blocks.
absl::StatusOr<HaproxyConfiguration> ReadHaproxyConfigurationOf(pid_t haproxy);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_HAPROXY_CONFIGURATION_H_
