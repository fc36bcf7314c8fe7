#include "scripts/reference/engine_diagram.h"

#include <cstddef>
#include <iterator>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/procedure/transitions.h"

namespace jettyfleet {
namespace {

struct StateSummary {
  std::vector<absl::string_view> steps;
  bool is_optional = false;
  // These are the names of the procedures that go on to each following state. DONE stands for the end of the run.
  std::map<v1::NodeStep, std::vector<absl::string_view>> procedures_by_next_state;
};

std::string StateName(v1::NodeStep state) {
  return std::string(absl::StripPrefix(v1::NodeStep_Name(state), "NODE_STEP_"));
}

// Returns the procedures, followed by one more for each list of repair steps.
std::vector<Procedure> ProceduresAndRepairs() {
  std::vector<Procedure> all = AllProcedures();
  for (const Procedure& procedure : AllProcedures()) {
    if (!procedure.per_broken_node.empty())
      all.push_back({.name = procedure.name, .per_node = procedure.per_broken_node});
  }
  return all;
}

std::map<v1::NodeStep, StateSummary> SummarizeStates() {
  std::map<v1::NodeStep, StateSummary> summaries;
  for (const Procedure& procedure : ProceduresAndRepairs()) {
    const std::vector<v1::NodeStep> states = StatesOf(procedure.per_node);
    for (std::size_t i = 0; i < states.size(); ++i) {
      StateSummary& summary = summaries[states[i]];
      summary.is_optional = summary.is_optional || IsStateSkippable(procedure.per_node, states[i]);
      summary.procedures_by_next_state[i + 1 < states.size() ? states[i + 1] : v1::NODE_STEP_DONE].push_back(
          procedure.name);
      for (const Step* const step : StepsInState(procedure.per_node, states[i])) {
        if (!absl::c_linear_search(summary.steps, step->name)) summary.steps.push_back(step->name);
      }
    }
  }
  return summaries;
}

// Lists the steps to the right of the state's name, on as many lines as they need.
std::string DrawState(v1::NodeStep state, const StateSummary& summary) {
  constexpr std::size_t kMaxWidth = 90;
  std::vector<std::string> lines(1);
  for (const absl::string_view step : summary.steps) {
    if (!lines.back().empty()) lines.back() += ",";
    if (lines.back().size() + step.size() > kMaxWidth) lines.emplace_back();
    absl::StrAppend(&lines.back(), lines.back().empty() ? "" : " ", step);
  }
  const std::string name = summary.is_optional ? absl::StrCat("(", StateName(state), ")") : StateName(state);
  return absl::StrFormat("    %-18s%s\n", name, absl::StrJoin(lines, "\n      │               "));
}

std::string DrawStateMachine() {
  const std::map<v1::NodeStep, StateSummary> summaries = SummarizeStates();
  std::string text = absl::StrFormat("    %-18s%s\n\n", "state", "steps that can run in it");
  for (auto state = summaries.begin(); state != summaries.end(); ++state) {
    const v1::NodeStep below = std::next(state) == summaries.end() ? v1::NODE_STEP_DONE : std::next(state)->first;
    text += DrawState(state->first, state->second);
    for (const auto& [next, procedures] : state->second.procedures_by_next_state) {
      if (next != below)
        absl::StrAppend(&text, "      ├──► ", StateName(next), ": ", absl::StrJoin(procedures, ", "), "\n");
    }
    text += "      ▼\n";
  }
  absl::StrAppend(&text, "    ", StateName(v1::NODE_STEP_DONE), "\n\n");
  for (const SideTransition& side : SideTransitions()) {
    std::string sources = StateName(side.first_source);
    if (side.last_source != side.first_source) absl::StrAppend(&sources, " to ", StateName(side.last_source));
    absl::StrAppendFormat(&text, "    %-15s──► %-15s%s%s\n", sources, StateName(side.target), side.reason,
                          side.after_stop ? " (only after a stop)" : "");
  }
  return text;
}

template <typename AnyStep>
std::string JoinStepNames(const std::vector<const AnyStep*>& steps) {
  return absl::StrJoin(steps, ", ", [](std::string* out, const AnyStep* step) { absl::StrAppend(out, step->name); });
}

std::string TabulateProcedures() {
  std::string text =
      "| kind | first | for each node | after each node | last | last, after a stop |\n|---|---|---|---|---|---|\n";
  for (const Procedure& procedure : AllProcedures()) {
    absl::StrAppend(&text, "| ", procedure.name, " | ", JoinStepNames(procedure.preparation), " | ",
                    JoinStepNames(procedure.per_node), " | ", JoinStepNames(procedure.after_each_node), " | ",
                    JoinStepNames(procedure.completion), " | ", JoinStepNames(procedure.after_stop), " |\n");
    if (procedure.per_broken_node.empty()) continue;
    absl::StrAppend(&text, "| ", procedure.name, ", on a broken node | | ", JoinStepNames(procedure.per_broken_node),
                    " | | | |\n");
  }
  return text;
}

}  // namespace

std::string EngineDiagram() { return absl::StrCat(DrawStateMachine(), "\n", TabulateProcedures()); }

}  // namespace jettyfleet
