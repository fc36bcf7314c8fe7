#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "agent/inspect/jetty/masked_text.h"
#include "common/secrets/mask_secrets.h"

namespace jettyfleet {
namespace {

using testing::Eq;
using testing::HasSubstr;
using testing::Not;

TEST(HiddenText, TellsNothingButWhichLinesDiffer) {
  const std::string outline = OutlineOf("root:x:0\n\nport=8080\n", {});
  EXPECT_EQ(outline, absl::StrCat(MaskOf("root:x:0"), "\n\n", MaskOf("port=8080"), "\n"));
  EXPECT_THAT(outline, Not(HasSubstr("8080")));
  EXPECT_EQ(OutlineOf("", {"a"}), "");
}

TEST(HiddenText, NodesOwnNamesAreTold) {
  const std::string one = OutlineOf("host=node-1:80 # node-1\nx=1", {"node-1", "10.0.0.1"});
  const std::string other = OutlineOf("host=node-2:80 # node-2\nx=1", {"node-2", "10.0.0.2"});
  EXPECT_THAT(one, HasSubstr(" node-1 node-1\n"));
  EXPECT_NE(one, other);
  std::string renamed = other;
  for (std::size_t at; (at = renamed.find("node-2")) != std::string::npos;) renamed.replace(at, 6, "node-1");
  EXPECT_EQ(one, renamed);
}

TEST(HiddenText, NamesAreWholeWords) {
  EXPECT_EQ(OutlineOf("node-11 anode-1 node-1_", {"node-1", ""}), MaskOf("node-11 anode-1 node-1_"));
  // The longest counts, and a name's place.
  EXPECT_THAT(OutlineOf("workerName=a", {"a", "workerName=a"}), HasSubstr(" workerName=a"));
  EXPECT_THAT(OutlineOf("x a", {"a"}), Not(Eq(OutlineOf("a x", {"a"}))));
}

}  // namespace
}  // namespace jettyfleet
