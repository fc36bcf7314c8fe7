#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/render/fleet_views.h"
#include "common/render/text.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLookForTakeover = absl::Seconds(1);
// The coordinator gives up after five minutes, once it runs again.
constexpr absl::Duration kLongest = absl::Minutes(7);

ExitCode Tell(const Session& session, const v1::Takeover& takeover) {
  const bool passed = takeover.failure().empty();
  const Cell verdict = passed ? Cell{"PASSED", Tone::kGood} : Cell{"FAILED", Tone::kBad};
  session.Print(takeover, absl::StrCat(Paint(verdict.text, verdict.tone, session.console().colour), "  ",
                                       Harmless(TakeoverText(takeover)), "\n"));
  return passed ? kExitYes : kExitNo;
}

}  // namespace

ExitCode RunTakeover(Session& session, const Arguments& arguments) {
  InterruptWatch interrupts;
  v1::StartTakeoverResponse begun;
  const grpc::Status status =
      session.Call(&v1::StandbyService::Stub::StartTakeover, RequestOf<v1::StartTakeoverRequest>(arguments), &begun);
  if (!status.ok()) return session.FailMutation(status, "jettyfleet status");
  const Console& console = session.console();
  if (arguments.detach || !session.json()) {
    session.PrintLine(begun.takeover(), absl::StrCat("the coordinator is moving from ", begun.takeover().from(), " to ",
                                                     begun.takeover().to()));
  }
  if (arguments.detach) return kExitYes;
  // It is not reached meanwhile.
  for (const absl::Time end = absl::Now() + kLongest;
       absl::Now() < end && !session.PauseBeforeRetry(interrupts, kLookForTakeover);) {
    v1::GetCoordinatorHostsResponse now;
    const grpc::Status looked = session.Call(&v1::StandbyService::Stub::GetCoordinatorHosts, {}, &now);
    if (!looked.ok() || now.takeover().id() != begun.takeover().id()) continue;
    if (now.takeover().has_ended_at()) return Tell(session, now.takeover());
  }
  PrintError(console,
             "cannot reconnect to the coordinator; run 'pcs status' on one of its hosts to see where it is running, "
             "and 'jettyfleet status' to see the result of the drill");
  return kExitUnreachable;
}

ExitCode RunStandbyReport(Session& session, const Arguments& arguments) {
  v1::ReportStandbyRequest request;
  *request.mutable_report() = arguments.standby;
  return session.Ask(&v1::StandbyService::Stub::ReportStandby, request, kUsual, [&](const auto& response) {
    if (response.take_over()) session.console().out << Harmless(response.leave()) << std::endl;
    return kExitYes;
  });
}

}  // namespace jettyfleet
