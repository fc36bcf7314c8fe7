#include "agent/join.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "tests/testing/agent/scripted_runner.h"
#include "tests/testing/files/temporary_directory.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

std::string Text(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

class JoinTest : public testing::Test {
 protected:
  JoinTest() {
    runner_.answers["crm_node"] = ScriptedRunner::Exit(0, "node-01\n");
    // Every call of systemctl: enabled, started, and what it shows of the agent.
    runner_.answers["systemctl"] = ScriptedRunner::Exit(0, "connected to coordinator ops-01:7411, epoch 3\n");
  }

  std::string HostFileFor(Role role, const std::string& name, const std::string& coordinator = "ops-01:7411",
                          const std::string& haproxy_socket = "") {
    const TlsMaterial own = fleet_.Material(role, name);
    HostFile file;
    file.haproxy_socket = haproxy_socket;
    if (!coordinator.empty()) file.coordinators = {coordinator};
    file.own = {own.certificate_pem, own.key_pem};
    file.ca_pem = own.ca_pem;
    const std::string path = directory_ / (name + ".host");
    std::ofstream(path) << FormatHostFile(file, "for a test");
    return path;
  }

  absl::Status Run(const std::string& file, const std::string& node = "", const std::string& cluster = "") {
    runner_.calls.clear();
    Join join(
        *loop_, runner_, SystemClock(),
        {.settings = settings_, .pki = pki_, .node = node, .cluster = cluster, .patience = absl::Milliseconds(300)},
        said_);
    return join.Run(file);
  }

  const std::unique_ptr<Loop> loop_ = *Loop::Create();
  ScriptedRunner runner_{*loop_};
  const TestFleet fleet_{"lab"};
  const TemporaryDirectory directory_;
  const std::string settings_ = directory_ / "etc/agent.conf";
  const std::string pki_ = directory_ / "etc/pki";
  std::ostringstream said_;
};

TEST_F(JoinTest, SetsAHostUpAndTheSecondTimeChangesNothing) {
  const std::string file = HostFileFor(Role::kAgent, "node-01");
  ASSERT_TRUE(Run(file).ok()) << said_.str();
  EXPECT_EQ(Text(settings_),
            "coordinator = \"ops-01:7411\"\nnode = \"node-01\"\ncluster = \"blue\"\nkind = \"node\"\n");
  EXPECT_TRUE(LoadTlsFiles(TlsFilesIn(pki_), SystemClock().WallNow()).ok());
  EXPECT_THAT(runner_.calls, Contains("systemctl restart jettyfleet-agent.service"));
  EXPECT_THAT(said_.str(), HasSubstr("connected to coordinator ops-01:7411"));

  const auto written = std::filesystem::last_write_time(settings_);
  ASSERT_TRUE(Run(file, "node-01", "blue").ok());
  EXPECT_EQ(std::filesystem::last_write_time(settings_), written);
  EXPECT_THAT(runner_.calls, Not(Contains("systemctl restart jettyfleet-agent.service")));
}

TEST_F(JoinTest, ARenewedCertificateNeedsNoRestartAndKeepsTheSettings) {
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01")).ok());
  std::ofstream(settings_, std::ios::app) << "debug = true\n";
  const std::string before = Text(pki_ + "/cert.pem");
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01", ""), "node-01", "blue").ok());
  EXPECT_NE(Text(pki_ + "/cert.pem"), before);
  EXPECT_THAT(Text(settings_), HasSubstr("debug = true"));
  EXPECT_THAT(runner_.calls, Not(Contains("systemctl restart jettyfleet-agent.service")));
}

TEST_F(JoinTest, OneFileIsForANodeAndItsHaproxy) {
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01")).ok());
  // The cluster may run HAProxy elsewhere now, so a socket that is not there is told and does not refuse.
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01", "ops-01:7411", "/nowhere/admin.sock"), "node-01", "blue").ok());
  EXPECT_THAT(Text(settings_), HasSubstr("kind = \"node\"\nhaproxy-socket = \"/nowhere/admin.sock\"\n"));
  EXPECT_THAT(said_.str(), HasSubstr("there is no socket /nowhere/admin.sock"));
  EXPECT_THAT(runner_.calls, Contains("systemctl restart jettyfleet-agent.service"));

  const absl::Status second = Run(HostFileFor(Role::kLb, "node-01"), "node-01", "blue");
  EXPECT_THAT(std::string(second.message()), HasSubstr("pki hosts --cluster blue --nodes node-01 --lb node-01"));
}

TEST_F(JoinTest, AnotherCoordinatorReplacesOnlyThatLine) {
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01")).ok());
  std::ofstream(settings_, std::ios::app) << "debug = true\n";
  ASSERT_TRUE(Run(HostFileFor(Role::kAgent, "node-01", "ops-02:7411"), "node-01", "blue").ok());
  EXPECT_THAT(Text(settings_), testing::StartsWith("coordinator = \"ops-02:7411\"\nnode = \"node-01\"\n"));
  EXPECT_THAT(Text(settings_), HasSubstr("debug = true"));
  EXPECT_THAT(runner_.calls, Contains("systemctl restart jettyfleet-agent.service"));
}

TEST_F(JoinTest, TheWrongHostChangesNothing) {
  const auto refused = [this](const absl::Status& status, const std::string& why) {
    EXPECT_THAT(std::string(status.message()), HasSubstr(why));
    EXPECT_FALSE(std::filesystem::exists(pki_)) << why;
  };
  refused(Run(HostFileFor(Role::kAgent, "node-02")), "this host's Pacemaker node name is node-01");
  refused(Run(HostFileFor(Role::kAgent, "node-01"), "node-07", "blue"), "is for node node-07");
  refused(Run(HostFileFor(Role::kOperator, "alice")), "the certificate in this file is for operator alice");
  refused(Run(directory_ / "nothing"), "nothing");
  runner_.answers["crm_node"] = ScriptedRunner::Exit(102, "", "crm_node: Connection to cluster failed\n");
  runner_.answers["uname"] = ScriptedRunner::Exit(0, "node-02\n");
  refused(Run(HostFileFor(Role::kAgent, "node-01")), "this host is called node-02");
}

TEST_F(JoinTest, WorksWhileTheClusterIsStopped) {
  runner_.answers["crm_node"] = ScriptedRunner::Exit(102, "");
  runner_.answers["uname"] = ScriptedRunner::Exit(0, "node-01.example.org\n");
  EXPECT_TRUE(Run(HostFileFor(Role::kAgent, "node-01")).ok());
  runner_.answers["uname"] = ScriptedRunner::Exit(0, "rack7\n");
  EXPECT_TRUE(Run(HostFileFor(Role::kAgent, "node-01"), "node-01", "blue").ok());
}

TEST_F(JoinTest, SaysWhyTheCoordinatorIsNotReached) {
  runner_.answers["systemctl"] = ScriptedRunner::Exit(0, "no stream to coordinator ops-01:7411: refused\n");
  const absl::Status status = Run(HostFileFor(Role::kAgent, "node-01"));
  EXPECT_THAT(std::string(status.message()), HasSubstr("no stream to coordinator ops-01:7411: refused"));
}

}  // namespace
}  // namespace jettyfleet
