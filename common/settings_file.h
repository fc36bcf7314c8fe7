// Settings files and --help-all, which the command lines of all our programs have in common.
#ifndef JETTYFLEET_COMMON_SETTINGS_FILE_H_
#define JETTYFLEET_COMMON_SETTINGS_FILE_H_

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "common/settings/reader.h"

namespace jettyfleet {

// Returns a formatter for App::config_formatter of `app`, which outlives it and has an option for each of `keys`. An
// error in the file ends the parsing with "FILE:LINE: ...". The subcommands in `tolerant` only print an error in an
// entry, and continue with the valid entries. What is tolerated is added to `warnings`.
std::shared_ptr<CLI::Config> SettingsFormatter(const CLI::App& app, absl::Span<const ConfKey> keys,
                                               std::vector<std::string>* warnings,
                                               std::vector<std::string> tolerant = {});

// Adds --help-all to `app`, and its form. Before subcommands are added, which take it over.
void AddFullHelp(CLI::App& app);

// Commands in this group have an everyday equivalent. They keep working, but only --help-all lists them.
inline constexpr char kEarlierNamesGroup[] = "Earlier names";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SETTINGS_FILE_H_
