// What planted_bugs_test.cc leaves out: histories that no run comes to, and runs that break nothing.
#include "tests/simulation/checker.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

bool Fires(const std::string& invariant, const std::vector<std::string>& violations) {
  for (const std::string& violation : violations) {
    if (absl::StartsWith(violation, invariant + ":")) return true;
  }
  return false;
}

std::string Show(const std::vector<std::string>& violations, const SimWorld& world) {
  return absl::StrCat(absl::StrJoin(violations, "\n"), "\n", Transcript(world.history(), SimWorld::Start()));
}

v1::CibEntryFact RuleFor(const std::string& node, absl::Time end) {
  v1::CibEntryFact rule;
  rule.set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  rule.set_id("jettyfleet-planted-" + node);
  rule.set_node(node);
  *rule.mutable_ends_at() = ToProto(end);
  return rule;
}

TEST(Checker, IsSilentOnAGoodDrill) {
  SimWorld world(SimSetup{});
  world.Run();
  const std::vector<std::string> violations = CheckHistory(world.history(), true);
  EXPECT_TRUE(violations.empty()) << Show(violations, world);
  EXPECT_EQ(world.outcome(), v1::OPERATION_STATE_PASSED);
}

TEST(Checker, SeesTwoNodesHeldOut) {
  SimWorld world(SimSetup{});
  world.events().After(absl::Seconds(20), [&world] {
    const absl::Time end = world.events().WallNow() + absl::Seconds(100);
    world.cluster().PutEntry("node-01", RuleFor("node-01", end));
    world.cluster().PutEntry("node-01", RuleFor("node-03", end));
  });
  world.Run();
  EXPECT_TRUE(Fires("one-down", CheckHistory(world.history(), true)));
}

TEST(Checker, WhatTheOperationStillHoldsOutAtItsEndIsItsOwnDoing) {
  for (const bool is_brought_back : {false, true}) {
    History history;
    history.Add(SimWorld::Start(), HistoryEvent::kDown).nodes = {"node-01"};
    if (is_brought_back) history.Add(SimWorld::Start(), HistoryEvent::kDown);
    history.Add(SimWorld::Start(), HistoryEvent::kEnded);
    if (is_brought_back) history.Add(SimWorld::Start(), HistoryEvent::kDown).nodes = {"node-01"};
    HistoryEvent& stopped = history.Add(SimWorld::Start(), HistoryEvent::kStopped, "blog");
    stopped.host = "node-01";
    stopped.nodes = {"node-01"};
    EXPECT_EQ(Fires("drained-first", CheckHistory(history, false)), !is_brought_back);
  }
}

TEST(Checker, ARolloutMayHaveAsManyOutAsItSays) {
  for (const std::size_t out : {1u, 2u, 3u}) {
    History history;
    v1::JournalRecord& began = history.Add(SimWorld::Start(), HistoryEvent::kDurable).record;
    began.mutable_operation_began()->mutable_spec()->mutable_rollout()->set_max_unavailable(2);
    const std::vector<std::string> nodes = {"node-01", "node-02", "node-03"};
    for (std::size_t i = 0; i < out; ++i) {
      HistoryEvent& begun = history.Add(SimWorld::Start(), HistoryEvent::kBegun);
      begun.action.set_id(nodes[i]);
      begun.action.mutable_evict_node()->set_node(nodes[i]);
      begun.locked = true;
    }
    history.Add(SimWorld::Start(), HistoryEvent::kDown).nodes = {nodes.begin(), nodes.begin() + out};
    const std::vector<std::string> violations = CheckHistory(history, false);
    EXPECT_EQ(Fires("one-down", violations), out > 2) << out;
    EXPECT_EQ(Fires("whole-first", violations), out > 2) << out;
  }
}

TEST(Checker, SeesAnUndoWithoutItsActsRecordThoughTheJournalIsFull) {
  History history;
  history.Add(SimWorld::Start(), HistoryEvent::kJournalFull);
  HistoryEvent& sent = history.Add(SimWorld::Start(), HistoryEvent::kSent);
  sent.undo = true;
  sent.action.set_id("x");
  sent.action.mutable_remove_cib_lease()->set_lease_id("jettyfleet-nobodys");
  EXPECT_TRUE(Fires("record-first", CheckHistory(history, false)));
}

TEST(Checker, SeesANodeHeldOutWithoutTheLock) {
  SimWorld world(SimSetup{});
  // Somebody takes the lock away right before a node is held out.
  world.events().After(absl::Seconds(4), [&world] { world.cluster().RemoveEntry("node-01", "jettyfleet-lock"); });
  world.Run();
  EXPECT_FALSE(Fires("locked", CheckHistory(world.history(), true))) << "the gate sees that first";
  History history;
  HistoryEvent& begun = history.Add(SimWorld::Start(), HistoryEvent::kBegun);
  begun.action.mutable_standby_node()->set_node("node-01");
  EXPECT_TRUE(Fires("locked", CheckHistory(history, false)));
}

TEST(Checker, SeesANodeActedOnBeforeTheLastIsWhole) {
  History history;
  for (const char* node : {"node-01", "node-02"}) {
    HistoryEvent& begun = history.Add(SimWorld::Start(), HistoryEvent::kBegun);
    begun.action.set_id(node);
    begun.action.mutable_standby_node()->set_node(node);
  }
  EXPECT_TRUE(Fires("whole-first", CheckHistory(history, false)));
}

TEST(Checker, AcceptsTheNextNodeAfterTheLastWasWhole) {
  History history;
  for (const char* node : {"node-01", "node-02"}) {
    HistoryEvent& begun = history.Add(SimWorld::Start(), HistoryEvent::kBegun);
    begun.action.set_id(node);
    begun.action.mutable_standby_node()->set_node(node);
    begun.locked = true;
    history.Add(SimWorld::Start(), HistoryEvent::kWhole).nodes = {"node-01", "node-02"};
  }
  EXPECT_TRUE(CheckHistory(history, false).empty());
}

TEST(Checker, AcceptsTheNextNodeOnceANodeWithoutAServerAnswers) {
  for (const bool has_server : {false, true}) {
    for (const bool answers : {false, true}) {
      History history;
      if (!has_server) history.Add(SimWorld::Start(), HistoryEvent::kFault).nodes = {"node-01"};
      for (const char* node : {"node-01", "node-02"}) {
        HistoryEvent& begun = history.Add(SimWorld::Start(), HistoryEvent::kBegun);
        begun.action.set_id(node);
        begun.action.mutable_standby_node()->set_node(node);
        if (answers) history.Add(SimWorld::Start(), HistoryEvent::kAnswering).nodes = {"node-01"};
      }
      EXPECT_EQ(Fires("whole-first", CheckHistory(history, false)), has_server || !answers) << has_server << answers;
    }
  }
}

TEST(Checker, SeesAnActAfterTheStop) {
  History history;
  history.Add(SimWorld::Start(), HistoryEvent::kDurable).record.mutable_stop_requested();
  v1::ActionIssued* issued = history.Add(SimWorld::Start(), HistoryEvent::kDurable).record.mutable_action_issued();
  issued->mutable_action()->set_id("x");
  issued->mutable_action()->mutable_evict_node()->set_node("node-01");
  EXPECT_TRUE(Fires("no-act-after-stop", CheckHistory(history, false)));
}

TEST(Checker, LeasesEndWhenNobodyIsLeft) {
  SimSetup setup;
  setup.coordinator_comes_back = false;
  SimWorld world(setup);
  world.events().After(absl::Seconds(10), [&world] { world.KillCoordinator(absl::ZeroDuration()); });
  world.Run();
  const std::vector<std::string> violations = CheckHistory(world.history(), false);
  EXPECT_TRUE(violations.empty()) << Show(violations, world);
}

HistoryEvent& Forced(History* history, absl::Duration at) {
  HistoryEvent& event = history->Add(SimWorld::Start() + at, HistoryEvent::kInForce, "lease");
  event.host = "node-01";
  event.armed = true;
  event.local = event.at;
  event.ends = event.over_by = SimWorld::Start() + absl::Seconds(60);
  return event;
}

TEST(Checker, AllowsAFaultFiveSecondsBeyondItsLease) {
  struct Row {
    const char* what;
    int lifted;
    bool outlives;
  };
  for (const Row& row : {Row{"undone", 20, false}, Row{"by its timer", 61, false}, Row{"just so", 65, false},
                         Row{"too late", 66, true}}) {
    History history;
    Forced(&history, absl::Seconds(10));
    history.Add(SimWorld::Start() + absl::Seconds(row.lifted), HistoryEvent::kLifted, "lease").host = "node-01";
    EXPECT_EQ(Fires("outlived", CheckHistory(history, false)), row.outlives) << row.what;
  }
}

TEST(Checker, SeesAFaultThatIsNeverLifted) {
  History history;
  Forced(&history, absl::Seconds(10));
  history.Add(SimWorld::Start() + absl::Seconds(66), HistoryEvent::kFault);
  EXPECT_TRUE(Fires("outlived", CheckHistory(history, false)));
}

TEST(Checker, SeesAFaultAtItsLeasesVeryEnd) {
  History history;
  Forced(&history, absl::Seconds(60));
  EXPECT_TRUE(Fires("lease-over", CheckHistory(history, false)));
}

TEST(Checker, SeesAnEngineThatDoesNotComeToRest) {
  History history;
  history.Add(SimWorld::Start(), HistoryEvent::kNotAtRest, "decided 200 times");
  EXPECT_TRUE(Fires("at-rest", CheckHistory(history, false)));
}

TEST(Checker, SeesASuccessThatIsNone) {
  History history;
  history.Add(SimWorld::Start(), HistoryEvent::kDurable).record.mutable_nodes_planned()->add_nodes("node-01");
  history.Add(SimWorld::Start(), HistoryEvent::kDurable)
      .record.mutable_operation_ended()
      ->set_state(v1::OPERATION_STATE_PASSED);
  EXPECT_TRUE(Fires("true-success", CheckHistory(history, false)));
}

// Returns true if the checker objects to an operation that passes after 60 s, although node-01 is not back in rotation.
bool ObjectsToSuccess(bool is_rollback, const std::function<void(History*)>& add_cause) {
  History history;
  const auto record = [&history](int seconds) {
    return &history.Add(SimWorld::Start() + absl::Seconds(seconds), HistoryEvent::kDurable).record;
  };
  record(0)->mutable_operation_began()->mutable_spec()->mutable_rollout()->set_rolls_back(is_rollback ? "d0" : "");
  record(0)->mutable_nodes_planned()->add_nodes("node-01");
  v1::MilestoneReached* const left = record(10)->mutable_milestone_reached();
  left->set_node("node-01");
  left->set_step(v1::NODE_STEP_LEAVE);
  add_cause(&history);
  record(60)->mutable_operation_ended()->set_state(v1::OPERATION_STATE_PASSED);
  return Fires("true-success", CheckHistory(history, false));
}

TEST(Checker, ExcusesOnlyTheNodeThatHasJustFailedByItself) {
  const auto fails = [](const char* node, int seconds) {
    return [=](History* history) {
      history->Add(SimWorld::Start() + absl::Seconds(seconds), HistoryEvent::kFault).host = node;
    };
  };
  EXPECT_FALSE(ObjectsToSuccess(/*is_rollback=*/false, fails("node-01", 56)));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/false, fails("node-01", 55)));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/false, fails("node-02", 56)));
}

std::function<void(History*)> EventOfNode(HistoryEvent::Kind kind, const char* node) {
  return [=](History* history) { history->Add(SimWorld::Start() + absl::Seconds(20), kind).nodes = {node}; };
}

TEST(Checker, ExcusesOnlyTheNodeThatHasJoinedWithoutAServerAndAnswers) {
  const auto joins_and_first_node_answers = [](const char* joined) {
    return [=](History* history) {
      EventOfNode(HistoryEvent::kFault, joined)(history);
      EventOfNode(HistoryEvent::kAnswering, "node-01")(history);
    };
  };
  EXPECT_FALSE(ObjectsToSuccess(/*is_rollback=*/false, joins_and_first_node_answers("node-01")));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/false, joins_and_first_node_answers("node-04")));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/false, EventOfNode(HistoryEvent::kFault, "node-01")));
}

TEST(Checker, ExcusesANodeThatIsAwayInARollbackButNotInARollout) {
  EXPECT_FALSE(ObjectsToSuccess(/*is_rollback=*/true, EventOfNode(HistoryEvent::kAway, "node-01")));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/true, EventOfNode(HistoryEvent::kAway, "node-02")));
  EXPECT_TRUE(ObjectsToSuccess(/*is_rollback=*/false, EventOfNode(HistoryEvent::kAway, "node-01")));
}

}  // namespace
}  // namespace jettyfleet
