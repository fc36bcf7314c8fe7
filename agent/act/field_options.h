// Limits of an action's single fields, as their options say (proto/allowed.proto): fields come from outside, and
// every one is bounded before it reaches an argv, an XPath or a file name.
#ifndef JETTYFLEET_AGENT_ACT_FIELD_OPTIONS_H_
#define JETTYFLEET_AGENT_ACT_FIELD_OPTIONS_H_

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jettyfleet {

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

#endif  // JETTYFLEET_AGENT_ACT_FIELD_OPTIONS_H_
