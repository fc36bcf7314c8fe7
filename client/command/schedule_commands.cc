#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/command/time_argument.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

using ScheduleStub = v1::ScheduleService::Stub;

// As many recipients as notify.conf may have, and 20 s for each.
constexpr absl::Duration kTelling = absl::Minutes(12);

}  // namespace

namespace {

grpc::Status ReadSchedules(Session& session, const Arguments& arguments, v1::ListSchedulesResponse& all) {
  auto request = RequestOf<v1::ListSchedulesRequest>(arguments);
  all.Clear();
  do {
    v1::ListSchedulesResponse page;
    const grpc::Status status = session.Call(&ScheduleStub::ListSchedules, request, &page);
    if (!status.ok()) return status;
    request.set_after(page.next());
    all.MergeFrom(page);
  } while (!request.after().empty());
  all.clear_next();
  return grpc::Status::OK;
}

}  // namespace

ExitCode RunScheduleList(Session& session, const Arguments& arguments) {
  constexpr absl::Duration kTimeToCalculateWindows = absl::Milliseconds(500);
  v1::ListSchedulesResponse all;
  grpc::Status status = ReadSchedules(session, arguments, all);
  if (status.ok() && absl::c_any_of(all.schedules(), [](const auto& schedule) { return schedule.next().empty(); })) {
    absl::SleepFor(kTimeToCalculateWindows);
    status = ReadSchedules(session, arguments, all);
  }
  return status.ok() ? session.Print(all, RenderSchedules) : session.Fail(status);
}

ExitCode RunScheduleHistory(Session& session, const Arguments& arguments) {
  return session.Show(&ScheduleStub::ListOpenings, RequestOf<v1::ListOpeningsRequest>(arguments), kUsual,
                      RenderOpenings);
}

ExitCode RunSchedulePause(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::PauseSchedulesRequest>(arguments);
  if (!arguments.until.empty()) {
    const absl::StatusOr<absl::Time> until =
        ParseTimeArgument(arguments.until, TimeDirection::kFuture, absl::Now(), absl::LocalTimeZone());
    if (!until.ok()) return FailUsage(session.console(), absl::StrCat("--until: ", until.status().message()));
    *request.mutable_until() = ToProto(*until);
  }
  return session.Change(&ScheduleStub::PauseSchedules, request, kUsual, "jettyfleet schedule list",
                        [&session](const auto&) {
                          if (!session.json()) session.console().out << "paused" << std::endl;
                          return kExitYes;
                        });
}

ExitCode RunScheduleResume(Session& session, const Arguments& arguments) {
  const auto tell = [&session](const v1::ResumeSchedulesResponse& response) {
    const bool none = response.resumed().empty();
    session.PrintLine(response, none ? "no schedule was paused or suspended"
                                     : absl::StrCat("resumed: ", absl::StrJoin(response.resumed(), ", ")));
    return none ? kExitNo : kExitYes;
  };
  return session.Change(&ScheduleStub::ResumeSchedules, RequestOf<v1::ResumeSchedulesRequest>(arguments), kUsual,
                        "jettyfleet schedule list", tell);
}

ExitCode RunScheduleNow(Session& session, const Arguments& arguments) {
  const auto tell = [&session](const v1::RunScheduleResponse& response) {
    const std::string& id = response.operation_id();
    return session.Print(response,
                         absl::StrCat("drill ", id, " has begun; follow it with: jettyfleet watch ", id, "\n"));
  };
  return session.Change(&ScheduleStub::RunSchedule, RequestOf<v1::RunScheduleRequest>(arguments), kUsual,
                        "jettyfleet schedule history", tell);
}

ExitCode RunNotifyTest(Session& session, const Arguments&) {
  return session.Ask(&ScheduleStub::TestNotices, {}, kTelling, [&](const v1::TestNoticesResponse& response) {
    session.Print(response, RenderNoticeAnswer(response.answer(), session.console().colour));
    const auto& results = response.answer().results();
    const bool all = std::all_of(results.begin(), results.end(), [](const auto& one) { return one.told(); });
    return all && !results.empty() ? kExitYes : kExitNo;
  });
}

}  // namespace jettyfleet
