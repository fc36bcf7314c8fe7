#include "agent/act/cib/remedy_commands.h"

#include <pugixml.hpp>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {
namespace {

using PcsArgv = std::vector<std::string>;

void AppendOption(pugi::xml_attribute option, PcsArgv* argv) {
  if (option) argv->push_back(absl::StrCat(option.name(), "=", option.value()));
}

void AppendResourceSets(pugi::xml_node order, PcsArgv* argv) {
  for (const pugi::xml_node set : order.children("resource_set")) {
    argv->push_back("set");
    for (const pugi::xml_node member : set.children("resource_ref")) argv->push_back(member.attribute("id").value());
    for (const pugi::xml_attribute option : set.attributes()) {
      if (absl::string_view(option.name()) != "id") AppendOption(option, argv);
    }
  }
  argv->push_back("setoptions");
}

// pcs cannot change an order, so the order is deleted and then created again under the same id.
absl::StatusOr<std::vector<PcsArgv>> OptionalOrderCommands(const std::string& id, const std::string& cib) {
  pugi::xml_document document;
  document.load_buffer(cib.data(), cib.size());
  const pugi::xml_node constraints = document.child("cib").child("configuration").child("constraints");
  const pugi::xml_node order = constraints.find_child_by_attribute("rsc_order", "id", id.c_str());
  if (!order) return absl::NotFoundError(absl::StrCat("the cluster has no order constraint ", id));
  PcsArgv create = {"pcs", "constraint", "order"};
  if (order.child("resource_set")) {
    AppendResourceSets(order, &create);
  } else {
    const char* const first_action = order.attribute("first-action").as_string("start");
    create.insert(create.end(),
                  {first_action, order.attribute("first").value(), "then",
                   order.attribute("then-action").as_string(first_action), order.attribute("then").value()});
  }
  create.insert(create.end(), {"kind=Optional", absl::StrCat("id=", id)});
  AppendOption(order.attribute("symmetrical"), &create);
  AppendOption(order.attribute("require-all"), &create);
  return std::vector<PcsArgv>{{"pcs", "constraint", "delete", id}, create};
}

PcsArgv SingleCommand(const v1::RemedyStep& step) {
  using Step = v1::RemedyStep;
  const std::string& target = step.target();
  switch (step.kind()) {
    case Step::KIND_INTERLEAVE_CLONE:
      return {"pcs", "resource", "meta", target, "interleave=true"};
    case Step::KIND_RAISE_MIGRATION_THRESHOLD:
      return {"pcs", "resource", "meta", target, "migration-threshold=3"};
    case Step::KIND_MANAGE_RESOURCE:
      return {"pcs", "resource", "manage", target};
    case Step::KIND_END_RESOURCE_MAINTENANCE:
      return {"pcs", "resource", "meta", target, "maintenance="};
    case Step::KIND_ENABLE_RESOURCE:
      return {"pcs", "resource", "enable", target};
    case Step::KIND_CLEAN_UP_RESOURCE:
      return {"pcs", "resource", "cleanup", target};
    case Step::KIND_DELETE_CONSTRAINT:
      return {"pcs", "constraint", "delete", target};
    case Step::KIND_END_STANDBY:
      return {"pcs", "node", "unstandby", target};
    case Step::KIND_END_NODE_MAINTENANCE:
      return {"pcs", "node", "unmaintenance", target};
    case Step::KIND_START_NODE:
      return {"pcs", "cluster", "start", target};
    case Step::KIND_END_MAINTENANCE_MODE:
      return {"pcs", "property", "set", "maintenance-mode=false"};
    case Step::KIND_ENABLE_FENCING:
      return {"pcs", "property", "set", "stonith-enabled=true"};
    case Step::KIND_RESET_RECHECK_INTERVAL:
      return {"pcs", "property", "set", "cluster-recheck-interval=15min"};
    case Step::KIND_SET_DEFAULT_STICKINESS:
      return {"pcs", "resource", "defaults", "update", "resource-stickiness=1"};
    default:
      return {};
  }
}

}  // namespace

absl::StatusOr<std::vector<PcsArgv>> RemedyCommands(const v1::RemedyStep& step, const std::string& cib) {
  if (step.kind() == v1::RemedyStep::KIND_MAKE_ORDER_OPTIONAL) return OptionalOrderCommands(step.target(), cib);
  const PcsArgv command = SingleCommand(step);
  if (command.empty())
    return absl::UnimplementedError("this agent does not support the requested change; update the agent");
  return std::vector<PcsArgv>{command};
}

}  // namespace jettyfleet
