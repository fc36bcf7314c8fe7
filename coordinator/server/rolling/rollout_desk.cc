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
#include "common/hints.h"
#include "common/log.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/node_release.h"
#include "coordinator/rolling/model/archive_place.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/continuation.h"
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
  for (const absl::StatusOr<v1::ArchiveEntry>& entry : entries) {
    if (!entry.ok()) return entry.status();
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
  rollout->clear_up_to_date_nodes();
  rollout->clear_releases_of_idle_nodes();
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
      const auto is_marked = [&](const auto& entry) { return entry.ok() && IsMarkedOn(spec.cluster(), *entry); };
      spec.mutable_rollout()->set_cannot_go_back(absl::c_any_of(entries, is_marked));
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
    if (const absl::Status planned = PlanDeployment(&found); !planned.ok()) return done(planned);
    absl::StatusOr<std::vector<v1::PlannedVisit>> visits = PlanVisits(found, PolicyOf(found), view);
    if (!visits.ok()) return done(visits.status());
    for (v1::PlannedVisit& visit : *visits) *response->add_visits() = std::move(visit);
    for (std::string& node : NodesHeldBack(found, PolicyOf(found), view)) response->add_held_back(std::move(node));
    response->set_fewer_at_once(FewerAtOnce(found, view));
    response->set_unseen_balancer(UnseenBalancer(view.description, found.resource()));
    for (const std::string& line : DrainWarnings(view, found.resource())) response->add_drain_warnings(line);
    *response->mutable_spec() = std::move(found);
    NameReleases(view, response);
    if (!rights_.may_start(response->spec())) {
      MarkNotTried(compare_archives, response);
      return done(absl::OkStatus());
    }
    const auto answered = [done] { done(absl::OkStatus()); };
    if (PolicyOf(response->spec()).runs_task) return AskTaskPlans(agents_, view, id, response, answered);
    AskForChanges(agents_, view, id, compare_archives, response, answered);
  });
}

void RolloutDesk::NameReleases(const ClusterView& view, v1::PlanRolloutResponse* response) const {
  const std::string& target = response->spec().rollout().target();
  const v1::ResourceDescription* const resource = FindResource(view, response->spec().resource());
  if (resource != nullptr && !IsConfigurationPart(response->spec().rollout()) &&
      !IsApplicationPath(*resource, target)) {
    // The health page does not show the version of Jetty or Java.
    for (v1::PlannedVisit& visit : *response->mutable_visits()) visit.clear_version();
  }
  for (v1::PlannedVisit& visit : *response->mutable_visits()) {
    const NodePart has = PartOnNode(view, response->spec().resource(), target, visit.node());
    // Where nobody is served, somebody may have put another file in place of the recorded one.
    const bool is_known = has.fact != nullptr || visit.health() != v1::NODE_HEALTH_SICK;
    if (visit.version().empty() && is_known)
      visit.set_version(names_.VersionOfPart(view, response->spec().resource(), has));
  }
}

bool RolloutDesk::HasNothingToDeploy(const v1::PlanRolloutResponse& plan) const {
  const v1::DrillSpec& spec = plan.spec();
  return ChangesRelease(spec) && claims_.HolderOf(spec.cluster()).empty() &&
         IsDeployedAlready(spec, *registry_.Find(spec.cluster()));
}

bool RolloutDesk::IsMarkedOn(const std::string& cluster, const v1::ArchiveEntry& entry) const {
  const auto is_outsider = [&](const std::string& who) {
    return rights_.deploys_only_elsewhere(who, cluster, entry.name());
  };
  return entry.cannot_go_back() &&
         (cluster.empty() || entry.marked_by().empty() || !absl::c_all_of(entry.marked_by(), is_outsider));
}

absl::StatusOr<Operation> RolloutDesk::ReadOperation(const std::string& id) const {
  Operation operation;
  if (absl::Status found = operations_.Replay("", id, &operation); !found.ok()) return found;
  return operation;
}

std::vector<Operation> RolloutDesk::ReadCatchUps(const std::string& cluster, absl::Time since) const {
  v1::ListOperationsResponse reports;
  const auto catches_up = [](const v1::DrillSpec& spec) { return spec.rollout().catches_up(); };
  if (const absl::Status read = operations_.Recall(cluster, catches_up, &reports); !read.ok())
    LogWarning(read.message());
  std::vector<Operation> catch_ups;
  for (auto report = reports.operations().rbegin(); report != reports.operations().rend(); ++report) {
    if (FromProto(report->began_at()) < since) break;
    if (absl::StatusOr<Operation> read = ReadOperation(report->id()); read.ok()) catch_ups.push_back(*std::move(read));
  }
  return catch_ups;
}

absl::StatusOr<ReleasePlan> RolloutDesk::PlanOn(const std::string& cluster, const ReleaseRequest& request) const {
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr) return absl::NotFoundError(absl::StrCat("there is no cluster ", cluster));
  const std::shared_ptr<const ArchiveDesk::Snapshot> store = archives_.snapshot();
  ReleaseFacts facts{.view = *view,
                     .store = {.sizes = store->sizes},
                     .read_operation = std::bind_front(&RolloutDesk::ReadOperation, this),
                     .read_catch_ups = std::bind_front(&RolloutDesk::ReadCatchUps, this, cluster)};
  for (const v1::ArchiveEntry& entry : store->index.entries()) {
    const bool is_final = entry.purpose() != v1::UPLOAD_PURPOSE_DRY_RUN;
    if (is_final && IsMarkedOn(cluster, entry)) facts.store.marked.insert(entry.sha256());
  }
  return PlanRelease(request, facts);
}

absl::Status RolloutDesk::PlanDeployment(v1::DrillSpec* spec) const {
  if (!ChangesRelease(*spec)) return absl::OkStatus();
  v1::DrillSpec complete = *spec;
  FillDefaults(*registry_.Find(spec->cluster()), &complete);
  const absl::StatusOr<ReleasePlan> plan = PlanOn(spec->cluster(), complete);
  if (!plan.ok()) return plan.status();
  *spec->mutable_rollout()->mutable_up_to_date_nodes() = plan->spec.rollout().up_to_date_nodes();
  *spec->mutable_rollout()->mutable_releases_of_idle_nodes() = plan->spec.rollout().releases_of_idle_nodes();
  return absl::OkStatus();
}

absl::Status RolloutDesk::Admit(const v1::StartRolloutRequest& request, v1::StartRolloutResponse* response) {
  const ClusterView& view = *registry_.Find(request.spec().cluster());
  const absl::Time now = clock_.WallNow();
  const std::string blackout = BlackoutAt(view.description, now, HostTimeZone());
  if (!blackout.empty()) {
    const std::string text = absl::StrCat("cluster ", view.cluster, " has a ", blackout);
    if (request.respects_blackout())
      return RefusalError(v1::RESULT_CODE_BLACKOUT, absl::StrCat(text, "; to go ahead anyway, add --despite-blackout"));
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

absl::Status RolloutDesk::StartDeployment(v1::StartRolloutRequest request, v1::StartRolloutResponse* response) {
  absl::Status status = rights_.judge_targets(request.spec());
  if (status.ok()) status = PlanDeployment(request.mutable_spec());
  if (status.ok()) status = Admit(request, response);
  return status.ok() ? operations_.Start(request.spec(), response->mutable_operation_id()) : status;
}

void RolloutDesk::Start(v1::StartRolloutRequest request, v1::StartRolloutResponse* response, Done done) {
  // Until the operation has an id of its own to keep it by.
  const std::string holder = absl::StrCat("start of a rollout, request ", request.request_id());
  v1::DrillSpec spec = request.spec();
  const absl::Time now = clock_.WallNow();
  if (!spec.has_requested_at() || FromProto(spec.requested_at()) > now) *spec.mutable_requested_at() = ToProto(now);
  Resolve(std::move(spec), holder,
          [=, this, done = std::move(done)](const absl::Status& status, v1::DrillSpec found) mutable {
            *request.mutable_spec() = std::move(found);
            const absl::Status started = status.ok() ? StartDeployment(request, response) : status;
            archives_.Release(holder);
            done(started);
          });
}

absl::Status RolloutDesk::GoOn(const v1::ResumeOperationRequest& request, const std::string& who,
                               std::string* operation_id) {
  const absl::StatusOr<Operation> rollout = ReadOperation(request.operation_id());
  if (!rollout.ok()) return rollout.status();
  absl::StatusOr<ReleasePlan> plan = PlanOn(rollout->cluster, request);
  if (!plan.ok()) return plan.status();
  *operation_id = plan->operation_id;
  if (plan->next == ReleasePlan::Next::kFollow)
    return operations_.SetPause(rollout->id, /*pause=*/false, who, request.why());
  if (plan->next == ReleasePlan::Next::kNothing) return absl::OkStatus();
  plan->spec.set_who(who);
  return operations_.StartFollowing(plan->spec, *operation_id);
}

absl::Status RolloutDesk::Rollback(const v1::RollbackRolloutRequest& request, const std::string& who,
                                   v1::RollbackRolloutResponse* response) {
  std::string cluster = request.cluster();
  if (request.resource().empty()) {
    const absl::StatusOr<Operation> rollout = ReadOperation(request.operation_id());
    if (!rollout.ok()) return rollout.status();
    cluster = rollout->cluster;
  }
  if (const auto known = rollbacks_after_stop_.find(cluster); known != rollbacks_after_stop_.end()) {
    const RollbackAfterStop& earlier = known->second;
    if (earlier.stopped_id == request.after_stop_of() && earlier.who == who && earlier.answer.has_value()) {
      if (earlier.answer->ok()) *response = **earlier.answer;
      return earlier.answer->status();
    }
  }
  absl::StatusOr<ReleasePlan> plan = PlanOn(cluster, request);
  // A deployment that was stopped before it changed a node has been rolled back by that.
  const bool has_stop_sufficed = !request.after_stop_of().empty() && ParseRefusalCode(RefusalCodeName(plan.status())) ==
                                                                         v1::RESULT_CODE_NOTHING_TO_ROLL_BACK;
  if (!plan.ok() && !has_stop_sufficed) return plan.status();
  response->set_cluster(cluster);
  if (!plan.ok() || plan->next == ReleasePlan::Next::kNothing) return absl::OkStatus();
  if (plan->next == ReleasePlan::Next::kFollow) {
    response->set_operation_id(plan->operation_id);
    response->set_rolls_back(ReadOperation(plan->operation_id).value_or(Operation()).spec.rollout().rolls_back());
    return absl::OkStatus();
  }
  plan->spec.set_who(who);
  if (absl::Status allowed = rights_.judge_rollback(plan->spec); !allowed.ok()) return allowed;
  if (plan->next == ReleasePlan::Next::kStart) return StartRollback(*std::move(plan), request, response);

  RollbackAfterStop& pending = rollbacks_after_stop_[cluster] = {plan->operation_id, request, who};
  pending.request.set_after_stop_of(plan->operation_id);
  response->set_stops(plan->operation_id);
  return claims_.Abort(cluster, plan->operation_id,
                       absl::StrCat(who, ": ", request.why().empty() ? "rollback" : request.why()));
}

absl::Status RolloutDesk::StartRollback(ReleasePlan plan, const v1::RollbackRolloutRequest& request,
                                        v1::RollbackRolloutResponse* response) {
  const ClusterView& view = *registry_.Find(plan.spec.cluster());
  if (!plan.spec.rollout().goes_back()) {
    names_.DescribeRollback(view, plan.spec, response);
    return operations_.Start(std::move(plan.spec), response->mutable_operation_id());
  }
  ApplyDeployDefaults(view.description, &plan.spec);
  const absl::Time now = clock_.WallNow();
  if (!plan.spec.has_requested_at() || FromProto(plan.spec.requested_at()) > now)
    *plan.spec.mutable_requested_at() = ToProto(now);
  // The rollback of an aborted deployment comes before the rollouts that have waited for that deployment.
  if (!request.after_stop_of().empty()) {
    const absl::Status allowed = rights_.judge_targets(plan.spec);
    return allowed.ok() ? operations_.Start(std::move(plan.spec), response->mutable_operation_id()) : allowed;
  }
  v1::StartRolloutRequest start;
  *start.mutable_spec() = std::move(plan.spec);
  start.set_waits(request.waits());
  v1::StartRolloutResponse started;
  const absl::Status status = StartDeployment(std::move(start), &started);
  response->set_operation_id(started.operation_id());
  return status;
}

bool RolloutDesk::RollBackAfterStop(const Operation& ended) {
  const auto known = rollbacks_after_stop_.find(ended.cluster);
  if (known == rollbacks_after_stop_.end() || known->second.stopped_id != ended.id) return false;
  const RollbackAfterStop pending = known->second;
  v1::RollbackRolloutResponse response;
  const absl::Status status = Rollback(pending.request, pending.who, &response);
  rollbacks_after_stop_[ended.cluster].answer =
      status.ok() ? absl::StatusOr<v1::RollbackRolloutResponse>(response) : status;
  if (!status.ok()) LogError(absl::StrCat("rollout ", ended.id, " was not rolled back: ", status.message()));
  return status.ok();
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
    ReadDigestInPlace(agents_, *registry_.Find(spec.cluster()), spec,
                      [=, this](const absl::StatusOr<std::string>& own) {
                        archives_.Release(holder);
                        if (!own.ok()) return done(own.status());
                        const bool keeps_it = IsSitesOwnRelease(*registry_.Find(spec.cluster()), spec, *own);
                        std::string operation_id;
                        done(operations_.Start(keeps_it ? KeepingSpec(spec, *own) : spec, &operation_id));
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
      // The store keeps the content of a removed version while a cluster needs it. If not, the node may have it.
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

void RolloutDesk::FollowUp(const Operation& ended) {
  if (RollBackAfterStop(ended)) return;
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
  if (!ChangesRelease(ended.spec)) return;
  registry_.Expect(ended.cluster);
  const absl::StatusOr<ReleasePlan> plan = PlanOn(ended.cluster, AutomaticRollback{ended.id});
  if (plan.ok() && plan->next == ReleasePlan::Next::kNothing) return;
  const absl::Status begun = plan.ok() ? operations_.StartFollowing(plan->spec, plan->operation_id) : plan.status();
  if (begun.ok()) return;
  LogError(absl::StrCat("rollout ", ended.id, " could not be rolled back: ", begun.message(), "; run '",
                        RollbackByIdCommand(ended.id), "'"));
}

void RolloutDesk::OnOperation(const Operation& operation) {
  if (operation.end.has_value()) FollowUp(operation);
  std::vector<std::string> contents = ContentsOf(operation.spec.rollout());
  // A node unpacks a tree again if the one that it goes back to is damaged.
  for (const v1::NodeContent& content : operation.spec.rollout().back_to()) contents.push_back(content.sha256());
  if (contents.empty()) return;
  if (operation.end.has_value()) return archives_.Release(operation.id);
  archives_.NoteUse(contents);
  archives_.Hold(operation.id, operation.cluster, std::move(contents));
}

}  // namespace jettyfleet
