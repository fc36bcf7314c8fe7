#include <algorithm>
#include <functional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "client/command/commands.h"
#include "client/command/time_argument.h"
#include "client/coordinators.h"
#include "common/deployments.h"
#include "common/description/description_yaml.h"
#include "common/description/label.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/render/deploy_view.h"
#include "common/render/fleet_views.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "proto/archive_service.grpc.pb.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

// The coordinator asks the nodes anew before it answers.
constexpr absl::Duration kWithObservation = absl::Minutes(1);
// Clusters whose nodes are shown one by one; the others are counted.
constexpr int kMostShown = 10;

constexpr absl::Duration kReading = absl::Minutes(2);
constexpr absl::Duration kLongestWaitForCounts = absl::Milliseconds(1500);

// As monitoring plugins end.
constexpr int kPluginWarning = 1;
constexpr int kPluginCritical = 2;
constexpr int kPluginUnknown = 3;

// Returns false if the text is neither a date nor a duration. A report covers whole days.
bool SetDay(const std::string& text, int days_later, google::protobuf::Timestamp* time) {
  const absl::StatusOr<absl::Time> at = ParseTimeArgument(text, TimeDirection::kPast, absl::Now(), absl::UTCTimeZone());
  if (!at.ok()) return false;
  const absl::CivilDay day = absl::ToCivilDay(*at, absl::UTCTimeZone());
  *time = ToProto(absl::FromCivil(day + days_later, absl::UTCTimeZone()));
  return true;
}

int AnswerAsPlugin(Session& session, const grpc::Status& status, const v1::GetStatusResponse& response) {
  std::ostream& out = session.console().out;
  if (!status.ok()) {
    out << "JETTYFLEET UNKNOWN - " << Harmless(status.error_message()) << std::endl;
    return kPluginUnknown;
  }
  std::vector<std::string> problems;
  int unhealthy = 0;
  int unknown = response.clusters().empty() ? 1 : 0;
  std::vector<std::string> planned;
  for (const v1::ClusterStatus& one : response.clusters()) {
    for (const v1::ReleaseStatus& release : one.releases()) {
      if (!IsUnfinished(release)) continue;
      problems.push_back(absl::StrCat(one.cluster(), ": rollout ", release.deployment().operation_id(),
                                      " is unfinished",
                                      one.has_next() ? absl::StrCat(", run '", one.next().command(), "'") : ""));
    }
    if (one.operation_paused())
      planned.push_back(absl::StrCat(one.cluster(), ": ", one.running_operation(), " is paused"));
    if (one.healthy() == v1::ANSWER_YES) continue;
    if (!one.planned().empty() && Troubles(one).empty()) {
      planned.push_back(absl::StrCat(one.cluster(), ": ", absl::StrJoin(PlannedLines(one), ", ")));
      continue;
    }
    if (!response.has_count()) ++(one.healthy() == v1::ANSWER_NO ? unhealthy : unknown);
    problems.push_back(absl::StrCat(one.cluster(), ": ", absl::StrJoin(Troubles(one), ", ")));
  }
  unhealthy += response.count().unhealthy() - response.count().planned_unhealthy();
  unknown += response.count().unknown() - response.count().planned_unknown();
  for (const std::string& trouble : response.troubles()) problems.push_back("the coordinator's " + trouble);
  const int code = unhealthy > 0      ? kPluginCritical
                   : unknown > 0      ? kPluginUnknown
                   : problems.empty() ? 0
                                      : kPluginWarning;
  constexpr const char* kWords[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
  // '|' begins the figures.
  const std::string text = !problems.empty()  ? absl::StrJoin(problems, "; ")
                           : !planned.empty() ? absl::StrCat("as planned: ", absl::StrJoin(planned, "; "))
                                              : "every cluster is healthy";
  out << "JETTYFLEET " << kWords[code] << " - " << absl::StrReplaceAll(Harmless(text), {{"|", "/"}})
      << " | unhealthy=" << unhealthy << " unknown=" << unknown << std::endl;
  return code;
}

// Where a browser signs in. `coordinator` is HOST:PORT, as the client calls it.
std::string PageAddressText(const v1::OpenPageResponse& page, const std::string& coordinator) {
  if (!page.site().empty()) return absl::StrCat(page.site(), page.path());
  return absl::StrCat(page.plain() ? "http://" : "https://", coordinator.substr(0, coordinator.rfind(':')), ":",
                      page.port(), page.path());
}

// One JSON object whose list of clusters is written as they come.
class ClustersAsJson {
 public:
  explicit ClustersAsJson(const Console& console) : console_(console) {}

  // `head` is the answer without its clusters.
  void Begin(const v1::GetStatusResponse& head) {
    if (begun_) return;
    begun_ = true;
    rest_ = ToJson(head);
    const std::size_t list = rest_.find("[]");  // the clusters are the first field
    console_.out << rest_.substr(0, list + 1);
    rest_.erase(0, list + 1);
  }

  void Add(const v1::ClusterStatus& cluster) {
    const std::string text = ToJson(cluster);
    console_.out << (empty_ ? "\n  " : ",\n  ") << absl::StrReplaceAll(absl::StripSuffix(text, "\n"), {{"\n", "\n  "}});
    empty_ = false;
  }

  void End() { console_.out << (empty_ ? "" : "\n ") << rest_ << std::flush; }

  bool empty() const { return empty_; }

 private:
  const Console& console_;
  std::string rest_;
  bool begun_ = false;
  bool empty_ = true;
};

// Asks again for a short time while the coordinator waits for the load balancers' counts.
grpc::Status ReadStatusPage(Session& session, const v1::GetStatusRequest& request, v1::GetStatusResponse* response) {
  const absl::Time end = absl::Now() + kLongestWaitForCounts;
  for (absl::Duration pause = absl::Milliseconds(10);; pause *= 2) {
    response->Clear();
    const grpc::Status status = session.Call(&FleetStub::GetStatus, request, response);
    const bool awaits = absl::c_any_of(response->clusters(), std::mem_fn(&v1::ClusterStatus::awaits_clients));
    if (!status.ok() || !awaits || absl::Now() + pause > end) return status;
    absl::SleepFor(pause);
  }
}

std::vector<std::string> WarningsOnStoredDescriptions(const v1::GetStatusResponse& status) {
  std::vector<std::string> warnings;
  for (const v1::ClusterStatus& cluster : status.clusters()) {
    const std::string name = absl::StrCat("the description of ", cluster.cluster());
    if (cluster.description().resources().empty()) continue;
    for (std::string& warning : WarningsOnDescription(EmitDescription(cluster.description()), name)) {
      warnings.push_back(std::move(warning));
    }
  }
  return warnings;
}

// Calls `take` with one page after the other, and with one at least; each holds only the clusters that match. Anything
// but yes: the error has been printed.
ExitCode ReadClusters(Session& session, const std::string& selector, v1::GetStatusRequest request,
                      const std::function<void(v1::GetStatusResponse* page)>& take) {
  const auto terms = selector.empty() ? std::vector<LabelTerm>() : ParseSelector(selector);
  if (!terms.ok()) return FailUsage(session.console(), terms.status().message());
  const auto is_other = [&terms](const v1::ClusterStatus& cluster) { return !Matches(*terms, cluster.description()); };
  bool matched = selector.empty();
  request.set_in_pages(true);
  do {
    v1::GetStatusResponse page;
    const grpc::Status status = ReadStatusPage(session, request, &page);
    if (!status.ok()) return session.Fail(status);
    request.set_after(page.next());
    auto& clusters = *page.mutable_clusters();
    clusters.erase(std::remove_if(clusters.begin(), clusters.end(), is_other), clusters.end());
    matched = matched || !clusters.empty();
    take(&page);
  } while (!request.after().empty());
  if (matched) return kExitYes;
  return FailUsage(session.console(),
                   absl::StrCat("no cluster's labels match ", Harmless(selector), "; see jettyfleet clusters"));
}

// Prints the clusters that match as JSON while they come, as if one answer had held them all. `all_healthy`: there is
// one, and every one is healthy.
ExitCode PrintClustersAsJson(Session& session, const std::string& selector, const v1::GetStatusRequest& request,
                             bool* all_healthy) {
  *all_healthy = true;
  ClustersAsJson json(session.console());
  v1::GetStatusResponse head;
  const ExitCode read = ReadClusters(session, selector, request, [&](v1::GetStatusResponse* page) {
    head.set_coordinator(page->coordinator());
    head.set_epoch(page->epoch());
    if (page->has_certificate_ends_at()) *head.mutable_certificate_ends_at() = page->certificate_ends_at();
    if (page->has_coordinator_hosts()) *head.mutable_coordinator_hosts() = page->coordinator_hosts();
    *head.mutable_troubles() = page->troubles();
    *head.mutable_warnings() = page->warnings();
    for (const v1::ClusterStatus& cluster : page->clusters()) {
      json.Begin(head);
      json.Add(cluster);
      *all_healthy = *all_healthy && cluster.healthy() == v1::ANSWER_YES;
    }
  });
  if (read != kExitYes) return read;
  *all_healthy = *all_healthy && !json.empty();
  json.Begin(head);
  json.End();
  return kExitYes;
}

std::vector<std::string> ServedVersions(Session& session, const std::string& cluster) {
  auto request = RequestOf<v1::GetStatusRequest>({.cluster = cluster});
  request.set_with_history(true);
  request.set_worst(kMostShown);
  v1::GetStatusResponse status;
  session.Call(&FleetStub::GetStatus, request, &status);
  std::vector<std::string> versions;
  for (const v1::ClusterStatus& one : status.clusters()) {
    for (const v1::ReleaseStatus& release : one.releases()) {
      for (const v1::ReleaseEvent& event : release.history()) {
        const std::string& name = event.rollback_name();
        if (!name.empty() && !absl::c_linear_search(versions, name)) versions.push_back(name);
      }
    }
  }
  return versions;
}

}  // namespace

ExitCode RunStatus(Session& session, const Arguments& arguments) {
  if (session.json() && arguments.cluster.empty() && !arguments.as_plugin) {
    bool healthy = false;
    v1::GetStatusRequest all;
    all.set_with_clients(true);
    const ExitCode printed = PrintClustersAsJson(session, "", all, &healthy);
    return printed == kExitYes && !healthy ? kExitNo : printed;
  }
  auto request = RequestOf<v1::GetStatusRequest>(arguments);
  request.set_worst(kMostShown);
  request.set_with_clients(!arguments.as_plugin);
  v1::GetStatusResponse response;
  const grpc::Status status = ReadStatusPage(session, request, &response);
  if (arguments.as_plugin) return static_cast<ExitCode>(AnswerAsPlugin(session, status, response));
  if (!status.ok()) return session.Fail(status);
  const Console& console = session.console();
  session.Print(response, RenderStatus);
  const std::string hosts = CoordinatorHostsText(response.coordinator_hosts());
  if (!session.json() && !hosts.empty()) console.out << "\n" << hosts << std::endl;
  for (const std::string& trouble : response.troubles()) {
    if (session.json()) break;
    console.out << "\n" << Paint(absl::StrCat("the coordinator's ", Harmless(trouble)), Tone::kBad, console.colour)
                << std::endl;
  }
  std::vector<std::string> warnings = session.settings().warnings;
  warnings.insert(warnings.end(), response.warnings().begin(), response.warnings().end());
  for (std::string& warning : WarningsOnStoredDescriptions(response)) warnings.push_back(std::move(warning));
  for (const std::string& warning : warnings) {
    if (!session.json()) console.out << "\nwarning: " << Harmless(warning) << std::endl;
  }
  if (!session.json() && !response.operators_without_rule().empty()) {
    console.out << "\noperators who have connected but match no rule in the access file:\n";
    for (const v1::OperatorWithoutRule& one : response.operators_without_rule()) {
      console.out << "  " << Harmless(one.name()) << ": " << Harmless(one.detail()) << std::endl;
    }
  }
  ExitCode code = response.clusters().empty() ? kExitNo : kExitYes;
  for (const v1::ClusterStatus& one : response.clusters()) {
    if (ExitCodeOf(one.healthy()) != kExitYes) code = kExitNo;
  }
  return response.count().unhealthy() + response.count().unknown() == 0 ? code : kExitNo;
}

ExitCode RunClusters(Session& session, const Arguments& arguments) {
  if (session.json()) {
    bool healthy = false;
    return PrintClustersAsJson(session, arguments.selector, {}, &healthy);
  }
  v1::GetStatusResponse chosen;
  const ExitCode choice = ChooseClusters(session, arguments.selector, &chosen);
  return choice == kExitYes ? session.Print(chosen, RenderClusters) : choice;
}

ExitCode RunDiscover(Session& session, const Arguments& arguments) {
  return session.Show(&FleetStub::Discover, RequestOf<v1::DiscoverRequest>(arguments), kWithObservation,
                      RenderDiscovery);
}

ExitCode RunVerify(Session& session, const Arguments& arguments) {
  const auto request = RequestOf<v1::VerifyRequest>(arguments);
  return session.Ask(&FleetStub::Verify, request, kWithObservation, [&](const v1::VerifyResponse& response) {
    session.Print(response, RenderVerification);
    return ExitCodeOf(response.passed());
  });
}

ExitCode RunPage(Session& session, const Arguments&) {
  v1::OpenPageResponse page;
  const auto context = session.Context(kUsual);
  const grpc::Status status = v1::PageService::Stub(session.channel()).OpenPage(context.get(), {}, &page);
  if (!status.ok()) return session.Fail(status);
  session.Print(page, PageAddressText(page, CoordinatorAt(context->peer(), session.settings().coordinator)) + "\n");
  if (!session.json()) session.console().err << "This sign-in link works once and expires in one minute." << std::endl;
  return kExitYes;
}

ExitCode RunYear(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  v1::ReadYearRequest request;
  if (!SetDay(arguments.since, 0, request.mutable_since()) ||
      (!arguments.until.empty() && !SetDay(arguments.until, 1, request.mutable_until()))) {
    return FailUsage(console, "--since and --until must be dates (2026-01-01) or durations (90d)");
  }
  v1::YearReport report;
  const grpc::Status status = session.Read(&v1::YearService::Stub::ReadYear, request, kReading,
                                           [&](const auto& response) { report.MergeFrom(response.part()); });
  if (!status.ok()) return session.Fail(status);
  const bool html = session.output() == Output::kHtml;
  return session.Print(report, html ? RenderYearHtml(report) : RenderYear(report, console.colour));
}

std::vector<std::string> KnownWords(Session& session, Asked asked, const std::string& cluster_name) {
  std::vector<std::string> words;
  if (asked == Asked::kOperations) {
    v1::ListOperationsResponse response;
    ReadOperations(session, "", "", &response);
    for (const v1::OperationReport& operation : response.operations()) words.push_back(operation.id());
  } else if (asked == Asked::kArchives) {
    v1::ListArchivesResponse response;
    session.Call(&v1::ArchiveService::Stub::ListArchives, {}, &response);
    for (const v1::ArchiveEntry& one : response.entries()) words.push_back(one.name() + ":" + one.version());
  } else if (asked == Asked::kServedVersions) {
    words = ServedVersions(session, cluster_name);
  } else {
    v1::GetStatusResponse status;
    ChooseClusters(session, "", &status);
    for (const v1::ClusterStatus& cluster : status.clusters()) {
      if (asked == Asked::kClusters) words.push_back(cluster.cluster());
      if (asked != Asked::kNodes) continue;
      for (const v1::HostStatus& node : cluster.nodes()) words.push_back(node.host());
    }
  }
  return words;
}

ExitCode RunReleases(Session& session, const Arguments& arguments) {
  v1::ReleaseList list;
  const auto add = [&list](v1::GetStatusResponse* page) {
    for (const v1::ClusterStatus& cluster : page->clusters()) AddReleases(cluster, &list);
  };
  auto request = RequestOf<v1::GetStatusRequest>(arguments);
  request.set_with_history(arguments.with_history);
  if (const ExitCode read = ReadClusters(session, arguments.selector, request, add); read != kExitYes) return read;
  const bool colour = session.console().colour;
  return session.Print(
      list, arguments.with_history ? RenderReleaseHistory(list, colour) : RenderReleases(list, absl::Now(), colour));
}

ExitCode ChooseClusters(Session& session, const std::string& selector, v1::GetStatusResponse* chosen) {
  v1::GetStatusRequest request;
  request.set_summary(true);
  return ReadClusters(session, selector, request, [chosen](v1::GetStatusResponse* page) {
    for (v1::ClusterStatus& cluster : *page->mutable_clusters()) *chosen->add_clusters() = std::move(cluster);
    chosen->set_coordinator(page->coordinator());
    chosen->set_epoch(page->epoch());
  });
}

}  // namespace jettyfleet
