// Schedules, blackouts and drilled_every.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/description/description_yaml.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

constexpr char kBase[] = R"yaml(apiVersion: jettyfleet/v1
kind: Cluster
cluster: blue
resources:
  - name: jetty
    unit: jetty9
    health: {port: 8080}
)yaml";

constexpr char kFull[] = R"yaml(schedules:
  - name: monthly
    opens: Sun *-*-1..7 03:00 Europe/Berlin
    lasts: 4h
    scenarios: [evict, node-crash]
    nodes: longest-ago
    resource: jetty
    budget: {failed_requests: 3, lost_sessions: 0, longest_gap: 500ms, p99: 300ms}
    fencing: {by: Ada Admin, reason: fencing is what is drilled}
    quiet: 2h
    spread: 10m
  - {name: weekly, opens: weekly, lasts: 40m}
blackouts:
  - {from: 2026-12-20, until: 2027-01-06, reason: the season}
drilled_every: 35d
without_fencing: {by: Ada Admin, reason: no power switch}
)yaml";

std::string ProblemOf(const std::string& yaml) {
  return std::string(ParseDescription(yaml, "blue.yaml").status().message());
}

TEST(ScheduleFields, ReadAndWrittenAgain) {
  const auto read = ParseDescription(absl::StrCat(kBase, kFull), "blue.yaml");
  ASSERT_TRUE(read.ok()) << read.status();
  const v1::ScheduleDescription& monthly = read->schedules(0);
  EXPECT_EQ(monthly.opens(), "Sun *-*-1..7 03:00 Europe/Berlin");
  EXPECT_THAT(monthly.scenarios(), testing::ElementsAre(v1::SCENARIO_EVICT, v1::SCENARIO_NODE_CRASH));
  EXPECT_EQ(monthly.budget().failed_requests(), 3u);
  EXPECT_EQ(monthly.budget().longest_gap_ms(), 500u);
  EXPECT_TRUE(monthly.budget().judge_sessions());
  const v1::ScheduleDescription& weekly = read->schedules(1);
  EXPECT_THAT(weekly.scenarios(), testing::ElementsAre(v1::SCENARIO_EVICT));
  EXPECT_EQ(FromProto(weekly.quiet()), absl::Hours(1));
  EXPECT_EQ(FromProto(weekly.spread()), absl::Minutes(10)) << "a quarter of the window";
  EXPECT_EQ(FromProto(read->drilled_every()), absl::Hours(35 * 24));
  EXPECT_EQ(read->without_fencing().reason(), "no power switch");
  const auto again = ParseDescription(EmitDescription(*read), "again.yaml");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->SerializeAsString(), read->SerializeAsString());
}

TEST(ScheduleFields, WhatIsWrongIsNamedWhereItStands) {
  const struct {
    const char* from;
    const char* to;
    const char* problem;
  } cases[] = {
      {"lasts: 4h", "lasts: 5m", "blue.yaml:11:5: key \"schedules[0].lasts\""},
      {"[evict, node-crash]", "[evict, evict]", "evict is given twice"},
      {"[evict, node-crash]", "[evict, reboot]", "\"reboot\" is not a valid scenario; use one of evict, standby"},
      {"    fencing: {by: Ada Admin, reason: fencing is what is drilled}\n", "",
       "node-crash can cause a node to be fenced"},
      {"nodes: longest-ago", "nodes: oldest", "use one of all, random, longest-ago"},
      {"resource: jetty", "resource: tomcat", "must be the name of one of the resources"},
      {"spread: 10m", "spread: 3h", "schedules[0].spread"},
      {"name: weekly", "name: monthly", "monthly is given twice"},
      {"until: 2027-01-06", "until: 2026-12-01", "must not be earlier than 'from'"},
      {"drilled_every: 35d", "drilled_every: 1h", "is not a whole number of days"},
      {"reason: no power switch", "reason: ''", "key \"without_fencing.reason\""},
  };
  for (const auto& test : cases) {
    const std::string yaml = absl::StrReplaceAll(absl::StrCat(kBase, kFull), {{test.from, test.to}});
    EXPECT_THAT(ProblemOf(yaml), HasSubstr(test.problem)) << test.to;
  }
}

}  // namespace
}  // namespace jettyfleet
