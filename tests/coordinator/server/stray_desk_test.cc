// What of ended operations is taken out of a CIB, and what is left alone.
#include "coordinator/server/rolling/stray_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/server/event/event_log.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class StrayDeskTest : public testing::Test {
 protected:
  StrayDeskTest() {
    registry_.Expect("c");
    ClusterView view = HealthyView(SystemClock().WallNow());
    for (auto& [name, host] : view.nodes) host.report.mutable_cib()->clear_ours();
    *Editable(registry_.Find("c")) = view;
    Record("d-0", [](v1::JournalRecord* record) { record->mutable_operation_began(); });
    Record("d-0", [](v1::JournalRecord* record) { record->mutable_operation_ended(); });
    Record("a-0", [](v1::JournalRecord* record) { record->mutable_apply_ended(); });
    Record("d-1", [](v1::JournalRecord* record) { record->mutable_operation_began(); });
    agents_.on_ask = [this](const std::string&, const std::string&, const v1::Action& action) {
      durable_ &= journal_.records().back().action_issued().action().id() == action.id();
      sent_.push_back(action);
    };
    agents_.on_observe = [this](const std::string&, const std::string& host, const v1::Observe&) {
      asked_.push_back(host);
    };
    thread_ = std::thread([this] { core_.Run(); });
  }
  ~StrayDeskTest() override {
    core_.Stop();
    thread_.join();
  }

  void Record(const std::string& operation, const std::function<void(v1::JournalRecord*)>& fill) {
    std::vector<v1::JournalRecord> records(1);
    *records[0].mutable_at() = ToProto(SystemClock().WallNow() - absl::Minutes(1));
    records[0].set_operation_id(operation);
    fill(&records[0]);
    EXPECT_TRUE(journal_.Append(&records, RecordUse::kOrdinary).ok());
  }

  // Lets the view change, and everything that follows happen.
  void Change(const std::function<void(ClusterView*)>& change) {
    core_.Post([&, change] {
      change(Editable(registry_.Find("c")));
      desk_.OnChanged("c");
    });
    std::promise<void> done;
    core_.PostAfter(absl::Milliseconds(50), [&done] { done.set_value(); });
    done.get_future().get();
  }
  // The operation that has the cluster now.
  void Run(const std::string& operation) { running_ = *claims_.Take("c", {operation, "operator alice", "", nullptr}); }
  // What operators were told, "HOST: TEXT".
  std::vector<std::string> Told() const {
    std::vector<std::string> told;
    for (const v1::JournalRecord& record : journal_.records()) {
      if (!record.has_host_event()) continue;
      told.push_back(absl::StrCat(record.host_event().host(), ": ", record.host_event().text()));
    }
    return told;
  }
  static v1::CibFact* Cib(ClusterView* view) { return view->nodes.at("node-02").report.mutable_cib(); }
  static void AddLock(ClusterView* view, const std::string& operation, const std::string& holder = "uuid-1") {
    v1::CibEntryFact* const lock = Cib(view)->add_ours();
    lock->set_kind(v1::CibEntryFact::KIND_LOCK);
    lock->set_id("jettyfleet-lock");
    lock->set_holder(holder);
    lock->set_operation_id(operation);
  }
  static void AddRule(ClusterView* view, const std::string& operation) {
    v1::CibEntryFact* const rule = Cib(view)->add_ours();
    rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
    rule->set_id(absl::StrCat("jettyfleet-", operation, "-node-03"));
    rule->set_node("node-03");
  }

  CoreLoop core_{SystemClock()};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryJournal journal_;
  bool durable_ = true;
  std::vector<v1::Action> sent_;
  std::vector<std::string> asked_;
  FakeAgents agents_;
  ClusterClaims claims_{journal_, SystemClock()};
  ClusterClaims::Claim running_;
  EventLog events_{core_, journal_, SystemClock()};
  StrayDesk desk_{
      registry_,
      SystemClock(),
      agents_,
      journal_,
      {.post = [this](absl::Duration delay, std::function<void()> call) { core_.PostAfter(delay, std::move(call)); },
       .holder = std::bind_front(&ClusterClaims::HolderOf, &claims_),
       .add_event = std::bind_front(&EventLog::Add, &events_)}};
  std::thread thread_;
};

TEST_F(StrayDeskTest, WhatAnEndedOperationLeftIsRemovedOnceAndTold) {
  Change([](ClusterView* view) {
    AddRule(view, "d-0");
    AddLock(view, "d-0");
  });
  Change([](ClusterView*) {});
  ASSERT_THAT(sent_, SizeIs(2)) << "and not again before it has been answered";
  EXPECT_TRUE(durable_);
  EXPECT_EQ(sent_[0].remove_cib_lease().lease_id(), "jettyfleet-d-0-node-03");
  EXPECT_EQ(sent_[1].release_lock().holder(), "uuid-1");
  EXPECT_EQ(sent_[1].operation_id(), "d-0") << "the agent releases no other operation's";
  EXPECT_EQ(sent_[1].epoch(), 7u);
  EXPECT_THAT(
      Told(),
      ElementsAre(
          HasSubstr("node-02: the CIB still contains entry jettyfleet-d-0-node-03 of operation d-0, which has ended"),
          HasSubstr("the CIB still contains entry jettyfleet-lock of operation d-0")));
}

TEST_F(StrayDeskTest, AnAppliesLockTooAndWhileAnotherOperationRuns) {
  Run("d-1");
  Change([](ClusterView* view) { AddLock(view, "a-0"); });
  EXPECT_THAT(sent_, SizeIs(1));
}

TEST_F(StrayDeskTest, WhatIsUnderWayOrNotOursIsLeftAlone) {
  Run("d-1");
  Change([](ClusterView* view) {
    AddRule(view, "d-1");
    AddLock(view, "d-1");
  });
  Change([](ClusterView* view) {
    Cib(view)->clear_ours();
    AddRule(view, "d-9");
    AddLock(view, "d-0", "uuid-2");
  });
  running_.reset();  // not yet written down as ended
  Change([](ClusterView* view) {
    Cib(view)->clear_ours();
    AddRule(view, "d-1");
  });
  EXPECT_THAT(sent_, IsEmpty());
  EXPECT_THAT(Told(), IsEmpty());
}

TEST_F(StrayDeskTest, WhatWasReadBeforeTheEndIsReadAgainFirst) {
  Change([](ClusterView* view) {
    view->nodes.at("node-02").fresh.cib = SystemClock().WallNow() - absl::Minutes(2);
    AddLock(view, "d-0");
  });
  EXPECT_THAT(asked_, testing::Contains("node-02"));
  EXPECT_THAT(sent_, IsEmpty());
  Change([](ClusterView* view) { Cib(view)->clear_ours(); });
  EXPECT_THAT(sent_, IsEmpty());
}

TEST_F(StrayDeskTest, WhatStaysAfterItsRemovalIsRemovedAgain) {
  Change([](ClusterView* view) { AddLock(view, "d-0"); });
  ASSERT_THAT(sent_, SizeIs(1));
  Change([this](ClusterView*) {
    v1::ActionResult refused;
    refused.set_action_id(sent_[0].id());
    refused.set_outcome(v1::ActionResult::OUTCOME_REFUSED);
    agents_.Answer(refused);
  });
  EXPECT_THAT(sent_, SizeIs(1)) << "the CIB is read first";
  Change([](ClusterView* view) { view->nodes.at("node-02").fresh.cib = SystemClock().WallNow() + absl::Seconds(1); });
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_NE(sent_[0].id(), sent_[1].id());
}

TEST_F(StrayDeskTest, AnAddressBanStaysWhileAQuarantineNeedsIt) {
  Change([](ClusterView* view) {
    AddRule(view, "d-0");
    Cib(view)->mutable_ours(0)->mutable_id()->append("-ip");
    view->quarantine_bans = {"jettyfleet-d-0-node-03-ip"};
  });
  EXPECT_THAT(sent_, IsEmpty());
  Change([](ClusterView* view) { view->quarantine_bans.clear(); });
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(sent_[0].remove_cib_lease().lease_id(), "jettyfleet-d-0-node-03-ip");
}

}  // namespace
}  // namespace jettyfleet
