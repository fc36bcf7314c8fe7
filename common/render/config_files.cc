#include "common/render/config_files.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/haproxy/keep_states.h"
#include "common/render/apache_config.h"
#include "common/render/driver_config.h"
#include "common/render/fleet_views.h"
#include "common/render/nginx_config.h"
#include "common/secrets/request_secrets.h"

namespace jettyfleet {
namespace {

// Each cluster's backends have a file of their own, and all clusters share this one.
constexpr char kHaproxyGlobal[] = R"(global
    server-state-file /var/lib/haproxy/server-state
)";

// The units of Debian and of Enterprise Linux each set one of the last two variables.
constexpr char kReadConfDirectory[] = R"(# Leave this file out if haproxy.service reads /etc/haproxy/conf.d already.
[Service]
ExecStart=
ExecStart=/usr/sbin/haproxy -Ws -f $CONFIG -f /etc/haproxy/conf.d -p $PIDFILE $EXTRAOPTS $OPTIONS
)";

std::string RenderedBy(const char* kind) {
  return absl::StrCat("# Rendered by `jettyfleet route render ", kind, "` from a cluster's description.\n");
}

// Each comment that asks for a secret says how to protect its file.
bool AsksForSecrets(const std::string& text) { return absl::StrContains(text, "mode 600"); }

// Returns the mode of a file that repeats the description's health requests.
mode_t ModeForHealthRequests(const v1::ClusterDescription& description) {
  for (const v1::ResourceDescription& resource : description.resources()) {
    const v1::HealthDescription& health = resource.health();
    bool has_secret =
        HideSecretsInQueries(health.path()) != health.path() || HideSecretsInBody(health.data()) != health.data();
    for (const auto& [name, value] : health.headers()) has_secret |= HideSecretsInHeader(name, value) != value;
    if (has_secret) return 0600;
  }
  return 0644;
}

ConfigFiles SplitAtHeadings(const absl::StatusOr<std::string>& rendered, const char* kind) {
  if (!rendered.ok()) return rendered.status();
  const std::vector<std::string> parts = absl::StrSplit(*rendered, kConfigFileMarker);
  std::vector<ConfigFile> files;
  for (auto part = parts.begin() + 1; part != parts.end(); ++part) {
    const std::pair<std::string, std::string> path_and_text = absl::StrSplit(*part, absl::MaxSplits('\n', 1));
    files.push_back({.path = path_and_text.first,
                     .text = RenderedBy(kind) + path_and_text.second,
                     .needs_secrets = AsksForSecrets(path_and_text.second)});
  }
  return files;
}

}  // namespace

ConfigFiles HaproxyConfigFiles(const v1::ClusterDescription& description, const std::string& host) {
  const absl::StatusOr<std::string> backends = RenderHaproxyBackends(description, host);
  if (!backends.ok()) return backends.status();
  const std::string head = RenderedBy("haproxy");
  return std::vector<ConfigFile>{
      {.path = absl::StrCat("etc/haproxy/conf.d/jettyfleet-", description.cluster(), ".cfg"),
       .text = head + *backends,
       .mode = ModeForHealthRequests(description),
       .needs_secrets = AsksForSecrets(*backends)},
      {"etc/haproxy/conf.d/jettyfleet.cfg", head + kHaproxyGlobal},
      {"etc/systemd/system/haproxy.service.d/jettyfleet-conf.d.conf", head + kReadConfDirectory},
      {"etc/systemd/system/haproxy.service.d/jettyfleet-keep-states.conf", head + kKeepStatesDropIn},
      {"usr/local/sbin/save-server-states", kSaveServerStates, 0755}};
}

ConfigFiles NginxConfigFiles(const v1::ClusterDescription& description, const std::string& host) {
  return SplitAtHeadings(RenderNginx(description, host), "nginx");
}

ConfigFiles ApacheConfigFiles(const v1::ClusterDescription& description, const std::string& host,
                              const std::string& key) {
  ConfigFiles files = SplitAtHeadings(RenderApache(description, host), "apache");
  if (!files.ok()) return files;
  for (ConfigFile& file : *files) {
    if (absl::EndsWith(file.path, ".members")) file.mode = ModeForHealthRequests(description);
  }
  files->push_back({.path = "jettyfleet/manager.key",
                    .text = absl::StrCat("Define JETTYFLEET_KEY ", key, "\n"),
                    .mode = 0600,
                    .is_written_once = true});
  return files;
}

v1::SessionsDescription::Affinity RenderedAffinity(const v1::ResourceDescription& resource) {
  const v1::SessionsDescription::Affinity affinity = resource.sessions().affinity();
  const bool is_open = !resource.has_sessions() || affinity == v1::SessionsDescription::AFFINITY_OTHER;
  return is_open ? v1::SessionsDescription::AFFINITY_COOKIE : affinity;
}

}  // namespace jettyfleet
