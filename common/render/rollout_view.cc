#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "common/proto_time.h"
#include "common/render/duration_view.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

std::string Digest(const std::string& sha256) { return sha256.empty() ? "-" : sha256.substr(0, kDigestShown); }

std::string VersionWords(const std::string& version) { return version.empty() ? "unknown" : version; }

// Versions by what was deployed under that name.
using Names = std::map<std::string, std::string>;

Names NamesIn(const std::vector<const v1::OperationReport*>& rollouts) {
  Names names;
  for (const v1::OperationReport* const one : rollouts) {
    const v1::RolloutSpec& rollout = one->spec().rollout();
    if (!rollout.version().empty()) names[rollout.sha256()] = rollout.version();
  }
  return names;
}

std::string ReleaseWords(const std::string& sha256, const Names& names) {
  const auto found = names.find(sha256);
  return found == names.end() ? Digest(sha256) : found->second;
}

void AddNodes(const v1::OperationReport& rollout, const Names& names, bool names_cluster, Table* table) {
  const std::string what =
      RolloutWords(rollout.spec().rollout()) + (names_cluster ? " on " + rollout.spec().cluster() : "");
  bool first = true;
  for (const v1::NodeReport& node : rollout.nodes()) {
    const bool changed = !node.release().sha256().empty();
    table->AddRow({{first ? rollout.id() : ""},
                   {first ? DateTimeText(rollout.began_at()) : ""},
                   {first ? rollout.spec().who() : ""},
                   {first ? what : ""},
                   first ? StateCell(rollout.state()) : Cell{""},
                   {node.node()},
                   {changed ? ReleaseWords(node.release().before_sha256(), names) : ""},
                   {changed ? ReleaseWords(node.release().sha256(), names) : ""},
                   {first ? rollout.spec().why() : ""}});
    first = false;
  }
}

std::string AtOnceWords(const v1::PlanRolloutResponse& plan) {
  std::map<uint32_t, int> by_turn;
  for (const v1::PlannedVisit& visit : plan.visits()) ++by_turn[visit.turn()];
  int most = 1;
  for (const auto& [turn, nodes] : by_turn) most = std::max(most, nodes);
  const std::string words = most == 1 ? "one node at a time" : absl::StrCat("at most ", most, " nodes at a time");
  return plan.fewer_at_once().empty() ? words : Harmless(absl::StrCat(words, ": ", plan.fewer_at_once()));
}

std::string RoleOf(const v1::PlannedVisit& visit) {
  std::vector<std::string> roles;
  if (visit.canary()) roles.push_back("canary");
  if (visit.is_dc()) roles.push_back("DC");
  if (visit.without_instance()) roles.push_back("no instance");
  return absl::StrJoin(roles, ", ");
}

// Also where there is nothing else to do.
bool IsToReboot(const v1::PlannedVisit& visit, v1::RebootPolicy policy) {
  return policy == v1::REBOOT_POLICY_ALWAYS ||
         (policy != v1::REBOOT_POLICY_NEVER && visit.task().reboot_due() == v1::ANSWER_YES);
}

// A node that was not asked, because the caller may only read, has refused nothing.
bool IsRefusal(const v1::PlannedVisit& visit) {
  return !visit.node_was_not_asked() && (!visit.task_error().empty() || !visit.changes_error().empty());
}

std::string ErrorText(const v1::PlannedVisit& visit, const std::string& error) {
  return absl::StrCat(IsRefusal(visit) ? "REFUSED: " : "", error);
}

Cell PlanCell(const v1::PlannedVisit& visit, v1::RebootPolicy policy) {
  if (!visit.task_error().empty()) return {ErrorText(visit, visit.task_error()), Tone::kBad};
  if (visit.task().nothing_to_do() && IsToReboot(visit, policy)) return {"reboot only"};
  if (visit.task().nothing_to_do()) return {"nothing to do; the node stays in service", Tone::kFaint};
  return {visit.task().lines().empty() ? "runs"
                                       : absl::StrCat(Count(visit.task().lines_size(), "line"), ", see below")};
}

Cell RebootCell(const v1::PlannedVisit& visit, v1::RebootPolicy policy) {
  const std::string& why = visit.task().reboot_reason();
  if (!visit.task_error().empty()) return {"-", Tone::kFaint};
  if (IsToReboot(visit, policy)) return {absl::StrCat("yes", why.empty() ? "" : ": ", why)};
  return {policy == v1::REBOOT_POLICY_NEVER || visit.task().nothing_to_do() ? "no" : "if needed"};
}

std::string UnseenText(const v1::PlanRolloutResponse& plan) {
  std::string text =
      plan.unseen_balancer().empty() ? NoDrainWarning(plan.spec()) : Harmless(plan.unseen_balancer()) + "\n";
  for (const std::string& line : plan.drain_warnings()) absl::StrAppend(&text, "warning: ", Harmless(line), "\n");
  return text;
}

std::string EstimateLine(const v1::PlanRolloutResponse& plan) {
  return plan.has_estimate() ? absl::StrCat(EstimateText(plan.estimate()), "\n") : "";
}

std::string RenderTaskPlan(const v1::PlanRolloutResponse& plan, bool colour) {
  const v1::TaskSpec& task = plan.spec().rollout().task();
  Table table({{""}, {"NODE"}, {"ROLE"}, {"REBOOT"}, {"TASK"}});
  std::string lines;
  for (const v1::PlannedVisit& visit : plan.visits()) {
    table.AddRow({{absl::StrCat(visit.turn(), ".")},
                  {visit.node()},
                  {RoleOf(visit)},
                  RebootCell(visit, task.reboot()),
                  PlanCell(visit, task.reboot())});
    for (const std::string& warning : visit.task().warnings()) {
      absl::StrAppend(&lines, "\n", Harmless(visit.node()), ": ", Harmless(warning), "\n");
    }
    if (visit.task().lines().empty() || visit.task().nothing_to_do()) continue;
    absl::StrAppend(&lines, "\n", Harmless(task.name()), " on ", Harmless(visit.node()), ":\n");
    for (const std::string& line : visit.task().lines()) absl::StrAppend(&lines, kIndent, Harmless(line), "\n");
  }
  std::string out =
      absl::StrCat("task ", Harmless(task.name()), " on the nodes of ", Harmless(plan.spec().cluster()), ", ",
                   AtOnceWords(plan), "\n", table.Render(colour, kIndent), EstimateLine(plan), UnseenText(plan));
  return absl::StrCat(
      out, "load balancers are not included; /usr/share/doc/jettyfleet*/patch.md says how to update them\n", lines);
}

// What a configuration would change, once for all nodes where it is the same.
std::string ChangesText(const v1::PlanRolloutResponse& plan) {
  std::map<std::string, std::vector<std::string>> nodes;  // by the text
  for (const v1::PlannedVisit& visit : plan.visits()) {
    std::string text = visit.changes_error().empty()
                           ? ""
                           : absl::StrCat(kIndent, Harmless(ErrorText(visit, visit.changes_error())), "\n");
    for (const std::string& line : visit.changes()) absl::StrAppend(&text, kIndent, Harmless(line), "\n");
    if (!text.empty()) nodes[text].push_back(visit.node());
  }
  std::string out;
  for (const auto& [text, names] : nodes) {
    absl::StrAppend(&out, "\nchanges on ", Harmless(absl::StrJoin(names, ", ")), ":\n", text);
  }
  return out;
}

// What is known of nodes that are not well, and what that means for them.
std::string SickText(const v1::PlanRolloutResponse& plan) {
  std::string out;
  int sick = 0;
  for (const v1::PlannedVisit& visit : plan.visits()) {
    const bool is_sick = visit.health() == v1::NODE_HEALTH_SICK;
    if (!is_sick && visit.health() != v1::NODE_HEALTH_UNCLEAR) continue;
    sick += is_sick ? 1 : 0;
    absl::StrAppend(&out,
                    Harmless(absl::StrCat(visit.node(), is_sick ? " is not serving: " : " might not be serving: ",
                                          visit.health_detail())),
                    "\n");
  }
  if (sick > 0) absl::StrAppend(&out, "Nodes that are not serving go first, without a drain.");
  if (sick > 1)
    absl::StrAppend(
        &out, " If the first of these nodes recovers, the rest are updated together; otherwise the rollout stops.");
  return sick > 0 ? absl::StrCat(out, "\n") : out;
}

std::string HasWords(const v1::RolloutSpec& rollout, const v1::PlannedVisit& visit) {
  if (visit.replaced()) return "replaced manually";
  // The version probe tells of the application alone.
  if (!IsConfigurationPart(rollout)) return VersionWords(visit.version());
  if (!visit.changes_error().empty()) return VersionWords("");
  return visit.changes().empty() ? rollout.version() : "another";
}

}  // namespace

bool IsRefused(const v1::PlanRolloutResponse& plan) {
  return std::any_of(plan.visits().begin(), plan.visits().end(),
                     [](const v1::PlannedVisit& visit) { return IsRefusal(visit); });
}

std::string RenderRolloutPlan(const v1::PlanRolloutResponse& plan, bool colour) {
  const v1::RolloutSpec& rollout = plan.spec().rollout();
  if (rollout.has_task()) return RenderTaskPlan(plan, colour);
  Table table({{""}, {"NODE"}, {"ROLE"}, {"HAS"}, {"WILL HAVE"}});
  for (const v1::PlannedVisit& visit : plan.visits()) {
    table.AddRow({{absl::StrCat(visit.turn(), ".")},
                  {visit.node()},
                  {RoleOf(visit)},
                  {HasWords(rollout, visit)},
                  {rollout.restart_only() ? VersionWords(visit.version()) : rollout.version()}});
  }
  std::string out = absl::StrCat(
      Harmless(absl::StrCat(RolloutWords(rollout), " on ", plan.spec().resource(), " of ", plan.spec().cluster())),
      ", ", AtOnceWords(plan), "\n", table.Render(colour, "  "), EstimateLine(plan), SickText(plan), UnseenText(plan));
  if (!plan.held_back().empty()) {
    absl::StrAppend(&out,
                    Harmless(absl::StrCat("nodes that cannot run an instance until they are updated: ",
                                          absl::StrJoin(plan.held_back(), ", "))),
                    "\n");
  }
  if (rollout.restart_only()) return out;
  if (!rollout.up_to_date_nodes().empty()) {
    absl::StrAppend(&out,
                    Harmless(absl::StrCat("left alone, because they serve this release already: ",
                                          absl::StrJoin(rollout.up_to_date_nodes(), ", "))),
                    "\n");
  }
  const auto has_it = std::count_if(
      plan.visits().begin(), plan.visits().end(),
      [&rollout](const v1::PlannedVisit& visit) { return HasWords(rollout, visit) == rollout.version(); });
  if (has_it > 0 && has_it < plan.visits_size()) {
    absl::StrAppend(&out, "nodes that already have this release are also restarted if they are listed above\n");
  }
  if (rollout.cannot_go_back()) {
    absl::StrAppend(&out,
                    "once this version has served traffic, earlier versions no longer work; on failure, the rollout ",
                    rollout.on_failure() == v1::ON_FAILURE_ROLLBACK ? "rolls back anyway, as requested\n"
                    : rollout.on_failure() == v1::ON_FAILURE_PAUSE  ? "pauses\n"
                                                                    : "stops\n");
  }
  const auto add = [&out](const auto& part) {
    absl::StrAppend(
        &out, Harmless(absl::StrCat(part.target(), " becomes ", Digest(part.sha256()), ", ", BytesText(part.size()))),
        "\n");
  };
  add(rollout);
  for (const v1::RolloutPart& part : rollout.also()) add(part);
  return absl::StrCat(out, ChangesText(plan));
}

std::string RenderRolloutHistory(const v1::ListOperationsResponse& operations, bool colour) {
  std::vector<const v1::OperationReport*> rollouts;
  for (const v1::OperationReport& operation : operations.operations()) {
    if (operation.spec().has_rollout()) rollouts.push_back(&operation);
  }
  std::stable_sort(rollouts.begin(), rollouts.end(), [](const v1::OperationReport* a, const v1::OperationReport* b) {
    return FromProto(a->began_at()) > FromProto(b->began_at());
  });
  Table table({{"ID"}, {"BEGAN"}, {"WHO"}, {"WHAT"}, {"STATE"}, {"NODE"}, {"FROM"}, {"TO"}, {"WHY"}});
  const Names names = NamesIn(rollouts);
  const bool has_several_clusters = std::any_of(rollouts.begin(), rollouts.end(), [&rollouts](const auto* one) {
    return one->spec().cluster() != rollouts.front()->spec().cluster();
  });
  for (const v1::OperationReport* const rollout : rollouts) AddNodes(*rollout, names, has_several_clusters, &table);
  return table.empty() ? "no rollout yet; preview one with: jettyfleet deploy FILE --dry-run\n" : table.Render(colour);
}

}  // namespace jettyfleet
