#include "coordinator/server/rolling/alert_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/agent/fake_clock.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class AlertWatchTest : public testing::Test {
 protected:
  AlertWatchTest() {
    view_.description.mutable_alerts()->set_prometheus("http://prometheus");
    view_.description.mutable_alerts()->set_stop_on("slow ${node}");
  }

  // Lets the watch ask if it wants to, and takes the answer. Returns the queries that it has sent.
  std::vector<std::string> Update() {
    queries_.clear();
    watch_.Update(operation_, view_, &input_);
    loop_->Post([this] { loop_->Post([this] { loop_->Stop(); }); });
    loop_->Run();
    // A loop that was stopped never runs again, so a new one takes its place.
    loop_.emplace(clock_);
    watch_.Update(operation_, view_, &input_);
    return queries_;
  }

  FakeClock clock_;
  std::optional<CoreLoop> loop_{std::in_place, clock_};
  absl::StatusOr<std::vector<AlertSeries>> answer_ = std::vector<AlertSeries>{{"Slow", "Slow{}"}};
  std::vector<std::string> queries_;
  AlertWatch watch_{*loop_, *loop_, clock_, [this](const std::string&, const std::string& query) {
                      queries_.push_back(query);
                      return answer_;
                    }};
  Operation operation_ = OperationFrom({Began(), Planned({"node-01", "node-03"})}, Noon());
  ClusterView view_ = HealthyView();
  OperationInput input_;
};

TEST_F(AlertWatchTest, TheBaselineCoversEveryNode) {
  EXPECT_THAT(Update(), ElementsAre("slow jettyfleet-no-node", "slow node-01", "slow node-02", "slow node-03"));
  EXPECT_THAT(input_.stop_on.series["node-02"], ElementsAre("Slow{}"));
  EXPECT_THAT(input_.alerts, IsEmpty());
}

TEST_F(AlertWatchTest, LaterQueriesAreAboutTheNodeChangedLast) {
  operation_.alert_baseline.emplace();
  NodeVisit& run = operation_.visits.emplace_back();
  run.node = "node-03";
  run.step = v1::NODE_STEP_AUDIT;
  view_.description.mutable_alerts()->set_none_of("ALERTS");
  EXPECT_THAT(Update(), ElementsAre("topk(5, ALERTS)", "slow node-03"));
  EXPECT_EQ(input_.alerts, "alerts are firing in Prometheus: Slow");
  EXPECT_FALSE(input_.are_alerts_unknown);
}

TEST_F(AlertWatchTest, AnErrorIsNoAnswer) {
  view_.description.mutable_alerts()->set_none_of("ALERTS");
  answer_ = absl::UnavailableError("refused");
  Update();
  EXPECT_TRUE(input_.are_alerts_unknown);
  EXPECT_THAT(input_.stop_on.problem, HasSubstr("alerts.stop_on: refused"));
  EXPECT_EQ(input_.stop_on.asked_at, absl::InfinitePast());
}

TEST_F(AlertWatchTest, OnlyTheFirstAnswerAfterAnErrorIsAReturn) {
  const auto returned_at_after = [this](absl::StatusOr<std::vector<AlertSeries>> answer) {
    answer_ = std::move(answer);
    clock_.Advance(absl::Seconds(6));
    Update();
    return input_.prometheus_returned_at;
  };
  const std::vector<AlertSeries> none;
  EXPECT_EQ(returned_at_after(none), absl::InfinitePast());
  EXPECT_EQ(returned_at_after(absl::UnavailableError("refused")), absl::InfinitePast());
  const absl::Time returned_at = returned_at_after(none);
  EXPECT_EQ(returned_at, clock_.WallNow());
  EXPECT_EQ(returned_at_after(none), returned_at);
}

TEST_F(AlertWatchTest, AFloodOfAlertsIsANewAlert) {
  operation_.alert_baseline.emplace();
  answer_ = absl::ResourceExhaustedError("too many");
  Update();
  EXPECT_THAT(input_.stop_on.series[""], ElementsAre("more series than can be read"));

  answer_ = std::vector<AlertSeries>{{"Slow", std::string(1 << 20, 'x')}};
  clock_.Advance(absl::Seconds(6));
  Update();
  EXPECT_THAT(input_.stop_on.problem, IsEmpty());
  EXPECT_THAT(input_.stop_on.series[""], testing::SizeIs(1));
}

TEST_F(AlertWatchTest, TheNextOperationDoesNotGetTheAnswersOfTheLast) {
  Update();
  operation_.id = "d-2";
  watch_.Update(operation_, view_, &input_);
  EXPECT_EQ(input_.stop_on.asked_at, absl::InfinitePast());
}

}  // namespace
}  // namespace jettyfleet
