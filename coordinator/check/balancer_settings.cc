#include "coordinator/check/balancer_settings.h"

#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/harmful_settings.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

Verdict BalancerSettings(const CheckInput& input) {
  std::map<std::string, std::set<std::string>> lines_by_host;
  std::string unseen;
  for (const ServerRef& server : ServersOf(input.view)) {
    if (server.fact == nullptr || !server.fact->error().empty()) unseen = server.Name();
    if (server.fact == nullptr) continue;
    for (const auto& [setting, value] : server.fact->harmful_settings()) {
      lines_by_host[server.host].insert(DescribeHarmfulSetting(setting, value).Line());
    }
  }
  // keepalived only follows a drain through a check port, so elsewhere it balances something else.
  const bool has_check_port = absl::c_any_of(input.view.description.load_balancers(), [](const auto& described) {
    return KindOf(described).IsSteeredOnEachNode();
  });
  for (const auto& [host, setup] : input.balancers) {
    if (!has_check_port || !setup.ok()) continue;
    for (const std::string& name : setup->hashing_without_fallback()) {
      lines_by_host[host].insert(DescribeHarmfulSetting(kHashingScheduler, name).Line());
    }
  }
  if (lines_by_host.empty() && !unseen.empty()) return Unknown(absl::StrCat(unseen, " was not observed"));
  if (lines_by_host.empty()) return Passed("no host with an agent reports such a setting");
  Verdict verdict = Failed("a load balancer has a setting that makes requests fail");
  for (const auto& [host, lines] : lines_by_host) {
    for (const std::string& line : lines) verdict.evidence.emplace_back(host, line);
  }
  return verdict;
}

}  // namespace

Check BalancerSettingsCheck() {
  return {"routing.settings",
          v1::SEVERITY_WARNING,
          "nginx and keepalived have no setting that harms clients",
          "nginx's max_fails and worker_shutdown_timeout and, with a check port, keepalived's scheduler on nodes and "
          "listed load balancers",
          "With these settings, one broken page or one drained node makes other requests fail.",
          "change each setting as shown beside its host",
          BalancerSettings,
          nullptr};
}

}  // namespace jettyfleet
