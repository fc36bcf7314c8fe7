#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/applications.h"
#include "coordinator/rolling/gate/mending.h"
#include "coordinator/rolling/visit/visit.h"

namespace jettyfleet {
namespace {

// What the page said last; null: its agent was not heard since, or does not know such pages.
const v1::HttpFact* AnswerOf(const HostView& host, const std::string& resource, absl::Time since) {
  return !host.connected || host.fresh.next < since ? nullptr
                                                    : FindBy(host.report.next(), &v1::HttpFact::resource, resource);
}

std::string Words(const HostView& host, const v1::HttpFact* answer) {
  if (!host.connected) return "the agent there is not connected";
  if (answer == nullptr) return "the agent there is older than ready_for_next; update it";
  if (answer->status() == 0) return answer->error();
  return absl::StrCat("it answered ", answer->status(), answer->version().empty() ? "" : ": ", answer->version());
}

}  // namespace

bool HasNextPage(const NodeVisit& visit, const Turn& turn) {
  const std::vector<Application> left = ApplicationsOn(turn.op, turn.view, visit);
  return std::any_of(left.begin(), left.end(),
                     [](const Application& one) { return one.resource->has_ready_for_next(); });
}

bool MayNextLeave(const NodeVisit& visit, Turn* turn) {
  // Others are still to be mended, and their clients wait.
  if (IsBroken(turn->op, turn->view)) return true;
  const bool goes_back = !turn->op.spec.rollout().rolls_back().empty();
  const absl::Time began = turn->op.Since(visit, v1::NODE_STEP_NEXT);
  const HostView unheard;
  bool may = true;
  for (const Application& application : ApplicationsOn(turn->op, turn->view, visit)) {
    const v1::ReadyForNext& page = application.resource->ready_for_next();
    const std::string& spare = SeenOf(visit, application).instance_went_to;
    const std::string& node = spare.empty() ? visit.node : spare;
    const auto found = turn->view.nodes.find(node);
    if (page.path().empty()) continue;
    // A coordinator that has just started does not know it until its agent is back.
    const HostView& host = found == turn->view.nodes.end() ? unheard : found->second;
    const v1::HttpFact* const answer = AnswerOf(host, application.resource->name(), began);
    // An earlier release may not have the page.
    const bool has_none = goes_back && answer != nullptr && answer->status() == 404;
    if (has_none || (answer != nullptr && answer->healthy() == v1::ANSWER_YES)) continue;
    if (host.connected) turn->Ask(host, Turn::Fact::kNext, kGatePoll, began);
    const absl::Time end =
        std::max(began, host.connected ? host.connected_at : host.last_heard_at) + FromProto(page.within());
    turn->WakeAt(end);
    // The last word counts, and not an earlier one that nobody could renew.
    const bool is_over = turn->now >= end && (!host.connected || host.fresh.next >= end);
    // A rollback that stopped half-way would leave two releases.
    if (is_over && goes_back) continue;
    may = false;
    if (!is_over) continue;
    turn->Stop(v1::StopRequested::CAUSE_DEADLINE,
               absl::StrCat("node ", node, ": ", page.path(), " has not said within ",
                            absl::FormatDuration(FromProto(page.within())), " that the next node may leave; ",
                            Words(host, answer)));
    return false;
  }
  return may;
}

}  // namespace jettyfleet
