#include <set>
#include <string>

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

void CheckScenarios(const Spot& at, const v1::ScheduleDescription& schedule) {
  if (schedule.has_task()) {
    if (!schedule.scenarios().empty()) at.Fail("cannot be combined with a task; use a separate schedule for each");
    return;
  }
  if (schedule.scenarios().empty()) at.Fail("is empty; name at least one scenario");
  std::set<int> seen;
  for (int i = 0; i < schedule.scenarios_size(); ++i) {
    const ScenarioDefinition* const scenario = FindScenario(schedule.scenarios(i));
    if (scenario == nullptr) return at[i].Fail("is not a drill scenario that this version supports");
    if (!seen.insert(schedule.scenarios(i)).second) return at[i].Fail(scenario->name, " is given twice");
    if (scenario->may_fence && !schedule.has_fencing()) {
      at[i].Fail(scenario->name, " can cause a node to be fenced; to allow that, add fencing: {by: WHO, reason: WHY}");
    }
  }
}

void CheckConsent(const Spot& at, const v1::FencingConsent& consent) {
  CheckText(at["by"], consent.by());
  CheckText(at["reason"], consent.reason());
}

void CheckSchedule(const Spot& at, const v1::ClusterDescription& description, const v1::ScheduleDescription& schedule) {
  CheckName(at["name"], schedule.name());
  if (schedule.opens().empty() || schedule.opens().size() > kLongestCalendarEvent) {
    at["opens"].Fail("must be a systemd calendar event, such as Sun *-*-1..7 03:00 Europe/Berlin");
  }
  const absl::Duration lasts = FromProto(schedule.lasts());
  CheckDuration(at["lasts"], schedule.lasts(), kShortestWindow, kLongestWindow, absl::Minutes(1));
  CheckScenarios(at["scenarios"], schedule);
  if (schedule.nodes() < v1::ScheduleDescription::NODES_UNSPECIFIED ||
      schedule.nodes() > v1::ScheduleDescription::NODES_LONGEST_AGO) {
    at["nodes"].Fail("must be all, random or longest-ago");
  }
  if (schedule.resource().empty()) {
    const bool is_needed = description.resources_size() > 1 && !schedule.has_task();
    if (is_needed) at["resource"].Fail("is missing; name one of the resources");
  } else if (ResourceNamed(description, schedule.resource()) == nullptr) {
    at["resource"].Fail("must be the name of one of the resources");
  }
  if (schedule.has_task() && !IsTaskName(schedule.task().name())) at["task"].Fail("must be ", kTaskNameForm);
  if (schedule.has_task() && FromProto(schedule.task().time_limit()) + kTaskMargin > lasts) {
    at["task_limit"].Fail("is too long for the window: 'lasts' must be at least ", absl::FormatDuration(kTaskMargin),
                          " longer than task_limit");
  }
  if (schedule.has_fencing()) CheckConsent(at["fencing"], schedule.fencing());
  CheckDuration(at["quiet"], schedule.quiet(), absl::ZeroDuration(), kLongestQuiet, absl::Seconds(1));
  CheckDuration(at["spread"], schedule.spread(), absl::ZeroDuration(), lasts / 2, absl::Seconds(1));
}

}  // namespace

void CheckSchedules(const Spot& at, const v1::ClusterDescription& description) {
  if (description.has_without_fencing()) CheckConsent(at["without_fencing"], description.without_fencing());
  if (!CheckCount(at["schedules"], description.schedules_size(), kMostSchedules, "schedules")) return;
  std::set<std::string> names;
  for (int i = 0; i < description.schedules_size(); ++i) {
    const v1::ScheduleDescription& schedule = description.schedules(i);
    CheckSchedule(at["schedules"][i], description, schedule);
    if (!names.insert(schedule.name()).second) at["schedules"][i]["name"].Fail(schedule.name(), " is given twice");
  }
  if (!CheckCount(at["blackouts"], description.blackouts_size(), kMostBlackouts, "blackouts")) return;
  for (int i = 0; i < description.blackouts_size(); ++i) {
    const v1::Blackout& blackout = description.blackouts(i);
    const Spot item = at["blackouts"][i];
    CheckDate(item["from"], blackout.from());
    CheckDate(item["until"], blackout.until());
    // Dates of this form are in the order of their letters.
    if (blackout.until() < blackout.from()) item["until"].Fail("must not be earlier than 'from'");
    CheckText(item["reason"], blackout.reason());
  }
  if (!description.has_drilled_every()) return;
  CheckDuration(at["drilled_every"], description.drilled_every(), absl::Hours(24), kLongestInterval, absl::Hours(24));
}

}  // namespace jettyfleet
