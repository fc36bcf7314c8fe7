#include "coordinator/rolling/model/scenario.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/timing.h"

namespace jettyfleet {

ScenarioTraits TraitsOf(const v1::DrillSpec& spec) {
  const bool kills_corosync = spec.daemon() == v1::KillDaemon::DAEMON_COROSYNC;
  const bool has_daemon_option = spec.daemon() != v1::KillDaemon::DAEMON_UNSPECIFIED;
  switch (spec.scenario()) {
    case v1::SCENARIO_UNIT_STOP:
      return {.stops_unit = true};
    case v1::SCENARIO_UNIT_KILL:
      return {.kills_main_process = true};
    case v1::SCENARIO_UNIT_FREEZE:
      return {.leased_on_node = true};
    case v1::SCENARIO_PORT_BLACKHOLE:
      return {.leased_on_node = true, .needs_packet_filter = true};
    case v1::SCENARIO_STORE_OUTAGE:
      return {
          .leased_on_node = true, .may_be_tolerated = true, .needs_packet_filter = true, .needs_session_store = true};
    case v1::SCENARIO_DISK_FULL:
      return {.leased_on_node = true, .may_be_tolerated = true, .needs_disk_to_fill = true};
    case v1::SCENARIO_PEER_PARTITION:
      return {.leased_on_node = true, .takes_node = true, .needs_packet_filter = true, .needs_peer_addresses = true};
    case v1::SCENARIO_NODE_CRASH:
      return {.takes_node = true, .fences_node = true};
    case v1::SCENARIO_DAEMON_KILL:
      return {.takes_node = kills_corosync || !has_daemon_option, .kills_daemon = true};
    case v1::SCENARIO_DC_LOSS:
      return {.takes_node = kills_corosync || !has_daemon_option,
              .fences_node = !has_daemon_option,
              .aimed_at_dc = true,
              .kills_daemon = true};
    default:
      return {};
  }
}

bool MayRecoverInPlace(const v1::DrillSpec& spec, const Policy& policy) {
  return policy.may_fence && !TraitsOf(spec).takes_node;
}

bool NodeHasToLeave(const v1::TaskSpec& task, const v1::TaskPlan& plan) {
  return !plan.nothing_to_do() || task.reboot() == v1::REBOOT_POLICY_ALWAYS ||
         (task.reboot() == v1::REBOOT_POLICY_IF_NEEDED && plan.reboot_due() == v1::ANSWER_YES);
}

std::vector<const v1::FailureFact*> OurFailures(const Policy& policy, const v1::ClusterFact& fact,
                                                const v1::ResourceDescription& resource, const std::string& node) {
  if (policy.crashes_instance) return FailuresOf(fact, resource, node);
  std::vector<const v1::FailureFact*> failures;
  if (!policy.may_fence) return failures;
  for (const v1::FailureFact& failure : fact.failures()) {
    if (failure.node() == node) failures.push_back(&failure);
  }
  return failures;
}

absl::Duration StopDeadline(const v1::DrillSpec& spec) {
  return FromProto(spec.has_stop_deadline() ? spec.stop_deadline() : spec.step_deadline());
}

bool HasDrainTimes(const v1::DrillSpec& spec) {
  return FromProto(spec.drain_min()) > absl::ZeroDuration() || FromProto(spec.drain_idle()) > absl::ZeroDuration();
}

absl::Duration ConnectionsDeadline(const v1::DrillSpec& spec) {
  const absl::Duration drain = FromProto(spec.drain_deadline());
  const absl::Duration shortest = std::min(drain, FromProto(spec.step_deadline()) / 2);
  if (HasDrainTimes(spec)) return shortest;
  if (!spec.has_lease()) return 2 * drain;
  return std::max(shortest, std::min(2 * drain, FromProto(spec.lease()) - StopDeadline(spec) - kShortestHold));
}

absl::Duration LongestVisit(const v1::DrillSpec& spec) {
  return FromProto(spec.rollout().task().time_limit()) + FromProto(spec.gate_deadline()) + FromProto(spec.baseline()) +
         FromProto(spec.lease()) + FromProto(spec.step_deadline());
}

}  // namespace jettyfleet
