// A virtual IP that Pacemaker manages. It is sticky: it moves only if its node may no longer have it.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_ADDRESS_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_ADDRESS_H_

#include <functional>
#include <string>

#include "absl/time/time.h"
#include "proto/action.pb.h"
#include "proto/observation.pb.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/sim_cluster.h"

namespace jettyfleet {

inline constexpr char kSimAddress[] = "vip";

class SimAddress {
 public:
  // The address starts on `node`. If it `follows_jetty`, a colocation keeps it on a node with an instance. Otherwise it
  // leaves only with the whole node.
  SimAddress(EventQueue* events, SimCluster* cluster, std::string node, bool follows_jetty);

  // Returns an empty string while the address runs nowhere.
  const std::string& node() const { return node_; }
  bool follows_jetty() const { return follows_jetty_; }
  bool IsMoving() const { return is_moving_; }

  // Starts a move if the cluster has changed so that the address belongs elsewhere.
  void Reconsider();

  v1::PrimitiveFact ReadPrimitive() const;
  void AddInstance(v1::ClusterFact* fact) const;
  // Adds what crm_simulate says about the address. `instance_leaves` is false if Jetty is restarted in place.
  void AddPrediction(const v1::PredictTransition& question, bool instance_leaves, v1::Prediction* leaving,
                     v1::Prediction* returning) const;

  std::function<void()> on_moved;

 private:
  bool MayRunOn(const std::string& node) const;
  // Returns the node on which the address belongs if it cannot be on `excluded`.
  std::string Placement(const std::string& excluded) const;

  EventQueue* const events_;
  SimCluster* const cluster_;
  const bool follows_jetty_;
  std::string node_;
  // The cluster moves the address to where crm_simulate has said, because both use the same scheduler.
  mutable std::string predicted_;
  bool is_moving_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_ADDRESS_H_
