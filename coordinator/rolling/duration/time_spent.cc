#include "coordinator/rolling/duration/time_spent.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "common/proto_time.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// Where spans overlap, the one in the later layer counts.
enum class SpanLayer { kOperation, kExtendedBake, kPause, kBake, kNodeState, kWithinState };

struct TimedSpan {
  TimedStep step;
  absl::Time from;
  absl::Time to;
};

class StepTimeline {
 public:
  StepTimeline(absl::Time begin, absl::Time end) : begin_(begin), end_(end) {}

  // This ignores a span whose start was never reached, which the journal's model gives as InfinitePast.
  void Add(SpanLayer layer, TimedStep step, absl::Time from, absl::Time to) {
    if (from == absl::InfinitePast()) return;
    from = std::max(from, begin_);
    to = std::min(to, end_);
    if (from >= to) return;
    edges_[from].opening.emplace_back(layer, step);
    edges_[to].closing.emplace_back(layer, step);
  }

  // Returns which step each stretch of time is attributed to, in chronological order. Adjacent stretches of one step
  // are joined.
  std::vector<TimedSpan> Spans() const {
    std::vector<TimedSpan> spans;
    std::multiset<Label> open;
    absl::Time previous = begin_;
    for (const auto& [at, edge] : edges_) {
      if (!open.empty()) {
        // Nodes that are out together wait for the one that is in the earliest step.
        const Label& counted = *open.lower_bound({open.rbegin()->first, TimedStep::kPreparation});
        if (spans.empty() || spans.back().step != counted.second) spans.push_back({counted.second, previous, at});
        spans.back().to = at;
      }
      for (const Label& label : edge.closing) open.erase(open.find(label));
      open.insert(edge.opening.begin(), edge.opening.end());
      previous = at;
    }
    return spans;
  }

 private:
  using Label = std::pair<SpanLayer, TimedStep>;
  struct Edge {
    std::vector<Label> opening;
    std::vector<Label> closing;
  };

  const absl::Time begin_;
  const absl::Time end_;
  std::map<absl::Time, Edge> edges_;
};

TimedStep TimedStepOfState(v1::NodeStep state, const Policy& policy) {
  switch (state) {
    case v1::NODE_STEP_GATE:
      return TimedStep::kGate;
    case v1::NODE_STEP_BASELINE:
      return TimedStep::kBaseline;
    case v1::NODE_STEP_DRAIN:
    case v1::NODE_STEP_MAINT:
      return TimedStep::kDrain;
    case v1::NODE_STEP_ACT:
    case v1::NODE_STEP_RESTORE:
      return policy.injects_fault ? TimedStep::kFault : TimedStep::kRules;
    case v1::NODE_STEP_LEAVE:
      return policy.injects_fault ? TimedStep::kFault : TimedStep::kStop;
    case v1::NODE_STEP_LB_READY:
      return TimedStep::kUndrain;
    case v1::NODE_STEP_CLUSTER_IDLE:
      return TimedStep::kSettle;
    case v1::NODE_STEP_AUDIT:
      return TimedStep::kAudit;
    case v1::NODE_STEP_NEXT:
      return TimedStep::kReadyForNext;
    default:
      return TimedStep::kStart;
  }
}

// The second group of nodes may wait for the verdict on the first one, between the end of its last drain and `end`.
// A shorter time than a second is that of recording the next step.
void AddWaitForFirstVerdict(const Operation& operation, const NodeVisit& visit, absl::Time end,
                            StepTimeline* timeline) {
  if (!operation.spec.has_rollout() || operation.policy.is_urgent) return;
  std::set<std::string> earlier_groups;
  absl::Time drained_at = absl::InfinitePast();
  for (const NodeVisit& other : operation.visits) {
    if (other.Group() == visit.Group()) {
      drained_at = std::max(drained_at, other.Reached(v1::NODE_STEP_MAINT));
    } else if (other.ended && other.ended_at < end) {
      earlier_groups.insert(other.Group());
    }
  }
  if (earlier_groups.size() != 1 || end - drained_at < absl::Seconds(1)) return;
  timeline->Add(SpanLayer::kWithinState, TimedStep::kBake, drained_at, end);
}

void AddNodeStates(const Operation& operation, const NodeVisit& visit, StepTimeline* timeline) {
  for (auto state = visit.entered.begin(); state != visit.entered.end(); ++state) {
    const absl::Time end = std::next(state) == visit.entered.end() ? visit.ended_at : std::next(state)->second;
    const TimedStep step = TimedStepOfState(state->first, operation.policy);
    // An application may answer before Pacemaker has reported its start.
    const absl::Time answers_at = step == TimedStep::kStart && visit.HasReached(v1::NODE_STEP_HTTP_READY)
                                      ? std::max(state->second, visit.Reached(v1::NODE_STEP_HTTP_READY))
                                      : end;
    timeline->Add(SpanLayer::kNodeState, step, state->second, std::min(answers_at, end));
    timeline->Add(SpanLayer::kNodeState, TimedStep::kSettle, answers_at, end);
    if (state->first == v1::NODE_STEP_MAINT) AddWaitForFirstVerdict(operation, visit, end, timeline);
    if (step == TimedStep::kStop && (operation.policy.runs_task || operation.policy.changes_release())) {
      absl::Time stopped_at = visit.Reached(v1::NODE_STEP_LEAVE);
      for (const auto& [name, other] : visit.others)
        stopped_at = std::max(stopped_at, other.Reached(v1::NODE_STEP_LEAVE));
      timeline->Add(SpanLayer::kWithinState, operation.policy.runs_task ? TimedStep::kTask : TimedStep::kSwitch,
                    stopped_at, end);
    }
    if (step != TimedStep::kUndrain) continue;
    for (const auto& [name, other] : visit.others) {
      timeline->Add(SpanLayer::kWithinState, TimedStep::kStart, state->second,
                    std::min(end, other.Reached(v1::NODE_STEP_HTTP_READY)));
    }
  }
}

std::optional<TimedStep> TimedStepOfAction(const v1::Action& action) {
  if (action.has_stage_archive()) return TimedStep::kStaging;
  if (action.has_plan_task()) return TimedStep::kTaskPlan;
  if (action.has_run_smoke_test()) return TimedStep::kSmokeTest;
  return std::nullopt;
}

void AddBakesAndPauses(const Operation& operation, absl::Time ended_at, StepTimeline* timeline) {
  for (const auto& [from, to] : operation.past_pauses) timeline->Add(SpanLayer::kPause, TimedStep::kPause, from, to);
  absl::Time end = operation.is_stopped() ? operation.stop_at : ended_at;
  if (operation.audit_began_at != absl::InfinitePast()) end = std::min(end, operation.audit_began_at);
  if (!operation.paused_by.empty()) timeline->Add(SpanLayer::kPause, TimedStep::kPause, operation.paused_at, end);
  const absl::Duration bake = FromProto(operation.spec.rollout().bake());
  // Even a bake time of zero is extended until there are enough responses to compare latencies.
  if (bake <= absl::ZeroDuration() && operation.spec.budget().slower_percent() == 0) return;
  for (const NodeVisit& visit : operation.visits) {
    timeline->Add(SpanLayer::kBake, TimedStep::kBake, visit.ended_at, std::min(end, visit.ended_at + bake));
    timeline->Add(SpanLayer::kExtendedBake, TimedStep::kBake, visit.ended_at, end);
  }
}

std::pair<const char*, v1::TimeSpent::Party> NameAndPartyOf(TimedStep step) {
  using Spent = v1::TimeSpent;
  switch (step) {
    case TimedStep::kPreparation:
      return {"preparation", Spent::PARTY_JETTYFLEET};
    case TimedStep::kStaging:
      return {"staging", Spent::PARTY_JETTYFLEET};
    case TimedStep::kTaskPlan:
      return {"task plan", Spent::PARTY_TASK};
    case TimedStep::kGate:
      return {"gate", Spent::PARTY_JETTYFLEET};
    case TimedStep::kBaseline:
      return {"baseline", Spent::PARTY_JETTYFLEET};
    case TimedStep::kDrain:
      return {"drain", Spent::PARTY_LOAD_BALANCER};
    case TimedStep::kRules:
      return {"cluster rules", Spent::PARTY_JETTYFLEET};
    case TimedStep::kStop:
      return {"stop", Spent::PARTY_APPLICATION};
    case TimedStep::kFault:
      return {"fault", Spent::PARTY_OPERATOR};
    case TimedStep::kDetection:
      return {"detection", Spent::PARTY_PACEMAKER};
    case TimedStep::kReboot:
      return {"reboot", Spent::PARTY_HOST};
    case TimedStep::kSwitch:
      return {"switch", Spent::PARTY_JETTYFLEET};
    case TimedStep::kTask:
      return {"task", Spent::PARTY_TASK};
    case TimedStep::kStart:
      return {"start", Spent::PARTY_APPLICATION};
    case TimedStep::kSmokeTest:
      return {"smoke test", Spent::PARTY_APPLICATION};
    case TimedStep::kUndrain:
      return {"undrain", Spent::PARTY_LOAD_BALANCER};
    case TimedStep::kSettle:
      return {"settle", Spent::PARTY_PACEMAKER};
    case TimedStep::kAudit:
      return {"audit", Spent::PARTY_JETTYFLEET};
    case TimedStep::kReadyForNext:
      return {"ready for next", Spent::PARTY_APPLICATION};
    case TimedStep::kBake:
      return {"bake", Spent::PARTY_OPERATOR};
    case TimedStep::kPause:
      return {"pause", Spent::PARTY_OPERATOR};
    case TimedStep::kCompletion:
      break;
  }
  return {"completion", Spent::PARTY_JETTYFLEET};
}

std::vector<TimedSpan> SpansUntil(const Operation& operation, absl::Time ended_at) {
  StepTimeline timeline(operation.began_at, ended_at);
  const absl::Time nodes_done_at = operation.visits.empty() ? ended_at : operation.visits.back().ended_at;
  timeline.Add(SpanLayer::kOperation, TimedStep::kPreparation, operation.began_at, nodes_done_at);
  timeline.Add(SpanLayer::kOperation, TimedStep::kCompletion, nodes_done_at, ended_at);
  AddBakesAndPauses(operation, ended_at, &timeline);
  for (const NodeVisit& visit : operation.visits) {
    AddNodeStates(operation, visit, &timeline);
    if (visit.HasReached(v1::NODE_STEP_NOTICED)) {
      timeline.Add(SpanLayer::kWithinState, TimedStep::kDetection, visit.Entered(v1::NODE_STEP_LEAVE),
                   visit.Reached(v1::NODE_STEP_NOTICED));
    }
    timeline.Add(SpanLayer::kWithinState, TimedStep::kReboot, visit.Reached(v1::NODE_STEP_REBOOTS),
                 visit.Reached(v1::NODE_STEP_TASK_OVER));
    if (!visit.HasReached(v1::NODE_STEP_HAD_TRAFFIC)) continue;
    // Until requests reach the node again, it is the load balancer that holds up the next one.
    const bool got_requests = visit.HasReached(v1::NODE_STEP_TRAFFIC_BACK);
    timeline.Add(SpanLayer::kWithinState, TimedStep::kUndrain, visit.Entered(v1::NODE_STEP_NEXT),
                 got_requests ? visit.Reached(v1::NODE_STEP_TRAFFIC_BACK) : visit.ended_at);
  }
  for (const IssuedAction& action : operation.actions) {
    const std::optional<TimedStep> step = TimedStepOfAction(action.action);
    if (step.has_value()) timeline.Add(SpanLayer::kWithinState, *step, action.issued_at, action.ended_at);
  }
  return timeline.Spans();
}

}  // namespace

std::map<TimedStep, absl::Duration> TimeByStep(const Operation& operation) {
  std::map<TimedStep, absl::Duration> totals;
  if (!operation.end.has_value()) return totals;
  for (const TimedSpan& span : SpansUntil(operation, operation.ended_at)) totals[span.step] += span.to - span.from;
  return totals;
}

std::vector<v1::StepSpan> StepSpans(const Operation& operation, absl::Time now) {
  std::vector<v1::StepSpan> entries;
  for (const TimedSpan& span : SpansUntil(operation, operation.end.has_value() ? operation.ended_at : now)) {
    v1::StepSpan& entry = entries.emplace_back();
    entry.set_step(NameAndPartyOf(span.step).first);
    *entry.mutable_from() = ToProto(span.from);
    *entry.mutable_to() = ToProto(span.to);
  }
  return entries;
}

std::vector<v1::TimeSpent> ReportTimeSpent(const Operation& operation) {
  std::vector<v1::TimeSpent> entries;
  for (const auto& [step, took] : TimeByStep(operation)) {
    const auto [name, party] = NameAndPartyOf(step);
    v1::TimeSpent& entry = entries.emplace_back();
    entry.set_step(name);
    entry.set_waited_for(party);
    *entry.mutable_took() = ToProto(took);
  }
  return entries;
}

}  // namespace jettyfleet
