#include <algorithm>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/archive/archive_acts.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/unit/unit_reader.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLongestRemoval = absl::Seconds(20);

std::string LettersAndDigits(std::string name) {
  std::replace_if(
      name.begin(), name.end(), [](unsigned char c) { return !absl::ascii_isalnum(c); }, '_');
  return name;
}

constexpr absl::Duration kLongestAnswer = absl::Seconds(1);

}  // namespace

bool IsMadeOf(const std::string& folder, const std::string& archive) {
  return absl::StartsWith(folder, "jetty-") &&
         absl::StrContains(LettersAndDigits(folder), absl::StrCat("_", LettersAndDigits(archive), "_"));
}

absl::Status RemoveMadeFiles(const UnitState& unit, const std::string& archive) {
  const JettyLayout layout = LocateJetty({0, unit.working_directory, unit.environment, unit.exec_start});
  if (layout.base.empty()) return absl::OkStatus();
  const absl::StatusOr<Credentials> user = CredentialsOf(unit.user, unit.group);
  if (!user.ok()) return user.status();
  std::vector<std::string> command = {"setpriv",
                                      absl::StrCat("--reuid=", user->user),
                                      absl::StrCat("--regid=", user->group),
                                      "--clear-groups",
                                      "rm",
                                      "-rf",
                                      "--"};
  const std::size_t without_files = command.size();
  for (const std::filesystem::path& entry : PathsIn(layout.base + "/work")) {
    if (!IsMadeOf(entry.filename().string(), archive)) continue;
    for (const char* const part : {"webapp", "jsp"}) command.push_back((entry / part).string());
  }
  if (command.size() == without_files) return absl::OkStatus();
  const CommandOutput ran = RunCommand(command, kLongestRemoval);
  if (ran.status.ok() && ran.exit_code == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot remove what Jetty made of the release before in ", layout.base,
                   "/work: ", ran.status.ok() ? OneLine(ran.err) : std::string(ran.status.message())));
}

absl::StatusOr<std::string> ReadUnitState(const std::string& unit, const std::function<int(sd_bus**)>& open) {
  int connected = 0;
  SystemBus bus([&](sd_bus** opened) { return connected = open(opened); }, kLongestAnswer);
  if (connected < 0) return absl::UnavailableError(absl::StrCat("cannot ask systemd: ", std::strerror(-connected)));
  const std::string service = absl::StrCat(unit, ".service");
  const absl::StatusOr<std::string> loaded = bus.UnitProperty(service, "LoadState");
  if (!loaded.ok()) return loaded.status();
  if (*loaded == "not-found") return absl::NotFoundError(absl::StrCat("systemd has no unit ", service));
  return bus.UnitProperty(service, "ActiveState");
}

}  // namespace jettyfleet
