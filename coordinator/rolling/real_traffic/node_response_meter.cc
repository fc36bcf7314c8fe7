#include "coordinator/rolling/real_traffic/node_response_meter.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/balancer_driver.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

// If the nodes have seen less than a third of so many test requests, they do not see their clients' requests either.
constexpr double kTestRequestsThatMustShow = 100;

// Returns why the node's responses cannot be counted, or "". `fact` is null if the node has reported none.
std::string WhyCountsAreUnusable(const HostView& host, const v1::ResponseFact* fact) {
  if (!host.counts_responses)
    return absl::StrCat("the agent of ", host.host, " is too old to count responses; update it");
  if (fact == nullptr) return absl::StrCat("the agent of ", host.host, " has not reported its responses");
  if (!fact->error().empty()) return absl::StrCat("on ", host.host, ", ", fact->error());
  if (fact->unreadable_packets() <= fact->responses() + fact->checks()) return "";
  return absl::StrCat("requests reach the nodes by ", fact->unreadable_protocol(),
                      ", so their agents cannot see the status of a response");
}

NodeTraffic TrafficBetween(const v1::ResponseFact& earlier, const v1::ResponseFact& later) {
  const auto growth = [&](uint64_t (v1::ResponseFact::*count)() const) {
    return static_cast<double>((later.*count)()) - static_cast<double>((earlier.*count)());
  };
  const double closed = growth(&v1::ResponseFact::closed_without_response);
  const double opened = static_cast<double>(later.open_requests()) - static_cast<double>(earlier.open_requests());
  const double slow = growth(&v1::ResponseFact::slow_responses);
  return {.counts = {.requests = growth(&v1::ResponseFact::responses) + closed + opened,
                     .status_3xx = growth(&v1::ResponseFact::status_3xx),
                     .status_4xx = growth(&v1::ResponseFact::status_4xx),
                     .status_5xx = growth(&v1::ResponseFact::status_5xx) + closed,
                     .slow_answers = slow,
                     .time_ms = growth(&v1::ResponseFact::response_time_us) / 1000},
          .certain_slow_answers = slow,
          .open_requests = static_cast<double>(later.open_requests()),
          .unanswered = opened,
          .test_path_requests = growth(&v1::ResponseFact::test_path_requests),
          .status_404 = growth(&v1::ResponseFact::status_404)};
}

void AddStateAtBalancers(const std::vector<ServerRef>& servers, NodeTraffic* node) {
  node->is_disabled = !servers.empty() && absl::c_all_of(servers, [](const ServerRef& server) {
    return server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT);
  });
  node->is_down = !servers.empty() && absl::c_all_of(servers, [](const ServerRef& server) {
    return server.fact != nullptr && server.kind().IsDown(*server.fact) == v1::ANSWER_YES;
  });
}

}  // namespace

bool AreResponsesCountedByNodes(const ClusterView& view, const std::string& resource) {
  return absl::c_none_of(ServersFor(view, resource, /*node=*/""), [](const ServerRef& server) {
    if (server.fact != nullptr) return server.fact->has_clients() && !server.fact->passes_connections_on();
    return !server.kind().IsSteeredOnEachNode() && DriverOf(server.backend).empty();
  });
}

bool NodeResponseMeter::HaveCountsJustArrived(const ClusterView& view, const std::vector<std::string>& nodes) {
  std::vector<absl::Time> read_at;
  for (const std::string& node : nodes) {
    const HostView* const host = ConnectedNode(view, node);
    if (host == nullptr) continue;
    if (!host->counts_responses) unusable_counts_ = WhyCountsAreUnusable(*host, nullptr);
    read_at.push_back(host->fresh.responses);
  }
  return rounds_.HasRoundEnded(read_at);
}

bool NodeResponseMeter::AddCounts(const ClusterView& view, const std::string& resource,
                                  const std::vector<std::string>& nodes, TrafficInterval* interval) {
  const std::map<std::string, v1::ResponseFact> before = std::exchange(counts_by_node_, {});
  unusable_counts_.clear();
  bool do_counts_continue = true;
  for (const std::string& node : nodes) {
    const HostView* const host = ConnectedNode(view, node);
    if (host == nullptr) continue;
    const v1::ResponseFact* const fact = FindBy(host->report.responses(), &v1::ResponseFact::resource, resource);
    unusable_counts_ = WhyCountsAreUnusable(*host, fact);
    if (!unusable_counts_.empty()) return false;
    counts_by_node_[node] = *fact;
    const auto earlier = before.find(node);
    if (earlier == before.end() || earlier->second.count_id() != fact->count_id()) {
      do_counts_continue = false;
    } else if (earlier->second.dropped_packets() != fact->dropped_packets()) {
      dropped_packets_ = absl::StrCat("the agent of ", node, " has missed packets, because too many came at once");
      do_counts_continue = false;
    }
  }
  if (!do_counts_continue) return false;
  for (const auto& [name, later] : counts_by_node_) {
    NodeTraffic& node = interval->nodes[name];
    NodeTraffic counted = TrafficBetween(before.at(name), later);
    seen_requests_ += counted.counts.requests + static_cast<double>(later.checks() - before.at(name).checks());
    counted.counts.Add(node.counts);
    node = counted;
    AddStateAtBalancers(ServersFor(view, resource, name), &node);
  }
  test_requests_ += interval->test_requests - interval->test_failures;
  interval->has_real_counts = true;
  return true;
}

std::string NodeResponseMeter::Problem() const {
  if (!unusable_counts_.empty()) return unusable_counts_;
  if (!dropped_packets_.empty()) return dropped_packets_;
  if (test_requests_ < kTestRequestsThatMustShow || seen_requests_ >= test_requests_ / 3) return "";
  return "the nodes' agents do not see the test requests, so they may miss those of clients too; that happens with "
         "HTTP/2, a cache, or a firewall rule that changes the port";
}

}  // namespace jettyfleet
