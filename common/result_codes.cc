#include "common/result_codes.h"

#include <utility>

#include "absl/strings/cord.h"
#include "common/stop_rules.h"

namespace jettyfleet {
namespace {

constexpr char kCodePayloadKey[] = "jettyfleet/code";

}  // namespace

v1::StopRequested::Cause CauseOf(v1::ResultCode code) { return StopRuleOf(code).cause; }

v1::ResultCode GeneralCodeOf(v1::StopRequested::Cause cause) {
  for (const StopRule& row : StopRules()) {
    if (row.cause == cause) return row.code;
  }
  return v1::RESULT_CODE_UNSPECIFIED;
}

v1::StopRequested MakeStop(v1::ResultCode code, std::string reason) {
  v1::StopRequested stop;
  stop.set_cause(CauseOf(code));
  stop.set_code(code);
  stop.set_reason(std::move(reason));
  return stop;
}

v1::Remark MakeRemark(v1::RemarkCode code, std::string text) {
  v1::Remark remark;
  remark.set_code(code);
  remark.set_text(std::move(text));
  return remark;
}

absl::Status RefusalError(v1::ResultCode code, absl::string_view message) {
  absl::Status status = absl::FailedPreconditionError(message);
  status.SetPayload(kCodePayloadKey, absl::Cord(v1::ResultCode_Name(code)));
  return status;
}

std::string RefusalCodeName(const absl::Status& status) {
  return std::string(status.GetPayload(kCodePayloadKey).value_or(absl::Cord()));
}

v1::ResultCode ParseRefusalCode(const std::string& name) {
  v1::ResultCode code = v1::RESULT_CODE_UNSPECIFIED;
  return v1::ResultCode_Parse(name, &code) ? code : v1::RESULT_CODE_REQUEST_REFUSED;
}

}  // namespace jettyfleet
