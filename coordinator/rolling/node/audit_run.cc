#include "coordinator/rolling/node/audit_run.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/leases.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/audit/findings_elsewhere.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/node/leftover_survey.h"
#include "coordinator/rolling/prediction/surprises.h"
#include "coordinator/rolling/rollout/kept_out.h"

namespace jettyfleet {
namespace {

// Returns the resources in the cluster description that the operation neither moves nor stops.
std::set<std::string> UntouchedResources(const Operation& operation, const ClusterView& view) {
  std::set<std::string> untouched;
  if (operation.policy.empties_node) return untouched;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::string& name = resource.name();
    if (name != operation.spec.resource() && !operation.others.contains(name)) untouched.insert(name);
  }
  return untouched;
}

// `moves` maps the node on which an instance ran at first to the one on which it runs now. An instance moves twice if
// the spare that took it over is emptied later.
void AddMove(const std::string& from, const std::string& to, std::map<std::string, std::string>* moves) {
  for (auto& [origin, current] : *moves) {
    if (current != from) continue;
    current = to;
    return;
  }
  (*moves)[from] = to;
}

void AddExpectedInstanceMoves(const NodeRun& run, AuditExpectation* expected) {
  expected->visited.insert(run.node);
  if (!run.instance_went_to.empty()) AddMove(run.node, run.instance_went_to, &expected->moved);
  for (const auto& [resource, milestones] : run.others) {
    if (milestones.instance_went_to.empty()) continue;
    AddMove(run.node, milestones.instance_went_to, &expected->others_moved[resource]);
  }
}

// Lists the changes that the operation has made on purpose since the baseline of the node `first`, so that the audit
// does not report them.
AuditExpectation ExpectedChangesSinceBaseline(const NodeRun& first, const Operation& operation,
                                              const ClusterView& view) {
  AuditExpectation expected;
  expected.operation_id = operation.id;
  expected.resource = operation.spec.resource();
  expected.left_alone = UntouchedResources(operation, view);
  bool is_after_baseline = false;
  for (const NodeRun& run : operation.visits) {
    // Nodes of the same group as `first` count too, because all baselines of a group are taken before any of its nodes
    // is touched.
    is_after_baseline = is_after_baseline || run.Group() == first.Group();
    if (is_after_baseline) AddExpectedInstanceMoves(run, &expected);
    if (operation.policy.changes_nodes && run.audit_baseline.has_value()) {
      // What had failed on a node before its turn was reported by an earlier audit.
      for (const v1::FailureFact& failure : run.audit_baseline->failures()) {
        if (failure.node() == run.node) expected.failures.push_back(failure);
      }
    }
    const bool stays_out = KeepsAddressesAway(operation, view.description, run);
    for (const Lease& lease : LeasesOf(operation)) {
      const bool is_kept = lease.at_balancer() ? stays_out || IsKeptOut(operation, run.node)
                                               : stays_out && lease.kind == LeaseKind::kAddressBan;
      if (is_kept && lease.node == run.node) expected.kept_leases.insert(lease.id);
    }
  }
  // A node that has lost its lease starts over, and has no run until its next turn.
  for (const IssuedAction& action : operation.actions) {
    const bool takes_node_out = action.action.has_evict_node() || action.action.has_standby_node();
    if (takes_node_out && action.of_past_visit && action.issued_at >= first.Entered(v1::NODE_STEP_GATE)) {
      expected.visited.insert(action.node);
    }
  }
  for (const ServerRef& server : ServersOf(view)) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    const bool is_of_quarantine = lease != nullptr && QuarantineOfLease(view, server.host, *lease) != nullptr;
    if (is_of_quarantine) expected.kept_leases.insert(lease->id());
  }
  expected.rolled_back = operation.spec.rollout().rolls_back();
  expected.absent = operation.absent_nodes;
  expected.keeps_membership = !operation.spec.has_rollout() && !operation.policy.node_may_leave_cluster();
  return expected;
}

// Returns the time from which reports count for an audit. The final audit shares those of the last node's, if it
// follows at once and jettyfleet has changed nothing in between.
absl::Time OldestReportTimeForAudit(absl::Time began, const Operation& operation) {
  const NodeRun* const last = operation.Current() == nullptr && !operation.is_stopped()
                                  ? FindRecentlyAuditedNodeRun(operation, began)
                                  : nullptr;
  if (last == nullptr) return began;
  const absl::Time audited_at = last->Entered(v1::NODE_STEP_AUDIT);
  const bool has_acted = absl::c_any_of(operation.actions, [audited_at](const IssuedAction& action) {
    return !action.only_looks() && action.ended_at > audited_at;
  });
  return has_acted ? began : audited_at;
}

// Returns how long an audit waits for facts that are unknown. A longer gate deadline applies only while those facts can
// still fail the operation, so that it delays neither an abort nor the rollback after a failure.
absl::Duration TimeoutForUnknownFacts(OnFinding on_finding, const StepContext& context) {
  const absl::Duration usual = LimitsFor(context.view.description, {}).gate;
  if (on_finding == OnFinding::kOnlyRecord || context.op.is_stopped()) return usual;
  return std::max(usual, TroubleTimeout(context.op));
}

std::set<std::string> NodesOfLatestGroup(const Operation& operation) {
  std::set<std::string> nodes;
  for (const NodeRun& run : operation.visits) {
    if (run.Group() == operation.visits.back().Group()) nodes.insert(run.node);
  }
  return nodes;
}

// Compares the cluster with the baseline of the node `first`, and writes the findings to `audit`. Returns Done when
// they are final: all checks pass, or a failed or unknown one has stayed so until its deadline.
StepResult CollectFindings(const NodeRun& first, const std::string& name, absl::Time began, OnFinding on_finding,
                           StepContext* context, v1::AuditEnded* audit) {
  began = std::max(began, context->op.resumed_at);
  LeftoverSurvey survey{.name = absl::StrCat(name, "/after"), .since = OldestReportTimeForAudit(began, context->op)};
  for (const auto& [node, leftovers] : first.audit_baseline->leftovers()) {
    survey.cores_since[node] = FromProto(leftovers.observed_at());
  }
  PollAuditFacts(survey, kAuditPoll, context);
  const AuditObservations observed{context->view, survey.since, LeftoversByNode(survey, *context)};
  std::vector<v1::AuditFinding> findings =
      JudgeAudit(*first.audit_baseline, observed, ExpectedChangesSinceBaseline(first, context->op, context->view));
  if (context->op.policy.changes_nodes && context->now >= began + kAuditSettle) {
    AcceptFindingsElsewhere(NodesOfLatestGroup(context->op), &findings);
  }
  audit->mutable_findings()->Assign(findings.begin(), findings.end());
  const v1::AuditFinding* const worst = WorstFinding(findings);
  if (worst == nullptr) return StepResult::Done();
  const bool has_failed = worst->verdict() == v1::AuditFinding::VERDICT_FAILED;
  const absl::Time deadline = began + (has_failed ? kAuditSettle : TimeoutForUnknownFacts(on_finding, *context));
  if (context->now >= deadline) return StepResult::Done();
  context->WakeAt(deadline);
  for (const v1::AuditFinding& finding : findings) {
    if (finding.verdict() != v1::AuditFinding::VERDICT_PASSED) survey.repeat_on.insert(finding.node());
  }
  RETURN_UNLESS_DONE(RequestLeftoverLists(survey, context));
  return StepResult::Waiting(absl::StrCat("the audit's check ", worst->id(), " to pass")).Until(deadline);
}

std::string DescribeFinding(const v1::AuditFinding& finding) {
  const bool has_failed = finding.verdict() == v1::AuditFinding::VERDICT_FAILED;
  return absl::StrCat("audit ", finding.id(), has_failed ? "" : " (unknown)", ": ",
                      finding.node().empty() ? "" : absl::StrCat(finding.node(), ": "), finding.text(),
                      finding.remedy().empty() ? "" : "; ", finding.remedy());
}

StepResult RecordFindings(const v1::AuditEnded& audit, OnFinding on_finding, StepContext* context) {
  StepResult recorded = context->RecordAudit(audit);
  if (on_finding == OnFinding::kOnlyRecord) return recorded;
  const std::vector<v1::AuditFinding> findings(audit.findings().begin(), audit.findings().end());
  if (const v1::AuditFinding* const worst = WorstFinding(findings)) {
    return StepResult::Failed(v1::RESULT_CODE_AUDIT_FAILED, DescribeFinding(*worst));
  }
  // A prediction does not hold once something else has changed the cluster.
  if (audit.surprises().empty() || absl::c_any_of(findings, std::mem_fn(&v1::AuditFinding::is_elsewhere)))
    return recorded;
  return StepResult::Failed(
      v1::RESULT_CODE_AUDIT_FAILED,
      absl::StrCat("Pacemaker did not behave as crm_simulate predicted: ", audit.surprises(0).text(),
                   "; see 'crm_mon -1' and Pacemaker's log on the DC"));
}

const NodeRun* FirstNodeRunWithBaseline(const Operation& operation) {
  for (const NodeRun& run : operation.visits) {
    if (run.audit_baseline.has_value()) return &run;
  }
  return nullptr;
}

}  // namespace

StepResult AuditNode(const NodeRun& run, OnFinding on_finding, StepContext* context) {
  // A node has no baseline to audit against if it was repaired during an outage, or if an older coordinator began its
  // work.
  if (run.audit.has_value() || !run.audit_baseline.has_value()) return StepResult::Done();
  v1::AuditEnded audit;
  audit.set_node(run.node);
  RETURN_UNLESS_DONE(CollectFindings(run, run.Group(), run.Entered(v1::NODE_STEP_AUDIT), on_finding, context, &audit));
  for (const v1::Surprise& surprise : FindDeviationsFromPrediction(run, *context)) *audit.add_surprises() = surprise;
  return RecordFindings(audit, on_finding, context);
}

StepResult AuditOperation(OnFinding on_finding, StepContext* context) {
  const Operation& operation = context->op;
  const NodeRun* const first = FirstNodeRunWithBaseline(operation);
  if (operation.audit.has_value() || first == nullptr || !operation.Touched()) return StepResult::Done();
  if (operation.audit_began_at == absl::InfinitePast()) return context->RecordFinalAuditStart();
  v1::AuditEnded audit;
  RETURN_UNLESS_DONE(CollectFindings(*first, "end", operation.audit_began_at, on_finding, context, &audit));
  return RecordFindings(audit, on_finding, context);
}

const NodeRun* FindRecentlyAuditedNodeRun(const Operation& operation, absl::Time at) {
  const NodeRun* latest = nullptr;
  for (const NodeRun& run : operation.visits) {
    const absl::Time audited_at = run.Entered(v1::NODE_STEP_AUDIT);
    if (!run.audit.has_value() || audited_at < std::max(operation.resumed_at, operation.continued_at)) continue;
    if (audited_at >= at - kAuditCounts && audited_at <= at) latest = &run;
  }
  return latest;
}

}  // namespace jettyfleet
