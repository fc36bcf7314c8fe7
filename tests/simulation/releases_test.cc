// Deploys, rolls back and repeats commands in random order, while the site replaces files behind jettyfleet's back and
// restores old backups. After each step, what `status` says is compared with the nodes' disks.
//   --schedules=N  how many seeds
//   --first=S      the first of them
//   --seed=S       this seed only, with its transcript
#include <gtest/gtest.h>

#include <cstdio>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/releases/release_names.h"
#include "coordinator/verify/judge.h"
#include "tests/simulation/sim_operator.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

uint64_t schedules = 150;
uint64_t first_seed = 1;
uint64_t only_seed = 0;

// A test changes the view with this before `status` reads it, in order to plant a defect.
using ViewDefect = std::function<void(ClusterView*)>;

class ReleasesRun {
 public:
  ReleasesRun(uint64_t seed, bool reports_releases, ViewDefect defect = nullptr)
      : world_(SetupOf(seed, reports_releases)),
        operator_(&world_, v1::ON_FAILURE_ROLLBACK),
        defect_(std::move(defect)) {}

  std::vector<std::string> Run() {
    Wait(absl::Seconds(3));
    Deploy("");
    for (int steps = 6 + chance().Below(10); steps > 0 && violations_.empty(); --steps) {
      DoAnyStep();
      Settle();
      CheckStatus();
    }
    if (only_seed > 0) std::cout << Transcript(world_.history(), SimWorld::Start());
    return violations_;
  }

  // This counts how often each kind of step had an effect.
  const std::map<std::string, int>& effects() const { return effects_; }

 private:
  static SimSetup SetupOf(uint64_t seed, bool reports_releases) {
    SimSetup setup;
    setup.seed = seed;
    setup.scenario = v1::SCENARIO_ROLLOUT;
    setup.has_readmission = true;
    setup.is_fully_described = true;
    setup.reports_releases = reports_releases;
    setup.nodes = setup.clone_max = 3 + seed % 2;
    return setup;
  }

  Chance& chance() { return world_.chance(); }
  std::string AnyNode() { return absl::StrCat("node-0", 1 + chance().Below(world_.setup().nodes)); }
  void Note(const std::string& text) { world_.history().Add(world_.events().WallNow(), HistoryEvent::kFault, text); }
  bool IsBusy() { return world_.coordinator().dead() || !world_.coordinator().Holder().empty(); }

  void Wait(absl::Duration duration) {
    for (const absl::Time end = world_.events().WallNow() + duration; world_.events().WallNow() < end;) {
      world_.RunFor(absl::Milliseconds(500));
      for (const auto& [host, agent] : world_.agents()) agent->ReportChanges();
      operator_.BeginFollowingOperation();
    }
  }

  // A node that has missed something catches up within this time.
  void Settle() {
    for (int quiet_seconds = 0, seconds = 0; quiet_seconds < 20 && seconds < 3600; ++seconds) {
      Wait(absl::Seconds(1));
      quiet_seconds = IsBusy() ? 0 : quiet_seconds + 1;
    }
  }

  std::set<std::string> Disks() {
    std::set<std::string> digests;
    for (const auto& [name, node] : world_.cluster().nodes()) digests.insert(node.archive);
    return digests;
  }

  std::map<std::string, absl::Time> Starts() {
    std::map<std::string, absl::Time> starts;
    for (const auto& [name, node] : world_.cluster().nodes()) starts[name] = node.active_since;
    return starts;
  }

  // Agents that report no digest are visited by every `rollout start`, as they always were.
  void RunTwice(const std::string& command) {
    const bool has_worked = operator_.Run(command).ok();
    Settle();
    if (!has_worked || (!world_.setup().reports_releases && absl::StartsWith(command, "rollout start"))) return;
    const std::map<std::string, absl::Time> before = Starts();
    operator_.Run(command).IgnoreError();
    Settle();
    ++effects_["repeated"];
    if (Starts() != before) violations_.push_back(absl::StrCat("repeated: '", command, "' has restarted a node"));
  }

  std::string NextDeployment() { return absl::StrCat("rollout start sim --archive app:", ++version_); }

  void Deploy(const std::string& options) {
    RunTwice(NextDeployment() + options);
    if (!options.empty()) {
      asked_for_.insert(SimDigestOf(absl::StrCat(version_)));
    } else if (Disks() != std::set{SimDigestOf(absl::StrCat(version_))}) {
      violations_.push_back(absl::StrCat("deployed: not all nodes have version ", version_));
    }
  }

  void DeployInPart() {
    if (!operator_.Run(NextDeployment()).ok()) return;
    asked_for_.insert(SimDigestOf(absl::StrCat(version_)));
    Wait(chance().Between(absl::Seconds(1), absl::Seconds(40)));
    if (chance().Percent(40)) backup_ = world_.MakeBackup();
    if (chance().Percent(70)) operator_.Run("abort").IgnoreError();
  }

  void DeployWhileANodeIsOff() {
    world_.RebootNode(AnyNode(), absl::Minutes(10));
    Wait(absl::Seconds(30));
    for (int deployments = 1 + chance().Below(2); deployments > 0; --deployments) {
      operator_.Run(NextDeployment()).IgnoreError();
      asked_for_.insert(SimDigestOf(absl::StrCat(version_)));
      Settle();
    }
    Wait(absl::Minutes(10));
  }

  void RollBack() {
    const std::set<std::string> before = Disks();
    const bool names_version = chance().Percent(35);
    const std::string version = absl::StrCat(2 + chance().Below(version_));
    RunTwice(names_version ? "rollback --to " + version : "rollback");
    if (Disks() == before) return;
    ++effects_[names_version ? "rollback --to" : "rollback"];
    if (names_version && !Disks().contains(SimDigestOf(version))) {
      violations_.push_back(absl::StrCat("rolled back: no node has version ", version));
    }
    // A deployment that found one release is undone on all nodes.
    if (before.size() == 1 && Disks().size() > 1 && !has_replaced_files_) {
      violations_.push_back("rolled back: the nodes have different releases");
    }
  }

  void ReplaceFiles() {
    const std::string digest =
        chance().Percent(50) ? kSimSitesOwn : SimDigestOf(absl::StrCat(2 + chance().Below(version_ - 1)));
    const std::string only = chance().Percent(40) ? "" : AnyNode();
    const bool restarts = chance().Percent(50);
    for (const auto& [name, node] : world_.cluster().nodes()) {
      if (!only.empty() && name != only) continue;
      Note(absl::StrCat("somebody copies ", digest.substr(0, 4), " to ", name));
      if (restarts) world_.cluster().Redeploy(name, digest);
      world_.cluster().node(name).archive = digest;
    }
    has_replaced_files_ = true;
    ++effects_["replaced"];
  }

  void DoAnyStep() {
    const uint64_t step = chance().Below(14);
    if (step < 3) return Deploy("");
    if (step == 3) return Deploy(" --node " + AnyNode());
    if (step < 6) return DeployInPart();
    if (step == 6) return DeployWhileANodeIsOff();
    if (step < 10) return RollBack();
    if (step < 12 && world_.setup().reports_releases) return ReplaceFiles();
    if (step < 13 || !backup_.has_value()) {
      backup_ = world_.MakeBackup();
      return;
    }
    world_.RestoreBackup(*backup_);
    has_replaced_files_ = true;
    ++effects_["restored"];
  }

  bool IsNameOf(const std::string& name, const std::string& digest) const {
    if (absl::StartsWith(name, absl::StrCat("sha256 ", digest.substr(0, 8)))) return true;
    for (int version = 2; version <= version_; ++version) {
      if (absl::StartsWith(name + " ", absl::StrCat("app ", version, " ")))
        return SimDigestOf(absl::StrCat(version)) == digest;
    }
    return false;
  }

  void CheckStatus() {
    ClusterView view = world_.coordinator().view();
    if (defect_ != nullptr) defect_(&view);
    v1::ClusterStatus status;
    ReleaseNames().FillReleases(view, &status);
    for (const v1::ReleaseStatus& release : status.releases()) {
      for (const v1::NodesWithRelease& group : release.groups()) {
        for (const std::string& node : group.nodes()) {
          const std::string& has = world_.cluster().nodes().at(node).archive;
          if (IsNameOf(group.release(), has)) continue;
          violations_.push_back(
              absl::StrCat("true-release: ", node, " has ", has.substr(0, 4), ", not ", group.release()));
        }
        if (group.recorded().empty() != world_.setup().reports_releases)
          violations_.push_back("recorded: " + group.release());
      }
    }
    // A release is asked for on some nodes from its deployment until all nodes have one release again.
    const std::set<std::string> disks = Disks();
    const std::size_t unasked =
        absl::c_count_if(disks, [this](const std::string& one) { return !asked_for_.contains(one); });
    const bool is_healthy = Overall(JudgeCluster(view, absl::InfinitePast())) == v1::ANSWER_YES;
    if (unasked > 1) ++effects_["differed"];
    if (unasked > 1 && is_healthy) violations_.push_back("two-releases: the cluster is called healthy");
    if (disks.size() == 1 && !is_healthy) violations_.push_back(absl::StrCat("one-release: ", TroubleOf(view)));
  }

  SimWorld world_;
  SimOperator operator_;
  const ViewDefect defect_;
  int version_ = 1;
  // These releases were deployed to some of the nodes only, at least for a while.
  std::set<std::string> asked_for_;
  bool has_replaced_files_ = false;
  std::optional<SimWorld::Backup> backup_;
  std::map<std::string, int> effects_;
  std::vector<std::string> violations_;
};

TEST(Releases, StatusNamesWhatTheNodesHaveAndNoRepeatedCommandRestartsANode) {
  std::map<std::string, int> effects;
  const uint64_t first = only_seed > 0 ? only_seed : first_seed;
  for (uint64_t seed = first; seed < first + (only_seed > 0 ? 1 : schedules); ++seed) {
    ReleasesRun run(seed, /*reports_releases=*/seed % 5 != 0);
    const std::vector<std::string> violations = run.Run();
    EXPECT_TRUE(violations.empty()) << "--seed=" << seed << ": " << absl::StrJoin(violations, "; ");
    for (const auto& [effect, count] : run.effects()) effects[effect] += count;
  }
  std::cout << absl::StrJoin(effects, ", ", absl::PairFormatter(" ")) << "\n";
  if (only_seed > 0) return;
  for (const char* const effect : {"differed", "repeated", "replaced", "restored", "rollback", "rollback --to"}) {
    EXPECT_GE(effects[effect], schedules / 20) << effect;
  }
}

TEST(Releases, FindsAStatusThatRepeatsItsMemory) {
  if (only_seed > 0) return;
  const ViewDefect forgets_reports = [](ClusterView* view) {
    for (auto& [name, host] : view->nodes) {
      for (v1::ReleaseFact& fact : *host.report.mutable_releases()) {
        fact.set_sha256(ReleaseOfNode(host.report.cib().release_rules(0), name));
      }
    }
  };
  std::string found;
  const auto has_found_both = [&found] {
    return absl::StrContains(found, "true-release") && absl::StrContains(found, "two-releases");
  };
  for (uint64_t seed = 1; seed <= 40 && !has_found_both(); ++seed) {
    absl::StrAppend(&found, absl::StrJoin(ReleasesRun(seed, /*reports_releases=*/true, forgets_reports).Run(), "\n"),
                    "\n");
  }
  EXPECT_TRUE(has_found_both()) << found;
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
