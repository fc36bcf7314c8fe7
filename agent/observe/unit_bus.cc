#include "agent/observe/unit_bus.h"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/inspect/unit/unit_reader.h"
#include "common/log.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kAnswerTimeout = absl::Seconds(5);
constexpr absl::Duration kFirstBackoff = absl::Milliseconds(200);
constexpr absl::Duration kLongestBackoff = absl::Seconds(30);
// systemd walks through all its folders to list unit files, and an operation asks for units several times a second.
constexpr std::chrono::seconds kUnitFilesCount(10);

std::string UnitOfPath(const char* path) {
  char* name = nullptr;
  if (path == nullptr || sd_bus_path_decode(path, kUnitPathPrefix, &name) <= 0) return "";
  std::string unit = name;
  free(name);
  return unit;
}

absl::Status ErrorOf(sd_bus_message* answer) {
  const sd_bus_error* const error = sd_bus_message_get_error(answer);
  if (error == nullptr) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("systemd: ", error->message != nullptr ? error->message : error->name));
}

// The first string of each struct in the array.
int ReadNames(sd_bus_message* answer, bool unit_files, std::set<std::string>* names) {
  const char* const type = unit_files ? "ss" : "ssssssouso";
  int result = sd_bus_message_enter_container(answer, 'a', unit_files ? "(ss)" : "(ssssssouso)");
  while (result >= 0 && (result = sd_bus_message_enter_container(answer, 'r', type)) > 0) {
    const char* name = nullptr;
    result = sd_bus_message_read(answer, "s", &name);
    if (result < 0) break;
    // A unit file is listed by its path.
    const char* const slash = strrchr(name, '/');
    names->insert(slash != nullptr ? slash + 1 : name);
    result = sd_bus_message_skip(answer, type + 1);
    if (result >= 0) result = sd_bus_message_exit_container(answer);
  }
  return result;
}

constexpr std::pair<absl::string_view, absl::string_view> kUnitProperties[] = {{"ActiveEnterTimestamp", "t"},
                                                                               {"ActiveExitTimestamp", "t"},
                                                                               {"ActiveState", "s"},
                                                                               {"ControlGroup", "s"},
                                                                               {"DropInPaths", "as"},
                                                                               {"ExecMainCode", "i"},
                                                                               {"ExecMainExitTimestamp", "t"},
                                                                               {"ExecMainStatus", "i"},
                                                                               {"FragmentPath", "s"},
                                                                               {"InactiveExitTimestamp", "t"},
                                                                               {"InvocationID", "ay"},
                                                                               {"LoadState", "s"},
                                                                               {"MainPID", "u"},
                                                                               {"NRestarts", "u"},
                                                                               {"Result", "s"},
                                                                               {"SourcePath", "s"},
                                                                               {"SubState", "s"},
                                                                               {"TimeoutStopUSec", "t"},
                                                                               {"UnitFileState", "s"},
                                                                               {"WantedBy", "as"}};

// `otherwise`: the message does not have it.
uint64_t NumberOf(const BusProperties& read, const char* name, uint64_t otherwise = 0) {
  uint64_t number = 0;
  return absl::SimpleAtoi(read.One(name), &number) ? number : otherwise;
}

// Java exits with 143 when it is told to stop, which systemd calls a failure of a unit without SuccessExitStatus=143. One
// that nobody had told systemd to stop has ended before its unit left "active".
bool WasStopped(const v1::UnitFact& fact, const BusProperties& read) {
  constexpr uint32_t kStopped = 128 + SIGTERM;
  const uint64_t stopping_since = NumberOf(read, "ActiveExitTimestamp");
  return fact.active_state() == "failed" && fact.result() == "exit-code" &&
         NumberOf(read, "ExecMainStatus") == kStopped && stopping_since > 0 &&
         stopping_since < NumberOf(read, "ExecMainExitTimestamp");
}

// Reads an a{sv} of unit or service properties (GetAll's answer, or the changed ones of PropertiesChanged) at the
// message's read position. Properties that a UnitFact has no place for are skipped. A stop that was
// asked for has not failed, whatever systemd makes of Java's exit status. Negative errno: malformed.
int ReadUnitProperties(sd_bus_message* message, v1::UnitFact* fact) {
  BusProperties read;
  const int result = ReadBusProperties(message, &read, kUnitProperties);
  if (result < 0) return result;
  const auto has = [&read](const char* name) { return read.values.contains(name); };
  if (has("LoadState")) fact->set_load_state(read.One("LoadState"));
  if (has("ActiveState")) fact->set_active_state(read.One("ActiveState"));
  if (has("SubState")) fact->set_sub_state(read.One("SubState"));
  if (has("Result")) fact->set_result(read.One("Result"));
  if (has("UnitFileState")) fact->set_unit_file_state(UnitFileStateOf(read));
  if (has("FragmentPath")) fact->set_fragment_path(read.One("FragmentPath"));
  if (has("ControlGroup")) fact->set_control_group(read.One("ControlGroup"));
  if (has("InvocationID")) fact->set_invocation_id(read.One("InvocationID"));
  fact->set_main_exit_kind(NumberOf(read, "ExecMainCode", fact->main_exit_kind()));
  fact->set_main_exit_status(NumberOf(read, "ExecMainStatus", fact->main_exit_status()));
  const std::vector<std::string>& drop_ins = read.All("DropInPaths");
  if (has("DropInPaths")) fact->mutable_drop_ins()->Assign(drop_ins.begin(), drop_ins.end());
  fact->set_main_pid(NumberOf(read, "MainPID", fact->main_pid()));
  fact->set_restarts(NumberOf(read, "NRestarts", fact->restarts()));
  const uint64_t active_since = NumberOf(read, "ActiveEnterTimestamp");
  if (active_since > 0) *fact->mutable_active_since() = ToProto(absl::FromUnixMicros(active_since));
  const uint64_t started_at = NumberOf(read, "InactiveExitTimestamp");
  if (started_at > 0) *fact->mutable_started_at() = ToProto(absl::FromUnixMicros(started_at));
  if (has("TimeoutStopUSec")) fact->clear_stop_timeout();
  // An infinite timeout is read as the word "infinity", which gives zero here.
  const uint64_t stop_timeout = NumberOf(read, "TimeoutStopUSec");
  if (stop_timeout > 0) *fact->mutable_stop_timeout() = ToProto(absl::Microseconds(stop_timeout));
  if (WasStopped(*fact, read)) {
    fact->set_active_state("inactive");
    fact->set_sub_state("dead");
    fact->set_result("success");
  }
  return result;
}

}  // namespace

UnitBus::UnitBus(Loop& loop, Open open, Handlers handlers)
    : loop_(loop), open_(std::move(open)), handlers_(std::move(handlers)), backoff_(kFirstBackoff) {}

UnitBus::~UnitBus() { sd_bus_close_unref(bus_); }

void UnitBus::Start() { Connect(); }

void UnitBus::Connect() {
  reconnect_.reset();
  files_count_until_ = {};
  sd_bus* bus = nullptr;
  int result = open_(&bus);
  bus_ = bus;
  if (result >= 0) result = sd_bus_set_method_call_timeout(bus_, absl::ToInt64Microseconds(kAnswerTimeout));
  if (result >= 0) result = sd_bus_attach_event(bus_, loop_.event(), SD_EVENT_PRIORITY_NORMAL);
  if (result >= 0) result = AddMatches();
  if (result < 0) return Lose(absl::StrCat("no system bus: ", strerror(-result)));
  Subscribe();
  // Calls are answered in order: whatever is listed from here on is already subscribed to.
  if (bus_ != nullptr) handlers_.on_connected();
}

int UnitBus::AddMatches() {
  // Matched inside sd-bus itself, without asking the bus.
  int result = sd_bus_match_signal(bus_, nullptr, nullptr, "/org/freedesktop/DBus/Local", "org.freedesktop.DBus.Local",
                                   "Disconnected", &UnitBus::OnDisconnected, this);
  for (const char* const signal : {"UnitNew", "UnitRemoved", "Reloading", "UnitFilesChanged"}) {
    if (result < 0) return result;
    result = sd_bus_match_signal_async(bus_, nullptr, kSystemdName, kSystemdManagerPath, kSystemdManager, signal,
                                       &UnitBus::OnManagerSignal, nullptr, this);
  }
  if (result < 0) return result;
  // For all units: D-Bus cannot match the beginning of a path's last element, and a match for each unit would leave a
  // gap between a unit's coming and its match. Units change seldom.
  return sd_bus_add_match_async(bus_, nullptr,
                                "type='signal',sender='org.freedesktop.systemd1',"
                                "interface='org.freedesktop.DBus.Properties',member='PropertiesChanged',"
                                "path_namespace='/org/freedesktop/systemd1/unit'",
                                &UnitBus::OnPropertiesChanged, nullptr, this);
}

void UnitBus::Subscribe() {
  subscribed_ = true;  // until systemd says otherwise
  sd_bus_message* call = nullptr;
  const int made =
      sd_bus_message_new_method_call(bus_, &call, kSystemdName, kSystemdManagerPath, kSystemdManager, "Subscribe");
  Ask(made, call, [this](sd_bus_message* answer) {
    subscribed_ = ErrorOf(answer).ok() ||
                  sd_bus_message_is_method_error(answer, "org.freedesktop.systemd1.AlreadySubscribed") > 0;
  });
}

void UnitBus::ListNames(const std::string& pattern, std::function<void(Names)> done) {
  // systemd may have been away from the bus when it was asked.
  if (!subscribed_) Subscribe();
  const auto now = std::chrono::steady_clock::now();
  if (!files_.ok() || now >= files_count_until_) {
    files_count_until_ = now + kUnitFilesCount;
    List(/*unit_files=*/true, pattern, [this](Names files) { files_ = std::move(files); });
  }
  // Calls are answered in order.
  List(/*unit_files=*/false, pattern, [this, done = std::move(done)](Names names) {
    if (!files_.ok()) return done(files_);
    if (!names.ok()) return done(std::move(names));
    if (complained_) LogInfo("systemd is reachable again");
    complained_ = false;
    backoff_ = kFirstBackoff;
    names->insert(files_->begin(), files_->end());
    done(std::move(names));
  });
}

void UnitBus::List(bool unit_files, const std::string& pattern, std::function<void(Names)> done) {
  sd_bus_message* call = nullptr;
  int made = sd_bus_message_new_method_call(bus_, &call, kSystemdName, kSystemdManagerPath, kSystemdManager,
                                            unit_files ? "ListUnitFilesByPatterns" : "ListUnitsByPatterns");
  if (made >= 0) made = sd_bus_message_append(call, "asas", 0, 1, pattern.c_str());
  Ask(made, call, [unit_files, done = std::move(done)](sd_bus_message* answer) {
    if (absl::Status status = ErrorOf(answer); !status.ok()) return done(std::move(status));
    std::set<std::string> names;
    if (ReadNames(answer, unit_files, &names) < 0) {
      return done(absl::InternalError("systemd lists units in an unexpected form"));
    }
    done(std::move(names));
  });
}

void UnitBus::ReadUnit(const std::string& unit, std::function<void(absl::StatusOr<v1::UnitFact>)> done) {
  sd_bus_message* call = nullptr;
  int made = sd_bus_message_new_method_call(bus_, &call, kSystemdName, UnitObjectPath(unit).c_str(),
                                            kPropertiesInterface, "GetAll");
  // An empty interface asks for the properties of all: unit's and service's in one answer.
  if (made >= 0) made = sd_bus_message_append(call, "s", "");
  Ask(made, call, [unit, done = std::move(done)](sd_bus_message* answer) {
    if (absl::Status status = ErrorOf(answer); !status.ok()) return done(std::move(status));
    v1::UnitFact fact;
    fact.set_unit(unit);
    if (ReadUnitProperties(answer, &fact) < 0) {
      return done(absl::InternalError("systemd answered with properties of unexpected types"));
    }
    done(std::move(fact));
  });
}

void UnitBus::Ask(int made, sd_bus_message* call, OnAnswer on_answer) {
  sd_bus_slot* slot = nullptr;
  auto* const pending = new Call{this, std::move(on_answer)};
  const int sent = made < 0 ? made : sd_bus_call_async(bus_, &slot, call, &UnitBus::OnAnswered, pending, 0);
  sd_bus_message_unref(call);
  if (sent < 0) {
    delete pending;
    return LoseSoon(absl::StrCat("D-Bus: ", strerror(-sent)));
  }
  // sd-bus owns the slot, and with it the call, until it is answered or the connection goes.
  sd_bus_slot_set_destroy_callback(slot, [](void* owned) { delete static_cast<Call*>(owned); });
  sd_bus_slot_set_floating(slot, 1);
  sd_bus_slot_unref(slot);
}

int UnitBus::OnAnswered(sd_bus_message* message, void* userdata, sd_bus_error*) {
  const Call* const call = static_cast<Call*>(userdata);
  // A connection that goes answers its calls with errors of its own; on_lost says it once for all.
  if (call->bus->lose_ == nullptr && sd_bus_is_open(call->bus->bus_) > 0) call->on_answer(message);
  return 0;
}

void UnitBus::LoseSoon(std::string why) {
  if (lose_ != nullptr) return;
  lose_ = loop_.After(absl::ZeroDuration(), [this, why = std::move(why)] { Lose(why); });
}

void UnitBus::Lose(const std::string& why) {
  lose_.reset();
  bus_ = sd_bus_close_unref(bus_);
  if (!complained_) {
    LogWarning(absl::StrCat("systemd cannot be reached, so the state of the units is unknown: ", why));
    complained_ = true;
  }
  reconnect_ = loop_.After(
      backoff_, [this] { Connect(); }, backoff_ / 10);
  backoff_ = std::min(backoff_ * 2, kLongestBackoff);
  handlers_.on_lost(why);
}

int UnitBus::OnDisconnected(sd_bus_message*, void* bus, sd_bus_error*) {
  static_cast<UnitBus*>(bus)->LoseSoon("the system bus has closed the connection");
  return 0;
}

int UnitBus::OnPropertiesChanged(sd_bus_message* message, void* userdata, sd_bus_error*) {
  const UnitBus* const self = static_cast<UnitBus*>(userdata);
  const std::string unit = UnitOfPath(sd_bus_message_get_path(message));
  const char* interface = nullptr;
  if (unit.empty() || sd_bus_message_read(message, "s", &interface) < 0) return 0;
  self->handlers_.on_properties(unit, [message](v1::UnitFact* fact) { return ReadUnitProperties(message, fact); });
  return 0;
}

int UnitBus::OnManagerSignal(sd_bus_message* message, void* userdata, sd_bus_error*) {
  UnitBus* const self = static_cast<UnitBus*>(userdata);
  const std::string signal = sd_bus_message_get_member(message);
  if (signal != "UnitNew" && signal != "UnitRemoved") {
    self->files_count_until_ = {};
    self->handlers_.on_reloaded();
    return 0;
  }
  const char* unit = nullptr;
  if (sd_bus_message_read(message, "s", &unit) >= 0) self->handlers_.on_unit(signal, unit);
  return 0;
}

bool IsJettyUnit(const std::string& name) {
  return absl::StartsWith(name, "jetty") && !absl::StartsWith(name, "jettyfleet-") &&
         absl::EndsWith(name, ".service") && !absl::EndsWith(name, "@.service");
}

}  // namespace jettyfleet
