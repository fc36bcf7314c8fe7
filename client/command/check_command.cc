#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/json.h"
#include "common/render/fleet_views.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

// The coordinator's own limits are shorter; one check may wait for the end of another.
constexpr absl::Duration kOfCheck = absl::Minutes(2);
constexpr absl::Duration kOfRehash = absl::Minutes(12);
constexpr absl::Duration kCheckAgainAfter = absl::Seconds(1);

grpc::Status AskForCheck(Session& session, const Arguments& arguments, InterruptWatch* interrupts,
                         v1::CheckReport* report) {
  auto request = RequestOf<v1::CheckRequest>(arguments);
  request.set_rehash(arguments.check.rehash);
  request.set_diff(arguments.check.diff);
  const auto context = session.Context(arguments.check.rehash ? kOfRehash : kOfCheck);
  if (interrupts != nullptr) interrupts->OnInterrupt([&context] { context->TryCancel(); });
  const grpc::Status status = v1::CheckService::Stub(session.channel()).Check(context.get(), request, report);
  if (interrupts != nullptr) interrupts->OnInterrupt(nullptr);
  return status;
}

// Leaves what `only` names. False, with a line on stderr: there is nothing of that name.
bool Narrow(const Console& console, const std::string& only, v1::CheckReport* report) {
  if (only.empty()) return true;
  Findings kept;
  std::set<std::string> areas;
  for (v1::Finding& finding : *report->mutable_findings()) {
    areas.insert(AreaOf(finding.id()));
    if (finding.id() == only || AreaOf(finding.id()) == only) kept.Add(std::move(finding));
  }
  if (kept.empty()) {
    PrintError(console, absl::StrCat("--only ", only, ": no check or area has that name. The areas are ",
                                     absl::StrJoin(areas, ", "), "; for the checks, see jettyfleet check --list"));
    return false;
  }
  report->mutable_findings()->Swap(&kept);
  report->set_passed(PassedOf(report->findings()));
  return true;
}

void PrintReport(Session& session, const CheckArguments& arguments, const v1::CheckReport& report) {
  const Console& console = session.console();
  if (session.output() == Output::kJunit) {
    console.out << RenderCheckJunit(report) << std::flush;
  } else if (session.json()) {
    console.out << (arguments.watch ? ToJsonLine(report) : ToJson(report)) << std::flush;
  } else {
    console.out << RenderCheck(report, arguments.all, console.colour) << std::flush;
  }
}

bool MayComeBack(const grpc::Status& status) {
  return IsCoordinatorUnavailable(status) || status.error_code() == grpc::DEADLINE_EXCEEDED ||
         status.error_code() == grpc::RESOURCE_EXHAUSTED;
}

ExitCode WatchChecks(Session& session, const Arguments& arguments) {
  InterruptWatch interrupts;
  std::optional<v1::CheckReport> last;
  bool told = false;
  const auto leave = [&last] { return last.has_value() ? ExitCodeOf(last->passed()) : kExitNo; };
  for (;;) {
    v1::CheckReport report;
    const grpc::Status status = AskForCheck(session, arguments, &interrupts, &report);
    if (interrupts.interrupted()) return leave();
    if (!status.ok()) {
      if (!last.has_value() || !MayComeBack(status)) return session.Fail(status);
      if (!told) PrintError(session.console(), "the coordinator is not responding; retrying");
      told = true;
      if (interrupts.Sleep(kCheckAgainAfter)) return leave();
      continue;
    }
    told = false;
    if (!Narrow(session.console(), arguments.check.only, &report)) return kExitUsage;
    if (!last.has_value()) {
      PrintReport(session, arguments.check, report);
    } else if (const std::string changes = RenderCheckChanges(*last, report, session.console().colour);
               !changes.empty()) {
      session.console().out << (session.json() ? ToJsonLine(report) : changes) << std::flush;
    }
    last = std::move(report);
    if (interrupts.Sleep(arguments.check.interval)) return leave();
  }
}

// Prints what there is to be checked, or one of the checks in full. The coordinator knows them.
ExitCode ListChecks(Session& session, const std::string& explained) {
  return session.Ask(&v1::CheckService::Stub::ListChecks, {}, kUsual, [&](const v1::ListChecksResponse& checks) {
    if (explained.empty()) return session.Print(checks, RenderCheckList);
    for (const v1::CheckText& check : checks.checks()) {
      if (check.id() == explained) return session.Print(check, RenderCheckText(check));
    }
    return FailUsage(session.console(), absl::StrCat("unknown check ", explained, "; see jettyfleet check --list"));
  });
}

}  // namespace

ExitCode RunCheck(Session& session, const Arguments& arguments) {
  const bool looks = !arguments.check.list && arguments.check.explain.empty();
  if (session.output() == Output::kJunit && (!looks || arguments.check.watch)) {
    return FailUsage(session.console(), "-o junit is not supported with --watch, --list and --explain; use -o json");
  }
  if (!looks) return ListChecks(session, arguments.check.explain);
  if (arguments.check.watch) return WatchChecks(session, arguments);
  v1::CheckReport report;
  const grpc::Status status = AskForCheck(session, arguments, nullptr, &report);
  if (!status.ok()) return session.Fail(status);
  if (!Narrow(session.console(), arguments.check.only, &report)) return kExitUsage;
  PrintReport(session, arguments.check, report);
  return ExitCodeOf(report.passed());
}

}  // namespace jettyfleet
