#include "coordinator/rolling/real_traffic/traffic_meter.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"

namespace jettyfleet {
namespace {

// This is a little less than the time between two polls.
constexpr absl::Duration kShortestInterval = absl::Milliseconds(800);
// The test traffic is judged on its own if the load balancers have not been read for this long.
constexpr absl::Duration kLongestWaitForCounters = absl::Seconds(3);
// HAProxy measures only the server's part of the time that the probe measures. That part is taken to be this large, and
// the estimate can be wrong by as much.
constexpr double kServersPartOfProbeTime = 0.75;

// Returns false if a server came or went, or if counters began again, as they do when HAProxy is reloaded.
bool CountersContinue(const std::map<std::string, v1::ClientCount>& before,
                      const std::map<std::string, v1::ClientCount>& now) {
  return absl::c_equal(before, now, [](const auto& earlier, const auto& later) {
    const v1::ClientCount& a = earlier.second;
    const v1::ClientCount& b = later.second;
    return earlier.first == later.first && a.has_status_4xx() == b.has_status_4xx() &&
           a.has_status_3xx() == b.has_status_3xx() && b.requests() >= a.requests() && b.errors() >= a.errors() &&
           b.status_3xx() >= a.status_3xx() && b.status_4xx() >= a.status_4xx() && b.responses() >= a.responses() &&
           b.balanced() >= a.balanced();
  });
}

// Returns false for algorithms such as `source`, which send all requests of one client to the same server.
bool SpreadsEachClient(const ServerRef& server) {
  const std::string& algorithm = server.fact->balance();
  return algorithm == "roundrobin" || algorithm == "static-rr" || algorithm == "leastconn" || algorithm == "random";
}

double SumOverNodes(const TrafficInterval& interval, double RequestCounts::*count) {
  double sum = 0;
  for (const auto& [name, node] : interval.nodes) sum += node.counts.*count;
  return sum;
}

void AddPlacedTestRequests(const ProbeShare& probe, TrafficInterval* interval) {
  for (const auto& [name, probed] : probe.by_node) {
    interval->nodes[name].counts.Add({.test_requests = probed.requests,
                                      .test_failures = probed.failures,
                                      .test_answers = probed.answers,
                                      .test_time_ms = probed.time_ms});
  }
}

// Takes `failures` of the probe from the `errors` of all nodes in proportion, and returns how many were not there.
// Failures whose node is still unknown are taken to have happened where HAProxy has counted them.
double SubtractProbeFailures(double failures, double RequestCounts::*errors, TrafficInterval* interval) {
  const double all = SumOverNodes(*interval, errors);
  const double found = std::min(all, failures);
  if (found <= 0) return std::max(0.0, failures);
  const double unplaced = interval->test_failures - SumOverNodes(*interval, &RequestCounts::test_failures);
  for (auto& [name, node] : interval->nodes) {
    const double share = node.counts.*errors / all;
    node.counts.*errors -= found * share;
    node.counts.test_failures += std::clamp(unplaced, 0.0, found) * share;
  }
  return failures - found;
}

// Counts the probe's requests whose node is unknown where they most likely went.
void PlaceRemainingTestRequests(const ProbeShare& probe, bool spreads_each_client, ProbeSpread* spread,
                                TrafficInterval* interval) {
  const double unplaced = probe.requests - SumOverNodes(*interval, &RequestCounts::test_requests);
  // These requests are either among those that a stick table has bound, or among the balanced ones.
  const auto bound = [](const RequestCounts& counts) {
    return std::max(0.0, counts.bound_requests - counts.test_requests);
  };
  const auto balanced = [](const RequestCounts& counts) { return counts.requests - counts.bound_requests; };
  double all_bound = 0;
  double all_balanced = 0;
  for (const auto& [name, node] : interval->nodes) {
    all_bound += bound(node.counts);
    all_balanced += balanced(node.counts);
  }
  const bool is_bound = all_bound > 0 && all_bound >= unplaced / 2;
  const double all = is_bound ? all_bound : all_balanced;
  std::map<std::string, double> seen;
  for (const auto& [name, node] : interval->nodes) seen[name] = is_bound ? bound(node.counts) : balanced(node.counts);
  const std::map<std::string, double> shares =
      spreads_each_client ? ProportionalShares(seen) : spread->Shares(seen, probe.requests);
  const bool is_place_known = spreads_each_client ? !is_bound : spread->is_on_one_node();
  for (auto& [name, node] : interval->nodes) {
    const double own = seen.at(name);
    const double likely = all > 0 ? unplaced * shares.at(name) : 0;
    const double certain = is_place_known ? likely : std::clamp(unplaced - (all - own), 0.0, own);
    node.requests_at_most = node.counts.requests - node.counts.test_requests - std::min(likely, certain);
    node.counts.test_requests += likely;
  }
}

// Counts the probe's requests whose node is unknown where the nodes have seen its paths. If a load balancer rewrites
// these, the nodes' shares of all requests have to do.
void PlaceTestRequestsByPath(const ProbeShare& probe, double counted_part, ProbeSpread* spread,
                             TrafficInterval* interval) {
  double with_test_path = 0;
  for (const auto& [name, node] : interval->nodes) with_test_path += node.test_path_requests;
  const bool are_paths_seen = with_test_path > 0 && with_test_path >= counted_part * probe.requests / 3;
  // Clients request these paths too. If most of their requests are for other paths, those show where the clients are.
  const double with_other_path = SumOverNodes(*interval, &RequestCounts::requests) - with_test_path;
  const double of_clients = with_test_path - counted_part * probe.requests;
  const double per_other_request = of_clients > 0 && of_clients <= with_other_path ? of_clients / with_other_path : 0;
  const auto weight = [&](const NodeTraffic& node) {
    if (!are_paths_seen) return node.counts.requests;
    const double others = node.counts.requests - node.test_path_requests;
    return std::max(0.0, node.test_path_requests - per_other_request * others);
  };
  std::map<std::string, double> seen;
  for (const auto& [name, node] : interval->nodes) seen[name] = weight(node);
  const double unplaced = probe.requests - SumOverNodes(*interval, &RequestCounts::test_requests);
  const std::map<std::string, double> shares = spread->Shares(seen, counted_part * probe.requests);
  for (auto& [name, node] : interval->nodes) {
    node.counts.test_requests += unplaced * shares.at(name);
    // All test requests are subtracted later, so those that the node has left out are added here.
    node.counts.requests += (1 - counted_part) * node.counts.test_requests;
  }
}

}  // namespace

std::vector<ServerRef> ServersWithStatuses(const ClusterView& view, const std::string& resource) {
  std::vector<ServerRef> servers = ServersFor(view, resource, /*node=*/"");
  std::erase_if(servers, [](const ServerRef& server) {
    return server.lb == nullptr || server.fact == nullptr || !server.fact->has_clients() ||
           server.fact->passes_connections_on();
  });
  return servers;
}

double ResponseTimeBetween(const v1::ClientCount& before, const v1::ClientCount& now) {
  if (now.responses() <= before.responses()) return 0;
  const auto count_before = static_cast<double>(before.responses());
  const auto count_now = static_cast<double>(now.responses());
  const double decay_steps = std::max(0.0, count_now - std::max(count_before, kAverageWindow));
  const double old_weight = std::min(count_before, kAverageWindow) * std::pow(1 - 1 / kAverageWindow, decay_steps);
  const double weight = std::min(count_now, kAverageWindow);
  const double mean = (now.response_ms() * weight - before.response_ms() * old_weight) / (weight - old_weight);
  return mean * (count_now - count_before);
}

std::optional<TrafficInterval> TrafficMeter::Read(const ClusterView& view, const std::string& resource,
                                                  const std::vector<std::string>& nodes, const TrafficView& traffic,
                                                  absl::Time now) {
  const std::vector<ServerRef> servers = ServersWithStatuses(view, resource);
  is_counted_by_nodes_ = AreResponsesCountedByNodes(view, resource);
  const bool has_counters =
      is_counted_by_nodes_ ? node_meter_.HaveCountsJustArrived(view, nodes) : HaveCountersJustArrived(servers);
  // The second case is a clock that was set back.
  if (interval_began_at_ == absl::InfinitePast() || now < interval_began_at_) interval_began_at_ = now;
  TrafficInterval interval;
  interval.length = now - interval_began_at_;
  const bool has_earlier_counts = is_counted_by_nodes_ ? node_meter_.has_counts() : !server_counts_.empty();
  const bool is_first_reading = has_counters && !has_earlier_counts && ProblemOfNodes().empty();
  const bool awaits_counters = !has_counters && (!servers.empty() || node_meter_.has_counts());
  const absl::Duration shortest = awaits_counters ? kLongestWaitForCounters : kShortestInterval;
  if (interval.length < shortest && !is_first_reading) return std::nullopt;
  interval_began_at_ = now;

  const ProbeCounts probe_before = std::exchange(probe_counts_, ProbeCountsOf(traffic));
  const ProbeShare probe =
      ProbeShareBetween(probe_before, probe_counts_, nodes, ServersFor(view, resource, /*node=*/""));
  interval.test_requests = probe.requests;
  interval.test_failures = probe.failures;
  interval.test_timeouts = probe.timeouts;
  interval.lost_test_sessions = probe.lost_sessions;
  interval.test_users = std::ssize(traffic.users);
  for (const std::string& node : nodes) interval.nodes.try_emplace(node);
  AddPlacedTestRequests(probe, &interval);

  const CountsByServer before = std::exchange(server_counts_, {});
  if (!has_counters || !is_counted_by_nodes_) node_meter_.ForgetCounts();
  if (!has_counters) return interval;
  if (is_counted_by_nodes_) {
    AddNodeCounts(view, resource, nodes, probe, &interval);
    return interval;
  }
  for (const ServerRef& server : servers) server_counts_[server.Name()] = server.fact->clients();
  const bool do_counters_continue = CountersContinue(before, server_counts_);
  if (do_counters_continue) AddServerCounts(before, servers, &interval);
  for (const ServerRef& server : servers) open_requests_[server.Name()] = server.fact->current_sessions();
  if (!do_counters_continue) return interval;
  SubtractProbe(probe, TrafficOf(view.description, resource).traffic, absl::c_all_of(servers, SpreadsEachClient),
                &interval);
  return interval;
}

// Only counters that have just arrived fit the probe's counts.
bool TrafficMeter::HaveCountersJustArrived(const std::vector<ServerRef>& servers) {
  std::vector<absl::Time> read_at;
  for (const ServerRef& server : servers) read_at.push_back(server.lb->fresh.lb_servers);
  return rounds_of_balancers_.HasRoundEnded(read_at);
}

void TrafficMeter::AddServerCounts(const CountsByServer& before, const std::vector<ServerRef>& servers,
                                   TrafficInterval* interval) {
  interval->has_real_counts = true;
  std::map<std::string, double> responses_by_node;
  for (const ServerRef& server : servers) {
    const v1::ClientCount& earlier = before.at(server.Name());
    const v1::ClientCount& later = server.fact->clients();
    const auto growth = [&](uint64_t (v1::ClientCount::*count)() const) {
      return static_cast<double>((later.*count)() - (earlier.*count)());
    };
    const double requests = growth(&v1::ClientCount::requests);
    const double responses = growth(&v1::ClientCount::responses);
    // Since 2.8, HAProxy counts some broken responses twice. Only a request that was open or new can have failed.
    const double may_have_failed = requests + open_requests_[server.Name()];
    NodeTraffic& node = interval->nodes[server.node];
    node.counts.Add({.requests = requests,
                     .bound_requests = requests - std::min(requests, growth(&v1::ClientCount::balanced)),
                     .status_3xx = growth(&v1::ClientCount::status_3xx),
                     .status_4xx = growth(&v1::ClientCount::status_4xx),
                     .status_5xx = std::min(growth(&v1::ClientCount::errors), may_have_failed),
                     .time_ms = ResponseTimeBetween(earlier, later)});
    node.average_ms = std::max<double>(node.average_ms, later.response_ms());
    node.open_requests += server.fact->current_sessions();
    if (later.has_responses()) node.unanswered += requests - responses;
    const bool is_first_server = !responses_by_node.contains(server.node);
    const bool is_in_maint = server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
    node.is_disabled = (is_first_server || node.is_disabled) && is_in_maint;
    node.is_down = (is_first_server || node.is_down) && server.fact->is_down() == v1::ANSWER_YES;
    responses_by_node[server.node] += responses;
    interval->has_details = interval->has_details && later.has_status_4xx();
    interval->has_3xx = interval->has_3xx && later.has_status_3xx();
  }
  for (const auto& [name, responses] : responses_by_node) {
    NodeTraffic& node = interval->nodes.at(name);
    // What was typical of a node before its restart is not typical afterwards.
    if (node.is_disabled) slow_answers_by_node_.erase(name);
    const SlowAnswerDetector::Finding finding = slow_answers_by_node_[name].Add(responses, node.counts.time_ms);
    node.counts.slow_answers = finding != SlowAnswerDetector::Finding::kNone ? 1 : 0;
    node.certain_slow_answers = finding == SlowAnswerDetector::Finding::kCertain ? 1 : 0;
  }
}

void TrafficMeter::AddNodeCounts(const ClusterView& view, const std::string& resource,
                                 const std::vector<std::string>& nodes, const ProbeShare& probe,
                                 TrafficInterval* interval) {
  if (!node_meter_.AddCounts(view, resource, nodes, interval)) return;
  const v1::TrafficDescription described = TrafficOf(view.description, resource).traffic;
  const double counted_part = PartCountedByNodes(described, FindResource(view, resource));
  if (counted_part > 0) {
    PlaceTestRequestsByPath(probe, counted_part, &probe_spread_, interval);
    SubtractProbe(probe, described, /*spreads_each_client=*/true, interval);
  }
  for (auto& [name, node] : interval->nodes) {
    if (counted_part == 0) node.requests_at_most = node.counts.requests;
    // A node cannot see which requests a session has bound to it, so any of them may be of a session that it has lost.
    node.counts.bound_requests = node.counts.requests;
    // Bots mostly get 404, so the other 4xx stand in for those of clients with a session.
    node.counts.bound_4xx = std::max(0.0, node.counts.status_4xx - node.status_404);
  }
}

void TrafficMeter::SubtractProbe(const ProbeShare& probe, const v1::TrafficDescription& described,
                                 bool spreads_each_client, TrafficInterval* interval) {
  all_requests_ += SumOverNodes(*interval, &RequestCounts::requests);
  probe_requests_ += probe.requests;
  // If the probe has sent far more than was counted, traffic.url leads to another backend or load balancer.
  if (probe_requests_ > 1.2 * all_requests_ + probe.requests) {
    for (auto& [name, node] : interval->nodes) node.requests_at_most = node.counts.requests;
    return;
  }
  const double all_bound = SumOverNodes(*interval, &RequestCounts::bound_requests);
  const bool is_probe_bound = all_bound > 0 && all_bound >= probe.requests / 2;
  PlaceRemainingTestRequests(probe, spreads_each_client, &probe_spread_, interval);
  for (auto& [name, node] : interval->nodes) {
    RequestCounts& counts = node.counts;
    const double sent = std::max(0.0, counts.test_requests);
    const double probe_ms = counts.test_time_ms + (counts.test_requests - counts.test_answers) * probe.usual_ms;
    counts.requests -= counts.test_requests;
    if (is_probe_bound) counts.bound_requests -= counts.test_requests;
    // An algorithm such as `source` binds every client, although HAProxy counts its requests as balanced.
    if (!spreads_each_client) counts.bound_requests = counts.requests;
    counts.time_ms -= kServersPartOfProbeTime * probe_ms;
    counts.time_error_ms = kServersPartOfProbeTime * probe_ms;
    counts.status_3xx = std::max(0.0, counts.status_3xx - sent * PartExpectingStatus(described, 3));
    counts.status_4xx = std::max(0.0, counts.status_4xx - sent * PartExpectingStatus(described, 4));
  }
  const double status_5xx = probe.failures - probe.status_4xx - probe.timeouts;
  early_4xx_ = std::min(probe.status_4xx,
                        SubtractProbeFailures(probe.status_4xx + early_4xx_, &RequestCounts::status_4xx, interval));
  early_5xx_ =
      std::min(status_5xx, SubtractProbeFailures(status_5xx + early_5xx_, &RequestCounts::status_5xx, interval));
  // An algorithm such as `source` binds bots too, so their 4xx cannot be told from those of clients with a session.
  if (!spreads_each_client) return;
  for (auto& [name, node] : interval->nodes) {
    const double balanced = std::max(0.0, node.counts.requests - node.counts.bound_requests);
    node.counts.bound_4xx = std::max(0.0, std::round(node.counts.status_4xx - balanced));
  }
}

}  // namespace jettyfleet
