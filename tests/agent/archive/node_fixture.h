// A node on a small disk of its own, on which tests stage and switch releases as the stager does.
#ifndef JETTYFLEET_TESTS_AGENT_ARCHIVE_NODE_FIXTURE_H_
#define JETTYFLEET_TESTS_AGENT_ARCHIVE_NODE_FIXTURE_H_

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "agent/archive/archive_acts.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"
#include "tests/testing/archive/packing.h"
#include "tests/testing/archive/zips.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {

using ArchiveStore = std::map<std::string, std::string>;

// Serves the archives of a store without a thread or a socket.
class StoreStub final : public Fetcher::Stub {
 public:
  explicit StoreStub(const ArchiveStore& store) : store_(store) {}

 private:
  using Response = v1::FetchArchiveResponse;

  class Reader final : public grpc::ClientReaderInterface<Response> {
   public:
    Reader(const std::string* content, uint64_t offset) : content_(content), offset_(offset) {}
    bool Read(Response* response) override {
      if (content_ == nullptr || is_over_) return false;
      response->set_size(content_->size());
      response->set_data(content_->substr(offset_, kArchiveChunkBytes));
      offset_ += response->data().size();
      is_over_ = offset_ == content_->size();
      return true;
    }
    grpc::Status Finish() override {
      return content_ == nullptr ? grpc::Status(grpc::StatusCode::NOT_FOUND, "no such content") : grpc::Status::OK;
    }
    bool NextMessageSize(uint32_t*) override { return false; }
    void WaitForInitialMetadata() override {}

   private:
    const std::string* const content_;
    uint64_t offset_;
    bool is_over_ = false;
  };

  grpc::ClientReaderInterface<Response>* FetchArchiveRaw(grpc::ClientContext*,
                                                         const v1::FetchArchiveRequest& request) override {
    const auto found = store_.find(request.sha256());
    return new Reader(found == store_.end() ? nullptr : &found->second, request.offset());
  }
  grpc::ClientAsyncReaderInterface<Response>* AsyncFetchArchiveRaw(grpc::ClientContext*, const v1::FetchArchiveRequest&,
                                                                   grpc::CompletionQueue*, void*) override {
    return nullptr;
  }
  grpc::ClientAsyncReaderInterface<Response>* PrepareAsyncFetchArchiveRaw(grpc::ClientContext*,
                                                                          const v1::FetchArchiveRequest&,
                                                                          grpc::CompletionQueue*) override {
    return nullptr;
  }

  const ArchiveStore& store_;
};

inline const bool kIsRealRoot = geteuid() == 0;

// Returns false if this process cannot have mounts of its own.
inline bool HasOwnMounts() {
  static const bool has_own_mounts = [] {
    // The process keeps its own IDs. As user 0 it would try to set its groups, which the new namespace forbids.
    const std::string user = absl::StrCat(geteuid(), " ", geteuid(), " 1");
    const std::string group = absl::StrCat(getegid(), " ", getegid(), " 1");
    if (unshare(kIsRealRoot ? CLONE_NEWNS : CLONE_NEWNS | CLONE_NEWUSER) < 0) return false;
    if (!kIsRealRoot) {
      std::ofstream("/proc/self/setgroups") << "deny";
      std::ofstream("/proc/self/uid_map") << user;
      std::ofstream("/proc/self/gid_map") << group;
    }
    return mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
  }();
  return has_own_mounts;
}

MATCHER(Succeeds, "") {
  *result_listener << arg.ShortDebugString();
  return arg.outcome() == v1::ActionResult::OUTCOME_DONE;
}

MATCHER_P(IsRefusedNaming, text, "") {
  *result_listener << arg.ShortDebugString();
  return arg.outcome() == v1::ActionResult::OUTCOME_REFUSED && arg.message().find(text) != std::string::npos;
}

inline std::string RemarksOf(const v1::ActionResult& result) { return absl::StrJoin(result.archive().remarks(), "\n"); }

// The site has installed version 1 as opt/app-1, and opt/app is a link to it. Staging leaves 64 MiB of the disk free,
// so releases have 16 MiB.
class TestNode {
 public:
  TestNode() {
    if (HasOwnMounts()) mount("tmpfs", root_.c_str(), "tmpfs", 0, "size=80m,nr_inodes=12000,mode=755");
    for (const char* const path : {"opt/app-1/conf", "srv"}) std::filesystem::create_directories(At(path));
    Unpacked("opt/app-1/version", "1");
    std::filesystem::create_directory_symlink("./app-1/", target_);
  }
  ~TestNode() { umount2(root_.c_str(), MNT_DETACH); }

  std::string At(const std::string& path) const { return root_ + "/" + path; }
  std::string Deployed() const { return std::filesystem::canonical(target_); }
  std::string TreeOf(const std::string& archive) const { return At("opt/app-" + Sha256Of(archive).substr(0, 12)); }

  static void Write(const std::string& path, const std::string& content) {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    WriteBytes(path, content);
  }
  // Writes a file as tar would, with the time that it had in an archive.
  void Unpacked(const std::string& path, const std::string& content) const {
    Write(At(path), content);
    const timespec times[] = {{kPackedTime, 0}, {kPackedTime, 0}};
    utimensat(AT_FDCWD, At(path).c_str(), times, 0);
  }
  // Returns when a file that is changed from now on gets a later time than any that was changed before.
  static void AwaitNextTick() {
    const absl::Time now = absl::Now();
    for (timespec coarse = {}; absl::TimeFromTimespec(coarse) <= now;) clock_gettime(CLOCK_REALTIME_COARSE, &coarse);
  }
  static void Bind(const std::string& source, const std::string& point) {
    ASSERT_EQ(mount(source.c_str(), point.c_str(), nullptr, MS_BIND, nullptr), 0) << point;
  }
  // Takes all the bytes that are free.
  void FillDisk(const std::string& path) const {
    struct statvfs disk = {};
    statvfs(root_.c_str(), &disk);
    const UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    const off_t size = lseek(file.get(), 0, SEEK_END);
    if (disk.f_bavail > 0) posix_fallocate(file.get(), size, static_cast<off_t>(disk.f_bavail * disk.f_frsize));
  }

  v1::StageArchive StagingOf(const std::string& archive) {
    store_[Sha256Of(archive)] = archive;
    v1::StageArchive act = stage_;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(archive));
    act.set_size(archive.size());
    act.set_keep(keep_);
    return act;
  }
  v1::ActionResult Run(const v1::StageArchive& act) const {
    std::vector<std::unique_ptr<Fetcher::Stub>> stubs;
    stubs.push_back(std::make_unique<StoreStub>(store_));
    Fetcher fetcher(std::move(stubs), SystemClock(), [](absl::Duration) {}, {});
    return StageArchive(act, fetcher, SystemWrite(), {"r-1", "node-01"}, places_);
  }
  v1::ActionResult Stage(const std::string& archive) { return Run(StagingOf(archive)); }
  v1::ActionResult Switch(const std::string& sha256) const {
    v1::SwitchArchive act = switch_;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(sha256);
    act.set_unit("app");
    *act.mutable_before() = ToProto(absl::Now() + absl::Minutes(1));
    const auto is_stopped = [](const std::string&) -> absl::StatusOr<std::string> { return "inactive"; };
    return SwitchArchive(act, is_stopped, SystemClock(), SystemWrite(), places_, [] { return absl::OkStatus(); });
  }
  v1::StageArchive StagingOfKept(const std::string& sha256) const {
    v1::StageArchive act = stage_;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(sha256);
    return act;
  }
  // Returns the answer of the last step that was tried.
  v1::ActionResult RollBack(const std::string& sha256) const {
    const v1::ActionResult staged = Run(StagingOfKept(sha256));
    return staged.outcome() == v1::ActionResult::OUTCOME_DONE ? Switch(sha256) : staged;
  }
  // Returns the digest that a rollback would ask for.
  std::string Deploy(const std::string& archive) {
    EXPECT_THAT(Stage(archive), Succeeds());
    const v1::ActionResult switched = Switch(Sha256Of(archive));
    EXPECT_THAT(switched, Succeeds());
    EXPECT_EQ(switched.archive().in_place_sha256(), Sha256Of(archive));
    return switched.archive().previous_sha256();
  }

  void SetJettyBase(const std::string& path) {
    static std::string base;
    base = path;
    places_.read_unit = [](const std::string&) -> decltype(places_.read_unit("")) {
      return UnitState{.environment = {{"JETTY_BASE", base}}};
    };
  }
  void Relink(const std::string& text) const {
    std::filesystem::remove(target_);
    std::filesystem::create_symlink(text, target_);
  }
  static std::vector<std::string> Below(const std::string& directory) {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
      paths.push_back(entry.path().lexically_relative(directory));
    }
    return paths;
  }
  std::vector<std::string> InOpt() const {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::directory_iterator(At("opt"))) paths.push_back(entry.path());
    return paths;
  }
  struct stat About(const std::string& path) const {
    struct stat about = {};
    EXPECT_EQ(stat((target_ + path).c_str(), &about), 0) << path;
    return about;
  }
  mode_t Mode(const std::string& path) const { return About(path).st_mode & 07777; }

  const TemporaryDirectory directory_;
  const std::string root_ = std::filesystem::canonical(directory_.path());
  StagerPlaces places_ = {.state_dir = At("state"),
                          .units = At("units"),
                          .releases = At("kept"),
                          .unpack = UnpackHere,
                          .read_unit = [](const std::string&) -> absl::StatusOr<UnitState> { return UnitState(); }};
  std::string target_ = At("opt/app");
  v1::ReleaseKind kind_ = v1::RELEASE_KIND_TREE;
  uint32_t keep_ = 3;
  // The actions begin as copies of these two.
  v1::StageArchive stage_;
  v1::SwitchArchive switch_;
  ArchiveStore store_;
};

inline std::string TreeVersion(const std::string& version, std::vector<Packed> more = {}) {
  more.insert(more.end(), {{"version", version}, {"lib/app.jar", "code " + version}, {"conf/app.ini", "default"}});
  return Pack("a.tar", more);
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_AGENT_ARCHIVE_NODE_FIXTURE_H_
