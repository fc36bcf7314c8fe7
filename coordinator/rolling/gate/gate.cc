#include "coordinator/rolling/gate/gate.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/leads_to.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/placement.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/plan/planner.h"
#include "coordinator/rolling/gate/gate_parts.h"
#include "coordinator/rolling/gate/mixed_versions.h"
#include "coordinator/rolling/gate/unmanaged.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// As VotesProblem, where votes are missing already, which somebody knows of.
std::string MarginProblem(const v1::QuorumFact& quorum) {
  if (quorum.total_votes() > quorum.quorum()) return "";
  return absl::StrCat("the cluster would lose quorum if it lost one vote (votes present: ", quorum.total_votes(),
                      ", required: ", quorum.quorum(), ")");
}

class Gate : private GateParts {
 public:
  using GateParts::GateParts;

  std::vector<GateProblem> Judge() {
    if (!HasResource()) return std::move(problems_);
    dc_ = DcView(view_);
    if (op_.policy.may_fence && node_ == view_.coordinator_node) {
      Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
             absl::StrCat("the coordinator runs on node ", node_,
                          ", which this drill may fence; select the other nodes with --node"));
    }
    JudgeAgents();
    if (dc_ == nullptr) {
      Wait(v1::RESULT_CODE_QUORUM_AT_RISK, "no DC with quorum, or the nodes disagree about the DC");
      return std::move(problems_);
    }
    JudgeViews();
    JudgeNodes();
    JudgeCluster();
    for (const std::string& problem : UnmanagedProblems(op_, view_.description, dc_->report, node_))
      Refuse(v1::RESULT_CODE_UNSAFE_SETUP, problem);
    const std::vector<Application> applications = ApplicationsOf(op_, view_);
    JudgeInstances(applications.front());
    JudgeCib();
    JudgeBalancers();
    JudgeLeases();
    JudgeAllServers();
    JudgeDrainIdle();
    for (const Application& application : applications) {
      if (application.is_own) continue;
      resource_ = application.resource;
      JudgeInstances(application);
      JudgeBalancers();
      if (IsBalanced(view_.description, resource_->name())) JudgeAllServers();
    }
    return std::move(problems_);
  }

 private:
  void JudgeAllServers() {
    for (const std::string& name : StartedOn(Fact(), *resource_)) {
      if (!MayBeOut(name)) JudgeServers(name);
    }
  }

  void JudgeDrainIdle() {
    if (FromProto(op_.spec.drain_idle()) == absl::ZeroDuration() || op_.Touched()) return;
    const std::string why = WhySessionsCannotBeDrained(view_, op_.policy.empties_node ? "" : resource_->name(), "");
    if (why.empty()) return;
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
           absl::StrCat("--drain-idle would have no effect, because ", why, "; leave it out"));
  }

  void JudgeAgents() {
    std::set<std::string> wanted(view_.description.nodes().begin(), view_.description.nodes().end());
    if (dc_ != nullptr) {
      for (const v1::ClusterNodeFact& node : Fact().nodes()) wanted.insert(node.name());
    }
    for (const std::string& name : wanted) {
      const HostView* host = ConnectedNode(view_, name);
      if (host != nullptr) {
        JudgeHost(name, *host);
      } else if (!op_.IsAbsent(name)) {
        Wait(v1::RESULT_CODE_AGENT_NOT_REPORTING, absl::StrCat("the agent of node ", name, " is not connected"));
      }
    }
  }

  // Every connected node has to see the same cluster.
  void JudgeViews() {
    for (const auto& [name, host] : view_.nodes) {
      if (!host.connected) continue;
      const v1::ClusterFact& fact = host.report.cluster();
      // It may be on its way back; what it sees until then is its own affair.
      if (op_.IsAbsent(name)) continue;
      if (fact.connected() == v1::ANSWER_NO) {
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE, absl::StrCat("node ", name, " is not connected to the cluster"));
      } else if (fact.quorum().quorate() == v1::ANSWER_NO) {
        Refuse(v1::RESULT_CODE_QUORUM_AT_RISK, absl::StrCat("node ", name, " has no quorum"));
      } else if (fact.connected() != v1::ANSWER_YES || fact.quorum().quorate() != v1::ANSWER_YES) {
        Wait(v1::RESULT_CODE_QUORUM_AT_RISK, absl::StrCat("node ", name, " cannot determine whether it has quorum: ",
                                                          fact.error(), fact.quorum().error()));
      } else if (fact.dc() != dc_->host) {
        Wait(v1::RESULT_CODE_QUORUM_AT_RISK,
             absl::StrCat("node ", name, " reports DC '", fact.dc(), "', not '", dc_->host, "'"));
      }
    }
  }

  void JudgeNodes() {
    for (const v1::ClusterNodeFact& node : Fact().nodes()) {
      if (node.unclean()) {
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE, absl::StrCat("node ", node.name(), " is unclean"));
      } else if (node.pending()) {
        Wait(v1::RESULT_CODE_NODE_UNAVAILABLE, absl::StrCat("node ", node.name(), " is still joining"));
      } else if (op_.IsAbsent(node.name())) {
        continue;
      } else if (!node.online()) {
        const auto host = view_.nodes.find(node.name());
        const bool by_hand = host != view_.nodes.end() && IsOutByHand(host->second.report.maintenance());
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE,
               absl::StrCat("node ", node.name(), " is offline",
                            by_hand ? absl::StrCat(", ", WhoHasIt(host->second.report.maintenance())) : ""));
      } else if (node.standby_onfail() || (node.standby() && !MayStandBy(view_.description, node.name()))) {
        if (!node.standby_onfail() && MayDoTaskIn(node.name())) continue;
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE,
               absl::StrCat(
                   "node ", node.name(), " is in standby",
                   op_.policy.runs_task
                       ? absl::StrCat("; take it out of standby (see 'jettyfleet check ", view_.cluster,
                                      " --only cluster.nodes'), or update only that node with --node ", node.name())
                       : ""));
      } else if (node.maintenance() && !MayStandBy(view_.description, node.name())) {
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE, absl::StrCat("node ", node.name(), " is in maintenance"));
      } else if (node.shutdown()) {
        Refuse(v1::RESULT_CODE_NODE_UNAVAILABLE, absl::StrCat("node ", node.name(), " is shutting down"));
      }
    }
  }

  // A task is done on a node in an operator's standby, too, and others may leave while enough serve without it.
  bool MayDoTaskIn(const std::string& standby) const {
    const std::set<std::string> started = StartedOn(Fact(), *resource_);
    const bool is_spared = started.count(node_) == 0 || started.size() > op_.spec.min_serving();
    return op_.policy.runs_task && started.count(standby) == 0 && is_spared;
  }

  // Pacemaker keeps a failed monitor on record after it has restarted the instance, which the other checks look at. The
  // nodes that an earlier part of the rollout has updated are not elsewhere.
  bool IsPastTroubleElsewhere(const v1::FailureFact& failure) const {
    const bool may_have_change =
        op_.spec.rollout().has_continues() && !absl::c_linear_search(op_.nodes, failure.node());
    return WaitsForTroubleElsewhere(op_) && failure.operation() == "monitor" && !may_have_change;
  }

  void JudgeCluster() {
    JudgePacemaker();
    WaitForRest();
    // What our own faults made fail was cleaned up by the visit before: every failure is somebody else's, and its cause
    // not ours to judge.
    for (const v1::FailureFact& failure : Fact().failures()) {
      if (IsOthersProbe(view_, Fact(), failure)) continue;
      if (IsOfOthers(op_, view_, Fact(), failure) || IsPastTroubleElsewhere(failure)) continue;
      Refuse(v1::RESULT_CODE_FAILED_RESOURCE_ACTION,
             absl::StrCat("failed action ", failure.operation(), " of ", failure.resource(), " on ", failure.node(),
                          "; find the cause; ", "'jettyfleet check ", view_.cluster,
                          " --only cluster.failures' says whether a cleanup is harmless"));
    }
    // A rollout stops instances and takes no votes: where a node is off already, quorum itself is what counts.
    const bool one_is_off = std::any_of(Fact().nodes().begin(), Fact().nodes().end(), [this](const auto& node) {
      return !node.online() && op_.IsAbsent(node.name());
    });
    // What hits a node's membership needs fencing to end well; all else takes no vote.
    const bool accepts_no_fencing =
        !op_.policy.may_fence && (op_.spec.without_fencing() || view_.description.has_without_fencing());
    const std::string votes = !one_is_off                           ? VotesProblem(Fact(), accepts_no_fencing)
                              : op_.policy.node_may_leave_cluster() ? MarginProblem(Fact().quorum())
                                                                    : "";
    if (!votes.empty()) Refuse(v1::RESULT_CODE_QUORUM_AT_RISK, votes);
    if (std::string stranded = WhyNodeCouldNotRejoin(op_, Fact(), node_); !stranded.empty())
      Refuse(v1::RESULT_CODE_UNSAFE_SETUP, stranded);
  }

  void JudgeInstances(const Application& application) {
    const std::vector<const v1::InstanceFact*> instances = Instances();
    if (instances.empty()) return;
    for (const v1::InstanceFact* instance : instances) JudgeInstance(*instance);
    const std::set<std::string> started = StartedOn(Fact(), *resource_);
    const bool lacks_one = std::any_of(instances.begin(), instances.end(),
                                       [](const v1::InstanceFact* instance) { return instance->role() == "Stopped"; });
    if (lacks_one) JudgeMissing(started);
    // Those along with it that are out already.
    const std::size_t gone = std::count_if(
        out_.begin(), out_.end(), [&](const std::string& name) { return MayBeOut(name) && started.count(name) == 0; });
    const std::string of = application.is_own ? "" : absl::StrCat(" of ", resource_->name());
    if (op_.planned && started.size() + gone != application.holders.size()) {
      Wait(v1::RESULT_CODE_INSTANCE_UNHEALTHY,
           absl::StrCat(started.size(), " instances", of, " are started, expected ", application.holders.size()));
    }
    const bool has_one = started.count(node_) > 0;
    if (application.is_own && !has_one && !op_.policy.runs_task) {
      Refuse(v1::RESULT_CODE_INSTANCE_UNHEALTHY,
             absl::StrCat("node ", node_, " has no instance", ExplainMissingInstances(*dc_, *resource_)));
    }
    if (application.is_own && TraitsOf(op_.spec).kills_main_process) JudgeMainProcess();
    for (const std::string& name : started) {
      if (!MayBeOut(name)) JudgeReady(name);
    }
    // Who has none there loses none.
    if ((!application.is_own || op_.policy.runs_task) && !has_one) return;
    const int serving = std::ssize(CountPeers(view_, *resource_, {out_, since_}).healthy);
    if (serving < application.min_serving) {
      Wait(v1::RESULT_CODE_TOO_FEW_SERVING,
           absl::StrCat("other instances", of, " that answer HTTP: ", serving, ", required by ",
                        application.is_own ? "" : "its ", "min_serving: ", application.min_serving));
    }
  }

  // Killing the JVM instead would be unsafe: such a unit may stay active, and nothing would end the fault.
  void JudgeMainProcess() {
    const HostView* const host = ConnectedNode(view_, node_);
    const v1::UnitFact* const unit = host == nullptr ? nullptr : UnitOf(*host, *resource_);
    if (unit == nullptr || unit->main_pid() != 0 || UnitActive(*host, *resource_) != v1::ANSWER_YES) return;
    if (unit->sub_state() != "running" && unit->sub_state() != "exited") return;
    Refuse(v1::RESULT_CODE_UNSAFE_SETUP,
           absl::StrCat("systemd does not track a main process for ", unit->unit(), " on ", node_,
                        " (typical of init scripts), so the cluster might never restart a killed JVM; use the "
                        "scenario unit-stop, or write a unit that runs Java in the foreground"));
  }

  void JudgeInstance(const v1::InstanceFact& instance) {
    if (!IsOurs(instance)) return;
    if (instance.failed() || instance.blocked()) {
      Refuse(v1::RESULT_CODE_INSTANCE_UNHEALTHY,
             absl::StrCat("an instance of ", instance.resource(), " is ", instance.failed() ? "failed" : "blocked"));
    } else if (instance.role() != "Stopped" && !IsStarted(instance)) {
      Wait(v1::RESULT_CODE_INSTANCE_UNHEALTHY,
           absl::StrCat("an instance of ", instance.resource(), " is ", instance.role()));
    }
  }

  // Pacemaker lists an instance as stopped for each node that may not have one, too.
  void JudgeMissing(const std::set<std::string>& started) {
    // One that an absent node would hold, or one that is out; those that are started are counted.
    if (!op_.absent_nodes.empty() || (out_.size() > 1 && IsBeforeAct())) return;
    if (started.size() >= InstancesExpected(view_.description, *resource_, view_)) return;
    Wait(v1::RESULT_CODE_INSTANCE_UNHEALTHY,
         absl::StrCat("an instance of ", resource_->name(), " is Stopped", NodesWithout(started),
                      ExplainMissingInstances(*dc_, *resource_)));
  }

  // Where the instance is missing, which Pacemaker does not say of one that is stopped.
  std::string NodesWithout(const std::set<std::string>& started) const {
    std::vector<std::string> without;
    for (const v1::ClusterNodeFact& node : Fact().nodes()) {
      if (!started.contains(node.name())) without.push_back(node.name());
    }
    return without.empty() ? "" : absl::StrCat(" (none runs on ", absl::StrJoin(without, ", "), ")");
  }

  void JudgeReady(const std::string& name) {
    const HostView* host = ConnectedNode(view_, name);
    if (host == nullptr) return;  // said before
    // Whether it was observed since the gate began is said before, too.
    const Serving serves = NodeServes(*host, *resource_, absl::InfinitePast());
    if (serves.answer != v1::ANSWER_YES)
      Wait(v1::RESULT_CODE_INSTANCE_UNHEALTHY, absl::StrCat(resource_->name(), " on ", name, ": ", serves.detail));
  }

  // What holds servers of this cluster on load balancers.
  void JudgeLeases() {
    for (const auto& [name, host] : view_.load_balancers) {
      if (view_.hosts_out.contains(name)) continue;
      for (const v1::LeaseFact* const lease : LeasesOnServers(view_, host)) {
        if (lease->operation_id() == op_.id || FromProto(lease->ends_at()) <= now_) continue;
        // A quarantine matters only for an instance that the operation counts on, which JudgeServers checks.
        if (QuarantineOfLease(view_, name, *lease) != nullptr) continue;
        Refuse(v1::RESULT_CODE_LEFTOVER_LEASE,
               absl::StrCat("load balancer ", name, " still holds lease ", lease->id(), " on ", lease->target(),
                            "; run 'jettyfleet restore ", view_.cluster, "'"));
      }
    }
  }

  // A node that serves as a last resort leaves the rotation as soon as its peers are back. An operation that repairs no
  // node treats it as in quarantine already, because it would otherwise return the node to service after its turn.
  const v1::QuarantinedNode* QuarantineOf(const std::string& name) const {
    const bool accepts_last_resort = op_.policy.repairs != Policy::Repairs::kNoNode || op_.policy.leaves_node_out;
    return accepts_last_resort ? FindQuarantine(view_, name, resource_->name())
                               : FindAnyQuarantine(view_, name, resource_->name());
  }

  void JudgeServers(const std::string& name) {
    const std::vector<ServerRef> servers = ServersFor(view_, resource_->name(), name);
    if (servers.empty() && IsBalanced(view_.description, resource_->name())) {
      Refuse(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY,
             absl::StrCat("no load balancer in the description has a server for node ", name));
    }
    const v1::QuarantinedNode* const quarantine = QuarantineOf(name);
    // A person may take the node out to repair it.
    if (quarantine != nullptr && (name != node_ || (!op_.policy.leaves_node_out && !IsBeforeAct()))) {
      WaitOnce(v1::RESULT_CODE_NODE_IN_QUARANTINE, DescribeQuarantine(*quarantine));
    }
    for (const ServerRef& server : servers) {
      if (server.lb == nullptr) continue;  // said before
      const std::string what = absl::StrCat("server ", server.backend, "/", server.server, " on ", server.host);
      if (server.fact == nullptr) {
        Wait(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY, absl::StrCat(what, " is not reported"));
      } else if (!server.fact->error().empty()) {
        WaitOnce(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY,
                 absl::StrCat("load balancer ", server.host, ": ", server.fact->error(),
                              AdviseToTakeOut(view_, server.host)));
      } else if (const Serving leads = LeadsTo(view_, server.host, *server.fact, name);
                 leads.answer != v1::ANSWER_YES) {
        Refuse(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY, absl::StrCat(what, " ", leads.detail));
      } else if (name == node_ && IsBeforeAct()) {
        continue;  // out of rotation by our hand
      } else if (quarantine == nullptr) {
        JudgeServer(name, what, *server.fact);
      }
    }
  }

  // One cause, such as an admin socket that is gone, hides every server of a load balancer.
  void WaitOnce(v1::ResultCode code, const std::string& text) {
    if (FindBy(problems_, &GateProblem::text, text) == nullptr) Wait(code, text);
  }

  void JudgeServer(const std::string& node, const std::string& what, const v1::LbServerFact& fact) {
    const ServerState state = ServerStateOf(fact);
    if (TakesTraffic(fact) == v1::ANSWER_YES) return;
    const std::string problem = absl::StrCat(what, " is ", StateWords(fact));
    if (state == v1::LbServerFact::SERVER_STATE_OUT || state == v1::LbServerFact::SERVER_STATE_NOT_CHECKED)
      return Refuse(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY, problem);
    Wait(v1::RESULT_CODE_LOAD_BALANCER_NOT_READY, problem);
    problems_.back().awaits_check = state == v1::LbServerFact::SERVER_STATE_AWAITS_CHECK || HasJustGot(node);
  }

  // An instance that another node had: the load balancer may not have asked there since.
  bool HasJustGot(const std::string& name) const {
    return FindBy(op_.visits, &NodeVisit::instance_went_to, name) != nullptr;
  }
};

}  // namespace

std::string VotesProblem(const v1::ClusterFact& fact, bool accepts_no_fencing) {
  const v1::QuorumFact& quorum = fact.quorum();
  if (quorum.expected_votes() == 0 || quorum.total_votes() == 0 || quorum.quorum() == 0) {
    return "the cluster's votes are unknown";
  }
  if (quorum.total_votes() < quorum.expected_votes()) {
    return absl::StrCat("only ", quorum.total_votes(), " of ", quorum.expected_votes(), " votes are present");
  }
  const bool qdevice = HasFlag(quorum, "Qdevice");
  const uint32_t nodes = fact.nodes_size();
  if (!qdevice && quorum.expected_votes() != nodes) {
    return absl::StrCat("the nodes do not have one vote each (", quorum.expected_votes(), " votes, ", nodes,
                        " nodes), so the effect of losing a node is unknown");
  }
  if (HasFlag(quorum, "2Node")) {
    // Each side of a split keeps quorum with two_node: only fencing decides who goes on. With wait_for_all the survivor
    // stays quorate too; it would wait only after its own restart.
    if (fact.stonith_enabled() || accepts_no_fencing) return "";
    return "two nodes without fencing: if they lose contact, each continues on its own; configure fencing, or accept "
           "the risk with --without-fencing (or without_fencing in the description)";
  }
  return MarginProblem(quorum);
}

std::vector<GateProblem> JudgeGate(const Operation& operation, const ClusterView& view, const std::string& node,
                                   GateScope scope, absl::Time since, absl::Time now) {
  if (IsNodeUnderRepair(operation, node)) return JudgeRepairGate(operation, view, node, scope, since, now);
  return Gate(operation, view, node, scope, since, now).Judge();
}

const GateProblem& MainProblem(const std::vector<GateProblem>& problems) {
  return *std::min_element(problems.begin(), problems.end(),
                           [](const GateProblem& a, const GateProblem& b) { return a.kind < b.kind; });
}

std::string Describe(const std::vector<GateProblem>& problems) {
  constexpr size_t kShown = 3;
  // What will not pass by itself says more than what is merely not there yet.
  std::vector<const GateProblem*> sorted;
  for (const GateProblem& problem : problems) sorted.push_back(&problem);
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const GateProblem* a, const GateProblem* b) { return a->kind < b->kind; });
  std::string text;
  for (size_t i = 0; i < sorted.size() && i < kShown; ++i) {
    absl::StrAppend(&text, i == 0 ? "" : "; ", sorted[i]->text);
  }
  if (sorted.size() > kShown) absl::StrAppend(&text, "; and ", sorted.size() - kShown, " more");
  return text;
}

}  // namespace jettyfleet
