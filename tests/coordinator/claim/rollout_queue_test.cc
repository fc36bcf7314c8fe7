#include "coordinator/claim/rollout_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "common/proto_time.h"
#include "common/result_codes.h"

namespace jettyfleet {
namespace {

class RolloutQueueTest : public testing::Test {
 protected:
  // A client is known by the second in which it has asked first.
  absl::Status Ask(int client, const std::string& holder = "", bool waits = true, const std::string& cluster = "blue") {
    v1::DrillSpec spec;
    spec.set_cluster(cluster);
    *spec.mutable_requested_at() = ToProto(absl::FromUnixSeconds(client));
    return queue_->TakeTurn(spec, waits, holder, now_);
  }

  absl::Time now_ = absl::FromUnixSeconds(1000);
  std::optional<RolloutQueue> queue_{std::in_place, absl::UnixEpoch()};
};

TEST_F(RolloutQueueTest, AFreeClusterIsTakenAtOnce) { EXPECT_TRUE(Ask(1).ok()); }

TEST_F(RolloutQueueTest, TheRefusalSaysWhatIsAwaited) {
  EXPECT_EQ(Ask(1, "ro-1").message(), "waiting for ro-1 to end");
  const absl::Status second = Ask(2, "ro-1");
  EXPECT_EQ(second.message(), "waiting for ro-1 to end, and for 1 earlier rollout");
  EXPECT_EQ(RefusalCodeName(second), "RESULT_CODE_NOT_ITS_TURN");
  EXPECT_TRUE(Ask(3, "", /*waits=*/true, "green").ok());
}

TEST_F(RolloutQueueTest, AClientThatHasEndedLosesItsPlace) {
  EXPECT_FALSE(Ask(1, "ro-1").ok());
  now_ += RolloutQueue::kKeepsPlaceFor;
  EXPECT_FALSE(Ask(2).ok());
  now_ += absl::Seconds(1);
  EXPECT_TRUE(Ask(2).ok());
}

TEST_F(RolloutQueueTest, ARolloutThatDoesNotWaitCannotOvertake) {
  EXPECT_FALSE(Ask(1, "ro-1").ok());
  EXPECT_EQ(RefusalCodeName(Ask(2, "", /*waits=*/false)), "RESULT_CODE_CLUSTER_IN_USE");
  EXPECT_TRUE(Ask(1).ok());
  EXPECT_TRUE(Ask(2, "", /*waits=*/false).ok());
}

TEST_F(RolloutQueueTest, TheOrderSurvivesAnyOrderOfQuestionsAndRestarts) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    queue_.emplace(now_);
    std::vector<int> waiting(5);
    std::iota(waiting.begin(), waiting.end(), 0);
    std::vector<int> started;
    absl::Time free_at = now_;
    while (!waiting.empty()) {
      now_ += absl::Seconds(1);
      if (random() % 20 == 0) queue_.emplace(now_);
      std::shuffle(waiting.begin(), waiting.end(), random);
      std::erase_if(waiting, [&](int client) {
        if (!Ask(client, now_ < free_at ? "ro-1" : "").ok()) return false;
        started.push_back(client);
        free_at = now_ + absl::Seconds(1 + random() % 30);
        return true;
      });
    }
    ASSERT_EQ(started, std::vector({0, 1, 2, 3, 4})) << "seed " << seed;
  }
}

}  // namespace
}  // namespace jettyfleet
