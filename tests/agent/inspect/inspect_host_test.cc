#include "agent/inspect/inspect_host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>

#include "absl/time/clock.h"
#include "agent/inspect/digest/digest_cache.h"
#include "common/proto_time.h"
#include "tests/agent/inspect/testing/threaded_systemd.h"
#include "tests/agent/inspect/testing/unit_answer.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;
using testing::Contains;
using testing::Key;
using testing::Not;
using testing::Pair;

// Inspects a stopped Jetty whose base is in a temporary directory.
class InspectHostTest : public testing::Test {
 protected:
  InspectHostTest() {
    // The inspection must find neither the machine's systemd nor its cluster tools.
    setenv("DBUS_SYSTEM_BUS_ADDRESS", ("unix:path=" + directory_ / "no-bus").c_str(), 1);
    setenv("PATH", (directory_ / "no-programs").c_str(), 1);
    fs::create_directories(directory_ / "base/webapps");
    unit_.lists["Environment"] = {"JETTY_BASE=" + directory_ / "base", "JETTY_HOME=" + directory_ / "base"};
    asked_.set_marker("jettyfleet-marker-node1-1");
    *asked_.mutable_marker_life() = ToProto(absl::Minutes(1));
    resource_->set_resource("shop");
    resource_->set_unit("jetty9");
  }

  // Maps the name of each release directory to "marked", "exempt" or "".
  std::map<std::string, std::string> Inspect() {
    const MarkerOptions options{directory_ / "state", "node1", {"/usr/bin/true"}, systemd_.Opener()};
    const v1::ActionResult result = InspectHost(options, asked_, absl::Now() + absl::Seconds(10));
    std::map<std::string, std::string> directories;
    for (const v1::PathFact& path : result.inspection().resources(0).release_directories()) {
      directories[fs::path(path.path()).filename()] =
          path.marked() ? "marked" : (path.exempt_from_marker() ? "exempt" : "");
    }
    return directories;
  }

  const TemporaryDirectory directory_;
  UnitAnswer unit_;
  ThreadedSystemd systemd_{[this](const std::string&, sd_bus_message* call, sd_bus_message* reply) {
    if (std::string(sd_bus_message_get_member(call)) == "GetAll") return unit_.AppendTo(reply);
    return sd_bus_message_append(reply, "o", "/org/freedesktop/systemd1/job/7");
  }};
  v1::Inspect asked_;
  v1::InspectedResource* const resource_ = asked_.add_resources();
};

TEST_F(InspectHostTest, MarksWhereATargetGoesThatNothingElseNames) {
  for (const char* const name : {"jars", "etc/settings", "trees", "releases/shop-1"}) {
    fs::create_directories(directory_ / name);
  }
  fs::create_symlink(directory_ / "releases/shop-1", directory_ / "trees/shop");
  for (const char* const name : {"jars/shop.jar", "etc/settings", "trees/shop"}) {
    resource_->add_targets(directory_ / name);
  }
  EXPECT_THAT(Inspect(), testing::AllOf(Contains(Pair("jars", "marked")), Contains(Pair("settings", "marked")),
                                        Contains(Pair("trees", "marked")), Not(Contains(Key("etc")))));
}

TEST_F(InspectHostTest, ReportsTheMountsOfStaticDirectoriesThatNoMarkerCovers) {
  for (const char* const name : {"base/webapps/plain", "share/pictures", "share/described"}) {
    fs::create_directories(directory_ / name);
  }
  fs::create_symlink(directory_ / "share/pictures", directory_ / "base/webapps/one");
  fs::create_symlink(directory_ / "share/described", directory_ / "base/webapps/two");
  resource_->add_paths(directory_ / "base/webapps/two");
  EXPECT_THAT(Inspect(), testing::AllOf(Contains(Pair("webapps", "marked")), Contains(Pair("pictures", "exempt")),
                                        Not(Contains(Key("plain"))), Not(Contains(Key("described")))));
  EXPECT_TRUE(fs::is_empty(directory_ / "share/pictures"));
}

TEST_F(InspectHostTest, AnInspectionWithoutResourcesKeepsTheChecksumsOfOthers) {
  fs::create_directories(directory_ / "state");
  const std::string path = directory_ / "state/digests";
  const DigestCache::Key file{.device = 1, .inode = 2, .size = 3};
  DigestCache earlier(path, /*rehash=*/false, absl::Now());
  earlier.Keep(file, std::string(32, 'x'), absl::Now());
  ASSERT_TRUE(earlier.Save().ok());

  const MarkerOptions options{directory_ / "state", "node1", {"/usr/bin/true"}, systemd_.Opener()};
  InspectHost(options, v1::Inspect(), absl::Now() + absl::Seconds(10));
  EXPECT_EQ(DigestCache(path, /*rehash=*/false, absl::Now()).Find(file), std::string(32, 'x'));
}

TEST_F(InspectHostTest, ReportsAStaticDirectoryThatIsAMountPoint) {
  const std::string uploads = directory_ / "base/webapps/uploads";
  fs::create_directories(uploads);
  if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    GTEST_SKIP() << "a mount namespace needs root";
  }
  ASSERT_EQ(mount("tmpfs", uploads.c_str(), "tmpfs", 0, nullptr), 0);
  EXPECT_THAT(Inspect(), Contains(Pair("uploads", "exempt")));
  EXPECT_EQ(umount(uploads.c_str()), 0);
}

}  // namespace
}  // namespace jettyfleet
