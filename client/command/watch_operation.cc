#include <ostream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/command/follow_operation.h"
#include "client/command/progress_display.h"
#include "common/hints.h"
#include "common/json.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/closing_lines.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

// Prints each step as a line, or each report as JSON. Scripts read this form.
class StepLog final : public ReportDisplay {
 public:
  explicit StepLog(const Session& session) : session_(session), console_(session.console()) {}

  bool Show(const v1::OperationReport& before, const v1::OperationReport& report) override {
    if (before.id().empty() && !session_.json() && !HasEnded(report.state()))
      console_.out << NoDrainWarning(report.spec());
    if (session_.json()) {
      console_.out << ToJsonLine(report);
    } else {
      const absl::Time now = absl::Now();
      const std::string changes = RenderProgress(before, report, now);
      console_.out << changes;
      for (const std::string& line : waits_.LinesToPrint(report, !changes.empty(), now)) {
        console_.out << ProgressPrefix(report, now) << line << "\n";
      }
    }
    console_.out << std::flush;
    return true;
  }

  void OnOtherOutput() override {}

 private:
  const Session& session_;
  const Console& console_;
  WaitAnnouncer waits_;
};

// These remarks say what follows a failure. The everyday commands follow it themselves, or print the next step.
bool SaysWhatFollows(const v1::Remark& remark) {
  return remark.code() == v1::REMARK_CODE_ROLLBACK_FOLLOWS || remark.code() == v1::REMARK_CODE_ROLLBACK_POSSIBLE ||
         remark.code() == v1::REMARK_CODE_PAUSED_AFTER_FAILURE;
}

void PrintEnd(const Console& console, const v1::OperationReport& last) {
  if (console.terminal) {
    console.out << RenderClosingLines(last, absl::Now(), console.colour);
    for (const v1::Remark& remark : last.coded_remarks()) {
      if (SaysWhatFollows(remark)) console.out << kIndent << Harmless(remark.text()) << "\n";
    }
    console.out << "details: " << Harmless(ReportCommand(last.id())) << "\n";
  } else {
    console.out << "\n" << RenderReport(last, absl::Now(), console.colour);
  }
  if (last.state() == v1::OPERATION_STATE_REFUSED) {
    console.out << "\n'" << Harmless(absl::StrCat("jettyfleet check ", last.spec().cluster()))
                << "' checks the cluster for other problems.\n";
  }
  console.out << std::flush;
}

ExitCode WatchFleet(Session& session, InterruptWatch& interrupts, const std::string& id) {
  const Console& console = session.console();
  v1::FleetOperation last;
  absl::Time heard_at = absl::Now();
  for (;;) {
    v1::FleetOperation operation;
    const grpc::Status got = session.Call(&WaveStub::GetFleet, RequestOf<v1::GetFleetRequest>({.id = id}), &operation);
    if (got.ok()) {
      heard_at = absl::Now();
      if (!session.json()) {
        console.out << RenderFleetProgress(last, operation, heard_at) << std::flush;
      } else if (operation.SerializeAsString() != last.SerializeAsString()) {
        console.out << ToJsonLine(operation) << std::flush;
      }
      last = operation;
      if (HasEnded(operation.state())) {
        if (!session.json()) console.out << "\n" << RenderFleet(operation, console.colour) << std::flush;
        return ExitCodeOf(operation);
      }
    } else if (!IsCoordinatorUnavailable(got) || last.id().empty() || absl::Now() - heard_at > kMayBeAway) {
      return session.Fail(got);
    }
    if (interrupts.Sleep(kLookAgain)) return Detach(session, {}, id);
  }
}

}  // namespace

ExitCode WatchOperation(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                        const std::string& id) {
  if (IsThroughFleet(id)) return WatchFleet(session, interrupts, id);
  StepLog log(session);
  ProgressDisplay progress(session, ProgressDisplay::AtCanaryPause::kGoesOn);
  ReportDisplay* const display = session.console().terminal ? static_cast<ReportDisplay*>(&progress) : &log;
  v1::OperationReport last;
  if (const auto left = FollowOperation(session, interrupts, {cluster, id}, display, &last)) return *left;
  if (!session.json()) PrintEnd(session.console(), last);
  if (last.consequence().next() != v1::Consequence::NEXT_RETRY) return ExitCodeOf(last.state());

  // The coordinator resumes a deployment by itself after a site problem, and the result is that of its next part.
  const auto request = RequestOf<v1::GetOperationRequest>({.cluster = cluster, .id = id});
  if (const grpc::Status read = session.Call(&FleetStub::GetOperation, request, &last); !read.ok())
    return session.Fail(read);
  if (last.continued_as().empty()) return ExitCodeOf(last.state());
  const ExitCode code = WatchOperation(session, interrupts, cluster, last.continued_as());
  return code == kExitRefused ? kExitNo : code;
}

ExitCode TellBegun(const Session& session, const google::protobuf::Message& response, const std::string& id,
                   const v1::DrillSpec& spec) {
  const std::string name = Harmless(id);
  const std::string stop = StopCommand(spec, name);
  return session.Print(
      response, absl::StrCat(OperationKindOf(name), " ", name, " has begun\n  follow it: ", FollowCommand("", name),
                             stop.empty() ? "" : "\n  stop it:   ", stop, "\n"));
}

ExitCode ExitCodeOf(const v1::FleetOperation& operation) {
  bool any_refused = false;
  for (const v1::FleetPart& part : operation.parts()) {
    if (part.state() == v1::OPERATION_STATE_UNSPECIFIED) continue;
    if (part.state() != v1::OPERATION_STATE_REFUSED) return ExitCodeOf(operation.state());
    any_refused = true;
  }
  return any_refused && operation.state() == v1::OPERATION_STATE_FAILED ? kExitRefused : ExitCodeOf(operation.state());
}

}  // namespace jettyfleet
