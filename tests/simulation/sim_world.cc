#include "tests/simulation/sim_world.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/archive/archive_name.h"
#include "common/proto_time.h"
#include "coordinator/hold/leases.h"
#include "coordinator/journal/records.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/release_parts.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/apply.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/simulation/sim_spec.h"

namespace jettyfleet {
namespace {

// An operation that nobody hinders any more is over long before: one lease, its tidying and a few steps for each node.
constexpr absl::Duration kLongestRun = absl::Hours(3);
// After the end of an operation, or of all who could end it, everything of ours is over by then.
constexpr absl::Duration kAllLeasesOver = absl::Minutes(5);
// The same two of a change. Its longest lease is 30 minutes, where a shift has failed.
constexpr absl::Duration kLongestChangeRun = absl::Minutes(40);
constexpr absl::Duration kChangeLeasesOver = absl::Minutes(35);
// From a release's end of its unit on, until its operator has looked and takes back a rollout that had passed.
constexpr absl::Duration kOperatorLooks = absl::Seconds(15);
// A disk that is full longer than this stays full.
constexpr absl::Duration kLongestFullDisk = absl::Seconds(30);

// An application without a slow start serves within this time.
constexpr absl::Duration kUsualStart = absl::Seconds(3);

constexpr uint32_t kFirstOtherPort = 8081;

// By their place in SimSetup::others.
std::string NameOfOther(std::size_t index) { return absl::StrCat("other", index + 1); }

// Leases that the coordinator derives from the site can be much longer than those which the simulation chooses.
absl::Duration AllLeasesOver(const v1::DrillSpec& spec) {
  // The rule for a virtual IP has the longest lease.
  const absl::Duration longest =
      FromProto(spec.lease()) + FromProto(spec.drain_deadline()) + FromProto(spec.step_deadline());
  return std::max(kAllLeasesOver, longest + absl::Minutes(1));
}

// An earlier rollout has done without them.
void HoldBack(const std::vector<std::string>& targets, SimCluster* cluster) {
  v1::ReleaseRuleFact releases;
  releases.set_mark(ReleaseMarkOf(kSimResource, kSimArchive));
  releases.set_resource(kSimClone);
  releases.add_allowed(kSimNew);
  for (const auto& [name, unused] : cluster->nodes()) {
    SimCluster::Node& node = cluster->node(name);
    const bool is_held = std::count(targets.begin(), targets.end(), name) > 0;
    node.archive = node.serves = is_held ? kSimOld : kSimNew;
    if (is_held) {
      node.unit = SimCluster::Unit::kInactive;
      node.port = node.http = false;
    }
    v1::NodeMark* const marked = releases.add_nodes();
    marked->set_node(name);
    marked->set_release(node.archive);
  }
  for (const auto& [name, unused] : cluster->nodes()) cluster->node(name).releases = {{releases.mark(), releases}};
}

// What an earlier rollout has left.
void GiveNew(const std::vector<std::string>& targets, SimCluster* cluster) {
  v1::ReleaseRuleFact releases;
  releases.set_mark(ReleaseMarkOf(kSimResource, kSimArchive));
  releases.set_resource(kSimClone);
  releases.add_allowed(kSimNew);
  releases.add_allowed(kSimOld);
  for (const auto& [name, unused] : cluster->nodes()) {
    SimCluster::Node& node = cluster->node(name);
    const bool has_new = std::count(targets.begin(), targets.end(), name) > 0;
    node.archive = node.serves = has_new ? kSimNew : kSimOld;
    v1::NodeMark* const marked = releases.add_nodes();
    marked->set_node(name);
    // It lets nobody take an instance over that had none.
    if (node.unit != SimCluster::Unit::kInactive) marked->set_release(node.archive);
  }
  for (const auto& [name, unused] : cluster->nodes()) cluster->node(name).releases = {{releases.mark(), releases}};
}

}  // namespace

absl::Time SimWorld::Start() { return absl::FromUnixSeconds(1795392000); }  // 2026-11-23 00:00:00 UTC

SimWorld::SimWorld(const SimSetup& setup)
    : setup_(setup),
      events_(Start()),
      clock_(&events_),
      chance_(setup.seed),
      cluster_(&events_, &chance_, setup.nodes, setup.clone_max),
      balancers_(&events_, &chance_, &cluster_,
                 {.has_check_port = setup.has_check_port,
                  .has_second = setup.has_second_balancer,
                  .has_driver = setup.has_driver,
                  .requests_survive_maint = setup.requests_survive_maint,
                  .check_interval = setup.check_interval,
                  .fall = setup.fall,
                  .check_is_weak = setup.check_is_weak}),
      drains_first_(setup.change.has_value() && FollowsADrain(*setup.change)) {
  cluster_.tells_configuration =
      setup.change.has_value() || setup.is_fully_described || setup.stop_time > absl::ZeroDuration();
  cluster_.stop_time = setup.stop_time;
  cluster_.start_time = setup.start_time;
  cluster_.migrating_archive = kSimNew;
  cluster_.migration_time = setup.migration_time;
  cluster_.says_not_ready = setup.says_not_ready;
  cluster_.on_smoke_test = std::bind_front(&ChangeWatch::OnSmokeTest, &change_watch_);
  cluster_.start_needs_database = setup.start_needs_database;
  if (setup.archive_is_bad) cluster_.bad_archives.insert(kSimNew);
  if (setup.archive_is_faulty) {
    cluster_.faulty_archives.insert(kSimNew);
    history_.Add(Start(), HistoryEvent::kFaultyRelease, kSimNew);
  }
  cluster_.smoke_test_takes = setup.smoke_test_takes;
  cluster_.is_only_front_page_faulty = setup.is_only_front_page_faulty;
  cluster_.switch_waits = setup.switch_waits;
  cluster_.longest_fill = setup.longest_fill;
  if (setup.unit_lives != absl::InfiniteDuration()) cluster_.deadly_archives[kSimNew] = setup.unit_lives;
  cluster_.migration_threshold = setup.migration_threshold;
  if (setup.rollout == SimSetup::Rollout::kBack) GiveNew(setup.targets, &cluster_);
  if (setup.rollout == SimSetup::Rollout::kCatchUp) HoldBack(setup.targets, &cluster_);
  for (const std::string& node : setup.sites_own_on) cluster_.Redeploy(node, kSimSitesOwn);
  for (const std::string& node : setup.sick) {
    cluster_.BreakHttp(node, absl::InfiniteDuration());
    if (setup.rollout != SimSetup::Rollout::kRestart) cluster_.Redeploy(node, kSimSick);
  }
  for (const auto& [name, node] : cluster_.nodes()) AddAgent(name);
  for (const auto& [host, haproxy] : balancers_.haproxies()) AddAgent(host);
  cluster_.on_unit_changed = [this](const std::string& node) { OnUnitChanged(node); };
  cluster_.on_cib_changed = [this](const std::string& node) { agents_.at(node)->OnCibChanged(); };
  cluster_.on_power = [this](const std::string& node, bool on) {
    history_.Add(events_.WallNow(), HistoryEvent::kFault, absl::StrCat(node, on ? " boots" : " loses its power"));
    on ? agents_.at(node)->PowerOn() : agents_.at(node)->PowerOff();
  };
  balancers_.StartClients(setup.clients);
  for (const int nodes : setup.others) AddApplication(nodes);
  if (!setup.address_node.empty()) AddAddress();
  description_ = DescriptionOf(setup, cluster_, balancers_);
  if (setup.prometheus.is_described) description_.mutable_alerts()->set_stop_on("ALERTS");
  spec_ = SpecOf(setup, description_);
  cluster_.on_changed = [this] { OnChanged(); };
  balancers_.on_changed = [this] { OnChanged(); };
  balancers_.on_leases_changed = [this](const std::string& node) { agents_.at(node)->OnLeasesChanged(); };
  journal_.set_before_append([this]() -> absl::Status {
    if (coordinator().dead()) return absl::UnavailableError("this process is dead");
    if (death_.has_value() && death_->before && --death_->count <= 0) {
      coordinator().Die();
      return absl::UnavailableError("this process is dead");
    }
    return absl::OkStatus();
  });
  journal_.set_after_append([this](const std::vector<v1::JournalRecord>& records) { OnDurable(records); });
  if (setup.start_time > absl::ZeroDuration()) {
    history_.Add(Start(), HistoryEvent::kSlowStart).over_by = Start() + setup.start_time + kUsualStart;
  }
  OnChanged();
  StartCoordinator();
}

void SimWorld::AddApplication(int nodes) {
  const std::size_t index = others_.size();
  Other other;
  other.application = std::make_unique<SimApplication>(&events_, &chance_, &cluster_, NameOfOther(index),
                                                       kFirstOtherPort + index, nodes);
  balancers_.AddApplication(other.application.get());
  other.application->on_unit_changed = [this](const std::string& node) { agents_.at(node)->OnUnitChanged(); };
  other.application->on_stop = [this, index](const std::string& node) {
    const Other& stopped = others_.at(index);
    HistoryEvent& event = history_.Add(events_.WallNow(), HistoryEvent::kStopped, stopped.application->name());
    event.host = node;
    event.spared = !balancers_.GetsClients(node, stopped.application->name()) || rebooted_by_others_.count(node) > 0;
    // Without quorum Pacemaker stops everything, whoever is held out.
    if (cluster_.HasQuorum(node)) event.nodes = cluster_.Held();
  };
  cluster_.others.push_back(other.application.get());
  others_.push_back(std::move(other));
}

void SimWorld::AddAddress() {
  address_ = std::make_unique<SimAddress>(&events_, &cluster_, setup_.address_node, setup_.address_follows_jetty);
  const auto record_node = [this] {
    history_.Add(events_.WallNow(), HistoryEvent::kAddressMoved).host = address_->node();
  };
  record_node();
  address_->on_moved = [this, record_node] {
    record_node();
    if (!coordinators_.empty()) coordinator().ResetTestRequest();
  };
  cluster_.address = address_.get();
}

void SimWorld::AddAgent(const std::string& host) {
  agents_[host] =
      std::make_unique<SimAgent>(&events_, &chance_, &history_, &cluster_, &balancers_, host, &setup_.trouble);
  if (setup_.reports_releases) agents_[host]->ReportReleases(setup_.second_part);
  if (host == setup_.late_agent) agents_[host]->set_late(absl::Seconds(8));
}

void SimWorld::AddNode() {
  const std::string name = absl::StrCat("node-0", cluster_.nodes().size() + 1);
  history_.Add(events_.WallNow(), HistoryEvent::kFault, absl::StrCat(name, " joins the cluster")).nodes = {name};
  AddAgent(name);
  cluster_.AddNode(name);
  if (!coordinator().dead()) agents_.at(name)->SetPeer(&coordinator());
}

void SimWorld::RemoveNode(const std::string& node, bool agent_too) {
  // pcs refuses to remove the last node.
  const auto stays = [&node](const auto& other) { return other.first != node && !other.second.removed; };
  if (std::none_of(cluster_.nodes().begin(), cluster_.nodes().end(), stays)) return;
  history_.Add(events_.WallNow(), HistoryEvent::kFault,
               absl::StrCat(node, " leaves the cluster for good", agent_too ? ", and its agent goes" : ""));
  cluster_.RemoveNode(node);
  if (agent_too) agents_.at(node)->BreakStream(kLongestRun);
}

void SimWorld::OnUnitChanged(const std::string& node) {
  agents_.at(node)->OnUnitChanged();
  change_watch_.OnUnitChanged(node);
  const SimCluster::Node& changed = cluster_.node(node);
  const bool is_mixed = (changed.archive == kSimNew) != (changed.second_part == kSimNewPart);
  if (!setup_.second_part.empty() && changed.unit == SimCluster::Unit::kStarting && is_mixed) {
    history_.Add(events_.WallNow(), HistoryEvent::kMixedRelease).host = node;
  }
  // Drills stop instances under their clients on purpose.
  if (!setup_.change.has_value() || cluster_.node(node).unit != SimCluster::Unit::kStopping) return;
  HistoryEvent& event = history_.Add(events_.WallNow(), HistoryEvent::kStopped, kSimResource);
  event.host = node;
  event.nodes = {node};
  event.spared = !balancers_.GetsClients(node);
}

void SimWorld::OnDurable(std::span<const v1::JournalRecord> records) {
  ++appends_;
  if (coordinator().bugs.forgets_actions && records.back().has_action_issued()) {
    journal_.ForgetLast();
    records = records.first(records.size() - 1);
  }
  for (const v1::JournalRecord& record : records) {
    HistoryEvent& event = history_.Add(events_.WallNow(), HistoryEvent::kDurable);
    event.record = record;
    event.append = appends_;
    change_watch_.OnRecord(record);
    if (record.action_issued().action().has_switch_archive()) switched_.insert(record.action_issued().node());
    const v1::MilestoneReached& reached = record.milestone_reached();
    const auto is_unchecked = [&reached](const SimBackend* backend) {
      return backend->IsTrustedUnchecked(reached.node());
    };
    // Where the instance has stayed on a spare, the step only says that the server is no longer held out.
    if (!reached.instance_went_to().empty()) without_instance_.emplace(reached.resource(), reached.node());
    if (reached.step() == v1::NODE_STEP_LB_READY && !without_instance_.contains({reached.resource(), reached.node()}) &&
        absl::c_any_of(balancers_.BackendsOf(reached.resource().empty() ? kSimResource : reached.resource()),
                       is_unchecked)) {
      history_.Add(events_.WallNow(), HistoryEvent::kUnchecked).host = reached.node();
    }
    if (record.has_operation_began()) {
      takes_back_ = record.operation_id() != kSimOperation;
      has_ended_ = false;
      without_instance_.clear();
      missed_by_rollback_.clear();
    }
    if (takes_back_ && record.has_node_ended()) {
      const std::string& node = record.node_ended().report().node();
      if (!cluster_.nodes().at(node).member || cluster_.nodes().at(node).cut) missed_by_rollback_.insert(node);
    }
    // What a run with several operations may leave is judged by CheckOneGoodRelease.
    if (!record.has_operation_ended() || setup_.has_readmission) continue;
    has_ended_ = true;
    ended_at_ = events_.WallNow();
    const bool passed = record.operation_ended().state() == v1::OPERATION_STATE_PASSED;
    if (passed && coordinator().has_traffic()) {
      history_.Add(events_.WallNow(), HistoryEvent::kLeft, "a request whose answer nobody has judged");
    }
    if (spec_.has_rollout() && setup_.rollout == SimSetup::Rollout::kForward) {
      takes_back_at_ = ended_at_ + (passed ? setup_.unit_lives + kOperatorLooks : absl::ZeroDuration());
    }
    bool lock_given_up = false;
    for (const std::string& remark : record.operation_ended().remarks()) {
      lock_given_up = lock_given_up || remark.find("lock could not be released") != std::string::npos;
    }
    const std::set<std::string> kept_out = NodesLeftOut(record.operation_ended());
    CheckLeftOver("when the operation ended", !lock_given_up, kept_out);
    CheckNodesLeft("when the operation ended", /*records_too=*/false, kept_out);
    if (passed && takes_back_) CheckTakenBack();
    if (passed) NoteAllowedReleases();
    // Where what it brought ends its unit later, nobody has to have seen it yet.
    const bool may_have_failed = !takes_back_ && setup_.unit_lives != absl::InfiniteDuration();
    std::set<std::string> not_ours = crashed_by_itself_;
    not_ours.insert(missed_by_rollback_.begin(), missed_by_rollback_.end());
    if (passed && cluster_.HasFailures(/*except=*/not_ours) && !may_have_failed) {
      history_.Add(events_.WallNow(), HistoryEvent::kLeft, "a failed action of ours when the operation had passed");
    }
  }
  if (death_.has_value() && !death_->before && --death_->count <= 0) coordinator().Die();
  if (cut_off_.has_value() && --cut_off_->count <= 0) {
    history_.Add(events_.WallNow(), HistoryEvent::kFault, "the coordinator is cut off from all agents");
    // Not in the middle of what the coordinator decides.
    events_.After(absl::ZeroDuration(), [this, lasts = std::exchange(cut_off_, std::nullopt)->down] {
      for (const auto& [name, agent] : agents_) agent->CutOff(lasts);
    });
  }
}

std::set<std::string> SimWorld::NodesLeftOut(const v1::OperationEnded& ended) const {
  std::set<std::string> left;
  if (ended.state() != v1::OPERATION_STATE_PASSED) left.insert(ended.kept_out().begin(), ended.kept_out().end());
  for (const auto& [name, agent] : agents_) {
    // It was under way when its visit ended, and returned since: the lease ends by itself.
    if (ended.state() != v1::OPERATION_STATE_PASSED && agent->HasBegunTask()) left.insert(name);
  }
  if (takes_back_) {
    // What a rollback did not come to stays as the rollout has left it, for as long as that one's lease lasts.
    for (const SimBackend* const backend : balancers_.BackendsOf()) {
      for (const auto& [server, lease] : backend->leases()) {
        const SimCluster::Node& node = cluster_.nodes().at(server);
        const bool is_missed = ended.state() != v1::OPERATION_STATE_PASSED || node.removed || !node.member ||
                               missed_by_rollback_.contains(server);
        if (is_missed && lease.operation_id == kSimOperation) left.insert(server);
      }
    }
    return left;
  }
  const bool follows =
      ended.state() == v1::OPERATION_STATE_FAILED && spec_.rollout().on_failure() == v1::ON_FAILURE_ROLLBACK;
  if (follows) left.insert(switched_.begin(), switched_.end());
  return left;
}

void SimWorld::NoteAllowedReleases() {
  for (const auto& [mark, rule] : cluster_.nodes().begin()->second.releases) {
    history_.Add(events_.WallNow(), HistoryEvent::kAllowed, mark).nodes = {rule.allowed().begin(),
                                                                           rule.allowed().end()};
  }
}

void SimWorld::CheckTakenBack() {
  for (const auto& [name, node] : cluster_.nodes()) {
    if (node.removed || node.archive != kSimNew || !cluster_.MayServe(name)) continue;
    history_.Add(events_.WallNow(), HistoryEvent::kLeft, absl::StrCat("what was taken back may be served on ", name));
  }
}

bool SimWorld::TakesBack() {
  if (takes_back_ || takes_back_at_ == absl::InfiniteFuture()) return false;
  if (coordinator().dead()) return setup_.coordinator_comes_back;
  if (events_.WallNow() < takes_back_at_) return true;
  takes_back_at_ = absl::InfiniteFuture();
  // As the desk of rollouts does it, also for a coordinator that has died in between.
  v1::RollbackRolloutRequest by_operator;
  by_operator.set_operation_id(kSimOperation);
  const absl::StatusOr<ReleasePlan> back = outcome() == v1::OPERATION_STATE_PASSED
                                               ? PlanWithProduct(by_operator)
                                               : PlanWithProduct(AutomaticRollback{kSimOperation});
  if (!back.ok() || back->next != ReleasePlan::Next::kStart) return false;
  CheckReplay();
  const absl::Status begun = coordinator().Begin(FollowingRollbackId(kSimOperation), back->spec);
  if (takes_back_) return true;
  if (coordinator().dead()) {
    takes_back_at_ = events_.WallNow();
    return setup_.coordinator_comes_back;
  }
  history_.Add(events_.WallNow(), HistoryEvent::kFault, std::string(begun.message()));
  return false;
}

absl::StatusOr<Operation> SimWorld::ReadOperation(const std::string& id) const {
  Operation operation;
  for (const v1::JournalRecord& record : journal_.RecordsOf(id)) {
    if (absl::Status applied = Apply(record, &operation); !applied.ok()) return applied;
  }
  if (operation.id.empty()) return absl::NotFoundError(absl::StrCat("there is no operation ", id));
  return operation;
}

absl::StatusOr<ReleasePlan> SimWorld::PlanWithProduct(const ReleaseRequest& request) {
  ReleaseFacts facts{.view = coordinator().view(), .read_operation = std::bind_front(&SimWorld::ReadOperation, this)};
  facts.read_catch_ups = [this](absl::Time since) {
    std::vector<Operation> catch_ups;
    for (auto record = journal_.records().rbegin(); record != journal_.records().rend(); ++record) {
      if (!record->operation_began().spec().rollout().catches_up() || FromProto(record->at()) < since) continue;
      catch_ups.push_back(*ReadOperation(record->operation_id()));
    }
    return catch_ups;
  };
  // The store has everything that was ever deployed.
  for (const v1::JournalRecord& record : journal_.records()) {
    const v1::RolloutSpec& rollout = record.operation_began().spec().rollout();
    if (rollout.name().empty()) continue;
    for (const v1::RolloutPart& part : PartsOf(rollout)) {
      if (part.size() > 0) facts.store.sizes[part.sha256()] = part.size();
    }
  }
  return PlanRelease(request, facts);
}

SimWorld::Backup SimWorld::MakeBackup() const { return {journal_.records().size(), notes_.notes}; }

void SimWorld::RestoreBackup(const Backup& backup) {
  history_.Add(events_.WallNow(), HistoryEvent::kFault, "a backup is restored");
  KillCoordinator(absl::Seconds(5));
  while (journal_.records().size() > backup.records) journal_.ForgetLast();
  notes_.notes = backup.notes;
  // The restore stops an operation that was running when the backup was made.
  std::vector<v1::JournalRecord> stops;
  for (const v1::JournalRecord& record : journal_.records()) {
    if (record.has_stop_requested() || record.has_operation_ended()) stops.clear();
    if (!record.has_operation_began()) continue;
    stops = {StopRecord({events_.WallNow(), record.operation_id(), record.cluster(), "restore", "a backup"},
                        v1::RESULT_CODE_ABORTED_BY_OPERATOR, "the journal was restored from a backup")};
  }
  for (const v1::JournalRecord& stop : stops) journal_.AppendOffline(stop);
}

void SimWorld::CheckReplay() {
  if (coordinator().dead() || coordinator().runner() == nullptr || !coordinator().runner()->ended()) return;
  history_.Add(events_.WallNow(), HistoryEvent::kReplayed, coordinator().DifferenceFromJournal());
}

void SimWorld::CheckLeftOver(const std::string& when, bool lock_too, const std::set<std::string>& kept_out) {
  // Nobody can have seen what another side's CIB, or somebody else's old one, brought back a moment ago: reading it and
  // releasing the lock take time.
  const absl::Time now = events_.WallNow();
  const absl::Time brought_back = std::max(cluster_.healed_at(), cluster_.written_back_at());
  const bool just_healed = now - brought_back < absl::Seconds(6);
  // Nor can a lock be released on a side that is not heard, and it may come back from there; it ends by itself.
  lock_too = lock_too && !cluster_.IsSplit() &&
             (brought_back == absl::InfinitePast() || now - brought_back > kAllLeasesOver / 2);
  for (const v1::CibEntryFact& entry : cluster_.InForce()) {
    if (just_healed) break;
    if (!entry.operation_id().empty() && !absl::StartsWith(entry.operation_id(), kSimOperation)) {
      continue;  // another's lock
    }
    if (entry.kind() == v1::CibEntryFact::KIND_LOCK && !lock_too) continue;
    // The virtual IP is kept from a node in quarantine. The aftermath test simulates the removal of that ban.
    const bool is_held = (switched_.contains(entry.node()) && outcome() == v1::OPERATION_STATE_FAILED) ||
                         kept_out.contains(entry.node());
    const bool is_recent = FromProto(entry.ends_at()) > now - kAllLeasesOver;
    if (IsAddressBanOf(entry, OperationOf(entry)) && is_held && is_recent) continue;
    history_.Add(events_.WallNow(), HistoryEvent::kLeft, absl::StrCat(entry.id(), " ", when));
  }
  for (const SimBackend* const backend : balancers_.BackendsOf()) {
    for (const auto& [server, lease] : backend->leases()) {
      if (kept_out.count(server) > 0) continue;
      history_.Add(events_.WallNow(), HistoryEvent::kLeft, absl::StrCat(lease.id, " on ", server, " ", when));
    }
  }
}

void SimWorld::CheckNodesLeft(const std::string& when, bool records_too, const std::set<std::string>& kept_out) {
  const auto left = [&](const std::string& node, const std::string& what) {
    history_.Add(events_.WallNow(), HistoryEvent::kLeft, absl::StrCat(node, " ", what, " ", when));
  };
  if (balancers_.HasWeights()) left("a load balancer", "has a weight of ours");
  for (const Other& other : others_) {
    for (const auto& [name, node] : cluster_.nodes()) {
      if (!balancers_.IsReady(name, other.application->name()) && kept_out.count(name) == 0)
        left(name, absl::StrCat("is out of the rotation of ", other.application->name()));
    }
  }
  for (const auto& [name, node] : cluster_.nodes()) {
    if (!balancers_.IsReady(name) && kept_out.count(name) == 0) left(name, "is out of service");
    if (node.frozen) left(name, "is frozen");
    if (node.port_dropped) left(name, "drops packets to its port");
    if (node.cut_by_fault) left(name, "is cut off");
    if (records_too && agents_.at(name)->faults().HasRecords()) left(name, "holds a lease's record");
  }
}

void SimWorld::NoteOthers(const std::set<std::string>& down) {
  if (others_.empty()) return;
  v1::DrillSpec spec;
  spec.set_scenario(setup_.scenario);
  for (Other& other : others_) {
    other.application->Look();
    const std::string& name = other.application->name();
    std::set<std::string> kept_from;
    std::set<std::string> whole;
    for (const auto& [node, unused] : cluster_.nodes()) {
      if (!other.application->IsFor(node)) continue;
      if (!balancers_.IsReady(node, name) || (PolicyOf(spec).empties_node && down.count(node) > 0))
        kept_from.insert(node);
      if (other.application->Serves(node) && balancers_.InRotationEverywhere(node, name)) whole.insert(node);
    }
    if (kept_from != other.kept_from) {
      history_.Add(events_.WallNow(), HistoryEvent::kKeptFrom, name).nodes = other.kept_from = kept_from;
    }
    if (whole != other.whole) history_.Add(events_.WallNow(), HistoryEvent::kWhole, name).nodes = other.whole = whole;
  }
}

void SimWorld::OnChanged() {
  if (address_ != nullptr) address_->Reconsider();
  for (SimCheckPort* const port : balancers_.check_ports()) port->ObserveHealth();
  change_watch_.OnSiteChanged();
  const std::set<std::string> down = cluster_.DownByOurHand();
  NoteOthers(down);
  if (down != down_) history_.Add(events_.WallNow(), HistoryEvent::kDown).nodes = down_ = down;
  std::set<std::string> kept_from = down;
  for (const auto& [name, node] : cluster_.nodes()) {
    if (!balancers_.IsReady(name)) kept_from.insert(name);
  }
  std::set<std::string> away;
  for (const auto& [name, node] : cluster_.nodes()) {
    if (!node.powered || !node.member || node.cut) away.insert(name);
  }
  if (away != away_) history_.Add(events_.WallNow(), HistoryEvent::kAway).nodes = away_ = away;
  // Before what it leads to.
  if (kept_from != kept_from_) {
    history_.Add(events_.WallNow(), HistoryEvent::kKeptFrom).nodes = kept_from_ = kept_from;
  }
  std::set<std::string> answering;
  std::set<std::string> whole;
  for (const auto& [name, node] : cluster_.nodes()) {
    if (node.unit != SimCluster::Unit::kActive || !cluster_.Serves(name)) continue;
    answering.insert(name);
    if (balancers_.InRotationEverywhere(name)) whole.insert(name);
  }
  if (answering != answering_) history_.Add(events_.WallNow(), HistoryEvent::kAnswering).nodes = answering_ = answering;
  if (whole != whole_) history_.Add(events_.WallNow(), HistoryEvent::kWhole).nodes = whole_ = whole;
  for (const auto& [name, node] : cluster_.nodes()) {
    const std::string served = cluster_.Serves(name) && balancers_.GetsClients(name) ? node.serves : "";
    if (served == serving_[name]) continue;
    history_.Add(events_.WallNow(), HistoryEvent::kServing, served).host = name;
    serving_[name] = served;
  }
  std::set<std::string> exposed;
  for (const auto& [name, node] : cluster_.nodes()) {
    if (setup_.check_is_weak && cluster_.RunsBadArchive(name) && balancers_.GetsClients(name)) exposed.insert(name);
  }
  if (exposed != exposed_) history_.Add(events_.WallNow(), HistoryEvent::kExposed).nodes = exposed_ = exposed;
  if (!setup_.change.has_value()) return;
  bool is_served = false;
  bool could_be = false;
  for (const auto& [name, node] : cluster_.nodes()) {
    could_be |= cluster_.Serves(name) && !balancers_.IsReady(name);
    is_served |= cluster_.Serves(name) && balancers_.IsReady(name);
  }
  if (could_be && !is_served) history_.Add(events_.WallNow(), HistoryEvent::kUnserved);
}

void SimWorld::StartCoordinator() {
  coordinators_.push_back(std::make_unique<SimCoordinator>(&events_, &clock_, &history_, &journal_, &agents_,
                                                           &balancers_, &cluster_, description_, ++epoch_,
                                                           setup_.coordinator_node, setup_.decide));
  coordinator().decision_time = setup_.decision_time;
  coordinator().SetAlerts(alert_);
  if (setup_.prometheus.is_described) {
    coordinator().stop_on = [this](absl::Time now) {
      return setup_.prometheus.AnswerAt(events_.WallNow() - Start(), now);
    };
  }
  // The coordinator keeps the start times that it has seen, also over its own restarts.
  if (setup_.start_time > absl::ZeroDuration())
    Editable(&coordinator().view())->start_times[kSimResource] = setup_.start_time + kUsualStart;
  if (!drains_first_) coordinator().bugs = setup_.bugs;
  absl::Status status;
  if (setup_.has_readmission) status = coordinator().StartReadmission(&notes_, setup_.decide_holds);
  if (status.ok()) status = coordinator().Resume();
  if (!status.ok()) history_.Add(events_.WallNow(), HistoryEvent::kNotAtRest, std::string(status.message()));
  for (const auto& [name, agent] : agents_) agent->SetPeer(&coordinator());
}

void SimWorld::Bury(absl::Duration down) {
  burying_ = true;
  history_.Add(events_.WallNow(), HistoryEvent::kCrashed);
  for (const auto& [name, agent] : agents_) agent->SetPeer(nullptr);
  if (!setup_.coordinator_comes_back) return;
  events_.After(down, [this] {
    burying_ = false;
    history_.Add(events_.WallNow(), HistoryEvent::kRestarted);
    StartCoordinator();
    if (setup_.change.has_value()) BeginChange();
  });
}

void SimWorld::BuryIfDead() {
  if (!coordinator().dead() || burying_) return;
  Bury(death_.has_value() ? death_->down : absl::Seconds(2));
  death_.reset();
}

void SimWorld::KillCoordinator(absl::Duration down) {
  if (burying_) return;
  coordinator().Die();
  Bury(down);
}

void SimWorld::Abort() {
  history_.Add(events_.WallNow(), HistoryEvent::kFault, "the operator aborts");
  if (coordinator().Abort("operator test: enough")) change_is_aborted_ = setup_.change.has_value();
}

void SimWorld::PlanAlert() {
  if (setup_.alert_lasts == absl::ZeroDuration()) return;
  events_.After(setup_.alert_after, [this] { SetAlert("alert HighErrorRate fires"); });
  events_.After(setup_.alert_after + setup_.alert_lasts, [this] { SetAlert(""); });
}

void SimWorld::PlanDatabaseOutage() {
  if (setup_.outage_lasts == absl::ZeroDuration()) return;
  events_.After(setup_.outage_after, [this] { cluster_.SetDatabaseAway(true); });
  events_.After(setup_.outage_after + setup_.outage_lasts, [this] { cluster_.SetDatabaseAway(false); });
}

void SimWorld::PlanSlowHealthChecks() {
  if (!setup_.slow_health_checks.has_value()) return;
  const SimSetup::SlowHealthChecks slow = *setup_.slow_health_checks;
  events_.After(slow.after, [this, slow] { cluster_.SetHealthCheckTimesOut(slow.node, true); });
  events_.After(slow.after + slow.last, [this, slow] { cluster_.SetHealthCheckTimesOut(slow.node, false); });
}

void SimWorld::PlanSiteData() {
  if (setup_.site_data_node.empty()) return;
  events_.After(setup_.site_data_after, [this] {
    cluster_.node(setup_.site_data_node).has_site_data = true;
    history_.Add(events_.WallNow(), HistoryEvent::kSiteData).host = setup_.site_data_node;
  });
}

void SimWorld::SetAlert(const std::string& firing) {
  alert_ = firing;
  history_.Add(events_.WallNow(), HistoryEvent::kAlert, firing);
  coordinator().SetAlerts(firing);
}

void SimWorld::PlanNodeBack(const std::string& node, absl::Duration delay) {
  events_.After(delay, [this, node] {
    SimAgent& agent = *agents_.at(node);
    if (!agent.IsOutByHand()) return;
    if (!agent.connected()) return PlanNodeBack(node, absl::Seconds(10));
    history_.Add(events_.WallNow(), HistoryEvent::kNodeBack).host = node;
    agent.ReturnNode();
  });
}

void SimWorld::KillAtAppend(int count, bool before, absl::Duration down) { death_ = Death{count, before, down}; }

void SimWorld::CutOffAfterAppend(int count, absl::Duration lasts) { cut_off_ = Death{count, /*before=*/false, lasts}; }

void SimWorld::StepClock(absl::Duration by) {
  clock_.Step(by);
  history_.Add(events_.WallNow(), HistoryEvent::kFault,
               absl::StrCat("the coordinator's clock is set: ", absl::FormatDuration(clock_.ahead()), " ahead"));
  coordinator().OnClockSet();
}

void SimWorld::CrashNode(const std::string& node, absl::Duration boot_after) {
  history_.Add(events_.WallNow(), HistoryEvent::kFault, absl::StrCat("crash ", node));
  cluster_.Crash(node, boot_after);
}

void SimWorld::CrashUntouchedInstance(const std::string& node) {
  const OperationRunner* const runner = coordinator().runner();
  if (runner == nullptr || takes_back_ || has_ended_ || runner->operation().Touched(node) || !cluster_.Serves(node))
    return;
  history_.Add(events_.WallNow(), HistoryEvent::kFault, absl::StrCat("the instance on ", node, " dies")).host = node;
  crashed_by_itself_.insert(node);
  cluster_.KillUnit(node);
}

void SimWorld::RebootNode(const std::string& node, absl::Duration boot_after) {
  history_.Add(events_.WallNow(), HistoryEvent::kFault, absl::StrCat(node, " is rebooted"));
  rebooted_by_others_.insert(node);
  events_.After(boot_after, [this, node] { rebooted_by_others_.erase(node); });
  cluster_.Reboot(node, boot_after);
}

void SimWorld::FillDisk(MemoryJournal::Room room, absl::Duration how_long) {
  history_.Add(events_.WallNow(), HistoryEvent::kJournalFull);
  journal_.set_room(room);
  if (how_long == absl::InfiniteDuration()) return;
  events_.After(how_long, [this] {
    history_.Add(events_.WallNow(), HistoryEvent::kFault, "the disk has room again");
    journal_.set_room(MemoryJournal::Room::kPlenty);
  });
}

bool SimWorld::HasEndedUnwritten() {
  const OperationRunner* runner = coordinator().runner();
  return !coordinator().dead() && runner != nullptr && runner->operation().end.has_value() && !runner->ended();
}

v1::OperationState SimWorld::OutcomeOf(const std::string& operation_id) const {
  for (const HistoryEvent& event : history_.events()) {
    if (event.kind != HistoryEvent::kDurable || event.record.operation_id() != operation_id) continue;
    if (event.record.has_operation_ended()) {
      return event.record.operation_ended().state();
    }
  }
  return v1::OPERATION_STATE_RUNNING;
}

void SimWorld::BeginChange() {
  const SimChange change = drains_first_ ? SimChange::kDrain : *setup_.change;
  history_.Add(events_.WallNow(), HistoryEvent::kOrdered, NameOf(change));
  coordinator().BeginChange(
      absl::StrCat(kSimOperation, drains_first_ ? "-drain" : ""), MakeRun(change, description_, &restored_),
      [this](const absl::Status& status, bool lock_given_up) { EndChange(status, lock_given_up); });
}

void SimWorld::NoteLeasesOfUndoneChange() {
  for (const std::unique_ptr<SimBackend>& backend : balancers_.backends()) {
    for (const auto& [server, lease] : backend->leases()) {
      const SimAgent& agent = *agents_.at(backend->HostOf(server));
      if (!agent.connected()) continue;
      HistoryEvent& event = history_.Add(events_.WallNow(), HistoryEvent::kStillHeld, lease.id);
      event.host = agent.host();
      event.since = agent.connected_at();
    }
  }
}

void SimWorld::EndChange(const absl::Status& status, bool lock_given_up) {
  if (drains_first_ && status.ok()) {
    drains_first_ = false;
    coordinator().bugs = setup_.bugs;
    if (setup_.change == SimChange::kReconcile) {
      for (const auto& [host, haproxy] : balancers_.haproxies()) haproxy->LoseStates();
    }
    return BeginChange();
  }
  change_ended_ = status;
  // An apply undoes its drain however it ends, and `route drain` does so after an abort.
  const bool is_drain = drains_first_ || setup_.change == SimChange::kDrain;
  if (setup_.change == SimChange::kApply || (is_drain && change_is_aborted_ && !status.ok()))
    NoteLeasesOfUndoneChange();
  if (!status.ok()) return;
  for (const std::string& undone : LeftUndone(*setup_.change, cluster_, balancers_, lock_given_up, restored_)) {
    history_.Add(events_.WallNow(), HistoryEvent::kUndone, undone);
  }
}

void SimWorld::RunChange() {
  if (setup_.change != SimChange::kApply) setup_.coordinator_comes_back = false;
  BeginChange();
  const auto is_over = [this] { return change_ended_.has_value() || (burying_ && !setup_.coordinator_comes_back); };
  while (!is_over() && events_.RunNext(Start() + kLongestChangeRun)) BuryIfDead();
  if (is_over()) history_.Add(events_.WallNow(), HistoryEvent::kEnded);
  // What is in force has to end without a coordinator.
  setup_.coordinator_comes_back = false;
  KillCoordinator(absl::ZeroDuration());
}

void SimWorld::BeginOperation() {
  absl::Status status;
  if (setup_.is_slow() || setup_.is_scheduled()) {
    const absl::StatusOr<v1::DrillSpec> complete = CompleteSpec(spec_, coordinator().view(), coordinator().Now());
    status = complete.status();
    if (complete.ok()) spec_ = *complete;
  }
  if (status.ok()) status = coordinator().Begin(kSimOperation, spec_);
  if (status.ok() || coordinator().dead()) return;
  history_.Add(events_.WallNow(), HistoryEvent::kFault, std::string(status.message()));
  never_began_ = true;
}

void SimWorld::RunOperation() {
  const bool one_is_off = !setup_.off_node.empty();
  // A spare node takes the instance over, and has to start it before the operation begins.
  const absl::Duration off_for = setup_.off_for + setup_.start_time;
  if (one_is_off && setup_.off_by_hand) {
    agents_.at(setup_.off_node)->StartOutByHand();
    PlanNodeBack(setup_.off_node, off_for);
  } else if (one_is_off) {
    CrashNode(setup_.off_node, off_for);
  }
  events_.After(one_is_off ? absl::Seconds(25) + setup_.start_time : absl::Seconds(2), [this] { BeginOperation(); });
  absl::Time unwritten_since = absl::InfiniteFuture();
  while (events_.RunNext(Start() + kLongestRun)) {
    BuryIfDead();
    // A disk that stays full takes no end; nothing of ours may be in force all the same.
    if (!HasEndedUnwritten()) {
      unwritten_since = absl::InfiniteFuture();
    } else if (unwritten_since == absl::InfiniteFuture()) {
      unwritten_since = events_.WallNow();
      CheckNodesLeft("when the operation ended", /*records_too=*/false,
                     NodesLeftOut(*coordinator().runner()->operation().end));
    } else if (events_.WallNow() - unwritten_since > kLongestFullDisk) {
      history_.Add(events_.WallNow(), HistoryEvent::kEnded);
      break;
    }
    if (never_began_ || (burying_ && !setup_.coordinator_comes_back) || (has_ended_ && !TakesBack())) break;
  }
  if (has_ended_) CheckReplay();
}

void SimWorld::RunFor(absl::Duration duration) {
  const absl::Time end = events_.WallNow() + duration;
  while (events_.RunNext(end)) BuryIfDead();
}

void SimWorld::Run() {
  PlanAlert();
  PlanDatabaseOutage();
  PlanSlowHealthChecks();
  PlanSiteData();
  setup_.change.has_value() ? RunChange() : RunOperation();
  if (setup_.rollout == SimSetup::Rollout::kNodeOut) PlanNodeBack(setup_.targets.front(), setup_.node_back_after);
  // Whoever is still alive goes on; what ends by itself ends.
  const absl::Time quiet = events_.WallNow() + (setup_.change.has_value() ? kChangeLeasesOver : AllLeasesOver(spec_));
  while (events_.RunNext(quiet)) {
  }
  CheckLeftOver("long after", /*lock_too=*/true, /*kept_out=*/{});
  CheckNodesLeft("long after", /*records_too=*/true, /*kept_out=*/{});
}

}  // namespace jettyfleet
