// Which nodes are brought up to date, and how often that is tried.
#include "coordinator/server/rolling/catch_up_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <thread>
#include <vector>

#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const std::string kNew(64, '2');

class CatchUpDeskTest : public testing::Test {
 protected:
  explicit CatchUpDeskTest(absl::Duration ask_again = absl::Seconds(5)) : ask_again_(ask_again) {
    registry_.Expect("c");
    ClusterView view = HealthyView(SystemClock().WallNow());
    view.description.mutable_resources(0)->mutable_identity()->add_archives("/srv/app.war");
    InEveryView(&view, [](v1::ClusterFact* fact) {
      fact->mutable_instances(2)->set_role("Stopped");
      fact->mutable_instances(2)->clear_nodes();
    });
    view.nodes["node-03"].report.mutable_units(0)->set_active_state("inactive");
    v1::ReleaseRuleFact* const rule = view.nodes["node-02"].report.mutable_cib()->add_release_rules();
    rule->set_mark("jettyfleet-release-web-app.war");
    rule->set_resource("web-clone");
    rule->add_allowed(kNew);
    for (const char* node : {"node-01", "node-02"}) {
      rule->add_nodes()->set_node(node);
      rule->mutable_nodes(rule->nodes_size() - 1)->set_release(kNew);
    }
    *registry_.Find("c") = view;
    agents_.on_observe = [this](const std::string&, const std::string& host, const v1::Observe&) {
      asked_.push_back(host);
    };
    thread_ = std::thread([this] { core_.Run(); });
  }
  ~CatchUpDeskTest() override {
    core_.Stop();
    thread_.join();
  }

  // Lets the view change, and everything that follows happen.
  void Change(const std::function<void(ClusterView*)>& change = [](ClusterView*) {}) {
    core_.Post([&, change] {
      change(registry_.Find("c"));
      desk_.OnChanged("c");
    });
    std::promise<void> done;
    core_.PostAfter(absl::Milliseconds(50), [&done] { done.set_value(); });
    done.get_future().get();
  }

  CoreLoop core_{SystemClock()};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  absl::Status begun_;
  std::vector<std::string> asked_;
  std::vector<std::string> began_;
  const absl::Duration ask_again_;
  FakeAgents agents_;
  MemoryJournal journal_;
  ClusterClaims claims_{journal_, SystemClock()};
  EventLog events_{core_, journal_, SystemClock()};
  CatchUpDesk desk_{{core_, registry_, SystemClock()},
                    agents_,
                    claims_,
                    events_,
                    [this](const std::string&, const HeldBackNode& node, std::function<void(absl::Status)> done) {
                      began_.push_back(node.node + " " + node.target);
                      done(begun_);
                    },
                    {.look = absl::Milliseconds(1), .ask_again = ask_again_}};
  std::thread thread_;
};

TEST_F(CatchUpDeskTest, BegunOnceForEachNodeAndRelease) {
  Change();
  Change();
  EXPECT_THAT(began_, ElementsAre("node-03 /srv/app.war"));
  EXPECT_THAT(journal_.records(), IsEmpty()) << "there is nothing to tell";
  // Another rollout has ended meanwhile.
  Change([](ClusterView* view) {
    view->nodes["node-02"].report.mutable_cib()->mutable_release_rules(0)->set_allowed(0, std::string(64, '3'));
  });
  EXPECT_EQ(began_.size(), 2u);
}

TEST_F(CatchUpDeskTest, AConfigurationAloneIsCaughtUpWithToo) {
  Change([](ClusterView* view) {
    v1::ResourceDescription* const resource = view->description.mutable_resources(0);
    resource->mutable_identity()->clear_archives();
    (*resource->mutable_configuration())["base"] = "/etc/jetty9";
    view->nodes["node-02"].report.mutable_cib()->mutable_release_rules(0)->set_mark("jettyfleet-release-web-jetty9");
  });
  EXPECT_THAT(began_, ElementsAre("node-03 /etc/jetty9"));
}

TEST_F(CatchUpDeskTest, BegunAgainAtOnceForANodeThatServedMeanwhile) {
  const auto third = [](const char* role, const char* node) {
    return [=](ClusterView* view) {
      view->nodes["node-03"].report.mutable_units(0)->set_active_state(node == nullptr ? "inactive" : "active");
      InEveryView(view, [=](v1::ClusterFact* fact) {
        fact->mutable_instances(2)->set_role(role);
        fact->mutable_instances(2)->clear_nodes();
        if (node != nullptr) fact->mutable_instances(2)->add_nodes(node);
      });
    };
  };
  Change();
  Change(third("Started", "node-03"));
  Change(third("Stopped", nullptr));
  EXPECT_THAT(began_, ElementsAre("node-03 /srv/app.war", "node-03 /srv/app.war"));
}

TEST_F(CatchUpDeskTest, AnInstanceThatEndedUnnoticedHasTheClusterReadAgain) {
  Change([](ClusterView* view) {
    InEveryView(view, [](v1::ClusterFact* fact) {
      fact->mutable_instances(2)->set_role("Started");
      fact->mutable_instances(2)->add_nodes("node-03");
    });
  });
  Change();
  EXPECT_THAT(asked_, ElementsAre("node-02")) << "once in a while";
  EXPECT_THAT(began_, IsEmpty());
}

class ImpatientCatchUpDeskTest : public CatchUpDeskTest {
 protected:
  ImpatientCatchUpDeskTest() : CatchUpDeskTest(absl::Milliseconds(5)) {}
};

TEST_F(ImpatientCatchUpDeskTest, OneThatTheClusterIsStillStoppingIsAskedForUntilItHasStopped) {
  Change([](ClusterView* view) {
    InEveryView(view, [](v1::ClusterFact* fact) {
      fact->mutable_instances(2)->set_role("Stopping");
      fact->mutable_instances(2)->add_nodes("node-03");
    });
  });
  // Though nothing changes meanwhile.
  EXPECT_GT(asked_.size(), 2u);
  EXPECT_THAT(began_, IsEmpty());
}

TEST_F(CatchUpDeskTest, NotWhileSomethingElseChangesTheCluster) {
  ClusterClaims::Claim claim = *claims_.Take("c", {"d-1", "operator alice", "", nullptr});
  Change();
  EXPECT_THAT(began_, IsEmpty());
  claim.reset();
  Change();
  EXPECT_EQ(began_.size(), 1u);
}

TEST_F(CatchUpDeskTest, AnOldCibIsReadAgainFirst) {
  Change([](ClusterView* view) { view->nodes["node-02"].fresh.cib = absl::InfinitePast(); });
  Change();
  EXPECT_THAT(asked_, ElementsAre("node-02")) << "and not asked for again at once";
  EXPECT_THAT(began_, ElementsAre("node-03 /srv/app.war"));
}

TEST_F(CatchUpDeskTest, NobodyAsksAClusterInWhichAllServe) {
  Change([](ClusterView* view) {
    view->nodes["node-02"].fresh.cib = absl::InfinitePast();
    view->nodes["node-03"].report.mutable_units(0)->set_active_state("active");
    InEveryView(view, [](v1::ClusterFact* fact) {
      fact->mutable_instances(2)->set_role("Started");
      fact->mutable_instances(2)->add_nodes("node-03");
    });
  });
  EXPECT_THAT(asked_, IsEmpty());
}

TEST_F(CatchUpDeskTest, OneThatCannotBeginIsTold) {
  begun_ = absl::FailedPreconditionError("no quorum");
  Change();
  ASSERT_EQ(journal_.records().size(), 1u);
  EXPECT_EQ(journal_.records()[0].host_event().host(), "node-03");
  EXPECT_EQ(journal_.records()[0].host_event().text(), "the node's release was not brought up to date: no quorum");
}

}  // namespace
}  // namespace jettyfleet
