#include "tests/simulation/aftermath.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "tests/simulation/exposure_watch.h"
#include "tests/simulation/features.h"
#include "tests/simulation/sim_operator.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLookInterval = absl::Milliseconds(250);
// Agents notice a change within this many looks.
constexpr int kLooksPerReport = 8;
// This is longer than a lease at a load balancer, so that a missing renewal shows.
constexpr absl::Duration kLongPause = absl::Minutes(32);
constexpr absl::Duration kLongestOperation = absl::Hours(1);
// A node returns by itself within this time if its task is over and its application starts at the usual speed.
constexpr absl::Duration kSettlingTime = absl::Seconds(30);
constexpr absl::Duration kLongestWayOut = absl::Minutes(40);

class AftermathRun {
 public:
  explicit AftermathRun(const SimSetup& setup)
      : world_(setup), operator_(&world_, static_cast<v1::OnFailure>(world_.chance().Below(4))) {
    world_.cluster().faulty_archives.insert(kSimSitesOwn);
  }

  Aftermath Run(bool wants_transcript) {
    Wait(absl::Seconds(3));
    Type("rollout start sim --archive app:2");
    for (int steps = 4 + chance().Below(12); steps > 0; --steps) {
      WaitAnyTime();
      chance().Percent(55) ? GiveAnyCommand() : CauseAnyTrouble();
    }
    WaitAnyTime();
    if (chance().Percent(30)) CrashApplicationsInQuarantine();
    FollowStatus();
    for (const std::string& violation : watch_.violations()) result_.violations.push_back(violation);
    for (const HistoryEvent& event : world_.history().events()) {
      if (event.kind == HistoryEvent::kNotAtRest) result_.violations.push_back(absl::StrCat("at-rest: ", event.text));
      if (event.kind == HistoryEvent::kViolation) result_.violations.push_back(event.text);
    }
    if (wants_transcript) result_.transcript = Transcript(world_.history(), SimWorld::Start());
    return result_;
  }

 private:
  Chance& chance() { return world_.chance(); }
  absl::Time Now() { return world_.events().WallNow(); }
  std::string AnyNode() { return absl::StrCat("node-0", 1 + chance().Below(world_.setup().nodes)); }
  void Note(const std::string& text) { world_.history().Add(Now(), HistoryEvent::kFault, text); }
  bool IsBusy() { return world_.coordinator().dead() || !world_.coordinator().Holder().empty(); }
  bool Type(const std::string& command) { return operator_.Run(command).ok(); }

  // Most commands are about a node that is held out, if there is one.
  std::string AnyHeldNode() {
    const ClusterView& view = world_.coordinator().view();
    if (!view.hosts_out.empty() && chance().Percent(60)) return view.hosts_out.begin()->first;
    if (view.quarantined.empty() || chance().Percent(25)) return AnyNode();
    return view.quarantined[chance().Below(view.quarantined.size())].node();
  }

  void Wait(absl::Duration duration) {
    for (const absl::Time end = Now() + duration; Now() < end;) {
      world_.RunFor(kLookInterval);
      watch_.Look();
      if (++looks_ % kLooksPerReport == 0) {
        for (const auto& [host, agent] : world_.agents()) agent->ReportChanges();
      }
      operator_.BeginFollowingOperation();
      for (const v1::QuarantinedNode& quarantine : world_.coordinator().view().quarantined) {
        result_.had_quarantine = true;
        result_.had_last_resort |= quarantine.has_clients();
      }
    }
  }

  void WaitWhileBusy() {
    for (const absl::Time end = Now() + kLongestOperation; IsBusy() && Now() < end;) Wait(absl::Seconds(1));
  }

  void WaitAnyTime() {
    if (chance().Percent(70)) WaitWhileBusy();
    Wait(chance().Percent(1) ? kLongPause : chance().Between(absl::Seconds(1), absl::Seconds(40)));
  }

  void GiveAnyCommand() {
    const std::string node = AnyHeldNode();
    const std::string commands[] = {
        "abort", "abort", "restore", "drill " + node, "node out " + node, "node back " + node, "node back " + node,
        "route drain " + AnyNode(), "route restore " + node, "route apply", "restart", "patch --node " + node,
        "rollout rollback",
        // The first rollout's report has printed these two, however long ago.
        "rollout rollback ro-1", "rollout resume ro-1", "rollout start sim --archive app:2"};
    if (chance().Percent(3)) return ForceBack(node);
    if (chance().Percent(12)) return TakeOutAndCopyFaultyFiles(AnyNode());
    const bool follows_status = chance().Percent(8) && !world_.coordinator().dead();
    const std::string next = follows_status ? operator_.NextCommand() : "";
    Type(next.empty() ? commands[chance().Below(std::size(commands))] : next.substr(next.find(' ') + 1));
  }

  void ForceBack(const std::string& node) {
    if (!Type(absl::StrCat("node back ", node, " --force"))) return;
    watch_.NoteForced(node);
    world_.change_watch().NoteForced(node);
    has_forced_ = true;
  }

  // While the node is tested, its peers' agents may restart, and so lose a trial of the implicit test.
  void TakeOutAndCopyFaultyFiles(const std::string& node) {
    if (!Type("node out " + node)) return;
    WaitWhileBusy();
    if (!world_.agent(node).IsOutByHand()) return;
    Note(absl::StrCat("somebody copies faulty files to ", node));
    world_.cluster().Redeploy(node, kSimSitesOwn);
    Type("node back " + node);
    if (chance().Percent(50)) return;
    for (const auto& [name, agent] : world_.agents()) {
      if (name != node) agent->loses_next_smoke_test = true;
    }
  }

  void CauseAnyTrouble() {
    const absl::Duration lasts = chance().Between(absl::Seconds(1), absl::Seconds(30));
    const std::map<std::string, SimBalancer*>& balancers = world_.balancers().haproxies();
    const uint64_t kind = chance().Below(6);
    if (kind == 0) return world_.KillCoordinator(chance().Percent(5) ? kLongPause : lasts);
    if (kind == 1) return RebootWhenNothingRuns(AnyHeldNode(), absl::Seconds(10) + lasts);
    if (kind <= 3 || balancers.empty()) {
      Note("the database is down");
      for (const auto& [name, node] : world_.cluster().nodes()) {
        // The node with the new release recovers first, as it has fewer requests queued.
        const bool is_spared = node.serves != kSimOld && chance().Percent(70);
        world_.cluster().BreakHttp(name, is_spared ? absl::Seconds(1) : lasts);
      }
      return;
    }
    const auto& [host, balancer] = *std::next(balancers.begin(), chance().Below(balancers.size()));
    Note(absl::StrCat(host, kind == 4 ? " reboots" : " reloads a rewritten configuration"));
    if (kind == 5) return balancer->LoseStates();
    world_.agent(host).Restart(lasts);
    balancer->Reboot();
  }

  // The other simulations cover a node's reboot during an operation.
  void RebootWhenNothingRuns(const std::string& node, absl::Duration boot_after) {
    WaitWhileBusy();
    if (world_.cluster().nodes().at(node).powered) world_.RebootNode(node, boot_after);
  }

  // What has made a node fail, such as a patch, often ends its JVM too, and Pacemaker records that.
  void CrashApplicationsInQuarantine() {
    WaitWhileBusy();
    for (const v1::QuarantinedNode& quarantine : world_.coordinator().view().quarantined) {
      if (quarantine.problem().empty() || quarantine.has_clients()) continue;
      Note(absl::StrCat("the application on ", quarantine.node(), " crashes"));
      world_.cluster().KillUnit(quarantine.node());
    }
  }

  // `node back` clears no failure in Pacemaker, and its client would wait in vain for that.
  void CheckThatNodeBackCanEnd(const std::string& command) {
    for (const v1::QuarantinedNode& quarantine : world_.coordinator().view().quarantined) {
      const std::string& node = quarantine.node();
      if (!command.starts_with(absl::StrCat("jettyfleet node back ", node)) || world_.agent(node).IsOutByHand())
        continue;
      if (world_.cluster().nodes().at(node).failed.empty()) continue;
      result_.violations.push_back(absl::StrCat("way-out: `status` names '", command, "' despite a failed action"));
    }
  }

  // Files that a person has copied are that person's to repair, which `status` asks for.
  void RepairCopiedFiles() {
    SimCluster& cluster = world_.cluster();
    for (const auto& [name, node] : cluster.nodes()) {
      if (node.archive != kSimSitesOwn) continue;
      std::string release = kSimOld;
      for (const auto& [mark, rule] : node.releases) {
        for (const v1::NodeMark& marked : rule.nodes()) {
          // A deployment that stops before it reaches the node has marked it with the copied files themselves.
          const bool is_original = !marked.release().empty() && marked.release() != kSimSitesOwn;
          if (marked.node() == name && absl::EndsWith(mark, "app.war") && is_original) release = marked.release();
        }
      }
      cluster.Redeploy(name, release);
    }
  }

  void FollowStatus() {
    // After --force, the operator has accepted a release that `status` no longer objects to.
    if (has_forced_) return;
    Note("the operator follows `status` from here on");
    std::vector<std::string> problems;
    for (const absl::Time end = Now() + kLongestWayOut + 40 * SlowTimes(); Now() < end;) {
      WaitWhileBusy();
      Wait(kSettlingTime + SlowTimes());
      if (IsBusy()) continue;
      RepairCopiedFiles();
      const std::string next = operator_.NextCommand();
      problems = CheckOneGoodRelease(&world_);
      if (next.empty() && problems.empty()) return;
      if (next.empty()) continue;
      problems.push_back(absl::StrCat("`status` still names '", next, "'"));
      ++result_.commands_of_status;
      CheckThatNodeBackCanEnd(next);
      Type(std::string(absl::StripPrefix(next, "jettyfleet ")));
    }
    for (const std::string& problem : problems) result_.violations.push_back(absl::StrCat("way-out: ", problem));
  }

  absl::Duration SlowTimes() const {
    return world_.setup().start_time + world_.setup().stop_time + world_.setup().smoke_test_takes;
  }

  SimWorld world_;
  SimOperator operator_;
  ExposureWatch watch_{&world_};
  int looks_ = 0;
  bool has_forced_ = false;
  Aftermath result_;
};

}  // namespace

SimSetup AftermathSetupOf(uint64_t seed) {
  Chance chance(seed * 2 + 1);
  SimSetup setup;
  setup.seed = seed;
  setup.has_readmission = true;
  setup.scenario = v1::SCENARIO_ROLLOUT;
  setup.nodes = setup.clone_max = 3 + chance.Below(2);
  if (setup.nodes > 3 && chance.Percent(30)) setup.min_serving = 2;
  if (setup.nodes > 3 && chance.Percent(30)) setup.max_unavailable = 2;
  if (chance.Percent(15)) setup.others = {setup.nodes};
  setup.trouble.message_doubled = chance.Below(10);
  setup.archive_is_bad = chance.Percent(20);

  FeatureSet features = DrawFeatures(&chance);
  // The operator starts operations and takes nodes out, and alerts only delay an operation.
  for (const Feature feature : {Feature::kSchedule, Feature::kNodeOut, Feature::kAlert, Feature::kStopOn}) {
    features.Set(feature, false);
  }
  features.Set(Feature::kSmokeTest, chance.Percent(50));
  features.Set(Feature::kRealClients, chance.Percent(50));
  AddFeatures(features, &chance, &setup);
  if (!setup.second_part.empty()) setup.second_part = kSimSecondArchive;
  setup.most_cut_connections.reset();
  setup.reports_releases = seed % 4 != 0;
  setup.archive_is_faulty = !setup.archive_is_bad && !setup.clients.release_lacks_pages && chance.Percent(70);
  setup.is_only_front_page_faulty = setup.seed % 2 == 0;
  return setup;
}

Aftermath RunAftermath(const SimSetup& setup, bool wants_transcript) {
  return AftermathRun(setup).Run(wants_transcript);
}

}  // namespace jettyfleet
