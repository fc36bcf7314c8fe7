#include "coordinator/rolling/gate/gate_parts.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {

GateParts::GateParts(const Operation& op, const ClusterView& view, const std::string& node, GateScope scope,
                     absl::Time since, absl::Time now)
    : op_(op), view_(view), node_(node), scope_(scope), since_(since), now_(now), out_(op.NodesUnderWay()) {
  out_.insert(node);
}

bool GateParts::HasResource() {
  resource_ = FindResource(view_, op_.spec.resource());
  if (resource_ != nullptr) return true;
  Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
         absl::StrCat("the description of cluster ", view_.cluster, " has no resource ", op_.spec.resource()));
  return false;
}

void GateParts::JudgeHost(const std::string& name, const HostView& host) {
  if (std::min({host.fresh.cluster, host.fresh.units, host.fresh.http}) < since_) {
    NotSeen(absl::StrCat("node ", name, " has not been observed since the check began"));
  }
  for (const v1::LeaseFact& lease : host.report.leases()) {
    if (!IsFaultLease(lease) || lease.operation_id() == op_.id || FromProto(lease.ends_at()) <= now_) continue;
    Refuse(v1::RESULT_CODE_LEFTOVER_LEASE,
           absl::StrCat("node ", name, " still holds lease ", lease.id(), " (", lease.kind(), " of ", lease.target(),
                        "); run 'jettyfleet restore ", view_.cluster, "'"));
  }
  const absl::Time by_its_clock = FromProto(host.report.cluster().observed_at());
  if (by_its_clock > now_ + kClockTolerance) {
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
           absl::StrCat("the clock of ", name, " is ", absl::FormatDuration(by_its_clock - now_),
                        " ahead of the coordinator's; correct the clock, because lease expiry depends on it"));
  }
}

bool GateParts::IsOurs(const v1::InstanceFact& instance) {
  if (instance.clone().empty()) {
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
           absl::StrCat(instance.resource(), " is not cloned; clone it with 'jettyfleet apply'"));
  } else if (!instance.managed() || instance.disabled()) {
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
           absl::StrCat(instance.resource(), " is ", instance.disabled() ? "disabled" : "unmanaged"));
  } else {
    return true;
  }
  return false;
}

void GateParts::JudgePacemaker() {
  if (Fact().maintenance_mode()) Refuse(v1::RESULT_CODE_UNSAFE_SETUP, "the cluster is in maintenance mode");
  if (std::string stay = WhyLeasesWouldStay(view_.cluster, dc_->report.cib()); !stay.empty()) {
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP, std::move(stay));
  }
}

bool GateParts::HoldsOutAlong(const v1::CibEntryFact& entry) const {
  return std::any_of(out_.begin(), out_.end(), [&](const std::string& name) {
    // A virtual IP leaves its node before the node itself does.
    if (IsBeforeAct() && entry.node() == name && IsAddressBanOf(entry, op_.id)) return true;
    return MayBeOut(name) && entry.id() == CibLeaseId(op_.id, name);
  });
}

void GateParts::JudgeCib() {
  const v1::CibFact& cib = dc_->report.cib();
  if (dc_->fresh.cib < since_ || !cib.error().empty()) {
    NotSeen(absl::StrCat("the CIB has not been read since the check began ", cib.error()));
    return;
  }
  bool locked = false;
  for (const v1::CibEntryFact& entry : cib.ours()) {
    const bool our_lock = IsLockOf(entry, view_, op_.id);
    locked = locked || our_lock;
    const std::string& taken_back = op_.spec.rollout().rolls_back();
    if (our_lock || HoldsOutAlong(entry) || IsAddressBanOf(entry, taken_back)) continue;
    if (view_.quarantine_bans.contains(entry.id())) continue;
    if (!taken_back.empty() && OperationOf(entry) == taken_back) {
      Wait(v1::RESULT_CODE_LEFTOVER_LEASE, absl::StrCat("the CIB still holds ", entry.id(), " from rollout ",
                                                        taken_back, ", which has ended; the entry is being removed"));
    } else {
      Refuse(v1::RESULT_CODE_LEFTOVER_LEASE,
             absl::StrCat("the CIB still holds ", entry.id(), " of operation ", OperationOf(entry),
                          "; remove it with 'jettyfleet restore ", view_.cluster, "'"));
    }
  }
  if (!locked) Refuse(v1::RESULT_CODE_CLUSTER_IN_USE, "the CIB does not contain this operation's lock");
}

void GateParts::WaitForRest() {
  if (Fact().idle() == v1::ANSWER_YES) return;
  Wait(v1::RESULT_CODE_CLUSTER_NOT_IDLE,
       absl::StrCat("the cluster is not idle (", Fact().dc_state().empty() ? "unknown" : Fact().dc_state(), ")"));
}

std::vector<const v1::InstanceFact*> GateParts::Instances() {
  std::vector<const v1::InstanceFact*> instances = InstancesOf(Fact(), *resource_);
  if (!instances.empty()) return instances;
  Refuse(v1::RESULT_CODE_UNSAFE_SETUP, absl::StrCat("the cluster runs no resource systemd:", resource_->unit(),
                                                    "; create it with 'jettyfleet apply'"));
  return {};
}

void GateParts::JudgeBalancers() {
  for (const v1::LoadBalancerDescription& lb : view_.description.load_balancers()) {
    if (lb.resource() != resource_->name() || NeedsNoReport(view_, lb)) continue;
    const HostView* const host = ConnectedLoadBalancer(view_, lb.host());
    if (host == nullptr) {
      Wait(v1::RESULT_CODE_AGENT_NOT_REPORTING, absl::StrCat("the agent of load balancer ", lb.host(),
                                                             " is not connected", AdviseToTakeOut(view_, lb.host())));
    } else if (host->fresh.lb_servers < since_) {
      NotSeen(absl::StrCat("load balancer ", lb.host(), " has not been observed since the check began"));
    }
  }
}

}  // namespace jettyfleet
