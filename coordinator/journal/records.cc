#include "coordinator/journal/records.h"

#include <map>
#include <utility>

#include "common/proto_time.h"
#include "common/result_codes.h"

namespace jettyfleet {
namespace {

v1::JournalRecord Headed(const RecordHead& head) {
  v1::JournalRecord record;
  *record.mutable_at() = ToProto(head.at);
  record.set_operation_id(head.operation_id);
  record.set_cluster(head.cluster);
  record.set_who(head.who);
  record.set_why(head.why);
  return record;
}

}  // namespace

v1::JournalRecord EventRecord(const RecordHead& head, const std::string& host, const std::string& text) {
  v1::JournalRecord record = Headed(head);
  record.mutable_host_event()->set_host(host);
  record.mutable_host_event()->set_text(text);
  return record;
}

v1::JournalRecord OperationBeganRecord(const RecordHead& head, const v1::DrillSpec& spec) {
  v1::JournalRecord record = Headed(head);
  *record.mutable_operation_began()->mutable_spec() = spec;
  return record;
}

v1::JournalRecord ResumedRecord(const RecordHead& head, const v1::OperationResumed& how) {
  v1::JournalRecord record = Headed(head);
  *record.mutable_operation_resumed() = how;
  return record;
}

v1::JournalRecord StopRecord(const RecordHead& head, v1::ResultCode code, const std::string& reason) {
  v1::JournalRecord record = Headed(head);
  *record.mutable_stop_requested() = MakeStop(code, reason);
  return record;
}

std::vector<v1::JournalRecord> ApplyBeganRecords(const RecordHead& head, const v1::ClusterDescription& description,
                                                 bool allow_disruption) {
  std::vector<v1::JournalRecord> records(2, Headed(head));
  records[0].clear_operation_id();
  *records[0].mutable_description_stored()->mutable_description() = description;
  *records[1].mutable_apply_began()->mutable_description() = description;
  records[1].mutable_apply_began()->set_allow_disruption(allow_disruption);
  return records;
}

v1::JournalRecord ApplyEndedRecord(const RecordHead& head, const absl::Status& status) {
  v1::JournalRecord record = Headed(head);
  record.mutable_apply_ended()->set_succeeded(status.ok());
  record.mutable_apply_ended()->set_reason(std::string(status.message()));
  return record;
}

v1::JournalRecord RouteBeganRecord(const RecordHead& head, const std::string& what,
                                   const std::vector<std::string>& nodes) {
  v1::JournalRecord record = Headed(head);
  record.mutable_route_began()->set_what(what);
  *record.mutable_route_began()->mutable_nodes() = {nodes.begin(), nodes.end()};
  return record;
}

v1::JournalRecord RouteEndedRecord(const RecordHead& head, const absl::Status& status) {
  v1::JournalRecord record = Headed(head);
  record.mutable_route_ended()->set_succeeded(status.ok());
  record.mutable_route_ended()->set_reason(std::string(status.message()));
  return record;
}

absl::StatusOr<std::vector<std::vector<v1::JournalRecord>>> UnfinishedOperations(const Journal& journal,
                                                                                 v1::JournalRecord::KindCase began) {
  std::map<std::string, std::vector<v1::JournalRecord>> unfinished;
  const absl::Status status = journal.ReadUnended([&unfinished, began](const v1::JournalRecord& record) {
    if (record.operation_id().empty()) return true;
    if (record.has_operation_began() || record.has_apply_began()) {
      // One at a time: what began before it on that cluster has ended, though the journal may have had no room for
      // that.
      std::erase_if(unfinished, [&record](const auto& entry) { return entry.second[0].cluster() == record.cluster(); });
    }
    if (record.kind_case() == began) {
      unfinished[record.operation_id()].push_back(record);
    } else if (record.has_operation_ended() || record.has_apply_ended()) {
      unfinished.erase(record.operation_id());
    } else if (const auto found = unfinished.find(record.operation_id()); found != unfinished.end()) {
      found->second.push_back(record);
    }
    return true;
  });
  if (!status.ok()) return status;
  std::vector<std::vector<v1::JournalRecord>> operations;
  for (auto& [id, records] : unfinished) operations.push_back(std::move(records));
  return operations;
}

}  // namespace jettyfleet
