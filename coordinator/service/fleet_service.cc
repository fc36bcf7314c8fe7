// FleetService: clusters, their descriptions and their operations.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/operation_name.h"
#include "coordinator/service/desk_services.h"

namespace jettyfleet {
namespace {

absl::Status CheckIsDrill(const v1::DrillSpec& spec) {
  if (!spec.has_rollout() && spec.scenario() != v1::SCENARIO_ROLLOUT) return absl::OkStatus();
  return absl::InvalidArgumentError("a drill does not deploy releases; use 'jettyfleet deploy'");
}

class FleetService final : public DeskService<v1::FleetService> {
 public:
  using DeskService::DeskService;

  Reactor* GetStatus(Context* context, const v1::GetStatusRequest* request, v1::GetStatusResponse* response) override {
    return UnaryNow(context, "GetStatus", request, response, [=, this](const std::string& who) {
      desks_.judge.AddOperatorsWithoutRule(who, response);
      const auto may_look_at = [&](const std::string& cluster) { return desks_.judge.MayLookAt(who, cluster); };
      return desks_.fleet.GetStatus(may_look_at, *request, response);
    });
  }

  Reactor* Discover(Context* context, const v1::DiscoverRequest* request, v1::DiscoverResponse* response) override {
    return Unary(context, "Discover", request, response,
                 [=, this](const Call& call) { desks_.fleet.Discover(*request, response, call.finish); });
  }

  Reactor* Verify(Context* context, const v1::VerifyRequest* request, v1::VerifyResponse* response) override {
    return Unary(context, "Verify", request, response,
                 [=, this](const Call& call) { desks_.fleet.Verify(*request, response, call.finish); });
  }

  Reactor* Plan(Context* context, const v1::PlanRequest* request, v1::PlanResponse* response) override {
    return Unary(context, "Plan", request, response, [=, this](const Call& call) {
      desks_.schedules.Judge(request->description(), [=, this](const std::string& path, const std::string& problem) {
        const bool shows_secrets = gate_.judge() == nullptr ||
                                   gate_.judge()->MaySeeSecrets(call.caller.identity, request->description().cluster());
        if (problem.empty()) return desks_.applies.Plan(*request, shows_secrets, response, call.finish);
        response->set_cluster(request->description().cluster());
        response->set_refused(problem);
        response->set_refused_path(path);
        call.finish(absl::OkStatus());
      });
    });
  }

  Reactor* Describe(Context* context, const v1::DescribeRequest* request, v1::DescribeResponse* response) override {
    return Unary(context, "Describe", request, response, [=, this](const Call& call) {
      std::string cluster;
      if (const absl::Status named = Name(request->cluster(), &cluster); !named.ok()) return call.finish(named);
      if (!request->stored()) return desks_.applies.Describe(cluster, request->url(), response, call.finish);
      *response->mutable_description() = desks_.registry.clusters().at(cluster).description;
      if (!response->description().resources().empty()) return call.finish(absl::OkStatus());
      call.finish(absl::NotFoundError(absl::StrCat("no description of ", cluster, " is stored; 'jettyfleet describe ",
                                                   cluster, "' makes one from the cluster")));
    });
  }

  Reactor* ListOperations(Context* context, const v1::ListOperationsRequest* request,
                          v1::ListOperationsResponse* response) override {
    return UnaryNow(context, "ListOperations", request, response, [=, this](const std::string&) {
      std::string cluster;
      const absl::Status named = Name(request->cluster(), &cluster, /*needed=*/false);
      return named.ok() ? desks_.operations.List(*request, response) : named;
    });
  }

  Reactor* GetOperation(Context* context, const v1::GetOperationRequest* request,
                        v1::OperationReport* response) override {
    return UnaryNow(context, "GetOperation", request, response, [=, this](const std::string&) {
      const std::string& id = request->operation_id();
      std::string cluster;
      if (absl::Status named = Name(request->cluster(), &cluster, id.empty()); !named.ok()) return named;
      return request->with_seconds() ? desks_.operations.GetWithSeconds(cluster, id, response)
                                     : desks_.operations.Get(cluster, id, response);
    });
  }

  Writer<v1::WatchOperationResponse>* WatchOperation(Context* context,
                                                     const v1::WatchOperationRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string&, const auto& stream) {
      std::string cluster;
      const absl::Status named = Name(request.cluster(), &cluster, request.operation_id().empty());
      named.ok() ? desks_.operations.Watch(cluster, request.operation_id(), stream) : stream->Close(named);
    };
    return Streaming<v1::WatchOperationResponse>(context, "WatchOperation", *asked, answer);
  }

  Writer<v1::ListEventsResponse>* ListEvents(Context* context, const v1::ListEventsRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string&, const auto& stream) {
      std::string cluster;  // empty: of all
      const absl::Status named = Name(request.cluster(), &cluster, /*needed=*/false);
      named.ok() ? desks_.events.List(request, stream) : stream->Close(named);
    };
    return Streaming<v1::ListEventsResponse>(context, "ListEvents", *asked, answer);
  }

  Reactor* ListEvidence(Context* context, const v1::ListEvidenceRequest* request,
                        v1::ListEvidenceResponse* response) override {
    return UnaryNow(context, "ListEvidence", request, response, [=, this](const std::string&) {
      std::string cluster;  // empty: of all
      const absl::Status named = Name(request->cluster(), &cluster, /*needed=*/false);
      if (named.ok()) *response = desks_.documents.ListEvidence(cluster);
      return named;
    });
  }

  Writer<v1::ReadEvidenceResponse>* ReadEvidence(Context* context, const v1::ReadEvidenceRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string&, const auto& stream) {
      const absl::Status bounded = CheckTexts({&request.id(), &request.cluster()}, {});
      bounded.ok() ? desks_.documents.ReadEvidence(request.cluster(), request.id(), stream) : stream->Close(bounded);
    };
    return Streaming<v1::ReadEvidenceResponse>(context, "ReadEvidence", *asked, answer);
  }

  Writer<v1::ReadConfigurationResponse>* ReadConfiguration(Context* context,
                                                           const v1::ReadConfigurationRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string&, const auto& stream) {
      std::string cluster;
      const absl::Status named = Name(request.cluster(), &cluster);
      named.ok() ? desks_.documents.ReadConfiguration(cluster, request, stream) : stream->Close(named);
    };
    return Streaming<v1::ReadConfigurationResponse>(context, "ReadConfiguration", *asked, answer);
  }

  Writer<v1::ApplyProgress>* Apply(Context* context, const v1::ApplyRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string& who, const auto& stream) {
      const absl::Status bounded = CheckTexts({&request.request_id()}, {&request.why()});
      if (!bounded.ok()) return stream->Close(bounded);
      desks_.schedules.Judge(request.description(), [=, this](const std::string& path, const std::string& problem) {
        if (problem.empty()) return desks_.applies.Apply(request, who, stream);
        stream->Close(absl::InvalidArgumentError(absl::StrCat(path, ": ", problem)));
      });
    };
    return Streaming<v1::ApplyProgress>(context, "Apply", *asked, answer);
  }

  Reactor* StartDrill(Context* context, const v1::StartDrillRequest* request,
                      v1::StartDrillResponse* response) override {
    return Unary(context, "StartDrill", request, response, [=, this](const Call& call) {
      v1::DrillSpec spec = request->spec();
      const absl::Status checked =
          FirstError({CheckTexts({&request->request_id()}, {&spec.why()}), CheckIsDrill(spec)});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        if (const absl::Status named = Complete(call.who, &spec); !named.ok()) return done(named);
        // What schedules begin they begin themselves.
        spec.clear_schedule();
        done(desks_.operations.Start(spec, response->mutable_operation_id()));
      });
    });
  }

  Reactor* DryRunDrill(Context* context, const v1::DryRunDrillRequest* request,
                       v1::DryRunDrillResponse* response) override {
    return Unary(context, "DryRunDrill", request, response, [=, this](const Call& call) {
      v1::DrillSpec spec = request->spec();
      if (const absl::Status named = Complete(call.who, &spec); !named.ok()) return call.finish(named);
      if (const absl::Status drill = CheckIsDrill(spec); !drill.ok()) return call.finish(drill);
      desks_.dry_runs.DryRun(std::move(spec), response, [=, this](const absl::Status& status) {
        if (!status.ok()) return call.finish(status);
        *response->mutable_estimate() = desks_.operations.Estimate(response->spec(), response->visits());
        desks_.directories.Prove(response->spec(), [=](const OwnDirectories::Proof& proof) {
          for (v1::PlannedVisit& visit : *response->mutable_visits()) {
            if (!proof.problem.empty()) visit.add_gate(proof.problem);
            if (!proof.unknown.empty()) visit.add_gate(proof.unknown);
          }
          call.finish(absl::OkStatus());
        });
      });
    });
  }

  Reactor* PlanRollout(Context* context, const v1::PlanRolloutRequest* request,
                       v1::PlanRolloutResponse* response) override {
    return Unary(context, "PlanRollout", request, response, [=, this](const Call& call) {
      v1::DrillSpec spec = request->spec();
      if (const absl::Status named = Complete(call.who, &spec); !named.ok()) return call.finish(named);
      desks_.rollouts.Plan(
          std::move(spec), request->compare_archives(), response, [=, this](const absl::Status& status) {
            if (!status.ok()) return call.finish(status);
            *response->mutable_estimate() = desks_.operations.Estimate(response->spec(), response->visits());
            desks_.directories.Prove(response->spec(), [=, this](const OwnDirectories::Proof& proof) {
              // An inspection also finds a file that was replaced a moment ago, or damage inside a tree.
              response->set_is_deployed_already(proof.replaced.empty() &&
                                                desks_.rollouts.HasNothingToDeploy(*response));
              for (v1::PlannedVisit& visit : *response->mutable_visits()) {
                visit.set_replaced(std::count(proof.replaced.begin(), proof.replaced.end(), visit.node()) > 0);
                if (!proof.unknown.empty()) visit.add_gate(proof.unknown);
              }
              call.finish(proof.problem.empty() ? absl::OkStatus() : absl::FailedPreconditionError(proof.problem));
            });
          });
    });
  }

  Reactor* StartRollout(Context* context, const v1::StartRolloutRequest* request,
                        v1::StartRolloutResponse* response) override {
    return Unary(context, "StartRollout", request, response, [=, this](const Call& call) {
      const absl::Status bounded = CheckTexts({&request->request_id()}, {&request->spec().why()});
      Once(call, bounded, request->request_id(), response, [&](const Done& done) {
        v1::StartRolloutRequest complete = *request;
        if (const absl::Status named = Complete(call.who, complete.mutable_spec()); !named.ok()) return done(named);
        desks_.rollouts.Start(std::move(complete), response, done);
      });
    });
  }

  Reactor* RollbackRollout(Context* context, const v1::RollbackRolloutRequest* request,
                           v1::RollbackRolloutResponse* response) override {
    return Unary(context, "RollbackRollout", request, response, [=, this](const Call& call) {
      v1::RollbackRolloutRequest complete = *request;
      const absl::Status checked = FirstError(
          {CheckTexts({&request->request_id(), &request->operation_id(), &request->cluster(), &request->resource(),
                       &request->after_stop_of()},
                      {&request->why(), &request->to()}),
           request->resource().empty() ? absl::OkStatus() : Name(request->cluster(), complete.mutable_cluster())});
      Once(call, checked, request->request_id(), response,
           [&](const Done& done) { done(desks_.rollouts.Rollback(complete, call.who, response)); });
    });
  }

  Reactor* PauseOperation(Context* context, const v1::PauseOperationRequest* request,
                          v1::PauseOperationResponse* response) override {
    return Change(context, "PauseOperation", request, response, [=, this](const std::string& who) {
      return desks_.operations.SetPause(request->operation_id(), /*pause=*/true, who, request->why());
    });
  }

  Reactor* ResumeOperation(Context* context, const v1::ResumeOperationRequest* request,
                           v1::ResumeOperationResponse* response) override {
    return Change(context, "ResumeOperation", request, response, [=, this](const std::string& who) {
      const absl::Status bounded = CheckTexts({&request->version()}, {});
      return bounded.ok() ? desks_.rollouts.GoOn(*request, who, response->mutable_operation_id()) : bounded;
    });
  }

  Reactor* AbortOperation(Context* context, const v1::AbortOperationRequest* request,
                          v1::AbortOperationResponse* response) override {
    return Unary(context, "AbortOperation", request, response, [=, this](const Call& call) {
      std::string cluster;
      const absl::Status checked = FirstError(
          {CheckTexts({&request->request_id(), &request->operation_id(), &request->kind()}, {&request->why()}),
           Name(request->cluster(), &cluster, request->operation_id().empty())});
      Once(call, checked, request->request_id(), response,
           [&](const Done& done) { done(Abort(*request, cluster, call.who, response)); });
    });
  }

  Reactor* ReturnNode(Context* context, const v1::ReturnNodeRequest* request,
                      v1::ReturnNodeResponse* response) override {
    return Unary(context, "ReturnNode", request, response, [=, this](const Call& call) {
      const absl::Status checked =
          FirstError({CheckTexts({&request->request_id(), &request->cluster(), &request->node()}, {&request->why()}),
                      Name(request->cluster(), response->mutable_cluster())});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        desks_.readmission.Return(response->cluster(), *request, call.who, response, done);
      });
    });
  }

  Reactor* TakeBalancerOut(Context* context, const v1::TakeBalancerOutRequest* request,
                           v1::TakeBalancerOutResponse* response) override {
    return Unary(context, "TakeBalancerOut", request, response, [=, this](const Call& call) {
      const absl::Status checked =
          FirstError({CheckTexts({&request->request_id(), &request->cluster(), &request->node()}, {&request->why()}),
                      Name(request->cluster(), response->mutable_cluster())});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        done(desks_.readmission.TakeBalancerOut(response->cluster(), *request, call.who));
      });
    });
  }

  Reactor* Restore(Context* context, const v1::RestoreRequest* request, v1::RestoreResponse* response) override {
    return Unary(context, "Restore", request, response, [=, this](const Call& call) {
      std::string cluster;
      const absl::Status checked =
          FirstError({CheckTexts({&request->request_id()}, {&request->why()}), Name(request->cluster(), &cluster)});
      Once(call, checked, request->request_id(), response, [&](const Done& done) {
        const absl::Status newer = request->take_over() ? desks_.fleet.Outrank(cluster) : absl::OkStatus();
        if (!newer.ok()) return done(newer);
        desks_.changes.Restore(cluster, call.who, request->why(), request->take_over(), response, done);
      });
    });
  }

 private:
  // Names the cluster where the caller left that to us, and says who asks. NOT_FOUND, INVALID_ARGUMENT: there is none,
  // or more than one that it could be.
  absl::Status Complete(const std::string& who, v1::DrillSpec* spec) const {
    spec->set_who(who);
    return Name(std::string(spec->cluster()), spec->mutable_cluster());
  }

  absl::Status Abort(const v1::AbortOperationRequest& request, const std::string& cluster, const std::string& who,
                     v1::AbortOperationResponse* response) {
    // Without an id the drill or rollout is meant that runs there.
    const std::string id =
        request.operation_id().empty() ? desks_.operations.RunningOn(cluster) : request.operation_id();
    if (id.empty()) return absl::NotFoundError(absl::StrCat("no drill or rollout is running on ", cluster));
    if (request.operation_id().empty() && !request.kind().empty() && OperationKindOf(id) != request.kind()) {
      return absl::NotFoundError(absl::StrCat("no ", request.kind(), " is running on ", cluster, ", but ",
                                              OperationKindOf(id), " ", id, " is; abort it with '", AbortCommand(id),
                                              "'"));
    }
    response->set_operation_id(id);
    return desks_.claims.Abort(cluster, id, request.why().empty() ? who : absl::StrCat(who, ": ", request.why()));
  }
};

}  // namespace

std::unique_ptr<grpc::Service> MakeFleetService(CoreLoop& core, CallerGate& gate, const Desks& desks) {
  return std::make_unique<FleetService>(core, gate, desks);
}

}  // namespace jettyfleet
