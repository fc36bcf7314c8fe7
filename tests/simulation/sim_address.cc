#include "tests/simulation/sim_address.h"

#include <utility>

#include "absl/algorithm/container.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kAddressMoveTime = absl::Milliseconds(400);

void AddAddressOperation(const char* task, const std::string& node, v1::Prediction* prediction) {
  v1::PredictedOperation* const operation = prediction->add_operations();
  operation->set_task(task);
  operation->set_resource(kSimAddress);
  operation->set_node(node);
}

}  // namespace

SimAddress::SimAddress(EventQueue* events, SimCluster* cluster, std::string node, bool follows_jetty)
    : events_(events), cluster_(cluster), follows_jetty_(follows_jetty), node_(std::move(node)) {}

bool SimAddress::MayRunOn(const std::string& name) const {
  const SimCluster::Node& node = cluster_->nodes().at(name);
  if (!node.member || !cluster_->MayRunOthers(name) || cluster_->BansAddress(name)) return false;
  const bool has_instance =
      node.believed_started || node.unit == SimCluster::Unit::kStarting || node.unit == SimCluster::Unit::kActive;
  return !follows_jetty_ || has_instance;
}

std::string SimAddress::Placement(const std::string& excluded) const {
  if (!node_.empty() && node_ != excluded && MayRunOn(node_)) return node_;
  if (!predicted_.empty() && predicted_ != excluded && MayRunOn(predicted_)) return predicted_;
  for (const auto& [name, unused] : cluster_->nodes()) {
    if (name != excluded && MayRunOn(name)) return name;
  }
  return "";
}

void SimAddress::Reconsider() {
  if (is_moving_ || Placement("") == node_) return;
  is_moving_ = true;
  events_->After(kAddressMoveTime, [this] {
    is_moving_ = false;
    const std::string before = std::exchange(node_, Placement(""));
    if (node_ != before) on_moved();
  });
}

v1::PrimitiveFact SimAddress::ReadPrimitive() const {
  v1::PrimitiveFact fact;
  fact.set_id(kSimAddress);
  fact.set_resource_class("ocf");
  fact.set_type("IPaddr2");
  fact.set_virtual_address("192.0.2.100");
  return fact;
}

void SimAddress::AddInstance(v1::ClusterFact* fact) const {
  const bool is_seen = absl::c_any_of(
      fact->nodes(), [this](const v1::ClusterNodeFact& node) { return node.name() == node_ && node.online(); });
  v1::InstanceFact* const instance = fact->add_instances();
  instance->set_resource(kSimAddress);
  instance->set_agent("ocf:heartbeat:IPaddr2");
  instance->set_managed(true);
  instance->set_role(is_seen ? "Started" : "Stopped");
  instance->set_active(is_seen);
  if (is_seen) instance->add_nodes(node_);
}

void SimAddress::AddPrediction(const v1::PredictTransition& question, bool instance_leaves, v1::Prediction* leaving,
                               v1::Prediction* returning) const {
  const bool node_leaves = question.cause() == v1::PredictTransition::CAUSE_STANDBY ||
                           question.cause() == v1::PredictTransition::CAUSE_NODE_LOST;
  const bool has_to_leave = node_leaves || (follows_jetty_ && instance_leaves);
  const std::string target = Placement(has_to_leave ? question.node() : "");
  if (target != node_) {
    predicted_ = target;
    // A lost node is fenced, and nothing is stopped there.
    const bool is_lost = question.cause() == v1::PredictTransition::CAUSE_NODE_LOST && node_ == question.node();
    if (!node_.empty() && !is_lost) AddAddressOperation("stop", node_, leaving);
    if (!target.empty()) AddAddressOperation("start", target, leaving);
  }
  for (v1::Prediction* const prediction : {leaving, returning}) {
    v1::PredictedPlacement* const placement = prediction->add_placements();
    placement->set_resource(kSimAddress);
    if (!target.empty()) placement->add_nodes(target);
  }
}

}  // namespace jettyfleet
