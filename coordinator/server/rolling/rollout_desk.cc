#include "coordinator/server/rolling/rollout_desk.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "common/archive/archive_name.h"
#include "common/archive/release_kind.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/readmission/deployments.h"
#include "coordinator/rolling/model/archive_place.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/rolling/rollout/rollback.h"
#include "coordinator/rolling/rollout/targets.h"
#include "coordinator/rolling/rollout/visit_order.h"
#include "coordinator/rolling/spec.h"
#include "coordinator/schedule/calendar_event.h"
#include "coordinator/server/rolling/release_comparison.h"
#include "coordinator/server/rolling/task_plans.h"

namespace jettyfleet {
namespace {

// A coordinator that died between a rollout's end and its rollback's beginning still begins it when it is back within
// this; later, somebody has looked, and says what is to be done.
constexpr absl::Duration kRollbackStaysDue = absl::Minutes(10);

absl::Status CheckNames(const v1::RolloutSpec& rollout) {
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    absl::Status checked = CheckArchiveName("name", part.name());
    if (checked.ok()) checked = CheckArchiveName("version", part.version());
    if (!checked.ok()) return checked;
  }
  return absl::OkStatus();
}

// Calls `change` for each part of the release, in the order of PartsOf.
void ForEachPart(v1::RolloutSpec* rollout, absl::FunctionRef<void(v1::RolloutPart&)> change) {
  std::vector<v1::RolloutPart> parts = PartsOf(*rollout);
  absl::c_for_each(parts, change);
  SetParts(parts, rollout);
}

// Digests, kinds and sizes, in the order of PartsOf.
absl::Status FillContents(const std::vector<absl::StatusOr<v1::ArchiveEntry>>& entries, v1::RolloutSpec* rollout) {
  rollout->clear_cannot_go_back();
  for (const absl::StatusOr<v1::ArchiveEntry>& entry : entries) {
    if (!entry.ok()) return entry.status();
    if (entry->cannot_go_back()) rollout->set_cannot_go_back(true);
  }
  auto entry = entries.begin();
  ForEachPart(rollout, [&entry](v1::RolloutPart& part) {
    part.set_sha256((*entry)->sha256());
    part.set_kind(ReleaseKindOf(**entry));
    part.set_size((*entry++)->size());
  });
  for (const v1::RolloutPart& part : PartsOf(*rollout)) {
    const absl::Status fits = part.target().empty() ? absl::OkStatus() : CheckReleaseTarget(part.kind(), part.target());
    if (fits.ok()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(part.name(), " was pushed as a ", ReleaseKindName(part.kind()), ": ", fits.message()));
  }
  return absl::OkStatus();
}

// A rollout of an archive, or what took one back.
bool ChangesRelease(const v1::DrillSpec& spec) {
  return PolicyOf(spec).changes_release() && PolicyOf(spec).release != Policy::Release::kSameAsServingNodes;
}

// A node that has missed a rollout leaves files behind if that rollout was allowed to.
bool WasAllowedToLeaveFiles(const v1::ListOperationsResponse& earlier, const v1::RolloutSpec& catch_up) {
  const std::vector<std::string> wanted = ContentsOf(catch_up);
  return absl::c_any_of(earlier.operations(), [&wanted](const v1::OperationReport& report) {
    const std::vector<std::string> deployed = ContentsOf(report.spec().rollout());
    return report.state() == v1::OPERATION_STATE_PASSED && report.spec().rollout().leave_files_behind() &&
           absl::c_find_first_of(deployed, wanted) != deployed.end();
  });
}

// A node may have to catch up with a release that the store never had, such as the site's own after a rollback. Its
// kind is that of the earlier rollouts to the same target, or else what the description suggests.
void FillKindsOfTargets(const v1::ListOperationsResponse& earlier, const v1::ResourceDescription& resource,
                        v1::DrillSpec* spec) {
  std::map<std::string, v1::ReleaseKind> kinds;
  for (const std::string& path : resource.identity().archives()) {
    kinds[path] = IsWarPath(path) || IsJarPath(path) ? v1::RELEASE_KIND_FILE : v1::RELEASE_KIND_TREE;
  }
  for (const auto& [name, folder] : resource.configuration()) kinds[folder] = v1::RELEASE_KIND_CONFIGURATION;
  for (const v1::OperationReport& rollout : earlier.operations()) {
    if (rollout.state() != v1::OPERATION_STATE_PASSED) continue;
    for (const v1::RolloutPart& part : PartsOf(rollout.spec().rollout())) kinds[part.target()] = ReleaseKindOf(part);
  }
  ForEachPart(spec->mutable_rollout(), [&kinds](v1::RolloutPart& part) { part.set_kind(kinds[part.target()]); });
}

// The cluster's release rule allows every release that a node serves, and is not part of a backup.
bool IsReplacedByUnknownRelease(const Operation& rollout, const ClusterView& view) {
  const v1::Deployment* const deployment = FindBy(view.deployments, &v1::Deployment::operation_id, rollout.id);
  const HostView* const dc = DcView(view);
  if (dc == nullptr || deployment == nullptr || deployment->has_rollback()) return false;
  if (deployment->state() != v1::OPERATION_STATE_PASSED) return false;
  return absl::c_any_of(deployment->parts(), [&](const v1::RolloutPart& part) {
    const v1::ReleaseRuleFact* const rule =
        FindReleaseRule(*dc, MarkOf(view.description, deployment->resource(), part.target()));
    return rule != nullptr && !rule->allowed().empty() && !absl::c_linear_search(rule->allowed(), part.sha256());
  });
}

}  // namespace

void RolloutDesk::Resolve(v1::DrillSpec spec, const std::string& holder, Resolved resolved) {
  spec.set_scenario(v1::SCENARIO_ROLLOUT);
  v1::RolloutSpec* const rollout = spec.mutable_rollout();
  ForEachPart(rollout, [](v1::RolloutPart& part) {
    part.clear_sha256();
    part.clear_size();
  });
  rollout->clear_rolls_back();
  rollout->clear_back_to();
  rollout->clear_catches_up();
  rollout->clear_continues();
  rollout->clear_retries();
  rollout->clear_is_automatic();
  if (rollout->has_task()) ChooseForTask(&spec);
  if (rollout->has_task() || rollout->restart_only()) return resolved(absl::OkStatus(), std::move(spec));
  if (const absl::Status checked = CheckNames(*rollout); !checked.ok()) return resolved(checked, std::move(spec));
  archives_.loop().Post([this, spec = std::move(spec), holder, resolved = std::move(resolved)]() mutable {
    std::vector<absl::StatusOr<v1::ArchiveEntry>> entries;
    std::vector<std::string> contents;
    for (const v1::RolloutPart& part : PartsOf(spec.rollout())) {
      entries.push_back(archives_.Find(part.name(), part.version()));
      if (entries.back().ok()) contents.push_back(entries.back()->sha256());
    }
    // Nodes fetch a configuration to say what it would change.
    if (!holder.empty()) archives_.Hold(holder, spec.cluster(), contents);
    core_.Post([this, spec = std::move(spec), entries = std::move(entries), resolved = std::move(resolved)]() mutable {
      absl::Status status = FillContents(entries, spec.mutable_rollout());
      if (status.ok()) status = JudgeOwner(&spec);
      if (status.ok()) status = Place(entries, &spec);
      if (const ClusterView* const view = registry_.Find(spec.cluster())) ApplyDeployDefaults(view->description, &spec);
      resolved(status, std::move(spec));
    });
  });
}

absl::Status RolloutDesk::Place(const std::vector<absl::StatusOr<v1::ArchiveEntry>>& entries,
                                v1::DrillSpec* spec) const {
  const ClusterView* const view = registry_.Find(spec->cluster());
  if (view == nullptr) return absl::OkStatus();  // whoever begins says so
  std::vector<v1::RolloutPart> parts = PartsOf(spec->rollout());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const v1::ArchiveEntry& entry = *entries[i];
    std::string* const target = parts[i].mutable_target();
    if (target->empty() && entry.configuration()) {
      absl::StatusOr<std::string> place = ConfigurationPlaceOf(view->description, spec->resource(), entry.name());
      if (!place.ok()) return place.status();
      *target = *std::move(place);
    }
  }
  SetParts(parts, spec->mutable_rollout());
  return absl::OkStatus();
}

void RolloutDesk::ChooseForTask(v1::DrillSpec* spec) const {
  const ClusterView* const view = registry_.Find(spec->cluster());
  const HostView* const dc = view == nullptr ? nullptr : DcView(*view);
  if (!spec->resource().empty() || dc == nullptr) return;
  std::size_t most = 0;
  for (const v1::ResourceDescription& resource : view->description.resources()) {
    const std::size_t instances = StartedOn(dc->report.cluster(), resource).size();
    if (instances <= most) continue;
    most = instances;
    spec->set_resource(resource.name());
  }
}

absl::Status RolloutDesk::JudgeOwner(v1::DrillSpec* spec) const {
  const ClusterView* const view = registry_.Find(spec->cluster());
  if (view == nullptr || view->description.resources_size() < 2) return absl::OkStatus();
  v1::ListOperationsResponse rollouts;
  const absl::Status listed = operations_.Recall(
      spec->cluster(),
      [name = spec->rollout().name()](const v1::DrillSpec& other) { return other.rollout().name() == name; },
      &rollouts);
  if (!listed.ok()) return absl::UnavailableError(listed.message());
  return ChooseResource(view->description, rollouts, spec);
}

void RolloutDesk::Plan(v1::DrillSpec spec, bool compare_archives, v1::PlanRolloutResponse* response, Done finished) {
  const std::string id = NewOperationId("p", clock_.WallNow());
  const Done done = [this, id, finished = std::move(finished)](const absl::Status& status) {
    archives_.Release(id);
    finished(status);
  };
  Resolve(std::move(spec), id, [=, this](const absl::Status& status, v1::DrillSpec found) {
    if (!status.ok()) return done(status);
    const ClusterView& view = *registry_.Find(found.cluster());
    FillDefaults(view, &found);
    if (const absl::Status valid = CheckSpec(view.description, found); !valid.ok()) return done(valid);
    absl::StatusOr<std::vector<v1::PlannedVisit>> visits = PlanVisits(found, PolicyOf(found), view);
    if (!visits.ok()) return done(visits.status());
    for (v1::PlannedVisit& visit : *visits) *response->add_visits() = std::move(visit);
    for (std::string& node : NodesHeldBack(found, PolicyOf(found), view)) response->add_held_back(std::move(node));
    response->set_fewer_at_once(FewerAtOnce(found, view));
    response->set_unseen_balancer(UnseenBalancer(view.description, found.resource()));
    for (const std::string& line : DrainWarnings(view, found.resource())) response->add_drain_warnings(line);
    *response->mutable_spec() = std::move(found);
    NameReleases(view, response, [=, this] {
      if (!rights_.may_start(response->spec())) {
        MarkNotTried(compare_archives, response);
        return done(absl::OkStatus());
      }
      const ClusterView& now = *registry_.Find(response->spec().cluster());
      const auto answered = [done] { done(absl::OkStatus()); };
      if (PolicyOf(response->spec()).runs_task) return AskTaskPlans(agents_, now, id, response, answered);
      AskForChanges(agents_, now, id, compare_archives, response, answered);
    });
  });
}

void RolloutDesk::NameReleases(const ClusterView& view, v1::PlanRolloutResponse* response, std::function<void()> then) {
  const std::string& target = response->spec().rollout().target();
  const v1::ResourceDescription* const resource = FindResource(view, response->spec().resource());
  if (resource != nullptr && !IsConfigurationPart(response->spec().rollout()) &&
      !IsApplicationPath(*resource, target)) {
    // The health page does not show the version of Jetty or Java.
    for (v1::PlannedVisit& visit : *response->mutable_visits()) visit.clear_version();
  }
  const HostView* const dc = DcView(view);
  const v1::ReleaseRuleFact* const rule =
      dc == nullptr || target.empty()
          ? nullptr
          : FindReleaseRule(*dc, MarkOf(view.description, response->spec().resource(), target));
  if (rule == nullptr) return then();
  std::vector<std::string> has;
  for (const v1::PlannedVisit& visit : response->visits()) {
    // The mark tells what was rolled out last. Where nobody is served, somebody may have put another file there.
    const bool trusts_mark = visit.version().empty() && visit.health() != v1::NODE_HEALTH_SICK;
    has.push_back(trusts_mark ? ReleaseOfNode(*rule, visit.node()) : "");
  }
  archives_.loop().Post([this, has = std::move(has), response, then = std::move(then)] {
    std::vector<std::string> versions;
    for (const std::string& sha256 : has) {
      const absl::StatusOr<v1::ArchiveEntry> entry = archives_.FindContent(sha256);
      versions.push_back(entry.ok() ? entry->version() : "");
    }
    core_.Post([versions = std::move(versions), response, then] {
      for (int i = 0; i < response->visits_size(); ++i) {
        const std::string& version = versions[static_cast<std::size_t>(i)];
        if (!version.empty()) response->mutable_visits(i)->set_version(version);
      }
      then();
    });
  });
}

absl::Status RolloutDesk::Admit(const v1::StartRolloutRequest& request, v1::StartRolloutResponse* response) {
  const ClusterView& view = *registry_.Find(request.spec().cluster());
  const absl::Time now = clock_.WallNow();
  const std::string blackout = BlackoutAt(view.description, now, HostTimeZone());
  if (!blackout.empty()) {
    const std::string text = absl::StrCat("cluster ", view.cluster, " has a ", blackout);
    if (request.respects_blackout())
      return RefusalError(v1::RESULT_CODE_BLACKOUT, absl::StrCat(text, "; to deploy anyway, add --despite-blackout"));
    response->add_warnings(text);
  }
  // A rollout that can never start does not wait for its turn first.
  v1::DrillSpec spec = request.spec();
  FillDefaults(view, &spec);
  if (const absl::Status valid = request.waits() ? CheckSpec(view.description, spec) : absl::OkStatus(); !valid.ok())
    return valid;
  if (const absl::Status newest = CheckIsNotSuperseded(spec, view.deployments, now); !newest.ok()) return newest;
  std::string holder = claims_.HolderOf(view.cluster);
  const std::string aborted = FindJustAbortedDeployment(view.deployments, now);
  // The rollback of an aborted deployment comes before the rollouts that have waited for that deployment.
  if (holder.empty() && !aborted.empty()) {
    if (spec.rollout().goes_back()) return absl::OkStatus();
    if (request.waits()) holder = absl::StrCat("a possible rollback of ", aborted);
  }
  return queue_.TakeTurn(spec, request.waits(), holder, now);
}

void RolloutDesk::Start(v1::StartRolloutRequest request, v1::StartRolloutResponse* response, Done done) {
  // Until the operation has an id of its own to keep it by.
  const std::string holder = absl::StrCat("start of a rollout, request ", request.request_id());
  v1::DrillSpec spec = request.spec();
  const absl::Time now = clock_.WallNow();
  if (!spec.has_requested_at() || FromProto(spec.requested_at()) > now) *spec.mutable_requested_at() = ToProto(now);
  Resolve(std::move(spec), holder,
          [=, this, done = std::move(done)](const absl::Status& status, v1::DrillSpec found) mutable {
            *request.mutable_spec() = found;
            absl::Status started = status.ok() ? rights_.judge_targets(found) : status;
            if (started.ok()) started = Admit(request, response);
            if (started.ok()) started = operations_.Start(std::move(found), response->mutable_operation_id());
            archives_.Release(holder);
            done(started);
          });
}

absl::Status RolloutDesk::CheckNewest(const Operation& rollout, const char* command) const {
  const std::string next = NextPartId(rollout.id, rollout.spec);
  Operation later;
  if (!operations_.Replay("", next, &later).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("rollout ", rollout.id, " continued as ", next,
                                                    "; use 'jettyfleet rollout ", command, " ", next, "'"));
}

absl::Status RolloutDesk::GoOn(const v1::ResumeOperationRequest& request, const std::string& who,
                               std::string* operation_id) {
  Operation rollout;
  if (const absl::Status found = operations_.Replay("", request.operation_id(), &rollout); !found.ok()) return found;
  absl::StatusOr<v1::DrillSpec> spec = ContinuationOf(rollout);
  if (!spec.ok()) return spec.status();
  if (const absl::Status newest = CheckNewest(rollout, "resume"); !newest.ok()) return newest;
  if (const ClusterView* const view = registry_.Find(rollout.cluster)) {
    if (const absl::Status current = CheckMayResume(rollout, view->deployments); !current.ok()) return current;
    if (const absl::Status started = CheckIsNotStillStarting(rollout, *view); !started.ok()) return started;
  }
  // A task cures no node, so its gate would only wait for the quarantine to end.
  if (const ClusterView* const view = registry_.Find(rollout.cluster); view != nullptr && rollout.policy.runs_task) {
    for (const v1::QuarantinedNode& node : view->quarantined) {
      if (!node.problem().empty() && !node.has_clients())
        return absl::FailedPreconditionError(DescribeQuarantine(node));
    }
  }
  AddNodesThatCaughtUp(rollout, &*spec);
  spec->set_who(who);
  spec->set_why(request.why());
  *operation_id = NextPartId(rollout.id, rollout.spec);
  return operations_.StartFollowing(*spec, *operation_id);
}

absl::StatusOr<std::vector<Operation>> RolloutDesk::EarlierPartsOf(const Operation& rollout) const {
  std::vector<Operation> earlier;
  for (std::string id = rollout.spec.rollout().continues().id(); !id.empty();
       id = earlier.back().spec.rollout().continues().id()) {
    earlier.emplace_back();
    if (const absl::Status found = operations_.Replay("", id, &earlier.back()); !found.ok()) return found;
  }
  return earlier;
}

absl::Status RolloutDesk::Rollback(const v1::RollbackRolloutRequest& request, const std::string& who,
                                   std::string* operation_id) {
  Operation rollout;
  if (const absl::Status found = operations_.Replay("", request.operation_id(), &rollout); !found.ok()) return found;
  if (const absl::Status newest = CheckNewest(rollout, "rollback"); !newest.ok()) return newest;
  const absl::StatusOr<std::vector<Operation>> earlier = EarlierPartsOf(rollout);
  if (!earlier.ok()) return earlier.status();
  const auto nothing = [](const std::string& why) { return RefusalError(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK, why); };
  absl::StatusOr<v1::DrillSpec> spec = RollbackOf(rollout, *earlier);
  if (!spec.ok()) {
    return rollout.end.has_value() ? nothing(std::string(spec.status().message())) : spec.status();
  }
  const auto follows = [&rollout](const v1::DrillSpec& other) {
    return other.rollout().rolls_back() == rollout.id || other.rollout().catches_up();
  };
  v1::ListOperationsResponse known;
  if (const absl::Status read = operations_.Recall(rollout.spec.cluster(), follows, &known); !read.ok()) return read;
  for (const v1::OperationReport& other : known.operations()) {
    if (other.spec().rollout().rolls_back() != rollout.id || other.state() != v1::OPERATION_STATE_PASSED) continue;
    return nothing(absl::StrCat("there is nothing to roll back to: ", rollout.id, " has already been rolled back by ",
                                other.id()));
  }
  if (const ClusterView* const view = registry_.Find(rollout.cluster)) {
    AddCaughtUp(rollout, known, view->deployments, archives_.StoredDigests(), &*spec);
    LeaveOutNodesThatFailedRollback(rollout, *view, &*spec);
    LowerUnreachableMinServing(*view, &*spec);
  }
  if (request.skip_smoke_test()) spec->mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_OFF);
  NameConfigurations(&*spec);
  spec->set_who(who);
  spec->set_why(request.why());
  return operations_.Start(*std::move(spec), operation_id);
}

void RolloutDesk::AddNodesThatCaughtUp(const Operation& rollout, v1::DrillSpec* continuation) const {
  const ClusterView* const view = registry_.Find(rollout.cluster);
  const HostView* const dc = view == nullptr ? nullptr : DcView(*view);
  const v1::ResourceDescription* const resource =
      dc == nullptr ? nullptr : FindResource(*view, rollout.spec.resource());
  if (resource == nullptr) return;
  const v1::Predecessor& earlier = rollout.spec.rollout().continues();
  Operation first;
  if (!operations_.Replay("", earlier.id().empty() ? rollout.id : earlier.first_id(), &first).ok()) return;
  if (!first.spec.nodes().empty()) return;
  const std::string mark = MarkOf(view->description, resource->name(), rollout.spec.rollout().target());
  const v1::ReleaseRuleFact* const rule = FindReleaseRule(*dc, mark);
  for (const std::string& node : first.absent_nodes) {
    const bool needs_release = rule != nullptr && ReleaseOfNode(*rule, node) != rollout.spec.rollout().sha256();
    if (needs_release && HoldsInstance(dc->report.cluster(), *resource, node) &&
        !absl::c_linear_search(continuation->nodes(), node)) {
      continuation->add_nodes(node);
    }
  }
}

void RolloutDesk::RollbackIfAllowed(const v1::RollbackRolloutRequest& request, const std::string& who,
                                    std::string* operation_id, Done done) {
  Operation rollout;
  if (const absl::Status found = operations_.Replay("", request.operation_id(), &rollout); !found.ok())
    return done(found);
  const bool is_deployment = ChangesRelease(rollout.spec) && rollout.spec.rollout().rolls_back().empty();
  if (request.force() || !is_deployment || !rollout.end.has_value()) return done(Rollback(request, who, operation_id));

  std::vector<v1::RolloutPart> removed = PartsOf(rollout.spec.rollout());
  // Going back behind an earlier deployment also removes what later ones have put into the same places.
  if (const ClusterView* const view = registry_.Find(rollout.cluster)) {
    // The refusal of an earlier part names the latest one.
    if (const absl::Status newest = CheckNewest(rollout, "rollback"); !newest.ok()) return done(newest);
    if (const absl::Status current = CheckIsNotReplaced(rollout, view->deployments); !current.ok())
      return done(current);
    const std::vector<v1::RolloutPart> own = removed;
    for (const v1::Deployment& later : view->deployments) {
      if (FromProto(later.ended_at()) <= rollout.ended_at || IsRolledBack(later)) continue;
      for (const v1::RolloutPart& part : later.parts()) {
        if (FindBy(own, &v1::RolloutPart::target, part.target()) != nullptr) removed.push_back(part);
      }
    }
    if (removed.size() == own.size() && IsReplacedByUnknownRelease(rollout, *view)) {
      return done(RefusalError(
          v1::RESULT_CODE_RELEASE_REPLACED,
          absl::StrCat("the nodes no longer run ", ReleaseWords(rollout.spec.rollout()),
                       ", and the journal has no later deployment, as after a restore from a backup; deploy the "
                       "version that you want, or add --force to go to the release before that one")));
    }
  }
  std::string marked = rollout.spec.rollout().cannot_go_back() ? ReleaseWords(rollout.spec.rollout()) : "";
  // The store is asked too, because pushing a version again can add the mark after its rollout.
  archives_.loop().Post([=, this]() mutable {
    for (const v1::RolloutPart& part : removed) {
      const absl::StatusOr<v1::ArchiveEntry> entry = archives_.Find(part.name(), part.version());
      if (entry.ok() && entry->cannot_go_back()) marked = absl::StrCat(part.name(), " ", part.version());
    }
    core_.Post([=, this] { done(marked.empty() ? Rollback(request, who, operation_id) : CannotGoBackError(marked)); });
  });
}

void RolloutDesk::CatchUp(const std::string& cluster, const HeldBackNode& node, Done done) {
  ResolveCatchUp(cluster, node, [this, done = std::move(done)](const v1::DrillSpec& spec) {
    std::string operation_id;
    const absl::Status begun = operations_.Start(spec, &operation_id);
    done(begun.ok() ? absl::OkStatus() : absl::FailedPreconditionError(begun.message()));
  });
}

void RolloutDesk::CatchUpOrKeepFiles(const std::string& cluster, const HeldBackNode& node, Done done) {
  ResolveCatchUp(cluster, node, [this, done = std::move(done)](const v1::DrillSpec& spec) {
    const std::string holder = absl::StrCat("comparison of ", spec.cluster(), "/", spec.nodes(0));
    archives_.Hold(holder, spec.cluster(), {spec.rollout().sha256()});
    ReadDigestInPlace(
        agents_, *registry_.Find(spec.cluster()), spec, [=, this](const absl::StatusOr<std::string>& own) {
          archives_.Release(holder);
          if (!own.ok()) return done(own.status());
          // A node that was reverted to a snapshot has the release of an earlier rollout.
          const auto deploys_it = [&own](const v1::DrillSpec& other) {
            return absl::c_linear_search(ContentsOf(other.rollout()), *own);
          };
          v1::ListOperationsResponse earlier;
          if (absl::Status read = operations_.Recall(spec.cluster(), deploys_it, &earlier); !read.ok())
            return done(read);
          const bool is_sites_own = !own->empty() && *own != spec.rollout().sha256() && earlier.operations().empty();
          std::string operation_id;
          done(operations_.Start(is_sites_own ? KeepingSpec(spec, *own) : spec, &operation_id));
        });
  });
}

void RolloutDesk::VerifyOrReplace(const std::string& cluster, const HeldBackNode& release, Done done) {
  ResolveCatchUp(cluster, release, [this, done = std::move(done)](const v1::DrillSpec& spec) {
    const std::string holder = absl::StrCat("verification of ", spec.cluster(), "/", spec.nodes(0));
    std::vector<std::string> contents;
    for (const v1::RolloutPart& part : PartsOf(spec.rollout())) contents.push_back(part.sha256());
    archives_.Hold(holder, spec.cluster(), contents);
    CompareRelease(agents_, *registry_.Find(spec.cluster()), spec, [=, this](const absl::StatusOr<bool>& is_same) {
      const bool differs = is_same.ok() && !*is_same;
      std::string id;
      const absl::Status status = differs ? operations_.Start(ReplacementSpec(spec), &id) : is_same.status();
      archives_.Release(holder);
      if (!differs) return done(status);
      done(absl::FailedPreconditionError(
          absl::StrCat("the node has a different release; ",
                       status.ok() ? id + " replaces it" : "no rollout could start: ", status.message())));
    });
  });
}

void RolloutDesk::ResolveCatchUp(const std::string& cluster, const HeldBackNode& node,
                                 std::function<void(const v1::DrillSpec&)> done) {
  v1::DrillSpec spec = CatchUpSpec(node);
  spec.set_cluster(cluster);
  spec.set_who(kAutomaticRepairAuthor);
  spec.set_why(absl::StrCat(node.node, " is not allowed to serve: it has ",
                            node.has.empty() ? "an unknown release" : absl::StrCat("release ", node.has)));
  const v1::ResourceDescription* const resource = FindResource(*registry_.Find(cluster), node.resource);
  v1::ListOperationsResponse earlier;
  if (!operations_.Recall(cluster, ChangesRelease, &earlier).ok()) earlier.Clear();
  if (resource != nullptr) FillKindsOfTargets(earlier, *resource, &spec);
  spec.mutable_rollout()->set_leave_files_behind(WasAllowedToLeaveFiles(earlier, spec.rollout()));
  archives_.loop().Post([this, spec = std::move(spec), done = std::move(done)]() mutable {
    ForEachPart(spec.mutable_rollout(), [this](v1::RolloutPart& part) {
      const absl::StatusOr<v1::ArchiveEntry> entry = archives_.FindContent(part.sha256());
      // Where it is no longer kept, the node may have it lying there.
      if (!entry.ok()) return;
      part.set_name(entry->name());
      part.set_version(entry->version());
      part.set_size(entry->size());
      part.set_kind(ReleaseKindOf(*entry));
    });
    core_.Post([spec = std::move(spec), done = std::move(done)] { done(spec); });
  });
}

absl::Status RolloutDesk::Resume() {
  const auto rollouts = operations_.Newest(clock_.WallNow() - ClusterView::NewRelease::kNewFor, ChangesRelease);
  if (!rollouts.ok()) return rollouts.status();
  for (const auto& [cluster, id] : *rollouts) {
    Operation rollout;
    if (const absl::Status found = operations_.Replay("", id, &rollout); !found.ok()) {
      return absl::DataLossError(found.message());
    }
    registry_.Expect(rollout.cluster);
    RecordRecentlyDeployedRelease(rollout);
  }
  const auto newest = operations_.Newest(absl::InfinitePast(), [](const v1::DrillSpec&) { return true; });
  if (!newest.ok()) return newest.status();
  for (const auto& [cluster, id] : *newest) {
    if (!operations_.RunningOn(cluster).empty()) continue;
    Operation operation;
    if (const absl::Status found = operations_.Replay(cluster, id, &operation); !found.ok()) {
      return absl::DataLossError(found.message());
    }
    if (clock_.WallNow() - operation.ended_at <= kRollbackStaysDue) FollowUp(operation);
  }
  return absl::OkStatus();
}

void RolloutDesk::NameConfigurations(v1::DrillSpec* back) const {
  std::map<std::string, std::string> versions;  // by digest
  v1::ListOperationsResponse none;
  const auto note = [&versions](const v1::DrillSpec& other) {
    for (const v1::RolloutPart& part : PartsOf(other.rollout())) {
      if (!part.sha256().empty() && !part.version().empty()) versions.emplace(part.sha256(), part.version());
    }
    return false;
  };
  if (!operations_.Recall(back->cluster(), note, &none).ok()) return;
  v1::RolloutSpec* const rollout = back->mutable_rollout();
  const auto version_at = [&](const std::string& target) -> std::string {
    std::string version;
    for (const v1::NodeContent& content : rollout->back_to()) {
      if ((content.target().empty() ? rollout->target() : content.target()) != target) continue;
      const auto pushed = versions.find(content.sha256());
      if (pushed == versions.end()) return "";
      version = pushed->second;
    }
    return version;
  };
  ForEachPart(rollout, [&version_at](v1::RolloutPart& part) {
    if (IsConfigurationPart(part)) part.set_version(version_at(part.target()));
  });
}

void RolloutDesk::FollowUp(const Operation& ended) {
  if (std::optional<v1::DrillSpec> again = NextTryOf(ended); again.has_value()) {
    again->set_why(absl::StrCat("rollback ", ended.id, " did not complete: ", ended.end->reason()));
    const absl::Status begun = operations_.StartFollowing(*again, NextTryId(ended));
    if (!begun.ok()) LogError(absl::StrCat("rollback ", ended.id, " is not retried: ", begun.message()));
    return;
  }
  if (ResumesByItself(ended)) {
    v1::ResumeOperationRequest request;
    request.set_operation_id(ended.id);
    request.set_why(absl::StrCat("the site's problem is over: ", ended.end->reason()));
    std::string id;
    const absl::Status resumed = GoOn(request, ended.spec.who(), &id);
    if (!resumed.ok()) LogError(absl::StrCat("rollout ", ended.id, " is not resumed: ", resumed.message()));
    return;
  }
  // If the earlier parts can no longer be read, the nodes of this one are still rolled back.
  const std::optional<v1::DrillSpec> rollback =
      AutomaticRollbackOf(ended, EarlierPartsOf(ended).value_or(std::vector<Operation>()));
  if (!rollback.has_value()) return;
  v1::DrillSpec spec = *rollback;
  NameConfigurations(&spec);
  spec.set_why(absl::StrCat("rollout ", ended.id, " failed: ", ended.end->reason()));
  const absl::Status begun = operations_.StartFollowing(spec, FollowingRollbackId(ended.id));
  if (begun.ok()) return;
  LogError(absl::StrCat("rollout ", ended.id, " could not be rolled back: ", begun.message(),
                        "; run 'jettyfleet rollout rollback ", ended.id, "'"));
}

void RolloutDesk::RecordRecentlyDeployedRelease(const Operation& operation) {
  const ClusterView* const view = registry_.Find(operation.cluster);
  if (view == nullptr) return;
  std::map<std::string, ClusterView::NewRelease> releases = view->new_releases;
  NoteRelease(operation, &releases);
  registry_.SetNewReleases(operation.cluster, std::move(releases));
}

void RolloutDesk::OnOperation(const Operation& operation) {
  RecordRecentlyDeployedRelease(operation);
  if (operation.end.has_value()) FollowUp(operation);
  std::vector<std::string> contents = ContentsOf(operation.spec.rollout());
  // A node unpacks a tree again if the one that it goes back to is damaged.
  for (const v1::NodeContent& content : operation.spec.rollout().back_to()) contents.push_back(content.sha256());
  if (contents.empty()) return;
  if (operation.end.has_value()) return archives_.Release(operation.id);
  archives_.Hold(operation.id, operation.cluster, std::move(contents));
}

}  // namespace jettyfleet
