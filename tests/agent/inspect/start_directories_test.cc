#include "agent/inspect/start_directories.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

TEST(StartDirectoriesTest, OnlyWhatJettyListsOnTheHostsOwnDiskNeedsNoMarker) {
  const TemporaryDirectory directory;
  for (const char* const path : {"base/lib", "base/modules/sessions", "base/modules-old", "base/resources",
                                 "base/start.d", "base/webapps", "jars"}) {
    std::filesystem::create_directories(directory / path);
  }
  std::filesystem::create_directory_symlink(directory / "jars", directory / "base/lib/ext");
  const struct {
    std::string path;
    bool expected;
    std::string fs_type = "ext4";
    std::string mount_point = "/";
    std::string mount_root = "/";
  } kCases[] = {
      {"base/modules", true},
      {"base/modules/sessions", true},
      {"base/resources", true},
      {"base/lib", true},
      {"jars", true},
      {"base/modules", true, "xfs", "/opt"},
      {"base/modules", true, "btrfs", "/", "/@rootfs"},
      {"base", false},
      {"base/modules-old", false},
      {"base/start.d", false},
      {"base/webapps", false},
      {"base/modules", false, "nfs4", "/srv"},
      {"base/modules", false, "nfs4"},
      {"base/modules", false, "ext4", "/srv", "/shared"},
      {"base/modules", false, ""},
  };
  for (const auto& one : kCases) {
    v1::PathFact fact;
    fact.set_path(directory / one.path);
    fact.set_fs_type(one.fs_type);
    fact.set_mount_point(one.mount_point);
    fact.set_mount_root(one.mount_root);
    EXPECT_EQ(IsOwnStartDirectory(fact, directory / "base"), one.expected) << fact.ShortDebugString();
    EXPECT_FALSE(IsOwnStartDirectory(fact, /*base=*/"")) << fact.ShortDebugString();
  }
}

}  // namespace
}  // namespace jettyfleet
