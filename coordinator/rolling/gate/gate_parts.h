// What the gates of all operations ask in the same way.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_PARTS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_PARTS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/gate/gate.h"

namespace jettyfleet {

// Lives for one judgement and borrows everything.
class GateParts {
 public:
  GateParts(const Operation& op, const ClusterView& view, const std::string& node, GateScope scope, absl::Time since,
            absl::Time now);

 protected:
  void Refuse(v1::ResultCode code, std::string text) {
    problems_.push_back({code, std::move(text), GateProblem::kFirm});
  }
  void Wait(v1::ResultCode code, std::string text) {
    problems_.push_back({code, std::move(text), GateProblem::kSettles});
  }
  void NotSeen(std::string text) {
    problems_.push_back({v1::RESULT_CODE_AGENT_NOT_REPORTING, std::move(text), GateProblem::kNotSeen});
  }

  const v1::ClusterFact& Fact() const { return dc_->report.cluster(); }
  bool IsBeforeAct() const { return scope_ == GateScope::kBeforeAct; }
  // Visited along with this one, which may be ahead of it.
  bool MayBeOut(const std::string& name) const { return IsBeforeAct() && name != node_ && out_.count(name) > 0; }

  // False after saying so: the description has no such resource.
  bool HasResource();
  // A connected node's observation, faults in force on it, and its clock.
  void JudgeHost(const std::string& name, const HostView& host);
  // False after saying why: no operation can do anything with that instance.
  bool IsOurs(const v1::InstanceFact& instance);
  // That it does what it is told, and would notice the end of a lease.
  void JudgePacemaker();
  void JudgeCib();
  void WaitForRest();
  // Of the resource; none after saying so.
  std::vector<const v1::InstanceFact*> Instances();
  // Their agents.
  void JudgeBalancers();

  const Operation& op_;
  const ClusterView& view_;
  const std::string& node_;
  const GateScope scope_;
  const absl::Time since_;
  const absl::Time now_;
  std::set<std::string> out_;  // the node itself, and those that are visited along with it
  const v1::ResourceDescription* resource_ = nullptr;
  const HostView* dc_ = nullptr;
  std::vector<GateProblem> problems_;

 private:
  // By its id: the CIB tells no operation of a rule.
  bool HoldsOutAlong(const v1::CibEntryFact& entry) const;
};

// Returns the problems that keep a node under repair in service. This gate is more lenient than the usual one
// (repair/repair.h).
std::vector<GateProblem> JudgeRepairGate(const Operation& operation, const ClusterView& view, const std::string& node,
                                         GateScope scope, absl::Time since, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_PARTS_H_
