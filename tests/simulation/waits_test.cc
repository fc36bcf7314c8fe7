// Shows that the waits of simulated operations name a time limit, and keep it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/trouble.h"

namespace jettyfleet {
namespace {

// Follows the waits in an operation's decisions.
struct WaitLog {
  std::set<std::string> without_limit;
  std::set<std::string> overdue;
  std::set<std::string> steps;
  // This has the end that was promised first for each wait of the previous decision.
  std::map<std::string, absl::Time> promised;

  void Add(const Decision& decision, absl::Time now) {
    std::map<std::string, absl::Time> current;
    for (const v1::Wait& wait : decision.waits) {
      const std::string name = absl::StrCat(wait.step(), ": ", wait.reason());
      steps.insert(wait.step());
      if (!wait.has_time_left()) {
        without_limit.insert(name);
        continue;
      }
      const std::string key = absl::StrCat(wait.node(), ": ", name);
      current[key] = promised.contains(key) ? promised[key] : now + FromProto(wait.time_left());
      if (now > current[key]) overdue.insert(name);
    }
    promised = current;
  }
};

TEST(Waits, HaveALimitAndKeepIt) {
  WaitLog log;
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    SimSetup setup = SetupOf(seed);
    setup.trouble = {};
    setup.decide = [&log](const Operation& operation, const ClusterView& view, const OperationInput& input,
                          absl::Time now) {
      Decision decision = Decide(operation, view, input, now);
      log.Add(decision, now);
      return decision;
    };
    log.promised.clear();
    SimWorld(setup).Run();
  }
  EXPECT_THAT(log.without_limit, testing::IsEmpty());
  EXPECT_THAT(log.overdue, testing::IsEmpty());
  EXPECT_THAT(log.steps, testing::IsSupersetOf(
                             {"precheck", "baseline", "drain", "await recovery", "undrain", "bake", "run task"}));
}

}  // namespace
}  // namespace jettyfleet
