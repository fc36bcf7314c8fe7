// Runs many seeds of trouble through the real runner, engine and registry, and has the checker read each history.
//   --schedules=N  how many seeds; rollouts on five nodes and changes get a share of that number in addition
//   --first=S      the first of them; 1 without it
//   --jobs=N       how many at a time; as many as there are processors without it
//   --keep-going   names every seed that fails, not only the first
//   --seed=S       this seed only, with its transcript; with --rollout or --change, a seed of those tests
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "tests/simulation/calm.h"
#include "tests/simulation/change_trouble.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/features.h"
#include "tests/simulation/transcript.h"
#include "tests/simulation/trouble.h"

namespace jettyfleet {
namespace {

// With fewer seeds than this, a rare pair of features may not meet.
constexpr uint64_t kEnoughForAllPairs = 2'000;

// Every slice of the slow tests runs new seeds in addition.
#ifndef NDEBUG
constexpr uint64_t kUsual = kEnoughForAllPairs;
#else  // --config=release
constexpr uint64_t kUsual = 50'000;
#endif

// Each of these seeds is above kEnoughForAllPairs, and has found a fault. Add a seed here when you fix what it found.
constexpr uint64_t kSeedsThatFailed[] = {
    2324,       2904,       3065,       3404,       6333,       9712,       10847,      2215,       2230,
    2638,       3206,       3521,       3933,       4042,       4444,       4702,       9280,       16806,
    20408,      1300000154, 1300000932, 1300003233, 1300005269, 1300005443, 1300009473, 1300016428, 1300017562,
    1300019216, 1300020809, 1300021900, 1300023644, 1300018705, 1300024251, 1300037282, 1300041300, 1300049624,
    1300024731, 1400000405, 1400001118, 1400007765, 1400010388, 1400012360, 1400016415, 1400016560, 1400039812,
    1500002898, 1500022685, 1500036815, 1500039429, 1500040476, 1500049971, 1600001588, 1600016227, 1700002596,
    1700004049, 1700023702, 1700029257, 1700036372, 1700044383, 1800017390, 1800028215, 1800031596, 1900001871,
    1900005915, 1950000153, 1950000403, 1950005869, 1950007300, 1950010472, 1950022879};
constexpr uint64_t kRolloutSeedsThatFailed[] = {1500022574, 1600000418, 1800000538};
constexpr uint64_t kChangeSeedsThatFailed[] = {1400027787, 1400038057};

// A series of seeds has a function that draws a setup, and a share of the number of schedules.
struct Series {
  const char* flag;
  SimSetup (*setup_of)(uint64_t seed);
  uint64_t one_in;
};

constexpr Series kOperations = {"", SetupOf, 1};
constexpr Series kRollouts = {" --rollout", RolloutSetupOf, 20};
constexpr Series kChanges = {" --change", ChangeSetupOf, 4};

uint64_t schedules = kUsual;
uint64_t first_seed = 1;
uint64_t only_seed = 0;
const Series* only_series = &kOperations;
bool keep_going = false;
unsigned jobs = std::max(1u, std::thread::hardware_concurrency());

struct RunResult {
  std::vector<std::string> violations;
  std::string outcome;
  FeatureSet exercised;
};

std::string OutcomeOf(const SimWorld& world) {
  if (!world.setup().change.has_value()) return v1::OperationState_Name(world.outcome());
  const bool ended_well = world.change_ended().has_value() && world.change_ended()->ok();
  return v1::OperationState_Name(ended_well ? v1::OPERATION_STATE_PASSED : v1::OPERATION_STATE_FAILED);
}

RunResult RunSetup(const SimSetup& setup, bool show) {
  SimWorld world(setup);
  const int faults = setup.change.has_value() ? PlanChangeFaults(&world) : PlanFaults(&world);
  world.Run();
  if (show) std::cout << Transcript(world.history(), SimWorld::Start());
  RunResult result = {CheckHistory(world.history(), setup.coordinator_comes_back), OutcomeOf(world),
                      FeaturesExercised(&world)};
  if (faults > 0 || !IsCalm(setup.trouble)) return result;
  for (const std::string& violation : CheckCalm(setup, &world)) result.violations.push_back(violation);
  return result;
}

struct Totals {
  int runs = 0;
  std::map<std::string, int> outcomes;
  // This counts the runs in which both features had an effect.
  std::map<std::pair<Feature, Feature>, int> meetings;
  std::map<uint64_t, std::string> failures;  // by seed
};

std::vector<std::pair<Feature, Feature>> AllPairs() {
  std::vector<std::pair<Feature, Feature>> pairs;
  for (int a = 0; a < kFeatureCount; ++a) {
    for (int b = a + 1; b < kFeatureCount; ++b) pairs.emplace_back(static_cast<Feature>(a), static_cast<Feature>(b));
  }
  return pairs;
}

void AddRun(const Series& series, uint64_t seed, const RunResult& result, Totals* totals) {
  ++totals->runs;
  ++totals->outcomes[result.outcome];
  for (const auto& [a, b] : AllPairs()) totals->meetings[{a, b}] += result.exercised.Has(a) && result.exercised.Has(b);
  if (result.violations.empty()) return;
  totals->failures[seed] =
      absl::StrCat("seed ", seed, series.flag, ": ", absl::StrJoin(result.violations, "\n"),
                   "\nreproduce: bazel run //tests/simulation:simulation_test --", series.flag, " --seed=", seed);
}

// Runs the seeds on several threads, until all are done or one has failed.
Totals RunSeries(const Series& series) {
  const absl::Time start = absl::Now();
  const uint64_t end = first_seed + schedules / series.one_in;
  std::mutex mutex;
  uint64_t next = first_seed;
  Totals totals;
  const auto run_some = [&] {
    std::unique_lock<std::mutex> lock(mutex);
    while (next < end && (keep_going || totals.failures.empty())) {
      const uint64_t seed = next++;
      lock.unlock();
      const RunResult result = RunSetup(series.setup_of(seed), /*show=*/false);
      lock.lock();
      AddRun(series, seed, result, &totals);
    }
  };
  std::vector<std::thread> threads;
  for (unsigned i = 0; i < jobs; ++i) threads.emplace_back(run_some);
  for (std::thread& thread : threads) thread.join();
  std::cout << totals.runs << " schedules in " << absl::Now() - start << ":";
  for (const auto& [outcome, count] : totals.outcomes) std::cout << " " << outcome << " " << count;
  std::cout << "\n";
  return totals;
}

void ExpectNoViolation(Totals totals) {
  for (const auto& [seed, failure] : totals.failures) ADD_FAILURE() << failure;
  if (!totals.failures.empty()) return;
  // A simulation in which hardly anything passes, or hardly anything fails, would show little.
  EXPECT_GE(totals.outcomes["OPERATION_STATE_PASSED"], totals.runs / 10);
  EXPECT_GE(totals.outcomes["OPERATION_STATE_FAILED"], totals.runs / 20);
}

void ExpectAllPairsMet(const Totals& totals) {
  int fewest = totals.runs;
  std::string rarest;
  for (const auto& [pair, count] : totals.meetings) {
    if (!CanMeet(pair.first, pair.second)) continue;
    const std::string names = absl::StrCat(NameOf(pair.first), " and ", NameOf(pair.second));
    EXPECT_GT(count, 0) << names << " never met";
    if (count < fewest) std::tie(fewest, rarest) = std::pair(count, names);
  }
  std::cout << "the rarest pair of features, " << rarest << ", met in " << fewest << " schedules\n";
}

TEST(Simulation, NoScheduleBreaksAnInvariant) {
  if (only_seed > 0) {
    const RunResult result = RunSetup(only_series->setup_of(only_seed), /*show=*/true);
    EXPECT_TRUE(result.violations.empty()) << absl::StrJoin(result.violations, "\n");
    return;
  }
  const Totals totals = RunSeries(kOperations);
  ExpectNoViolation(totals);
  if (totals.runs >= kEnoughForAllPairs) ExpectAllPairsMet(totals);
}

TEST(Simulation, NoSeedThatHasFailedFailsAgain) {
  if (only_seed > 0) return;
  Totals totals;
  for (const uint64_t seed : kSeedsThatFailed) {
    SimSetup setup = kOperations.setup_of(seed);
    AddRun(kOperations, seed, RunSetup(setup, /*show=*/false), &totals);
    // A slow switch shifts every later event, and some of these seeds found their faults without one.
    if (std::exchange(setup.switch_waits, absl::ZeroDuration()) > absl::ZeroDuration()) {
      AddRun(kOperations, seed, RunSetup(setup, /*show=*/false), &totals);
    }
  }
  for (const uint64_t seed : kRolloutSeedsThatFailed) {
    AddRun(kRollouts, seed, RunSetup(kRollouts.setup_of(seed), /*show=*/false), &totals);
  }
  for (const uint64_t seed : kChangeSeedsThatFailed) {
    AddRun(kChanges, seed, RunSetup(kChanges.setup_of(seed), /*show=*/false), &totals);
  }
  for (const auto& [seed, failure] : totals.failures) ADD_FAILURE() << failure;
}

TEST(Simulation, NoRolloutOnManyClustersOfFiveNodesBreaksAnInvariant) {
  if (only_seed == 0) ExpectNoViolation(RunSeries(kRollouts));
}

TEST(Simulation, NoChangeBreaksAnInvariant) {
  if (only_seed == 0) ExpectNoViolation(RunSeries(kChanges));
}

}  // namespace
}  // namespace jettyfleet

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  for (int i = 1; i < argc; ++i) {
    absl::string_view argument = argv[i];
    if (absl::ConsumePrefix(&argument, "--schedules=") && absl::SimpleAtoi(argument, &jettyfleet::schedules)) continue;
    if (absl::ConsumePrefix(&argument, "--seed=") && absl::SimpleAtoi(argument, &jettyfleet::only_seed)) continue;
    if (absl::ConsumePrefix(&argument, "--first=") && absl::SimpleAtoi(argument, &jettyfleet::first_seed)) continue;
    if (absl::ConsumePrefix(&argument, "--jobs=") && absl::SimpleAtoi(argument, &jettyfleet::jobs)) continue;
    if (argument == "--keep-going") {
      jettyfleet::keep_going = true;
      continue;
    }
    if (argument == "--rollout" || argument == "--change") {
      jettyfleet::only_series = argument == "--rollout" ? &jettyfleet::kRollouts : &jettyfleet::kChanges;
      continue;
    }
    std::cerr << "unknown argument " << argv[i]
              << "; known are --schedules=N, --first=S, --jobs=N, --keep-going, --seed=S, --rollout and --change\n";
    return 2;
  }
  // What the runner logs of so many schedules is nobody's reading.
  if (jettyfleet::only_seed == 0 && std::freopen("/dev/null", "w", stderr) == nullptr) return 2;
  return RUN_ALL_TESTS();
}
