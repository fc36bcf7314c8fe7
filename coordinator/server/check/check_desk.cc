#include "coordinator/server/check/check_desk.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/random.h"
#include "coordinator/check/judge.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/plan/remedy.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/verify/arrival_counts.h"
#include "coordinator/verify/reach.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostWaiting = 64;  // for one cluster
constexpr std::size_t kMostAsking = 8;    // threads
constexpr absl::Duration kCheckTick = absl::Milliseconds(100);
// No further trial of a remedy begins once trials have taken this long. A trial runs pcs and takes seconds on a busy
// DC. The last one may take kRemedyTrialTimeout more, and the client waits two minutes for the check.
constexpr absl::Duration kTimeForTrials = absl::Seconds(45);
constexpr absl::Duration kPauseBetweenSharingTests = absl::Seconds(3);
constexpr char kIdPrefix[] = "c";

constexpr std::size_t kMarkerDigits = 14;  // as MarkerName asks for

}  // namespace

uint64_t CheckDesk::Check(const std::string& cluster, const v1::CheckRequest& request, v1::CheckReport* response,
                          Done done) {
  return Await(cluster,
               {next_caller_++, request.rehash(), request.diff(), response, std::move(done), clock_.WallNow()});
}

void CheckDesk::LookAtDirectories(const std::string& cluster, std::vector<std::string> targets, Take take) {
  const auto refused = [take](const absl::Status&) { take(nullptr); };
  Await(cluster, {next_caller_++, false, false, nullptr, refused, clock_.WallNow(), take, std::move(targets)});
}

uint64_t CheckDesk::Await(const std::string& cluster, Waiter waiter) {
  Cluster& state = clusters_[cluster];
  if (state.waiters.size() >= kMostWaiting) {
    waiter.done(absl::ResourceExhaustedError(
        absl::StrCat(kMostWaiting, " callers are waiting for a check of ", cluster, " already; try again later")));
    return 0;
  }
  const uint64_t caller = waiter.caller;
  state.waiters.push_back(std::move(waiter));
  if (state.running == nullptr) {
    state.ticking = next_ticking_++;
    Begin(&state);
    Tick(cluster, state.ticking);
  }
  return caller;
}

void CheckDesk::Cancel(uint64_t caller) {
  for (auto& [name, cluster] : clusters_) {
    for (std::vector<Waiter>* const waiters :
         {&cluster.waiters, cluster.running == nullptr ? nullptr : &cluster.running->waiters}) {
      if (waiters == nullptr) continue;
      const auto found = std::find_if(waiters->begin(), waiters->end(),
                                      [caller](const Waiter& waiter) { return waiter.caller == caller; });
      if (found == waiters->end()) continue;
      const Done done = std::move(found->done);
      waiters->erase(found);
      if (cluster.running != nullptr && cluster.running->waiters.empty()) cluster.running->run->Abandon();
      return done(absl::CancelledError());
    }
  }
}

void CheckDesk::Begin(Cluster* cluster) {
  auto running = std::make_unique<Running>();
  CheckOrder order{NewOperationId(kIdPrefix, clock_.WallNow()), RandomHex(kMarkerDigits), false};
  order.targets = cluster->waiters.front().targets;
  for (Waiter& waiter : std::exchange(cluster->waiters, {})) {
    std::vector<Waiter>& queue = waiter.targets == order.targets ? running->waiters : cluster->waiters;
    queue.push_back(std::move(waiter));
  }
  for (const Waiter& waiter : running->waiters) order.rehash |= waiter.rehash;
  running->run = std::make_unique<CheckRun>(std::move(order), agents_);
  cluster->running = std::move(running);
}

void CheckDesk::Tick(const std::string& name, uint64_t ticking) {
  const auto found = clusters_.find(name);
  if (found == clusters_.end() || found->second.ticking != ticking) return;
  core_.PostAfter(kCheckTick, [this, name, ticking] { Tick(name, ticking); });
  Step(name);
}

void CheckDesk::Step(const std::string& name) {
  const auto found = clusters_.find(name);
  if (found == clusters_.end()) return;
  Running* const running = found->second.running.get();
  const ClusterView& view = *registry_.Find(name);
  // The agents watch arriving requests only while they are asked.
  if (!running->traffic_done && CountsOnNodes(view)) agents_.ObserveArrivals(view, clock_.WallNow() - absl::Seconds(5));
  running->run->Step(view, clock_.WallNow());
  if (running->run->observed() && !running->traffic_begun) AskTraffic(name, running);
  if (running->traffic_ended_at.has_value()) AwaitCounters(name, running);
  if (running->run->observed() && running->run->gathered() && running->traffic_done) Answer(name, running);
  if (!running->run->over() || !running->traffic_done || running->trial_pending) return;
  found->second.running.reset();
  if (found->second.waiters.empty()) {
    clusters_.erase(found);
    return;
  }
  Begin(&found->second);
  Step(name);
}

void CheckDesk::AskTraffic(const std::string& name, Running* running) {
  running->traffic_begun = true;
  std::vector<ReachQuestion> questions = ReachQuestions(*registry_.Find(name));
  if (questions.empty() || std::all_of(running->waiters.begin(), running->waiters.end(),
                                       [](const Waiter& waiter) { return waiter.take != nullptr; })) {
    running->traffic_done = true;
    return;
  }
  if (asking_.size() >= kMostAsking) {
    for (ReachQuestion& question : questions) {
      ReachAnswer answer;
      answer.url = question.traffic.url();
      answer.usable = absl::ResourceExhaustedError("skipped: too many checks at once; try again");
      running->traffic.push_back({std::move(question), std::move(answer), {}});
    }
    running->traffic_done = true;
    return;
  }
  running->traffic_began_at = clock_.WallNow();
  running->counters_before = ReadServerCounters(*registry_.Find(name), running->run->since());
  // The check goes on until its traffic has been asked, so `running` stays.
  asking_.Run(std::bind_front(seams_.traffic, std::move(questions)),
              [this, name, running](std::vector<TrafficLook> looks) {
                running->traffic = std::move(looks);
                running->traffic_ended_at = clock_.WallNow();
                Step(name);
              });
}

void CheckDesk::AwaitCounters(const std::string& name, Running* running) {
  const ClusterView& view = *registry_.Find(name);
  const absl::Time since = *running->traffic_ended_at;
  const auto needs_them = [](const TrafficLook& look) { return NeedsServerCounters(look.question, look.reach); };
  if (std::any_of(running->traffic.begin(), running->traffic.end(), needs_them)) {
    bool waiting = CountsOnNodes(view) && agents_.ObserveArrivals(view, since);
    for (const auto& [balancer, host] : view.load_balancers) {
      waiting |= agents_.ObserveBalancer(name, balancer, host, since);
    }
    if (waiting && clock_.WallNow() < since + kServerCountersTimeout) return;
    const ServerCounters after = ReadServerCounters(view, since);
    for (TrafficLook& look : running->traffic) {
      look.counted = CountResponses(view, look.question, look.reach, running->counters_before, after);
      look.arrivals = CountArrivals(view, look.question, look.reach, running->traffic_began_at, since);
    }
  }
  running->traffic_ended_at.reset();
  running->traffic_done = true;
}

void CheckDesk::Answer(const std::string& name, Running* running) {
  if (running->waiters.empty() || running->trial_pending) return;
  CheckInput input{*registry_.Find(name),     running->run->since(), clock_.WallNow(),
                   running->run->hosts(),     running->traffic,      false,
                   running->run->balancers(), running->trials};
  std::optional<v1::CheckReport> reports[2];  // without and with the texts of what differs
  for (const Waiter& waiter : std::exchange(running->waiters, {})) {
    if (waiter.take != nullptr) {
      waiter.take(&input);
      continue;
    }
    if (running->trial_pending) {
      running->waiters.push_back(waiter);
      continue;
    }
    std::optional<v1::CheckReport>& report = reports[waiter.diff ? 1 : 0];
    if (!report.has_value()) {
      input.with_texts = waiter.diff;
      const auto [findings, untried] = seams_.judge(input);
      if (untried.has_value() && StartTrial(name, *untried, running)) {
        running->waiters.push_back(waiter);
        continue;
      }
      report.emplace();
      report->set_cluster(name);
      *report->mutable_at() = ToProto(input.since);
      report->set_passed(seams_.overall(findings));
      *report->mutable_findings() = {findings.begin(), findings.end()};
    }
    *waiter.response = *report;
    *waiter.response->mutable_took() = ToProto(input.now - waiter.asked_at);
    waiter.done(absl::OkStatus());
  }
}

bool CheckDesk::StartTrial(const std::string& name, const v1::Remedy& remedy, Running* running) {
  const absl::Time now = clock_.WallNow();
  if (!running->trials_end_at.has_value()) running->trials_end_at = now + kTimeForTrials;
  // The gate of an operation may wait for the next check, and must not wait for advice.
  const std::vector<Waiter>& next = clusters_.at(name).waiters;
  const bool gate_waits = std::any_of(next.begin(), next.end(), [](const Waiter& one) { return one.take != nullptr; });
  if (gate_waits || now >= *running->trials_end_at) return false;
  const ClusterView& view = *registry_.Find(name);
  v1::Action action;
  *action.mutable_predict_actions()->mutable_remedy() = remedy;
  // The check goes on until the trial is answered, so `running` stays.
  const auto answered = [this, name, remedy, running](const v1::ActionResult& result) {
    *running->trials.Add() = ReadTrial(remedy, result);
    running->trial_pending = false;
    Step(name);
  };
  running->trial_pending =
      agents_.Look(view, QuorateDc(view), running->run->id(), absl::StrCat("remedy-", running->trials.size()), action,
                   kRemedyTrialTimeout, answered);
  return running->trial_pending;
}

void OwnDirectories::Prove(const v1::DrillSpec& spec, std::function<void(Proof)> done) {
  std::vector<std::string> targets;
  const Policy policy = PolicyOf(spec);
  if (policy.changes_release()) {
    for (const v1::RolloutPart& part : PartsOf(spec.rollout())) targets.push_back(part.target());
  }
  const v1::ResourceDescription* const resource = FindResource(*registry_.Find(spec.cluster()), spec.resource());
  const auto store = resource == nullptr ? v1::SessionsDescription::STORE_NONE : resource->sessions().store();
  const bool may_keep_files =
      store == v1::SessionsDescription::STORE_FILE || store == v1::SessionsDescription::STORE_UNSPECIFIED;
  if (targets.empty() && !may_keep_files) return done({});
  // A rollback and a catch-up install what has served before, and neither they nor `node out` can wait for a node.
  const bool needs_proof = !policy.leaves_node_out && (targets.empty() || policy.release == Policy::Release::kNew);
  const auto take = [name = spec.resource(), targets, needs_proof, done](const CheckInput* input) {
    Proof proof;
    if (input == nullptr) {
      proof.unknown = "it is unknown whether nodes share a directory, because too many checks are waiting; try again";
    } else if (const v1::ResourceDescription* const its = FindResource(input->view, name)) {
      proof = {SharedDirectory(*input, *its, targets), NodesWithReplacedRelease(*input, *its),
               WhySharingIsUnknown(*input, *its, targets)};
    }
    if (!needs_proof || !proof.problem.empty()) proof.unknown.clear();
    done(std::move(proof));
  };
  checks_.LookAtDirectories(spec.cluster(), targets, take);
}

std::optional<std::string> OwnDirectories::Against(const Operation& operation) {
  Found& found = found_[operation.cluster];
  if (found.operation != operation.id) found = {operation.id, std::nullopt};
  if (clock_.WallNow() < found.next_test_at) return found.problem;
  found.next_test_at = absl::InfiniteFuture();
  Prove(operation.spec, [this, cluster = operation.cluster, id = operation.id](Proof proof) {
    Found& latest = found_[cluster];
    if (latest.operation != id) return;
    if (proof.unknown.empty()) {
      latest.problem = std::move(proof.problem);
      return;
    }
    LogWarning(absl::StrCat("operation ", id, ": ", proof.unknown));
    latest.next_test_at = clock_.WallNow() + kPauseBetweenSharingTests;
  });
  return found.problem;
}

}  // namespace jettyfleet
