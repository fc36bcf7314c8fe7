// What there is to ask of agents, for everybody who does.
#ifndef JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENTS_H_
#define JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENTS_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "coordinator/server/desk.h"
#include "proto/action.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// Core thread only.
class Agents {
 public:
  using Answered = std::function<void(const v1::ActionResult& result)>;

  virtual ~Agents() = default;

  // Tells the agent of a node of the cluster, or of a load balancer, to do something. `done` is called exactly once,
  // not before this returns: with the agent's result, or, where its stream breaks first or `patience`
  // (InfiniteDuration: none) is over, with TIMED_OUT and no began_at; what the action did is not known then. False: the
  // agent is not connected; nothing was sent, and `done` is not called.
  virtual bool Ask(const std::string& cluster, const std::string& host, const v1::Action& action,
                   absl::Duration patience, Answered done) = 0;

  // As Ask, for an action that has no record since it only looks. It gets the id "ID/NAME". The agent ends it a second
  // before `patience` is over, so that it is the agent's reason that is told.
  bool Look(const ClusterView& view, const std::string& host, const std::string& id, const std::string& name,
            v1::Action action, absl::Duration patience, Answered done);

  // Asks for a re-read, whose facts come into the view. Dropped when one at least as wide is under way, or when the
  // agent is not connected.
  virtual void Observe(const std::string& cluster, const std::string& host, v1::Observe observe) = 0;

  // Of a node, the DC most of the time: what the cluster does, and the CIB.
  void ObserveCluster(const std::string& cluster, const std::string& host) {
    v1::Observe observe;
    observe.set_cluster(true);
    observe.set_cib(true);
    Observe(cluster, host, std::move(observe));
  }

  // Both ask connected hosts for everything, unless it was read since then. True: one is waited for. To be called again
  // and again: a question is dropped where one under way covers it, and what that one brings is older.
  bool ObserveNodes(const ClusterView& view, absl::Time since);
  bool ObserveBalancer(const std::string& cluster, const std::string& name, const HostView& host, absl::Time since);
  // This asks the nodes in the same way for the requests that have reached them.
  bool ObserveArrivals(const ClusterView& view, absl::Time since);
};

// Has hosts look again before an answer is given, so that it rests on nothing older than the question.

class FreshLook : public Desk {
 public:
  // Called with the time of the question: what a host's Freshness puts before it was not seen again in time.
  using Done = std::function<void(absl::Time since)>;

  FreshLook(const Desk& desk, Agents& agents) : Desk(desk), agents_(agents) {}

  // Every node (cluster, CIB, units, HTTP) and every load balancer of a cluster that the registry knows, or was
  // asked about. `done` is called when all that are connected have answered, or after 8 s.
  void Everywhere(const std::string& cluster, Done done) { Wait(cluster, clock_.WallNow(), std::move(done)); }

 private:
  void Wait(const std::string& cluster, absl::Time since, Done done);

  Agents& agents_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_AGENT_AGENTS_H_
