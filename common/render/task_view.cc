#include <map>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/hints.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

using Fact = v1::MaintenanceFact;

bool IsUnderWay(const Fact& task) {
  return task.phase() != Fact::PHASE_UNSPECIFIED && task.phase() != Fact::PHASE_OVER;
}

bool IsDone(const Fact& task) { return task.phase() == Fact::PHASE_OVER && task.result() != Fact::RESULT_FAILED; }

bool WaitsForReboot(const Fact& task) {
  return task.phase() == Fact::PHASE_OVER && task.reboot_due() == v1::ANSWER_YES && !task.rebooted();
}

Cell TaskCell(const v1::OperationReport& report, const v1::NodeReport& node) {
  const Fact& task = node.maintenance();
  if (task.phase() == Fact::PHASE_UNSPECIFIED) {
    if (node.step() != v1::NODE_STEP_WAITING) return {std::string(StateActivity(node.step())), Tone::kUnknown};
    return {HasEnded(report.state()) ? "not started" : "waiting", Tone::kFaint};
  }
  // Who has it, until when and why, stands above and in `status`.
  if (task.phase() == Fact::PHASE_TASK && !task.out_by().empty()) return {"taken out manually", Tone::kUnknown};
  if (task.phase() != Fact::PHASE_OVER) return {TaskPhaseText(task), Tone::kUnknown};
  return {TaskResultText(task), task.result() == Fact::RESULT_FAILED ? Tone::kBad : Tone::kGood};
}

Cell RebootedCell(const Fact& task) {
  const std::string why = task.reboot_reason().empty() ? "" : absl::StrCat(": ", task.reboot_reason());
  if (task.rebooted()) return {absl::StrCat("yes", why)};
  if (WaitsForReboot(task)) return {absl::StrCat("still due", why), Tone::kUnknown};
  return {task.phase() == Fact::PHASE_OVER ? "not needed" : "-", Tone::kFaint};
}

std::string PackagesText(const Fact& task) {
  const uint64_t changed = task.packages_size() + task.more_packages();
  return changed == 0 ? "-" : absl::StrCat(changed, " changed");
}

std::string StartCommand(const v1::OperationReport& report, const std::string& task,
                         const std::vector<std::string>& nodes) {
  // A reboot that is still due after another task is made if it is needed.
  const v1::TaskSpec& own = report.spec().rollout().task();
  const bool is_later_reboot = task == "reboot" && own.reboot() != v1::REBOOT_POLICY_ALWAYS;
  const v1::RebootPolicy reboot = is_later_reboot || task != own.name() ? v1::REBOOT_POLICY_IF_NEEDED : own.reboot();
  return absl::StrCat("'", PatchCommand(report.spec().cluster(), task, reboot, nodes), "'");
}

// Of the same package on different nodes.
void AddDifferences(const v1::OperationReport& report, std::vector<std::string>* notes) {
  std::map<std::string, std::map<std::string, std::vector<std::string>>> nodes;  // by package and version
  for (const v1::NodeReport& node : report.nodes()) {
    for (const v1::PackageChange& package : node.maintenance().packages()) {
      nodes[package.name()][package.after()].push_back(node.node());
    }
  }
  for (const auto& [package, versions] : nodes) {
    if (versions.size() < 2) continue;
    std::vector<std::string> each;
    for (const auto& [version, names] : versions) {
      each.push_back(absl::StrCat(version.empty() ? "removed" : version, " on ", absl::StrJoin(names, ", ")));
    }
    notes->push_back(absl::StrCat("the nodes have different versions of ", package, ": ", absl::StrJoin(each, ", "),
                                  "; their package source changed meanwhile, so patch again"));
  }
}

}  // namespace

Table TaskTable(const v1::OperationReport& report) {
  Table table({{"NODE"}, {"TASK"}, {"PACKAGES"}, {"REBOOT"}, {"OUT", Align::kRight}, {"SERVES"}});
  if (!report.spec().rollout().has_task()) return table;
  for (const v1::NodeReport& node : report.nodes()) {
    table.AddRow({{node.node()},
                  TaskCell(report, node),
                  {PackagesText(node.maintenance())},
                  RebootedCell(node.maintenance()),
                  {SpanText(node.has_out(), node.out())},
                  node.serves() == v1::ANSWER_UNSPECIFIED ? Cell{"-", Tone::kFaint} : AnswerCell(node.serves())});
  }
  return table;
}

Table PackageTable(const v1::OperationReport& report) {
  std::map<std::tuple<std::string, std::string, std::string>, std::vector<std::string>> nodes;
  for (const v1::NodeReport& node : report.nodes()) {
    for (const v1::PackageChange& package : node.maintenance().packages()) {
      nodes[{package.name(), package.before(), package.after()}].push_back(node.node());
    }
  }
  Table table({{"PACKAGE"}, {"FROM"}, {"TO"}, {"NODES"}});
  for (const auto& [change, names] : nodes) {
    const auto& [package, before, after] = change;
    table.AddRow({{package},
                  {before.empty() ? "not installed" : before},
                  {after.empty() ? "removed" : after},
                  {absl::StrJoin(names, ", ")}});
  }
  return table;
}

std::vector<std::string> TaskNotes(const v1::OperationReport& report) {
  std::vector<std::string> notes;
  if (!report.spec().rollout().has_task()) return notes;
  const std::string& task = report.spec().rollout().task().name();
  std::vector<std::string> left;
  std::vector<std::string> waiting;
  for (const v1::NodeReport& node : report.nodes()) {
    const Fact& fact = node.maintenance();
    for (const std::string& warning : fact.warnings()) notes.push_back(absl::StrCat(node.node(), ": ", warning));
    if (fact.more_packages() > 0) {
      notes.push_back(absl::StrCat(node.node(), ": ", Count(fact.more_packages(), "more package"), " changed"));
    }
    if (!IsDone(fact) && !IsUnderWay(fact)) left.push_back(node.node());
    if (WaitsForReboot(fact)) waiting.push_back(node.node());
    if (!HasEnded(report.state())) continue;
    if (IsUnderWay(fact) && !fact.out_by().empty()) {
      notes.push_back(absl::StrCat("'jettyfleet node back ", node.node(), "' returns it to service"));
    } else if (IsUnderWay(fact)) {
      const bool may_need_repair = fact.phase() == v1::MaintenanceFact::PHASE_UNFIT;
      notes.push_back(absl::StrCat(node.node(), " is still ", TaskPhaseText(fact), fact.problem().empty() ? "" : ": ",
                                   fact.problem(), may_need_repair ? "" : "; it will return to service automatically"));
    } else if (node.serves() == v1::ANSWER_NO) {
      notes.push_back(
          absl::StrCat(node.node(), " is not serving; 'jettyfleet status ", report.spec().cluster(), "' says why"));
    }
  }
  AddDifferences(report, &notes);
  if (!HasEnded(report.state())) return notes;
  if (!waiting.empty()) {
    notes.push_back(absl::StrCat("still to be rebooted: ", absl::StrJoin(waiting, ", "), "; run ",
                                 StartCommand(report, "reboot", waiting)));
  }
  if (!left.empty() && report.spec().rollout().task().has_by_hand()) {
    notes.push_back("the operation did not complete; once the cause is fixed, repeat the 'node out' command");
  } else if (!left.empty()) {
    notes.push_back(absl::StrCat("not done: ", absl::StrJoin(left, ", "), "; once the cause is fixed, run ",
                                 StartCommand(report, task, left)));
  }
  return notes;
}

}  // namespace jettyfleet
