#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/check/check.h"
#include "coordinator/fleet/membership.h"

namespace jettyfleet {
namespace {

std::string On(const std::vector<std::string>& hosts) { return absl::StrCat(" on ", absl::StrJoin(hosts, ", ")); }

}  // namespace

Verdict Passed(std::string summary) { return {v1::ANSWER_YES, std::move(summary)}; }
Verdict Failed(std::string summary) { return {v1::ANSWER_NO, std::move(summary)}; }
Verdict Unknown(std::string summary) { return {v1::ANSWER_UNSPECIFIED, std::move(summary)}; }

Verdict NotApplicable(const std::string& why) {
  Verdict verdict = Passed(absl::StrCat("does not apply: ", why));
  verdict.not_applicable = true;
  return verdict;
}

bool RunsOtherServer(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> nodes = NodesOf(input);
  return !nodes.empty() && std::all_of(nodes.begin(), nodes.end(), [&](const std::string& node) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    return inspected != nullptr && inspected->runtime().standalone_jetty() == v1::ANSWER_NO;
  });
}

Verdict Failed(Verdict verdict, std::string summary, const std::set<std::string>& hosts) {
  Verdict failed{v1::ANSWER_NO, std::move(summary), {hosts.begin(), hosts.end()}, std::move(verdict.evidence)};
  failed.candidates = std::move(verdict.candidates);
  failed.remedy = std::move(verdict.remedy);
  return failed;
}

Seen Good(std::string text) { return {v1::ANSWER_YES, std::move(text)}; }
Seen Bad(std::string text) { return {v1::ANSWER_NO, std::move(text)}; }
Seen NotSeen(std::string why) { return {v1::ANSWER_UNSPECIFIED, std::move(why)}; }

Seen Worst(const std::vector<std::string>& bad, const std::vector<std::string>& unknown, Seen good) {
  if (!bad.empty()) return Bad(absl::StrJoin(bad, "\n"));
  return unknown.empty() ? good : NotSeen(absl::StrJoin(unknown, "\n"));
}

Verdict OnEach(const std::vector<std::string>& hosts, const std::function<Seen(const std::string& host)>& look,
               const std::string& when_good, const std::string& when_bad) {
  if (hosts.empty()) return Unknown("no host is known");
  std::vector<std::pair<std::string, std::string>> evidence;
  std::vector<std::string> bad;
  std::vector<std::string> unknown;
  for (const std::string& host : hosts) {
    const Seen seen = look(host);
    if (!seen.text.empty()) evidence.emplace_back(host, seen.text);
    if (seen.good != v1::ANSWER_YES) (seen.good == v1::ANSWER_NO ? bad : unknown).push_back(host);
  }
  if (!bad.empty()) return {v1::ANSWER_NO, when_bad + On(bad), bad, evidence};
  if (!unknown.empty()) return {v1::ANSWER_UNSPECIFIED, "unknown" + On(unknown), unknown, evidence};
  return {v1::ANSWER_YES, when_good, {}, evidence};
}

Verdict OnEachInspected(const CheckInput& input, const v1::ResourceDescription& resource,
                        const std::function<Seen(const std::string& node, const v1::ResourceInspection&)>& look,
                        const std::string& when_good, const std::string& when_bad) {
  const auto on = [&](const std::string& node) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    return inspected == nullptr ? NotSeen(WhyNotInspected(input, node)) : look(node, *inspected);
  };
  return OnEach(NodesOf(input), on, when_good, when_bad);
}

std::string ValueOn(const ValuesByName& values, const std::string& name, const std::string& node) {
  const auto found = values.at(name).find(node);
  return found == values.at(name).end() ? "none" : found->second;
}

std::vector<std::string> Differing(const ValuesByName& values, const std::vector<std::string>& nodes) {
  std::vector<std::string> differing;
  for (const auto& [name, by_node] : values) {
    std::set<std::string> different;
    for (const std::string& node : nodes) different.insert(ValueOn(values, name, node));
    if (different.size() > 1) differing.push_back(name);
  }
  return differing;
}

Verdict SameOnAll(const std::vector<std::string>& hosts,
                  const std::function<std::optional<std::string>(const std::string& host)>& value,
                  const std::string& what) {
  std::set<std::string> values;
  std::vector<std::string> unknown;
  std::vector<std::pair<std::string, std::string>> evidence;
  for (const std::string& host : hosts) {
    const std::optional<std::string> seen = value(host);
    evidence.emplace_back(host, seen.value_or("unknown"));
    if (seen.has_value()) {
      values.insert(*seen);
    } else {
      unknown.push_back(host);
    }
  }
  if (values.size() > 1) {
    return {v1::ANSWER_NO, absl::StrCat(what, ": ", values.size(), " different values"), {}, evidence};
  }
  if (!unknown.empty() || hosts.empty()) {
    return {v1::ANSWER_UNSPECIFIED, absl::StrCat(what, ": unknown", unknown.empty() ? "" : On(unknown)), unknown,
            evidence};
  }
  return {v1::ANSWER_YES, absl::StrCat(what, ": ", *values.begin()), {}, evidence};
}

std::vector<std::string> Nodes(const CheckInput& input) {
  std::set<std::string> nodes;
  for (const auto& [node, host] : input.view.nodes) {
    if (!HasLeft(input.view, node)) nodes.insert(node);
  }
  if (const v1::ClusterFact* const cluster = DcCluster(input); cluster != nullptr) {
    for (const v1::ClusterNodeFact& node : cluster->nodes()) nodes.insert(node.name());
  }
  return {nodes.begin(), nodes.end()};
}

std::vector<std::string> NodesOf(const CheckInput& input) {
  const auto& described = input.view.description.nodes();
  return described.empty() ? Nodes(input) : std::vector<std::string>(described.begin(), described.end());
}

const HostView* FreshHost(const CheckInput& input, const std::string& host, absl::Time Freshness::*fresh) {
  auto found = input.view.nodes.find(host);
  if (found == input.view.nodes.end()) {
    found = input.view.load_balancers.find(host);
    if (found == input.view.load_balancers.end()) return nullptr;
  }
  return found->second.connected && found->second.fresh.*fresh >= input.since ? &found->second : nullptr;
}

const v1::ClusterFact* DcCluster(const CheckInput& input) {
  const HostView* const host = FreshHost(input, QuorateDc(input.view), &Freshness::cluster);
  return host == nullptr ? nullptr : &host->report.cluster();
}

const v1::CibFact* DcCib(const CheckInput& input) {
  const HostView* const host = FreshHost(input, QuorateDc(input.view), &Freshness::cib);
  return host == nullptr || !host->report.cib().error().empty() ? nullptr : &host->report.cib();
}

const v1::Inspection* InspectionOf(const CheckInput& input, const std::string& node) {
  const auto found = input.hosts.find(node);
  return found == input.hosts.end() || !found->second.inspection.ok() ? nullptr : &*found->second.inspection;
}

const v1::ResourceInspection* InspectionOf(const CheckInput& input, const std::string& node,
                                           const v1::ResourceDescription& resource) {
  const v1::Inspection* const inspection = InspectionOf(input, node);
  if (inspection == nullptr) return nullptr;
  const auto* const inspected = FindBy(inspection->resources(), &v1::ResourceInspection::resource, resource.name());
  // The agent finds the directories, archives and settings through the unit, so without it they would seem absent.
  return inspected != nullptr && inspected->unit().error().empty() ? inspected : nullptr;
}

const v1::Inspection* InspectionWith(const CheckInput& input, const std::string& node, ClusterDetail detail) {
  const v1::Inspection* const inspection = InspectionOf(input, node);
  const char* const name = detail == ClusterDetail::kFailCounts ? "fail counts: " : "constraints: ";
  return inspection == nullptr || absl::StrContains(inspection->error(), name) ? nullptr : inspection;
}

std::string WhyNotInspected(const CheckInput& input, const std::string& node) {
  const auto found = input.hosts.find(node);
  if (found == input.hosts.end()) return "no agent is connected";
  const absl::StatusOr<v1::Inspection>& inspection = found->second.inspection;
  if (!inspection.ok()) return std::string(inspection.status().message());
  for (const v1::ResourceInspection& resource : inspection->resources()) {
    if (!resource.unit().error().empty()) return resource.unit().error();
  }
  return inspection->error().empty() ? "the agent's report lacks the data for this check" : inspection->error();
}

std::optional<std::string> SettingOf(const SettingFacts& settings, const std::string& name) {
  const v1::SettingFact* const setting = FindBy(settings, &v1::SettingFact::name, name);
  return setting == nullptr ? std::nullopt : std::optional(setting->value());
}

std::vector<v1::InstanceFact> InstancesOf(const CheckInput& input, const v1::ResourceDescription& resource) {
  std::vector<v1::InstanceFact> instances;
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) return instances;
  for (const v1::InstanceFact& instance : cluster->instances()) {
    if (instance.agent() == absl::StrCat("systemd:", resource.unit())) instances.push_back(instance);
  }
  return instances;
}

std::vector<std::string> RunningNodes(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> allowed = NodesOf(input);
  std::set<std::string> running;
  for (const v1::InstanceFact& instance : InstancesOf(input, resource)) {
    if (instance.role() != "Started") continue;
    for (const std::string& node : instance.nodes()) {
      if (std::count(allowed.begin(), allowed.end(), node) > 0) running.insert(node);
    }
  }
  return {running.begin(), running.end()};
}

bool IsListed(const google::protobuf::RepeatedPtrField<std::string>& listed, const std::string& path) {
  return std::any_of(listed.begin(), listed.end(), [&](const std::string& one) {
    return path == one || absl::StartsWith(path, absl::EndsWith(one, "/") ? one : absl::StrCat(one, "/"));
  });
}

std::string Hex(const std::string& bytes, std::size_t most) {
  return absl::BytesToHexString(absl::string_view(bytes).substr(0, most));
}

}  // namespace jettyfleet
