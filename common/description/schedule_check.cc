#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/description/checks.h"
#include "common/drill/scenarios.h"
#include "common/maintenance/task_name.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr int kMostSchedules = 32;
constexpr int kMostBlackouts = 256;
constexpr std::size_t kLongestCalendarEvent = 256;
// A node has to go and come back within a window.
constexpr absl::Duration kShortestWindow = absl::Minutes(10);
// Beside its task a node leaves, boots and returns.
constexpr absl::Duration kTaskMargin = absl::Minutes(40);
constexpr absl::Duration kLongestWindow = absl::Hours(7 * 24);
constexpr absl::Duration kLongestQuiet = absl::Hours(7 * 24);
constexpr absl::Duration kLongestInterval = absl::Hours(3660 * 24);

MaybeProblem CheckScenarios(const std::string& path, const v1::ScheduleDescription& schedule) {
  if (schedule.has_task()) {
    return schedule.scenarios().empty() ? std::nullopt
                                        : ProblemAt(path, "cannot be given beside a task; make a schedule for each");
  }
  if (schedule.scenarios().empty()) return ProblemAt(path, "is empty; name at least one scenario");
  std::set<int> seen;
  for (int i = 0; i < schedule.scenarios_size(); ++i) {
    const ScenarioDefinition* const scenario = FindScenario(schedule.scenarios(i));
    if (scenario == nullptr) return ProblemAt(Item(path, i), "is no scenario of drills that this version knows");
    if (!seen.insert(schedule.scenarios(i)).second) {
      return ProblemAt(Item(path, i), absl::StrCat(scenario->name, " is given twice"));
    }
    if (scenario->may_fence && !schedule.has_fencing()) {
      return ProblemAt(Item(path, i), absl::StrCat(scenario->name,
                                                   " can get a node fenced: somebody has to consent, as fencing: {by: "
                                                   "WHO, reason: WHY}"));
    }
  }
  return std::nullopt;
}

MaybeProblem CheckConsent(const std::string& path, const v1::FencingConsent& consent) {
  if (MaybeProblem bad = CheckText(Within(path, "by"), consent.by())) return bad;
  return CheckText(Within(path, "reason"), consent.reason());
}

MaybeProblem CheckSchedule(const std::string& path, const v1::ClusterDescription& description,
                           const v1::ScheduleDescription& schedule) {
  if (MaybeProblem bad = CheckName(Within(path, "name"), schedule.name())) return bad;
  if (schedule.opens().empty() || schedule.opens().size() > kLongestCalendarEvent) {
    return ProblemAt(Within(path, "opens"),
                     "must be a calendar event of systemd, such as Sun *-*-1..7 03:00 Europe/Berlin");
  }
  const absl::Duration lasts = FromProto(schedule.lasts());
  if (MaybeProblem bad =
          CheckDuration(Within(path, "lasts"), schedule.lasts(), kShortestWindow, kLongestWindow, absl::Minutes(1))) {
    return bad;
  }
  if (MaybeProblem bad = CheckScenarios(Within(path, "scenarios"), schedule)) return bad;
  if (schedule.nodes() < v1::ScheduleDescription::NODES_UNSPECIFIED ||
      schedule.nodes() > v1::ScheduleDescription::NODES_LONGEST_AGO) {
    return ProblemAt(Within(path, "nodes"), "must be all, random or longest-ago");
  }
  const auto& resources = description.resources();
  const bool known = std::any_of(resources.begin(), resources.end(), [&schedule](const v1::ResourceDescription& one) {
    return one.name() == schedule.resource();
  });
  const bool needs_resource = resources.size() > 1 && !schedule.has_task();
  if (!known && (!schedule.resource().empty() || needs_resource)) {
    return ProblemAt(Within(path, "resource"), schedule.resource().empty()
                                                   ? "is missing: name one of the resources"
                                                   : "must be the name of one of the resources");
  }
  if (schedule.has_task() && !IsTaskName(schedule.task().name())) {
    return ProblemAt(Within(path, "task"), absl::StrCat("must be ", kTaskNameForm));
  }
  if (schedule.has_task() && FromProto(schedule.task().time_limit()) + kTaskMargin > lasts) {
    return ProblemAt(Within(path, "task_limit"), absl::StrCat("is too long for the window: one node may need ",
                                                              absl::FormatDuration(kTaskMargin), " more than that"));
  }
  if (schedule.has_fencing()) {
    if (MaybeProblem bad = CheckConsent(Within(path, "fencing"), schedule.fencing())) return bad;
  }
  if (MaybeProblem bad = CheckDuration(Within(path, "quiet"), schedule.quiet(), absl::ZeroDuration(), kLongestQuiet,
                                       absl::Seconds(1))) {
    return bad;
  }
  return CheckDuration(Within(path, "spread"), schedule.spread(), absl::ZeroDuration(), lasts / 2, absl::Seconds(1));
}

}  // namespace

MaybeProblem CheckSchedules(const v1::ClusterDescription& description) {
  if (description.has_without_fencing()) {
    if (MaybeProblem bad = CheckConsent("without_fencing", description.without_fencing())) return bad;
  }
  if (MaybeProblem bad = CheckCount("schedules", description.schedules_size(), kMostSchedules, "schedules")) return bad;
  std::set<std::string> names;
  for (int i = 0; i < description.schedules_size(); ++i) {
    const std::string path = Item("schedules", i);
    if (MaybeProblem bad = CheckSchedule(path, description, description.schedules(i))) return bad;
    if (!names.insert(description.schedules(i).name()).second) {
      return ProblemAt(Within(path, "name"), absl::StrCat(description.schedules(i).name(), " is given twice"));
    }
  }
  if (MaybeProblem bad = CheckCount("blackouts", description.blackouts_size(), kMostBlackouts, "blackouts")) return bad;
  for (int i = 0; i < description.blackouts_size(); ++i) {
    const v1::Blackout& blackout = description.blackouts(i);
    const std::string path = Item("blackouts", i);
    if (MaybeProblem bad = CheckDate(Within(path, "from"), blackout.from())) return bad;
    if (MaybeProblem bad = CheckDate(Within(path, "until"), blackout.until())) return bad;
    // Dates of this form are in the order of their letters.
    if (blackout.until() < blackout.from()) return ProblemAt(Within(path, "until"), "is before the first day");
    if (MaybeProblem bad = CheckText(Within(path, "reason"), blackout.reason())) return bad;
  }
  if (!description.has_drilled_every()) return std::nullopt;
  return CheckDuration("drilled_every", description.drilled_every(), absl::Hours(24), kLongestInterval,
                       absl::Hours(24));
}

}  // namespace jettyfleet
