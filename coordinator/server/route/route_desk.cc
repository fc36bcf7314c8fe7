#include "coordinator/server/route/route_desk.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/change/route_runs.h"
#include "coordinator/change/shift_run.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/server_owner.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/journal/records.h"
#include "coordinator/route/show.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kUsualLease = absl::Minutes(30);
constexpr absl::Duration kShortestLease = absl::Seconds(10);
constexpr absl::Duration kLongestLease = absl::Hours(12);
constexpr absl::Duration kUsualDeadline = absl::Seconds(30);
constexpr absl::Duration kUsualHold = absl::Seconds(10);
constexpr std::size_t kLongestNode = 128;
constexpr int kMostNodes = 64;

// Unset: `usual`. A duration whose parts are those of no real one is no duration.
absl::StatusOr<absl::Duration> ReadDuration(bool given, const google::protobuf::Duration& duration,
                                            absl::Duration usual, absl::Duration least, absl::Duration most,
                                            const char* name) {
  if (!given) return usual;
  const bool real = duration.nanos() > -1'000'000'000 && duration.nanos() < 1'000'000'000;
  if (real && FromProto(duration) >= least && FromProto(duration) <= most) return FromProto(duration);
  return absl::InvalidArgumentError(
      absl::StrCat("--", name, " must be ", absl::FormatDuration(least), " to ", absl::FormatDuration(most)));
}

}  // namespace

void RouteDesk::Show(const std::string& cluster, v1::RouteShowResponse* response, Done done) {
  look_.Everywhere(cluster, [this, cluster, response, done = std::move(done)](absl::Time since) {
    *response = ShowRoute(*registry_.Find(cluster), since, clock_.WallNow());
    done(absl::OkStatus());
  });
}

void RouteDesk::Apply(const v1::RouteApplyRequest& request, const Caller& caller) {
  Begin("apply", {}, caller, std::make_unique<ReconcileRun>(request.take_over()));
}

void RouteDesk::Drain(const v1::RouteDrainRequest& request, const Caller& caller) {
  const absl::StatusOr<absl::Duration> lease =
      ReadDuration(request.has_lease(), request.lease(), kUsualLease, kShortestLease, kLongestLease, "lease");
  if (!lease.ok()) return caller.stream->Close(lease.status());
  // A part of the lease is for telling everybody, and for being out of service at last.
  const absl::Duration most = *lease / 2;
  const auto refuse = [&caller](const absl::Status& status) {
    caller.stream->Close(absl::InvalidArgumentError(absl::StrCat(status.message(), ", half of the lease")));
  };
  const absl::Duration none = absl::ZeroDuration();
  const absl::StatusOr<absl::Duration> least = ReadDuration(request.has_min(), request.min(), none, none, most, "min");
  if (!least.ok()) return refuse(least.status());
  const absl::StatusOr<absl::Duration> idle =
      ReadDuration(request.has_idle(), request.idle(), none, none, most, "idle");
  if (!idle.ok()) return refuse(idle.status());
  const std::string why = WhySessionsCannotBeDrained(*registry_.Find(caller.cluster), /*resource=*/"", /*node=*/"");
  if (*idle > none && !why.empty()) {
    return caller.stream->Close(RefusalError(
        v1::RESULT_CODE_UNSAFE_SETUP, absl::StrCat("--idle would have no effect, because ", why, "; leave it out")));
  }
  const absl::Duration usual = std::min(std::max({kUsualDeadline, *least, 2 * *idle}), most);
  const absl::StatusOr<absl::Duration> deadline =
      ReadDuration(request.has_deadline(), request.deadline(), usual, std::max(*least, *idle), most, "deadline");
  if (!deadline.ok()) return refuse(deadline.status());
  const DrainOrder order{request.node(), *lease, *deadline, {*least, *idle}};
  Begin("drain", {request.node()}, caller, std::make_unique<DrainRun>(order));
}

void RouteDesk::Restore(const v1::RouteRestoreRequest& request, const Caller& caller) {
  Begin("restore", {request.node()}, caller, std::make_unique<RestoreRun>(request.node(), RestoreRun::Share::kWhole));
}

void RouteDesk::Shift(const v1::RouteShiftRequest& request, const Caller& caller) {
  const absl::StatusOr<absl::Duration> hold =
      ReadDuration(request.has_hold(), request.hold(), kUsualHold, absl::Seconds(1), absl::Hours(1), "hold");
  if (!hold.ok()) return caller.stream->Close(hold.status());
  if (request.nodes_size() > kMostNodes || request.steps_size() > kMostNodes) {
    return caller.stream->Close(absl::InvalidArgumentError("too many nodes or steps"));
  }
  ShiftOrder order{{request.nodes().begin(), request.nodes().end()},
                   {request.steps().begin(), request.steps().end()},
                   *hold,
                   request.budget_failures()};
  if (order.steps.empty()) order.steps = {5, 25, 50, 100};
  Begin("shift", order.nodes, caller, std::make_unique<ShiftRun>(order));
}

void RouteDesk::Begin(const std::string& what, const std::vector<std::string>& nodes, const Caller& caller,
                      std::unique_ptr<ChangeRun> run) {
  const std::string& cluster = caller.cluster;
  for (const std::string& node : nodes) {
    if (node.empty() || node.size() > kLongestNode) {
      return caller.stream->Close(absl::InvalidArgumentError("name a node of the cluster"));
    }
  }
  if (registry_.Find(cluster)->description.load_balancers().empty()) {
    return caller.stream->Close(absl::FailedPreconditionError(
        absl::StrCat("the description of ", cluster, " has no load_balancers; add them and run 'jettyfleet apply'")));
  }
  const absl::Status owned = CheckOwnsServers(registry_, registry_.Find(cluster)->description);
  if (!owned.ok()) return caller.stream->Close(owned);
  const absl::Time now = clock_.WallNow();
  ChangeDesk::Order order;
  order.book = {NewOperationId("rt", now), cluster, caller.who, caller.why};
  order.run = std::move(run);
  order.began = {RouteBeganRecord(HeadOf(order.book, now), what, nodes)};
  order.end_record = RouteEndedRecord;
  order.looks_first = true;
  order.say = [stream = caller.stream](const v1::RouteProgress& line) { stream->Write(line); };
  order.ended = [stream = caller.stream](const absl::Status& status) { stream->Close(status); };
  const absl::Status begun = changes_.Begin(std::move(order));
  if (!begun.ok()) caller.stream->Close(begun);
}

}  // namespace jettyfleet
