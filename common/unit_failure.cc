#include "common/unit_failure.h"

#include <cstring>

#include "absl/strings/str_cat.h"

namespace jettyfleet {

std::string DescribeUnitFailure(const v1::UnitFailure& failure) {
  if (failure.failed_requests())
    return absl::StrCat(failure.unit(), " was running, but did worse than the other nodes");
  if (failure.health_status() != 0) {
    return absl::StrCat(failure.unit(), " was running, but failed its health check with status ",
                        failure.health_status());
  }
  std::string text = absl::StrCat(failure.unit(), " failed");
  if (failure.has_exit_code()) text = absl::StrCat(failure.unit(), " exited with code ", failure.exit_code());
  if (failure.has_signal()) {
    const char* const name = sigabbrev_np(failure.signal());
    text = absl::StrCat(failure.unit(), " was killed by signal ", failure.signal(),
                        name == nullptr ? "" : absl::StrCat(" (", name, ")"));
  }
  // Other results, such as "oom-kill" or "timeout", say why the process ended.
  const bool is_result_obvious =
      failure.result().empty() || failure.result() == "exit-code" || failure.result() == "signal";
  return is_result_obvious ? text : absl::StrCat(text, "; systemd's result is ", failure.result());
}

}  // namespace jettyfleet
