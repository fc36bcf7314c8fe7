#include "coordinator/rolling/procedure/invariants.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/drill/actions.h"
#include "coordinator/hold/lock.h"

namespace jettyfleet {
namespace {

// Returns true for an action that stops or breaks an instance or a node, or changes its release.
bool IsDisruptive(const v1::Action& action) {
  return action.has_evict_node() || action.has_standby_node() || action.has_switch_archive() ||
         action.has_maintain_node() || action.has_stop_unit() || action.has_kill_unit() || action.has_kill_daemon() ||
         action.has_fence_node() || ArmedBy(action).has_value();
}

bool HasJournalRecord(const SendAction& send, const Decision& decision) {
  return absl::c_any_of(decision.records, [&send](const v1::JournalRecord& record) {
    return record.action_issued().action().id() == send.action.id();
  });
}

}  // namespace

std::vector<std::string> BrokenInvariants(const Operation& operation, const Decision& decision) {
  std::vector<std::string> broken;
  if (decision.records.empty() && decision.actions.empty() && decision.waits.empty()) {
    broken.emplace_back("the operation waits without a reason");
  }
  for (const SendAction& send : decision.actions) {
    const auto report = [&](absl::string_view how) {
      broken.push_back(absl::StrCat("action ", send.action.id(), " is sent ", how));
    };
    if (!HasJournalRecord(send, decision)) report("without a record");
    if (!IsDisruptive(send.action)) continue;
    if (operation.is_stopped()) {
      report("although the operation was stopped");
    } else if (!JudgeLock(operation).held) {
      report("without the cluster's lock");
    }
  }
  return broken;
}

}  // namespace jettyfleet
