// Whether an action may be carried out as it came, and what kind of action it is.
#ifndef JETTYFLEET_AGENT_ACT_FIELDS_H_
#define JETTYFLEET_AGENT_ACT_FIELDS_H_

#include <string>

#include "absl/time/time.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Empty: every field of the action is allowed. Otherwise one line that names the field.
std::string FieldProblem(const v1::Action& action);

// Time for the whole action: its own timeout, or a minute where none is given.
absl::Duration TimeoutOf(const v1::Action& action);

// "30s": a duration of whole seconds as it is written into the CIB.
std::string SecondsText(const google::protobuf::Duration& duration);

// Changes nothing that has to be undone or told of later: predictions, what can be offered for faults, inspections and
// what belongs to their markers, which have an end of their own; and stage_archive, which leaves what is in place as it
// is and may take long.
bool OnlyLooks(const v1::Action& action);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FIELDS_H_
