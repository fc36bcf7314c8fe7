#include <algorithm>
#include <cstdint>
#include <ostream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "common/json.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLookAgain = absl::Seconds(1);
// How long a coordinator may be away in the middle; it takes its operations up again when it is back.
constexpr absl::Duration kMayBeAway = absl::Minutes(5);

// Draws reports in the way that suits the output: over the last picture, as lines, or as JSON.
class LiveOutput {
 public:
  explicit LiveOutput(const Session& session) : session_(session), console_(session.console()) {}

  void Show(const v1::OperationReport& report) {
    if (shown_++ == 0 && !session_.json() && !HasEnded(report.state())) console_.out << NoDrainWarning(report.spec());
    if (session_.json()) {
      console_.out << ToJsonLine(report);
    } else if (console_.terminal) {
      Draw(absl::StrCat(RenderLive(report, absl::Now(), console_.colour),
                        HasEnded(report.state())
                            ? ""
                            : absl::StrCat("\n  Ctrl-C detaches; the ", OperationNoun(report.spec()), " continues\n")));
    } else {
      const absl::Time now = absl::Now();
      const std::string changes = RenderProgress(last_, report, now);
      console_.out << changes;
      for (const std::string& line : waits_.LinesToPrint(report, !changes.empty(), now)) {
        console_.out << ProgressPrefix(report, now) << line << "\n";
      }
    }
    console_.out << std::flush;
    last_ = report;
  }

  // The report in place of the last picture, or after the lines.
  void Finish() {
    if (session_.json()) return;
    if (console_.terminal) {
      Draw(RenderReport(last_, absl::Now(), console_.colour));
    } else {
      console_.out << "\n" << RenderReport(last_, absl::Now(), console_.colour);
    }
    if (last_.state() == v1::OPERATION_STATE_REFUSED) {
      console_.out << "\n'" << Harmless(absl::StrCat("jettyfleet check ", last_.spec().cluster()))
                   << "' checks the cluster for other problems.\n";
    }
    console_.out << std::flush;
  }

  // Something else has been printed: the next picture goes below it.
  void StartAnew() { lines_ = 0; }

  const v1::OperationReport& last() const { return last_; }
  uint64_t shown() const { return shown_; }

 private:
  void Draw(const std::string& picture) {
    if (lines_ > 0) console_.out << "\x1b[" << lines_ << "A\r\x1b[J";
    // Without wrapping, one line of text is one line on the terminal, however narrow it is.
    console_.out << "\x1b[?7l" << picture << "\x1b[?7h";
    lines_ = std::count(picture.begin(), picture.end(), '\n');
  }

  const Session& session_;
  const Console& console_;
  v1::OperationReport last_;
  WaitAnnouncer waits_;
  uint64_t shown_ = 0;
  std::ptrdiff_t lines_ = 0;
};

// One stream. OK: it ended, with or without the operation's end.
grpc::Status Follow(Session& session, InterruptWatch& interrupts, const std::string& cluster, const std::string& id,
                    LiveOutput* output) {
  v1::WatchOperationRequest request;
  request.set_cluster(cluster);
  // The same one after a reconnection, even if another has begun.
  request.set_operation_id(output->last().id().empty() ? id : output->last().id());
  const auto show = [output](const v1::WatchOperationResponse& response) { output->Show(response.report()); };
  return session.Read(&FleetStub::WatchOperation, request, absl::InfiniteDuration(), show, &interrupts);
}

ExitCode Leave(Session& session, const v1::OperationReport& last, const std::string& id) {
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
    } else if (got.error_code() != grpc::UNAVAILABLE || last.id().empty() || absl::Now() - heard_at > kMayBeAway) {
      return session.Fail(got);
    }
    if (interrupts.Sleep(kLookAgain)) return Leave(session, {}, id);
  }
}

constexpr absl::Duration kLookEvery = absl::Seconds(2);

// The operation that has the cluster; empty: none, or that is not known.
std::string HolderOf(Session& session, const std::string& cluster) {
  v1::GetStatusRequest request;
  request.set_cluster(cluster);
  v1::GetStatusResponse response;
  const bool answered = session.Call(&FleetStub::GetStatus, request, &response).ok();
  return answered && response.clusters_size() == 1 ? response.clusters(0).running_operation() : "";
}

// Prints, when a line is due, that the client waits until `end` for the operation `holder` to release the cluster.
void AnnounceWaitForCluster(const std::string& holder, absl::Time end, WaitAnnouncer* announcer, std::ostream& out) {
  const absl::Time now = absl::Now();
  v1::OperationReport report;
  v1::Wait* const wait = report.add_waits();
  wait->set_reason(absl::StrCat("waiting for ", holder, " to end"));
  *wait->mutable_time_left() = ToProto(absl::Ceil(end - now, absl::Seconds(1)));
  for (const std::string& line : announcer->LinesToPrint(report, /*has_other_output=*/false, now))
    out << line << std::endl;
}

}  // namespace

ExitCode WatchOperation(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                        const std::string& id) {
  if (IsThroughFleet(id)) return WatchFleet(session, interrupts, id);
  LiveOutput output(session);
  absl::Time lost_at = absl::InfiniteFuture();
  for (;;) {
    const uint64_t shown_before = output.shown();
    const grpc::Status status = Follow(session, interrupts, cluster, id, &output);
    const v1::OperationReport& last = output.last();
    if (HasEnded(last.state())) {
      output.Finish();
      return ExitCodeOf(last.state());
    }
    if (interrupts.interrupted()) return Leave(session, last, last.id().empty() ? id : last.id());
    const bool gone = status.ok() || status.error_code() == grpc::UNAVAILABLE || status.error_code() == grpc::CANCELLED;
    // Before the first report there is nothing to come back to.
    if (!gone || last.id().empty()) return session.Fail(status);
    if (output.shown() > shown_before) {
      lost_at = absl::Now();
      PrintError(session.console(), "lost the connection to the coordinator; retrying");
      output.StartAnew();
    }
    if (absl::Now() - lost_at > kMayBeAway) return session.Fail(status);
    session.PauseBeforeRetry(interrupts, kLookAgain);
  }
}

ExitCode TellBegun(const Session& session, const google::protobuf::Message& response, const std::string& id) {
  const std::string name = Harmless(id);
  const absl::string_view kind = OperationKindOf(name);
  return session.Print(response, absl::StrCat(kind, " ", name, " has begun\n  follow it: ", FollowCommand("", name),
                                              "\n  stop it:   jettyfleet ", kind, " abort ", name, " --why REASON\n"));
}

grpc::Status StartInTurn(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                         absl::Duration longest, const std::function<grpc::Status()>& start) {
  const absl::Time end = absl::Now() + longest;
  WaitAnnouncer announcer;
  while (true) {
    const grpc::Status status = start();
    if (status.error_code() != grpc::StatusCode::FAILED_PRECONDITION || absl::Now() >= end) return status;
    std::string holder = HolderOf(session, cluster);
    if (holder.empty()) return status;
    while (!holder.empty() && absl::Now() < end) {
      if (!session.json()) AnnounceWaitForCluster(holder, end, &announcer, session.console().out);
      if (interrupts.Sleep(kLookEvery)) return status;
      holder = HolderOf(session, cluster);
    }
  }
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
