#include "client/command/follow_operation.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/operation_name.h"
#include "common/render/operation_views.h"

namespace jettyfleet {

void TerminalPicture::Draw(const std::string& picture) {
  if (lines_ > 0) out_ << "\x1b[" << lines_ << "A\r\x1b[J";
  // Without wrapping, one line of text is one line on the terminal, however narrow it is.
  out_ << "\x1b[?7l" << picture << "\x1b[?7h";
  lines_ = std::count(picture.begin(), picture.end(), '\n');
}

ExitCode Detach(Session& session, const v1::OperationReport& last, const std::string& id) {
  const std::string name = id.empty() ? "" : absl::StrCat(" ", id);
  // Before its first report only its id says what it is; the commands of drills follow rollouts, too.
  const std::string noun = !last.id().empty() ? std::string(OperationNoun(last.spec()))
                           : id.empty()       ? "operation"
                                              : std::string(OperationKindOf(id));
  const std::string group = noun == "operation" ? "drill" : noun;
  PrintError(session.console(),
             absl::StrCat("detached; the ", noun, " continues. Follow it: jettyfleet ", group, " watch", name,
                          "   Stop it: jettyfleet ", group, " abort", name, " --why REASON"));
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
