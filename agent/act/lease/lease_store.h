// What this agent must not forget: the leases that it has armed, whom it obeys, and the results of what it did.
#ifndef JETTYFLEET_AGENT_ACT_LEASE_LEASE_STORE_H_
#define JETTYFLEET_AGENT_ACT_LEASE_LEASE_STORE_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {

inline constexpr absl::string_view kEvictLease = "evict";
inline constexpr absl::string_view kStandbyLease = "standby";
inline constexpr absl::string_view kLbServerLease = "lb-server";
inline constexpr absl::string_view kLbWeightLease = "lb-weight";

// Each record is of one of these two sorts, or a fault's (common/drill/actions.h). Those in the CIB end there; the
// others are on this host and end by its systemd timers.
inline bool IsCibLease(const v1::LeaseFact& lease) {
  return lease.kind() == kEvictLease || lease.kind() == kStandbyLease;
}
inline bool IsLbLease(const v1::LeaseFact& lease) {
  return lease.kind() == kLbServerLease || lease.kind() == kLbWeightLease;
}

// STATE_DIR/leases/. The agent and the one-shots each have one on the same directory: what another process adds or
// removes is seen after Reload. Loop thread only; calls block for a sync.
class LeaseStore {
 public:
  explicit LeaseStore(const std::string& state_dir);

  // Makes the directory where it is missing and reads what is in it.
  absl::Status Open();
  // Reads again. DataLoss names the first damaged file; the others are read all the same, and a lease whose file can
  // no longer be read stays as it was known. NotFound: there is no such directory.
  absl::Status Reload();

  const std::map<std::string, v1::LeaseRecord>& leases() const { return leases_; }
  bool HasCibLease() const;
  // Null: none.
  const v1::LeaseRecord* Find(const std::string& lease_id) const;
  // `kind`: kLbServerLease or kLbWeightLease; a server may be under one of each.
  const v1::LeaseRecord* FindServer(absl::string_view kind, const std::string& backend,
                                    const std::string& server) const;

  // Fills in schema and boot id. Any error: the lease is not durable and must not be used.
  absl::Status Save(v1::LeaseRecord record);
  // Needs no space. OK too when there is none.
  absl::Status Remove(const std::string& lease_id);

  const std::string& directory() const { return directory_; }
  const std::string& boot_id() const { return boot_id_; }

 private:
  std::string PathOf(const std::string& lease_id) const;

  const std::string directory_;
  const std::string boot_id_;
  std::map<std::string, v1::LeaseRecord> leases_;
};

// What this agent must not forget about the actions it was given: whom it obeys, and the results of what it did.

inline constexpr int kRememberedActions = 1000;

// STATE_DIR/actions.json, rewritten whole. Owned by the Actor; loop thread only; calls block for a sync.
class ActionLog {
 public:
  explicit ActionLog(const std::string& state_dir);

  // DataLoss: the file is damaged or another version's; the message says what to do. It is left as it is: nothing is
  // durable then, and Obey, RaiseEpoch, Flush and Add say so.
  absl::Status Open();

  uint64_t highest_epoch() const { return state_.highest_epoch(); }
  const std::string& coordinator() const { return state_.coordinator(); }
  // Obeyed from now on: remembered at once, and durable when OK.
  absl::Status Obey(const std::string& coordinator, uint64_t epoch);
  // The same coordinator's: higher than ever before.
  absl::Status RaiseEpoch(uint64_t epoch);
  // Whether everything that is remembered is on the disk; tries once more where it is not.
  absl::Status Flush();

  // Null: not done, or too long ago.
  const v1::ActionResult* Find(const std::string& action_id) const;
  // Before something that must not be done twice: from now on, and after this agent's death, the id has been done, with
  // an effect that is not known until Add tells it. Not OK: it is not durable, and nothing is remembered.
  absl::Status NoteBegun(const std::string& action_id, absl::Time began_at);
  // Remembered at once, and durable when OK. Takes the place of an earlier result of that id.
  absl::Status Add(const v1::ActionResult& result);

 private:
  // In memory.
  void Forget(const std::string& action_id);
  absl::Status Save();

  const std::string path_;
  v1::AgentState state_;
  bool saved_ = true;
  absl::Status damaged_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_LEASE_LEASE_STORE_H_
