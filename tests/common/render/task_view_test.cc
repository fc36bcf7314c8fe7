// What the morning after a patch night reads.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "absl/time/clock.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

template <typename Message>
Message Parsed(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

// node-01 is done, node-02 has failed and serves again, node-03 was not begun.
v1::OperationReport Night() {
  return Parsed<v1::OperationReport>(R"pb(
    id: "ro-1"
    state: OPERATION_STATE_FAILED
    began_at { seconds: 1767225600 }
    ended_at { seconds: 1767229200 }
    spec {
      cluster: "blue"
      resource: "jetty"
      rollout { task { name: "os-update" } }
    }
    nodes {
      node: "node-01"
      step: NODE_STEP_DONE
      out { seconds: 750 }
      serves: ANSWER_YES
      maintenance {
        task: "os-update"
        phase: PHASE_OVER
        result: RESULT_DONE
        rebooted: true
        reboot_reason: "a newer kernel is installed"
        packages { name: "libfoo" before: "1.1" after: "1.2" }
        packages { name: "linux-image" after: "6.1" }
      }
    }
    nodes {
      node: "node-02"
      step: NODE_STEP_CLUSTER_START
      serves: ANSWER_YES
      maintenance {
        task: "os-update"
        phase: PHASE_OVER
        result: RESULT_FAILED
        packages { name: "libfoo" before: "1.1" after: "1.3" }
      }
    }
    nodes { node: "node-03" step: NODE_STEP_WAITING serves: ANSWER_YES }
  )pb");
}

TEST(TaskViewTest, EachNodeSaysWhatBecameOfIt) {
  const std::string text = TaskTable(Night()).Render(/*colour=*/false);
  EXPECT_THAT(text, AllOf(HasSubstr("yes: a newer kernel is installed"), HasSubstr("12m30s"), HasSubstr("2 changed"),
                          HasSubstr("os-update FAILED"), HasSubstr("not started")));
  EXPECT_THAT(PackageTable(Night()).Render(/*colour=*/false), AllOf(HasSubstr("1.1"), HasSubstr("not installed")));
}

TEST(TaskViewTest, TheCommandToRepeatDoesTheSameAsTheFirst) {
  v1::OperationReport night = Night();
  v1::TaskSpec* const task = night.mutable_spec()->mutable_rollout()->mutable_task();
  task->set_name("reboot");
  task->set_reboot(v1::REBOOT_POLICY_ALWAYS);
  EXPECT_THAT(TaskNotes(night), Contains(HasSubstr("--only-reboot --reboot always --node node-02")));
  task->mutable_by_hand()->set_seconds(600);
  EXPECT_THAT(TaskNotes(night), Contains(HasSubstr("repeat the 'node out' command")));
}

TEST(TaskViewTest, WhatIsLeftToDoHasItsCommand) {
  EXPECT_THAT(TaskNotes(Night()),
              ElementsAre(HasSubstr("different versions of libfoo: 1.2 on node-01, 1.3 on node-02"),
                          HasSubstr("not done: node-02, node-03; once the cause is fixed, run 'jettyfleet patch blue "
                                    "--node node-02 --node node-03'")));
  v1::OperationReport night = Night();
  night.mutable_nodes(0)->mutable_maintenance()->set_rebooted(false);
  night.mutable_nodes(0)->mutable_maintenance()->set_reboot_due(v1::ANSWER_YES);
  EXPECT_THAT(TaskNotes(night), Contains(HasSubstr("'jettyfleet patch blue --only-reboot --node node-01'")));
  night.mutable_spec()->mutable_rollout()->mutable_task()->set_reboot(v1::REBOOT_POLICY_ALWAYS);
  EXPECT_THAT(TaskNotes(night), AllOf(Contains(HasSubstr("patch blue --reboot always --node node-02")),
                                      Contains(HasSubstr("--only-reboot --node node-01"))));
  night.mutable_nodes(1)->mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_TASK);
  EXPECT_THAT(TaskNotes(night),
              Contains(HasSubstr("node-02 is still running os-update; it will return to service automatically")));
  night.mutable_nodes(1)->mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_UNFIT);
  night.mutable_nodes(1)->mutable_maintenance()->set_problem("packages are half configured: libfoo");
  EXPECT_THAT(TaskNotes(night), Contains(testing::EndsWith("packages are half configured: libfoo")));
}

TEST(TaskViewTest, BothReportsHaveIt) {
  EXPECT_THAT(RenderReport(Night(), absl::Now(), /*colour=*/false), HasSubstr("libfoo"));
  EXPECT_THAT(RenderReportHtml(Night(), absl::Now()), AllOf(HasSubstr("libfoo"), HasSubstr("not done: node-02")));
  v1::OperationReport unchanged = Night();
  for (v1::NodeReport& node : *unchanged.mutable_nodes()) node.mutable_maintenance()->clear_packages();
  EXPECT_THAT(RenderReport(unchanged, absl::Now(), /*colour=*/false), Not(HasSubstr("PACKAGE  ")));
  v1::OperationReport drill = Night();
  drill.mutable_spec()->clear_rollout();
  EXPECT_THAT(RenderReport(drill, absl::Now(), /*colour=*/false), Not(HasSubstr("SERVES")));
}

TEST(TaskViewTest, ThePictureShowsTaskAndReboot) {
  v1::OperationReport night = Night();
  int64_t at = 1767225600;
  for (const auto& [step, seen] : {std::pair(v1::NODE_STEP_DRAIN, false), std::pair(v1::NODE_STEP_LEAVE, false),
                                   std::pair(v1::NODE_STEP_TASK_RUNS, true), std::pair(v1::NODE_STEP_REBOOTS, true),
                                   std::pair(v1::NODE_STEP_RESTORE, false)}) {
    v1::StepMark* const mark = night.mutable_seconds()->add_marks();
    mark->mutable_at()->set_seconds(at += 100);
    mark->set_node("node-01");
    mark->set_step(step);
    mark->set_seen(seen);
  }
  EXPECT_THAT(RenderReportHtml(night, absl::Now()),
              AllOf(HasSubstr("<title>task runs, 1m40s</title>"), HasSubstr("<title>rebooting, 1m40s</title>")));
}

TEST(TaskViewTest, APlanDoesNotContradictItself) {
  v1::PlanRolloutResponse plan;
  plan.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  v1::PlannedVisit* const visit = plan.add_visits();
  visit->set_node("node-01");
  visit->mutable_task()->set_nothing_to_do(true);
  v1::TaskSpec& task = *plan.mutable_spec()->mutable_rollout()->mutable_task();
  task.set_reboot(v1::REBOOT_POLICY_IF_NEEDED);
  EXPECT_THAT(RenderRolloutPlan(plan, false), HasSubstr("no      nothing to do; the node stays in service"));
  task.set_reboot(v1::REBOOT_POLICY_ALWAYS);
  EXPECT_THAT(RenderRolloutPlan(plan, false), AllOf(HasSubstr("reboot only"), Not(HasSubstr("stays"))));
  task.set_reboot(v1::REBOOT_POLICY_IF_NEEDED);
  visit->mutable_task()->set_reboot_due(v1::ANSWER_YES);
  visit->mutable_task()->set_reboot_reason("kernel 6.1 is installed");
  EXPECT_THAT(RenderRolloutPlan(plan, false), HasSubstr("yes: kernel 6.1 is installed"));
}

TEST(RolloutPlan, SaysThatNodesWithTheReleaseAreRestartedToo) {
  v1::PlanRolloutResponse plan;
  plan.mutable_spec()->mutable_rollout()->set_version("2");
  plan.mutable_spec()->mutable_rollout()->set_target("/srv/app.war");
  for (const char* const version : {"1", "2"}) plan.add_visits()->set_version(version);
  EXPECT_THAT(RenderRolloutPlan(plan, false), HasSubstr("nodes that already have this release are also restarted"));
  plan.mutable_visits(0)->set_replaced(true);
  EXPECT_THAT(RenderRolloutPlan(plan, false), HasSubstr("replaced manually"));
  plan.mutable_visits(0)->set_replaced(false);
  plan.mutable_visits(1)->set_version("1");
  EXPECT_THAT(RenderRolloutPlan(plan, false), Not(HasSubstr("restarted")));
}

}  // namespace
}  // namespace jettyfleet
