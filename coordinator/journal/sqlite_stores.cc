#include "coordinator/journal/sqlite_stores.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "common/random.h"

namespace jettyfleet {
namespace {

absl::Status CheckKey(const std::string& key) {
  if (!key.empty() && key.size() <= kLongestRequestKey) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("a request's key must have 1 to ", kLongestRequestKey, " bytes, not ", key.size()));
}

// The first key after all that begin with `prefix`, which ends in a letter or the like.
std::string After(std::string prefix) {
  if (!prefix.empty()) ++prefix.back();
  return prefix;
}

// The first column of the first row; nullopt: there is no row.
absl::StatusOr<std::optional<std::string>> FirstBytes(const SqliteDatabase& database, const char* sql,
                                                      SqlValues values) {
  std::optional<std::string> first;
  const absl::Status read = database.Query(sql, values, [&first](const SqlRow& row) {
    first = std::string(row.Bytes(0));
    return false;
  });
  if (!read.ok()) return read;
  return first;
}

// The inner part reads the index alone; of each operation two rows are then looked at.
constexpr char kOperations[] = R"sql(
SELECT ends.operation_id, first.cluster, first.kind, last.kind, last.at_us, ends.last
FROM (SELECT operation_id, min(sequence) AS first, max(sequence) AS last
      FROM records WHERE operation_id <> '' GROUP BY operation_id) AS ends
JOIN records AS first ON first.sequence = ends.first
JOIN records AS last ON last.sequence = ends.last
ORDER BY ends.last
)sql";

// Drills and rollouts begin alike; their ids tell them apart (coordinator/server/rolling/operation_desk).
KeptOperation::Kind KindOf(absl::string_view id, absl::string_view first_record) {
  if (first_record == "operation_began") {
    return absl::StartsWith(id, "ro-") ? KeptOperation::Kind::kRollout : KeptOperation::Kind::kDrill;
  }
  if (first_record == "apply_began") return KeptOperation::Kind::kApply;
  if (first_record == "route_began") return KeptOperation::Kind::kRoute;
  return KeptOperation::Kind::kAct;
}

// Among the notes.
constexpr char kCountedUntil[] = "history-counted-until";

bool IsEnd(absl::string_view last_record) {
  return last_record == "operation_ended" || last_record == "apply_ended" || last_record == "route_ended";
}

}  // namespace

absl::Status SqliteFleetStore::EnsureIdentity() {
  const std::string uuid = RandomUuid();
  return database_.Write(RecordUse::kUndo, "INSERT OR IGNORE INTO identity (only_row, uuid, epoch) VALUES (1, ?, 0)",
                         {uuid});
}

absl::StatusOr<std::string> SqliteFleetStore::CoordinatorUuid() {
  if (absl::Status ensured = EnsureIdentity(); !ensured.ok()) return ensured;
  const absl::StatusOr<std::optional<std::string>> uuid = FirstBytes(database_, "SELECT uuid FROM identity", {});
  if (!uuid.ok()) return uuid.status();
  if (uuid->has_value()) return **uuid;
  return absl::DataLossError(absl::StrCat("journal ", database_.path(), ": the coordinator's identity is missing"));
}

absl::StatusOr<uint64_t> SqliteFleetStore::NextEpoch() { return EpochFrom(0); }

absl::StatusOr<uint64_t> SqliteFleetStore::RaiseEpoch(uint64_t obeyed) {
  return EpochFrom(std::max(static_cast<int64_t>(obeyed) + 1, absl::ToUnixSeconds(clock_.WallNow())));
}

absl::StatusOr<uint64_t> SqliteFleetStore::EpochFrom(int64_t least) {
  if (absl::Status ensured = EnsureIdentity(); !ensured.ok()) return ensured;
  int64_t epoch = 0;
  const absl::Status written = database_.Write(RecordUse::kUndo, [&] {
    const absl::Status counted = database_.Run("UPDATE identity SET epoch = MAX(epoch + 1, ?)", {least});
    if (!counted.ok()) return counted;
    const absl::StatusOr<int64_t> read = database_.QueryInt("SELECT epoch FROM identity");
    if (!read.ok()) return read.status();
    epoch = *read;
    return absl::OkStatus();
  });
  if (!written.ok()) return written;
  if (epoch <= 0) {
    return absl::DataLossError(absl::StrCat("journal ", database_.path(), ": invalid epoch ", epoch));
  }
  return static_cast<uint64_t>(epoch);
}

absl::Status SqliteFleetStore::StoreDescription(const v1::ClusterDescription& description) {
  if (description.cluster().empty()) return absl::InvalidArgumentError("the description names no cluster");
  return database_.Write(RecordUse::kOrdinary, "INSERT OR REPLACE INTO descriptions (cluster, payload) VALUES (?, ?)",
                         {description.cluster(), SqlBlob{description.SerializeAsString()}});
}

absl::StatusOr<std::vector<v1::ClusterDescription>> SqliteFleetStore::Descriptions() {
  std::vector<v1::ClusterDescription> descriptions;
  const auto take = [&](const SqlRow& row) -> absl::StatusOr<bool> {
    v1::ClusterDescription description;
    const absl::string_view payload = row.Bytes(1);
    if (!description.ParseFromArray(payload.data(), static_cast<int>(payload.size())) ||
        description.cluster() != row.Bytes(0)) {
      return absl::DataLossError(absl::StrCat("journal ", database_.path(), ": the description of cluster ",
                                              absl::CHexEscape(row.Bytes(0)),
                                              " cannot be read: restore a backup, or move the journal away"));
    }
    descriptions.push_back(std::move(description));
    return true;
  };
  const absl::Status read = database_.Query("SELECT cluster, payload FROM descriptions ORDER BY cluster", {}, take);
  if (!read.ok()) return read;
  return descriptions;
}

absl::Status SqliteFleetStore::RememberAnswer(const std::string& key, const std::string& answer) {
  if (absl::Status checked = CheckKey(key); !checked.ok()) return checked;
  if (answer.size() > kLargestAnswerBytes) {
    return absl::InvalidArgumentError(absl::StrCat("an answer of ", answer.size(), " bytes is too large to be stored"));
  }
  const absl::Time now = clock_.WallNow();
  return database_.Write(RecordUse::kOrdinary, [&] {
    // One less than may be kept: a row is about to be added.
    const absl::Status expired =
        database_.Run("DELETE FROM answers WHERE at_us <= ?1 OR number <= (SELECT max(number) FROM answers) - ?2",
                      {absl::ToUnixMicros(now - kStoredAnswerLifetime), kMostStoredAnswers - 1});
    if (!expired.ok()) return expired;
    return database_.Run("INSERT OR REPLACE INTO answers (key, at_us, answer) VALUES (?, ?, ?)",
                         {key, absl::ToUnixMicros(now), SqlBlob{answer}});
  });
}

absl::StatusOr<std::optional<std::string>> SqliteFleetStore::FindAnswer(const std::string& key) {
  if (absl::Status checked = CheckKey(key); !checked.ok()) return checked;
  return FirstBytes(database_, "SELECT answer FROM answers WHERE key = ? AND at_us > ?",
                    {key, absl::ToUnixMicros(clock_.WallNow() - kStoredAnswerLifetime)});
}

absl::Status SqliteNoteStore::Change(const Changes& changes) {
  return database_.Write(RecordUse::kOrdinary, [&] {
    for (const auto& [key, value] : changes) {
      absl::Status changed = value.has_value()
                                 ? database_.Run("INSERT OR REPLACE INTO notes (key, crc32, value) VALUES (?, ?, ?)",
                                                 {key, PayloadChecksum(*value), SqlBlob{*value}})
                                 : database_.Run("DELETE FROM notes WHERE key = ?", {key});
      if (!changed.ok()) return changed;
    }
    return absl::OkStatus();
  });
}

absl::Status SqliteNoteStore::RemoveAll(const std::string& prefix) {
  return database_.Write(RecordUse::kOrdinary, "DELETE FROM notes WHERE key >= ? AND key < ?", {prefix, After(prefix)});
}

absl::StatusOr<std::map<std::string, std::string>> SqliteNoteStore::All(const std::string& prefix) {
  std::map<std::string, std::string> notes;
  const auto take = [&](const SqlRow& row) -> absl::StatusOr<bool> {
    const std::string key(row.Bytes(0));
    std::string value(row.Bytes(2));
    if (PayloadChecksum(value) != row.Int(1)) {
      return absl::DataLossError(absl::StrCat("journal ", database_.path(), ": note ", key,
                                              " is damaged; restore a backup, or delete its row in table 'notes'"));
    }
    notes.emplace(key.substr(prefix.size()), std::move(value));
    return true;
  };
  const absl::Status read =
      database_.Query("SELECT key, crc32, value FROM notes WHERE key >= ? AND key < ?", {prefix, After(prefix)}, take);
  if (!read.ok()) return read;
  return notes;
}

absl::Status SqliteHistoryStore::StoreSeconds(const std::string& operation_id,
                                              const std::vector<v1::TrafficSecond>& seconds) {
  if (operation_id.empty()) return absl::InvalidArgumentError("the operation's id is empty");
  v1::TrafficSeconds all;
  *all.mutable_rows() = {seconds.begin(), seconds.end()};
  const std::string payload = all.SerializeAsString();
  if (payload.size() > kLargestSecondsBytes) {
    return absl::InvalidArgumentError(absl::StrCat("the per-second traffic record of operation ", operation_id, " has ",
                                                   payload.size(), " bytes; ", kLargestSecondsBytes, " is the limit"));
  }
  return database_.Write(RecordUse::kOrdinary,
                         "INSERT OR REPLACE INTO seconds (operation_id, crc32, payload) VALUES (?, ?, ?)",
                         {operation_id, PayloadChecksum(payload), SqlBlob{payload}});
}

absl::StatusOr<std::vector<v1::TrafficSecond>> SqliteHistoryStore::FindSeconds(const std::string& operation_id) {
  v1::TrafficSeconds all;
  const auto take = [&](const SqlRow& row) -> absl::StatusOr<bool> {
    const absl::string_view payload = row.Bytes(1);
    if (PayloadChecksum(payload) != row.Int(0) ||
        !all.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
      return absl::DataLossError(absl::StrCat("journal ", database_.path(),
                                              ": the per-second traffic record of operation ", operation_id,
                                              " is damaged; leave out --seconds, or restore a backup"));
    }
    return false;
  };
  const absl::Status read =
      database_.Query("SELECT crc32, payload FROM seconds WHERE operation_id = ?", {operation_id}, take);
  if (!read.ok()) return read;
  return std::vector<v1::TrafficSecond>(all.rows().begin(), all.rows().end());
}

absl::StatusOr<std::vector<KeptOperation>> SqliteHistoryStore::Operations() {
  std::vector<KeptOperation> operations;
  const absl::Status read = database_.Query(kOperations, {}, [&operations](const SqlRow& row) {
    KeptOperation& operation = operations.emplace_back();
    operation.id = std::string(row.Bytes(0));
    operation.cluster = std::string(row.Bytes(1));
    operation.kind = KindOf(row.Bytes(0), row.Bytes(2));
    operation.ended = operation.kind == KeptOperation::Kind::kAct || IsEnd(row.Bytes(3));
    operation.last_at = absl::FromUnixMicros(row.Int(4));
    operation.last_sequence = static_cast<uint64_t>(row.Int(5));
    return true;
  });
  if (!read.ok()) return read;
  return operations;
}

absl::Status SqliteHistoryStore::Remove(const std::vector<std::string>& operation_ids) {
  // A removal needs room in the log like every write, and makes room afterwards.
  return database_.Write(RecordUse::kOrdinary, [&] {
    const absl::StatusOr<int64_t> last = database_.QueryInt("SELECT max(sequence) FROM records");
    if (!last.ok()) return last.status();
    for (const std::string& id : operation_ids) {
      for (const char* const sql : {"DELETE FROM records WHERE operation_id = ? AND operation_id <> ''",
                                    "DELETE FROM seconds WHERE operation_id = ?"}) {
        if (absl::Status removed = database_.Run(sql, {id}); !removed.ok()) return removed;
      }
    }
    const absl::StatusOr<int64_t> last_left = database_.QueryInt("SELECT max(sequence) FROM records");
    if (!last_left.ok()) return last_left.status();
    if (*last_left == *last) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("journal ", database_.path(), ": record ", *last,
                                                      " is the newest and must be kept, so nothing was removed"));
  });
}

absl::StatusOr<int> SqliteHistoryStore::RemoveEvents(absl::Time before, int most) {
  // The last record stays, since its number must not be given again. Its age says how old all before it are, so that
  // one which a wrong clock has dated ahead keeps nothing.
  const char* const sql =
      "SELECT sequence, at_us FROM records WHERE operation_id = '' AND sequence < (SELECT max(sequence) FROM records) "
      "ORDER BY sequence LIMIT ?";
  int count = 0;
  int old = 0;
  int64_t last_old = 0;
  const absl::Status read = database_.Query(sql, {int64_t{most}}, [&](const SqlRow& row) {
    ++count;
    if (row.Int(1) >= absl::ToUnixMicros(before)) return true;
    old = count;
    last_old = row.Int(0);
    return true;
  });
  if (!read.ok()) return read;
  if (old == 0) return 0;
  const absl::Status removed = database_.Write(
      RecordUse::kOrdinary, "DELETE FROM records WHERE operation_id = '' AND sequence <= ?", {last_old});
  if (!removed.ok()) return removed;
  return old;
}

absl::StatusOr<absl::Time> SqliteHistoryStore::CountedUntil() {
  const auto micros = SqliteNoteStore(database_).GetInt(kCountedUntil);
  if (!micros.ok()) return micros.status();
  return micros->has_value() ? absl::FromUnixMicros(**micros) : absl::InfinitePast();
}

absl::Status SqliteHistoryStore::SetCountedUntil(absl::Time time) {
  return SqliteNoteStore(database_).Put(kCountedUntil, absl::StrCat(absl::ToUnixMicros(time)));
}

}  // namespace jettyfleet
