// A coordinator that is away, or hears no agent, from seconds to an hour, at any step of an operation. Nothing else
// goes wrong, so each operation goes on and passes, and whatever is waited for gets its whole time from the return on.
// --every-record tries each absence after every record, which takes minutes.
#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

using Rollout = SimSetup::Rollout;

struct Case {
  const char* name;
  SimSetup setup;
  // What others do meanwhile.
  void (*also)(SimWorld* world) = nullptr;
  absl::Duration longest = absl::InfiniteDuration();
  v1::OperationState or_else = v1::OPERATION_STATE_PASSED;
  int first = 0;  // so that each absence comes elsewhere than in the case before
};

constexpr v1::OperationState kPassed = v1::OPERATION_STATE_PASSED;

bool every_record = false;

class Absence : public testing::TestWithParam<Case> {};

enum class Away { kDead, kCutOff };

bool WasAway(const History& history) {
  return std::any_of(history.events().begin(), history.events().end(), [](const HistoryEvent& event) {
    return event.kind == HistoryEvent::kCrashed || absl::StrContains(event.text, "cut off from all agents");
  });
}

// What CheckHistory lets pass, since it may be right where something else goes wrong.
std::vector<std::string> CheckTimes(const SimSetup& setup, SimWorld* world) {
  // The simulated operations'.
  constexpr absl::Duration kDrain = absl::Milliseconds(4900);  // less what the telling takes
  constexpr absl::Duration kBake = absl::Seconds(3);
  const bool bakes = setup.scenario == v1::SCENARIO_ROLLOUT && setup.sick.empty() && setup.rollout != Rollout::kCatchUp;
  std::vector<std::string> violations;
  if (world->balancer().shortest_drain() < kDrain) {
    violations.push_back(absl::StrCat("drained for ", absl::FormatDuration(world->balancer().shortest_drain())));
  }
  std::size_t serving = 0;
  bool visited = false;
  absl::Time watched_since;  // who was visited last
  for (const HistoryEvent& event : world->history().events()) {
    if (event.kind == HistoryEvent::kRestarted) watched_since = event.at;
    if (event.kind == HistoryEvent::kWhole && event.text.empty()) serving = event.nodes.size();
    if (event.kind != HistoryEvent::kDurable) continue;
    const v1::StepEntered& entered = event.record.step_entered();
    if (entered.health() == v1::NODE_HEALTH_UNCLEAR) {
      violations.push_back(absl::StrCat("it was unclear whether ", entered.node(), " serves"));
    }
    const bool ended = event.record.has_operation_ended();
    // A rollback only watches its last node.
    const bool is_next_node = entered.step() == v1::NODE_STEP_GATE && setup.rollout != Rollout::kBack;
    const bool goes_on = is_next_node || (ended && world->outcome() == kPassed);
    if (bakes && visited && goes_on && event.at - watched_since < kBake) {
      violations.push_back(absl::StrCat("watched for ", absl::FormatDuration(event.at - watched_since)));
    }
    if (ended && setup.rollout != Rollout::kCatchUp && serving < world->cluster().nodes().size()) {
      violations.push_back(absl::StrCat("ended while ", serving, " nodes served"));
    }
    for (const std::string& remark : event.record.operation_ended().remarks()) {
      if (absl::StrContains(remark, "are still allowed to run")) violations.push_back(remark);
    }
    if (ended) break;
    if (!event.record.has_node_ended()) continue;
    visited = true;
    watched_since = event.at;
    const v1::NodeReport& report = event.record.node_ended().report();
    if (event.at < world->cluster().node(report.node()).next_at) {
      violations.push_back(absl::StrCat("the next node could leave before ", report.node(), " said so"));
    }
    if (world->outcome() == kPassed && report.step() != v1::NODE_STEP_DONE) {
      violations.push_back(absl::StrCat(report.node(), " was left out"));
    }
  }
  return violations;
}

// The appends after which HAProxy is to be told that a node is back, and has not been.
std::set<int> BeginningsOfReturns(const Case& one) {
  SimWorld world(one.setup);
  world.Run();
  std::set<int> appends;
  for (const HistoryEvent& event : world.history().events()) {
    const v1::SetLbServer& told = event.record.action_issued().action().set_lb_server();
    if (told.state() == v1::LbServerFact::ADMIN_STATE_READY) appends.insert(event.append);
  }
  return appends;
}

// The appends after which the operation waits for something new. What one node's step waits for, the next one's does.
std::set<int> BeginningsOfWaits(const Case& one) {
  SimWorld world(one.setup);
  if (one.also != nullptr) one.also(&world);
  world.Run();
  std::set<int> appends;
  std::set<v1::NodeStep> steps;
  for (const HistoryEvent& event : world.history().events()) {
    const v1::JournalRecord& record = event.record;
    const bool is_new_step = record.has_step_entered() && steps.insert(record.step_entered().step()).second;
    const bool is_refused = record.action_ended().result().outcome() == v1::ActionResult::OUTCOME_REFUSED;
    // Where the lock is renewed, something takes long, and may end unseen.
    const bool is_renewed = absl::StrContains(record.action_ended().result().action_id(), "/lock/renew");
    const bool begins = record.has_operation_began() || record.has_nodes_planned() || record.has_node_ended() ||
                        record.has_stop_requested();
    if (steps.empty() || is_new_step || is_refused || is_renewed || begins) appends.insert(event.append);
  }
  return appends;
}

void EndsNoOperation(const Case& one, Away how) {
  // The second is longer than a step or a gate may take, and shorter than what holds a node out.
  constexpr absl::Duration kAways[] = {absl::Seconds(3),   absl::Seconds(50), absl::Seconds(100),
                                       absl::Seconds(130), absl::Minutes(10), absl::Hours(1)};
  const int every = how == Away::kDead ? 24 : 72;
  const SimSetup& setup = one.setup;
  const std::set<int> waits = BeginningsOfWaits(one);
  const std::set<int> returns = BeginningsOfReturns(one);
  const bool everywhere = every_record || (how == Away::kDead && one.longest != absl::InfiniteDuration());
  int runs = 0;
  // An operation that never saw the cluster is refused.
  for (int append = how == Away::kDead ? 1 : 2;; ++append) {
    for (std::size_t i = 0; i < std::size(kAways); ++i) {
      const bool is_usual = (append + one.first) % every == static_cast<int>(4 * i) ||
                            (i == 1 && waits.count(append) > 0) || (i == 3 && returns.count(append) > 0);
      if (kAways[i] > one.longest || (!is_usual && !everywhere)) continue;
      SimWorld world(setup);
      if (one.also != nullptr) one.also(&world);
      if (how == Away::kDead) {
        world.KillAtAppend(append, /*before=*/false, kAways[i]);
      } else {
        world.CutOffAfterAppend(append, kAways[i]);
      }
      world.Run();
      if (!WasAway(world.history())) {
        EXPECT_GE(runs, 10);
        return;
      }
      ++runs;
      std::vector<std::string> violations = CheckHistory(world.history(), /*must_end=*/true);
      for (const std::string& violation : CheckTimes(setup, &world)) violations.push_back(violation);
      const bool as_it_should = world.outcome() == kPassed || world.outcome() == one.or_else;
      ASSERT_TRUE(as_it_should && violations.empty())
          << "away for " << kAways[i] << " after append " << append << ": " << absl::StrJoin(violations, "; ") << "\n"
          << Transcript(world.history(), SimWorld::Start());
    }
  }
}

TEST_P(Absence, EndsNoOperation) { EndsNoOperation(GetParam(), Away::kDead); }

TEST_P(Absence, OfAllAgentsEndsNoOperation) { EndsNoOperation(GetParam(), Away::kCutOff); }

// Of an operation that has ended: it is being removed.
void LeaveLock(SimWorld* world) {
  v1::CibEntryFact lock;
  lock.set_kind(v1::CibEntryFact::KIND_LOCK);
  lock.set_id("jettyfleet-lock");
  lock.set_holder(kSimCoordinator);
  lock.set_operation_id("d0");
  *lock.mutable_ends_at() = ToProto(SimWorld::Start() + absl::Hours(3));
  world->cluster().PutEntry("node-01", lock);
  world->events().After(absl::Seconds(10), [world] { world->cluster().RemoveEntry("node-01", "jettyfleet-lock"); });
}

void Continue(SimWorld* world) {
  world->coordinator().Pause(false);
  if (world->coordinator().dead()) world->events().After(absl::Seconds(2), [world] { Continue(world); });
}

void PauseForMinutes(SimWorld* world) {
  world->events().After(absl::Seconds(10), [world] { world->coordinator().Pause(true); });
  world->events().After(absl::Minutes(3), [world] { Continue(world); });
}

void AbortWhileOneIsOut(SimWorld* world) {
  world->events().After(absl::Seconds(13), [world] { world->coordinator().Abort("operator test: enough"); });
}

// A cluster of four would have only one vote to spare, and go one node at a time.
SimSetup TwoAtOnce() { return {.nodes = 5, .clone_max = 5, .scenario = v1::SCENARIO_ROLLOUT, .max_unavailable = 2}; }

std::vector<Case> Cases() {
  constexpr v1::Scenario kRollout = v1::SCENARIO_ROLLOUT;
  const std::vector<std::string> kTwo = {"node-01", "node-02"};
  const absl::Duration lease = absl::Minutes(1);  // what a fault's lease has ended, no drill can show
  std::vector<Case> cases = {
      {"Evict", {.targets = kTwo}},
      {"EvictOfWhatHasToBeFilled", {.longest_fill = absl::Seconds(60), .targets = kTwo}},
      {"Standby", {.scenario = v1::SCENARIO_STANDBY, .targets = kTwo}},
      {"Release", {.scenario = kRollout}},
      {"ReleaseOnTwoAtOnce", TwoAtOnce()},
      {"StandbyOfTwoApplications", {.scenario = v1::SCENARIO_STANDBY, .others = {3}, .targets = kTwo}},
      {"Restart", {.scenario = kRollout, .rollout = Rollout::kRestart}},
      {"ReleaseWhereNobodyServes", {.scenario = kRollout, .sick = {"node-01", "node-02", "node-03"}}},
      {"ReleaseWhereOneIsSick", {.scenario = kRollout, .sick = {"node-01"}}},
      {"StandbyWhereChecksAreRare",
       {.scenario = v1::SCENARIO_STANDBY, .targets = {"node-01"}, .check_interval = absl::Seconds(100)}},
      {"SlowStop", {.scenario = v1::SCENARIO_SLOW_STOP, .targets = kTwo}},
      {"Rollback", {.scenario = kRollout, .rollout = Rollout::kBack, .targets = kTwo}},
      {"CatchUp", {.scenario = kRollout, .rollout = Rollout::kCatchUp, .targets = {"node-03"}}},
      {"Task", {.scenario = kRollout, .rollout = Rollout::kTask, .trouble = {.task_fails = 0}}},
      {.name = "StoreOutage", .setup = {.scenario = v1::SCENARIO_STORE_OUTAGE, .targets = kTwo}, .longest = lease},
      {.name = "EvictWhereALockWasLeft", .setup = {.targets = kTwo}, .also = LeaveLock},
      {.name = "EvictWithAPause", .setup = {.targets = kTwo}, .also = PauseForMinutes},
      {.name = "EvictAborted",
       .setup = {.targets = kTwo},
       .also = AbortWhileOneIsOut,
       .or_else = v1::OPERATION_STATE_ABORTED},
      {"ReleaseWhereOneIsSickAndAnAgentIsLate", {.scenario = kRollout, .sick = {"node-01"}, .late_agent = "node-03"}},
  };
  for (Case& one : cases) one.first = static_cast<int>(&one - cases.data()) * 5;
  return cases;
}

// Returns for how long clients got a bad archive after `since`.
absl::Duration ExposedAfter(const History& history, absl::Time since) {
  absl::Duration exposed;
  absl::Time from = absl::InfiniteFuture();
  for (const HistoryEvent& event : history.events()) {
    if (event.kind != HistoryEvent::kExposed) continue;
    exposed += std::max(absl::ZeroDuration(), event.at - std::max(from, since));
    from = event.nodes.empty() ? absl::InfiniteFuture() : event.at;
  }
  return from == absl::InfiniteFuture() ? exposed : absl::InfiniteDuration();
}

absl::Time ReturnedAt(const History& history) {
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kRestarted) return event.at;
  }
  return absl::InfiniteFuture();
}

// The lease lasts two minutes. Only its expiry lets clients in, and the coordinator ends that when it is back.
TEST(UnverifiedRelease, GetsNoClientsThroughAnAbsenceOfTheCoordinator) {
  const SimSetup setup = {.scenario = v1::SCENARIO_ROLLOUT, .archive_is_bad = true, .check_is_weak = true};
  SimWorld undisturbed(setup);
  undisturbed.Run();
  int stop = 0;
  for (const HistoryEvent& event : undisturbed.history().events()) {
    if (stop == 0 && event.record.has_stop_requested()) stop = event.append;
  }
  ASSERT_GT(stop, 20);
  for (int append = 1; append < stop; ++append) {
    for (const int seconds : {30, 100, 600}) {
      SimWorld world(setup);
      world.KillAtAppend(append, /*before=*/false, absl::Seconds(seconds));
      world.Run();
      const bool lease_expires = seconds > 120;
      const absl::Time since = lease_expires ? ReturnedAt(world.history()) + absl::Seconds(3) : SimWorld::Start();
      const std::vector<std::string> violations = CheckHistory(world.history(), /*must_end=*/true);
      ASSERT_TRUE(ExposedAfter(world.history(), since) == absl::ZeroDuration() && violations.empty())
          << "away for " << seconds << " s after append " << append << ": " << absl::StrJoin(violations, "; ") << "\n"
          << Transcript(world.history(), SimWorld::Start());
    }
  }
}

// Depending on the moment, none, one or both nodes of the group have the new release when their leases expire.
TEST(UnansweredSwitch, EndsNoRolloutOfTwoNodesAtOnce) {
  const SimSetup setup = TwoAtOnce();
  SimWorld undisturbed(setup);
  undisturbed.Run();
  std::set<int> appends;
  std::size_t most_down = 0;
  for (const HistoryEvent& event : undisturbed.history().events()) {
    if (event.kind == HistoryEvent::kDown) most_down = std::max(most_down, event.nodes.size());
    const bool is_answer = absl::StrContains(event.record.action_ended().result().action_id(), "/switch/");
    if (is_answer || event.record.action_issued().action().has_switch_archive()) appends.insert(event.append);
  }
  ASSERT_EQ(most_down, 2u);
  ASSERT_GE(appends.size(), 5u);
  for (const int append : appends) {
    for (const bool before : {true, false}) {
      SimWorld world(setup);
      world.KillAtAppend(append, before, absl::Minutes(10));
      world.Run();
      const std::vector<std::string> violations = CheckHistory(world.history(), /*must_end=*/true);
      ASSERT_TRUE(world.outcome() == kPassed && violations.empty())
          << "killed " << (before ? "before" : "after") << " append " << append << ": "
          << absl::StrJoin(violations, "; ") << "\n"
          << Transcript(world.history(), SimWorld::Start());
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Operations, Absence, testing::ValuesIn(Cases()),
                         [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  jettyfleet::every_record = argc > 1 && std::string(argv[1]) == "--every-record";
  return RUN_ALL_TESTS();
}
