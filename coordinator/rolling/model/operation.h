// Defines the state of an operation, which procedure/apply.h builds from its journal records. Nothing here reads a
// clock or does I/O.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/rolling/model/policy.h"
#include "proto/journal.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Holds what was observed of one resource while it left a node and returned.
struct Milestones {
  std::map<v1::NodeStep, absl::Time> reached;
  // This names the spare node on which the instance stays. It is empty if the instance has not moved.
  std::string instance_went_to;

  // Returns when the milestone was reached, or InfinitePast if it was not.
  absl::Time Reached(v1::NodeStep milestone) const;
  bool HasReached(v1::NodeStep milestone) const { return reached.contains(milestone); }
};

// Describes one node's pass through a procedure. The milestones in the base class are those of the resource that the
// operation is about.
struct NodeRun : Milestones {
  std::string node;
  // This names the first node of the group that is taken out together with this one. It is empty for that node itself.
  std::string along_with;
  v1::NodeStep step = v1::NODE_STEP_WAITING;
  // This was the node's health when its turn came. It is unspecified if nothing was known to be wrong.
  v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED;
  // This has the time at which the node first entered each state.
  std::map<v1::NodeStep, absl::Time> entered;
  // This maps each other resource that has to leave the node to its milestones.
  std::map<std::string, Milestones> others;
  // The audit compares the cluster with this state, which was recorded before the node was touched.
  std::optional<v1::AuditBaseline> audit_baseline;
  std::optional<v1::PredictedTransition> predicted;
  std::optional<v1::AuditEnded> audit;
  // This counts the connections that were still open when the drain stopped waiting for them.
  uint32_t open_connections = 0;
  bool ended = false;
  absl::Time ended_at = absl::InfiniteFuture();
  // The report is empty until the run has ended.
  v1::NodeReport report;

  bool was_broken() const { return health != v1::NODE_HEALTH_UNSPECIFIED; }
  // Returns the name of the group's first node, which identifies the nodes that are taken out together.
  const std::string& Group() const { return along_with.empty() ? node : along_with; }
  // Returns when the node first entered the state, or InfinitePast if it has not.
  absl::Time Entered(v1::NodeStep state) const;
  // Returns the milestones of another resource, which are empty if nothing was observed of it.
  const Milestones& Other(const std::string& resource) const;
};

// NodeVisit is an older name for NodeRun. New code uses NodeRun.
using NodeVisit = NodeRun;

// Summarizes the operation's attempts to put the release in place on one node.
struct ReleaseSwitch {
  bool was_requested = false;
  // The node's agent has not answered the latest attempt yet, so the instance must not be started.
  bool is_pending = false;
  // This is false only if the node's files are certain to be unchanged.
  bool may_have_run = false;
  // An attempt has failed or got no answer, and may have stopped half-way.
  bool has_unknown_outcome = false;
  // The agent has put all parts in place and verified them.
  bool is_in_place = false;
};

struct Operation : ActBook {
  v1::DrillSpec spec;
  // This is a copy of the policy in the operation's row of the table of procedures.
  Policy policy;

  // The step `plan_nodes` sets this flag, and fills in `nodes`, `instance_nodes`, `absent_nodes` and `others`.
  bool planned = false;
  // The nodes are planned again if one returns during the preparation.
  int plans = 0;
  // The operation has to work on these nodes.
  std::vector<std::string> nodes;
  // These nodes ran an instance when the operation was planned.
  std::vector<std::string> instance_nodes;
  // These nodes ran no instance when the operation was planned, and the operation goes on without them.
  std::vector<std::string> absent_nodes;
  // This maps each other application that has to leave the nodes to the nodes on which it ran when the operation was
  // planned.
  std::map<std::string, std::set<std::string>> others;

  // This has one entry for each node that the operation has begun to work on, in that order.
  std::vector<NodeRun> visits;
  // This has an entry for each node on which a switch of the release was requested.
  std::map<std::string, ReleaseSwitch> switches;
  // This counts for each node how often trouble elsewhere has ended its turn.
  std::map<std::string, int> postponements;
  // The stop always has a consequence.
  std::optional<v1::StopRequested> stop;
  std::optional<v1::AlertBaselineTaken> alert_baseline;
  std::optional<v1::AlertsUnwatched> alerts_unwatched;
  std::vector<v1::UnitFailure> unit_failures;
  // The final audit, which follows the last node, began at this time. `audit` has its findings.
  absl::Time audit_began_at = absl::InfinitePast();
  std::optional<v1::AuditEnded> audit;

  // This says who has paused the operation. It is empty unless a pause is in force.
  std::string paused_by;
  // The latest pause began at `paused_at`, when `visits` had `visits_when_paused` entries, and ended at `continued_at`.
  absl::Time paused_at = absl::InfinitePast();
  std::size_t visits_when_paused = 0;
  absl::Time continued_at = absl::InfinitePast();
  // This maps the start of each pause that is over to its end.
  std::map<absl::Time, absl::Time> past_pauses;

  // `resumes` counts the coordinator's restarts during the operation, and `cut_offs` how often it lost all its agents.
  int resumes = 0;
  int cut_offs = 0;
  std::optional<v1::OperationEnded> end;
  absl::Time ended_at = absl::InfinitePast();

  // Returns the runs that have not ended, in the order in which they began. The pointers refer to `visits`.
  std::vector<const NodeRun*> UnderWay() const;
  std::set<std::string> NodesUnderWay() const;
  // Returns the first run that has not ended, or null between two nodes.
  const NodeRun* Current() const;
  // Returns true if `host` has not answered an action for another node of the group yet. Agents carry out one action at
  // a time, and refuse one that has waited too long.
  bool IsBusyForOthers(const std::string& host, const std::string& node) const;
  // Returns true if an action that changes a node has been sent. Locking, inspecting and staging do not count.
  bool Touched() const;
  bool Touched(const std::string& node) const;
  bool HasSent(v1::ActionIssued::Role role, const std::string& node) const;
  // Returns the start of a state's time limit. The limit starts again when the coordinator resumes the operation.
  absl::Time Since(const NodeRun& run, v1::NodeStep state) const { return std::max(run.Entered(state), resumed_at); }
  // Returns true as long as no node has passed its safety checks or has been skipped.
  bool IsBeforeFirstBaseline() const;
  const ReleaseSwitch& ReleaseSwitchOf(const std::string& node) const;
  bool IsAbsent(const std::string& node) const;
  // Returns true once the run of every planned node has ended.
  bool AllVisited() const;
};

// Returns "OPERATION/NODE/WHAT", the prefix that the ids of all attempts at one action on a node share.
std::string PurposeOn(const Operation& operation, const std::string& node, absl::string_view what);

// Returns the prefix of the ids of the action that evicts the node or injects its fault.
std::string ActPurpose(const Operation& operation, const NodeRun& run);

// Returns the attempts at that action, oldest first. Those that an agent refused during a Pacemaker transition are left
// out, because they had no effect and are sent again.
std::vector<const IssuedAction*> ActAttempts(const Operation& operation, const NodeRun& run);

// Returns true if `id` can be part of a lease's id: at most 40 lower-case letters, digits and dashes.
bool IsOperationId(const std::string& id);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_H_
