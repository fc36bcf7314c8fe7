#include "agent/act/fault/faults.h"
#include "agent/act/task.h"
#include "tests/agent/act/fault/fault_fixture.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class StoreOutageTest : public FaultFixture {
 protected:
  StoreOutageTest() {
    RunUnit("jetty9", {jetty_.pid()}, false);
    options_.stager.coordinators = {"ops-01:7411"};
    Restart();
  }

  v1::Action Block(const std::vector<std::pair<std::string, uint32_t>>& stores) {
    v1::Action action = NewFault();
    v1::BlockStore& act = *action.mutable_block_store();
    act.set_lease_id(kLease);
    act.set_unit("jetty9");
    act.mutable_duration()->set_seconds(60);
    for (const auto& [address, port] : stores) {
      act.add_stores()->set_address(address);
      act.mutable_stores(act.stores_size() - 1)->set_port(port);
    }
    return action;
  }

  SleepingProcess jetty_;
};

TEST_F(StoreOutageTest, OnlyThisAddressAndPort) {
  const v1::ActionResult blocked = Execute(Block({{"192.0.2.9", 5432}, {"2001:DB8::9", 5432}, {"192.0.2.9", 5432}}));
  EXPECT_THAT(blocked, IsDone());
  EXPECT_EQ(FromProto(blocked.lease_ends_at()), clock_.WallNow() + absl::Seconds(60));
  EXPECT_THAT(cluster_.calls,
              Contains("nft add table inet jettyfleet-op-1-fault\n"
                       "delete table inet jettyfleet-op-1-fault\n"
                       "add table inet jettyfleet-op-1-fault\n"
                       "add chain inet jettyfleet-op-1-fault in { type filter hook input priority -300; }\n"
                       "add chain inet jettyfleet-op-1-fault out { type filter hook output priority -300; }\n"
                       "add rule inet jettyfleet-op-1-fault in ip saddr 192.0.2.9 tcp sport 5432 drop\n"
                       "add rule inet jettyfleet-op-1-fault out ip daddr 192.0.2.9 tcp dport 5432 drop\n"
                       "add rule inet jettyfleet-op-1-fault in ip6 saddr 2001:db8::9 tcp sport 5432 drop\n"
                       "add rule inet jettyfleet-op-1-fault out ip6 daddr 2001:db8::9 tcp dport 5432 drop"));
  ASSERT_THAT(actor_->Leases(), SizeIs(1));
  EXPECT_EQ(actor_->Leases()[0].kind(), "store-outage");
  EXPECT_EQ(actor_->Leases()[0].target(), "192.0.2.9:5432 [2001:db8::9]:5432");
  EXPECT_THAT(cluster_.timers, SizeIs(1));
  EXPECT_THAT(Execute(Undo()), IsDone());
  EXPECT_THAT(cluster_.node.tables, IsEmpty());
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_F(StoreOutageTest, WhatMustStayReachable) {
  coordinator_ = "192.0.2.9";
  const struct {
    std::vector<std::pair<std::string, uint32_t>> stores;
    const char* why;
  } cases[] = {
      {{}, "field stores has 0 entries"},
      {{{"db-01", 5432}}, "'db-01' is not an IPv4 or IPv6 address"},
      {{{"192.0.2.9", 0}}, "invalid port 0"},
      {{{"192.0.2.9", 65536}}, "invalid port 65536"},
      {{{"192.0.2.9", 2224}}, "port 2224 was given as the session store's port, but cannot be blocked"},
      {{{"192.0.2.9", 22}}, "port 22 was given as the session store's port, but cannot be blocked"},
      {{{"192.0.2.9", 5432}, {"192.0.2.9", 7411}}, "192.0.2.9:7411 is the coordinator's own"},
  };
  for (const auto& test : cases) EXPECT_THAT(Execute(Block(test.stores)), IsRefused(test.why));
  EXPECT_THAT(cluster_.timers, IsEmpty());
  EXPECT_THAT(Execute(Block({{"192.0.2.9", 5432}})), IsDone()) << "a store on the coordinator's host";
}

TEST_F(StoreOutageTest, WhatCannotBePutInForceIsTakenBack) {
  cluster_.Next("nft", FakeCluster::Exit(0));  // whether there is one
  cluster_.Next("nft", FakeCluster::Exit(1, "", "Error: Could not process rule: Operation not permitted\n"));
  const v1::ActionResult failed = Execute(Block({{"192.0.2.9", 5432}}));
  EXPECT_EQ(failed.outcome(), v1::ActionResult::OUTCOME_FAILED);
  EXPECT_THAT(failed.message(), HasSubstr("the fault was undone"));
  EXPECT_THAT(LeaseIds(), IsEmpty());
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
