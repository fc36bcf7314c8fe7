// Whether an action may be carried out as it came, and what kind of action it is.
#ifndef JETTYFLEET_AGENT_ACT_FIELDS_H_
#define JETTYFLEET_AGENT_ACT_FIELDS_H_

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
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

// Limits of an action's single fields, as their options say (proto/allowed.proto): fields come from outside, and
// every one is bounded before it reaches an argv, an XPath or a file name.

// jettyfleet- and 1 to 80 of a-z, 0-9 and '-', and not the lock's id. It is a file name, an XML id and part of a
// systemd unit's name.
bool IsLeaseId(absl::string_view id);
// What may stand for a node, resource, backend or server: a letter, digit or '_', then up to 63 of those, '-' and '.'.
bool IsName(absl::string_view name);
// A systemd service without ".service", template instances too; up to 200 characters.
bool IsUnitName(absl::string_view unit);

// At most `limit` of letters, digits and `others`.
bool IsOf(absl::string_view text, absl::string_view others, std::size_t limit);

// Empty, or one line about the first field of `message`, or of a message in it, that its options do not allow.
std::string OptionProblem(const google::protobuf::Message& message);

// Whether its parts are those of a real duration, and it is within these bounds.
bool Within(const google::protobuf::Duration& duration, absl::Duration least, absl::Duration most);

inline std::string Wrong(absl::string_view field, absl::string_view value, absl::string_view want) {
  return absl::StrCat("field ", field, " is '", value.substr(0, 100), "': ", want);
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FIELDS_H_
