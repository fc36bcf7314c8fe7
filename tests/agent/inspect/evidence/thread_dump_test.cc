#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "agent/inspect/evidence/collect.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

TEST(ThreadDumpTest, WhoDoesNotCatchTheSignalLives) {
  const TemporaryDirectory directory;
  const pid_t other = fork();
  ASSERT_GE(other, 0);
  if (other == 0) {
    signal(SIGQUIT, SIG_DFL);
    for (;;) pause();
  }
  const auto dump = ThreadDump(other, absl::StrCat(other), absl::Milliseconds(300), directory / "");
  EXPECT_THAT(std::string(dump.status().message()), testing::HasSubstr("does not handle the signal"));
  int status = 0;
  EXPECT_EQ(waitpid(other, &status, WNOHANG), 0) << "it has ended";
  kill(other, SIGKILL);
  waitpid(other, &status, 0);
}

}  // namespace
}  // namespace jettyfleet
