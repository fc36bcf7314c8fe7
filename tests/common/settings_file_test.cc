#include "common/settings_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "common/settings/program_keys.h"
#include "tests/testing/files/fixture.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

// What a daemon would take from the file, or why it does not start.
std::string Read(const std::string& text) {
  const TemporaryDirectory directory;
  const std::string path = directory / "agent.conf";
  std::ofstream(path) << text;
  std::string coordinator, node, cluster;
  CLI::App app;
  app.allow_config_extras(CLI::config_extras_mode::error);
  const ConfKey keys[] = {{"coordinator"}, {"node"}, {"cluster"}};
  std::vector<std::string> warnings;
  app.config_formatter(SettingsFormatter(app, keys, &warnings));
  app.set_config("--config", path);
  app.add_option("--coordinator", coordinator);
  app.add_option("--node", node)->required();
  app.add_option("--cluster", cluster);
  const char* const argv[] = {"agent"};
  try {
    app.parse(1, argv);
  } catch (const CLI::Error& error) {
    const std::string said = error.what();
    return said.substr(said.rfind('/') + 1);
  }
  return coordinator + " " + node + " " + cluster;
}

TEST(SettingsFile, IsReadAsPeopleSaveIt) {
  EXPECT_EQ(Read(SiteFixture("17-agent.conf")), "ops-01:7411 node-01 blue");
  EXPECT_EQ(Read("# mine\r\nnode = node-01\r\n\r\ncluster=blue\r\n"), " node-01 blue");
  EXPECT_EQ(Read("node\xc2\xa0= node-01\rcluster =\xc2\xa0"
                 "blue\r"),
            " node-01 blue");
}

TEST(SettingsFile, SaysWhatIsWrongAndWhere) {
  EXPECT_EQ(Read("node = a\nnod = b\n"), "agent.conf:2: unknown key 'nod'; valid keys are coordinator, node, cluster");
  EXPECT_EQ(Read("node\n"), "agent.conf:1: expected KEY = VALUE on one line");
  EXPECT_THAT(Read("cluster = blue\n"), testing::HasSubstr("--node"));
}

TEST(SettingsFile, AnErrorDoesNotBlockUndoAndEmptyValuesEnableNothing) {
  const TemporaryDirectory directory;
  std::ofstream(directory / "agent.conf") << "node = a\ndebug =\narchives-below = ''\nnode = b\n";
  std::string node;
  std::vector<std::string> paths;
  bool debug = false;
  CLI::App app;
  std::vector<std::string> warnings;
  app.config_formatter(SettingsFormatter(app, AgentConfKeys(), &warnings, {"undo"}));
  app.set_config("--config", directory / "agent.conf");
  app.add_option("--node", node);
  app.add_option("--archives-below", paths);
  app.add_flag("--debug", debug);
  app.add_subcommand("undo");
  app.add_subcommand("run");
  app.parse("undo");
  EXPECT_EQ(node, "a");
  EXPECT_TRUE(paths.empty());
  EXPECT_FALSE(debug);
  EXPECT_THROW(app.parse("run"), CLI::ConfigError);
}

}  // namespace
}  // namespace jettyfleet
