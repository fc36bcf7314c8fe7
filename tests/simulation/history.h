// What happened in one simulated run, as the checker reads it. Written by the world, never by the code under test.
#ifndef JETTYFLEET_TESTS_SIMULATION_HISTORY_H_
#define JETTYFLEET_TESTS_SIMULATION_HISTORY_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

struct HistoryEvent {
  enum Kind {
    kDurable,      // record, append: became durable, with the how manyth append
    kJournalFull,  // the journal refused a record
    kSent,         // action, host, undo: left the coordinator; text: the other application whose server it sets
    kBegun,        // action, host, local, highest_epoch, locked: an agent began to carry it out, having checked it
    kDown,         // nodes: those that are down by our hand now, held out by the CIB with quorum or hit by a fault
    kInForce,      // text: lease, host, armed, local, ends, over_by: a fault of ours was put in force there
    kLifted,       // text: lease, host: it is in force no more
    kKeptFrom,  // nodes: those that an operation keeps clients from now, by their server or by what they are hit with
    kAway,      // nodes: those that are off, or no members of the cluster, now
    kWhole,     // nodes: those that are in full service now (unit, port, HTTP, in rotation)
    // With a text, either of kKeptFrom and kWhole is of the application that it names, and not of the operation's own.
    kServing,  // host, text: the archive that clients who are sent there get from now on; empty: none is
    kStopped,  // text: another application, host, spared, nodes: it is stopped there while those are held out
    // The same of the application itself, where a change stops it.
    kUnchecked,   // host: it is called back in rotation by a check of before
    kExposed,     // nodes: those that get clients now although they run a bad archive
    kUnverified,  // host: an agent that lost the coordinator released it although it has a bad archive
    kNotOurs,     // text: an act changed what belongs to another cluster
    kReplayed,    // text: how an operation rebuilt from the journal differs from the live one; empty when equal
    kCrashed,     // the coordinator died
    kRestarted,
    kOrdered,        // text: a change that is no operation; no record tells of its beginning or end
    kEnded,          // a change is over, or the operation has ended without a record: the journal takes none
    kUndone,         // text: a change has ended well, and this is not as it was to be
    kUnserved,       // during a change, every node that answers is out of rotation
    kLeft,           // text: something of ours is in force though the operation is over
    kNotAtRest,      // text: the runner reported an error
    kFault,          // text, host: the node whose HTTP fails by itself, nodes: one that joins the cluster
    kRuleWritten,    // host, over_by: a rule keeps Jetty down on that node until then
    kAddressMoved,   // host: the virtual IP runs there from now on; empty: it runs nowhere
    kAlert,          // text: this alert fires from now on; empty: none does
    kMixedRelease,   // host: Jetty starts there with parts of two releases
    kAllowed,        // text, nodes: when a rollout passes, the rule with that mark allows these releases
    kStillHeld,      // host, text, since: an undone change has left this lease where the agent is connected since then
    kSlowStart,      // over_by: an application that starts now serves by then, and the coordinator knows that
    kNodeBack,       // host: the operator has run `node back`
    kFaultyRelease,  // text: this archive passes its health check and fails the smoke test
    kSiteData,       // host: the application has written data into its tree there
    kHarmed,         // host: the operation's change has given this node the fault of SimSetup::change_harm
    kAnswering,      // nodes: those whose unit is active and answers now, whether or not they are in rotation
    kViolation,      // text: the ChangeWatch has found this violation
  };
  absl::Time at;
  Kind kind;
  v1::JournalRecord record;
  int append = 0;
  v1::Action action;
  std::string host;
  bool undo = false;
  bool locked = false;  // the operation's lock stood in that agent's CIB
  bool armed = false;   // its host has the lease on its disk
  bool spared = false;  // no clients were sent there any more
  absl::Time local;     // by the host's own clock
  absl::Time ends;      // the lease, by that clock
  absl::Time over_by;   // the same in true time
  absl::Time since;
  uint64_t highest_epoch = 0;
  std::set<std::string> nodes;
  std::string text;
};

class History {
 public:
  HistoryEvent& Add(absl::Time at, HistoryEvent::Kind kind, std::string text = "") {
    HistoryEvent& event = events_.emplace_back();
    event.at = at;
    event.kind = kind;
    event.text = std::move(text);
    return event;
  }
  const std::vector<HistoryEvent>& events() const { return events_; }

 private:
  std::vector<HistoryEvent> events_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_HISTORY_H_
