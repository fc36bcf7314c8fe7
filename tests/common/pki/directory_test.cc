#include "common/pki/directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "common/file.h"
#include "common/pki/issued.h"
#include "common/tls/deny_list.h"
#include "common/tls/tls_files.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class DirectoryTest : public testing::Test {
 protected:
  DirectoryTest() : root_(testing::TempDir() + "/pki_directory_test") {
    std::filesystem::remove_all(root_);
    std::filesystem::create_directory(root_);
  }
  ~DirectoryTest() override { std::filesystem::remove_all(root_); }

  static mode_t Mode(const std::string& path) {
    struct stat about;
    return stat(path.c_str(), &about) == 0 ? about.st_mode & 07777 : 0;
  }

  static std::set<std::string> Names(const std::string& path) {
    std::set<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(path)) names.insert(entry.path().filename());
    return names;
  }

  const std::string root_;
  const std::string pki_ = root_ + "/pki";
  const absl::Time now_ = absl::Now();
};

TEST_F(DirectoryTest, WhatIsIssuedCanBeLoaded) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  EXPECT_THAT(Names(pki_), ElementsAre("ca-key.pem", "ca.pem", "denied"));
  EXPECT_EQ(Mode(pki_), 0700u);
  EXPECT_EQ(Mode(pki_ + "/ca-key.pem"), 0600u);

  const auto info = IssueTo(pki_, {"", Role::kAgent, "blue", "node-01"}, {}, root_ + "/issued/node-01", now_);
  ASSERT_TRUE(info.ok()) << info.status();
  EXPECT_THAT(Names(root_ + "/issued/node-01"), ElementsAre("ca.pem", "cert.pem", "key.pem"));
  EXPECT_EQ(Mode(root_ + "/issued/node-01"), 0700u);
  EXPECT_EQ(Mode(root_ + "/issued/node-01/key.pem"), 0600u);
  const auto loaded = LoadTlsFiles(TlsFilesIn(root_ + "/issued/node-01"), now_);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->identity, (Identity{"lab", Role::kAgent, "blue", "node-01"}));
  EXPECT_EQ(loaded->info.serial, info->serial);
}

TEST_F(DirectoryTest, NothingIsOverwritten) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  const std::string before = ReadSmallFile(pki_ + "/ca-key.pem", 1 << 16).value();
  EXPECT_EQ(InitPki(pki_, "lab", kAuthorityDays, now_).code(), absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(ReadSmallFile(pki_ + "/ca-key.pem", 1 << 16).value(), before);

  const Identity alice{"", Role::kOperator, "", "alice"};
  const std::string out = root_ + "/out";
  for (const char* present : {"/key.pem", "/cert.pem", "/ca.pem"}) {
    std::filesystem::remove_all(out);
    std::filesystem::create_directory(out);
    ASSERT_TRUE(WriteNewFile(out + present, "precious", 0600).ok());
    EXPECT_EQ(IssueTo(pki_, alice, {.days = 1}, out, now_).status().code(), absl::StatusCode::kAlreadyExists);
    EXPECT_EQ(Names(out).size(), 1u) << "nothing beside it";
    EXPECT_EQ(ReadSmallFile(out + present, 100).value(), "precious");
  }
}

TEST_F(DirectoryTest, BadInputSaysWhatAndChangesNothing) {
  EXPECT_FALSE(InitPki(pki_, "Bad Fleet", kAuthorityDays, now_).ok());
  EXPECT_FALSE(InitPki(pki_, "lab", 0, now_).ok());
  EXPECT_FALSE(std::filesystem::exists(pki_));
  EXPECT_THAT(
      std::string(IssueTo(pki_, {"", Role::kOperator, "", "a"}, {.days = 1}, root_ + "/o", now_).status().message()),
      HasSubstr("jettyfleet pki init"));
  ASSERT_TRUE(InitPki(pki_, "lab", 10, now_).ok());
  EXPECT_FALSE(IssueTo(pki_, {"", Role::kOperator, "", "a/b"}, {.days = 1}, root_ + "/o", now_).ok());
  EXPECT_FALSE(IssueTo(pki_, {"", Role::kAgent, "", "node"}, {.days = 1}, root_ + "/o", now_).ok());
  EXPECT_THAT(
      std::string(IssueTo(pki_, {"", Role::kOperator, "", "a"}, {.days = 11}, root_ + "/o", now_).status().message()),
      HasSubstr("smaller --days"));
  EXPECT_FALSE(std::filesystem::exists(root_ + "/o"));
}

TEST_F(DirectoryTest, DeniedSerialsAreOnTheListOnce) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  DenyList list(pki_ + "/denied");
  EXPECT_TRUE(list.Check("abc").ok());
  ASSERT_TRUE(DenySerial(pki_, "0ABC", now_).ok());
  ASSERT_TRUE(DenySerial(pki_, "abc", now_).ok());
  ASSERT_TRUE(DenySerial(pki_, "ab", now_).ok());
  EXPECT_FALSE(list.Check("abc").ok());
  EXPECT_FALSE(list.Check("ab").ok());
  EXPECT_EQ(ParseDenyList(ReadSmallFile(pki_ + "/denied", 1 << 16).value())->size(), 2u);
  EXPECT_FALSE(DenySerial(pki_, "zz", now_).ok());
  EXPECT_FALSE(DenySerial(root_, "aa", now_).ok()) << "no list there";
}

TEST_F(DirectoryTest, ADenialIsTakenBackAndTheRestOfTheListStays) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  ASSERT_TRUE(IssueTo(pki_, {"", Role::kViewer, "", "bob"}, {}, root_ + "/bob", now_).ok());
  ASSERT_TRUE(IssueTo(pki_, {"", Role::kViewer, "", "bob"}, {}, root_ + "/bob2", now_).ok());
  ASSERT_TRUE(DenySerial(pki_, "aa", now_).ok());
  const auto denied = DenyName(pki_, "bob", now_);
  ASSERT_TRUE(denied.ok()) << denied.status();
  ASSERT_EQ(denied->size(), 2u);
  DenyList list(pki_ + "/denied");
  EXPECT_FALSE(list.Check(denied->front().serial).ok());
  for (const char* again : {"", " again: a coordinator may not have heard of it"}) {
    const auto allowed = AllowName(pki_, "bob");
    ASSERT_TRUE(allowed.ok()) << allowed.status();
    EXPECT_EQ(allowed->size(), 2u) << again;
    for (const IssuedCertificate& certificate : *allowed) EXPECT_TRUE(list.Check(certificate.serial).ok());
    EXPECT_FALSE(list.Check("aa").ok());
    EXPECT_EQ(Mode(pki_ + "/denied"), 0644u) << "the coordinator reads it";
  }
  EXPECT_TRUE(AllowSerial(pki_, "0AA").ok());
  EXPECT_TRUE(list.Check("aa").ok());
  EXPECT_EQ(AllowName(pki_, "ann").status().code(), absl::StatusCode::kNotFound);
}

TEST_F(DirectoryTest, ALostCertificateStaysRevokedWhenItsHolderIsAllowedAgain) {
  for (const bool is_lost_first : {true, false}) {
    const std::string pki = root_ + (is_lost_first ? "/first" : "/second");
    ASSERT_TRUE(InitPki(pki, "lab", kAuthorityDays, now_).ok());
    for (const char* const folder : {"-lost", "-kept"}) {
      ASSERT_TRUE(IssueTo(pki, {"", Role::kViewer, "", "bob"}, {}, pki + folder, now_).ok());
    }
    const std::string lost = ReadIssued(pki)->front().serial;
    const std::string kept = ReadIssued(pki)->back().serial;
    ASSERT_TRUE(!is_lost_first || DenySerial(pki, lost, now_).ok());
    ASSERT_TRUE(DenyName(pki, "bob", now_).ok());
    ASSERT_TRUE(is_lost_first || DenySerial(pki, lost, now_).ok());

    const auto allowed = AllowName(pki, "bob");
    ASSERT_TRUE(allowed.ok()) << allowed.status();
    ASSERT_EQ(allowed->size(), 1u);
    EXPECT_EQ(allowed->front().serial, kept);
    EXPECT_EQ(*ReadDenyList(pki + "/denied"), Serials({lost}));

    ASSERT_TRUE(DenySerial(pki, kept, now_).ok());
    EXPECT_EQ(AllowName(pki, "bob").status().code(), absl::StatusCode::kFailedPrecondition);
    ASSERT_TRUE(AllowSerial(pki, lost).ok());
    EXPECT_EQ(*ReadDenyList(pki + "/denied"), Serials({kept}));
  }
}

// As an editor leaves it.
TEST_F(DirectoryTest, ARecordWithoutItsLastLinesEndIsGoneOnWith) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  ASSERT_TRUE(IssueTo(pki_, {"", Role::kViewer, "", "bob"}, {}, root_ + "/bob", now_).ok());
  const std::string record = pki_ + "/issued";
  std::filesystem::resize_file(record, std::filesystem::file_size(record) - 1);
  ASSERT_TRUE(IssueTo(pki_, {"", Role::kViewer, "", "eve"}, {}, root_ + "/eve", now_).ok());
  const auto issued = ReadIssued(pki_);
  ASSERT_TRUE(issued.ok()) << issued.status();
  ASSERT_EQ(issued->size(), 2u);
  EXPECT_EQ(issued->back().identity.name, "eve");
}

TEST_F(DirectoryTest, TheNamesThatBrowsersAskForAreOnTheRecordAndHaveACertificateOfTheirOwn) {
  ASSERT_TRUE(InitPki(pki_, "lab", kAuthorityDays, now_).ok());
  const std::vector<std::string> names = {"ops-01", "fleet.example"};
  const auto issued = IssueTo(pki_, {"", Role::kCoordinator, "", ""}, {.dns_names = names}, root_ + "/c", now_);
  ASSERT_TRUE(issued.ok()) << issued.status();
  EXPECT_EQ(issued->dns_names, names);
  EXPECT_EQ(ReadIssued(pki_)->back().dns_names, names);
  const std::string page = ReadSmallFile(root_ + "/c/page.pem", 1 << 16).value();
  const auto info = InspectCertificate(page);
  ASSERT_TRUE(info.ok()) << info.status();
  EXPECT_EQ(info->dns_names, names);
  EXPECT_EQ(info->uri, "") << "browsers refuse every URI name of this authority";
  EXPECT_TRUE(CheckKeyBelongs(page, page).ok());
  EXPECT_TRUE(CheckChain(page, ReadSmallFile(pki_ + "/ca.pem", 1 << 16).value(), now_).ok());
  EXPECT_EQ(Mode(root_ + "/c/page.pem"), 0600u);
}

}  // namespace
}  // namespace jettyfleet
