#include "agent/act/lease/lease_store.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/fields.h"
#include "agent/act/outcome.h"
#include "agent/json_file.h"
#include "agent/restart_sequence.h"
#include "common/drill/actions.h"
#include "common/file.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kSuffix = ".json";
constexpr int kMostLeases = 1000;

absl::Status ReadLease(const std::string& path, const std::string& lease_id, v1::LeaseRecord* record) {
  const absl::Status read = ReadJsonFile(path, record);
  if (!read.ok()) return read;
  const v1::LeaseFact& lease = record->lease();
  const bool known = IsCibLease(lease) || IsLbLease(lease) || FaultOf(lease).has_value();
  if (lease.id() == lease_id && known && lease.has_ends_at()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(path,
                   " is damaged or from another version (its id, kind or expiry is "
                   "invalid): follow 'A damaged state file' in /usr/share/doc/jettyfleet*/runbook.md"));
}

}  // namespace

LeaseStore::LeaseStore(const std::string& state_dir)
    : directory_(absl::StrCat(state_dir, "/leases")), boot_id_(BootId("unknown")) {}

absl::Status LeaseStore::Open() {
  if (const absl::Status made = MakeDirectory(directory_); !made.ok()) return made;
  return Reload();
}

absl::Status LeaseStore::Reload() {
  std::error_code error;
  const std::vector<std::filesystem::path> paths = PathsIn(directory_, &error);
  if (error == std::errc::no_such_file_or_directory) {
    leases_.clear();
    return absl::NotFoundError(absl::StrCat(directory_, " does not exist: no lease has been created on this host"));
  }
  if (error) return absl::UnavailableError(absl::StrCat("cannot read ", directory_, ": ", error.message()));
  absl::Status first_problem;
  std::map<std::string, v1::LeaseRecord> found;
  for (const std::filesystem::path& path : paths) {
    const std::string lease_id = path.stem().string();
    // Anything else is a file in the writing, or nothing of ours.
    if (path.extension().string() != kSuffix || !IsLeaseId(lease_id)) continue;
    if (found.size() >= kMostLeases) {
      return absl::ResourceExhaustedError(absl::StrCat(directory_, " holds more than ", kMostLeases, " leases"));
    }
    v1::LeaseRecord record;
    const absl::Status read = ReadLease(path.string(), lease_id, &record);
    if (absl::IsNotFound(read)) continue;  // removed meanwhile
    if (read.ok()) {
      found[lease_id] = std::move(record);
      continue;
    }
    if (first_problem.ok()) first_problem = read;
    if (const auto known = leases_.find(lease_id); known != leases_.end()) found[lease_id] = known->second;
  }
  leases_ = std::move(found);
  return first_problem;
}

bool LeaseStore::HasCibLease() const {
  return std::any_of(leases_.begin(), leases_.end(), [](const auto& held) { return IsCibLease(held.second.lease()); });
}

const v1::LeaseRecord* LeaseStore::Find(const std::string& lease_id) const {
  const auto found = leases_.find(lease_id);
  return found == leases_.end() ? nullptr : &found->second;
}

const v1::LeaseRecord* LeaseStore::FindServer(absl::string_view kind, const std::string& backend,
                                              const std::string& server) const {
  for (const auto& [id, record] : leases_) {
    if (record.lease().kind() == kind && record.backend() == backend && record.server() == server) return &record;
  }
  return nullptr;
}

absl::Status LeaseStore::Save(v1::LeaseRecord record) {
  record.set_schema(kStateSchema);
  record.set_boot_id(boot_id_);
  const std::string lease_id = record.lease().id();
  if (leases_.size() >= kMostLeases && leases_.count(lease_id) == 0) {
    return absl::ResourceExhaustedError(absl::StrCat("this host holds ", kMostLeases, " leases already"));
  }
  if (const absl::Status written = WriteJsonFile(PathOf(lease_id), record); !written.ok()) return written;
  leases_[lease_id] = std::move(record);
  return absl::OkStatus();
}

absl::Status LeaseStore::Remove(const std::string& lease_id) {
  const absl::Status removed = RemoveFile(PathOf(lease_id));
  if (removed.ok()) leases_.erase(lease_id);
  return removed;
}

std::string LeaseStore::PathOf(const std::string& lease_id) const {
  return absl::StrCat(directory_, "/", lease_id, kSuffix);
}

ActionLog::ActionLog(const std::string& state_dir) : path_(absl::StrCat(state_dir, "/actions.json")) {}

absl::Status ActionLog::Open() {
  v1::AgentState state;
  const absl::Status read = ReadJsonFile(path_, &state);
  if (!read.ok() && !absl::IsNotFound(read)) {
    saved_ = false;
    return damaged_ = read;
  }
  state_ = std::move(state);
  return absl::OkStatus();
}

absl::Status ActionLog::Obey(const std::string& coordinator, uint64_t epoch) {
  if (coordinator == state_.coordinator()) return RaiseEpoch(epoch);
  state_.set_coordinator(coordinator);
  state_.set_highest_epoch(epoch);
  return Save();
}

absl::Status ActionLog::RaiseEpoch(uint64_t epoch) {
  if (epoch <= state_.highest_epoch()) return Flush();
  state_.set_highest_epoch(epoch);
  return Save();
}

absl::Status ActionLog::Flush() { return saved_ ? absl::OkStatus() : Save(); }

const v1::ActionResult* ActionLog::Find(const std::string& action_id) const {
  const auto found = std::find_if(state_.done().begin(), state_.done().end(),
                                  [&](const v1::ActionResult& result) { return result.action_id() == action_id; });
  return found == state_.done().end() ? nullptr : &*found;
}

absl::Status ActionLog::NoteBegun(const std::string& action_id, absl::Time began_at) {
  v1::ActionResult unknown =
      Failed("the agent stopped during this action; its effect is unknown until the agent reports again");
  unknown.set_action_id(action_id);
  *unknown.mutable_began_at() = ToProto(began_at);
  *unknown.mutable_ended_at() = ToProto(began_at);
  const absl::Status noted = Add(unknown);
  if (noted.ok()) return noted;
  Forget(action_id);
  return absl::Status(noted.code(),
                      absl::StrCat("the action's start cannot be recorded, so nothing was done: ", noted.message()));
}

void ActionLog::Forget(const std::string& action_id) {
  google::protobuf::RepeatedPtrField<v1::ActionResult>& done = *state_.mutable_done();
  done.erase(std::remove_if(done.begin(), done.end(),
                            [&](const v1::ActionResult& result) { return result.action_id() == action_id; }),
             done.end());
}

absl::Status ActionLog::Add(const v1::ActionResult& result) {
  Forget(result.action_id());
  *state_.add_done() = result;
  const int surplus = state_.done_size() - kRememberedActions;
  if (surplus > 0) state_.mutable_done()->DeleteSubrange(0, surplus);
  return Save();
}

absl::Status ActionLog::Save() {
  if (!damaged_.ok()) return damaged_;
  state_.set_schema(kStateSchema);
  const absl::Status written = WriteJsonFile(path_, state_);
  saved_ = written.ok();
  return written;
}

}  // namespace jettyfleet
