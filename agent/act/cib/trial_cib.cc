#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <pugixml.hpp>
#include <set>
#include <sstream>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "agent/act/cib/cib_change.h"
#include "agent/act/fields.h"

namespace jettyfleet {
namespace {

using Look = v1::PredictTransition;

// What is put into the copy; ids that no operator has.
constexpr char kTrialId[] = "jettyfleet-trial";

pugi::xml_node FindById(pugi::xml_node section, const std::string& id) {
  return section.find_node([&id](pugi::xml_node node) { return node.attribute("id").value() == id; });
}

pugi::xml_node FindNode(pugi::xml_node section, const char* element, const std::string& name) {
  return section.find_child_by_attribute(element, "uname", name.c_str());
}

using Attributes = std::initializer_list<std::pair<const char*, std::string>>;

// An empty value leaves its attribute out.
pugi::xml_node Add(pugi::xml_node parent, const char* element, const std::string& id, const Attributes& attributes) {
  pugi::xml_node added = parent.append_child(element);
  added.append_attribute("id") = id.c_str();
  for (const auto& [name, value] : attributes) {
    if (!value.empty()) added.append_attribute(name) = value.c_str();
  }
  return added;
}

void Avoid(const Look& look, pugi::xml_node configuration) {
  Add(configuration.child("constraints"), "rsc_location", kTrialId,
      {{"rsc", look.resource()}, {"node", look.node()}, {"score", "-INFINITY"}});
}

// Highest score: a `standby=off` in another set would win over an equal one.
void PutIntoStandby(pugi::xml_node node) {
  const pugi::xml_node set = Add(node, "instance_attributes", kTrialId, {{"score", "INFINITY"}});
  Add(set, "nvpair", absl::StrCat(kTrialId, "-standby"), {{"name", "standby"}, {"value", "on"}});
}

// False: its attributes are in several sets, or under a rule, and pcs knows which it would change.
bool SetMeta(const google::protobuf::RepeatedPtrField<v1::MetaAttribute>& meta, pugi::xml_node resource) {
  const std::string id = absl::StrCat(resource.attribute("id").value(), "-meta_attributes");
  pugi::xml_node set = resource.child("meta_attributes");
  if (set.next_sibling("meta_attributes") || set.child("rule") || set.attribute("id-ref")) return false;
  if (!set) set = Add(resource, "meta_attributes", id, {});
  for (const v1::MetaAttribute& attribute : meta) {
    set.remove_child(set.find_child_by_attribute("nvpair", "name", attribute.name().c_str()));
    if (attribute.value().empty()) continue;
    Add(set, "nvpair", absl::StrCat(id, "-", attribute.name()),
        {{"name", attribute.name()}, {"value", attribute.value()}});
  }
  return true;
}

std::string TextIfGiven(bool given, const google::protobuf::Duration& duration) {
  return given ? SecondsText(duration) : "";
}

bool Create(const v1::CreateResource& act, pugi::xml_node resources) {
  pugi::xml_node primitive = Add(resources, "primitive", act.name(), {{"class", "systemd"}, {"type", act.unit()}});
  pugi::xml_node operations = primitive.append_child("operations");
  const auto add = [&](const char* name, const std::string& interval, const std::string& timeout,
                       const std::string& on_fail) {
    Add(operations, "op", absl::StrCat(act.name(), "-", name, "-interval-", interval),
        {{"name", name}, {"interval", interval}, {"timeout", timeout}, {"on-fail", on_fail}});
  };
  add("monitor", SecondsText(act.monitor_interval()), TextIfGiven(act.has_monitor_timeout(), act.monitor_timeout()),
      act.on_fail());
  add("start", "0s", TextIfGiven(act.has_start_timeout(), act.start_timeout()), "");
  add("stop", "0s", TextIfGiven(act.has_stop_timeout(), act.stop_timeout()), "");
  return SetMeta(act.meta(), primitive);
}

bool Clone(const v1::CloneResource& act, pugi::xml_node resources) {
  const pugi::xml_node primitive = FindById(resources, act.name());
  pugi::xml_node clone = Add(resources, "clone", absl::StrCat(act.name(), "-clone"), {});
  if (!clone.append_move(primitive)) return false;
  google::protobuf::RepeatedPtrField<v1::MetaAttribute> meta = act.meta();
  const auto add = [&meta](const char* name, uint32_t value) {
    if (value == 0) return;
    v1::MetaAttribute* const attribute = meta.Add();
    attribute->set_name(name);
    attribute->set_value(absl::StrCat(value));
  };
  add("clone-max", act.clone_max());
  add("clone-node-max", act.clone_node_max());
  return SetMeta(meta, clone);
}

template <typename Placement>
bool Place(const Placement& act, const char* score, pugi::xml_node constraints) {
  Add(constraints, "rsc_location", act.id(), {{"rsc", act.resource()}, {"node", act.node()}, {"score", score}});
  return true;
}

// False: pcs has to do it.
bool Change(const v1::Action& action, pugi::xml_node configuration) {
  const pugi::xml_node resources = configuration.child("resources");
  switch (action.kind_case()) {
    case v1::Action::kCreateResource:
      return Create(action.create_resource(), resources);
    case v1::Action::kCloneResource:
      return Clone(action.clone_resource(), resources);
    case v1::Action::kSetMeta:
      return SetMeta(action.set_meta().meta(), FindById(resources, action.set_meta().target()));
    case v1::Action::kAvoidNode:
      return Place(action.avoid_node(), "-INFINITY", configuration.child("constraints"));
    case v1::Action::kAllowNode:
      return Place(action.allow_node(), "0", configuration.child("constraints"));
    default:
      return false;
  }
}

std::string TextOf(const pugi::xml_document& document) {
  std::ostringstream text;
  document.save(text);
  return text.str();
}

// An instance of a clone may be numbered.
bool IsHistoryOf(const pugi::xml_node& history, const std::string& resource) {
  const std::string id = history.attribute("id").value();
  return id.substr(0, id.find(':')) == resource;
}

void RemoveChildrenIf(pugi::xml_node parent, absl::FunctionRef<bool(const pugi::xml_node&)> unwanted) {
  for (pugi::xml_node child = parent.first_child(); child;) {
    const pugi::xml_node next = child.next_sibling();
    if (unwanted(child)) parent.remove_child(child);
    child = next;
  }
}

void ForgetFailures(const std::string& resource, pugi::xml_node state) {
  for (pugi::xml_node set : state.child("transient_attributes").children("instance_attributes")) {
    RemoveChildrenIf(set, [&resource](const pugi::xml_node& pair) {
      const absl::string_view name = pair.attribute("name").value();
      // The instances of a unique clone have a number after a colon.
      const absl::string_view of_resource = name.substr(0, name.find_first_of(":#"));
      return of_resource == absl::StrCat("fail-count-", resource) ||
             of_resource == absl::StrCat("last-failure-", resource);
    });
  }
  for (pugi::xml_node history : state.child("lrm").child("lrm_resources").children("lrm_resource")) {
    if (!IsHistoryOf(history, resource)) continue;
    RemoveChildrenIf(history, [](const pugi::xml_node& operation) {
      return absl::EndsWith(operation.attribute("id").value(), "_last_failure_0");
    });
  }
}

// Returns 0 if the clone has no such number.
unsigned MetaNumber(pugi::xml_node clone, const char* name) {
  for (const pugi::xml_node set : clone.children("meta_attributes")) {
    const pugi::xml_node pair = set.find_child_by_attribute("nvpair", "name", name);
    if (pair) return pair.attribute("value").as_uint();
  }
  return 0;
}

bool IsPromotedEverywhere(pugi::xml_node configuration, absl::string_view primitive) {
  pugi::xml_node clone = configuration.child("resources").find_node([primitive](const pugi::xml_node& node) {
    return absl::string_view(node.name()) == "primitive" && node.attribute("id").value() == primitive;
  });
  while (clone && absl::string_view(clone.parent().name()) != "resources") clone = clone.parent();
  const auto nodes = configuration.child("nodes").children("node");
  unsigned instances = MetaNumber(clone, "clone-max");
  if (instances == 0) instances = static_cast<unsigned>(std::distance(nodes.begin(), nodes.end()));
  return clone && std::max(MetaNumber(clone, "promoted-max"), MetaNumber(clone, "master-max")) >= instances;
}

// A resource agent removes its promotion score when it stops, and a node that leaves loses all of these attributes.
// crm_simulate runs no agent, and with the old score it would move the promoted instance back to the node. Where every
// instance is promoted, the score stays: it displaces nobody, and what is ordered after the promotion needs it.
void ForgetPromotionScores(pugi::xml_node configuration, pugi::xml_node state) {
  for (pugi::xml_node set : state.child("transient_attributes").children("instance_attributes")) {
    RemoveChildrenIf(set, [configuration](const pugi::xml_node& pair) {
      absl::string_view name = pair.attribute("name").value();
      return absl::ConsumePrefix(&name, "master-") &&
             !IsPromotedEverywhere(configuration, name.substr(0, name.find(':')));
    });
  }
}

// A probe that finds a resource running (0) or promoted (8) is recorded like a failure, but is none.
bool EndsWithFailure(const pugi::xml_node& history) {
  int last_call = 0;
  int failed_call = -1;
  for (const pugi::xml_node operation : history.children("lrm_rsc_op")) {
    const int call = operation.attribute("call-id").as_int();
    const int code = operation.attribute("rc-code").as_int();
    last_call = std::max(last_call, call);
    const bool is_failure_record = absl::EndsWith(operation.attribute("id").value(), "_last_failure_0");
    if (is_failure_record && code != 0 && code != 8) failed_call = call;
  }
  return failed_call == last_call;
}

// Returns the resource itself, which may be an orphan, and all primitives of its outermost group or clone.
std::set<std::string> CleanedUpWith(const std::string& resource, pugi::xml_node resources) {
  std::set<std::string> primitives = {resource};
  pugi::xml_node outermost = FindById(resources, resource);
  while (outermost && outermost.parent() != resources) outermost = outermost.parent();
  for (const pugi::xpath_node& found : outermost.select_nodes(".//primitive")) {
    primitives.insert(found.node().attribute("id").value());
  }
  return primitives;
}

}  // namespace

absl::StatusOr<std::string> CibAfterCleanup(const std::string& resource, const std::string& cib) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(cib.data(), cib.size());
  const pugi::xml_node configuration = document.child("cib").child("configuration");
  if (!parsed || !configuration) return absl::InvalidArgumentError("cibadmin printed no CIB");
  for (const std::string& primitive : CleanedUpWith(resource, configuration.child("resources"))) {
    for (const pugi::xml_node state : document.child("cib").child("status").children("node_state")) {
      RemoveChildrenIf(state.child("lrm").child("lrm_resources"), [&primitive](const pugi::xml_node& history) {
        return IsHistoryOf(history, primitive) && EndsWithFailure(history);
      });
      ForgetFailures(primitive, state);
    }
  }
  return TextOf(document);
}

absl::StatusOr<std::string> CibWith(const Look& look, const std::string& cib) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(cib.data(), cib.size());
  pugi::xml_node configuration = document.child("cib").child("configuration");
  if (!parsed || !configuration) return absl::InvalidArgumentError("cibadmin printed no CIB");
  const pugi::xml_node node = FindNode(configuration.child("nodes"), "node", look.node());
  if (!node) return absl::InvalidArgumentError(absl::StrCat("the cluster has no node ", look.node()));
  if (!look.resource().empty() && !FindById(configuration.child("resources"), look.resource())) {
    return absl::InvalidArgumentError(absl::StrCat("the cluster has no resource ", look.resource()));
  }
  if (look.cause() == Look::CAUSE_EVICTED) Avoid(look, configuration);
  if (look.cause() == Look::CAUSE_STANDBY) PutIntoStandby(node);
  return TextOf(document);
}

absl::StatusOr<std::string> CibAfter(const v1::Action& action, const std::string& cib) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(cib.data(), cib.size());
  const pugi::xml_node configuration = document.child("cib").child("configuration");
  if (!parsed || !configuration) return absl::InvalidArgumentError("crm_simulate wrote no CIB");
  if (!Change(action, configuration)) return absl::UnimplementedError("this change can be simulated only with pcs");
  return TextOf(document);
}

absl::StatusOr<std::string> CibWithout(const Look& look, const std::string& cib) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(cib.data(), cib.size());
  pugi::xml_node configuration = document.child("cib").child("configuration");
  if (!parsed || !configuration) return absl::InvalidArgumentError("crm_simulate wrote no CIB");
  if (pugi::xml_node trial = FindById(configuration, kTrialId)) trial.parent().remove_child(trial);
  const pugi::xml_node state = FindNode(document.child("cib").child("status"), "node_state", look.node());
  if (look.cause() == Look::CAUSE_MONITOR_FAILS) ForgetFailures(look.resource(), state);
  if (look.cause() == Look::CAUSE_STANDBY || look.cause() == Look::CAUSE_NODE_LOST) {
    ForgetPromotionScores(configuration, state);
  }
  return TextOf(document);
}

absl::StatusOr<std::string> MonitorInterval(const Look& look, const std::string& cib) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(cib.data(), cib.size());
  const pugi::xml_node status = document.child("cib").child("status");
  if (!parsed || !status) return absl::InvalidArgumentError("cibadmin printed no CIB");
  const pugi::xml_node history = FindNode(status, "node_state", look.node()).child("lrm").child("lrm_resources");
  for (const pugi::xml_node resource : history.children("lrm_resource")) {
    if (!IsHistoryOf(resource, look.resource())) continue;
    for (const pugi::xml_node operation : resource.children("lrm_rsc_op")) {
      const std::string interval = operation.attribute("interval").value();
      if (std::string(operation.attribute("operation").value()) == "monitor" && interval != "0") return interval;
    }
  }
  return absl::InvalidArgumentError(absl::StrCat("no monitor of ", look.resource(), " has run on ", look.node(),
                                                 " yet, so its failure cannot be simulated"));
}

}  // namespace jettyfleet
