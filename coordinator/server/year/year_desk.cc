#include "coordinator/server/year/year_desk.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/history/cluster_year.h"
#include "coordinator/journal/history_gap.h"

namespace jettyfleet {
namespace {

constexpr char kSummary[] = "summary/";
// The journal's number of the last record that was summarised, and the time of the first operation that was.
constexpr char kUntil[] = "summaries-until";
constexpr char kSince[] = "summaries-since";
// Three years are asked for; what goes is a whole month.
constexpr int kKeptMonths = 61;
constexpr int kAtOnce = 10;
constexpr absl::Duration kPause = absl::Milliseconds(50);
constexpr absl::Duration kDaily = absl::Hours(24);

std::string PrefixOf(absl::CivilMonth month) { return absl::StrCat(kSummary, absl::FormatCivilTime(month)); }

// In the order of their ends.
std::string KeyOf(const v1::OperationSummary& summary) {
  return absl::StrCat(kSummary,
                      absl::FormatTime("%Y-%m-%dT%H:%M:%S", FromProto(summary.ended_at()), absl::UTCTimeZone()), "/",
                      summary.id());
}

}  // namespace

void YearDesk::Start() {
  core_.PostAfter(kDaily, [this] { Start(); });
  RemoveOld();
  absl::StatusOr<std::vector<KeptOperation>> kept = history_.Operations();
  const auto until = notes_.GetInt(kUntil);
  if (!kept.ok() || !until.ok()) {
    return LogWarning(absl::StrCat("operations may be missing from the yearly report: ",
                                   (kept.ok() ? until.status() : kept.status()).message()));
  }
  const auto last = static_cast<uint64_t>(until->value_or(0));
  if (!until->has_value()) {
    const absl::Time since = kept->empty() ? clock_.WallNow() : kept->front().last_at;
    notes_.Put(kSince, absl::StrCat(absl::ToUnixSeconds(since))).IgnoreError();
  }
  auto missing = std::make_shared<std::vector<KeptOperation>>();
  for (KeptOperation& operation : *kept) {
    const bool counts =
        operation.kind == KeptOperation::Kind::kDrill || operation.kind == KeptOperation::Kind::kRollout;
    if (counts && operation.ended && operation.last_sequence > last) missing->push_back(std::move(operation));
  }
  CatchUp(missing, 0);
}

void YearDesk::CatchUp(std::shared_ptr<std::vector<KeptOperation>> operations, std::size_t next) {
  const std::size_t end = std::min(next + kAtOnce, operations->size());
  for (; next < end; ++next) {
    if (const absl::Status kept = Summarise((*operations)[next].id); !kept.ok()) {
      return LogWarning(absl::StrCat("the yearly report will be incomplete until tomorrow: ", kept.message()));
    }
  }
  if (end > 0) notes_.Put(kUntil, absl::StrCat((*operations)[end - 1].last_sequence)).IgnoreError();
  if (next == operations->size()) return;
  core_.PostAfter(kPause, [this, operations = std::move(operations), next] { CatchUp(operations, next); });
}

void YearDesk::OnEnded(const std::string& id) {
  // What fails now is made up for by the next Start.
  if (const absl::Status kept = Summarise(id); !kept.ok()) {
    LogWarning(absl::StrCat("the yearly report will not include ", id, " until tomorrow: ", kept.message()));
  }
}

absl::Status YearDesk::Summarise(const std::string& id) {
  v1::OperationReport report;
  const absl::Status found = find_(id, &report);
  if (!found.ok() && !absl::IsNotFound(found)) return found;
  if (!report.has_ended_at()) return absl::OkStatus();
  const auto cluster = registry_.clusters().find(report.spec().cluster());
  const v1::OperationSummary summary =
      SummaryOf(report, cluster == registry_.clusters().end() ? v1::ClusterDescription() : cluster->second.description);
  const std::string key = KeyOf(summary);
  const auto kept = notes_.Get(key);
  if (!kept.ok()) return kept.status();
  // Objective and consent are those of its end, whatever is described by now.
  return kept->has_value() ? absl::OkStatus() : notes_.Put(key, summary.SerializeAsString());
}

void YearDesk::RemoveOld() {
  const absl::CivilMonth now = absl::ToCivilMonth(clock_.WallNow(), absl::UTCTimeZone());
  // One is enough each day; a coordinator that was off for months removes a month a day.
  const absl::StatusOr<absl::Time> since = Since();
  if (!since.ok()) return;
  const absl::CivilMonth oldest = absl::ToCivilMonth(*since, absl::UTCTimeZone());
  if (now - oldest <= kKeptMonths) return;
  if (!notes_.RemoveAll(PrefixOf(oldest)).ok()) return;
  const absl::Time next = absl::FromCivil(oldest + 1, absl::UTCTimeZone());
  notes_.Put(kSince, absl::StrCat(absl::ToUnixSeconds(next))).IgnoreError();
}

absl::StatusOr<absl::Time> YearDesk::Since() const {
  const auto since = notes_.GetInt(kSince);
  if (!since.ok()) return since.status();
  return since->has_value() ? absl::FromUnixSeconds(**since) : absl::InfiniteFuture();
}

void YearDesk::Read(const v1::ReadYearRequest& request, const std::shared_ptr<Stream>& stream) {
  const absl::Time now = clock_.WallNow();
  const absl::Time since = FromProto(request.since());
  const absl::Time until = request.has_until() ? std::min(now, FromProto(request.until())) : now;
  if (!request.has_since() || since >= until || until - since > absl::Hours(24 * 3660)) {
    return stream->Close(absl::InvalidArgumentError("the report's start must be in the past and before its end"));
  }
  const absl::StatusOr<absl::Time> known = Since();
  const absl::StatusOr<std::vector<v1::UnknownPeriod>> gaps = HistoryGaps(notes_);
  if (!known.ok() || !gaps.ok()) return stream->Close(known.ok() ? gaps.status() : known.status());
  const auto reading = std::make_shared<Reading>();
  reading->stream = stream;
  reading->month = absl::ToCivilMonth(since, absl::UTCTimeZone());
  v1::YearReport& report = reading->report;
  report.set_fleet(fleet_);
  *report.mutable_since() = ToProto(since);
  *report.mutable_until() = ToProto(until);
  if (*known > since) {
    v1::UnknownPeriod* const before = report.add_unknown();
    *before->mutable_since() = report.since();
    *before->mutable_until() = ToProto(std::min(*known, until));
    before->set_why("the coordinator has no records for that period");
  }
  for (const v1::UnknownPeriod& gap : *gaps) {
    if (FromProto(gap.since()) < until && FromProto(gap.until()) > since) *report.add_unknown() = gap;
  }
  for (const auto& [name, view] : registry_.clusters()) reading->clusters[name].set_cluster(name);
  ReadMonth(reading);
}

void YearDesk::ReadMonth(const std::shared_ptr<Reading>& reading) {
  const auto month = notes_.All(PrefixOf(reading->month));
  if (!month.ok()) return reading->stream->Close(month.status());
  for (const auto& [key, value] : *month) {
    v1::OperationSummary summary;
    if (!summary.ParseFromString(value)) continue;
    const absl::Time ended = FromProto(summary.ended_at());
    if (ended < FromProto(reading->report.since()) || ended > FromProto(reading->report.until())) continue;
    v1::ClusterYear& year = reading->clusters[summary.cluster()];
    year.set_cluster(summary.cluster());
    AddToYear(summary, &year);
  }
  ++reading->month;
  const absl::CivilMonth last = absl::ToCivilMonth(FromProto(reading->report.until()), absl::UTCTimeZone());
  if (reading->month > last) return Answer(*reading);
  core_.Post([this, reading] { ReadMonth(reading); });
}

void YearDesk::Answer(const Reading& reading) const {
  v1::ReadYearResponse response;
  *response.mutable_part() = reading.report;
  reading.stream->Write(response);
  for (const auto& [name, year] : reading.clusters) {
    v1::ReadYearResponse next;
    *next.mutable_part()->add_clusters() = year;
    reading.stream->Write(std::move(next));
  }
  reading.stream->Close(absl::OkStatus());
}

}  // namespace jettyfleet
