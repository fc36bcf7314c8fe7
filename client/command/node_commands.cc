#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "common/pacemaker_versions.h"
#include "common/proto_time.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLook = absl::Seconds(1);
// The agent starts the cluster, and Pacemaker Jetty; who is slower is told of by notifications.
constexpr absl::Duration kReturn = absl::Minutes(15);

// Empty: the node is back, and nothing is wrong that no operation plans.
std::string WhatIsMissing(const v1::ClusterStatus& cluster, const std::string& node) {
  const auto host = std::find_if(cluster.nodes().begin(), cluster.nodes().end(),
                                 [&node](const v1::HostStatus& one) { return one.host() == node; });
  if (host == cluster.nodes().end() || !host->connected())
    return absl::StrCat("the agent of ", node, " is not connected");
  if (std::string phase = TaskPhaseText(host->report().maintenance()); !phase.empty()) return phase;
  for (const v1::QuarantinedNode& quarantine : cluster.quarantined()) {
    if (quarantine.node() == node) return absl::StrCat("the health check and smoke test of ", quarantine.resource());
  }
  for (const std::string& problem : cluster.unplanned_problems()) {
    // Waiting does not end a difference between the nodes' releases.
    if (!absl::c_linear_search(cluster.release_problems(), problem)) return problem;
  }
  return "";
}

// Returns true after printing the problem if the node has failed a smoke test.
bool ReportFailedSmokeTest(Session& session, const v1::ClusterStatus& cluster, const std::string& node) {
  for (const v1::QuarantinedNode& quarantine : cluster.quarantined()) {
    if (quarantine.node() != node || quarantine.problem().empty()) continue;
    for (const std::string& line : quarantine.output()) session.console().err << "  " << Harmless(line) << "\n";
    PrintError(session.console(), absl::StrCat(quarantine.resource(), " on ", node,
                                               quarantine.has_clients() ? " still receives client traffic, although "
                                                                        : " stays out of service, because ",
                                               quarantine.problem(),
                                               quarantine.has_new_release() && !quarantine.next_command().empty()
                                                   ? absl::StrCat("; run '", quarantine.next_command(), "'")
                                                   : "; fix the problem and run this command again",
                                               ". If the test is wrong, add --skip-smoke-test"));
    return true;
  }
  return false;
}

// Returns an empty report if there is none, or if it cannot be read.
v1::OperationReport NewestOperationOf(Session& session, const std::string& cluster) {
  v1::GetOperationRequest request;
  request.set_cluster(cluster);
  v1::OperationReport report;
  return session.Call(&FleetStub::GetOperation, request, &report).ok() ? report : v1::OperationReport();
}

bool IsCatchUpOf(const v1::OperationReport& report, const std::string& node) {
  const v1::DrillSpec& spec = report.spec();
  return spec.rollout().catches_up() && spec.nodes_size() == 1 && spec.nodes(0) == node;
}

bool HasReplacedFiles(const v1::OperationReport& catch_up) {
  return catch_up.nodes_size() == 1 && !catch_up.nodes(0).release().before_sha256().empty();
}

// Returns an empty status if the cluster cannot be read. The request that follows then reports why.
v1::ClusterStatus ReadStatusOf(Session& session, const std::string& cluster) {
  v1::GetStatusRequest request;
  request.set_cluster(cluster);
  // Two clusters are enough to see that the name is missing.
  if (cluster.empty()) request.set_worst(2);
  v1::GetStatusResponse status;
  const bool is_read = session.Call(&FleetStub::GetStatus, request, &status).ok() && status.clusters_size() == 1;
  return is_read ? status.clusters(0) : v1::ClusterStatus();
}

bool IsOnlyLoadBalancer(const v1::ClusterStatus& cluster, const std::string& host) {
  const auto is_it = [&host](const v1::HostStatus& one) { return one.host() == host; };
  return std::any_of(cluster.load_balancers().begin(), cluster.load_balancers().end(), is_it) &&
         std::none_of(cluster.nodes().begin(), cluster.nodes().end(), is_it);
}

ExitCode TakeLoadBalancerOut(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::TakeBalancerOutRequest>(arguments);
  *request.mutable_duration() = ToProto(arguments.out_for);
  v1::TakeBalancerOutResponse response;
  InterruptWatch interrupts;
  const grpc::Status taken = StartInTurn(session, interrupts, arguments.cluster, arguments.wait, [&] {
    request.set_request_id(RandomUuid());
    return session.Call(&FleetStub::TakeBalancerOut, request, &response);
  });
  if (!taken.ok()) return session.FailMutation(taken, "jettyfleet status");
  const std::string host = Harmless(arguments.node);
  return session.Print(
      response,
      absl::StrCat(host, " is out of service: operations will not wait for this load balancer or drain its servers.\n",
                   "Do not send client traffic to it until you have run: jettyfleet node back ", host, "\n"));
}

void WarnIfItCannotRejoin(Session& session, const v1::ClusterStatus& cluster, const std::string& node) {
  for (const v1::HostStatus& host : cluster.nodes()) {
    if (host.host() != cluster.dc() || !IsLastOfOldestVersion(host.report().cluster(), node)) continue;
    session.console().err
        << "warning: " << Harmless(node)
        << " is the last node with the older Pacemaker version, and cannot rejoin the cluster until it is upgraded"
        << std::endl;
  }
}

}  // namespace

ExitCode RunNodeOut(Session& session, const Arguments& arguments) {
  const std::string& node = arguments.node;
  const v1::ClusterStatus cluster = ReadStatusOf(session, arguments.cluster);
  if (IsOnlyLoadBalancer(cluster, node)) return TakeLoadBalancerOut(session, arguments);
  WarnIfItCannotRejoin(session, cluster, node);
  v1::DrillSpec spec;
  spec.set_cluster(arguments.cluster);
  spec.set_scenario(v1::SCENARIO_ROLLOUT);
  spec.add_nodes(node);
  spec.set_why(arguments.why);
  *spec.mutable_rollout()->mutable_task()->mutable_by_hand() = ToProto(arguments.out_for);
  const ExitCode out = StartOperation(session, &FleetStub::StartRollout, spec, arguments, "jettyfleet status");
  if (out != kExitYes || session.json()) return out;
  session.console().out
      << "\n"
      << Harmless(node) << " has left the cluster, and will not be fenced: you may switch it off.\n"
      << "Its cluster services stay stopped, even after a reboot, until you run: jettyfleet node back "
      << Harmless(node) << std::endl;
  return out;
}

ExitCode RunNodeBack(Session& session, const Arguments& arguments) {
  const std::string& node = arguments.node;
  v1::ReturnNodeResponse response;
  auto request = RequestOf<v1::ReturnNodeRequest>(arguments);
  request.set_skip_smoke_test(arguments.skip_smoke_test);
  const std::string earlier_operation = NewestOperationOf(session, arguments.cluster).id();
  const grpc::Status returned = session.Call(&FleetStub::ReturnNode, request, &response);
  if (!returned.ok()) return session.FailMutation(returned, "jettyfleet status");
  if (response.is_load_balancer()) return RunVerify(session, {.cluster = response.cluster()});
  std::string missing;
  for (const absl::Time end = absl::Now() + kReturn; absl::Now() < end; absl::SleepFor(kLook)) {
    v1::GetStatusRequest look;
    look.set_cluster(response.cluster());
    v1::GetStatusResponse status;
    const grpc::Status looked = session.Call(&FleetStub::GetStatus, look, &status);
    if (looked.ok() && !status.clusters().empty() && ReportFailedSmokeTest(session, status.clusters(0), node)) {
      return kExitNo;
    }
    const std::string now = !looked.ok()                ? looked.error_message()
                            : status.clusters().empty() ? "the cluster is unknown"
                                                        : WhatIsMissing(status.clusters(0), node);
    const v1::OperationReport newest = NewestOperationOf(session, response.cluster());
    const bool has_caught_up = newest.id() != earlier_operation && IsCatchUpOf(newest, node);
    if (has_caught_up && now.empty() && HasReplacedFiles(newest) && !session.json()) {
      session.console().out << "note: " << Harmless(newest.id()) << " has replaced the release on " << Harmless(node)
                            << " with that of the other nodes" << std::endl;
    }
    // Somebody else's node may still be out.
    if (now.empty() && !status.clusters(0).planned().empty()) break;
    if (now.empty()) return RunVerify(session, {.cluster = response.cluster()});
    if (has_caught_up &&
        (newest.state() == v1::OPERATION_STATE_REFUSED || newest.state() == v1::OPERATION_STATE_FAILED)) {
      return FailWith(session.console(), absl::StrCat(node, " may not serve yet: ", newest.reason()), kExitNo);
    }
    if (now != missing && !session.json()) session.console().out << "waiting: " << Harmless(now) << std::endl;
    missing = now;
  }
  if (missing.empty()) return kExitYes;
  PrintError(session.console(),
             absl::StrCat("gave up waiting for ", node, " after ", absl::FormatDuration(kReturn), ": ", missing));
  return kExitNo;
}

}  // namespace jettyfleet
