// Fails each source of facts in turn on one host of a healthy site, in the form in which an agent reports that failure.
// Nothing that depends on the source may pass. The switch of a release reads its facts on the node, and has its own
// table in tests/agent/archive/archive_acts_test.cc.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "coordinator/check/judge.h"
#include "coordinator/rolling/audit/audit.h"
#include "coordinator/rolling/gate/gate.h"
#include "tests/coordinator/check/healthy.h"
#include "tests/coordinator/rolling/audit/audit_case.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

constexpr char kWhy[] = "no answer";

// Points to what the coordinator knows of one node and of the load balancer.
struct Facts {
  HostView* node;
  HostView* balancer;
  HostLook* look;
  v1::Leftovers* leftovers;

  v1::Inspection* inspection() const { return &*look->inspection; }
  v1::ResourceInspection* inspected() const { return inspection()->mutable_resources(0); }
};

struct Source {
  const char* name;
  std::function<void(const Facts&)> fail;
  // These lists name what depends on the source. An entry that ends with a dot names a group of checks.
  std::vector<std::string> checks = {};
  std::vector<std::string> audits = {};
  bool closes_gate = false;
  // The test for shared directories is the part of the gate that needs an inspection.
  bool leaves_sharing_unknown = false;
};

void PrintTo(const Source& source, std::ostream* out) { *out << source.name; }

template <typename Fact>
void ReplaceByError(Fact* fact) {
  fact->Clear();
  fact->set_error(kWhy);
}

void FailUnit(const Facts& facts) {
  v1::UnitFact* const unit = facts.node->report.mutable_units(0);
  ReplaceByError(unit);
  unit->set_unit("jetty9.service");
}

// The agent still inspects what the description names, but discovers nothing.
void FailUnitInspection(const Facts& facts) {
  v1::ResourceInspection* const inspected = facts.inspected();
  ReplaceByError(inspected->mutable_unit());
  ReplaceByError(inspected->mutable_runtime());
  ReplaceByError(inspected->mutable_sessions());
  inspected->clear_paths();
  inspected->clear_archives();
  inspected->clear_configuration();
}

void FailServers(const Facts& facts) {
  for (v1::LbServerFact& server : *facts.balancer->report.mutable_lb_servers()) {
    const v1::LbServerFact before = server;
    ReplaceByError(&server);
    server.set_backend(before.backend());
    server.set_server(before.server());
    server.set_node(before.node());
  }
}

void FailInspection(const Facts& facts) {
  facts.look->inspection = absl::UnavailableError(kWhy);
  facts.look->sightings = absl::UnavailableError(kWhy);
  facts.look->clock_least.reset();
  facts.look->clock_most.reset();
}

std::vector<Source> ObservedSources() {
  return {
      {.name = "systemd", .fail = FailUnit, .audits = {"processes"}, .closes_gate = true},
      {.name = "crm_mon",
       .fail = [](const Facts& facts) { ReplaceByError(facts.node->report.mutable_cluster()); },
       .checks = {"cluster.quorum-margin", "cluster.nodes", "cluster.failures", "cluster.maintenance", "resource."},
       .audits = {"node-states", "one-partition", "one-dc", "instances", "failed-actions"},
       .closes_gate = true},
      {.name = "Corosync",
       .fail = [](const Facts& facts) { ReplaceByError(facts.node->report.mutable_cluster()->mutable_quorum()); },
       .checks = {"cluster.quorum-margin"},
       .audits = {"one-partition"},
       .closes_gate = true},
      {.name = "CIB",
       .fail = [](const Facts& facts) { ReplaceByError(facts.node->report.mutable_cib()); },
       .checks = {"cluster.fencing", "cluster.leftovers", "resource.exists", "resource.monitor", "resource.cloned",
                  "resource.clone-settings", "resource.releases", "resource.not-pinned", "resource.interleave"},
       .audits = {"node-states", "instances", "cib-identical", "cib-unchanged", "cib-leftovers", "constraints"},
       .closes_gate = true},
      {.name = "listeners",
       .fail =
           [](const Facts& facts) {
             v1::PortFact* const port = facts.node->report.mutable_ports(0);
             port->clear_bound();
             port->clear_bound_by_unit();
             port->clear_listeners();
             port->set_error(kWhy);
           },
       .checks = {"ports."},
       .closes_gate = true},
      {.name = "prober",
       .fail =
           [](const Facts& facts) {
             v1::HttpFact* const http = facts.node->report.mutable_http(0);
             const std::string resource = http->resource();
             ReplaceByError(http);
             http->set_resource(resource);
           },
       .checks = {"http.answers"},
       .closes_gate = true},
      {.name = "load_balancer",
       .fail = FailServers,
       .checks = {"routing.servers", "routing.addresses", "routing.up"},
       .audits = {"load-balancers"},
       .closes_gate = true},
      {.name = "load_balancers_stream",
       .fail = [](const Facts& facts) { facts.balancer->connected = false; },
       .checks = {"routing.servers", "routing.addresses", "routing.up"},
       .audits = {"load-balancers"},
       .closes_gate = true},
      {.name = "nodes_stream",
       .fail =
           [](const Facts& facts) {
             facts.node->connected = false;
             FailInspection(facts);
           },
       .checks = {"cluster.agents", "cluster.nodes", "unit.", "resource.", "ports.", "http.", "paths.",
                  "identity.archives"},
       .audits = {"node-states", "one-partition", "one-dc", "instances", "failed-actions", "processes", "cib-identical",
                  "cib-unchanged", "cib-leftovers", "constraints", "leases"},
       .closes_gate = true,
       .leaves_sharing_unknown = true},
      {.name = "silent_agent",
       .fail =
           [](const Facts& facts) {
             facts.node->fresh = {};
             FailInspection(facts);
           },
       .checks = {"cluster.nodes", "unit.", "resource.", "ports.", "http.", "paths.", "identity.archives"},
       .audits = {"node-states", "one-partition", "one-dc", "instances", "failed-actions", "processes", "cib-identical",
                  "cib-unchanged", "cib-leftovers", "constraints"},
       .closes_gate = true,
       .leaves_sharing_unknown = true},
  };
}

std::vector<Source> InspectedSources() {
  return {
      {.name = "inspection",
       .fail = FailInspection,
       .checks = {"paths.", "identity.archives", "identity.configuration", "sessions.mode", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "systemd_in_an_inspection",
       .fail = FailUnitInspection,
       .checks = {"unit.identical", "paths.", "identity.archives", "identity.configuration", "identity.parallel-safe",
                  "sessions.mode", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "crm_mon_in_an_inspection",
       .fail = [](const Facts& facts) { facts.inspection()->set_error("fail counts: no answer"); },
       .checks = {"cluster.failures"}},
      {.name = "CIB_in_an_inspection",
       .fail = [](const Facts& facts) { facts.inspection()->set_error("constraints: no answer"); },
       .checks = {"resource.not-pinned", "resource.interleave"}},
      {.name = "Corosync_in_an_inspection",
       .fail = [](const Facts& facts) { ReplaceByError(facts.inspection()->mutable_ring()); },
       .checks = {"cluster.ring"}},
      {.name = "directory",
       .fail =
           [](const Facts& facts) {
             v1::PathFact* const path = facts.inspected()->mutable_paths(0);
             ReplaceByError(path);
             path->set_path("/srv/data");
             path->set_source(v1::PathFact::SOURCE_SESSION_STORE);
           },
       .checks = {"paths.writable", "paths.node-local", "paths.proven", "paths.own-disk", "paths.space",
                  "paths.lasting", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "creating_a_marker",
       .fail =
           [](const Facts& facts) {
             for (v1::PathFact& path : *facts.inspected()->mutable_paths()) path.set_marked(false);
           },
       .checks = {"paths.proven", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "opening_a_marker",
       .fail =
           [](const Facts& facts) {
             for (v1::MarkerSighting& sighting : *facts.look->sightings) {
               sighting.clear_seen();
               sighting.set_error(kWhy);
             }
           },
       .checks = {"paths.proven", "paths.shared", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "search_for_markers",
       .fail = [](const Facts& facts) { facts.look->sightings = absl::UnavailableError(kWhy); },
       .checks = {"paths.proven", "paths.shared", "sessions.file-store"},
       .leaves_sharing_unknown = true},
      {.name = "archives",
       .fail =
           [](const Facts& facts) {
             ReplaceByError(facts.inspected()->mutable_archives(0));
             facts.inspected()->mutable_archives(0)->set_root("/srv/webapps");
           },
       .checks = {"identity.archives", "identity.parallel-safe"}},
  };
}

std::vector<Source> LeftoverSources() {
  return {
      {.name = "nftables",
       .fail = [](const Facts& facts) { ReplaceByError(facts.leftovers->mutable_packet_filter_tables()); },
       .audits = {"packet-filter"}},
      {.name = "timers",
       .fail = [](const Facts& facts) { ReplaceByError(facts.leftovers->mutable_lease_units()); },
       .audits = {"lease-timers"}},
      {.name = "control_group",
       .fail = [](const Facts& facts) { facts.leftovers->mutable_standstills(0)->clear_stands_still(); },
       .audits = {"standstill"}},
      {.name = "core_dumps",
       .fail = [](const Facts& facts) { ReplaceByError(facts.leftovers->mutable_core_dumps(0)); },
       .audits = {"core-dumps"}},
      {.name = "disks",
       .fail = [](const Facts& facts) { ReplaceByError(facts.leftovers->mutable_disks(0)); },
       .audits = {"disk-space"}},
      {.name = "filling_files",
       .fail = [](const Facts& facts) { ReplaceByError(facts.leftovers->mutable_filling_files()); },
       .audits = {"disk-space"}},
  };
}

// The nodes keep sessions in files of their own, and share another directory on purpose.
HealthyCluster ClusterWithDirectories() {
  HealthyCluster cluster;
  cluster.Store("file", "default");
  cluster.described().mutable_sessions()->set_store(v1::SessionsDescription::STORE_FILE);
  cluster.described().mutable_paths()->add_shared("/srv/uploads");
  for (auto& [node, look] : cluster.hosts) {
    v1::PathFact uploads = cluster.path(node);
    uploads.set_path("/srv/uploads");
    *cluster.inspected(node).add_paths() = uploads;
    cluster.path(node).set_source(v1::PathFact::SOURCE_SESSION_STORE);
    for (v1::MarkerSighting sighting : std::vector(*look.sightings)) {
      sighting.set_path("/srv/uploads");
      sighting.set_seen(v1::ANSWER_YES);
      look.sightings->push_back(sighting);
    }
  }
  return cluster;
}

// The source fails on the DC, because most facts count only there.
class FailedSourceTest : public testing::TestWithParam<Source> {
 protected:
  FailedSourceTest() {
    v1::Leftovers leftovers = NothingLeft();
    HostLook look = cluster_.hosts.at("node-02");
    GetParam().fail({&cluster_.node("node-01"), &cluster_.balancer(), &cluster_.hosts.at("node-01"), &leftovers});
    GetParam().fail({drill_.node("node-02"), drill_.balancer(), &look, &drill_.leftovers.at("node-02")});
  }

  HealthyCluster cluster_ = ClusterWithDirectories();
  AuditWorld drill_ = HealthyWorld();
};

std::vector<GateProblem> GateProblems(const ClusterView& view) {
  const Operation drill = OperationFrom({Began(), Planned({"node-01", "node-03", "node-02"})}, Noon());
  return JudgeGate(drill, view, "node-01", GateScope::kBeforeVisit, Noon(), Noon());
}

std::vector<v1::AuditFinding> Audit(const AuditWorld& world) {
  return JudgeAudit(world.baseline, {world.view, Noon(), world.leftovers}, world.expected);
}

TEST(FailedSources, EverythingPassesWhileNoSourceFails) {
  HealthyCluster cluster = ClusterWithDirectories();
  for (const v1::Finding& finding : JudgeChecks(cluster.Input())) {
    EXPECT_EQ(finding.passed(), v1::ANSWER_YES) << finding.ShortDebugString();
  }
  EXPECT_EQ(WhySharingIsUnknown(cluster.Input(), cluster.described(), {"/srv/data/app.war"}), "");
  EXPECT_THAT(GateProblems(HealthyView()), testing::IsEmpty());
  EXPECT_EQ(WorstFinding(Audit(HealthyWorld())), nullptr);
}

TEST_P(FailedSourceTest, NoCheckThatDependsOnItPasses) {
  const std::vector<v1::Finding> findings = JudgeChecks(cluster_.Input());
  for (const std::string& id : GetParam().checks) {
    int matches = 0;
    for (const v1::Finding& finding : findings) {
      if (id.ends_with('.') ? !absl::StartsWith(finding.id(), id) : finding.id() != id) continue;
      ++matches;
      EXPECT_NE(finding.passed(), v1::ANSWER_YES) << finding.ShortDebugString();
    }
    EXPECT_GT(matches, 0) << "there is no check " << id;
  }
}

TEST_P(FailedSourceTest, AuditsThatDependOnItAreUnknownAndNoneFails) {
  std::set<std::string> unknown;
  for (const v1::AuditFinding& finding : Audit(drill_)) {
    EXPECT_NE(finding.verdict(), v1::AuditFinding::VERDICT_FAILED) << finding.ShortDebugString();
    if (finding.verdict() == v1::AuditFinding::VERDICT_UNSPECIFIED) unknown.insert(finding.id());
  }
  EXPECT_THAT(unknown, testing::IsSupersetOf(GetParam().audits));
}

// A baseline that lacks a fact would make the audit skip it.
TEST_P(FailedSourceTest, NoAuditPassesOnABaselineThatLacksItsFacts) {
  const absl::StatusOr<v1::AuditBaseline> baseline = TakeAuditBaseline({drill_.view, Noon(), drill_.leftovers});
  if (!baseline.ok()) return;
  v1::AuditBaseline complete = drill_.baseline;
  *complete.mutable_leftovers() = baseline->leftovers();
  EXPECT_EQ(baseline->DebugString(), complete.DebugString());
}

TEST_P(FailedSourceTest, TheGateStaysClosedIfItDependsOnIt) {
  EXPECT_EQ(!GateProblems(drill_.view).empty(), GetParam().closes_gate);
  for (const std::vector<std::string>& targets : {std::vector<std::string>{}, {"/srv/data/app.war"}}) {
    const std::string why = WhySharingIsUnknown(cluster_.Input(), cluster_.described(), targets);
    EXPECT_EQ(!why.empty(), GetParam().leaves_sharing_unknown) << why;
  }
}

std::string NameOfSource(const testing::TestParamInfo<Source>& info) { return info.param.name; }

INSTANTIATE_TEST_SUITE_P(Observed, FailedSourceTest, testing::ValuesIn(ObservedSources()), NameOfSource);
INSTANTIATE_TEST_SUITE_P(Inspected, FailedSourceTest, testing::ValuesIn(InspectedSources()), NameOfSource);
INSTANTIATE_TEST_SUITE_P(Leftovers, FailedSourceTest, testing::ValuesIn(LeftoverSources()), NameOfSource);

}  // namespace
}  // namespace jettyfleet
