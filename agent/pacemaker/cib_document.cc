#include "agent/pacemaker/cib_document.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/pacemaker/cib_elements.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr int64_t kMinusInfinity = -1'000'000;  // to Pacemaker
// jettyfleet-standby creates and removes this rule when it moves the coordinator. It is no lease of an operation.
constexpr absl::string_view kTakeoverId = "jettyfleet-takeover";

bool IsOurs(pugi::xml_node element) {
  const char* const id = element.attribute("id").value();
  return absl::StartsWith(id, kOursPrefix) && !IsPlacement(id) && !absl::StartsWith(id, kReleasePrefix) &&
         id != kTakeoverId;
}

// The value in the first of `parent`'s sets of that kind that has the name; empty: none has.
std::string FirstValue(pugi::xml_node parent, const char* sets, const char* name) {
  for (const pugi::xml_node set : parent.children(sets)) {
    const pugi::xml_node pair = set.find_child_by_attribute("nvpair", "name", name);
    if (pair) return pair.attribute("value").value();
  }
  return "";
}

// Empty: the rule says something else than that only these may serve.
std::vector<std::string> AllowedBy(pugi::xml_node constraint, const std::string& mark) {
  const pugi::xml_node rule = constraint.child("rule");
  const std::string operation = rule.attribute("boolean-op").value();
  if (std::string(rule.attribute("score").value()) != "-INFINITY" || (!operation.empty() && operation != "and"))
    return {};
  std::vector<std::string> allowed;
  for (const pugi::xml_node expression : rule.children()) {
    if (std::string(expression.name()) != "expression" || expression.attribute("attribute").value() != mark ||
        std::string(expression.attribute("operation").value()) != "ne") {
      return {};
    }
    allowed.push_back(expression.attribute("value").value());
  }
  return allowed;
}

void ReadEnd(std::string text, v1::CibEntryFact* entry) {
  // Pacemaker takes a blank between date and time as well, and people write it.
  std::replace(text.begin(), text.end(), ' ', 'T');
  absl::Time time;
  std::string error;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, &error)) return;
  // Abseil also reads "infinite-future", which is no time to Pacemaker.
  if (time != absl::InfiniteFuture() && time != absl::InfinitePast()) *entry->mutable_ends_at() = ToProto(time);
}

void ReadRuleEnd(pugi::xml_node rule, v1::CibEntryFact* entry) {
  for (const pugi::xml_node date : rule.children("date_expression")) {
    if (std::string(date.attribute("operation").value()) == "lt") {
      ReadEnd(date.attribute("end").value(), entry);
    }
  }
}

v1::CibEntryFact RuleEntry(pugi::xml_node constraint) {
  v1::CibEntryFact entry;
  entry.set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  entry.set_id(constraint.attribute("id").value());
  const pugi::xml_node rule = constraint.child("rule");
  for (const pugi::xml_node expression : rule.children("expression")) {
    if (std::string(expression.attribute("attribute").value()) == "#uname") {
      entry.set_node(expression.attribute("value").value());
    }
  }
  ReadRuleEnd(rule, &entry);
  return entry;
}

v1::CibEntryFact StandbyEntry(pugi::xml_node set) {
  v1::CibEntryFact entry;
  entry.set_kind(v1::CibEntryFact::KIND_STANDBY_SET);
  entry.set_id(set.attribute("id").value());
  entry.set_node(set.parent().attribute("uname").value());
  ReadRuleEnd(set.child("rule"), &entry);
  return entry;
}

v1::CibEntryFact LockEntry(pugi::xml_node set) {
  v1::CibEntryFact entry;
  entry.set_kind(v1::CibEntryFact::KIND_LOCK);
  entry.set_id(set.attribute("id").value());
  for (const pugi::xml_node pair : set.children("nvpair")) {
    const std::string name = pair.attribute("name").value();
    const char* const value = pair.attribute("value").value();
    if (name == "jettyfleet-holder") entry.set_holder(value);
    if (name == "jettyfleet-operation") entry.set_operation_id(value);
    if (name == "jettyfleet-ends") ReadEnd(value, &entry);
    uint64_t epoch = 0;
    if (name == "jettyfleet-epoch" && absl::SimpleAtoi(value, &epoch)) entry.set_epoch(epoch);
  }
  return entry;
}

std::map<std::string, std::string> MetaOf(pugi::xml_node resource) {
  std::map<std::string, std::string> meta;
  for (const pugi::xml_node pair : AttributesOf(resource, "meta_attributes")) {
    meta[pair.attribute("name").value()] = pair.attribute("value").value();
  }
  return meta;
}

pugi::xml_node FindResource(pugi::xml_node resources, const std::string& id) {
  return resources.find_node([&id](pugi::xml_node node) {
    const std::string name = node.name();
    return (name == "primitive" || name == "clone" || name == "group" || name == "bundle" || name == "master") &&
           id == node.attribute("id").value();
  });
}

}  // namespace

absl::StatusOr<CibDocument> CibDocument::Parse(const std::string& xml) {
  auto document = std::make_shared<pugi::xml_document>();
  const pugi::xml_parse_result parsed = document->load_buffer(xml.data(), xml.size());
  if (!parsed) {
    return absl::InvalidArgumentError(
        absl::StrCat("the CIB is not XML: ", parsed.description(), " at byte ", parsed.offset));
  }
  if (const pugi::xml_node inside = document->child("cib").child("configuration"); inside) {
    auto configuration = std::make_shared<pugi::xml_document>();
    configuration->append_copy(inside);
    document = std::move(configuration);
  }
  if (!document->child("configuration")) {
    return absl::InvalidArgumentError("the CIB has no <configuration> element");
  }
  CibDocument cib;
  cib.document_ = std::move(document);
  return cib;
}

std::vector<v1::CibEntryFact> CibDocument::Ours() const {
  std::vector<v1::CibEntryFact> ours;
  for (const pugi::xml_node constraint : Section("constraints").children("rsc_location")) {
    if (IsOurs(constraint)) ours.push_back(RuleEntry(constraint));
  }
  for (const pugi::xml_node node : Section("nodes").children("node")) {
    for (const pugi::xml_node set : node.children("instance_attributes")) {
      if (IsOurs(set)) ours.push_back(StandbyEntry(set));
    }
  }
  for (const pugi::xml_node set : Section("crm_config").children("cluster_property_set")) {
    if (set.attribute("id").value() == kLockId) ours.push_back(LockEntry(set));
  }
  return ours;
}

std::optional<v1::CibEntryFact> CibDocument::FindOurs(const std::string& id) const {
  for (v1::CibEntryFact& entry : Ours()) {
    if (entry.id() == id) return std::move(entry);
  }
  return std::nullopt;
}

std::vector<v1::ReleaseRuleFact> CibDocument::ReleaseRules() const {
  std::vector<v1::ReleaseRuleFact> rules;
  for (const pugi::xml_node constraint : Section("constraints").children("rsc_location")) {
    const std::string mark = constraint.attribute("id").value();
    if (!IsReleaseMark(mark)) continue;
    v1::ReleaseRuleFact& rule = rules.emplace_back();
    rule.set_mark(mark);
    rule.set_resource(constraint.attribute("rsc").value());
    for (const std::string& release : AllowedBy(constraint, mark)) rule.add_allowed(release);
    for (const auto& [node, release] : Releases(mark)) {
      v1::NodeMark* const marked = rule.add_nodes();
      marked->set_node(node);
      marked->set_release(release);
    }
  }
  return rules;
}

std::map<std::string, std::string> CibDocument::Releases(const std::string& mark) const {
  std::map<std::string, std::string> releases;
  for (const pugi::xml_node node : Section("nodes").children("node")) {
    releases[node.attribute("uname").value()] = FirstValue(node, "instance_attributes", mark.c_str());
  }
  return releases;
}

std::optional<v1::CibEntryFact> CibDocument::Lock() const { return FindOurs(std::string(kLockId)); }

std::string CibDocument::NodeId(const std::string& node) const {
  return Section("nodes").find_child_by_attribute("node", "uname", node.c_str()).attribute("id").value();
}

std::string CibDocument::ForeignStandby(const std::string& node) const {
  const pugi::xml_node element = Section("nodes").find_child_by_attribute("node", "uname", node.c_str());
  for (const pugi::xml_node set : element.children("instance_attributes")) {
    if (IsOurs(set)) continue;
    const pugi::xml_node standby = set.find_child_by_attribute("nvpair", "name", "standby");
    if (IsTrue(standby.attribute("value").value())) return set.attribute("id").value();
  }
  return "";
}

bool CibDocument::HasResource(const std::string& id) const {
  return static_cast<bool>(FindResource(Section("resources"), id));
}

std::optional<CibDocument::Primitive> CibDocument::FindPrimitive(const std::string& id) const {
  const pugi::xml_node found = FindResource(Section("resources"), id);
  if (std::string(found.name()) != "primitive") return std::nullopt;
  Primitive primitive;
  const ResourceAgent agent = AgentOf(found);
  primitive.agent =
      absl::StrCat(agent.resource_class, ":", agent.provider, agent.provider.empty() ? "" : ":", agent.type);
  primitive.meta = MetaOf(found);
  if (std::string(found.parent().name()) != "resources") {
    primitive.parent = found.parent().attribute("id").value();
    primitive.parent_meta = MetaOf(found.parent());
  }
  return primitive;
}

bool CibDocument::RunsUnit(const std::string& unit) const {
  for (const pugi::xpath_node& found : Section("resources").select_nodes(".//primitive")) {
    const ResourceAgent agent = AgentOf(found.node());
    if (agent.resource_class == "systemd" && agent.type == unit) return true;
  }
  return false;
}

std::string CibDocument::Property(const char* name) const {
  return FirstValue(Section("crm_config"), "cluster_property_set", name);
}

std::pair<const char*, std::string> CibDocument::Renamed(const char* name, const char* old_name) const {
  std::string value = Property(name);
  if (value.empty()) return {old_name, Property(old_name)};
  return {name, std::move(value)};
}

bool CibDocument::FencesByWatchdog() const {
  const std::string timeout = Renamed("fencing-watchdog-timeout", "stonith-watchdog-timeout").second;
  // Negative: twice SBD's own.
  return IsTrue(Property("have-watchdog")) && std::strtoll(timeout.c_str(), nullptr, 10) != 0;
}

bool CibDocument::InMaintenanceMode() const { return IsTrue(Property("maintenance-mode")); }

bool CibDocument::MissesEndsOfRules() const {
  // "0", "0s", "0min", "PT0S"
  const std::string interval = Property("cluster-recheck-interval");
  return absl::StrContains(interval, "0") && interval.find_first_of("123456789") == std::string::npos;
}

std::string CibDocument::FencingProblem() const {
  const auto [switch_name, enabled] = Renamed("fencing-enabled", "stonith-enabled");
  if (!enabled.empty() && !IsTrue(enabled)) return absl::StrCat("fencing is off (", switch_name, ")");
  const auto [action_name, action] = Renamed("fencing-action", "stonith-action");
  if (!action.empty() && action != "reboot")
    return absl::StrCat("the fence action is '", action, "', not reboot (", action_name, ")");
  bool any = FencesByWatchdog();
  for (const pugi::xpath_node& found : Section("resources").select_nodes(".//primitive")) {
    if (AgentOf(found.node()).resource_class != "stonith") continue;
    any = true;
    for (const pugi::xml_node pair : AttributesOf(found.node(), "instance_attributes")) {
      const std::string name = pair.attribute("name").value();
      const std::string value = pair.attribute("value").value();
      // Either makes something else of a request to reboot.
      if ((name == "pcmk_reboot_action" || name == "action") && value != "reboot") {
        return absl::StrCat("fence device ", found.node().attribute("id").value(), " does '", value,
                            "' instead of reboot (", name, ")");
      }
    }
  }
  return any ? "" : "the cluster has no fence device";
}

std::vector<CibDocument::Operation> CibDocument::Operations(const std::string& primitive,
                                                            const std::string& name) const {
  std::vector<Operation> operations;
  for (const pugi::xml_node operation : OperationsOf(FindResource(Section("resources"), primitive))) {
    if (operation.attribute("name").value() != name || FindsStopped(operation)) continue;
    Operation found;
    found.disabled = IsDisabled(operation);
    found.interval = operation.attribute("interval").value();
    found.timeout = operation.attribute("timeout").value();
    found.on_fail = operation.attribute("on-fail").value();
    for (const pugi::xml_attribute attribute : operation.attributes()) {
      const std::string attribute_name = attribute.name();
      if (attribute_name != "id" && attribute_name != "name") {
        found.attributes.emplace_back(attribute_name, attribute.value());
      }
    }
    found.has_children = static_cast<bool>(operation.first_child());
    operations.push_back(std::move(found));
  }
  return operations;
}

std::optional<std::map<std::string, std::string>> CibDocument::Meta(const std::string& resource) const {
  const pugi::xml_node found = FindResource(Section("resources"), resource);
  if (!found) return std::nullopt;
  return MetaOf(found);
}

std::optional<CibDocument::Location> CibDocument::FindLocation(const std::string& id) const {
  const pugi::xml_node found = Section("constraints").find_child_by_attribute("rsc_location", "id", id.c_str());
  if (!found) return std::nullopt;
  return Location{found.attribute("rsc").value(), found.attribute("node").value(), found.attribute("score").value()};
}

std::string CibDocument::OtherLocation(const std::string& id, const std::string& resource,
                                       const std::string& node) const {
  for (const pugi::xml_node location : Section("constraints").children("rsc_location")) {
    if (location.attribute("rsc").value() != resource || location.attribute("node").value() != node) continue;
    if (location.attribute("id").value() != id) return location.attribute("id").value();
  }
  return "";
}

bool CibDocument::IsKeptOff(const std::string& resource, const std::string& node) const {
  std::set<std::string> names = {resource};
  for (const pugi::xpath_node& inner : FindResource(Section("resources"), resource).select_nodes(".//*[@id]")) {
    names.insert(inner.node().attribute("id").value());
  }
  const std::string symmetric = Property("symmetric-cluster");
  bool is_allowed = symmetric.empty() || IsTrue(symmetric);
  v1::CibFact found;
  AddLocations(*document_, std::numeric_limits<std::size_t>::max(), &found);
  for (const v1::LocationFact& location : found.locations()) {
    if (location.node() != node || !names.contains(location.resource())) continue;
    int64_t score = 0;
    const bool keeps_off =
        location.score() == "-INFINITY" || (absl::SimpleAtoi(location.score(), &score) && score <= kMinusInfinity);
    if (keeps_off && !absl::StartsWith(location.id(), "cli-ban-")) return true;
    is_allowed = is_allowed || !keeps_off;
  }
  return !is_allowed;
}

std::string CibDocument::ResourceOfRule(const std::string& id) const {
  return Section("constraints").find_child_by_attribute("rsc_location", "id", id.c_str()).attribute("rsc").value();
}

}  // namespace jettyfleet
