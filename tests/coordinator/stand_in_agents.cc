#include "tests/coordinator/stand_in_agents.h"

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/tls/credentials.h"

namespace jettyfleet {

StandInAgents::StandInAgents(const ClusterView& view, const TestFleet& fleet, int port) {
  const auto add = [&](const std::string& name, const HostView& host, bool is_balancer) {
    Agent& agent = agents_.emplace_back();
    agent.host = name;
    agent.report = host.report;
    const auto credentials = PeerCredentials(fleet.Material(is_balancer ? Role::kLb : Role::kAgent, name));
    EXPECT_TRUE(credentials.ok()) << credentials.status();
    agent.stub = v1::AgentService::NewStub(grpc::CreateChannel(absl::StrCat("127.0.0.1:", port), *credentials));
    v1::Hello hello;
    hello.set_protocol_min(1);
    hello.set_protocol_max(1);
    hello.set_host(name);
    if (!is_balancer) hello.set_cluster("blue");
    hello.set_kind(is_balancer ? v1::Hello::KIND_LOAD_BALANCER : v1::Hello::KIND_NODE);
    hello.set_boot_id("boot-1");
    hello.set_restart_sequence(1);
    agent.thread = std::thread([this, &agent, hello] { Serve(&agent, hello); });
  };
  for (const auto& [name, host] : view.nodes) add(name, host, false);
  for (const auto& [name, host] : view.load_balancers) add(name, host, true);
}

StandInAgents::~StandInAgents() {
  for (Agent& agent : agents_) agent.context.TryCancel();
  for (Agent& agent : agents_) agent.thread.join();
}

void StandInAgents::Change(const std::string& host, const std::function<void(v1::HostReport*)>& change) {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (Agent& agent : agents_) {
    if (agent.host != host) continue;
    change(&agent.report);
    Report(&agent);
  }
}

void StandInAgents::AnswerLate(const std::string& kind, const std::string& until) {
  const std::lock_guard<std::mutex> lock(mutex_);
  late_kind_ = kind;
  late_until_ = until;
}

std::vector<std::string> StandInAgents::Told() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return told_;
}

std::vector<v1::Ping> StandInAgents::PingsOf(const std::string& host) const {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const Agent& agent : agents_) {
    if (agent.host == host) return agent.pings;
  }
  return {};
}

void StandInAgents::Serve(Agent* agent, const v1::Hello& hello) {
  v1::AgentMessage first;
  *first.mutable_hello() = hello;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    agent->stream = agent->stub->Session(&agent->context);
    agent->stream->Write(first);
  }
  for (v1::CoordinatorMessage message; agent->stream->Read(&message);) {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (message.has_welcome()) Report(agent);
    if (message.has_action()) Act(agent, message.action());
    v1::AgentMessage answer;
    if (message.has_observe()) {
      Report(agent);
      answer.mutable_observe_done()->set_id(message.observe().id());
    } else if (message.has_ping()) {
      agent->pings.push_back(message.ping());
      answer.mutable_pong()->set_id(message.ping().id());
    } else {
      continue;
    }
    agent->stream->Write(answer);
  }
  agent->stream->Finish();
}

void StandInAgents::Report(Agent* agent) {
  const google::protobuf::Timestamp now = ToProto(absl::Now());
  if (agent->report.has_cluster()) *agent->report.mutable_cluster()->mutable_observed_at() = now;
  for (v1::LbServerFact& server : *agent->report.mutable_lb_servers()) *server.mutable_observed_at() = now;
  v1::AgentMessage message;
  *message.mutable_snapshot() = agent->report;
  if (agent->stream != nullptr) agent->stream->Write(message);
}

void StandInAgents::SetServer(Agent* agent, const v1::Action& action) {
  const v1::SetLbServer& set = action.set_lb_server();
  const bool is_ready = set.state() == v1::LbServerFact::ADMIN_STATE_READY;
  for (v1::LbServerFact& server : *agent->report.mutable_lb_servers()) {
    if (server.backend() != set.backend() || server.server() != set.server()) continue;
    server.set_admin_state(set.state());
    server.set_status(is_ready ? "UP" : set.state() == v1::LbServerFact::ADMIN_STATE_DRAIN ? "DRAIN" : "MAINT");
  }
  agent->report.clear_leases();
  if (is_ready) return;
  v1::LeaseFact* const lease = agent->report.add_leases();
  lease->set_id(set.lease_id());
  lease->set_operation_id(action.operation_id());
  lease->set_kind("lb-server");
  lease->set_target(absl::StrCat(set.backend(), "/", set.server()));
  *lease->mutable_ends_at() = ToProto(absl::Now() + FromProto(set.duration()));
}

void StandInAgents::Act(Agent* agent, const v1::Action& action) {
  const google::protobuf::FieldDescriptor* const kind = v1::Action::GetReflection()->GetOneofFieldDescriptor(
      action, v1::Action::GetDescriptor()->FindOneofByName("kind"));
  told_.push_back(absl::StrCat(kind->name(), " to ", agent->host));
  v1::AgentMessage answer;
  v1::ActionResult& result = *answer.mutable_result();
  result.set_action_id(action.id());
  result.set_outcome(v1::ActionResult::OUTCOME_DONE);
  if (action.has_set_lb_server()) {
    SetServer(agent, action);
    result.set_until_checked(action.set_lb_server().until_checked());
  }
  for (const v1::InspectedResource& resource : action.inspect().resources()) {
    result.mutable_inspection()->add_resources()->set_resource(resource.resource());
  }
  // One CIB for all of them.
  for (Agent& node : agents_) {
    if (!node.report.has_cib()) continue;
    if (action.has_release_lock()) node.report.mutable_cib()->clear_ours();
    if (!action.has_acquire_lock()) continue;
    v1::CibEntryFact* const lock = node.report.mutable_cib()->add_ours();
    lock->set_kind(v1::CibEntryFact::KIND_LOCK);
    lock->set_id("jettyfleet-lock");
    lock->set_holder(action.acquire_lock().holder());
    lock->set_operation_id(action.operation_id());
    *lock->mutable_ends_at() = ToProto(absl::Now() + FromProto(action.acquire_lock().duration()));
  }
  if (kind->name() == late_kind_) {
    late_answers_.emplace_back(agent, answer);
    return;
  }
  Report(agent);
  if (kind->name() == late_until_) {
    for (auto& [late, held] : std::exchange(late_answers_, {})) late->stream->Write(held);
  }
  agent->stream->Write(answer);
}

}  // namespace jettyfleet
