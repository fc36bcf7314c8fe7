#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "agent/archive/archive_acts.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLongestRemoval = absl::Seconds(20);

// Jetty keeps hyphens, and its versions replace the other punctuation with dots or with underscores.
std::string AsPartOfFolderName(std::string name) {
  std::replace_if(
      name.begin(), name.end(), [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '-'; }, '_');
  return name;
}

bool IsNumber(absl::string_view text) { return !text.empty() && absl::c_all_of(text, absl::ascii_isdigit); }

// Returns true for "HOST-PORT". A host's name may have hyphens, but an address has none.
bool IsHostAndPort(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '-');
  const bool is_address = absl::StrContains(parts.front(), '_') &&
                          parts.front().find_first_not_of("0123456789abcdef_") == absl::string_view::npos;
  return parts.size() >= 2 && IsNumber(parts.back()) && (parts.size() == 2 || !(is_address || parts[0] == "localhost"));
}

struct CloseBus {
  void operator()(sd_bus* bus) const { sd_bus_flush_close_unref(bus); }
};
struct FreeText {
  void operator()(char* text) const { std::free(text); }
};

absl::StatusOr<std::string> Property(sd_bus* bus, const char* path, const char* name) {
  char* text = nullptr;
  const int got = sd_bus_get_property_string(bus, "org.freedesktop.systemd1", path, "org.freedesktop.systemd1.Unit",
                                             name, nullptr, &text);
  const std::unique_ptr<char, FreeText> owned(text);
  if (got < 0) return absl::UnavailableError(absl::StrCat("systemd is not responding: ", std::strerror(-got)));
  return std::string(text);
}

}  // namespace

bool IsMadeOf(const std::string& folder, const std::string& archive) {
  // The name is "jetty-HOST-PORT-ARCHIVE-CONTEXT-VIRTUAL_HOST-", and the context's path begins with an underscore.
  const std::string name = AsPartOfFolderName(folder);
  absl::string_view rest = name;
  if (!absl::ConsumePrefix(&rest, "jetty-")) return false;
  const std::string middle = absl::StrCat("-", AsPartOfFolderName(archive), "-_");
  for (std::size_t at = rest.find(middle); at != absl::string_view::npos; at = rest.find(middle, at + 1)) {
    if (IsHostAndPort(rest.substr(0, at))) return true;
  }
  return false;
}

absl::Status RemoveMadeFiles(const UnitState& unit, const std::vector<std::string>& archives) {
  const JettyLayout layout = LocateJetty({0, unit.working_directory, unit.environment, unit.exec_start});
  if (layout.base.empty()) return absl::OkStatus();
  std::error_code error;
  const std::vector<std::filesystem::path> entries = PathsIn(layout.base + "/work", &error);
  if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory) {
    return absl::UnavailableError(absl::StrCat("cannot list Jetty's files for the previous release in ", layout.base,
                                               "/work: ", error.message(), "; repair that directory"));
  }
  std::vector<std::string> made;
  for (const std::filesystem::path& entry : entries) {
    const auto is_source = [&entry](const std::string& archive) {
      return IsMadeOf(entry.filename().string(), archive);
    };
    if (std::none_of(archives.begin(), archives.end(), is_source)) continue;
    for (const char* const part : {"webapp", "jsp"}) made.push_back((entry / part).string());
  }
  if (made.empty()) return absl::OkStatus();
  const absl::StatusOr<Credentials> user = CredentialsOf(unit.user, unit.group);
  if (!user.ok()) return user.status();
  std::vector<std::string> command = {"setpriv",
                                      absl::StrCat("--reuid=", user->user),
                                      absl::StrCat("--regid=", user->group),
                                      "--clear-groups",
                                      "rm",
                                      "-rf",
                                      "--"};
  command.insert(command.end(), made.begin(), made.end());
  const CommandOutput ran = RunCommand(command, kLongestRemoval);
  if (ran.status.ok() && ran.exit_code == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot remove Jetty's files for the previous release in ", layout.base,
                   "/work: ", ran.status.ok() ? OneLine(ran.err) : std::string(ran.status.message())));
}

absl::StatusOr<std::string> ReadUnitState(const std::string& unit, const std::function<int(sd_bus**)>& open) {
  sd_bus* opened = nullptr;
  const int connected = open(&opened);
  const std::unique_ptr<sd_bus, CloseBus> bus(opened);
  if (connected < 0) return absl::UnavailableError(absl::StrCat("cannot ask systemd: ", std::strerror(-connected)));
  sd_bus_set_method_call_timeout(bus.get(), static_cast<uint64_t>(absl::ToInt64Microseconds(kStagerSystemdTimeout)));
  char* made = nullptr;
  const int encoded =
      sd_bus_path_encode("/org/freedesktop/systemd1/unit", absl::StrCat(unit, ".service").c_str(), &made);
  const std::unique_ptr<char, FreeText> path(made);
  if (encoded < 0) return absl::UnavailableError(absl::StrCat("cannot ask systemd: ", std::strerror(-encoded)));
  // Asking for a unit by its path makes systemd load it.
  const absl::StatusOr<std::string> loaded = Property(bus.get(), path.get(), "LoadState");
  if (!loaded.ok()) return loaded.status();
  if (*loaded == "not-found") return absl::NotFoundError(absl::StrCat("systemd has no unit ", unit, ".service"));
  return Property(bus.get(), path.get(), "ActiveState");
}

}  // namespace jettyfleet
