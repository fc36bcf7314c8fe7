#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/act/fields.h"
#include "agent/addresses.h"
#include "agent/pacemaker/cib_elements.h"
#include "common/archive/archive_content.h"
#include "common/archive/archive_name.h"
#include "common/balancer_driver.h"
#include "common/haproxy/server_state.h"
#include "common/maintenance/task_name.h"
#include "common/proto_time.h"
#include "proto/allowed.pb.h"

namespace jettyfleet {
namespace {

using google::protobuf::Message;
using google::protobuf::Reflection;
using v1::Allowed;
using Field = google::protobuf::FieldDescriptor;

constexpr std::size_t kLongestPath = 4000;

bool IsToken(absl::string_view token, std::size_t limit) {
  return !token.empty() && token[0] != '-' && IsOf(token, "-_.", limit);
}

// `prefix`, then 1 to 80 of a-z, 0-9 and '-'.
bool IsOurs(absl::string_view prefix, absl::string_view id) {
  return absl::ConsumePrefix(&id, prefix) && !id.empty() && id.size() <= 80 &&
         std::all_of(id.begin(), id.end(),
                     [](char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-'; });
}

bool IsMarker(absl::string_view text) { return IsOurs("jettyfleet-marker-", text); }

bool IsHolder(absl::string_view text) { return IsToken(text, 64); }

bool IsAddress(absl::string_view text) { return !CanonicalAddress(std::string(text)).empty(); }

bool IsOnFail(absl::string_view text) {
  constexpr absl::string_view kKnown[] = {"restart", "block", "stop", "ignore", "standby", "fence"};
  return std::count(std::begin(kKnown), std::end(kKnown), text) > 0;
}

bool IsPath(absl::string_view path) {
  const std::vector<absl::string_view> parts = absl::StrSplit(path, '/');
  return absl::StartsWith(path, "/") && path.size() <= kLongestPath &&
         std::none_of(path.begin(), path.end(), absl::ascii_iscntrl) &&
         std::count(parts.begin(), parts.end(), "..") == 0;
}

bool IsPrintable(absl::string_view text) { return std::all_of(text.begin(), text.end(), absl::ascii_isgraph); }

bool IsBackendName(absl::string_view name) {
  return IsProxyName(name) || (IsDriverName(WithoutDriver(name)) && IsTaskName(DriverOf(name)));
}

struct FormRule {
  Allowed::Form form;
  bool (*has)(absl::string_view text);
  absl::string_view words;
};

constexpr FormRule kForms[] = {
    {Allowed::NAME, IsName, "a name of up to 64 letters, digits, '_', '-' or '.'"},
    {Allowed::UNIT, IsUnitName, "a systemd service's name without .service"},
    {Allowed::LEASE_ID, IsLeaseId, "jettyfleet- plus 1 to 80 characters (a-z, 0-9, '-')"},
    {Allowed::PROXY_NAME, IsProxyName, kProxyNameForm},
    {Allowed::BACKEND, IsBackendName, kProxyNameForm},
    {Allowed::SERVER, IsDriverName, kDriverNameForm},
    {Allowed::HOLDER, IsHolder, "a coordinator's UUID"},
    {Allowed::ADDRESS, IsAddress, "an IPv4 or IPv6 address"},
    {Allowed::TASK, IsTaskName, kTaskNameForm},
    {Allowed::ON_FAIL, IsOnFail, "restart, block, stop, ignore, standby or fence"},
    {Allowed::SHA256, IsSha256Hex, "64 lowercase hex digits"},
    {Allowed::PATH, IsPath, "an absolute path without '..' or control characters"},
    {Allowed::MARKER, IsMarker, "jettyfleet-marker- plus 1 to 80 characters (a-z, 0-9, '-')"},
    {Allowed::RELEASE_MARK, IsReleaseMark, "jettyfleet-release- plus a name"},
    {Allowed::PRINTABLE, IsPrintable, "printable text without spaces"},
};

std::string TextProblem(const Field& field, const Allowed& allowed, const std::string& text) {
  if (text.empty() && allowed.or_empty()) return "";
  if (allowed.most() > 0 && text.size() > allowed.most()) {
    return absl::StrCat("field ", field.name(), " has ", text.size(), " bytes; the limit is ", allowed.most());
  }
  const FormRule* const rule = std::find_if(std::begin(kForms), std::end(kForms),
                                            [&allowed](const FormRule& one) { return one.form == allowed.form(); });
  return rule == std::end(kForms) || rule->has(text)
             ? ""
             : Wrong(field.name(), text, absl::StrCat("it must be ", rule->words));
}

std::string NumberProblem(const Field& field, const Allowed& allowed, uint64_t number) {
  if (number >= allowed.least() && (allowed.most() == 0 || number <= allowed.most())) return "";
  return absl::StrCat("field ", field.name(), " is ", number, ": it must be ", allowed.least(), " to ", allowed.most());
}

std::string SpanWords(uint64_t seconds) {
  if (seconds % 3600 == 0) return absl::StrCat(seconds / 3600, " h");
  return seconds % 60 == 0 ? absl::StrCat(seconds / 60, " min") : absl::StrCat(seconds, " s");
}

std::string DurationProblem(const Field& field, const Allowed& allowed, const google::protobuf::Duration& duration) {
  const bool fits = Within(duration, absl::Seconds(allowed.least()), absl::Seconds(allowed.most()));
  if (fits && (!allowed.whole() || duration.nanos() == 0)) return "";
  return absl::StrCat("field ", field.name(), " is ", duration.seconds(), " s: it must be ",
                      allowed.whole() ? "whole seconds, " : "", SpanWords(allowed.least()), " to ",
                      SpanWords(allowed.most()));
}

std::string EnumProblem(const Field& field, const Allowed& allowed, int value) {
  if (!allowed.known() || (value != 0 && field.enum_type()->FindValueByNumber(value) != nullptr)) return "";
  return absl::StrCat("field ", field.name(), " is ", value,
                      ", a value that this agent does not support; update the agent");
}

std::string OneProblem(const Message& message, const Field& field, const Allowed& allowed) {
  const Reflection& reflection = *message.GetReflection();
  std::string scratch;
  switch (field.cpp_type()) {
    case Field::CPPTYPE_STRING:
      return TextProblem(field, allowed, reflection.GetStringReference(message, &field, &scratch));
    case Field::CPPTYPE_UINT32:
      return NumberProblem(field, allowed, reflection.GetUInt32(message, &field));
    case Field::CPPTYPE_ENUM:
      return EnumProblem(field, allowed, reflection.GetEnumValue(message, &field));
    case Field::CPPTYPE_MESSAGE:
      break;
    default:
      return "";
  }
  const bool given = reflection.HasField(message, &field);
  const Message& part = reflection.GetMessage(message, &field);
  const auto* const duration = google::protobuf::DynamicCastToGenerated<google::protobuf::Duration>(&part);
  if (duration == nullptr) return given ? OptionProblem(part) : "";
  return allowed.most() == 0 || (!given && allowed.or_empty()) ? "" : DurationProblem(field, allowed, *duration);
}

std::string ListProblem(const Message& message, const Field& field, const Allowed& allowed) {
  const Reflection& reflection = *message.GetReflection();
  const int entries = reflection.FieldSize(message, &field);
  if (allowed.most_entries() > 0 && entries > static_cast<int>(allowed.most_entries())) {
    return absl::StrCat("field ", field.name(), " has ", entries, " entries; the limit is ", allowed.most_entries());
  }
  std::string problem;
  std::string scratch;
  for (int i = 0; i < entries && problem.empty(); ++i) {
    if (field.cpp_type() == Field::CPPTYPE_STRING) {
      problem = TextProblem(field, allowed, reflection.GetRepeatedStringReference(message, &field, i, &scratch));
    } else if (field.cpp_type() == Field::CPPTYPE_MESSAGE) {
      problem = OptionProblem(reflection.GetRepeatedMessage(message, &field, i));
      if (!problem.empty()) problem = absl::StrCat("field ", field.name(), ": ", problem);
    }
  }
  return problem;
}

}  // namespace

bool IsOf(absl::string_view text, absl::string_view others, std::size_t limit) {
  return text.size() <= limit && std::all_of(text.begin(), text.end(), [others](char c) {
           return absl::ascii_isalnum(c) || others.find(c) != others.npos;
         });
}

bool IsLeaseId(absl::string_view id) {
  return IsOurs(kOursPrefix, id) && id != kLockId && !absl::StartsWith(id, kReleasePrefix);
}

bool IsName(absl::string_view name) { return IsToken(name, 64) && name[0] != '.'; }

bool IsUnitName(absl::string_view unit) {
  return !unit.empty() && unit[0] != '-' && unit[0] != '.' && IsOf(unit, "-_.@:\\", 200) &&
         !absl::EndsWith(unit, ".service");
}

bool Within(const google::protobuf::Duration& duration, absl::Duration least, absl::Duration most) {
  // FromProto believes what it is given.
  if (duration.nanos() <= -1000000000 || duration.nanos() >= 1000000000) return false;
  const absl::Duration value = FromProto(duration);
  return value >= least && value <= most;
}

std::string OptionProblem(const Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const Field& field = *type.field(i);
    const Allowed& allowed = field.options().GetExtension(v1::check);
    std::string problem =
        field.is_repeated() ? ListProblem(message, field, allowed) : OneProblem(message, field, allowed);
    if (!problem.empty()) return problem;
  }
  return "";
}

}  // namespace jettyfleet
