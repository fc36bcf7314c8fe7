// Runs many seeds of what follows a rollout (aftermath.h), and shows that they find two defects that are planted.
//   --schedules=N  how many seeds
//   --first=S      the first of them; 1 without it
//   --seed=S       this seed only, with its transcript
#include "tests/simulation/aftermath.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <iostream>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

uint64_t schedules = 120;
uint64_t first_seed = 1;
uint64_t only_seed = 0;

// A planted defect has to show within this many seeds.
constexpr uint64_t kSeedsForDefect = 200;

// Each of these seeds has found a fault. Add a seed here when you fix what it found.
constexpr uint64_t kSeedsThatFailed[] = {154814038, 2110000020, 2110000179, 2110001671, 2110001828, 2110001915};

TEST(Aftermath, AFailedReleaseGetsNoClientsAndStatusLeadsToOneRelease) {
  if (only_seed > 0) {
    const Aftermath run = RunAftermath(AftermathSetupOf(only_seed), /*wants_transcript=*/true);
    std::cout << run.transcript;
    EXPECT_TRUE(run.violations.empty()) << absl::StrJoin(run.violations, "\n");
    return;
  }
  uint64_t quarantines = 0;
  uint64_t last_resorts = 0;
  uint64_t ways_out = 0;
  for (uint64_t seed = first_seed; seed < first_seed + schedules; ++seed) {
    const Aftermath run = RunAftermath(AftermathSetupOf(seed), /*wants_transcript=*/false);
    EXPECT_TRUE(run.violations.empty()) << "--seed=" << seed << ": " << absl::StrJoin(run.violations, "; ");
    quarantines += run.had_quarantine;
    last_resorts += run.had_last_resort;
    ways_out += run.commands_of_status > 0;
  }
  std::cout << schedules << " schedules: " << quarantines << " with a quarantine, " << last_resorts
            << " with a last resort, " << ways_out << " in which `status` named the way out\n";
  EXPECT_GE(quarantines, schedules / 2);
  EXPECT_GE(last_resorts, schedules / 20);
  EXPECT_GE(ways_out, schedules / 4);
}

TEST(Aftermath, NoSeedThatHasFailedFailsAgain) {
  if (only_seed > 0) return;
  for (const uint64_t seed : kSeedsThatFailed) {
    const Aftermath run = RunAftermath(AftermathSetupOf(seed), /*wants_transcript=*/false);
    EXPECT_TRUE(run.violations.empty()) << "--seed=" << seed << ": " << absl::StrJoin(run.violations, "; ");
  }
}

// Returns true if a seed lets clients onto a failed release with `decide`, and not with the product's own function.
bool IsDefectFound(const ReadmissionController::Decider& decide, bool needs_implicit_test) {
  for (uint64_t seed = 1; seed <= kSeedsForDefect; ++seed) {
    SimSetup setup = AftermathSetupOf(seed);
    if (needs_implicit_test && setup.smoke_test_takes > absl::ZeroDuration()) continue;
    setup.decide_holds = decide;
    const std::vector<std::string> violations = RunAftermath(setup, /*wants_transcript=*/false).violations;
    if (!absl::StrContains(absl::StrJoin(violations, "\n"), "failed-release")) continue;
    std::cout << "found by seed " << seed << "\n";
    return RunAftermath(AftermathSetupOf(seed), /*wants_transcript=*/false).violations.empty();
  }
  return false;
}

TEST(Aftermath, FindsALastResortThatNeverLeaves) {
  if (only_seed > 0) return;
  EXPECT_TRUE(IsDefectFound(
      [](HoldState state, const ClusterView& view, const std::string& holder, absl::Time now) {
        for (v1::NodeHold& hold : *state.record.mutable_holds()) {
          if (hold.is_last_resort()) ClearHold(now, &hold);
        }
        return DecideHolds(std::move(state), view, holder, now);
      },
      /*needs_implicit_test=*/false));
}

TEST(Aftermath, FindsALostTrialThatClearsANode) {
  if (only_seed > 0) return;
  EXPECT_TRUE(IsDefectFound(
      [](HoldState state, const ClusterView& view, const std::string& holder, absl::Time now) {
        // A trial without an answer counts as one that the peer has failed, which makes the test void.
        for (auto& [purpose, request] : state.requests) {
          if (purpose.starts_with("trial/") && request.is_answer_new)
            request.result.set_outcome(v1::ActionResult::OUTCOME_DONE);
        }
        return DecideHolds(std::move(state), view, holder, now);
      },
      /*needs_implicit_test=*/true));
}

}  // namespace
}  // namespace jettyfleet

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  for (int i = 1; i < argc; ++i) {
    absl::string_view argument = argv[i];
    if (absl::ConsumePrefix(&argument, "--schedules=") && absl::SimpleAtoi(argument, &jettyfleet::schedules)) continue;
    if (absl::ConsumePrefix(&argument, "--first=") && absl::SimpleAtoi(argument, &jettyfleet::first_seed)) continue;
    if (absl::ConsumePrefix(&argument, "--seed=") && absl::SimpleAtoi(argument, &jettyfleet::only_seed)) continue;
    std::cerr << "unknown argument " << argv[i] << "; known are --schedules=N, --first=S and --seed=S\n";
    return 2;
  }
  // The engine's log of so many runs would hide the results.
  if (std::freopen("/dev/null", "w", stderr) == nullptr) return 2;
  return RUN_ALL_TESTS();
}
