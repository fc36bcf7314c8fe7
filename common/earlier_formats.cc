#include "common/earlier_formats.h"

#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/result_codes.h"

namespace jettyfleet {
namespace {

// Earlier versions named a resumed rollout "ID-part2", "ID-part3" and so on, and a retried rollback "ID-try2".
std::optional<v1::Predecessor> PredecessorFromId(const std::string& id, const std::string& suffix) {
  const std::size_t at = id.rfind(suffix);
  uint32_t position = 0;
  if (at == std::string::npos || !absl::SimpleAtoi(id.substr(at + suffix.size()), &position) || position < 2) {
    return std::nullopt;
  }
  v1::Predecessor predecessor;
  predecessor.set_first_id(id.substr(0, at));
  predecessor.set_position(position - 1);
  predecessor.set_id(position == 2 ? predecessor.first_id()
                                   : absl::StrCat(predecessor.first_id(), suffix, position - 1));
  return predecessor;
}

// In earlier versions, an action's id began with "OPERATION/NODE/WHAT", and a lease's id was
// "jettyfleet-OPERATION-NODE" with an optional suffix.
v1::ActionIssued::Role RoleFromActionId(const std::string& operation_id, const v1::ActionIssued& issued) {
  const std::string what = issued.purpose().substr(issued.purpose().rfind('/') + 1);
  if (absl::StartsWith(what, "renew-")) return v1::ActionIssued::ROLE_RENEWAL;
  if (absl::StartsWith(what, "keep-")) return v1::ActionIssued::ROLE_KEEP_OUT;
  if (absl::StartsWith(what, "away-")) return v1::ActionIssued::ROLE_ADDRESS_BAN;
  const std::string& lease = issued.action().set_lb_server().lease_id();
  const bool is_inherited = !lease.empty() && !absl::StartsWith(lease, absl::StrCat("jettyfleet-", operation_id, "-"));
  return is_inherited ? v1::ActionIssued::ROLE_TAKE_OVER : v1::ActionIssued::ROLE_ORDINARY;
}

// Returns the code of a remark that an earlier version has stored. Only remarks about a possible rollback are
// recognized, because the report hides those once a rollback has ended.
v1::RemarkCode CodeFromRemarkText(const std::string& remark) {
  if (absl::StrContains(remark, "now restores the previous archive")) return v1::REMARK_CODE_ROLLBACK_FOLLOWS;
  if (absl::StartsWith(remark, "the rollout is paused")) return v1::REMARK_CODE_PAUSED_AFTER_FAILURE;
  if (absl::StrContains(remark, "restores the previous archive")) return v1::REMARK_CODE_ROLLBACK_POSSIBLE;
  return v1::REMARK_CODE_UNSPECIFIED;
}

}  // namespace

void AddMissingFields(const std::string& operation_id, v1::DrillSpec* spec) {
  if (!spec->has_rollout() || spec->rollout().has_continues() || spec->rollout().has_retries()) return;
  v1::RolloutSpec* const rollout = spec->mutable_rollout();
  if (const auto part = PredecessorFromId(operation_id, "-part")) *rollout->mutable_continues() = *part;
  if (const auto attempt = PredecessorFromId(operation_id, "-try")) *rollout->mutable_retries() = *attempt;
  if (!rollout->rolls_back().empty() && absl::StartsWith(operation_id, rollout->rolls_back() + "-back")) {
    rollout->set_is_automatic(true);
  }
}

void AddMissingFields(const std::string& operation_id, v1::ActionIssued* issued) {
  if (issued->role() != v1::ActionIssued::ROLE_UNSPECIFIED) return;
  const std::string& id = issued->action().id();
  issued->set_purpose(id.substr(0, id.rfind('/')));
  issued->set_role(RoleFromActionId(operation_id, *issued));
}

void AddMissingFields(v1::StopRequested* stop) {
  if (stop->code() == v1::RESULT_CODE_UNSPECIFIED) stop->set_code(GeneralCodeOf(stop->cause()));
}

void AddMissingFields(v1::ResultCode stop_code, v1::OperationEnded* end) {
  if (end->code() != v1::RESULT_CODE_UNSPECIFIED) return;
  end->set_code(end->state() == v1::OPERATION_STATE_PASSED ? v1::RESULT_CODE_PASSED : stop_code);
  end->clear_remark_codes();
  for (const std::string& remark : end->remarks()) end->add_remark_codes(CodeFromRemarkText(remark));
}

void AddMissingFields(v1::FleetPart* part) {
  if (absl::StartsWith(part->detail(), "watched for longer, because its health is unknown: "))
    part->set_is_watched_longer(true);
}

void AddMissingFields(v1::PlannedVisit* visit) {
  if (absl::StartsWith(visit->task_error(), "not tried: ") || absl::StartsWith(visit->changes_error(), "not tried: ")) {
    visit->set_node_was_not_asked(true);
  }
}

}  // namespace jettyfleet
