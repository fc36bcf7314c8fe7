// A drill, an apply and `route drain` undo a drain in the same way: at each load balancer independently.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/change/route_runs.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/procedure/apply.h"
#include "tests/coordinator/apply/scripted_cluster.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

constexpr char kNode[] = "node-01";
// This is simulated time, and far less than any timeout or lease.
constexpr absl::Duration kAtOnce = absl::Seconds(1);

void AddSecondBalancer(ClusterView* view) {
  view->load_balancers["lb-02"] = view->load_balancers.at("lb-01");
  view->load_balancers["lb-02"].host = "lb-02";
  *view->description.add_load_balancers() = view->description.load_balancers(0);
  view->description.mutable_load_balancers(1)->set_host("lb-02");
}

bool MakesReady(const v1::Action& action) {
  return action.set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_READY;
}

// Each of the following functions drains the node at lb-01 and lb-02, disconnects the agent of lb-01 and aborts. It
// returns the load balancers that are asked at once to make the node ready.

std::vector<std::string> AbortDrill() {
  std::vector<v1::JournalRecord> records = {Began(),
                                            Issued("d-1/lock/acquire/7.1", "node-02", "", LockAction(), false, Noon()),
                                            EndedWith("d-1/lock/acquire/7.1", v1::ActionResult::OUTCOME_DONE),
                                            Planned({kNode, "node-03", "node-02"}),
                                            Entered(kNode, v1::NODE_STEP_GATE),
                                            Entered(kNode, v1::NODE_STEP_BASELINE),
                                            Entered(kNode, v1::NODE_STEP_DRAIN)};
  for (const int index : {0, 1}) {
    const std::string id = absl::StrCat("d-1/node-01/drain-", LbName(index), "/7.1");
    v1::Action drain = ServerAction(kNode, v1::LbServerFact::ADMIN_STATE_DRAIN);
    drain.mutable_set_lb_server()->set_lease_id(LbLeaseId(kOperation, kNode, index));
    records.push_back(Issued(id, absl::StrCat("lb-0", index + 1), kNode, drain, false, Noon() + absl::Seconds(7)));
    records.push_back(EndedWith(id, v1::ActionResult::OUTCOME_DONE));
  }
  Operation operation = OperationFrom(records, Noon());
  const absl::Time now = Noon() + absl::Seconds(12);
  ClusterView view = HealthyView(now);
  Server(&view, kNode)->set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN);
  AddSecondBalancer(&view);
  view.load_balancers.at("lb-01").connected = false;
  OperationInput input;
  input.aborted_by = "operator bob";
  std::vector<std::string> asked;
  for (bool has_recorded = true; has_recorded;) {
    const Decision decision = Decide(operation, view, input, now);
    for (const v1::JournalRecord& record : decision.records) EXPECT_TRUE(Apply(record, &operation).ok());
    for (const SendAction& sent : decision.actions) {
      if (MakesReady(sent.action)) asked.push_back(sent.host);
    }
    has_recorded = !decision.records.empty();
  }
  return asked;
}

std::vector<std::string> AbortChange(ScriptedCluster* cluster) {
  cluster->AddPrimitive("web", "jetty9")->set_clone("web-clone");
  cluster->StartInstances();
  Server(&cluster->view(), kNode)->set_current_sessions(3);
  AddSecondBalancer(&cluster->view());
  for (auto& [name, host] : cluster->view().nodes) host.fresh.http = Noon() + absl::Minutes(1);
  for (auto& [name, host] : cluster->view().load_balancers) host.fresh.lb_servers = Noon() + absl::Minutes(1);
  const absl::Duration aborted_after = absl::Seconds(8);
  cluster->At(aborted_after, [cluster] {
    cluster->view().load_balancers.at("lb-01").connected = false;
    cluster->abort_by = "operator bob";
  });
  std::vector<std::string> asked;
  cluster->after_send = [&](const ScriptedCluster::Sent& sent) {
    if (MakesReady(sent.action) && cluster->took() <= aborted_after + kAtOnce) asked.push_back(sent.host);
  };
  EXPECT_THAT(std::string(cluster->Run().message()), testing::StartsWith("aborted by operator bob"));
  EXPECT_THAT(cluster->ProgressInWords(),
              testing::Contains("FAILED lb-01 app/node-01: ready again: the agent on lb-01 is not connected"));
  return asked;
}

std::vector<std::string> AbortApply() {
  ScriptedCluster cluster;
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.allow_disruption = true;
  cluster.predict = [](const v1::Action&) { return StopsOn({kNode}); };
  return AbortChange(&cluster);
}

std::vector<std::string> AbortRouteDrain() {
  ScriptedCluster cluster;
  cluster.make_run = [] {
    return std::make_unique<DrainRun>(DrainOrder{kNode, absl::Minutes(30), absl::Seconds(30), {}});
  };
  return AbortChange(&cluster);
}

struct Drainer {
  const char* name;
  std::vector<std::string> (*abort)();
};

void PrintTo(const Drainer& drainer, std::ostream* out) { *out << drainer.name; }

class LbUndoTest : public testing::TestWithParam<Drainer> {};

TEST_P(LbUndoTest, TheSecondBalancerIsMadeReadyAtOnceWhileTheFirstIsAway) {
  EXPECT_THAT(GetParam().abort(), testing::ElementsAre("lb-02"));
}

INSTANTIATE_TEST_SUITE_P(All, LbUndoTest,
                         testing::Values(Drainer{"Drill", AbortDrill}, Drainer{"Apply", AbortApply},
                                         Drainer{"RouteDrain", AbortRouteDrain}),
                         [](const auto& info) { return info.param.name; });

}  // namespace
}  // namespace jettyfleet
