// The records that desks write and take up again; those of decisions come from hold/reach.h. Pure.
#ifndef JETTYFLEET_COORDINATOR_JOURNAL_RECORDS_H_
#define JETTYFLEET_COORDINATOR_JOURNAL_RECORDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/journal/journal.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// The fields that every record has. An empty id or cluster: the record is about none.
struct RecordHead {
  absl::Time at;
  std::string operation_id;
  std::string cluster;
  std::string who;
  std::string why;
};

v1::JournalRecord EventRecord(const RecordHead& head, const std::string& host, const std::string& text);
v1::JournalRecord OperationBeganRecord(const RecordHead& head, const v1::DrillSpec& spec);
v1::JournalRecord ResumedRecord(const RecordHead& head, const v1::OperationResumed& how);
v1::JournalRecord StopRecord(const RecordHead& head, v1::ResultCode code, const std::string& reason);
// The storing of the description, which belongs to no operation, and then the apply's beginning.
std::vector<v1::JournalRecord> ApplyBeganRecords(const RecordHead& head, const v1::ClusterDescription& description,
                                                 bool allow_disruption);
v1::JournalRecord ApplyEndedRecord(const RecordHead& head, const absl::Status& status);
v1::JournalRecord RouteBeganRecord(const RecordHead& head, const std::string& what,
                                   const std::vector<std::string>& nodes);
v1::JournalRecord RouteEndedRecord(const RecordHead& head, const absl::Status& status);

// The records of every drill and rollout, or else of every apply, that has begun and not ended, by operation id. A
// coordinator reads them at its start.
absl::StatusOr<std::vector<std::vector<v1::JournalRecord>>> UnfinishedOperations(
    const Journal& journal, v1::JournalRecord::KindCase began = v1::JournalRecord::kOperationBegan);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_JOURNAL_RECORDS_H_
