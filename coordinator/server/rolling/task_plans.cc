#include "coordinator/server/rolling/task_plans.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/archive/release_kind.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Java is started twice for it, on a node that has other work.
constexpr absl::Duration kComparisonTime = absl::Minutes(2);
// A tree is downloaded and unpacked for it. The client waits a minute longer.
constexpr absl::Duration kTreeComparisonTime = absl::Minutes(10);

std::string ErrorOf(const v1::ActionResult& result) {
  return result.message().empty() ? "its agent did not answer" : result.message();
}

// A refusal counts for more than a comparison that could not be made.
void SetNotTried(const std::string& why, v1::PlannedVisit* visit) {
  if (!visit->changes_error().empty()) return;
  visit->set_changes_error(absl::StrCat("not tried: ", why));
  visit->set_node_was_not_asked(true);
}

void MarkReleaseAsRefused(const std::string& why, v1::PlannedVisit* visit) {
  visit->set_changes_error(why);
  visit->set_node_was_not_asked(false);
}

void AddComparison(const v1::RolloutPart& part, const v1::ActionResult& result, v1::PlannedVisit* visit) {
  visit->mutable_changes()->MergeFrom(result.archive().changes());
  visit->mutable_changes()->MergeFrom(result.archive().remarks());
  if (result.outcome() == v1::ActionResult::OUTCOME_DONE) return;
  // The rollout itself would have more time to unpack an archive, and could remove old releases to make room for it.
  if (result.outcome() != v1::ActionResult::OUTCOME_REFUSED && !IsConfigurationPart(part)) {
    return SetNotTried(ErrorOf(result), visit);
  }
  MarkReleaseAsRefused(ErrorOf(result), visit);
}

// Returns why the node cannot be asked about a file or tree, or an empty string.
std::string WhyNotComparable(const ClusterView& view, const std::string& node) {
  const HostView* const host = ConnectedNode(view, node);
  if (host == nullptr) return "its agent is not connected";
  // An older agent would stage the archive.
  return host->compares_archives ? "" : "its agent is too old to check an archive beforehand; update it";
}

}  // namespace

void MarkNotTried(bool compare_archives, v1::PlanRolloutResponse* response) {
  constexpr char kNotTried[] = "not tried: requires permission to start this rollout";
  const std::vector<v1::RolloutPart> parts = PartsOf(response->spec().rollout());
  const bool compares = std::any_of(parts.begin(), parts.end(), [compare_archives](const v1::RolloutPart& part) {
    return IsConfigurationPart(part) || (compare_archives && part.kind() == v1::RELEASE_KIND_TREE);
  });
  for (v1::PlannedVisit& visit : *response->mutable_visits()) {
    visit.set_node_was_not_asked(compares || response->spec().rollout().has_task());
    if (response->spec().rollout().has_task()) {
      visit.set_task_error(kNotTried);
    } else if (compares) {
      visit.set_changes_error(kNotTried);
    }
  }
}

void AskTaskPlans(Agents& agents, const ClusterView& view, const std::string& id, v1::PlanRolloutResponse* response,
                  std::function<void()> done) {
  // Held by every question, and once more here, so that it is called after the last of them.
  const auto all = std::shared_ptr<void>(nullptr, [done = std::move(done)](void*) { done(); });
  for (int i = 0; i < response->visits_size(); ++i) {
    v1::PlannedVisit* const visit = response->mutable_visits(i);
    v1::Action action;
    action.mutable_plan_task()->set_task(response->spec().rollout().task().name());
    action.mutable_plan_task()->set_reboot(response->spec().rollout().task().reboot());
    action.mutable_plan_task()->set_cluster(view.cluster);
    const auto answered = [visit, all](const v1::ActionResult& result) {
      if (!result.has_task_plan()) return visit->set_task_error(ErrorOf(result));
      *visit->mutable_task() = result.task_plan();
    };
    const bool asked =
        agents.Look(view, visit->node(), id, visit->node() + "/plan", action, kTaskPlanTimeout, answered);
    if (!asked) visit->set_task_error("its agent is not connected");
  }
}

void AskForChanges(Agents& agents, const ClusterView& view, const std::string& id, bool compare_archives,
                   v1::PlanRolloutResponse* response, std::function<void()> done) {
  const auto all = std::shared_ptr<void>(nullptr, [done = std::move(done)](void*) { done(); });
  const Policy& policy = PolicyOf(response->spec());
  if (!policy.changes_release()) return;
  for (int i = 0; i < response->visits_size(); ++i) {
    v1::PlannedVisit* const visit = response->mutable_visits(i);
    int number = 0;
    for (const v1::RolloutPart& part : PartsOf(response->spec().rollout())) {
      ++number;
      if (!IsConfigurationPart(part)) {
        if (!compare_archives) continue;
        if (const std::string why = WhyNotComparable(view, visit->node()); !why.empty()) {
          SetNotTried(why, visit);
          continue;
        }
      }
      v1::Action action;
      *action.mutable_stage_archive() = StagingOf(view, response->spec(), policy, visit->node(), part);
      action.mutable_stage_archive()->set_only_compare(true);
      const auto answered = [part, visit, all](const v1::ActionResult& result) { AddComparison(part, result, visit); };
      const std::string name = absl::StrCat(visit->node(), "/compare-", number);
      const absl::Duration time = part.kind() == v1::RELEASE_KIND_TREE ? kTreeComparisonTime : kComparisonTime;
      const bool asked = agents.Look(view, visit->node(), id, name, action, time, answered);
      if (!asked) MarkReleaseAsRefused("its agent is not connected", visit);
    }
  }
}

}  // namespace jettyfleet
