// Relates result codes to the causes of a stop, and attaches them to refusals and remarks.
#ifndef JETTYFLEET_COMMON_RESULT_CODES_H_
#define JETTYFLEET_COMMON_RESULT_CODES_H_

#include <string>

#include "absl/status/status.h"
#include "proto/codes.pb.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// Returns the broader cause to which `code` belongs. Earlier versions record only that cause when an operation stops.
v1::StopRequested::Cause CauseOf(v1::ResultCode code);

// Returns the least specific of the codes that belong to `cause`.
v1::ResultCode GeneralCodeOf(v1::StopRequested::Cause cause);

v1::StopRequested MakeStop(v1::ResultCode code, std::string reason);

v1::Remark MakeRemark(v1::RemarkCode code, std::string text);

// Returns a FailedPrecondition error that carries `code`.
absl::Status RefusalError(v1::ResultCode code, absl::string_view message);

// Returns the name of the code that RefusalError has attached, or "" if there is none. The coordinator sends that name
// to clients in gRPC's error details.
std::string RefusalCodeName(const absl::Status& status);

// Returns the code of that name, or RESULT_CODE_REQUEST_REFUSED if the name is empty or unknown.
v1::ResultCode ParseRefusalCode(const std::string& name);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RESULT_CODES_H_
