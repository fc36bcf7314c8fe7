#include "common/upgrade.h"

#include <gtest/gtest.h>

namespace jettyfleet {
namespace {

constexpr char kProgram[] =
    "559ed5a48000-559ed5a4d000 r-xp 00002000 fe:00 10953102                   /usr/bin/jettyfleet-agent";
constexpr char kLibrary[] =
    "7f1b08596000-7f1b085ed000 r-xp 000b3000 fe:00 320475                     /usr/lib/libcrypto.so.3";

TEST(UpgradeTest, NothingIsReplaced) {
  EXPECT_EQ(ReplacedFileIn(std::string(kProgram) + "\n" + kLibrary + "\n"), "");
  EXPECT_EQ(ReplacedFileIn(""), "");
  EXPECT_EQ(ReplacedFile(), "") << "this test's own program";
}

TEST(UpgradeTest, TheProgramOrALibraryIsReplaced) {
  EXPECT_EQ(ReplacedFileIn(std::string(kProgram) + " (deleted)\n" + kLibrary + "\n"), "/usr/bin/jettyfleet-agent");
  EXPECT_EQ(ReplacedFileIn(std::string(kProgram) + "\n" + kLibrary + " (deleted)\n"), "/usr/lib/libcrypto.so.3");
}

TEST(UpgradeTest, WhatIsNoCodeOfAFileDoesNotCount) {
  EXPECT_EQ(ReplacedFileIn("7f3d0c200000-7f3d0c4f0000 rw-p 00000000 fe:00 9   /var/lib/x/data (deleted)\n"), "");
  EXPECT_EQ(ReplacedFileIn("7f3d0c200000-7f3d0c4f0000 r-xp 00000000 00:01 9   /memfd:libffi (deleted)\n"), "");
  EXPECT_EQ(ReplacedFileIn("7f3d0c200000-7f3d0c4f0000 r-xp 00000000 00:00 0 \n"), "");
  EXPECT_EQ(ReplacedFileIn("r-xp (deleted)\n(deleted)\n"), "");
}

TEST(UpgradeTest, IsDueAtTheSecondQuietLook) {
  std::string replaced;
  bool idle = true;
  Upgrade upgrade([&] { return replaced; }, absl::OkStatus);
  const auto due = [&] { return upgrade.Due([&] { return idle; }); };
  EXPECT_FALSE(due());
  EXPECT_FALSE(due());
  replaced = "/usr/bin/jettyfleet-agent";
  EXPECT_FALSE(due()) << "its package may not be whole yet";
  idle = false;
  EXPECT_FALSE(due()) << "an operation has begun";
  idle = true;
  EXPECT_FALSE(due());
  EXPECT_TRUE(due());
}

TEST(UpgradeTest, TheOldProcessStaysWhileTheNewVersionWouldNotStart) {
  absl::Status starts = absl::FailedPreconditionError("agent.conf:3: unknown key");
  Upgrade upgrade([] { return "/usr/bin/jettyfleet-agent"; }, [&] { return starts; });
  const auto idle = [] { return true; };
  for (int look = 0; look < 3; ++look) EXPECT_FALSE(upgrade.Due(idle));
  EXPECT_NE(upgrade.problem().find("agent.conf:3"), std::string::npos);
  starts = absl::OkStatus();
  EXPECT_TRUE(upgrade.Due(idle));
}

}  // namespace
}  // namespace jettyfleet
