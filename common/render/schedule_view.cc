#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/drill/scenarios.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "common/render/html.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

std::string ScenariosOf(const v1::ScheduleStatus& schedule) {
  if (!schedule.task().empty()) return absl::StrCat("task ", schedule.task());
  std::vector<std::string> names;
  for (const int scenario : schedule.scenarios()) {
    const ScenarioDefinition* const known = FindScenario(static_cast<v1::Scenario>(scenario));
    names.push_back(known == nullptr ? "of a newer version" : known->name);
  }
  return absl::StrJoin(names, ", ");
}

std::string RenderSchedule(const v1::ScheduleStatus& schedule, bool colour) {
  std::string out = absl::StrCat(Harmless(schedule.cluster()), "/", Harmless(schedule.schedule()), "  ",
                                 ScenariosOf(schedule), "  opens ", Harmless(schedule.opens()), "\n");
  for (const Cell& note : ScheduleNotes(schedule)) {
    absl::StrAppend(&out, kIndent, Paint(Harmless(note.text), note.tone, colour), "\n");
  }
  Table table({{"NEXT"}, {"UTC"}, {""}});
  for (const v1::ScheduleStatus::Next& next : schedule.next()) {
    const bool missed = !next.missed().empty();
    table.AddRow({{next.local()},
                  {DateTimeText(next.at())},
                  missed ? Cell{absl::StrCat("will not start: ", next.missed()), Tone::kUnknown} : Cell{""}});
  }
  absl::StrAppend(&out, table.empty() ? absl::StrCat(kIndent, "the next window is not known yet\n")
                                      : table.Render(colour, kIndent));
  return out;
}

Cell ResultCell(const v1::ScheduleOpening& opening) {
  switch (opening.result()) {
    case v1::ScheduleOpening::RESULT_PASSED:
      return {"passed", Tone::kGood};
    case v1::ScheduleOpening::RESULT_FAILED:
      return {"FAILED", Tone::kBad};
    case v1::ScheduleOpening::RESULT_MISSED:
      return {"missed", Tone::kUnknown};
    case v1::ScheduleOpening::RESULT_CUT_SHORT:
      return {"cut short", Tone::kUnknown};
    default:
      return {"open", Tone::kPlain};
  }
}

std::string StandbyText(const v1::StandbyHost& standby, const std::string& coordinator_version) {
  std::string host = standby.report().host();
  const std::string& version = standby.report().version();
  if (!version.empty() && version != coordinator_version) absl::StrAppend(&host, " (version ", version, ")");
  if (standby.ready() == v1::ANSWER_YES) return absl::StrCat(host, " can take over");
  return absl::StrCat(standby.ready() == v1::ANSWER_NO ? absl::StrCat(host, " is not ready to take over")
                                                       : absl::StrCat(host, " might be able to take over"),
                      ": ", standby.why_not());
}

}  // namespace

std::string PauseText(const v1::SchedulePause& pause, const std::string& cluster) {
  return absl::StrCat("paused by ", pause.by(), ": ", pause.why(),
                      pause.has_until() ? absl::StrCat(", until ", DateTimeText(pause.until())) : "",
                      "; resume with jettyfleet schedule resume", cluster.empty() ? "" : " ", cluster);
}

std::vector<Cell> ScheduleNotes(const v1::ScheduleStatus& schedule) {
  std::vector<Cell> notes;
  if (schedule.has_pause()) notes.push_back({PauseText(schedule.pause(), schedule.cluster()), Tone::kUnknown});
  if (const std::string& failed = schedule.rests_after(); !failed.empty()) {
    notes.push_back(
        {absl::StrCat("suspended: ", OperationKindOf(failed), " ", failed, " failed. See jettyfleet report ", failed,
                      ", then jettyfleet schedule resume ", schedule.cluster()),
         Tone::kBad, OperationCell(failed).link});
  }
  if (const std::string& id = schedule.operation_id(); !id.empty()) {
    notes.push_back(
        {absl::StrCat(OperationKindOf(id), " running: jettyfleet watch ", id), Tone::kGood, OperationCell(id).link});
  }
  if (!schedule.waits_for().empty()) {
    notes.push_back({absl::StrCat("open, waiting: ", schedule.waits_for()), Tone::kUnknown});
  }
  return notes;
}

std::string RenderSchedules(const v1::ListSchedulesResponse& schedules, bool colour) {
  std::string out;
  if (schedules.has_pause()) {
    out = absl::StrCat(
        Paint(absl::StrCat("All schedules are ", Harmless(PauseText(schedules.pause()))), Tone::kUnknown, colour),
        "\n");
  }
  for (const v1::ScheduleStatus& schedule : schedules.schedules()) {
    absl::StrAppend(&out, out.empty() ? "" : "\n", RenderSchedule(schedule, colour));
  }
  return schedules.schedules().empty() ? absl::StrCat(out, "no cluster's description has schedules\n") : out;
}

std::string RenderOpenings(const v1::ListOpeningsResponse& openings, bool colour) {
  Table table({{"OPENED"}, {"SCHEDULE"}, {"RESULT"}, {"DRILLS"}, {"REASON"}});
  for (const v1::ClusterOpening& one : openings.openings()) {
    const v1::ScheduleOpening& opening = one.opening();
    const std::string by = opening.by().empty() ? "" : absl::StrCat("started by ", opening.by());
    table.AddRow({{DateTimeText(opening.opens_at())},
                  {absl::StrCat(one.cluster(), "/", opening.schedule())},
                  ResultCell(opening),
                  {absl::StrJoin(opening.operation_ids(), " ")},
                  {absl::StrCat(opening.reason(), opening.reason().empty() || by.empty() ? "" : "; ", by)}});
  }
  if (table.empty()) return "no scheduled window has opened yet\n";
  if (openings.earlier() == 0) return table.Render(colour);
  return absl::StrCat(table.Render(colour), openings.earlier(), " earlier; jettyfleet schedule history CLUSTER\n");
}

std::string RenderNoticeAnswer(const v1::NoticeAnswer& answer, bool colour) {
  if (!answer.error().empty()) return absl::StrCat(Paint(Harmless(answer.error()), Tone::kBad, colour), "\n");
  Table table({{"RECIPIENT"}, {"TOLD"}, {"PROBLEM"}});
  for (const v1::NoticeResult& result : answer.results()) {
    table.AddRow(
        {{result.recipient()}, result.told() ? Cell{"yes", Tone::kGood} : Cell{"NO", Tone::kBad}, {result.error()}});
  }
  return table.empty() ? "no recipients are configured; add them to /etc/jettyfleet/notify.conf on the coordinator's "
                         "host\n"
                       : table.Render(colour);
}

std::string TakeoverText(const v1::Takeover& takeover) {
  if (!takeover.failure().empty()) return absl::StrCat("failed: ", takeover.failure());
  return absl::StrCat(takeover.to(), " took over after ",
                      SpanText(FromProto(takeover.ended_at()) - FromProto(takeover.began_at())));
}

std::string CoordinatorHostsText(const v1::GetCoordinatorHostsResponse& hosts) {
  const v1::CoordinatorHosts& known = hosts.known();
  if (known.hosts().empty() || (known.hosts_size() == 1 && hosts.standbys().empty())) return "";
  const v1::CoordinatorHost& present = known.hosts(0);
  std::vector<std::string> parts = {
      absl::StrCat("coordinator on ", present.host(), " since ", DateTimeText(present.moved_at()))};
  std::set<std::string> reporting;
  for (const v1::StandbyHost& standby : hosts.standbys()) {
    reporting.insert(standby.report().host());
    parts.push_back(StandbyText(standby, present.version()));
  }
  std::vector<std::string> others;
  for (int i = 1; i < known.hosts_size(); ++i) {
    const v1::CoordinatorHost& other = known.hosts(i);
    if (reporting.contains(other.host())) continue;
    others.push_back(other.version() == present.version()
                         ? other.host()
                         : absl::StrCat(other.host(), " (with version ", other.version(), ")"));
  }
  if (!others.empty()) parts.push_back(absl::StrCat("has also run on ", absl::StrJoin(others, ", ")));
  if (hosts.takeover().has_ended_at()) {
    parts.push_back(
        absl::StrCat("last drill ", DateTimeText(hosts.takeover().began_at()), ": ", TakeoverText(hosts.takeover())));
  } else if (!hosts.standbys().empty()) {
    parts.push_back(hosts.has_takeover() ? "a drill is moving it" : "never drilled");
  }
  return Harmless(absl::StrJoin(parts, "; "));
}

}  // namespace jettyfleet
