#include "coordinator/rolling/real_traffic/application_traffic_watch.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <functional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

using Peers = ComparedInterval::Peers;

// A release is watched for so many real requests before the rollout goes on. A fault that hits one request in ten has
// then shown with a probability of 99.9 %.
constexpr double kRequestsThatProveRelease = 65;
// Where requests come slowly, these have to do. The same fault has then shown with a probability of 96 %.
constexpr double kRequestsThatShowMostFaults = 30;
// A suspicion that has not led to a verdict after so many requests does not speak against the release any more.
constexpr double kRequestsThatOutlastSuspicion = 300;
// A later node only has to show that it is not broken itself.
constexpr double kRequestsThatProveNode = 20;
// Among so many requests, some go beyond the first page of a visit.
constexpr double kRequestsThatShowBrokenNode = 10;
// What is usual is mostly taken from the last half minute, so that an earlier outage is soon forgotten.
constexpr double kWeightOfEarlierUsual = 0.97;
// If nearly all test requests fail, it cannot be the fault of some nodes.
constexpr double kNearlyAll = 0.9;
// The nodes notice the failure of a shared service, or its recovery, within the first of these times, which also lets
// an agent repeat a health check that has timed out. A node waits for at most the second one while it is out.
constexpr absl::Duration kTimeForAllNodesToNotice = absl::Seconds(3);
constexpr absl::Duration kLongestOutageWhileOut = absl::Seconds(30);
// Requests that a failing node has received are counted as failed within this time.
constexpr absl::Duration kTimeToCountFailures = absl::Seconds(10);

PerSignal<SignalUse> UsesOfSignals(const Operation& operation, const v1::ResourceDescription* resource) {
  const v1::TrafficBudget& budget = operation.spec.budget();
  PerSignal<SignalUse> uses;
  for (const CountedSignal& signal : kCountedSignals) {
    const bool is_exempt = resource != nullptr && absl::c_linear_search(resource->report_only(), signal.status_class);
    // A restart or a patch night brings no release that could lack a page, but it does end sessions.
    const bool only_loses_sessions = !operation.policy.changes_release() && !budget.has_client_errors();
    const bool is_reported =
        signal.ShowsLostSessions() && (is_exempt || only_loses_sessions || operation.policy.is_urgent);
    uses[signal.kind] = is_reported ? SignalUse::kReported : SignalUse::kJudged;
  }
  // An operator's budget for failed test requests replaces their comparison. In a rollback, those that name no node
  // are more likely the faulty release's.
  if (budget.has_failed_requests() || operation.policy.is_urgent)
    uses[CountedSignal::kTestFailures] = SignalUse::kIgnored;
  if (budget.slower_percent() == 0) uses[CountedSignal::kSlowAnswers] = SignalUse::kIgnored;
  return uses;
}

bool AwaitsRepairs(const Operation& operation) { return IncludesRepairs(operation) && !AreRepairsOver(operation); }

// Returns the node's failed health check, or null if it passes or nothing is known.
const v1::HttpFact* FailedHealthCheck(const ClusterView& view, const v1::ResourceDescription& resource,
                                      const std::string& node) {
  const HostView* const host = ConnectedNode(view, node);
  return host != nullptr && HttpHealthy(*host, resource) == v1::ANSWER_NO ? HttpOf(*host, resource) : nullptr;
}

bool HasLeftCluster(const ClusterView& view, const std::string& node) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return false;
  const v1::ClusterNodeFact* const member = FindMember(dc->report.cluster().nodes(), node);
  return member == nullptr || !member->online() || member->unclean();
}

// Returns true if a node has been started but not returned yet, and no load balancer is known to keep clients from it.
bool MayStartingNodeHaveClients(const Operation& operation, const ClusterView& view, const std::string& resource) {
  return absl::c_any_of(operation.UnderWay(), [&](const NodeRun* run) {
    if (!run->entered.contains(v1::NODE_STEP_RESTORE) || run->entered.contains(v1::NODE_STEP_LB_READY)) return false;
    const std::vector<ServerRef> servers = ServersFor(view, resource, run->node);
    return servers.empty() || absl::c_any_of(servers, [](const ServerRef& server) {
             return server.fact == nullptr || server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_READY;
           });
  });
}

std::string DescribeFailedCheck(const v1::HttpFact* check) {
  if (check == nullptr) return "";
  return check->error().empty() ? absl::StrCat("status ", check->status()) : check->error();
}

std::size_t GroupsVisited(const Operation& operation) {
  std::set<std::string> groups;
  for (const NodeRun& run : operation.visits) groups.insert(run.Group());
  return groups.size();
}

// Counts the groups that have left and returned, which a node with nothing to patch has not.
std::size_t GroupsChanged(const Operation& operation) {
  std::set<std::string> groups;
  for (const NodeRun& run : operation.visits) {
    if (run.entered.contains(v1::NODE_STEP_LB_READY)) groups.insert(run.Group());
  }
  return groups.size();
}

// Returns true if the operation ends or pauses after its first nodes.
bool HasNoSecondNode(const Operation& operation) {
  return GroupsVisited(operation) == 1 && (operation.AllVisited() || RestsAfterCanaries(operation));
}

// A node that has had too few requests so far is only watched until its share of them is known.
std::optional<AwaitedRealTraffic> AwaitedFirstClients(const NodeComparison& node) {
  if (node.IsShareKnown()) return std::nullopt;
  return AwaitedRealTraffic{.node = node.node(), .what = "whether it gets clients", .longest = kTimeToGetClients};
}

RequestCost FailuresOfBothKinds(const RequestCounts& counts) {
  return {counts.requests + counts.test_requests, counts.status_5xx + counts.test_failures};
}

bool DoNearlyAllTestsFail(const TrafficInterval& interval) {
  return interval.test_requests >= 3 && interval.test_failures >= kNearlyAll * interval.test_requests;
}

double UnplacedTestFailures(const TrafficInterval& interval) {
  double unplaced = interval.test_failures;
  for (const auto& [name, node] : interval.nodes) unplaced -= node.counts.test_failures;
  return std::max(0.0, unplaced);
}

}  // namespace

void ApplicationTrafficWatch::NodeGroup::Add(const NodeTraffic& node) {
  sum.counts.Add(node.counts);
  sum.requests_at_most += node.requests_at_most;
  most_open = std::max(most_open, node.open_requests);
  if (!node.is_down) ++serving;
}

void ApplicationTrafficWatch::Update(const Operation& operation, const ClusterView& view, const TrafficView& probe,
                                     absl::Time now) {
  began_at_ = std::min(began_at_, now);
  if (operation.is_stopped()) return;
  roles_ = RolesOfNodes(operation, view, resource_);
  uses_ = UsesOfSignals(operation, FindResource(view, resource_));
  AddReturnedNodes(operation);
  if (MayStartingNodeHaveClients(operation, view, resource_)) starting_node_had_clients_at_ = now;
  if (AwaitsRepairs(operation)) {
    // Broken nodes are what the operation is about to cure, so their failures hold nothing up.
    site_condition_ = {};
    failing_peers_excused_until_ = absl::InfinitePast();
  } else {
    CompareHealth(operation, view, now);
  }
  std::vector<std::string> nodes;
  for (const auto& [node, role] : roles_) nodes.push_back(node);
  std::optional<TrafficInterval> interval = meter_.Read(view, resource_, nodes, probe, now);
  if (!interval.has_value()) return;
  // Requests to a guessed address that has never worked say nothing about the application.
  const bool is_url_doubtful =
      TrafficOf(view.description, resource_).is_guessed && site_.test_requests <= site_.test_failures;
  if (is_url_doubtful && interval->test_failures > 0) {
    interval->test_requests = interval->test_failures = interval->test_timeouts = 0;
    for (auto& [name, node] : interval->nodes) node.counts.test_requests = node.counts.test_failures = 0;
  }
  if (interval->has_real_counts && counted_for_ == absl::ZeroDuration()) NoteFirstCounts(*interval, view);
  error_series_.Add(*interval, now);
  Count(operation, *std::move(interval), now);
}

std::optional<SiteDisturbance> ApplicationTrafficWatch::LatestDisturbance() const {
  const std::optional<SiteDisturbance>& latest = site_condition_.disturbance();
  if (!latest.has_value()) return std::nullopt;
  // A starting node that has clients fails requests itself, but not the other nodes' health checks.
  return latest->has_failed_health_checks || latest->since > starting_node_had_clients_at_ ? latest : std::nullopt;
}

void ApplicationTrafficWatch::AddReturnedNodes(const Operation& operation) {
  for (const NodeRun& run : operation.visits) {
    const auto role = roles_.find(run.node);
    if (role == roles_.end() || role->second != NodeRole::kUpdated) continue;
    if (FindBy(comparisons_, &NodeComparison::node, run.node) != nullptr) continue;
    TrafficBeforeUpdate before = PastOf(run.node);
    before.is_lost = run.Entered(v1::NODE_STEP_LB_READY) < began_at_;
    comparisons_.emplace_back(run.node, operation.spec.budget(), uses_, before);
    if (release_.has_value()) continue;
    // Response times stay with the single nodes, each of which warms up in its own time.
    v1::TrafficBudget budget = operation.spec.budget();
    budget.set_slower_percent(0);
    PerSignal<SignalUse> uses = uses_;
    uses[CountedSignal::kSlowAnswers] = SignalUse::kIgnored;
    release_.emplace("the new release", budget, uses,
                     TrafficBeforeUpdate{.site = site_, .usual = before.usual, .is_lost = before.is_lost});
  }
}

TrafficBeforeUpdate ApplicationTrafficWatch::PastOf(const std::string& node) {
  const NodePast& past = past_by_node_[node];
  TrafficBeforeUpdate before = {.node = past.counts,
                                .node_time = past.time,
                                .site = site_,
                                .slowness = past.slowness,
                                .test_slowness = past.test_slowness.Ratio()};
  for (const CountedSignal& signal : kCountedSignals) {
    before.usual[signal.kind] = recent_usual_[signal.kind];
    if (!signal.ShowsLostSessions()) continue;
    ExpectedLosses& losses = before.lost_sessions[signal.kind];
    for (const CountedSignal& source : kCountedSignals) {
      // Where the nodes count, the 4xx other than 404 show lost sessions without being hidden or feigned by bots.
      const bool shows_losses = meter_.is_counted_by_nodes()
                                    ? source.kind == signal.kind || source.General() == signal.kind
                                    : source.kind == signal.General();
      if (!shows_losses) continue;
      RequestCost at_rest = source.Of(site_at_rest_);
      // The nodes count only from the operation's start, and so few requests may have had no bot's 404 by chance. The
      // next few would then look like lost sessions, and excuse a release that lacks pages.
      if (meter_.is_counted_by_nodes() && source.kind == CountedSignal::kClientErrors) {
        at_rest.Add({.requests = 1, .cost = 1});
      }
      const double usual = at_rest.PerRequest();
      losses.per_second = std::max(losses.per_second, past.lost_sessions[source.kind].PerSecond(usual));
      losses.were_seen = losses.were_seen || WereSessionsLost(source);
    }
    if (losses.were_seen) before.usual[signal.kind] = signal.Of(site_at_rest_);
  }
  return before;
}

bool ApplicationTrafficWatch::WereSessionsLost(const CountedSignal& signal) const {
  return absl::c_any_of(past_by_node_, [&](const auto& entry) {
    return entry.second.lost_sessions[signal.kind].WereSessionsLost(signal.Of(site_at_rest_).PerRequest());
  });
}

// The subtraction of the test traffic leaves a few bound requests even on a site without affinity.
bool ApplicationTrafficWatch::HasSessions() const {
  return site_.bound_requests > most_test_requests_ / 5 ||
         WereSessionsLost(kCountedSignals[CountedSignal::kClientErrors]) ||
         WereSessionsLost(kCountedSignals[CountedSignal::kRedirects]);
}

void ApplicationTrafficWatch::CompareHealth(const Operation& operation, const ClusterView& view, absl::Time now) {
  const v1::ResourceDescription* const resource = FindResource(view, resource_);
  if (resource == nullptr || !operation.planned) return;
  std::vector<std::string> failing;
  int in_rotation = 0;
  int old_nodes = 0;
  bool does_old_node_fail = false;
  bool do_all_failing_answer = true;
  bool do_all_failing_listen = true;
  bool is_out_node_healthy = false;
  for (const auto& [node, role] : roles_) {
    const v1::HttpFact* const failed = FailedHealthCheck(view, *resource, node);
    if (role == NodeRole::kOut) {
      const HostView* const host = ConnectedNode(view, node);
      is_out_node_healthy = is_out_node_healthy || (host != nullptr && HttpHealthy(*host, *resource) == v1::ANSWER_YES);
      continue;
    }
    ++in_rotation;
    const bool is_latest = !comparisons_.empty() && comparisons_.back().node() == node;
    // A node that loses its power also loses its agent, which shows before a new DC can report it.
    const bool has_lost_agent = view.nodes.contains(node) && ConnectedNode(view, node) == nullptr;
    const bool may_be_down = has_lost_agent || HasLeftCluster(view, node);
    if (!is_latest && (failed != nullptr || may_be_down)) {
      other_node_failed_at_ = now;
      if (role == NodeRole::kUpdated) other_updated_node_failed_at_ = now;
    }
    old_nodes += role == NodeRole::kOld ? 1 : 0;
    if (failed == nullptr) continue;
    failing.push_back(node);
    does_old_node_fail = does_old_node_fail || role == NodeRole::kOld;
    do_all_failing_answer = do_all_failing_answer && failed->status() != 0;
    do_all_failing_listen = do_all_failing_listen && PortsBound(view.nodes.at(node), *resource) == v1::ANSWER_YES;
  }
  const bool do_references_fail = old_nodes > 0 ? does_old_node_fail : std::ssize(failing) == in_rotation;
  // An outage of a shared service does not close Jetty's port, but a release that crashes does.
  const bool have_updated_nodes_crashed = old_nodes == 0 && absl::c_all_of(failing, [&](const std::string& node) {
                                            return PortsBound(view.nodes.at(node), *resource) == v1::ANSWER_NO;
                                          });
  const bool is_majority = do_references_fail && !have_updated_nodes_crashed && std::ssize(failing) * 2 > in_rotation;
  site_condition_.AddFailingMajority(is_majority ? failing : std::vector<std::string>(), now);
  for (NodeComparison& comparison : comparisons_) {
    const HostView* const host = ConnectedNode(view, comparison.node());
    // A unit that has stopped is Pacemaker's business, which the engine's other checks follow.
    // After a reboot of its host, an instance is starting until it has passed its health check once.
    if (HasLeftCluster(view, comparison.node())) {
      returning_nodes_.insert(comparison.node());
    } else if (host != nullptr && HttpHealthy(*host, *resource) == v1::ANSWER_YES) {
      returning_nodes_.erase(comparison.node());
    }
    const bool is_running = host != nullptr && UnitActive(*host, *resource) == v1::ANSWER_YES &&
                            !returning_nodes_.contains(comparison.node());
    comparison.AddHealth(is_running ? DescribeFailedCheck(FailedHealthCheck(view, *resource, comparison.node())) : "",
                         do_references_fail || site_condition_.problem().has_value(),
                         is_running ? host->fresh.http : now, now);
  }

  const bool do_pages_fail = !failing.empty() && (do_all_failing_answer || do_all_failing_listen);
  health_pages_fail_since_ = do_pages_fail ? std::min(health_pages_fail_since_, now) : absl::InfiniteFuture();
  // A node that is out and still healthy may be the last server, so it does not wait for an outage to end. Neither
  // does one whose peers do not respond, because its clients may have overloaded them.
  if (site_condition_.problem().has_value() && do_all_failing_answer && !is_out_node_healthy)
    all_nodes_failed_at_ = now;
  const absl::Time noticed_by = std::max(health_pages_fail_since_, all_nodes_failed_at_) + kTimeForAllNodesToNotice;
  failing_peers_excused_until_ =
      do_pages_fail ? std::min(noticed_by, health_pages_fail_since_ + kLongestOutageWhileOut) : absl::InfinitePast();
}

// HAProxy's averages in the first interval are mostly of real requests, because the probe has hardly begun.
void ApplicationTrafficWatch::NoteFirstCounts(const TrafficInterval& interval, const ClusterView& view) {
  for (const auto& [name, node] : interval.nodes) {
    RequestCost others;
    for (const auto& [other_name, other] : interval.nodes) {
      if (other_name != name && other.average_ms > 0) others.Add({1, other.average_ms});
    }
    if (others.requests <= 0 || !comparisons_.empty()) continue;
    past_by_node_[name].slowness = std::max(1.0, node.average_ms / others.PerRequest());
  }
  for (const ServerRef& server : ServersWithStatuses(view, resource_)) {
    const v1::ClientCount& now = server.fact->clients();
    const v1::ClientCount& earlier = server.fact->clients_before();
    if (!earlier.has_status_4xx() || now.requests() < earlier.requests()) continue;
    site_at_rest_.Add({.requests = static_cast<double>(now.requests() - earlier.requests()),
                       .status_3xx = static_cast<double>(now.status_3xx() - earlier.status_3xx()),
                       .status_4xx = static_cast<double>(now.status_4xx() - earlier.status_4xx())});
  }
}

void ApplicationTrafficWatch::Count(const Operation& operation, TrafficInterval interval, absl::Time now) {
  compared_until_ = now;
  const double unplaced_at_first = UnplacedTestFailures(interval);
  const double unplaced = ChargeUnplacedFailures(operation, &interval);
  const Groups groups = GroupsOf(interval);
  if (interval.has_real_counts) {
    counted_for_ += interval.length;
    real_requests_ += groups.site.requests;
    client_presence_.Add(groups.site.requests, interval.length);
    most_test_requests_ = std::max(most_test_requests_, interval.test_requests);
  }
  if (!AwaitsRepairs(operation)) AssessSite(operation, interval, groups, unplaced, now);

  const bool is_ordinary = !site_condition_.problem().has_value() && !AwaitsRepairs(operation);
  const bool is_mostly_real = interval.has_real_counts && interval.test_requests <= 2 * TestRateBesideClients();
  CompareNodes(operation, interval, groups,
               {.length = interval.length,
                .site = groups.site,
                .serving_nodes = groups.old_nodes.serving + groups.updated_nodes.serving,
                .has_real_counts = interval.has_real_counts,
                .has_details = interval.has_details,
                .has_3xx = interval.has_3xx,
                .is_counted_by_nodes = meter_.is_counted_by_nodes(),
                .is_ordinary = is_ordinary && unplaced == unplaced_at_first,
                .is_mostly_real = is_mostly_real});
  if (is_ordinary) RememberPast(interval, groups, is_mostly_real);
  if (is_ordinary && !HasOtherNodeFailed()) JudgeUnexplainedErrors(operation, groups, now);
  if (operation.Current() == nullptr && GroupsVisited(operation) == 1) {
    is_first_verdict_missing_ = RequestsOfRelease() < kRequestsThatShowMostFaults;
  }
  const bool is_suspect = absl::c_any_of(comparisons_, std::mem_fn(&NodeComparison::IsSuspect)) &&
                          RequestsOfRelease() < kRequestsThatOutlastSuspicion;
  is_release_proven_ = is_release_proven_ || (HasReleaseHadEnoughRequests() && !is_suspect);
}

void ApplicationTrafficWatch::JudgeUnexplainedErrors(const Operation& operation, const Groups& groups, absl::Time now) {
  if (operation.policy.is_urgent) return;
  const CountedSignal& errors = kCountedSignals[CountedSignal::kServerErrors];
  unexplained_errors_.Add(errors.Of(groups.updated_nodes.sum.counts), errors.Of(groups.old_nodes.sum.counts),
                          operation.spec.budget().client_errors(), now);
  const std::string problem = unexplained_errors_.Problem(now);
  const bool has_verdict =
      absl::c_any_of(comparisons_, [](const NodeComparison& one) { return !one.problem().empty(); });
  if (problem.empty() || has_verdict) return;
  for (NodeComparison& comparison : comparisons_) {
    const bool is_proven = comparison.after().status_5xx <= 0 && comparison.ProvenRequests() >= kRequestsThatProveNode;
    if (!is_proven) comparison.DeclareWorse(v1::RESULT_CODE_UNEXPLAINED_ERRORS, problem);
  }
}

bool ApplicationTrafficWatch::HasOtherNodeFailed() const {
  return compared_until_ < other_node_failed_at_ + kTimeToCountFailures;
}

// Without cookies or counters, the node of a failed test request is unknown. Such failures are charged to the updated
// nodes if these get enough of the requests to explain them. Returns how many are left.
double ApplicationTrafficWatch::ChargeUnplacedFailures(const Operation& operation, TrafficInterval* interval) {
  const double unplaced = UnplacedTestFailures(*interval);
  // Enough of the earlier intervals is kept to see a part even at a rate of one request per second.
  const double weight = interval->test_requests >= kRequestsThatProveNode / 2 ? 0 : 0.7;
  recent_tests_ = {weight * recent_tests_.requests + interval->test_requests, weight * recent_tests_.cost + unplaced};
  std::vector<NodeTraffic*> in_rotation;
  std::vector<NodeTraffic*> updated;
  double placed_requests = 0;
  for (auto& [name, node] : interval->nodes) {
    placed_requests += node.counts.test_requests;
    if (RoleOf(name, node) != NodeRole::kOut) in_rotation.push_back(&node);
    if (RoleOf(name, node) == NodeRole::kUpdated) updated.push_back(&node);
  }
  const double spread = std::max(0.0, interval->test_requests - placed_requests - unplaced);
  for (NodeTraffic* const node : in_rotation) node->counts.test_requests += spread / std::ssize(in_rotation);
  const bool has_other_cause =
      IsAnyNodeLeaving(operation, compared_until_) || AwaitsRepairs(operation) || HasOtherNodeFailed();
  if (unplaced <= 0 || updated.empty() || has_other_cause) return unplaced;
  const double explicable = std::min(kNearlyAll, 2.0 * std::ssize(updated) / std::ssize(in_rotation));
  if (recent_tests_.PerRequest() > explicable || DoNearlyAllTestsFail(*interval)) return unplaced;
  // The nodes that were updated earlier have been seen to work.
  NodeTraffic* const latest = &interval->nodes.at(comparisons_.back().node());
  latest->counts.test_requests += unplaced;
  latest->counts.test_failures += unplaced;
  return 0;
}

ApplicationTrafficWatch::Groups ApplicationTrafficWatch::GroupsOf(const TrafficInterval& interval) const {
  // If the load balancer finds all nodes down, it says nothing about any one of them, and they remain each other's
  // peers.
  const bool are_all_down = absl::c_all_of(interval.nodes, [this](const auto& entry) {
    return entry.second.is_down || RoleOf(entry.first, entry.second) == NodeRole::kOut;
  });
  Groups groups;
  for (auto [name, node] : interval.nodes) {
    node.is_down = node.is_down && !are_all_down;
    const NodeRole role = RoleOf(name, node);
    (role == NodeRole::kOld   ? groups.old_nodes
     : role == NodeRole::kOut ? groups.out_nodes
                              : groups.updated_nodes)
        .Add(node);
    // The errors of a node that is out are those of connections that its stop has cut.
    groups.site.Add(role == NodeRole::kOut ? RequestCounts{.requests = node.counts.requests} : node.counts);
  }
  return groups;
}

void ApplicationTrafficWatch::AssessSite(const Operation& operation, const TrafficInterval& interval,
                                         const Groups& groups, double unplaced, absl::Time now) {
  RequestCounts references = groups.old_nodes.sum.counts;
  RequestCost updated = FailuresOfBothKinds(groups.updated_nodes.sum.counts);
  if (groups.old_nodes.serving == 0 && !comparisons_.empty()) {
    // The node that fails least speaks for the site. If the release has not been seen to work, the release may be the
    // cause instead.
    std::optional<RequestCounts> best;
    for (const auto& [name, node] : interval.nodes) {
      if (RoleOf(name, node) != NodeRole::kUpdated || FailuresOfBothKinds(node.counts).requests < 1) continue;
      if (!best || FailuresOfBothKinds(node.counts).PerRequest() < FailuresOfBothKinds(*best).PerRequest()) {
        best = node.counts;
      }
    }
    references = is_release_proven_ ? best.value_or(RequestCounts()) : RequestCounts();
  }
  // A node that leaves takes its clients' requests with it. It does not make them time out, or make all of them fail.
  const double not_in_rotation = unplaced + groups.out_nodes.sum.counts.test_failures;
  const bool may_be_absence =
      IsAnyNodeLeaving(operation, now) && !DoNearlyAllTestsFail(interval) && !HasOtherNodeFailed();
  const double of_absence = may_be_absence ? std::max(0.0, not_in_rotation - interval.test_timeouts) : 0;
  const double of_site = not_in_rotation - of_absence;

  const bool judges_tests = uses_[CountedSignal::kTestFailures] == SignalUse::kJudged;
  site_condition_.Add(
      {.errors = {references.requests, references.status_5xx},
       .test_failures = judges_tests
                            ? RequestCost{references.test_requests + of_site, references.test_failures + of_site}
                            : RequestCost(),
       .test_timeouts = interval.test_timeouts,
       .lost_sessions = {interval.test_requests, interval.lost_test_sessions},
       .test_users = interval.test_users,
       .updated_nodes = {updated.requests, updated.cost + of_site},
       .is_before_change = operation.visits.empty() || operation.visits.front().step < v1::NODE_STEP_DRAIN},
      now);
  absence_cost_.Add(of_absence, groups.out_nodes.sum.counts.status_5xx, site_condition_.problem().has_value(), now);
}

void ApplicationTrafficWatch::RememberPast(const TrafficInterval& interval, const Groups& groups, bool is_mostly_real) {
  site_.Add(groups.site);
  for (const CountedSignal& signal : kCountedSignals) {
    RequestCost& usual = recent_usual_[signal.kind];
    usual = {kWeightOfEarlierUsual * usual.requests, kWeightOfEarlierUsual * usual.cost};
    usual.Add(signal.Of(groups.site));
  }
  if (comparisons_.empty()) site_with_old_release_.Add(groups.site);
  bool is_any_out = false;
  for (const auto& [name, node] : interval.nodes) {
    NodePast& past = past_by_node_[name];
    const NodeRole role = RoleOf(name, node);
    if (role == NodeRole::kOld) {
      past.counts.Add(node.counts);
      past.test_slowness.Add(node.counts, groups.old_nodes.sum.counts);
    }
    if (role != NodeRole::kUpdated) past.time.Add(node.counts, /*nodes=*/1, is_mostly_real && role == NodeRole::kOld);
    if (role != NodeRole::kOut || !interval.has_real_counts) continue;
    is_any_out = true;
    for (const CountedSignal& signal : kCountedSignals) {
      if (signal.ShowsLostSessions()) {
        past.lost_sessions[signal.kind].AddIntervalWhileOut(
            {signal.Of(groups.site), interval.length, node.is_disabled});
      }
    }
  }
  if (!is_any_out && comparisons_.empty()) site_at_rest_.Add(groups.site);
}

void ApplicationTrafficWatch::CompareNodes(const Operation& operation, const TrafficInterval& interval,
                                           const Groups& groups, const ComparedInterval& common) {
  const RequestCost past = FailuresOfBothKinds(site_with_old_release_);
  // Errors that begin on all nodes after the release has been seen to work are more likely a database's.
  const bool may_use_past = !is_release_proven_ && past.requests >= kFewestRealRequests;
  const Peers kind = groups.old_nodes.serving > 0 ? Peers::kOldNodes
                     : may_use_past               ? Peers::kPast
                                                  : Peers::kUpdatedNodes;
  const bool is_any_out = absl::c_any_of(roles_, [](const auto& node) { return node.second == NodeRole::kOut; });
  RequestCounts of_release;
  for (NodeComparison& comparison : comparisons_) {
    const auto own = interval.nodes.find(comparison.node());
    if (own == interval.nodes.end() || own->second.is_disabled) continue;
    NodeGroup peers = kind == Peers::kOldNodes ? groups.old_nodes : NodeGroup();
    for (const auto& [name, node] : interval.nodes) {
      if (kind == Peers::kUpdatedNodes && name != own->first && RoleOf(name, node) != NodeRole::kOut) peers.Add(node);
    }
    ComparedInterval compared = common;
    compared.node = own->second;
    compared.kind = kind;
    compared.peers = peers.sum.counts;
    compared.peer_count = peers.serving;
    compared.most_open_on_a_peer = peers.most_open;
    // The clients of a node that is out are spread evenly, with the errors of their lost sessions.
    // So are the clients without a session, whose share the nodes' own counts do not show.
    const bool gets_even_share = is_any_out || common.is_counted_by_nodes;
    compared.least_share = gets_even_share && kind != Peers::kPast ? 1.0 / (1 + peers.serving) : 0;
    // Open pages that poll with a lost session gather on the nodes that were updated first. Among nodes with the same
    // release, their 4xx would look like a fault of those nodes.
    compared.judges_lost_session_statuses = kind != Peers::kUpdatedNodes || IsInLatestGroup(operation, own->first);
    // A broken node answers 5xx even where a healthy one would answer 3xx or 4xx.
    if (kind == Peers::kOldNodes && AwaitsRepairs(operation)) compared.judges_lost_session_statuses = false;
    compared.moves_sessions = is_any_out && HasSessions();
    comparison.Add(compared);
    of_release.Add(comparison.EvidenceOnRelease(own->second.counts));
  }
  // The failures of one updated node that is down must not be added up against the one that was updated last.
  const bool is_updated_node_down = compared_until_ < other_updated_node_failed_at_ + kTimeToCountFailures;
  if (kind == Peers::kOldNodes && release_.has_value() && !is_updated_node_down)
    CompareReleases(operation, groups, of_release, common);
}

void ApplicationTrafficWatch::CompareReleases(const Operation& operation, const Groups& groups,
                                              const RequestCounts& evidence, ComparedInterval common) {
  common.node = {.counts = evidence, .requests_at_most = groups.updated_nodes.sum.requests_at_most};
  common.peers = groups.old_nodes.sum.counts;
  common.least_share = static_cast<double>(groups.updated_nodes.serving) / common.serving_nodes;
  // Lost sessions gather on the updated nodes, so these statuses can only be added up where no client has a session.
  common.judges_lost_session_statuses = !HasSessions() && !AwaitsRepairs(operation);
  release_->Add(common);
  NodeComparison& latest = comparisons_.back();
  if (comparisons_.size() > 1 && !release_->problem().empty()) {
    latest.DeclareWorse(v1::RESULT_CODE_BUDGET_EXCEEDED, release_->problem());
  }
  if (!common.has_real_counts || uses_[CountedSignal::kClientErrors] != SignalUse::kJudged) return;
  mixed_release_errors_.Add(groups.updated_nodes.sum.counts, common.peers, site_with_old_release_);
  const std::string mixed = mixed_release_errors_.Problem(operation.spec.budget().client_errors());
  if (!mixed.empty()) latest.DeclareWorse(v1::RESULT_CODE_BUDGET_EXCEEDED, mixed);
}

NodeRole ApplicationTrafficWatch::RoleOf(const std::string& name, const NodeTraffic& node) const {
  const auto role = roles_.find(name);
  return node.is_disabled || role == roles_.end() ? NodeRole::kOut : role->second;
}

std::vector<v1::RealTrafficReport> ApplicationTrafficWatch::Reports(const ClusterView& view) const {
  const std::string uncounted = WhyResponsesAreUncounted(view);
  std::vector<v1::RealTrafficReport> reports;
  for (const NodeComparison& comparison : comparisons_) {
    v1::RealTrafficReport& report = reports.emplace_back(comparison.Report());
    report.set_is_counted_by_nodes(meter_.is_counted_by_nodes());
    if (report.verdict() == v1::RealTrafficReport::VERDICT_WORSE) continue;
    if (const std::optional<SiteProblem>& problem = site_condition_.problem()) {
      report.set_verdict(v1::RealTrafficReport::VERDICT_SITE_PROBLEM);
      report.set_reason(absl::StrCat("the entire site has a problem: ", problem->symptom));
    } else if (!uncounted.empty()) {
      report.set_verdict(v1::RealTrafficReport::VERDICT_NOT_JUDGED);
      report.set_reason(uncounted);
    } else {
      const v1::RealTrafficCounts& counts = report.after();
      const bool has_only_test_requests = RealRequestsPerSecond() <= 0 && !client_presence_.HasSeenClients() &&
                                          counts.status_3xx() + counts.status_4xx() + counts.status_5xx() == 0;
      report.set_had_no_clients(report.has_after() && (counts.requests() == 0 || has_only_test_requests));
    }
  }
  return reports;
}

std::string ApplicationTrafficWatch::WhyResponsesAreUncounted(const ClusterView& view) const {
  if (std::string problem = meter_.ProblemOfNodes(); !problem.empty()) return problem;
  if (counted_for_ > absl::ZeroDuration() || !ServersWithStatuses(view, resource_).empty()) return "";
  return "neither a load balancer nor the nodes have reported response counts";
}

std::optional<AwaitedRealTraffic> ApplicationTrafficWatch::WhatToWaitFor(const Operation& operation) const {
  const bool bakes = FromProto(operation.spec.rollout().bake()) > absl::ZeroDuration();
  if (unexplained_errors_.AreSuspicious() && !comparisons_.empty()) {
    // The errors may have begun at the very end of another extension.
    return AwaitedRealTraffic{.node = comparisons_.back().node(),
                              .what = "its responses, because only updated nodes have answered with 5xx",
                              .longest = kLongerForRealTraffic + 2 * kWatchOfUnexplainedErrors};
  }
  for (const NodeComparison& comparison : comparisons_) {
    const std::string& node = comparison.node();
    const bool is_latest = IsInLatestGroup(operation, node);
    if (bakes && comparison.FailsHealthCheck()) {
      return AwaitedRealTraffic{node, "its failing health check, to see whether the other nodes fail too"};
    }
    if (bakes && (is_latest ? comparison.IsSuspect() : comparison.IsDoubtful())) {
      return AwaitedRealTraffic{node, "its responses, to see whether a difference from the other nodes is chance"};
    }
    if (operation.policy.is_urgent) continue;
    if (is_latest && bakes && comparison.HasAnsweredNoLongRequest() && !HasReleaseAnsweredLongRequests()) {
      return AwaitedRealTraffic{node, "its long requests, none of which it has answered yet"};
    }
    // A node that was not waited for can only show later that it is slow.
    if ((is_latest || operation.spec.rollout().bake_may_end_early()) && comparison.IsSlow()) {
      return AwaitedRealTraffic{
          .node = node, .what = "its response time, as it may still be warming up", .longest = kLongestWarmUp};
    }
    if (is_latest && comparison.LacksTestAnswers() && !HasEnoughRealTraffic() && !MayNextNodeFollow(operation)) {
      return AwaitedRealTraffic{node, "test traffic", static_cast<uint64_t>(comparison.after().test_answers),
                                static_cast<uint64_t>(kFewestTimedAnswers), kLongerForAnswers};
    }
  }
  if (!bakes || operation.policy.is_urgent || comparisons_.empty()) return std::nullopt;
  if (!HasEnoughRealTraffic()) {
    const bool waits = HasClients() && HasNoSecondNode(operation) && RequestsOfRelease() < kRequestsThatShowMostFaults;
    return waits ? AwaitedRequestsOfRelease(operation) : std::nullopt;
  }
  if (!HasReleaseHadEnoughRequests()) return AwaitedRequestsOfRelease(operation);
  return operation.AllVisited() ? AwaitedRequestsOfLastNode() : std::nullopt;
}

std::optional<AwaitedRealTraffic> ApplicationTrafficWatch::WhatToWaitForBeforeSecondStop(
    const Operation& operation) const {
  const bool bakes = FromProto(operation.spec.rollout().bake()) > absl::ZeroDuration();
  if (!bakes || operation.policy.is_urgent || GroupsVisited(operation) != 2) return std::nullopt;
  if (!is_first_verdict_missing_ || comparisons_.empty() || !HasClients()) return std::nullopt;
  const std::string& node = comparisons_.back().node();
  if (unexplained_errors_.AreSuspicious() || absl::c_any_of(comparisons_, std::mem_fn(&NodeComparison::IsSuspect))) {
    return AwaitedRealTraffic{node,
                              "the first node's responses, to see whether a difference from the others is chance"};
  }
  if (RequestsOfRelease() >= kRequestsThatShowMostFaults) return std::nullopt;
  return AwaitedRealTraffic{node, "the first node's real traffic before this one stops",
                            static_cast<uint64_t>(RequestsOfRelease()),
                            static_cast<uint64_t>(kRequestsThatShowMostFaults)};
}

std::optional<AwaitedRealTraffic> ApplicationTrafficWatch::AwaitedRequestsOfRelease(const Operation& operation) const {
  const NodeComparison& latest = comparisons_.back();
  const double requests = RequestsOfRelease();
  const double missing = kRequestsThatShowMostFaults - requests;
  // With sticky sessions, clients may only come when the next node is drained. If none follows, they are waited for.
  if (!HasNoSecondNode(operation) &&
      !latest.MayGetRequestsWithin(missing / std::ssize(comparisons_), kLongerForRealTraffic)) {
    return AwaitedFirstClients(latest);
  }
  return AwaitedRealTraffic{.node = latest.node(),
                            .requests = static_cast<uint64_t>(std::min(requests, kRequestsThatProveRelease)),
                            .needed = static_cast<uint64_t>(kRequestsThatProveRelease),
                            .longest = missing > 0 ? kLongerForRealTraffic : kLongerToConfirm};
}

// With sticky sessions, the last node can pass its bake time without a single client, and nothing watches it later.
std::optional<AwaitedRealTraffic> ApplicationTrafficWatch::AwaitedRequestsOfLastNode() const {
  const NodeComparison& last = comparisons_.back();
  const double missing = kRequestsThatShowBrokenNode - last.ProvenRequests();
  if (missing <= 0) return std::nullopt;
  if (!last.MayGetRequestsWithin(missing, kLongerToConfirm)) return AwaitedFirstClients(last);
  return AwaitedRealTraffic{.node = last.node(),
                            .requests = static_cast<uint64_t>(last.ProvenRequests()),
                            .needed = static_cast<uint64_t>(kRequestsThatShowBrokenNode),
                            .longest = kLongerToConfirm};
}

// The first nodes are watched for the full time because the change is new, and those before the end or a planned pause
// because no later wait covers them.
bool ApplicationTrafficWatch::MayNextNodeFollow(const Operation& operation) const {
  return operation.spec.rollout().bake_may_end_early() && is_release_proven_ && GroupsChanged(operation) > 1 &&
         !operation.AllVisited() && !RestsAfterCanaries(operation);
}

uint32_t ApplicationTrafficWatch::TestRateBesideClients() const {
  return HasEnoughRealTraffic() ? static_cast<uint32_t>(std::ceil(std::max(5.0, RealRequestsPerSecond() / 2))) : 0;
}

CostOfAbsence ApplicationTrafficWatch::Cost(const Operation& operation) const {
  double cut_connections = 0;
  for (const NodeRun& run : operation.visits) cut_connections += run.open_connections;
  return absence_cost_.Cost(cut_connections);
}

double ApplicationTrafficWatch::RealRequestsPerSecond() const {
  if (counted_for_ == absl::ZeroDuration()) return 0;
  // Up to about half an interval of the probe's requests can be mistaken for real ones.
  return std::max(0.0, real_requests_ - most_test_requests_ / 2) / absl::ToDoubleSeconds(counted_for_);
}

// Returns true if the updated nodes can be expected to get enough real requests for a verdict within the longest wait.
bool ApplicationTrafficWatch::HasEnoughRealTraffic() const {
  const double updated_part = std::max<double>(1, std::ssize(comparisons_)) / std::max<double>(1, std::ssize(roles_));
  return RealRequestsPerSecond() * updated_part * absl::ToDoubleSeconds(kLongerForRealTraffic) >= kFewestRealRequests;
}

// The first node waits even for clients that are too few for a verdict, because their errors can still stop the
// rollout.
bool ApplicationTrafficWatch::HasClients() const {
  return HasEnoughRealTraffic() || client_presence_.AreClientsWorthWaitingFor();
}

double ApplicationTrafficWatch::RequestsOfRelease() const {
  double requests = 0;
  for (const NodeComparison& comparison : comparisons_) requests += comparison.ProvenRequests();
  return requests;
}

bool ApplicationTrafficWatch::HasReleaseAnsweredLongRequests() const {
  return absl::c_any_of(comparisons_, std::mem_fn(&NodeComparison::has_answered_long_request));
}

// Returns true once the release has had enough requests, and for longer than the effects of a restart last.
bool ApplicationTrafficWatch::HasReleaseHadEnoughRequests() const {
  if (HasEnoughRealTraffic()) {
    return RequestsOfRelease() >= kRequestsThatProveRelease &&
           absl::c_any_of(comparisons_, std::mem_fn(&NodeComparison::HasSettled));
  }
  double successes = 0;
  for (const NodeComparison& comparison : comparisons_) {
    successes += comparison.after().test_requests - comparison.after().test_failures;
  }
  return successes >= kRequestsThatProveNode;
}

}  // namespace jettyfleet
