#include "coordinator/rolling/rollout/rollback_summary.h"

#include <algorithm>

namespace jettyfleet {
namespace {

bool IsOutdatedByEndedRollback(v1::RemarkCode code, v1::OperationState rollback) {
  if (code == v1::REMARK_CODE_ROLLBACK_FOLLOWS) return true;
  return rollback == v1::OPERATION_STATE_PASSED &&
         (code == v1::REMARK_CODE_ROLLBACK_POSSIBLE || code == v1::REMARK_CODE_PAUSED_AFTER_FAILURE);
}

}  // namespace

void AddRollbackSummary(const v1::OperationReport& rollback, v1::OperationReport* rollout) {
  v1::RollbackSummary* const summary = rollout->mutable_rollback();
  summary->set_id(rollback.id());
  summary->set_state(rollback.state());
  summary->set_reason(rollback.reason());
  summary->set_code(rollback.code());
  *summary->mutable_failed_nodes() = rollback.consequence().failed_nodes();
  if (!rollback.has_ended_at()) return;
  const auto is_outdated = [&rollback](const v1::Remark& remark) {
    return IsOutdatedByEndedRollback(remark.code(), rollback.state());
  };
  auto& remarks = *rollout->mutable_coded_remarks();
  remarks.erase(std::remove_if(remarks.begin(), remarks.end(), is_outdated), remarks.end());
  rollout->clear_remarks();
  for (const v1::Remark& remark : remarks) rollout->add_remarks(remark.text());
}

}  // namespace jettyfleet
