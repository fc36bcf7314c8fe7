#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "agent/inspect/unit/unit_reader.h"

namespace jettyfleet {
namespace {

// systemd's ExecStart, ExecStartPre, ...: path, argv, whether failure is ignored, and when it last ran.
constexpr char kCommandList[] = "a(sasbttttuii)";
// ExecStartEx, ExecStartPreEx and so on have a list of flags in place of the truth value.
constexpr char kFlaggedCommandList[] = "a(sasasttttuii)";
constexpr char kAfterTruth[] = "ttttuii";
constexpr char kFileList[] = "a(sb)";

using Items = std::vector<std::string>;

std::string NumberText(uint64_t number) {
  return number == std::numeric_limits<uint64_t>::max() ? "infinity" : absl::StrCat(number);
}

int ReadStrings(sd_bus_message* message, Items* items) {
  char** strings = nullptr;
  const int result = sd_bus_message_read_strv(message, &strings);
  if (result < 0) return result;
  for (char** next = strings; next != nullptr && *next != nullptr; ++next) {
    items->emplace_back(*next);
    free(*next);
  }
  free(strings);
  return result;
}

int ReadBytesAsHex(sd_bus_message* message, Items* items) {
  const void* bytes = nullptr;
  std::size_t size = 0;
  const int result = sd_bus_message_read_array(message, 'y', &bytes, &size);
  if (result >= 0) items->push_back(absl::BytesToHexString({static_cast<const char*>(bytes), size}));
  return result;
}

int ReadFiles(sd_bus_message* message, Items* items) {
  int result = sd_bus_message_enter_container(message, 'a', kFileList + 1);
  if (result < 0) return result;
  const char* path = nullptr;
  int may_be_missing = 0;
  while ((result = sd_bus_message_read(message, "(sb)", &path, &may_be_missing)) > 0) {
    items->push_back(absl::StrCat(may_be_missing != 0 ? "-" : "", path));
  }
  return result < 0 ? result : sd_bus_message_exit_container(message);
}

int ReadMayFail(sd_bus_message* message, UnitCommand* command) {
  int ignored = 0;
  const int result = sd_bus_message_read(message, "b", &ignored);
  command->may_fail = ignored != 0;
  return result;
}

int ReadFlags(sd_bus_message* message, UnitCommand* command) {
  Items flags;
  const int result = ReadStrings(message, &flags);
  command->may_fail = absl::c_linear_search(flags, "ignore-failure");
  command->runs_as_root = absl::c_linear_search(flags, "privileged") || absl::c_linear_search(flags, "no-setuid");
  return result;
}

int ReadCommand(sd_bus_message* message, bool has_flags, UnitCommand* command) {
  const char* path = nullptr;
  int result = sd_bus_message_read(message, "s", &path);
  if (result < 0) return result;
  command->program = path;
  result = ReadStrings(message, &command->argv);
  if (result >= 0) result = has_flags ? ReadFlags(message, command) : ReadMayFail(message, command);
  return result < 0 ? result : sd_bus_message_skip(message, kAfterTruth);
}

int ReadCommands(sd_bus_message* message, const std::string& type, std::vector<UnitCommand>* commands) {
  const std::string fields = type.substr(2, type.size() - 3);
  int result = sd_bus_message_enter_container(message, 'a', type.c_str() + 1);
  while (result >= 0 && (result = sd_bus_message_enter_container(message, 'r', fields.c_str())) > 0) {
    UnitCommand command;
    result = ReadCommand(message, type == kFlaggedCommandList, &command);
    if (result >= 0) result = sd_bus_message_exit_container(message);
    commands->push_back(std::move(command));
  }
  return result < 0 ? result : sd_bus_message_exit_container(message);
}

int ReadSingle(sd_bus_message* message, char type, Items* items) {
  union {
    const char* text;
    int truth;
    uint32_t u32;
    int32_t i32;
    uint64_t u64;
  } value;
  const int result = sd_bus_message_read_basic(message, type, &value);
  if (result < 0) return result;
  switch (type) {
    case 's':
      items->emplace_back(value.text);
      break;
    case 'b':
      items->emplace_back(value.truth != 0 ? "yes" : "no");
      break;
    case 'u':
      items->push_back(absl::StrCat(value.u32));
      break;
    case 'i':
      items->push_back(absl::StrCat(value.i32));
      break;
    default:
      items->push_back(NumberText(value.u64));
  }
  return result;
}

int ReadVariant(sd_bus_message* message, const std::string& name, BusTypes only, BusProperties* properties) {
  const char* contents = nullptr;
  int result = sd_bus_message_peek_type(message, nullptr, &contents);
  if (result < 0) return result;
  const std::string type = contents == nullptr ? "" : contents;
  if (!only.empty()) {
    const auto wanted = std::find_if(only.begin(), only.end(), [&name](const auto& one) { return one.first == name; });
    if (wanted == only.end()) return sd_bus_message_skip(message, "v");
    if (wanted->second != type) return -ENXIO;
  }
  const bool single = type == "s" || type == "b" || type == "u" || type == "i" || type == "t";
  const bool has_commands = type == kCommandList || type == kFlaggedCommandList;
  const bool is_list = type == "as" || type == "ay" || type == kFileList || has_commands;
  if (!single && !is_list) return sd_bus_message_skip(message, "v");
  if ((result = sd_bus_message_enter_container(message, 'v', type.c_str())) < 0) return result;
  if (has_commands) {
    result = ReadCommands(message, type, &properties->commands[name]);
  } else if (type == "ay") {
    result = ReadBytesAsHex(message, &properties->values[name]);
  } else {
    Items* const items = &properties->values[name];
    result = single ? ReadSingle(message, type[0], items)
                    : (type == "as" ? ReadStrings(message, items) : ReadFiles(message, items));
  }
  return result < 0 ? result : sd_bus_message_exit_container(message);
}

}  // namespace

std::string BusProperties::One(const std::string& name) const {
  const Items& items = All(name);
  return items.empty() ? "" : items.front();
}

const std::vector<std::string>& BusProperties::All(const std::string& name) const {
  static const Items* const kNone = new Items();
  const auto found = values.find(name);
  return found == values.end() ? *kNone : found->second;
}

std::string UnitFileStateOf(const BusProperties& properties) {
  const std::string state = properties.One("UnitFileState");
  const bool is_script = state == "generated" && absl::StrContains(properties.One("SourcePath"), "/init.d/");
  return is_script && absl::c_linear_search(properties.All("WantedBy"), "multi-user.target") ? "enabled" : state;
}

int ReadBusProperties(sd_bus_message* message, BusProperties* properties, BusTypes only) {
  int result = sd_bus_message_enter_container(message, 'a', "{sv}");
  if (result < 0) return result;
  while ((result = sd_bus_message_enter_container(message, 'e', "sv")) > 0) {
    const char* name = nullptr;
    if ((result = sd_bus_message_read(message, "s", &name)) < 0) return result;
    if ((result = ReadVariant(message, name, only, properties)) < 0) return result;
    if ((result = sd_bus_message_exit_container(message)) < 0) return result;
  }
  return result < 0 ? result : sd_bus_message_exit_container(message);
}

}  // namespace jettyfleet
