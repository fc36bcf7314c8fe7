#include "coordinator/server/archive/archive_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/archive/archive_name.h"
#include "common/configuration/configuration_set.h"
#include "tests/coordinator/archive/archive_store.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr absl::StatusCode kOk = absl::StatusCode::kOk;

class ArchiveDeskTest : public testing::Test {
 protected:
  ArchiveDeskTest() { Restart(); }

  // A new coordinator on the same disk.
  void Restart() {
    store_.reset();
    store_ = std::make_unique<RunningStore>(
        directory_.path(), limits_, [this](const std::string&) -> absl::StatusOr<uint64_t> { return free_; }, write_);
  }

  std::vector<std::string> Stored() const { return Names("/content"); }
  std::vector<std::string> Arriving() const { return Names("/incoming"); }
  std::vector<std::string> Names(const std::string& folder) const {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory_.path() + folder)) {
      names.push_back(entry.path().filename().string());
    }
    return names;
  }
  std::string ContentPath(const std::string& content) const {
    return directory_.path() + "/content/" + Sha256Of(content);
  }
  std::vector<std::string> Listed() {
    std::vector<std::string> listed;
    const v1::ListArchivesResponse list = store_->List();
    for (const v1::ArchiveEntry& entry : list.entries()) listed.push_back(entry.name() + " " + entry.version());
    return listed;
  }

  const TemporaryDirectory directory_;
  StoreLimits limits_;
  uint64_t free_ = uint64_t{100} << 30;
  WriteCall write_ = SystemWrite();
  std::unique_ptr<RunningStore> store_;
  const std::string zip_ = ZipOfAbout(1000000, 1);
  const std::string other_ = ZipOfAbout(1000000, 2);
};

#define EXPECT_CODE(expression, expected_code, part)                   \
  do {                                                                 \
    const absl::Status found = (expression);                           \
    EXPECT_EQ(found.code(), absl::StatusCode::expected_code) << found; \
    EXPECT_THAT(std::string(found.message()), HasSubstr(part));        \
  } while (false)

TEST_F(ArchiveDeskTest, APushIsStoredNamedAndSurvivesARestart) {
  const auto there = store_->Prepare(HeaderOf("1", zip_));
  ASSERT_TRUE(there.ok()) << there.status();
  EXPECT_EQ(there->present_bytes(), 0u);
  const auto pushed = store_->Push(HeaderOf("1", zip_), zip_);
  ASSERT_TRUE(pushed.ok()) << pushed.status();
  EXPECT_EQ(pushed->moved_bytes(), zip_.size());
  Restart();
  const v1::ListArchivesResponse list = store_->List();
  ASSERT_EQ(list.entries_size(), 1);
  EXPECT_EQ(list.entries(0).sha256(), Sha256Of(zip_));
  EXPECT_EQ(list.entries(0).pushed_by(), "operator alice");
  EXPECT_EQ(list.entries(0).why(), "ticket 7");
  EXPECT_EQ(list.entries(0).pushed_at().seconds(), 1763900000);
  EXPECT_EQ(list.stored_bytes(), zip_.size());
  EXPECT_EQ(ReadBytes(ContentPath(zip_)), zip_);
  EXPECT_THAT(Arriving(), IsEmpty());
}

TEST_F(ArchiveDeskTest, WhatIsThereMovesNoBytes) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  for (const char* version : {"1", "2"}) {
    v1::PushHeader header = HeaderOf(version, zip_);
    const auto there = store_->Prepare(header);
    ASSERT_TRUE(there.ok()) << there.status();
    EXPECT_EQ(there->present_bytes(), zip_.size());
    EXPECT_EQ(there->present_sha256(), Sha256Of(zip_));
    header.set_offset(zip_.size());
    const auto pushed = store_->Push(header, zip_);
    ASSERT_TRUE(pushed.ok()) << pushed.status();
    EXPECT_EQ(pushed->moved_bytes(), 0u);
    EXPECT_EQ(pushed->entry().version(), version);
  }
  EXPECT_THAT(Listed(), ElementsAre("app 1", "app 2"));
  EXPECT_EQ(Stored().size(), 1u);
}

TEST_F(ArchiveDeskTest, PushedAgainAnArchiveCanOnlyLoseItsWayBack) {
  std::vector<bool> known;
  for (const bool marked : {false, true, false}) {
    v1::PushHeader header = HeaderOf("1", zip_);
    header.set_cannot_go_back(marked);
    header.set_offset(known.empty() ? 0 : zip_.size());
    ASSERT_TRUE(store_->Push(header, zip_).ok());
    known.push_back(store_->List().entries(0).cannot_go_back());
  }
  EXPECT_THAT(known, ElementsAre(false, true, true));
  Restart();
  ASSERT_EQ(store_->List().entries_size(), 1);
  EXPECT_TRUE(store_->List().entries(0).cannot_go_back());
}

TEST_F(ArchiveDeskTest, AVersionIsNeverAnotherContent) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  EXPECT_CODE(store_->Prepare(HeaderOf("1", other_)).status(), kAlreadyExists, "app 1 already exists with different content");
  EXPECT_CODE(store_->Push(HeaderOf("1", other_), other_).status(), kAlreadyExists,
              "use another version for this file");
  EXPECT_EQ(store_->List().entries(0).sha256(), Sha256Of(zip_));
  EXPECT_EQ(Stored().size(), 1u);
}

TEST_F(ArchiveDeskTest, ABrokenPushGoesOnWhereItBroke) {
  {
    auto push = store_->Begin(HeaderOf("1", zip_));
    ASSERT_TRUE(push.ok()) << push.status();
    ASSERT_TRUE(store_->Write(*push, zip_.substr(0, 200000)).ok());
    EXPECT_CODE(store_->Finish(*std::move(push)).status(), kAborted, "ended after 200000 of 1000");
  }
  Restart();
  v1::PushHeader header = HeaderOf("1", zip_);
  const auto there = store_->Prepare(header);
  ASSERT_TRUE(there.ok()) << there.status();
  EXPECT_EQ(there->present_bytes(), 200000u);
  EXPECT_EQ(there->present_sha256(), Sha256Of(zip_.substr(0, 200000)));
  header.set_offset(200001);
  EXPECT_CODE(store_->Begin(header).status(), kFailedPrecondition, "only 200000 bytes");
  header.set_offset(200000);
  const auto pushed = store_->Push(header, zip_);
  ASSERT_TRUE(pushed.ok()) << pushed.status();
  EXPECT_EQ(pushed->moved_bytes(), zip_.size() - 200000);
  EXPECT_EQ(ReadBytes(ContentPath(zip_)), zip_);
}

// Whole and synced, but without its name: as much is there as had arrived, and nothing is named.
TEST_F(ArchiveDeskTest, ACrashBeforeTheRename) {
  WriteBytes(directory_ / "incoming/" + Sha256Of(zip_) + ".part", zip_);
  Restart();
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_THAT(Stored(), IsEmpty());
  v1::PushHeader header = HeaderOf("1", zip_);
  header.set_offset(store_->Prepare(header)->present_bytes());
  EXPECT_EQ(header.offset(), zip_.size());
  const auto pushed = store_->Push(header, zip_);
  ASSERT_TRUE(pushed.ok()) << pushed.status();
  EXPECT_EQ(pushed->moved_bytes(), 0u);
}

// Named nowhere, because the coordinator died in between: gone with the first clearing up, unless something needs it.
TEST_F(ArchiveDeskTest, ACrashBetweenRenameAndName) {
  WriteBytes(ContentPath(zip_), zip_);
  WriteBytes(ContentPath(other_), other_);
  Restart();
  store_->desk().Hold("r-1", "blue", {Sha256Of(other_)});
  store_->desk().Start();
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_THAT(Stored(), ElementsAre(Sha256Of(other_)));
  store_->desk().Release("r-1");
  store_->desk().Start();
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(ArchiveDeskTest, AFlippedByteIsRefusedAndForgotten) {
  std::string flipped = zip_;
  flipped[500000] ^= 1;
  EXPECT_CODE(store_->Push(HeaderOf("1", zip_), flipped).status(), kDataLoss,
              "has arrived with SHA-256 " + Sha256Of(flipped));
  EXPECT_THAT(Arriving(), IsEmpty());
  EXPECT_THAT(Stored(), IsEmpty());
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(ArchiveDeskTest, OneContentHasOneKind) {
  v1::PushHeader header = HeaderOf("1", SmallZip());
  header.set_kind(v1::RELEASE_KIND_TREE);
  EXPECT_EQ(store_->Push(header, SmallZip())->entry().kind(), v1::RELEASE_KIND_TREE);
  header.set_kind(v1::RELEASE_KIND_FILE);
  EXPECT_CODE(store_->Push(header, "").status(), kAlreadyExists,
              "archive app 1 was already pushed with this content as a tree");
  ASSERT_TRUE(store_->Remove("app", "1").ok());
  EXPECT_EQ(store_->Push(header, SmallZip())->entry().kind(), v1::RELEASE_KIND_FILE);
}

TEST_F(ArchiveDeskTest, WhatIsNoZipIsRefused) {
  const std::string html = "<html>404 not found</html>";
  EXPECT_CODE(store_->Push(HeaderOf("1", html), html).status(), kInvalidArgument, "archive app 1 is not a zip");
  EXPECT_THAT(Arriving(), IsEmpty());
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(ArchiveDeskTest, AConfigurationThatCallsItselfANodesOwnIsRefused) {
  v1::ConfigurationSet set;
  set.add_files()->set_path("start.ini");
  const std::string plain = SerializeConfiguration(set);
  EXPECT_CODE(store_->Push(HeaderOf("1", plain), plain).status(), kOk, "");
  set.set_verbatim(true);
  const std::string verbatim = SerializeConfiguration(set);
  EXPECT_CODE(store_->Push(HeaderOf("2", verbatim), verbatim).status(), kInvalidArgument, "a copy taken from a node");
}

TEST_F(ArchiveDeskTest, TwoPushesOfTheSameContent) {
  const auto first = store_->Begin(HeaderOf("1", zip_));
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_CODE(store_->Begin(HeaderOf("2", zip_)).status(), kAborted, "try again");
}

TEST_F(ArchiveDeskTest, TwoPushesOfOneVersion) {
  const auto first = store_->Begin(HeaderOf("1", zip_));
  const auto second = store_->Begin(HeaderOf("1", other_));
  ASSERT_TRUE(first.ok() && second.ok()) << first.status() << second.status();
  for (std::size_t at = 0; at < zip_.size(); at += 250000) {
    ASSERT_TRUE(store_->Write(*first, zip_.substr(at, 250000)).ok());
    ASSERT_TRUE(store_->Write(*second, other_.substr(at, 250000)).ok());
  }
  EXPECT_TRUE(store_->Finish(*first).ok());
  EXPECT_CODE(store_->Finish(*second).status(), kAlreadyExists, "app 1 already exists with different content");
  EXPECT_THAT(Stored(), ElementsAre(Sha256Of(zip_)));
}

TEST_F(ArchiveDeskTest, MoreThanAnnounced) {
  const auto push = store_->Begin(HeaderOf("1", SmallZip()));
  ASSERT_TRUE(push.ok());
  EXPECT_CODE(store_->Write(*push, SmallZip() + "x"), kInvalidArgument, "the upload is larger than the");
  const auto large = store_->Begin(HeaderOf("1", zip_));
  ASSERT_TRUE(large.ok());
  EXPECT_CODE(store_->Write(*large, std::string(kArchiveChunkBytes + 1, 'x')), kInvalidArgument, "limit of 1048576");
}

TEST_F(ArchiveDeskTest, ANearlyFullDiskIsRefusedBeforehand) {
  free_ = limits_.keep_free_bytes + zip_.size() - 1;
  EXPECT_CODE(store_->Prepare(HeaderOf("1", zip_)).status(), kResourceExhausted,
              "1025 MiB free at " + directory_.path());
  EXPECT_CODE(store_->Push(HeaderOf("1", zip_), zip_).status(), kResourceExhausted, "jettyfleet archive remove");
  EXPECT_THAT(Arriving(), IsEmpty());
  free_ += 1;
  EXPECT_EQ(store_->Prepare(HeaderOf("1", zip_)).status().code(), kOk);
}

TEST_F(ArchiveDeskTest, ADiskThatFillsUpMeanwhileKeepsNothingHalfMade) {
  int writes = 0;
  write_ = [&writes](int fd, const void* data, std::size_t size) -> ssize_t {
    if (++writes <= 2) return write(fd, data, size);
    errno = ENOSPC;
    return -1;
  };
  Restart();
  EXPECT_CODE(store_->Push(HeaderOf("1", zip_), zip_).status(), kResourceExhausted, "No space left on device");
  EXPECT_THAT(Arriving(), IsEmpty());
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(ArchiveDeskTest, Limits) {
  limits_.most_bytes = 3 * zip_.size() / 2;
  Restart();
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  EXPECT_CODE(store_->Push(HeaderOf("2", other_), other_).status(), kResourceExhausted, "stores 1 MiB of archives");
  limits_ = {.most_contents = 1};
  Restart();
  EXPECT_CODE(store_->Push(HeaderOf("2", other_), other_).status(), kResourceExhausted, "stores 1 archives; the limit is 1");
}

TEST_F(ArchiveDeskTest, RemovingFreesWhatNothingElseNeeds) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  v1::PushHeader same = HeaderOf("2", zip_);
  same.set_offset(zip_.size());
  ASSERT_TRUE(store_->Push(same, zip_).ok());
  store_->desk().Hold("r-1", "blue", {Sha256Of(zip_)});
  EXPECT_CODE(store_->Remove("app", "1").status(), kFailedPrecondition, "operation r-1 needs it");
  store_->desk().Release("r-1");
  EXPECT_EQ(store_->Remove("app", "1")->freed_bytes(), 0u);
  EXPECT_EQ(Stored().size(), 1u);
  EXPECT_EQ(store_->Remove("app", "2")->freed_bytes(), zip_.size());
  EXPECT_THAT(Stored(), IsEmpty());
  EXPECT_CODE(store_->Remove("app", "2").status(), kNotFound, "there is no archive app 2");
  Restart();
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(ArchiveDeskTest, ARemovedVersionNeverGetsOtherContentAndBothAreRecorded) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  ASSERT_TRUE(store_->Remove("app", "1").ok());
  EXPECT_THAT(
      store_->Recorded(),
      testing::ElementsAre("archive app 1 was pushed by operator alice, SHA-256 " + Sha256Of(zip_) + ": ticket 7",
                           "archive app 1 was removed by operator alice, SHA-256 " + Sha256Of(zip_)));
  Restart();
  const std::string other = SmallZip();
  EXPECT_CODE(store_->Push(HeaderOf("1", other), other).status(), kAlreadyExists, "before it was removed");
  EXPECT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
}

TEST_F(ArchiveDeskTest, ARemovedVersionIsReusedOnlyOnRequest) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  const std::string other = SmallZip();
  v1::PushHeader again = HeaderOf("1", other);
  again.set_reuse_version(true);
  EXPECT_CODE(store_->Push(again, other).status(), kAlreadyExists, "already exists");
  ASSERT_TRUE(store_->Remove("app", "1").ok());
  EXPECT_CODE(store_->Push(HeaderOf("1", other), other).status(), kAlreadyExists, "--reuse-version");
  ASSERT_TRUE(store_->Push(again, other).ok());
  EXPECT_THAT(store_->Recorded().back(), testing::HasSubstr("pushed with --reuse-version by operator alice"));
}

TEST_F(ArchiveDeskTest, ARemovedVersionKeepsItsMark) {
  v1::PushHeader marked = HeaderOf("1", zip_);
  marked.set_cannot_go_back(true);
  ASSERT_TRUE(store_->Push(marked, zip_).ok());
  ASSERT_TRUE(store_->Remove("app", "1").ok());
  EXPECT_TRUE(store_->Push(HeaderOf("1", zip_), zip_)->entry().cannot_go_back());
}

TEST_F(ArchiveDeskTest, DamageOnTheDiskIsFoundAndCanBePushedAnew) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  store_->desk().Hold("r-1", "blue", {Sha256Of(zip_)});
  v1::FetchArchiveRequest fetch;
  fetch.set_sha256(Sha256Of(zip_));
  ASSERT_TRUE(store_->OpenFetch(fetch).ok());
  std::string flipped = zip_;
  flipped[500000] ^= 1;
  WriteBytes(ContentPath(zip_), flipped);
  EXPECT_CODE(store_->OpenFetch(fetch).status(), kDataLoss, "was damaged on the coordinator's disk");
  EXPECT_CODE(store_->OpenFetch(fetch).status(), kNotFound, "push it again");
  EXPECT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  EXPECT_TRUE(store_->OpenFetch(fetch).ok());
}

TEST_F(ArchiveDeskTest, AFetchGoesOnOnlyFromItsOwnBeginning) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  store_->desk().Hold("r-1", "blue", {Sha256Of(zip_)});
  v1::FetchArchiveRequest fetch;
  fetch.set_sha256(Sha256Of(zip_));
  fetch.set_offset(1000);
  EXPECT_CODE(store_->OpenFetch(fetch).status(), kInvalidArgument, "SHA-256");
  fetch.set_prefix_sha256(Sha256Of(zip_.substr(0, 1000)));
  EXPECT_TRUE(store_->OpenFetch(fetch).ok());
  fetch.set_prefix_sha256(Sha256Of(zip_.substr(0, 999)));
  EXPECT_CODE(store_->OpenFetch(fetch).status(), kFailedPrecondition, "does not begin with the 1000 bytes");
  fetch.set_offset(zip_.size() + 1);
  EXPECT_CODE(store_->OpenFetch(fetch).status(), kFailedPrecondition, "does not begin with");
}

// Whoever knows a digest does not get the content for it: only what a rollout brings to the agent's own cluster.
TEST_F(ArchiveDeskTest, OnlyItsOwnClusterFetchesWhatARolloutBrings) {
  ASSERT_TRUE(store_->Push(HeaderOf("1", zip_), zip_).ok());
  v1::FetchArchiveRequest fetch;
  fetch.set_sha256(Sha256Of(zip_));
  EXPECT_CODE(store_->OpenFetch(fetch, "blue").status(), kPermissionDenied, "no running rollout on cluster 'blue'");
  store_->desk().Hold("start of a rollout", "", {Sha256Of(zip_)});
  EXPECT_CODE(store_->OpenFetch(fetch, "").status(), kPermissionDenied, "no running rollout");
  store_->desk().Hold("r-1", "blue", {Sha256Of(other_), Sha256Of(zip_)});
  EXPECT_TRUE(store_->OpenFetch(fetch, "blue").ok());
  EXPECT_CODE(store_->OpenFetch(fetch, "green").status(), kPermissionDenied, "'green' needs archive content");
  store_->desk().Release("r-1");
  EXPECT_CODE(store_->OpenFetch(fetch, "blue").status(), kPermissionDenied, "no running rollout");
}

TEST_F(ArchiveDeskTest, ARolloutOfATreeLetsItsNodesFetchOtherVersionsOfThatTreeOnly) {
  const auto push = [this](const std::string& name, const std::string& content, v1::ReleaseKind kind) {
    v1::PushHeader header = HeaderOf(content, content);
    header.set_name(name);
    header.set_kind(kind);
    ASSERT_TRUE(store_->Push(header, content).ok());
  };
  const auto may_fetch = [this](const std::string& content, const std::string& cluster) {
    v1::FetchArchiveRequest fetch;
    fetch.set_sha256(Sha256Of(content));
    return store_->OpenFetch(fetch, cluster).ok();
  };
  push("shop", "old", v1::RELEASE_KIND_TREE);
  push("shop", "new", v1::RELEASE_KIND_TREE);
  push("shop", "jar", v1::RELEASE_KIND_FILE);
  push("bank", "other", v1::RELEASE_KIND_TREE);
  store_->desk().Hold("r-1", "blue", {Sha256Of("new")});
  EXPECT_TRUE(may_fetch("old", "blue"));
  EXPECT_FALSE(may_fetch("old", "green"));
  EXPECT_FALSE(may_fetch("jar", "blue"));
  EXPECT_FALSE(may_fetch("other", "blue"));
}

TEST_F(ArchiveDeskTest, PartsOfLongAgoGo) {
  ASSERT_TRUE(store_->Begin(HeaderOf("1", zip_)).ok());
  // The fake clock is far from the file's own time: a day before it, and then after.
  store_->desk().Start();
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_EQ(Arriving().size(), 1u);
  store_->On<bool>([this] {
    store_->clock().Advance(absl::Hours(24 * 365 * 100));
    return true;
  });
  store_->desk().Start();
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_THAT(Arriving(), IsEmpty());
}

// What could not be read again is not written.
TEST_F(ArchiveDeskTest, AnIndexNeverOutgrowsWhatIsRead) {
  store_.reset();
  std::string text = "{\"schema\":1,\"entries\":[";
  const std::string why(8100, 'x');
  for (int version = 0; version < 1000; ++version) {
    absl::StrAppend(&text, version == 0 ? "" : ",", "{\"name\":\"app\",\"version\":\"", version, "\",\"sha256\":\"",
                    Sha256Of(zip_), "\",\"size\":\"1\",\"why\":\"", why, "\"}");
  }
  text += "]}";
  WriteBytes(directory_ / "index.json", text);
  const auto table = ArchiveTable::Open(directory_ / "index.json");
  ASSERT_TRUE(table.ok()) << table.status();
  v1::ArchiveEntry entry;
  entry.set_name("app");
  entry.set_version("more");
  entry.set_sha256(Sha256Of(zip_));
  entry.set_size(1);
  entry.set_why(std::string(200000, 'x'));
  EXPECT_CODE((*table)->Bind(entry), kResourceExhausted, "remove old versions");
  EXPECT_EQ((*table)->Find("app", "more"), nullptr);
  EXPECT_EQ(ReadBytes(directory_ / "index.json"), text);
}

TEST_F(ArchiveDeskTest, ADamagedIndexIsNeverReset) {
  store_.reset();
  for (const char* text : {"{", "{\"schema\": 2}", "{\"schema\": 1, \"colour\": 1}",
                           "{\"schema\": 1, \"entries\": [{\"name\": \"../x\", \"version\": \"1\"}]}"}) {
    WriteBytes(directory_ / "index.json", text);
    EXPECT_CODE(ArchiveTable::Open(directory_ / "index.json").status(), kDataLoss,
                "is damaged or from another version");
    EXPECT_EQ(ReadBytes(directory_ / "index.json"), text);
  }
}

}  // namespace
}  // namespace jettyfleet
