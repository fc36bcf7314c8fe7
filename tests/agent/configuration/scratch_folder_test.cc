#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>

#include "agent/configuration/preview.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

TEST(ScratchFolderTest, EachTrialHasItsOwnAndLeavesNothing) {
  const TemporaryDirectory directory;
  const std::string above = directory.path() + "/trials";
  {
    const auto one = ScratchFolder::Make(above);
    const auto other = ScratchFolder::Make(above);
    ASSERT_TRUE(one.ok() && other.ok());
    EXPECT_NE(one->path(), other->path());
    EXPECT_TRUE(std::filesystem::is_directory(one->path())) << "the second trial removed it";
    std::filesystem::create_directories(one->path() + "/start.d");
  }
  EXPECT_TRUE(std::filesystem::is_empty(above));
}

TEST(ScratchFolderTest, WhatAKilledTrialLeftGoesWithTheNext) {
  const TemporaryDirectory directory;
  const std::string left = directory.path() + "/left";
  std::filesystem::create_directories(left);
  std::filesystem::last_write_time(left, std::filesystem::file_time_type::clock::now() - std::chrono::hours(2));
  ASSERT_TRUE(ScratchFolder::Make(directory.path()).ok());
  EXPECT_FALSE(std::filesystem::exists(left));
}

}  // namespace
}  // namespace jettyfleet
