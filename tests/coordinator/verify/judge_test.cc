#include "coordinator/verify/judge.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "tests/coordinator/verify/described_cluster.h"

namespace jettyfleet {
namespace {

std::string Text(const std::vector<v1::VerifyFinding>& findings) {
  std::string text;
  for (const v1::VerifyFinding& finding : findings) {
    if (finding.passed() == v1::ANSWER_YES) continue;
    absl::StrAppend(&text, finding.passed() == v1::ANSWER_NO ? "no " : "unknown ", finding.subject(), ": ",
                    finding.detail(), "\n");
  }
  return text;
}

TEST(JudgeCluster, AHealthyClusterPasses) {
  const std::vector<v1::VerifyFinding> findings = JudgeCluster(DescribedCluster(), kAsked);
  EXPECT_EQ(Overall(findings), v1::ANSWER_YES) << Text(findings);
  EXPECT_GE(findings.size(), 10u);
}

TEST(JudgeCluster, AHostThatWasTakenOutOfTheClusterIsNoTrouble) {
  ClusterView view = DescribedCluster();
  view.nodes["node-04"].host = "node-04";
  EXPECT_EQ(TroubleOf(view), "");
  for (const char* const node : {"node-01", "node-02", "node-03", "node-04"}) view.description.add_nodes(node);
  EXPECT_NE(Text(JudgeCluster(view, kAsked)).find("unknown agent node-04"), std::string::npos) << "it is described";
  view.description.clear_nodes();
  for (auto& [name, host] : view.nodes) host.report.mutable_cluster()->set_dc_with_quorum(v1::ANSWER_NO);
  EXPECT_NE(Text(JudgeCluster(view, kAsked)).find("unknown agent node-04"), std::string::npos)
      << "only a DC with quorum knows who belongs to the cluster";
}

void AddDeployment(ClusterView* view) {
  v1::Deployment& deployment = view->deployments.emplace_back();
  deployment.set_operation_id("ro-1");
  deployment.set_resource("jetty");
  deployment.set_state(v1::OPERATION_STATE_PASSED);
  deployment.set_can_roll_back(true);
  deployment.add_parts()->set_name("app");
}

TEST(JudgeCluster, NoRollbackIsAdvisedForANodeWhoseRolloutIsToBeResumed) {
  ClusterView view = DescribedCluster();
  AddDeployment(&view);
  view.nodes.at("node-02").report.mutable_units(0)->set_active_state("failed");
  EXPECT_NE(Text(JudgeCluster(view, kAsked)).find("jettyfleet rollback blue"), std::string::npos);

  v1::QuarantinedNode& quarantine = view.quarantined.emplace_back();
  quarantine.set_node("node-02");
  quarantine.set_resource("jetty");
  quarantine.set_has_new_release(true);
  quarantine.set_next_command("jettyfleet deploy --continue blue");
  const std::string text = Text(JudgeCluster(view, kAsked));
  EXPECT_NE(text.find("no jetty on node-02"), std::string::npos) << text;
  EXPECT_EQ(text.find("jettyfleet rollback"), std::string::npos) << text;
}

struct Case {
  const char* name;
  void (*breaks)(ClusterView*);
  v1::Answer overall;
  const char* says;
};

class Broken : public testing::TestWithParam<Case> {};

TEST_P(Broken, IsSeen) {
  ClusterView view = DescribedCluster();
  GetParam().breaks(&view);
  const std::vector<v1::VerifyFinding> findings = JudgeCluster(view, kAsked);
  EXPECT_EQ(Overall(findings), GetParam().overall) << Text(findings);
  EXPECT_NE(Text(findings).find(GetParam().says), std::string::npos) << Text(findings);
}

void EveryView(ClusterView* view, void (*change)(v1::ClusterFact*)) {
  for (auto& [name, host] : view->nodes) change(host.report.mutable_cluster());
}

TEST(JudgeCluster, ANodeThatIsLeftOutMayBeInStandbyForGood) {
  ClusterView view = DescribedCluster();
  EveryView(&view, [](v1::ClusterFact* fact) { fact->mutable_nodes(1)->set_standby(true); });
  EXPECT_NE(Text(JudgeCluster(view, kAsked)).find("node-02: in standby"), std::string::npos);
  for (const char* node : {"node-01", "node-03"}) view.description.add_nodes(node);
  EXPECT_EQ(Text(JudgeCluster(view, kAsked)).find("standby"), std::string::npos) << Text(JudgeCluster(view, kAsked));
}

INSTANTIATE_TEST_SUITE_P(
    All, Broken,
    testing::Values(
        Case{"NoQuorumByCrmMon",
             [](ClusterView* view) {
               EveryView(view, [](v1::ClusterFact* fact) { fact->set_dc_with_quorum(v1::ANSWER_NO); });
             },
             v1::ANSWER_NO, "no quorum: no DC with quorum can be reached (node-01 names node-01 WITHOUT quorum"},
        Case{"NoQuorumByCorosync",
             [](ClusterView* view) {
               EveryView(view, [](v1::ClusterFact* fact) { fact->mutable_quorum()->set_quorate(v1::ANSWER_NO); });
             },
             v1::ANSWER_NO, "no quorum"},
        Case{"NodeInStandby",
             [](ClusterView* view) {
               EveryView(view, [](v1::ClusterFact* fact) { fact->mutable_nodes(1)->set_standby(true); });
             },
             v1::ANSWER_NO, "no node node-02: in standby"},
        Case{"AgentGone", [](ClusterView* view) { view->nodes.at("node-03").connected = false; },
             v1::ANSWER_UNSPECIFIED, "unknown agent node-03"},
        Case{"InstanceMissing",
             [](ClusterView* view) {
               EveryView(view, [](v1::ClusterFact* fact) { fact->mutable_instances(2)->set_role("Stopped"); });
             },
             v1::ANSWER_NO, "no instances of jetty: 2 of 3 started"},
        Case{"UnitFailed",
             [](ClusterView* view) {
               v1::UnitFact* const unit = view->nodes.at("node-02").report.mutable_units(0);
               unit->set_active_state("failed");
               unit->set_result("signal");
               for (const char* const line : {"started", "serves", "out of memory", "killed"})
                 unit->add_journal_tail(line);
             },
             v1::ANSWER_NO,
             "no jetty on node-02: unit jetty9.service is failed (signal); journal: serves | out of memory | killed"},
        Case{"UnitUnknown",
             [](ClusterView* view) {
               v1::UnitFact* const unit = view->nodes.at("node-02").report.mutable_units(0);
               unit->clear_active_state();
               unit->set_error("D-Bus is away");
             },
             v1::ANSWER_UNSPECIFIED, "unknown jetty on node-02: D-Bus is away"},
        Case{"PortHeldByAStranger",
             [](ClusterView* view) {
               v1::PortFact* const port = view->nodes.at("node-02").report.mutable_ports(0);
               port->set_bound_by_unit(v1::ANSWER_NO);
               v1::ListenerFact* const listener = port->add_listeners();
               listener->set_owned_by_unit(v1::ANSWER_NO);
               listener->set_owner("77 python3");
             },
             v1::ANSWER_NO, "no jetty on node-02: port 8080 is held by 77 python3, not by the unit"},
        Case{"StaleHttp", [](ClusterView* view) { view->nodes.at("node-01").fresh.http = kAsked - absl::Seconds(1); },
             v1::ANSWER_UNSPECIFIED, "unknown jetty on node-01: HTTP has not been checked yet"},
        Case{"ServerInDrain",
             [](ClusterView* view) {
               v1::LbServerFact* const server = view->load_balancers.at("lb-01").report.mutable_lb_servers(0);
               server->set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN);
               server->set_status("DRAIN");
             },
             v1::ANSWER_NO,
             "no server web/node-01 on lb-01: DRAIN, check L7OK, set outside jettyfleet; if that is unintended, "
             "'jettyfleet route apply"},
        Case{"NotDescribed", [](ClusterView* view) { view->description.Clear(); }, v1::ANSWER_UNSPECIFIED,
             "has no description yet"},
        Case{"FailedAction",
             [](ClusterView* view) {
               EveryView(view, [](v1::ClusterFact* fact) {
                 v1::FailureFact* const failure = fact->add_failures();
                 failure->set_resource("jetty");
                 failure->set_node("node-02");
                 failure->set_operation("monitor");
               });
             },
             v1::ANSWER_NO, "no failure of jetty: monitor failed on node-02"},
        Case{"FailedWithANewRelease",
             [](ClusterView* view) {
               AddDeployment(view);
               EveryView(view, [](v1::ClusterFact* fact) {
                 v1::FailureFact* const failure = fact->add_failures();
                 failure->set_resource("jetty");
                 failure->set_node("node-02");
                 failure->set_operation("start");
               });
             },
             v1::ANSWER_NO, "roll back to the previous release: jettyfleet rollback blue"}),
    [](const auto& info) { return info.param.name; });

}  // namespace
}  // namespace jettyfleet
