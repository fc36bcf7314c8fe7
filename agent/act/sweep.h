// The end of leases that this host itself ends, and of what has ended by itself but is still lying about.
#ifndef JETTYFLEET_AGENT_ACT_SWEEP_H_
#define JETTYFLEET_AGENT_ACT_SWEEP_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "agent/act/cib/cib.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "proto/action.pb.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {

// As UndoServerLease, UndoWeightLease or UndoFaultLease say. Not for a lease in the CIB.
Task<v1::ActionResult> UndoHostLease(Tools& tools, LeaseStore& leases, HostPaths paths, v1::LeaseRecord record);

// What the lease is about, for people: "server BACKEND/SERVER", "frozen unit jetty9".
std::string DescribeHostLease(const v1::LeaseFact& lease);

// Removes what has ended by itself but is still lying about, and undoes what a reboot left without its timer.

struct SweepReport {
  // Not OK: something is left for a later sweep; the message says what and why.
  absl::Status status;
  std::vector<std::string> undone;  // one line each
};

// HAProxy servers and faults whose lease ended `grace` ago, or was armed before this boot: its timer did not survive.
// `in_silence`: also leases that end when no coordinator is heard. Writes nothing. With `driver`, it looks only at the
// leases of that driver, or with an empty name at those of none.
Task<SweepReport> SweepHost(Tools& tools, LeaseStore& leases, HostPaths paths, absl::Duration grace,
                            bool in_silence = false, std::optional<std::string> driver = std::nullopt);

// Elements of ours in the CIB that ended `grace` ago, whichever agent recorded them, and the records of leases that are
// not in the CIB (any more). A rule in the CIB outlives a reboot, so it is left until its end. With quorum only; OK
// where this host is no cluster node and has no such record. Leases armed from `over_since` on are of acts that have
// ended; of others an act may still be under way for a minute. `in_silence`: as SweepHost has it, of those recorded here.
// With `node`, this host's name, only the DC removes what was not recorded here in this boot: Pacemaker ends rules by the
// DC's clock, and a node that boots with a wrong one would take everything for expired.
Task<SweepReport> SweepCib(Cib& cib, LeaseStore& leases, absl::Duration grace,
                           absl::Time over_since = absl::InfiniteFuture(), bool in_silence = false,
                           std::string node = "");

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_SWEEP_H_
