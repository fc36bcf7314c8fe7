#include "agent/act/maintain/task_acts.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "agent/act/maintain/record.h"
#include "agent/act/task.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/agent/scripted_runner.h"

namespace jettyfleet {
namespace {

Task<int> Ask(Tools& tools, std::string* why) {
  *why = co_await WhyNoReboot(tools);
  co_return 0;
}

TEST(WhyNoRebootTest, ItNamesWhatIsInTheWay) {
  const struct {
    const char* systemctl;  // for both questions
    const char* inhibitors;
    const char* why;  // part of it; empty: nothing is in the way
  } kCases[] = {
      {"LoadState=loaded\nUnitFileState=disabled\n", "", ""},
      {"LoadState=masked\nUnitFileState=masked-runtime\n", "", "systemctl unmask --runtime reboot.target"},
      {"LoadState=masked\nUnitFileState=masked\n", "", "systemctl unmask reboot.target"},
      {"systemd 252 (252.39-1~deb12u1)\n+PAM", "backup 0 root 214 systemd-inhibit shutdown the nightly backup block\n",
       ""},
      {"systemd 257 (257.9-1~deb13u1)\n+PAM", "backup 0 root 214 systemd-inhibit shutdown the nightly backup block\n",
       "the nightly backup"},
      {"systemd 257 (257.9-1~deb13u1)\n+PAM", "login 0 root 21 unattended-upgr shutdown Stop ongoing upgrades delay\n",
       ""},
      {"systemd 257 (257.9-1~deb13u1)\n+PAM", "UPower 0 root 21 upowerd sleep Pause device polling block\n", ""},
  };
  const std::unique_ptr<Loop> loop = *Loop::Create();
  const FakeClock clock;
  for (const auto& c : kCases) {
    ScriptedRunner runner(*loop);
    runner.answers["systemctl"] = ScriptedRunner::Exit(0, c.systemctl);
    runner.answers["systemd-inhibit"] = ScriptedRunner::Exit(0, c.inhibitors);
    Tools tools(runner, nullptr, clock, clock.MonotonicNow() + absl::Minutes(1));
    std::string why;
    ASSERT_EQ(RunToEnd(*loop, Ask(tools, &why)), 0);
    EXPECT_NE(why.find(c.why), std::string::npos) << why;
    EXPECT_EQ(why.empty(), std::string(c.why).empty()) << c.systemctl << c.inhibitors << why;
  }
}

TEST(ParseTaskPlanTest, SaysHowManyLinesAreNotShown) {
  CommandResult asked{.exit_code = 0};
  for (int number = 1; number <= 200; ++number) asked.out += "package-" + std::to_string(number) + " 1.0 -> 1.1\n";
  EXPECT_EQ(ParseTaskPlan(asked).lines_size(), 200);

  asked.out += "zlib1g 1.0 -> 1.1\nzstd 1.0 -> 1.1\nwarning: a package is held\n";
  const v1::TaskPlan plan = ParseTaskPlan(asked);
  ASSERT_EQ(plan.lines_size(), 201);
  EXPECT_TRUE(plan.lines(200).ends_with("not shown: 2)")) << plan.lines(200);
  EXPECT_EQ(plan.warnings_size(), 1);
}

TEST(ReturnNodeTest, OnlyWhatSomebodyHasTakenOutIsGivenBack) {
  char directory[] = "/tmp/return_node_test_XXXXXX";
  ASSERT_NE(mkdtemp(directory), nullptr);
  const MaintenanceFiles files(directory);
  const std::unique_ptr<Loop> loop = *Loop::Create();
  const FakeClock clock;
  ScriptedRunner runner(*loop);
  runner.answers["systemctl"] = ScriptedRunner::Exit(0, "");
  Tools tools(runner, nullptr, clock, clock.MonotonicNow() + absl::Minutes(1));
  const auto give_back = [&](const std::string& operation) {
    v1::ActionResult result;
    const auto ask = [&]() -> Task<int> {
      result = co_await ReturnNode(tools, directory, operation);
      co_return 0;
    };
    EXPECT_EQ(RunToEnd(*loop, ask()), 0);
    return result.outcome();
  };
  EXPECT_EQ(give_back("ro-1"), v1::ActionResult::OUTCOME_REFUSED) << "nothing was ever done here";
  v1::MaintenanceRecord record;
  record.mutable_maintenance()->set_operation_id("ro-1");
  record.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_TASK);
  ASSERT_TRUE(files.Hold().ok());
  ASSERT_TRUE(files.Write(record).ok());
  EXPECT_EQ(give_back("ro-1"), v1::ActionResult::OUTCOME_REFUSED) << "a program is at work";
  record.mutable_maintenance()->set_out_by("jane");
  ASSERT_TRUE(files.Write(record).ok());
  EXPECT_EQ(give_back("ro-2"), v1::ActionResult::OUTCOME_REFUSED) << "another operation's";
  EXPECT_TRUE(files.IsHeld());
  EXPECT_EQ(give_back("ro-1"), v1::ActionResult::OUTCOME_DONE);
  EXPECT_FALSE(files.IsHeld());

  // The disk is replaced while the node is out again.
  std::filesystem::remove(std::filesystem::path(directory) / MaintenanceFiles::kRecordName);
  EXPECT_EQ(RestoreNodeOut(directory, "node-01", "ro-3", {}).outcome(), v1::ActionResult::OUTCOME_DONE);
  EXPECT_TRUE(files.IsHeld());
  EXPECT_EQ(give_back("ro-3"), v1::ActionResult::OUTCOME_DONE);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace jettyfleet
