#include "coordinator/hold/lock.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "common/proto_time.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

struct LockCase {
  const char* name;
  absl::Duration after;  // so long after the lock was taken for two minutes
  v1::Answer stands;
  absl::Duration told;  // how long the CIB says that it was taken for
  const char* outcome;
};

void PrintTo(const LockCase& lock, std::ostream* out) { *out << lock.name; }

ActBook BookWithLock() {
  IssuedAction taken{.host = "node-02", .action = LockAction(), .issued_at = Noon(), .ended = true, .ended_at = Noon()};
  *taken.action.mutable_acquire_lock()->mutable_duration() = ToProto(absl::Minutes(2));
  taken.result.set_outcome(v1::ActionResult::OUTCOME_DONE);
  *taken.result.mutable_lease_ends_at() = ToProto(Noon() + absl::Minutes(2));
  return {.id = kOperation, .actions = {taken}};
}

class ClusterLockTest : public testing::TestWithParam<LockCase> {};

TEST_P(ClusterLockTest, SaysWhatIsToBeDone) {
  const absl::Time now = Noon() + GetParam().after;
  ClusterView view = HealthyView(now);
  HostView& dc = view.nodes.at("node-02");
  *dc.report.mutable_cib()->mutable_ours(0)->mutable_ends_at() = ToProto(Noon() + GetParam().told);
  if (GetParam().stands != v1::ANSWER_YES) dc.report.mutable_cib()->clear_ours();
  if (GetParam().stands == v1::ANSWER_UNSPECIFIED) dc.fresh.cib = Noon() - absl::Seconds(1);
  const ActBook book = BookWithLock();
  Reach reach(book, view, now);
  const LockVerdict lost = KeepLock(&reach);
  std::string outcome = lost.has_value() ? lost->reason().substr(0, lost->reason().find(':')) : "";
  for (const SendAction& sent : reach.Take().actions) outcome += sent.action.has_renew_lock() ? "renew" : "other";
  EXPECT_EQ(outcome, GetParam().outcome);
}

INSTANTIATE_TEST_SUITE_P(
    Moments, ClusterLockTest,
    testing::Values(LockCase{"Early", absl::Seconds(30), v1::ANSWER_YES, absl::Minutes(2), ""},
                    LockCase{"HalfOver", absl::Seconds(60), v1::ANSWER_YES, absl::Minutes(2), "renew"},
                    LockCase{"NotLookedAt", absl::Seconds(60), v1::ANSWER_UNSPECIFIED, absl::Minutes(2), "renew"},
                    LockCase{"SetBack", absl::Seconds(30), v1::ANSWER_YES, absl::Minutes(1), "renew"},
                    LockCase{"Gone", absl::Seconds(30), v1::ANSWER_NO, absl::Minutes(2),
                             "the operation's lock is gone"},
                    LockCase{"AlmostOver", absl::Seconds(100), v1::ANSWER_YES, absl::Minutes(2),
                             "the cluster's lock could not be renewed in time"}),
    [](const auto& info) { return info.param.name; });

TEST(TakeLockTest, AnUnreadableCibIsNotWaitedForWithoutLimit) {
  ActBook book = BookWithLock();
  book.actions[0].unanswered = true;
  for (const bool has_error : {true, false}) {
    for (const int seconds : {31, 60}) {
      const absl::Time now = Noon() + absl::Seconds(seconds);
      ClusterView view = HealthyView(now);
      HostView& dc = view.nodes.at("node-02");
      if (has_error) dc.report.mutable_cib()->set_error("cibadmin: timed out");
      if (!has_error) dc.fresh.cib = Noon() - absl::Seconds(1);
      Reach reach(book, view, now);
      const LockVerdict verdict = TakeLock(absl::Seconds(30), &reach);
      ASSERT_EQ(verdict.has_value(), seconds == 60);
      if (verdict.has_value()) {
        EXPECT_EQ(verdict->reason().find("the CIB could not be read on node-02"), 0u) << verdict->reason();
      }
    }
  }
}

// Each attempt had five seconds to begin, and was refused after `waited`.
ActBook BookWithRefusals(int attempts, absl::Duration waited) {
  IssuedAction refused = BookWithLock().actions[0];
  *refused.action.mutable_not_after() = ToProto(Noon() + kActWindow);
  refused.ended_at = Noon() + waited;
  refused.result.set_outcome(v1::ActionResult::OUTCOME_REFUSED);
  return {.id = kOperation, .actions = std::vector<IssuedAction>(static_cast<std::size_t>(attempts), refused)};
}

struct Attempt {
  LockVerdict verdict;
  std::vector<SendAction> actions;
};

Attempt TakeFreeLock(const ActBook& book) {
  const absl::Time now = book.actions.back().ended_at;
  ClusterView view = HealthyView(now);
  view.nodes.at("node-02").report.mutable_cib()->clear_ours();
  Reach reach(book, view, now);
  const LockVerdict verdict = TakeLock(absl::Seconds(30), &reach);
  return {verdict, reach.Take().actions};
}

TEST(TakeLockTest, AsksAgainIfTheAgentWasBusyUntilTheStartDeadline) {
  const Attempt attempt = TakeFreeLock(BookWithRefusals(1, absl::Seconds(6)));
  EXPECT_FALSE(attempt.verdict.has_value());
  ASSERT_EQ(attempt.actions.size(), 1u);
  EXPECT_TRUE(attempt.actions[0].action.has_acquire_lock());
}

TEST(TakeLockTest, GivesUpOnAnAgentThatIsAlwaysBusy) {
  const Attempt attempt = TakeFreeLock(BookWithRefusals(kForwardAttempts, absl::Seconds(6)));
  EXPECT_TRUE(attempt.verdict.has_value());
  EXPECT_TRUE(attempt.actions.empty());
}

TEST(TakeLockTest, AcceptsARefusalThatComesAtOnce) {
  const Attempt attempt = TakeFreeLock(BookWithRefusals(1, absl::Milliseconds(50)));
  ASSERT_TRUE(attempt.verdict.has_value());
  EXPECT_EQ(attempt.verdict->cause(), v1::StopRequested::CAUSE_GATE);
  EXPECT_TRUE(attempt.actions.empty());
}

}  // namespace
}  // namespace jettyfleet
