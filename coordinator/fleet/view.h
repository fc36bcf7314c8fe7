// The picture of one cluster as the coordinator holds it: plain values, copied freely, no I/O. The pure parts
// (rolling, verify) read it; only coordinator/fleet/registry writes it.
#ifndef JETTYFLEET_COORDINATOR_FLEET_VIEW_H_
#define JETTYFLEET_COORDINATOR_FLEET_VIEW_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/action.pb.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"
#include "proto/schedule.pb.h"

namespace jettyfleet {

// By the coordinator's clock: everything of that kind was read on the host at this time or later. It is the time at
// which a since answered Observe request was sent, so it owes nothing to the agent's clock. InfinitePast: never.
struct Freshness {
  absl::Time cluster = absl::InfinitePast();
  absl::Time cib = absl::InfinitePast();
  absl::Time units = absl::InfinitePast();
  absl::Time http = absl::InfinitePast();
  absl::Time lb_servers = absl::InfinitePast();
  absl::Time next = absl::InfinitePast();
  absl::Time arrivals = absl::InfinitePast();
  absl::Time responses = absl::InfinitePast();
  absl::Time logs = absl::InfinitePast();
};

struct HostView {
  std::string host;
  // False: the report is the last that was heard, and nothing in it may be believed for a gate.
  bool connected = false;
  // Not 0: its agent refuses this coordinator, because it has obeyed a newer one, of this epoch.
  uint64_t obeys_epoch = 0;
  absl::Time connected_at = absl::InfinitePast();
  absl::Time last_heard_at = absl::InfinitePast();
  std::string boot_id;
  uint64_t restart_sequence = 0;
  std::string version;
  // Of a node: its agent steers a load balancer on the same host as well.
  bool also_balancer = false;
  // These four are as in its agent's Hello.
  bool reports_arrivals = false;
  bool counts_responses = false;
  bool compares_archives = false;
  std::string installation_id;
  // Of its agent; InfiniteFuture: it is not known, or has none.
  absl::Time certificate_ends_at = absl::InfiniteFuture();
  std::vector<std::string> warnings;
  std::string certificate_problem;  // why its agent does not take a newer one; empty: none lies there
  // The host is out, and its agent has no record of that.
  bool has_lost_out_record = false;
  Freshness fresh;
  // How long it took to answer when it was last asked about its cluster or the CIB.
  absl::Duration look_took;
  v1::HostReport report;
};

struct ClusterView {
  std::string cluster;
  v1::ClusterDescription description;
  // This maps each url_login_key of the description to its USER:PASSWORD, which must never be shown.
  std::map<std::string, std::string> url_logins;
  // Counts the descriptions that it has had.
  uint64_t described = 0;
  // The last that passed of each scenario, as far as is known.
  std::vector<v1::DrillPass> passed_drills;
  // This coordinator, for the lock.
  std::string coordinator_uuid;
  uint64_t epoch = 0;
  absl::Time certificate_ends_at = absl::InfiniteFuture();
  // What the coordinator cannot use, such as a new certificate, each with what mends it.
  std::vector<std::string> coordinator_troubles;
  // This maps each resource to the longest of its nodes' last starts (start_times.h).
  std::map<std::string, absl::Duration> start_times;
  // These paths were under identity.archives before nodes restricted targets (earlier_targets.h).
  std::set<std::string> earlier_targets;
  // The readmission controller (server/readmission/controller.h) provides this member and the six after it.
  // These nodes are kept out of rotation although their operation has ended.
  std::vector<v1::QuarantinedNode> quarantined;
  // These entries in the CIB keep virtual IPs away from nodes in quarantine.
  std::set<std::string> quarantine_bans;
  // This maps each node that the running operation has taken out, or is returning, to that operation's id.
  std::map<std::string, std::string> nodes_in_operation;
  // These are the latest deployments, the newest last.
  std::vector<v1::Deployment> deployments;
  // Each resource that jettyfleet has deployed to has one of these.
  std::vector<v1::ReleaseHistory> histories;
  // People have taken these nodes and load balancers out. A host's report has its entry as `maintenance`, unless the
  // host itself knows of that operation.
  std::map<std::string, v1::MaintenanceFact> hosts_out;
  // These nodes were reinstalled, and the CIB still names the releases of their earlier disks.
  std::set<std::string> reinstalled;
  // Cluster node on which the coordinator itself runs; empty where it is none of them. Visited last.
  std::string coordinator_node;
  std::map<std::string, HostView> nodes;
  std::map<std::string, HostView> load_balancers;
};

// The one node that a quorate majority view names as DC, with quorum by crm_mon AND by corosync-quorumtool as seen
// on that node itself; empty when there is none or when connected quorate views disagree. Source: pacemaker-facts,
// "in a partition BOTH sides name a DC".
std::string QuorateDc(const ClusterView& view);

// Whether the cluster has quorum, as nodes say that were heard since then. YES although the DC itself is not heard; NO:
// one says that it has none and none that it has, or the cluster runs nowhere.
v1::Answer HasQuorum(const ClusterView& view, absl::Time since);

// What there is to say of it while no DC can be asked.
std::string QuorumWithoutDc(const ClusterView& view, absl::Time since);

// Why there is no such DC, in one line: every DC that a connected node names, with the quorum that it claims.
std::string DcClaims(const ClusterView& view);

// Whether any agent of the cluster's hosts is connected.
bool IsHeard(const ClusterView& view);

// Why nothing is known of a host that is not connected, and what to do, in one line.
std::string WhyNotConnected(const ClusterView& view, const HostView& host);

// A clone's instances may be numbered: "jetty:1" is one of "jetty".
std::string PrimitiveOf(const std::string& instance);

// NO where either is; otherwise unknown where either is.
inline v1::Answer Both(v1::Answer a, v1::Answer b) { return a == v1::ANSWER_YES || b == v1::ANSWER_NO ? b : a; }

// The first of `all` whose `key` is `wanted`; nullptr: none.
template <typename Range, typename Key, typename Value>
const typename Range::value_type* FindBy(const Range& all, Key key, const Value& wanted) {
  for (const auto& one : all) {
    if (std::invoke(key, one) == wanted) return &one;
  }
  return nullptr;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_VIEW_H_
