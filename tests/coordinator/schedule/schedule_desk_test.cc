// A desk on loops that run, with a calendar and an operation desk that the test stands in for.
#include "coordinator/server/schedule/schedule_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "common/proto_time.h"
#include "common/run_command.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class ScheduleDeskTest : public testing::Test {
 protected:
  ScheduleDeskTest() {
    v1::ClusterDescription description;
    description.set_cluster("blue");
    v1::ResourceDescription& resource = *description.add_resources();
    resource.set_name("jetty");
    resource.set_unit("jetty9");
    v1::ScheduleDescription& schedule = *description.add_schedules();
    schedule.set_name("daily");
    schedule.set_opens("daily UTC");
    schedule.add_scenarios(v1::SCENARIO_EVICT);
    *schedule.mutable_lasts() = ToProto(absl::Hours(1));
    registry_.SetDescription(description);
  }
  ~ScheduleDeskTest() override {
    for (CoreLoop* const loop : {&core_, &aside_}) loop->Stop();
    for (std::thread& thread : threads_) thread.join();
  }

  void Run() {
    ASSERT_TRUE(desk_.Open([] { return std::vector<OperationNews>(); }).ok());
    core_.Post([this] { desk_.Start([](const std::string&) { return std::nullopt; }); });
    for (CoreLoop* const loop : {&core_, &aside_}) threads_.emplace_back([loop] { loop->Run(); });
  }

  // On the core thread, after everything that was posted to either loop before.
  template <typename Call>
  void OnCore(Call call) {
    std::promise<void> aside;
    aside_.Post([&aside] { aside.set_value(); });
    aside.get_future().wait();
    std::promise<void> done;
    core_.Post([&] {
      call();
      done.set_value();
    });
    done.get_future().wait();
  }

  FakeClock clock_;
  CoreLoop core_{clock_};
  CoreLoop aside_{clock_};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryNoteStore notes_;
  std::vector<std::string> events_;
  std::atomic<int> asked_ = 0;
  std::atomic<bool> ends_ = false;  // the calendar knows no later time
  ScheduleDesk desk_{
      {core_, registry_, clock_},
      aside_,
      notes_,
      1,
      {.calendar = [this](const std::string& opens, absl::Time after) -> absl::StatusOr<std::vector<OpeningTime>> {
         ++asked_;
         if (ends_) return std::vector<OpeningTime>();
         if (opens != "daily UTC") return absl::InvalidArgumentError("no calendar event");
         std::vector<OpeningTime> days;
         for (int day = 1; day <= 8; ++day) days.push_back({after + absl::Hours(24) * day});
         return days;
       },
       .start = [](const v1::DrillSpec&, std::string*) { return absl::OkStatus(); },
       .holder = [](const std::string&) { return std::string(); },
       .note = [this](const std::string& cluster,
                      const std::string& text) { events_.push_back(cluster + ": " + text); },
       .tell = [](const std::string&, const v1::ScheduleOpening&) {}}};
  std::vector<std::thread> threads_;
};

TEST_F(ScheduleDeskTest, ListsWhatTheCalendarSaysAndKeepsAPauseOverARestart) {
  Run();
  OnCore([] {});
  OnCore([this] {
    v1::ListSchedulesResponse list;
    desk_.List(v1::ListSchedulesRequest(), &list);
    ASSERT_EQ(list.schedules_size(), 1);
    EXPECT_EQ(list.schedules(0).next_size(), 3);
    v1::PauseSchedulesRequest pause;
    pause.set_why("audit");
    EXPECT_TRUE(desk_.Pause(pause, "operator ada").ok());
    pause.set_cluster("blue");
    pause.set_schedule("weekly");
    EXPECT_THAT(desk_.Pause(pause, "operator ada").message(),
                HasSubstr("no schedule weekly; schedules in the description: daily"));
  });
  EXPECT_THAT(events_, testing::ElementsAre(": all schedules are paused by operator ada: audit"));
  // This loop never runs, so nothing that the second desk posts outlives it.
  CoreLoop idle(clock_);
  ScheduleDesk next({idle, registry_, clock_}, idle, notes_, 1,
                    {.holder = [](const std::string&) { return std::string(); }});
  ASSERT_TRUE(next.Open([] { return std::vector<OperationNews>(); }).ok());
  v1::ListSchedulesResponse list;
  next.List(v1::ListSchedulesRequest(), &list);
  EXPECT_EQ(list.pause().why(), "audit");
}

// What a coordinator stored that was told of no later time: it goes on as soon as there are some.
TEST_F(ScheduleDeskTest, AScheduleThatOpensNoMoreIsAnEventAndIsAskedForAgain) {
  ends_ = true;
  Run();
  OnCore([] {});
  OnCore([this] {
    EXPECT_THAT(events_,
                testing::ElementsAre(HasSubstr("blue: schedule daily will not open again: 'daily UTC' matches no")));
    EXPECT_EQ(asked_, 1);
  });
  ends_ = false;
  OnCore([this] { clock_.Advance(absl::Minutes(61)); });
  // The loop sleeps by the fake clock: whatever is posted wakes it.
  while (asked_ < 2) OnCore([] {});
  OnCore([] {});
  OnCore([this] {
    v1::ListSchedulesResponse list;
    desk_.List(v1::ListSchedulesRequest(), &list);
    EXPECT_EQ(list.schedules(0).next_size(), 3);
    EXPECT_EQ(events_.size(), 1u);
  });
}

TEST_F(ScheduleDeskTest, WhatOpensAtNoCalendarEventIsNamedByItsPath) {
  Run();
  v1::ClusterDescription description = registry_.Find("blue")->description;
  description.mutable_resources(0)->add_ports(8080);
  description.mutable_resources(0)->set_clone_node_max(1);
  description.mutable_resources(0)->set_min_serving(1);
  *description.mutable_resources(0)->mutable_monitor_interval() = ToProto(absl::Seconds(10));
  v1::HealthDescription& health = *description.mutable_resources(0)->mutable_health();
  health.set_port(8080);
  health.set_path("/");
  health.set_status(200);
  *health.mutable_timeout() = ToProto(absl::Seconds(2));
  *description.add_schedules() = description.schedules(0);
  description.mutable_schedules(1)->set_name("other");
  description.mutable_schedules(1)->set_opens("0 3 * * 0");
  std::promise<std::string> judged;
  core_.Post([&] {
    desk_.Judge(description, [&judged](const std::string& path, const std::string& problem) {
      judged.set_value(path + ": " + problem);
    });
  });
  EXPECT_EQ(judged.get_future().get(), "schedules[1].opens: no calendar event");
}

TEST(AskCalendar, SystemdItself) {
  const absl::Time new_year = absl::FromUnixSeconds(1798761600);  // 2027-01-01
  const auto openings = AskCalendar("Sun *-*-25..31 02:30 Europe/Berlin", new_year);
  if (FindProgram("systemd-analyze").empty()) GTEST_SKIP() << "a machine without systemd has nothing to ask";
  ASSERT_TRUE(openings.ok()) << openings.status();
  ASSERT_GE(openings->size(), 3u);
  EXPECT_EQ(absl::FormatTime((*openings)[0].at, absl::UTCTimeZone()), "2027-01-31T01:30:00+00:00");
  EXPECT_TRUE((*openings)[2].skipped);
  EXPECT_THAT(AskCalendar("0 3 * * 0", new_year).status().message(), HasSubstr("Sun *-*-* 03:00"));
  EXPECT_TRUE(AskCalendar("2020-01-01 UTC", new_year)->empty());
}

}  // namespace
}  // namespace jettyfleet
