#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/deployments.h"
#include "common/earlier_formats.h"
#include "common/hints.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

// The coordinator waits for up to ten minutes while the nodes update their lists of packages, or unpack a tree.
constexpr absl::Duration kPlanTimeout = absl::Minutes(11);

constexpr char kLookAtStatus[] = "jettyfleet status";

v1::DrillSpec SpecOf(const Arguments& arguments, const std::string& cluster) {
  v1::DrillSpec spec = arguments.rollout;
  spec.set_cluster(cluster);
  spec.set_why(arguments.why);
  return spec;
}

// One of the options for many clusters was given.
bool AsksForWaves(const v1::FleetSpec& spec) {
  return !spec.waves().empty() || spec.has_bake() || spec.at_once() > 0 || spec.max_failed() > 0 || spec.take_back();
}

ExitCode PlanOne(Session& session, const v1::DrillSpec& spec) {
  v1::PlanRolloutRequest request;
  *request.mutable_spec() = spec;
  request.set_compare_archives(true);
  return session.Ask(&FleetStub::PlanRollout, request, kPlanTimeout, [&session](v1::PlanRolloutResponse plan) {
    for (v1::PlannedVisit& visit : *plan.mutable_visits()) AddMissingFields(&visit);
    const ExitCode printed = session.Print(plan, RenderRolloutPlan);
    return printed == kExitYes && IsRefused(plan) ? kExitRefused : printed;
  });
}

ExitCode StartOne(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::StartRolloutRequest>(arguments);
  *request.mutable_spec() = SpecOf(arguments, arguments.cluster);
  if (arguments.wait > absl::ZeroDuration()) {
    const absl::Time began = absl::Now();
    auto question = RequestOf<v1::GetStatusRequest>(arguments);
    question.set_worst(1);
    v1::GetStatusResponse status;
    if (const grpc::Status asked = session.Call(&FleetStub::GetStatus, question, &status); !asked.ok())
      return session.Fail(asked);
    if (!status.clusters().empty())
      *request.mutable_spec()->mutable_requested_at() = CoordinatorTimeOf(began, status.clusters(0));
  }
  // From here on Ctrl-C must not end the program between the start and the word on how to go on.
  InterruptWatch interrupts;
  v1::StartRolloutResponse response;
  const grpc::Status status = StartRolloutInTurn(session, interrupts, request, arguments.wait, &response);
  if (!status.ok()) return session.FailToStart(status, kLookAtStatus);
  return FollowOrTell(session, interrupts, request.spec(), response, arguments.detach);
}

// Combines the clusters' exit codes. A refusal says that nothing was changed, so it holds only if all have refused.
ExitCode ExitCodeOfAll(const std::set<ExitCode>& codes) {
  if (codes.size() == 1) return *codes.begin();
  for (const ExitCode code : {kExitNo, kExitUnreachable, kExitUsage}) {
    if (codes.contains(code)) return code;
  }
  return kExitNo;
}

ExitCode StartMany(Session& session, const Arguments& arguments) {
  v1::GetStatusResponse chosen;
  if (const ExitCode choice = ChooseClusters(session, arguments.selector, &chosen); choice != kExitYes) return choice;
  for (const v1::ClusterStatus& cluster : chosen.clusters()) {
    v1::PlanRolloutRequest request;
    *request.mutable_spec() = SpecOf(arguments, cluster.cluster());
    v1::PlanRolloutResponse ignored;
    const grpc::Status status = session.Call(&FleetStub::PlanRollout, request, &ignored);
    if (!status.ok()) {
      return session.Fail(
          {status.error_code(), absl::StrCat("cluster ", cluster.cluster(), ": ", status.error_message(),
                                             "; the rollout was not started on any cluster")});
    }
  }
  std::set<ExitCode> codes;
  std::vector<std::pair<std::string, std::string>> begun;  // cluster and operation
  InterruptWatch interrupts;
  for (const v1::ClusterStatus& one : chosen.clusters()) {
    v1::StartRolloutResponse response;
    const grpc::Status status = Begin(session, &FleetStub::StartRollout, SpecOf(arguments, one.cluster()), &response);
    for (const std::string& warning : response.warnings()) PrintError(session.console(), "warning: " + warning);
    if (!status.ok()) {
      codes.insert(session.FailToStart(status, kLookAtStatus));
    } else if (arguments.detach) {
      TellBegun(session, response, response.operation_id(), SpecOf(arguments, one.cluster()));
      codes.insert(kExitYes);
    } else {
      begun.emplace_back(one.cluster(), response.operation_id());
    }
  }
  // They run side by side; one after the other is shown.
  for (const auto& [cluster, id] : begun) codes.insert(WatchOperation(session, interrupts, cluster, id));
  return ExitCodeOfAll(codes);
}

// Finds the one rollout that is running or paused on any of the `clusters`, and sets `id`.
ExitCode ChooseOpenRollout(Session& session, const v1::GetStatusResponse& clusters, DefaultRollout choice,
                           std::string* id) {
  // The list of all clusters' rollouts is limited, so it may lack one that has been paused for long.
  v1::ListOperationsResponse recent;
  if (const ExitCode read = ReadOperations(session, "", "rollout", &recent); read != kExitYes) return read;
  std::set<std::string> candidates;
  for (const v1::OperationReport& rollout : recent.operations()) {
    if (!HasEnded(rollout.state()) || HasPausedAfterFailure(rollout)) candidates.insert(rollout.spec().cluster());
  }
  for (const v1::ClusterStatus& cluster : clusters.clusters()) {
    const auto is_paused = [](const v1::ReleaseStatus& one) { return one.state() == v1::ReleaseStatus::STATE_PAUSED; };
    if (!cluster.running_operation().empty() || absl::c_any_of(cluster.releases(), is_paused)) {
      candidates.insert(cluster.cluster());
    }
  }
  std::map<std::string, std::string> open;
  std::map<std::string, std::string> paused_after_failure;
  for (const std::string& cluster : candidates) {
    v1::ListOperationsResponse all;
    if (const ExitCode read = ReadOperations(session, cluster, "rollout", &all); read != kExitYes) return read;
    const v1::OperationReport* const newest = NewestRollout(all, /*with_catch_ups=*/false);
    if (newest == nullptr) continue;
    if (!HasEnded(newest->state())) {
      open[newest->id()] = cluster;
    } else if (HasPausedAfterFailure(*newest)) {
      paused_after_failure[newest->id()] = cluster;
    }
  }
  // A rollout that has paused after a failure changes nothing any more, so it does not get in the way of a stop.
  if (choice == DefaultRollout::kToResume || open.empty()) open.merge(paused_after_failure);
  if (open.size() == 1) {
    *id = open.begin()->first;
    return kExitYes;
  }
  const std::string problem = open.empty() ? "there is more than one cluster, and no rollout is running or paused"
                                           : absl::StrCat("more than one rollout is running or paused (",
                                                          absl::StrJoin(open, ", ", absl::PairFormatter(" on ")), ")");
  return FailUsage(session.console(), problem + "; name a cluster with --cluster, or give the rollout's id");
}

// Starts an operation that waits for no other, then follows it or tells of it.
template <typename Stub, typename Request, typename Response>
ExitCode StartAtOnce(Session& session, Rpc<Stub, Request, Response> rpc, const Request& request,
                     const Arguments& arguments) {
  // From here on Ctrl-C must not end the program between the start and the word on how to go on.
  InterruptWatch interrupts;
  return session.Change(rpc, request, kUsual, kLookAtStatus, [&](const Response& response) {
    return FollowOrTell(session, interrupts, SpecOf(arguments, arguments.cluster), response, arguments.detach);
  });
}

}  // namespace

const v1::OperationReport* NewestRollout(const v1::ListOperationsResponse& all, bool with_catch_ups) {
  const v1::OperationReport* newest = nullptr;
  for (const v1::OperationReport& rollout : all.operations()) {
    if (!with_catch_ups && rollout.spec().rollout().catches_up() && rollout.has_ended_at()) continue;
    if (newest == nullptr || FromProto(rollout.began_at()) >= FromProto(newest->began_at())) newest = &rollout;
  }
  return newest;
}

bool HasPausedAfterFailure(const v1::OperationReport& rollout) {
  return absl::c_any_of(rollout.coded_remarks(),
                        [](const v1::Remark& remark) { return remark.code() == v1::REMARK_CODE_PAUSED_AFTER_FAILURE; });
}

ExitCode RunRolloutPlan(Session& session, const Arguments& arguments) {
  if (AsksForWaves(arguments.fleet)) return RunFleetStart(session, arguments, arguments.rollout, /*only_plan=*/true);
  if (arguments.selector.empty()) return PlanOne(session, SpecOf(arguments, arguments.cluster));
  v1::GetStatusResponse chosen;
  if (const ExitCode choice = ChooseClusters(session, arguments.selector, &chosen); choice != kExitYes) return choice;
  ExitCode code = kExitYes;
  for (const v1::ClusterStatus& cluster : chosen.clusters()) {
    const ExitCode planned = PlanOne(session, SpecOf(arguments, cluster.cluster()));
    if (planned != kExitYes && planned != kExitRefused) return planned;
    if (planned == kExitRefused) code = planned;
  }
  return code;
}

ExitCode RunRolloutStart(Session& session, const Arguments& arguments) {
  if (arguments.dry_run) return RunRolloutPlan(session, arguments);
  const v1::DrillSpec spec = SpecOf(arguments, arguments.cluster);
  if (spec.despite_alerts() && spec.why().empty()) {
    return FailUsage(session.console(), "--despite-alerts needs a reason for the journal; add --why TEXT");
  }
  if (AsksForWaves(arguments.fleet)) return RunFleetStart(session, arguments, spec, /*only_plan=*/false);
  return arguments.selector.empty() ? StartOne(session, arguments) : StartMany(session, arguments);
}

ExitCode RunRolloutRollback(Session& session, const Arguments& arguments) {
  if (IsThroughFleet(arguments.id)) {
    if (arguments.skip_smoke_test) {
      return FailUsage(session.console(),
                       "--skip-smoke-test does not work for waves; roll back each cluster's rollout");
    }
    auto request = RequestOf<v1::RollBackFleetRequest>(arguments);
    request.set_force(arguments.force);
    return StartAtOnce(session, &WaveStub::RollBackFleet, request, arguments);
  }
  auto request = RequestOf<v1::RollbackRolloutRequest>(arguments);
  request.set_force(arguments.force);
  request.set_skip_smoke_test(arguments.skip_smoke_test);
  InterruptWatch interrupts;
  return session.Start(&FleetStub::RollbackRollout, request, kUsual, kLookAtStatus, [&](const auto& response) {
    if (!session.json()) session.console().out << RenderRollbackStart(response) << std::flush;
    v1::DrillSpec rollback;
    rollback.set_cluster(arguments.cluster);
    rollback.mutable_rollout()->set_rolls_back(arguments.id);
    return FollowOrTell(session, interrupts, rollback, response, arguments.detach);
  });
}

ExitCode RunRolloutList(Session& session, const Arguments& arguments) {
  v1::ListOperationsResponse all;
  if (const ExitCode read = ReadOperations(session, arguments.cluster, "rollout", &all); read != kExitYes) return read;
  const bool colour = session.console().colour;
  const std::string list =
      all.operations().empty() ? RenderRolloutHistory(all, colour) : RenderOperations(all, absl::Now(), colour);
  const bool with_fleet = !session.json() && arguments.cluster.empty();
  return session.Print(all, with_fleet ? list + FleetList(session, /*rollouts=*/true) : list);
}

ExitCode RunRolloutHistory(Session& session, const Arguments& arguments) {
  v1::ListOperationsResponse all;
  const ExitCode read = ReadOperations(session, arguments.cluster, "rollout", &all);
  return read == kExitYes ? session.Print(all, RenderRolloutHistory) : read;
}

ExitCode RunOnRollout(Session& session, Arguments arguments, DefaultRollout choice, CommandFunction run) {
  if (!arguments.id.empty()) return run(session, arguments);
  if (choice != DefaultRollout::kNewestAnywhere && arguments.cluster.empty()) {
    v1::GetStatusResponse visible;
    if (const ExitCode read = ChooseClusters(session, "", &visible); read != kExitYes) return read;
    if (visible.clusters_size() > 1 && choice == DefaultRollout::kDeploymentInEffect) {
      return FailUsage(session.console(),
                       "there is more than one cluster; name one with --cluster, or give the rollout's id");
    }
    if (visible.clusters_size() > 1) {
      const ExitCode chosen = ChooseOpenRollout(session, visible, choice, &arguments.id);
      return chosen == kExitYes ? run(session, arguments) : chosen;
    }
  }
  v1::ListOperationsResponse all;
  if (const ExitCode read = ReadOperations(session, arguments.cluster, "rollout", &all); read != kExitYes) return read;
  const v1::OperationReport* const newest = NewestRollout(all, choice == DefaultRollout::kNewestAnywhere);
  if (newest == nullptr) return session.Fail({grpc::StatusCode::NOT_FOUND, "no rollout yet"});
  arguments.id = newest->id();
  if (choice == DefaultRollout::kDeploymentInEffect) {
    for (v1::OperationReport& rollout : *all.mutable_operations())
      AddMissingFields(rollout.id(), rollout.mutable_spec());
    const absl::StatusOr<std::string> id = ChooseDeploymentToRollBack(all);
    if (!id.ok())
      return session.FailToStart({grpc::StatusCode::FAILED_PRECONDITION, std::string(id.status().message()),
                                  v1::ResultCode_Name(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK)},
                                 kLookAtStatus);
    arguments.id = *id;
  }
  return run(session, arguments);
}

ExitCode RunRolloutPause(Session& session, const Arguments& arguments) {
  const std::string& id = arguments.id;
  if (IsThroughFleet(id)) {
    return TellFleet(
        session, &WaveStub::PauseFleet, arguments,
        absl::StrCat(
            id, " will not start on any more clusters, and each cluster in progress will pause before its next node; ",
            "resume it with: ", ResumeByIdCommand(id)));
  }
  const auto request = RequestOf<v1::PauseOperationRequest>(arguments);
  return session.Change(&FleetStub::PauseOperation, request, kUsual, kLookAtStatus, [&](const auto& response) {
    return session.PrintLine(response, absl::StrCat("rollout ", id, " will pause before the next node and keep the ",
                                                    "cluster locked; 'jettyfleet status' then says how to continue"));
  });
}

ExitCode RunRolloutResume(Session& session, const Arguments& arguments) {
  const std::string& id = arguments.id;
  if (IsThroughFleet(id)) return TellFleet(session, &WaveStub::ResumeFleet, arguments, absl::StrCat(id, " continues"));
  const auto request = RequestOf<v1::ResumeOperationRequest>(arguments);
  return session.Start(&FleetStub::ResumeOperation, request, kUsual, kLookAtStatus, [&](const auto& response) {
    const std::string& next = response.operation_id();
    const std::string how = next.empty() || next == id
                                ? "with its next node"
                                : absl::StrCat("as ", next, "; follow it: ", FollowCommand(arguments.cluster, next));
    return session.PrintLine(response, absl::StrCat("rollout ", id, " continues ", how));
  });
}

ExitCode RunFleetStart(Session& session, const Arguments& arguments, const v1::DrillSpec& operation, bool only_plan) {
  auto request = RequestOf<v1::StartFleetRequest>(arguments);
  *request.mutable_spec() = arguments.fleet;
  *request.mutable_spec()->mutable_operation() = operation;
  request.mutable_spec()->set_selector(arguments.selector);
  if (!only_plan) return StartAtOnce(session, &WaveStub::StartFleet, request, arguments);
  v1::PlanFleetRequest plan;
  *plan.mutable_spec() = request.spec();
  return session.Show(&WaveStub::PlanFleet, plan, kUsual, RenderFleetPlan);
}

std::string FleetList(Session& session, bool rollouts) {
  v1::ListFleetResponse all;
  // A coordinator of before has none.
  if (!session.Call(&WaveStub::ListFleet, {}, &all).ok()) return "";
  v1::ListFleetResponse wanted;
  for (v1::FleetOperation& operation : *all.mutable_operations()) {
    if (operation.spec().operation().has_rollout() == rollouts) *wanted.add_operations() = std::move(operation);
  }
  const std::string list = RenderFleetList(wanted, session.console().colour);
  return list.empty() ? "" : absl::StrCat("\n", list);
}

}  // namespace jettyfleet
