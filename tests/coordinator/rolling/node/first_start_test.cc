// Tests which answers of a changed node count as a start that is still going on.
#include "coordinator/rolling/node/first_start.h"

#include <gmock/gmock.h>

#include <string>

#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

using ::testing::HasSubstr;

const Step kFollowFirstStart = {.name = "first start", .state = v1::NODE_STEP_HTTP_READY, .run = FollowFirstStart};

Records WithStartDeadline(Records records) {
  *records[0].mutable_operation_began()->mutable_spec()->mutable_start_deadline() = ToProto(absl::Minutes(10));
  return records;
}

Situation SiteAnswering503(bool is_jettys_page, absl::Duration now) {
  Situation site = HealthySite(now);
  site.description.mutable_resources(0)->mutable_health()->set_path("/shop/health");
  v1::HttpFact* const http = site.nodes["node-01"].report.mutable_http(0);
  http->set_healthy(v1::ANSWER_NO);
  http->set_status(503);
  http->set_is_servers_error_page(is_jettys_page);
  return site;
}

TEST(FirstStartTest, OnlyJettysOwn503EndsTheTimeForAStart) {
  const Records records = WithStartDeadline(Bound());
  const StepRun own = RunStep(kFollowFirstStart, records, SiteAnswering503(/*is_jettys_page=*/false, kLater), kLater);
  EXPECT_EQ(own.decided, "");
  EXPECT_FALSE(own.result.failed());
  EXPECT_THAT(RunStep(kFollowFirstStart, records, SiteAnswering503(/*is_jettys_page=*/true, kLater), kLater).decided,
              HasSubstr("FIRST_ANSWER"));
}

TEST(FirstStartTest, AnApplicationThatIsNeverReadyIsStillStartingAtTheDeadline) {
  const absl::Duration late = absl::Minutes(11);
  const Situation site = SiteAnswering503(/*is_jettys_page=*/false, late);
  EXPECT_EQ(RunStep(kFollowFirstStart, WithStartDeadline(Bound()), site, late).result.code(),
            v1::RESULT_CODE_STILL_STARTING);
}

TEST(FirstStartTest, OnlyTheFailedContextOfTheHealthCheckFailsAtOnce) {
  const auto result_with_failed = [](const std::string& path) {
    Situation site = SiteAnswering503(/*is_jettys_page=*/true, kLater);
    v1::FailedContext* const failed = site.nodes["node-01"].report.mutable_units(0)->add_failed_contexts();
    failed->set_path(path);
    failed->set_message("ClassNotFoundException: shop.Listener");
    return RunStep(kFollowFirstStart, WithStartDeadline(Bound()), site, kLater).result;
  };
  EXPECT_EQ(result_with_failed("/shop").code(), v1::RESULT_CODE_START_FAILED);
  EXPECT_THAT(std::string(result_with_failed("/shop").text()), HasSubstr("ClassNotFoundException"));
  EXPECT_TRUE(result_with_failed("/").failed());
  EXPECT_FALSE(result_with_failed("/sho").failed());
  EXPECT_FALSE(result_with_failed("/admin").failed());
}

TEST(FirstStartTest, AFailedContextWaitsForTheEndOfASiteProblem) {
  const absl::Duration now = absl::Minutes(1);
  Situation site = SiteAnswering503(/*is_jettys_page=*/true, now);
  site.nodes["node-01"].report.mutable_units(0)->add_failed_contexts()->set_path("/shop");
  site.traffic.compared_until = Noon() + now;
  EXPECT_TRUE(RunStep(kFollowFirstStart, WithStartDeadline(Bound()), site, now).result.failed());
  site.traffic.site_problem.emplace();
  EXPECT_FALSE(RunStep(kFollowFirstStart, WithStartDeadline(Bound()), site, now).result.failed());
}

}  // namespace
}  // namespace jettyfleet
