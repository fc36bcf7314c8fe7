#include "coordinator/plan/unit_choice.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/plan/planner.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kSuffix = ".service";

// By node, without ".service". A bare template is nothing that runs.
std::map<std::string, std::set<std::string>> UnitsByNode(const ClusterView& view, const std::set<std::string>& nodes) {
  std::map<std::string, std::set<std::string>> units;
  for (const std::string& node : nodes) {
    std::set<std::string>& found = units[node];
    const auto host = view.nodes.find(node);
    if (host == view.nodes.end()) continue;
    for (const v1::UnitFact& fact : host->second.report.units()) {
      if (fact.load_state() != "loaded" || absl::StrContains(fact.unit(), "@.")) continue;
      if (absl::EndsWith(fact.unit(), kSuffix))
        found.insert(fact.unit().substr(0, fact.unit().size() - kSuffix.size()));
    }
  }
  return units;
}

std::string WhatNodesHave(const std::map<std::string, std::set<std::string>>& units) {
  return absl::StrJoin(units, "; ", [](std::string* out, const auto& entry) {
    absl::StrAppend(out, entry.first, " has ", entry.second.empty() ? "none" : absl::StrJoin(entry.second, ", "));
  });
}

// Returns an error if systemd has not answered on a node, so that the node may have `unit` although it has not reported
// it. For "auto", that holds of every unit.
absl::Status CheckUnitIsKnown(const HostView& host, const std::string& unit) {
  const auto unknown = [&host](const std::string& why) {
    return absl::FailedPreconditionError(absl::StrCat("the units of ", host.host,
                                                      " are unknown, because its agent could not read them (", why,
                                                      "); run 'systemctl status' on ", host.host, ", and try again"));
  };
  for (const v1::UnitFact& fact : host.report.units()) {
    const bool is_named = fact.unit() == absl::StrCat(unit, kSuffix);
    const bool is_candidate = is_named || (unit == "auto" && !absl::StrContains(fact.unit(), "@."));
    if (is_candidate && !fact.error().empty()) return unknown(fact.error());
    if (is_named) return absl::OkStatus();
  }
  return host.report.unit_list_error().empty() ? absl::OkStatus() : unknown(host.report.unit_list_error());
}

bool Holds(const v1::ClusterDescription& description, const v1::LoadBalancerDescription& balancer) {
  return std::any_of(description.load_balancers().begin(), description.load_balancers().end(),
                     [&balancer](const v1::LoadBalancerDescription& other) {
                       return google::protobuf::util::MessageDifferencer::Equals(other, balancer);
                     });
}

std::string Heard(const std::map<std::string, HostView>& balancers) {
  std::vector<std::string> names;
  for (const auto& [name, host] : balancers) {
    if (host.connected) names.push_back(name);
  }
  return names.empty() ? "none" : absl::StrJoin(names, ", ");
}

}  // namespace

absl::Status ChooseUnits(const ClusterView& view, v1::ClusterDescription* description) {
  const std::set<std::string> nodes = AllowedNodes(*description, view);
  if (nodes.empty()) return absl::FailedPreconditionError(DcClaims(view));
  for (const std::string& node : nodes) {
    if (ConnectedNode(view, node) == nullptr) {
      return absl::FailedPreconditionError(absl::StrCat("the Jetty unit of ", node,
                                                        " is unknown, because its agent is not connected; ",
                                                        "run 'systemctl status jettyfleet-agent' on ", node));
    }
  }
  const std::map<std::string, std::set<std::string>> units = UnitsByNode(view, nodes);
  for (v1::ResourceDescription& resource : *description->mutable_resources()) {
    for (const std::string& node : nodes) {
      if (absl::Status known = CheckUnitIsKnown(*ConnectedNode(view, node), resource.unit()); !known.ok()) return known;
    }
    std::set<std::string> everywhere = units.begin()->second;
    for (const auto& [node, found] : units) {
      std::erase_if(everywhere, [&found = found](const std::string& unit) { return !found.contains(unit); });
    }
    if (resource.unit() != "auto") {
      if (everywhere.contains(resource.unit())) continue;
      return absl::FailedPreconditionError(absl::StrCat("resource ", resource.name(), ": not every node has ",
                                                        resource.unit(), kSuffix, ": ", WhatNodesHave(units)));
    }
    if (everywhere.size() > 1) {
      std::set<std::string> in_use;
      for (const v1::PrimitiveFact& primitive : view.nodes.at(QuorateDc(view)).report.cib().primitives()) {
        if (primitive.resource_class() == "systemd" && everywhere.contains(primitive.type())) {
          in_use.insert(primitive.type());
        }
      }
      if (in_use.size() == 1) everywhere = in_use;
      // One unit under several names counts by the name of its file.
      const std::set<std::string> names = everywhere;
      std::erase_if(everywhere, [&](const std::string& unit) {
        const std::string behind = UnitBehind(view, unit);
        return behind != unit && names.contains(behind);
      });
    }
    if (everywhere.size() != 1) {
      return absl::FailedPreconditionError(absl::StrCat(
          "resource ", resource.name(), ": 'unit: auto' needs exactly one Jetty unit that every node has, and there ",
          everywhere.empty() ? "is none: " : "is more than one: ", WhatNodesHave(units),
          "; set 'unit' to the name of the application's unit"));
    }
    for (const v1::ResourceDescription& other : description->resources()) {
      if (other.unit() != *everywhere.begin()) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "resource ", resource.name(), ": 'unit: auto' would choose ", other.unit(), ", which is the unit of resource ",
          other.name(), "; set 'unit' to the name of the application's unit"));
    }
    resource.set_unit(*everywhere.begin());
  }
  return absl::OkStatus();
}

absl::Status CheckBalancers(const v1::ClusterDescription& description, const v1::ClusterDescription& stored,
                            const std::map<std::string, HostView>& balancers, const ClusterView& view) {
  for (const v1::LoadBalancerDescription& described : description.load_balancers()) {
    if (Holds(stored, described) || KindOf(described).IsSteeredOnEachNode() || IsTakenOut(view, described)) continue;
    const std::string who = absl::StrCat("load balancer ", described.host());
    const auto host = balancers.find(described.host());
    const bool is_node = view.nodes.contains(described.host());
    if (is_node && (host == balancers.end() || !host->second.connected)) {
      return absl::FailedPreconditionError(
          absl::StrCat(who,
                       ": the agent on that node is not connected, or is not configured for a load balancer. Create a "
                       "new host file with 'jettyfleet pki hosts --nodes ",
                       described.host(), " --lb ", described.host(), "', then join the host again"));
    }
    if (host == balancers.end() || !host->second.connected) {
      return absl::FailedPreconditionError(
          absl::StrCat(who, ": its agent is not connected; connected load balancers: ", Heard(balancers)));
    }
    if (RunsElsewhere(view, described, host->second)) continue;
    const std::map<std::string, std::string> servers(described.servers().begin(), described.servers().end());
    for (const auto& [node, server] : servers) {
      const v1::LbServerFact* const fact = FindServer(host->second, described.backend(), server);
      if (fact != nullptr && fact->error().empty()) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          who, ", server of ", node, ": ",
          fact == nullptr
              ? absl::StrCat(described.backend(), "/", server, " has not been reported by the load balancer's agent")
              : fact->error()));
    }
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
