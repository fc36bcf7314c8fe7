// The steps of one node's visit. Each function looks at what is recorded and observed and writes the next record,
// action, question or wake-up of the turn. Pure.
//
// Nodes that are visited together begin each step up to RESTORE as one, and each comes back at its own pace until
// CLUSTER_IDLE and AUDIT, which they end as one. So what each is compared with is seen before any is touched, Pacemaker
// stops them in one transition and starts them in one, and what is audited is seen when all are back.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_VISIT_VISIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_VISIT_VISIT_H_

#include <string>

#include "coordinator/rolling/applications.h"
#include "coordinator/rolling/operation.h"
#include "coordinator/rolling/turn.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// GATE to LEAVE: out of rotation and out of the cluster's hands. True, with nothing recorded: the step is done, and the
// visit goes on with those it is along with (EnterNextStep).
bool TakeOut(const NodeVisit& visit, Turn* turn);

// The instance can go nowhere else, and nothing is done while it is away: it starts where it was as soon as its rule
// has gone. Pacemaker looks for the end of a stop every two seconds only, so the unit's own word that it has stopped is
// enough there; the rule goes meanwhile, and the start follows at once.
bool ReturnsAtOnce(const Operation& operation, const v1::ClusterFact& fact);

// Puts the node's server into `state`, drain or maint, on a lease of the operation's length. A rollback does so under
// the leases of the rollout that it takes back, which may have left a node out of rotation for it. `until_checked`: as
// SetLbServer has it.
void HoldServer(const std::string& node, const HeldServer& server, const std::string& purpose,
                v1::LbServerFact::AdminState state, Turn* turn, bool until_checked = false);

// How the drain ended: "drained", or what its servers still had to do at the deadline.
std::string DrainedHow(const NodeVisit& visit, const Turn& turn);

// RESTORE to DONE: back in service, each milestone noted when it is seen, then audited. True as above.
bool GiveBack(const NodeVisit& visit, Turn* turn);

// For a node whose hold is over (IsHoldOver): it is given back, and once it has clients its visit is put off, so
// that it begins anew. One whose archive may have been changed goes on with its return.
void BeginAnew(const NodeVisit& visit, Turn* turn);

// Enters what follows such a step, or ends the visit.
void EnterNextStep(const NodeVisit& visit, Turn* turn);

// Records its end with its report, which names the reason where the operation is stopped.
void FinishVisit(const NodeVisit& visit, Turn* turn);

// GiveBack for an operation that is stopped: everything of ours is undone first, the node's return is waited for only
// as long as a step may take, and the visit ends with its problem named.
void Restore(const NodeVisit& visit, Turn* turn);

// The page by which an application says that the next node may leave (ReadyForNext): with some, those who are left lose
// data while a node that has returned is still being filled.

// An application that left with the node has such a page.
bool HasNextPage(const NodeVisit& visit, const Turn& turn);

// NEXT: true once each has said yes since. Stops the operation when one has not in its time, which begins anew with the
// connection of whoever asks it.
bool MayNextLeave(const NodeVisit& visit, Turn* turn);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_VISIT_VISIT_H_
