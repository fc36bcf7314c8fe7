#include "coordinator/server/agent/suspicions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class SuspicionsTest : public testing::Test {
 protected:
  SuspicionsTest() {
    registry_.Expect("c");
    *Editable(registry_.Find("c")) = HealthyView();
    agents_.on_observe = [this](const std::string&, const std::string& host, const v1::Observe& observe) {
      EXPECT_TRUE(observe.http());
      asked_.push_back(host);
    };
    Look();
  }
  void Look(bool is_claimed = false) { suspicions_.OnChanged("c", is_claimed); }
  v1::LbServerFact& Node01() {
    return *Editable(registry_.Find("c"))->load_balancers.at("lb-01").report.mutable_lb_servers(0);
  }

  Registry registry_{"uuid-1", 7, "elsewhere"};
  FakeAgents agents_;
  std::vector<std::string> asked_;
  CoreLoop core_{SystemClock()};
  MemoryJournal journal_;
  EventLog events_{core_, journal_, SystemClock()};
  Suspicions suspicions_{registry_, agents_, events_};
};

TEST_F(SuspicionsTest, ANodeIsLookedAtWhenHaproxyJudgesItAnew) {
  Look();
  EXPECT_THAT(asked_, IsEmpty());
  Node01().set_status("DOWN");
  Look();
  Look();
  EXPECT_THAT(asked_, ElementsAre("node-01"));
}

TEST_F(SuspicionsTest, AnErrorThatHaproxyCountsIsEnough) {
  Node01().mutable_clients()->set_errors(1);
  Look();
  EXPECT_THAT(asked_, ElementsAre("node-01"));
  Node01().mutable_clients()->set_errors(0);  // HAProxy was reloaded
  Look();
  EXPECT_EQ(asked_.size(), 1u);
}

TEST_F(SuspicionsTest, TheJournalSaysWhenAServerWasPutIntoMaintenance) {
  const auto put = [this](const char* status, v1::LbServerFact::AdminState state) {
    Node01().set_status(status);
    Node01().set_admin_state(state);
  };
  put("MAINT", v1::LbServerFact::ADMIN_STATE_MAINT);
  Look();
  put("UP", v1::LbServerFact::ADMIN_STATE_READY);
  Look(/*is_claimed=*/true);
  core_.PostAfter(absl::Milliseconds(50), [this] { core_.Stop(); });
  core_.Run();
  ASSERT_EQ(journal_.records().size(), 1u) << "an operation tells of itself";
  EXPECT_EQ(journal_.records()[0].host_event().text(), "server app/node-01: UP, check L7OK -> MAINT, check L7OK");
}

}  // namespace
}  // namespace jettyfleet
