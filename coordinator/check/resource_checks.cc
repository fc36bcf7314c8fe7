#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/check/check.h"
#include "coordinator/check/remedy_steps.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

constexpr char kNoDc[] = "no current data from the DC";

// A check of the resource's primitive, which is unknown where the DC's CIB says nothing of it.
template <Verdict (*Look)(const CheckInput&, const v1::ResourceDescription&, const v1::PrimitiveFact*)>
Verdict OfPrimitive(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::CibFact* const cib = DcCib(input);
  if (cib == nullptr) return Unknown(kNoDc);
  const v1::PrimitiveFact* const found = FindResource(resource, *cib);
  return found == nullptr ? Unknown(absl::StrCat("no resource runs systemd:", resource.unit()))
                          : Look(input, resource, found);
}

Verdict Exists(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::CibFact* const cib = DcCib(input);
  if (cib == nullptr) return Unknown(kNoDc);
  std::vector<std::string> names;
  for (const v1::PrimitiveFact& primitive : cib->primitives()) {
    if (primitive.resource_class() == "systemd" && primitive.type() == resource.unit()) names.push_back(primitive.id());
  }
  if (names.empty()) return Failed(absl::StrCat("no resource runs systemd:", resource.unit()));
  if (names.size() > 1) {
    return Failed(absl::StrCat("more than one resource runs systemd:", resource.unit(), ": ", absl::StrJoin(names, ", ")));
  }
  return Passed(absl::StrCat(names[0], " runs systemd:", resource.unit()));
}

Verdict Monitor(const CheckInput&, const v1::ResourceDescription& resource, const v1::PrimitiveFact* found) {
  const int64_t wanted = absl::ToInt64Milliseconds(FromProto(resource.monitor_interval()));
  std::vector<std::string> intervals;
  bool as_described = false, is_disabled = false;
  for (const v1::OperationFact* const monitor : OperationsNamed(*found, "monitor")) {
    if (monitor->disabled()) {
      is_disabled = true;
      continue;
    }
    intervals.push_back(monitor->interval());
    as_described |= IntervalMilliseconds(monitor->interval()) == wanted;
  }
  if (intervals.empty() && is_disabled) {
    return Failed("the monitor operation is disabled (enabled=false), so Pacemaker never checks the resource");
  }
  if (intervals.empty()) return Failed("the resource has no monitor operation, so Pacemaker never checks it");
  const std::string text = absl::StrCat("every ", absl::StrJoin(intervals, " and "));
  return as_described ? Passed(text)
                      : Failed(absl::StrCat(text, ", but the description specifies ", IntervalText(wanted)));
}

Verdict Cloned(const CheckInput&, const v1::ResourceDescription&, const v1::PrimitiveFact* found) {
  if (found->clone().empty()) return Failed(absl::StrCat(found->id(), " is not cloned: it runs on one node only"));
  return Passed(absl::StrCat(found->id(), " is cloned as ", found->clone()));
}

Verdict CloneSettings(const CheckInput& input, const v1::ResourceDescription& resource,
                      const v1::PrimitiveFact* found) {
  if (found->clone().empty()) return Unknown("the resource is not cloned");
  // Without them Pacemaker takes the number of nodes, and 1.
  uint32_t instances = DcCluster(input) == nullptr ? 0 : DcCluster(input)->nodes_size();
  const std::string max = MetaInForce(found->clone_meta(), *DcCib(input), "clone-max");
  const std::string node_max = MetaInForce(found->clone_meta(), *DcCib(input), "clone-node-max");
  const std::string wanted_max = absl::StrCat(InstancesWanted(resource, NodesOf(input).size()));
  const std::string wanted_node_max = absl::StrCat(std::max<uint32_t>(1, resource.clone_node_max()));
  std::vector<std::string> wrong;
  const bool is_number = max.empty() || absl::SimpleAtoi(max, &instances);
  if (!is_number || !CloneMaxFits(resource, instances, NodesOf(input).size())) {
    wrong.push_back(
        absl::StrCat("clone-max is ", max.empty() ? "not set" : max, ", but the description specifies ", wanted_max));
  }
  if ((node_max.empty() ? "1" : node_max) != wanted_node_max) {
    wrong.push_back(absl::StrCat("clone-node-max is ", node_max.empty() ? "not set" : node_max,
                                 ", but the description specifies ", wanted_node_max));
  }
  if (!wrong.empty()) return Failed(absl::StrJoin(wrong, "; "));
  return Passed(absl::StrCat("clone-max ", max.empty() ? "not set" : max, ", clone-node-max ", wanted_node_max));
}

Verdict CloneSettingsOnClone(const CheckInput&, const v1::ResourceDescription&, const v1::PrimitiveFact* found) {
  std::vector<std::string> misplaced;
  for (const char* const name : {"clone-max", "clone-node-max", "interleave", "ordered"}) {
    const std::string value = MetaValue(found->meta(), name);
    if (!value.empty()) misplaced.push_back(absl::StrCat(name, "=", value));
  }
  if (misplaced.empty()) return Passed("the primitive has no misplaced clone settings");
  return Failed(absl::StrCat(absl::StrJoin(misplaced, ", "), " is set on the primitive ", found->id(),
                             ", where it has no effect"));
}

Verdict Instances(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (DcCluster(input) == nullptr) return Unknown(kNoDc);
  const std::vector<std::string> allowed = NodesOf(input);
  std::map<std::string, int> count;
  for (const v1::InstanceFact& instance : InstancesOf(input, resource)) {
    if (instance.role() != "Started") continue;
    for (const std::string& node : instance.nodes()) ++count[node];
  }
  Verdict verdict;
  std::size_t started = 0;
  std::vector<std::string> strange;
  for (const auto& [node, instances] : count) {
    started += instances;
    const bool may = std::count(allowed.begin(), allowed.end(), node) > 0;
    if (!may || instances > static_cast<int>(std::max<uint32_t>(1, resource.clone_node_max()))) strange.push_back(node);
    verdict.evidence.emplace_back(
        node, absl::StrCat(instances, " started", may ? "" : ", but the description allows none on this node"));
  }
  for (const std::string& node : allowed) {
    if (count.contains(node)) continue;
    verdict.evidence.emplace_back(node, "none started");
    verdict.hosts.push_back(node);
  }
  const std::size_t most = allowed.size() * std::max<uint32_t>(1, resource.clone_node_max());
  const std::size_t wanted = std::min<std::size_t>(InstancesWanted(resource, allowed.size()), most);
  verdict.passed = started == wanted && strange.empty() ? v1::ANSWER_YES : v1::ANSWER_NO;
  verdict.summary = absl::StrCat(started, " of ", wanted, " started");
  if (!strange.empty()) {
    absl::StrAppend(&verdict.summary, "; too many on ", absl::StrJoin(strange, ", "));
    verdict.hosts = strange;
    verdict.remedy = "run 'jettyfleet plan -f cluster.yaml', then 'jettyfleet apply -f cluster.yaml'";
  } else if (started < wanted) {
    ExplainMissingInstances(input, resource, &verdict);
  }
  if (verdict.passed == v1::ANSWER_YES) verdict.hosts.clear();
  return verdict;
}

Verdict Releases(const CheckInput& input, const v1::ResourceDescription& resource, const v1::PrimitiveFact* found) {
  const std::vector<std::string> allowed = NodesOf(input);
  Verdict verdict = Passed("no node is excluded for having the wrong release");
  std::set<std::string> hosts;
  for (const HoldingRule& rule : HoldingRules(resource, found->clone(), {allowed.begin(), allowed.end()}, *DcCib(input),
                                              *DcCluster(input))) {
    const std::string why = absl::StrCat(
        rule.mark, rule.is_described ? ": the node's release is unknown or is not one that this location rule allows"
                                     : ": this location rule does not match any archive in the description");
    for (const std::string& node : rule.nodes) verdict.evidence.emplace_back(node, why);
    hosts.insert(rule.nodes.begin(), rule.nodes.end());
  }
  if (hosts.empty()) return verdict;
  return Failed(
      verdict,
      absl::StrCat("location rules that require a specific release keep the resource off ", absl::StrJoin(hosts, ", ")),
      hosts);
}

std::string Trouble(const v1::InstanceFact& instance) {
  std::vector<std::string> troubles;
  if (instance.blocked()) troubles.push_back("blocked");
  if (instance.failed()) troubles.push_back("failed");
  if (instance.orphaned()) troubles.push_back("orphaned");
  if (!instance.managed()) troubles.push_back("unmanaged");
  if (instance.disabled()) troubles.push_back("disabled (target-role Stopped)");
  return absl::StrJoin(troubles, ", ");
}

Verdict Healthy(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (DcCluster(input) == nullptr) return Unknown(kNoDc);
  const std::vector<v1::InstanceFact> instances = InstancesOf(input, resource);
  if (instances.empty()) return Unknown("the cluster has no instance of the resource");
  Verdict verdict = Passed("no instance is blocked, failed, orphaned, unmanaged or disabled");
  std::set<std::string> hosts;
  std::set<std::string> troubles;
  for (const v1::InstanceFact& instance : instances) {
    const std::string trouble = Trouble(instance);
    if (trouble.empty()) continue;
    troubles.insert(trouble);
    hosts.insert(instance.nodes().begin(), instance.nodes().end());
    verdict.evidence.emplace_back(absl::StrJoin(instance.nodes(), ", "),
                                  absl::StrCat(instance.resource(), ": ", trouble));
  }
  if (troubles.empty()) return verdict;
  verdict.candidates = AllThenEach({StepsToRestoreInstances(input, resource)});
  return Failed(verdict, absl::StrCat("instances are ", absl::StrJoin(troubles, "; ")), hosts);
}

// Left by pcs resource move or ban are cluster.leftovers' business; what apply made for nodes that the description
// leaves out is as it should be.
Verdict NotPinned(const CheckInput& input, const v1::ResourceDescription&, const v1::PrimitiveFact* found) {
  const auto is_ours = [&](const std::string& name) { return name == found->id() || name == found->clone(); };
  Verdict verdict = Passed("the resource has no constraints that were created outside jettyfleet");
  for (const v1::LocationFact& location : DcCib(input)->locations()) {
    if (!is_ours(location.resource()) || absl::StartsWith(location.id(), "cli-") ||
        absl::StartsWith(location.id(), "jettyfleet-")) {
      continue;
    }
    verdict.evidence.emplace_back(location.node(), absl::StrCat(location.id(), ", score ",
                                                                location.has_rule() ? "by a rule" : location.score()));
  }
  const v1::Inspection* const dc = InspectionWith(input, DcCluster(input)->dc(), ClusterDetail::kConstraints);
  if (dc != nullptr) {
    for (const v1::ConstraintFact& constraint : dc->constraints()) {
      if (std::none_of(constraint.resources().begin(), constraint.resources().end(), is_ours)) continue;
      verdict.evidence.emplace_back(
          "", absl::StrCat(constraint.id(), " (", constraint.kind(), "): ", constraint.text()));
    }
  } else if (verdict.evidence.empty()) {
    return Unknown(absl::StrCat("order and colocation: ", WhyNotInspected(input, DcCluster(input)->dc())));
  }
  if (verdict.evidence.empty()) return verdict;
  return Failed(verdict,
                absl::StrCat(verdict.evidence.size(),
                             " constraints created outside jettyfleet may restrict where or when the resource runs"));
}

struct Order {
  std::string first;
  std::string then;
  std::string constraint;
};

// Clone by the ids that constraints may call it by: its own, its group's, its primitives'.
std::map<std::string, std::string> ClonesByName(const v1::CibFact& cib) {
  std::map<std::string, std::string> clones;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (primitive.clone().empty()) continue;
    clones[primitive.id()] = clones[primitive.clone()] = primitive.clone();
    if (!primitive.group().empty()) clones[primitive.group()] = primitive.clone();
  }
  return clones;
}

bool IsInterleaved(const v1::CibFact& cib, const std::string& clone) {
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (primitive.clone() != clone) continue;
    return IsTrue(MetaInForce(primitive.clone_meta(), cib, "interleave"));
  }
  return false;
}

// What starts or stops something by itself, resource after resource.
std::vector<Order> OrdersOf(const v1::Inspection& dc, const std::map<std::string, std::string>& clones) {
  std::vector<Order> orders;
  for (const v1::ConstraintFact& constraint : dc.constraints()) {
    if (constraint.kind() != "rsc_order" || constraint.optional_order()) continue;
    std::string first;
    for (const std::string& named : constraint.resources()) {
      const auto clone = clones.find(named);
      const std::string then = clone == clones.end() ? named : clone->second;
      if (!first.empty() && first != then) orders.push_back({first, then, constraint.id()});
      first = then;
    }
  }
  return orders;
}

std::set<std::string> ConnectedWith(const std::string& clone, const std::vector<Order>& orders) {
  std::set<std::string> connected = {clone};
  for (bool grows = true; grows;) {
    const std::size_t before = connected.size();
    for (const Order& order : orders) {
      if (connected.contains(order.first) || connected.contains(order.then)) {
        connected.insert({order.first, order.then});
      }
    }
    grows = connected.size() > before;
  }
  return connected;
}

// Interleave keeps each order in force within a node, so it is preferred wherever it can work.
std::vector<RemedyCandidate> InterleaveCandidates(const v1::CibFact& cib, const std::vector<Order>& orders) {
  std::vector<RemedySteps> interleave;
  std::vector<RemedySteps> optional;
  for (const Order& order : orders) {
    if (!StartsAfterPromotion(cib, order.then)) {
      interleave.push_back({MakeStep(v1::RemedyStep::KIND_INTERLEAVE_CLONE, order.then)});
    }
    optional.push_back({MakeStep(v1::RemedyStep::KIND_MAKE_ORDER_OPTIONAL, order.constraint)});
  }
  std::vector<RemedyCandidate> candidates = AllThenEach(interleave);
  for (RemedyCandidate& candidate :
       AllThenEach(optional,
                   "with an optional order constraint, the dependent clone can run without the clone that it depends "
                   "on; make sure that the application tolerates that")) {
    candidates.push_back(std::move(candidate));
  }
  return candidates;
}

// Fails for each clone that an order puts after another one without interleave=true, as far as orders connect them with
// the resource's own clone. Unknown where the DC did not tell its orders.
Verdict Interleaved(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::CibFact* const cib = DcCib(input);
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cib == nullptr || cluster == nullptr) return Unknown("no current data from the DC");
  const v1::PrimitiveFact* const found = FindResource(resource, *cib);
  if (found == nullptr || found->clone().empty()) return Unknown("the resource does not exist or is not cloned");
  const v1::Inspection* const dc = InspectionWith(input, cluster->dc(), ClusterDetail::kConstraints);
  if (dc == nullptr) return Unknown(absl::StrCat("orders: ", WhyNotInspected(input, cluster->dc())));
  const std::map<std::string, std::string> clones = ClonesByName(*cib);
  const std::vector<Order> orders = OrdersOf(*dc, clones);
  const std::set<std::string> connected = ConnectedWith(found->clone(), orders);
  Verdict verdict = Passed("no clone waits for all instances of another clone");
  std::vector<Order> faulty;
  for (const Order& order : orders) {
    const bool between_clones = clones.contains(order.first) && clones.contains(order.then);
    if (!between_clones || !connected.contains(order.then) || IsInterleaved(*cib, order.then)) continue;
    faulty.push_back(order);
    const v1::OrderFact* const fact = FindBy(cib->orders(), &v1::OrderFact::id, order.constraint);
    if (fact != nullptr && fact->first_action() == "promote") {
      verdict.evidence.emplace_back(
          "", absl::StrCat(order.constraint, ": ", order.then, " is ordered after the promotion of ", order.first,
                           ": all instances of the dependent clone restart when another node is promoted. With "
                           "interleave=true, the dependent clone would run only on the promoted node"));
      continue;
    }
    verdict.evidence.emplace_back(
        "", absl::StrCat(order.constraint, ": ", order.then, " is ordered after ", order.first,
                         " without interleave=true: all instances of the dependent clone restart when ", order.first,
                         " starts on any node"));
  }
  if (faulty.empty()) return verdict;
  verdict.candidates = InterleaveCandidates(*cib, faulty);
  return Failed(verdict, "when a node leaves or returns, instances on all other nodes would restart");
}

}  // namespace

std::vector<Check> ResourceChecks() {
  static constexpr char kApply[] = "run 'jettyfleet plan -f cluster.yaml', then 'jettyfleet apply -f cluster.yaml'";
  return {
      {"resource.exists", v1::SEVERITY_FATAL, "A cluster resource runs the unit",
       "primitives of class systemd in the CIB",
       "Without a resource, Pacemaker cannot restart the unit. 'apply' refuses duplicate resources.",
       kApply, nullptr, Exists},
      {"resource.monitor", v1::SEVERITY_WARNING, "The resource is monitored as described",
       "the monitor operation in the CIB", "The interval limits how long a dead instance goes unnoticed.", kApply,
       nullptr, OfPrimitive<Monitor>},
      {"resource.cloned", v1::SEVERITY_FATAL, "The resource is cloned",
       "whether the primitive is part of a clone in the CIB",
       "Without a clone, only one node serves. 'apply' cannot clone a group's member.", kApply, nullptr,
       OfPrimitive<Cloned>},
      {"resource.clone-settings", v1::SEVERITY_FATAL, "clone-max and clone-node-max are as described",
       "the clone's meta attributes",
       "If clone-max is too small, nodes stay idle. A systemd unit can run only once on each node.", kApply,
       nullptr, OfPrimitive<CloneSettings>},
      {"resource.clone-settings-on-clone", v1::SEVERITY_WARNING,
       "Clone settings are set on the clone, not on the primitive", "the primitive's meta attributes",
       "Clone settings have no effect on the primitive. A common cause is 'pcs resource create … clone … meta'.",
       kApply, nullptr, OfPrimitive<CloneSettingsOnClone>},
      {"resource.instances", v1::SEVERITY_FATAL, "Instances run on the nodes that the description lists",
       "crm_mon on the DC", "Every missing instance reduces capacity.", "fix the cause shown for each node", nullptr,
       Instances},
      {"resource.releases", v1::SEVERITY_WARNING, "No node is excluded for having the wrong release",
       "location rules that require a specific release (jettyfleet-release-…), and node attributes of that name, "
       "which record each node's release",
       "After a complete deployment, only nodes with the new release may run the application. A node that joins later "
       "runs no instance until it has that release.",
       "'jettyfleet status CLUSTER' shows whether the node is being updated. 'jettyfleet plan -f cluster.yaml' lists "
       "location rules that match no described archive or configuration, and 'apply' removes them",
       nullptr, OfPrimitive<Releases>},
      {"resource.healthy", v1::SEVERITY_FATAL, "No instance is blocked, failed, unmanaged or disabled",
       "crm_mon on the DC", "Pacemaker does not start, stop or recover an unmanaged or blocked instance.",
       "if an instance failed, fix the cause and clean up the failures. If the resource is disabled or unmanaged, "
       "enable or manage it again after your maintenance",
       nullptr, Healthy},
      {"resource.not-pinned", v1::SEVERITY_WARNING, "No constraint pins the resource",
       "location, order, colocation and ticket constraints on the resource or its clone, except jettyfleet-… and cli-…",
       "A constraint can keep an instance from starting, by banning it from a node or making it wait for another "
       "resource.",
       "list the constraints with 'pcs constraint --full', and delete obsolete ones", nullptr,
       OfPrimitive<NotPinned>},
      {"resource.interleave", v1::SEVERITY_WARNING, "Ordered clones are interleaved",
       "order constraints between clones, and the dependent ('then') clone's interleave setting",
       "Without interleave, all instances of the dependent clone restart whenever the 'first' clone starts on "
       "any node, as when a node returns.",
       "if both clones run on the same nodes and the constraint waits for a start (not a promotion), "
       "set interleave=true on the dependent clone. Otherwise, make the constraint optional",
       nullptr, Interleaved},
  };
}

}  // namespace jettyfleet
