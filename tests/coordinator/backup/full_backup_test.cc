#include "coordinator/backup/full_backup.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_join.h"
#include "common/file.h"
#include "common/sha256.h"
#include "common/unique_fd.h"
#include "coordinator/archive/archive_table.h"
#include "coordinator/backup/archive_copy.h"
#include "coordinator/backup/backup_directory.h"
#include "coordinator/backup/settings_copy.h"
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

  // Returns what the backup lacks, or why there is none.
  std::string MakeBackup() {
    std::filesystem::create_directories(backups_ + "/unfinished");
    std::ofstream(backups_ + "/unfinished/journal.db") << "journal";
    now_ += absl::Hours(24);
    const auto summary = CompleteBackup(backups_ + "/unfinished", {state_, etc_, {etc_ + "/agent.conf"}}, now_);
    return summary.ok() ? absl::StrJoin(summary->missing(), "\n") : std::string(summary.status().message());
  }
  std::string Newest() const { return *FindFullBackup(backups_); }
  absl::Status RestoreFiles() { return RestoreSettings(SettingsPathIn(Newest()), etc_ + "/coordinator.conf", out_); }
  absl::StatusOr<CopiedArchives> RestoreArchives(const std::string& state) const {
    return CopyArchives({Newest(), state, *ReadArchiveIndex(Newest())});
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
  ASSERT_EQ(MakeBackup(), "");
  std::filesystem::remove_all(etc_ + "/authority");
  std::filesystem::remove(etc_ + "/agent.conf");
  std::ofstream(etc_ + "/notify.conf") << "newer";
  ASSERT_TRUE(RestoreFiles().ok());
  EXPECT_THAT(FilesIn(etc_), testing::ElementsAre("authority", "notify.conf"));
  EXPECT_THAT(FilesIn(etc_ + "/authority"), testing::ElementsAre("ca.pem"));
  EXPECT_EQ(Content(etc_ + "/notify.conf"), "newer");
  EXPECT_THAT(out_.str(), HasSubstr("differs: " + etc_ + "/notify.conf"));
}

TEST_F(FullBackupTest, LinkedSettingsAreSavedThemselves) {
  const std::string repository = directory_ / "repository";
  std::filesystem::rename(etc_ + "/authority", repository);
  std::filesystem::create_symlink(repository, etc_ + "/authority");
  std::filesystem::create_symlink(repository + "/ca.pem", etc_ + "/access.yaml");
  ASSERT_EQ(MakeBackup(), "");
  ASSERT_TRUE(RestoreFiles().ok());
  EXPECT_TRUE(std::filesystem::is_symlink(etc_ + "/authority") && std::filesystem::is_symlink(etc_ + "/access.yaml"));
  EXPECT_THAT(out_.str(), testing::Not(HasSubstr("differs")));

  std::filesystem::remove_all(repository);
  EXPECT_THAT(MakeBackup(), HasSubstr("leads nowhere"));
  std::filesystem::remove_all(etc_);
  ASSERT_TRUE(RestoreSettings(SettingsPathIn(NewestCompleteBackupIn(backups_)), "", out_).ok());
  EXPECT_THAT(FilesIn(etc_), testing::ElementsAre("access.yaml", "authority", "notify.conf"));
  EXPECT_THAT(FilesIn(etc_ + "/authority"), testing::ElementsAre("ca.pem"));
  EXPECT_EQ(Content(etc_ + "/access.yaml"), "saved");
}

TEST_F(FullBackupTest, TheLockOfAnEditorIsNoMissingFile) {
  std::filesystem::create_symlink("root@host.1234", etc_ + "/.#notify.conf");
  EXPECT_EQ(MakeBackup(), "");
}

TEST_F(FullBackupTest, SettingsThatWereCutOffAnywhereAreRefused) {
  ASSERT_EQ(MakeBackup(), "");
  std::filesystem::remove_all(etc_);
  const std::string tar = SettingsPathIn(Newest());
  for (int blocks = static_cast<int>(Content(tar).find_last_not_of('\0') / 512); blocks >= 0; --blocks) {
    std::filesystem::resize_file(tar, blocks * 512);
    EXPECT_THAT(RestoreFiles().message(), HasSubstr("its end is missing")) << blocks;
  }
  EXPECT_FALSE(std::filesystem::exists(etc_));
}

TEST_F(FullBackupTest, ANewestBackupThatWasCopiedInPartIsNotPassedOver) {
  ASSERT_EQ(MakeBackup(), "");
  const std::string older = Newest();
  ASSERT_EQ(MakeBackup(), "");
  std::filesystem::remove(SettingsPathIn(Newest()));
  EXPECT_THAT(FindFullBackup(backups_).status().message(),
              testing::AllOf(HasSubstr("lacks settings.tar"), HasSubstr(older)));
  EXPECT_EQ(*FindFullBackup(older), older);
}

TEST_F(FullBackupTest, ArchivesAreAddedToThoseThatWerePushedSince) {
  Push(state_, "1");
  ASSERT_EQ(MakeBackup(), "");
  const std::string other = directory_ / "other";
  Push(other, "2");
  ASSERT_TRUE(RestoreArchives(other).ok());
  EXPECT_EQ((*ArchiveTable::Open(other + "/archives/index.json"))->index().entries_size(), 2);
  EXPECT_EQ(Content(ContentOf(other, "1")), "release 1");

  std::ofstream(other + "/archives/index.json") << "{damaged";
  ASSERT_TRUE(RestoreArchives(other).ok());
  EXPECT_NE((*ArchiveTable::Open(other + "/archives/index.json"))->Find("app", "1"), nullptr);
}

TEST_F(FullBackupTest, DamagedContentIsNamedAndNotSaved) {
  Push(state_, "1");
  std::ofstream(ContentOf(state_, "1")) << "something";
  EXPECT_THAT(MakeBackup(), HasSubstr("archive app:1"));
  EXPECT_THAT(FilesIn(Newest() + "/archives/content"), testing::IsEmpty());
  EXPECT_THAT(MissingFrom(Newest()), testing::ElementsAre(HasSubstr("archive app:1")));
}

TEST_F(FullBackupTest, OneIntactCopyIsEnoughWhereverItIs) {
  Push(state_, "1");
  ASSERT_EQ(MakeBackup(), "");
  for (const std::string& damaged : {Newest(), state_}) {
    std::ofstream(ContentOf(damaged, "1")) << "release X";
    ASSERT_EQ(MakeBackup(), "");
    EXPECT_EQ(Content(ContentOf(Newest(), "1")), "release 1");
  }
  ASSERT_TRUE(RestoreArchives(state_).ok());
  EXPECT_EQ(Content(ContentOf(state_, "1")), "release 1");
}

TEST_F(FullBackupTest, AVersionThatWasReusedIsRestoredOverADamagedIndex) {
  Push(state_, "1");
  ASSERT_EQ(MakeBackup(), "");
  std::filesystem::create_directories(state_ + "/archives/removed");
  std::ofstream(state_ + "/archives/removed/app@1") << Sha256Hex("the first build");
  std::ofstream(state_ + "/archives/index.json") << "{damaged";
  EXPECT_EQ(RestoreArchives(state_)->versions, 1u);
}

TEST_F(FullBackupTest, IncompleteBackupsNeverDisplaceTheLastCompleteOne) {
  ASSERT_EQ(MakeBackup(), "");
  const std::string complete = Newest();
  std::filesystem::create_symlink("nowhere", etc_ + "/old.conf");
  for (std::size_t i = 0; i < kKeptBackups + 2; ++i) ASSERT_NE(MakeBackup(), "");
  EXPECT_EQ(FullBackupsIn(backups_).size(), kKeptBackups);
  EXPECT_EQ(NewestCompleteBackupIn(backups_), complete);
}

TEST_F(FullBackupTest, OnlyASettingsFileWithoutSettingsIsReplaced) {
  const std::string config = etc_ + "/coordinator.conf";
  std::ofstream(config) << "access = /etc/access.yaml";
  ASSERT_EQ(MakeBackup(), "");
  for (const auto& [present, afterwards] : {std::pair{"# Example\n  #keep-days = 4\n", "access = /etc/access.yaml"},
                                            {"# Ours\nkeep-days = 4", "# Ours\nkeep-days = 4"}}) {
    std::ofstream(config) << present;
    ASSERT_TRUE(RestoreFiles().ok());
    EXPECT_EQ(Content(config), afterwards);
  }
}

TEST_F(FullBackupTest, TheNewestAreKeptAndShareTheirArchives) {
  Push(state_, "1");
  std::filesystem::create_directories(backups_ + "/1969-01-01T000000Z/notes");
  for (std::size_t i = 0; i < kKeptBackups + 2; ++i) ASSERT_EQ(MakeBackup(), "");
  const std::vector<std::string> names = FilesIn(backups_);
  ASSERT_EQ(names.size(), kKeptBackups + 1);
  EXPECT_EQ(names[0], "1969-01-01T000000Z") << "a directory that is no backup stays";
  EXPECT_EQ(names[1], "1970-01-04T000000Z");
  EXPECT_EQ(std::filesystem::hard_link_count(ContentOf(*FindFullBackup(backups_), "1")), kKeptBackups);
}

TEST_F(FullBackupTest, AHostWhoseCoordinatorDoesNotRunMakesNone) {
  running_ = UniqueFd();
  EXPECT_THAT(MakeBackup(), HasSubstr("no coordinator is using"));
  EXPECT_TRUE(absl::IsNotFound(FindFullBackup(backups_).status()));
}

}  // namespace
}  // namespace jettyfleet
