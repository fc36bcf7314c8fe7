// Stores beside the journal: for the coordinator's identity and orders, for notes of desks, and for what is kept of
// operations.
#ifndef JETTYFLEET_COORDINATOR_JOURNAL_STORES_H_
#define JETTYFLEET_COORDINATOR_JOURNAL_STORES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "proto/description.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

inline constexpr std::size_t kLongestRequestKey = 512;
inline constexpr std::size_t kLargestAnswerBytes = 64 << 10;
inline constexpr int64_t kMostStoredAnswers = 10'000;
inline constexpr absl::Duration kStoredAnswerLifetime = absl::Hours(24);

// Core thread only (main's before that thread starts). Calls block for the length of a commit. What a call answered
// with OK is durable. ResourceExhausted: the disk is full. DataLoss: what was stored cannot be read.
class FleetStore {
 public:
  virtual ~FleetStore() = default;

  // This coordinator's identity: made with its state, the same for ever after.
  virtual absl::StatusOr<std::string> CoordinatorUuid() = 0;

  // One more than before. A new journal counts from 1: its coordinator must not outrank the real one because somebody
  // forgot to mount a disk. Durable before it is returned: two starts never share an epoch. A full disk does not stop
  // it while the reserve for undo lasts, because a coordinator that cannot start cannot undo.
  virtual absl::StatusOr<uint64_t> NextEpoch() = 0;

  // For who takes over from a coordinator that is gone: more than before, than `obeyed`, and no less than the clock's
  // seconds since 1970. Durable as above.
  virtual absl::StatusOr<uint64_t> RaiseEpoch(uint64_t obeyed) = 0;

  // Replaces the earlier description of the same cluster. InvalidArgument: it names no cluster.
  virtual absl::Status StoreDescription(const v1::ClusterDescription& description) = 0;

  // The last one of every cluster, by name.
  virtual absl::StatusOr<std::vector<v1::ClusterDescription>> Descriptions() = 0;

  // What a mutation was answered, so that its repetition gets the same answer. `key` is the request id together with
  // whatever else must agree (method, caller); 1 to kLongestRequestKey bytes. Kept for kStoredAnswerLifetime and for
  // the newest kMostStoredAnswers requests. InvalidArgument: key or answer has no acceptable size.
  virtual absl::Status RememberAnswer(const std::string& key, const std::string& answer) = 0;

  // nullopt: never answered, or too long ago.
  virtual absl::StatusOr<std::optional<std::string>> FindAnswer(const std::string& key) = 0;
};

// What desks remember beside the journal: the newest value of each key.

// Core thread only (main's before that thread starts). Calls block for the length of a commit; what was answered with
// OK is durable. ResourceExhausted: the disk is full. DataLoss: what was stored cannot be read.
class NoteStore {
 public:
  virtual ~NoteStore() = default;

  // By key: the value from now on; nullopt: none, also where there was none. All or nothing, in one commit.
  using Changes = std::map<std::string, std::optional<std::string>>;
  virtual absl::Status Change(const Changes& changes) = 0;
  absl::Status Put(const std::string& key, const std::string& value) { return Change({{key, value}}); }
  absl::Status Remove(const std::string& key) { return Change({{key, std::nullopt}}); }
  // Every one whose key begins with `prefix`, which is not empty.
  virtual absl::Status RemoveAll(const std::string& prefix) = 0;
  // Those whose keys begin with `prefix`, by what follows it.
  virtual absl::StatusOr<std::map<std::string, std::string>> All(const std::string& prefix) = 0;

  // The value of one key; nullopt: there is none.
  absl::StatusOr<std::optional<std::string>> Get(const std::string& key) {
    const auto found = All(key);
    if (!found.ok()) return found.status();
    return found->contains("") ? std::optional<std::string>(found->at("")) : std::nullopt;
  }
  // The value of one key as a number; nullopt also where it is none.
  absl::StatusOr<std::optional<int64_t>> GetInt(const std::string& key) {
    const auto text = Get(key);
    if (!text.ok()) return text.status();
    int64_t number = 0;
    return absl::SimpleAtoi(text->value_or(""), &number) ? std::optional<int64_t>(number) : std::nullopt;
  }
};

// What is kept of operations beside their records, and which operations are kept at all.

inline constexpr std::size_t kLargestSecondsBytes = 2 << 20;

// One operation as far as deciding on its removal needs it.
struct KeptOperation {
  // An act is what has no beginning and no end of its own: a restoration, recover at once.
  enum class Kind { kDrill, kRollout, kApply, kRoute, kAct };

  std::string id;
  std::string cluster;
  Kind kind = Kind::kAct;
  bool ended = false;  // its last record says so; always for acts
  absl::Time last_at;  // of its last record
  uint64_t last_sequence = 0;
};

// Core thread only (main's before that thread starts). Calls block for the length of a commit. ResourceExhausted: the
// disk is full. DataLoss: what was stored cannot be read.
class HistoryStore {
 public:
  virtual ~HistoryStore() = default;

  // Replaces what was stored of the same operation. InvalidArgument: no id, or more than kLargestSecondsBytes.
  virtual absl::Status StoreSeconds(const std::string& operation_id, const std::vector<v1::TrafficSecond>& seconds) = 0;

  // Empty: none were stored.
  virtual absl::StatusOr<std::vector<v1::TrafficSecond>> FindSeconds(const std::string& operation_id) = 0;

  // All of them, the one with the newest record last.
  virtual absl::StatusOr<std::vector<KeptOperation>> Operations() = 0;

  // Removes their records and seconds, all or nothing. FailedPrecondition: one holds the journal's last record, whose
  // number must not be given again.
  virtual absl::Status Remove(const std::vector<std::string>& operation_ids) = 0;

  // Removes events that belong to no operation and are older than `before`, the oldest first. Returns how many;
  // `most`: there may be more.
  virtual absl::StatusOr<int> RemoveEvents(absl::Time before, int most) = 0;

  // The time up to which ages have been counted; InfinitePast: none is stored.
  virtual absl::StatusOr<absl::Time> CountedUntil() = 0;
  virtual absl::Status SetCountedUntil(absl::Time time) = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_JOURNAL_STORES_H_
