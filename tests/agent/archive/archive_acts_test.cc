#include "agent/archive/archive_acts.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/archive/staging_area.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"
#include "common/unique_fd.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/archive/packing.h"
#include "tests/testing/archive/zips.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;
namespace fs = std::filesystem;

// A coordinator that gives content out as it is told to.
class ScriptedFetchService final : public v1::FetchService::Service {
 public:
  std::string content;
  // Streams break after as many bytes, one after the other; then they are whole.
  std::vector<std::size_t> breaks;
  grpc::Status broken = {grpc::StatusCode::UNAVAILABLE, "the connection broke"};
  // What happens on the node meanwhile.
  std::function<void()> meanwhile = [] {};
  // Of the first stream; npos: none.
  std::size_t flip_at = std::string::npos;
  bool flip_always = false;
  std::vector<v1::FetchArchiveRequest> asked;

  grpc::Status FetchArchive(grpc::ServerContext*, const v1::FetchArchiveRequest* request,
                            grpc::ServerWriter<v1::FetchArchiveResponse>* writer) override {
    asked.push_back(*request);
    meanwhile();
    if (request->sha256() != Sha256Of(content)) return {grpc::StatusCode::NOT_FOUND, "no such content"};
    if (request->offset() > 0 && request->prefix_sha256() != Sha256Of(content.substr(0, request->offset()))) {
      return {grpc::StatusCode::FAILED_PRECONDITION, "begins otherwise"};
    }
    std::string sent = content;
    if (flip_at != std::string::npos && (flip_always || asked.size() == 1)) sent[flip_at] ^= 1;
    const std::size_t end = asked.size() <= breaks.size() ? request->offset() + breaks[asked.size() - 1] : sent.size();
    v1::FetchArchiveResponse response;
    response.set_size(sent.size());
    for (std::size_t at = request->offset(); at < end; at += kArchiveChunkBytes) {
      response.set_data(sent.substr(at, std::min(kArchiveChunkBytes, end - at)));
      writer->Write(response);
      response.clear_size();
    }
    if (request->offset() >= end) writer->Write(response);
    if (asked.size() <= breaks.size()) return broken;
    return grpc::Status::OK;
  }
};

class ArchiveActsTest : public testing::Test {
 protected:
  ArchiveActsTest() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(&service_);
    server_ = builder.BuildAndStart();
    service_.content = new_;
    fs::create_directory(directory_ / "webapps");
  }

  v1::StageArchive StageOf(const std::string& content, uint32_t keep = 2) const {
    v1::StageArchive act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(content));
    act.set_size(content.size());
    act.set_keep(keep);
    return act;
  }
  v1::ActionResult Stage(const v1::StageArchive& act) {
    std::vector<std::unique_ptr<Fetcher::Stub>> stubs;
    stubs.push_back(v1::FetchService::NewStub(
        grpc::CreateChannel(absl::StrCat("127.0.0.1:", port_), grpc::InsecureChannelCredentials())));
    Fetcher fetcher(std::move(stubs), clock_,
                    [this](absl::Duration pause) {
                      slept_ += pause;
                      clock_.Advance(pause);
                    },
                    {.bytes_per_second = act.bytes_per_second(), .most_idle_breaks = 3});
    return StageArchive(act, fetcher, write_, staged_for_, places_);
  }
  v1::ActionResult Stage(const std::string& content, uint32_t keep = 2) {
    service_.content = content;
    return Stage(StageOf(content, keep));
  }
  // A rollback does not state the size.
  v1::ActionResult StageKept(const std::string& content) {
    v1::StageArchive act = StageOf(content, 2);
    act.set_size(0);
    return Stage(act);
  }
  v1::ActionResult Switch(const std::string& content) {
    v1::SwitchArchive act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(content));
    act.set_unit("jetty9");
    *act.mutable_before() = ToProto(before_);
    return SwitchArchive(
        act,
        [this](const std::string& unit) {
          EXPECT_EQ(unit, "jetty9");
          return unit_state_;
        },
        clock_, write_, places_);
  }
  v1::ActionResult Drop(const std::string& content) {
    v1::DropStaged act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(content));
    return DropStaged(act, places_);
  }
  // Returns the path of the archive.
  std::string KeepAsEarlierVersions(const std::string& content) const {
    mkdir((directory_ / "webapps/.jettyfleet").c_str(), 0755);
    mkdir((directory_ / "webapps/.jettyfleet/app.war").c_str(), 0755);
    const std::string path = directory_ / ("webapps/.jettyfleet/app.war/" + Name(content));
    WriteBytes(path, content);
    return path;
  }
  std::string Hidden() const {
    const fs::path name = fs::path(target_).filename();
    const std::string real = fs::canonical(fs::path(target_).parent_path()) / name;
    return places_.releases + "/" + name.string() + "-" + Sha256Of(real).substr(0, 12);
  }
  std::string StagedPath(const std::string& content) const { return Hidden() + "/" + Sha256Of(content) + ".war"; }
  // Of archives, whole or in part.
  std::vector<std::string> InHidden() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(Hidden())) {
      const std::string name = entry.path().filename().string();
      const bool is_bookkeeping = name.ends_with("lock") || name.ends_with(".staged") || name == "reserve";
      if (!is_bookkeeping && name != "digests") names.push_back(name);
    }
    return names;
  }
  // File times are of the kernel's tick: until two acts have times of their own.
  void AwaitNextTick() const {
    const std::string path = directory_ / "tick";
    const auto changed = [&path] {
      WriteBytes(path, "x");
      struct stat about;
      return stat(path.c_str(), &about) == 0 ? absl::TimeFromTimespec(about.st_ctim) : absl::InfiniteFuture();
    };
    const absl::Time first = changed();
    while (changed() == first) {
    }
  }
  static std::string Name(const std::string& content) { return Sha256Of(content) + ".war"; }
  static mode_t Mode(const std::string& path) {
    struct stat about;
    return stat(path.c_str(), &about) == 0 ? about.st_mode & 07777 : 0;
  }

  const TemporaryDirectory directory_;
  StagerPlaces places_ = {.releases = directory_ / "kept",
                          .unpack = UnpackHere,
                          .read_unit = [](const std::string&) -> absl::StatusOr<UnitState> { return UnitState(); }};
  std::string target_ = directory_ / "webapps/app.war";
  v1::ReleaseKind kind_ = v1::RELEASE_KIND_UNSPECIFIED;
  const std::string old_ = ZipOfAbout(700000, 1);
  const std::string new_ = ZipOfAbout(1000000, 2);
  FakeClock clock_;
  absl::Time before_ = clock_.WallNow() + absl::Minutes(1);
  absl::Duration slept_;
  absl::StatusOr<std::string> unit_state_ = std::string("inactive");
  WriteCall write_ = SystemWrite();
  StagedFor staged_for_;
  ScriptedFetchService service_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

auto IsDone() { return testing::Property(&v1::ActionResult::outcome, v1::ActionResult::OUTCOME_DONE); }
auto Is(v1::ActionResult::Outcome outcome, const std::string& part) {
  return testing::AllOf(testing::Property(&v1::ActionResult::outcome, outcome),
                        testing::Property(&v1::ActionResult::message, HasSubstr(part)));
}
auto IsRefused(const std::string& part) { return Is(v1::ActionResult::OUTCOME_REFUSED, part); }
auto IsFailed(const std::string& part) { return Is(v1::ActionResult::OUTCOME_FAILED, part); }

MATCHER_P(Moves, bytes, "") { return arg.archive().moved_bytes() == static_cast<uint64_t>(bytes); }

TEST_F(ArchiveActsTest, NoSwitchPassesOnAFailedRead) {
  static std::string base;
  base = directory_ / "base";
  fs::create_directories(base);
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  const struct {
    const char* source;
    std::function<void()> fail;
    const char* named;
  } cases[] = {
      {"the unit's state", [this] { unit_state_ = absl::UnavailableError("no answer"); }, "no answer"},
      {"the unit's settings",
       [this] {
         places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
           return absl::UnavailableError("no answer");
         };
       },
       "no answer"},
      {"Jetty's work directory", [] { fs::create_symlink("work", base + "/work"); }, "/base/work"},
  };
  const auto repair = [this] {
    unit_state_ = "inactive";
    places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
      return UnitState{.environment = {{"JETTY_BASE", base}}};
    };
    fs::remove(base + "/work");
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(one.source);
    repair();
    one.fail();
    EXPECT_THAT(Switch(new_), IsRefused(one.named));
    EXPECT_TRUE(ReadBytes(target_) == old_);
  }
  repair();
  EXPECT_THAT(Switch(new_), IsDone());
}

TEST_F(ArchiveActsTest, StagesOutsideTheTargetsDirectoryAndLeavesItAlone) {
  WriteBytes(target_, old_);
  chmod(target_.c_str(), 0640);
  const v1::ActionResult staged = Stage(new_);
  EXPECT_THAT(staged, IsDone()) << staged.message();
  EXPECT_THAT(staged, Moves(new_.size()));
  EXPECT_EQ(ReadBytes(target_), old_);
  EXPECT_EQ(ReadBytes(StagedPath(new_)), new_);
  EXPECT_EQ(Mode(StagedPath(new_)), 0640u);
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Name(old_)));
  EXPECT_EQ(Mode(Hidden()), 0700u);
  EXPECT_FALSE(fs::exists(directory_ / "webapps/.jettyfleet"));
}

TEST_F(ArchiveActsTest, ADirectoryOfSeveralNodesIsRefused) {
  WriteBytes(target_, old_);
  staged_for_ = {"ro-1", "node-01"};
  EXPECT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Stage(new_), IsDone());
  staged_for_ = {"ro-1", "node-02"};
  EXPECT_THAT(Stage(new_), IsRefused("webapps is a directory shared by node-02 and node-01"));
  // What another operation left there says nothing: the disk may be a copy.
  staged_for_ = {"ro-2", "node-02"};
  EXPECT_THAT(Stage(new_), IsDone());
}

TEST_F(ArchiveActsTest, ANodeThatStagesAtTheSameMomentIsNamedRightly) {
  staged_for_ = {"ro-1", "node-01"};
  EXPECT_THAT(Stage(new_), IsDone());
  WriteBytes((fs::path(StagedPath(new_)).parent_path() / "staged-by-node-03.new").string(), "ro-1");
  EXPECT_THAT(Stage(new_), IsRefused("webapps is a directory shared by node-01 and node-03, so"));
}

TEST_F(ArchiveActsTest, TheFirstOneIsForAllToRead) {
  EXPECT_THAT(Stage(new_), IsDone());
  EXPECT_EQ(Mode(StagedPath(new_)), 0644u);
  EXPECT_FALSE(fs::exists(target_));
  const v1::ActionResult switched = Switch(new_);
  EXPECT_THAT(switched, IsDone()) << switched.message();
  EXPECT_EQ(switched.archive().previous_sha256(), "");
  EXPECT_EQ(ReadBytes(target_), new_);
}

TEST_F(ArchiveActsTest, WhatIsThereMovesNoBytes) {
  WriteBytes(target_, old_);
  EXPECT_THAT(Stage(new_), Moves(new_.size()));
  chmod(target_.c_str(), 0600);
  EXPECT_THAT(Stage(new_), testing::AllOf(IsDone(), Moves(0)));
  EXPECT_EQ(Mode(StagedPath(new_)), 0600u);
  // What is in place, too.
  EXPECT_THAT(Stage(old_), testing::AllOf(IsDone(), Moves(0)));
  EXPECT_EQ(service_.asked.size(), 1u);
}

TEST_F(ArchiveActsTest, TellsWhatIsInPlaceBeforeAnythingIsChanged) {
  EXPECT_EQ(Stage(new_).archive().in_place_sha256(), "");
  WriteBytes(target_, old_);
  EXPECT_EQ(Stage(new_).archive().in_place_sha256(), Sha256Of(old_));
}

TEST_F(ArchiveActsTest, ARollbackFetchesAReleaseThatTheNodeNeverHad) {
  WriteBytes(target_, old_);
  EXPECT_THAT(StageKept("unknown to the coordinator"), IsRefused("is no longer stored for"));
  EXPECT_THAT(StageKept(new_), testing::AllOf(IsDone(), Moves(new_.size())));
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_EQ(ReadBytes(target_), new_);
}

TEST_F(ArchiveActsTest, ARollbackFetchesATreeThatTheNodeNeverHad) {
  target_ = directory_ / "app";
  kind_ = v1::RELEASE_KIND_TREE;
  service_.content = Pack("a.tgz", {{"app-2/version", "2"}});
  EXPECT_THAT(StageKept(service_.content), testing::AllOf(IsDone(), Moves(service_.content.size())));
  EXPECT_THAT(Switch(service_.content), IsDone());
  EXPECT_EQ(ReadBytes(directory_ / "app/version"), "2");
}

TEST_F(ArchiveActsTest, ARollbackDoesNotFetchAKeptRelease) {
  WriteBytes(target_, old_);
  EXPECT_THAT(StageKept(old_), testing::AllOf(IsDone(), Moves(0)));
  EXPECT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Switch(new_), IsDone());
  service_.asked.clear();
  EXPECT_THAT(StageKept(old_), testing::AllOf(IsDone(), Moves(0)));
  EXPECT_THAT(Switch(old_), IsDone());
  EXPECT_EQ(ReadBytes(target_), old_);
  EXPECT_TRUE(service_.asked.empty());
}

TEST_F(ArchiveActsTest, BreaksAreGoneOnFrom) {
  service_.breaks = {300000, 1, 0, 0, 400000};
  const v1::ActionResult staged = Stage(new_);
  EXPECT_THAT(staged, IsDone()) << staged.message();
  EXPECT_THAT(staged, Moves(new_.size()));
  std::vector<uint64_t> offsets;
  for (const v1::FetchArchiveRequest& request : service_.asked) offsets.push_back(request.offset());
  EXPECT_THAT(offsets, ElementsAre(0, 300000, 300001, 300001, 300001, 700001));
  EXPECT_EQ(ReadBytes(StagedPath(new_)), new_);
}

TEST_F(ArchiveActsTest, AfterTooManyBreaksTheNextActGoesOn) {
  service_.breaks = {300000, 0, 0, 0};
  EXPECT_THAT(Stage(new_), IsFailed("the connection broke"));
  EXPECT_THAT(InHidden(), ElementsAre(Sha256Of(new_) + ".part"));
  service_.breaks = {};
  EXPECT_THAT(Stage(new_), testing::AllOf(IsDone(), Moves(new_.size() - 300000)));
}

TEST_F(ArchiveActsTest, ACoordinatorsTroubleCostsNothingOfWhatWasFetched) {
  for (const grpc::StatusCode trouble : {grpc::StatusCode::RESOURCE_EXHAUSTED, grpc::StatusCode::DATA_LOSS}) {
    ASSERT_THAT(Drop(new_), IsDone());
    service_.asked.clear();
    service_.breaks = {300000, 0, 0, 0};
    service_.broken = {trouble, "trouble of its own"};
    EXPECT_THAT(Stage(new_), IsFailed("fetching from the coordinator: trouble of its own"));
    EXPECT_EQ(fs::file_size(Hidden() + "/" + Sha256Of(new_) + ".part"), 300000u);
  }
}

TEST_F(ArchiveActsTest, AFlippedByteIsFetchedAnew) {
  service_.flip_at = 500000;
  const v1::ActionResult staged = Stage(new_);
  EXPECT_THAT(staged, testing::AllOf(IsDone(), Moves(2 * new_.size()))) << staged.message();
  EXPECT_EQ(ReadBytes(StagedPath(new_)), new_);
}

TEST_F(ArchiveActsTest, AByteThatIsAlwaysFlippedIsNeverStaged) {
  WriteBytes(target_, old_);
  service_.flip_at = 500000;
  service_.flip_always = true;
  EXPECT_THAT(Stage(new_), IsFailed("two downloads in a row did not match SHA-256"));
  EXPECT_THAT(InHidden(), ElementsAre(Name(old_)));
}

TEST_F(ArchiveActsTest, AnotherBeginningIsThrownAway) {
  service_.breaks = {300000, 0, 0, 0};
  EXPECT_THAT(Stage(new_), IsFailed("the connection broke"));
  WriteBytes(Hidden() + "/" + Sha256Of(new_) + ".part", old_);
  service_.breaks = {};
  EXPECT_THAT(Stage(new_), testing::AllOf(IsDone(), Moves(new_.size())));
}

TEST_F(ArchiveActsTest, TheCoordinatorsRefusal) {
  service_.content = old_;
  EXPECT_THAT(Stage(StageOf(new_)), IsFailed("fetching from the coordinator: no such content"));
  v1::StageArchive act = StageOf(old_);
  act.set_size(act.size() + 1);
  EXPECT_THAT(Stage(act), IsFailed("bytes, not"));
}

TEST_F(ArchiveActsTest, AFullDiskLeavesNothingHalfMade) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(old_), IsDone());
  int writes = 0;
  write_ = [&writes](int fd, const void* data, std::size_t size) -> ssize_t {
    if (++writes == 1) return write(fd, data, size / 2);
    errno = ENOSPC;
    return -1;
  };
  const v1::ActionResult full = Stage(new_);
  EXPECT_THAT(full, IsFailed(Hidden() + "/" + Sha256Of(new_) + ".part: No space left on device"));
  EXPECT_THAT(InHidden(), ElementsAre(Name(old_)));
  EXPECT_EQ(ReadBytes(target_), old_);
  write_ = SystemWrite();
  EXPECT_THAT(Stage(new_), testing::AllOf(IsDone(), Moves(new_.size())));
}

TEST_F(ArchiveActsTest, Pacing) {
  v1::StageArchive act = StageOf(new_);
  act.set_bytes_per_second(100000);
  EXPECT_THAT(Stage(act), IsDone());
  EXPECT_EQ(absl::ToInt64Seconds(slept_), static_cast<int64_t>(new_.size() / 100000));
}

TEST_F(ArchiveActsTest, WhatABreakTookIsNotCaughtUp) {
  v1::StageArchive act = StageOf(new_);
  act.set_bytes_per_second(100000);
  service_.breaks = {500000};
  service_.meanwhile = [this] { clock_.Advance(absl::Seconds(60)); };
  EXPECT_THAT(Stage(act), IsDone());
  EXPECT_GE(slept_, absl::Seconds(static_cast<int64_t>(new_.size() / 100000)));
}

TEST_F(ArchiveActsTest, SwitchesAFileAndBack) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  const fs::file_time_type long_ago = fs::last_write_time(target_) - std::chrono::hours(1000);
  fs::last_write_time(target_, long_ago);
  const v1::ActionResult switched = Switch(new_);
  EXPECT_THAT(switched, IsDone()) << switched.message();
  EXPECT_EQ(switched.archive().in_place_sha256(), Sha256Of(new_));
  EXPECT_EQ(switched.archive().previous_sha256(), Sha256Of(old_));
  EXPECT_EQ(ReadBytes(target_), new_);
  EXPECT_TRUE(fs::is_regular_file(fs::symlink_status(target_)));
  const v1::ActionResult back = Switch(old_);
  EXPECT_THAT(back, IsDone()) << back.message();
  EXPECT_EQ(ReadBytes(target_), old_);
  // Newer than whatever Jetty has unpacked.
  EXPECT_GT(fs::last_write_time(target_), long_ago + std::chrono::hours(999));
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Name(old_)));
}

TEST_F(ArchiveActsTest, SwitchesALinkAndBack) {
  WriteBytes(directory_ / "app-1.war", old_);
  fs::create_symlink("../app-1.war", target_);
  ASSERT_THAT(Stage(new_), IsDone());
  const v1::ActionResult switched = Switch(new_);
  EXPECT_THAT(switched, IsDone()) << switched.message();
  EXPECT_EQ(switched.archive().previous_sha256(), Sha256Of(old_));
  // Jetty follows the link and takes the application's name from the last part.
  EXPECT_EQ(fs::canonical(target_).filename(), "app-1.war");
  EXPECT_EQ(ReadBytes(target_), new_);
  EXPECT_EQ(ReadBytes(directory_ / "app-1.war"), old_);
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(Switch(old_), IsDone());
    EXPECT_EQ(ReadBytes(target_), old_);
    EXPECT_EQ(fs::canonical(target_).filename(), "app-1.war");
    EXPECT_THAT(Switch(new_), IsDone());
    EXPECT_EQ(ReadBytes(target_), new_);
  }
}

TEST_F(ArchiveActsTest, ALinkToADigestGetsItsOwnNameBack) {
  KeepAsEarlierVersions(old_);
  fs::create_symlink(".jettyfleet/app.war/" + Name(old_), target_);
  ASSERT_THAT(Stage(new_), IsDone());
  EXPECT_EQ(ReadBytes(target_), old_) << "the running server still needs it";
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_EQ(fs::canonical(target_).filename(), "app.war");
  EXPECT_FALSE(fs::exists(directory_ / "webapps/.jettyfleet"));
  EXPECT_THAT(Switch(old_), IsDone());
  EXPECT_EQ(ReadBytes(target_), old_);
}

TEST_F(ArchiveActsTest, RollsBackToWhatAnEarlierVersionKept) {
  KeepAsEarlierVersions(old_);
  fs::create_hard_link(KeepAsEarlierVersions(new_), target_);
  ASSERT_THAT(StageKept(old_), IsDone());
  EXPECT_FALSE(fs::exists(directory_ / "webapps/.jettyfleet"));
  EXPECT_THAT(Switch(old_), IsDone());
  EXPECT_EQ(ReadBytes(target_), old_);
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Name(old_)));
}

TEST_F(ArchiveActsTest, SwitchesToWhatAnEarlierVersionStaged) {
  WriteBytes(target_, old_);
  KeepAsEarlierVersions(new_);
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_EQ(ReadBytes(target_), new_);
}

TEST_F(ArchiveActsTest, SwitchesAJarThatStartsItself) {
  target_ = directory_ / "webapps/app.jar";
  kind_ = v1::RELEASE_KIND_FILE;
  WriteBytes(target_, old_);
  chmod(target_.c_str(), 0500);
  ASSERT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_EQ(ReadBytes(target_), new_);
  EXPECT_EQ(Mode(target_), 0500u);
  EXPECT_THAT(Switch(old_), IsDone());
  EXPECT_EQ(ReadBytes(target_), old_);
}

TEST_F(ArchiveActsTest, FetchesATreeOnceAndSwitchesItOnlyWhileTheUnitIsDown) {
  target_ = directory_ / "app";
  kind_ = v1::RELEASE_KIND_TREE;
  const std::string tree = Pack("a.tgz", {{"app-2/version", "2"}});
  EXPECT_THAT(StageKept(tree), IsRefused("is no longer stored for"));
  EXPECT_THAT(Stage("not a tar"), IsFailed("unsupported format"));
  EXPECT_THAT(InHidden(), IsEmpty());
  EXPECT_THAT(Stage(tree), testing::AllOf(IsDone(), Moves(tree.size())));
  EXPECT_THAT(Stage(tree), testing::AllOf(IsDone(), Moves(0)));
  unit_state_ = std::string("active");
  EXPECT_THAT(Switch(tree), IsRefused("only while its unit is stopped"));
  unit_state_ = std::string("inactive");
  EXPECT_THAT(Switch(tree), IsDone());
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
  EXPECT_THAT(Drop(tree), IsRefused("is the deployed archive"));
}

TEST_F(ArchiveActsTest, TheSameSwitchAgainChangesNothing) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  ASSERT_THAT(Switch(new_), IsDone());
  // Its answer was lost, and Jetty has been started meanwhile.
  unit_state_ = std::string("active");
  before_ = clock_.WallNow();
  const v1::ActionResult again = Switch(new_);
  EXPECT_THAT(again, IsDone()) << again.message();
  EXPECT_EQ(again.archive().in_place_sha256(), Sha256Of(new_));
  EXPECT_EQ(again.archive().previous_sha256(), "");
}

TEST_F(ArchiveActsTest, RefusesAtTheWrongMoment) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  const auto refuses = [this](const std::string& why) {
    const v1::ActionResult refused = Switch(new_);
    EXPECT_THAT(refused, IsRefused(why));
    EXPECT_EQ(refused.archive().in_place_sha256(), Sha256Of(old_));
    EXPECT_EQ(ReadBytes(target_), old_);
    EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Name(old_)));
  };
  for (const char* state : {"active", "activating", "deactivating", "reloading", ""}) {
    unit_state_ = std::string(state);
    refuses("an archive is replaced only while its unit is stopped");
  }
  unit_state_ = absl::UnavailableError("no bus");
  refuses("cannot find out whether jetty9 is running: no bus");
  unit_state_ = std::string("failed");
  before_ = clock_.WallNow();
  refuses("too late");
  before_ = clock_.WallNow() + absl::Nanoseconds(1);
  EXPECT_THAT(Switch(new_), IsDone());
}

TEST_F(ArchiveActsTest, RefusesWhatIsNotStagedOrDamaged) {
  WriteBytes(target_, old_);
  EXPECT_THAT(Switch(new_), IsRefused("has not fetched the archive yet"));
  ASSERT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Switch(SmallZip()), IsRefused("has not been fetched to this node"));
  std::string flipped = new_;
  flipped[500000] ^= 1;
  WriteBytes(StagedPath(new_), flipped);
  EXPECT_THAT(Switch(new_), IsRefused("or was damaged"));
  EXPECT_EQ(ReadBytes(target_), old_);
  EXPECT_THAT(Stage(new_), testing::AllOf(IsDone(), Moves(new_.size())));
  EXPECT_THAT(Switch(new_), IsDone());
}

// A crash between the link's making and the rename leaves `next`; the next switch makes its own.
TEST_F(ArchiveActsTest, ACrashBeforeTheRename) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  fs::create_hard_link(StagedPath(old_), Hidden() + "/next");
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_EQ(ReadBytes(target_), new_);
}

TEST_F(ArchiveActsTest, OlderVersionsGo) {
  WriteBytes(target_, old_);
  std::vector<std::string> versions;
  for (uint32_t seed = 10; seed < 14; ++seed) {
    versions.push_back(ZipOfAbout(1000, seed));
    AwaitNextTick();
    ASSERT_THAT(Stage(versions.back(), /*keep=*/1), IsDone());
    AwaitNextTick();
    ASSERT_THAT(Switch(versions.back()), IsDone());
  }
  // In place, and the ones before it that the last staging left and the last switch put away.
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(versions[3]), Name(versions[2]), Name(versions[1])));
  EXPECT_THAT(Stage(versions[3], /*keep=*/0), IsDone());
  EXPECT_THAT(InHidden(), ElementsAre(Name(versions[3])));
}

TEST_F(ArchiveActsTest, VersionsThatWereOnlyStagedDoNotDisplaceThePreviousOne) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  ASSERT_THAT(Switch(new_), IsDone());
  for (uint32_t seed = 10; seed < 14; ++seed) {
    AwaitNextTick();
    ASSERT_THAT(Stage(ZipOfAbout(1000, seed)), IsDone());
  }
  EXPECT_THAT(InHidden(),
              UnorderedElementsAre(Name(new_), Name(old_), Name(ZipOfAbout(1000, 13)), Name(ZipOfAbout(1000, 12))));
}

TEST_F(ArchiveActsTest, WhatIsInPlaceIsKeptWhateverElseGoes) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_, /*keep=*/0), IsDone());
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Name(old_)));
}

// What was put in place during a fetch is not cleared away as one that is left over.
TEST_F(ArchiveActsTest, ASwitchWhileAnotherIsStaged) {
  WriteBytes(directory_ / "app-1.war", old_);
  fs::create_symlink("../app-1.war", target_);
  ASSERT_THAT(Stage(new_), IsDone());
  service_.meanwhile = [this] { EXPECT_THAT(Switch(new_), IsDone()); };
  ASSERT_THAT(Stage(SmallZip(), /*keep=*/0), IsDone());
  EXPECT_EQ(ReadBytes(target_), new_);
  // With the folder that the link leads through.
  EXPECT_THAT(InHidden(), UnorderedElementsAre(Name(new_), Sha256Of(new_), Name(SmallZip())));
}

TEST_F(ArchiveActsTest, JettyGetsThroughWhateverOurUmaskIs) {
  WriteBytes(directory_ / "app-1.war", old_);
  fs::create_symlink("../app-1.war", target_);
  const mode_t before = umask(0077);
  EXPECT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Switch(new_), IsDone());
  umask(before);
  EXPECT_EQ(Mode(places_.releases), 0755u);
  EXPECT_EQ(Mode(Hidden()), 0711u);
  EXPECT_EQ(Mode(fs::canonical(target_).parent_path()), 0755u);
}

TEST_F(ArchiveActsTest, Drops) {
  WriteBytes(target_, old_);
  EXPECT_THAT(Drop(new_), IsDone());
  ASSERT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Drop(old_), IsRefused("is the deployed archive"));
  EXPECT_THAT(Drop(new_), IsDone());
  EXPECT_THAT(Drop(new_), IsDone());
  EXPECT_THAT(InHidden(), ElementsAre(Name(old_)));
}

TEST_F(ArchiveActsTest, NobodyElsesDirectory) {
  fs::create_directory(directory_ / "elsewhere");
  fs::create_directory_symlink(directory_ / "elsewhere", directory_ / "kept");
  EXPECT_THAT(Stage(new_), IsRefused("cannot open"));
  EXPECT_TRUE(fs::is_empty(directory_ / "elsewhere"));
  fs::remove(directory_ / "kept");
  fs::create_directory(directory_ / "kept");
  chmod((directory_ / "kept").c_str(), 0777);
  EXPECT_THAT(Stage(new_), IsRefused("is accessible to other users"));
}

// What others may have made stays as it is, whoever may write beside it.
class OthersFilesTest : public ArchiveActsTest {
 protected:
  OthersFilesTest() {
    chmod(directory_.path().c_str(), 0755);
    chmod((directory_ / "webapps").c_str(), 0777);
    fs::create_directory(directory_ / "secret");
    WriteBytes(secret_, old_);
    chmod(secret_.c_str(), 0600);
    stat(secret_.c_str(), &before_secret_);
  }
  void ExpectSecretUntouched() const {
    struct stat now;
    ASSERT_EQ(stat(secret_.c_str(), &now), 0);
    EXPECT_EQ(now.st_mode & 07777, 0600u);
    EXPECT_EQ(now.st_uid, before_secret_.st_uid);
    EXPECT_EQ(now.st_nlink, before_secret_.st_nlink);
    // Of a change of names, owner, mode or content.
    EXPECT_EQ(absl::TimeFromTimespec(now.st_ctim), absl::TimeFromTimespec(before_secret_.st_ctim));
  }

  const std::string secret_ = directory_ / "secret/shadow";
  struct stat before_secret_ = {};
};

TEST_F(OthersFilesTest, ALinkLeadsToNoChangeOfWhatItNames) {
  fs::create_symlink(secret_, target_);
  const v1::ActionResult first = StageKept(old_);
  ExpectSecretUntouched();
  if (geteuid() == 0) {
    EXPECT_THAT(first, IsRefused("can replace this file but is not allowed to read it"));
    EXPECT_FALSE(fs::exists(StagedPath(old_)));
  } else {
    EXPECT_THAT(first, IsDone()) << "only root may read more than others";
  }
  fs::remove(target_);
  WriteBytes(target_, "mine");
  chmod(target_.c_str(), 0666);
  StageKept(old_);
  ExpectSecretUntouched();
}

TEST_F(OthersFilesTest, WhatWasKeptAsASecondNameIsCopied) {
  // As version 0.1 left it.
  WriteBytes(target_, new_);
  chmod(target_.c_str(), 0644);
  ASSERT_THAT(Stage(new_), IsDone());
  chmod(secret_.c_str(), 0644);
  fs::create_hard_link(secret_, StagedPath(old_));
  stat(secret_.c_str(), &before_secret_);
  ASSERT_THAT(StageKept(old_), testing::AllOf(IsDone(), Moves(0)));
  const v1::ActionResult back = Switch(old_);
  EXPECT_THAT(back, IsDone()) << back.message();
  EXPECT_EQ(ReadBytes(target_), old_);
  EXPECT_FALSE(fs::equivalent(target_, secret_));
  struct stat now;
  ASSERT_EQ(stat(secret_.c_str(), &now), 0);
  EXPECT_EQ(absl::TimeFromTimespec(now.st_mtim), absl::TimeFromTimespec(before_secret_.st_mtim));
  EXPECT_EQ(now.st_nlink, 1u);
}

TEST_F(OthersFilesTest, ASecondNameOfWhatIsHiddenIsNotUsed) {
  if (geteuid() != 0) GTEST_SKIP() << "only root may read more than others";
  WriteBytes(target_, new_);
  ASSERT_THAT(Stage(new_), IsDone());
  fs::create_hard_link(secret_, StagedPath(old_));
  EXPECT_THAT(StageKept(old_), IsFailed("is not allowed to read it"));
  EXPECT_THAT(Switch(old_), IsRefused("is not allowed to read it"));
  EXPECT_EQ(ReadBytes(target_), new_);
  EXPECT_EQ(Mode(secret_), 0600u);
}

TEST_F(OthersFilesTest, NoLinkIsFollowedOnTheWay) {
  fs::create_directory(directory_ / "elsewhere");
  fs::create_directory_symlink(directory_ / "elsewhere", directory_ / "webapps/deeper");
  v1::StageArchive act = StageOf(new_);
  act.set_target(directory_ / "webapps/deeper/app.war");
  EXPECT_THAT(Stage(act), IsRefused("deeper is a symbolic link that"));
  EXPECT_TRUE(fs::is_empty(directory_ / "elsewhere"));
}

TEST_F(OthersFilesTest, APipeInTheWayHoldsNothingUp) {
  ASSERT_EQ(mkfifo(target_.c_str(), 0666), 0);
  EXPECT_THAT(Stage(new_), IsRefused("is neither a file nor a link to one"));
  EXPECT_THAT(Switch(new_), IsRefused("is neither a file nor a link to one"));
}

TEST_F(OthersFilesTest, NobodysLockHoldsAnActUp) {
  WriteBytes(target_, old_);
  ASSERT_THAT(Stage(new_), IsDone());
  std::vector<UniqueFd> held;
  for (const std::string& path : {Hidden(), StagedPath(new_), StagedPath(old_), target_}) {
    held.emplace_back(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    ASSERT_EQ(flock(held.back().get(), LOCK_EX | LOCK_NB), 0) << path;
  }
  const absl::Time began = absl::Now();
  EXPECT_THAT(Stage(new_), IsDone());
  EXPECT_THAT(Switch(new_), IsDone());
  EXPECT_LT(absl::Now() - began, KeptDirectory::kLockTimeout);
  EXPECT_EQ(Mode(Hidden() + "/lock"), 0600u);
}

TEST_F(ArchiveActsTest, AnotherActIsWaitedForWithAnEnd) {
  const auto one = StagingArea::Open(target_, places_.releases, /*make=*/true);
  const auto other = StagingArea::Open(target_, places_.releases, /*make=*/true);
  ASSERT_TRUE(one.ok() && other.ok());
  EXPECT_TRUE((*one)->Lock().ok());
  EXPECT_TRUE((*one)->Lock().ok());
  const absl::Status held = (*other)->Lock(absl::Milliseconds(50));
  EXPECT_EQ(held.code(), absl::StatusCode::kAborted);
  EXPECT_THAT(std::string(held.message()), HasSubstr("app.war has been running for 50ms; try again"));
}

// Bytes that this process has read so far.
uint64_t BytesRead() {
  std::ifstream io("/proc/self/io");
  std::string name;
  uint64_t bytes = 0;
  io >> name >> bytes;
  EXPECT_EQ(name, "rchar:");
  return bytes;
}

TEST_F(ArchiveActsTest, ASwitchReadsNoLargeArchiveAgain) {
  const std::string large = ZipOfAbout(ContentMemory::kWorthIt, 7);
  const std::string larger = ZipOfAbout(ContentMemory::kWorthIt + 1000, 8);
  ASSERT_THAT(Stage(large), IsDone());
  ASSERT_THAT(Switch(large), IsDone());
  ASSERT_THAT(Stage(larger), IsDone());
  const uint64_t before = BytesRead();
  ASSERT_THAT(Switch(larger), IsDone());
  ASSERT_THAT(Switch(large), IsDone());
  EXPECT_LT(BytesRead() - before, 1u << 20);
  // What has changed is read.
  std::fstream(StagedPath(larger), std::ios::in | std::ios::out | std::ios::binary).seekp(5000) << "other";
  EXPECT_THAT(Switch(larger), IsRefused("or was damaged"));
  EXPECT_EQ(ReadBytes(target_), large);
}

TEST_F(ArchiveActsTest, WrongTargets) {
  fs::create_directory(target_);
  EXPECT_THAT(Stage(new_), IsRefused("is neither a file nor a link to one"));
  fs::remove(target_);
  fs::create_symlink("nowhere.war", target_);
  EXPECT_THAT(Stage(new_), IsRefused("is a broken link"));
  v1::StageArchive act = StageOf(new_);
  act.set_target(directory_ / "missing/app.war");
  EXPECT_THAT(Stage(act), IsRefused("there is no directory"));
  act.set_target("/srv/../etc/passwd");
  act.set_kind(v1::RELEASE_KIND_FILE);
  EXPECT_THAT(Stage(act), IsRefused("is not a valid deployment path"));
}

}  // namespace
}  // namespace jettyfleet
