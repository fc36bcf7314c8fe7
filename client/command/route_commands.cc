#include <algorithm>

#include "client/command/commands.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

using RouteStub = v1::RouteService::Stub;

// Every host looks again first.
constexpr absl::Duration kUsualShow = absl::Seconds(20);
// Each step has a deadline of its own at the coordinator.
constexpr absl::Duration kUsualChange = absl::Minutes(30);
// Up to 20 steps of an hour.
constexpr absl::Duration kUsualShift = absl::Hours(24);

// Prints each step as it comes; the stream's end is the command's.
template <typename Request>
ExitCode ChangeRoute(Session& session, StreamRpc<RouteStub, Request, v1::RouteProgress> rpc, const Request& request,
                     absl::Duration usual) {
  const Console& console = session.console();
  const grpc::Status status = session.Read(rpc, request, usual, [&](const v1::RouteProgress& progress) {
    console.out << (session.json() ? ToJsonLine(progress) : RenderRouteProgress(progress, console.colour))
                << std::flush;
  });
  return status.ok() ? kExitYes : session.FailToStart(status, "jettyfleet route show");
}

}  // namespace

ExitCode RunRouteShow(Session& session, const Arguments& arguments) {
  const auto request = RequestOf<v1::RouteShowRequest>(arguments);
  return session.Ask(&RouteStub::ShowRoute, request, kUsualShow, [&](const v1::RouteShowResponse& response) {
    session.Print(response, RenderRoute);
    return ExitCodeOf(response.agrees());
  });
}

ExitCode RunRouteApply(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::RouteApplyRequest>(arguments);
  request.set_take_over(arguments.route.take_over);
  return ChangeRoute(session, &RouteStub::ApplyRoute, request, kUsualChange);
}

ExitCode RunRouteDrain(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::RouteDrainRequest>(arguments);
  request.MergeFrom(arguments.route.drain);
  // What people are given is no part of the usual time.
  const absl::Duration asked_for =
      std::max({FromProto(request.deadline()), FromProto(request.min()), 2 * FromProto(request.idle())});
  return ChangeRoute(session, &RouteStub::DrainNode, request, kUsualChange + asked_for);
}

ExitCode RunRouteRestore(Session& session, const Arguments& arguments) {
  return ChangeRoute(session, &RouteStub::RestoreNode, RequestOf<v1::RouteRestoreRequest>(arguments), kUsualChange);
}

ExitCode RunRouteShift(Session& session, const Arguments& arguments) {
  const RouteArguments& route = arguments.route;
  auto request = RequestOf<v1::RouteShiftRequest>(arguments);
  *request.mutable_nodes() = {arguments.nodes.begin(), arguments.nodes.end()};
  *request.mutable_steps() = {route.steps.begin(), route.steps.end()};
  if (route.hold.has_value()) *request.mutable_hold() = ToProto(*route.hold);
  request.set_budget_failures(route.budget_failures);
  return ChangeRoute(session, &RouteStub::ShiftTraffic, request, kUsualShift);
}

}  // namespace jettyfleet
