#include "agent/act/sweep.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/act/balancer/lb_server.h"
#include "agent/act/fault/faults.h"
#include "common/balancer_driver.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// More than an act takes from its record to its element in the CIB.
constexpr absl::Duration kActTime = absl::Minutes(1);

bool EndsInSilence(const LeaseStore& leases, const std::string& id) {
  const v1::LeaseRecord* const record = leases.Find(id);
  return record != nullptr && record->lease().ends_in_silence();
}

std::vector<v1::CibEntryFact> Ended(const CibDocument& cib, const LeaseStore& leases, absl::Time before,
                                    bool in_silence) {
  std::vector<v1::CibEntryFact> ended;
  for (v1::CibEntryFact& entry : cib.Ours()) {
    // Without a readable end nobody knows that it is over.
    if (!entry.has_ends_at()) continue;
    const bool is_over = FromProto(entry.ends_at()) <= before || (in_silence && EndsInSilence(leases, entry.id()));
    if (is_over) ended.push_back(std::move(entry));
  }
  return ended;
}

// Leaves in `ended` what this host's clock has armed since its boot, and what is over by no clock.
void KeepOwn(const LeaseStore& leases, bool in_silence, std::vector<v1::CibEntryFact>* ended) {
  std::erase_if(*ended, [&](const v1::CibEntryFact& entry) {
    if (in_silence && EndsInSilence(leases, entry.id())) return false;
    const v1::LeaseRecord* const record = leases.Find(entry.id());
    return record == nullptr || record->boot_id() != leases.boot_id();
  });
}

// HAProxy's own check has to decide when clients come: nobody here knows whether the node serves. Without one the
// server waits for its timer, which fires when the node has had its time to start.
Task<bool> MayEndInSilence(Tools& tools, v1::LeaseRecord record) {
  if (record.lease().kind() != kLbServerLease || !record.lease().ends_in_silence()) co_return false;
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, record.backend(), record.server());
  co_return state.ok() && state->is_checked;
}

// Records of leases of which the CIB knows nothing (any more): over, undone on another node, or never come into force.
std::vector<std::string> DropRecords(const CibDocument& cib, LeaseStore& leases, absl::Time before,
                                     absl::Time over_since, absl::Time now) {
  std::vector<std::string> gone;
  for (const auto& [id, record] : leases.leases()) {
    const v1::LeaseFact& lease = record.lease();
    const absl::Time armed_at = FromProto(lease.armed_at());
    // Whoever has just written the record is about to write the CIB.
    const bool settled = FromProto(lease.ends_at()) <= before || armed_at >= over_since || armed_at + kActTime <= now;
    if (IsCibLease(lease) && settled && !cib.FindOurs(id).has_value()) gone.push_back(id);
  }
  std::vector<std::string> dropped;
  for (const std::string& id : gone) {
    if (leases.Remove(id).ok()) dropped.push_back(absl::StrCat("record of lease ", id, ", which is not in the CIB"));
  }
  return dropped;
}

}  // namespace

Task<SweepReport> SweepHost(Tools& tools, LeaseStore& leases, HostPaths paths, absl::Duration grace, bool in_silence,
                            std::optional<std::string> driver) {
  SweepReport report;
  const std::map<std::string, v1::LeaseRecord> records = leases.leases();
  for (const auto& [id, record] : records) {
    const bool over = FromProto(record.lease().ends_at()) + grace <= tools.clock().WallNow();
    if (IsCibLease(record.lease()) || (driver.has_value() && *driver != DriverOf(record.backend()))) continue;
    if (!over && record.boot_id() == leases.boot_id()) {
      if (!in_silence) continue;
      const bool ends_now = co_await MayEndInSilence(tools, record);
      if (!ends_now) continue;
    }
    const v1::ActionResult result = co_await UndoHostLease(tools, leases, paths, record);
    if (result.outcome() == v1::ActionResult::OUTCOME_DONE) {
      report.undone.push_back(absl::StrCat(DescribeHostLease(record.lease()), " of lease ", id));
    } else if (result.outcome() == v1::ActionResult::OUTCOME_REFUSED) {
      report.undone.push_back(result.message());
    } else {
      report.status = absl::UnavailableError(absl::StrCat("lease ", id, " cannot be undone now: ", result.message()));
    }
  }
  co_return report;
}

Task<SweepReport> SweepCib(Cib& cib, LeaseStore& leases, absl::Duration grace, absl::Time over_since,
                           bool in_silence, std::string node) {
  SweepReport report;
  absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (cib.IsNoClusterNode(document.status()) && !leases.HasCibLease()) co_return report;
  report.status = document.status();
  if (!document.ok()) co_return report;
  const absl::Time before = cib.tools().clock().WallNow() - grace;
  std::vector<v1::CibEntryFact> ended = Ended(*document, leases, before, in_silence);
  if (!ended.empty() || leases.HasCibLease()) {
    const absl::StatusOr<std::string> dc = co_await cib.QuorateDc();
    report.status = dc.status();
    if (!dc.ok()) co_return report;
    if (!node.empty() && *dc != node) KeepOwn(leases, in_silence, &ended);
  }
  for (const v1::CibEntryFact& entry : ended) {
    const std::string xpath = XpathOf(entry);
    if (!xpath.empty()) co_await cib.Delete(xpath);
  }
  if (!ended.empty()) {
    document = co_await cib.Read();
    report.status = document.status();
    if (!document.ok()) co_return report;
  }
  for (const v1::CibEntryFact& entry : ended) {
    const std::optional<v1::CibEntryFact> left = document->FindOurs(entry.id());
    if (!left.has_value()) {
      report.undone.push_back(Describe(entry));
      if (const absl::Status removed = leases.Remove(entry.id()); !removed.ok()) report.status = removed;
    } else if (left->has_ends_at() && FromProto(left->ends_at()) <= FromProto(entry.ends_at())) {
      report.status = absl::UnavailableError(absl::StrCat("still in the CIB: ", Describe(*left)));
    }
  }
  for (std::string& line : DropRecords(*document, leases, before, over_since, cib.tools().clock().WallNow()))
    report.undone.push_back(std::move(line));
  co_return report;
}

Task<v1::ActionResult> UndoHostLease(Tools& tools, LeaseStore& leases, HostPaths paths, v1::LeaseRecord record) {
  if (FaultOf(record.lease()).has_value()) co_return co_await UndoFaultLease(tools, leases, std::move(paths), record);
  if (record.lease().kind() == kLbWeightLease) co_return co_await UndoWeightLease(tools, leases, record);
  // Whether its node has come back is known to nobody here. While others serve, clients can wait for HAProxy's check.
  const absl::StatusOr<LbServerState> state = co_await ReadServerState(tools, record.backend(), record.server());
  co_return co_await UndoServerLease(tools, leases, record, state.ok() && state->others_serve);
}

std::string DescribeHostLease(const v1::LeaseFact& lease) {
  const std::optional<HostFault> fault = FaultOf(lease);
  if (fault == HostFault::kUnitFreeze) return absl::StrCat("frozen unit ", lease.target());
  if (fault == HostFault::kPortBlackhole) return absl::StrCat("blackhole of ", lease.target());
  if (fault == HostFault::kPeerPartition) return absl::StrCat("partition from ", lease.target());
  if (fault.has_value()) return absl::StrCat(KindOf(*fault), " of ", lease.target());
  return absl::StrCat("server ", lease.target());
}

}  // namespace jettyfleet
