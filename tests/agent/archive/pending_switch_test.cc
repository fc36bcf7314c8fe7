// What a power cut leaves of a change of several files, on a folder of the test's own.
#include "agent/archive/pending_switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "agent/archive/archive_acts.h"
#include "agent/configuration/deployed_configuration.h"
#include "common/proto_time.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

absl::Status NoReload() { return absl::OkStatus(); }

class PendingSwitchTest : public testing::Test {
 protected:
  PendingSwitchTest() {
    std::filesystem::create_directories(base_);
    places_.state_dir = directory_ / "state";
    places_.units = directory_ / "units";
    // Completing a switch must not depend on systemd, which may be busy with the boot.
    places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
      return absl::UnavailableError("no answer");
    };
  }

  std::string Kept(const std::string& content) const {
    v1::ConfigurationSet set;
    for (const char* const path : {"a", "b"}) {
      set.add_files()->set_path(path);
      set.mutable_files(set.files_size() - 1)->set_content(content);
    }
    return *ConfigurationStore::Open(places_.state_dir, base_)->Keep(set);
  }

  v1::SwitchArchive To(const std::string& sha256) const {
    v1::SwitchArchive act;
    act.set_target(base_);
    act.set_sha256(sha256);
    act.set_unit("jetty9");
    act.mutable_place()->set_unit("jetty9");
    act.mutable_place()->set_node("node-01");
    return act;
  }

  std::string Read(const std::string& path) const {
    std::ifstream in(base_ + "/" + path);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  bool HasDropIn() const { return std::filesystem::exists(places_.units + "/jetty9.service.d/jettyfleet-settle.conf"); }

  TemporaryDirectory directory_;
  const std::string base_ = directory_ / "base";
  StagerPlaces places_;
};

TEST_F(PendingSwitchTest, WhatWasInterruptedIsCompletedBeforeTheUnitStarts) {
  const v1::SwitchArchive act = To(Kept("new"));
  std::ofstream(base_ + "/a") << "new";  // the first of two
  std::ofstream(base_ + "/b") << "old";
  ASSERT_TRUE(PendingSwitch(places_, "jetty9", NoReload).Arm(act).ok());
  EXPECT_TRUE(HasDropIn());
  const auto pending = PendingSwitches(places_);
  ASSERT_TRUE(pending.ok()) << pending.status();
  EXPECT_THAT(*pending, SizeIs(1));
  const absl::Status settled = Settle(places_, NoReload);
  EXPECT_TRUE(settled.ok()) << settled;
  EXPECT_EQ(Read("a") + Read("b"), "newnew");
  EXPECT_FALSE(HasDropIn());
  EXPECT_THAT(*PendingSwitches(places_), IsEmpty());
}

TEST_F(PendingSwitchTest, ALateRequestCompletesAnInterruptedSwitch) {
  v1::SwitchArchive act = To(Kept("new"));
  std::ofstream(base_ + "/a") << "new";
  std::ofstream(base_ + "/b") << "old";
  ASSERT_TRUE(PendingSwitch(places_, "jetty9", NoReload).Arm(act).ok());
  *act.mutable_before() = ToProto(absl::UnixEpoch());
  const auto is_stopped = [](const std::string&) { return absl::StatusOr<std::string>("inactive"); };

  const v1::ActionResult late = SwitchArchive(act, is_stopped, SystemClock(), SystemWrite(), places_, NoReload);
  EXPECT_EQ(late.outcome(), v1::ActionResult::OUTCOME_DONE) << late.message();
  EXPECT_EQ(late.archive().in_place_sha256(), act.sha256());
  EXPECT_FALSE(HasDropIn());
  EXPECT_EQ(Read("a") + Read("b"), "newnew");
}

TEST_F(PendingSwitchTest, RecordsThatCannotBeListedKeepTheUnitFromStarting) {
  EXPECT_TRUE(Settle(places_, NoReload).ok()) << "there has been no switch yet";
  std::filesystem::create_directories(places_.state_dir);
  std::ofstream(places_.state_dir + "/switch") << "no folder";
  EXPECT_EQ(Settle(places_, NoReload).code(), absl::StatusCode::kUnavailable);
}

TEST_F(PendingSwitchTest, WhatCannotBeCompletedKeepsTheUnitFromStarting) {
  ASSERT_TRUE(PendingSwitch(places_, "jetty9", NoReload).Arm(To(std::string(64, 'a'))).ok());
  EXPECT_FALSE(Settle(places_, NoReload).ok());
  EXPECT_TRUE(HasDropIn());
}

TEST_F(PendingSwitchTest, NothingIsArmedWhereSystemdDoesNotHearOfIt) {
  const auto fails = [] { return absl::UnavailableError("no systemd"); };
  EXPECT_FALSE(PendingSwitch(places_, "jetty9", fails).Arm(To(std::string(64, 'a'))).ok());
  EXPECT_FALSE(HasDropIn());
}

}  // namespace
}  // namespace jettyfleet
