// Which clusters a request is about, and what of an answer is left for whom.
#include "coordinator/server/access/access_judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "proto/archive.pb.h"
#include "proto/backup.pb.h"
#include "proto/fleet.pb.h"
#include "proto/schedule.pb.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;

constexpr char kRules[] = R"(rules:
  - {who: [apprentice], may: [drill], labels: env=test}
  - {who: [ci], may: [deploy], labels: env=test, archives: [app]}
  - {who: [patcher], may: [patch], labels: env=test}
  - {who: [keeper], may: [administer], labels: env=test}
  - {who: [chief], may: [administer]}
)";

class AccessJudgeTest : public testing::Test {
 protected:
  AccessJudgeTest() {
    std::ofstream(path_) << kRules;
    for (const auto& [name, env] : {std::pair{"t1", "test"}, {"p1", "prod"}}) {
      registry_.SetDescription(Cluster(name, env));
    }
  }

  static v1::ClusterDescription Cluster(const std::string& name, const std::string& env) {
    v1::ClusterDescription cluster;
    cluster.set_cluster(name);
    v1::ResourceDescription* const resource = cluster.add_resources();
    resource->set_name("jetty");
    resource->mutable_identity()->add_archives("/srv/ROOT.war");
    resource->mutable_identity()->add_configuration("/etc/jetty9");
    (*cluster.mutable_labels())["env"] = env;
    return cluster;
  }

  bool May(const std::string& who, const char* method, const google::protobuf::Message& request) {
    return judge_.Judge({"lab", Role::kOperator, "", who}, method, request).ok();
  }

  static v1::StartRolloutRequest Rollout(const std::string& cluster, const std::string& archive) {
    v1::StartRolloutRequest request;
    request.mutable_spec()->set_cluster(cluster);
    request.mutable_spec()->mutable_rollout()->set_name(archive);
    return request;
  }

  const TemporaryDirectory directory_;
  const std::string path_ = directory_ / "access.yaml";
  AccessFile file_{path_};
  Registry registry_{"uuid", 1, "ops-01"};
  std::vector<std::string> notes_;
  AccessJudge judge_{file_,
                     registry_,
                     SystemClock(),
                     {.operation =
                          [](const std::string& id, v1::OperationReport* report) {
                            if (id != "d-prod") return false;
                            report->mutable_spec()->set_cluster("p1");
                            return true;
                          },
                      .fleet = [](const std::string&, v1::FleetOperation*) { return false; },
                      .holder = [](const std::string& cluster) { return cluster == "p1" ? "a-prod" : ""; },
                      .note = [this](const std::string& cluster,
                                     const std::string& text) { notes_.push_back(cluster + ": " + text); }}};
};

TEST_F(AccessJudgeTest, OnlyWhoMayDeployReturnsAFailedNodeWithoutATest) {
  v1::ReturnNodeRequest request;
  request.set_cluster("t1");
  request.set_node("node-01");
  EXPECT_FALSE(May("ci", "ReturnNode", request));
  v1::QuarantinedNode& quarantine = Editable(registry_.Find("t1"))->quarantined.emplace_back();
  quarantine.set_node("node-01");
  quarantine.set_cause(v1::QUARANTINE_CAUSE_FAILED_TEST);
  EXPECT_TRUE(May("ci", "ReturnNode", request));
  EXPECT_TRUE(May("patcher", "ReturnNode", request));
  EXPECT_FALSE(May("apprentice", "ReturnNode", request));
  request.set_skip_smoke_test(true);
  EXPECT_TRUE(May("ci", "ReturnNode", request));
  EXPECT_FALSE(May("patcher", "ReturnNode", request));
}

TEST_F(AccessJudgeTest, WhoAdministersEveryClusterSeesTheCoordinatorsWarnings) {
  std::ofstream(path_) << kRules << "  - {who: [auditor], may: [look]}\nothers: nothing\n";
  const auto warnings_for = [this](Role role, const std::string& who) {
    v1::GetStatusResponse status;
    status.add_warnings("group 'web-team' is not used by any rule");
    EXPECT_TRUE(judge_.Strip({"lab", role, "", who}, &status));
    return status.warnings_size();
  };
  EXPECT_EQ(warnings_for(Role::kOperator, "chief"), 1);
  EXPECT_EQ(warnings_for(Role::kViewer, "chief"), 0);
  EXPECT_EQ(warnings_for(Role::kOperator, "keeper"), 0);
  EXPECT_EQ(warnings_for(Role::kOperator, "auditor"), 0);
}

TEST_F(AccessJudgeTest, ADrillNeedsItsRightOnItsCluster) {
  v1::StartDrillRequest drill;
  drill.mutable_spec()->set_cluster("t1");
  EXPECT_TRUE(May("apprentice", "StartDrill", drill));
  EXPECT_FALSE(May("ci", "StartDrill", drill));
  drill.mutable_spec()->set_cluster("p1");
  EXPECT_FALSE(May("apprentice", "StartDrill", drill));
  EXPECT_FALSE(May("apprentice", "StartDrill", drill));
  EXPECT_TRUE(May("chief", "StartDrill", drill));
  EXPECT_TRUE(May("somebody", "StartDrill", drill)) << "no rule names them: their certificate counts";
  EXPECT_THAT(notes_, ElementsAre("t1: refused: operator ci may not drill on t1",
                                  "p1: refused: operator apprentice may not drill on p1"))
      << "once a minute";
}

TEST_F(AccessJudgeTest, APipelineHasNoWayToProduction) {
  EXPECT_TRUE(May("ci", "StartRollout", Rollout("t1", "app")));
  EXPECT_FALSE(May("ci", "StartRollout", Rollout("p1", "app")));
  EXPECT_FALSE(May("ci", "StartRollout", Rollout("t1", "shop")));
  v1::StartRolloutRequest task;
  task.mutable_spec()->set_cluster("t1");
  task.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  EXPECT_FALSE(May("ci", "StartRollout", task));
  v1::ApplyRequest apply;
  *apply.mutable_description() = Cluster("p1", "test");
  EXPECT_FALSE(May("ci", "Apply", apply)) << "by a label, a schedule or a task of a description";
  v1::StartFleetRequest all;
  all.mutable_spec()->mutable_operation()->mutable_rollout()->set_name("app");
  EXPECT_FALSE(May("ci", "StartFleet", all));
  all.mutable_spec()->set_selector("env=test");
  EXPECT_TRUE(May("ci", "StartFleet", all));
  v1::RemoveArchiveRequest archive;
  archive.set_name("shop");
  EXPECT_FALSE(May("ci", "RemoveArchive", archive));
  archive.set_name("app");
  EXPECT_TRUE(May("ci", "RemoveArchive", archive));
  v1::BackupRequest backup;
  EXPECT_FALSE(May("ci", "Backup", backup));
  EXPECT_FALSE(May("ci", "ReportBackup", v1::ReportBackupRequest()));
}

TEST_F(AccessJudgeTest, ARightToOneArchiveAllowsOnlyItsDescribedTarget) {
  v1::StartRolloutRequest request = Rollout("t1", "app");
  v1::DrillSpec& spec = *request.mutable_spec();
  spec.set_who("operator ci");
  for (const std::string target : {"/srv/ROOT.war", "/srv/other.war", "/etc/jetty9"}) {
    spec.mutable_rollout()->set_target(target);
    const bool is_described = target == "/srv/ROOT.war";
    EXPECT_EQ(May("ci", "StartRollout", request), is_described) << target;
    EXPECT_EQ(judge_.JudgeTargets(spec).ok(), is_described) << target;
    EXPECT_EQ(judge_.MayStart(spec), is_described) << target;
    EXPECT_TRUE(May("keeper", "StartRollout", request)) << target;
  }
  v1::StartFleetRequest fleet;
  fleet.mutable_spec()->set_selector("env=test");
  *fleet.mutable_spec()->mutable_operation()->mutable_rollout() = spec.rollout();
  EXPECT_FALSE(May("ci", "StartFleet", fleet));
}

TEST_F(AccessJudgeTest, ARightToOneArchiveDoesNotReachAnotherApplication) {
  v1::ClusterDescription cluster = Cluster("t1", "test");
  v1::ResourceDescription* const own = cluster.add_resources();
  own->set_name("app");
  own->mutable_identity()->add_archives("/opt/app/ROOT.war");
  registry_.SetDescription(cluster);
  v1::StartRolloutRequest request = Rollout("t1", "app");
  request.mutable_spec()->set_resource("app");
  EXPECT_TRUE(May("ci", "StartRollout", request));
  request.mutable_spec()->set_resource("jetty");
  EXPECT_FALSE(May("ci", "StartRollout", request));
}

TEST_F(AccessJudgeTest, APlanRunsATaskOnlyForWhoMayStartIt) {
  v1::DrillSpec spec;
  spec.set_cluster("t1");
  spec.mutable_rollout()->mutable_task()->set_name("os-update");
  for (const std::string who :
       {"operator keeper", "operator apprentice", "operator ci", "viewer keeper", "viewer bob"}) {
    spec.set_who(who);
    EXPECT_EQ(judge_.MayStart(spec), who == "operator keeper") << who;
  }
}

TEST_F(AccessJudgeTest, NoRefusalOrEventNamesAHiddenCluster) {
  v1::AbortOperationRequest abort;
  abort.set_operation_id("d-prod");
  const absl::Status refused = judge_.Judge({"lab", Role::kOperator, "", "apprentice"}, "AbortOperation", abort);
  EXPECT_THAT(std::string(refused.message()),
              testing::AllOf(testing::HasSubstr("may not"), testing::Not(testing::HasSubstr("p1"))));
  registry_.set_hides_names(true);
  std::string cluster;
  for (const char* const name : {"", "nothing"}) {
    EXPECT_THAT(std::string(registry_.Resolve(name, &cluster).message()), testing::Not(testing::HasSubstr("p1")));
  }
  v1::ListEventsResponse event;
  event.mutable_event()->mutable_host_event()->set_text("access rule added: bob may drill on p1, t1");
  EXPECT_FALSE(judge_.Strip("operator apprentice", &event));
  EXPECT_TRUE(judge_.Strip("operator chief", &event));
}

TEST_F(AccessJudgeTest, AVersionIsRemovedByWhoPushedItOrMayDeployItEverywhere) {
  v1::ArchiveEntry entry;
  entry.set_name("app");
  entry.set_version("1");
  entry.set_pushed_by("operator ci");
  for (const std::string who : {"ci", "keeper", "chief"}) {
    EXPECT_EQ(judge_.MayRemove({"lab", Role::kOperator, "", who}, entry).ok(), who != "keeper") << who;
  }
  EXPECT_THAT(notes_, ElementsAre(": refused: operator keeper may not remove archive app 1"));
}

TEST_F(AccessJudgeTest, SomebodyWithoutAnyRightReadsNothing) {
  std::ofstream(path_) << "groups: [{name: web, members: []}]\nrules: [{who: [web, ci], may: [drill], clusters: "
                          "[t1]}]\nothers: nothing\n";
  EXPECT_FALSE(May("bob", "ListArchives", v1::ListArchivesRequest()));
  EXPECT_FALSE(May("bob", "ListEvents", v1::ListEventsRequest()));
  EXPECT_TRUE(May("bob", "TestAccess", v1::TestAccessRequest()));
  EXPECT_TRUE(May("ci", "ListArchives", v1::ListArchivesRequest()));
  v1::ListEventsResponse event;
  event.mutable_event()->mutable_host_event()->set_text("access rule added: alice is in group web");
  EXPECT_FALSE(judge_.Strip("operator ci", &event));
}

TEST_F(AccessJudgeTest, LabelsAreChangedByWhoMayDoWhatFollows) {
  v1::ApplyRequest apply;
  *apply.mutable_description() = Cluster("p1", "test");
  EXPECT_FALSE(May("keeper", "Apply", apply)) << "takes a cluster of others";
  *apply.mutable_description() = Cluster("t1", "prod");
  EXPECT_FALSE(May("keeper", "Apply", apply)) << "gives it to others";
  *apply.mutable_description() = Cluster("t1", "test");
  EXPECT_TRUE(May("keeper", "Apply", apply));
}

TEST_F(AccessJudgeTest, AnOperationIsOfItsCluster) {
  v1::AbortOperationRequest abort;
  for (const char* const id : {"d-prod", "a-prod"}) {
    abort.set_operation_id(id);
    EXPECT_FALSE(May("apprentice", "AbortOperation", abort)) << id;
    EXPECT_TRUE(May("chief", "AbortOperation", abort)) << id;
  }
  abort.clear_operation_id();
  abort.set_cluster("t1");
  EXPECT_TRUE(May("apprentice", "AbortOperation", abort));
}

TEST_F(AccessJudgeTest, AllSchedulesArePausedByWhoMayDoSoEverywhere) {
  const v1::PauseSchedulesRequest pause;
  EXPECT_FALSE(May("keeper", "PauseSchedules", pause));
  EXPECT_TRUE(May("chief", "PauseSchedules", pause));
}

TEST_F(AccessJudgeTest, AnswersAreOfClustersThatOneMayLookAt) {
  v1::GetStatusResponse status;
  for (const char* const name : {"p1", "t1"}) status.add_clusters()->set_cluster(name);
  v1::GetStatusResponse seen = status;
  EXPECT_TRUE(judge_.Strip("operator apprentice", &seen));
  ASSERT_EQ(seen.clusters_size(), 1);
  EXPECT_EQ(seen.clusters(0).cluster(), "t1");
  seen = status;
  EXPECT_TRUE(judge_.Strip("operator chief", &seen));
  EXPECT_EQ(seen.clusters_size(), 2);
  v1::ListEventsResponse event;
  event.mutable_event()->set_cluster("p1");
  EXPECT_FALSE(judge_.Strip("operator apprentice", &event));
  v1::OperationReport report;
  report.mutable_spec()->set_cluster("p1");
  EXPECT_FALSE(judge_.Strip("operator apprentice", &report));
}

TEST_F(AccessJudgeTest, SaysWhatSomebodyMayDo) {
  v1::TestAccessRequest request;
  request.set_name("ci");
  v1::TestAccessResponse response;
  judge_.Test("operator chief", request, &response);
  ASSERT_EQ(response.clusters_size(), 1);
  EXPECT_THAT(response.clusters(0).may(), ElementsAre("look", "deploy"));
  EXPECT_THAT(response.clusters(0).archives(), ElementsAre("app"));
}

TEST_F(AccessJudgeTest, OnlyThoseWhoMayApplyADescriptionSeeItsSecrets) {
  const auto path_for = [this](Role role, const std::string& who, const std::string& cluster) {
    v1::DescribeResponse response;
    response.mutable_description()->set_cluster(cluster);
    response.mutable_description()->add_resources()->mutable_health()->set_path("/?token=abc");
    judge_.Strip({"lab", role, "", who}, &response);
    return response.description().resources(0).health().path();
  };
  EXPECT_EQ(path_for(Role::kOperator, "chief", "p1"), "/?token=abc");
  EXPECT_EQ(path_for(Role::kOperator, "keeper", "t1"), "/?token=abc");
  EXPECT_EQ(path_for(Role::kOperator, "ci", "t1"), "/?token=***");
  EXPECT_EQ(path_for(Role::kViewer, "bob", "t1"), "/?token=***");
}

}  // namespace
}  // namespace jettyfleet
