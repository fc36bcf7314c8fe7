#include "agent/pacemaker/cib_elements.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/archive/archive_name.h"
#include "common/sha256.h"

namespace jettyfleet {
namespace {

// "service" is Pacemaker's alias for whichever class has the service, on hosts with systemd that one.
void Respell(std::string* resource_class, std::string* type) {
  if (*resource_class == "service") *resource_class = "systemd";
  if (*resource_class != "systemd") return;
  *type = std::string(absl::StripSuffix(*type, ".service"));
  // Pacemaker's own name for the instance where a template unit is named without one.
  if (absl::EndsWith(*type, "@")) absl::StrAppend(type, "pacemaker");
}

// Null when it names none, or one that is not there. Templates have no templates.
pugi::xml_node TemplateOf(pugi::xml_node resource) {
  const char* const name = resource.attribute("template").value();
  if (*name == '\0') return {};
  pugi::xml_node resources = resource.parent();
  while (resources && std::string(resources.name()) != "resources") resources = resources.parent();
  return resources.find_child_by_attribute("template", "id", name);
}

// An operation of a template gives way to one of the same name and role, whatever its interval.
std::string NameAndRole(pugi::xml_node operation) {
  std::string role = operation.attribute("role").value();
  for (const char* const usual : {"Started", "Slave", "Unpromoted"}) {
    if (absl::EqualsIgnoreCase(role, usual)) role.clear();
  }
  return absl::StrCat(operation.attribute("name").value(), " ", role);
}

constexpr int kMaxDepth = 16;

// Sets that have a rule of their own count only at times, and are left out.
void TakeValues(pugi::xml_node parent, bool replaces, std::map<std::string, std::string>* values) {
  for (const pugi::xml_node set : parent.children("instance_attributes")) {
    if (set.child("rule")) continue;
    for (const pugi::xml_node pair : set.children("nvpair")) {
      const std::string value = pair.attribute("value").value();
      const auto [known, is_new] = values->emplace(pair.attribute("name").value(), value);
      if (!is_new && replaces) known->second = value;
    }
  }
}

// Below, at or above zero, as strcmp. Nothing: one of them is no number.
std::optional<int> CompareNumbers(absl::string_view have, absl::string_view wanted) {
  double left = 0, right = 0;
  if (!absl::SimpleAtod(have, &left) || !absl::SimpleAtod(wanted, &right)) return std::nullopt;
  return left < right ? -1 : (left > right ? 1 : 0);
}

std::optional<bool> ExpressionHolds(pugi::xml_node expression, const std::map<std::string, std::string>& attributes) {
  const absl::string_view operation = expression.attribute("operation").value();
  const auto found = attributes.find(expression.attribute("attribute").value());
  const bool is_set = found != attributes.end();
  if (operation == "defined") return is_set;
  if (operation == "not_defined") return !is_set;
  const absl::string_view source = expression.attribute("value-source").value();
  const std::string type = expression.attribute("type").value();
  if ((!source.empty() && source != "literal") || type == "version") return std::nullopt;
  const bool asks_for_equality = operation == "eq" || operation == "ne";
  if (!is_set) return operation == "ne";
  const std::string wanted = expression.attribute("value").value();
  const bool are_texts = type == "string" || (type.empty() && asks_for_equality);
  if (are_texts && asks_for_equality) return absl::EqualsIgnoreCase(found->second, wanted) == (operation == "eq");
  const std::optional<int> order = are_texts ? std::nullopt : CompareNumbers(found->second, wanted);
  if (!order.has_value()) return std::nullopt;
  if (operation == "eq") return *order == 0;
  if (operation == "ne") return *order != 0;
  if (operation == "lt") return *order < 0;
  if (operation == "lte") return *order <= 0;
  if (operation == "gt") return *order > 0;
  if (operation == "gte") return *order >= 0;
  return std::nullopt;
}

std::optional<bool> Fits(pugi::xml_node rule, RuleParts parts, int depth) {
  if (depth > kMaxDepth) return std::nullopt;
  const bool one_is_enough = absl::EqualsIgnoreCase(rule.attribute("boolean-op").value(), "or");
  bool is_known = true;
  for (const pugi::xml_node part : rule.children()) {
    const absl::string_view name = part.name();
    const std::optional<bool> holds = name == "rule" ? Fits(part, parts, depth + 1) : parts(part);
    if (holds == one_is_enough) return one_is_enough;
    is_known = is_known && holds.has_value();
  }
  if (!is_known) return std::nullopt;
  return !one_is_enough;
}

bool Is(const pugi::xml_node& element, absl::string_view name) { return element.name() == name; }

bool IsLeftOut(const pugi::xml_node& element) {
  const absl::string_view id = element.attribute("id").value();
  if (absl::StartsWith(id, kOursPrefix) && !IsPlacement(id)) return true;
  if (Is(element, "rsc_location")) return absl::StartsWith(id, "cli-ban-") || absl::StartsWith(id, "cli-prefer-");
  if (!Is(element, "nvpair")) return false;
  const absl::string_view name = element.attribute("name").value();
  // Both are written by Pacemaker itself, the second where it was updated on the DC.
  if (name == "last-lrm-refresh" || name == "dc-version") return true;
  if (!Is(element.parent(), "instance_attributes") || !Is(element.parent().parent(), "node")) return false;
  return name == "standby" || absl::StartsWith(name, kReleasePrefix);
}

// A standby that came and went leaves its set behind.
bool IsEmptySetOfNode(const pugi::xml_node& element) {
  return Is(element, "instance_attributes") && Is(element.parent(), "node") && !element.first_child();
}

void SortAttributes(pugi::xml_node element) {
  std::vector<std::pair<std::string, std::string>> attributes;
  for (const pugi::xml_attribute& attribute : element.attributes()) {
    attributes.emplace_back(attribute.name(), attribute.value());
  }
  std::sort(attributes.begin(), attributes.end());
  element.remove_attributes();
  for (const auto& [name, value] : attributes) element.append_attribute(name.c_str()) = value.c_str();
}

class IntoDigest : public pugi::xml_writer {
 public:
  void write(const void* data, size_t size) override { digest.Add(data, size); }
  Sha256 digest;
};

void RemoveAll(pugi::xml_node root, bool (*unwanted)(const pugi::xml_node&)) {
  const pugi::xpath_node_set all = root.select_nodes("descendant::*");
  // What lies in another comes after it, so the last first.
  for (std::size_t i = all.size(); i-- > 0;) {
    if (unwanted(all[i].node())) all[i].parent().remove_child(all[i].node());
  }
}

}  // namespace

bool IsTrue(std::string value) {
  absl::AsciiStrToLower(&value);
  return value == "true" || value == "on" || value == "yes" || value == "y" || value == "1";
}

std::string OneSpelling(const std::string& agent) {
  const std::size_t colon = agent.find(':');
  if (colon == std::string::npos) return agent;
  std::string resource_class = agent.substr(0, colon);
  std::string type = agent.substr(colon + 1);
  Respell(&resource_class, &type);
  return absl::StrCat(resource_class, ":", type);
}

ResourceAgent AgentOf(pugi::xml_node primitive) {
  // The schema lets a primitive have either a template or a class and type of its own.
  const pugi::xml_node from = primitive.attribute("template") ? TemplateOf(primitive) : primitive;
  ResourceAgent agent = {from.attribute("class").value(), from.attribute("provider").value(),
                         from.attribute("type").value()};
  Respell(&agent.resource_class, &agent.type);
  return agent;
}

std::vector<pugi::xml_node> OperationsOf(pugi::xml_node primitive) {
  std::vector<pugi::xml_node> operations;
  std::set<std::string> own;
  for (const pugi::xml_node operation : primitive.child("operations").children("op")) {
    operations.push_back(operation);
    own.insert(NameAndRole(operation));
  }
  for (const pugi::xml_node operation : TemplateOf(primitive).child("operations").children("op")) {
    if (!own.contains(NameAndRole(operation))) operations.push_back(operation);
  }
  return operations;
}

bool IsDisabled(pugi::xml_node operation) {
  const std::string enabled = operation.attribute("enabled").value();
  return !enabled.empty() && !IsTrue(enabled);
}

bool FindsStopped(pugi::xml_node operation) {
  return absl::EqualsIgnoreCase(operation.attribute("role").value(), "Stopped");
}

std::vector<pugi::xml_node> AttributesOf(pugi::xml_node resource, const char* set) {
  std::vector<pugi::xml_node> pairs;
  std::set<std::string> own;
  for (const pugi::xml_node of_resource : resource.children(set)) {
    for (const pugi::xml_node pair : of_resource.children("nvpair")) {
      pairs.push_back(pair);
      own.insert(pair.attribute("name").value());
    }
  }
  for (const pugi::xml_node of_template : TemplateOf(resource).children(set)) {
    for (const pugi::xml_node pair : of_template.children("nvpair")) {
      if (!own.contains(pair.attribute("name").value())) pairs.push_back(pair);
    }
  }
  return pairs;
}

std::string VirtualAddressOf(pugi::xml_node primitive) {
  static constexpr struct {
    absl::string_view type;
    absl::string_view parameter;
  } kTypes[] = {{"IPaddr2", "ip"}, {"IPaddr", "ip"}, {"IPv6addr", "ipv6addr"}, {"aws-vpc-move-ip", "ip"}};
  const std::string type = AgentOf(primitive).type;
  for (const auto& known : kTypes) {
    if (type != known.type) continue;
    for (const pugi::xml_node pair : AttributesOf(primitive, "instance_attributes")) {
      if (pair.attribute("name").value() == known.parameter) return pair.attribute("value").value();
    }
  }
  return "";
}

std::vector<NodeAttributes> NodesWithAttributes(pugi::xml_node cib) {
  std::vector<NodeAttributes> nodes;
  for (const pugi::xml_node node : cib.child("configuration").child("nodes").children("node")) {
    NodeAttributes& found = nodes.emplace_back();
    found.node = node.attribute("uname").value();
    TakeValues(node, /*replaces=*/false, &found.values);
    const pugi::xml_node state = cib.child("status").find_child_by_attribute("node_state", "uname", found.node.c_str());
    TakeValues(state.child("transient_attributes"), /*replaces=*/true, &found.values);
    found.values["#uname"] = found.node;
    found.values["#id"] = node.attribute("id").value();
    found.values["#kind"] = absl::string_view(node.attribute("type").value()) == "remote" ? "remote" : "cluster";
  }
  return nodes;
}

std::optional<bool> RuleFits(pugi::xml_node rule, const std::map<std::string, std::string>& attributes) {
  return RuleFits(rule, [&attributes](pugi::xml_node part) {
    return absl::string_view(part.name()) == "expression" ? ExpressionHolds(part, attributes) : std::nullopt;
  });
}

std::optional<bool> RuleFits(pugi::xml_node rule, RuleParts parts) { return Fits(rule, parts, 0); }

std::string ConfigurationDigest(const pugi::xml_node& configuration) {
  pugi::xml_document copy;
  pugi::xml_node root = copy.append_copy(configuration);
  RemoveAll(root, IsLeftOut);
  RemoveAll(root, IsEmptySetOfNode);
  for (const pugi::xpath_node& found : copy.select_nodes("descendant::*")) SortAttributes(found.node());
  IntoDigest into;
  root.print(into, "", pugi::format_raw);
  return absl::BytesToHexString(into.digest.Finish());
}

}  // namespace jettyfleet
