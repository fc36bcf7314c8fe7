// Explains the settings of load balancers that harm clients. `doctor`, `check`, plans and drains use the same words.
#ifndef JETTYFLEET_COMMON_HARMFUL_SETTINGS_H_
#define JETTYFLEET_COMMON_HARMFUL_SETTINGS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// The nginx driver reports these two as keys of a server's status line, if they have a harmful value.
inline constexpr char kMaxFails[] = "max_fails";
inline constexpr char kWorkerShutdownTimeout[] = "worker_shutdown_timeout";
// This is keepalived's scheduler. Its value names a virtual server that hashes without a fallback.
inline constexpr char kHashingScheduler[] = "lvs_sched";

struct SettingHarm {
  std::string harm;
  std::string remedy;

  std::string Line() const { return harm + "; " + remedy; }
};

// A setting that this version does not know gets a general text.
SettingHarm DescribeHarmfulSetting(absl::string_view setting, absl::string_view value);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HARMFUL_SETTINGS_H_
