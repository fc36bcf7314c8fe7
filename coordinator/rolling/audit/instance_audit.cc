#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/audit/audit.h"

namespace jettyfleet {
namespace {

using Place = std::pair<std::string, std::string>;  // primitive, node

// Clone instances that have to run: as before, but for those that stay on a spare.
std::set<Place> ExpectedPlaces(const AuditCase& audit, const v1::ClusterFact& now) {
  std::map<Place, std::string> moved;
  const auto add = [&](const std::string& name, const std::map<std::string, std::string>& spares) {
    const v1::ResourceDescription* const resource = FindResource(audit.now.view, name);
    if (resource == nullptr) return;
    for (const v1::InstanceFact* const instance : InstancesOf(now, *resource)) {
      for (const auto& [node, spare] : spares) moved[{PrimitiveOf(instance->resource()), node}] = spare;
    }
  };
  add(audit.expected.resource, audit.expected.moved);
  for (const auto& [resource, spares] : audit.expected.others_moved) add(resource, spares);
  std::set<Place> places;
  for (const v1::AuditBaseline::Place& before : audit.baseline.instances()) {
    if (!before.cloned()) continue;
    const auto spare = moved.find({before.resource(), before.node()});
    places.emplace(before.resource(), spare == moved.end() ? before.node() : spare->second);
  }
  return places;
}

// Where each runs now, and how often; says what is under way or failed.
std::map<Place, int> PlacesNow(const v1::ClusterFact& now, bool cloned, Findings* findings) {
  std::map<Place, int> places;
  for (const v1::InstanceFact& instance : now.instances()) {
    if (instance.orphaned() || instance.clone().empty() == cloned) continue;
    const std::string where = instance.nodes_size() == 0 ? "" : instance.nodes(0);
    if (instance.failed()) {
      findings->Fail(where, absl::StrCat("an instance of ", instance.resource(), " has failed"),
                     absl::StrCat("see 'pcs resource status' and Pacemaker's log"));
      continue;
    }
    if (instance.role() == "Starting" || instance.role() == "Stopping") {
      findings->Unknown(where, absl::StrCat("an instance of ", instance.resource(), " is ", instance.role()));
      continue;
    }
    if (!instance.active()) continue;
    for (const std::string& node : instance.nodes()) ++places[{PrimitiveOf(instance.resource()), node}];
  }
  return places;
}

bool HasFailedAlone(const Place& place, const v1::ClusterFact& now, const AuditCase& audit) {
  for (const std::string& name : audit.expected.left_alone) {
    const v1::ResourceDescription* const resource = FindResource(audit.now.view, name);
    if (resource == nullptr || !HasFailedAlone(audit, *resource, place.second)) continue;
    if (PrimitivesOf(now, *resource).contains(place.first)) return true;
  }
  return false;
}

// A node that has returned just before the baseline starts its resources after it. One that ran a clone by then, such
// as a spare node, was not just returning.
bool IsOtherResourceOnReturningNode(const Place& place, const v1::ClusterFact& now, const AuditCase& audit) {
  const v1::ResourceDescription* const own = FindResource(audit.now.view, audit.expected.resource);
  const bool ran_a_clone = absl::c_any_of(audit.baseline.instances(), [&place](const v1::AuditBaseline::Place& before) {
    return before.cloned() && before.node() == place.second;
  });
  return own != nullptr && !PrimitivesOf(now, *own).contains(place.first) && !ran_a_clone &&
         absl::c_linear_search(audit.expected.absent, place.second);
}

void JudgeClones(const v1::ClusterFact& now, AuditCase* audit) {
  const std::set<std::string> by_operator = HeldByOperator(*audit);
  const std::set<Place> expected = ExpectedPlaces(*audit, now);
  const std::map<Place, int> places = PlacesNow(now, /*cloned=*/true, &audit->findings);
  for (const Place& place : expected) {
    if (places.count(place) > 0) continue;
    const std::string text = absl::StrCat("no instance of ", place.first, " runs on this node");
    if (by_operator.count(place.second) > 0) {
      audit->findings.Remark(place.second,
                             text + ", because a change made outside jettyfleet keeps the resource off the node");
    } else if (HasFailedAlone(place, now, *audit)) {
      audit->findings.Remark(place.second, text + ", because the instance failed independently of the operation");
    } else {
      audit->findings.Fail(place.second, text, "'crm_simulate -sL' shows the reason");
    }
  }
  for (const auto& [place, count] : places) {
    if (count > 1) {
      audit->findings.Fail(
          place.second, absl::StrCat(place.first, " has ", count, " instances on this node"),
          absl::StrCat("'crm_resource --resource ", place.first, " --locate' shows where the resource is running"));
    }
    if (expected.count(place) > 0) continue;
    const std::string text =
        absl::StrCat("an instance of ", place.first, " runs on this node, but did not before the operation");
    const bool is_member = FindMember(now.nodes(), place.second) != nullptr;
    if (is_member && FindMember(audit->baseline.nodes(), place.second) == nullptr) {
      audit->findings.Remark(place.second, text + ", because the node joined the cluster during the operation");
    } else if (IsOtherResourceOnReturningNode(place, now, *audit)) {
      audit->findings.Remark(place.second, text + ", which does not include the node");
    } else if (by_operator.empty()) {
      audit->findings.Fail(place.second, text, "'crm_simulate -sL' shows the reason");
    } else {
      audit->findings.Remark(
          place.second, text + ", because another node is kept out of service by a change made outside jettyfleet");
    }
  }
}

// They may have had to move; they may not be gone, or run twice.
void JudgeSingles(const v1::ClusterFact& now, AuditCase* audit) {
  const std::map<Place, int> places = PlacesNow(now, /*cloned=*/false, &audit->findings);
  std::map<std::string, std::set<std::string>> runs_on;
  for (const auto& [place, count] : places) runs_on[place.first].insert(place.second);
  for (const auto& [resource, nodes] : runs_on) {
    if (nodes.size() > 1) {
      audit->findings.Fail(*nodes.begin(), absl::StrCat(resource, " runs both on this node and on ", *nodes.rbegin()),
                           "the resource must run on only one node; see Pacemaker's log");
    }
  }
  std::set<std::string> unsettled;
  for (const v1::InstanceFact& instance : now.instances()) {
    if (instance.failed() || instance.role() == "Starting" || instance.role() == "Stopping") {
      unsettled.insert(PrimitiveOf(instance.resource()));
    }
  }
  for (const v1::AuditBaseline::Place& before : audit->baseline.instances()) {
    if (before.cloned() || unsettled.count(before.resource()) > 0) continue;
    const auto found = runs_on.find(before.resource());
    if (found == runs_on.end()) {
      audit->findings.Fail(
          before.node(),
          absl::StrCat(before.resource(), " was running on this node, but is no longer running anywhere"),
          "'pcs resource status' and Pacemaker's log show the reason");
    } else if (found->second.count(before.node()) == 0) {
      audit->findings.Remark(before.node(),
                             absl::StrCat(before.resource(), " has moved from this node to ", *found->second.begin()));
    }
  }
}

bool IsSame(const v1::FailureFact& a, const v1::FailureFact& b) {
  return PrimitiveOf(a.resource()) == PrimitiveOf(b.resource()) && a.node() == b.node() &&
         a.operation() == b.operation();
}

void JudgeFailures(AuditCase* audit) {
  audit->findings.Begin("failed-actions");
  const HostView* const dc = SeenDc(audit);
  if (dc == nullptr) return;
  for (const v1::FailureFact& failure : dc->report.cluster().failures()) {
    const auto& before = audit->baseline.failures();
    const bool known = std::any_of(before.begin(), before.end(), [&failure](const v1::FailureFact& old) {
      // A node that joins anew is probed anew.
      return IsSame(failure, old) && (failure.probe() || failure.last_change() == old.last_change());
    });
    const auto& expected = audit->expected.failures;
    const bool ours = std::any_of(expected.begin(), expected.end(),
                                  [&failure](const v1::FailureFact& ours) { return IsSame(failure, ours); });
    if (known || ours) continue;
    const std::string text = absl::StrCat("action ", failure.operation(), " of ", failure.resource(), " has failed",
                                          failure.exit_reason().empty() ? "" : ": ", failure.exit_reason());
    if (HasFailedAlone({PrimitiveOf(failure.resource()), failure.node()}, dc->report.cluster(), *audit)) {
      audit->findings.Remark(failure.node(), text + ", independently of the operation");
      continue;
    }
    audit->findings.Fail(
        failure.node(), text,
        "find the cause of the failure; 'jettyfleet check --only cluster.failures' says whether a cleanup is harmless");
  }
}

bool IsSame(const v1::AuditBaseline::Process& before, const v1::UnitFact& now) {
  if (before.main_pid() != now.main_pid()) return false;
  // Numbers of processes come round, after a boot above all.
  return !before.has_active_since() || !now.has_active_since() ||
         (before.active_since().seconds() == now.active_since().seconds() &&
          before.active_since().nanos() == now.active_since().nanos());
}

void JudgeProcess(const v1::AuditBaseline::Process& before, bool held_by_operator, AuditCase* audit) {
  const std::string& node = before.node();
  const HostView* const host = HeardNode(node, audit);
  if (host == nullptr) return;
  if (host->fresh.units < audit->now.since) {
    return audit->findings.Unknown(node, "the state of the node's systemd units has not been read yet");
  }
  const v1::UnitFact* const now = FindBy(host->report.units(), &v1::UnitFact::unit, before.unit());
  if (now == nullptr || !now->error().empty()) {
    return audit->findings.Unknown(node, absl::StrCat("the state of ", before.unit(), " was not reported"));
  }
  if (now->active_state() == "active" && IsSame(before, *now)) return;
  const std::string text = absl::StrCat(
      before.unit(), now->active_state() == "active" ? " was restarted" : absl::StrCat(" is ", now->active_state()),
      ", although the operation did not touch it");
  if (held_by_operator) {
    return audit->findings.Remark(
        node, text + ", because the node is kept out of service by a change made outside jettyfleet");
  }
  for (const v1::ResourceDescription& resource : audit->now.view.description.resources()) {
    const bool is_its = absl::StrCat(resource.unit(), ".service") == before.unit();
    if (is_its && HasFailedAlone(*audit, resource, node)) {
      return audit->findings.Remark(node, text + ", because the instance failed independently of the operation");
    }
  }
  audit->findings.Fail(node, text,
                       absl::StrCat("'journalctl -u ", before.unit(), "' and Pacemaker's log show the reason"));
}

}  // namespace

void AuditInstances(AuditCase* audit) {
  audit->findings.Begin("instances");
  if (const HostView* const dc = SeenDc(audit); dc != nullptr && SeenCib(audit) != nullptr) {
    JudgeClones(dc->report.cluster(), audit);
    JudgeSingles(dc->report.cluster(), audit);
  }
  JudgeFailures(audit);
}

void AuditProcesses(AuditCase* audit) {
  audit->findings.Begin("processes");
  std::set<std::string> units;
  for (const v1::ResourceDescription& resource : audit->now.view.description.resources()) {
    units.insert(absl::StrCat(resource.unit(), ".service"));
  }
  const std::set<std::string> by_operator = HeldByOperator(*audit);
  for (const v1::AuditBaseline::Process& before : audit->baseline.processes()) {
    if (units.count(before.unit()) == 0 || audit->expected.visited.count(before.node()) > 0) continue;
    JudgeProcess(before, by_operator.count(before.node()) > 0, audit);
  }
}

}  // namespace jettyfleet
