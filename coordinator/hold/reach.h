// How a change reaches its cluster: it tells agents to act or to undo, and asks them to look again. What it decides is
// collected here, each action with its id, its durable record and its deadlines.
#ifndef JETTYFLEET_COORDINATOR_HOLD_REACH_H_
#define JETTYFLEET_COORDINATOR_HOLD_REACH_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"
#include "proto/action.pb.h"
#include "proto/journal.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// What the rolling engine wants done next, as plain data.

// Its ActionIssued record stands before it in the same decision's `records`, except in a restoration (restore.h).
struct SendAction {
  std::string host;
  v1::Action action;
  bool undo = false;
};

// Read these again on that host. Needs no record; the dispatcher drops it while one at least as wide is in flight.
struct ObserveHost {
  std::string host;
  v1::Observe facts;
};

struct TrafficCommand {
  enum Kind { kStart, kWindow, kNewUsers, kReconnect, kNewVisitors, kStop };
  Kind kind = kStart;
  std::string window;  // kWindow only; empty ends the current window
};

// One line of the debug log, such as "node-01: drain waits for clients to leave". The views point to literals.
struct TraceEntry {
  // The node is empty for a step of the operation as a whole.
  std::string node;
  absl::string_view step;
  absl::string_view verb;
  std::string detail;

  bool operator==(const TraceEntry&) const = default;
};

struct Decision {
  std::vector<v1::JournalRecord> records;  // durable before any action leaves
  std::vector<SendAction> actions;
  std::vector<ObserveHost> observe;
  std::vector<TrafficCommand> traffic;
  // Decide again then at the latest, even if nothing changed.
  std::optional<absl::Time> wake_at;
  // The list says what the operation is waiting for. It may be incomplete if the decision has records, because a
  // decision ends at the first step that records something.
  std::vector<v1::Wait> waits;
  // The trace explains the decision in the debug log.
  std::vector<TraceEntry> trace;
  // Each entry describes a bug in the engine. The coordinator logs it, and tests fail on it.
  std::vector<std::string> broken_invariants;
};

// Lives for one decision and borrows everything.
class Reach {
 public:
  Reach(const ActBook& book, const ClusterView& view, absl::Time now) : book(book), view(view), now(now) {}

  const ActBook& book;
  const ClusterView& view;
  const absl::Time now;

  // Records and sends the next attempt at `purpose` (a path under the operation's id). An act gets a deadline for its
  // beginning; an undo is never too late.
  void Act(const std::string& host, const std::string& node, const std::string& purpose, const v1::Action& kind,
           absl::Duration timeout, v1::ActionIssued::Role role = v1::ActionIssued::ROLE_ORDINARY);
  void Undo(const std::string& host, const std::string& node, const std::string& purpose, const v1::Action& kind,
            absl::Duration timeout);
  void EndAction(const IssuedAction& action, const v1::ActionResult& result, bool unanswered);
  void Traffic(TrafficCommand::Kind kind, const std::string& window = "") {
    decision_.traffic.push_back({kind, window});
  }

  enum class Fact { kCluster, kCib, kUnits, kHttp, kLbServers, kNext, kArrivals, kResponses, kLogs };
  // Asks `host` for a fact that is older than `age`, and wakes up when it will be. A fact older than `since` is asked
  // for at once.
  void Ask(const HostView& host, Fact fact, absl::Duration age, absl::Time since = absl::InfinitePast());
  // The same of every node that is connected: who is DC and who is there, when it may have changed.
  void AskAllNodes(Fact fact, absl::Duration age, absl::Time since = absl::InfinitePast());
  // The same of the servers of every load balancer that is connected.
  void LookAtServers(absl::Duration age, absl::Time since = absl::InfinitePast());
  // The same of the requests that reach a node, if its agent can report them. It only watches while it is asked.
  void WatchArrivals(const std::string& node, absl::Duration age, absl::Time since = absl::InfinitePast());
  // While a node is out: what every node thinks of the cluster. The DC, which sees the others go, is asked more often.
  void WatchCluster(absl::Duration dc_age = kGatePoll);
  // Has no effect for a time that has come.
  void WakeAt(absl::Time time);

  // Something was recorded: it has to be applied before more can be decided.
  bool wrote() const { return !decision_.records.empty(); }
  Decision Take() { return std::move(decision_); }

 protected:
  v1::JournalRecord& Record(const std::string& why);

  Decision decision_;

 private:
  void Issue(const std::string& host, const std::string& node, const std::string& purpose, v1::Action action,
             absl::Duration timeout, bool undo, v1::ActionIssued::Role role);
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_REACH_H_
