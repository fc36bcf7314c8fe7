#include <algorithm>
#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/rolling/fault/fault.h"
#include "coordinator/rolling/scenario.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPacemakersStopTimeout = absl::Seconds(20);
// An operator watches: longer shows nothing more.
constexpr absl::Duration kLongestStandstill = absl::Seconds(20);

absl::Duration StandstillFor(const NodeVisit& visit, const v1::ResourceDescription& resource, const Turn& turn) {
  const absl::Duration systemd = FromProto(FaultMeansOf(visit, turn.op)->stop_timeout());
  const absl::Duration step = FromProto(turn.op.spec.step_deadline());
  return std::min({StopTimeout(turn.view, resource) / 2, systemd / 2, step / 2, kLongestStandstill});
}

}  // namespace

absl::Duration StopTimeout(const ClusterView& view, const v1::ResourceDescription& resource) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return kPacemakersStopTimeout;
  std::string primitive;
  for (const v1::InstanceFact* const instance : InstancesOf(dc->report.cluster(), resource)) {
    primitive = PrimitiveOf(instance->resource());
  }
  for (const v1::PrimitiveFact& fact : dc->report.cib().primitives()) {
    if (fact.id() != primitive) continue;
    for (const auto* const operations : {&fact.operations(), &fact.operation_defaults()}) {
      for (const v1::OperationFact& operation : *operations) {
        const int64_t timeout = IntervalMilliseconds(operation.timeout());
        if (operation.name() == "stop" && timeout > 0) return absl::Milliseconds(timeout);
      }
    }
  }
  return kPacemakersStopTimeout;
}

bool AwaitsSlowStop(const NodeVisit& visit, const Turn& turn) {
  if (!TraitsOf(turn.op.spec).slows_stop || !turn.op.Attempts(ActPurpose(turn.op, visit)).empty()) return false;
  const std::vector<const IssuedAction*> attempts = turn.op.Attempts(PurposeOn(turn.op, visit.node, "slow-stop"));
  return attempts.empty() || !attempts.back()->Answered(v1::ActionResult::OUTCOME_DONE);
}

void SlowStop(const NodeVisit& visit, Turn* turn) {
  if (!HasFaultMeans(visit, turn)) return;
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  if (turn->resource == nullptr || host == nullptr) return;  // the step's deadline bounds the wait
  const std::string purpose = PurposeOn(turn->op, visit.node, "slow-stop");
  // Whether it is in force is told by its answer; one that was lost is asked for again, under the same lease.
  if (turn->Pursue(purpose, turn->now, /*seen=*/false) != Goal::kIssue) return;
  v1::Action action;
  v1::FreezeUnit& freeze = *action.mutable_freeze_unit();
  freeze.set_lease_id(FaultLeaseId(turn->op.id, visit.node));
  freeze.set_unit(turn->resource->unit());
  freeze.set_while_stopping(true);
  *freeze.mutable_duration() = ToProto(StandstillFor(visit, *turn->resource, *turn));
  turn->Act(visit.node, visit.node, purpose, action, kFaultActionTimeout);
}

}  // namespace jettyfleet
