// This checks os-update.conf, which has shell syntax and is read by the script deploy/tasks/os-update.
#ifndef JETTYFLEET_COMMON_SETTINGS_OS_UPDATE_CONF_H_
#define JETTYFLEET_COMMON_SETTINGS_OS_UPDATE_CONF_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "common/settings/syntax.h"

namespace jettyfleet {

inline constexpr char kOsUpdateConfPath[] = "/etc/jettyfleet/os-update.conf";
inline constexpr std::size_t kOsUpdateConfLimitBytes = 64 << 10;

// Reports the first error that the task would report. A test runs both on the same cases.
void CheckOsUpdateConf(absl::string_view bytes, FileDiagnostics* diagnostics);

bool IsOsUpdateKey(absl::string_view key);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SETTINGS_OS_UPDATE_CONF_H_
