// Decisions about a node that was off during a rollout: node-03 of HealthyView.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

const std::string kNew(64, '2');
const std::string kOld(64, '1');
const std::string kSitesOwn(64, '6');
constexpr char kStage[] = "d-1/node-03/stage/7.1";
constexpr char kSwitch[] = "d-1/node-03/switch/7.1";
constexpr char kMarked[] = "d-1/node-03/release/7.1";
constexpr absl::Duration kLater = absl::Seconds(20);

using Records = std::vector<v1::JournalRecord>;

Records With(Records records, const Records& more) {
  records.insert(records.end(), more.begin(), more.end());
  return records;
}

v1::ReleaseRuleFact* Rule(ClusterView* view) {
  return view->nodes["node-02"].report.mutable_cib()->mutable_release_rules(0);
}

// It is a member, its instance is down, and it has `release`.
void HoldBack(ClusterView* view, const std::string& release) {
  view->description.mutable_resources(0)->mutable_identity()->add_archives("/srv/app.war");
  InEveryView(view, [](v1::ClusterFact* fact) {
    fact->mutable_instances(2)->set_role("Stopped");
    fact->mutable_instances(2)->clear_nodes();
  });
  view->nodes["node-03"].report.mutable_units(0)->set_active_state("inactive");
  v1::ReleaseRuleFact* const rule = view->nodes["node-02"].report.mutable_cib()->add_release_rules();
  rule->set_mark("jettyfleet-release-web-app.war");
  rule->set_resource("web-clone");
  rule->add_allowed(kNew);
  for (const char* node : {"node-01", "node-02", "node-03"}) {
    v1::NodeMark* const marked = rule->add_nodes();
    marked->set_node(node);
    marked->set_release(std::string(node) == "node-03" ? release : kNew);
  }
}
void HeldBack(ClusterView* view) { HoldBack(view, ""); }

Records Begun() {
  v1::JournalRecord began = Began();
  v1::DrillSpec* const spec = began.mutable_operation_began()->mutable_spec();
  const v1::DrillSpec made = CatchUpSpec({"node-03", "web", {{"/srv/app.war", kNew}}, ""});
  spec->set_scenario(made.scenario());
  *spec->mutable_nodes() = made.nodes();
  *spec->mutable_rollout() = made.rollout();
  return {began, LockIssued(), EndedWith(kLock, v1::ActionResult::OUTCOME_DONE)};
}

Records PlannedFor() {
  v1::JournalRecord planned;
  planned.mutable_nodes_planned()->add_nodes("node-03");
  planned.mutable_nodes_planned()->add_instance_nodes("node-01");
  planned.mutable_nodes_planned()->add_instance_nodes("node-02");
  return With(Begun(), {planned});
}

// Adds that `node` has reported `sha256` as the release in place.
Records Compared(Records records, const std::string& node, const std::string& sha256) {
  const std::string id = "d-1/" + node + "/compare-1/7.1";
  v1::Action action;
  action.mutable_stage_archive()->set_only_compare(true);
  v1::JournalRecord done = EndedWith(id, v1::ActionResult::OUTCOME_DONE);
  done.mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(sha256);
  return With(std::move(records), {Issued(id, node, node, action, false, Noon() + absl::Seconds(3)), done});
}

Records Replaced() { return Compared(Compared(PlannedFor(), "node-01", kSitesOwn), "node-02", kSitesOwn); }

Records Keeping(Records records) {
  v1::NodeContent* const kept = records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->add_back_to();
  kept->set_node("node-03");
  kept->set_sha256(kSitesOwn);
  return records;
}

Records Staged() {
  v1::Action action;
  action.mutable_stage_archive()->set_sha256(kNew);
  v1::JournalRecord done = EndedWith(kStage, v1::ActionResult::OUTCOME_DONE);
  done.mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(kOld);
  return With(PlannedFor(), {Issued(kStage, "node-03", "node-03", action, false, Noon() + absl::Seconds(4)), done});
}

Records Down() {
  return With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE), Entered("node-03", v1::NODE_STEP_LEAVE)});
}

Records Switched() {
  v1::Action action;
  action.mutable_switch_archive()->set_sha256(kNew);
  v1::JournalRecord done = EndedWith(kSwitch, v1::ActionResult::OUTCOME_DONE);
  done.mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(kNew);
  return With(Down(), {Issued(kSwitch, "node-03", "node-03", action, false, Noon() + absl::Seconds(8)), done});
}

Records Told() {
  v1::Action action;
  v1::MarkReleases* const marks = action.mutable_mark_releases();
  marks->set_mark("jettyfleet-release-web-app.war");
  marks->add_nodes()->set_node("node-03");
  marks->mutable_nodes(0)->set_release(kNew);
  return With(Switched(), {Issued(kMarked, "node-02", "node-03", action, false, Noon() + absl::Seconds(10)),
                           EndedWith(kMarked, v1::ActionResult::OUTCOME_DONE)});
}

std::vector<DecideCase> CatchUps() {
  const auto starts = [](ClusterView* v) {
    HeldBack(v);
    v->nodes["node-03"].report.mutable_units(0)->set_active_state("activating");
  };
  const auto wide = [](ClusterView* v) {
    HeldBack(v);
    Rule(v)->add_allowed(kSitesOwn);
  };
  const auto marked = [](ClusterView* v) { HoldBack(v, kNew); };
  return {
      {"planned_without_an_instance", Begun(), HeldBack, kLater, "plan\n"},
      {"a_serving_node_is_read_first", PlannedFor(), HeldBack, kLater, "act d-1/node-01/compare-1/7.1 on node-01\n"},
      {"or_another_if_its_agent_is_away", PlannedFor(),
       [](ClusterView* v) {
         HeldBack(v);
         v->nodes["node-01"].connected = false;
       },
       kLater, "act d-1/node-02/compare-1/7.1 on node-02\n"},
      {"the_node_is_read_if_the_release_was_replaced", Replaced(), HeldBack, kLater,
       "act d-1/node-03/compare-1/7.1 on node-03\n"},
      {"the_same_files_need_no_staging", Compared(Replaced(), "node-03", kSitesOwn), HeldBack, kLater,
       "enter node-03 GATE\n"},
      {"the_replaced_release_is_held_back", Compared(Replaced(), "node-03", kNew), HeldBack, kLater,
       "stop GATE: the serving nodes no longer have the release that jettyfleet deployed to /srv/app.war, and node-03 "
       "does not have theirs; copy their files to it, and run 'jettyfleet node back node-03'\n"},
      {"files_to_keep_are_neither_compared_nor_staged", Keeping(PlannedFor()), HeldBack, kLater,
       "enter node-03 GATE\n"},
      {"staged", Compared(PlannedFor(), "node-01", kNew), HeldBack, kLater, "act d-1/node-03/stage/7.1 on node-03\n"},
      {"nobody_is_admitted_by_it", Staged(), HeldBack, kLater, "enter node-03 GATE\n"},
      {"nothing_is_drained", With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE)}), HeldBack, kLater,
       "enter node-03 LEAVE\n"},
      {"not_while_it_starts", With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE)}), starts, kLater, ""},
      {"but_while_another_release_may_serve", With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE)}), wide, kLater,
       "enter node-03 LEAVE\n"},
      {"nor_by_an_old_cib", With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE)}),
       [](ClusterView* v) {
         HeldBack(v);
         v->nodes["node-02"].fresh.cib = Noon();
       },
       kLater, ""},
      {"and_not_for_ever", With(Staged(), {Entered("node-03", v1::NODE_STEP_GATE)}), starts, absl::Seconds(38),
       "stop GATE: node node-03 must be a cluster member, with its instance stopped and blocked by location rule "
       "jettyfleet-release-web-app.war\n"},
      {"switched_while_it_is_down", Down(), HeldBack, kLater, "act d-1/node-03/switch/7.1 on node-03\n"},
      {"not_when_it_is_no_longer_held_back", Down(), marked, kLater, ""},
      {"then_the_cluster_is_told", Switched(), HeldBack, kLater, "act d-1/node-03/release/7.1 on node-02\n"},
      {"and_told_again_when_it_no_longer_says_so", Told(), HeldBack, kLater,
       "act d-1/node-03/release/7.2 on node-02\n"},
      {"then_it_is_over", Told(), marked, kLater, "enter node-03 RESTORE\n"},
      {"whenever_pacemaker_starts_it", With(Told(), {Entered("node-03", v1::NODE_STEP_RESTORE)}), marked, kLater,
       "node ended\ntraffic node-03/bake\n"},
      {"another_node_that_leaves_stops_it", Down(),
       [](ClusterView* v) {
         HeldBack(v);
         InEveryView(v, [](v1::ClusterFact* fact) { fact->mutable_nodes(0)->set_online(false); });
       },
       kLater, "stop CLUSTER: node node-01 went offline\n"},
  };
}

class DecideCatchUp : public testing::TestWithParam<DecideCase> {};
TEST_P(DecideCatchUp, AsTheCaseSays) { ExpectDecision(GetParam()); }
INSTANTIATE_TEST_SUITE_P(CatchUps, DecideCatchUp, testing::ValuesIn(CatchUps()),
                         [](const auto& info) { return std::string(info.param.name); });

TEST(NodesToCatchUpTest, WhoIsHeldBackAndDown) {
  ClusterView view = HealthyView();
  EXPECT_THAT(NodesToCatchUp(view), IsEmpty()) << "no rule";
  HoldBack(&view, kOld);
  const std::vector<HeldBackNode> nodes = NodesToCatchUp(view);
  ASSERT_THAT(nodes, SizeIs(1));
  EXPECT_EQ(nodes[0].node, "node-03");
  EXPECT_EQ(nodes[0].resource, "web");
  EXPECT_EQ(nodes[0].parts[0].target, "/srv/app.war");
  EXPECT_EQ(nodes[0].parts[0].sha256, kNew);
  EXPECT_EQ(nodes[0].has, kOld);
}

TEST(NodesToCatchUpTest, WhoIsNot) {
  const struct {
    const char* why;
    void (*bend)(ClusterView*);
  } cases[] = {
      {"it may serve", [](ClusterView* v) { Rule(v)->mutable_nodes(2)->set_release(kNew); }},
      {"nobody knows what may serve", [](ClusterView* v) { Rule(v)->clear_allowed(); }},
      {"the rule is about another clone", [](ClusterView* v) { Rule(v)->set_resource("other-clone"); }},
      {"the archive is not described", [](ClusterView* v) { v->description.mutable_resources(0)->clear_identity(); }},
      {"its agent is not there", [](ClusterView* v) { v->nodes["node-03"].connected = false; }},
      {"it is joining", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_pending(true); }},
      {"it is off", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_online(false); }},
      {"its unit is not known to be down",
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_units(0)->set_active_state("deactivating"); }},
      {"it is not described", [](ClusterView* v) { v->description.add_nodes("node-01"); }},
  };
  for (const auto& one : cases) {
    ClusterView view = HealthyView();
    HeldBack(&view);
    ASSERT_THAT(NodesToCatchUp(view), SizeIs(1));
    one.bend(&view);
    EXPECT_THAT(NodesToCatchUp(view), IsEmpty()) << one.why;
  }
}

}  // namespace
}  // namespace jettyfleet
