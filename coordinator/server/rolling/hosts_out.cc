#include "coordinator/server/rolling/hosts_out.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/text.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/server/rolling/late_action.h"

namespace jettyfleet {
namespace {

// The notes' keys continue with CLUSTER/HOST.
constexpr char kNodeOutNotes[] = "out-by-hand/";
constexpr char kOutInstallationNotes[] = "out-installation/";
constexpr char kBalancerOutNotes[] = "balancer-out/";
constexpr absl::Duration kLongestOut = absl::Hours(31 * 24);
constexpr absl::Duration kRestoreRecordTimeout = absl::Seconds(20);

// Returns true if the test traffic goes to the host by its name, or by an address that it has now.
bool GetsTestTraffic(const ClusterView& view, const HostView& host) {
  const auto is_in_url = [&url = view.description.traffic().url()](const std::string& name) {
    return absl::StrContains(url, "://" + name + "/") || absl::StrContains(url, "://" + name + ":") ||
           absl::StrContains(url, "://[" + name + "]");
  };
  return is_in_url(host.host) || (host.connected && absl::c_any_of(host.report.balancer().addresses(), is_in_url));
}

}  // namespace

absl::Status HostsOut::Open() {
  for (const auto& [prefix, are_nodes] :
       {std::pair<const char*, bool>{kNodeOutNotes, true}, {kBalancerOutNotes, false}}) {
    const auto notes = notes_.All(prefix);
    if (!notes.ok()) return notes.status();
    for (const auto& [key, value] : *notes) {
      const std::pair<std::string, std::string> place = absl::StrSplit(key, '/');
      v1::HostChange change;
      if (!change.mutable_maintenance()->ParseFromString(value)) {
        return absl::DataLossError(absl::StrCat("the out-of-service record of ", key, " cannot be read"));
      }
      if (are_nodes)
        registry_.TakeChange({place.first, place.second}, change, FromProto(change.maintenance().began_at()));
      registry_.SetOut(place.first, place.second, &change.maintenance());
    }
  }
  return absl::OkStatus();
}

void HostsOut::Step(const std::string& cluster) {
  ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr) return;
  for (auto& [name, node] : view->nodes) {
    // A node that has been removed for good, or returned as the runbook shows, never reports the end of its absence.
    const bool was_returned_manually = node.has_lost_out_record && IsSameInstallation(cluster, node);
    if (IsOutByHand(node.report.maintenance()) && (was_returned_manually || HasLeft(*view, name))) {
      node.has_lost_out_record = false;
      node.report.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_OVER);
    }
    FollowNode(*view, node);
  }
  const std::map<std::string, v1::MaintenanceFact> out = view->hosts_out;
  for (const auto& [host, record] : out) {
    if (view->nodes.contains(host) || view->load_balancers.contains(host)) continue;
    const absl::Status removed = Store(kBalancerOutNotes, cluster, host, nullptr);
    if (!removed.ok()) LogWarning(removed.message());
  }
}

bool HostsOut::IsSameInstallation(const std::string& cluster, const HostView& node) const {
  const auto installations = notes_.All(absl::StrCat(kOutInstallationNotes, cluster, "/"));
  if (!installations.ok()) return false;
  const auto known = installations->find(node.host);
  return node.installation_id == (known == installations->end() ? "" : known->second);
}

void HostsOut::FollowNode(const ClusterView& view, const HostView& node) {
  if (node.connected && node.has_lost_out_record) RestoreRecord(view, node);
  const v1::MaintenanceFact& task = node.report.maintenance();
  const v1::MaintenanceFact* const record = IsOutByHand(task) ? &task : nullptr;
  const auto known = view.hosts_out.find(node.host);
  const bool is_unchanged =
      known == view.hosts_out.end() ? record == nullptr : known->second.SerializeAsString() == task.SerializeAsString();
  if (is_unchanged) return;
  if (const absl::Status stored = Store(kNodeOutNotes, view.cluster, node.host, record); !stored.ok()) {
    LogWarning(absl::StrCat("the out-of-service state of ", node.host,
                            " will be lost when the coordinator restarts: ", stored.message()));
    registry_.SetOut(view.cluster, node.host, record);
  }
  if (record == nullptr) on_return_(view.cluster, node.host, task);
}

void HostsOut::RestoreRecord(const ClusterView& view, const HostView& node) {
  if (std::exchange(restored_[{view.cluster, node.host}], node.connected_at) == node.connected_at) return;
  const v1::MaintenanceFact& record = node.report.maintenance();
  LateAction late{.host = node.host, .subject = "restore-record", .operation_id = record.operation_id()};
  v1::RestoreNodeOut* const restore = late.action.mutable_restore_node_out();
  restore->set_who(record.out_by());
  restore->set_why(record.out_why());
  *restore->mutable_began_at() = record.began_at();
  *restore->mutable_due_at() = record.due_at();
  *late.action.mutable_timeout() = ToProto(kRestoreRecordTimeout);
  const auto on_answer = [this, cluster = view.cluster, host = node.host](const v1::ActionResult& result) {
    events_.Add(cluster, host,
                result.outcome() == v1::ActionResult::OUTCOME_DONE
                    ? absl::StrCat(host,
                                   " had lost the record that it was taken out with 'node out'. "
                                   "The record was restored, and the node stays "
                                   "out of service until you run 'jettyfleet node back ",
                                   host, "'")
                    : absl::StrCat(host,
                                   " has lost the record that it was taken out with 'node out'. "
                                   "The record could not be restored (",
                                   result.message(), "); restart its agent to try again"));
  };
  agents_.Ask(view.cluster, node.host, RecordLateAction(std::move(late), view, clock_.WallNow(), &journal_),
              kRestoreRecordTimeout, on_answer);
}

absl::Status HostsOut::Store(const char* prefix, const std::string& cluster, const std::string& host,
                             const v1::MaintenanceFact* record) {
  NoteStore::Changes changes;
  changes[absl::StrCat(prefix, cluster, "/", host)] =
      record == nullptr ? std::nullopt : std::optional(record->SerializeAsString());
  if (const auto& nodes = registry_.Find(cluster)->nodes; nodes.contains(host)) {
    changes[absl::StrCat(kOutInstallationNotes, cluster, "/", host)] =
        record == nullptr ? std::nullopt : std::optional(nodes.at(host).installation_id);
  }
  absl::Status stored = notes_.Change(changes);
  if (stored.ok()) registry_.SetOut(cluster, host, record);
  return stored;
}

bool HostsOut::IsBalancer(const std::string& cluster, const std::string& host) const {
  const ClusterView* const view = registry_.Find(cluster);
  return view != nullptr && view->load_balancers.contains(host) && !view->nodes.contains(host);
}

// An operation numbers its leases by the load balancers that it uses, so those must not change under it.
absl::Status HostsOut::CheckNoOperationRuns(const std::string& cluster) const {
  const std::string running = claims_.HolderOf(cluster);
  if (running.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(running, " is running on ", cluster,
                                                    "; wait for it to finish, or stop it with 'jettyfleet abort ",
                                                    running, " --why TEXT'"));
}

absl::Status HostsOut::TakeBalancerOut(const std::string& cluster, const v1::TakeBalancerOutRequest& request,
                                       const std::string& who) {
  const std::string& host = request.node();
  if (!IsBalancer(cluster, host))
    return absl::NotFoundError(absl::StrCat("cluster ", cluster, " has no load balancer ", host));
  const absl::Duration duration = FromProto(request.duration());
  if (duration < absl::Minutes(1) || duration > kLongestOut)
    return absl::InvalidArgumentError("--for must be between 1m and 744h");
  if (absl::Status free = CheckNoOperationRuns(cluster); !free.ok()) return free;
  const ClusterView& view = *registry_.Find(cluster);
  if (!HasPartner(view, host)) {
    return absl::FailedPreconditionError(
        absl::StrCat("without ", host, ", a resource of ", cluster,
                     " would have no load balancer that is connected and in use; first add another load balancer to "
                     "the description, or return one to service"));
  }
  if (GetsTestTraffic(view, view.load_balancers.at(host))) {
    return absl::FailedPreconditionError(
        absl::StrCat("traffic.url points to ", host,
                     ", so that load balancer still receives client traffic; move the virtual IP address to the other "
                     "load balancer, or change traffic.url"));
  }
  v1::MaintenanceFact record;
  record.set_phase(v1::MaintenanceFact::PHASE_TASK);
  record.set_out_by(who);
  record.set_out_why(OneLine(request.why()));
  *record.mutable_began_at() = ToProto(clock_.WallNow());
  *record.mutable_due_at() = ToProto(clock_.WallNow() + duration);
  absl::Status stored = Store(kBalancerOutNotes, cluster, host, &record);
  if (stored.ok())
    events_.Add(cluster, host, absl::StrCat(who, " takes load balancer ", host, " out: ", record.out_why()));
  return stored;
}

absl::Status HostsOut::ReturnBalancer(const std::string& cluster, const std::string& host, const std::string& who) {
  const ClusterView& view = *registry_.Find(cluster);
  if (!view.hosts_out.contains(host))
    return absl::FailedPreconditionError(absl::StrCat("nobody has taken load balancer ", host, " out"));
  if (absl::Status free = CheckNoOperationRuns(cluster); !free.ok()) return free;
  if (ConnectedLoadBalancer(view, host) == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("the agent of ", host, " is not connected; start it, and try again"));
  }
  absl::Status stored = Store(kBalancerOutNotes, cluster, host, nullptr);
  if (stored.ok()) events_.Add(cluster, host, absl::StrCat(who, " returned load balancer ", host, " to service"));
  return stored;
}

}  // namespace jettyfleet
