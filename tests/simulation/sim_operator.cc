#include "tests/simulation/sim_operator.h"

#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/deployments.h"
#include "coordinator/change/end_all_run.h"
#include "coordinator/change/route_runs.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/rolling/report/report.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/targets.h"
#include "tests/simulation/sim_spec.h"

namespace jettyfleet {
namespace {

// Returns the word that follows the option, or "".
std::string ValueOf(const std::vector<std::string>& words, absl::string_view option) {
  const auto found = absl::c_find(words, option);
  return found == words.end() || found + 1 == words.end() ? "" : found[1];
}

}  // namespace

std::string SimDigestOf(const std::string& version) {
  if (version == "2") return kSimNew;
  return version == "3" ? kSimCorrected : std::string(64 - version.size(), 'a').insert(0, version);
}

absl::Status SimOperator::Run(const std::string& command) {
  ++commands_;
  const absl::Status answer = Dispatch(absl::StrSplit(command, ' '));
  world_->history().Add(world_->events().WallNow(), HistoryEvent::kFault,
                        absl::StrCat("$ jettyfleet ", command, ": ", answer.ToString()));
  return answer;
}

absl::Status SimOperator::Dispatch(const Words& words) {
  SimCoordinator& coordinator = world_->coordinator();
  if (coordinator.dead()) return absl::UnavailableError("the coordinator is down");
  if (words[0] == "abort") {
    if (!coordinator.Holder().empty()) world_->Abort();
    return absl::OkStatus();
  }
  if (words[0] == "node" && words[1] == "back") return ReturnNode(words);
  if (!coordinator.Holder().empty()) return absl::FailedPreconditionError("another operation has the cluster");
  if (words[0] == "drill") return Begin(SpecFor(v1::SCENARIO_EVICT, SimSetup::Rollout::kForward, {words[1]}));
  if (words[0] == "restore") return BeginChange(std::make_unique<EndAllRun>(/*take_over=*/false, &restored_));
  if (words[0] == "node") return Begin(SpecFor(v1::SCENARIO_ROLLOUT, SimSetup::Rollout::kNodeOut, {words[2]}));
  if (words[0] == "rollback") return RunRollbackCommand(words);
  if (words[0] == "deploy") return words[1] == "--continue" ? ContinueDeployment(words) : Deploy(words[1], "");
  if (words[0] == "restart") return RunOnNodes(SimSetup::Rollout::kRestart, words);
  if (words[0] == "patch") return RunOnNodes(SimSetup::Rollout::kTask, words);
  if (words[0] == "rollout") return RunRolloutCommand(words);
  if (words[1] == "apply") return BeginChange(std::make_unique<ReconcileRun>(/*take_over=*/false));
  if (words[1] == "restore") return BeginChange(std::make_unique<RestoreRun>(words[2], RestoreRun::Share::kWhole));
  return BeginChange(std::make_unique<DrainRun>(DrainOrder{words[2], absl::Minutes(3), absl::Seconds(10), {}}));
}

absl::Status SimOperator::RunRolloutCommand(const Words& words) {
  if (words[1] == "start") return Deploy(ValueOf(words, "--archive"), ValueOf(words, "--node"));
  if (words[1] == "rollback") return RollBack(words.size() > 2 ? words[2] : "", /*force=*/false);
  return Resume(words[2], "");
}

absl::Status SimOperator::RunOnNodes(SimSetup::Rollout work, const Words& words) {
  const std::string node = ValueOf(words, "--node");
  return Begin(SpecFor(v1::SCENARIO_ROLLOUT, work, node.empty() ? Words() : Words{node}));
}

absl::Status SimOperator::ContinueDeployment(const Words& words) {
  for (const v1::ReleaseStatus& release : ReleaseStatusesOf(world_->coordinator().view(), false)) {
    if (release.state() != v1::ReleaseStatus::STATE_PAUSED) continue;
    return Resume(release.deployment().operation_id(), ValueOf(words, "--version"));
  }
  return absl::FailedPreconditionError("no deployment is paused");
}

absl::Status SimOperator::Resume(const std::string& id, const std::string& version) {
  v1::ResumeOperationRequest request;
  request.set_version(version);
  request.set_operation_id(id);
  return CarryOut(request);
}

absl::Status SimOperator::Deploy(const std::string& archive, const std::string& node) {
  v1::DrillSpec spec = SpecFor(v1::SCENARIO_ROLLOUT, SimSetup::Rollout::kForward, {});
  spec.mutable_rollout()->set_on_failure(on_failure_);
  spec.mutable_rollout()->clear_on_failure_is_default();
  if (const std::string version = archive.substr(archive.find(':') + 1); version != "2") {
    // In a hint, FILE stands for a corrected release.
    spec.mutable_rollout()->set_version(version == "FILE" ? "3" : version);
    spec.mutable_rollout()->set_sha256(SimDigestOf(spec.rollout().version()));
  }
  if (!node.empty()) {
    spec.add_nodes(node);
    spec.mutable_rollout()->set_max_unavailable(1);
  }
  return CarryOut(spec);
}

absl::Status SimOperator::CarryOut(const ReleaseRequest& request) {
  absl::StatusOr<ReleasePlan> plan = world_->PlanWithProduct(request);
  if (!plan.ok() || plan->next != ReleasePlan::Next::kStart) return plan.status();
  if (!plan->operation_id.empty()) return world_->coordinator().Begin(plan->operation_id, plan->spec);
  // The simulated site needs shorter limits than the defaults.
  if (plan->spec.rollout().goes_back()) {
    v1::DrillSpec spec = SpecFor(v1::SCENARIO_ROLLOUT, SimSetup::Rollout::kForward, {});
    spec.mutable_rollout()->clear_also();
    spec.mutable_rollout()->MergeFrom(plan->spec.rollout());
    plan->spec = std::move(spec);
  }
  return Begin(std::move(plan->spec));
}

absl::Status SimOperator::RollBack(std::string id, bool force) {
  const v1::ListOperationsResponse operations = ListOperations();
  if (id.empty()) {
    const absl::StatusOr<std::string> chosen = ChooseDeploymentToRollBack(operations);
    if (!chosen.ok()) return chosen.status();
    id = *chosen;
  }
  v1::RollbackRolloutRequest request;
  request.set_operation_id(id);
  request.set_force(force);
  return CarryOut(request);
}

absl::Status SimOperator::RunRollbackCommand(const Words& words) {
  const bool force = absl::c_linear_search(words, "--force");
  if (const std::string id = ValueOf(words, "--id"); !id.empty()) return RollBack(id, force);
  v1::RollbackRolloutRequest request;
  request.set_resource(kSimResource);
  request.set_to(ValueOf(words, "--to"));
  request.set_force(force);
  return CarryOut(request);
}

absl::Status SimOperator::ReturnNode(const Words& words) {
  v1::ReturnNodeRequest request;
  request.set_node(words[2]);
  request.set_skip_smoke_test(absl::c_linear_search(words, "--force"));
  v1::ReturnNodeResponse response;
  // A refusal comes at once, and the answer for a node that is out by hand comes after this function has returned.
  const auto answer = std::make_shared<absl::Status>();
  world_->coordinator().readmission().Return(kSimCluster, request, "operator test", &response,
                                             [answer](absl::Status status) { *answer = std::move(status); });
  return *answer;
}

absl::Status SimOperator::BeginChange(std::unique_ptr<ChangeRun> run) {
  world_->coordinator().BeginChange(absl::StrCat("rt-", commands_), std::move(run),
                                    [this](const absl::Status& end, bool) {
                                      world_->history().Add(world_->events().WallNow(), HistoryEvent::kFault,
                                                            absl::StrCat("the change ends: ", end.ToString()));
                                    });
  return absl::OkStatus();
}

absl::Status SimOperator::Begin(v1::DrillSpec spec) {
  SimCoordinator& coordinator = world_->coordinator();
  const absl::StatusOr<v1::DrillSpec> complete = CompleteSpec(std::move(spec), coordinator.view(), coordinator.Now());
  if (!complete.ok()) return complete.status();
  return coordinator.Begin(absl::StrCat(complete->has_rollout() ? "ro-" : "d-", commands_), *complete);
}

v1::DrillSpec SimOperator::SpecFor(v1::Scenario scenario, SimSetup::Rollout rollout, const Words& nodes) const {
  SimSetup setup = world_->setup();
  setup.scenario = scenario;
  setup.rollout = rollout;
  setup.targets = nodes;
  if (!nodes.empty()) setup.max_unavailable = 1;
  return SpecOf(setup, world_->description());
}

v1::ListOperationsResponse SimOperator::ListOperations() const {
  v1::ListOperationsResponse list;
  for (const v1::JournalRecord& record : world_->journal().records()) {
    if (!record.has_operation_began()) continue;
    *list.add_operations() =
        Report(*world_->ReadOperation(record.operation_id()), world_->coordinator().view(), TrafficView());
  }
  return list;
}

void SimOperator::BeginFollowingOperation() {
  SimCoordinator& coordinator = world_->coordinator();
  if (coordinator.dead() || !coordinator.Holder().empty() || coordinator.runner() == nullptr) return;
  if (!followed_.insert(coordinator.runner()->operation().id).second) return;
  const Operation ended = coordinator.runner()->operation();
  if (const std::optional<v1::DrillSpec> again = NextTryOf(ended); again.has_value()) {
    coordinator.Begin(NextTryId(ended), *again).IgnoreError();
  } else if (ResumesByItself(ended)) {
    Resume(ended.id, "").IgnoreError();
  } else {
    CarryOut(AutomaticRollback{ended.id}).IgnoreError();
  }
}

std::string SimOperator::NextCommand() {
  const ClusterView& view = world_->coordinator().view();
  v1::ClusterStatus status;
  status.set_running_operation(world_->coordinator().Holder());
  for (v1::ReleaseStatus& release : ReleaseStatusesOf(view, /*is_operation_paused=*/false)) {
    *status.add_releases() = std::move(release);
  }
  return ChooseNextStep(view, status).command();
}

}  // namespace jettyfleet
