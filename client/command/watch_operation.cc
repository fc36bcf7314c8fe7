#include <ostream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/command/follow_operation.h"
#include "common/json.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

// Draws reports in the way that suits the output: over the last picture, as lines, or as JSON.
class LiveOutput final : public ReportDisplay {
 public:
  explicit LiveOutput(const Session& session)
      : session_(session), console_(session.console()), picture_(console_.out) {}

  bool Show(const v1::OperationReport& before, const v1::OperationReport& report) override {
    if (before.id().empty() && !session_.json() && !HasEnded(report.state()))
      console_.out << NoDrainWarning(report.spec());
    if (session_.json()) {
      console_.out << ToJsonLine(report);
    } else if (console_.terminal) {
      const std::string hint = absl::StrCat("\n  Ctrl-C detaches; the ", OperationNoun(report.spec()), " continues\n");
      picture_.Draw(RenderLive(report, absl::Now(), console_.colour) + (HasEnded(report.state()) ? "" : hint));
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

  void OnOtherOutput() override { picture_.Keep(); }

  // The report in place of the last picture, or after the lines.
  void Finish(const v1::OperationReport& last) {
    if (session_.json()) return;
    if (console_.terminal) {
      picture_.Draw(RenderReport(last, absl::Now(), console_.colour));
    } else {
      console_.out << "\n" << RenderReport(last, absl::Now(), console_.colour);
    }
    if (last.state() == v1::OPERATION_STATE_REFUSED) {
      console_.out << "\n'" << Harmless(absl::StrCat("jettyfleet check ", last.spec().cluster()))
                   << "' checks the cluster for other problems.\n";
    }
    console_.out << std::flush;
  }

 private:
  const Session& session_;
  const Console& console_;
  TerminalPicture picture_;
  WaitAnnouncer waits_;
};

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
  LiveOutput output(session);
  v1::OperationReport last;
  if (const auto left = FollowOperation(session, interrupts, {cluster, id}, &output, &last)) return *left;
  output.Finish(last);
  if (last.consequence().next() != v1::Consequence::NEXT_RETRY) return ExitCodeOf(last.state());

  // The coordinator resumes a deployment by itself after a site problem, and the result is that of its next part.
  const auto request = RequestOf<v1::GetOperationRequest>({.cluster = cluster, .id = id});
  if (const grpc::Status read = session.Call(&FleetStub::GetOperation, request, &last); !read.ok())
    return session.Fail(read);
  if (last.continued_as().empty()) return ExitCodeOf(last.state());
  const ExitCode code = WatchOperation(session, interrupts, cluster, last.continued_as());
  return code == kExitRefused ? kExitNo : code;
}

ExitCode TellBegun(const Session& session, const google::protobuf::Message& response, const std::string& id) {
  const std::string name = Harmless(id);
  const absl::string_view kind = OperationKindOf(name);
  return session.Print(response, absl::StrCat(kind, " ", name, " has begun\n  follow it: ", FollowCommand("", name),
                                              "\n  stop it:   jettyfleet ", kind, " abort ", name, " --why REASON\n"));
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
