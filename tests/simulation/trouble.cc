#include "tests/simulation/trouble.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/simulation/features.h"

namespace jettyfleet {
namespace {

std::string AnyNode(SimWorld* world) {
  std::vector<const std::string*> nodes;
  for (const auto& [name, node] : world->cluster().nodes()) {
    if (!node.removed) nodes.push_back(&name);
  }
  return *nodes[world->chance().Below(nodes.size())];
}

// With a check port, that is the agent of a node.
std::string AnyBalancerHost(SimWorld* world) {
  const std::vector<SimBackend*>& backends = world->balancers().BackendsOf();
  const SimBackend* const backend = backends[world->chance().Below(backends.size())];
  return backend->HostOf(AnyNode(world));
}

std::string AnyHost(SimWorld* world) { return world->chance().Percent(40) ? AnyBalancerHost(world) : AnyNode(world); }

void Note(SimWorld* world, const std::string& text) {
  world->history().Add(world->events().WallNow(), HistoryEvent::kFault, text);
}

void BreakHttp(SimWorld* world, const std::string& node, absl::Duration how_long) {
  HistoryEvent& fault =
      world->history().Add(world->events().WallNow(), HistoryEvent::kFault, absl::StrCat("HTTP on ", node, " fails"));
  // The checker excuses only a node that had recovered before it failed.
  if (world->cluster().Serves(node)) fault.host = node;
  world->cluster().BreakHttp(node, how_long);
}

void Split(SimWorld* world, absl::Duration how_long) {
  std::set<std::string> away = {AnyNode(world)};
  for (const std::string& node : away) Note(world, absl::StrCat("partition: ", node, " is cut off"));
  world->cluster().Partition(away);
  // Cut off from the cluster, but not always from the coordinator.
  if (world->chance().Percent(50)) {
    for (const std::string& node : away) world->agent(node).BreakStream(how_long);
  }
  // Most clusters fence the minority.
  if (how_long > absl::Seconds(9) && world->chance().Percent(70)) {
    world->events().After(absl::Seconds(9), [world, away] {
      for (const std::string& node : away) world->CrashNode(node, absl::Seconds(10));
    });
  }
  const bool away_side_wins = world->chance().Percent(30);
  world->events().After(how_long, [world, away_side_wins] {
    Note(world, away_side_wins ? "heals, the cut-off side's CIB wins" : "heals");
    world->cluster().Heal(away_side_wins);
  });
}

// As a command of pcs does it within a second, and a person who edits what 'pcs cluster cib' gave within a minute.
void WriteBackLater(SimWorld* world, absl::Duration later) {
  const std::string node = AnyNode(world);
  if (!world->cluster().nodes().at(node).member) return;
  Note(world, absl::StrCat("somebody reads the configuration on ", node));
  world->events().After(later, [world, node, read = world->cluster().ReadConfiguration(node)] {
    // In a minority pcs writes as well; which side's CIB wins then is another trouble's.
    if (!world->cluster().HasQuorum(node)) return;
    Note(world, absl::StrCat("and writes it back on ", node));
    world->cluster().WriteBack(node, read);
  });
}

void FillDisk(SimWorld* world, absl::Duration how_long) {
  const bool reserve_too = world->chance().Percent(50);
  const bool for_ever = world->chance().Percent(15);
  Note(world, absl::StrCat("the disk is full", reserve_too ? ", and the reserve is used up" : "",
                           for_ever ? ", for ever" : ""));
  world->FillDisk(reserve_too ? MemoryJournal::Room::kNone : MemoryJournal::Room::kOnlyReserve,
                  for_ever ? absl::InfiniteDuration() : how_long);
}

// Back by minutes, as a correction by hand makes them, or by the hours of a zone. Ahead by seconds only: what goes
// further ahead shows leases as over that are still in force.
absl::Duration AnyStep(Chance* chance) {
  if (chance->Percent(50)) return chance->Between(absl::Seconds(1), absl::Seconds(5));
  return chance->Percent(70) ? -chance->Between(absl::Seconds(1), absl::Minutes(15))
                             : -absl::Hours(1 + chance->Below(3));
}

void Strike(SimWorld* world) {
  Chance& chance = world->chance();
  const absl::Duration down = chance.Between(absl::Milliseconds(100), absl::Seconds(20));
  switch (chance.Below(19)) {
    case 0:
      return world->KillCoordinator(down);
    case 1:
      return world->KillAtAppend(1 + chance.Below(4), /*before=*/true, down);
    case 2:
      return world->KillAtAppend(1 + chance.Below(4), /*before=*/false, down);
    case 3:
      world->coordinator().dies_after_sends = 1 + chance.Below(3);
      return;
    case 4: {
      const std::string host = AnyHost(world);
      Note(world, absl::StrCat("the agent on ", host, " is restarted"));
      return world->agent(host).Restart(std::min(down, absl::Duration(absl::Seconds(8))));
    }
    case 5: {
      const std::string host = AnyHost(world);
      Note(world, absl::StrCat("the stream of ", host, " breaks"));
      return world->agent(host).BreakStream(down);
    }
    case 6:
      Note(world, "the DC moves");
      return world->cluster().MoveDc();
    case 7:
      return world->CrashNode(AnyNode(world), absl::Seconds(10) + down);
    case 8:
      return Split(world, down);
    case 9:
      return world->Abort();
    case 10:
      return BreakHttp(world, AnyNode(world), down);
    case 11:
      return FillDisk(world, down);
    case 12:
      Note(world, "migration-threshold is 1 from now on");
      world->cluster().migration_threshold = 1;
      return;
    case 13:
      return WriteBackLater(world, down);
    case 14:
      return world->AddNode();
    case 15:
      return world->RemoveNode(AnyNode(world), chance.Percent(50));
    case 16:
      return world->StepClock(AnyStep(&chance));
    case 17:
      return world->RebootNode(AnyNode(world), absl::Seconds(10) + down);
    case 18: {
      const std::string host = AnyBalancerHost(world);
      Note(world, absl::StrCat("the agent on ", host, " is away"));
      world->agent(host).CutOff(chance.Between(absl::Seconds(20), absl::Minutes(3)));
      if (chance.Percent(50)) world->Abort();
      return;
    }
  }
}

// Those that the engine knows, all of them as often as the others.
v1::Scenario AnyScenario(Chance* chance) {
  static const std::vector<v1::Scenario>* const known = [] {
    auto* scenarios = new std::vector<v1::Scenario>;
    for (int number = 0; number < v1::Scenario_ARRAYSIZE; ++number) {
      v1::DrillSpec spec;
      if (v1::Scenario_IsValid(number)) spec.set_scenario(static_cast<v1::Scenario>(number));
      if (spec.scenario() != v1::SCENARIO_UNSPECIFIED) scenarios->push_back(spec.scenario());
    }
    return scenarios;
  }();
  return (*known)[chance->Below(known->size())];
}

v1::KillDaemon::Daemon AnyDaemon(Chance* chance) {
  return static_cast<v1::KillDaemon::Daemon>(1 + chance->Below(v1::KillDaemon::Daemon_MAX));
}

v1::KillDaemon::Daemon DaemonFor(v1::Scenario scenario, Chance* chance) {
  const bool kills = scenario == v1::SCENARIO_DAEMON_KILL || (scenario == v1::SCENARIO_DC_LOSS && chance->Percent(50));
  return kills ? AnyDaemon(chance) : v1::KillDaemon::DAEMON_UNSPECIFIED;
}

// All nodes, or one or two of those that hold an instance at first.
std::vector<std::string> AnyTargets(int holders, Chance* chance) {
  if (chance->Percent(20)) return {};
  std::set<std::string> targets;
  const int wanted = chance->Percent(60) ? 1 : 2;
  for (int i = 0; i < wanted; ++i) targets.insert(absl::StrCat("node-0", 1 + chance->Below(holders)));
  return std::vector<std::string>(targets.begin(), targets.end());
}

// From a start that fails to a leak that takes its time.
absl::Duration AnyLife(Chance* chance) {
  switch (chance->Below(3)) {
    case 0:
      return absl::ZeroDuration();
    case 1:
      return chance->Between(absl::Milliseconds(100), absl::Seconds(8));
    default:
      return chance->Between(absl::Seconds(8), absl::Seconds(90));
  }
}

// Some features need a certain kind of rollout.
SimSetup::Rollout AnyRollout(const FeatureSet& features, Chance* chance) {
  using Rollout = SimSetup::Rollout;
  if (features.Has(Feature::kSeveralParts)) return Rollout::kForward;
  if (features.Has(Feature::kSchedule)) return Rollout::kTask;
  if (features.Has(Feature::kNodeOut) && chance->Percent(60)) return Rollout::kNodeOut;
  if (chance->Percent(25)) return Rollout::kTask;
  if (chance->Percent(70)) return Rollout::kForward;
  return !features.Has(Feature::kNodeOut) && chance->Percent(50) ? Rollout::kRestart : Rollout::kBack;
}

// The last node is away when the operation begins.
void DrawOffNode(SimSetup* setup, Chance* chance) {
  setup->off_node = absl::StrCat("node-0", setup->nodes);
  setup->off_for = chance->Between(absl::Seconds(30), absl::Seconds(240));
  std::erase(setup->targets, setup->off_node);
  if (setup->rollout == SimSetup::Rollout::kBack && setup->targets.empty()) setup->targets = {"node-01"};
}

void DrawRollout(const FeatureSet& features, SimSetup* setup, Chance* chance) {
  using Rollout = SimSetup::Rollout;
  setup->rollout = AnyRollout(features, chance);
  if (setup->rollout == Rollout::kNodeOut) return;
  if (setup->rollout == Rollout::kTask) {
    if (features.Has(Feature::kNodeOut)) DrawOffNode(setup, chance);
    return;
  }
  // One that names no nodes has them all to change.
  if (setup->rollout == Rollout::kForward && chance->Percent(60)) setup->targets.clear();
  if (setup->rollout == Rollout::kBack && setup->targets.empty()) setup->targets = {"node-01"};
  setup->archive_is_bad = setup->rollout == Rollout::kForward && chance->Percent(20);
  if (setup->rollout == Rollout::kForward && !setup->archive_is_bad && chance->Percent(20)) {
    setup->unit_lives = AnyLife(chance);
    if (chance->Percent(30)) setup->migration_threshold = 1 + chance->Below(3);
  }
  if (setup->rollout != Rollout::kBack && chance->Percent(40)) {
    setup->max_unavailable = 2 + chance->Below(2);
    // Several are out at once only where there are enough to visit, and none whose place an instance could take.
    setup->clone_max = setup->nodes;
    setup->targets.clear();
  }
  // What somebody has put there by hand answers nothing, on some nodes or on all.
  const bool may_help = setup->rollout == Rollout::kRestart || (setup->rollout == Rollout::kForward && !setup->archive_is_bad);
  if (may_help && chance->Percent(20)) {
    const int sick = 1 + chance->Below(setup->nodes);
    for (int i = 0; i < sick; ++i) setup->sick.push_back(absl::StrCat("node-0", setup->nodes - i));
    setup->unit_lives = absl::InfiniteDuration();
    setup->targets.clear();
  }
  // Those that a rollout left without service are taken back together.
  if (setup->rollout == Rollout::kBack && chance->Percent(40)) {
    setup->archive_is_bad = true;
    setup->max_unavailable = static_cast<int>(setup->targets.size());
  }
  // A restart needs every node to be there.
  const bool may_be_off = setup->rollout != Rollout::kRestart;
  if (features.Has(Feature::kNodeOut) || (may_be_off && chance->Percent(20))) DrawOffNode(setup, chance);
}

SimClock AnyClock(Chance* chance) {
  SimClock clock;
  clock.since = SimWorld::Start();
  clock.offset = chance->Between(-absl::Seconds(1), absl::Seconds(1));
  // Up to 0.2 s in the longest drill of ten minutes: what a free-running crystal does when it is bad.
  clock.drift = (static_cast<int>(chance->Below(601)) - 300) * 1e-6;
  return clock;
}

// `scenario`: unspecified draws one.
SimSetup Draw(uint64_t seed, int nodes, v1::Scenario scenario, Chance* drawn) {
  Chance& chance = *drawn;
  SimSetup setup;
  setup.seed = seed;
  setup.nodes = nodes;
  setup.clone_max = chance.Percent(30) ? setup.nodes - 1 : setup.nodes;
  setup.targets = AnyTargets(setup.clone_max, &chance);
  // Idle, it takes each message by itself; under load, many at once.
  setup.decision_time =
      chance.Percent(10) ? absl::ZeroDuration() : chance.Between(absl::Milliseconds(5), absl::Milliseconds(60));
  const FeatureSet features = DrawFeatures(&chance);
  if (features.Has(Feature::kSmokeTest)) scenario = v1::SCENARIO_ROLLOUT;
  // Drills refuse to run while a node is out by hand.
  if (features.Has(Feature::kSeveralParts) || features.Has(Feature::kNodeOut)) scenario = v1::SCENARIO_ROLLOUT;
  setup.scenario = scenario == v1::SCENARIO_UNSPECIFIED ? AnyScenario(&chance) : scenario;
  setup.daemon = DaemonFor(setup.scenario, &chance);
  if (setup.scenario == v1::SCENARIO_ROLLOUT) DrawRollout(features, &setup, &chance);
  if (setup.clone_max > 3 && setup.off_node.empty() && chance.Percent(30)) setup.min_serving = 2;
  if (chance.Percent(30)) setup.lease = chance.Between(absl::Seconds(40), absl::Seconds(120));
  const bool fails = setup.scenario == v1::SCENARIO_UNIT_STOP || setup.scenario == v1::SCENARIO_UNIT_KILL;
  if (fails && chance.Percent(20)) setup.migration_threshold = 1;
  setup.return_policy =
      setup.clone_max < setup.nodes && chance.Percent(80) ? v1::RETURN_POLICY_STAY : v1::RETURN_POLICY_REQUIRE;
  if (chance.Percent(setup.scenario >= v1::SCENARIO_PEER_PARTITION ? 5 : 30)) setup.coordinator_node = "node-01";
  if (chance.Percent(60)) setup.trouble = AnyTrouble(&chance);
  setup.coordinator_comes_back = !chance.Percent(8);
  // Where nobody is warned, how soon HAProxy notices is part of the scenario.
  v1::DrillSpec spec;
  spec.set_scenario(setup.scenario);
  if (!PolicyOf(spec).injects_fault && setup.off_node.empty() && chance.Percent(30)) {
    setup.check_interval = chance.Between(absl::Seconds(1), absl::Seconds(20));
    setup.fall = 1 + chance.Below(3);
  }
  // Those that take the whole node have to take care of all that it runs; the others must leave it alone.
  if (chance.Percent(PolicyOf(spec).empties_node ? 50 : 10)) {
    const int others = 1 + chance.Below(2);
    for (int i = 0; i < others; ++i) setup.others.push_back(2 + chance.Below(setup.nodes - 1));
  }
  if (chance.Percent(15)) setup.longest_fill = chance.Between(absl::Seconds(1), absl::Seconds(40));
  AddFeatures(features, &chance, &setup);
  return setup;
}

// No trouble of this cluster's: what another one does on the same load balancer.
void PlanNeighbours(SimWorld* world, SimBalancer* balancer) {
  Chance& chance = world->chance();
  const int drains = 1 + chance.Below(3);
  for (int i = 0; i < drains; ++i) {
    const std::string operation = absl::StrCat("o", i);
    const std::string server = AnyNode(world);
    const absl::Duration lease = chance.Between(absl::Seconds(10), absl::Hours(2));
    const absl::Duration begins = chance.Between(absl::ZeroDuration(), absl::Seconds(90));
    const absl::Duration back = chance.Between(absl::Seconds(5), absl::Minutes(5));
    world->events().After(begins, [world, balancer, operation, server, lease] {
      Note(world, absl::StrCat("another cluster takes its ", server, " out of service"));
      balancer->HoldOther(server, operation, lease);
    });
    world->events().After(begins + back, [balancer, operation, server] { balancer->ReleaseOther(server, operation); });
  }
}

}  // namespace

SimSetup SetupOf(uint64_t seed) {
  Chance chance(seed * 2 + 1);
  const int nodes = 3 + chance.Below(3);
  SimSetup setup = Draw(seed, nodes, v1::SCENARIO_UNSPECIFIED, &chance);
  AddDatabaseEvents(&chance, &setup);
  AddSlowHealthCheck(&chance, &setup);
  AddSlowReloads(&chance, &setup);
  setup.says_not_ready = chance.Percent(50);
  AddHarmfulChange(&chance, &setup);
  return setup;
}

SimSetup RolloutSetupOf(uint64_t seed) {
  Chance chance(seed * 2 + 1);
  SimSetup setup = Draw(seed, /*nodes=*/5, v1::SCENARIO_ROLLOUT, &chance);
  AddHarmfulChange(&chance, &setup);
  return setup;
}

// Another application of the cluster stops answering on a node, for a while.
int BreakOthers(SimWorld* world) {
  if (world->others() == 0 || !world->chance().Percent(25)) return 0;
  const std::size_t broken = world->chance().Below(world->others());
  const std::string node = AnyNode(world);
  const absl::Duration how_long = world->chance().Between(absl::Seconds(1), absl::Minutes(3));
  world->events().After(world->chance().Between(absl::ZeroDuration(), absl::Seconds(60)), [=] {
    Note(world, absl::StrCat(world->other(broken).name(), " answers nothing on ", node));
    world->other(broken).Break(node, how_long);
  });
  return 1;
}

// Jetty fails the described health request on a node for a while, and a weak check does not notice.
int MisleadWeakCheck(SimWorld* world) {
  if (!world->setup().check_is_weak || !world->chance().Percent(30)) return 0;
  const std::string node = AnyNode(world);
  const absl::Duration how_long = world->chance().Between(absl::Seconds(1), absl::Seconds(30));
  world->events().After(world->chance().Between(absl::ZeroDuration(), absl::Seconds(60)),
                        [=] { BreakHttp(world, node, how_long); });
  return 1;
}

// During a rollout, an instance that it has not changed yet fails a monitor, or somebody edits the cluster. This has
// its own random numbers, so that the seeds that once failed keep their faults.
int CauseTroubleElsewhere(SimWorld* world) {
  Chance chance(world->setup().seed * 2);
  if (world->setup().scenario != v1::SCENARIO_ROLLOUT || !chance.Percent(15)) return 0;
  const std::string node = absl::StrCat("node-0", 1 + chance.Below(world->setup().nodes));
  const bool is_edit = chance.Percent(30);
  world->events().After(chance.Between(absl::Seconds(5), absl::Seconds(60)), [world, node, is_edit] {
    if (!is_edit) return world->CrashUntouchedInstance(node);
    Note(world, "somebody edits the cluster's configuration");
    world->cluster().configuration_digest = "ed17";
  });
  return 1;
}

int PlanFaults(SimWorld* world) {
  Chance& chance = world->chance();
  for (const auto& [name, node] : world->cluster().nodes()) world->cluster().node(name).clock = AnyClock(&chance);
  for (const auto& [host, haproxy] : world->balancers().haproxies()) haproxy->clock = AnyClock(&chance);
  world->cluster().cut_off_side_wins = chance.Percent(30);
  if (chance.Percent(20)) world->cluster().fencing_fails = chance.Below(60);
  for (const auto& [host, haproxy] : world->balancers().haproxies()) {
    if (chance.Percent(25)) PlanNeighbours(world, haproxy);
  }
  // A quarter of the runs have no disaster, so that the outcomes of calm runs are checked on many sites.
  int faults = chance.Percent(25) ? 0 : 1 + chance.Below(4);
  for (int i = 0; i < faults; ++i) {
    world->events().After(chance.Between(absl::Seconds(2), absl::Seconds(chance.Percent(70) ? 60 : 240)), [world] {
      if (!world->has_ended()) Strike(world);
    });
  }
  if (chance.Percent(6)) {
    // Ahead at the start, until the time service has an answer.
    const absl::Duration ahead = chance.Between(absl::Minutes(1), absl::Hours(3));
    world->StepClock(ahead);
    world->events().After(chance.Between(absl::ZeroDuration(), absl::Seconds(60)),
                          [world, ahead] { world->StepClock(-ahead); });
    ++faults;
  }
  faults += BreakOthers(world);
  faults += MisleadWeakCheck(world);
  faults += CauseTroubleElsewhere(world);
  return faults;
}

Trouble AnyTrouble(Chance* chance) {
  Trouble trouble;
  trouble.message_lost = chance->Below(4);
  trouble.message_doubled = chance->Below(10);
  trouble.message_late = chance->Below(5);
  trouble.act_hangs = chance->Below(5);
  trouble.act_fails = chance->Below(5);
  trouble.agent_dies = chance->Below(3);
  trouble.undo_fails = chance->Below(5);
  // This draws no number of its own, so that the seeds that once failed keep their sites.
  trouble.fault_meets_transition = trouble.act_hangs == 4 ? 50 : 0;
  return trouble;
}

bool IsCalm(const Trouble& trouble) {
  return trouble.message_lost + trouble.message_doubled + trouble.message_late + trouble.act_hangs + trouble.act_fails +
             trouble.agent_dies + trouble.undo_fails ==
         0;
}

}  // namespace jettyfleet
