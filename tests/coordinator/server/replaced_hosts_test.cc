// Tests what the coordinator remembers of hosts that are out, and what it no longer believes of reinstalled ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <thread>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/server/rolling/hosts_out.h"
#include "coordinator/server/rolling/installation_keeper.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ReplacedHostsTest : public testing::Test {
 protected:
  ReplacedHostsTest() {
    registry_.Expect("c");
    view() = HealthyView(clock_.WallNow());
    for (auto& [name, host] : view().nodes) {
      host.installation_id = "first";
      host.restart_sequence = 5;
    }
    agents_.on_ask = [this](const std::string&, const std::string&, const v1::Action& action) {
      sent_.push_back(action);
    };
    thread_ = std::thread([this] { core_.Run(); });
  }
  ~ReplacedHostsTest() override {
    core_.Stop();
    thread_.join();
  }

  ClusterView& view() { return *registry_.Find("c"); }

  // Runs `change` on the core thread, and waits until both keepers have looked at the result.
  void Change(const std::function<void()>& change) {
    std::promise<void> done;
    core_.Post([&] {
      change();
      hosts_.OnChanged("c");
      installations_.OnChanged("c");
      core_.PostAfter(absl::Milliseconds(20), [&done] { done.set_value(); });
    });
    done.get_future().get();
  }

  void RollOut() {
    view().description.mutable_resources(0)->mutable_identity()->add_archives("/srv/web.war");
    rule_ = view().nodes.at("node-02").report.mutable_cib()->add_release_rules();
    rule_->set_mark(MarkOf(view().description, "web", "/srv/web.war"));
    rule_->set_resource("web-clone");
    rule_->add_allowed("abc");
    rule_->add_nodes()->set_node("node-03");
    rule_->mutable_nodes(0)->set_release("abc");
  }

  void StopThirdNode() {
    Dc(&view())->mutable_nodes(2)->set_online(false);
    Dc(&view())->mutable_instances()->RemoveLast();
  }

  void ReportOut(v1::MaintenanceFact::Phase phase) {
    v1::HostChange change;
    change.mutable_maintenance()->set_operation_id("ro-1");
    change.mutable_maintenance()->set_out_by("operator test");
    change.mutable_maintenance()->set_phase(phase);
    registry_.TakeChange(third_, change, clock_.WallNow());
  }

  void Reinstall() {
    v1::Hello hello;
    hello.set_installation_id("second");
    registry_.Connected(third_, hello, clock_.WallNow());
    registry_.TakeSnapshot(third_, {}, clock_.WallNow());
  }

  const HostKey third_{"c", "node-03"};
  FakeClock clock_;
  CoreLoop core_{SystemClock()};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryJournal journal_;
  MemoryNoteStore notes_;
  FakeAgents agents_;
  ClusterClaims claims_{journal_, clock_};
  EventLog events_{core_, journal_, clock_};
  std::vector<v1::Action> sent_;
  v1::ReleaseRuleFact* rule_ = nullptr;
  Desk::Done answer_verification_;
  HostsOut hosts_{{core_, registry_, clock_}, agents_, journal_, notes_, claims_, events_};
  InstallationKeeper::Verify verify_ = [this](const std::string&, const HeldBackNode&, Desk::Done done) {
    answer_verification_ = std::move(done);
  };
  InstallationKeeper installations_{{core_, registry_, clock_}, agents_, journal_, notes_, claims_, events_, verify_};
  std::thread thread_;
};

TEST_F(ReplacedHostsTest, NodeOutOutlivesTheDiskAndTheCoordinator) {
  Change([this] { ReportOut(v1::MaintenanceFact::PHASE_TASK); });
  Change([this] { Reinstall(); });
  Change([] {});
  ASSERT_EQ(sent_.size(), 1);
  EXPECT_EQ(sent_[0].restore_node_out().who(), "operator test");
  EXPECT_EQ(sent_[0].operation_id(), "ro-1");
  Registry later("uuid-1", 8, "elsewhere");
  ASSERT_TRUE(HostsOut({core_, later, clock_}, agents_, journal_, notes_, claims_, events_).Open().ok());
  EXPECT_EQ(later.Find("c")->nodes.at("node-03").report.maintenance().out_by(), "operator test");
  Change([this] { ReportOut(v1::MaintenanceFact::PHASE_OVER); });
  EXPECT_THAT(notes_.notes, IsEmpty());
}

TEST_F(ReplacedHostsTest, APersonWhoRemovesTheRecordReturnsTheNode) {
  Change([this] { ReportOut(v1::MaintenanceFact::PHASE_TASK); });
  Change([this] { registry_.TakeSnapshot(third_, {}, clock_.WallNow()); });
  EXPECT_THAT(sent_, IsEmpty());
  EXPECT_THAT(view().hosts_out, IsEmpty());
}

TEST_F(ReplacedHostsTest, OneOfTwoBalancersMayBeOut) {
  v1::TakeBalancerOutRequest request;
  *request.mutable_duration() = ToProto(absl::Hours(1));
  const auto take_out = [&](const std::string& host) {
    request.set_node(host);
    return std::string(hosts_.TakeBalancerOut("c", request, "operator test").message());
  };
  Change([&] {
    *view().description.add_load_balancers() = view().description.load_balancers(0);
    view().description.mutable_load_balancers(1)->set_host("lb-02");
    view().load_balancers["lb-02"].host = "lb-02";
    EXPECT_THAT(take_out("lb-01"), HasSubstr("would have no load balancer"));
    view().description.mutable_traffic()->set_url("http://lb-02/");
    EXPECT_THAT(take_out("lb-02"), HasSubstr("that load balancer still receives client traffic"));
    view().description.clear_traffic();
    EXPECT_EQ(take_out("lb-02"), "");
    EXPECT_EQ(ServersOf(view(), "node-01").size(), 1);
    EXPECT_THAT(std::string(hosts_.ReturnBalancer("c", "lb-02", "operator test").message()),
                HasSubstr("not connected"));
    registry_.Connected({"", "lb-02"}, {}, clock_.WallNow());
    EXPECT_TRUE(hosts_.ReturnBalancer("c", "lb-02", "operator test").ok());
    EXPECT_EQ(ServersOf(view(), "node-01").size(), 2);
  });
}

TEST_F(ReplacedHostsTest, ARebootKeepsTheMarkAndALongAbsenceDoesNot) {
  Change([this] {
    RollOut();
    StopThirdNode();
    registry_.Disconnected(third_, clock_.WallNow());
  });
  Change([this] { clock_.Advance(absl::Minutes(4)); });
  EXPECT_THAT(sent_, IsEmpty());
  Change([this] { clock_.Advance(absl::Minutes(1)); });
  ASSERT_EQ(sent_.size(), 1);
  EXPECT_EQ(sent_[0].mark_releases().nodes(0).ShortDebugString(), "node: \"node-03\"");
}

TEST_F(ReplacedHostsTest, NodeOutRemovesTheMarkOnlyIfACatchUpCouldFollow) {
  Change([this] {
    RollOut();
    rule_->add_allowed("def");
    StopThirdNode();
    ReportOut(v1::MaintenanceFact::PHASE_TASK);
  });
  EXPECT_THAT(sent_, IsEmpty());
  Change([this] { rule_->mutable_allowed()->RemoveLast(); });
  ASSERT_EQ(sent_.size(), 1);
  EXPECT_TRUE(sent_[0].has_mark_releases());
}

TEST_F(ReplacedHostsTest, ANodeHasMissedNothingUntilItsDiskOrTheReleaseChanges) {
  Change([this] { RollOut(); });
  Change([this] {
    StopThirdNode();
    ReportOut(v1::MaintenanceFact::PHASE_TASK);
  });
  Change([this] {
    EXPECT_TRUE(installations_.HasMissedNothing("c", {"node-03", "web", "/srv/web.war", "abc", ""}));
    EXPECT_FALSE(installations_.HasMissedNothing("c", {"node-03", "web", "/srv/web.war", "def", ""}));
    EXPECT_FALSE(installations_.HasMissedNothing("c", {"node-01", "web", "/srv/web.war", "abc", ""}));
    Reinstall();
    EXPECT_FALSE(installations_.HasMissedNothing("c", {"node-03", "web", "/srv/web.war", "abc", ""}));
  });
}

TEST_F(ReplacedHostsTest, ANewInstallationLosesItsMarks) {
  Change([this] { RollOut(); });
  Change([this] {
    StopThirdNode();
    Reinstall();
  });
  ASSERT_EQ(sent_.size(), 1);
  EXPECT_THAT(view().reinstalled, ElementsAre("node-03"));
  Change([this] { rule_->mutable_nodes(0)->clear_release(); });
  EXPECT_THAT(view().reinstalled, IsEmpty());
}

TEST_F(ReplacedHostsTest, ANewInstallationThatServesIsVerifiedInstead) {
  Change([this] { RollOut(); });
  EXPECT_EQ(answer_verification_, nullptr);
  Change([this] { Reinstall(); });
  ASSERT_NE(answer_verification_, nullptr);
  Change([this] {
    std::exchange(answer_verification_, nullptr)(absl::FailedPreconditionError("it has another release"));
  });
  EXPECT_THAT(view().reinstalled, ElementsAre("node-03"));
  Change([this] { installations_.OnOperationPassed("c"); });
  ASSERT_NE(answer_verification_, nullptr);
  Change([this] { answer_verification_(absl::OkStatus()); });
  EXPECT_THAT(view().reinstalled, IsEmpty());
  EXPECT_THAT(sent_, IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
