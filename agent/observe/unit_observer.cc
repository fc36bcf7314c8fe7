#include "agent/observe/unit_observer.h"

#include <csignal>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/observe/unit_bus.h"
#include "agent/observe/unit_log.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/unit_process.h"

namespace jettyfleet {
namespace {

constexpr char kJettyPattern[] = "jetty*.service";
constexpr absl::Duration kReconcile = absl::Seconds(60);
constexpr absl::Duration kReconcileAccuracy = absl::Seconds(5);
// A reload loads many units one after the other; one listing after it serves.
constexpr absl::Duration kRelistDelay = absl::Milliseconds(50);
// To read a unit takes systemd's time and the node's, which the news itself needs first.
constexpr absl::Duration kRefreshDelay = absl::Milliseconds(20);
// A dying process's last lines are still on their way to the journal when systemd reports its failure.
constexpr absl::Duration kJournalDelay = absl::Milliseconds(250);
// The trace of a StackOverflowError alone has 1,024 lines.
constexpr int kJournalLinesRead = 2000;
constexpr absl::Duration kHealthLogInterval = absl::Seconds(5);
// The line about a failed context may still be on its way to the journal when the first reading is made.
constexpr absl::Duration kEarlyHealthLogInterval = absl::Seconds(1);
constexpr int kEarlyHealthLogReadings = 3;
// Most applications have started by then, and reading the journal would only slow them down.
constexpr absl::Duration kLongStart = absl::Seconds(10);
// No rollout waits longer for a start.
constexpr absl::Duration kLongestStart = absl::Hours(4);
constexpr std::size_t kMostUnits = 64;

// A unit with Restart= may never be seen in the state "failed".
bool HasDied(const v1::UnitFact& fact) {
  return fact.active_state() == "failed" || (fact.sub_state() == "auto-restart" && fact.result() != "success");
}

v1::UnitFailure FailureOfRun(const v1::UnitFact& fact) {
  v1::UnitFailure failure;
  *failure.mutable_at() = ToProto(absl::Now());
  failure.set_unit(fact.unit());
  failure.set_invocation_id(fact.invocation_id());
  return failure;
}

v1::UnitFailure DeathOf(const v1::UnitFact& fact) {
  v1::UnitFailure failure = FailureOfRun(fact);
  failure.set_result(fact.result());
  failure.set_log_pending(true);
  const int kind = fact.main_exit_kind();
  if (kind == CLD_EXITED) failure.set_exit_code(fact.main_exit_status());
  if (kind == CLD_KILLED || kind == CLD_DUMPED) failure.set_signal(fact.main_exit_status());
  return failure;
}

// Selects the run by its id, because the unit may have been started again by now.
std::vector<std::string> JournalCommand(const v1::UnitFailure& failure) {
  std::vector<std::string> argv = {"journalctl", "-u", failure.unit()};
  if (const std::string& id = failure.invocation_id(); !id.empty()) {
    // The first field marks what the unit printed, and the second what systemd said about it.
    argv = {"journalctl", absl::StrCat("_SYSTEMD_INVOCATION_ID=", id), "+", absl::StrCat("INVOCATION_ID=", id)};
  }
  argv.insert(argv.end(), {"-n", absl::StrCat(kJournalLinesRead), "-o", "cat", "--no-pager"});
  return argv;
}

// Equal but for the time of observation and the journal's lines.
bool SameFact(v1::UnitFact a, v1::UnitFact b) {
  for (v1::UnitFact* const fact : {&a, &b}) {
    fact->clear_observed_at();
    fact->clear_journal_tail();
    fact->clear_last_failure();
    fact->clear_starting_log();
    fact->clear_failed_contexts();
    fact->clear_recent_log();
  }
  return a.SerializeAsString() == b.SerializeAsString();
}

// Stores what the log of the unit's current run says about its start.
void SetStartFacts(const std::string& log, v1::UnitFact* fact) {
  const std::vector<std::string> lines = ExplainingLogLines(log, fact->unit());
  fact->mutable_starting_log()->Assign(lines.begin(), lines.end());
  // Without an id, the log also has the lines of earlier runs.
  if (!fact->invocation_id().empty()) UpdateFailedContexts(log, fact);
}

}  // namespace

UnitObserver::UnitObserver(Loop& loop, ProcessRunner& processes, UnitBus::Open open_bus,
                           std::function<void(v1::HostChange)> on_change)
    : loop_(loop),
      processes_(processes),
      on_change_(std::move(on_change)),
      bus_(loop, std::move(open_bus),
           UnitBus::Handlers{
               .on_connected = [this] { BeginPass(); },
               .on_lost = [this](const std::string& why) { OnLost(why); },
               .on_properties = [this](const std::string& unit,
                                       const std::function<int(v1::UnitFact*)>& read) { OnProperties(unit, read); },
               .on_unit = [this](const std::string& signal, const std::string& unit) { OnUnit(signal, unit); },
               .on_reloaded = [this] { RelistSoon(); },
           }) {}

void UnitObserver::Start() { bus_.Start(); }

const v1::UnitFact* UnitObserver::Find(const std::string& unit) const {
  const auto found = units_.find(unit);
  return found == units_.end() ? nullptr : &found->second;
}

void UnitObserver::SetWatched(std::set<std::string> units) {
  if (units == watched_) return;
  watched_ = std::move(units);
  BeginPass();
}

void UnitObserver::Read(std::function<void()> done) {
  waiting_.push_back(std::move(done));
  BeginPass();
}

void UnitObserver::ReportApplications(const JavaListeners& listeners, std::function<void()> done) {
  if (listeners.empty()) return done();
  const auto report = reports_.insert(reports_.end(), {{}, listeners.size(), std::move(done)});
  for (const auto& [unit, its_listeners] : listeners) {
    v1::UnitFact* const fact = report->change.add_units();
    fact->set_unit(unit);
    fact->set_error("systemd cannot be reached");
    fact->mutable_java_listeners()->Assign(its_listeners.begin(), its_listeners.end());
    *fact->mutable_observed_at() = ToProto(absl::Now());
    if (!bus_.connected()) continue;
    bus_.ReadUnit(unit, [this, report, fact](const absl::StatusOr<v1::UnitFact>& read) {
      fact->set_error(std::string(read.status().message()));
      if (read.ok()) fact->MergeFrom(*read);
      if (--report->unread == 0) EndReport(report);
    });
  }
  if (!bus_.connected()) EndReport(report);
}

void UnitObserver::EndReport(std::list<ApplicationReport>::iterator report) {
  ApplicationReport ended = std::move(*report);
  reports_.erase(report);
  on_change_(std::move(ended.change));
  ended.done();
}

void UnitObserver::BeginPass() {
  if (pass_.has_value()) {
    again_ = true;  // what asked now gets a pass that begins now or later
    return;
  }
  again_ = false;
  std::vector<std::function<void()>> waiting;
  waiting.swap(waiting_);
  if (!bus_.connected()) {
    PublishUnknown(lost_because_, !waiting.empty());
    for (const std::function<void()>& done : waiting) done();
    return;
  }
  pass_.emplace();
  pass_->done = std::move(waiting);
  bus_.ListNames(kJettyPattern, [this](absl::StatusOr<std::set<std::string>> listed) { OnListed(std::move(listed)); });
}

void UnitObserver::OnListed(absl::StatusOr<std::set<std::string>> listed) {
  SetListError(std::string(listed.status().message()));
  pass_->names = watched_;
  if (listed.ok()) {
    for (const std::string& unit : *listed) {
      if (IsJettyUnit(unit) && pass_->names.size() < kMostUnits) pass_->names.insert(unit);
    }
  } else {
    // Not listed is not gone.
    LogWarning(std::string(listed.status().message()));
    for (const auto& [unit, fact] : units_) pass_->names.insert(unit);
  }
  pass_->unread = pass_->names;
  if (pass_->unread.empty()) return EndPass();
  const std::set<std::string> names = pass_->names;
  for (const std::string& unit : names) {
    bus_.ReadUnit(unit, [this, unit](absl::StatusOr<v1::UnitFact> fact) {
      OnRead(unit, std::move(fact));
      pass_->unread.erase(unit);
      if (pass_->unread.empty()) EndPass();
    });
  }
}

void UnitObserver::OnRead(const std::string& unit, absl::StatusOr<v1::UnitFact> fact) {
  const bool asked = pass_.has_value() && !pass_->done.empty() && pass_->unread.contains(unit);
  if (fact.ok()) return Publish(*std::move(fact), asked);
  v1::UnitFact unknown;
  unknown.set_unit(unit);
  unknown.set_error(std::string(fact.status().message()));
  Publish(std::move(unknown), asked);
}

void UnitObserver::EndPass() {
  const Pass ended = *std::exchange(pass_, std::nullopt);
  v1::HostChange gone;
  for (auto unit = units_.begin(); unit != units_.end();) {
    if (ended.names.contains(unit->first)) {
      ++unit;
      continue;
    }
    gone.add_units_gone(unit->first);
    unit = units_.erase(unit);
  }
  if (gone.units_gone_size() > 0) on_change_(std::move(gone));
  for (const std::function<void()>& done : ended.done) done();
  reconcile_ = loop_.After(
      kReconcile, [this] { BeginPass(); }, kReconcileAccuracy);
  if (again_ || !waiting_.empty()) BeginPass();
}

void UnitObserver::SetListError(const std::string& error) {
  if (std::exchange(list_error_, error) == error) return;
  v1::HostChange change;
  change.set_unit_list_error(error);
  on_change_(std::move(change));
}

void UnitObserver::Refresh(const std::string& unit) {
  if (const auto [refreshing, first] = refreshing_.emplace(unit, false); !first) {
    refreshing->second = true;
    return;
  }
  bus_.ReadUnit(unit, [this, unit](absl::StatusOr<v1::UnitFact> fact) {
    const bool once_more = refreshing_.extract(unit).mapped();
    if (!units_.contains(unit)) return;  // gone meanwhile
    OnRead(unit, std::move(fact));
    if (once_more) Refresh(unit);
  });
}

void UnitObserver::OnLost(const std::string& why) {
  lost_because_ = why;
  refreshing_.clear();
  refresh_waits_.clear();
  while (!reports_.empty()) EndReport(reports_.begin());
  std::optional<Pass> cut_short = std::exchange(pass_, std::nullopt);
  const bool asked = cut_short.has_value() && !cut_short->done.empty();
  PublishUnknown(why, asked);
  if (asked) {
    for (const std::function<void()>& done : cut_short->done) done();
  }
  // Whoever asked during the pass is answered now as well: it may be long until there is another.
  if (!waiting_.empty()) BeginPass();
}

void UnitObserver::PublishUnknown(const std::string& why, bool even_if_same) {
  SetListError(why);
  std::set<std::string> names = watched_;
  for (const auto& [unit, fact] : units_) names.insert(unit);
  for (const std::string& unit : names) {
    v1::UnitFact unknown;
    unknown.set_unit(unit);
    unknown.set_error(why);
    Publish(std::move(unknown), even_if_same);
  }
}

void UnitObserver::Publish(v1::UnitFact fact, bool even_if_same) {
  const std::string unit = fact.unit();
  const auto known = units_.find(unit);
  const bool is_untold = untold_.erase(unit) > 0;
  const bool same = known != units_.end() && SameFact(known->second, fact) && !is_untold;
  const bool failed = fact.active_state() == "failed";
  const bool failed_before = known != units_.end() && known->second.active_state() == "failed";
  fact.clear_journal_tail();
  // The lines explain a failure, for as long as it lasts.
  if (failed && failed_before) *fact.mutable_journal_tail() = known->second.journal_tail();
  if (known != units_.end() && known->second.has_last_failure()) {
    *fact.mutable_last_failure() = known->second.last_failure();
  }
  fact.clear_starting_log();
  fact.clear_failed_contexts();
  fact.clear_recent_log();
  if (known != units_.end() && known->second.invocation_id() == fact.invocation_id()) {
    *fact.mutable_starting_log() = known->second.starting_log();
    *fact.mutable_failed_contexts() = known->second.failed_contexts();
    *fact.mutable_recent_log() = known->second.recent_log();
  }
  // A failed unit that is started again can have its new id and result before it leaves the state "failed".
  const bool is_same_death = known != units_.end() && HasDied(known->second) &&
                             (known->second.invocation_id() == fact.invocation_id() || fact.result() == "success");
  if (HasDied(fact) && !is_same_death) {
    *fact.mutable_last_failure() = DeathOf(fact);
    ReadJournalSoon(fact.last_failure());
  }
  *fact.mutable_observed_at() = ToProto(absl::Now());
  units_[unit] = fact;
  if (!same || even_if_same) {
    v1::HostChange change;
    *change.add_units() = std::move(fact);
    on_change_(std::move(change));
  }
}

void UnitObserver::NoteFailingHealthCheck(const std::string& unit, uint32_t status) {
  const v1::UnitFact* const fact = Find(unit);
  // A unit that reports its readiness to systemd has not failed while it is activating, whatever it answers.
  if (fact != nullptr && fact->active_state() == "activating") return NoteMissingAnswer(unit);
  if (fact == nullptr || fact->active_state() != "active" || fact->last_failure().log_pending()) return;
  HealthLogReadings& readings = health_log_readings_[unit];
  if (readings.invocation_id != fact->invocation_id()) readings = {.invocation_id = fact->invocation_id()};
  if (std::exchange(readings.status, status) != status) readings.count = 0;
  const bool is_early = readings.count < kEarlyHealthLogReadings;
  const absl::Duration interval = is_early ? kEarlyHealthLogInterval : kHealthLogInterval;
  if (absl::AbsDuration(absl::Now() - readings.last_at) < interval) return;
  readings.last_at = absl::Now();
  if (is_early) ++readings.count;
  v1::UnitFailure failure = FailureOfRun(*fact);
  failure.set_health_status(status);
  ReadJournalSoon(failure);
}

void UnitObserver::NoteMissingAnswer(const std::string& unit) {
  const v1::UnitFact* const fact = Find(unit);
  if (fact == nullptr || (fact->active_state() != "active" && fact->active_state() != "activating")) return;
  const absl::Duration age = absl::Now() - FromProto(fact->started_at());
  absl::Time& read_at = starting_log_read_at_[unit];
  if (age < kLongStart || age > kLongestStart || absl::AbsDuration(absl::Now() - read_at) < kHealthLogInterval) return;
  read_at = absl::Now();
  const v1::UnitFailure run = FailureOfRun(*fact);
  processes_.Run({.argv = JournalCommand(run), .timeout = absl::Seconds(5), .output_limit_bytes = 4 << 20},
                 [this, run](const CommandResult& result) { TakeStartingLog(run, result); });
}

void UnitObserver::ReadRecentLog(const std::string& unit, std::function<void()> done) {
  const v1::UnitFact* const fact = Find(unit);
  if (fact == nullptr) return done();
  const v1::UnitFailure run = FailureOfRun(*fact);
  const auto take = [this, run, done = std::move(done)](const CommandResult& result) {
    const auto known = units_.find(run.unit());
    if (known == units_.end() || known->second.invocation_id() != run.invocation_id()) return done();
    const std::vector<std::string> lines = ExplainingLogLines(result.out, run.unit());
    known->second.mutable_recent_log()->Assign(lines.begin(), lines.end());
    v1::HostChange change;
    *change.add_units() = known->second;
    on_change_(std::move(change));
    done();
  };
  processes_.Run({.argv = JournalCommand(run), .timeout = absl::Seconds(5), .output_limit_bytes = 4 << 20}, take);
}

void UnitObserver::TakeStartingLog(const v1::UnitFailure& run, const CommandResult& result) {
  const auto known = units_.find(run.unit());
  if (known == units_.end() || known->second.invocation_id() != run.invocation_id() || !result.Worked()) return;
  const std::string before = known->second.SerializeAsString();
  SetStartFacts(result.out, &known->second);
  if (known->second.SerializeAsString() == before) return;
  v1::HostChange change;
  *change.add_units() = known->second;
  on_change_(std::move(change));
}

void UnitObserver::ReadJournalSoon(const v1::UnitFailure& failure) {
  journal_waits_[failure.unit()] = loop_.After(
      kJournalDelay,
      [this, failure] {
        processes_.Run({.argv = JournalCommand(failure), .timeout = absl::Seconds(5), .output_limit_bytes = 4 << 20},
                       [this, failure](CommandResult result) { TakeJournal(failure, result); });
      },
      kJournalDelay / 10);
}

void UnitObserver::TakeJournal(v1::UnitFailure failure, const CommandResult& result) {
  const auto known = units_.find(failure.unit());
  if (known == units_.end()) return;
  // A later death has its own reading under way.
  const v1::UnitFailure& latest = known->second.last_failure();
  if (latest.log_pending() && FromProto(latest.at()) != FromProto(failure.at())) return;
  failure.clear_log_pending();
  if (!result.Worked()) failure.add_log("(its journal could not be read)");
  for (std::string& line : ExplainingLogLines(result.out, failure.unit())) failure.add_log(std::move(line));
  if (known->second.active_state() == "failed") *known->second.mutable_journal_tail() = failure.log();
  const bool is_running = failure.health_status() != 0 && failure.invocation_id() == known->second.invocation_id();
  if (is_running && result.Worked()) SetStartFacts(result.out, &known->second);
  *known->second.mutable_last_failure() = std::move(failure);
  v1::HostChange change;
  *change.add_units() = known->second;
  on_change_(std::move(change));
}

void UnitObserver::OnProperties(const std::string& unit, const std::function<int(v1::UnitFact*)>& read) {
  // systemd tells of a unit by one of its names.
  for (const auto& [other, fact] : units_) {
    if (other != unit && absl::EndsWith(fact.fragment_path(), absl::StrCat("/", unit))) RefreshSoon(other);
  }
  const auto known = units_.find(unit);
  if (known == units_.end()) return;
  const v1::UnitFact before = known->second;
  v1::UnitFact fact = before;
  // Of a unit that is unknown, and of a stop that systemd calls a failure, the few properties of a signal are too little.
  const bool is_read = read(&fact) >= 0;
  const bool has_stopped = before.active_state() == "deactivating" && fact.active_state() == "failed";
  if (!is_read || !before.error().empty() || has_stopped) return Refresh(unit);
  const bool is_news = fact.active_state() != before.active_state() || fact.sub_state() != before.sub_state();
  const bool moved = is_news || fact.main_pid() != before.main_pid();
  if (is_news || !moved || (fact.active_state() == "active" && HasFailedProcess(fact))) {
    Publish(std::move(fact), false);
  } else {
    // systemd tells what became of the process before the unit's state: but for a failure, one word does for both.
    known->second = std::move(fact);
    untold_.insert(unit);
  }
  if (moved) RefreshSoon(unit);
}

void UnitObserver::RefreshSoon(const std::string& unit) {
  std::unique_ptr<Timer>& wait = refresh_waits_[unit];
  if (wait != nullptr) return;
  wait = loop_.After(
      kRefreshDelay,
      [this, unit] {
        refresh_waits_.erase(unit);
        Refresh(unit);
      },
      kRefreshDelay / 10);
}

void UnitObserver::OnUnit(const std::string& signal, const std::string& unit) {
  if (!IsJettyUnit(unit) && !watched_.contains(unit)) return;
  const v1::UnitFact* const known = Find(unit);
  // To read a unit that nothing uses makes systemd load it and drop it again: neither is news of an inactive unit.
  if (known != nullptr && (signal == "UnitNew" || known->active_state() == "inactive")) return;
  RelistSoon();
}

void UnitObserver::RelistSoon() {
  if (relist_ != nullptr) return;
  relist_ = loop_.After(kRelistDelay, [this] {
    relist_.reset();
    BeginPass();
  });
}

}  // namespace jettyfleet
