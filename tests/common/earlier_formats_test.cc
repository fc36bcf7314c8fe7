// Tests the typed fields that are derived for records of earlier versions.
#include "common/earlier_formats.h"

#include <gmock/gmock.h>

#include <string>

namespace jettyfleet {
namespace {

v1::RolloutSpec RolloutNamed(const std::string& id, const std::string& rolls_back = "") {
  v1::DrillSpec spec;
  spec.mutable_rollout()->set_rolls_back(rolls_back);
  AddMissingFields(id, &spec);
  return spec.rollout();
}

v1::ActionIssued ActionNamed(const std::string& id, const std::string& lease = "") {
  v1::ActionIssued issued;
  issued.mutable_action()->set_id(id);
  issued.mutable_action()->mutable_set_lb_server()->set_lease_id(lease);
  AddMissingFields("ro-1", &issued);
  return issued;
}

TEST(EarlierFormatsTest, ARolloutsPredecessorFollowsFromItsId) {
  EXPECT_FALSE(RolloutNamed("ro-1").has_continues());
  EXPECT_EQ(RolloutNamed("ro-1-part2").continues().id(), "ro-1");
  EXPECT_EQ(RolloutNamed("ro-1-part3").continues().id(), "ro-1-part2");
  EXPECT_EQ(RolloutNamed("ro-1-part3").continues().first_id(), "ro-1");
  EXPECT_EQ(RolloutNamed("ro-1-back-try2", "ro-1").retries().id(), "ro-1-back");
  EXPECT_TRUE(RolloutNamed("ro-1-back", "ro-1").is_automatic());
  EXPECT_FALSE(RolloutNamed("ro-2", "ro-1").is_automatic());
}

TEST(EarlierFormatsTest, AnActionsRoleFollowsFromItsId) {
  EXPECT_EQ(ActionNamed("ro-1/node-01/renew-lb/7.2").purpose(), "ro-1/node-01/renew-lb");
  EXPECT_EQ(ActionNamed("ro-1/node-01/renew-lb/7.2").role(), v1::ActionIssued::ROLE_RENEWAL);
  EXPECT_EQ(ActionNamed("ro-1/node-01/keep-lb/7.1").role(), v1::ActionIssued::ROLE_KEEP_OUT);
  EXPECT_EQ(ActionNamed("ro-1/node-01/away-ip/7.1").role(), v1::ActionIssued::ROLE_ADDRESS_BAN);
  EXPECT_EQ(ActionNamed("ro-1/node-01/maint-lb/7.1", "jettyfleet-ro-0-node-01").role(),
            v1::ActionIssued::ROLE_TAKE_OVER);
  EXPECT_EQ(ActionNamed("ro-1/keep-01/maint-lb/7.1", "jettyfleet-ro-1-keep-01").role(),
            v1::ActionIssued::ROLE_ORDINARY);
}

TEST(EarlierFormatsTest, AStopGetsTheGeneralCodeOfItsCauseUnlessItHasOne) {
  v1::StopRequested stop;
  stop.set_cause(v1::StopRequested::CAUSE_GATE);
  AddMissingFields(&stop);
  EXPECT_EQ(stop.code(), v1::RESULT_CODE_GATE_CLOSED);
  stop.set_code(v1::RESULT_CODE_QUORUM_AT_RISK);
  AddMissingFields(&stop);
  EXPECT_EQ(stop.code(), v1::RESULT_CODE_QUORUM_AT_RISK);
}

TEST(EarlierFormatsTest, AnEndGetsOneCodeForEachRemark) {
  v1::OperationEnded end;
  end.set_state(v1::OPERATION_STATE_FAILED);
  end.add_remarks("unchanged: node-02");
  end.add_remarks("rollout ro-1-back now restores the previous archive; follow it with 'jettyfleet rollout watch'");
  AddMissingFields(v1::RESULT_CODE_BUDGET_EXCEEDED, &end);
  EXPECT_EQ(end.code(), v1::RESULT_CODE_BUDGET_EXCEEDED);
  EXPECT_THAT(end.remark_codes(), testing::ElementsAre(v1::REMARK_CODE_UNSPECIFIED, v1::REMARK_CODE_ROLLBACK_FOLLOWS));
}

}  // namespace
}  // namespace jettyfleet
