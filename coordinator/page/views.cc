#include "coordinator/page/views.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/deployments.h"
#include "common/proto_time.h"
#include "common/render/clients_view.h"
#include "common/render/deploy_view.h"
#include "common/render/fleet_views.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "common/render/wait_view.h"
#include "coordinator/page/operations_table.h"
#include "coordinator/page/rollout_progress.h"

namespace jettyfleet {
namespace {

// More rows than anybody reads; a search finds the others.
constexpr std::size_t kMostRows = 200;
constexpr std::size_t kOperationsOnClusterPage = 10;
constexpr int kReleasesOnClusterPage = 10;

std::string Heading(absl::string_view text) { return absl::StrCat("<h1>", HtmlText(text), "</h1>\n"); }

std::string Verdict(const Cell& cell) {
  return absl::StrCat("<p class=\"verdict ", ToneClass(cell.tone), "\">", HtmlText(cell.text), "</p>\n");
}

std::string Or(const std::string& text, absl::string_view instead) {
  return text.empty() ? absl::StrCat("<p>", HtmlText(instead), "</p>\n") : text;
}

std::string IfAny(const Table& table, absl::string_view caption) {
  return table.empty() ? "" : HtmlTable(table, caption, /*links=*/true);
}

// The states are in the order in which the first page lists clusters.
enum class Condition { kUnhealthy, kUnknown, kUnfinished, kAsPlanned, kHealthy };

Condition ConditionOf(const v1::ClusterStatus& cluster) {
  const bool is_unfinished = absl::c_any_of(cluster.releases(), IsUnfinished);
  if (cluster.healthy() == v1::ANSWER_YES) return is_unfinished ? Condition::kUnfinished : Condition::kHealthy;
  if (!cluster.planned().empty() && Troubles(cluster).empty()) {
    return is_unfinished ? Condition::kUnfinished : Condition::kAsPlanned;
  }
  return cluster.healthy() == v1::ANSWER_NO ? Condition::kUnhealthy : Condition::kUnknown;
}

bool HasAll(const std::vector<Cell>& row, const std::string& operation_id, const std::vector<std::string>& words) {
  std::string text = absl::StrCat(absl::AsciiStrToLower(operation_id), " ");
  for (const Cell& cell : row) absl::StrAppend(&text, absl::AsciiStrToLower(cell.text), " ");
  return std::all_of(words.begin(), words.end(),
                     [&text](const std::string& word) { return absl::StrContains(text, word); });
}

Cell FleetVerdict(std::size_t all, std::size_t bad, std::size_t unknown, std::size_t unfinished, std::size_t planned) {
  if (all == 0)
    return {"No cluster is known yet: no agent has connected and no description has been applied", Tone::kUnknown};
  if (bad > 0)
    return {absl::StrCat(Count(bad, "cluster"), " of ", all, bad == 1 ? " is" : " are", " not healthy"), Tone::kBad};
  if (unknown > 0) {
    return {all == 1 ? "The cluster's health is unknown"
                     : absl::StrCat("The health of ", unknown, " of ", all, " clusters is unknown"),
            Tone::kUnknown};
  }
  if (unfinished > 0) {
    return {absl::StrCat(Count(unfinished, "cluster"), " of ", all, unfinished == 1 ? " has" : " have",
                         " an unfinished rollout"),
            Tone::kUnknown};
  }
  if (planned > 0) {
    return {all == 1 ? "The cluster is in a planned operation"
                     : absl::StrCat(Count(planned, "cluster"), " of ", all, planned == 1 ? " is" : " are",
                                    " in a planned operation, and nothing else is wrong"),
            Tone::kGood};
  }
  return {all == 1 ? "The cluster is healthy" : absl::StrCat("All ", all, " clusters are healthy"), Tone::kGood};
}

std::string SearchForm(const std::string& search) {
  return absl::StrCat(
      "<form action=\"/\" role=\"search\"><label for=\"search\">Find clusters by name, label, release or problem"
      "</label> <input id=\"search\" name=\"search\" type=\"search\" maxlength=\"200\" value=\"",
      HtmlText(search), "\"> <button>Find</button></form>\n");
}

// What an operation keeps out of service, and how much longer.
std::vector<std::string> Holds(const std::string& id, const v1::ClusterStatus& cluster, absl::Time now) {
  std::vector<std::string> holds;
  for (const auto* const hosts : {&cluster.nodes(), &cluster.load_balancers()}) {
    for (const v1::HostStatus& host : *hosts) {
      for (const v1::LeaseFact& lease : host.report().leases()) {
        if (lease.operation_id() != id || FromProto(lease.ends_at()) < now) continue;
        holds.push_back(absl::StrCat(lease.kind(), " of ", lease.target(), ", lease set on ", host.host(),
                                     ": expires in ", SpanText(FromProto(lease.ends_at()) - now)));
      }
    }
  }
  return holds;
}

std::vector<std::string> Predictions(const std::vector<v1::JournalRecord>& records) {
  std::vector<std::string> lines;
  for (const v1::JournalRecord& record : records) {
    if (!record.has_transition_predicted()) continue;
    const v1::PredictedTransition& predicted = record.transition_predicted().predicted();
    lines.push_back(absl::StrCat(
        record.transition_predicted().node(), ": ",
        predicted.error().empty() ? PredictionWords(predicted) : absl::StrCat("not known: ", predicted.error())));
  }
  return lines;
}

// Which coordinator it was nobody wants to read a hundred times.
std::string Who(const v1::JournalRecord& record) {
  return absl::StartsWith(record.who(), "coordinator ") ? "coordinator" : record.who();
}

Table LatestReleasesTable(const v1::ClusterStatus& cluster) {
  v1::ReleaseList list;
  AddReleases(cluster, &list);
  for (v1::ReleaseList::Entry& entry : *list.mutable_releases()) {
    auto& history = *entry.mutable_release()->mutable_history();
    if (history.size() > kReleasesOnClusterPage) history.erase(history.begin() + kReleasesOnClusterPage, history.end());
  }
  return ReleaseHistoryTable(list);
}

std::string CoordinatorTroublesHtml(const v1::GetStatusResponse& status) {
  // Each part of the answer has them.
  std::set<std::string> troubles;
  for (const std::string& trouble : status.troubles()) troubles.insert(absl::StrCat("The coordinator's ", trouble));
  return HtmlList({troubles.begin(), troubles.end()}, "bad");
}

std::string CoordinatorHostsHtml(const std::string& coordinator) {
  return coordinator.empty() ? "" : absl::StrCat("<p>", HtmlText(coordinator), ".</p>\n");
}

constexpr std::pair<const char*, const char*> kParts[] = {
    {"/", "Clusters"}, {"/operations", "Drills and rollouts"}, {"/schedules", "Schedules"}, {"/journal", "Journal"}};

}  // namespace

PageView FleetPage(const v1::GetStatusResponse& all, const std::string& search, const std::string& coordinator,
                   const RunningRollouts& rollouts) {
  std::vector<const v1::ClusterStatus*> clusters;
  std::size_t bad = 0;
  std::size_t unknown = 0;
  std::size_t unfinished = 0;
  std::size_t planned = 0;
  for (const v1::ClusterStatus& cluster : all.clusters()) {
    clusters.push_back(&cluster);
    const Condition condition = ConditionOf(cluster);
    bad += condition == Condition::kUnhealthy ? 1 : 0;
    unknown += condition == Condition::kUnknown ? 1 : 0;
    unfinished += condition == Condition::kUnfinished ? 1 : 0;
    planned += condition == Condition::kAsPlanned ? 1 : 0;
  }
  std::stable_sort(clusters.begin(), clusters.end(), [](const v1::ClusterStatus* a, const v1::ClusterStatus* b) {
    return std::make_tuple(ConditionOf(*a), a->cluster()) < std::make_tuple(ConditionOf(*b), b->cluster());
  });
  const std::vector<std::string> words = absl::StrSplit(absl::AsciiStrToLower(search), ' ', absl::SkipWhitespace());
  std::size_t found = 0;
  Table table(FleetColumns());
  for (const v1::ClusterStatus* const cluster : clusters) {
    if (words.empty() && found >= kMostRows) {
      ++found;
      continue;
    }
    std::vector<Cell> row = FleetRow(*cluster, rollouts);
    if (!HasAll(row, cluster->running_operation(), words)) continue;
    if (++found <= kMostRows) table.AddRow(std::move(row));
  }
  std::string content =
      absl::StrCat(Heading("Clusters"), Verdict(FleetVerdict(clusters.size(), bad, unknown, unfinished, planned)));
  content += CoordinatorTroublesHtml(all);
  if (!clusters.empty()) absl::StrAppend(&content, SearchForm(search));
  if (found == 0 && !clusters.empty()) {
    absl::StrAppend(&content, "<p>No cluster matches your search.</p>\n");
  }
  absl::StrAppend(&content,
                  IfAny(table, words.empty() ? "Least healthy first"
                                             : absl::StrCat(Count(found, "cluster"), " found, least healthy first")));
  if (found > kMostRows) {
    absl::StrAppend(&content, "<p>And ", found - kMostRows, " more: search for them.</p>\n");
  }
  content += CoordinatorHostsHtml(coordinator);
  return {"Clusters", std::move(content), "*"};
}

PageView ClusterPage(const v1::ClusterStatus& cluster, const v1::ListOperationsResponse& operations, absl::Time now) {
  const Cell health = ClusterHealth(cluster);
  const Cell caveat = ClientCaveat(cluster);
  const Cell healthy = health.tone == Tone::kGood
                           ? Cell{"Healthy" + caveat.text, caveat.text.empty() ? Tone::kGood : caveat.tone}
                       : health.tone == Tone::kBad           ? Cell{"Not healthy", Tone::kBad}
                       : cluster.healthy() == v1::ANSWER_YES ? Cell{"Rollout unfinished", Tone::kUnknown}
                       : cluster.planned().empty()           ? Cell{"Unknown", Tone::kUnknown}
                                                             : Cell{"As planned", Tone::kUnknown};
  std::vector<std::string> releases;
  for (const auto& lines : {ClientLines(cluster), ReleaseLines(cluster)}) {
    for (const LabelledLine& line : lines) releases.push_back(absl::StrCat(line.label, ": ", line.text));
  }
  const Cell quorum = AnswerCell(cluster.quorum());
  std::string content =
      absl::StrCat(Heading(absl::StrCat("Cluster ", cluster.cluster())), Verdict(healthy), HtmlList(releases, ""),
                   HtmlList(Troubles(cluster), "bad"), HtmlList(QuarantinedLines(cluster), "bad"),
                   HtmlList(PlannedLines(cluster), ""), "<dl><dt>DC</dt><dd>",
                   cluster.dc().empty() ? "not known" : HtmlText(cluster.dc()), "</dd><dt>quorum</dt><dd class=\"",
                   ToneClass(quorum.tone), "\">", HtmlText(quorum.text), "</dd>");
  if (!cluster.running_operation().empty()) {
    absl::StrAppend(&content, "<dt>", cluster.operation_paused() ? "paused" : "running", "</dt><dd>",
                    HtmlLink(OperationCell(cluster.running_operation())), HtmlList(WaitLines(cluster.waits())),
                    "</dd>");
  }
  absl::StrAppend(
      &content, "</dl>\n",
      HtmlSection("Nodes", Or(IfAny(NodesTable(cluster), "Nodes, with their Jetty instances and load balancer servers"),
                              "No node agent has connected yet.")),
      HtmlSection("Load balancers", IfAny(LoadBalancersTable(cluster), "Each load balancer and its agent")),
      HtmlSection("Failures", Preformatted(RenderFailures(cluster, /*colour=*/false))),
      HtmlSection("Releases", IfAny(LatestReleasesTable(cluster), "Newest first")),
      HtmlSection("Drills and rollouts",
                  Or(IfAny(OperationsTable(operations, kOperationsOnClusterPage, now), "Newest first"), "None yet.")),
      "<p><a href=\"", HtmlText(AddressOf("/journal/", cluster.cluster())), "\">Cluster journal</a></p>\n");
  return {absl::StrCat("Cluster ", cluster.cluster()), std::move(content), cluster.cluster()};
}

PageView OnlyClusterPage(const v1::GetStatusResponse& status, const v1::ListOperationsResponse& operations,
                         const std::string& coordinator, absl::Time now) {
  PageView page = ClusterPage(status.clusters(0), operations, now);
  page.content = absl::StrCat(CoordinatorTroublesHtml(status), page.content, CoordinatorHostsHtml(coordinator));
  // A second cluster may appear.
  page.follows = "*";
  return page;
}

PageView OperationsPage(const v1::ListOperationsResponse& operations, absl::Time now) {
  const Table table = OperationsTable(operations, operations.operations_size(), now);
  std::string content =
      absl::StrCat(Heading("Drills and rollouts"),
                   Or(IfAny(table, "Newest first"), "None yet. Start one with: jettyfleet drill start"));
  if (operations.next() > 0) {
    absl::StrAppend(&content, "<p><a href=\"/operations?before=", operations.next(), "\">Earlier operations</a></p>\n");
  }
  return {"Drills and rollouts", std::move(content), "*"};
}

PageView OperationPage(const v1::OperationReport& report, const v1::ClusterStatus& cluster,
                       const std::vector<v1::JournalRecord>& records, absl::Time now) {
  const bool ended = HasEnded(report.state());
  std::string content =
      ReportBody(report, now, cluster,
                 {.progress = HasProgressToShow(report) ? RolloutProgressHtml(report, cluster, now) : "",
                  .predictions = HtmlList(Predictions(records))});
  if (!ended) {
    absl::StrAppend(&content, HtmlSection("Taken out of service by this operation",
                                          Or(HtmlList(Holds(report.id(), cluster, now)), "Nothing at the moment.")));
  }
  absl::StrAppend(&content, "<p><a href=\"", HtmlText(AddressOf("/report/", report.id())),
                  "\" download>Download this report</a> &middot; <a href=\"",
                  HtmlText(AddressOf("/cluster/", report.spec().cluster())), "\">View cluster</a>");
  if (report.has_rollback()) {
    absl::StrAppend(&content, " &middot; ",
                    HtmlLink({"View rollback", Tone::kPlain, AddressOf("/operation/", report.rollback().id())}));
  }
  content += "</p>\n";
  return {absl::StrCat(WhatText(report.spec()), ": ", StateCell(report.state()).text), std::move(content),
          report.spec().cluster()};
}

PageView SchedulesPage(const v1::ListSchedulesResponse& schedules) {
  std::vector<std::pair<absl::Time, std::vector<Cell>>> rows;
  Table notes({{"SCHEDULE"}, {"OPENS"}, {"NOW"}});
  for (const v1::ScheduleStatus& schedule : schedules.schedules()) {
    const Cell name = {absl::StrCat(schedule.cluster(), "/", schedule.schedule()), Tone::kPlain,
                       AddressOf("/cluster/", schedule.cluster())};
    const std::string scenarios = !schedule.task().empty()
                                      ? absl::StrCat("task ", schedule.task())
                                      : absl::StrJoin(schedule.scenarios(), ", ", [](std::string* out, int scenario) {
                                          absl::StrAppend(out, ScenarioName(static_cast<v1::Scenario>(scenario)));
                                        });
    std::vector<Cell> now = ScheduleNotes(schedule);
    if (now.empty()) now.push_back({"waiting for its next window"});
    for (Cell& note : now) notes.AddRow({name, {schedule.opens()}, std::move(note)});
    for (const v1::ScheduleStatus::Next& next : schedule.next()) {
      rows.push_back({FromProto(next.at()),
                      {{DateTimeText(next.at())},
                       {next.local()},
                       name,
                       {scenarios},
                       next.missed().empty() ? Cell{"will start"}
                                             : Cell{absl::StrCat("will not start: ", next.missed()), Tone::kUnknown}}});
    }
  }
  std::stable_sort(rows.begin(), rows.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  Table table({{"OPENS"}, {"THERE"}, {"SCHEDULE"}, {"SCENARIOS"}, {"EXPECTED"}});
  for (std::size_t i = 0; i < std::min(rows.size(), kMostRows); ++i) table.AddRow(std::move(rows[i].second));
  std::string content = Heading("Schedules");
  if (schedules.has_pause()) {
    absl::StrAppend(&content,
                    Verdict({absl::StrCat("All schedules are ", PauseText(schedules.pause())), Tone::kUnknown}));
  }
  absl::StrAppend(&content,
                  HtmlSection("Upcoming windows", Or(IfAny(table, "In UTC and in the schedule's time zone"),
                                                     "No schedules are defined in any cluster description.")),
                  HtmlSection("Each schedule", IfAny(notes, "Current state")));
  return {"Schedules", std::move(content), "*"};
}

bool IsNews(const v1::JournalRecord& record) {
  switch (record.kind_case()) {
    case v1::JournalRecord::kStepEntered:
    case v1::JournalRecord::kMilestoneReached:
    case v1::JournalRecord::kActionIssued:
    case v1::JournalRecord::kActionEnded:
    case v1::JournalRecord::kNodesPlanned:
    case v1::JournalRecord::kAuditBaselineTaken:
    case v1::JournalRecord::kTransitionPredicted:
    case v1::JournalRecord::kAuditBegan:
    case v1::JournalRecord::kAuditEnded:
    case v1::JournalRecord::kAlertBaselineTaken:
    case v1::JournalRecord::kNodeEnded:
    case v1::JournalRecord::kApplyStepEnded:
      return false;
    default:
      return true;
  }
}

PageView JournalPage(const std::vector<v1::JournalRecord>& records, const std::string& cluster, uint64_t earlier) {
  Table table({{"WHEN"}, {"WHAT"}, {"WHO"}, {"WHY"}, {"CLUSTER"}, {"OPERATION"}});
  for (auto record = records.rbegin(); record != records.rend(); ++record) {
    const std::string& of = record->cluster();
    table.AddRow({{DateTimeText(record->at())},
                  EventWords(*record),
                  {Who(*record)},
                  {record->why()},
                  {of, Tone::kPlain, of.empty() ? "" : AddressOf("/cluster/", of)},
                  OperationCell(record->operation_id())});
  }
  const std::string title = cluster.empty() ? "Journal" : absl::StrCat("Journal of ", cluster);
  std::string content = absl::StrCat(
      Heading(title), Or(IfAny(table, "Newest first"),
                         earlier > 0 ? "No records in this part of the journal." : "Nothing has happened yet."));
  if (earlier > 0) {
    absl::StrAppend(&content, "<p><a href=\"", HtmlText(cluster.empty() ? "/journal" : AddressOf("/journal/", cluster)),
                    "?before=", earlier, "\">Earlier records</a></p>\n");
  }
  return {title, std::move(content), cluster.empty() ? "*" : cluster};
}

PageView NoticePage(const std::string& title, const std::string& text) {
  return {title, absl::StrCat(Heading(title), "<p>", HtmlText(text), "</p>\n"), ""};
}

std::string Document(const PageView& view, const std::string& who, absl::Time now) {
  std::string parts;
  for (const auto& [address, name] : kParts) {
    absl::StrAppend(&parts, "<a href=\"", address, "\"", view.title == name ? " aria-current=\"page\"" : "", ">", name,
                    "</a>\n");
  }
  return absl::StrCat(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>",
      HtmlText(view.title),
      " - jettyfleet</title>\n<link rel=\"icon\" href=\"data:,\">\n"
      "<link rel=\"stylesheet\" href=\"/page.css\">\n",
      who.empty() ? "" : "<script src=\"/page.js\" defer></script>\n",
      "</head>\n<body>\n<a class=\"skip\" href=\"#view\">Skip to content</a>\n",
      who.empty() ? ""
                  : absl::StrCat("<header><nav aria-label=\"Views\">\n", parts, "</nav>\n<p class=\"faint\">",
                                 HtmlText(who), " &middot; <a href=\"/sign-out\">Sign out</a></p></header>\n"),
      "<p id=\"state\" role=\"status\"></p>\n<main id=\"view\" data-follows=\"", HtmlText(view.follows), "\">\n",
      view.content, "<p class=\"faint\">As of <time>", absl::FormatTime("%Y-%m-%d %H:%M:%S", now, absl::UTCTimeZone()),
      "</time> UTC</p>\n</main>\n</body>\n</html>\n");
}

}  // namespace jettyfleet
