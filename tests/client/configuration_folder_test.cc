#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "client/command/archive_upload.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class ConfigurationFolderTest : public testing::Test {
 protected:
  void Write(const std::string& path, const std::string& content) {
    const std::filesystem::path file = std::filesystem::path(folder_) / path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << content;
  }

  std::string Refusal() const { return std::string(PackFolder(folder_).status().message()); }

  TemporaryDirectory directory_;
  const std::string folder_ = directory_ / "base";
};

TEST_F(ConfigurationFolderTest, WhatEditorsLeaveStaysBehind) {
  Write("start.ini", "a");
  Write("start.ini~", "b");
  Write(".git/config", "c");
  Write("start.d/http.ini", "d");
  const auto packed = PackFolder(folder_);
  ASSERT_TRUE(packed.ok()) << packed.status();
  EXPECT_EQ(packed->set.files_size(), 2);
  EXPECT_EQ(packed->left_out.size(), 2u);
}

TEST_F(ConfigurationFolderTest, ALargeFolderIsRefusedBeforeAllOfItIsRead) {
  for (const char* const name : {"a", "b", "c"}) {
    Write(name, "");
    std::filesystem::resize_file(folder_ + "/" + name, 40 << 20);
  }
  EXPECT_THAT(Refusal(), HasSubstr("more than 64 MiB together"));
}

TEST_F(ConfigurationFolderTest, AMaskedValueIsNeverPushedBackAsOne) {
  Write("start.ini", "port=1\njetty.sslContext.keyStorePassword=***1a2b\n");
  EXPECT_THAT(Refusal(), HasSubstr("start.ini: line 2 has a masked value"));
  Write("start.ini", "# *** read this ***\n");
  EXPECT_EQ(Refusal(), "");
}

TEST_F(ConfigurationFolderTest, AnApplicationIsNoConfiguration) {
  Write("webapps/app.xml", "a");
  EXPECT_EQ(Refusal(), "");
  Write("webapps/App.WAR", "a");
  EXPECT_THAT(Refusal(), HasSubstr("App.WAR: this is an application, not a configuration file; move it out"));
}

TEST_F(ConfigurationFolderTest, ALinkOutOfTheFolderIsNamed) {
  Write("start.ini", "a");
  std::filesystem::create_symlink("/etc/hostname", folder_ + "/name");
  EXPECT_THAT(Refusal(), HasSubstr("points outside the directory"));
}

TEST_F(ConfigurationFolderTest, ItIsWrittenAsItWasPackedAndOverNothing) {
  Write("start.d/http.ini", "port=1");
  const auto packed = PackFolder(folder_);
  ASSERT_TRUE(packed.ok());
  const std::string other = directory_ / "other";
  ASSERT_TRUE(WriteFolder(packed->set, other).ok());
  std::ifstream written(other + "/start.d/http.ini");
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(written), {}), "port=1");
  EXPECT_TRUE(absl::IsAlreadyExists(WriteFolder(packed->set, other)));
}

}  // namespace
}  // namespace jettyfleet
