#include "coordinator/check/advice.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/plan/remedy.h"

namespace jettyfleet {
namespace {

// Replaces what Pacemaker decides. Quorum and the DC stay as they were observed, because a file cannot show them.
void PutTrialInto(const v1::RemedyTrial& trial, v1::HostReport* dc) {
  *dc->mutable_cib() = trial.cib();
  v1::ClusterFact* const cluster = dc->mutable_cluster();
  *cluster->mutable_nodes() = trial.cluster().nodes();
  *cluster->mutable_instances() = trial.cluster().instances();
  *cluster->mutable_failures() = trial.cluster().failures();
  *cluster->mutable_bans() = trial.cluster().bans();
  cluster->set_maintenance_mode(trial.cluster().maintenance_mode());
  cluster->set_stonith_enabled(trial.cluster().stonith_enabled());
}

Verdict VerdictAfter(const v1::RemedyTrial& trial, const CheckInput& input,
                     absl::FunctionRef<Verdict(const CheckInput&)> check) {
  const std::string dc = QuorateDc(input.view);
  ClusterView view = input.view;
  PutTrialInto(trial, &view.nodes[dc].report);
  CheckInput after{view, input.since, input.now, input.hosts, input.traffic};
  absl::StatusOr<v1::Inspection>& inspection = after.hosts[dc].inspection;
  if (!inspection.ok()) inspection = v1::Inspection();
  *inspection->mutable_constraints() = trial.constraints();
  *inspection->mutable_fail_counts() = trial.fail_counts();
  return check(after);
}

template <typename T>
bool IsProperSubset(const std::vector<T>& part, const std::vector<T>& all) {
  const std::set<T> of_part(part.begin(), part.end());
  const std::set<T> of_all(all.begin(), all.end());
  return of_part.size() < of_all.size() && absl::c_includes(of_all, of_part);
}

RemedyEffect CompareVerdicts(const Verdict& before, const Verdict& after) {
  if (after.passed == v1::ANSWER_YES) return RemedyEffect::kResolved;
  if (after.passed != v1::ANSWER_NO) return RemedyEffect::kNone;
  const bool finds_less = IsProperSubset(after.hosts, before.hosts) || IsProperSubset(after.evidence, before.evidence);
  return finds_less ? RemedyEffect::kPartial : RemedyEffect::kNone;
}

// Returns the id of the operation that holds the cluster's lock, or nothing.
std::string OperationInProgress(const CheckInput& input) {
  const HostView* const dc = DcView(input.view);
  const v1::CibEntryFact* const lock = dc == nullptr ? nullptr : FindLock(*dc);
  return lock != nullptr && FromProto(lock->ends_at()) > input.now ? lock->operation_id() : "";
}

}  // namespace

Advice Advise(const CheckInput& input, const Verdict& verdict, absl::FunctionRef<Verdict(const CheckInput&)> check) {
  if (verdict.passed != v1::ANSWER_NO || (verdict.candidates.empty() && verdict.if_cause_unknown.empty())) return {};
  // An operation changes the cluster from one moment to the next, so a trial would be out of date at once.
  if (const std::string operation = OperationInProgress(input); !operation.empty()) {
    return {.lines = {absl::StrCat("no command is offered while operation ", operation, " holds the cluster's lock")}};
  }
  const RemedyChoice choice = ChooseRemedy(
      verdict.candidates, input.trials, input.view,
      [&](const v1::RemedyTrial& trial) { return CompareVerdicts(verdict, VerdictAfter(trial, input, check)); });
  Advice advice{.commands = choice.commands, .untried = choice.untried};
  for (const std::string& rejection : choice.rejections) {
    advice.lines.push_back(
        absl::StrCat(choice.commands.empty() ? "no command is offered: " : "rejected alternative: ", rejection));
  }
  if (!choice.explanation.empty()) advice.lines.push_back(choice.explanation);
  if (!choice.cause_found && !verdict.if_cause_unknown.empty()) advice.lines.push_back(verdict.if_cause_unknown);
  if (choice.commands.empty()) return advice;
  advice.lines.push_back(absl::StrCat("tested on a copy of the CIB: the fix below stops no resources and corrects ",
                                      choice.is_partial ? "part of this finding" : "this finding"));
  for (const std::string& command : choice.commands) advice.lines.push_back(absl::StrCat("run: ", command));
  return advice;
}

}  // namespace jettyfleet
