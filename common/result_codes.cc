#include "common/result_codes.h"

#include <utility>

#include "absl/strings/cord.h"

namespace jettyfleet {
namespace {

constexpr char kCodePayloadKey[] = "jettyfleet/code";

struct CodeAndCause {
  v1::ResultCode code;
  v1::StopRequested::Cause cause;
};

// For each cause, the first row has the least specific code, which GeneralCodeOf returns.
constexpr CodeAndCause kCauseOfEachCode[] = {
    {v1::RESULT_CODE_GATE_CLOSED, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_CLUSTER_IN_USE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_QUORUM_AT_RISK, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_AGENT_NOT_REPORTING, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_CLUSTER_NOT_IDLE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_NODE_UNAVAILABLE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_INSTANCE_UNHEALTHY, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_TOO_FEW_SERVING, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_FAILED_RESOURCE_ACTION, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_LEFTOVER_LEASE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_LOAD_BALANCER_NOT_READY, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_NODE_IN_QUARANTINE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_ALERT_ACTIVE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_UNSAFE_SETUP, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_HARM_PREDICTED, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_NO_TEST_RESPONSE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_SMOKE_TEST_FAILED_BEFORE_CHANGE, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_TASK_CANNOT_RUN, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_INVALID_NODES, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_RELEASE_REPLACED, v1::StopRequested::CAUSE_GATE},
    {v1::RESULT_CODE_ABORTED_BY_OPERATOR, v1::StopRequested::CAUSE_OPERATOR},
    {v1::RESULT_CODE_WINDOW_CLOSED, v1::StopRequested::CAUSE_WINDOW},
    {v1::RESULT_CODE_ALERT_FIRED, v1::StopRequested::CAUSE_ALERT},
    {v1::RESULT_CODE_ALERTS_UNKNOWN, v1::StopRequested::CAUSE_ALERTS_UNKNOWN},
    {v1::RESULT_CODE_BUDGET_EXCEEDED, v1::StopRequested::CAUSE_BUDGET},
    {v1::RESULT_CODE_DEADLINE_MISSED, v1::StopRequested::CAUSE_DEADLINE},
    {v1::RESULT_CODE_STILL_STARTING, v1::StopRequested::CAUSE_DEADLINE},
    {v1::RESULT_CODE_WRONG_VERSION, v1::StopRequested::CAUSE_DEADLINE},
    {v1::RESULT_CODE_ACTION_FAILED, v1::StopRequested::CAUSE_ACTION_FAILED},
    {v1::RESULT_CODE_STAGING_FAILED, v1::StopRequested::CAUSE_ACTION_FAILED},
    {v1::RESULT_CODE_TASK_FAILED, v1::StopRequested::CAUSE_ACTION_FAILED},
    {v1::RESULT_CODE_ROUTING_FAULT, v1::StopRequested::CAUSE_ACTION_FAILED},
    {v1::RESULT_CODE_COORDINATOR_FAULT, v1::StopRequested::CAUSE_ACTION_FAILED},
    {v1::RESULT_CODE_CLUSTER_CHANGED, v1::StopRequested::CAUSE_CLUSTER},
    {v1::RESULT_CODE_UNHEALTHY_DURING_BAKE, v1::StopRequested::CAUSE_CLUSTER},
    {v1::RESULT_CODE_NODES_SKIPPED, v1::StopRequested::CAUSE_CLUSTER},
    {v1::RESULT_CODE_SITE_PROBLEM, v1::StopRequested::CAUSE_CLUSTER},
    {v1::RESULT_CODE_START_FAILED, v1::StopRequested::CAUSE_CLUSTER},
    {v1::RESULT_CODE_AUDIT_FAILED, v1::StopRequested::CAUSE_AUDIT},
    {v1::RESULT_CODE_SMOKE_TEST_FAILED, v1::StopRequested::CAUSE_SMOKE_TEST},
    {v1::RESULT_CODE_TOO_MANY_CONNECTIONS, v1::StopRequested::CAUSE_CONNECTIONS},
};

}  // namespace

v1::StopRequested::Cause CauseOf(v1::ResultCode code) {
  for (const CodeAndCause& row : kCauseOfEachCode) {
    if (row.code == code) return row.cause;
  }
  return v1::StopRequested::CAUSE_UNSPECIFIED;
}

v1::ResultCode GeneralCodeOf(v1::StopRequested::Cause cause) {
  for (const CodeAndCause& row : kCauseOfEachCode) {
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
