#include "common/configuration/configuration_set.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace jettyfleet {
namespace {

using testing::HasSubstr;

v1::ConfigurationSet SetOf(const std::vector<std::pair<std::string, std::string>>& files) {
  v1::ConfigurationSet set;
  for (const auto& [path, content] : files) {
    v1::ConfigurationFile* const file = set.add_files();
    file->set_path(path);
    file->set_content(content);
  }
  return set;
}

TEST(ConfigurationSetTest, TheSameFilesGiveTheSameBytesInWhicheverOrder) {
  const std::string content = SerializeConfiguration(SetOf({{"start.ini", "a"}, {"start.d/http.ini", "b"}}));
  EXPECT_EQ(content, SerializeConfiguration(SetOf({{"start.d/http.ini", "b"}, {"start.ini", "a"}})));
  EXPECT_TRUE(IsConfiguration(content));
  const auto read = ParseConfiguration(content);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->files(0).path(), "start.d/http.ini");
  EXPECT_EQ(read->files(1).content(), "a");
}

TEST(ConfigurationSetTest, WhatCannotBeOnADiskIsRefused) {
  const std::pair<v1::ConfigurationSet, const char*> bad[] = {
      {SetOf({}), "has no files"},
      {SetOf({{"a", ""}, {"a", "x"}}), "a twice"},
      {SetOf({{"a", ""}, {"a/b", ""}}), "a as both a file and a directory"},
      {SetOf({{"../etc/passwd", ""}}), "each path component must have"},
      {SetOf({{"/etc/passwd", ""}}), "each path component must have"},
      {SetOf({{"a\nb", ""}}), "each path component must have"},
      {SetOf({{std::string(600, 'a'), ""}}), "600 characters"},
  };
  for (const auto& [set, why] : bad) {
    EXPECT_THAT(std::string(ParseConfiguration(SerializeConfiguration(set)).status().message()), HasSubstr(why));
  }
  EXPECT_THAT(std::string(ParseConfiguration("PK\3\4").status().message()), HasSubstr("not a configuration"));
}

TEST(ConfigurationSetTest, WhatWasPushedSaysNothingOfHowItIsToBeTrusted) {
  v1::ConfigurationSet set = SetOf({{"crontab", "x"}});
  EXPECT_TRUE(CheckPushedConfiguration(SerializeConfiguration(set)).ok());
  set.set_verbatim(true);
  EXPECT_THAT(std::string(CheckPushedConfiguration(SerializeConfiguration(set)).message()),
              HasSubstr("a copy taken from a node"));
  set.set_verbatim(false);
  set.mutable_files(0)->mutable_owner()->set_mode(0777);
  EXPECT_THAT(std::string(CheckPushedConfiguration(SerializeConfiguration(set)).message()),
              HasSubstr("sets file owners"));
}

TEST(ConfigurationSetTest, AFolderIsToldFromAnArchive) {
  EXPECT_TRUE(IsConfigurationTarget("/etc/jetty9"));
  EXPECT_FALSE(IsConfigurationTarget("/var/lib/jetty9/webapps/app.WAR"));
  EXPECT_TRUE(CheckConfigurationTarget("/etc/jetty9").ok());
  for (const char* const path : {"", "/", "etc/jetty9", "/etc/../root", "/app.war"}) {
    EXPECT_FALSE(CheckConfigurationTarget(path).ok()) << path;
  }
}

}  // namespace
}  // namespace jettyfleet
