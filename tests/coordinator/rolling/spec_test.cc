#include "coordinator/rolling/spec.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

TEST(Spec, DefaultsAreComplete) {
  const v1::ClusterDescription description = HealthyView().description;
  v1::DrillSpec spec;
  spec.set_scenario(v1::SCENARIO_STANDBY);
  FillDefaults(description, {}, &spec);
  EXPECT_TRUE(CheckSpec(description, spec).ok()) << CheckSpec(description, spec);
  EXPECT_EQ(spec.resource(), "web");
  EXPECT_EQ(spec.min_serving(), 1u);
  EXPECT_EQ(spec.return_policy(), v1::RETURN_POLICY_STAY);
}

TEST(Spec, AnApplicationThatNobodyHasSeenStartGetsMoreTime) {
  ClusterView view = HealthyView();
  const auto step_deadline = [&view] {
    v1::DrillSpec spec;
    spec.set_scenario(v1::SCENARIO_EVICT);
    FillDefaults(view, &spec);
    EXPECT_TRUE(CheckSpec(view.description, spec).ok()) << CheckSpec(view.description, spec);
    return FromProto(spec.step_deadline());
  };
  EXPECT_EQ(step_deadline(), absl::Minutes(5));
  view.start_times["web"] = absl::Seconds(8);
  EXPECT_EQ(step_deadline(), absl::Minutes(1));
}

TEST(Spec, DefaultsLeaveWhatIsGiven) {
  v1::ClusterDescription description = HealthyView().description;
  description.mutable_resources(0)->set_min_serving(2);
  v1::DrillSpec spec;
  *spec.mutable_lease() = ToProto(absl::Seconds(77));
  FillDefaults(description, {}, &spec);
  EXPECT_EQ(FromProto(spec.lease()), absl::Seconds(77));
  EXPECT_EQ(spec.min_serving(), 2u);
}

TEST(Spec, PeoplesTimeLengthensWhatItNeeds) {
  const struct {
    absl::Duration least;
    absl::Duration idle;
    absl::Duration drain;
    absl::Duration lease;
  } kCases[] = {
      {absl::Seconds(5), absl::Seconds(5), absl::Seconds(20), absl::Seconds(150)},
      {absl::Minutes(10), absl::ZeroDuration(), absl::Minutes(10), absl::Minutes(20)},
      {absl::Minutes(2), absl::Minutes(5), absl::Minutes(10), absl::Minutes(20)},
  };
  const v1::ClusterDescription description = HealthyView().description;
  for (const auto& one : kCases) {
    v1::DrillSpec spec;
    spec.set_scenario(v1::SCENARIO_EVICT);
    *spec.mutable_drain_min() = ToProto(one.least);
    *spec.mutable_drain_idle() = ToProto(one.idle);
    FillDefaults(description, {}, &spec);
    EXPECT_TRUE(CheckSpec(description, spec).ok()) << CheckSpec(description, spec);
    EXPECT_EQ(FromProto(spec.drain_deadline()), one.drain);
    EXPECT_EQ(FromProto(spec.lease()), one.lease);
  }
  v1::DrillSpec spec;
  spec.set_scenario(v1::SCENARIO_EVICT);
  *spec.mutable_drain_min() = ToProto(absl::Minutes(45));
  FillDefaults(description, {}, &spec);
  EXPECT_EQ(CheckSpec(description, spec).message(), "drain_min is 45m; the allowed range is 0 to 30m, drain_deadline");
}

TEST(Spec, WhoTakesOthersAlongIsGivenTimeForThem) {
  v1::ClusterDescription description = HealthyView().description;
  description.add_resources()->set_name("shop");
  description.add_resources()->set_name("search");
  const auto filled = [&description](v1::Scenario scenario) {
    v1::DrillSpec spec;
    spec.set_resource(description.resources(0).name());
    spec.set_scenario(scenario);
    FillDefaults(description, {}, &spec);
    return spec;
  };
  const v1::DrillSpec evict = filled(v1::SCENARIO_EVICT);
  const v1::DrillSpec standby = filled(v1::SCENARIO_STANDBY);
  EXPECT_EQ(FromProto(standby.step_deadline()), FromProto(evict.step_deadline()) + absl::Seconds(20));
  // A lease is rounded up to half a minute.
  EXPECT_EQ(FromProto(evict.lease()), absl::Minutes(3));
  EXPECT_EQ(FromProto(standby.lease()), absl::Seconds(210));
  for (int i = 0; i < 300; ++i) description.add_resources()->set_name(absl::StrCat("app", i));
  const v1::DrillSpec many = filled(v1::SCENARIO_STANDBY);
  EXPECT_TRUE(CheckSpec(description, many).ok()) << CheckSpec(description, many);
}

TEST(Spec, DefaultsOfWhatMayFence) {
  const v1::ClusterDescription description = HealthyView().description;
  v1::DrillSpec spec;
  spec.set_scenario(v1::SCENARIO_DAEMON_KILL);
  spec.set_allow_fencing(true);
  FillDefaults(description, {}, &spec);
  EXPECT_TRUE(CheckSpec(description, spec).ok()) << CheckSpec(description, spec);
  EXPECT_EQ(spec.daemon(), v1::KillDaemon::DAEMON_CONTROLD);
  EXPECT_EQ(FromProto(spec.step_deadline()), absl::Minutes(5)) << "it may have to boot";
}

struct BadSpec {
  const char* name;
  std::function<void(v1::DrillSpec*)> bend;
  const char* says;
};

void PrintTo(const BadSpec& bad, std::ostream* out) { *out << bad.name; }

class SpecRefused : public testing::TestWithParam<BadSpec> {};

TEST_P(SpecRefused, AndSaysWhy) {
  v1::ClusterDescription description = HealthyView().description;
  description.add_nodes("node-01");
  v1::DrillSpec spec = EvictSpec();
  ASSERT_TRUE(CheckSpec(description, spec).ok());
  GetParam().bend(&spec);
  const absl::Status status = CheckSpec(description, spec);
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_NE(std::string(status.message()).find(GetParam().says), std::string::npos) << status;
}

INSTANTIATE_TEST_SUITE_P(
    Each, SpecRefused,
    testing::ValuesIn(std::vector<BadSpec>{
        {"cluster", [](v1::DrillSpec* s) { s->set_cluster("x"); }, "cluster 'x'"},
        {"resource", [](v1::DrillSpec* s) { s->set_resource("x"); }, "resource 'x'"},
        {"scenario", [](v1::DrillSpec* s) { s->clear_scenario(); }, "scenario"},
        {"fencing_without_consent", [](v1::DrillSpec* s) { s->set_scenario(v1::SCENARIO_NODE_CRASH); },
         "node-crash may get a node fenced; allow it with --allow-fencing"},
        {"dc_loss_of_a_named_node",
         [](v1::DrillSpec* s) {
           s->set_scenario(v1::SCENARIO_DC_LOSS);
           s->set_allow_fencing(true);
           s->add_nodes("node-01");
         },
         "leave out --node"},
        {"a_daemon_for_nothing", [](v1::DrillSpec* s) { s->set_daemon(v1::KillDaemon::DAEMON_BASED); },
         "only with scenarios daemon-kill and dc-loss"},
        {"a_daemon_of_a_newer_version",
         [](v1::DrillSpec* s) {
           s->set_scenario(v1::SCENARIO_DAEMON_KILL);
           s->set_allow_fencing(true);
           s->set_daemon(static_cast<v1::KillDaemon::Daemon>(99));
         },
         "does not know this daemon"},
        {"min_serving", [](v1::DrillSpec* s) { s->set_min_serving(0); }, "min_serving"},
        {"unknown_node", [](v1::DrillSpec* s) { s->add_nodes("node-09"); }, "node node-09 is not"},
        {"node_twice",
         [](v1::DrillSpec* s) {
           s->add_nodes("node-01");
           s->add_nodes("node-01");
         },
         "node-01 is given twice"},
        {"short_lease", [](v1::DrillSpec* s) { *s->mutable_lease() = ToProto(absl::Seconds(39)); }, "lease is 39s"},
        {"long_lease", [](v1::DrillSpec* s) { *s->mutable_lease() = ToProto(absl::Hours(2)); }, "lease is 2h"},
        {"long_drain", [](v1::DrillSpec* s) { *s->mutable_drain_deadline() = ToProto(absl::Seconds(61)); },
         "drain_deadline is 1m1s; the allowed range is 0 to 1m"},
        {"drain_longer_than_its_deadline",
         [](v1::DrillSpec* s) { *s->mutable_drain_min() = ToProto(absl::Minutes(1)); },
         "drain_min is 1m; the allowed range is 0 to 10s, drain_deadline"},
        {"idle_longer_than_the_drain", [](v1::DrillSpec* s) { *s->mutable_drain_idle() = ToProto(absl::Seconds(11)); },
         "drain_idle is 11s; the allowed range is 0 to 10s, drain_deadline"},
        {"short_step", [](v1::DrillSpec* s) { *s->mutable_step_deadline() = ToProto(absl::Seconds(4)); },
         "step_deadline"},
        {"no_gate", [](v1::DrillSpec* s) { *s->mutable_gate_deadline() = ToProto(absl::ZeroDuration()); },
         "gate_deadline"},
        {"negative_baseline", [](v1::DrillSpec* s) { *s->mutable_baseline() = ToProto(-absl::Seconds(1)); },
         "baseline"},
    }),
    [](const testing::TestParamInfo<BadSpec>& info) { return std::string(info.param.name); });

v1::RolloutSpec WithDeployDefaults(const std::function<void(v1::DrillSpec*)>& give) {
  v1::ClusterDescription description = HealthyView().description;
  v1::DeployDefaults* const defaults = description.mutable_resources(0)->mutable_deploy();
  defaults->set_canary(2);
  defaults->set_pause_after_canaries(true);
  defaults->set_on_failure(v1::ON_FAILURE_ROLLBACK);
  *defaults->mutable_bake() = ToProto(absl::Minutes(2));
  v1::DrillSpec spec;
  give(&spec);
  ApplyDeployDefaults(description, &spec);
  return spec.rollout();
}

TEST(Spec, DeployDefaultsFillWhatIsLeftOut) {
  const v1::RolloutSpec plain = WithDeployDefaults([](v1::DrillSpec*) {});
  EXPECT_EQ(plain.canary_count(), 2u);
  EXPECT_TRUE(plain.pause_after_canaries());
  EXPECT_EQ(FromProto(plain.bake()), absl::Minutes(2));
  const v1::RolloutSpec own = WithDeployDefaults([](v1::DrillSpec* spec) {
    spec->mutable_rollout()->add_canary_nodes("node-01");
    spec->mutable_rollout()->mutable_bake();
  });
  EXPECT_EQ(own.canary_count(), 0u);
  EXPECT_EQ(FromProto(own.bake()), absl::ZeroDuration());
}

TEST(Spec, DeployDefaultsYieldToNamedNodesAndToNoCanary) {
  EXPECT_FALSE(WithDeployDefaults([](v1::DrillSpec* spec) { spec->add_nodes("node-01"); }).pause_after_canaries());
  EXPECT_EQ(WithDeployDefaults([](v1::DrillSpec* spec) {
              spec->mutable_rollout()->set_without_canaries(true);
            }).canary_count(),
            0u);
}

TEST(Spec, NoDeployDefaultRollsBackWhatCannotGoBack) {
  EXPECT_EQ(
      WithDeployDefaults([](v1::DrillSpec* spec) { spec->mutable_rollout()->set_cannot_go_back(true); }).on_failure(),
      v1::ON_FAILURE_UNSPECIFIED);
}

}  // namespace
}  // namespace jettyfleet
