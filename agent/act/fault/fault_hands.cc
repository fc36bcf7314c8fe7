#include <optional>
#include <pugixml.hpp>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "agent/act/cib/cluster_acts.h"
#include "agent/act/fault/faults.h"
#include "agent/act/outcome.h"
#include "common/proto_time.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

std::vector<std::string> ListDevicesCommand(const std::string& node) {
  return {"stonith_admin", absl::StrCat("--list=", node), "--output-as=xml"};
}
std::vector<std::string> IsEnabledCommand() {
  return {"systemctl", "is-enabled", "corosync.service", "pacemaker.service"};
}

absl::Status Unknown(absl::string_view what, const CommandResult& result) {
  const absl::StatusCode code = result.status.ok() ? absl::StatusCode::kUnavailable : result.status.code();
  return absl::Status(code, absl::StrCat(what, ": ", WhyItFailed(result)));
}

bool IsSameFault(const v1::LeaseRecord& one, const v1::LeaseRecord& other) {
  return one.lease().kind() == other.lease().kind() && one.lease().target() == other.lease().target() &&
         one.control_group() == other.control_group();
}

std::vector<std::string> IsActiveCommand(const std::string& unit) {
  return {"systemctl", "is-active", "--quiet", absl::StrCat(unit, ".timer")};
}

// For a lease on record: an agent that died right after writing it had not armed its timer.
Task<absl::Status> EnsureTimer(FaultHands& hands, v1::LeaseRecord held) {
  Tools& tools = hands.cib.tools();
  const CommandResult active = co_await tools.Run(IsActiveCommand(held.timer_unit()));
  if (active.Worked()) co_return absl::OkStatus();
  const absl::Time end = FromProto(held.lease().ends_at());
  const absl::Duration delay = end - tools.clock().WallNow();
  if (delay <= absl::ZeroDuration()) co_return absl::FailedPreconditionError("too late: the lease has expired");
  co_return co_await ArmTimer(tools, held.timer_unit(), end, delay, hands.undo_command(held.lease().id()));
}

Task<v1::ActionResult> PassFaultGate(FaultHands& hands, std::string unit, std::string fenced) {
  Cib& cib = hands.cib;
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status());
  const v1::ActionResult allowed = CheckLockAllows(*document, hands.operation_id, cib.tools().clock().WallNow());
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  if (document->InMaintenanceMode()) {
    co_return Refused("the cluster is in maintenance mode, so Pacemaker would not recover from the fault");
  }
  if (!unit.empty() && !document->RunsUnit(unit)) {
    co_return Refused(absl::StrCat("the cluster has no resource systemd:", unit,
                                   "; jettyfleet injects faults only into units that the cluster manages"));
  }
  if (!fenced.empty()) {
    if (document->NodeId(fenced).empty()) {
      co_return Refused(absl::StrCat("the cluster has no node ", fenced));
    }
    const absl::Status fencing = co_await CheckFencing(cib.tools(), *document, fenced);
    if (!fencing.ok()) co_return Refused(fencing);
    if (fenced == hands.options.node) {
      const absl::Status starts = co_await CheckStartsAtBoot(cib.tools());
      if (!starts.ok()) co_return Refused(starts);
    }
  }
  co_return co_await cib.CheckQuorumAndRest(hands.also_in_transition);
}

// Whether this host may arm it: empty, or one line why not. It holds one lease of a fault at a time; the same id for
// the same thing is one that is in force still.
std::string WhyNotArmed(const FaultHands& hands, const v1::LeaseRecord& wanted) {
  const std::string& id = wanted.lease().id();
  for (const auto& [other_id, other] : hands.leases.leases()) {
    if (other_id == id && !IsSameFault(other, wanted)) {
      return absl::StrCat("lease id ", id, " is already used for ", other.lease().kind(), " of ",
                          other.lease().target());
    }
    if (other_id == id && FromProto(other.lease().ends_at()) <= hands.cib.tools().clock().WallNow()) {
      return absl::StrCat("too late: lease ", id, " has expired and is being undone");
    }
    if (other_id != id && FaultOf(other.lease()).has_value()) {
      return absl::StrCat("another fault is active on this host: ", other_id, " (", other.lease().kind(), " of ",
                          other.lease().target(), "); undo it first");
    }
  }
  return "";
}

// Record, then timer; `duration` begins now, by this host's clock. The lease that is in force: where the same is armed
// already, that one, with its own end. Not OK: nothing was done.
Task<absl::StatusOr<v1::LeaseRecord>> ArmFault(FaultHands& hands, v1::LeaseRecord wanted, absl::Duration duration) {
  const std::string why_not = WhyNotArmed(hands, wanted);
  if (!why_not.empty()) co_return absl::FailedPreconditionError(why_not);
  const std::string id = wanted.lease().id();
  if (const v1::LeaseRecord* const found = hands.leases.Find(id); found != nullptr) {
    // Whoever asks again does not know what became of it.
    v1::LeaseRecord held = *found;
    const absl::Status timed = co_await EnsureTimer(hands, held);
    if (!timed.ok()) co_return timed;
    co_return held;
  }
  Tools& tools = hands.cib.tools();
  const absl::Time now = tools.clock().WallNow();
  const absl::Time end = now + duration;
  *wanted.mutable_lease()->mutable_armed_at() = ToProto(now);
  *wanted.mutable_lease()->mutable_ends_at() = ToProto(end);
  wanted.set_timer_unit(TimerUnit(id, end));
  const absl::Status armed = co_await ArmTimedLease(tools, hands.leases, wanted, std::nullopt, hands.undo_command(id));
  if (!armed.ok()) co_return armed;
  if (tools.clock().WallNow() < end) co_return wanted;
  co_await EndTimedLease(tools, hands.leases, wanted);
  co_return absl::FailedPreconditionError("too late: the lease expired before the action began, so nothing was done");
}

}  // namespace

absl::StatusOr<int> ParseFenceDevices(absl::string_view xml) {
  pugi::xml_document document;
  int count = -1;
  if (document.load_buffer(xml.data(), xml.size())) {
    const pugi::xml_node result = document.child("pacemaker-result");
    const bool good = std::string(result.child("status").attribute("code").value()) == "0";
    if (good && absl::SimpleAtoi(result.child("list").attribute("count").value(), &count) && count >= 0) return count;
  }
  return absl::InvalidArgumentError("stonith_admin printed no list of fence devices");
}

Task<absl::Status> CheckFencing(Tools& tools, CibDocument cib, std::string node) {
  const std::string problem = cib.FencingProblem();
  if (!problem.empty()) co_return absl::FailedPreconditionError(problem);
  const CommandResult listed = co_await tools.Run(ListDevicesCommand(node));
  const absl::StatusOr<int> devices = ParseFenceDevices(listed.out);
  if (!listed.status.ok() || !devices.ok()) {
    co_return Unknown("cannot find out which fence devices are registered: stonith_admin", listed);
  }
  // stonith_admin does not list another node's watchdog.
  if (*devices == 0 && !cib.FencesByWatchdog()) {
    co_return absl::FailedPreconditionError(absl::StrCat("no registered fence device can reach ", node));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> CheckStartsAtBoot(Tools& tools) {
  const CommandResult asked = co_await tools.Run(IsEnabledCommand());
  // Its exit code says less than its words, one for each unit.
  const std::vector<std::string> words = absl::StrSplit(asked.out, absl::ByAnyChar(" \n"), absl::SkipEmpty());
  if (!asked.status.ok() || words.size() != 2) {
    co_return Unknown("cannot find out whether the cluster starts at boot: systemctl is-enabled", asked);
  }
  // pacemaker.service starts Corosync, since it requires it.
  if (words[0] != "masked" && words[1] == "enabled") co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      OneLine(absl::StrCat("the cluster does not start at boot on this host: corosync is ", words[0], ", pacemaker ",
                           words[1], "; run 'pcs cluster enable'")));
}

v1::LeaseRecord FaultRecord(const FaultHands& hands, HostFault fault, const std::string& lease_id,
                            const std::string& target) {
  v1::LeaseRecord record;
  v1::LeaseFact& fact = *record.mutable_lease();
  fact.set_id(lease_id);
  fact.set_operation_id(hands.operation_id);
  fact.set_kind(KindOf(fault));
  fact.set_target(target);
  return record;
}

Task<v1::ActionResult> UndoFaultLease(Tools& tools, LeaseStore& leases, HostPaths paths, v1::LeaseRecord record) {
  const absl::Status undone = co_await LiftFault(tools, std::move(paths), record);
  if (!undone.ok()) co_return ResultOf(undone);
  co_await EndTimedLease(tools, leases, record);
  co_return Done();
}

Task<v1::ActionResult> UndoFault(Tools& tools, LeaseStore& leases, HostPaths paths, std::string lease_id) {
  const v1::LeaseRecord* const found = leases.Find(lease_id);
  if (found == nullptr) co_return Done();
  if (!FaultOf(found->lease()).has_value()) {
    co_return Refused(
        absl::StrCat("lease ", lease_id, " does not belong to a fault; its kind is ", found->lease().kind()));
  }
  co_return co_await UndoFaultLease(tools, leases, std::move(paths), *found);
}

Task<v1::ActionResult> BeginFault(FaultHands& hands, std::string unit, std::string fenced) {
  const v1::ActionResult passed = co_await PassFaultGate(hands, unit, fenced);
  if (passed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return passed;
  const absl::Status noted = hands.note_begun();
  co_return noted.ok() ? Done() : Refused(noted);
}

Task<v1::ActionResult> BreakOnLease(FaultHands& hands, std::string unit, std::string fenced, v1::LeaseRecord wanted,
                                    absl::Duration duration, const FaultAct& act) {
  const v1::ActionResult passed = co_await PassFaultGate(hands, unit, fenced);
  if (passed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return passed;
  const absl::StatusOr<v1::LeaseRecord> armed = co_await ArmFault(hands, wanted, duration);
  if (!armed.ok()) co_return Refused(armed.status());
  const absl::Status broken = co_await act(*armed);
  if (broken.ok()) co_return DoneUntil(FromProto(armed->lease().ends_at()));
  const v1::ActionResult undone = co_await UndoFaultLease(hands.cib.tools(), hands.leases, hands.options.paths, *armed);
  const bool back = undone.outcome() == v1::ActionResult::OUTCOME_DONE;
  const std::string what_of_it = back ? std::string("the fault was undone")
                                      : absl::StrCat("the fault could not be undone yet (", undone.message(),
                                                     "); the lease's timer will try again");
  co_return ResultOf(absl::Status(broken.code(), absl::StrCat(broken.message(), "; ", what_of_it)));
}

}  // namespace jettyfleet
