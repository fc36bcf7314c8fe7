#include "coordinator/rolling/model/operation.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

absl::Time NodeRun::Entered(v1::NodeStep state) const {
  const auto found = entered.find(state);
  return found == entered.end() ? absl::InfinitePast() : found->second;
}

absl::Time Milestones::Reached(v1::NodeStep milestone) const {
  const auto found = reached.find(milestone);
  return found == reached.end() ? absl::InfinitePast() : found->second;
}

const Milestones& NodeRun::Other(const std::string& resource) const {
  static const Milestones& none = *new Milestones();
  const auto other = others.find(resource);
  return other == others.end() ? none : other->second;
}

std::vector<const NodeRun*> Operation::UnderWay() const {
  std::vector<const NodeRun*> under_way;
  for (const NodeRun& run : visits) {
    if (!run.ended) under_way.push_back(&run);
  }
  return under_way;
}

std::set<std::string> Operation::NodesUnderWay() const {
  std::set<std::string> nodes;
  for (const NodeRun* const run : UnderWay()) nodes.insert(run->node);
  return nodes;
}

const NodeRun* Operation::Current() const { return FindBy(visits, &NodeRun::ended, false); }

bool Operation::IsBusyForOthers(const std::string& host, const std::string& node) const {
  std::set<std::string> others = NodesUnderWay();
  others.erase(node);
  return std::any_of(actions.begin(), actions.end(), [&](const IssuedAction& action) {
    return !action.ended && !action.only_looks() && action.host == host && others.count(action.node) > 0;
  });
}

bool Operation::Touched() const {
  return std::any_of(actions.begin(), actions.end(),
                     [](const IssuedAction& action) { return !action.node.empty() && !action.only_looks(); });
}

bool Operation::Touched(const std::string& node) const {
  return std::any_of(actions.begin(), actions.end(),
                     [&node](const IssuedAction& action) { return action.node == node && !action.only_looks(); });
}

bool Operation::HasSent(v1::ActionIssued::Role role, const std::string& node) const {
  return std::any_of(actions.begin(), actions.end(),
                     [&](const IssuedAction& action) { return action.role == role && action.node == node; });
}

bool Operation::IsBeforeFirstBaseline() const {
  return std::none_of(visits.begin(), visits.end(),
                      [](const NodeRun& run) { return run.ended || run.step >= v1::NODE_STEP_BASELINE; });
}

const ReleaseSwitch& Operation::ReleaseSwitchOf(const std::string& node) const {
  static constexpr ReleaseSwitch kNone;
  const auto found = switches.find(node);
  return found == switches.end() ? kNone : found->second;
}

bool Operation::IsAbsent(const std::string& node) const {
  return std::count(absent_nodes.begin(), absent_nodes.end(), node) > 0;
}

bool Operation::AllVisited() const {
  if (!planned) return false;
  return std::all_of(nodes.begin(), nodes.end(), [this](const std::string& node) {
    return std::any_of(visits.begin(), visits.end(),
                       [&node](const NodeRun& run) { return run.node == node && run.ended; });
  });
}

std::string PurposeOn(const Operation& operation, const std::string& node, absl::string_view what) {
  return absl::StrCat(operation.id, "/", node, "/", what);
}

std::string ActPurpose(const Operation& operation, const NodeRun& run) { return PurposeOn(operation, run.node, "act"); }

std::vector<const IssuedAction*> ActAttempts(const Operation& operation, const NodeRun& run) {
  std::vector<const IssuedAction*> attempts = operation.Attempts(ActPurpose(operation, run));
  std::erase_if(attempts, [](const IssuedAction* attempt) { return attempt->result.in_transition(); });
  return attempts;
}

bool IsOperationId(const std::string& id) {
  return !id.empty() && id.size() <= 40 && std::all_of(id.begin(), id.end(), [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  });
}

}  // namespace jettyfleet
