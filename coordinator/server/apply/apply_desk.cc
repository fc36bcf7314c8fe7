#include "coordinator/server/apply/apply_desk.h"

#include <atomic>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/description/description_yaml.h"
#include "common/description/validate.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/text.h"
#include "coordinator/access/hidden_secrets.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/server_owner.h"
#include "coordinator/journal/records.h"
#include "coordinator/plan/describe.h"
#include "coordinator/plan/describe_balancers.h"
#include "coordinator/plan/describe_sessions.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/prediction.h"
#include "coordinator/plan/unit_choice.h"
#include "coordinator/probe/reach_check.h"
#include "coordinator/probe/traffic_requests.h"
#include "coordinator/server/apply/task_lists.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPredictionPatience = absl::Seconds(60);
constexpr absl::Duration kInspectionTimeout = absl::Seconds(10);
constexpr absl::Duration kUrlTrialTimeout = absl::Seconds(3);
constexpr std::size_t kMaxUrlTrials = 32;
constexpr absl::Duration kLongestReadyDeadline = absl::Hours(1);

// The two are alike on the wire.
v1::ApplyProgress AsApplyProgress(const v1::RouteProgress& line) {
  v1::ApplyProgress progress;
  progress.ParseFromString(line.SerializeAsString());
  return progress;
}

v1::ApplyProgress RemarkOfApply(absl::string_view text, absl::Time now) {
  v1::ApplyProgress progress;
  *progress.mutable_at() = ToProto(now);
  progress.set_step("remark");
  progress.set_state(v1::ApplyProgress::STATE_UNCHANGED);
  progress.set_detail(std::string(text));
  return progress;
}

// Each with what Pacemaker is said to do then, or why that is not known.
void AddSteps(const std::vector<PlanStep>& steps, const v1::ActionResult& result,
              const v1::ClusterDescription& description, const ClusterView& view, v1::PlanResponse* response) {
  for (std::size_t i = 0; i < steps.size(); ++i) {
    v1::PlannedStep* const step = response->add_steps();
    step->set_what(steps[i].what);
    step->set_found(steps[i].found);
    step->set_command(CommandOf(steps[i].action));
    step->set_host(steps[i].host);
    if (static_cast<int>(i) < result.predictions_size()) {
      *step->mutable_prediction() = result.predictions(static_cast<int>(i));
      MarkAdoptedUnits(description, view, step->mutable_prediction());
      // The agent knows what the CIB says besides, which pcs has to be told again.
      if (!step->prediction().command().empty()) step->set_command(step->prediction().command());
    } else {
      step->mutable_prediction()->set_error(result.message());
    }
    const Disruption disruption = DisruptionOf(steps[i].action, step->prediction(), view);
    for (const std::string& instance : disruption.instances) step->add_disrupts(instance);
    if (disruption.unknown) step->add_disrupts("unknown");
  }
}

// Carries out the inspections that `found` asks for, and calls `done` once with the releases added.
void InspectReleases(Agents& agents, const ClusterView& view, const std::string& id, DescribeResult found,
                     const std::function<void(const DescribeResult&)>& done) {
  if (found.inspections.empty()) return done(found);
  const auto result = std::make_shared<DescribeResult>(found);
  for (const auto& [node, inspect] : found.inspections) {
    const auto answered = [result, node = node, done](const v1::ActionResult& answer) {
      DescribeReleases(node, answer, result.get());
      result->inspections.erase(node);
      if (result->inspections.empty()) done(*result);
    };
    v1::Action action;
    *action.mutable_inspect() = inspect;
    if (agents.Look(view, node, id, node + "/inspect", action, kInspectionTimeout, answered)) continue;
    v1::ActionResult unsent;
    unsent.set_message("its agent is not connected");
    answered(unsent);
  }
}

using InspectedBalancers = std::map<std::string, InspectedBalancer>;

// Asks each of `hosts` that is connected for its backends, and calls `done` once with the answers.
void InspectBalancers(Agents& agents, const ClusterView& view, const std::map<std::string, HostView>& hosts,
                      const std::string& id, const std::function<void(const InspectedBalancers&)>& done) {
  const auto balancers = std::make_shared<InspectedBalancers>();
  const auto answers = std::make_shared<std::size_t>(0);
  v1::Action action;
  action.mutable_inspect()->set_balancer(true);
  action.mutable_inspect()->set_backends(true);
  for (const auto& [name, host] : hosts) {
    const auto answered = [balancers, answers, name = name, done](const v1::ActionResult& answer) {
      v1::BalancerSetupFact& setup = balancers->at(name).setup = answer.inspection().balancer();
      if (!answer.inspection().has_balancer()) setup.set_backends_error(answer.message());
      if (++*answers == balancers->size()) done(*balancers);
    };
    if (!agents.Look(view, name, id, name + "/backends", action, kInspectionTimeout, answered)) continue;
    const auto& addresses = host.report.balancer().addresses();
    (*balancers)[name].addresses.assign(addresses.begin(), addresses.end());
  }
  if (balancers->empty()) done(*balancers);
}

struct UrlTrial {
  // AdoptAnsweringUrl explains these.
  std::vector<std::string> failures;
  v1::Answer starts_sessions = v1::ANSWER_UNSPECIFIED;
};

// Requests one URL after the other until one answers. It blocks.
UrlTrial TryUrls(const std::vector<DescribeResult::UrlCandidate>& candidates, const std::atomic<bool>& stop) {
  UrlTrial trial;
  for (const DescribeResult::UrlCandidate& candidate : candidates) {
    WalkOrder order{.urls = {candidate.url}, .requests = 1, .longest = kUrlTrialTimeout};
    order.traffic.set_requests_per_second(1);
    order.traffic.set_virtual_users(1);
    *order.traffic.mutable_timeout() = ToProto(kUrlTrialTimeout);
    const WalkAnswer answer = WalkSession(order, stop);
    const bool has_answered = answer.usable.ok() && answer.requests > 0 && answer.failures == 0;
    trial.failures.push_back(has_answered ? "" : answer.first_failure.empty() ? "no response" : answer.first_failure);
    if (!has_answered) continue;
    trial.starts_sessions = answer.kept > 0 ? v1::ANSWER_YES : v1::ANSWER_NO;
    break;
  }
  return trial;
}

}  // namespace

absl::Status ApplyDesk::Resume() {
  absl::StatusOr<std::map<std::string, UrlLogins>> logins = logins_.Load();
  if (!logins.ok()) return logins.status();
  for (auto& [cluster, its_logins] : *logins) {
    registry_.SetUrlLogins(cluster, std::move(its_logins));
  }
  const auto unfinished = UnfinishedOperations(journal_, v1::JournalRecord::kApplyBegan);
  if (!unfinished.ok()) return unfinished.status();
  for (const std::vector<v1::JournalRecord>& records : *unfinished) {
    const v1::JournalRecord& first = records.front();
    LogInfo(absl::StrCat("apply ", first.operation_id(), " on ", first.cluster(), " resumes"));
    registry_.Expect(first.cluster());
    const v1::ApplyBegan& began = first.apply_began();
    auto run = std::make_unique<ApplyRun>(ApplyOrder{began.description(), began.allow_disruption()});
    for (const v1::JournalRecord& record : records) {
      if (record.has_stop_requested()) run->Abort(record.stop_requested().reason());
    }
    ChangeDesk::Order order;
    order.book = {first.operation_id(), first.cluster(), first.who(), first.why()};
    if (const absl::Status begun = Begin(std::move(order), std::move(run), nullptr); !begun.ok()) return begun;
  }
  return absl::OkStatus();
}

absl::Status ApplyDesk::Prepare(v1::ClusterDescription* description) const {
  if (const absl::Status valid = ValidateDescription(*description); !valid.ok()) return valid;
  std::string cluster;
  if (const absl::Status known = registry_.Resolve(description->cluster(), &cluster); !known.ok()) return known;
  if (const absl::Status owned = CheckOwnsServers(registry_, *description); !owned.ok()) return owned;
  const ClusterView* const view = registry_.Find(cluster);
  const absl::Status balanced =
      CheckBalancers(*description, view->description, registry_.BalancersFor(view->cluster), *view);
  return balanced.ok() ? ChooseUnits(*view, description) : balanced;
}

void ApplyDesk::AskAbout(const v1::ClusterDescription& description) {
  if (registry_.AskAbout(description)) agents_.PushWatches();
}

void ApplyDesk::ForgetPlannedServers(const std::string& cluster) {
  if (registry_.ForgetPlannedServers(cluster)) agents_.PushWatches();
}

void ApplyDesk::Apply(const v1::ApplyRequest& request, const std::string& who, std::shared_ptr<ProgressStream> stream) {
  v1::ClusterDescription description = request.description();
  if (const absl::Status valid = ValidateDescription(description); !valid.ok()) return stream->Close(valid);
  if (HasHiddenSecret(description)) {
    return stream->Close(absl::InvalidArgumentError(absl::StrCat("description: ", kHiddenSecretProblem)));
  }
  if (const absl::Status owned = CheckOwnsServers(registry_, description); !owned.ok()) return stream->Close(owned);
  if (registry_.Find(description.cluster()) == nullptr || Prepare(&description).ok()) {
    return CheckNamesAndStart(request, who, std::move(stream));
  }
  // What the nodes said last does not fit; perhaps nobody has asked them about this yet.
  AskAbout(request.description());
  look_.Everywhere(request.description().cluster(), [this, request, who, stream = std::move(stream)](absl::Time) {
    ForgetPlannedServers(request.description().cluster());
    CheckNamesAndStart(request, who, stream);
  });
}

void ApplyDesk::CheckNamesAndStart(const v1::ApplyRequest& request, const std::string& who,
                                   std::shared_ptr<ProgressStream> stream) {
  const ClusterView* const view = registry_.Find(request.description().cluster());
  if (view == nullptr) return Start(request, who, std::move(stream));
  const auto start = [this, request, who, stream = std::move(stream)](const TasksByNode& tasks) {
    const v1::ClusterDescription& description = request.description();
    const std::string refused = CheckNamesExist(description, *registry_.Find(description.cluster()), tasks).refused;
    if (!refused.empty()) return stream->Close(absl::FailedPreconditionError(refused));
    Start(request, who, stream);
  };
  FetchTaskLists(agents_, *view, request.description(), NewOperationId("p", clock_.WallNow()), start);
}

void ApplyDesk::Start(const v1::ApplyRequest& request, const std::string& who, std::shared_ptr<ProgressStream> stream) {
  v1::ClusterDescription description = request.description();
  const std::string& cluster = description.cluster();
  const auto running = applying_.find(cluster);
  if (running != applying_.end() && running->second.run->only_waits() && running->second.next == nullptr) {
    // Whoever has described the application wrongly corrects it, and would else wait until that one gives up.
    running->second.next = [this, request, who, stream = std::move(stream)] { Start(request, who, stream); };
    return changes_.Abort(cluster, absl::StrCat(who, ": superseded by a newer apply"));
  }
  if (const absl::Status prepared = Prepare(&description); !prepared.ok()) return stream->Close(prepared);
  if (const std::string why_not = WhyNotInParallel(description, *registry_.Find(cluster)); !why_not.empty()) {
    return stream->Close(absl::FailedPreconditionError(why_not));
  }
  const absl::StatusOr<UrlLogins> logins = ExtractUrlLogins(registry_.Find(cluster)->url_logins, &description);
  if (!logins.ok()) return stream->Close(logins.status());
  const absl::Time now = clock_.WallNow();
  ChangeDesk::Order order;
  order.book = {NewOperationId("a", now), cluster, who, request.why()};
  order.began = ApplyBeganRecords(HeadOf(order.book, now), description, request.allow_disruption());
  const auto left_servers = std::make_shared<LeftServers>(*registry_.Find(cluster), description);
  order.accept = [this, description, logins = *logins, left_servers, id = order.book.id, stream] {
    if (absl::Status stored = Store(description, logins); !stored.ok()) return stored;
    if (const absl::Status usable = CheckTrafficFiles(description, logins); !usable.ok()) {
      stream->Write(RemarkOfApply(usable.message(), clock_.WallNow()));
    }
    // Before this, a quarantine would take the servers out again.
    left_servers->ReturnToService(agents_, id, [stream](const v1::ApplyProgress& line) { stream->Write(line); });
    return absl::OkStatus();
  };
  const absl::Duration ready_deadline = std::min(FromProto(request.ready_deadline()), kLongestReadyDeadline);
  auto run = std::make_unique<ApplyRun>(ApplyOrder{description, request.allow_disruption(), ready_deadline});
  const absl::Status begun = Begin(std::move(order), std::move(run), stream, left_servers);
  if (!begun.ok()) stream->Close(begun);
}

absl::Status ApplyDesk::Store(const v1::ClusterDescription& description, const UrlLogins& logins) {
  const std::string& cluster = description.cluster();
  // In this order, whichever description a crash leaves behind has its logins.
  if (absl::Status added = logins_.Add(cluster, logins); !added.ok()) return added;
  if (absl::Status stored = store_.StoreDescription(description); !stored.ok()) return stored;
  if (const absl::Status removed = logins_.RemoveOthers(cluster, logins); !removed.ok()) {
    LogWarning(absl::StrCat("an old login for a traffic URL of ", cluster, " is still stored: ", removed.message()));
  }
  registry_.SetDescription(description);
  registry_.SetUrlLogins(cluster, logins);
  follower_.described(cluster);
  agents_.PushWatches();
  return absl::OkStatus();
}

absl::Status ApplyDesk::Begin(ChangeDesk::Order order, std::unique_ptr<ApplyRun> run,
                              std::shared_ptr<ProgressStream> stream, std::shared_ptr<LeftServers> left_servers) {
  const std::string cluster = order.book.cluster;
  const ApplyRun& applying = *run;
  order.run = std::move(run);
  order.end_record = ApplyEndedRecord;
  order.say = [stream](const v1::RouteProgress& line) {
    if (stream != nullptr) stream->Write(AsApplyProgress(line));
  };
  order.ended = [this, cluster, id = order.book.id, &applying, stream, left_servers](const absl::Status& status) {
    if (left_servers != nullptr) left_servers->WhenAnswered([stream, status] { stream->Close(status); });
    if (applying.has_acted()) follower_.changed(cluster, id);
    const std::function<void()> next = std::move(applying_.at(cluster).next);
    applying_.erase(cluster);
    if (next != nullptr) next();
  };
  absl::Status begun = changes_.Begin(std::move(order));
  if (begun.ok()) applying_[cluster] = {&applying, nullptr};
  return begun;
}

void ApplyDesk::Plan(const v1::PlanRequest& request, bool shows_secrets, v1::PlanResponse* response, Done done) {
  v1::ClusterDescription description = request.description();
  if (const absl::Status valid = ValidateDescription(description); !valid.ok()) return done(valid);
  if (registry_.Find(description.cluster()) == nullptr) return done(Prepare(&description));
  if (const absl::Status owned = CheckOwnsServers(registry_, description); !owned.ok()) return done(owned);
  AskAbout(description);
  look_.Everywhere(description.cluster(),
                   [this, description, shows_secrets, response, done = std::move(done)](absl::Time since) mutable {
                     ForgetPlannedServers(description.cluster());
                     const ClusterView& view = *registry_.Find(description.cluster());
                     const std::string dc = QuorateDc(view);
                     if (!dc.empty() && view.nodes.at(dc).fresh.cib < since) {
                       return done(absl::UnavailableError(absl::StrCat("the DC ", dc, " does not answer")));
                     }
                     if (const absl::Status prepared = Prepare(&description); !prepared.ok()) return done(prepared);
                     FetchTaskLists(agents_, view, description, NewOperationId("p", clock_.WallNow()),
                                    [this, description, shows_secrets, response, done](const TasksByNode& tasks) {
                                      FinishPlan(description, tasks, shows_secrets, response, done);
                                    });
                   });
}

void ApplyDesk::FinishPlan(v1::ClusterDescription description, const TasksByNode& tasks, bool shows_secrets,
                           v1::PlanResponse* response, Done done) {
  const std::string& cluster = description.cluster();
  const ClusterView& view = *registry_.Find(cluster);
  const absl::StatusOr<UrlLogins> logins = ExtractUrlLogins(view.url_logins, &description);
  if (!logins.ok()) return done(logins.status());
  jettyfleet::Plan plan = MakePlan(description, view);
  const jettyfleet::Plan names = CheckNamesExist(description, view, tasks);
  plan.remarks.insert(plan.remarks.end(), names.remarks.begin(), names.remarks.end());
  if (plan.refused.empty() && !names.refused.empty()) plan = names;
  response->set_cluster(cluster);
  response->set_refused(plan.refused.empty() ? WhyNotInParallel(description, view) : plan.refused);
  response->set_refused_path(plan.refused_path);
  for (const std::string& remark : plan.remarks) response->add_remarks(remark);
  // Of the stored ones, which do not stand in the way.
  if (const absl::Status seen = CheckBalancers(description, {}, registry_.BalancersFor(cluster), view); !seen.ok()) {
    response->add_remarks(std::string(seen.message()));
  }
  if (const absl::Status usable = CheckTrafficFiles(description, *logins); !usable.ok()) {
    response->add_remarks(std::string(usable.message()));
  }
  const bool stored = !view.description.cluster().empty();
  const auto emit = [shows_secrets](v1::ClusterDescription shown) {
    HideSecretsIn(&shown, [shows_secrets](const std::string& /*cluster*/) { return shows_secrets; });
    return EmitDescription(shown);
  };
  response->set_stores(TextDiff(stored ? emit(view.description) : "", emit(description)));
  const std::string dc = QuorateDc(view);
  response->set_dc(dc);
  if (plan.steps.empty() || dc.empty()) return done(absl::OkStatus());
  v1::Action look;
  look.set_id(absl::StrCat(NewOperationId("p", clock_.WallNow()), "/1"));
  look.set_epoch(view.epoch);
  *look.mutable_timeout() = ToProto(kPredictionPatience);
  for (const PlanStep& step : plan.steps) *look.mutable_predict_actions()->add_actions() = step.action;
  const auto answered = [this, cluster, description, steps = std::move(plan.steps), response,
                         done](const v1::ActionResult& result) {
    AddSteps(steps, result, description, *registry_.Find(cluster), response);
    done(absl::OkStatus());
  };
  if (!agents_.Ask(cluster, dc, look, kPredictionPatience, answered)) {
    v1::ActionResult unsent;
    unsent.set_message(absl::StrCat("the agent of ", dc, ", the DC, is not connected"));
    answered(unsent);
  }
}

void ApplyDesk::FinishDescribe(DescribeResult found, v1::DescribeResponse* response, Done done) {
  if (url_trials_.size() >= kMaxUrlTrials) {
    return done(absl::UnavailableError("too many clusters are being described at once; try again"));
  }
  const auto finish = [found, response, done = std::move(done)](const UrlTrial& trial) mutable {
    AdoptAnsweringUrl(trial.failures, &found);
    DescribeSessions(trial.starts_sessions, &found);
    *response->mutable_description() = found.description;
    for (const std::string& remark : found.remarks) response->add_remarks(remark);
    done(absl::OkStatus());
  };
  url_trials_.Run(std::bind_front(TryUrls, found.url_candidates), finish);
}

void ApplyDesk::Describe(const std::string& cluster, const std::string& url, v1::DescribeResponse* response,
                         Done done) {
  look_.Everywhere(cluster, [this, cluster, url, response, done = std::move(done)](absl::Time) {
    agents_.FindApplications(cluster, [this, cluster, url, response, done](const JavaUnits& java) {
      const ClusterView& view = *registry_.Find(cluster);
      absl::StatusOr<DescribeResult> found = jettyfleet::Describe(cluster, view, java);
      if (!found.ok()) return done(found.status());
      const std::string id = NewOperationId("p", clock_.WallNow());
      InspectReleases(agents_, view, id, *std::move(found), [=, this](const DescribeResult& with_releases) {
        const auto finish = [=, this](const InspectedBalancers& balancers) {
          DescribeResult result = with_releases;
          const absl::Status completed = DescribeBalancers(*registry_.Find(cluster), balancers, url, &result);
          if (!completed.ok()) return done(completed);
          FinishDescribe(std::move(result), response, done);
        };
        InspectBalancers(agents_, *registry_.Find(cluster), registry_.BalancersFor(cluster), id, finish);
      });
    });
  });
}

}  // namespace jettyfleet
