#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "agent/inspect/host/host_fact.h"
#include "agent/inspect/unit/unit_reader.h"
#include "common/file.h"
#include "common/run_command.h"

namespace jettyfleet {
namespace {

constexpr char kAptTimer[] = "apt-daily-upgrade.timer";
// Its package brings it, and only that package upgrades by itself.
constexpr char kUnattended[] = "unattended-upgrades.service";
// This installs whatever dnf-automatic's configuration says.
constexpr char kDnfInstallTimer[] = "dnf-automatic-install.timer";
// These do as it says.
constexpr const char* kDnfTimers[] = {"dnf-automatic.timer", "dnf5-automatic.timer"};
constexpr char kDnfConfiguration[] = "/etc/dnf/automatic.conf";
constexpr std::size_t kMaxConfiguration = 64 << 10;
constexpr absl::Duration kAptDeadline = absl::Seconds(5);

// As apt and dnf read a switch.
bool IsOn(absl::string_view value) {
  const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(value));
  return !word.empty() && word != "0" && word != "no" && word != "false" && word != "off";
}

bool AppliesUpdates(absl::string_view configuration) {
  bool applies = false;
  for (const absl::string_view line : absl::StrSplit(configuration, '\n')) {
    const std::pair<absl::string_view, absl::string_view> setting = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (absl::StripAsciiWhitespace(setting.first) == "apply_updates") applies = IsOn(setting.second);
  }
  return applies;
}

// Empty: it has nothing for it. nullopt: it does not tell.
std::optional<std::string> AptSetting(const char* name) {
  const CommandOutput asked = RunCommand({"apt-config", "dump", "--format", "%v%n", name}, kAptDeadline);
  if (!asked.status.ok() || asked.exit_code != 0) return std::nullopt;
  return asked.out;
}

constexpr const char* kUnits[] = {"corosync.service", "pacemaker.service", "pcsd.service"};

std::vector<std::string> UpdateUnits() {
  std::vector<std::string> units = {kAptTimer, kUnattended, kDnfInstallTimer};
  units.insert(units.end(), std::begin(kDnfTimers), std::end(kDnfTimers));
  return units;
}

absl::StatusOr<std::vector<v1::EnabledFact>> AskUnitFiles(const std::vector<std::string>& units, const OpenBus& open) {
  SystemBus bus(open);
  std::vector<v1::EnabledFact> facts;
  for (const std::string& unit : units) {
    const absl::StatusOr<std::string> state = bus.UnitProperty(unit, "UnitFileState");
    if (!state.ok()) return state.status();
    if (state->empty()) continue;
    v1::EnabledFact& fact = facts.emplace_back();
    fact.set_unit(unit);
    fact.set_unit_file_state(*state);
  }
  return facts;
}

}  // namespace

std::vector<std::string> WhatInstallsUpdates(const UpdateSettings& settings) {
  const auto has = [&settings](absl::string_view unit, bool enabled) {
    return std::any_of(settings.units.begin(), settings.units.end(), [&](const v1::EnabledFact& fact) {
      return fact.unit() == unit && (!enabled || absl::StartsWith(fact.unit_file_state(), "enabled"));
    });
  };
  std::vector<std::string> found;
  const bool apt_is_on = settings.apt_enable.empty() || IsOn(settings.apt_enable);
  if (apt_is_on && has(kAptTimer, true) && has(kUnattended, false) && IsOn(settings.apt_periodic))
    found.emplace_back(kAptTimer);
  if (has(kDnfInstallTimer, true)) found.emplace_back(kDnfInstallTimer);
  for (const char* const timer : kDnfTimers) {
    if (has(timer, true) && AppliesUpdates(settings.dnf_automatic)) found.emplace_back(timer);
  }
  return found;
}

absl::StatusOr<std::vector<std::string>> AskWhatInstallsUpdates() {
  absl::StatusOr<std::vector<v1::EnabledFact>> units = AskUnitFiles(UpdateUnits(), sd_bus_open_system);
  if (!units.ok()) return units.status();
  UpdateSettings settings;
  settings.units = *std::move(units);
  const bool has_unattended = std::any_of(settings.units.begin(), settings.units.end(),
                                          [](const v1::EnabledFact& fact) { return fact.unit() == kUnattended; });
  if (has_unattended) {
    // What cannot be read counts as switched on: somebody has to look then.
    settings.apt_enable = AptSetting("APT::Periodic::Enable").value_or("1");
    settings.apt_periodic = AptSetting("APT::Periodic::Unattended-Upgrade").value_or("1");
  }
  const absl::StatusOr<std::string> dnf = ReadSmallFile(kDnfConfiguration, kMaxConfiguration);
  if (!absl::IsNotFound(dnf.status())) settings.dnf_automatic = dnf.ok() ? *dnf : "apply_updates = yes";
  return WhatInstallsUpdates(settings);
}

absl::StatusOr<std::vector<v1::EnabledFact>> AskBootUnits(const OpenBus& open) {
  return AskUnitFiles({std::begin(kUnits), std::end(kUnits)}, open);
}

}  // namespace jettyfleet
