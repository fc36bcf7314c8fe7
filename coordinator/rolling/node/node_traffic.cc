#include "coordinator/rolling/node/node_traffic.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/arrivals.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kDefaultTrafficWithin = absl::Minutes(3);
// A node that has had no request for this long before it leaves is not expected to get any afterwards.
constexpr absl::Duration kWatchBeforeLeaving = absl::Seconds(2);
// A site has no clients if no node has had a request for this long.
constexpr absl::Duration kIdleSite = absl::Seconds(10);
// A load balancer may prefer other nodes for a long time, as Apache does after a node has had more than its share.
// After this time, it is enough that it reports the node as healthy, since it would then use the node if another one
// left.
constexpr absl::Duration kWaitDespiteHealthyReport = absl::Seconds(15);

bool IsSeenOnlyByNode(const ClusterView& view, const std::string& resource, const std::string& node) {
  const std::vector<ServerRef> servers = ServersFor(view, resource, node);
  // Test traffic may pass through a load balancer that the description leaves out.
  if (servers.empty()) return !TrafficOf(view.description, resource).traffic.url().empty();
  return absl::c_any_of(servers, [](const ServerRef& server) { return !server.kind().ReportsChecksAndTraffic(); });
}

absl::Duration TrafficWithin(const ClusterView& view, const std::string& resource) {
  std::optional<absl::Duration> longest;
  for (const v1::LoadBalancerDescription& described : view.description.load_balancers()) {
    if (described.resource() != resource || !described.has_traffic_within()) continue;
    longest = std::max(longest.value_or(absl::ZeroDuration()), FromProto(described.traffic_within()));
  }
  return longest.value_or(kDefaultTrafficWithin);
}

StepResult RecordTrafficMilestone(const NodeRun& run, const Application& application, v1::NodeStep milestone,
                                  StepContext* context) {
  return context->RecordResourceMilestone(application.is_own ? "" : application.resource->name(), run.node, milestone);
}

bool AwaitsTraffic(const NodeRun& run, const Application& application) {
  const Milestones& seen = SeenOf(run, application);
  return seen.HasReached(v1::NODE_STEP_HAD_TRAFFIC) && !seen.HasReached(v1::NODE_STEP_TRAFFIC_BACK);
}

bool HasNoClientsAnywhere(const std::string& resource, absl::Time since, StepContext* context) {
  bool is_idle = true;
  for (const auto& [node, host] : context->view.nodes) {
    if (!host.connected) continue;
    context->WatchArrivals(node, kGatePoll, since);
    const std::optional<NodeArrivals> arrivals = ArrivalsAt(context->view, resource, node, since);
    is_idle = is_idle && arrivals.has_value() && arrivals->watched_for >= kIdleSite && arrivals->request_ages.empty();
  }
  return is_idle;
}

bool DoAllBalancersReportHealthy(const std::string& resource, const std::string& node, absl::Time since,
                                 StepContext* context) {
  if (context->now < since) return false;
  context->LookAtServers(kGatePoll, since);
  const std::vector<ServerRef> servers = ServersFor(context->view, resource, node);
  return !servers.empty() && absl::c_all_of(servers, [since](const ServerRef& server) {
    return server.SeenSince(since) && TakesTraffic(*server.fact) == v1::ANSWER_YES &&
           server.kind().IsDown(*server.fact) == v1::ANSWER_NO;
  });
}

StepResult AwaitRequests(const NodeRun& run, const Application& application, absl::Time since, StepContext* context) {
  const std::string& resource = application.resource->name();
  const Milestones& seen = SeenOf(run, application);
  const std::string& node = seen.instance_went_to.empty() ? run.node : seen.instance_went_to;
  context->WatchArrivals(node, kLbPoll, since);
  const std::optional<NodeArrivals> arrivals = ArrivalsAt(context->view, resource, node, since);
  if (arrivals.has_value() && !arrivals->request_ages.empty() &&
      arrivals->as_of - *arrivals->request_ages.begin() >= since) {
    return RecordTrafficMilestone(run, application, v1::NODE_STEP_TRAFFIC_BACK, context);
  }
  if (HasNoClientsAnywhere(resource, since, context) && arrivals.has_value()) return StepResult::Done();
  const absl::Duration limit = TrafficWithin(context->view, resource);
  if (DoAllBalancersReportHealthy(resource, node, since + std::min(limit / 2, kWaitDespiteHealthyReport), context))
    return StepResult::Done();
  // The time begins again when the node's agent has been away.
  const HostView* const host = ConnectedNode(context->view, node);
  const absl::Time deadline = std::max(since, host == nullptr ? since : host->connected_at) + limit;
  context->WakeAt(deadline);
  if (context->now < deadline) {
    // The probe's users have moved to the other nodes, and may be bound to them by a cookie or a connection.
    if (context->now >= since + kGatePoll) context->Traffic(TrafficCommand::kNewVisitors);
    return StepResult::Waiting("the node to get requests again").Until(deadline);
  }
  if (context->op.policy.tolerates_timeouts) return StepResult::Done();
  if (!arrivals.has_value()) {
    return StepResult::Failed(v1::RESULT_CODE_ROUTING_FAULT,
                              absl::StrCat("the agent of ", node, " does not report whether ", resource,
                                           " gets requests again; see journalctl -u jettyfleet-agent on that node"));
  }
  return StepResult::Failed(
      v1::RESULT_CODE_ROUTING_FAULT,
      absl::StrCat(resource, " on ", node,
                   " is serving again, but has received no request through the load balancer for ",
                   absl::FormatDuration(limit),
                   ", so no other node can be taken out. Check why the load balancer sends no "
                   "traffic to this node, or change traffic_within in the description"));
}

}  // namespace

bool NeedsTrafficSeenByNode(const NodeRun& run, const StepContext& context) {
  return absl::c_any_of(ApplicationsOn(context.op, context.view, run), [&](const Application& application) {
    return IsSeenOnlyByNode(context.view, application.resource->name(), run.node);
  });
}

StepResult RecordTrafficBeforeLeaving(const NodeRun& run, StepContext* context) {
  const absl::Time since = context->op.Since(run, v1::NODE_STEP_BASELINE);
  StepResult all = StepResult::Done();
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    const std::string& resource = application.resource->name();
    if (!CanSeeArrivals(context->view, run.node) || !IsSeenOnlyByNode(context->view, resource, run.node)) continue;
    if (AwaitsTraffic(run, application) || TrafficWithin(context->view, resource) == absl::ZeroDuration()) continue;
    context->WatchArrivals(run.node, kLbPoll, since);
    const std::optional<NodeArrivals> arrivals = ArrivalsAt(context->view, resource, run.node, since);
    if (arrivals.has_value() && !arrivals->request_ages.empty()) {
      return RecordTrafficMilestone(run, application, v1::NODE_STEP_HAD_TRAFFIC, context);
    }
    all.Merge(StepResult::DoneIf(context->now >= since + kWatchBeforeLeaving,
                                 "the node to report whether it receives requests")
                  .Until(since + kWatchBeforeLeaving));
  }
  return all;
}

bool ExpectsTrafficAfterReturn(const NodeRun& run, const StepContext& context) {
  return absl::c_any_of(ApplicationsOn(context.op, context.view, run),
                        [&run](const Application& application) { return AwaitsTraffic(run, application); });
}

StepResult AwaitTrafficAfterReturn(const NodeRun& run, absl::Time since, StepContext* context) {
  StepResult all = StepResult::Done();
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    if (AwaitsTraffic(run, application)) all.Merge(AwaitRequests(run, application, since, context));
    if (all.ends_decision()) break;
  }
  return all;
}

}  // namespace jettyfleet
