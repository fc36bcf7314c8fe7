#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "common/drill/scenarios.h"
#include "common/proto_time.h"
#include "common/render/duration_view.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// What closes it for several nodes is told with the first of them, and what does not fit into a row below the table.
class Gates {
 public:
  Cell CellOf(const v1::PlannedVisit& visit) {
    if (visit.gate().empty()) return {"open", Tone::kGood};
    const std::string& first_there = nodes_.try_emplace(absl::StrJoin(visit.gate(), "\n"), visit.node()).first->second;
    if (first_there != visit.node()) return {absl::StrCat("closed, same reason as ", first_there), Tone::kBad};
    for (int i = 1; i < visit.gate_size(); ++i) {
      const bool is_new = told_.insert(visit.gate(i)).second;
      if (is_new) absl::StrAppend(&more_, "  also      ", Harmless(visit.gate(i)), "\n");
    }
    return {visit.gate(0), Tone::kBad};
  }
  const std::string& more() const { return more_; }

 private:
  std::map<std::string, std::string> nodes_;  // by all that closes their gate
  std::set<std::string> told_;
  std::string more_;
};

Cell Pacemaker(const v1::PlannedVisit& visit) {
  if (!visit.has_predicted()) return {"-"};
  if (!visit.predicted().error().empty()) {
    return {absl::StrCat("not known: ", visit.predicted().error()), Tone::kUnknown};
  }
  return {PredictionWords(visit.predicted())};
}

// What clients of a virtual IP on the node lose.
std::string Clients(const v1::PlannedVisit& visit, const v1::AddressMove& move, bool is_announced) {
  const std::string address =
      move.resource().empty() ? move.address() : absl::StrCat(move.resource(), " (", move.address(), ")");
  const std::string requests = absl::StrCat(move.under_way(), move.under_way() == 1 ? " request" : " requests");
  return absl::StrCat(
      "  clients   ", Harmless(address), " is on ", Harmless(visit.node()), " and ",
      is_announced ? "would be moved first" : "would go down with the node", "; ", requests,
      " in progress would fail, and new requests would wait until another node takes over the address\n");
}

std::string Head(const char* when, const v1::OperationReport& report, bool colour) {
  return absl::StrCat(kIndent, when, "  ", Harmless(report.id()), "  ", DateTimeText(report.began_at()), "  ",
                      Paint(StateCell(report.state()), colour), "  ", WhatText(report.spec()), "\n");
}

// `text` is that of `now`. Half as long again, and by a second, is worth a colour.
Cell SpanCell(bool had, const google::protobuf::Duration& before, bool has, const google::protobuf::Duration& now) {
  Cell cell{SpanText(has, now)};
  if (!had || !has) return cell;
  const absl::Duration more = FromProto(now) - FromProto(before);
  if (absl::AbsDuration(more) < absl::Milliseconds(100)) return cell;
  absl::StrAppend(&cell.text, more > absl::ZeroDuration() ? " +" : " -", SpanText(absl::AbsDuration(more)));
  if (more >= absl::Seconds(1) && more > FromProto(before) / 2) cell.tone = Tone::kBad;
  return cell;
}

Cell CountCell(uint64_t before, uint64_t now) {
  Cell cell = BadCount(now);
  if (now > before) absl::StrAppend(&cell.text, " +", now - before);
  if (now < before) absl::StrAppend(&cell.text, " -", before - now);
  return cell;
}

Cell LatencyCell(uint32_t before, uint32_t now) {
  Cell cell{LatencyText(now)};
  const uint32_t difference = std::max(before, now) - std::min(before, now);
  if (before == 0 || now == 0 || difference < 100) return cell;
  absl::StrAppend(&cell.text, now > before ? " +" : " -", LatencyText(difference));
  return cell;
}

const v1::NodeReport* Find(const v1::OperationReport& report, const std::string& node) {
  const auto found = std::find_if(report.nodes().begin(), report.nodes().end(),
                                  [&node](const v1::NodeReport& visit) { return visit.node() == node; });
  return found == report.nodes().end() ? nullptr : &*found;
}

std::vector<Cell> Row(const v1::NodeReport& a, const v1::NodeReport& b) {
  return {{b.node()},
          SpanCell(a.has_drain(), a.drain(), b.has_drain(), b.drain()),
          SpanCell(a.has_leave(), a.leave(), b.has_leave(), b.leave()),
          SpanCell(a.has_return_unit(), a.return_unit(), b.has_return_unit(), b.return_unit()),
          SpanCell(a.has_return_http(), a.return_http(), b.has_return_http(), b.return_http()),
          SpanCell(a.has_return_lb(), a.return_lb(), b.has_return_lb(), b.return_lb()),
          SpanCell(a.has_return_idle(), a.return_idle(), b.has_return_idle(), b.return_idle()),
          CountCell(a.traffic().failures(), b.traffic().failures()),
          LatencyCell(a.traffic().p99_us(), b.traffic().p99_us())};
}

}  // namespace

std::string RenderDryRun(const v1::DryRunDrillResponse& dry_run, bool colour) {
  const v1::DrillSpec& spec = dry_run.spec();
  std::string out = absl::StrCat(
      Harmless(absl::StrCat("drill ", ScenarioName(spec.scenario()), " of ", spec.resource(), " on ", spec.cluster())),
      ", one node at a time; dry run, nothing was changed\n");
  if (const ScenarioDefinition* const scenario = FindScenario(spec.scenario())) {
    const absl::string_view happens =
        absl::StripPrefix(scenario->happens, spec.without_drain() ? "the node is drained, then " : "");
    absl::StrAppend(&out, NoDrainWarning(spec), "  happens   ", happens, "\n  ended by  ", scenario->ended_by, "\n");
  }
  Table table({{""}, {"NODE"}, {"ROLE"}, {"PACEMAKER WOULD"}, {"GATE NOW"}});
  Gates gates;
  int number = 0;
  for (const v1::PlannedVisit& visit : dry_run.visits()) {
    table.AddRow({{absl::StrCat(++number, ".")},
                  {visit.node()},
                  {visit.is_dc() ? "DC" : ""},
                  Pacemaker(visit),
                  gates.CellOf(visit)});
  }
  absl::StrAppend(&out, table.Render(colour, "  "), gates.more());
  const bool is_announced = spec.scenario() == v1::SCENARIO_EVICT || spec.scenario() == v1::SCENARIO_STANDBY ||
                            spec.scenario() == v1::SCENARIO_SLOW_STOP;
  for (const v1::PlannedVisit& visit : dry_run.visits()) {
    for (const v1::AddressMove& move : visit.addresses()) absl::StrAppend(&out, Clients(visit, move, is_announced));
  }
  if (dry_run.has_estimate()) absl::StrAppend(&out, "  ", EstimateText(dry_run.estimate()), "\n");
  if (!dry_run.unseen_balancer().empty()) absl::StrAppend(&out, "  ", Harmless(dry_run.unseen_balancer()), "\n");
  for (const std::string& line : dry_run.drain_warnings()) absl::StrAppend(&out, "  warning: ", Harmless(line), "\n");
  return out;
}

std::string RenderSeries(const v1::SeriesReport& series, bool colour) {
  Table table({{"SCENARIO"}, {"RESULT"}, {"DRILL"}, {"REASON"}});
  for (const v1::SeriesReport::Drill& drill : series.drills()) {
    const bool was_run = !drill.operation_id().empty() && !drill.skipped();
    const Cell result = was_run ? StateCell(drill.state()) : Cell{"not run", Tone::kUnknown};
    table.AddRow(
        {{drill.scenario()}, result, {drill.operation_id().empty() ? "-" : drill.operation_id()}, {drill.reason()}});
  }
  return absl::StrCat("\n", table.Render(colour));
}

v1::ScenarioList KnownScenarios() {
  v1::ScenarioList list;
  for (const ScenarioDefinition& definition : Scenarios()) {
    v1::ScenarioInfo* const info = list.add_scenarios();
    info->set_name(definition.name);
    info->set_happens(definition.happens);
    info->set_never(definition.never);
    info->set_ended_by(definition.ended_by);
    info->set_expected(definition.expected);
    info->set_needs_allow_fencing(definition.may_fence);
  }
  return list;
}

std::string RenderScenarios(const v1::ScenarioList& scenarios) {
  std::string out;
  for (const v1::ScenarioInfo& info : scenarios.scenarios()) {
    absl::StrAppend(&out, info.name(), info.needs_allow_fencing() ? "  (--allow-fencing)" : "", "\n  happens   ",
                    info.happens(), "\n  will not  ", info.never(), "\n  ended by  ", info.ended_by(), "\n  expected  ",
                    info.expected(), "\n");
  }
  return out;
}

std::string RenderComparison(const v1::OperationReport& before, const v1::OperationReport& now, bool colour) {
  Table table({{"NODE"},
               {"DRAIN", Align::kRight},
               {"LEAVE", Align::kRight},
               {"BACK: UNIT", Align::kRight},
               {"HTTP", Align::kRight},
               {"LB", Align::kRight},
               {"IDLE", Align::kRight},
               {"FAILED", Align::kRight},
               {"P99", Align::kRight}});
  std::string alone;
  for (const v1::NodeReport& node : now.nodes()) {
    const v1::NodeReport* const earlier = Find(before, node.node());
    if (earlier != nullptr) {
      table.AddRow(Row(*earlier, node));
    } else {
      absl::StrAppend(&alone, kIndent, Harmless(node.node()), " was not part of the earlier run\n");
    }
  }
  for (const v1::NodeReport& node : before.nodes()) {
    if (Find(now, node.node()) == nullptr)
      absl::StrAppend(&alone, kIndent, Harmless(node.node()), " was not part of this run\n");
  }
  return absl::StrCat(Head("before", before, colour), Head("now   ", now, colour), "\n",
                      table.empty() ? "" : table.Render(colour, kIndent), alone);
}

}  // namespace jettyfleet
