// Whatever changes a cluster, two at a time, with the coordinator's own desks. No agent answers, so that what has begun
// goes on; the loop runs only where a test says so.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/description/validate.h"
#include "common/operation_name.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/journal/sqlite_journal.h"
#include "coordinator/server/apply/apply_desk.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/rolling/operation_desk.h"
#include "coordinator/server/route/route_desk.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/agent/fake_clock.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class TemporaryState {
 public:
  TemporaryState() { path_ = mkdtemp(name_); }
  ~TemporaryState() { std::filesystem::remove_all(path_); }
  TemporaryState(const TemporaryState&) = delete;
  TemporaryState& operator=(const TemporaryState&) = delete;
  const std::string& path() const { return path_; }

 private:
  char name_[32] = "/tmp/one_owner_test_XXXXXX";
  std::string path_;
};

struct Coordinator {
  explicit Coordinator(const std::string& state) : journal(*SqliteJournal::Open(state)) {
    registry.Expect("c");
    // Seen an hour ago: everything begins with another look.
    ClusterView& view = *Editable(registry.Find("c")) = HealthyView(clock.WallNow() - absl::Hours(1));
    for (auto& [name, host] : view.nodes) host.report.mutable_units(0)->set_load_state("loaded");
    v1::ResourceDescription* const web = view.description.mutable_resources(0);
    web->mutable_monitor_interval()->set_seconds(10);
    web->set_clone_node_max(1);
    web->mutable_health()->set_port(8080);
    web->mutable_health()->set_path("/");
    web->mutable_health()->set_status(200);
    web->mutable_health()->mutable_timeout()->set_seconds(2);
    EXPECT_EQ(ValidateDescription(view.description), absl::OkStatus());
  }
  ~Coordinator() {
    // As gRPC does with a stream that nobody listens to.
    for (const auto& stream : applied) stream->OnDone();
    for (const auto& stream : routed) stream->OnDone();
  }
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  void StartDrill(bool rollout) {
    v1::DrillSpec spec;
    spec.set_cluster("c");
    spec.set_who("operator alice");
    spec.set_scenario(rollout ? v1::SCENARIO_ROLLOUT : v1::SCENARIO_EVICT);
    if (rollout) spec.mutable_rollout()->set_restart_only(true);
    std::string id;
    refusal = std::string(operations.Start(spec, &id).message());
  }
  void Apply() {
    v1::ApplyRequest request;
    *request.mutable_description() = registry.Find("c")->description;
    applied.push_back(ApplyDesk::ProgressStream::Make());
    applies.Apply(request, "operator alice", applied.back());
  }
  void DescribeTraffic(const std::string& url) {
    v1::TrafficDescription* const traffic = Editable(registry.Find("c"))->description.mutable_traffic();
    traffic->set_url(url);
    traffic->set_requests_per_second(1);
    traffic->set_virtual_users(1);
    traffic->mutable_timeout()->set_seconds(1);
  }
  void DrainNode() {
    v1::RouteDrainRequest request;
    request.set_node("node-01");
    routed.push_back(RouteDesk::ProgressStream::Make());
    routes.Drain(request, {"c", "operator alice", "a test", routed.back()});
  }
  void Restore() {
    changes.Restore("c", "operator alice", "", /*take_over=*/false, &restored,
                    [this](const absl::Status& status) { refusal = std::string(status.message()); });
  }

  std::string LastEvent() const {
    std::string text;
    EXPECT_TRUE(journal
                    ->Read(0,
                           [&text](const v1::JournalRecord& record) {
                             text = record.host_event().text();
                             return true;
                           })
                    .ok());
    return text;
  }
  // Carries out what has been posted until now.
  void RunPosted() {
    core.Post([this] { core.Stop(); });
    core.Run();
  }

  const FakeClock clock;
  CoreLoop core{clock};
  Registry registry{"uuid-1", 7, "elsewhere"};
  std::unique_ptr<SqliteJournal> journal;
  EventLog events{core, *journal, clock};
  const Desk desk{core, registry, clock};
  AgentDesk agents{desk, events, "uuid-1"};
  ClusterClaims claims{*journal, clock};
  OperationDesk operations{desk, agents, *journal, journal->history_store(), claims, nullptr};
  FreshLook look{desk, agents};
  ChangeDesk changes{desk, agents, look, *journal, claims, nullptr};
  ApplyDesk applies{desk, changes, agents, look, *journal, journal->fleet_store(), journal->note_store()};
  RouteDesk routes{desk, changes, look};
  std::vector<std::shared_ptr<ApplyDesk::ProgressStream>> applied;
  std::vector<std::shared_ptr<RouteDesk::ProgressStream>> routed;
  v1::RestoreResponse restored;
  std::string refusal;
};

TEST(OneOwnerTest, OfEachTwoOneGoesOnAndTheOtherIsRefused) {
  const struct {
    const char* name;
    std::function<void(Coordinator*)> begin;
  } operations[] = {
      {"drill", [](Coordinator* c) { c->StartDrill(/*rollout=*/false); }},
      {"rollout", [](Coordinator* c) { c->StartDrill(/*rollout=*/true); }},
      {"apply", [](Coordinator* c) { c->Apply(); }},
      {"route change", [](Coordinator* c) { c->DrainNode(); }},
      {"restore", [](Coordinator* c) { c->Restore(); }},
  };
  for (const auto& first : operations) {
    const TemporaryState state;
    Coordinator coordinator(state.path());
    first.begin(&coordinator);
    const std::string holder = coordinator.claims.HolderOf("c");
    ASSERT_EQ(std::string(OperationKindOf(holder)), first.name) << coordinator.refusal;
    for (const auto& second : operations) {
      SCOPED_TRACE(absl::StrCat(second.name, " during ", first.name));
      second.begin(&coordinator);
      EXPECT_EQ(coordinator.claims.HolderOf("c"), holder);
      EXPECT_EQ(coordinator.LastEvent(), absl::StrCat(second.name, " refused: cluster c is in use by ", first.name, " ",
                                                      holder, " (operator alice)"));
    }
    EXPECT_THAT(coordinator.refusal, HasSubstr(holder)) << "who asked is told, too";
  }
}

TEST(OneOwnerTest, AnAbortedApplyEndsAlsoAfterItsCoordinatorsDeath) {
  const TemporaryState state;
  std::string id;
  {
    Coordinator coordinator(state.path());
    coordinator.Apply();
    id = coordinator.claims.HolderOf("c");
    EXPECT_TRUE(coordinator.claims.Abort("", id, "operator bob: enough").ok());
  }
  Coordinator next(state.path());
  ASSERT_TRUE(next.applies.Resume().ok());
  EXPECT_EQ(next.claims.HolderOf("c"), id) << "taken up again, to end it";
  *Editable(next.registry.Find("c")) = HealthyView(next.clock.WallNow());
  next.RunPosted();
  EXPECT_EQ(next.claims.HolderOf("c"), "");
  v1::ApplyEnded ended;
  ASSERT_TRUE(next.journal
                  ->ReadOperation(id,
                                  [&ended](const v1::JournalRecord& record) {
                                    ended = record.apply_ended();
                                    return true;
                                  })
                  .ok());
  EXPECT_THAT(ended.reason(), HasSubstr("aborted by operator bob: enough"));
}

TEST(OneOwnerTest, TheLoginOfAUrlSurvivesARestartAndIsInNoRecord) {
  const TemporaryState state;
  {
    Coordinator coordinator(state.path());
    coordinator.DescribeTraffic("http://ann:hunter2@lb-01/");
    coordinator.Apply();
    std::string shown = coordinator.registry.Find("c")->description.DebugString();
    shown += coordinator.journal->fleet_store().Descriptions()->at(0).DebugString();
    const auto append = [&shown](const v1::JournalRecord& record) {
      shown += record.DebugString();
      return true;
    };
    ASSERT_TRUE(coordinator.journal->Read(0, append).ok());
    EXPECT_THAT(shown, HasSubstr("apply_began"));
    EXPECT_THAT(shown, testing::Not(HasSubstr("hunter2")));
  }
  Coordinator next(state.path());
  ASSERT_TRUE(next.applies.Resume().ok());
  EXPECT_EQ(next.registry.Find("c")->url_logins, (UrlLogins{{"traffic http://lb-01", "ann:hunter2"}}));
}

TEST(OneOwnerTest, NoDrillBeginsWithoutTheCredentialsOfItsTraffic) {
  const TemporaryState state;
  Coordinator coordinator(state.path());
  coordinator.DescribeTraffic("http://lb-01/");
  Editable(coordinator.registry.Find("c"))->description.mutable_traffic()->set_credentials("no-such-file-for-a-test");
  coordinator.StartDrill(/*rollout=*/false);
  EXPECT_THAT(coordinator.refusal, HasSubstr("/etc/jettyfleet/credentials/no-such-file-for-a-test"));
  EXPECT_EQ(coordinator.claims.HolderOf("c"), "");
}

}  // namespace
}  // namespace jettyfleet
