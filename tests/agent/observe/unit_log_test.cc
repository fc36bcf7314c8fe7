#include "agent/observe/unit_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::SizeIs;
using testing::StartsWith;

constexpr char kFrames[] = "\tat org.example.Main.main(Main.java:77)\n\t... 12 more\n";

std::string NumberedLines(int count) {
  std::string lines;
  for (int i = 1; i <= count; ++i) absl::StrAppend(&lines, "line ", i, "\n");
  return lines;
}

TEST(UnitLogTest, KeepsTheExceptionAndItsLastCauseHoweverMuchFollows) {
  const std::string log = absl::StrCat(
      "java.io.IOException: an earlier one\n", kFrames, "Caused by: java.io.EOFException\n", kFrames,
      "Exception in thread \"main\" java.lang.IllegalStateException: cannot start\nbecause of this\n", kFrames,
      "\tSuppressed: java.lang.RuntimeException: close\n", kFrames, "Caused by: java.sql.SQLException: no login\n",
      kFrames, "Caused by: \njava.net.ConnectException: refused\n", kFrames, NumberedLines(30));
  const std::vector<std::string> lines = ExplainingLogLines(log, "app.service");
  ASSERT_THAT(lines, SizeIs(10));
  EXPECT_EQ(lines[0], "Exception in thread \"main\" java.lang.IllegalStateException: cannot start");
  EXPECT_EQ(lines[1], "Caused by: java.net.ConnectException: refused");
  EXPECT_EQ(lines[2], "line 23");
  EXPECT_EQ(lines[9], "line 30");
}

TEST(UnitLogTest, AMaskShowsOnlyWhichSecretsAreEqual) {
  EXPECT_THAT(ExplainingLogLines("-Da.password=one\n-Db.password=two\n-Dc.password=one\n", "app.service"),
              ElementsAre("-Da.password=***0001", "-Db.password=***0002", "-Dc.password=***0001"));
}

TEST(UnitLogTest, MasksSecretsAndLeavesOutWhatSystemdSays) {
  const std::string systemd = "app.service: Failed with result 'exit-code'.";
  EXPECT_THAT(
      ExplainingLogLines(absl::StrCat("Started app.service - App.\n-Ddb.password=geheim\n", systemd), "app.service"),
      ElementsAre(StartsWith("-Ddb.password=***")));
  EXPECT_THAT(ExplainingLogLines(systemd, "app.service"), ElementsAre(systemd));
}

}  // namespace
}  // namespace jettyfleet
