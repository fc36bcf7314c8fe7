#include "client/setup/setup_steps.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "client/setup/local_host.h"
#include "common/file.h"
#include "common/run_command.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Runs the steps in a real shell. `ssh` hands its command to a shell as sshd does, and /etc is a temporary directory.
class SetupStepsTest : public testing::Test {
 protected:
  SetupStepsTest() {
    std::filesystem::create_directories(root_ / "etc/jettyfleet/pki");
    std::filesystem::create_directories(root_ / "etc/jettyfleet/authority");
    std::ofstream(root_ / "etc/jettyfleet/authority/ca.pem") << "-----BEGIN\nours\n";
    AddProgram("ssh", "test $1 = -T || exit 255; echo \"$3\" >>destinations; exec sh -c \"$4\"");
    AddProgram("sudo", "shift; exec \"$@\"");
    AddProgram("systemctl", "echo connected to coordinator");
    AddProgram("jettyfleet", "echo key for \"$@\"");
    AddProgram("jettyfleet-agent", "cat >joined");
  }

  void AddProgram(const std::string& name, const std::string& script) {
    std::ofstream(root_ / name) << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(root_ / name, std::filesystem::perms::owner_all);
  }

  ShellResult RunStep(const SetupStep& step) {
    return RunInUsersShell(absl::StrCat("cd ", root_.path(), "; PATH=$PWD:$PATH\n",
                                        absl::StrReplaceAll(step.command, {{"/etc/jettyfleet", "etc/jettyfleet"}})));
  }

  std::string Content(const std::string& name) { return ReadSmallFile(root_ / name, 1 << 20).value_or("none"); }

  const TemporaryDirectory root_;
  SetupSite site_{.cluster = "blue", .coordinator = "ops:7411"};
  const SetupHost host_{.destination = "a $(touch owned) 'b@n1", .name = "n1", .is_node = true};
};

TEST_F(SetupStepsTest, TheKeyReachesTheAgentThroughAPipe) {
  EXPECT_TRUE(RunStep(AgentSteps(site_, host_).back()).has_succeeded);
  EXPECT_EQ(Content("joined"), "key for pki hosts --coordinator ops:7411 --cluster blue --nodes n1 --out -\n");
  EXPECT_THAT(Content("destinations"), HasSubstr(host_.destination));
  EXPECT_EQ(Content("owned"), "none");
}

TEST_F(SetupStepsTest, AHostThatHasJoinedGetsNoSecondKey) {
  std::ofstream(root_ / "etc/jettyfleet/pki/ca.pem") << "-----BEGIN\nours\n";
  std::ofstream(root_ / "etc/jettyfleet/agent.conf") << "node = \"n1\"\ncluster = \"blue\"\n";
  EXPECT_TRUE(RunStep(AgentSteps(site_, host_).back()).has_succeeded);
  EXPECT_EQ(Content("joined"), "none");
}

TEST_F(SetupStepsTest, ANodeOfAnotherClusterJoinsOnlyOnceTheAdviceIsFollowed) {
  std::ofstream(root_ / "etc/jettyfleet/pki/ca.pem") << "-----BEGIN\nours\n";
  std::ofstream(root_ / "etc/jettyfleet/agent.conf") << "cluster=bleu\n";
  const ShellResult result = RunStep(AgentSteps(site_, host_).back());
  EXPECT_FALSE(result.has_succeeded);
  EXPECT_THAT(result.output, HasSubstr("a node of cluster bleu"));
  EXPECT_EQ(Content("joined"), "none");
  std::filesystem::remove(root_ / "etc/jettyfleet/agent.conf");
  EXPECT_TRUE(RunStep(AgentSteps(site_, host_).back()).has_succeeded);
  EXPECT_THAT(Content("joined"), HasSubstr("--cluster blue"));
}

TEST_F(SetupStepsTest, AHostOfAnotherFleetIsNotTakenOver) {
  std::ofstream(root_ / "etc/jettyfleet/pki/ca.pem") << "-----BEGIN\ntheirs\n";
  const ShellResult result = RunStep(AgentSteps(site_, host_).back());
  EXPECT_FALSE(result.has_succeeded);
  EXPECT_THAT(result.output, HasSubstr("another fleet"));
  EXPECT_EQ(Content("joined"), "none");
}

TEST_F(SetupStepsTest, NoSecondCaIsCreatedBesideACertificate) {
  std::ofstream(root_ / "etc/jettyfleet/pki/cert.pem") << "x";
  const ShellResult result = RunStep(CoordinatorSteps(site_).front());
  EXPECT_FALSE(result.has_succeeded);
  EXPECT_THAT(result.output, HasSubstr("its CA is not in"));
}

TEST_F(SetupStepsTest, TheFleetOfAClusterWithCapitalsAndUnderscoresGetsAValidName) {
  site_.cluster = "Shop_1";
  EXPECT_THAT(CoordinatorSteps(site_).front().command, HasSubstr("init --fleet shop-1\n"));
}

TEST_F(SetupStepsTest, APathStaysTextAndIsAddedOnce) {
  std::ofstream(root_ / "etc/jettyfleet/agent.conf") << "node = n1";
  const std::string path = "/opt/it's! `touch owned` $(touch owned); %s\\n";
  for (int run = 0; run < 2; ++run) EXPECT_TRUE(RunStep(AllowTreeStep(host_, path)).has_succeeded);
  EXPECT_EQ(Content("etc/jettyfleet/agent.conf"), absl::StrCat("node = n1\narchives-below = \"", path, "\"\n"));
  EXPECT_EQ(Content("owned"), "none");
}

TEST_F(SetupStepsTest, AFirewallIsOnlyAskedAndItsLineIsPrinted) {
  const auto advice = [this] { return RunStep({.command = FirewallAdviceCommand(site_)}).output; };
  AddProgram("firewall-cmd", "echo \"$@\" >>asked; test $1 = --state || test -e open");
  EXPECT_EQ(advice(), "firewall-cmd --add-port=7411/tcp && firewall-cmd --permanent --add-port=7411/tcp\n");
  EXPECT_THAT(Content("asked"), testing::Not(HasSubstr("--add")));
  std::ofstream(root_ / "open") << "x";
  EXPECT_EQ(advice(), "");
  AddProgram("firewall-cmd", "exit 252");
  AddProgram("ufw", "echo Status: active");
  EXPECT_EQ(advice(), "ufw allow 7411/tcp\n");
  AddProgram("ufw", "echo Status: inactive");
  EXPECT_EQ(advice(), "");
}

TEST_F(SetupStepsTest, AClosedPortIsFoundBeforeTheHostGetsAKey) {
  site_.coordinator = "127.0.0.1:1";
  for (const SetupStep& step : AgentSteps(site_, host_)) {
    ASSERT_NE(step.result, "joined");
    const ShellResult result = RunStep(step);
    if (result.has_succeeded) continue;
    EXPECT_THAT(result.output, HasSubstr("Open that port in the firewall"));
    return;
  }
}

TEST_F(SetupStepsTest, OnlyAHostThatAnswersCanDenyAName) {
  const auto may_know = [this] { return RunStep({.command = MayKnowNameCommand(host_, "ops")}).has_succeeded; };
  AddProgram("getent", "test $2 = ops");
  EXPECT_TRUE(may_know());
  AddProgram("getent", "exit 2");
  EXPECT_FALSE(may_know());
  AddProgram("ssh", "exit 255");
  EXPECT_TRUE(may_know());
}

TEST(SetupHostsTest, ANodeMayBeALoadBalancerButNoNameAnOption) {
  const auto hosts = ParseSetupHosts("blue", {"admin@a", "b"}, {"a", "lb"});
  ASSERT_EQ(hosts->size(), 3u);
  EXPECT_TRUE(hosts->at(0).is_node && hosts->at(0).is_balancer);
  EXPECT_EQ(hosts->at(0).destination, "admin@a");
  for (const char* const name : {"-oProxyCommand=x", "a;b", "a b", "", "admin@"})
    EXPECT_FALSE(ParseSetupHosts("blue", {name}, {}).ok()) << name;
}

TEST(PackageFilesTest, SeveralForeignVersionsAreRefused) {
  const TemporaryDirectory directory;
  EXPECT_EQ(FindPackageFiles(directory.path(), "jettyfleet-agent")->deb, "");
  std::ofstream(directory / "jettyfleet-agent_7.1_amd64.deb") << "x";
  EXPECT_THAT(FindPackageFiles(directory.path(), "jettyfleet-agent")->deb, HasSubstr("7.1"));
  std::ofstream(directory / "jettyfleet-agent_7.2_amd64.deb") << "x";
  EXPECT_FALSE(FindPackageFiles(directory.path(), "jettyfleet-agent").ok());
}

}  // namespace
}  // namespace jettyfleet
