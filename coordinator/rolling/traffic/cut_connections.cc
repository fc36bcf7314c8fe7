#include "coordinator/rolling/traffic/cut_connections.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {

std::optional<std::string> TooManyConnectionsToCut(const Operation& operation, const NodeVisit& run, uint64_t open) {
  const v1::TrafficBudget& budget = operation.spec.budget();
  if (!budget.has_cut_connections() || IsNodeUnderRepair(operation, run.node)) return std::nullopt;
  uint64_t earlier = 0;
  for (const NodeVisit& other : operation.visits) earlier += other.open_connections;
  if (earlier + open <= budget.cut_connections()) return std::nullopt;
  return absl::StrCat(run.node, " was not stopped, because that would cut ", open,
                      open == 1 ? " connection" : " connections", " still open after the drain",
                      earlier == 0 ? "" : absl::StrCat(", in addition to ", earlier, " cut on other nodes"),
                      "; the limit is ", budget.cut_connections(),
                      "; increase --drain-deadline or --budget-cut-connections");
}

uint32_t CutConnections(const Operation& operation, const NodeVisit& run) {
  const bool were_closed = absl::c_any_of(operation.actions, [&run](const IssuedAction& action) {
    return action.node == run.node && action.action.set_lb_server().closes_connections();
  });
  return were_closed || operation.MayHaveRun(ActPurpose(operation, run)) ? run.open_connections : 0;
}

}  // namespace jettyfleet
