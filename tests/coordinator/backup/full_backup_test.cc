#include "coordinator/backup/full_backup.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "common/file.h"
#include "common/sha256.h"
#include "common/unique_fd.h"
#include "coordinator/archive/archive_table.h"
#include "tests/coordinator/backup/journal_in.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class FullBackupTest : public testing::Test {
 protected:
  FullBackupTest() {
    for (const std::string& folder : {state_ + "/archives/content", etc_ + "/authority"}) {
      std::filesystem::create_directories(folder);
    }
    for (const char* const file : {"/authority/ca-key.pem", "/authority/ca.pem", "/notify.conf", "/agent.conf"}) {
      std::ofstream(etc_ + file) << "saved";
    }
    // Unlike SQLite's lock, this kind is also seen from within the same process.
    running_ = UniqueFd(open((state_ + "/journal.db").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    struct flock lock = {};
    lock.l_type = F_WRLCK;
    EXPECT_EQ(fcntl(running_.get(), F_OFD_SETLK, &lock), 0);
  }

  static std::string ContentOf(const std::string& directory, const std::string& version) {
    return directory + "/archives/content/" + Sha256Hex("release " + version);
  }

  static void Push(const std::string& state, const std::string& version) {
    v1::ArchiveEntry entry;
    entry.set_name("app");
    entry.set_version(version);
    entry.set_sha256(Sha256Hex("release " + version));
    entry.set_size(8 + version.size());
    std::filesystem::create_directories(state + "/archives/content");
    std::ofstream(ContentOf(state, version)) << "release " << version;
    ASSERT_TRUE((*ArchiveTable::Open(state + "/archives/index.json"))->Bind(entry).ok());
  }

  absl::Status MakeBackup() {
    std::filesystem::create_directories(backups_ + "/unfinished");
    std::ofstream(backups_ + "/unfinished/journal.db") << "journal";
    now_ += absl::Hours(24);
    return CompleteBackup(backups_ + "/unfinished", {state_, {etc_, etc_ + "-none"}, {etc_ + "/agent.conf"}}, now_,
                          out_);
  }

  TemporaryDirectory directory_;
  const std::string state_ = directory_ / "state";
  const std::string etc_ = directory_ / "etc";
  const std::string backups_ = directory_ / "backups";
  UniqueFd running_;
  absl::Time now_ = absl::UnixEpoch();
  std::ostringstream out_;
};

TEST_F(FullBackupTest, MissingSettingsComeBackExceptTheKeyOfTheCaAndTheAgentsFiles) {
  ASSERT_TRUE(MakeBackup().ok());
  std::filesystem::remove_all(etc_ + "/authority");
  std::filesystem::remove(etc_ + "/agent.conf");
  std::ofstream(etc_ + "/notify.conf") << "newer";
  ASSERT_TRUE(RestoreSettings(*FindFullBackup(backups_), out_).ok());
  EXPECT_THAT(FilesIn(etc_), testing::ElementsAre("authority", "notify.conf"));
  EXPECT_THAT(FilesIn(etc_ + "/authority"), testing::ElementsAre("ca.pem"));
  EXPECT_EQ(Content(etc_ + "/notify.conf"), "newer");
  EXPECT_THAT(out_.str(), HasSubstr("differs: " + etc_ + "/notify.conf"));
}

TEST_F(FullBackupTest, LinkedSettingsAreSavedThemselvesAndCopiesOfTheKeyAreNot) {
  const std::string repository = directory_ / "repository";
  std::filesystem::rename(etc_ + "/authority", repository);
  std::filesystem::create_symlink(repository, etc_ + "/authority");
  std::filesystem::create_symlink(repository + "/ca.pem", etc_ + "/access.yaml");
  for (const std::string& copy : {repository + "/spare.tgz", etc_ + "/ca-key.pem.orig"}) std::ofstream(copy) << "key";
  ASSERT_TRUE(MakeBackup().ok());
  ASSERT_TRUE(RestoreSettings(*FindFullBackup(backups_), out_).ok());
  EXPECT_TRUE(std::filesystem::is_symlink(etc_ + "/authority") && std::filesystem::is_symlink(etc_ + "/access.yaml"));
  EXPECT_THAT(out_.str(), testing::Not(HasSubstr("differs")));

  std::filesystem::remove_all(repository);
  EXPECT_THAT(std::string(MakeBackup().message()), HasSubstr("leads nowhere"));
  std::filesystem::remove_all(etc_);
  ASSERT_TRUE(RestoreSettings(*FindFullBackup(backups_), out_).ok());
  EXPECT_THAT(FilesIn(etc_), testing::ElementsAre("access.yaml", "authority", "notify.conf"));
  EXPECT_THAT(FilesIn(etc_ + "/authority"), testing::ElementsAre("ca.pem"));
  EXPECT_EQ(Content(etc_ + "/access.yaml"), "saved");
}

TEST_F(FullBackupTest, ArchivesAreAddedToThoseThatWerePushedSince) {
  Push(state_, "1");
  ASSERT_TRUE(MakeBackup().ok());
  const std::string other = directory_ / "other";
  Push(other, "2");
  ASSERT_TRUE(RestoreArchives(*FindFullBackup(backups_), other, out_).ok());
  EXPECT_EQ((*ArchiveTable::Open(other + "/archives/index.json"))->index().entries_size(), 2);
  EXPECT_EQ(Content(ContentOf(other, "1")), "release 1");

  std::ofstream(other + "/archives/index.json") << "{damaged";
  ASSERT_TRUE(RestoreArchives(*FindFullBackup(backups_), other, out_).ok());
  EXPECT_NE((*ArchiveTable::Open(other + "/archives/index.json"))->Find("app", "1"), nullptr);
}

TEST_F(FullBackupTest, DamagedContentIsNamedAndNotSaved) {
  Push(state_, "1");
  std::ofstream(ContentOf(state_, "1")) << "something else";
  ASSERT_TRUE(MakeBackup().ok());
  EXPECT_THAT(out_.str(), HasSubstr("push them again: app:1"));
  EXPECT_THAT(FilesIn(*FindFullBackup(backups_) + "/archives/content"), testing::IsEmpty());
}

TEST_F(FullBackupTest, TheNewestAreKeptAndShareTheirArchives) {
  Push(state_, "1");
  std::filesystem::create_directories(backups_ + "/1969-01-01T000000Z/notes");
  for (std::size_t i = 0; i < kKeptBackups + 2; ++i) ASSERT_TRUE(MakeBackup().ok());
  const std::vector<std::string> names = FilesIn(backups_);
  ASSERT_EQ(names.size(), kKeptBackups + 1);
  EXPECT_EQ(names[0], "1969-01-01T000000Z") << "a directory that is no backup stays";
  EXPECT_EQ(names[1], "1970-01-04T000000Z");
  EXPECT_EQ(std::filesystem::hard_link_count(ContentOf(*FindFullBackup(backups_), "1")), kKeptBackups);
}

TEST_F(FullBackupTest, AHostWhoseCoordinatorDoesNotRunMakesNone) {
  running_ = UniqueFd();
  EXPECT_THAT(std::string(MakeBackup().message()), HasSubstr("no coordinator is using"));
  EXPECT_TRUE(absl::IsNotFound(FindFullBackup(backups_).status()));
}

}  // namespace
}  // namespace jettyfleet
