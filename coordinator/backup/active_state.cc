#include "coordinator/backup/active_state.h"

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include <cstdlib>
#include <cstring>
#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

struct CloseBus {
  void operator()(sd_bus* bus) const { sd_bus_flush_close_unref(bus); }
};

struct FreeText {
  void operator()(char* text) const { std::free(text); }
};

absl::Status SystemdError(int error) {
  return absl::UnavailableError(absl::StrCat("systemd: ", std::strerror(-error)));
}

}  // namespace

absl::StatusOr<std::string> ReadActiveState(const std::string& unit) {
  if (sd_booted() == 0) return "inactive";
  sd_bus* opened = nullptr;
  if (const int error = sd_bus_open_system(&opened); error < 0) return SystemdError(error);
  const std::unique_ptr<sd_bus, CloseBus> bus(opened);
  char* encoded = nullptr;
  if (const int error = sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit.c_str(), &encoded); error < 0) {
    return SystemdError(error);
  }
  const std::unique_ptr<char, FreeText> path(encoded);
  char* read = nullptr;
  // systemd loads a unit that it did not know yet when it is asked.
  const int error = sd_bus_get_property_string(bus.get(), "org.freedesktop.systemd1", path.get(),
                                               "org.freedesktop.systemd1.Unit", "ActiveState", nullptr, &read);
  if (error < 0) return SystemdError(error);
  const std::unique_ptr<char, FreeText> state(read);
  return state.get();
}

}  // namespace jettyfleet
