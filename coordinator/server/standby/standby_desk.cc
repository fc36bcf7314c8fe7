#include "coordinator/server/standby/standby_desk.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/server/standby/oldest_reader.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLookEvery = absl::Seconds(10);
// Hosts report every 10 s.
constexpr absl::Duration kFresh = absl::Minutes(1);
// A host that was fenced boots first.
constexpr absl::Duration kMayBeAlone = absl::Minutes(5);
constexpr absl::Duration kLongestTakeover = absl::Minutes(5);
constexpr std::size_t kMostHosts = 8;

std::string WhyNot(const v1::StandbyHost& standby) {
  return absl::StrCat(standby.report().host(), ": ", standby.why_not());
}

}  // namespace

absl::Status StandbyDesk::Open() {
  ready_at_ = clock_.WallNow();
  const auto stored = notes_.Get("takeover");
  if (!stored.ok()) return stored.status();
  if (!takeover_.ParseFromString(stored->value_or(""))) {
    return absl::DataLossError("journal: the record of the last takeover cannot be read");
  }
  if (!under_way() || takeover_.from() == own_.host) return absl::OkStatus();
  takeover_.set_to(own_.host);
  *takeover_.mutable_ended_at() = ToProto(ready_at_);
  has_arrived_ = true;
  return Store();
}

void StandbyDesk::Start() {
  if (has_arrived_) {
    hands_.note(absl::StrCat("coordinator drill passed: ", own_.host, " took over ",
                             absl::FormatDuration(absl::Trunc(
                                 FromProto(takeover_.ended_at()) - FromProto(takeover_.began_at()), absl::Seconds(1))),
                             " after ", takeover_.from(), " was told to hand over"));
  }
  if (!own_.drilled.empty()) PlanNext(clock_.WallNow());
  Look();
}

void StandbyDesk::Look() {
  core_.PostAfter(kLookEvery, [this] { Look(); });
  const absl::Time now = clock_.WallNow();
  EndOverdue(now);
  const std::vector<v1::StandbyHost> standbys = Standbys();
  const bool any = std::any_of(standbys.begin(), standbys.end(),
                               [](const v1::StandbyHost& standby) { return standby.ready() == v1::ANSWER_YES; });
  if (any) ready_at_ = now;
  if (now < next_drill_) return;
  next_drill_ = absl::InfiniteFuture();
  v1::Takeover begun;
  const absl::Status status = Begin("coordinator", "takeover-drill", &begun);
  if (!status.ok()) hands_.note(absl::StrCat("drill coordinator was skipped: ", status.message()));
  PlanNext(now);
}

void StandbyDesk::EndOverdue(absl::Time now) {
  if (!under_way() || now - FromProto(takeover_.began_at()) < kLongestTakeover) return;
  *takeover_.mutable_ended_at() = ToProto(now);
  takeover_.set_failure(
      absl::StrCat(takeover_.to(), " did not take over; on either host, 'pcs status --full' shows why"));
  if (const absl::Status stored = Store(); !stored.ok()) LogWarning(stored.message());
  hands_.note(absl::StrCat("drill coordinator failed: ", takeover_.failure()));
  hands_.notify(absl::StrCat("takeover drill failed: ", takeover_.failure()));
}

void StandbyDesk::PlanNext(absl::Time after) {
  aside_.Post([this, after] {
    const absl::StatusOr<std::vector<OpeningTime>> next = hands_.calendar(own_.drilled, after);
    core_.Post([this, next] {
      calendar_problem_ = next.ok() ? "" : absl::StrCat("setting takeover-drill: ", next.status().message());
      if (next.ok() && !next->empty()) next_drill_ = next->front().at;
    });
  });
}

v1::StandbyHost StandbyDesk::Judge(const Heard& heard, absl::Time now) const {
  v1::StandbyHost standby;
  *standby.mutable_report() = heard.report;
  *standby.mutable_reported_at() = ToProto(heard.at);
  standby.set_ready(v1::ANSWER_NO);
  if (now - heard.at > kFresh) {
    standby.set_why_not("it no longer reports; run 'systemctl status jettyfleet-standby' on that host");
  } else if (heard.report.takes_over() == v1::ANSWER_NO || heard.report.in_sync() == v1::ANSWER_NO) {
    standby.set_why_not(heard.report.why());
  } else if (strverscmp(heard.report.version().c_str(), kOldestReaderOfState) < 0) {
    standby.set_why_not(absl::StrCat("it has version ", heard.report.version(),
                                     ", but the state was written by version ", own_.version,
                                     "; upgrade jettyfleet on that host"));
  } else if (heard.report.takes_over() != v1::ANSWER_YES) {
    standby.set_ready(v1::ANSWER_UNSPECIFIED);
    standby.set_why_not(heard.report.why());
  } else {
    standby.set_ready(v1::ANSWER_YES);
  }
  return standby;
}

std::vector<v1::StandbyHost> StandbyDesk::Standbys() const {
  const absl::Time now = clock_.WallNow();
  std::vector<v1::StandbyHost> all;
  for (const auto& [host, heard] : heard_) all.push_back(Judge(heard, now));
  return all;
}

absl::Status StandbyDesk::Begin(const std::string& who, const std::string& why, v1::Takeover* takeover) {
  if (under_way()) {
    return absl::FailedPreconditionError(absl::StrCat("the coordinator is already moving to ", takeover_.to()));
  }
  if (const std::vector<std::string> busy = hands_.busy(); !busy.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("an operation is running on ", absl::StrJoin(busy, ", "), "; start the drill when it has ended"));
  }
  std::vector<std::string> why_not;
  for (const v1::StandbyHost& standby : Standbys()) {
    if (standby.ready() != v1::ANSWER_YES) {
      why_not.push_back(WhyNot(standby));
      continue;
    }
    v1::Takeover next;
    const absl::Time now = clock_.WallNow();
    next.set_id(absl::StrCat("t-", absl::ToUnixSeconds(now)));
    next.set_from(own_.host);
    next.set_to(standby.report().host());
    next.set_who(who);
    next.set_why(why);
    *next.mutable_began_at() = ToProto(now);
    const v1::Takeover before = std::exchange(takeover_, next);
    if (const absl::Status stored = Store(); !stored.ok()) {
      takeover_ = before;
      return stored;
    }
    hands_.note(absl::StrCat("coordinator drill: ", next.to(), " will take over from ", next.from()));
    *takeover = next;
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      why_not.empty()
          ? "no other host has reported that it can take over; /usr/share/doc/jettyfleet*/reference/standby.md "
            "describes how to set one up"
          : absl::StrCat("no other host could take over: ", absl::StrJoin(why_not, "; ")));
}

void StandbyDesk::OnReport(const v1::StandbyReport& report, v1::ReportStandbyResponse* response) {
  if (report.host() == own_.host) return;
  if (heard_.size() >= kMostHosts && !heard_.contains(report.host())) return;
  heard_[report.host()] = {report, clock_.WallNow()};
  if (!under_way() || takeover_.to() != report.host()) return;
  response->set_take_over(true);
  response->set_leave(takeover_.from());
}

v1::GetCoordinatorHostsResponse StandbyDesk::Describe() const {
  v1::GetCoordinatorHostsResponse response;
  *response.mutable_known() = own_.known;
  for (v1::StandbyHost& standby : Standbys()) *response.add_standbys() = std::move(standby);
  if (takeover_.has_began_at()) *response.mutable_takeover() = takeover_;
  return response;
}

std::string StandbyDesk::Trouble() const {
  if (!calendar_problem_.empty()) return calendar_problem_;
  if (!own_.has_standby || clock_.WallNow() - ready_at_ < kMayBeAlone) return "";
  std::vector<std::string> why_not;
  for (const v1::StandbyHost& standby : Standbys()) why_not.push_back(WhyNot(standby));
  return absl::StrCat(
      "host has no working standby",
      why_not.empty()
          ? ": no other host reports that it can take over; run 'systemctl status jettyfleet-standby' on the other host"
          : absl::StrCat(": ", absl::StrJoin(why_not, "; ")));
}

}  // namespace jettyfleet
