// A coordinator for the client's tests: answers what it is told to, and remembers what it was asked.
#ifndef JETTYFLEET_TESTS_CLIENT_FAKE_FLEET_SERVICE_H_
#define JETTYFLEET_TESTS_CLIENT_FAKE_FLEET_SERVICE_H_

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {

// Set the answers before the first call, except where a method says otherwise. `status` ends every call.
class FakeFleetService final : public v1::FleetService::Service {
 public:
  grpc::Status status;
  v1::GetStatusResponse cluster_status;
  v1::PlanResponse plan;
  v1::DescribeResponse described;
  v1::VerifyResponse verification;
  v1::RestoreResponse restoration;
  v1::OperationReport operation;
  v1::ListOperationsResponse operations;
  v1::PlanRolloutResponse rollout_plan;
  v1::DryRunDrillResponse dry_run;
  std::vector<v1::ApplyProgress> apply_progress;
  // One stream of reports after another; each but the last ends with UNAVAILABLE.
  std::vector<std::vector<v1::OperationReport>> watches;
  // The same with events; the last stays open until the client leaves where `follow` is asked for.
  std::vector<std::vector<v1::JournalRecord>> events;
  // The last watch stays open until the client leaves.
  bool watch_goes_on = false;

  v1::StartDrillRequest started;
  std::vector<v1::DryRunDrillRequest> dry_runs;
  v1::PlanRolloutRequest planned_rollout;
  v1::StartRolloutRequest started_rollout;
  std::vector<std::string> rollouts_started_on;
  // So many times, whoever asks for the status is told that another operation has the cluster, and until then none
  // starts.
  int busy_looks = 0;
  // So many calls end as they do while the coordinator stops.
  int cancelled_status_calls = 0;
  int cancelled_rollout_starts = 0;
  // The cluster on which no rollout would be taken.
  std::string refuses_plan_of;
  v1::RollbackRolloutRequest rolled_back;
  v1::PauseOperationRequest paused;
  v1::ResumeOperationRequest resumed;
  v1::AbortOperationRequest aborted;
  v1::ApplyRequest applied;
  // Apply is refused this many times before it answers with `status`.
  int apply_refusals = 0;
  // If this is set, every answer of Describe has one node more than the one before.
  bool description_keeps_changing = false;
  v1::DescribeRequest describe_request;
  v1::RestoreRequest restored;
  std::function<void(const v1::DrillSpec&)> on_drill;
  v1::GetOperationRequest got;
  std::vector<v1::WatchOperationRequest> watched;
  std::vector<v1::ListEventsRequest> listed;

  // Blocks until a stream that stays open has sent all it has.
  void WaitUntilHeld() {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [this] { return held_; });
  }

  // One cluster a page, where pages are asked for.
  grpc::Status GetStatus(grpc::ServerContext*, const v1::GetStatusRequest* request,
                         v1::GetStatusResponse* response) override {
    if (cancelled_status_calls-- > 0) return {grpc::CANCELLED, "CANCELLED"};
    *response = cluster_status;
    if (busy_looks > 0) {
      --busy_looks;
      response->add_clusters()->set_running_operation("d-9");
      return status;
    }
    if (!request->in_pages() || cluster_status.clusters().empty()) return status;
    int page = 0;
    while (!request->after().empty() && cluster_status.clusters(page++).cluster() != request->after()) continue;
    response->clear_clusters();
    *response->add_clusters() = cluster_status.clusters(page);
    if (page + 1 < cluster_status.clusters_size()) response->set_next(cluster_status.clusters(page).cluster());
    return status;
  }
  grpc::Status Describe(grpc::ServerContext*, const v1::DescribeRequest* request,
                        v1::DescribeResponse* response) override {
    describe_request = *request;
    if (description_keeps_changing) described.mutable_description()->add_nodes("node-04");
    *response = described;
    return status;
  }
  grpc::Status Plan(grpc::ServerContext*, const v1::PlanRequest*, v1::PlanResponse* response) override {
    *response = plan;
    return status;
  }
  grpc::Status Discover(grpc::ServerContext*, const v1::DiscoverRequest*, v1::DiscoverResponse*) override {
    return status;
  }
  grpc::Status Verify(grpc::ServerContext*, const v1::VerifyRequest*, v1::VerifyResponse* response) override {
    *response = verification;
    return status;
  }
  grpc::Status ListOperations(grpc::ServerContext*, const v1::ListOperationsRequest* request,
                              v1::ListOperationsResponse* response) override {
    for (const v1::OperationReport& report : operations.operations()) {
      const std::string& cluster = report.spec().cluster();
      if (cluster.empty() || request->cluster().empty() || cluster == request->cluster()) {
        *response->add_operations() = report;
      }
    }
    *response->add_operations() = operation;
    return status;
  }
  grpc::Status GetOperation(grpc::ServerContext*, const v1::GetOperationRequest* request,
                            v1::OperationReport* response) override {
    got = *request;
    *response = operation;
    return status;
  }
  grpc::Status StartDrill(grpc::ServerContext*, const v1::StartDrillRequest* request,
                          v1::StartDrillResponse* response) override {
    if (busy_looks > 0) return {grpc::StatusCode::FAILED_PRECONDITION, "d-9 is running"};
    started = *request;
    if (on_drill) on_drill(request->spec());
    response->set_operation_id("d-1");
    return status;
  }
  grpc::Status DryRunDrill(grpc::ServerContext*, const v1::DryRunDrillRequest* request,
                           v1::DryRunDrillResponse* response) override {
    dry_runs.push_back(*request);
    *response = dry_run;
    return status;
  }
  grpc::Status PlanRollout(grpc::ServerContext*, const v1::PlanRolloutRequest* request,
                           v1::PlanRolloutResponse* response) override {
    planned_rollout = *request;
    *response = rollout_plan;
    if (!refuses_plan_of.empty() && request->spec().cluster() == refuses_plan_of) {
      return {grpc::StatusCode::FAILED_PRECONDITION, "no DC with quorum is heard"};
    }
    return status;
  }
  grpc::Status StartRollout(grpc::ServerContext*, const v1::StartRolloutRequest* request,
                            v1::StartRolloutResponse* response) override {
    if (cancelled_rollout_starts-- > 0) return {grpc::CANCELLED, "CANCELLED"};
    started_rollout = *request;
    rollouts_started_on.push_back(request->spec().cluster());
    response->set_operation_id("ro-1");
    return status;
  }
  grpc::Status RollbackRollout(grpc::ServerContext*, const v1::RollbackRolloutRequest* request,
                               v1::RollbackRolloutResponse* response) override {
    rolled_back = *request;
    response->set_operation_id("ro-2");
    return status;
  }
  grpc::Status PauseOperation(grpc::ServerContext*, const v1::PauseOperationRequest* request,
                              v1::PauseOperationResponse*) override {
    paused = *request;
    return status;
  }
  grpc::Status ResumeOperation(grpc::ServerContext*, const v1::ResumeOperationRequest* request,
                               v1::ResumeOperationResponse* response) override {
    resumed = *request;
    response->set_operation_id(request->operation_id() == "ro-2" ? "ro-2-part2" : request->operation_id());
    return status;
  }
  grpc::Status AbortOperation(grpc::ServerContext*, const v1::AbortOperationRequest* request,
                              v1::AbortOperationResponse* response) override {
    aborted = *request;
    response->set_operation_id("d-1");
    return status;
  }
  grpc::Status Restore(grpc::ServerContext*, const v1::RestoreRequest* request,
                       v1::RestoreResponse* response) override {
    restored = *request;
    *response = restoration;
    return status;
  }
  grpc::Status Apply(grpc::ServerContext*, const v1::ApplyRequest* request,
                     grpc::ServerWriter<v1::ApplyProgress>* writer) override {
    applied = *request;
    if (apply_refusals-- > 0) return {grpc::FAILED_PRECONDITION, "node-04 is not a member yet"};
    for (const v1::ApplyProgress& progress : apply_progress) writer->Write(progress);
    return status;
  }
  grpc::Status WatchOperation(grpc::ServerContext* context, const v1::WatchOperationRequest* request,
                              grpc::ServerWriter<v1::WatchOperationResponse>* writer) override {
    watched.push_back(*request);
    if (watched.size() > watches.size()) return status;
    for (const v1::OperationReport& report : watches[watched.size() - 1]) {
      v1::WatchOperationResponse response;
      *response.mutable_report() = report;
      writer->Write(response);
    }
    if (watched.size() < watches.size()) return {grpc::UNAVAILABLE, "shutting down"};
    if (watch_goes_on) Hold(context);
    return status;
  }
  grpc::Status ListEvents(grpc::ServerContext* context, const v1::ListEventsRequest* request,
                          grpc::ServerWriter<v1::ListEventsResponse>* writer) override {
    listed.push_back(*request);
    if (listed.size() > events.size()) return status;
    for (const v1::JournalRecord& event : events[listed.size() - 1]) {
      v1::ListEventsResponse response;
      *response.mutable_event() = event;
      writer->Write(response);
    }
    if (listed.size() < events.size()) return {grpc::UNAVAILABLE, "shutting down"};
    if (request->follow() && status.ok()) Hold(context);
    return status;
  }

 private:
  // gRPC's synchronous server has no call that waits for the client to leave.
  void Hold(grpc::ServerContext* context) {
    std::unique_lock<std::mutex> lock(mutex_);
    held_ = true;
    changed_.notify_all();
    while (!context->IsCancelled()) changed_.wait_for(lock, std::chrono::milliseconds(5));
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool held_ = false;  // guarded by mutex_
};

// Serves it without TLS on a free port of the loopback address.
class FakeCoordinator {
 public:
  FakeCoordinator() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    // As the coordinator has it: clients may ping, so a quiet stream stays open.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 5000);
    builder.RegisterService(&service);
    server_ = builder.BuildAndStart();
  }

  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

  FakeFleetService service;

 private:
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_CLIENT_FAKE_FLEET_SERVICE_H_
