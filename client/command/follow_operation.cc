#include "client/command/follow_operation.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/hints.h"
#include "common/operation_name.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

absl::string_view NounOf(const v1::OperationReport& last, const std::string& id) {
  if (last.id().empty()) return OperationKindOf(id);
  const v1::RolloutSpec& rollout = last.spec().rollout();
  if (!rollout.rolls_back().empty() || rollout.goes_back()) return "rollback";
  if (rollout.restart_only()) return "restart";
  if (rollout.has_task()) return rollout.task().has_by_hand() ? "operation" : "patch night";
  return rollout.name().empty() ? OperationNoun(last.spec()) : "deployment";
}

}  // namespace

void TerminalPicture::Draw(const std::string& picture) {
  if (lines_ > 0) out_ << "\x1b[" << lines_ << "A\r\x1b[J";
  // Without wrapping, one line of text is one line on the terminal, however narrow it is.
  out_ << "\x1b[?7l" << picture << "\x1b[?7h";
  lines_ = std::count(picture.begin(), picture.end(), '\n');
}

ExitCode Detach(Session& session, const v1::OperationReport& last, const std::string& id) {
  std::string text = absl::StrCat("detached; the ", NounOf(last, id),
                                  " continues. Follow it: ", id.empty() ? "jettyfleet watch" : FollowCommand("", id));
  // Before its first report, it is not known whether an abort would put a new release into service.
  const bool is_kind_known = !last.id().empty() || OperationKindOf(id) == "drill" || IsThroughFleet(id);
  const std::string stop = is_kind_known ? StopCommand(last.spec(), id) : "";
  if (!stop.empty()) absl::StrAppend(&text, "   Stop it: ", stop);
  PrintError(session.console(), text);
  return kExitNo;
}

std::optional<ExitCode> FollowOperation(Session& session, InterruptWatch& interrupts,
                                        const OperationToFollow& operation, ReportDisplay* display,
                                        v1::OperationReport* last) {
  last->Clear();
  absl::Time lost_at = absl::Now();
  for (;;) {
    v1::WatchOperationRequest request;
    request.set_cluster(operation.cluster);
    // It is the same operation after a reconnection, even if another one has begun.
    request.set_operation_id(last->id().empty() ? operation.id : last->id());
    bool has_heard = false;
    bool wants_more = true;
    const auto show = [&](const v1::WatchOperationResponse& response) {
      has_heard = true;
      wants_more = display->Show(*last, response.report());
      *last = response.report();
      return wants_more;
    };
    const grpc::Status status =
        session.ReadWhile(&FleetStub::WatchOperation, request, absl::InfiniteDuration(), show, &interrupts);
    if (HasEnded(last->state()) || !wants_more) return std::nullopt;
    if (interrupts.interrupted()) return Detach(session, *last, last->id().empty() ? operation.id : last->id());
    const bool gone = status.ok() || IsCoordinatorUnavailable(status);
    if (!gone || (last->id().empty() && !operation.is_known)) return session.Fail(status);
    if (has_heard) {
      lost_at = absl::Now();
      PrintError(session.console(), "lost the connection to the coordinator; retrying");
      display->OnOtherOutput();
    }
    if (absl::Now() - lost_at > kMayBeAway) return session.Fail(status);
    session.PauseBeforeRetry(interrupts, kLookAgain);
  }
}

}  // namespace jettyfleet
