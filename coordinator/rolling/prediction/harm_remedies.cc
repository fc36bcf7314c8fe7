#include "coordinator/rolling/prediction/harm_remedies.h"

#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/view.h"
#include "coordinator/plan/cib_values.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxOrdersAlone = 3;

// Returns the ids of `primitives` and of their groups and clones, since a constraint may use any of them.
std::set<std::string> IdsThatConstraintsMayUse(const v1::CibFact& cib, const std::set<std::string>& primitives) {
  std::set<std::string> names = primitives;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (primitives.contains(primitive.id())) names.insert({primitive.group(), primitive.clone()});
  }
  names.erase("");
  return names;
}

// Proposes to delete a location constraint that prefers `node`. Pacemaker gives a preferred node the first clone
// instance, so its return can renumber, and thereby restart, the instances on other nodes.
void ProposeDeletingLocationPreference(const v1::CibFact& cib, const std::string& node,
                                       const std::set<std::string>& names, std::vector<RemedyCandidate>* candidates) {
  for (const v1::LocationFact& location : cib.locations()) {
    const bool prefers = location.node() == node && !absl::StartsWith(location.score(), "-") && location.score() != "0";
    if (!prefers || !names.contains(location.resource())) continue;
    candidates->push_back({.steps = {MakeStep(v1::RemedyStep::KIND_DELETE_CONSTRAINT, location.id())},
                           .explanation = absl::StrCat("constraint ", location.id(), " prefers ", node),
                           .diagnosis_only = location.has_rule() || location.names_others()});
    return;
  }
}

void ProposeInterleavingClones(const v1::CibFact& cib, const std::set<std::string>& primitives,
                               std::vector<RemedyCandidate>* candidates) {
  std::set<std::string> clones;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (!primitives.contains(primitive.id()) || primitive.clone().empty()) continue;
    if (IsTrue(MetaInForce(primitive.clone_meta(), cib, "interleave"))) continue;
    if (!StartsAfterPromotion(cib, primitive.clone())) clones.insert(primitive.clone());
  }
  if (clones.empty()) return;
  RemedyCandidate& candidate = candidates->emplace_back();
  for (const std::string& clone : clones) {
    candidate.steps.push_back(MakeStep(v1::RemedyStep::KIND_INTERLEAVE_CLONE, clone));
  }
  candidate.explanation = absl::StrCat("interleave is not set for ", absl::StrJoin(clones, " and "),
                                       " (see 'jettyfleet check --explain resource.interleave')");
}

void ProposeOptionalOrderConstraints(const v1::CibFact& cib, const std::set<std::string>& names,
                                     std::vector<RemedyCandidate>* candidates) {
  RemedySteps all;
  std::vector<std::string> orders;
  const auto add = [candidates](const RemedySteps& steps, const std::string& what) {
    candidates->push_back({steps, absl::StrCat(what,
                                               "; an optional order constraint keeps the dependent resource running, "
                                               "but is safe only if the application tolerates the interruption")});
  };
  for (const v1::OrderFact& order : cib.orders()) {
    if (!names.contains(order.then()) || all.size() == kMaxOrdersAlone) continue;
    all.push_back(MakeStep(v1::RemedyStep::KIND_MAKE_ORDER_OPTIONAL, order.id()));
    orders.push_back(absl::StrCat("order ", order.id(), " ties ", order.then(), " to ", order.first()));
    add({all.back()}, orders.back());
  }
  if (all.size() > 1) add(all, absl::StrJoin(orders, ", "));
}

}  // namespace

std::vector<RemedyCandidate> RemediesForStopsElsewhere(const v1::CibFact& cib, const std::string& node,
                                                       const std::set<std::string>& primitives, bool any_would_move) {
  std::vector<RemedyCandidate> candidates;
  const std::string stickiness = MetaValue(cib.resource_defaults(), "resource-stickiness");
  if (any_would_move && (stickiness.empty() || stickiness == "0")) {
    candidates.push_back({{MakeStep(v1::RemedyStep::KIND_SET_DEFAULT_STICKINESS)},
                          "without resource-stickiness, resources move to balance the load"});
  }
  const std::set<std::string> names = IdsThatConstraintsMayUse(cib, primitives);
  ProposeInterleavingClones(cib, primitives, &candidates);
  ProposeDeletingLocationPreference(cib, node, names, &candidates);
  ProposeOptionalOrderConstraints(cib, names, &candidates);
  return candidates;
}

}  // namespace jettyfleet
