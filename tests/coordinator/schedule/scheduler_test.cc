#include "coordinator/schedule/scheduler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/spec.h"
#include "tests/testing/files/fixture.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

constexpr char kOpens[] = "Sun *-*-25..31 02:30 Europe/Berlin";
constexpr absl::Duration kLasts = absl::Hours(2);

// As the calendar has told them beforehand.
const std::vector<OpeningTime>& Openings() {
  static const auto* const openings = [] {
    auto* const all = new std::vector<OpeningTime>;
    const absl::TimeZone zone = ParseCalendarEvent(kOpens, absl::UTCTimeZone()).zone;
    const std::vector<absl::CivilSecond> times = *ParseCalendarAnswer(Fixture("calendar", "last-sundays.txt"));
    for (const absl::CivilSecond time : times) {
      all->push_back(ToOpeningTime(time, zone));
    }
    return all;
  }();
  return *openings;
}

v1::ClusterDescription Described() {
  v1::ClusterDescription description;
  description.set_cluster("blue");
  description.add_resources()->set_name("jetty");
  v1::ScheduleDescription& schedule = *description.add_schedules();
  schedule.set_name("monthly");
  schedule.set_opens(kOpens);
  schedule.add_scenarios(v1::SCENARIO_EVICT);
  schedule.add_scenarios(v1::SCENARIO_STANDBY);
  *schedule.mutable_lasts() = ToProto(kLasts);
  *schedule.mutable_quiet() = ToProto(absl::Hours(1));
  return description;
}

class SchedulerTest : public testing::Test {
 protected:
  SchedulerTest() { scheduler_->Describe(description_, now_); }

  std::optional<v1::DrillSpec> StepAt(absl::Time now) {
    now_ = now;
    return scheduler_->Step(timetable_, around_, now);
  }

  void Tell(const v1::DrillSpec& spec, bool ended, v1::OperationState state = v1::OPERATION_STATE_RUNNING,
            const std::string& reason = "") {
    OperationNews news{
        .id = absl::StrCat("d-", drills_), .spec = spec, .ended = ended, .state = state, .reason = reason};
    news.nodes = {"node-01"};
    news.at = now_;
    scheduler_->OnOperation(news);
    if (ended) ++drills_;
  }

  std::string Missed() {
    const std::vector<v1::ScheduleOpening> ended = scheduler_->TakeEnded();
    EXPECT_EQ(ended.size(), 1u);
    if (ended.size() != 1) return "";
    EXPECT_EQ(ended[0].result(), v1::ScheduleOpening::RESULT_MISSED);
    return ended[0].reason();
  }

  // Through the whole window, and past it.
  void SleepThrough() {
    for (absl::Duration in = absl::ZeroDuration(); in <= kLasts; in += absl::Minutes(1)) {
      EXPECT_EQ(StepAt(opening_ + in), std::nullopt) << in;
    }
  }

  absl::Time now_ = absl::FromUnixSeconds(1798700000);  // 2026-12-31
  const absl::Time opening_ = Openings()[0].at;
  v1::ClusterDescription description_ = Described();
  Timetable timetable_{{kOpens, Openings()}};
  Surroundings around_;
  std::optional<Scheduler> scheduler_{std::in_place, "blue", v1::ScheduleMemory()};
  int drills_ = 1;
};

TEST_F(SchedulerTest, BothScenariosFollowEachOtherInTheWindow) {
  EXPECT_EQ(StepAt(opening_ - absl::Seconds(1)), std::nullopt);
  const std::optional<v1::DrillSpec> first = StepAt(opening_);
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(first->scenario(), v1::SCENARIO_EVICT);
  EXPECT_EQ(first->who(), "schedule monthly");
  EXPECT_EQ(FromProto(first->closes_at()), opening_ + kLasts);
  Tell(*first, false);
  EXPECT_EQ(StepAt(opening_ + absl::Minutes(1)), std::nullopt) << "one at a time";
  Tell(*first, true, v1::OPERATION_STATE_PASSED);
  const std::optional<v1::DrillSpec> second = StepAt(opening_ + absl::Minutes(2));
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(second->scenario(), v1::SCENARIO_STANDBY);
  Tell(*second, false);
  Tell(*second, true, v1::OPERATION_STATE_PASSED);
  const std::vector<v1::ScheduleOpening> ended = scheduler_->TakeEnded();
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].result(), v1::ScheduleOpening::RESULT_PASSED);
  EXPECT_EQ(scheduler_->memory().passes_size(), 2);
  EXPECT_EQ(StepAt(opening_ + absl::Minutes(3)), std::nullopt);
}

TEST_F(SchedulerTest, EachApplicationHasPassesOfItsOwn) {
  v1::DrillSpec drill;
  drill.set_scenario(v1::SCENARIO_EVICT);
  const auto resources = [this] {
    std::vector<std::string> names;
    for (const v1::DrillPass& pass : scheduler_->memory().passes()) names.push_back(pass.resource());
    return names;
  };
  // As a coordinator kept it that told none apart: it counts for each, until one of them passes.
  v1::ScheduleMemory old;
  old.add_passes()->set_scenario(v1::SCENARIO_EVICT);
  scheduler_.emplace("blue", old);
  for (const char* const name : {"jetty", "shop", "jetty"}) {
    drill.set_resource(name);
    Tell(drill, true, v1::OPERATION_STATE_PASSED);
  }
  EXPECT_THAT(resources(), testing::ElementsAre("shop", "jetty"));
}

TEST_F(SchedulerTest, EachHindranceIsTheReasonOfTheMiss) {
  v1::SchedulePause pause;
  pause.set_by("operator ada");
  pause.set_why("audit");
  const std::pair<std::function<void()>, const char*> cases[] = {
      {[this] { around_.holder = "a-7"; }, "operation a-7 is using the cluster"},
      {[this] { around_.trouble = "node-02: offline"; }, "not healthy: node-02: offline"},
      {[this] { around_.fleet = "2 other clusters"; }, "2 other clusters"},
      {[this, pause] { around_.pause = pause; }, "all schedules are paused by operator ada: audit"},
      {[this, pause] { ASSERT_TRUE(scheduler_->Pause("", pause).ok()); }, "paused by operator ada: audit"},
      {[this] { scheduler_->Disturb("rollout ro-1", opening_ + absl::Hours(1) + absl::Minutes(30)); },
       "because of rollout ro-1"},
  };
  for (const auto& [hinder, reason] : cases) {
    scheduler_.emplace("blue", v1::ScheduleMemory());
    scheduler_->Describe(description_, opening_ - absl::Hours(1));
    around_ = Surroundings();
    hinder();
    SleepThrough();
    EXPECT_THAT(Missed(), HasSubstr(reason));
  }
}

TEST_F(SchedulerTest, ABlackoutIsByTheDaysOfTheSchedulesZone) {
  v1::Blackout& blackout = *description_.add_blackouts();
  blackout.set_from("2027-01-31");
  blackout.set_until("2027-01-31");
  blackout.set_reason("stocktaking");
  scheduler_->Describe(description_, now_);
  SleepThrough();
  EXPECT_THAT(Missed(), HasSubstr("stocktaking"));
  EXPECT_TRUE(StepAt(Openings()[1].at).has_value());
}

TEST_F(SchedulerTest, NothingIsCaughtUpAfterAnOutage) {
  StepAt(opening_ - absl::Hours(5));
  EXPECT_EQ(StepAt(opening_ + absl::Hours(30)), std::nullopt);
  EXPECT_THAT(Missed(), HasSubstr("the coordinator was not running"));
  // Within the window it begins late.
  EXPECT_TRUE(StepAt(Openings()[1].at + absl::Minutes(50)).has_value());
}

TEST_F(SchedulerTest, AfterAFailureItRestsUntilSomebodySaysSo) {
  const std::optional<v1::DrillSpec> drill = StepAt(opening_);
  ASSERT_TRUE(drill.has_value());
  Tell(*drill, false);
  Tell(*drill, true, v1::OPERATION_STATE_FAILED, "3 requests failed");
  EXPECT_EQ(scheduler_->TakeEnded().at(0).reason(), "d-1: 3 requests failed");
  EXPECT_EQ(StepAt(Openings()[1].at), std::nullopt);
  EXPECT_THAT(scheduler_->Status(timetable_, around_, now_).at(0).waits_for(),
              HasSubstr("suspended: drill d-1 failed; find the cause, then run 'jettyfleet schedule resume blue'"));
  ASSERT_TRUE(scheduler_->Resume("monthly").ok());
  EXPECT_TRUE(StepAt(Openings()[1].at + absl::Minutes(1)).has_value());
}

TEST_F(SchedulerTest, AFailedPatchNightIsNotCalledADrill) {
  v1::ScheduleMemory memory = scheduler_->memory();
  memory.mutable_schedules(0)->set_rests_after("ro-1");
  scheduler_.emplace("blue", memory);
  scheduler_->Describe(description_, now_);
  SleepThrough();
  EXPECT_THAT(Missed(), HasSubstr("suspended: rollout ro-1 failed"));
}

TEST_F(SchedulerTest, ARefusedDrillIsTriedAgainInTheWindow) {
  const std::optional<v1::DrillSpec> drill = StepAt(opening_);
  ASSERT_TRUE(drill.has_value());
  Tell(*drill, false);
  Tell(*drill, true, v1::OPERATION_STATE_REFUSED, "a gate");
  EXPECT_EQ(StepAt(opening_ + absl::Minutes(1)), std::nullopt);
  EXPECT_TRUE(StepAt(opening_ + absl::Minutes(31)).has_value());
}

TEST_F(SchedulerTest, ADrillOfAnEarlierCoordinatorIsTakenUpInItsWindow) {
  const std::optional<v1::DrillSpec> drill = StepAt(opening_);
  ASSERT_TRUE(drill.has_value());
  Tell(*drill, false);
  Scheduler next("blue", scheduler_->memory());
  EXPECT_THAT(next.Unaccounted(), testing::ElementsAre("d-1"));
  next.Describe(description_, now_);
  next.OnOperation({.id = "d-1", .spec = *drill, .resumed = true, .at = now_});
  EXPECT_TRUE(next.Unaccounted().empty());
  EXPECT_EQ(next.Step(timetable_, around_, opening_ + absl::Minutes(1)), std::nullopt);
}

TEST_F(SchedulerTest, ARestartBetweenTwoScenariosCountsNoneTwice) {
  const std::optional<v1::DrillSpec> first = StepAt(opening_);
  ASSERT_TRUE(first.has_value());
  Tell(*first, false);
  const v1::ScheduleMemory before_its_end = scheduler_->memory();
  Tell(*first, true, v1::OPERATION_STATE_PASSED);
  for (const v1::ScheduleMemory& stored : {scheduler_->memory(), before_its_end}) {
    Scheduler next("blue", stored);
    next.Describe(description_, now_);
    EXPECT_THAT(next.Unaccounted(), testing::ElementsAre("d-1"));
    next.OnOperation({.id = "d-1", .spec = *first, .ended = true, .state = v1::OPERATION_STATE_PASSED, .at = now_});
    const std::optional<v1::DrillSpec> second = next.Step(timetable_, around_, opening_ + absl::Minutes(1));
    ASSERT_TRUE(second.has_value());
    EXPECT_EQ(second->scenario(), v1::SCENARIO_STANDBY);
  }
}

TEST_F(SchedulerTest, OneNodeAtRandomOrTheOneOfLongestAgo) {
  around_.nodes["jetty"] = {"node-01", "node-02", "node-03"};
  description_.mutable_schedules(0)->set_nodes(v1::ScheduleDescription::NODES_LONGEST_AGO);
  scheduler_->Describe(description_, now_);
  const std::optional<v1::DrillSpec> first = StepAt(opening_);
  ASSERT_TRUE(first.has_value());
  EXPECT_THAT(first->nodes(), testing::ElementsAre("node-01"));
  Tell(*first, false);
  Tell(*first, true, v1::OPERATION_STATE_PASSED);
  EXPECT_THAT(StepAt(opening_ + absl::Minutes(5))->nodes(), testing::ElementsAre("node-02"));
  description_.mutable_schedules(0)->set_nodes(v1::ScheduleDescription::NODES_RANDOM);
  scheduler_->Describe(description_, now_);
  EXPECT_EQ(StepAt(opening_ + absl::Minutes(6))->nodes_size(), 1);
}

TEST_F(SchedulerTest, PatchNightsOfOneNodeReachEveryNodeInTurn) {
  around_.nodes["jetty"] = {"node-01", "node-02", "node-03"};
  v1::ScheduleDescription& schedule = *description_.mutable_schedules(0);
  schedule.clear_scenarios();
  schedule.mutable_task()->set_name("os-update");
  schedule.set_nodes(v1::ScheduleDescription::NODES_LONGEST_AGO);
  scheduler_->Describe(description_, now_);
  std::vector<std::string> patched;
  for (const v1::OperationState end :
       {v1::OPERATION_STATE_PASSED, v1::OPERATION_STATE_ABORTED, v1::OPERATION_STATE_PASSED, v1::OPERATION_STATE_PASSED,
        v1::OPERATION_STATE_PASSED}) {
    now_ += absl::Hours(24);
    const absl::StatusOr<v1::DrillSpec> night = scheduler_->RunNow("", "operator ada: now", around_, now_);
    ASSERT_TRUE(night.ok()) << night.status();
    patched.insert(patched.end(), night->nodes().begin(), night->nodes().end());
    Tell(*night, false);
    Tell(*night, true, end);
  }
  EXPECT_THAT(patched, testing::ElementsAre("node-01", "node-02", "node-02", "node-03", "node-01"));
}

TEST_F(SchedulerTest, ByHandAtAnyTimeAndInPlaceOfAWindow) {
  v1::SchedulePause pause;
  ASSERT_TRUE(scheduler_->Pause("", pause).ok());
  const absl::StatusOr<v1::DrillSpec> drill = scheduler_->RunNow("", "operator ada: now", around_, now_);
  ASSERT_TRUE(drill.ok()) << drill.status();
  EXPECT_EQ(drill->who(), "operator ada: now");
  Tell(*drill, false);
  EXPECT_THAT(scheduler_->RunNow("monthly", "b", around_, now_).status().message(),
              HasSubstr("is already running, with drill d-1"));
  EXPECT_FALSE(scheduler_->RunNow("weekly", "b", around_, now_).ok());
}

TEST_F(SchedulerTest, TheNextThreeAreTrueOfAPause) {
  v1::SchedulePause pause;
  pause.set_by("operator ada");
  pause.set_why("audit");
  *pause.mutable_until() = ToProto(Openings()[0].at + absl::Hours(10));
  ASSERT_TRUE(scheduler_->Pause("monthly", pause).ok());
  const v1::ScheduleStatus status = scheduler_->Status(timetable_, around_, now_).at(0);
  ASSERT_EQ(status.next_size(), 3);
  EXPECT_THAT(status.next(0).missed(), HasSubstr("paused by operator ada"));
  EXPECT_EQ(status.next(0).local(), "2027-01-31 02:30 CET");
  EXPECT_EQ(status.next(1).missed(), "");
  EXPECT_THAT(status.next(2).missed(), HasSubstr("clocks go forward"));
}

// Two years of one cluster, with everything that may get in the way.
class Years {
 public:
  explicit Years(uint32_t seed) : random_(seed) {
    for (int i = 0; i < 3; ++i) {
      const absl::CivilDay day = absl::CivilDay(2027, 1, 1) + static_cast<int>(random_() % 730);
      v1::Blackout& blackout = *description_.add_blackouts();
      blackout.set_from(absl::FormatCivilTime(day));
      blackout.set_until(absl::FormatCivilTime(day + 20));
      blackout.set_reason("season");
    }
    Restart(Openings()[0].at - absl::Hours(24));
  }

  void Live() {
    for (std::size_t i = 0; i < 24; ++i) LiveThrough(Openings()[i]);
    // Whatever was open is over, and every opening has one result.
    Step(Openings()[23].at + absl::Hours(48));
    ASSERT_EQ(ended_.size(), 24u);
    for (std::size_t i = 0; i < ended_.size(); ++i) {
      EXPECT_EQ(FromProto(ended_[i].opens_at()), Openings()[i].at);
      EXPECT_NE(ended_[i].result(), v1::ScheduleOpening::RESULT_UNSPECIFIED);
      EXPECT_EQ(ended_[i].reason().empty(), ended_[i].result() == v1::ScheduleOpening::RESULT_PASSED);
      if (Openings()[i].skipped) {
        EXPECT_THAT(ended_[i].reason(), HasSubstr("did not exist"));
      }
    }
  }
  int drills() const { return drills_; }

 private:
  bool Chance(int percent) { return static_cast<int>(random_() % 100) < percent; }

  void Restart(absl::Time now) {
    v1::ScheduleMemory memory;
    if (scheduler_ != nullptr) memory = scheduler_->memory();
    scheduler_ = std::make_unique<Scheduler>("blue", std::move(memory));
    scheduler_->Describe(description_, now);
    if (running_.has_value()) Tell(now, false, v1::OPERATION_STATE_RUNNING);
  }

  void LiveThrough(const OpeningTime& opening) {
    around_ = Surroundings();
    if (Chance(15)) around_.trouble = "node-02: offline";
    if (Chance(10)) around_.fleet = "others are drilled";
    if (Chance(20)) PauseFor(opening.at);
    if (Chance(50)) {
      ASSERT_TRUE(scheduler_->Resume("").ok());
    }
    if (Chance(10)) scheduler_->Disturb("rollout ro-1", opening.at - absl::Minutes(30));
    absl::Time now = opening.at - absl::Minutes(4);
    // An outage that covers all of the window, or a part.
    const absl::Time dead_from =
        Chance(25) ? now + absl::Minutes(static_cast<int>(random_() % 120)) : absl::InfiniteFuture();
    const absl::Time dead_until = dead_from + absl::Minutes(static_cast<int>(random_() % 300));
    for (; now < opening.at + kLasts + absl::Minutes(30); now += absl::Minutes(2)) {
      if (now >= dead_from && now < dead_until) continue;
      if (now >= dead_until && now - absl::Minutes(2) < dead_until) Restart(now);
      if (around_.trouble.empty() && Chance(1)) around_.trouble = "node-03: unclean";
      Step(now);
      if (running_.has_value() && now >= ends_at_) End(now);
    }
    if (running_.has_value()) End(now);
  }

  void PauseFor(absl::Time at) {
    v1::SchedulePause pause;
    pause.set_by("ada");
    pause.set_why("audit");
    if (Chance(70)) *pause.mutable_until() = ToProto(at + absl::Minutes(static_cast<int>(random_() % 180)));
    ASSERT_TRUE(scheduler_->Pause("monthly", pause).ok());
  }

  void Step(absl::Time now) {
    const std::optional<v1::DrillSpec> spec = scheduler_->Step(timetable_, around_, now);
    for (v1::ScheduleOpening& opening : scheduler_->TakeEnded()) ended_.push_back(std::move(opening));
    if (!spec.has_value()) return;
    ++drills_;
    EXPECT_FALSE(running_.has_value()) << "two at once";
    EXPECT_EQ(around_.trouble + around_.fleet, "");
    const absl::Time closes_at = FromProto(spec->closes_at());
    EXPECT_GE(now, closes_at - kLasts);
    EXPECT_LE(now + LongestVisit(*spec), closes_at);
    const std::string day = absl::FormatTime("%Y-%m-%d", now, ParseCalendarEvent(kOpens, absl::UTCTimeZone()).zone);
    for (const v1::Blackout& blackout : description_.blackouts()) {
      EXPECT_FALSE(blackout.from() <= day && day <= blackout.until()) << day;
    }
    const v1::ScheduleMemory::Schedule& schedule = scheduler_->memory().schedules(0);
    EXPECT_EQ(schedule.rests_after(), "");
    EXPECT_FALSE(schedule.has_pause() && (!schedule.pause().has_until() || now < FromProto(schedule.pause().until())));
    running_ = spec;
    ends_at_ = now + absl::Minutes(3 + static_cast<int>(random_() % 20));
    Tell(now, false, v1::OPERATION_STATE_RUNNING);
  }

  void End(absl::Time now) {
    const int how = static_cast<int>(random_() % 100);
    Tell(now, true,
         how < 80   ? v1::OPERATION_STATE_PASSED
         : how < 87 ? v1::OPERATION_STATE_FAILED
         : how < 94 ? v1::OPERATION_STATE_REFUSED
                    : v1::OPERATION_STATE_ABORTED);
    running_.reset();
    for (v1::ScheduleOpening& opening : scheduler_->TakeEnded()) ended_.push_back(std::move(opening));
  }

  void Tell(absl::Time now, bool ended, v1::OperationState state) {
    scheduler_->OnOperation({.id = absl::StrCat("d-", drills_),
                             .spec = *running_,
                             .ended = ended,
                             .state = state,
                             .reason = "as it happens",
                             .at = now});
  }

  std::mt19937 random_;
  v1::ClusterDescription description_ = Described();
  const Timetable timetable_{{kOpens, Openings()}};
  Surroundings around_;
  std::unique_ptr<Scheduler> scheduler_;
  std::optional<v1::DrillSpec> running_;
  absl::Time ends_at_;
  std::vector<v1::ScheduleOpening> ended_;
  int drills_ = 0;
};

TEST(SchedulerYears, NeverOutsideItsWindowNorTwoAtOnceAndEachMissHasItsReason) {
  int drills = 0;
  for (uint32_t seed = 1; seed <= 1000 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Years years(seed);
    years.Live();
    drills += years.drills();
  }
  // The world must not be so bad that nothing is tried.
  EXPECT_GT(drills, 10'000);
}

TEST_F(SchedulerTest, OpensAgainAfterAClockThatWasAYearAhead) {
  const absl::Time opens = Openings()[0].at;
  EXPECT_FALSE(StepAt(Openings()[11].at - absl::Hours(1)).has_value());
  EXPECT_FALSE(scheduler_->TakeEnded().empty()) << "it was told that they were missed";
  EXPECT_FALSE(StepAt(opens - absl::Hours(1)).has_value());
  EXPECT_TRUE(StepAt(opens).has_value());
}

TEST_F(SchedulerTest, ADrillLeavesRoomForAKnownSlowStart) {
  around_.times.applications["jetty"].start = absl::Seconds(90);
  const std::optional<v1::DrillSpec> drill = StepAt(opening_);
  ASSERT_TRUE(drill.has_value());
  EXPECT_EQ(FromProto(drill->step_deadline()), absl::Minutes(3));
  EXPECT_EQ(FromProto(drill->lease()), absl::Minutes(7));
}

TEST_F(SchedulerTest, AWindowThatIsTooShortIsNotBlamedOnARecentStart) {
  *description_.mutable_schedules(0)->mutable_lasts() = ToProto(absl::Minutes(10));
  scheduler_->Describe(description_, now_);
  around_.times.applications["jetty"].stop = absl::Minutes(10);
  EXPECT_EQ(StepAt(opening_ - absl::Seconds(10)), std::nullopt);
  EXPECT_EQ(StepAt(opening_), std::nullopt);
  EXPECT_THAT(Missed(), HasSubstr("too short"));
}

TEST_F(SchedulerTest, AWindowThatTheSiteHasOutgrownIsNamedBeforehand) {
  *description_.mutable_schedules(0)->mutable_lasts() = ToProto(absl::Minutes(10));
  scheduler_->Describe(description_, now_);
  EXPECT_EQ(scheduler_->Status(timetable_, around_, now_).at(0).next(0).missed(), "");
  around_.times.applications["jetty"].stop = absl::Minutes(10);
  EXPECT_THAT(scheduler_->Status(timetable_, around_, now_).at(0).next(0).missed(), HasSubstr("too short"));
}

}  // namespace
}  // namespace jettyfleet
