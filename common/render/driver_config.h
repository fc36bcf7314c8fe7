// Holds what the rendered configurations of nginx and Apache have in common. Everything here is pure.
#ifndef JETTYFLEET_COMMON_RENDER_DRIVER_CONFIG_H_
#define JETTYFLEET_COMMON_RENDER_DRIVER_CONFIG_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "proto/description.pb.h"

namespace jettyfleet {

struct ProxiedServer {
  std::string node;
  std::string name;
  // This is HOST:PORT. An IPv6 address is in brackets and in its shortest form.
  std::string endpoint;
  bool has_ip_address = false;
};

struct ProxiedBackend {
  std::string name;
  const v1::ResourceDescription& resource;
  v1::SessionsDescription::Affinity affinity;
  std::string cookie;
  // This says whether the port that gets the clients' requests speaks TLS.
  bool tls;
  std::vector<ProxiedServer> servers;
};

// In the printed configuration, a file's path follows this text.
inline constexpr char kConfigFileMarker[] = "\n# File: ";

// Returns the line that begins the file jettyfleet/`name` in the output.
std::string ConfigFileHeading(const std::string& name);

absl::Status CannotRender(const std::string& key, const std::string& reason);

using BackendRenderer = absl::FunctionRef<absl::StatusOr<std::string>(const ProxiedBackend&)>;

// Joins what `render` returns for each backend that `driver` steers on `host`. The description must be valid.
absl::StatusOr<std::string> RenderDriverBackends(const v1::ClusterDescription& description, const std::string& driver,
                                                 const std::string& host, BackendRenderer render);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_DRIVER_CONFIG_H_
