#include "agent/act/cib/cib_change.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "agent/act/fields.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

using Primitive = CibDocument::Primitive;
using Operation = CibDocument::Operation;

CibChange There() { return {CibChange::State::kThere, ""}; }
CibChange Needed(std::string what) { return {CibChange::State::kNeeded, std::move(what)}; }
CibChange Impossible(std::string what) { return {CibChange::State::kImpossible, std::move(what)}; }

// The first attribute of `wanted` that `found` does not have; an empty value wants it gone.
std::string MetaDifference(const std::map<std::string, std::string>& wanted,
                           const std::map<std::string, std::string>& found, const std::string& where) {
  for (const auto& [name, value] : wanted) {
    const auto have = found.find(name);
    if (have == found.end()) {
      if (!value.empty()) return absl::StrCat(where, " has no ", name);
    } else if (have->second != value) {
      return absl::StrCat(where, " has ", name, "=", have->second, ", ",
                          value.empty() ? "which should be removed" : absl::StrCat("not ", value));
    }
  }
  return "";
}

std::map<std::string, std::string> MapOf(const google::protobuf::RepeatedPtrField<v1::MetaAttribute>& meta) {
  std::map<std::string, std::string> map;
  for (const v1::MetaAttribute& attribute : meta) map[attribute.name()] = attribute.value();
  return map;
}

struct WantedOperation {
  std::string name;
  std::optional<std::string> interval;
  std::optional<std::string> timeout;
  std::string on_fail;
  bool enable = false;
};

std::string OperationDifference(const WantedOperation& wanted, const std::vector<Operation>& found) {
  const Operation none;
  const Operation& have = found.empty() ? none : found.front();
  if (wanted.interval.has_value() && have.interval != *wanted.interval) {
    return absl::StrCat("its ", wanted.name, " interval is '", have.interval, "', not ", *wanted.interval);
  }
  if (wanted.timeout.has_value() && have.timeout != *wanted.timeout) {
    return absl::StrCat("its ", wanted.name, " timeout is '", have.timeout, "', not ", *wanted.timeout);
  }
  if (!wanted.on_fail.empty() && have.on_fail != wanted.on_fail) {
    return absl::StrCat("its ", wanted.name, " on-fail is '", have.on_fail, "', not ", wanted.on_fail);
  }
  if (wanted.enable && have.disabled) return absl::StrCat("its ", wanted.name, " is disabled");
  return "";
}

std::optional<std::string> TimeIf(bool given, const google::protobuf::Duration& duration) {
  if (!given) return std::nullopt;
  return SecondsText(duration);
}

std::string CreateDifference(const v1::CreateResource& act, const Primitive& found, const CibDocument& cib) {
  const std::string agent = absl::StrCat("systemd:", act.unit());
  if (found.agent != agent) return absl::StrCat("it is ", found.agent, ", not ", agent);
  for (const WantedOperation& wanted :
       {WantedOperation{"monitor", SecondsText(act.monitor_interval()),
                        TimeIf(act.has_monitor_timeout(), act.monitor_timeout()), act.on_fail()},
        WantedOperation{"start", std::nullopt, TimeIf(act.has_start_timeout(), act.start_timeout()), ""},
        WantedOperation{"stop", std::nullopt, TimeIf(act.has_stop_timeout(), act.stop_timeout()), ""}}) {
    const std::string difference = OperationDifference(wanted, cib.Operations(act.name(), wanted.name));
    if (!difference.empty()) return difference;
  }
  return MetaDifference(MapOf(act.meta()), found.meta, "it");
}

CibChange Change(const v1::CreateResource& act, const CibDocument& cib) {
  const std::optional<Primitive> found = cib.FindPrimitive(act.name());
  if (!found.has_value()) {
    return cib.HasResource(act.name())
               ? Impossible(absl::StrCat("the CIB already contains another object named ", act.name()))
               : Needed(absl::StrCat(act.name(), " was not created"));
  }
  const std::string difference = CreateDifference(act, *found, cib);
  return difference.empty()
             ? There()
             : Impossible(absl::StrCat("resource ", act.name(), " exists and ", difference, "; it is left unchanged"));
}

CibChange Change(const v1::CloneResource& act, const CibDocument& cib) {
  const std::optional<Primitive> found = cib.FindPrimitive(act.name());
  if (!found.has_value()) return Impossible(absl::StrCat("the cluster has no primitive resource ", act.name()));
  if (found->parent.empty()) return Needed(absl::StrCat(act.name(), " was not cloned"));
  std::map<std::string, std::string> wanted = MapOf(act.meta());
  if (act.clone_max() > 0) wanted["clone-max"] = absl::StrCat(act.clone_max());
  if (act.clone_node_max() > 0) wanted["clone-node-max"] = absl::StrCat(act.clone_node_max());
  for (const auto& [name, value] : wanted) {
    const auto misplaced = found->meta.find(name);
    const auto placed = found->parent_meta.find(name);
    if (misplaced != found->meta.end() && (placed == found->parent_meta.end() || placed->second != value)) {
      return Impossible(absl::StrCat(name, " was set on the primitive instead of ", found->parent));
    }
  }
  const std::string difference = MetaDifference(wanted, found->parent_meta, found->parent);
  return difference.empty() ? There()
                            : Impossible(absl::StrCat(act.name(), " already belongs to ", found->parent, ", but ",
                                                      difference, "; it is left unchanged"));
}

CibChange Change(const v1::SetOperation& act, const CibDocument& cib) {
  if (!cib.FindPrimitive(act.resource()).has_value()) {
    return Impossible(absl::StrCat("the cluster has no primitive resource ", act.resource()));
  }
  const std::vector<Operation> found = cib.Operations(act.resource(), act.operation());
  if (found.size() > 1) {
    return Impossible(absl::StrCat(act.resource(), " has ", found.size(), " operations named ", act.operation(),
                                   "; jettyfleet leaves them unchanged"));
  }
  if (!found.empty() && found.front().has_children) {
    return Impossible(absl::StrCat(
        act.resource(), "'s ", act.operation(),
        " has attributes such as OCF_CHECK_LEVEL, which pcs would remove; jettyfleet leaves it unchanged"));
  }
  const std::string difference = OperationDifference({act.operation(), TimeIf(act.has_interval(), act.interval()),
                                                      TimeIf(act.has_timeout(), act.timeout()), act.on_fail(),
                                                      act.enable()},
                                                     found);
  return difference.empty() ? There() : Needed(absl::StrCat(act.resource(), ": ", difference));
}

CibChange Change(const v1::SetMeta& act, const CibDocument& cib) {
  const std::optional<std::map<std::string, std::string>> found = cib.Meta(act.target());
  if (!found.has_value()) return Impossible(absl::StrCat("the cluster has no resource ", act.target()));
  const std::string difference = MetaDifference(MapOf(act.meta()), *found, act.target());
  return difference.empty() ? There() : Needed(difference);
}

// `Placement`: AvoidNode or AllowNode.
template <typename Placement>
CibChange PlacementChange(const Placement& act, absl::string_view score, const CibDocument& cib) {
  if (!cib.HasResource(act.resource())) return Impossible(absl::StrCat("the cluster has no resource ", act.resource()));
  if (cib.NodeId(act.node()).empty()) return Impossible(absl::StrCat("the cluster has no node ", act.node()));
  const std::optional<CibDocument::Location> found = cib.FindLocation(act.id());
  if (!found.has_value()) {
    // pcs removes it without a word when it adds ours [measured on 0.11.5 and 0.12.0]; it is not ours to remove.
    const std::string other = cib.OtherLocation(act.id(), act.resource(), act.node());
    if (!other.empty()) {
      return Impossible(absl::StrCat("the constraint ", other, " already applies to ", act.resource(), " on ",
                                     act.node(), ", and pcs would replace it; jettyfleet leaves it unchanged"));
    }
    return Needed(absl::StrCat("there is no constraint ", act.id()));
  }
  if (found->resource == act.resource() && found->node == act.node() && found->score == score) return There();
  return Impossible(absl::StrCat("the constraint ", act.id(), " already exists for ", found->resource, " on ",
                                 found->node, " with score ", found->score));
}

CibChange Change(const v1::AvoidNode& act, const CibDocument& cib) { return PlacementChange(act, "-INFINITY", cib); }

CibChange Change(const v1::AllowNode& act, const CibDocument& cib) { return PlacementChange(act, "0", cib); }

CibChange Change(const v1::RemoveLocation& act, const CibDocument& cib) {
  return cib.FindLocation(act.id()).has_value() ? Needed(absl::StrCat("the constraint ", act.id(), " is still there"))
                                                : There();
}

using Words = std::vector<std::string>;

void Add(Words* words, std::initializer_list<std::string> more) { words->insert(words->end(), more); }

void AddTime(Words* words, const char* name, bool given, const google::protobuf::Duration& duration) {
  if (given) words->push_back(absl::StrCat(name, "=", SecondsText(duration)));
}

void AddMeta(Words* words, const google::protobuf::RepeatedPtrField<v1::MetaAttribute>& meta) {
  for (const v1::MetaAttribute& attribute : meta) {
    words->push_back(absl::StrCat(attribute.name(), "=", attribute.value()));
  }
}

void Create(const v1::CreateResource& act, Words* words) {
  Add(words, {"resource", "create", act.name(), absl::StrCat("systemd:", act.unit()), "op", "monitor",
              absl::StrCat("interval=", SecondsText(act.monitor_interval()))});
  AddTime(words, "timeout", act.has_monitor_timeout(), act.monitor_timeout());
  if (!act.on_fail().empty()) words->push_back(absl::StrCat("on-fail=", act.on_fail()));
  if (act.has_start_timeout()) words->push_back("start");
  AddTime(words, "timeout", act.has_start_timeout(), act.start_timeout());
  if (act.has_stop_timeout()) words->push_back("stop");
  AddTime(words, "timeout", act.has_stop_timeout(), act.stop_timeout());
  if (act.meta_size() > 0) words->push_back("meta");
  AddMeta(words, act.meta());
}

void Clone(const v1::CloneResource& act, Words* words) {
  Add(words, {"resource", "clone", act.name()});
  if (act.clone_max() > 0 || act.clone_node_max() > 0 || act.meta_size() > 0) words->push_back("meta");
  if (act.clone_max() > 0) words->push_back(absl::StrCat("clone-max=", act.clone_max()));
  if (act.clone_node_max() > 0) words->push_back(absl::StrCat("clone-node-max=", act.clone_node_max()));
  AddMeta(words, act.meta());
}

void AddOperation(const v1::SetOperation& act, const CibDocument& cib, Words* words) {
  Words changed;
  AddTime(&changed, "interval", act.has_interval(), act.interval());
  AddTime(&changed, "timeout", act.has_timeout(), act.timeout());
  if (!act.on_fail().empty()) changed.push_back(absl::StrCat("on-fail=", act.on_fail()));
  if (act.enable()) changed.push_back("enabled=true");
  Add(words, {"resource", "update", act.resource(), "op", act.operation()});
  for (const CibDocument::Operation& found : cib.Operations(act.resource(), act.operation())) {
    for (const auto& [name, value] : found.attributes) {
      const bool stays = std::none_of(changed.begin(), changed.end(), [&name = name](const std::string& word) {
        return absl::StartsWith(word, absl::StrCat(name, "="));
      });
      if (stays) words->push_back(absl::StrCat(name, "=", value));
    }
  }
  words->insert(words->end(), changed.begin(), changed.end());
}

}  // namespace

CibChange ChangeFor(const v1::Action& action, const CibDocument& cib) {
  switch (action.kind_case()) {
    case v1::Action::kCreateResource:
      return Change(action.create_resource(), cib);
    case v1::Action::kCloneResource:
      return Change(action.clone_resource(), cib);
    case v1::Action::kSetOperation:
      return Change(action.set_operation(), cib);
    case v1::Action::kSetMeta:
      return Change(action.set_meta(), cib);
    case v1::Action::kAvoidNode:
      return Change(action.avoid_node(), cib);
    case v1::Action::kAllowNode:
      return Change(action.allow_node(), cib);
    case v1::Action::kRemoveLocation:
      return Change(action.remove_location(), cib);
    default:
      return Needed("the CIB does not show whether this action has been done");
  }
}

std::string ShellLine(const std::vector<std::string>& argv) {
  return absl::StrJoin(argv, " ",
                       [](std::string* line, const std::string& word) { absl::StrAppend(line, ShellWord(word)); });
}

std::vector<std::string> PcsCommand(const v1::Action& action, const CibDocument& cib, const std::string& file) {
  Words words = {"pcs"};
  if (!file.empty()) Add(&words, {"-f", file});
  switch (action.kind_case()) {
    case v1::Action::kCreateResource:
      Create(action.create_resource(), &words);
      return words;
    case v1::Action::kCloneResource:
      Clone(action.clone_resource(), &words);
      return words;
    case v1::Action::kSetOperation:
      AddOperation(action.set_operation(), cib, &words);
      return words;
    case v1::Action::kSetMeta:
      Add(&words, {"resource", "meta", action.set_meta().target()});
      AddMeta(&words, action.set_meta().meta());
      return words;
    case v1::Action::kAllowNode:
      Add(&words, {"constraint", "location", "add", action.allow_node().id(), action.allow_node().resource(),
                   action.allow_node().node(), "0"});
      return words;
    case v1::Action::kAvoidNode:
      // Behind "--" a score with a minus is no option: pcs warns that without it a later version would take it for one.
      // 0.12 would rather have "score=-INFINITY", which 0.11 refuses; both take this.
      Add(&words, {"--", "constraint", "location", "add", action.avoid_node().id(), action.avoid_node().resource(),
                   action.avoid_node().node(), "-INFINITY"});
      return words;
    case v1::Action::kRemoveLocation:
      Add(&words, {"constraint", "delete", action.remove_location().id()});
      return words;
    case v1::Action::kCleanupResource:
      if (!file.empty()) return {};
      Add(&words, {"resource", "cleanup", action.cleanup_resource().resource()});
      if (!action.cleanup_resource().node().empty()) {
        words.push_back(absl::StrCat("node=", action.cleanup_resource().node()));
      }
      return words;
    default:
      return {};
  }
}

}  // namespace jettyfleet
