// Every check, broken in a cluster that is whole otherwise.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/check/judge.h"
#include "tests/coordinator/check/healthy.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

constexpr v1::Answer kYes = v1::ANSWER_YES;
constexpr v1::Answer kNo = v1::ANSWER_NO;
constexpr v1::Answer kUnknown = v1::ANSWER_UNSPECIFIED;
constexpr char kTwo[] = "node-02";

std::string TextOf(const v1::Finding& finding) {
  std::string text = finding.summary();
  for (const v1::Evidence& evidence : finding.evidence()) absl::StrAppend(&text, "\n", evidence.host(), ": ", evidence.value());
  return text;
}

struct Row {
  const char* id;
  v1::Answer passed;
  const char* words;  // in the summary or the evidence
  std::function<void(HealthyCluster&)> broken;
  std::vector<std::string> nodes = {};  // that it is about; empty: whatever it says
};

void EachCluster(HealthyCluster& cluster, const std::function<void(v1::ClusterFact&)>& change) {
  for (auto& [name, host] : cluster.view.nodes) change(*host.report.mutable_cluster());
}
void NotInspected(HealthyCluster& cluster) { cluster.hosts.at(kTwo).inspection = absl::UnavailableError("gone"); }
void NoDc(HealthyCluster& cluster) {
  EachCluster(cluster, [](v1::ClusterFact& fact) { fact.set_dc_with_quorum(kNo); });
}
void Listen(HealthyCluster& cluster, const std::string& node, const std::string& address, v1::Answer own = kYes) {
  v1::PortFact* const port = cluster.node(node).report.mutable_ports(0);
  port->clear_listeners();
  v1::ListenerFact* const listener = port->add_listeners();
  listener->set_address(address);
  listener->set_port(8080);
  listener->set_owned_by_unit(own);
  listener->set_owner("7 python3");
}
// Another clone beside the resource's own.
void AddCore(HealthyCluster& cluster, const std::string& name = "core") {
  v1::PrimitiveFact* const core = cluster.cib().add_primitives();
  core->set_id(name);
  core->set_resource_class("ocf");
  core->set_clone(name + "-clone");
}
v1::ConstraintFact* AddOrder(HealthyCluster& cluster, const std::vector<std::string>& resources) {
  v1::ConstraintFact* const order = cluster.inspection("node-01").add_constraints();
  order->set_id("order-" + resources.back());
  order->set_kind("rsc_order");
  for (const std::string& resource : resources) order->add_resources(resource);
  return order;
}
void SetInterleave(google::protobuf::RepeatedPtrField<v1::MetaAttribute>* meta) {
  v1::MetaAttribute* const interleave = meta->Add();
  interleave->set_name("interleave");
  interleave->set_value("true");
}
void See(HealthyCluster& cluster, const std::string& node, int index, v1::Answer seen, const std::string& error = "") {
  (*cluster.hosts.at(node).sightings)[index].set_seen(seen);
  (*cluster.hosts.at(node).sightings)[index].set_error(error);
}
void Describe(HealthyCluster& cluster, v1::SessionsDescription::Affinity affinity, v1::SessionsDescription::Store store) {
  cluster.described().mutable_sessions()->set_affinity(affinity);
  cluster.described().mutable_sessions()->set_store(store);
}
v1::FileFact& File(HealthyCluster& cluster, const std::string& node, int index) {
  return *cluster.inspected(node).mutable_configuration(0)->mutable_files(index);
}
void Texts(HealthyCluster& cluster, const std::string& of_two) {
  for (auto& [name, host] : cluster.hosts) {
    v1::TextFact* const text = cluster.inspected(name).add_texts();
    text->set_path("/etc/jetty9/start.ini");
    text->set_text(name == kTwo ? of_two : "port=80\nhost=192.0.2." + name.substr(6) + "\n");
    File(cluster, name, 0).set_sha256("of-" + name);
  }
}
// By a release rule: only this node has another release.
void HoldOff(HealthyCluster& cluster, const std::string& node) {
  v1::ReleaseRuleFact* const rule = cluster.cib().add_release_rules();
  rule->set_mark("jettyfleet-release-jetty-app.war");
  rule->set_resource("jetty-clone");
  rule->add_allowed("new");
  for (const auto& [name, host] : cluster.view.nodes) {
    v1::NodeMark* const mark = rule->add_nodes();
    mark->set_node(name);
    mark->set_release(name == node ? "old" : "new");
  }
}
void Store(HealthyCluster& cluster, const std::string& node, v1::Answer reachable) {
  v1::StoreFact* const store = cluster.inspected(node).add_stores();
  store->set_address("db:5432");
  store->set_kind("jdbc");
  store->set_reachable(reachable);
  store->set_error(reachable == kYes ? "" : "refused");
}

std::vector<Row> ClusterRows() {
  return {
      {"cluster.quorum", kNo, "WITHOUT quorum", NoDc},
      {"cluster.quorum", kNo, "WITHOUT quorum",
       [](HealthyCluster& c) {
         EachCluster(c, [](v1::ClusterFact& fact) { fact.mutable_quorum()->set_quorate(kNo); });
       }},
      {"cluster.quorum", kUnknown, "not connected",
       [](HealthyCluster& c) {
         for (auto& [name, host] : c.view.nodes) host.connected = false;
       }},
      {"cluster.one-dc",
       kNo,
       "names node-02",
       [](HealthyCluster& c) {
         v1::ClusterFact* const fact = c.node(kTwo).report.mutable_cluster();
         fact->set_dc(kTwo);
         fact->set_dc_with_quorum(kNo);
       },
       {kTwo}},
      {"cluster.one-dc", kUnknown, "no node reports a DC that has quorum", NoDc},
      {"cluster.one-dc",
       kUnknown,
       "no current data from the agent",
       [](HealthyCluster& c) { c.node(kTwo).fresh.cluster = absl::InfinitePast(); },
       {kTwo}},
      {"cluster.agents", kNo, "no agent", [](HealthyCluster& c) { c.node(kTwo).connected = false; }, {kTwo}},
      {"cluster.certificates",
       kNo,
       "1 certificate",
       [](HealthyCluster& c) { c.node(kTwo).certificate_ends_at = kCheckedAt + absl::Hours(20 * 24); },
       {kTwo}},
      {"cluster.certificates", kNo, "1 certificate",
       [](HealthyCluster& c) { c.view.certificate_ends_at = kCheckedAt - absl::Hours(1); }},
      {"cluster.certificates", kNo, "reports a problem of its own",
       [](HealthyCluster& c) { c.view.coordinator_troubles = {"deny list /x: Permission denied"}; }},
      {"cluster.certificates", kYes, "three more weeks",
       [](HealthyCluster& c) { c.node(kTwo).certificate_ends_at = kCheckedAt + absl::Hours(22 * 24); }},
      {"cluster.agent-warnings",
       kNo,
       "passes every request on",
       [](HealthyCluster& c) { c.node(kTwo).warnings = {"check port 8079 passes every request on"}; },
       {kTwo}},
      {"cluster.nodes",
       kNo,
       "in standby",
       [](HealthyCluster& c) { c.dc().mutable_nodes(1)->set_standby(true); },
       {kTwo}},
      {"cluster.nodes", kYes, "online",
       [](HealthyCluster& c) {
         c.view.description.add_nodes("node-01");
         c.view.description.add_nodes("node-03");
         c.dc().mutable_nodes(1)->set_standby(true);
       }},
      {"cluster.nodes",
       kNo,
       "offline, unclean",
       [](HealthyCluster& c) {
         c.dc().mutable_nodes(1)->set_online(false);
         c.dc().mutable_nodes(1)->set_unclean(true);
       },
       {kTwo}},
      {"cluster.nodes", kUnknown, "no current data from the DC", NoDc},
      {"cluster.maintenance", kNo, "manages nothing", [](HealthyCluster& c) { c.dc().set_maintenance_mode(true); }},
      {"cluster.quorum-margin", kNo, "quorum is lost if one more node fails",
       [](HealthyCluster& c) { c.dc().mutable_quorum()->set_total_votes(2); }},
      {"cluster.quorum-margin", kYes, "two_node",
       [](HealthyCluster& c) {
         c.dc().mutable_quorum()->set_total_votes(2);
         c.dc().mutable_quorum()->set_expected_votes(2);
         c.dc().mutable_quorum()->set_quorum(1);
         c.dc().mutable_quorum()->add_flags("2Node");
       }},
      {"cluster.fencing", kNo, "stonith-enabled is false",
       [](HealthyCluster& c) { c.dc().set_stonith_enabled(false); }},
      {"cluster.fencing", kNo, "no fence device", [](HealthyCluster& c) { c.cib().clear_fence_devices(); }},
      {"cluster.fencing", kYes, "reset themselves",
       [](HealthyCluster& c) {
         c.cib().clear_fence_devices();
         c.cib().add_fence_devices("watchdog");
       }},
      {"cluster.fencing", kNo, "not started",
       [](HealthyCluster& c) { c.dc().mutable_instances(0)->set_role("Stopped"); }},
      {"cluster.clocks",
       kNo,
       "3.1s",
       [](HealthyCluster& c) {
         c.hosts.at(kTwo).clock_least = absl::Milliseconds(3100);
         c.hosts.at(kTwo).clock_most = absl::Milliseconds(3200);
       },
       {kTwo}},
      {"cluster.clocks",
       kNo,
       "-2.5s",
       [](HealthyCluster& c) {
         c.hosts.at(kTwo).clock_least = absl::Milliseconds(-2500);
         c.hosts.at(kTwo).clock_most = absl::Milliseconds(-2001);
       },
       {kTwo}},
      {"cluster.clocks",
       kUnknown,
       "answered too slowly",
       [](HealthyCluster& c) {
         c.hosts.at(kTwo).clock_least = absl::Seconds(-3);
         c.hosts.at(kTwo).clock_most = absl::Seconds(3);
       },
       {kTwo}},
      {"cluster.time-service",
       kNo,
       "not synchronised",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->set_clock_synchronized(kNo); },
       {kTwo}},
      {"cluster.time-service", kUnknown, "gone", NotInspected, {kTwo}},
      {"cluster.ring",
       kNo,
       "does not reach node id 3",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_ring()->mutable_links(0)->add_disconnected("3"); },
       {kTwo}},
      {"cluster.ring",
       kUnknown,
       "no such program",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_ring()->set_error("no such program"); },
       {kTwo}},
      {"cluster.failures",
       kNo,
       "monitor",
       [](HealthyCluster& c) {
         v1::FailureFact* const failure = c.dc().add_failures();
         failure->set_node(kTwo);
         failure->set_operation("monitor");
       },
       {kTwo}},
      {"cluster.failures",
       kNo,
       "fail count 1",
       [](HealthyCluster& c) {
         v1::FailCountFact* const count = c.inspection("node-01").add_fail_counts();
         count->set_node(kTwo);
         count->set_count("1");
       },
       {kTwo}},
      {"cluster.failures", kUnknown, "fail counts: gone",
       [](HealthyCluster& c) { c.hosts.at("node-01").inspection = absl::UnavailableError("gone"); }},
      {"cluster.leftovers", kNo, "cli-ban", [](HealthyCluster& c) { c.cib().add_locations()->set_id("cli-ban-x"); }},
      {"cluster.leftovers", kNo, "expired at",
       [](HealthyCluster& c) {
         v1::CibEntryFact* const entry = c.cib().add_ours();
         entry->set_id("jettyfleet-x");
         *entry->mutable_ends_at() = ToProto(kCheckedAt - absl::Seconds(1));
       }},
      {"cluster.leftovers", kYes, "",
       [](HealthyCluster& c) { *c.cib().add_ours()->mutable_ends_at() = ToProto(kCheckedAt + absl::Seconds(1)); }},
      {"cluster.daemons-at-boot", kYes, "",
       [](HealthyCluster& c) {
         c.inspection(kTwo).mutable_host()->mutable_enabled(0)->set_unit_file_state("disabled");
       }},
      {"cluster.daemons-at-boot",
       kNo,
       "corosync.service is masked",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->mutable_enabled(0)->set_unit_file_state("masked"); },
       {kTwo}},
      {"cluster.daemons-at-boot",
       kNo,
       "pacemaker.service is disabled",
       [](HealthyCluster& c) {
         c.inspection(kTwo).mutable_host()->mutable_enabled(1)->set_unit_file_state("disabled");
       },
       {kTwo}},
      {"cluster.versions", kNo, "not finished", [](HealthyCluster& c) { c.dc().set_mixed_versions(true); }},
      {"cluster.self-updates",
       kNo,
       "without cluster coordination",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->add_updates_by_itself("apt-daily-upgrade.timer"); },
       {kTwo}},
      {"cluster.self-updates",
       kUnknown,
       "",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->clear_enabled(); },
       {kTwo}},
  };
}

std::vector<Row> UnitAndResourceRows() {
  return {
      {"cluster.recheck-interval", kNo, "would not notice", [](HealthyCluster& c) {
         v1::MetaAttribute* const interval = c.cib().add_properties();
         interval->set_name("cluster-recheck-interval");
         interval->set_value("0");
       }},
      {"cluster.recheck-interval", kUnknown, "no current data from the DC", NoDc},
      {"unit.found", kNo, "LoadState=not-found", [](HealthyCluster& c) { c.Setting(kTwo, "LoadState", "not-found"); }, {kTwo}},
      {"unit.found", kUnknown, "gone", NotInspected, {kTwo}},
      {"unit.masked", kNo, "LoadState=masked", [](HealthyCluster& c) { c.Setting(kTwo, "LoadState", "masked"); }, {kTwo}},
      {"unit.identical", kNo, "LimitNOFILE", [](HealthyCluster& c) { c.Setting(kTwo, "LimitNOFILE", "1024"); }},
      {"unit.identical", kNo, "jetty9.service",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_unit()->mutable_fragment()->set_sha256("other"); }},
      {"unit.identical", kNo, "drop-in", [](HealthyCluster& c) {
         v1::FileFact* const drop_in = c.inspected(kTwo).mutable_unit()->add_drop_ins();
         drop_in->set_path("/etc/systemd/system/jetty9.service.d/more.conf");
         drop_in->set_sha256("x");
       }},
      {"unit.identical", kUnknown, "unknown", NotInspected, {kTwo}},
      {"unit.reloaded", kNo, "NeedDaemonReload=yes", [](HealthyCluster& c) { c.Setting(kTwo, "NeedDaemonReload", "yes"); },
       {kTwo}},
      {"unit.enabled-at-boot", kNo, "enabled", [](HealthyCluster& c) { c.Setting(kTwo, "UnitFileState", "enabled"); }, {kTwo}},
      {"unit.started-by", kNo, "x.timer",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_unit()->add_started_by("x.timer"); }, {kTwo}},
      {"unit.restart", kNo, "Restart=always", [](HealthyCluster& c) { c.Setting(kTwo, "Restart", "always"); }, {kTwo}},
      {"unit.restart", kYes, "", [](HealthyCluster& c) {
         // Where no instance runs Pacemaker's drop-in is not there.
         c.Setting(kTwo, "Restart", "on-failure");
         c.dc().mutable_instances(2)->set_role("Stopped");
       }},
      {"unit.remains-active", kNo, "RemainAfterExit=yes",
       [](HealthyCluster& c) { c.Setting(kTwo, "RemainAfterExit", "yes"); }, {kTwo}},
      {"unit.stop-timeout", kNo, "TimeoutStopSec=100s", [](HealthyCluster& c) { c.Setting(kTwo, "TimeoutStopUSec", "100000000"); },
       {kTwo}},
      {"unit.stop-timeout", kNo, "infinity", [](HealthyCluster& c) { c.Setting(kTwo, "TimeoutStopUSec", "infinity"); }, {kTwo}},
      {"unit.stop-timeout", kUnknown, "unknown", [](HealthyCluster& c) { c.cib().clear_primitives(); }},
      {"resource.exists", kNo, "no resource runs systemd:jetty9", [](HealthyCluster& c) { c.cib().clear_primitives(); }},
      {"resource.exists", kNo, "more than one", [](HealthyCluster& c) { *c.cib().add_primitives() = c.primitive(); }},
      {"resource.exists", kUnknown, "no current data from the DC", NoDc},
      {"resource.monitor", kNo, "every 30s", [](HealthyCluster& c) { c.primitive().mutable_operations(0)->set_interval("30s"); }},
      {"resource.monitor", kYes, "10000ms",
       [](HealthyCluster& c) { c.primitive().mutable_operations(0)->set_interval("10000ms"); }},
      {"resource.cloned", kNo, "not cloned", [](HealthyCluster& c) { c.primitive().clear_clone(); }},
      {"resource.clone-settings", kNo, "clone-max is 2", [](HealthyCluster& c) { c.primitive().mutable_clone_meta(0)->set_value("2"); }},
      {"resource.clone-settings", kYes, "", [](HealthyCluster& c) { c.primitive().clear_clone_meta(); }},
      {"resource.clone-settings", kYes, "", [](HealthyCluster& c) { c.primitive().mutable_clone_meta(0)->set_value("7"); }},
      {"resource.clone-settings", kNo, "clone-node-max is 2",
       [](HealthyCluster& c) { c.primitive().mutable_clone_meta(1)->set_value("2"); }},
      {"resource.clone-settings-on-clone", kNo, "clone-max=3 is set on the primitive", [](HealthyCluster& c) {
         v1::MetaAttribute* const meta = c.primitive().add_meta();
         meta->set_name("clone-max");
         meta->set_value("3");
       }},
      {"resource.instances", kNo, "2 of 3", [](HealthyCluster& c) { c.dc().mutable_instances(2)->set_role("Stopped"); }, {kTwo}},
      {"resource.instances", kNo, "too many on node-01",
       [](HealthyCluster& c) { c.dc().mutable_instances(2)->set_nodes(0, "node-01"); }, {"node-01"}},
      {"resource.releases", kNo, "does not match any archive", [](HealthyCluster& c) { HoldOff(c, kTwo); }, {kTwo}},
      {"resource.releases", kNo, "release is unknown or is not one that this location rule allows",
       [](HealthyCluster& c) {
         HoldOff(c, kTwo);
         c.described().mutable_identity()->add_archives("/srv/app.war");
       }, {kTwo}},
      {"resource.releases", kYes, "", [](HealthyCluster& c) { HoldOff(c, "node-09"); }},
      {"resource.healthy", kNo, "blocked", [](HealthyCluster& c) { c.dc().mutable_instances(2)->set_blocked(true); }, {kTwo}},
      {"resource.healthy", kNo, "unmanaged", [](HealthyCluster& c) { c.dc().mutable_instances(2)->set_managed(false); }, {kTwo}},
      {"resource.not-pinned", kNo, "score 50", [](HealthyCluster& c) {
         v1::LocationFact* const location = c.cib().add_locations();
         location->set_id("location-x");
         location->set_resource("jetty-clone");
         location->set_score("50");
       }},
      {"resource.not-pinned", kYes, "", [](HealthyCluster& c) {
         v1::LocationFact* const location = c.cib().add_locations();
         location->set_id("jettyfleet-avoid-x");
         location->set_resource("jetty-clone");
       }},
      {"resource.not-pinned", kNo, "after db", [](HealthyCluster& c) {
         v1::ConstraintFact* const constraint = c.inspection("node-01").add_constraints();
         constraint->add_resources("jetty-clone");
         constraint->set_text("after db");
       }},
      {"resource.interleave", kYes, "", [](HealthyCluster&) {}},
      {"resource.interleave", kNo, "jetty-clone is ordered after core-clone", [](HealthyCluster& c) {
         AddCore(c);
         AddOrder(c, {"core-clone", "jetty-clone"});
       }},
      {"resource.interleave", kNo, "app-clone is ordered after jetty-clone", [](HealthyCluster& c) {
         AddCore(c, "app");
         AddOrder(c, {"jetty", "app"});
       }},
      {"resource.interleave", kNo, "app-clone is ordered after core-clone", [](HealthyCluster& c) {
         AddCore(c);
         AddCore(c, "app");
         AddOrder(c, {"core-clone", "app-clone"});
         AddOrder(c, {"app-clone", "jetty-clone"});
         SetInterleave(c.primitive().mutable_clone_meta());
       }},
      {"resource.interleave", kYes, "", [](HealthyCluster& c) {
         AddCore(c);
         AddOrder(c, {"core-clone", "jetty-clone"});
         SetInterleave(c.primitive().mutable_clone_meta());
       }},
      {"resource.interleave", kYes, "", [](HealthyCluster& c) {
         AddCore(c);
         AddOrder(c, {"core-clone", "jetty-clone"});
         SetInterleave(c.cib().mutable_resource_defaults());
       }},
      {"resource.interleave", kYes, "", [](HealthyCluster& c) {
         AddCore(c);
         AddOrder(c, {"core-clone", "jetty-clone"})->set_optional_order(true);
       }},
      {"resource.interleave", kYes, "", [](HealthyCluster& c) { AddOrder(c, {"db", "jetty-clone"}); }},
      {"resource.interleave", kUnknown, "orders", [](HealthyCluster& c) {
         c.hosts.at("node-01").inspection = absl::UnavailableError("gone");
       }},
  };
}

// Nobody outside is answered.
void ListenInside(HealthyCluster& cluster, const std::string& address) {
  Listen(cluster, kTwo, address);
  cluster.server(1).set_status("DOWN");
}

std::vector<Row> PortRows() {
  return {
      {"ports.bound", kNo, "NOT bound", [](HealthyCluster& c) {
         c.node(kTwo).report.mutable_ports(0)->set_bound(kNo);
         c.node(kTwo).report.mutable_ports(0)->clear_listeners();
       }, {kTwo}},
      {"ports.bound", kUnknown, "not observed", [](HealthyCluster& c) { c.node(kTwo).report.clear_ports(); }, {kTwo}},
      {"ports.bound", kNo, "NOT bound", [](HealthyCluster& c) {
         auto& ports = *c.described().mutable_ports();
         ports.Add(8443);  // nobody has observed it
         ports.SwapElements(0, ports.size() - 1);
         c.node(kTwo).report.mutable_ports(0)->set_bound(kNo);
       }},
      {"ports.bound", kUnknown, "no instance", [](HealthyCluster& c) {
         for (int i = 1; i <= 3; ++i) c.dc().mutable_instances(i)->set_role("Stopped");
       }},
      {"ports.stranger", kNo, "7 python3", [](HealthyCluster& c) { Listen(c, kTwo, "0.0.0.0", kNo); }, {kTwo}},
      {"ports.stranger", kUnknown, "7 python3", [](HealthyCluster& c) { Listen(c, kTwo, "0.0.0.0", kUnknown); }, {kTwo}},
      {"ports.loopback", kNo, "127.0.0.1", [](HealthyCluster& c) { ListenInside(c, "127.0.0.1"); }, {kTwo}},
      {"ports.loopback", kNo, "127.0.0.1", [](HealthyCluster& c) { ListenInside(c, "::ffff:127.0.0.1"); }, {kTwo}},
      {"ports.loopback", kNo, "::1", [](HealthyCluster& c) { ListenInside(c, "::1"); }, {kTwo}},
      {"ports.loopback", kYes, "listens on 127.0.0.1, and lb-01 can reach the instance anyway",
       [](HealthyCluster& c) { Listen(c, kTwo, "127.0.0.1"); }},
      {"ports.own-address", kNo, "192.0.2.9, an address shared by node-01 and node-02", [](HealthyCluster& c) {
         Listen(c, "node-01", "192.0.2.9");
         Listen(c, kTwo, "::ffff:192.0.2.9");
       }, {"node-01", kTwo}},
      {"ports.own-address", kNo, "which belongs to node-03",
       [](HealthyCluster& c) { Listen(c, kTwo, "192.0.2.3"); }, {kTwo}},
      {"ports.own-address", kYes, "", [](HealthyCluster& c) { Listen(c, kTwo, "192.0.2.2"); }},
      {"ports.same-everywhere", kNo, "different", [](HealthyCluster& c) { Listen(c, kTwo, "192.0.2.2"); }},
      {"http.answers", kNo, "HTTP 503", [](HealthyCluster& c) {
         c.node(kTwo).report.mutable_http(0)->set_healthy(kNo);
         c.node(kTwo).report.mutable_http(0)->set_status(503);
       }, {kTwo}},
      {"http.certificate", kNo, "expired at ", [](HealthyCluster& c) {
         c.node(kTwo).report.mutable_http(0)->mutable_certificate_ends_at()->set_seconds(1000000000);
       }, {kTwo}},
      {"http.answers", kUnknown, "no current health check result",
       [](HealthyCluster& c) { c.node(kTwo).fresh.http = absl::InfinitePast(); }, {kTwo}},
  };
}

std::vector<Row> PathRows() {
  return {
      {"paths.writable", kNo, "cannot write", [](HealthyCluster& c) { c.path(kTwo).set_writable(kNo); }, {kTwo}},
      {"paths.writable", kUnknown, "stopped", [](HealthyCluster& c) {
         c.path(kTwo).set_writable(kUnknown);
         c.path(kTwo).set_writable_error("the unit is stopped");
       }, {kTwo}},
      {"paths.writable", kNo, "does not exist", [](HealthyCluster& c) { c.path(kTwo).set_exists(kNo); }, {kTwo}},
      {"paths.writable", kYes, "", [](HealthyCluster& c) {
         c.path(kTwo).set_exists(kNo);
         c.path(kTwo).set_source(v1::PathFact::SOURCE_UNIT);
       }},
      {"paths.node-local", kNo, "nfs4 of filer:/x", [](HealthyCluster& c) {
         c.path(kTwo).set_fs_type("nfs4");
         c.path(kTwo).set_mount_source("filer:/x");
       }, {kTwo}},
      {"paths.node-local", kYes, "", [](HealthyCluster& c) {
         c.path(kTwo).set_fs_type("nfs4");
         c.described().mutable_paths()->add_shared("/srv/data");
       }},
      {"paths.proven", kNo, "contains a marker file created by node-01",
       [](HealthyCluster& c) { See(c, kTwo, 0, kYes); }, {kTwo}},
      {"paths.proven", kNo, "contains a marker file created by node-03",
       [](HealthyCluster& c) { See(c, kTwo, 1, kYes); }, {kTwo}},
      {"paths.proven", kYes, "", [](HealthyCluster& c) {
         See(c, kTwo, 0, kYes);
         c.described().mutable_paths()->add_shared("/srv");
       }},
      {"paths.proven", kUnknown, "stale", [](HealthyCluster& c) { See(c, kTwo, 0, kUnknown, "stale handle"); }, {kTwo}},
      {"paths.proven", kUnknown, "has no marker file",
       [](HealthyCluster& c) { c.path(kTwo).set_marked(false); }, {kTwo}},
      {"paths.proven", kUnknown, "gone", [](HealthyCluster& c) { c.hosts.at(kTwo).sightings = absl::UnavailableError("gone"); }, {kTwo}},
      {"paths.shared", kNo, "contains marker files from 0 of the 2",
       [](HealthyCluster& c) { c.described().mutable_paths()->add_shared("/srv/data"); }},
      {"paths.shared", kYes, "", [](HealthyCluster& c) {
         c.described().mutable_paths()->add_shared("/srv/data");
         for (const auto& [node, look] : c.hosts) {
           for (int i : {0, 1}) See(c, node, i, kYes);
         }
       }},
      {"paths.own-disk", kNo, "which node-02 also uses", [](HealthyCluster& c) {
         c.path(kTwo).set_fs_uuid("uuid-node-01");
         c.path(kTwo).set_disk_serial("disk-node-01");
       }, {"node-01", kTwo}},
      {"paths.own-disk", kYes, "", [](HealthyCluster& c) { c.path(kTwo).set_fs_uuid("uuid-node-01"); }},
      {"paths.own-disk", kUnknown, "has no serial", [](HealthyCluster& c) {
         c.path(kTwo).set_fs_uuid("uuid-node-01");
         c.path(kTwo).clear_disk_serial();
       }, {kTwo}},
      {"paths.space", kNo, "4.0 % free", [](HealthyCluster& c) { c.path(kTwo).set_free_bytes(400000); }, {kTwo}},
      {"paths.space", kNo, "inodes free", [](HealthyCluster& c) { c.path(kTwo).set_free_inodes(4); }, {kTwo}},
      {"paths.space", kNo, "less than 60 %", [](HealthyCluster& c) { c.described().mutable_paths()->set_min_free_percent(60); }},
      {"paths.lasting", kNo, "on tmpfs", [](HealthyCluster& c) { c.path(kTwo).set_fs_type("tmpfs"); }, {kTwo}},
      {"paths.lasting", kYes, "", [](HealthyCluster& c) {
         c.path(kTwo).set_fs_type("tmpfs");
         c.described().mutable_paths()->add_volatile_("/srv/data");
       }},
  };
}

void RollOut(HealthyCluster& c, const std::string& sha256) {
  c.described().mutable_identity()->add_archives("/srv/webapps/app.war");
  v1::ReleaseHistory& history = c.view.histories.emplace_back();
  history.set_resource("jetty");
  v1::RolloutPart* const part = history.add_entries()->mutable_part();
  part->set_name("app");
  part->set_version("2");
  part->set_target("/srv/webapps/app.war");
  part->set_sha256(sha256);
}

std::vector<Row> IdentityRows() {
  return {
      {"identity.archives", kNo, "/srv/webapps/app.war",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_archives(0)->mutable_files(0)->set_sha256("old"); }},
      {"identity.archives", kNo, "none",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_archives(0)->clear_files(); }},
      {"identity.archives", kNo, "(all)",
       [](HealthyCluster& c) {
         for (const auto& [node, look] : c.hosts) {
           c.inspected(node).mutable_archives(0)->set_files_cut_short(true);
           c.inspected(node).mutable_archives(0)->set_sha256(node);
         }
       }},
      {"identity.archives", kUnknown, "more than",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_archives(0)->set_error("more than 200000 files"); }},
      {"identity.archives", kUnknown, "gone", NotInspected},
      {"identity.release",
       kNo,
       "/srv/webapps/app.war has different content",
       [](HealthyCluster& c) {
         RollOut(c, absl::BytesToHexString("warwar"));
         c.inspected(kTwo).mutable_archives(0)->mutable_files(0)->set_sha256("old");
       },
       {kTwo}},
      {"identity.release", kYes, "which has replaced app 2", [](HealthyCluster& c) { RollOut(c, "77"); }},
      {"identity.release",
       kNo,
       "is gone",
       [](HealthyCluster& c) {
         RollOut(c, absl::BytesToHexString("warwar"));
         c.inspected(kTwo).mutable_archives(0)->clear_files();
       },
       {kTwo}},
      {"identity.release", kYes, "app 2 is in place",
       [](HealthyCluster& c) { RollOut(c, absl::BytesToHexString("warwar")); }},
      {"identity.release", kUnknown, "gone",
       [](HealthyCluster& c) {
         RollOut(c, absl::BytesToHexString("warwar"));
         NotInspected(c);
       }},
      {"identity.configuration", kNo, "start.ini", [](HealthyCluster& c) { File(c, kTwo, 0).set_sha256("other"); }},
      {"identity.configuration", kYes, "that may differ",
       [](HealthyCluster& c) {
         File(c, kTwo, 0).set_sha256("other");
         c.described().mutable_identity()->add_may_differ("start\\.ini$");
       }},
      // A node's own address, and nothing else.
      {"identity.configuration", kYes, "2 files that may differ",
       [](HealthyCluster& c) { Texts(c, "port=80\nhost=192.0.2.2\n"); }},
      // One that its own address is a beginning of is another's.
      {"identity.configuration", kNo, "start.ini", [](HealthyCluster& c) { Texts(c, "port=80\nhost=192.0.2.22\n"); }},
      {"identity.configuration", kNo, "start.ini", [](HealthyCluster& c) { Texts(c, "port=81\nhost=192.0.2.2\n"); }},
      {"identity.configuration", kNo, "+port=81",
       [](HealthyCluster& c) {
         Texts(c, "port=81\nhost=192.0.2.2\n");
         c.with_texts = true;
       }},
      // The same text with other bytes: it is a secret that differs.
      {"identity.configuration", kNo, "start.ini",
       [](HealthyCluster& c) {
         Texts(c, "");
         for (const auto& [node, look] : c.hosts) {
           c.inspected(node).mutable_texts(1)->set_text("password=***1234\n");
         }
       }},
      {"identity.java", kNo, "different",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_runtime()->set_java_version("11"); }},
      {"identity.java", kUnknown, "unknown", [](HealthyCluster& c) { c.inspected(kTwo).clear_runtime(); }, {kTwo}},
      {"identity.jetty", kNo, "different",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_runtime()->set_jetty_version("9.4.11"); }},
      {"identity.packages", kNo, "pcs",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->mutable_packages(1)->set_version("0.11.6"); }},
      {"identity.packages", kNo, "pcs none",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->mutable_packages()->RemoveLast(); }},
      {"identity.packages", kUnknown, "gone", NotInspected, {kTwo}},
      {"identity.kernel", kNo, "different",
       [](HealthyCluster& c) { c.inspection(kTwo).mutable_host()->set_kernel("6.2"); }},
      {"identity.parallel-safe", kNo, "does not declare",
       [](HealthyCluster& c) { c.described().clear_parallel_safe(); }},
      {"identity.parallel-safe", kNo, "archives have changed since",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_archives(0)->mutable_newest()->set_seconds(1'789'000'000); }},
      {"identity.parallel-safe", kUnknown, "gone", NotInspected},
  };
}

std::vector<Row> SessionRows() {
  using S = v1::SessionsDescription;
  return {
      {"sessions.declared", kNo, "has no 'sessions'", [](HealthyCluster& c) { c.described().clear_sessions(); }},
      {"sessions.mode",
       kNo,
       "store jdbc",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_sessions()->set_store("jdbc"); },
       {kTwo}},
      {"sessions.mode",
       kNo,
       "cache null",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_sessions()->set_cache("null"); },
       {kTwo}},
      {"sessions.mode",
       kUnknown,
       "two stores",
       [](HealthyCluster& c) {
         c.inspected(kTwo).mutable_sessions()->set_store("unknown");
         c.inspected(kTwo).mutable_sessions()->set_error("two stores");
       },
       {kTwo}},
      {"sessions.mode", kYes, "keeps no sessions",
       [](HealthyCluster& c) { Describe(c, S::AFFINITY_NONE, S::STORE_NONE); }},
      {"sessions.mode", kYes, "Jetty keeps no sessions",
       [](HealthyCluster& c) { Describe(c, S::AFFINITY_NONE, S::STORE_APPLICATION); }},
      {"sessions.worker-names", kYes, "Jetty keeps no sessions",
       [](HealthyCluster& c) {
         c.inspected(kTwo).mutable_sessions()->set_worker_name("node-01");
         Describe(c, S::AFFINITY_NONE, S::STORE_APPLICATION);
       }},
      {"sessions.worker-names",
       kNo,
       "the same on",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_sessions()->set_worker_name("node-01"); },
       {"node-01", kTwo}},
      {"sessions.worker-names", kYes, "not needed",
       [](HealthyCluster& c) { c.inspected(kTwo).mutable_sessions()->clear_worker_name(); }},
      {"sessions.worker-names",
       kNo,
       "node0",
       [](HealthyCluster& c) {
         c.inspected(kTwo).mutable_sessions()->clear_worker_name();
         Describe(c, S::AFFINITY_WORKER_NAME, S::STORE_MEMORY);
       },
       {kTwo}},
      {"sessions.login-loop", kNo, "logins are lost",
       [](HealthyCluster& c) { Describe(c, S::AFFINITY_NONE, S::STORE_MEMORY); }},
      {"sessions.login-loop", v1::ANSWER_UNSPECIFIED, "the affinity is unknown",
       [](HealthyCluster& c) { c.described().clear_sessions(); }},
      {"sessions.login-loop", kYes, "",
       [](HealthyCluster& c) { Describe(c, S::AFFINITY_WORKER_NAME, S::STORE_MEMORY); }},
      {"sessions.login-loop", kYes, "Jetty keeps no sessions",
       [](HealthyCluster& c) { Describe(c, S::AFFINITY_NONE, S::STORE_APPLICATION); }},
      {"sessions.stale-copies", kNo, "locally cached sessions",
       [](HealthyCluster& c) {
         Describe(c, S::AFFINITY_NONE, S::STORE_JDBC);
         c.Store("jdbc", "default");
       }},
      {"sessions.stale-copies", kYes, "",
       [](HealthyCluster& c) {
         Describe(c, S::AFFINITY_NONE, S::STORE_JDBC);
         c.Store("jdbc", "null");
       }},
      {"sessions.stale-copies", kYes, "",
       [](HealthyCluster& c) {
         Describe(c, S::AFFINITY_COOKIE, S::STORE_JDBC);
         c.Store("jdbc", "default");
       }},
      {"sessions.flushed", kNo, "not set",
       [](HealthyCluster& c) {
         Describe(c, S::AFFINITY_NONE, S::STORE_JDBC);
         c.Store("jdbc", "null");
       }},
      {"sessions.file-store", kNo, "without affinity",
       [](HealthyCluster& c) {
         Describe(c, S::AFFINITY_NONE, S::STORE_FILE);
         c.Store("file", "default");
       }},
      {"sessions.second-level", kNo, "memcached", [](HealthyCluster& c) { c.Store("memcached", "default"); }},
      {"sessions.store-reachable",
       kNo,
       "refused",
       [](HealthyCluster& c) {
         for (const auto& [node, look] : c.hosts) Store(c, node, node == kTwo ? kNo : kYes);
       },
       {kTwo}},
      {"sessions.store-reachable",
       kNo,
       "refused",
       [](HealthyCluster& c) {
         for (const auto& [node, look] : c.hosts) Store(c, node, node == kTwo ? kNo : kYes);
         Describe(c, S::AFFINITY_NONE, S::STORE_APPLICATION);
         c.described().mutable_sessions()->set_store_address("redis-01:6379");
       },
       {kTwo}},
      {"sessions.store-reachable", kUnknown, "store_address", [](HealthyCluster& c) { c.Store("redis", "default"); }},
      {"sessions.affinity", kNo, "1 lost", [](HealthyCluster& c) { c.traffic[0].sessions[1].lost = 1; }},
      {"sessions.affinity", kNo, "1 on another node", [](HealthyCluster& c) { c.traffic[0].sessions[1].moved = 1; }},
      {"sessions.affinity", kYes, "whichever node",
       [](HealthyCluster& c) {
         c.traffic[0].sessions[1].moved = 1;
         Describe(c, S::AFFINITY_NONE, S::STORE_JDBC);
       }},
      {"sessions.affinity", kNo, "1 lost",
       [](HealthyCluster& c) {
         c.traffic[0].sessions[1].lost = 1;
         Describe(c, S::AFFINITY_NONE, S::STORE_APPLICATION);
       }},
      {"sessions.affinity", kUnknown, "no top-level traffic.url", [](HealthyCluster& c) { c.traffic.clear(); }},
      {"sessions.affinity", kUnknown, "1 failed", [](HealthyCluster& c) { c.traffic[0].sessions[1].failures = 1; }},
  };
}

std::vector<Row> RoutingRows() {
  return {
      {"routing.described", kNo, "no load balancer",
       [](HealthyCluster& c) { c.view.description.clear_load_balancers(); }},
      {"routing.servers", kNo, "is not assigned to any node in the description",
       [](HealthyCluster& c) {
         *c.balancer().report.add_lb_servers() = c.server(0);
         c.server(3).set_server("stranger");
       }},
      {"routing.servers", kNo, "node-02 has no server",
       [](HealthyCluster& c) { c.view.description.mutable_load_balancers(0)->mutable_servers()->erase(kTwo); }},
      {"routing.servers", kYes, "node-01, node-03",
       [](HealthyCluster& c) {
         for (const char* const node : {"node-01", "node-03"}) c.view.description.mutable_resources(0)->add_nodes(node);
         c.view.description.mutable_load_balancers(0)->mutable_servers()->erase(kTwo);
         c.balancer().report.mutable_lb_servers()->DeleteSubrange(1, 1);
       }},
      {"routing.servers", kNo, "backend reports leads to the same instances as web",
       [](HealthyCluster& c) {
         *c.balancer().report.add_lb_servers() = c.server(0);
         c.server(3).set_backend("reports");
       }},
      {"routing.servers", kYes, "node-01, node-02, node-03",
       [](HealthyCluster& c) {
         *c.balancer().report.add_lb_servers() = c.server(0);
         c.server(3).set_server("sorry");
         c.server(3).set_address("192.0.2.99");
         c.server(3).set_backup(true);
       }},
      {"routing.servers", kUnknown, "no current data from the agent",
       [](HealthyCluster& c) { c.balancer().connected = false; }},
      {"routing.addresses", kNo, "is node-03's address",
       [](HealthyCluster& c) { c.server(1).set_address("192.0.2.3"); }},
      {"routing.addresses", kNo, "s2 (192.0.2.3:8080) points to the same target as s3",
       [](HealthyCluster& c) {
         c.view.description.clear_addresses();
         c.server(1).set_address("192.0.2.3");
       }},
      {"routing.up", kNo, "s2 is DOWN", [](HealthyCluster& c) { c.server(1).set_status("DOWN"); }},
      {"routing.up", kUnknown, "no socket", [](HealthyCluster& c) { c.server(1).set_error("no socket"); }},
      {"routing.left-out", kNo, "s2 is in drain",
       [](HealthyCluster& c) { c.server(1).set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN); }},
      {"routing.left-out", kNo, "held by a jettyfleet lease (d-1)",
       [](HealthyCluster& c) {
         c.server(1).set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
         v1::LeaseFact* const lease = c.balancer().report.add_leases();
         lease->set_target("web/s2");
         lease->set_operation_id("d-1");
       }},
      {"routing.left-out", kNo, "weight 0 of 1", [](HealthyCluster& c) { c.server(1).set_weight(0); }},
      {"routing.own-checks", kNo, "s2 is UP, check L4OK: HAProxy does not check the application",
       [](HealthyCluster& c) { c.server(1).set_check_status("L4OK"); }},
      {"routing.own-checks", kNo, "s2 is no check, check L7OK",
       [](HealthyCluster& c) { c.server(1).set_status("no check"); }},
      {"routing.own-checks", kYes, "the load balancer reports no health checks of its own",
       [](HealthyCluster& c) {
         for (v1::LbServerFact& server : *c.balancer().report.mutable_lb_servers()) {
           server.set_server_state(v1::LbServerFact::SERVER_STATE_ENABLED);
         }
       }},
      {"routing.settings", kNo, "add max_fails=0",
       [](HealthyCluster& c) { (*c.server(1).mutable_harmful_settings())["max_fails"] = "1"; }},
      {"routing.uploads", kNo, "s2 has tcp-ut 2500ms",
       [](HealthyCluster& c) { *c.server(1).mutable_user_timeout() = ToProto(absl::Milliseconds(2500)); }},
      {"routing.uploads", kYes, "no server has a 'tcp-ut' that is shorter",
       [](HealthyCluster& c) { *c.server(1).mutable_user_timeout() = ToProto(absl::Seconds(30)); }},
      {"routing.uploads", kUnknown, "unknown tcp-ut", [](HealthyCluster& c) { c.server(1).clear_user_timeout(); }},
      {"routing.saved-states", kNo,
       "HAProxy reads /etc/haproxy/conf.d, which the ExecReload command of haproxy.service does not validate",
       [](HealthyCluster& c) { c.balancers["lb-01"]->add_unchecked_at_reload("/etc/haproxy/conf.d"); }},
      {"routing.reach", kNo, "no response from node-02",
       [](HealthyCluster& c) { c.traffic[0].reach.by_node.erase(kTwo); }},
      {"routing.reach", kUnknown, "no top-level traffic.url", [](HealthyCluster& c) { c.traffic.clear(); }},
      {"routing.saved-states", kNo, "saves the full server state",
       [](HealthyCluster& c) {
         v1::TextFact* const program = c.balancers["lb-01"]->add_programs();
         program->set_path("/usr/local/sbin/save-server-states");
         program->set_text("echo 'show servers state' | socat - /run/haproxy/admin.sock\n");
       }},
      {"routing.saved-states", kNo, "the drop-in of haproxy.service should be:\n[Service]\n",
       [](HealthyCluster& c) {
         v1::TextFact* const program = c.balancers["lb-01"]->add_programs();
         program->set_path("/usr/local/sbin/save-server-states");
         program->set_text("show servers state $18");
         c.balancers["lb-01"]->add_drop_ins()->set_text("ExecReload=/usr/local/sbin/save-server-states\n");
       }},
      {"description.checks", kNo, "unknown check",
       [](HealthyCluster& c) {
         c.view.description.add_checks()->set_id("no.such");
         c.view.description.mutable_checks(0)->set_until("2099-01-01");
       }},
      {"description.drilled", kNo, "evict: no successful drill on record",
       [](HealthyCluster& c) {
         c.view.description.mutable_drilled_every()->set_seconds(35 * 86400);
         c.view.description.add_schedules()->add_scenarios(v1::SCENARIO_EVICT);
       }},
      {"description.drilled", kNo, "drill: last passed on 2001-09-09",
       [](HealthyCluster& c) {
         c.view.description.mutable_drilled_every()->set_seconds(35 * 86400);
         c.view.passed_drills.emplace_back().mutable_at()->set_seconds(1000000000);
       }},
      {"description.drilled", kNo, "drill of shop: no successful drill on record",
       [](HealthyCluster& c) {
         c.view.description.mutable_drilled_every()->set_seconds(35 * 86400);
         c.view.description.add_resources()->set_name("shop");
         v1::DrillPass& pass = c.view.passed_drills.emplace_back();
         pass.set_resource(c.view.description.resources(0).name());
         *pass.mutable_at() = ToProto(c.Input().now - absl::Hours(24));
       }},
      {"description.drilled", kYes, "every 35 days",
       [](HealthyCluster& c) {
         c.view.description.mutable_drilled_every()->set_seconds(35 * 86400);
         *c.view.passed_drills.emplace_back().mutable_at() = ToProto(c.Input().now - absl::Hours(24));
       }},
  };
}

std::vector<Row> Rows() {
  std::vector<Row> rows;
  for (const auto& part :
       {ClusterRows(), UnitAndResourceRows(), PortRows(), PathRows(), IdentityRows(), SessionRows(), RoutingRows()}) {
    rows.insert(rows.end(), part.begin(), part.end());
  }
  return rows;
}

TEST(Checks, AHealthyClusterPassesEveryOne) {
  for (const v1::Finding& finding : JudgeChecks(HealthyCluster().Input())) {
    EXPECT_EQ(finding.passed(), kYes) << finding.id() << ": " << TextOf(finding);
  }
}

TEST(Checks, EachRowIsJudgedAsItSays) {
  for (const Row& row : Rows()) {
    HealthyCluster cluster;
    row.broken(cluster);
    for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
      if (finding.id() != row.id) continue;
      const std::string text = TextOf(finding);
      EXPECT_EQ(finding.passed(), row.passed) << row.id << ", " << row.words << ": " << text;
      EXPECT_THAT(text, HasSubstr(row.words)) << row.id;
      EXPECT_EQ(finding.remedy().empty(), row.passed == kYes) << row.id;
      if (!row.nodes.empty()) {
        EXPECT_EQ(std::vector<std::string>(finding.nodes().begin(), finding.nodes().end()), row.nodes) << row.id << text;
      }
    }
  }
}

TEST(Checks, NoRolloutIsRecommendedForAFileThatTheApplicationMayHaveWritten) {
  const auto finding_with = [](const std::string& path) {
    HealthyCluster cluster;
    cluster.described().mutable_paths()->add_volatile_("/opt/shop/cache");
    for (const auto& [node, host] : cluster.hosts) {
      v1::TreeFact* const tree = cluster.inspected(node).add_archives();
      tree->set_root("/opt/shop");
      tree->add_files()->set_path(path);
      tree->mutable_files(0)->set_sha256(node);
    }
    for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
      if (finding.id() == "identity.archives") return finding;
    }
    return v1::Finding();
  };
  EXPECT_THAT(finding_with("lib/shop.jar").remedy(), HasSubstr("jettyfleet deploy"));
  EXPECT_THAT(finding_with("data/orders.db").remedy(),
              testing::AllOf(HasSubstr("/opt/shop/data/orders.db"), testing::Not(HasSubstr("jettyfleet deploy"))));
  EXPECT_EQ(finding_with("logs/shop.txt").passed(), kYes);
  EXPECT_EQ(finding_with("cache/index").passed(), kYes);
}

TEST(Checks, WhereAnInstanceFailsAReplacedArchiveIsNamedFirst) {
  HealthyCluster cluster;
  RollOut(cluster, "77");
  EXPECT_EQ(NodesWithReplacedRelease(cluster.Input(), cluster.described()),
            (std::vector<std::string>{"node-01", kTwo, "node-03"}));
  cluster.view.nodes[kTwo].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
    if (finding.id() == "http.answers") {
      EXPECT_THAT(finding.remedy(), HasSubstr("has replaced app 2"));
      EXPECT_THAT(finding.remedy(),
                  HasSubstr("even if it was a hotfix, put app 2 back: jettyfleet deploy app:2 blue --why"));
    }
  }
}

TEST(Checks, AReleaseAndSessionsNeedDirectoriesOfTheirOwn) {
  const auto shared = [](const std::string& path, const std::vector<std::string>& targets, v1::PathFact::Source source,
                         const std::string& described = "/srv/else") {
    HealthyCluster cluster;
    cluster.described().mutable_paths()->add_shared(described);
    cluster.inspected(kTwo).mutable_runtime()->set_jetty_base("/srv");
    cluster.path(kTwo).set_path(path);
    cluster.path(kTwo).set_source(source);
    (*cluster.hosts.at(kTwo).sightings)[0].set_path(path);
    See(cluster, kTwo, 0, kYes);
    return SharedDirectory(cluster.Input(), cluster.described(), targets);
  };
  const std::vector<std::string> release = {"/srv/webapps/app.war", "/srv/conf"};
  constexpr auto kFound = v1::PathFact::SOURCE_JETTY_BASE;
  EXPECT_EQ(shared("/srv/webapps", release, kFound),
            "/srv/webapps is shared by node-02, node-01; give each node its own directory: a release deployed "
            "to one node would be deployed to all nodes at once");
  EXPECT_THAT(shared("/srv/conf", release, kFound, "/srv/conf"), HasSubstr("would be deployed to all nodes at once"));
  EXPECT_THAT(shared("/srv/work", release, kFound),
              HasSubstr("one node unpacked a release in the shared directory"));
  EXPECT_THAT(shared("/srv/logs", release, kFound, "/srv/conf"), HasSubstr("/srv/conf is listed under paths.shared"));
  EXPECT_EQ(shared("/srv/work", {}, kFound), "") << "nothing new is unpacked";
  EXPECT_EQ(shared("/srv/logs", release, kFound), "") << "check tells of it";
  EXPECT_THAT(shared("/srv/sessions", {}, v1::PathFact::SOURCE_SESSION_STORE, "/srv/sessions"), HasSubstr("503"));
}

TEST(Checks, ADirectoryThatIsExemptFromMarkersIsJudgedByItsFileSystem) {
  const auto finding_on = [](const std::string& fs_type, const std::string& id) {
    HealthyCluster cluster;
    cluster.described().mutable_paths()->add_shared("/srv/webapps/uploads");
    for (const auto& [node, host] : cluster.hosts) {
      v1::PathFact uploads = cluster.path(node);
      uploads.set_path("/srv/webapps/uploads");
      uploads.set_fs_type(fs_type);
      uploads.set_marked(false);
      *cluster.inspected(node).add_paths() = uploads;
    }
    for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
      if (finding.id() == id) return finding;
    }
    return v1::Finding();
  };
  for (const char* const id : {"paths.proven", "paths.shared"}) {
    EXPECT_EQ(finding_on("nfs4", id).passed(), kYes) << id;
    EXPECT_THAT(finding_on("nfs4", id).summary(), HasSubstr("/srv/webapps/uploads: not tested"));
  }
  EXPECT_EQ(finding_on("ext4", "paths.shared").passed(), kNo) << "the share is not mounted";
  EXPECT_EQ(finding_on("fuse.rclone", "paths.shared").passed(), kUnknown);
  EXPECT_THAT(finding_on("nfs4", "paths.shared").DebugString(), testing::Not(HasSubstr("contains every other")));
}

TEST(Checks, ATargetWithoutAMarkerIsSharedIfTwoNodesMountTheSameExport) {
  constexpr char kTarget[] = "/srv/webapps/static";
  HealthyCluster cluster;
  std::vector<v1::PathFact*> facts;
  for (const auto& [node, host] : cluster.hosts) {
    v1::PathFact* const fact = facts.emplace_back(cluster.inspected(node).add_paths());
    fact->set_path(kTarget);
    fact->set_fs_type("nfs4");
    fact->set_mount_source("files:/" + node);
  }
  const auto refusal = [&] { return SharedDirectory(cluster.Input(), cluster.described(), {kTarget}); };
  EXPECT_EQ(refusal(), "");

  facts[1]->set_mount_source(facts[0]->mount_source());
  EXPECT_THAT(refusal(), HasSubstr("/srv/webapps/static is on files:/node-01 on both node-01 and node-02"));

  cluster.described().mutable_paths()->add_shared(kTarget);
  for (v1::PathFact* const fact : facts) fact->set_marked(true);
  EXPECT_EQ(refusal(), "") << "markers that no other node sees outweigh the mount and the description";

  cluster.hosts.at(kTwo).sightings = absl::UnavailableError("gone");
  EXPECT_THAT(refusal(), HasSubstr("is listed under paths.shared")) << "a node has not looked for the markers";
}

TEST(Checks, EachIsSeenToFail) {
  std::set<std::string> failing;
  for (const Row& row : Rows()) {
    if (row.passed == kNo) failing.insert(row.id);
  }
  const v1::ListChecksResponse list = ListOfChecks();
  for (const v1::CheckText& check : list.checks()) EXPECT_TRUE(failing.contains(check.id())) << check.id();
}

// Whatever is missing, nothing that was not observed is called fine, and nothing crashes.
TEST(Checks, WhatIsNotObservedIsNotFine) {
  HealthyCluster cluster;
  for (auto& [name, host] : cluster.view.nodes) {
    host.connected = false;
    cluster.hosts.at(name).inspection = absl::UnavailableError("gone");
    cluster.hosts.at(name).sightings = absl::UnavailableError("gone");
    cluster.hosts.at(name).clock_least.reset();
    cluster.hosts.at(name).clock_most.reset();
  }
  cluster.balancer().connected = false;
  cluster.traffic.clear();
  // What the description alone tells.
  const std::set<std::string> known = {"sessions.declared",   "sessions.login-loop", "sessions.stale-copies",
                                       "sessions.flushed",    "routing.described",   "description.checks",
                                       "description.drilled", "paths.shared",       "identity.release"};
  for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
    if (known.contains(finding.id())) continue;
    EXPECT_NE(finding.passed(), kYes) << finding.id() << ": " << TextOf(finding);
  }
}

}  // namespace
}  // namespace jettyfleet
