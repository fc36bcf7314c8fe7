// Leases that a change may have in force, and whether they are undone: a pure reading of its actions and the view. A
// lease is one thing of ours that ends by itself: a rule or standby set in the CIB, a server held out of rotation, or a
// fault in force on a node.
#ifndef JETTYFLEET_COORDINATOR_HOLD_LEASES_H_
#define JETTYFLEET_COORDINATOR_HOLD_LEASES_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/reach.h"
#include "coordinator/hold/step_result.h"

namespace jettyfleet {

// "jettyfleet-OPERATION-NODE", in the characters that a lease id may have; other characters become dashes and a hash of
// the name follows, so that two nodes never share one.
std::string CibLeaseId(const std::string& operation_id, const std::string& node);
// "jettyfleet-OPERATION-NODE-ip": the `index`th rule that keeps a virtual IP off the node.
std::string AddressLeaseId(const std::string& operation_id, const std::string& node, int index);
// An entry in the CIB stores its owner only as a part of its id, so OperationOf and IsAddressBanOf have to parse that
// id.

// Returns true if the entry keeps a virtual IP off a node for that operation, whose id may be empty.
bool IsAddressBanOf(const v1::CibEntryFact& entry, const std::string& operation_id);
// The operation that an entry of ours in the CIB belongs to, by its content (the lock) or its id; empty: it cannot be
// told.
std::string OperationOf(const v1::CibEntryFact& entry);
// The node's `index`th server behind load balancers, in lease and action ids: "lb", "lb2". Short, since ids are
// bounded.
std::string LbName(int index);
// "jettyfleet-OPERATION-NODE-fault".
std::string FaultLeaseId(const std::string& operation_id, const std::string& node);
// "jettyfleet-OPERATION-NODE-lb".
std::string LbLeaseId(const std::string& operation_id, const std::string& node, int index);

// Returns the id for a new lease on a server of a node in quarantine. An operation that takes the node over uses it
// too, so that it never competes with the quarantine for the server.
std::string QuarantineLeaseId(const std::string& operation_id, const ClusterView& view, const ServerRef& server);

enum class LeaseKind {
  // A rule or a standby set in the CIB keeps the instance off the node.
  kEviction,
  // A rule in the CIB keeps a virtual IP off the node.
  kAddressBan,
  // A load balancer holds the node's server out of rotation.
  kLbServer,
  // A fault is in force on the node.
  kFault,
};

struct Lease {
  std::string id;
  std::string node;
  LeaseKind kind = LeaseKind::kLbServer;
  // Whose agent holds it, where it is not in the CIB.
  std::string host;
  // Load balancer leases only.
  std::string backend;
  std::string server;

  std::vector<const IssuedAction*> acts;   // what armed it, oldest first
  std::vector<const IssuedAction*> undos;  // what was to take it back, in the visit that armed it last

  absl::Time begun_at = absl::InfinitePast();  // armed first in that visit
  // Every act was refused before it changed anything.
  bool never_in_force = true;
  // No act can still be about to run.
  bool acts_over = true;
  absl::Time acts_over_at = absl::InfinitePast();
  // Between these the lease ends by itself: computed from when it may have been armed.
  absl::Time earliest_end = absl::InfinitePast();
  absl::Time latest_end = absl::InfinitePast();

  bool in_cib() const { return kind == LeaseKind::kEviction || kind == LeaseKind::kAddressBan; }
  bool on_node() const { return kind == LeaseKind::kFault; }
  bool at_balancer() const { return kind == LeaseKind::kLbServer; }
  const IssuedAction* LastUndo() const { return undos.empty() ? nullptr : undos.back(); }
};

// All leases that were ever asked for, in the order of their first act; borrowed pointers into `book`.
std::vector<Lease> LeasesOf(const ActBook& book);

enum class LeaseState {
  kSettled,    // seen undone, never in force, or over by itself
  kWaiting,    // nothing can be done now: an answer, quorum or the agent is awaited
  kNeedsLook,  // a fresh observation has to come first
  kNeedsUndo,
};

LeaseState JudgeLease(const Lease& lease, const ActBook& book, const ClusterView& view, absl::Time now);

// Does what the lease's state asks for: an observation, an undo, a wake-up. Done when it is settled. `until_checked`: a
// server gets clients again only once the load balancer has seen for itself that it serves.
StepResult PursueUndo(const Lease& lease, bool until_checked, Reach* reach);

// The same for all leases in the CIB but those of virtual IPs; with `node` not empty, for that node's.
StepResult PursueCibUndo(const std::string& node, Reach* reach);
// The same for those of virtual IPs, which come back when the node serves again.
StepResult PursueAddressUndo(const std::string& node, Reach* reach);

// The same for faults in force on nodes. It waits for nobody's quorum.
StepResult PursueFaultUndo(const std::string& node, Reach* reach);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_LEASES_H_
