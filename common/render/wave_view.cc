#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostNamed = 8;

std::string WhatText(const v1::FleetSpec& spec) {
  if (!spec.rolls_back().empty()) return absl::StrCat("rollback of ", spec.rolls_back());
  const v1::DrillSpec& operation = spec.operation();
  return operation.has_rollout() ? RolloutWords(operation.rollout()) : std::string(ScenarioName(operation.scenario()));
}

Cell PartCell(const v1::FleetPart& part) {
  if (part.nothing_to_do()) return {"nothing to do", Tone::kFaint};
  return part.state() == v1::OPERATION_STATE_UNSPECIFIED ? Cell{"waiting", Tone::kFaint} : StateCell(part.state());
}

struct WaveCount {
  uint32_t clusters = 0;
  std::map<std::string, uint32_t> by_state;
};

std::map<uint32_t, WaveCount> CountWaves(const v1::FleetOperation& operation) {
  std::map<uint32_t, WaveCount> waves;
  for (const v1::FleetPart& part : operation.parts()) {
    WaveCount& wave = waves[part.wave()];
    ++wave.clusters;
    const bool passed = part.state() == v1::OPERATION_STATE_PASSED;
    const bool waits = part.state() == v1::OPERATION_STATE_UNSPECIFIED;
    ++wave.by_state[passed ? "PASSED" : waits ? PartCell(part).text : HasEnded(part.state()) ? "FAILED" : "running"];
  }
  return waves;
}

std::string WaveTable(const v1::FleetOperation& operation, bool colour) {
  Table table({{"WAVE"}, {"CLUSTERS"}, {"PASSED"}, {"FAILED"}, {"RUNNING"}, {"WAITING"}});
  for (auto& [number, wave] : CountWaves(operation)) {
    table.AddRow({{absl::StrCat(number, " of ", operation.waves())},
                  {absl::StrCat(wave.clusters)},
                  {absl::StrCat(wave.by_state["PASSED"])},
                  BadCount(wave.by_state["FAILED"]),
                  {absl::StrCat(wave.by_state["running"])},
                  {absl::StrCat(wave.by_state["waiting"])}});
  }
  return table.Render(colour, kIndent);
}

}  // namespace

std::string RenderFleetPlan(const v1::PlanFleetResponse& plan, bool colour) {
  const v1::FleetOperation& operation = plan.operation();
  std::map<uint32_t, std::vector<std::string>> waves;
  for (const v1::FleetPart& part : operation.parts()) waves[part.wave()].push_back(part.cluster());
  Table table({{"WAVE"}, {"CLUSTERS"}, {""}});
  for (auto& [number, clusters] : waves) {
    const std::size_t all = clusters.size();
    clusters.resize(std::min(all, kMostNamed));
    table.AddRow({{absl::StrCat(number)},
                  {absl::StrCat(all)},
                  {absl::StrCat(absl::StrJoin(clusters, ", "), all > kMostNamed ? ", ..." : "")}});
  }
  const v1::FleetSpec& spec = operation.spec();
  const uint32_t may_fail = spec.max_failed();
  const uint32_t at_once = spec.at_once();
  std::string out = absl::StrCat(Harmless(WhatText(spec)), " across ", Count(operation.parts_size(), "cluster"), ", ",
                                 std::min(may_fail, at_once), " at a time",
                                 may_fail < at_once ? absl::StrCat(", limited by --max-failed (", may_fail, ")") : "",
                                 "\n", table.Render(colour, kIndent));
  if (!plan.left_out().empty()) {
    absl::StrAppend(&out, "not in any wave: ", Harmless(absl::StrJoin(plan.left_out(), ", ")), "\n");
  }
  return out;
}

std::string RenderFleet(const v1::FleetOperation& operation, bool colour) {
  const bool watched = !operation.has_ended_at() && operation.has_wave_passed_at();
  std::string out =
      absl::StrCat(Harmless(operation.id()), ": ", Harmless(WhatText(operation.spec())), " across ",
                   Count(operation.parts_size(), "cluster"), ": ", Paint(StateCell(operation.state()), colour),
                   operation.reason().empty() ? "" : ": ", Harmless(operation.reason()), "\n");
  if (!operation.paused_by().empty()) {
    absl::StrAppend(&out, kIndent, "paused by ", Harmless(operation.paused_by()),
                    "; continue with: ", Harmless(ResumeByIdCommand(operation.id())), "\n");
  }
  if (watched) {
    absl::StrAppend(&out, kIndent, "wave ", operation.wave(), " watched since ",
                    TimeOfDayText(operation.wave_passed_at()), "\n");
  }
  absl::StrAppend(&out, "\n", WaveTable(operation, colour));
  Table table({{"CLUSTER"}, {"WAVE"}, {"STATE"}, {"OPERATION"}, {""}});
  for (const v1::FleetPart& part : operation.parts()) {
    const bool nothing_to_say =
        part.state() == v1::OPERATION_STATE_PASSED || part.state() == v1::OPERATION_STATE_UNSPECIFIED;
    if (nothing_to_say && part.detail().empty()) continue;
    table.AddRow(
        {{part.cluster()}, {absl::StrCat(part.wave())}, PartCell(part), {part.operation_id()}, {part.detail()}});
  }
  if (!table.empty()) absl::StrAppend(&out, "\n", table.Render(colour, kIndent));
  return out;
}

std::string RenderFleetList(const v1::ListFleetResponse& list, bool colour) {
  Table table({{"FLEET OPERATION"}, {"WHAT"}, {"STATE"}, {"WAVE"}, {"BEGAN"}, {"WHO"}, {"WHY"}});
  for (const v1::FleetOperation& operation : list.operations()) {
    const v1::DrillSpec& spec = operation.spec().operation();
    table.AddRow({{operation.id()},
                  {WhatText(operation.spec())},
                  StateCell(operation.state()),
                  {absl::StrCat(operation.wave(), " of ", operation.waves())},
                  {DateTimeText(operation.began_at())},
                  {spec.who()},
                  {spec.why()}});
  }
  return table.empty() ? "" : table.Render(colour);
}

std::string RenderFleetProgress(const v1::FleetOperation& before, const v1::FleetOperation& operation, absl::Time at) {
  std::string out;
  const auto say = [&out, time = TimeOfDayText(ToProto(at))](auto... words) {
    absl::StrAppend(&out, time, " ", Harmless(absl::StrCat(words...)), "\n");
  };
  if (before.wave() != operation.wave()) say("wave ", operation.wave(), " of ", operation.waves(), " begins");
  if (before.paused_by() != operation.paused_by() && !operation.paused_by().empty()) {
    say("paused by ", operation.paused_by());
  }
  for (int i = 0; i < operation.parts_size(); ++i) {
    const v1::FleetPart& part = operation.parts(i);
    const v1::FleetPart& earlier = i < before.parts_size() ? before.parts(i) : v1::FleetPart::default_instance();
    if (part.state() == earlier.state() && part.detail() == earlier.detail()) continue;
    say(part.cluster(), ": ", PartCell(part).text, part.operation_id().empty() ? "" : " ", part.operation_id(),
        part.detail().empty() ? "" : ": ", part.detail());
  }
  if (!before.has_wave_passed_at() && operation.has_wave_passed_at() && operation.spec().bake().seconds() > 0) {
    say("wave ", operation.wave(), " passed; watching it for ", SpanText(true, operation.spec().bake()));
  }
  return out;
}

}  // namespace jettyfleet
