#include "coordinator/server/wave/wave_desk.h"

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/description/label.h"
#include "common/hints.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/releases/rollback.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/spec.h"
#include "coordinator/schedule/calendar_event.h"
#include "coordinator/verify/judge.h"
#include "coordinator/verify/readiness.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kTick = absl::Seconds(5);
constexpr char kBack[] = "-back";
// A coordinator that died before it could take something back still does when it is back within this; later, somebody
// has looked, and says what is to be done.
constexpr absl::Duration kBackStaysDue = absl::Minutes(10);

std::string Noun(const v1::FleetOperation& operation) {
  return operation.spec().operation().has_rollout() ? "rollout" : "drill";
}

// It has stopped at failures, and its spec wants what had passed taken back.
bool WantsBack(const v1::FleetOperation& operation) {
  return operation.spec().take_back() && operation.stopped_at_failures();
}

// What has paused by itself, as people are told of it: it has stopped, until one of them says what comes next.
v1::FleetOperation AsStopped(v1::FleetOperation operation, absl::Time now) {
  operation.set_state(v1::OPERATION_STATE_ABORTED);
  operation.set_reason(absl::StrCat(operation.paused_by(), "; '", ResumeByIdCommand(operation.id()),
                                    "' retries the clusters on which the rollout was refused"));
  *operation.mutable_ended_at() = ToProto(now);
  return operation;
}

}  // namespace

absl::Status WaveDesk::Resume() {
  const absl::StatusOr<std::vector<v1::FleetOperation>> heads = store_.Heads();
  if (!heads.ok()) return heads.status();
  std::set<std::string> known;
  for (const v1::FleetOperation& head : *heads) known.insert(head.id());
  for (const v1::FleetOperation& head : *heads) {
    const bool due = WantsBack(head) && !known.contains(head.id() + kBack) &&
                     clock_.WallNow() - FromProto(head.ended_at()) <= kBackStaysDue;
    if (head.has_ended_at() && !due) continue;
    absl::StatusOr<v1::FleetOperation> operation = store_.Find(head.id());
    if (!operation.ok()) return operation.status();
    if (due) {
      TakeBack(*operation);
      continue;
    }
    FleetRun& run = running_.emplace(head.id(), FleetRun(*std::move(operation))).first->second;
    absl::Status looked;
    run.TakeUp([&](const std::string& id) -> std::optional<FleetRun::Outcome> {
      const absl::StatusOr<v1::OperationReport> found = hands_.find(id);
      if (absl::IsNotFound(found.status())) return std::nullopt;
      looked.Update(found.status());
      if (!found.ok() || !found->has_ended_at()) return FleetRun::Outcome{};
      return FleetRun::Outcome{found->state(), found->reason()};
    });
    if (!looked.ok()) return looked;
    std::vector<std::string> contents = ContentsOf(run.operation().spec().operation().rollout());
    if (!contents.empty()) hands_.hold(head.id(), std::move(contents));
    LogInfo(absl::StrCat("operation ", head.id(), " (multi-cluster) resumed"));
  }
  return absl::OkStatus();
}

void WaveDesk::Tick() {
  std::vector<std::string> ids;
  for (const auto& [id, run] : running_) ids.push_back(id);
  for (const std::string& id : ids) Step(&running_.at(id));
  core_.PostAfter(kTick, [this] { Tick(); });
}

void WaveDesk::StepSoon(const std::string& id) {
  core_.Post([this, id] {
    const auto found = running_.find(id);
    if (found != running_.end()) Step(&found->second);
  });
}

void WaveDesk::Step(FleetRun* run) {
  const auto look = [this, run](const std::string& cluster) {
    const ClusterView* const view = registry_.Find(cluster);
    if (view == nullptr) return ClusterNow{.trouble = "the cluster is no longer known"};
    v1::DrillSpec spec = run->operation().spec().operation();
    FillDefaults(*view, &spec);
    const std::string against = SpeaksAgainstRelease(*view, spec.resource());
    return ClusterNow{.holder = hands_.holder(cluster),
                      .trouble = against.empty() ? TroubleOf(*view) : against,
                      .is_lost = !against.empty(),
                      .blackout = BlackoutAt(view->description, clock_.WallNow(), HostTimeZone())};
  };
  const char* const kind = run->operation().spec().operation().has_rollout() ? "ro" : "d";
  const auto new_id = [this, kind] { return NewOperationId(kind, clock_.WallNow()); };
  const std::vector<v1::FleetPart> parts = run->Step(look, new_id, clock_.WallNow());
  // A coordinator that dies now must not begin them twice.
  const absl::Status kept = parts.empty() ? absl::OkStatus() : store_.Keep(run);
  for (const v1::FleetPart& part : parts) {
    const absl::Status begun = kept.ok() ? BeginPart(run->operation(), part) : kept;
    if (begun.ok()) continue;
    const bool is_held = !part.rolls_back().empty() && !hands_.holder(part.cluster()).empty();
    const bool again = absl::IsResourceExhausted(begun) || is_held;
    if (!part.rolls_back().empty() &&
        ParseRefusalCode(RefusalCodeName(begun)) == v1::RESULT_CODE_NOTHING_TO_ROLL_BACK) {
      run->NothingToDo(part.cluster(), std::string(begun.message()));
    } else {
      run->NotBegun(part.cluster(), std::string(begun.message()), again, clock_.WallNow());
    }
  }
  Keep(run);
}

absl::Status WaveDesk::BeginPart(const v1::FleetOperation& operation, const v1::FleetPart& part) {
  v1::DrillSpec spec = operation.spec().operation();
  if (!part.rolls_back().empty()) {
    std::string newest = part.rolls_back();
    absl::StatusOr<v1::OperationReport> next = hands_.find(NextPartId(newest, spec));
    while (next.ok()) {
      newest = next->id();
      next = hands_.find(NextPartId(newest, next->spec()));
    }
    if (!absl::IsNotFound(next.status())) return next.status();
    v1::RollbackRolloutRequest request;
    request.set_operation_id(newest);
    request.set_why(spec.why());
    request.set_force(forced_.contains(operation.id()));
    return hands_.roll_back(request, spec.who(), part.operation_id());
  }
  spec.set_cluster(part.cluster());
  spec.set_fleet_operation(operation.id());
  return hands_.start(spec, part.operation_id());
}

void WaveDesk::Keep(FleetRun* run) {
  for (const std::string& news : run->TakeNews()) hands_.note(news);
  if (run->TakeCall()) hands_.tell(AsStopped(run->operation(), clock_.WallNow()));
  if (const absl::Status kept = store_.Keep(run); !kept.ok()) {
    LogWarning(absl::StrCat("the progress of ", run->operation().id(), " could not be stored: ", kept.message()));
  }
  if (!run->ended()) return;
  const v1::FleetOperation ended = run->operation();
  running_.erase(ended.id());
  Finish(ended);
}

void WaveDesk::Finish(const v1::FleetOperation& ended) {
  forced_.erase(ended.id());
  hands_.let_go(ended.id());
  hands_.note(absl::StrCat(Noun(ended), " ", ended.id(), " (multi-cluster) ",
                           ended.state() == v1::OPERATION_STATE_PASSED    ? "passed"
                           : ended.state() == v1::OPERATION_STATE_ABORTED ? "was stopped: "
                                                                          : "failed: ",
                           ended.reason()));
  hands_.tell(ended);
  if (WantsBack(ended)) TakeBack(ended);
}

void WaveDesk::TakeBack(const v1::FleetOperation& ended) {
  const v1::FleetOperation back = TakingBack(ended, ended.id() + kBack, clock_.WallNow());
  if (back.parts().empty()) return;
  if (const absl::Status begun = Begin(back); !begun.ok()) {
    LogError(absl::StrCat("rollout ", ended.id(), " could not be rolled back: ", begun.message(), "; run '",
                          RollbackByIdCommand(ended.id()), "'"));
  }
}

void WaveDesk::OnOperation(const OperationNews& news) {
  if (!news.ended) {
    const std::string& earlier = news.spec.rollout().continues().id();
    for (auto& [id, run] : running_) {
      if (!earlier.empty()) run.GoesOnAs(earlier, news.id);
    }
    return;
  }
  for (auto& [id, run] : running_) {
    if (!run.Ended(news.id, news.state, news.reason)) continue;
    // Its cluster is let go of only after this.
    return StepSoon(id);
  }
}

absl::StatusOr<v1::FleetOperation> WaveDesk::Arrange(const v1::FleetSpec& spec,
                                                     std::vector<std::string>* left_out) const {
  const auto terms = spec.selector().empty() ? std::vector<LabelTerm>() : ParseSelector(spec.selector());
  if (!terms.ok()) return terms.status();
  std::vector<const v1::ClusterDescription*> clusters;
  std::vector<std::string> waves(spec.waves().begin(), spec.waves().end());
  for (const auto& [name, view] : registry_.clusters()) {
    if (view.description.resources().empty() || !Matches(*terms, view.description)) continue;
    clusters.push_back(&view.description);
  }
  if (clusters.empty()) {
    return absl::NotFoundError(absl::StrCat(
        spec.selector().empty() ? "no cluster has a stored description"
                                : absl::StrCat("no cluster description has labels that match ", spec.selector()),
        "; 'jettyfleet clusters' shows all clusters"));
  }
  const auto split = SplitIntoWaves(clusters, waves);
  if (!split.ok()) return split.status();
  if (split->empty()) return absl::InvalidArgumentError("the waves contain no cluster");
  std::set<std::string> taken;
  for (const std::vector<std::string>& wave : *split) taken.insert(wave.begin(), wave.end());
  for (const v1::ClusterDescription* const cluster : clusters) {
    if (!taken.contains(cluster->cluster())) {
      left_out->push_back(cluster->cluster());
      continue;
    }
    v1::DrillSpec one = spec.operation();
    one.set_cluster(cluster->cluster());
    FillDefaults(*registry_.Find(cluster->cluster()), &one);
    if (const absl::Status valid = CheckSpec(*cluster, one); !valid.ok()) {
      return absl::Status(valid.code(), absl::StrCat("cluster ", cluster->cluster(), ": ", valid.message(),
                                                     "; nothing was started on any cluster"));
    }
  }
  return NewFleetOperation("", spec, *split, clock_.WallNow());
}

void WaveDesk::Resolve(v1::FleetSpec spec, const std::string& holder, Done failed,
                       std::function<void(const v1::FleetSpec&)> then) {
  if (!spec.operation().has_rollout()) return then(spec);
  hands_.resolve(spec.operation(), holder, [=](const absl::Status& status, v1::DrillSpec found) mutable {
    if (!status.ok()) return failed(status);
    *spec.mutable_operation() = std::move(found);
    then(spec);
  });
}

void WaveDesk::Plan(const v1::FleetSpec& spec, v1::PlanFleetResponse* response, Done done) {
  Resolve(spec, "", done, [this, response, done](const v1::FleetSpec& complete) {
    std::vector<std::string> left_out;
    absl::StatusOr<v1::FleetOperation> operation = Arrange(complete, &left_out);
    if (!operation.ok()) return done(operation.status());
    *response->mutable_operation() = *std::move(operation);
    response->mutable_left_out()->Assign(left_out.begin(), left_out.end());
    done(absl::OkStatus());
  });
}

void WaveDesk::Start(const v1::FleetSpec& spec, std::string* id, Done done) {
  const bool rollout = spec.operation().has_rollout();
  const std::string new_id = NewOperationId(rollout ? "fr" : "fd", clock_.WallNow());
  Resolve(spec, new_id, done, [this, id, new_id, done](const v1::FleetSpec& complete) {
    std::vector<std::string> left_out;
    absl::StatusOr<v1::FleetOperation> operation = Arrange(complete, &left_out);
    if (operation.ok()) operation->set_id(new_id);
    absl::Status begun = operation.status();
    for (int i = 0; begun.ok() && i < operation->parts_size(); ++i) {
      v1::DrillSpec one = complete.operation();
      one.set_cluster(operation->parts(i).cluster());
      begun = hands_.judge_targets(one);
    }
    if (begun.ok()) begun = Begin(*operation);
    if (begun.ok()) {
      *id = new_id;
    } else {
      hands_.let_go(new_id);
    }
    done(begun);
  });
}

absl::Status WaveDesk::Begin(const v1::FleetOperation& operation) {
  if (const absl::Status stored = store_.Begin(operation); !stored.ok()) return stored;
  const v1::DrillSpec& spec = operation.spec().operation();
  hands_.note(absl::StrCat(Noun(operation), " ", operation.id(), " (multi-cluster) started by ", spec.who(),
                           spec.why().empty() ? "" : ": ", spec.why(), " (", operation.parts_size(), " clusters, ",
                           operation.waves(), " waves)"));
  hands_.tell(operation);
  running_.emplace(operation.id(), FleetRun(operation));
  StepSoon(operation.id());
  return absl::OkStatus();
}

absl::Status WaveDesk::List(v1::ListFleetResponse* response) const {
  absl::StatusOr<std::vector<v1::FleetOperation>> heads = store_.Heads();
  if (!heads.ok()) return heads.status();
  for (v1::FleetOperation& head : *heads) *response->add_operations() = std::move(head);
  return absl::OkStatus();
}

absl::Status WaveDesk::Get(const std::string& id, v1::FleetOperation* operation) const {
  const auto running = running_.find(id);
  if (running != running_.end()) {
    *operation = running->second.operation();
    return absl::OkStatus();
  }
  absl::StatusOr<v1::FleetOperation> found = store_.Find(id);
  if (!found.ok()) return found.status();
  *operation = *std::move(found);
  return absl::OkStatus();
}

absl::Status WaveDesk::FindRunning(const std::string& id, FleetRun** run) {
  const auto found = running_.find(id);
  if (found != running_.end()) {
    *run = &found->second;
    return absl::OkStatus();
  }
  const absl::StatusOr<v1::FleetOperation> known = store_.Find(id);
  if (!known.ok()) return known.status();
  return absl::FailedPreconditionError(absl::StrCat(id, " has ended; see '", ReportCommand(id), "'"));
}

absl::Status WaveDesk::Pause(const std::string& id, const std::string& who, const std::string& why) {
  FleetRun* run = nullptr;
  if (const absl::Status found = FindRunning(id, &run); !found.ok()) return found;
  run->Pause(why.empty() ? who : absl::StrCat(who, ": ", why));
  for (const std::string& operation : run->Running()) hands_.pause(operation, true, who, why).IgnoreError();
  Keep(run);
  return absl::OkStatus();
}

absl::Status WaveDesk::Resume(const std::string& id, const std::string& who, const std::string& why) {
  FleetRun* run = nullptr;
  if (const absl::Status found = FindRunning(id, &run); !found.ok()) return found;
  run->Resume();
  for (const std::string& operation : run->Running()) hands_.pause(operation, false, who, why).IgnoreError();
  Step(run);
  return absl::OkStatus();
}

absl::Status WaveDesk::Abort(const std::string& id, const std::string& by) {
  FleetRun* run = nullptr;
  if (const absl::Status found = FindRunning(id, &run); !found.ok()) return found;
  run->Abort(by);
  for (const std::string& operation : run->Running()) {
    // One that has just ended needs none.
    const absl::Status told = hands_.abort(operation, by);
    if (!told.ok() && !absl::IsNotFound(told)) LogWarning(absl::StrCat(id, ": ", told.message()));
  }
  Step(run);
  return absl::OkStatus();
}

absl::Status WaveDesk::RollBack(const v1::RollBackFleetRequest& request, const std::string& who, std::string* back) {
  v1::FleetOperation rollout;
  if (const absl::Status found = Get(request.operation_id(), &rollout); !found.ok()) return found;
  const auto refused = [](auto... words) { return absl::FailedPreconditionError(absl::StrCat(words...)); };
  if (!rollout.spec().operation().has_rollout())
    return refused(rollout.id(), " is a drill, so there is nothing to roll back");
  if (!rollout.spec().rolls_back().empty()) {
    return refused(rollout.id(), " is itself the rollback of ", rollout.spec().rolls_back(),
                   "; start that rollout again instead");
  }
  if (!rollout.has_ended_at()) {
    return refused(rollout.id(), " is running; abort it first with 'jettyfleet abort ", rollout.id(), " --why REASON'");
  }
  if (const v1::RolloutSpec& release = rollout.spec().operation().rollout();
      release.cannot_go_back() && !request.force()) {
    return CannotGoBackError(ReleaseWords(release));
  }
  v1::FleetOperation operation = TakingBack(rollout, NewOperationId("fr", clock_.WallNow()), clock_.WallNow());
  if (operation.parts().empty()) {
    return refused(rollout.id(), " has not started on any cluster, so there is nothing to roll back");
  }
  operation.mutable_spec()->mutable_operation()->set_who(who);
  operation.mutable_spec()->mutable_operation()->set_why(request.why());
  const absl::Status begun = Begin(operation);
  if (!begun.ok()) return begun;
  if (request.force()) forced_.insert(operation.id());
  *back = operation.id();
  return absl::OkStatus();
}

}  // namespace jettyfleet
