// The coordinator's durable memory, behind an interface so that etcd can stand where SQLite does.
#ifndef JETTYFLEET_COORDINATOR_JOURNAL_JOURNAL_H_
#define JETTYFLEET_COORDINATOR_JOURNAL_JOURNAL_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

inline constexpr uint32_t kJournalSchema = 1;

// What a record is for decides what it may cost: undo records may use the reserve that is kept for a full disk.
enum class RecordUse { kOrdinary, kUndo };

// Core thread only. Calls block for the length of a commit (0.24 ms measured); nothing else in the coordinator may.
class Journal {
 public:
  using Visitor = std::function<bool(const v1::JournalRecord&)>;

  virtual ~Journal() = default;

  // Appends all or nothing; on OK everything is durable and `sequence` and `schema` are set in each record, in order.
  // ResourceExhausted: the disk is full (kUndo: and so is the reserve). Any error: nothing was appended.
  virtual absl::Status Append(std::vector<v1::JournalRecord>* records, RecordUse use) = 0;

  // Calls `visit` for every record with a sequence above `after`, ascending, until it returns false.
  // DataLoss: a record cannot be parsed or has a newer schema; the message names its sequence.
  virtual absl::Status Read(uint64_t after, const Visitor& visit) const = 0;

  // What a start has to know of before: all records of each cluster's newest drill, rollout or apply, unless that has
  // ended. Others may be among them.
  virtual absl::Status ReadUnended(const Visitor& visit) const { return Read(0, visit); }

  // As Read, of one operation.
  virtual absl::Status ReadOperation(const std::string& operation_id, const Visitor& visit) const = 0;

  // As Read, of one cluster and of what is about none.
  virtual absl::Status ReadCluster(const std::string& cluster, uint64_t after, const Visitor& visit) const = 0;

  // How drills and rollouts began, with a sequence below `before` (0: of all), newest first, until `visit` returns
  // false. An empty `cluster` stands for every one.
  virtual absl::Status ReadBeginnings(const std::string& cluster, uint64_t before, const Visitor& visit) const = 0;

  // Where to read on so that nothing is missed which happened since `since`, nor any of the `newest` records (0: none)
  // that are no details of an operation. `cluster` as for ReadCluster; empty: of all. It may be too early.
  virtual uint64_t Before(const std::string&, uint32_t, absl::Time) const { return 0; }

  // 0 when empty.
  virtual uint64_t LastSequence() const = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_JOURNAL_JOURNAL_H_
