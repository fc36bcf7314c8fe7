// The audits after a node and at an operation's end: is everything as it was before, and nothing of ours left? Pure: no
// I/O, no clock; equal inputs, equal findings.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_AUDIT_AUDIT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_AUDIT_AUDIT_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "proto/audit.pb.h"

namespace jettyfleet {

// What is seen now. Borrows the view.
struct AuditObservations {
  const ClusterView& view;
  absl::Time since;                                // facts that were read before count as not seen
  std::map<std::string, v1::Leftovers> leftovers;  // by node, looked at since; a node that is not here has not told
};

// What may differ from the baseline.
struct AuditExpectation {
  std::string operation_id;
  std::string resource;                      // the described resource that the operation is about
  std::set<std::string> visited;             // since the baseline: instances there may be other processes
  std::map<std::string, std::string> moved;  // node to the spare on which its instance stays
  // The same of other applications that left nodes with it, by resource.
  std::map<std::string, std::map<std::string, std::string>> others_moved;
  // Described applications that the operation does nothing to: one that fails by itself meanwhile holds it up in nothing.
  std::set<std::string> left_alone;
  std::vector<v1::FailureFact> failures;     // by resource, operation and node
  // These leases keep clients and virtual IPs away from nodes that stay out of rotation after the operation.
  std::set<std::string> kept_leases;
  // A rollback undoes this rollout, whose bans of virtual IPs stay until the rollback has ended.
  std::string rolled_back;
  // A rollout goes on without these nodes. They may return at any time, and start the instances of other resources.
  std::vector<std::string> absent;
  // No node may have joined or left Corosync's membership, even briefly.
  bool keeps_membership = false;
  // Below either of the first two, or with so much less than before, a disk is in trouble.
  uint64_t least_free_bytes = uint64_t{64} << 20;
  uint32_t least_free_percent = 1;
  uint64_t most_shrunk_bytes = uint64_t{1} << 30;
};

// At least one finding for each audit, in a fixed order: one that passed, perhaps with a remark, or one for everything
// that failed or is not known.
std::vector<v1::AuditFinding> JudgeAudit(const v1::AuditBaseline& baseline, const AuditObservations& now,
                                         const AuditExpectation& expected);

// nullptr: everything passed. Otherwise the first that failed, or else the first that is not known.
const v1::AuditFinding* WorstFinding(const std::vector<v1::AuditFinding>& findings);

// How the single audits write down what they find.

class Findings {
 public:
  // What is found from now on is of this audit. The one before has passed if nothing else was said of it.
  void Begin(absl::string_view id);

  void Fail(const std::string& node, const std::string& text, const std::string& remedy);
  // Not observed, or not settled yet.
  void Unknown(const std::string& node, const std::string& text);
  // Passed all the same.
  void Remark(const std::string& node, const std::string& text);

  std::vector<v1::AuditFinding> Take();

 private:
  void Add(v1::AuditFinding::Verdict verdict, const std::string& node, const std::string& text,
           const std::string& remedy);

  std::string id_;
  bool said_something_ = true;
  std::vector<v1::AuditFinding> findings_;
};

// Lives for one call of JudgeAudit.
struct AuditCase {
  const v1::AuditBaseline& baseline;
  const AuditObservations& now;
  const AuditExpectation& expected;
  Findings findings;
};

// nullptr after saying that the node's agent is not connected.
const HostView* HeardNode(const std::string& node, AuditCase* audit);

// The DC with quorum, observed since; nullptr after saying so.
const HostView* SeenDc(AuditCase* audit);
// The DC's CIB, read since; nullptr after saying so.
const v1::CibFact* SeenCib(AuditCase* audit);

// Nodes that an operator holds out, or bans from, by what came since the baseline and is not ours; read from the DC.
std::set<std::string> HeldByOperator(const AuditCase& audit);

// An application that the operation leaves alone has a failed action on that node, which Pacemaker deals with.
bool HasFailedAlone(const AuditCase& audit, const v1::ResourceDescription& resource, const std::string& node);

// Each of these judges some of the audits, and adds what it finds.
//
// Nodes, partitions and the DC: node-states, one-partition, one-dc.
void AuditCluster(AuditCase* audit);

// Audits where resources run and what has failed: instances, failed-actions.
void AuditInstances(AuditCase* audit);

// Instances that nobody touched are still the same processes: processes.
void AuditProcesses(AuditCase* audit);

// The configuration: cib-identical, cib-unchanged, cib-leftovers, constraints.
void AuditCib(AuditCase* audit);

// What is left on the nodes themselves, and what the operation has cost them: packet-filter, lease-timers, leases,
// standstill, core-dumps, disk-space.
void AuditHosts(AuditCase* audit);

// Servers behind load balancers: load-balancers.
void AuditBalancers(AuditCase* audit);

// The cluster before a node is touched, as the audits need it.

// Unavailable: something of it has not been seen since, and what; nothing may be touched before it has.
absl::StatusOr<v1::AuditBaseline> TakeAuditBaseline(const AuditObservations& now);

// Nodes whose agents have to look: those that the DC sees online; empty while there is no DC. One that was off before
// the first node was touched is nothing that the audits know of.
std::vector<std::string> NodesToLookAt(const ClusterView& view);

// What Pacemaker was expected to do with an act on a node, held against what it did.

// A primitive and the node that it runs on.
using ResourcePlace = std::pair<std::string, std::string>;

// `before` and `after` hold where instances ran when the act was done and when the cluster had come to rest; `restarts`
// where another process was seen than before, though the instance ran there both times. Everything that was not
// predicted, and everything predicted that did not come, ordered by resource and node.
std::vector<v1::Surprise> CompareTransition(const v1::PredictedTransition& predicted,
                                            const std::set<ResourcePlace>& before, const std::set<ResourcePlace>& after,
                                            const std::set<ResourcePlace>& restarts);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_AUDIT_AUDIT_H_
