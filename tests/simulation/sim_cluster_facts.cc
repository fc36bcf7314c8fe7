#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "tests/simulation/sim_address.h"
#include "tests/simulation/sim_application.h"
#include "tests/simulation/sim_cluster.h"

namespace jettyfleet {
namespace {

const char* RoleOf(SimCluster::Unit unit) {
  switch (unit) {
    case SimCluster::Unit::kInactive:
      return "Stopped";
    case SimCluster::Unit::kStarting:
      return "Starting";
    case SimCluster::Unit::kActive:
      return "Started";
    case SimCluster::Unit::kStopping:
      return "Stopping";
  }
  return "";
}

void Add(const char* task, const std::string& node, v1::Prediction* prediction) {
  v1::PredictedOperation* const operation = prediction->add_operations();
  operation->set_task(task);
  operation->set_node(node);
  if (std::string(task) != "fence") operation->set_resource(kSimResource);
}

void Place(const std::set<std::string>& nodes, v1::Prediction* prediction) {
  prediction->set_predicted(v1::ANSWER_YES);
  v1::PredictedPlacement* const placement = prediction->add_placements();
  placement->set_resource(kSimResource);
  for (const std::string& node : nodes) placement->add_nodes(node);
}

}  // namespace

std::vector<v1::Prediction> SimCluster::Predict(const std::string& name, const v1::PredictTransition& look) const {
  using Look = v1::PredictTransition;
  const Node& own = nodes_.at(name);
  std::set<std::string> running;
  std::string spare;
  for (const std::string& member : Members(own.side)) {
    const Node& node = nodes_.at(member);
    const bool may_run = !IsHeld(node, own) && MayServe(node, own.releases) && !IsBanned(node);
    if (node.believed_started || node.unit != Unit::kInactive) {
      running.insert(member);
    } else if (may_run && member != look.node() && spare.empty()) {
      spare = member;
    }
  }
  std::vector<v1::Prediction> predictions(2);
  const bool recovers =
      look.cause() == Look::CAUSE_MONITOR_FAILS && nodes_.at(look.node()).fail_count + 1 < migration_threshold;
  const bool ran = running.erase(look.node()) > 0;
  if (ran) Add(look.cause() == Look::CAUSE_NODE_LOST ? "fence" : "stop", look.node(), &predictions[0]);
  if (ran && !recovers && !spare.empty()) {
    running.insert(spare);
    Add("start", spare, &predictions[0]);
  }
  if (ran && recovers) {
    running.insert(look.node());
    Add("start", look.node(), &predictions[0]);
  }
  Place(running, &predictions[0]);
  if (ran && !recovers && spare.empty()) {
    running.insert(look.node());
    Add("start", look.node(), &predictions[1]);
  }
  Place(running, &predictions[1]);
  if (address != nullptr) address->AddPrediction(look, !recovers, &predictions[0], &predictions[1]);
  return predictions;
}

v1::ClusterFact SimCluster::ReadCluster(const std::string& name) const {
  const Node& own = nodes_.at(name);
  v1::ClusterFact fact;
  *fact.mutable_observed_at() = ToProto(LocalTime(name));
  if (!own.member) {
    fact.set_connected(v1::ANSWER_NO);
    return fact;
  }
  fact.set_connected(v1::ANSWER_YES);
  const bool quorate = HasQuorum(name);
  const auto dc = dc_.find(own.side);
  const bool dc_present = dc != dc_.end() && !dc->second.empty();
  fact.set_dc_present(dc_present ? v1::ANSWER_YES : v1::ANSWER_NO);
  if (dc_present) {
    fact.set_dc(dc->second);
    fact.set_dc_with_quorum(quorate ? v1::ANSWER_YES : v1::ANSWER_NO);
    fact.set_idle(IsIdle(own.side) ? v1::ANSWER_YES : v1::ANSWER_NO);
    fact.set_dc_state(IsIdle(own.side) ? "S_IDLE" : "S_TRANSITION_ENGINE");
  }
  const auto believed = believed_.find(own.side);
  fact.mutable_quorum()->set_quorate(quorate ? v1::ANSWER_YES : v1::ANSWER_NO);
  fact.mutable_quorum()->set_expected_votes(Configured());
  fact.mutable_quorum()->set_total_votes(believed == believed_.end() ? 0 : believed->second.size());
  fact.mutable_quorum()->set_quorum(Configured() / 2 + 1);
  fact.set_stonith_enabled(true);
  int shown = 0;
  for (const auto& [other, node] : nodes_) {
    if (node.removed) continue;
    const bool online = believed != believed_.end() && believed->second.count(other) > 0;
    v1::ClusterNodeFact* seen = fact.add_nodes();
    seen->set_name(other);
    seen->set_online(online);
    seen->set_unclean(node.unclean && !online);
    seen->set_expected_up(!node.shutting_down);
    seen->set_shutdown(node.shutting_down);
    seen->set_is_dc(dc_present && dc->second == other);
    for (const auto& [id, entry] : own.cib) {
      if (entry.kind() == v1::CibEntryFact::KIND_STANDBY_SET && entry.node() == other && IsHeld(node, own)) {
        seen->set_standby(true);
      }
    }
    if (!node.failed.empty() && quorate && !hides_failures) {
      v1::FailureFact* failure = fact.add_failures();
      failure->set_resource(kSimResource);
      failure->set_node(other);
      failure->set_operation(node.failed);
      failure->set_last_change(std::to_string(node.fail_count));
    }
    const bool runs = node.believed_started || node.unit != Unit::kInactive;
    if (!online || !runs) continue;
    v1::InstanceFact* instance = fact.add_instances();
    ++shown;
    instance->set_resource(kSimResource);
    instance->set_clone(kSimClone);
    instance->set_agent(absl::StrCat("systemd:", kSimUnit));
    instance->set_role(node.believed_started ? "Started" : RoleOf(node.unit));
    instance->set_active(true);
    instance->set_managed(true);
    instance->add_nodes(other);
  }
  for (; shown < clone_max_; ++shown) {
    v1::InstanceFact* instance = fact.add_instances();
    instance->set_resource(kSimResource);
    instance->set_clone(kSimClone);
    instance->set_agent(absl::StrCat("systemd:", kSimUnit));
    instance->set_role("Stopped");
    instance->set_managed(true);
  }
  for (const SimApplication* const other : others) other->AddInstances(&fact);
  if (address != nullptr) address->AddInstance(&fact);
  return fact;
}

v1::CibFact SimCluster::ReadCib(const std::string& name) const {
  v1::CibFact fact;
  *fact.mutable_observed_at() = ToProto(LocalTime(name));
  fact.set_configuration_digest(configuration_digest);
  for (const auto& [id, entry] : nodes_.at(name).cib) *fact.add_ours() = entry;
  for (const auto& [mark, rule] : nodes_.at(name).releases) *fact.add_release_rules() = rule;
  if (tells_configuration) *fact.add_primitives() = ResourceFact();
  if (address != nullptr) *fact.add_primitives() = address->ReadPrimitive();
  if (address != nullptr && address->follows_jetty()) {
    fact.add_colocations()->set_resource(kSimAddress);
    fact.mutable_colocations(0)->set_with(kSimClone);
  }
  return fact;
}

v1::PrimitiveFact SimCluster::ResourceFact() const {
  v1::PrimitiveFact fact;
  fact.set_id(kSimResource);
  fact.set_resource_class("systemd");
  fact.set_type(kSimUnit);
  fact.set_clone(kSimClone);
  const auto add = [&fact](const char* name, int value) {
    v1::MetaAttribute* const meta = fact.add_clone_meta();
    meta->set_name(name);
    meta->set_value(absl::StrCat(value));
  };
  add("clone-max", clone_max_);
  add("clone-node-max", 1);
  v1::OperationFact* const monitor = fact.add_operations();
  monitor->set_name("monitor");
  monitor->set_interval(absl::StrCat(monitor_seconds, "s"));
  fact.set_monitor_interval(monitor->interval());
  if (stop_time == absl::ZeroDuration()) return fact;
  // A site with a slow stop has given Pacemaker a timeout that covers it.
  v1::OperationFact* const stop = fact.add_operations();
  stop->set_name("stop");
  stop->set_interval("0s");
  stop->set_timeout(absl::StrCat(absl::ToInt64Seconds(stop_time) + 5, "s"));
  return fact;
}

v1::Prediction SimCluster::PredictCloneMax(int clone_max) const {
  std::set<std::string> running;
  for (const auto& [name, node] : nodes_) {
    if (node.member && node.unit != Unit::kInactive) running.insert(name);
  }
  v1::Prediction prediction;
  while (static_cast<int>(running.size()) > clone_max) {
    Add("stop", *running.rbegin(), &prediction);
    running.erase(std::prev(running.end()));
  }
  Place(running, &prediction);
  return prediction;
}

v1::UnitFact SimCluster::ReadUnit(const std::string& name) const {
  v1::UnitFact fact;
  *fact.mutable_observed_at() = ToProto(LocalTime(name));
  fact.set_unit(absl::StrCat(kSimUnit, ".service"));
  const Node& node = nodes_.at(name);
  switch (node.unit) {
    case Unit::kInactive:
      fact.set_active_state(node.killed ? "failed" : "inactive");
      break;
    case Unit::kStarting:
      fact.set_active_state("activating");
      break;
    case Unit::kActive:
      fact.set_active_state("active");
      *fact.mutable_active_since() = ToProto(node.active_since);
      break;
    case Unit::kStopping:
      fact.set_active_state("deactivating");
      break;
  }
  return fact;
}

v1::PortFact SimCluster::ReadPort(const std::string& name) const {
  v1::PortFact fact;
  fact.set_resource(kSimResource);
  fact.set_port(kSimPort);
  fact.set_bound(nodes_.at(name).port ? v1::ANSWER_YES : v1::ANSWER_NO);
  fact.set_bound_by_unit(fact.bound());
  return fact;
}

v1::HttpFact SimCluster::ReadHttp(const std::string& name) const {
  v1::HttpFact fact;
  fact.set_resource(kSimResource);
  const bool is_in_time = !nodes_.at(name).health_check_times_out;
  fact.set_healthy(is_in_time && Succeeds(name) ? v1::ANSWER_YES : v1::ANSWER_NO);
  if (is_in_time && Listens(name)) fact.set_status(Succeeds(name) ? 200 : 503);
  // An application that is broken does not answer itself.
  fact.set_is_servers_error_page(fact.status() == 503 && !Serves(name) && !nodes_.at(name).is_migrating);
  return fact;
}

v1::HttpFact SimCluster::ReadNext(const std::string& name) const {
  v1::HttpFact fact = ReadHttp(name);
  const bool is_filled = events_->WallNow() >= nodes_.at(name).next_at;
  if (!is_filled) fact.set_healthy(v1::ANSWER_NO);
  fact.set_status(is_filled ? 200 : 503);
  fact.set_version(is_filled ? "filled" : "still filling");
  return fact;
}

}  // namespace jettyfleet
