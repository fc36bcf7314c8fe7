#include "coordinator/claim/cluster_claims.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {
namespace {

class ClusterClaimsTest : public testing::Test {
 protected:
  absl::StatusOr<ClusterClaims::Claim> Take(const std::string& cluster, const std::string& id) {
    return claims_.Take(cluster, {id, "operator alice", "ticket 7",
                                  [this, id](const std::string& by) { aborted_ = id + " by " + by; }});
  }
  std::string RefusalOf(const std::string& id) { return std::string(Take("blue", id).status().message()); }

  FakeClock clock_;
  MemoryJournal journal_;
  ClusterClaims claims_{journal_, clock_};
  std::string aborted_;
};

TEST_F(ClusterClaimsTest, EachClusterHasOneHolderUntilItLetsGo) {
  absl::StatusOr<ClusterClaims::Claim> blue = Take("blue", "d-1");
  ASSERT_TRUE(blue.ok());
  EXPECT_TRUE(Take("red", "d-2").ok()) << "another cluster is another matter";
  EXPECT_EQ(Take("blue", "d-3").status().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(claims_.HolderOf("blue"), "d-1");
  EXPECT_EQ(claims_.HolderOf("red"), "");
  ClusterClaims::Claim moved = *std::move(blue);
  EXPECT_EQ(claims_.HolderOf("blue"), "d-1");
  moved.reset();
  EXPECT_EQ(claims_.HolderOf("blue"), "");
  EXPECT_TRUE(Take("blue", "d-3").ok());
}

TEST_F(ClusterClaimsTest, ARefusalNamesTheHolderAndTheCommandsForIt) {
  const std::pair<const char*, const char*> cases[] = {
      {"d-1",
       "cluster blue is in use by drill d-1 (operator alice); follow it with 'jettyfleet watch d-1' or abort it "
       "with 'jettyfleet abort d-1 --why REASON'"},
      {"ro-1-back",
       "cluster blue is in use by rollout ro-1-back (operator alice); follow it with 'jettyfleet watch ro-1-back'"},
      {"a-1",
       "cluster blue is in use by apply a-1 (operator alice); follow it with 'jettyfleet events blue --follow' or "
       "abort it with 'jettyfleet abort a-1 --why REASON'"},
      {"rt-1",
       "cluster blue is in use by route change rt-1 (operator alice); follow it with 'jettyfleet events blue --follow' "
       "or abort it with 'jettyfleet abort rt-1 --why REASON'"},
  };
  for (const auto& [id, refusal] : cases) {
    const absl::StatusOr<ClusterClaims::Claim> held = Take("blue", id);
    ASSERT_TRUE(held.ok());
    EXPECT_EQ(RefusalOf("d-2"), refusal);
  }
  const auto restore = claims_.Take("blue", {"rs-1", "operator bob", "", nullptr});
  EXPECT_EQ(RefusalOf("d-2"),
            "cluster blue is in use by restore rs-1 (operator bob); it ends within about a minute, so try again then");
}

TEST_F(ClusterClaimsTest, ARefusalIsAnEvent) {
  const absl::StatusOr<ClusterClaims::Claim> held = Take("blue", "a-1");
  EXPECT_TRUE(journal_.records().empty());
  EXPECT_FALSE(claims_.Take("blue", {"d-2", "operator bob", "because", nullptr}).ok());
  ASSERT_EQ(journal_.records().size(), 1u);
  const v1::JournalRecord& record = journal_.records()[0];
  EXPECT_EQ(record.cluster(), "blue");
  EXPECT_EQ(record.operation_id(), "") << "it never began";
  EXPECT_EQ(record.who(), "operator bob");
  EXPECT_EQ(record.why(), "because");
  EXPECT_EQ(record.host_event().text(), "drill refused: cluster blue is in use by apply a-1 (operator alice)");
  journal_.set_room(MemoryJournal::Room::kNone);
  EXPECT_FALSE(Take("blue", "d-3").ok()) << "recorded or not";
}

TEST_F(ClusterClaimsTest, WhoHoldsItIsAskedToEnd) {
  absl::StatusOr<ClusterClaims::Claim> held = Take("blue", "a-1");
  EXPECT_EQ(claims_.Abort("", "a-2", "operator bob").code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(claims_.Abort("red", "a-1", "operator bob").code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(aborted_, "");
  EXPECT_TRUE(claims_.Abort("", "a-1", "operator bob: enough").ok());
  EXPECT_EQ(aborted_, "a-1 by operator bob: enough");
  EXPECT_EQ(claims_.HolderOf("blue"), "a-1") << "it has to give back first";
  held->reset();
  EXPECT_EQ(claims_.Abort("blue", "a-1", "operator bob").code(), absl::StatusCode::kNotFound);
  const auto restore = claims_.Take("blue", {"rs-1", "operator bob", "", nullptr});
  EXPECT_EQ(claims_.Abort("blue", "rs-1", "operator bob").code(), absl::StatusCode::kFailedPrecondition);
}

}  // namespace
}  // namespace jettyfleet
