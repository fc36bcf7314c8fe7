#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/drill/scenarios.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/report_parts.h"

namespace jettyfleet {
namespace {

// So many of the newest are listed.
constexpr int kMostListed = 200;
// The DC's agent is given 10 s for each node, which come one after the other.
constexpr absl::Duration kOfDryRun = absl::Minutes(5);

grpc::Status Get(Session& session, const std::string& cluster, const std::string& id, bool with_seconds,
                 v1::OperationReport* report) {
  auto request = RequestOf<v1::GetOperationRequest>({.cluster = cluster, .id = id});
  request.set_with_seconds(with_seconds);
  return session.Call(&FleetStub::GetOperation, request, report);
}

// The drill `id`; where that is empty the newest one, or, with `later`, the newest before it that was of its kind.
const v1::OperationReport* NewestDrill(const v1::ListOperationsResponse& all, const std::string& id,
                                       const v1::OperationReport* later) {
  const v1::OperationReport* newest = nullptr;
  for (const v1::OperationReport& drill : all.operations()) {
    if (drill.spec().has_rollout()) continue;
    if (!id.empty() && drill.id() == id) return &drill;
    const bool fits = later == nullptr || (drill.spec().cluster() == later->spec().cluster() &&
                                           drill.spec().scenario() == later->spec().scenario() &&
                                           drill.spec().resource() == later->spec().resource() &&
                                           FromProto(drill.began_at()) < FromProto(later->began_at()));
    if (!id.empty() || !fits) continue;
    if (newest == nullptr || FromProto(drill.began_at()) > FromProto(newest->began_at())) newest = &drill;
  }
  return newest;
}

v1::DrillSpec SpecFor(const v1::DrillSpec& series, const ScenarioDefinition& scenario) {
  v1::DrillSpec spec = series;
  spec.set_scenario(scenario.scenario);
  if (scenario.scenario == v1::SCENARIO_DC_LOSS) spec.clear_nodes();
  // Of the two that take a daemon, dc-loss fences unless it is asked for by itself.
  if (scenario.scenario != v1::SCENARIO_DAEMON_KILL) spec.clear_daemon();
  return spec;
}

// A drill of a series. Its state stays unset where that is not known.
ExitCode RunOne(Session& session, InterruptWatch& interrupts, const v1::DrillSpec& spec,
                v1::SeriesReport::Drill* drill) {
  v1::StartDrillResponse response;
  const grpc::Status status = Begin(session, &FleetStub::StartDrill, spec, &response);
  if (!status.ok()) {
    drill->set_reason(absl::StrCat("not started: ", status.error_message()));
    return session.FailMutation(status, "jettyfleet drill list");
  }
  drill->set_operation_id(response.operation_id());
  const ExitCode code = WatchOperation(session, interrupts, spec.cluster(), response.operation_id());
  v1::OperationReport report;
  const grpc::Status got = Get(session, spec.cluster(), response.operation_id(), false, &report);
  drill->set_state(report.state());
  drill->set_code(report.code());
  drill->set_reason(got.ok() ? report.reason() : absl::StrCat("the result is unknown: ", got.error_message()));
  return code;
}

// A coordinator from before result codes does not say why it has refused.
bool LacksRequirement(const v1::SeriesReport::Drill& drill) {
  return drill.state() == v1::OPERATION_STATE_REFUSED &&
         (drill.code() == v1::RESULT_CODE_UNSAFE_SETUP || drill.code() == v1::RESULT_CODE_UNSPECIFIED);
}

// Runs every scenario that `spec` gives consent to, with all else as `spec` says, each a drill with a record of its
// own; ends with the first that does not pass, and lists what was not run, and why. The drill that is under way goes on
// without this program; the ones after it do not begin. The exit code is that of the first that did not pass.
ExitCode RunDrillSeries(Session& session, const v1::DrillSpec& spec) {
  InterruptWatch interrupts;
  v1::SeriesReport series;
  ExitCode code = kExitYes;
  for (const ScenarioDefinition& scenario : Scenarios()) {
    v1::SeriesReport::Drill* const drill = series.add_drills();
    drill->set_scenario(scenario.name);
    if (scenario.may_fence && !spec.allow_fencing()) {
      drill->set_reason("may cause a node to be fenced; needs --allow-fencing");
    } else if (code != kExitYes) {
      drill->set_reason("an earlier drill did not pass");
    } else {
      code = RunOne(session, interrupts, SpecFor(spec, scenario), drill);
      if (scenario.may_be_missing && LacksRequirement(*drill)) {
        drill->set_skipped(true);
        drill->set_reason(absl::StrCat("skipped: ", drill->reason()));
        code = kExitYes;
        continue;
      }
      if (code == kExitYes && drill->state() != v1::OPERATION_STATE_PASSED) code = kExitNo;
    }
  }
  session.Print(series, RenderSeries);
  return code;
}

ExitCode RunDrillDryRun(Session& session, const v1::DrillSpec& spec) {
  v1::DryRunDrillRequest request;
  *request.mutable_spec() = spec;
  return session.Ask(&FleetStub::DryRunDrill, request, kOfDryRun, [&](const v1::DryRunDrillResponse& response) {
    session.Print(response, RenderDryRun);
    const bool open = std::all_of(response.visits().begin(), response.visits().end(),
                                  [](const v1::PlannedVisit& visit) { return visit.gate().empty(); });
    return open ? kExitYes : kExitRefused;
  });
}

// The exit code is that of the first drill whose gate is not open.
ExitCode RunDrySeries(Session& session, const v1::DrillSpec& spec) {
  ExitCode code = kExitYes;
  for (const ScenarioDefinition& scenario : Scenarios()) {
    if (scenario.may_fence && !spec.allow_fencing()) continue;
    const ExitCode one = RunDrillDryRun(session, SpecFor(spec, scenario));
    if (code == kExitYes) code = one;
  }
  return code;
}

ExitCode ShowFleet(Session& session, const Arguments& arguments) {
  return session.Show(&WaveStub::GetFleet, RequestOf<v1::GetFleetRequest>(arguments), kUsual, RenderFleet);
}

ExitCode ReportFleet(Session& session, const Arguments& arguments) {
  return session.Ask(&WaveStub::GetFleet, RequestOf<v1::GetFleetRequest>(arguments), kUsual, [&](const auto& fleet) {
    const ExitCode printed = session.Print(fleet, RenderFleet);
    return ExitCodeOf(fleet) == kExitRefused ? kExitRefused : printed;
  });
}

ExitCode Abort(Session& session, const Arguments& arguments, const std::string& kind) {
  if (const std::string& id = arguments.id; IsThroughFleet(id)) {
    return TellFleet(
        session, &WaveStub::AbortFleet, arguments,
        absl::StrCat(id, " is stopping on the clusters where it is running, and will not start on any others; "
                     "follow it: ",
                     FollowCommand("", id)));
  }
  auto request = RequestOf<v1::AbortOperationRequest>(arguments);
  request.set_kind(kind);
  return session.Change(&FleetStub::AbortOperation, request, kUsual, "jettyfleet status", [&](const auto& response) {
    const std::string& stopped = response.operation_id();
    return session.PrintLine(response, absl::StrCat(OperationKindOf(stopped), " ", stopped,
                                                    " is stopping and returning its nodes to service; follow it: ",
                                                    FollowCommand(arguments.cluster, stopped)));
  });
}

}  // namespace

ExitCode ReadOperations(Session& session, const std::string& cluster, const std::string& kind,
                        v1::ListOperationsResponse* operations) {
  std::vector<v1::OperationReport> newest;  // first
  v1::ListOperationsRequest request;
  request.set_cluster(cluster);
  request.set_kind(kind);
  request.set_in_pages(true);
  do {
    v1::ListOperationsResponse page;
    const grpc::Status status = session.Call(&FleetStub::ListOperations, request, &page);
    if (!status.ok()) return session.Fail(status);
    for (auto report = page.mutable_operations()->rbegin(); report != page.mutable_operations()->rend(); ++report) {
      // Older coordinators send both kinds.
      const bool wanted = kind.empty() || (kind == "rollout") == report->spec().has_rollout();
      if (wanted && newest.size() < kMostListed) newest.push_back(std::move(*report));
    }
    request.set_before(page.next());
  } while (request.before() != 0 && newest.size() < kMostListed);
  for (auto report = newest.rbegin(); report != newest.rend(); ++report) {
    *operations->add_operations() = std::move(*report);
  }
  return kExitYes;
}

ExitCode RunDrillStart(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  v1::DrillSpec spec = arguments.drill;
  spec.set_cluster(arguments.cluster);
  spec.set_why(arguments.why);
  const bool all = arguments.other_scenario == OtherScenario::kAll;
  if (arguments.other_scenario != OtherScenario::kNone && arguments.wait > absl::ZeroDuration()) {
    return FailUsage(
        console,
        "--wait cannot be used with --scenario all or --scenario coordinator; omit --wait, or choose another scenario");
  }
  if (arguments.other_scenario == OtherScenario::kCoordinator) {
    if (spec.cluster().empty() && arguments.selector.empty() && !arguments.dry_run)
      return RunTakeover(session, arguments);
    return FailUsage(console, "--scenario coordinator does not apply to a cluster; omit the cluster and --dry-run");
  }
  if (!arguments.selector.empty()) {
    if (!all) return RunFleetStart(session, arguments, spec, arguments.dry_run);
    return FailUsage(console, "--scenario all works with one cluster only; name one scenario, or use schedules");
  }
  if (arguments.dry_run) return all ? RunDrySeries(session, spec) : RunDrillDryRun(session, spec);
  if (all && arguments.detach) {
    return FailUsage(console,
                     "--scenario all needs the client to keep running so that it can start each drill; omit --detach");
  }
  if (all) return RunDrillSeries(session, spec);
  return StartOperation(session, &FleetStub::StartDrill, spec, arguments, "jettyfleet drill list");
}

ExitCode RunDrillScenarios(Session& session, const Arguments&) {
  const v1::ScenarioList known = KnownScenarios();
  return session.Print(known, RenderScenarios(known));
}

ExitCode RunDrillWatch(Session& session, const Arguments& arguments) {
  InterruptWatch interrupts;
  return WatchOperation(session, interrupts, arguments.cluster, arguments.id);
}

ExitCode RunDrillList(Session& session, const Arguments& arguments) {
  v1::ListOperationsResponse response;
  if (const ExitCode read = ReadOperations(session, arguments.cluster, "", &response); read != kExitYes) return read;
  const Console& console = session.console();
  session.Print(response, RenderOperations(response, absl::Now(), console.colour));
  if (!session.json() && arguments.cluster.empty()) console.out << FleetList(session, /*rollouts=*/false) << std::flush;
  return kExitYes;
}

ExitCode RunDrillShow(Session& session, const Arguments& arguments) {
  if (IsThroughFleet(arguments.id)) return ShowFleet(session, arguments);
  v1::OperationReport report;
  const grpc::Status status = Get(session, arguments.cluster, arguments.id, arguments.with_seconds, &report);
  if (!status.ok()) return session.Fail(status);
  if (session.output() == Output::kJunit) return session.Print(report, RenderDrillJunit(report, absl::Now()));
  const bool colour = session.console().colour;
  const std::string seconds = arguments.with_seconds ? "\n" + RenderSeconds(report.seconds(), colour) : "";
  std::string text = RenderLive(report, absl::Now(), colour);
  for (const auto render : {RenderRolloutFacts, RenderSmokeTests, RenderUnitFailures}) {
    if (const std::string part = render(report, colour); !part.empty()) absl::StrAppend(&text, "\n", part);
  }
  return session.Print(report, text + seconds);
}

ExitCode RunDrillReport(Session& session, const Arguments& arguments) {
  if (IsThroughFleet(arguments.id)) return ReportFleet(session, arguments);
  const bool html = session.output() == Output::kHtml;
  v1::OperationReport report;
  const grpc::Status status = Get(session, arguments.cluster, arguments.id, html, &report);
  if (!status.ok()) return session.Fail(status);
  const absl::Time now = absl::Now();
  // The report is complete without the cluster's present state.
  v1::GetStatusResponse present;
  if (html)
    session.Call(&FleetStub::GetStatus, RequestOf<v1::GetStatusRequest>({.cluster = report.spec().cluster()}),
                 &present);
  const v1::ClusterStatus cluster = present.clusters().empty() ? v1::ClusterStatus() : present.clusters(0);
  session.Print(report,
                html ? RenderReportHtml(report, now, cluster) : RenderReport(report, now, session.console().colour));
  return ExitCodeOf(report.state());
}

ExitCode RunDrillCompare(Session& session, const Arguments& arguments) {
  v1::ListOperationsResponse all;
  if (const ExitCode read = ReadOperations(session, arguments.cluster, "drill", &all); read != kExitYes) return read;
  const v1::OperationReport* const later = NewestDrill(all, arguments.id, nullptr);
  const v1::OperationReport* const earlier = later == nullptr ? nullptr : NewestDrill(all, arguments.earlier_id, later);
  if (earlier == nullptr) {
    return FailUsage(session.console(), later == nullptr ? "no such drill; see jettyfleet drill list"
                                                         : "no earlier drill of that kind; see jettyfleet drill list");
  }
  v1::ListOperationsResponse both;
  for (const v1::OperationReport* const drill : {earlier, later}) {
    const grpc::Status status = Get(session, drill->spec().cluster(), drill->id(), false, both.add_operations());
    if (!status.ok()) return session.Fail(status);
  }
  return session.Print(both, RenderComparison(both.operations(0), both.operations(1), session.console().colour));
}

ExitCode RunAbort(Session& session, const Arguments& arguments) { return Abort(session, arguments, ""); }

ExitCode RunDrillAbort(Session& session, const Arguments& arguments) { return Abort(session, arguments, "drill"); }

}  // namespace jettyfleet
