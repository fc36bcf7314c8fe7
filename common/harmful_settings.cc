#include "common/harmful_settings.h"

#include "absl/strings/str_cat.h"

namespace jettyfleet {

SettingHarm DescribeHarmfulSetting(absl::string_view setting, absl::string_view value) {
  if (setting == kMaxFails) {
    return {absl::StrCat("nginx counts failures (max_fails=", value,
                         "), so requests for one broken page can take every server out for fail_timeout"),
            "add max_fails=0 to each server line, and reload nginx"};
  }
  if (setting == kWorkerShutdownTimeout) {
    return {absl::StrCat("nginx has worker_shutdown_timeout ", value,
                         ", so each drain and each return cuts longer requests to all of its sites"),
            "remove the setting, or raise it above the time of the longest request"};
  }
  if (setting == kHashingScheduler) {
    return {absl::StrCat("keepalived's virtual server ", value,
                         " hashes without a fallback, so the clients of a drained node cannot connect"),
            "add sh-fallback (for lvs_sched sh) or mh-fallback (for mh) to it, and reload keepalived"};
  }
  return {absl::StrCat("the load balancer has ", setting, " ", value), "see load-balancers.md"};
}

}  // namespace jettyfleet
