// Turns a description into the files that `route render --out` writes. Everything here is pure.
#ifndef JETTYFLEET_COMMON_RENDER_CONFIG_FILES_H_
#define JETTYFLEET_COMMON_RENDER_CONFIG_FILES_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/description.pb.h"

namespace jettyfleet {

struct ConfigFile {
  // The path is relative to the folder of nginx.conf, to Apache's ServerRoot, or for HAProxy to the root directory.
  std::string path;
  std::string text;
  mode_t mode = 0644;
  // A running load balancer may depend on the content of such a file, so one that exists is never replaced.
  bool is_written_once = false;
  // The load balancer does not start with this file until a password or certificate is in place.
  bool needs_secrets = false;
};

using ConfigFiles = absl::StatusOr<std::vector<ConfigFile>>;

ConfigFiles HaproxyConfigFiles(const v1::ClusterDescription& description, const std::string& host);
ConfigFiles NginxConfigFiles(const v1::ClusterDescription& description, const std::string& host);
// `key` protects the balancer-manager.
ConfigFiles ApacheConfigFiles(const v1::ClusterDescription& description, const std::string& host,
                              const std::string& key);

// A rendered configuration keeps clients on their nodes by its own cookie, unless the description asks for another
// means that can be rendered.
v1::SessionsDescription::Affinity RenderedAffinity(const v1::ResourceDescription& resource);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_CONFIG_FILES_H_
