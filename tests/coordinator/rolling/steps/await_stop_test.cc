// Tests the decisions of the step `await_stop`.
#include <string>
#include <utility>

#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/two_applications.h"

namespace jettyfleet {
namespace {

v1::LbServerFact* ShopServer(ClusterView* view, const std::string& node) {
  for (v1::LbServerFact& fact : *view->load_balancers.at("lb-01").report.mutable_lb_servers()) {
    if (fact.backend() == kShop && fact.node() == node) return &fact;
  }
  return nullptr;
}

void StopShop(ClusterView* view) {
  InEveryView(view, [](v1::ClusterFact* fact) {
    for (v1::InstanceFact& instance : *fact->mutable_instances()) {
      if (instance.resource() != kShop || instance.nodes(0) != "node-01") continue;
      instance.set_role("Stopped");
      instance.set_active(false);
      instance.clear_nodes();
      return;
    }
  });
  view->nodes.at("node-01").report.mutable_units(1)->set_active_state("inactive");
}

std::vector<v1::JournalRecord> WithRecord(std::vector<v1::JournalRecord> records, v1::JournalRecord more) {
  records.push_back(std::move(more));
  return records;
}

v1::JournalRecord ShopReached(v1::NodeStep step) {
  v1::JournalRecord record = Reached("node-01", step);
  record.mutable_milestone_reached()->set_resource(kShop);
  return record;
}

std::vector<DecideCase> CasesInADrill() {
  const auto still_shown = [](ClusterView* v) {
    Leave(v);
    Dc(v)->mutable_instances(0)->set_role("Stopping");
    Dc(v)->mutable_instances(0)->add_nodes("node-01");
  };
  return {
      {"sees_it_leave", Visiting(v1::NODE_STEP_LEAVE), Leave, kNow, "reach LEAVE\n"},
      {"a_unit_still_active_has_not_left", Visiting(v1::NODE_STEP_LEAVE),
       [](ClusterView* v) {
         Leave(v);
         v->nodes["node-01"].report.mutable_units(0)->set_active_state("deactivating");
       },
       kNow, ""},
      {"an_instance_still_shown_may_yet_go_to_a_spare", Visiting(v1::NODE_STEP_LEAVE),
       [still_shown](ClusterView* v) {
         still_shown(v);
         AddSpare(v);
       },
       kNow, ""},
      {"without_a_spare_its_units_word_is_enough", Visiting(v1::NODE_STEP_LEAVE), still_shown, kNow, "reach LEAVE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitStopInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesWithTwoApplications() {
  const auto own_gone = [](ClusterView* view) {
    AddShop(view);
    Leave(view);
    Dc(view)->mutable_instances(0)->set_active(false);
    ShopServer(view, "node-01")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  };
  const auto all_gone = [own_gone](ClusterView* view) {
    own_gone(view);
    StopShop(view);
  };
  return {
      {"notes_its_own_that_has_left", Standby(v1::NODE_STEP_LEAVE), own_gone, absl::Seconds(21), "reach LEAVE\n"},
      {"waits_for_the_others_to_leave",
       WithRecord(Standby(v1::NODE_STEP_LEAVE), Reached("node-01", v1::NODE_STEP_LEAVE)), own_gone, absl::Seconds(21),
       ""},
      {"gives_back_what_all_have_left",
       WithRecord(WithRecord(Standby(v1::NODE_STEP_LEAVE), Reached("node-01", v1::NODE_STEP_LEAVE)),
                  ShopReached(v1::NODE_STEP_LEAVE)),
       all_gone, absl::Seconds(22), "enter node-01 RESTORE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitStopWithTwoApplications, Decides, testing::ValuesIn(CasesWithTwoApplications()),
                         CaseName);

}  // namespace
}  // namespace jettyfleet
