#include "coordinator/plan/remedy.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/plan/cib_values.h"

namespace jettyfleet {
namespace {

using Step = v1::RemedyStep;

// Agents refuse a remedy with more steps.
constexpr std::size_t kMaxRemedySteps = 16;
constexpr std::size_t kMaxPartsAlone = 4;

std::string StepInWords(const Step& step) {
  const std::string& target = step.target();
  switch (step.kind()) {
    case Step::KIND_INTERLEAVE_CLONE:
      return absl::StrCat("interleaving ", target);
    case Step::KIND_RAISE_MIGRATION_THRESHOLD:
      return absl::StrCat("raising the migration-threshold of ", target);
    case Step::KIND_MANAGE_RESOURCE:
      return absl::StrCat("managing ", target, " again");
    case Step::KIND_ENABLE_RESOURCE:
      return absl::StrCat("enabling ", target);
    case Step::KIND_CLEAN_UP_RESOURCE:
      return absl::StrCat("cleaning up the failures of ", target);
    case Step::KIND_DELETE_CONSTRAINT:
      return absl::StrCat("deleting constraint ", target);
    case Step::KIND_MAKE_ORDER_OPTIONAL:
      return absl::StrCat("making order ", target, " optional");
    case Step::KIND_END_STANDBY:
      return absl::StrCat("ending standby mode for ", target);
    case Step::KIND_END_RESOURCE_MAINTENANCE:
    case Step::KIND_END_NODE_MAINTENANCE:
      return absl::StrCat("ending maintenance mode for ", target);
    case Step::KIND_START_NODE:
      return absl::StrCat("starting the cluster on ", target);
    case Step::KIND_END_MAINTENANCE_MODE:
      return "ending maintenance mode";
    case Step::KIND_ENABLE_FENCING:
      return "enabling fencing";
    case Step::KIND_RESET_RECHECK_INTERVAL:
      return "setting cluster-recheck-interval";
    case Step::KIND_SET_DEFAULT_STICKINESS:
      return "setting a default resource-stickiness";
    default:
      return "this change";
  }
}

std::string StepsInWords(const RemedySteps& steps) {
  return absl::StrJoin(steps, " and ", [](std::string* out, const Step& step) { out->append(StepInWords(step)); });
}

bool IsSameStep(const Step& a, const Step& b) { return a.kind() == b.kind() && a.target() == b.target(); }

const v1::RemedyTrial* FindTrial(const RemedyTrials& trials, const RemedySteps& steps) {
  for (const v1::RemedyTrial& trial : trials) {
    const auto& tried = trial.remedy().steps();
    if (std::equal(tried.begin(), tried.end(), steps.begin(), steps.end(), IsSameStep)) return &trial;
  }
  return nullptr;
}

// Nobody notices when a fence device moves, and an instance that has failed is stopped in any case.
bool MayBeStopped(const v1::ClusterFact& cluster, const std::string& primitive, const std::string& node) {
  return std::any_of(cluster.instances().begin(), cluster.instances().end(), [&](const v1::InstanceFact& instance) {
    if (PrimitiveOf(instance.resource()) != primitive) return false;
    const bool is_there = std::count(instance.nodes().begin(), instance.nodes().end(), node) > 0;
    return absl::StartsWith(instance.agent(), "stonith:") || (is_there && instance.failed());
  });
}

// Returns "stop web on node-01 and node-03, demote db on node-02", or nothing if the trial disturbs no resource. A
// restart, a move and a live migration each include a stop.
std::string Disturbance(const v1::RemedyTrial& trial, const v1::ClusterFact& cluster) {
  std::map<std::string, std::set<std::string>> nodes;
  for (const v1::PredictedOperation& operation : trial.operations()) {
    const std::string primitive = PrimitiveOf(operation.resource());
    if (operation.task() == "fence") {
      nodes["fence"].insert(operation.node());
    } else if (operation.task() == "stop" || operation.task() == "demote") {
      if (MayBeStopped(cluster, primitive, operation.node())) continue;
      nodes[absl::StrCat(operation.task(), " ", primitive, " on")].insert(operation.node());
    }
  }
  return absl::StrJoin(nodes, ", ", [](std::string* out, const auto& entry) {
    absl::StrAppend(out, entry.first, " ", absl::StrJoin(entry.second, " and "));
  });
}

bool ChangesPlacementRules(const Step& step) {
  return step.kind() == Step::KIND_INTERLEAVE_CLONE || step.kind() == Step::KIND_DELETE_CONSTRAINT ||
         step.kind() == Step::KIND_MAKE_ORDER_OPTIONAL;
}

// A trial stops nothing that is unmanaged, so it would hide the harm until Pacemaker manages the resource again.
std::string WhyTrialIsBlind(const RemedySteps& steps, const ClusterView& view, const v1::ClusterFact& cluster) {
  if (std::none_of(steps.begin(), steps.end(), ChangesPlacementRules)) return "";
  if (cluster.maintenance_mode()) return "the cluster is in maintenance mode";
  std::set<std::string> affected;
  for (const Step& step : steps) affected.insert(step.target());
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    affected.insert(CloneOf(cluster, resource));
  }
  for (const v1::InstanceFact& instance : cluster.instances()) {
    if (instance.active() && !instance.managed() && !instance.clone().empty() && affected.contains(instance.clone())) {
      return absl::StrCat(PrimitiveOf(instance.resource()), " is unmanaged");
    }
  }
  return "";
}

// Returns the end of a sentence that begins with the steps, or nothing if the steps are harmless.
std::string WhyNotHarmless(const RemedySteps& steps, const v1::RemedyTrial& trial, const ClusterView& view) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return "cannot be simulated, because no DC with quorum is available";
  const std::string disturbance = Disturbance(trial, dc->report.cluster());
  if (!disturbance.empty()) return absl::StrCat("would ", disturbance);
  const std::string blind = WhyTrialIsBlind(steps, view, dc->report.cluster());
  return blind.empty() ? "" : absl::StrCat("has effects that cannot be predicted while ", blind);
}

}  // namespace

v1::RemedyStep MakeStep(v1::RemedyStep::Kind kind, const std::string& target) {
  Step step;
  step.set_kind(kind);
  step.set_target(target);
  return step;
}

std::vector<RemedyCandidate> AllThenEach(const std::vector<RemedySteps>& parts, const std::string& explanation) {
  RemedySteps all;
  std::vector<RemedyCandidate> candidates;
  for (const RemedySteps& part : parts) {
    const std::size_t before = all.size();
    for (const Step& step : part) {
      const auto is_same = [&step](const Step& other) { return IsSameStep(step, other); };
      if (std::none_of(all.begin(), all.end(), is_same)) all.push_back(step);
    }
    if (all.size() > before && candidates.size() < kMaxPartsAlone) candidates.push_back({part, explanation});
  }
  if (candidates.size() > 1 && all.size() <= kMaxRemedySteps) candidates.insert(candidates.begin(), {all, explanation});
  return candidates;
}

RemedySteps StepsToManage(const v1::CibFact& cib, const std::string& primitive) {
  RemedySteps steps;
  const v1::PrimitiveFact* const found = FindBy(cib.primitives(), &v1::PrimitiveFact::id, primitive);
  if (found != nullptr && IsTrue(MetaValue(found->meta(), "maintenance"))) {
    steps.push_back(MakeStep(Step::KIND_END_RESOURCE_MAINTENANCE, primitive));
  }
  if (found != nullptr && IsTrue(MetaValue(found->clone_meta(), "maintenance"))) {
    steps.push_back(MakeStep(Step::KIND_END_RESOURCE_MAINTENANCE, found->clone()));
  }
  // pcs removes is-managed from the primitive's group and clone as well.
  const bool has_own_setting = found != nullptr && !(MetaValue(found->meta(), "is-managed").empty() &&
                                                     MetaValue(found->clone_meta(), "is-managed").empty());
  if (steps.empty() || has_own_setting) steps.push_back(MakeStep(Step::KIND_MANAGE_RESOURCE, primitive));
  return steps;
}

bool StartsAfterPromotion(const v1::CibFact& cib, const std::string& clone) {
  std::set<std::string> names = {clone};
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (primitive.clone() == clone) names.insert({primitive.id(), primitive.group()});
  }
  std::set<std::string> promoted_on_several;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    for (const char* const key : {"promoted-max", "master-max"}) {
      const std::string most = MetaValue(primitive.clone_meta(), key);
      if (!most.empty() && most != "1") promoted_on_several.insert(primitive.clone());
    }
  }
  return std::any_of(cib.orders().begin(), cib.orders().end(), [&](const v1::OrderFact& order) {
    return order.first_action() == "promote" && names.contains(order.then()) &&
           !promoted_on_several.contains(order.first());
  });
}

v1::RemedyTrial ReadTrial(const v1::Remedy& remedy, const v1::ActionResult& answer) {
  v1::RemedyTrial trial;
  if (answer.outcome() != v1::ActionResult::OUTCOME_DONE) {
    trial.set_error(answer.message().empty() ? "the DC's agent did not answer" : answer.message());
  } else if (!answer.has_trial()) {
    trial.set_error("the DC's agent is too old to simulate the change; update the agent");
  } else {
    trial = answer.trial();
  }
  *trial.mutable_remedy() = remedy;
  return trial;
}

RemedyChoice ChooseRemedy(const std::vector<RemedyCandidate>& candidates, const RemedyTrials& trials,
                          const ClusterView& view, absl::FunctionRef<RemedyEffect(const v1::RemedyTrial&)> effect) {
  RemedyChoice choice;
  std::vector<std::string> useless;
  std::set<std::string> errors;
  for (const RemedyCandidate& candidate : candidates) {
    if (candidate.diagnosis_only && choice.cause_found) continue;
    const std::string words = StepsInWords(candidate.steps);
    const v1::RemedyTrial* const trial = FindTrial(trials, candidate.steps);
    if (trial == nullptr) {
      choice.untried.emplace().mutable_steps()->Add(candidate.steps.begin(), candidate.steps.end());
      if (errors.empty()) choice.rejections.push_back(absl::StrCat(words, " was not tried on a copy of the CIB"));
      break;
    }
    if (!trial->error().empty()) {
      if (!errors.insert(trial->error()).second) continue;
      choice.rejections.push_back(
          absl::StrCat(words, " could not be tried on a copy of the CIB (", trial->error(), ")"));
      continue;
    }
    const RemedyEffect helps = effect(*trial);
    if (helps != RemedyEffect::kNone && !std::exchange(choice.cause_found, true)) {
      choice.explanation = candidate.explanation;
    }
    if (candidate.diagnosis_only) continue;
    if (const std::string harm = WhyNotHarmless(candidate.steps, *trial, view); !harm.empty()) {
      choice.rejections.push_back(absl::StrCat(words, " ", harm));
    } else if (helps == RemedyEffect::kNone) {
      useless.push_back(absl::StrCat(words, " would not help"));
    } else {
      choice.commands.assign(trial->commands().begin(), trial->commands().end());
      choice.is_partial = helps == RemedyEffect::kPartial;
      choice.explanation = candidate.explanation;
      return choice;
    }
  }
  if (!choice.cause_found) choice.rejections.insert(choice.rejections.end(), useless.begin(), useless.end());
  return choice;
}

}  // namespace jettyfleet
