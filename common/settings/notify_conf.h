// This reads notify.conf, for jettyfleet-notify and for `jettyfleet validate`.
#ifndef JETTYFLEET_COMMON_SETTINGS_NOTIFY_CONF_H_
#define JETTYFLEET_COMMON_SETTINGS_NOTIFY_CONF_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "common/settings/syntax.h"

namespace jettyfleet {

// The coordinator cannot read notify.conf, so it sends this in place of a notice to get the file's warnings. An earlier
// jettyfleet-notify refuses it, and notifies nobody.
inline constexpr char kSettingsQuestion[] = "check-settings";

inline constexpr std::size_t kNotifyConfLimitBytes = 256 << 10;

struct Recipient {
  std::string name;     // This is the name of its section.
  std::string program;  // This is a path, or the name of a shipped program.
  std::string recipient;
  std::string at_least;
  std::map<std::string, std::string> options;
  std::string error;  // This is the first error in its section, if there is one.
};

// Returns a recipient for each section, including those with errors, so that one mistake does not silence the others.
// Returns none if the file cannot be divided into sections and entries.
std::vector<Recipient> ReadNotifyConf(absl::string_view bytes, FileDiagnostics* diagnostics);

// Returns a number that grows with the severity. An unknown severity ranks highest.
int NotifySeverityRank(absl::string_view severity);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SETTINGS_NOTIFY_CONF_H_
