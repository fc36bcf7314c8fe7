#include "coordinator/fleet/start_times.h"

#include <gtest/gtest.h>

#include <utility>

#include "common/proto_time.h"

namespace jettyfleet {
namespace {

const absl::Time kNoon = absl::FromUnixSeconds(1'800'000'000);

class StartTimesTest : public testing::Test {
 protected:
  StartTimesTest() {
    view_.cluster = "blue";
    v1::ResourceDescription* const jetty = view_.description.add_resources();
    jetty->set_name("jetty");
    jetty->set_unit("jetty9");
    host_.host = "node-01";
    host_.report.add_units()->set_unit("jetty9.service");
    host_.report.mutable_units(0)->set_active_state("inactive");
    starts_.Begin({}, [this](const std::string& key, absl::Duration took) { kept_[key] = took; });
    Connect();
    Start(kNoon);
  }
  void Connect() { starts_.Take(view_, host_, {}, /*is_first=*/true); }
  void Start(absl::Time at) {
    host_.report.mutable_units(0)->set_active_state("active");
    *host_.report.mutable_units(0)->mutable_started_at() = ToProto(at);
  }
  void Answer(v1::Answer healthy, absl::Time at, bool is_first = false) {
    google::protobuf::RepeatedPtrField<v1::HttpFact> answers;
    answers.Add()->set_resource("jetty");
    answers[0].set_healthy(healthy);
    *answers[0].mutable_observed_at() = ToProto(at);
    starts_.Take(view_, host_, answers, is_first);
  }
  absl::Duration Longest() const { return starts_.Longest("blue")["jetty"]; }

  ClusterView view_;
  HostView host_;
  StartTimes starts_;
  StartTimes::Times kept_;
};

TEST_F(StartTimesTest, UntilTheFirstGoodAnswer) {
  Answer(v1::ANSWER_NO, kNoon + absl::Seconds(1));
  EXPECT_EQ(Longest(), absl::ZeroDuration());
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(75));
  EXPECT_EQ(Longest(), absl::Seconds(75));
  // An answer that failed later is no start.
  Answer(v1::ANSWER_NO, kNoon + absl::Seconds(90));
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(100));
  EXPECT_EQ(Longest(), absl::Seconds(75));
  Start(kNoon + absl::Hours(1));
  Answer(v1::ANSWER_YES, kNoon + absl::Hours(1) + absl::Seconds(5));
  EXPECT_EQ(Longest(), absl::Seconds(5)) << "the last one counts";
  EXPECT_EQ(kept_, (StartTimes::Times{{"blue/jetty/node-01", absl::Seconds(5)}}));
}

TEST_F(StartTimesTest, WhatNobodySawOrWaitedForSomethingElse) {
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(75), /*is_first=*/true);
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(80));
  Start(kNoon + absl::Hours(1));
  Answer(v1::ANSWER_YES, kNoon + absl::Hours(3));
  EXPECT_EQ(Longest(), absl::ZeroDuration());
}

TEST_F(StartTimesTest, UptimeIsNoStartTimeWhenTheFirstReportHasNoGoodAnswer) {
  Connect();
  Answer(v1::ANSWER_NO, kNoon + absl::Seconds(300));
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(307));
  EXPECT_EQ(Longest(), absl::ZeroDuration());
  Start(kNoon + absl::Seconds(400));
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(406));
  EXPECT_EQ(Longest(), absl::Seconds(6));
}

TEST_F(StartTimesTest, UptimeIsNoStartTimeWhenTheUnitIsReportedLate) {
  host_.report.mutable_units(0)->set_error("systemd does not answer");
  Connect();
  host_.report.mutable_units(0)->clear_error();
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(307));
  EXPECT_EQ(Longest(), absl::ZeroDuration());
}

TEST_F(StartTimesTest, UptimeIsNoStartTimeWhenARunningApplicationIsDescribed) {
  const v1::ClusterDescription description = std::exchange(view_.description, {});
  starts_ = {};
  Connect();
  view_.description = description;
  Answer(v1::ANSWER_YES, kNoon + absl::Seconds(307));
  EXPECT_EQ(Longest(), absl::ZeroDuration());
}

TEST_F(StartTimesTest, TheLongestOfTheNodesOfOneResource) {
  starts_.Begin({{"blue/jetty/node-02", absl::Seconds(40)},
                 {"blue/jetty/node-03", absl::Seconds(30)},
                 {"blue/jetty-2/node-03", absl::Seconds(99)},
                 {"blue-2/jetty/node-03", absl::Seconds(98)}},
                nullptr);
  EXPECT_EQ(Longest(), absl::Seconds(40));
}

}  // namespace
}  // namespace jettyfleet
