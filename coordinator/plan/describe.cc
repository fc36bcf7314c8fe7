#include "coordinator/plan/describe.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "common/description/validate.h"
#include "common/health_headers.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/health_request.h"
#include "coordinator/plan/describe_resource.h"
#include "coordinator/plan/found_applications.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kUsualPort = 8080;  // Jetty's own default, and Debian's

// Returns `stored` with a resource for each unit that is to be described because of its JVM. Beside a Jetty or a stored
// resource there are none, since a cluster's other JVMs may be anything. Clones go before resources of one node.
v1::ClusterDescription WithJavaResources(v1::ClusterDescription stored, const v1::CibFact& cib, const JavaUnits& java) {
  std::vector<std::string> cloned;
  std::vector<std::string> single;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (IsJetty(primitive, stored)) return stored;
    if (primitive.resource_class() != "systemd" || NodesWithJava(java, primitive.type()).empty()) continue;
    (primitive.clone().empty() ? single : cloned).push_back(primitive.type());
  }
  for (const std::string& unit : cloned.empty() ? single : cloned) stored.add_resources()->set_unit(unit);
  return stored;
}

// One run over one view: the parts share what the DC reports and the result that they add to.
class Describer {
 public:
  Describer(const std::string& cluster, const ClusterView& view, const v1::HostReport& dc, const JavaUnits& java)
      : view_(view),
        java_(java),
        cib_(dc.cib()),
        lasting_(LastingOf(dc.cib(), view.description)),
        cluster_(dc.cluster()),
        wanted_(WithJavaResources(view.description, dc.cib(), java)) {
    description() = view.description;
    description().set_cluster(cluster);
    description().clear_nodes();
    description().clear_resources();
    description().clear_load_balancers();
    description().clear_addresses();
    description().clear_schedules();  // they name a resource
    for (const v1::ClusterNodeFact& node : cluster_.nodes()) all_nodes_.insert(node.name());
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      if (!IsJetty(primitive, wanted_)) continue;
      if (primitive.group().empty() || !primitive.clone().empty()) {
        jettys_.push_back(&primitive);
      } else {
        Remark(absl::StrCat(primitive.id(), " is left out: its group ", primitive.group(),
                            " runs on one node at a time, and jettyfleet manages only clones"));
      }
    }
  }

  absl::StatusOr<DescribeResult> Run() {
    if (jettys_.empty()) AddUnitOutsideCluster();
    if (jettys_.empty()) return NothingFound();
    AddNodes();
    AddResources();
    AddAddresses();
    AddLoadBalancers();
    AddSchedules();
    if (const absl::Status valid = ValidateDescription(description()); !valid.ok()) {
      return absl::FailedPreconditionError(
          OneLine(absl::StrCat("cluster ", description().cluster(), " cannot be described: ", valid.message(),
                               result_.remarks.empty() ? "" : "; ", absl::StrJoin(result_.remarks, "; "))));
    }
    RemarkOnStored();
    RemarkOnConstraints(cib_, wanted_, &result_.remarks);
    RemarkOnCluster(cib_, cluster_, wanted_, &result_.remarks);
    RemarkOnOtherJava();
    // The view lacks a unit that nobody has described yet, so a plan for it would be wrong.
    if (!is_outside()) RemarkOnWhatApplyWouldDo();
    TidyRemarks(&result_.remarks);
    return std::move(result_);
  }

 private:
  // Without the bans that 'pcs resource ban' and 'move' leave behind, on nodes that the stored description has: somebody
  // keeps the instance off for a while, and a description is for good.
  static v1::CibFact LastingOf(const v1::CibFact& cib, const v1::ClusterDescription& known) {
    v1::CibFact lasting = cib;
    auto& locations = *lasting.mutable_locations();
    const auto is_for_a_while = [&wanted = known.nodes()](const v1::LocationFact& location) {
      const bool is_wanted = wanted.empty() || std::count(wanted.begin(), wanted.end(), location.node()) > 0;
      return is_wanted && absl::StartsWith(location.id(), "cli-ban-");
    };
    locations.erase(std::remove_if(locations.begin(), locations.end(), is_for_a_while), locations.end());
    return lasting;
  }

  v1::ClusterDescription& description() { return result_.description; }
  void Remark(std::string remark) { result_.remarks.push_back(std::move(remark)); }

  bool is_outside() const { return !outside_.type().empty(); }

  std::set<std::string> UnitsOutsideCluster() const {
    std::set<std::string> units = ReachableJavaUnits(java_);
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      if (IsJetty(primitive, wanted_)) return {};
      units.erase(primitive.type());
    }
    return units;
  }

  void AddUnitOutsideCluster() {
    std::set<std::string> units = UnitsOutsideCluster();
    const bool runs = !units.empty();
    if (!runs) units = UnusedJettyUnits();
    if (units.size() != 1) return;
    const std::string& unit = *units.begin();
    outside_.set_id(absl::StrReplaceAll(unit, {{"@", "-"}}));
    outside_.set_type(unit);
    jettys_.push_back(&outside_);
    const std::string where =
        runs ? absl::StrCat("runs outside the cluster, on ", absl::StrJoin(NodesWithJava(java_, unit), ", "))
             : "is installed, but is not a cluster resource yet";
    Remark(absl::StrCat(unit, ".service ", where,
                        ". Check that this unit is your application. 'jettyfleet plan' shows what would be created"));
  }

  std::set<std::string> NodesWithUnit(const std::string& unit) const {
    std::set<std::string> nodes;
    for (const auto& [node, host] : view_.nodes) {
      const v1::UnitFact* const fact = FindBy(host.report.units(), &v1::UnitFact::unit, unit + ".service");
      if (host.connected && fact != nullptr && fact->load_state() == "loaded") nodes.insert(node);
    }
    return nodes;
  }

  // Returns the Jetty units that the nodes have, unless the cluster has a resource for one.
  std::set<std::string> UnusedJettyUnits() const {
    if (absl::c_any_of(cib_.primitives(), [this](const auto& one) { return IsJetty(one, wanted_); })) return {};
    std::set<std::string> units;
    for (const auto& [node, host] : view_.nodes) {
      for (const v1::UnitFact& fact : host.report.units()) {
        const std::string unit(absl::StripSuffix(fact.unit(), ".service"));
        const bool is_jetty = absl::StartsWith(unit, "jetty") && !absl::StartsWith(unit, "jettyfleet");
        if (is_jetty && !absl::EndsWith(unit, "@") && !NodesWithUnit(unit).empty()) units.insert(unit);
      }
    }
    return units;
  }

  void RemarkOnGuess(const std::string& resource, bool includes_port, std::string remark) {
    result_.guesses[resource] = {includes_port, OneLine(remark)};
    Remark(std::move(remark));
  }

  void RemarkOnOtherJava() {
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      if (primitive.resource_class() != "systemd" || IsJetty(primitive, wanted_)) continue;
      const std::vector<uint32_t> ports = ServicePorts(java_, primitive.type());
      if (ports.empty()) continue;
      Remark(absl::StrCat(primitive.id(), " has a JVM that listens on ", absl::StrJoin(ports, ", "),
                          "; if it is a web application, add a resource with 'unit: ", primitive.type(), "'"));
    }
  }

  void PlanInspection(const v1::ResourceDescription& resource) {
    std::set<std::string> nodes = NodesWithJava(java_, resource.unit());
    if (nodes.empty() && is_outside()) nodes = NodesWithUnit(resource.unit());
    if (nodes.empty()) return;
    v1::InspectedResource* const asked = result_.inspections[*nodes.begin()].add_resources();
    asked->set_resource(resource.name());
    asked->set_unit(resource.unit());
  }

  absl::Status NothingFound() const {
    const std::set<std::string> outside = UnitsOutsideCluster();
    std::vector<std::string> others;
    const std::set<std::string> installed = UnusedJettyUnits();
    for (const v1::PrimitiveFact& primitive : cib_.primitives()) {
      others.push_back(absl::StrCat(primitive.id(), " (", primitive.resource_class(), ":", primitive.type(), ")"));
    }
    return absl::NotFoundError(OneLine(absl::StrCat(
        "found no application in cluster ", result_.description.cluster(),
        ": no clone runs a Jetty unit (systemd:jetty...) or another unit with a listening JVM. ",
        outside.empty()
            ? ""
            : absl::StrCat("Units with a listening JVM outside the cluster: ", absl::StrJoin(outside, ", "), ". "),
        outside.empty() && installed.size() > 1
            ? absl::StrCat("Several Jetty units are installed (", absl::StrJoin(installed, ", "),
                           "); start the one that you use, and try again. ")
            : "",
        "The cluster has ",
        others.empty() ? "no resources. To write a description, "
                       : absl::StrCat(absl::StrJoin(others, ", "), ". If none of these runs Jetty, "),
        "copy the example in /usr/share/doc/jettyfleet*/reference/install.md; 'jettyfleet plan' shows what would be "
        "created")));
  }

  // Nodes on which at least one Jetty may run are those of the description; which has some of them names these itself.
  void AddNodes() {
    std::map<std::string, std::string> why_not;  // by node
    for (const std::string& node : all_nodes_) {
      for (const v1::PrimitiveFact* const jetty : jettys_) {
        const std::string why = WhyNotOn(node, NamesOf(*jetty), lasting_);
        if (why.empty()) allowed_nodes_.insert(node);
        why_not.emplace(node, why);
      }
    }
    // Kept off all nodes there would be nothing to describe; the plan shows what would have to go.
    if (allowed_nodes_.empty()) allowed_nodes_ = all_nodes_;
    if (allowed_nodes_.size() == all_nodes_.size()) return;
    *description().mutable_nodes() = {allowed_nodes_.begin(), allowed_nodes_.end()};
    for (const auto& [node, why] : why_not) {
      if (allowed_nodes_.contains(node)) continue;
      Remark(absl::StrCat("nodes: ", node, " is left out, because ", why,
                          "; if that is unintended, add the node to 'nodes'"));
    }
  }

  std::set<std::string> NodesOf(const v1::PrimitiveFact& jetty) const {
    std::set<std::string> nodes = allowed_nodes_;
    std::erase_if(nodes, [&](const std::string& node) { return !WhyNotOn(node, NamesOf(jetty), lasting_).empty(); });
    // As above: kept off all of them there would be nothing to describe.
    return nodes.empty() ? allowed_nodes_ : nodes;
  }

  // The same resource in the stored description; null when that has none.
  const v1::ResourceDescription* KnownAs(const v1::PrimitiveFact& primitive) const {
    const v1::ResourceDescription* found = nullptr;
    for (const v1::ResourceDescription& known : view_.description.resources()) {
      const bool is_the_one = known.unit() == "auto" && jettys_.size() == 1;
      if (known.unit() == primitive.type() || is_the_one) return &known;
      if (known.name() == primitive.id()) found = &known;
    }
    return found;
  }

  // Ports that the unit itself was seen to bind, on any node.
  std::set<uint32_t> BoundPorts(const v1::PrimitiveFact& primitive) const {
    std::set<uint32_t> ports;
    for (const auto& [node, host] : view_.nodes) {
      for (const v1::PortFact& fact : host.report.ports()) {
        if (fact.resource() != primitive.id()) continue;
        for (const v1::ListenerFact& listener : fact.listeners()) {
          if (listener.owned_by_unit() == v1::ANSWER_YES) ports.insert(fact.port());
        }
      }
    }
    return ports;
  }

  void AddResources() {
    std::vector<v1::ResourceDescription> resources;
    std::set<uint32_t> taken;
    for (const v1::PrimitiveFact* const jetty : jettys_) {
      const v1::ResourceDescription* const known = KnownAs(*jetty);
      const std::set<std::string> nodes = NodesOf(*jetty);
      resources.push_back(DescribeResource(*jetty, known, {nodes.size(), all_nodes_.size()}, &result_.remarks));
      if (nodes.size() < allowed_nodes_.size()) *resources.back().mutable_nodes() = {nodes.begin(), nodes.end()};
      AddSeenPorts(*jetty, known, taken, &resources.back());
      if (known == nullptr) PlanInspection(resources.back());
      taken.insert(resources.back().ports().begin(), resources.back().ports().end());
    }
    for (v1::ResourceDescription& resource : resources) {
      if (resource.ports().empty()) GuessPort(&taken, &resource);
      *description().add_resources() = resource;
      const MaybeProblem problem = FindProblem(description());
      if (!problem.has_value()) {
        described_units_.insert(resource.unit());
        continue;
      }
      description().mutable_resources()->RemoveLast();
      // The path without "resources[N].", which is none of the result's.
      const std::string key = problem->path.substr(problem->path.find('.') + 1);
      Remark(absl::StrCat(resource.name(), " (systemd:", resource.unit(), ") is left out: ", key, " ", problem->what));
    }
  }

  void AddSeenPorts(const v1::PrimitiveFact& jetty, const v1::ResourceDescription* known,
                    const std::set<uint32_t>& taken, v1::ResourceDescription* resource) {
    if (known != nullptr) {
      *resource->mutable_ports() = known->ports();
      *resource->mutable_health() = known->health();
      std::map<std::string, std::string> headers = HealthHeaders(view_, *known);
      // The check that `route render haproxy` prints has these headers without being asked for them.
      for (const HttpHeader& usual : HealthRequestHeaders(DefaultHealthAddress(known->health().port()), "", {})) {
        std::erase_if(headers, [&usual](const auto& header) { return HttpHeader(header) == usual; });
      }
      *resource->mutable_health()->mutable_headers() = {headers.begin(), headers.end()};
      if (SpeaksTls(*known)) resource->mutable_health()->set_tls(true);
      return RemarkOnHealth(*known);
    }
    for (const uint32_t port : BoundPorts(jetty)) resource->add_ports(port);
    if (resource->ports().empty()) {
      for (const uint32_t port : ServicePorts(java_, jetty.type())) {
        // Units may have the same port on different addresses, which a description does not allow.
        if (!taken.contains(port)) resource->add_ports(port);
      }
    }
    if (resource->ports().empty()) return;
    SetUsualHealth(resource);
    RemarkOnGuess(resource->name(), /*includes_port=*/false,
                  absl::StrCat(jetty.id(), ": health path / and status 200 on port ", resource->ports(0),
                               " are guesses; check them (curl http://NODE:", resource->ports(0), "/)"));
  }

  // Agents find out; load balancers have to be told. Where some nodes speak plain text nothing can be said for all.
  bool SpeaksTls(const v1::ResourceDescription& resource) const {
    bool by_tls = false;
    for (const auto& [node, host] : view_.nodes) {
      const v1::HttpFact* const fact = HttpOf(host, resource);
      if (!host.connected || fact == nullptr) continue;
      if (!fact->tls() && fact->healthy() == v1::ANSWER_YES) return false;
      by_tls = by_tls || fact->tls();
    }
    return by_tls;
  }

  void RemarkOnHealth(const v1::ResourceDescription& known) {
    for (const auto& [node, host] : view_.nodes) {
      if (host.connected && HttpHealthy(host, known) == v1::ANSWER_YES) return;
    }
    Remark(absl::StrCat(
        known.name(),
        ": 'ports' and 'health' were copied from the stored description, but no node passes the health check on ",
        known.health().port(), known.health().path(), "; check both settings"));
  }

  void GuessPort(std::set<uint32_t>* taken, v1::ResourceDescription* resource) {
    uint32_t port = kUsualPort;
    while (!taken->insert(port).second) ++port;
    resource->add_ports(port);
    SetUsualHealth(resource);
    RemarkOnGuess(resource->name(), /*includes_port=*/true,
                  absl::StrCat(resource->name(), ": port ", port, " and the health check http://NODE:", port,
                               "/ with status 200 are guesses, because no port of ", resource->unit(),
                               " was found; check them before you apply this description"));
  }

  static void SetUsualHealth(v1::ResourceDescription* resource) {
    v1::HealthDescription* const health = resource->mutable_health();
    health->set_port(resource->ports(0));
    health->set_path("/");
    health->set_status(200);
    *health->mutable_timeout() = ToProto(absl::Seconds(2));
  }

  void AddAddresses() {
    for (const auto& [node, address] : view_.description.addresses()) {
      if (allowed_nodes_.contains(node)) (*description().mutable_addresses())[node] = address;
    }
  }

  void AddSchedules() {
    for (const v1::ScheduleDescription& known : view_.description.schedules()) {
      v1::ScheduleDescription schedule = known;
      for (const v1::PrimitiveFact* const jetty : jettys_) {
        const v1::ResourceDescription* const resource = KnownAs(*jetty);
        if (resource != nullptr && resource->name() == known.resource()) schedule.set_resource(jetty->id());
      }
      *description().add_schedules() = schedule;
      const MaybeProblem problem = FindProblem(description());
      if (!problem.has_value() || !absl::StartsWith(problem->path, "schedules[")) continue;
      description().mutable_schedules()->RemoveLast();
      Remark(absl::StrCat("schedule ", known.name(), " of the stored description is left out: ", problem->what));
    }
  }

  void AddLoadBalancers() {
    for (const v1::LoadBalancerDescription& known : view_.description.load_balancers()) {
      v1::LoadBalancerDescription balancer = known;
      for (const v1::PrimitiveFact* const jetty : jettys_) {
        const v1::ResourceDescription* const resource = KnownAs(*jetty);
        if (resource == nullptr || resource->name() != known.resource()) continue;
        balancer.set_resource(jetty->id());
        const std::set<std::string> nodes = NodesOf(*jetty);
        for (const auto& [node, server] : known.servers()) {
          if (!nodes.contains(node)) balancer.mutable_servers()->erase(node);
        }
      }
      for (const auto& [node, server] : known.servers()) {
        if (!allowed_nodes_.contains(node)) balancer.mutable_servers()->erase(node);
      }
      *description().add_load_balancers() = balancer;
      const MaybeProblem problem = FindProblem(description());
      if (!problem.has_value() || !absl::StartsWith(problem->path, "load_balancers[")) continue;
      description().mutable_load_balancers()->RemoveLast();
      Remark(absl::StrCat("load balancer ", known.host(), " (backend ", known.backend(),
                          ") from the stored description is left out: ", problem->what));
    }
  }

  void RemarkOnStored() {
    for (const v1::ResourceDescription& known : view_.description.resources()) {
      const bool described = std::any_of(jettys_.begin(), jettys_.end(), [&](const v1::PrimitiveFact* jetty) {
        return KnownAs(*jetty) == &known && described_units_.contains(jetty->type());
      });
      if (!described) {
        Remark(absl::StrCat("resource ", known.name(),
                            " of the stored description does not exist in the cluster, so it is left out"));
      }
    }
  }

  void RemarkOnWhatApplyWouldDo() {
    for (const v1::ResourceDescription& resource : description().resources()) {
      const Plan plan = PlanOfResource(description(), resource, view_);
      for (const PlanStep& step : plan.steps) {
        Remark(absl::StrCat("'apply' would ", step.what, ", because ", step.found));
      }
      if (!plan.refused.empty()) Remark(absl::StrCat("'apply' would be refused: ", plan.refused));
    }
  }

  const ClusterView& view_;
  const JavaUnits& java_;
  const v1::CibFact& cib_;
  const v1::CibFact lasting_;  // without what is there for a while
  const v1::ClusterFact& cluster_;
  // The units of its resources are described, whatever they are called.
  const v1::ClusterDescription wanted_;
  // This stands in for the resource of a unit that runs outside the cluster.
  v1::PrimitiveFact outside_;
  std::set<std::string> all_nodes_;
  std::set<std::string> allowed_nodes_;
  std::set<std::string> described_units_;
  std::vector<const v1::PrimitiveFact*> jettys_;
  DescribeResult result_;
};

}  // namespace

absl::StatusOr<DescribeResult> Describe(const std::string& cluster, const ClusterView& view, const JavaUnits& java) {
  const std::string dc = QuorateDc(view);
  if (dc.empty()) {
    return absl::UnavailableError(
        absl::StrCat("cluster ", cluster, ": ", DcClaims(view), "; try again when the cluster has quorum"));
  }
  const v1::HostReport& report = view.nodes.at(dc).report;
  if (!report.has_cib() || !report.cib().error().empty()) {
    return absl::UnavailableError(absl::StrCat(
        "cluster ", cluster, ": the configuration is unknown: ",
        report.cib().error().empty() ? absl::StrCat(dc, " has not reported it yet") : report.cib().error()));
  }
  return Describer(cluster, view, report, java).Run();
}

void DescribeReleases(const std::string& node, const v1::ActionResult& answer, DescribeResult* result) {
  const auto& asked = result->inspections.at(node).resources();
  for (v1::ResourceDescription& resource : *result->description.mutable_resources()) {
    if (FindBy(asked, &v1::InspectedResource::resource, resource.name()) == nullptr) continue;
    const v1::ResourceInspection* const inspected =
        FindBy(answer.inspection().resources(), &v1::ResourceInspection::resource, resource.name());
    std::string why = answer.message();
    if (inspected != nullptr) {
      result->inspected[resource.name()] = *inspected;
      for (const std::string& path : ReleasePathsIn(*inspected)) resource.mutable_identity()->add_archives(path);
      const MaybeProblem problem = FindProblem(result->description);
      if (resource.has_identity() && !problem.has_value()) continue;
      why = problem.has_value() ? absl::StrCat(problem->path, " ", problem->what)
                                : "no WAR, jar or application directory was found";
      resource.clear_identity();
    }
    result->remarks.push_back(
        OneLine(absl::StrCat(resource.name(), ": could not identify the application's files on ", node, " (", why,
                             "); set identity.archives before the first rollout")));
  }
}

}  // namespace jettyfleet
