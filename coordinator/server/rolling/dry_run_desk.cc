#include "coordinator/server/rolling/dry_run_desk.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/plan/remedy.h"
#include "coordinator/rolling/gate/gate.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/prediction/leaving_addresses.h"
#include "coordinator/rolling/prediction/predicted_harm.h"
#include "coordinator/rolling/prediction/prediction.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/visit_order.h"
#include "coordinator/rolling/spec.h"

namespace jettyfleet {
namespace {

constexpr char kIdPrefix[] = "p";
constexpr std::size_t kMostWaiting = 16;
// No trial of a remedy begins once a dry run has taken this long.
constexpr absl::Duration kTimeForDryRunTrials = absl::Seconds(15);

// What the gate of a drill that had its lock would say, of what was reported last.
std::vector<GateProblem> GateNow(const v1::DrillSpec& spec, ClusterView view, const std::string& id,
                                 const std::string& node, absl::Time now) {
  Operation operation;
  operation.id = id;
  operation.spec = spec;
  operation.policy = PolicyOf(spec);
  for (auto& [name, host] : view.nodes) {
    v1::CibEntryFact* const lock = host.report.mutable_cib()->add_ours();
    lock->set_kind(v1::CibEntryFact::KIND_LOCK);
    lock->set_operation_id(id);
    lock->set_holder(view.coordinator_uuid);
  }
  return JudgeGate(operation, view, node, GateScope::kBeforeVisit, absl::InfinitePast(), now);
}

}  // namespace

void DryRunDesk::DryRun(v1::DrillSpec spec, v1::DryRunDrillResponse* response, Done done) {
  const ClusterView& view = *registry_.Find(spec.cluster());
  if (runs_.size() >= kMostWaiting) {
    return done(absl::ResourceExhaustedError(
        absl::StrCat(kMostWaiting, " callers are already waiting for a dry run; try again later")));
  }
  FillDefaults(view, &spec);
  if (const absl::Status valid = CheckSpec(view.description, spec); !valid.ok()) return done(valid);
  v1::DrillSpec aimed = spec;
  const HostView* const dc = DcView(view);
  if (TraitsOf(spec).aimed_at_dc && dc != nullptr) aimed.add_nodes(dc->host);
  absl::StatusOr<std::vector<v1::PlannedVisit>> visits = PlanVisits(aimed, PolicyOf(aimed), view);
  if (!visits.ok()) return done(visits.status());
  const absl::Time now = clock_.WallNow();
  Run run;
  run.id = NewOperationId(kIdPrefix, now);
  run.trials_end_at = now + kTimeForDryRunTrials;
  // The gate would take the lock and the leases of a running operation for leftovers.
  const std::string in_use = claims_.InUse(spec.cluster());
  for (v1::PlannedVisit& visit : *visits) {
    if (in_use.empty()) {
      for (const GateProblem& problem : GateNow(spec, view, run.id, visit.node(), now)) visit.add_gate(problem.text);
    } else {
      visit.add_gate(in_use);
    }
    *response->add_visits() = std::move(visit);
  }
  response->set_unseen_balancer(UnseenBalancer(view.description, spec.resource()));
  for (const std::string& line : DrainWarnings(view, spec.resource())) response->add_drain_warnings(line);
  *response->mutable_spec() = spec;
  run.spec = std::move(spec);
  run.response = response;
  run.done = std::move(done);
  const uint64_t number = next_++;
  runs_[number] = std::move(run);
  AskNext(number);
}

void DryRunDesk::AskNext(uint64_t number) {
  Run& run = runs_.at(number);
  while (++run.visit < run.response->visits_size()) {
    if (Ask(number, &run)) return;
  }
  const Done done = std::move(run.done);
  runs_.erase(number);
  done(absl::OkStatus());
}

bool DryRunDesk::Ask(uint64_t number, Run* run) {
  const ClusterView& view = *registry_.Find(run->spec.cluster());
  v1::PlannedVisit* const visit = run->response->mutable_visits(run->visit);
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, run->spec.resource());
  if (dc == nullptr || resource == nullptr) {
    visit->mutable_predicted()->set_error("there is currently no DC with quorum");
    return false;
  }
  const auto look = PredictionRequest(PolicyOf(run->spec), dc->report.cluster(), *resource, visit->node());
  if (!look.has_value()) return false;
  v1::Action action;
  *action.mutable_predict_transition() = *look;
  const auto answered = [this, number, look](const v1::ActionResult& result) {
    Take(&runs_.at(number), result);
    TryRemedies(number, *look);
  };
  if (agents_.Look(view, dc->host, run->id, visit->node() + "/predict", action, kPredictTimeout, answered)) return true;
  visit->mutable_predicted()->set_error(absl::StrCat("the agent of ", dc->host, ", the DC, is not connected"));
  return false;
}

void DryRunDesk::Take(Run* run, const v1::ActionResult& result) {
  v1::PlannedVisit* const visit = run->response->mutable_visits(run->visit);
  *visit->mutable_predicted() = ReadPrediction(result);
  visit->mutable_predicted()->set_node(visit->node());
  const ClusterView& view = *registry_.Find(run->spec.cluster());
  for (LeavingAddress& leaving : VirtualIpsLeavingNode(view, visit->predicted())) {
    *visit->add_addresses() = std::move(leaving.move);
  }
}

void DryRunDesk::TryRemedies(uint64_t number, v1::PredictTransition look) {
  Run& run = runs_.at(number);
  const ClusterView& view = *registry_.Find(run.spec.cluster());
  v1::PlannedVisit* const visit = run.response->mutable_visits(run.visit);
  const auto remedy = NextRemedyToTry(run.spec, PolicyOf(run.spec), view, visit->predicted(), /*has_begun=*/false);
  if (remedy.has_value() && clock_.WallNow() < run.trials_end_at) {
    *look.mutable_remedy() = *remedy;
    v1::Action action;
    *action.mutable_predict_transition() = look;
    const auto answered = [this, number, look, visit](const v1::ActionResult& result) {
      *visit->mutable_predicted()->add_trials() = ReadTrial(look.remedy(), result);
      TryRemedies(number, look);
    };
    const std::string name = absl::StrCat(visit->node(), "/remedy-", visit->predicted().trials_size());
    if (agents_.Look(view, QuorateDc(view), run.id, name, action, kRemedyTrialTimeout, answered)) return;
  }
  const std::string harm = PredictedHarm(run.spec, PolicyOf(run.spec), view, visit->predicted(), /*has_begun=*/false);
  if (!harm.empty()) visit->add_gate(harm);
  AskNext(number);
}

}  // namespace jettyfleet
