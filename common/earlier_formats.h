// Fills in the typed fields that earlier versions did not have, from the ids and texts that those wrote. Each function
// is called once, where a record or response is read, and leaves current messages unchanged. No other code reads such
// texts.
#ifndef JETTYFLEET_COMMON_EARLIER_FORMATS_H_
#define JETTYFLEET_COMMON_EARLIER_FORMATS_H_

#include <string>

#include "proto/fleet.pb.h"
#include "proto/journal.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

void AddMissingFields(const std::string& operation_id, v1::DrillSpec* spec);
void AddMissingFields(const std::string& operation_id, v1::ActionIssued* issued);
void AddMissingFields(v1::StopRequested* stop);
// `stop_code` is the code of the operation's stop, if it had one.
void AddMissingFields(v1::ResultCode stop_code, v1::OperationEnded* end);
void AddMissingFields(v1::FleetPart* part);
void AddMissingFields(v1::PlannedVisit* visit);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_EARLIER_FORMATS_H_
