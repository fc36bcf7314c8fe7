// What systemd says when it is asked, and of a unit in particular.
#ifndef JETTYFLEET_AGENT_INSPECT_UNIT_UNIT_READER_H_
#define JETTYFLEET_AGENT_INSPECT_UNIT_UNIT_READER_H_

#include <systemd/sd-bus.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "agent/inspect/unit/unit_state.h"

namespace jettyfleet {

// One question to systemd, answered or given up: for a program without an event loop.

// As sd_bus_open_system: a new connection that the caller owns, or a negative errno.
using OpenBus = std::function<int(sd_bus**)>;

inline constexpr absl::Duration kSystemdTimeout = absl::Seconds(2);

// A connection of its own. Used by one thread.
class SystemBus {
 public:
  // An answer that has not come within `timeout` counts as none.
  explicit SystemBus(const OpenBus& open = sd_bus_open_system, absl::Duration timeout = kSystemdTimeout);
  ~SystemBus();
  SystemBus(const SystemBus&) = delete;
  SystemBus& operator=(const SystemBus&) = delete;

  // Makes a call with `fill`, which appends the arguments, and hands its answer to `read`. Both return a negative errno
  // where they cannot. `path` is an object's. Unavailable: no bus, or systemd's own error. DeadlineExceeded: no answer
  // in time. Messages are one line.
  absl::Status Call(const std::string& path, const char* interface, const char* member,
                    const std::function<int(sd_bus_message*)>& fill, const std::function<int(sd_bus_message*)>& read);

  // A text among the properties that every unit has. `unit` with its suffix; asking makes systemd load it.
  absl::StatusOr<std::string> UnitProperty(const std::string& unit, const char* name);

 private:
  absl::Status Ready();
  absl::Status Problem(int error) const;

  const absl::Duration timeout_;
  sd_bus* bus_ = nullptr;
  int opened_;
};

// The object of a unit (with its suffix).
std::string UnitObjectPath(const std::string& unit);

inline constexpr char kSystemdName[] = "org.freedesktop.systemd1";
inline constexpr char kPropertiesInterface[] = "org.freedesktop.DBus.Properties";
inline constexpr char kUnitPathPrefix[] = "/org/freedesktop/systemd1/unit";
inline constexpr char kSystemdManagerPath[] = "/org/freedesktop/systemd1";
inline constexpr char kSystemdManager[] = "org.freedesktop.systemd1.Manager";

// Reads a unit's state from systemd.

// Asks systemd on the system bus, which answers within 2 s or counts as unknown, and reads the files that it names (up
// to 1 MiB each). `unit`: with or without ".service". Blocks. Any thread.
UnitState ReadUnit(const std::string& unit);

// Does the same with a bus and a timeout of the caller's choice.
UnitState ReadUnitOn(const OpenBus& open, const std::string& unit, absl::Duration timeout = kSystemdTimeout);

// systemd's properties of a unit, from a D-Bus message into plain values. No I/O.

struct UnitCommand {
  std::vector<std::string> argv;
  bool may_fail = false;
  std::string program = {};
  // Only ExecStartEx and its like say this.
  bool runs_as_root = false;
};

struct BusProperties {
  // By systemd's name. A text as it is, a number in decimal ("infinity" for the largest of 64 bits, which is what it
  // means to systemd), truth as "yes" or "no"; a list has an item for each. EnvironmentFiles have "-" ahead of a path
  // that may be missing, as in a unit file.
  std::map<std::string, std::vector<std::string>> values;
  // ExecStart and the like.
  std::map<std::string, std::vector<UnitCommand>> commands;

  // The first item; empty where there is none.
  std::string One(const std::string& name) const;
  // Empty where there is none.
  const std::vector<std::string>& All(const std::string& name) const;
};

// Names of properties, each with its D-Bus signature.
using BusTypes = absl::Span<const std::pair<absl::string_view, absl::string_view>>;

// Reads an a{sv} (GetAll's answer) at the message's read position. Properties of other types are skipped. Where `only`
// names any, all others are skipped, and one that has another signature is malformed. Negative errno: malformed.
int ReadBusProperties(sd_bus_message* message, BusProperties* properties, BusTypes only = {});

// Returns UnitFileState, but "enabled" for an init script that starts at boot. systemd calls every init script
// "generated".
std::string UnitFileStateOf(const BusProperties& properties);

// Fills in all but `unit`, the digests of `facts` (their paths are set), and environment files. Secrets among
// the settings are masked: in Environment by their names, in commands as far as an argument NAME=VALUE tells.
void SetFromProperties(const BusProperties& properties, UnitState* state);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_UNIT_UNIT_READER_H_
