#include "common/render/report_parts.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "common/render/fleet_views.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

template <typename Message>
Message MessageFromText(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

v1::OperationReport RolledBackRollout() {
  return MessageFromText<v1::OperationReport>(R"(
    id: "ro-1" state: OPERATION_STATE_FAILED reason: "a release failed"
    spec { cluster: "blue" resource: "shop" despite_alerts: true rollout { name: "shop" version: "2.0" }
           versions { before: "1.9" after: "2.0" } }
    nodes { node: "node-01" step: NODE_STEP_DONE smoke_test { passed: true requests: 3 duration { seconds: 2 } } }
    nodes { node: "node-02" step: NODE_STEP_DONE }
    nodes { node: "node-03" step: NODE_STEP_LB_READY problem: "a release failed"
            smoke_test { problem: "POST /orders returned 404" output: "<login> failed" } }
    traffic { requests: 10 }
    clients { requests: 209 errors: 209 }
    kept_out: "node-03"
    unit_failures { node: "node-03" unit: "shop.service" result: "exit-code" exit_code: 1 log: "java.lang.LinkageError" }
    unit_failures { node: "node-01" unit: "shop.service" result: "oom-kill" signal: 9 }
    rollback { id: "ro-1-back" state: OPERATION_STATE_PASSED }
    real_traffic { node: "node-01" verdict: VERDICT_WORSE reason: "more 4xx" after { requests: 200 status_4xx: 50 }
                   old_nodes { requests: 400 status_4xx: 4 } })");
}

TEST(ReportPartsTest, TextAndHtmlAnswerTheSameQuestions) {
  const v1::OperationReport report = RolledBackRollout();
  for (const std::string& shown :
       {RenderReport(report, absl::UnixEpoch(), false), ReportBody(report, absl::UnixEpoch(), {}, {})}) {
    for (const char* const text :
         {"shop 2.0 on blue", "from 1.9 to 2.0", "2 of 3 nodes", "started with --despite-alerts",
          "ro-1-back has rolled back to the previous release", "node-03 was left out of service until the rollback",
          "smoke test on node-01: passed in 2.0s, 3 requests", "FAILED: POST /orders returned 404",
          "shop.service exited with code 1; its last log lines:\n    java.lang.LinkageError",
          "killed by signal 9 (KILL); systemd"}) {
      EXPECT_THAT(shown, HasSubstr(text));
    }
    EXPECT_THAT(shown, Not(HasSubstr("most at")));
  }
  EXPECT_THAT(ReportBody(report, absl::UnixEpoch(), {}, {}),
              AllOf(HasSubstr("&lt;login&gt; failed"), HasSubstr("50 (25.0%)"), HasSubstr("4 (1.0%)"),
                    HasSubstr(">WORSE<"), HasSubstr("class=\"reason\">a release failed")));
}

TEST(ReportPartsTest, ARollbackSaysWhereItGoesAndWhyItFailed) {
  v1::OperationReport report = RolledBackRollout();
  report.mutable_rollback()->set_state(v1::OPERATION_STATE_FAILED);
  report.mutable_rollback()->set_reason("no quorum");
  EXPECT_THAT(RenderReport(report, absl::UnixEpoch(), false), HasSubstr("rollback ro-1-back FAILED: no quorum"));
  report.mutable_spec()->mutable_rollout()->set_rolls_back("ro-0");
  EXPECT_THAT(RenderReport(report, absl::UnixEpoch(), false),
              AllOf(HasSubstr("from 2.0 back to 1.9"), Not(HasSubstr("--despite-alerts"))));
}

TEST(ReportPartsTest, SessionsAreNotCountedIfTheApplicationKeepsNone) {
  v1::OperationReport report = RolledBackRollout();
  report.mutable_nodes(0)->mutable_traffic()->set_requests(5);
  for (const bool keeps_none : {false, true}) {
    report.set_keeps_no_sessions(keeps_none);
    const absl::Time now = absl::UnixEpoch();
    for (const std::string& shown : {RenderReport(report, now, false), ReportBody(report, now, {}, {}),
                                     RenderLive(report, now, false), RenderProgress({}, report, now)}) {
      EXPECT_NE(testing::Value(shown, ContainsRegex("REGRESSED|regressed")), keeps_none) << shown;
    }
  }
}

TEST(ReportPartsTest, StatusShowsVersionsKeptOutNodesAndAPause) {
  const std::string shown = RenderStatus(MessageFromText<v1::GetStatusResponse>(R"(clusters {
    cluster: "blue" running_operation: "ro-1" operation_paused: true
    description { resources { name: "shop" unit: "shop" } load_balancers { resource: "shop" } }
    nodes { host: "node-01" connected: true deployed_versions { key: "shop" value: "1.9" }
            report { http { resource: "shop" version: "2.0" } } }
    nodes { host: "node-02" connected: true deployed_versions { key: "shop" value: "1.9" } }
    nodes { host: "node-03" connected: true
            report { units { unit: "shop.service" active_state: "failed"
                             last_failure { unit: "shop.service" exit_code: 3 log: "no database" } } } }
    quarantined { node: "node-02" resource: "shop" problem: "GET / returned 500" output: "k6 failed" } })"),
                                         false);
  EXPECT_THAT(shown,
              ContainsRegex("node-01 [^\n]* 2\\.0\n  node-02 [^\n]* 1\\.9 \\(deployed\\)\n  node-03 [^\n]* unknown\n"));
  EXPECT_THAT(shown, HasSubstr("node-02 gets no traffic for shop: GET / returned 500"));
  EXPECT_THAT(shown, HasSubstr("next: jettyfleet rollout resume ro-1"));
  EXPECT_THAT(shown, HasSubstr("last output of the smoke test:\n    k6 failed"));
  EXPECT_THAT(shown, HasSubstr("shop.service exited with code 3; its journal:\n    no database"));
  EXPECT_THAT(shown, AllOf(HasSubstr("paused: ro-1"), Not(HasSubstr("running"))));
}

}  // namespace
}  // namespace jettyfleet
