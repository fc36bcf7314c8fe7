// WaveService and ScheduleService: operations through many clusters, and those that begin by themselves.
#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/service/desk_services.h"

namespace jettyfleet {
namespace {

constexpr int kMostWaves = 100;
constexpr uint32_t kMostAtOnce = 1000;
constexpr std::size_t kLongestSelector = 1024;

absl::Status Check(const v1::FleetSpec& spec) {
  const auto wrong = [](auto... words) { return absl::InvalidArgumentError(absl::StrCat(words...)); };
  if (const absl::Status bounded = CheckTexts({}, {&spec.operation().why()}); !bounded.ok()) return bounded;
  if (!spec.operation().nodes().empty())
    return wrong("--node works only for a single cluster; leave it out, or name the cluster");
  if (!spec.operation().rollout().canary_nodes().empty()) {
    return wrong(
        "canary nodes can be named only for a single cluster; specify the number of canaries instead, or name the "
        "cluster");
  }
  if (spec.selector().size() > kLongestSelector)
    return wrong("the selector is longer than ", kLongestSelector, " bytes");
  if (spec.waves_size() > kMostWaves) return wrong("there are more than ", kMostWaves, " waves");
  for (const std::string& wave : spec.waves()) {
    if (wave.size() > kLongestNameBytes) return wrong("a wave definition is longer than ", kLongestNameBytes, " bytes");
  }
  if (spec.at_once() > kMostAtOnce) return wrong("--at-once may be at most ", kMostAtOnce);
  if (spec.has_bake() && (spec.bake().seconds() < 0 || spec.bake().seconds() > 30 * 86400)) {
    return wrong("--wave-bake may be at most 30 days");
  }
  return absl::OkStatus();
}

// As somebody asks for it: what only the coordinator fills in is left out.
v1::FleetSpec SpecOf(const v1::FleetSpec& asked, const std::string& who) {
  v1::FleetSpec spec = asked;
  spec.clear_rolls_back();
  spec.mutable_operation()->clear_cluster();
  spec.mutable_operation()->clear_schedule();
  spec.mutable_operation()->clear_fleet_operation();
  spec.mutable_operation()->set_who(who);
  return spec;
}

class WaveService final : public DeskService<v1::WaveService> {
 public:
  using DeskService::DeskService;

  Reactor* PlanFleet(Context* context, const v1::PlanFleetRequest* request, v1::PlanFleetResponse* response) override {
    return Unary(context, "PlanFleet", request, response, [=, this](const Call& call) {
      if (const absl::Status good = Check(request->spec()); !good.ok()) return call.finish(good);
      desks_.waves.Plan(SpecOf(request->spec(), call.who), response, call.finish);
    });
  }

  Reactor* StartFleet(Context* context, const v1::StartFleetRequest* request,
                      v1::StartFleetResponse* response) override {
    return Unary(context, "StartFleet", request, response, [=, this](const Call& call) {
      const absl::Status checked = FirstError({Check(request->spec()), CheckTexts({&request->request_id()}, {})});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        desks_.waves.Start(SpecOf(request->spec(), call.who), response->mutable_operation_id(), done);
      });
    });
  }

  Reactor* ListFleet(Context* context, const v1::ListFleetRequest* request, v1::ListFleetResponse* response) override {
    return UnaryNow(context, "ListFleet", request, response,
                    [=, this](const std::string&) { return desks_.waves.List(response); });
  }

  Reactor* GetFleet(Context* context, const v1::GetFleetRequest* request, v1::FleetOperation* response) override {
    return UnaryNow(context, "GetFleet", request, response, [=, this](const std::string&) {
      const absl::Status bounded = CheckTexts({&request->operation_id()}, {});
      return bounded.ok() ? desks_.waves.Get(request->operation_id(), response) : bounded;
    });
  }

  Reactor* PauseFleet(Context* context, const v1::PauseFleetRequest* request,
                      v1::PauseFleetResponse* response) override {
    return Change(context, "PauseFleet", request, response, [=, this](const std::string& who) {
      return desks_.waves.Pause(request->operation_id(), who, request->why());
    });
  }

  Reactor* ResumeFleet(Context* context, const v1::ResumeFleetRequest* request,
                       v1::ResumeFleetResponse* response) override {
    return Change(context, "ResumeFleet", request, response, [=, this](const std::string& who) {
      return desks_.waves.Resume(request->operation_id(), who, request->why());
    });
  }

  Reactor* AbortFleet(Context* context, const v1::AbortFleetRequest* request,
                      v1::AbortFleetResponse* response) override {
    return Change(context, "AbortFleet", request, response, [=, this](const std::string& who) {
      const std::string by = request->why().empty() ? who : absl::StrCat(who, ": ", request->why());
      return desks_.waves.Abort(request->operation_id(), by);
    });
  }

  Reactor* RollBackFleet(Context* context, const v1::RollBackFleetRequest* request,
                         v1::RollBackFleetResponse* response) override {
    return Change(context, "RollBackFleet", request, response, [=, this](const std::string& who) {
      return desks_.waves.RollBack(*request, who, response->mutable_operation_id());
    });
  }
};

class ScheduleService final : public DeskService<v1::ScheduleService> {
 public:
  using DeskService::DeskService;

  Reactor* ListSchedules(Context* context, const v1::ListSchedulesRequest* request,
                         v1::ListSchedulesResponse* response) override {
    return UnaryNow(context, "ListSchedules", request, response, [=, this](const std::string&) {
      std::string cluster;
      const absl::Status named = Name(request->cluster(), &cluster, /*needed=*/false);
      if (named.ok()) desks_.schedules.List(*request, response);
      return named;
    });
  }

  Reactor* ListOpenings(Context* context, const v1::ListOpeningsRequest* request,
                        v1::ListOpeningsResponse* response) override {
    return UnaryNow(context, "ListOpenings", request, response, [=, this](const std::string&) {
      std::string cluster;
      const absl::Status named = Name(request->cluster(), &cluster, /*needed=*/false);
      if (named.ok()) desks_.schedules.Openings(cluster, request->schedule(), response);
      return named;
    });
  }

  Reactor* PauseSchedules(Context* context, const v1::PauseSchedulesRequest* request,
                          v1::PauseSchedulesResponse* response) override {
    return Unary(context, "PauseSchedules", request, response, [=, this](const Call& call) {
      v1::PauseSchedulesRequest complete = *request;
      const absl::Status reasoned = request->why().empty()
                                        ? absl::InvalidArgumentError("a pause needs a reason; give one with --why")
                                        : absl::OkStatus();
      Once(call, Complete(&complete, reasoned), request->request_id(), response,
           [&](const Done& done) { done(desks_.schedules.Pause(complete, call.who)); });
    });
  }

  Reactor* ResumeSchedules(Context* context, const v1::ResumeSchedulesRequest* request,
                           v1::ResumeSchedulesResponse* response) override {
    return Unary(context, "ResumeSchedules", request, response, [=, this](const Call& call) {
      v1::ResumeSchedulesRequest complete = *request;
      Once(call, Complete(&complete), request->request_id(), response,
           [&](const Done& done) { done(desks_.schedules.Resume(complete, call.who, response)); });
    });
  }

  Reactor* RunSchedule(Context* context, const v1::RunScheduleRequest* request,
                       v1::RunScheduleResponse* response) override {
    return Unary(context, "RunSchedule", request, response, [=, this](const Call& call) {
      v1::RunScheduleRequest complete = *request;
      const absl::Status checked =
          FirstError({Complete(&complete), Name(request->cluster(), complete.mutable_cluster())});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        done(desks_.schedules.RunNow(complete, call.who, response->mutable_operation_id()));
      });
    });
  }

  Reactor* TestNotices(Context* context, const v1::TestNoticesRequest* request,
                       v1::TestNoticesResponse* response) override {
    return Unary(context, "TestNotices", request, response, [=, this](const Call& call) {
      desks_.notices.Test(call.who, [=](const absl::StatusOr<v1::NoticeAnswer>& answer) {
        if (answer.ok()) *response->mutable_answer() = *answer;
        call.finish(answer.status());
      });
    });
  }

 private:
  // Bounds the request, and names its cluster; `checked` is a further check. A schedule is one cluster's: the one that
  // is named, or the only one. Without either the whole coordinator is meant.
  template <typename Request>
  absl::Status Complete(Request* request, const absl::Status& checked = absl::OkStatus()) const {
    const std::string asked = request->cluster();
    return FirstError({CheckTexts({&request->request_id(), &request->schedule()}, {&request->why()}), checked,
                       Name(asked, request->mutable_cluster(), !request->schedule().empty())});
  }
};

}  // namespace

std::unique_ptr<grpc::Service> MakeWaveService(CoreLoop& core, CallerGate& gate, const Desks& desks) {
  return std::make_unique<WaveService>(core, gate, desks);
}

std::unique_ptr<grpc::Service> MakeScheduleService(CoreLoop& core, CallerGate& gate, const Desks& desks) {
  return std::make_unique<ScheduleService>(core, gate, desks);
}

}  // namespace jettyfleet
