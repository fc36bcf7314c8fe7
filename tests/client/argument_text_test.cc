#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "client/cli.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::StartsWith;

TEST(NotUtf8, NamesTheOptionWhoseTextNobodyCouldRead) {
  EXPECT_EQ(NotUtf8({"drill", "abort", "--why", "gr\xc3\xbcn", "blue"}), "");
  EXPECT_THAT(NotUtf8({"drill", "abort", "--why", "gr\xfcn"}),
              StartsWith("--why: the value is not UTF-8 (byte 0xfc);"));
  EXPECT_THAT(NotUtf8({"drill", "abort", "--why=gr\xfcn"}), StartsWith("--why: the value"));
  EXPECT_THAT(NotUtf8({"status", "gr\xfcn"}), StartsWith("argument 2: the value"));
}

TEST(NotUtf8, FilesMayBeCalledAnything) {
  const TemporaryDirectory directory;
  EXPECT_EQ(NotUtf8({"plan", "-f", directory / "gr\xfcn.yaml"}), "");
  ASSERT_EQ(chdir(directory.path().c_str()), 0);
  std::ofstream("gr\xfcn.yaml") << "cluster: blue\n";
  EXPECT_EQ(NotUtf8({"plan", "-f", "gr\xfcn.yaml"}), "");
}

}  // namespace
}  // namespace jettyfleet
