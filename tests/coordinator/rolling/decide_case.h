// What the tests of single decisions share: a table's row, operations at a given step, a decision as text.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_DECIDE_CASE_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_DECIDE_CASE_H_

#include <gtest/gtest.h>

#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/reach.h"
#include "coordinator/rolling/model/operation_input.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {

inline constexpr absl::Duration kNow = absl::Seconds(20);
inline constexpr char kLock[] = "d-1/lock/acquire/7.1";
inline constexpr char kAct[] = "d-1/node-01/act/7.1";
inline constexpr char kDrain[] = "d-1/node-01/drain-lb/7.1";
inline constexpr char kMaint[] = "d-1/node-01/maint-lb/7.1";

// All that a decision follows from besides the operation itself.
struct Situation : ClusterView, OperationInput {};

struct DecideCase {
  const char* name;
  std::vector<v1::JournalRecord> records;
  std::function<void(Situation*)> bend;  // what differs from a healthy view that was observed at `now`
  absl::Duration now;                      // after noon
  std::string decides;
};

inline void PrintTo(const DecideCase& decide, std::ostream* out) { *out << decide.name; }

// Decides, and expects what the case says; also what holds for every decision.
void ExpectDecision(const DecideCase& decide);

// Each instantiation of this suite is a table of cases for ExpectDecision.
class Decides : public testing::TestWithParam<DecideCase> {};

inline std::string CaseName(const testing::TestParamInfo<DecideCase>& info) { return info.param.name; }

using Records = std::vector<v1::JournalRecord>;

// Returns `records`, followed by `more`.
Records With(Records records, const Records& more);

// What a decision amounts to, as text: records, then traffic.
std::string Show(const Decision& decision);

v1::JournalRecord LockIssued();
// A coordinator took the operation up again that long after noon.
v1::JournalRecord Resumed(absl::Duration at);
// An operation that has its lock and visits node-01, at `step` (LEAVE at most).
std::vector<v1::JournalRecord> Visiting(v1::NodeStep step);

// What the audits of node-01 compare with: a healthy view.
v1::JournalRecord BaselineTaken();

// What crm_simulate said of evicting node-01: its instance stops.
v1::JournalRecord PredictionTaken();

// Node-01's server is in `state` and holds so many sessions.
void Put(ClusterView* view, v1::LbServerFact::AdminState state, int sessions);
// The CIB holds the rule that keeps node-01 out.
void Hold(ClusterView* view);
// Node-01 is out of rotation and its instance is gone.
void GoAway(ClusterView* view);
// The same, and the rule that keeps it out is there.
void Leave(ClusterView* view);
// node-04 is in the cluster, too, without an instance.
void AddSpare(ClusterView* view);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_DECIDE_CASE_H_
