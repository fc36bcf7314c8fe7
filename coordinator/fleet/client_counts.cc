#include "coordinator/fleet/client_counts.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

// Counts are asked for again after the first of these times, and are no longer shown after the second.
constexpr absl::Duration kCountsAreFreshFor = absl::Seconds(3);
constexpr absl::Duration kCountsAreShownFor = absl::Seconds(10);

}  // namespace

void AddClientCounts(const ClusterView& view, absl::Time now, v1::ApplicationStatus* application) {
  std::vector<ServerRef> servers = ServersFor(view, application->resource(), /*node=*/"");
  std::erase_if(servers, [&view](const ServerRef& server) {
    return !view.nodes.contains(server.host) && view.hosts_out.contains(server.host);
  });
  const auto is_current = [now](const ServerRef& server) { return server.SeenSince(now - kCountsAreShownFor); };
  if (servers.empty() || !absl::c_all_of(servers, is_current)) return;
  v1::RecentRequests recent;
  uint32_t open = 0;
  bool are_all_recent_known = true;
  bool are_all_open_known = true;
  std::set<std::pair<std::string, std::string>> counted_backends;
  for (const ServerRef& server : servers) {
    open += server.fact->current_sessions();
    are_all_open_known = are_all_open_known && !server.fact->connections_unknown();
    are_all_recent_known = are_all_recent_known && server.fact->has_recent_requests();
    if (!counted_backends.emplace(server.host, server.backend).second) continue;
    const v1::RecentRequests& backend = server.fact->recent_requests();
    *recent.mutable_period() = ToProto(std::max(FromProto(recent.period()), FromProto(backend.period())));
    recent.set_requests(recent.requests() + backend.requests());
    recent.set_errors(recent.errors() + backend.errors());
  }
  if (are_all_recent_known) *application->mutable_recent_requests() = recent;
  if (are_all_open_known) application->set_open_requests(open);
}

std::vector<std::string> HostsWithOutdatedCounts(const ClusterView& view, absl::Time now) {
  std::set<std::string> hosts;
  for (const ServerRef& server : ServersOf(view)) {
    if (server.lb != nullptr && server.lb->fresh.lb_servers < now - kCountsAreFreshFor) hosts.insert(server.host);
  }
  return {hosts.begin(), hosts.end()};
}

}  // namespace jettyfleet
