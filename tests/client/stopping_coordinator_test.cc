// While the coordinator stops, gRPC ends the calls that still reach it with the status and the message CANCELLED.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "client/cli.h"
#include "tests/client/fake_fleet_service.h"

namespace jettyfleet {
namespace {

class StoppingCoordinatorTest : public testing::Test {
 protected:
  StoppingCoordinatorTest() {
    service().cluster_status.add_safeguards("StartRolloutRequest.respects_blackout");
    v1::ClusterStatus* const cluster = service().cluster_status.add_clusters();
    cluster->set_cluster("blue");
    cluster->mutable_description()->add_resources()->set_name("jetty");
    v1::OperationReport passed;
    passed.set_id("ro-1");
    passed.set_state(v1::OPERATION_STATE_PASSED);
    service().watches = {{passed}};
  }

  int RunCommand(std::vector<std::string> arguments) {
    arguments.emplace_back("--insecure");
    const Console console{output_, output_, /*terminal=*/false, /*colour=*/false};
    return RunClient(arguments, {testing::TempDir() + "/stopping_coordinator_test", coordinator_.address()}, console);
  }

  FakeFleetService& service() { return coordinator_.service; }
  std::string output() const { return output_.str(); }

 private:
  FakeCoordinator coordinator_;
  std::ostringstream output_;
};

TEST_F(StoppingCoordinatorTest, ADeploymentAsksForItsTurnAgain) {
  service().cancelled_rollout_starts = 1;
  EXPECT_EQ(RunCommand({"deploy", "app:2"}), 0) << output();
  EXPECT_THAT(service().rollouts_started_on, testing::ElementsAre("blue"));
}

TEST_F(StoppingCoordinatorTest, ADeploymentAsksForTheStatusAgain) {
  service().cancelled_status_calls = 1;
  EXPECT_EQ(RunCommand({"deploy", "app:2"}), 0) << output();
  EXPECT_THAT(output(), testing::HasSubstr("the coordinator cannot be reached; retrying"));
}

TEST_F(StoppingCoordinatorTest, ACommandThatDoesNotWaitNamesTheCause) {
  service().cancelled_status_calls = 1;
  EXPECT_EQ(RunCommand({"status"}), 3);
  EXPECT_THAT(output(), testing::HasSubstr("cancelled the request, as it does while it stops"));
}

}  // namespace
}  // namespace jettyfleet
