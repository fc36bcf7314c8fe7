// One look at everything of one cluster, for `jettyfleet check`: what it asks of agents and of load balancers, and the
// run that asks all hosts at once and gathers what they say.
#ifndef JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_RUN_H_
#define JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_RUN_H_

#include <atomic>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/check/input.h"
#include "coordinator/fleet/view.h"
#include "coordinator/probe/reach_check.h"
#include "coordinator/server/agent/agents.h"
#include "proto/action.pb.h"
#include "proto/description.pb.h"
#include "proto/inspection.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// Inspections by node.
using Inspections = std::map<std::string, v1::Inspection>;

// The name of the marker that `node`, the `index`th of its cluster, leaves. `random` is at most 14 characters of a to z
// and 0 to 9, and never the same for two checks.
std::string MarkerName(absl::string_view random, std::size_t index, absl::string_view node);

// Every resource, with what the description adds to what agents find by themselves. Neither marker nor texts.
// A directory under `configuration:` is included if it is one of the `targets` of a deployment.
v1::Inspect InspectOrder(const v1::ClusterDescription& description, bool rehash,
                         const std::vector<std::string>& targets = {});

// What `node` is to look for: the markers of all other nodes that left one, in every path in which any node did and
// wherever releases go.
// Without any marker there is nothing to look for. `markers` are by node.
v1::LookForMarkers LookOrder(const v1::ClusterDescription& description, const Inspections& inspections,
                             const std::map<std::string, std::string>& markers, const std::string& node);

// Files of configuration that are not the same everywhere, by absolute path, each once: at most 32.
std::vector<std::string> DifferingConfiguration(const Inspections& inspections);

// What a check asks of the load balancers: whether they lead to every node, and whether they keep a session where it
// is. Measured and not read from their configuration.

// Four clients of four requests each, beside those that ask who answers. Blocks, at most 20 s for each question; any
// thread. `stop` ends it before the next request.
std::vector<TrafficLook> LookAtTraffic(const std::vector<ReachQuestion>& questions, const std::atomic<bool>& stop);

struct CheckOrder {
  std::string id;             // "c-20261123-120000-12ab"; begins the names of all its actions
  std::string marker_random;  // for MarkerName
  bool rehash = false;
  // A deployment is about to replace these paths.
  std::vector<std::string> targets = {};
};

// Owned by CheckDesk; core thread only. Nothing blocks, and everything has an end: hosts that do not answer within 10 s
// are unknown (files that are all read again are given five minutes).
//
//   observe; inspect ──all are in──► look for markers; texts ──all are in──► remove markers ──all are in──► over
//                                                                 └► gathered
//
// Whoever was told to leave a marker is told to remove it, whatever came before. What an agent does not hear any more
// it removes by itself (Inspect.marker_life).
class CheckRun {
 public:
  // `agents` is borrowed and outlives it. The run has to stay until it is over(): its agents answer it.
  CheckRun(CheckOrder order, Agents& agents) : order_(std::move(order)), agents_(agents) {}
  CheckRun(const CheckRun&) = delete;
  CheckRun& operator=(const CheckRun&) = delete;

  // To be called after every change of the view or answer, and every 100 ms. The first call begins.
  void Step(const ClusterView& view, absl::Time now);

  // Nobody waits for it any more: as soon as no marker can be left any more, those that were are removed.
  void Abandon() { abandoned_ = true; }

  // Every connected host was observed since the beginning, or 10 s have passed.
  bool observed() const { return observed_; }
  // `hosts` is all that there will be.
  bool gathered() const { return phase_ == Phase::kRemove || phase_ == Phase::kOver; }
  bool over() const { return phase_ == Phase::kOver && observed_; }

  const std::string& id() const { return order_.id; }
  // When it began: what was read before is old. After the first Step.
  absl::Time since() const { return since_; }
  // By node.
  const std::map<std::string, HostLook>& hosts() const { return hosts_; }
  // Of load balancers, nodes with a HAProxy among them.
  const std::map<std::string, absl::StatusOr<v1::BalancerSetupFact>>& balancers() const { return balancers_; }

 private:
  enum class Phase { kBegin, kInspect, kLook, kRemove, kOver };
  enum class Purpose { kInspect, kTexts, kLook, kRemove, kBalancer };
  // An action on its way.
  struct Flight {
    std::string node;
    Purpose purpose = Purpose::kInspect;
    absl::Time sent_at;
    std::optional<v1::ActionResult> answer;
  };

  void Begin(const ClusterView& view, absl::Time now);
  void BeginBalancers(const ClusterView& view, absl::Time now);
  void ObserveAll(const ClusterView& view, absl::Time now);
  void BeginLook(const ClusterView& view, absl::Time now);
  void BeginTexts(const ClusterView& view, absl::Time now);
  void BeginRemove(const ClusterView& view, absl::Time now);
  // Takes in what has come. True: nothing is on its way any more.
  bool Gather(absl::Time now);
  void Take(const Flight& flight, v1::ActionResult result);
  // Nothing will come of it any more.
  void Miss(const Flight& flight, const absl::Status& why);
  void NoteClock(const v1::ActionResult& result, const Flight& flight, absl::Time now);
  bool Issue(const ClusterView& view, const std::string& node, Purpose purpose, v1::Action action, absl::Time now);

  const CheckOrder order_;
  Agents& agents_;
  Phase phase_ = Phase::kBegin;
  bool observed_ = false;
  bool abandoned_ = false;
  absl::Time since_;
  std::map<std::string, HostLook> hosts_;
  std::map<std::string, absl::StatusOr<v1::BalancerSetupFact>> balancers_;
  std::map<std::string, std::string> markers_;  // by node: what it was told to leave
  std::map<std::string, Flight> flights_;       // by "NODE/PURPOSE"
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_RUN_H_
