// On files of a folder of the test's own.
#include "agent/configuration/deployed_configuration.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "common/configuration/configuration_set.h"
#include "common/file.h"
#include "common/sha256.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class DeployedConfigurationTest : public testing::Test {
 protected:
  DeployedConfigurationTest() { std::filesystem::create_directories(base_); }

  void Write(const std::string& path, const std::string& content, mode_t mode = 0640) {
    std::filesystem::create_directories(std::filesystem::path(base_ + "/" + path).parent_path());
    unlink((base_ + "/" + path).c_str());
    ASSERT_TRUE(WriteNewFile(base_ + "/" + path, content, mode).ok());
  }

  std::string Read(const std::string& path) const {
    const auto text = ReadSmallFile(base_ + "/" + path, 1000);
    return text.ok() ? *text : "(none)";
  }

  DeployedConfiguration Open() const {
    auto store = ConfigurationStore::Open(directory_ / "state", base_);
    EXPECT_TRUE(store.ok()) << store.status();
    return DeployedConfiguration(*std::move(store), {"node-01", "10.0.0.1"}, getgid());
  }

  std::string Push(const std::map<std::string, std::string>& files) const {
    v1::ConfigurationSet set;
    for (const auto& [path, content] : files) {
      set.add_files()->set_path(path);
      set.mutable_files(set.files_size() - 1)->set_content(content);
    }
    const auto sha256 = Open().store().Keep(set);
    EXPECT_TRUE(sha256.ok());
    return *sha256;
  }

  // Returns the remarks.
  std::vector<std::string> Put(const std::string& sha256) const {
    DeployedConfiguration deployed = Open();
    EXPECT_TRUE(deployed.Prepare(sha256).ok());
    const absl::Status put = deployed.Put(sha256);
    EXPECT_TRUE(put.ok()) << put;
    return deployed.TakeRemarks();
  }

  TemporaryDirectory directory_;
  const std::string base_ = directory_ / "base";
};

TEST_F(DeployedConfigurationTest, FilesAreReplacedAsTheyAreDressedAndOthersStay) {
  Write("start.ini", "old", 0600);
  Write("mine.txt", "mine");
  const std::string sha256 = Push({{"start.ini", "worker=${node}"}, {"start.d/http.ini", "port=1"}});
  Put(sha256);
  EXPECT_EQ(Read("start.ini"), "worker=node-01");
  EXPECT_EQ(Read("start.d/http.ini"), "port=1");
  EXPECT_EQ(Read("mine.txt"), "mine");
  struct stat about;
  ASSERT_EQ(stat((base_ + "/start.ini").c_str(), &about), 0);
  EXPECT_EQ(about.st_mode & 0777, 0600u);
  EXPECT_EQ(*Open().HashInPlace({}), sha256);
}

TEST_F(DeployedConfigurationTest, WhatIsGoneInTheNextVersionIsRemovedAndNothingThatWasNeverOurs) {
  Write("d/mine.txt", "mine");
  Put(Push({{"a", "1"}, {"d/b", "1"}, {"e/c", "1"}}));
  Put(Push({{"a", "2"}}));
  EXPECT_EQ(Read("a"), "2");
  EXPECT_EQ(Read("d/b"), "(none)");
  EXPECT_EQ(Read("d/mine.txt"), "mine");
  EXPECT_FALSE(std::filesystem::exists(base_ + "/e")) << "a folder that only it had";
}

TEST_F(DeployedConfigurationTest, WhatWasThereBeforeComesBack) {
  Write("start.ini", "by hand", 0604);
  const std::string next = Push({{"start.ini", "pushed"}, {"new", "1"}});
  const auto set = Open().store().Read(next);
  const auto before = Open().HashInPlace(*set);
  ASSERT_TRUE(before.ok());
  Put(next);
  Put(*before);
  EXPECT_EQ(Read("start.ini"), "by hand");
  EXPECT_EQ(Read("new"), "(none)");
  struct stat about;
  ASSERT_EQ(stat((base_ + "/start.ini").c_str(), &about), 0);
  EXPECT_EQ(about.st_mode & 0777, 0604u);
}

TEST_F(DeployedConfigurationTest, ARollbackRestoresAFileThatALaterVersionHasTakenOver) {
  Write("site.ini", "by hand for ${node}");
  const std::string first = Push({{"a", "1"}});
  Put(first);
  Put(Push({{"a", "2"}, {"new", "2"}, {"site.ini", "pushed"}}));
  Put(first);
  EXPECT_EQ(Read("site.ini"), "by hand for ${node}");
  EXPECT_EQ(Read("new"), "(none)");
  EXPECT_EQ(*Open().HashInPlace({}), first);
  Put(Push({{"a", "3"}}));
  EXPECT_EQ(Read("site.ini"), "by hand for ${node}");
}

TEST_F(DeployedConfigurationTest, AFileThatWasTakenOverUnchangedStaysTheSites) {
  Write("site.ini", "by hand");
  const std::string first = Push({{"a", "1"}});
  const std::string second = Push({{"a", "1"}, {"site.ini", "by hand"}});
  Put(first);
  ASSERT_TRUE(Open().Adopt(second).ok());
  EXPECT_THAT(Put(Push({{"a", "3"}})), Contains(AllOf(HasSubstr("not removed"), HasSubstr(base_ + "/site.ini"))));
  EXPECT_EQ(Read("site.ini"), "by hand");
  Put(second);
  Put(first);
  EXPECT_EQ(Read("site.ini"), "by hand");
}

TEST_F(DeployedConfigurationTest, EachRemovalReplacementAndReturnIsNamed) {
  Write("keystore", "mine", 0600);
  EXPECT_THAT(Put(Push({{"keystore", "pushed"}, {"old.ini", "1"}})),
              ElementsAre(AllOf(HasSubstr("replaced"), HasSubstr(base_ + "/keystore"))));
  std::filesystem::remove(base_ + "/keystore");
  EXPECT_THAT(Put(Push({{"a", "1"}})), ElementsAre(AllOf(HasSubstr("removed"), HasSubstr(base_ + "/old.ini")),
                                                   AllOf(HasSubstr("restored"), HasSubstr(base_ + "/keystore"))));
  EXPECT_EQ(std::filesystem::status(base_ + "/keystore").permissions(), std::filesystem::perms(0600));
  EXPECT_THAT(Put(Push({{"a", "2"}})), ElementsAre());
}

TEST_F(DeployedConfigurationTest, ALinkOfTheSiteComesBackAsALink) {
  const std::string key = directory_ / "node.jks";
  ASSERT_TRUE(WriteNewFile(key, "old key", 0600).ok());
  std::filesystem::create_symlink(key, base_ + "/keystore");
  const std::string mistaken = Push({{"keystore", "pushed"}});
  const std::string original = *Open().HashInPlace(*Open().store().Read(mistaken));
  for (const std::string& without : {original, Push({{"a", "1"}})}) {
    Put(mistaken);
    EXPECT_EQ(Read("keystore"), "pushed");
    ASSERT_TRUE(ReplaceFile(key, "renewed for " + without).ok());
    Put(without);
    EXPECT_EQ(std::filesystem::read_symlink(base_ + "/keystore"), key);
    EXPECT_EQ(*Open().HashInPlace({}), without);
  }
}

TEST_F(DeployedConfigurationTest, AFixThatWasMadeOnTheNodeAndThenPushedLeavesTheFileJettyfleets) {
  Put(Push({{"a", "1"}, {"b", "1"}}));
  Write("b", "fixed");
  Put(Push({{"a", "2"}, {"b", "fixed"}}));
  Put(Push({{"a", "3"}}));
  EXPECT_EQ(Read("b"), "(none)");
}

// These are the states in which 896db05b and 9b817eaf left a node. Neither wrote the file "site-files".
TEST_F(DeployedConfigurationTest, TheSitesFilesAreFoundInTheStoreOfAnEarlierRelease) {
  const std::string folder = Open().store().folder();
  auto make_older = [&, time = std::filesystem::file_time_type::clock::now() -
                               std::chrono::hours(9)](const std::string& sha256) mutable {
    std::filesystem::last_write_time(folder + "/" + sha256 + ".set", time += std::chrono::hours(1));
    return sha256;
  };
  Write("keystore", "exported");
  Write("site.ini", "by hand");
  const std::string first = make_older(Push({{"keystore", "exported"}, {"created", "1"}}));
  const std::string snapshot = make_older(*Open().HashInPlace(*Open().store().Read(first)));
  Put(first);
  const std::string second = make_older(Push({{"keystore", "other"}, {"created", "1"}, {"site.ini", "pushed"}}));
  Put(second);
  v1::ConfigurationSet replaced;
  replaced.set_verbatim(true);
  replaced.add_files()->set_path("site.ini");
  replaced.mutable_files(0)->set_content("by hand");
  ASSERT_TRUE(ReplaceFile(folder + "/" + first + ".site", SerializeConfiguration(replaced)).ok());
  ASSERT_TRUE(std::filesystem::remove(folder + "/site-files"));

  for (const std::string& pruned : {first, snapshot}) ASSERT_TRUE(Open().RemoveVersion(pruned).ok());
  Put(Push({{"a", "3"}}));
  EXPECT_EQ(Read("keystore"), "exported");
  EXPECT_EQ(Read("site.ini"), "by hand");
  EXPECT_EQ(Read("created"), "(none)");
}

TEST_F(DeployedConfigurationTest, AFileThatTheSiteHasRemovedDoesNotComeBack) {
  Write("site.ini", "by hand");
  const std::string first = Push({{"a", "1"}});
  const std::string second = Push({{"a", "2"}, {"site.ini", "pushed"}});
  for (const std::string& version : {first, second, first}) Put(version);
  ASSERT_TRUE(std::filesystem::remove(base_ + "/site.ini"));
  for (const std::string& version : {second, first}) Put(version);
  EXPECT_EQ(Read("site.ini"), "(none)");
}

TEST_F(DeployedConfigurationTest, AnInterruptedPutIsCompletedByTheNext) {
  Put(Push({{"a", "1"}, {"b", "1"}}));
  const std::string next = Push({{"a", "2"}, {"b", "2"}});
  ASSERT_TRUE(Open().Prepare(next).ok());
  // As if the power had gone between the two renames.
  std::filesystem::rename(base_ + "/a.jettyfleet-next", base_ + "/a");
  EXPECT_EQ(Read("a") + Read("b"), "21");
  ASSERT_TRUE(Open().Put(next).ok());
  EXPECT_EQ(Read("a") + Read("b"), "22");
  EXPECT_EQ(*Open().HashInPlace({}), next);
}

TEST_F(DeployedConfigurationTest, WhatAnInterruptedPreparationLeftIsNobodysNext) {
  const std::string first = Push({{"a", "1"}, {"b", "1"}});
  Put(first);
  ASSERT_TRUE(Open().Prepare(Push({{"a", "2"}, {"b", "2"}})).ok());
  // It never came to its renames. The next version has the same `b` as there is.
  Put(Push({{"a", "3"}, {"b", "1"}}));
  EXPECT_EQ(Read("a") + Read("b"), "31");
  EXPECT_FALSE(std::filesystem::exists(base_ + "/b.jettyfleet-next"));
}

TEST_F(DeployedConfigurationTest, AdoptingWhatIsThereChangesNoFile) {
  const std::string first = Push({{"a", "1"}});
  Put(first);
  // It never came to its renames.
  ASSERT_TRUE(Open().Prepare(Push({{"a", "2"}})).ok());
  ASSERT_TRUE(Open().Adopt(first).ok());
  EXPECT_EQ(Read("a"), "1");
  EXPECT_EQ(*Open().HashInPlace({}), first);
}

TEST_F(DeployedConfigurationTest, ContentFromElsewhereIsNotTakenForTheNodesOwn) {
  v1::ConfigurationSet set;
  set.add_files()->set_path("crontab");
  set.set_verbatim(true);
  const std::string content = SerializeConfiguration(set);
  const std::string sha256 = Sha256Hex(content);
  const ConfigurationStore store = *ConfigurationStore::Open(directory_ / "state", base_);
  const auto part = PartFile::Open(store.folder() + "/download.part");
  ASSERT_TRUE(part.ok() && (*part)->Append(content).ok());
  EXPECT_EQ(store.Publish(**part, sha256).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_FALSE(store.Read(sha256).ok());
}

TEST_F(DeployedConfigurationTest, SecretsAreMaskedInWhatWouldChange) {
  Write("start.ini", "port=1\njetty.sslContext.keyStorePassword=old-secret\n");
  DeployedConfiguration deployed = Open();
  v1::ConfigurationSet next;
  next.add_files()->set_path("start.ini");
  next.mutable_files(0)->set_content("port=2\njetty.sslContext.keyStorePassword=new-secret\n");
  const auto lines = deployed.Changes({.pushed = next, .files = next}, 100);
  ASSERT_TRUE(lines.ok());
  EXPECT_THAT(*lines, Contains("+port=2"));
  EXPECT_THAT(*lines, Not(Contains(HasSubstr("secret"))));
}

}  // namespace
}  // namespace jettyfleet
