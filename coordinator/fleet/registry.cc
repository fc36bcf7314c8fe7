#include "coordinator/fleet/registry.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/requests.h"
#include "common/proto_time.h"
#include "coordinator/fleet/balancer/balancer_kind.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"

namespace jettyfleet {
namespace {

// No event tells of an instance that is frozen, or answers errors: agents keep asking, which takes them about a
// millisecond.
constexpr absl::Duration kProbe = absl::Seconds(5);
// The same where Pacemaker is to be told of it.
constexpr absl::Duration kProbeForRecovery = absl::Seconds(3);

// A cluster often knows a node by its short name although the host name includes the domain, or the other way round.
bool IsSameHost(const std::string& a, const std::string& b) {
  return a == b || a.starts_with(b + ".") || b.starts_with(a + ".");
}

// Replaces the fact with the same key, or adds it.
template <typename Facts, typename SameKey>
void Upsert(const Facts& changed, Facts* facts, SameKey same_key) {
  for (const auto& fact : changed) {
    const auto found =
        std::find_if(facts->begin(), facts->end(), [&](const auto& other) { return same_key(fact, other); });
    if (found != facts->end()) {
      *found = fact;
    } else {
      *facts->Add() = fact;
    }
  }
}

template <typename Facts, typename IsGone>
void EraseIf(Facts* facts, IsGone is_gone) {
  facts->erase(std::remove_if(facts->begin(), facts->end(), is_gone), facts->end());
}

void MoveBackHost(absl::Duration by, HostView* host) {
  Freshness& fresh = host->fresh;
  for (absl::Time* const time :
       {&host->connected_at, &host->last_heard_at, &fresh.cluster, &fresh.cib, &fresh.units, &fresh.http,
        &fresh.lb_servers, &fresh.next, &fresh.arrivals, &fresh.responses, &fresh.logs}) {
    *time -= by;
  }
}

// What a node's agent says of the load balancer there.
HostView BalancerPartOf(const HostView& node) {
  HostView balancer = node;
  balancer.report.Clear();
  *balancer.report.mutable_lb_servers() = node.report.lb_servers();
  *balancer.report.mutable_balancer() = node.report.balancer();
  for (const v1::LeaseFact& lease : node.report.leases()) {
    if (absl::StartsWith(lease.kind(), "lb-")) *balancer.report.add_leases() = lease;
  }
  return balancer;
}

// Agents report what changes, and nothing about a port or a page that they no longer watch.
void ForgetUndescribed(const v1::ClusterDescription& description, v1::HostReport* report) {
  EraseIf(report->mutable_ports(), [&description](const v1::PortFact& fact) {
    const v1::ResourceDescription* const resource = FindResource(description, fact.resource());
    return resource == nullptr || std::count(resource->ports().begin(), resource->ports().end(), fact.port()) == 0;
  });
  EraseIf(report->mutable_http(),
          [&description](const v1::HttpFact& fact) { return FindResource(description, fact.resource()) == nullptr; });
  EraseIf(report->mutable_next(), [&description](const v1::HttpFact& fact) {
    const v1::ResourceDescription* const resource = FindResource(description, fact.resource());
    return resource == nullptr || resource->ready_for_next().path().empty();
  });
}

bool IsAlsoBalancer(const ClusterView& cluster, const std::string& host) {
  const auto node = cluster.nodes.find(host);
  const auto& balancers = cluster.description.load_balancers();
  const bool steers_itself = std::any_of(balancers.begin(), balancers.end(), [&host](const auto& described) {
    return described.host() == host && KindOf(described).IsSteeredOnEachNode();
  });
  return steers_itself || (node != cluster.nodes.end() && node->second.also_balancer);
}

// Gives the report of a host that is out the coordinator's record of that. Returns false if it needs none.
bool AddOutRecord(const ClusterView& cluster, HostView* host) {
  const auto out = cluster.hosts_out.find(host->host);
  if (out == cluster.hosts_out.end()) return false;
  const v1::MaintenanceFact& own = host->report.maintenance();
  // A disk that was restored from a backup may have the record of an earlier task.
  const bool is_current =
      host->report.has_maintenance() && FromProto(own.began_at()) >= FromProto(out->second.began_at());
  if (!is_current) *host->report.mutable_maintenance() = out->second;
  return !is_current;
}

// As the cluster sees it: its own node, before another host of that name.
HostView BalancerOf(const ClusterView& cluster, const std::map<std::string, HostView>& others,
                    const std::string& host) {
  const auto node = cluster.nodes.find(host);
  if (node != cluster.nodes.end() && IsAlsoBalancer(cluster, host)) return BalancerPartOf(node->second);
  const auto other = others.find(host);
  HostView balancer = other == others.end() ? HostView() : other->second;
  balancer.host = host;
  AddOutRecord(cluster, &balancer);
  return balancer;
}

// The servers that a description has on a load balancer: to be watched for their nodes once it is stored.
void AddServers(const v1::ClusterDescription& description, const std::string& host, bool is_stored, v1::Watch* watch) {
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.host() != host) continue;
    const std::map<std::string, std::string> servers(balancer.servers().begin(), balancer.servers().end());
    for (const auto& [node, server] : servers) {
      const auto is_same = [&](const v1::WatchedServer& watched) {
        return watched.backend() == balancer.backend() && watched.server() == server;
      };
      if (!is_stored && std::any_of(watch->servers().begin(), watch->servers().end(), is_same)) continue;
      v1::WatchedServer* const watched = watch->add_servers();
      watched->set_backend(balancer.backend());
      watched->set_server(server);
      if (is_stored) watched->set_node(node);
      const v1::ResourceDescription* const resource = FindResource(description, balancer.resource());
      if (resource != nullptr) KindOf(balancer).CompleteWatch(balancer, *resource, watched);
    }
  }
}

}  // namespace

ClusterView& Registry::Cluster(const std::string& name) {
  const auto [found, added] = clusters_.try_emplace(name);
  if (added) {
    found->second.cluster = name;
    found->second.coordinator_uuid = coordinator_uuid_;
    found->second.epoch = epoch_;
    found->second.certificate_ends_at = certificate_ends_at_;
    found->second.coordinator_troubles = coordinator_troubles_;
  }
  return found->second;
}

void Registry::set_epoch(uint64_t epoch) {
  epoch_ = epoch;
  for (auto& [name, cluster] : clusters_) cluster.epoch = epoch;
}

void Registry::set_certificate_end(absl::Time ends_at) {
  certificate_ends_at_ = ends_at;
  for (auto& [name, cluster] : clusters_) cluster.certificate_ends_at = ends_at;
}

void Registry::set_coordinator_troubles(const std::vector<std::string>& troubles) {
  if (troubles == coordinator_troubles_) return;
  coordinator_troubles_ = troubles;
  for (auto& [name, cluster] : clusters_) cluster.coordinator_troubles = troubles;
}

void Registry::MoveBack(absl::Duration by) {
  for (auto& [name, host] : load_balancers_) MoveBackHost(by, &host);
  for (auto& [name, cluster] : clusters_) {
    for (auto& [node, host] : cluster.nodes) MoveBackHost(by, &host);
    for (auto& [balancer, host] : cluster.load_balancers) MoveBackHost(by, &host);
  }
}

HostView& Registry::Host(const HostKey& key) {
  HostView& host = key.is_load_balancer() ? load_balancers_[key.host] : Cluster(key.cluster).nodes[key.host];
  host.host = key.host;
  return host;
}

void Registry::SpreadLoadBalancer(const HostKey& key) {
  if (!key.is_load_balancer() && !IsAlsoBalancer(Cluster(key.cluster), key.host)) return;
  for (auto& [name, cluster] : clusters_) {
    if (!key.is_load_balancer() && name != key.cluster) continue;
    for (const v1::LoadBalancerDescription& described : cluster.description.load_balancers()) {
      if (described.host() != key.host) continue;
      cluster.load_balancers[key.host] = BalancerOf(cluster, load_balancers_, key.host);
    }
  }
}

void Registry::SetDescription(const v1::ClusterDescription& description) {
  ClusterView& cluster = Cluster(description.cluster());
  cluster.description = description;
  ++cluster.described;
  for (auto& [name, node] : cluster.nodes) ForgetUndescribed(description, &node.report);
  cluster.load_balancers.clear();
  for (const v1::LoadBalancerDescription& described : description.load_balancers()) {
    if (!IsAlsoBalancer(cluster, described.host())) load_balancers_[described.host()].host = described.host();
    cluster.load_balancers[described.host()] = BalancerOf(cluster, load_balancers_, described.host());
  }
}

void Registry::SetOut(const std::string& cluster, const std::string& host, const v1::MaintenanceFact* record) {
  ClusterView& view = Cluster(cluster);
  view.hosts_out.erase(host);
  if (record != nullptr) view.hosts_out[host] = *record;
  if (view.load_balancers.contains(host)) view.load_balancers[host] = BalancerOf(view, load_balancers_, host);
}

void Registry::EndAbsence(const std::string& cluster, const std::string& node) {
  HostView& host = Host({cluster, node});
  host.has_lost_out_record = false;
  host.report.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_OVER);
}

void Registry::SetHolds(const std::string& cluster, Holds holds) {
  ClusterView& view = Cluster(cluster);
  view.quarantined = std::move(holds.quarantined);
  view.quarantine_bans = std::move(holds.quarantine_bans);
  view.nodes_in_operation = std::move(holds.nodes_in_operation);
  view.deployments = std::move(holds.deployments);
  view.histories = std::move(holds.histories);
  view.reinstalled = std::move(holds.reinstalled);
}

std::map<std::string, HostView> Registry::BalancersFor(const std::string& cluster) const {
  std::map<std::string, HostView> balancers = load_balancers_;
  const auto found = clusters_.find(cluster);
  if (found == clusters_.end()) return balancers;
  for (const auto& [node, host] : found->second.nodes) {
    if (host.also_balancer) balancers[node] = BalancerPartOf(host);
  }
  return balancers;
}

void Registry::Connected(const HostKey& key, const v1::Hello& hello, absl::Time now, absl::Time certificate_ends_at) {
  HostView& host = Host(key);
  host.connected = true;
  host.obeys_epoch = 0;
  host.connected_at = now;
  host.last_heard_at = now;
  host.boot_id = hello.boot_id();
  host.restart_sequence = hello.restart_sequence();
  host.version = hello.version();
  host.also_balancer = hello.also_load_balancer();
  host.reports_arrivals = hello.reports_arrivals();
  host.counts_responses = hello.counts_responses();
  host.compares_archives = hello.compares_archives();
  host.installation_id = hello.installation_id();
  // A description was there before its agent.
  const auto placeholder = load_balancers_.find(key.host);
  if (host.also_balancer && placeholder != load_balancers_.end() &&
      placeholder->second.last_heard_at == absl::InfinitePast()) {
    load_balancers_.erase(placeholder);
  }
  host.certificate_ends_at = certificate_ends_at;
  host.certificate_problem.clear();
  host.warnings.clear();
  host.fresh = Freshness{};
  host.report.Clear();
  host.has_lost_out_record = false;
  if (!key.is_load_balancer()) AddOutRecord(Cluster(key.cluster), &host);
  if (!key.is_load_balancer() && IsSameHost(key.host, coordinator_host_))
    Cluster(key.cluster).coordinator_node = key.host;
  SpreadLoadBalancer(key);
}

void Registry::Disconnected(const HostKey& key, absl::Time now) {
  HostView& host = Host(key);
  host.connected = false;
  host.last_heard_at = now;
  SpreadLoadBalancer(key);
}

bool Registry::Refused(const HostKey& key, uint64_t epoch, absl::Time now) {
  HostView& host = Host(key);
  const bool news = host.obeys_epoch == 0;
  host.obeys_epoch = epoch;
  host.last_heard_at = now;
  SpreadLoadBalancer(key);
  return news;
}

void Registry::ForgetUnwatched(const HostKey& key) {
  if (key.is_load_balancer() || Cluster(key.cluster).described == 0) return;
  ForgetUndescribed(Cluster(key.cluster).description, &Host(key).report);
}

void Registry::TakeSnapshot(const HostKey& key, const v1::HostReport& report, absl::Time now) {
  HostView& host = Host(key);
  host.report = report;
  host.has_lost_out_record = !key.is_load_balancer() && AddOutRecord(Cluster(key.cluster), &host);
  host.last_heard_at = now;
  ForgetUnwatched(key);
  SpreadLoadBalancer(key);
}

void Registry::TakeChange(const HostKey& key, const v1::HostChange& change, absl::Time now) {
  HostView& host = Host(key);
  host.last_heard_at = now;
  v1::HostReport& report = host.report;
  Upsert(change.units(), report.mutable_units(),
         [](const v1::UnitFact& a, const v1::UnitFact& b) { return a.unit() == b.unit(); });
  for (const std::string& gone : change.units_gone()) {
    EraseIf(report.mutable_units(), [&](const v1::UnitFact& unit) { return unit.unit() == gone; });
  }
  if (change.has_unit_list_error()) report.set_unit_list_error(change.unit_list_error());
  Upsert(change.ports(), report.mutable_ports(), [](const v1::PortFact& a, const v1::PortFact& b) {
    return a.resource() == b.resource() && a.port() == b.port();
  });
  const auto same_resource = [](const v1::HttpFact& a, const v1::HttpFact& b) { return a.resource() == b.resource(); };
  Upsert(change.http(), report.mutable_http(), same_resource);
  Upsert(change.next(), report.mutable_next(), same_resource);
  const auto same_server = [](const v1::LbServerFact& a, const v1::LbServerFact& b) {
    return a.backend() == b.backend() && a.server() == b.server();
  };
  Upsert(change.lb_servers(), report.mutable_lb_servers(), same_server);
  for (const v1::LbServerFact& gone : change.lb_servers_gone()) {
    EraseIf(report.mutable_lb_servers(), [&](const v1::LbServerFact& server) { return same_server(server, gone); });
  }
  Upsert(change.evidence(), report.mutable_evidence(),
         [](const v1::EvidenceFact& a, const v1::EvidenceFact& b) { return a.id() == b.id(); });
  if (!change.arrivals().empty()) *report.mutable_arrivals() = change.arrivals();
  if (!change.responses().empty()) *report.mutable_responses() = change.responses();
  if (change.has_cluster()) *report.mutable_cluster() = change.cluster();
  if (change.has_cib()) *report.mutable_cib() = change.cib();
  if (change.has_balancer()) *report.mutable_balancer() = change.balancer();
  if (change.has_maintenance()) {
    *report.mutable_maintenance() = change.maintenance();
    host.has_lost_out_record = !key.is_load_balancer() && AddOutRecord(Cluster(key.cluster), &host);
  }
  if (change.has_patches()) *report.mutable_patches() = change.patches();
  if (change.releases_changed()) *report.mutable_releases() = change.releases();
  if (change.leases_changed()) *report.mutable_leases() = change.leases();
  if (change.warnings_changed()) host.warnings.assign(change.warnings().begin(), change.warnings().end());
  if (change.has_certificate_ends_at()) {
    host.certificate_ends_at = FromProto(change.certificate_ends_at());
    host.certificate_problem = change.certificate_problem();
  }
  if (!change.ports().empty() || !change.http().empty() || !change.next().empty()) ForgetUnwatched(key);
  SpreadLoadBalancer(key);
}

void Registry::TakeObserved(const HostKey& key, const v1::Observe& observe, absl::Time sent_at, absl::Time now) {
  HostView& host = Host(key);
  host.last_heard_at = now;
  const auto raise = [&](bool asked, absl::Time* fresh) {
    if (asked) *fresh = std::max(*fresh, sent_at);
  };
  if (observe.cluster() || observe.cib()) host.look_took = now - sent_at;
  raise(observe.cluster(), &host.fresh.cluster);
  raise(observe.cib(), &host.fresh.cib);
  raise(observe.units(), &host.fresh.units);
  raise(observe.http(), &host.fresh.http);
  raise(observe.lb_servers(), &host.fresh.lb_servers);
  raise(observe.next(), &host.fresh.next);
  raise(observe.arrivals(), &host.fresh.arrivals);
  raise(observe.responses(), &host.fresh.responses);
  raise(observe.logs(), &host.fresh.logs);
  SpreadLoadBalancer(key);
}

const HostView* Registry::FindBalancer(const std::string& cluster, const std::string& host) const {
  const auto found = clusters_.find(cluster);
  if (found != clusters_.end() && IsAlsoBalancer(found->second, host)) return &found->second.nodes.at(host);
  const auto other = load_balancers_.find(host);
  return other == load_balancers_.end() ? nullptr : &other->second;
}

std::vector<std::string> Registry::ClustersOf(const HostKey& key) const {
  if (!key.is_load_balancer()) return {key.cluster};
  std::vector<std::string> found;
  for (const auto& [name, cluster] : clusters_) {
    if (cluster.load_balancers.contains(key.host)) found.push_back(name);
  }
  return found;
}

void Registry::SetUrlLogins(const std::string& cluster, std::map<std::string, std::string> logins) {
  if (ClusterView* const view = FindMutableView(cluster)) view->url_logins = std::move(logins);
}

void Registry::SetPassedDrills(const std::string& cluster, std::vector<v1::DrillPass> passes) {
  if (ClusterView* const view = FindMutableView(cluster)) view->passed_drills = std::move(passes);
}

void Registry::AddEarlierTarget(const std::string& cluster, const std::string& target) {
  if (ClusterView* const view = FindMutableView(cluster)) view->earlier_targets.insert(target);
}

const ClusterView* Registry::Find(const std::string& cluster) const {
  const auto found = clusters_.find(cluster);
  return found == clusters_.end() ? nullptr : &found->second;
}

ClusterView* Registry::FindMutableView(const std::string& cluster) {
  const auto found = clusters_.find(cluster);
  return found == clusters_.end() ? nullptr : &found->second;
}

bool Registry::AskAbout(const v1::ClusterDescription& description) {
  v1::ClusterDescription& known = asked_about_[description.cluster()];
  if (google::protobuf::util::MessageDifferencer::Equals(known, description)) return false;
  known = description;
  return true;
}

bool Registry::ForgetPlannedServers(const std::string& cluster) {
  const auto asked = asked_about_.find(cluster);
  if (asked == asked_about_.end() || asked->second.load_balancers().empty()) return false;
  asked->second.clear_load_balancers();
  return true;
}

std::set<std::string> Registry::BalancersOf(const std::string& cluster) const {
  std::set<std::string> hosts;
  const auto add = [&hosts](const v1::ClusterDescription& description) {
    for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) hosts.insert(balancer.host());
  };
  if (const auto found = clusters_.find(cluster); found != clusters_.end()) add(found->second.description);
  if (const auto asked = asked_about_.find(cluster); asked != asked_about_.end()) add(asked->second);
  return hosts;
}

absl::Status Registry::Resolve(const std::string& name, std::string* cluster) const {
  const auto names = [&]() -> std::string {
    if (hides_names_) return "those that 'jettyfleet clusters' lists";
    return absl::StrJoin(clusters_, ", ", [](std::string* out, const auto& entry) { out->append(entry.first); });
  };
  if (name.empty()) {
    if (clusters_.size() == 1) {
      *cluster = clusters_.begin()->first;
      return absl::OkStatus();
    }
    if (clusters_.empty()) {
      return absl::NotFoundError("no cluster is known yet; start jettyfleet-agent on its nodes");
    }
    return absl::InvalidArgumentError(absl::StrCat("there is more than one cluster; name one of ", names()));
  }
  if (!clusters_.contains(name)) {
    return absl::NotFoundError(
        absl::StrCat("unknown cluster ", name, "; known clusters: ", clusters_.empty() ? "none" : names()));
  }
  *cluster = name;
  return absl::OkStatus();
}

v1::Watch Registry::WatchFor(const HostKey& key) const {
  v1::Watch watch;
  if (!key.is_load_balancer()) {
    *watch.mutable_cluster_interval() = ToProto(absl::Seconds(90));
    if (const auto asked = asked_about_.find(key.cluster); asked != asked_about_.end()) {
      std::set<std::string> units;
      for (const v1::ResourceDescription& resource : asked->second.resources()) {
        if (resource.unit() != "auto") units.insert(absl::StrCat(resource.unit(), ".service"));
      }
      for (const std::string& unit : units) watch.add_other_units(unit);
    }
    const auto cluster = clusters_.find(key.cluster);
    if (cluster == clusters_.end()) return watch;
    if (IsAlsoBalancer(cluster->second, key.host)) {
      AddServers(cluster->second.description, key.host, /*is_stored=*/true, &watch);
      const auto asked = asked_about_.find(key.cluster);
      if (asked != asked_about_.end()) AddServers(asked->second, key.host, /*is_stored=*/false, &watch);
    }
    for (const v1::ResourceDescription& resource : cluster->second.description.resources()) {
      v1::WatchedResource* const watched = watch.add_resources();
      watched->set_resource(resource.name());
      watched->set_unit(absl::StrCat(resource.unit(), ".service"));
      *watched->mutable_ports() = resource.ports();
      watched->set_health_port(resource.health().port());
      watched->set_health_path(resource.health().path());
      watched->set_health_status(resource.health().status());
      *watched->mutable_health_timeout() = resource.health().timeout();
      watched->set_health_body(resource.health().body());
      watched->set_health_version(resource.health().version());
      watched->set_next_path(resource.ready_for_next().path());
      *watched->mutable_archives() = resource.identity().archives();
      for (const v1::HttpRequest& request :
           TrafficRequestsOf(TrafficOf(cluster->second.description, resource.name()).traffic)) {
        watched->add_test_paths(request.path().substr(0, request.path().find('?')));
      }
      std::set<std::string> folders;
      for (const auto& [name, folder] : resource.configuration()) folders.insert(folder);
      watched->mutable_configurations()->Assign(folders.begin(), folders.end());
      *watched->mutable_health_interval() =
          ToProto(resource.recover_after_failed_probes() > 0 ? kProbeForRecovery : kProbe);
    }
    return watch;
  }
  for (const auto& [name, cluster] : clusters_) {
    if (!IsAlsoBalancer(cluster, key.host)) AddServers(cluster.description, key.host, /*is_stored=*/true, &watch);
  }
  for (const auto& [name, description] : asked_about_) {
    const auto cluster = clusters_.find(name);
    const bool is_its_own = cluster != clusters_.end() && IsAlsoBalancer(cluster->second, key.host);
    if (!is_its_own) AddServers(description, key.host, /*is_stored=*/false, &watch);
  }
  return watch;
}

}  // namespace jettyfleet
