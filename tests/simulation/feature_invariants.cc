#include "tests/simulation/feature_invariants.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using Violations = std::vector<std::string>;

void Report(const char* invariant, const std::string& what, const HistoryEvent& event, Violations* violations) {
  violations->push_back(
      absl::StrCat(invariant, ": ", what, " at ", absl::FormatTime("%H:%M:%E3S", event.at, absl::UTCTimeZone())));
}

// The deadline that the agent is given counts, not the moment of the switch: a real switch can take until then.
void CheckSwitchInTime(const History& history, Violations* violations) {
  std::map<std::string, absl::Time> rule_ends;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kRuleWritten) rule_ends[event.host] = event.over_by;
    if (event.kind != HistoryEvent::kBegun || !event.action.has_switch_archive()) continue;
    // A node that catches up is kept down by the release rule, which does not expire.
    const auto rule_end = rule_ends.find(event.host);
    if (rule_end == rule_ends.end()) continue;
    const absl::Time deadline = event.at + (FromProto(event.action.switch_archive().before()) - event.local);
    if (deadline <= rule_end->second) continue;
    Report("switch-in-time",
           absl::StrCat(event.host, " may switch its archive until ",
                        absl::FormatDuration(absl::Trunc(deadline - rule_end->second, absl::Seconds(1))),
                        " after the rule that keeps Jetty down has ended"),
           event, violations);
  }
}

// The last node's audit has shown that the DC answers, so only a fault around that time or later excuses it.
void CheckRuleIsNarrowed(const History& history, Violations* violations) {
  constexpr absl::Duration kFaultLingers = absl::Seconds(30);
  bool brings_release = false;
  bool has_tried = false;
  absl::Time last_node_ended = absl::InfinitePast();
  absl::Time last_fault = absl::InfinitePast();
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kFault || event.kind == HistoryEvent::kRestarted) last_fault = event.at;
    if (event.kind != HistoryEvent::kDurable) continue;
    const v1::JournalRecord& record = event.record;
    if (record.has_operation_began()) {
      const v1::RolloutSpec& rollout = record.operation_began().spec().rollout();
      brings_release = !rollout.sha256().empty() && !rollout.catches_up();
    }
    if (record.has_node_ended()) {
      last_node_ended = event.at;
      // A node that a repair leaves out has no audit, and the cluster may still be in trouble.
      if (record.node_ended().report().step() != v1::NODE_STEP_DONE) last_fault = event.at;
      has_tried = false;
    }
    has_tried = has_tried || record.action_issued().action().has_mark_releases();
    const bool passed = record.operation_ended().state() == v1::OPERATION_STATE_PASSED;
    if (!passed || !brings_release || has_tried || last_fault >= last_node_ended - kFaultLingers) continue;
    Report("narrowed", "the rollout has passed, and never tried to disallow the earlier release", event, violations);
  }
}

void CheckOneRelease(const History& history, Violations* violations) {
  for (const HistoryEvent& event : history.events()) {
    if (event.kind != HistoryEvent::kMixedRelease) continue;
    Report("one-release", absl::StrCat(event.host, " starts with parts of two releases"), event, violations);
  }
}

// An undo may get lost or fail, so only the attempt is required. The agent must have been connected all along.
void CheckUndoEach(const History& history, Violations* violations) {
  // These are the leases, by host and id, for which no undo has been sent, with the time at which they were requested.
  std::map<std::pair<std::string, std::string>, absl::Time> without_undo;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kSent && event.action.has_set_lb_server()) {
      const std::pair<std::string, std::string> lease(event.host, event.action.set_lb_server().lease_id());
      if (event.action.set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_READY) {
        without_undo.erase(lease);
      } else {
        without_undo[lease] = event.at;
      }
    }
    if (event.kind != HistoryEvent::kStillHeld) continue;
    const auto lease = without_undo.find({event.host, event.text});
    if (lease == without_undo.end() || event.since > lease->second) continue;
    Report("undo-each", absl::StrCat(event.text, " stays on ", event.host, ", which was reachable and got no undo"),
           event, violations);
  }
}

// Returns the node whose Jetty the action stops or breaks, or an empty string.
std::string NodeTakenOut(const HistoryEvent& sent, const std::string& visited) {
  const v1::Action& action = sent.action;
  const bool evicts = action.has_evict_node() && action.evict_node().clone() != "vip";
  const bool puts_into_standby = action.has_standby_node() && !action.standby_node().renews();
  return evicts || puts_into_standby || IsFault(action) ? visited : "";
}

// A rollback or a repair may be what ends the alert, so they go on.
void CheckAlerts(const History& history, Violations* violations) {
  bool fires = false;
  bool rolls_back = false;
  std::set<std::string> repaired;
  std::map<std::string, std::string> visited_by_action;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kAlert) fires = !event.text.empty();
    if (event.kind == HistoryEvent::kDurable) {
      const v1::JournalRecord& record = event.record;
      if (record.has_operation_began()) rolls_back = !record.operation_began().spec().rollout().rolls_back().empty();
      if (record.step_entered().health() != v1::NODE_HEALTH_UNSPECIFIED) {
        repaired.insert(record.step_entered().node());
      }
      if (fires && record.has_action_issued()) {
        visited_by_action[record.action_issued().action().id()] = record.action_issued().node();
      }
    }
    if (event.kind != HistoryEvent::kSent || !fires || rolls_back) continue;
    const std::string node = NodeTakenOut(event, visited_by_action[event.action.id()]);
    if (node.empty() || repaired.contains(node)) continue;
    Report("alert", absl::StrCat(node, " is taken out while an alert fires"), event, violations);
  }
}

void CheckTimeToStart(const History& history, Violations* violations) {
  absl::Duration start_takes;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kSlowStart) start_takes = event.over_by - event.at;
    if (!event.record.has_operation_began()) continue;
    const absl::Duration limit = FromProto(event.record.operation_began().spec().step_deadline());
    if (limit >= start_takes) continue;
    Report("time-to-start",
           absl::StrCat("a node has ", absl::FormatDuration(limit), " to return, but a start takes ",
                        absl::FormatDuration(start_takes)),
           event, violations);
  }
}

void CheckWindow(const History& history, Violations* violations) {
  absl::Time closes_at = absl::InfiniteFuture();
  std::set<std::string> visited;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind != HistoryEvent::kDurable) continue;
    const v1::DrillSpec& spec = event.record.operation_began().spec();
    if (spec.has_closes_at()) closes_at = FromProto(spec.closes_at());
    if (!event.record.has_step_entered() || !visited.insert(event.record.step_entered().node()).second) continue;
    // Both times are by the coordinator's clock.
    if (FromProto(event.record.at()) <= closes_at) continue;
    Report("window", absl::StrCat(event.record.step_entered().node(), " is begun after the window has closed"), event,
           violations);
  }
}

// The expiry of a lease may let clients in, and so may the coordinator if no other node has served lately. A rollback
// that finds such clients on a node, and stops early, ends its own drain as every operation has to. That exception
// ends when the node is switched or the next operation begins.
void CheckSmokeTestFirst(const History& history, Violations* violations) {
  constexpr absl::Duration kOutageLingers = absl::Seconds(30);
  std::string faulty;
  std::set<std::string> returned;
  std::map<std::string, bool> has_clients_of_faulty;
  std::set<std::string> drained_with_such_clients;
  bool is_outage = false;
  absl::Time outage_at = absl::InfinitePast();
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kFaultyRelease) faulty = event.text;
    if (is_outage) outage_at = event.at;
    if (event.kind == HistoryEvent::kWhole && event.text.empty()) is_outage = event.nodes.empty();
    const v1::StepEntered& entered = event.record.step_entered();
    if (entered.step() == v1::NODE_STEP_DRAIN && has_clients_of_faulty[entered.node()]) {
      drained_with_such_clients.insert(entered.node());
      returned.erase(entered.node());
    }
    if (event.record.has_operation_began()) drained_with_such_clients.clear();
    if (event.kind == HistoryEvent::kBegun && event.action.has_switch_archive()) {
      drained_with_such_clients.erase(event.host);
    }
    if (event.kind == HistoryEvent::kSent && event.action.has_set_lb_server() && event.text.empty()) {
      const v1::SetLbServer& change = event.action.set_lb_server();
      if (change.state() == v1::LbServerFact::ADMIN_STATE_READY && event.at > outage_at + kOutageLingers &&
          !drained_with_such_clients.contains(change.server())) {
        returned.insert(change.server());
      } else {
        returned.erase(change.server());
      }
    }
    const bool serves_faulty = event.kind == HistoryEvent::kServing && !faulty.empty() && event.text == faulty;
    if (event.kind == HistoryEvent::kServing) has_clients_of_faulty[event.host] = serves_faulty;
    if (!serves_faulty || !returned.contains(event.host)) continue;
    Report("smoke-first", absl::StrCat(event.host, " was returned with a release that fails its smoke test"), event,
           violations);
  }
}

// The engine may rely on a staging of the last few seconds, and a repair does not wait for another.
void CheckSiteDataStays(const History& history, Violations* violations) {
  constexpr absl::Duration kStagingStaysValid = absl::Seconds(10);
  std::map<std::string, absl::Time> written_at;
  std::map<std::string, absl::Time> turn_began_at;
  std::set<std::string> repaired;
  bool must_keep_data = false;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kSiteData) written_at[event.host] = event.at;
    if (event.record.has_operation_began()) {
      const v1::RolloutSpec& rollout = event.record.operation_began().spec().rollout();
      must_keep_data = !rollout.leave_files_behind() && rollout.rolls_back().empty();
    }
    const v1::StepEntered& entered = event.record.step_entered();
    if (entered.step() == v1::NODE_STEP_GATE) turn_began_at.emplace(entered.node(), event.at);
    if (entered.health() != v1::NODE_HEALTH_UNSPECIFIED) repaired.insert(entered.node());
    if (event.kind != HistoryEvent::kBegun || !event.action.has_switch_archive() || !must_keep_data) continue;
    if (!written_at.contains(event.host) || repaired.contains(event.host)) continue;
    if (written_at[event.host] + kStagingStaysValid >= turn_began_at[event.host]) continue;
    Report("site-data", absl::StrCat(event.host, " is switched to a tree that lacks its data"), event, violations);
  }
}

}  // namespace

std::vector<std::string> CheckFeatureInvariants(const History& history) {
  Violations violations;
  CheckSwitchInTime(history, &violations);
  CheckRuleIsNarrowed(history, &violations);
  CheckOneRelease(history, &violations);
  CheckUndoEach(history, &violations);
  CheckAlerts(history, &violations);
  CheckTimeToStart(history, &violations);
  CheckWindow(history, &violations);
  CheckSiteDataStays(history, &violations);
  CheckSmokeTestFirst(history, &violations);
  return violations;
}

}  // namespace jettyfleet
