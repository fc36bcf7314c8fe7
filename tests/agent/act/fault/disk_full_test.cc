#include <map>

#include "agent/act/fault/faults.h"
#include "tests/agent/act/fault/fault_fixture.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

constexpr uint64_t kFree = 1 << 20;

// A directory of this test stands for Jetty's own file system.
class DiskFullTest : public FaultFixture {
 protected:
  DiskFullTest() {
    std::filesystem::create_directories(disk_);
    options_.paths.never_filled = {"/", "/var"};
    options_.paths.file_system = [this](const std::string& directory) -> absl::StatusOr<FileSystem> {
      const auto found = mounted_.find(directory);
      if (found == mounted_.end()) return absl::NotFoundError(directory + ": No such file or directory");
      FileSystem disk = found->second;
      if (directory == disk_ && std::filesystem::exists(File())) disk.free_bytes -= std::filesystem::file_size(File());
      return disk;
    };
    RunUnit("jetty9", {jetty_.pid()}, false);
    Restart();
  }

  std::string File() const { return disk_ + "/" + kLease + ".fill"; }
  v1::Action Fill() {
    v1::Action action = NewFault();
    v1::FillDisk& act = *action.mutable_fill_disk();
    act.set_lease_id(kLease);
    act.set_unit("jetty9");
    act.set_mount_point(disk_);
    act.mutable_duration()->set_seconds(60);
    return action;
  }
  static FileSystem Disk(uint64_t device) {
    return {.is_mounted_here = true, .device = device, .is_local = true, .total_bytes = 2 * kFree, .free_bytes = kFree};
  }

  const std::string disk_ = directory_ + "/jetty-disk";
  std::map<std::string, FileSystem> mounted_ = {
      {"/", Disk(1)}, {"/var", Disk(1)}, {options_.state_dir, Disk(1)}, {disk_, Disk(2)}};
  SleepingProcess jetty_;
};

TEST_F(DiskFullTest, FullUntilItIsUndone) {
  bool armed = false;
  cluster_.BeforeNext("systemd-run",
                      [&] { armed = std::filesystem::exists(LeasePath(kLease)) && !std::filesystem::exists(File()); });
  const v1::ActionResult full = Execute(Fill());
  EXPECT_THAT(full, IsDone());
  EXPECT_TRUE(armed) << "record, then timer, then act";
  EXPECT_EQ(FromProto(full.lease_ends_at()), clock_.WallNow() + absl::Seconds(60));
  EXPECT_EQ(std::filesystem::file_size(File()), kFree);
  ASSERT_THAT(actor_->Leases(), SizeIs(1));
  EXPECT_EQ(actor_->Leases()[0].kind(), "disk-full");
  EXPECT_EQ(actor_->Leases()[0].target(), disk_);
  EXPECT_THAT(*FindFillingFiles({disk_, directory_ + "/none", File()}), ElementsAre(File()));
  EXPECT_THAT(Execute(Undo()), IsDone());
  EXPECT_FALSE(std::filesystem::exists(File()));
  EXPECT_THAT(*FindFillingFiles({disk_}), IsEmpty());
  EXPECT_THAT(LeaseIds(), IsEmpty());
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

TEST_F(DiskFullTest, AFileThatMayStillBeThereKeepsItsLease) {
  ASSERT_THAT(Execute(Fill()), IsDone());
  mounted_[disk_].is_mounted_here = false;
  const v1::ActionResult unmounted = Execute(Undo());
  EXPECT_EQ(unmounted.outcome(), v1::ActionResult::OUTCOME_FAILED);
  EXPECT_THAT(unmounted.message(), HasSubstr("is not mounted"));
  EXPECT_THAT(LeaseIds(), SizeIs(1));
  mounted_[disk_].is_mounted_here = true;
  EXPECT_THAT(Execute(Undo()), IsDone());
  EXPECT_FALSE(std::filesystem::exists(File()));
}

TEST_F(DiskFullTest, NeverOneThatOthersNeed) {
  const struct {
    const char* why;
    std::function<void(FileSystem*)> change;
  } cases[] = {
      {"also holds /", [](FileSystem* disk) { disk->device = 1; }},
      {"is not a mount point", [](FileSystem* disk) { disk->is_mounted_here = false; }},
      {"is not a local file system", [](FileSystem* disk) { disk->is_local = false; }},
      {"is an in-memory file system",
       [](FileSystem* disk) { disk->is_in_memory = true, disk->total_bytes = uint64_t{1} << 30; }},
  };
  for (const auto& test : cases) {
    mounted_[disk_] = Disk(2);
    test.change(&mounted_[disk_]);
    EXPECT_THAT(Execute(Fill()), IsRefused(test.why));
  }
  mounted_[disk_] = Disk(2);
  mounted_[options_.state_dir] = Disk(2);
  EXPECT_THAT(Execute(Fill()), IsRefused("also holds " + options_.state_dir)) << "the lease could not be ended";
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

TEST_F(DiskFullTest, NoLinkOfJettysIsFollowed) {
  std::filesystem::create_symlink(directory_ + "/elsewhere", File());
  EXPECT_THAT(Execute(Fill()), IsDone()) << "it is removed first";
  EXPECT_FALSE(std::filesystem::exists(directory_ + "/elsewhere"));
  EXPECT_TRUE(std::filesystem::is_regular_file(std::filesystem::symlink_status(File())));
}

TEST_F(DiskFullTest, TheFirstThatIsJettysOwnIsChosen) {
  v1::ResourceInspection seen;
  seen.add_paths()->set_mount_point("/");
  EXPECT_THAT(std::string(FindDisk(options_.paths, options_.state_dir, seen).status().message()),
              HasSubstr("Jetty has no dedicated file system to fill: / also holds /"));
  seen.add_paths()->set_mount_point(disk_);
  EXPECT_EQ(*FindDisk(options_.paths, options_.state_dir, seen), disk_);
}

}  // namespace
}  // namespace jettyfleet
