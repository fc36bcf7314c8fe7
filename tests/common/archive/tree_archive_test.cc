#include "common/archive/tree_archive.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/unique_fd.h"
#include "tests/testing/archive/packing.h"
#include "tests/testing/archive/zips.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Returns "TOP|LEFT OUT", or the message of the refusal.
std::string Shape(const std::vector<Packed>& members, const UnpackLimits& limits = {}) {
  const TemporaryDirectory directory;
  WriteBytes(directory / "tree", Pack("a.tar", members));
  const UniqueFd file(open((directory / "tree").c_str(), O_RDONLY));
  ArchiveReader reader(file.get());
  TreeSink discard;
  const absl::StatusOr<TreeShape> shape = ReadTreeArchive(reader, discard, limits);
  if (!shape.ok()) return std::string(shape.status().message());
  return absl::StrCat(shape->top, "|", absl::StrJoin(shape->left_out, ","));
}

Packed Link(const std::string& path, const std::string& text) { return {.path = path, .symlink = text}; }

TEST(TreeArchiveTest, FindsTheTopDirectory) {
  EXPECT_EQ(Shape({{"app-1/bin/run"}, {"app-1/README"}}), "app-1|");
  EXPECT_EQ(Shape({{"./"}, {"./app/a"}, {"__MACOSX/app/._a"}, {"._app"}}), "app|");
  EXPECT_EQ(Shape({{"server/run"}, {"README"}}), "|");
  EXPECT_EQ(Shape({{"lib/a.jar"}}), "|");
  EXPECT_EQ(Shape({{"nexus-3.70/bin/nexus", "x", 0755}, {"sonatype-work/nexus3/clean_cache"}}),
            "nexus-3.70|sonatype-work");
  EXPECT_EQ(Shape({{"jdk-17.0/bin/java", "x", 0755}, {"app/a.jar"}}), "|");
  EXPECT_EQ(Shape({{"app/a"}, {"Thumbs.db"}}), "app|");
  EXPECT_EQ(Shape({{"app-2.0/lib/a.jar"}, {"README.txt"}}), "app-2.0|README.txt");
  EXPECT_EQ(Shape({{"app-2.0/lib/a.jar"}, {"application.yml"}}), "|");
}

TEST(TreeArchiveTest, AcceptsLinksThatStayInside) {
  EXPECT_EQ(Shape({{"jdk/legal/base/LICENSE"},
                   Link("jdk/legal/sql/LICENSE", "../base/LICENSE"),
                   {.path = "jdk/copy", .hardlink = "./jdk/legal/base/LICENSE"}}),
            "jdk|");
}

TEST(TreeArchiveTest, RefusesWhatLeavesTheTree) {
  const struct {
    std::vector<Packed> members;
    const char* cause;
  } cases[] = {
      {{{"/etc/passwd"}}, "absolute path"},
      {{{"app/../../x"}}, "'..'"},
      {{{"app/a"}, Link("app/logs", "/var/log")}, "'app/logs' is a link to '/var/log'"},
      {{{"app/a"}, Link("app/up", "../app/a")}, "does not resolve to a path inside the archive"},
      {{{"app/a"}, Link("app/d/top", ".."), Link("app/d/out", "top/..")}, "'app/d/out' is a link"},
      {{{"app/a"}, Link("app/loop", "loop")}, "does not resolve to a path inside the archive"},
      {{Link("app/etc", "/etc"), {"app/etc/passwd"}}, "has a parent that is a link or file, not a directory"},
      {{Link("app/a", "/etc/passwd"), {"app/a"}}, "appears twice"},
      {{{.path = "app/a", .hardlink = "/etc/passwd"}}, "is a hard link"},
      {{{.path = "app/a", .type = AE_IFIFO}}, "device, pipe or socket"},
      {{{"app/"}}, "has no files"},
  };
  for (const auto& one : cases) EXPECT_THAT(Shape(one.members), HasSubstr(one.cause));
}

TEST(TreeArchiveTest, HasLimits) {
  const std::vector<Packed> tree = {{"a/b/c", std::string(600, 'x')}, {"a/d", std::string(600, 'x')}};
  EXPECT_EQ(Shape(tree, {.max_bytes = 1200, .max_members = 4, .max_depth = 3}), "a|");
  EXPECT_THAT(Shape(tree, {.max_bytes = 1199}), HasSubstr("the unpacked size exceeds the limit of"));
  EXPECT_THAT(Shape(tree, {.max_members = 3}), HasSubstr("exceeds the limit of 3 entries"));
  EXPECT_THAT(Shape(tree, {.max_bytes_of_names = 5}), HasSubstr("exceeds the limit of 5 bytes"));
  EXPECT_THAT(Shape(tree, {.max_depth = 2}), HasSubstr("2 levels"));
}

}  // namespace
}  // namespace jettyfleet
