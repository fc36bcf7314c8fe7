#include "coordinator/probe/traffic_tally.h"

#include <bit>
#include <cmath>

namespace jettyfleet {
namespace {

// Pacemaker's clusters have at most 32 nodes that matter here; an answer may tell anything.
constexpr std::size_t kMostNodes = 32;

}  // namespace

// For value v with n significant bits, n > kStepBits + 1: its kStepBits + 1 leading bits choose the step, n the row.
std::size_t LatencyHistogram::BucketOf(uint32_t us) {
  const int shift = std::max(0, static_cast<int>(std::bit_width(us)) - (kStepBits + 1));
  return static_cast<std::size_t>(shift) * kSteps + (us >> shift);
}

uint32_t LatencyHistogram::EndOf(std::size_t bucket) {
  if (bucket < 2 * kSteps) return static_cast<uint32_t>(bucket);
  const std::size_t shift = bucket / kSteps - 1;
  const uint64_t leading = bucket - shift * kSteps;
  return static_cast<uint32_t>(((leading + 1) << shift) - 1);
}

void LatencyHistogram::Add(absl::Duration latency) {
  const int64_t us = std::clamp<int64_t>(absl::ToInt64Microseconds(latency), 0, std::numeric_limits<uint32_t>::max());
  const auto value = static_cast<uint32_t>(us);
  ++buckets_[BucketOf(value)];
  ++count_;
  total_us_ += value;
  max_us_ = std::max(max_us_, value);
}

uint32_t LatencyHistogram::QuantileUs(double share) const {
  if (count_ == 0) return 0;
  const double wanted = std::ceil(std::clamp(share, 0.0, 1.0) * static_cast<double>(count_));
  const uint64_t rank = std::max<uint64_t>(1, static_cast<uint64_t>(wanted));
  uint64_t seen = 0;
  for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
    seen += buckets_[bucket];
    if (seen >= rank) return std::min(EndOf(bucket), max_us_);
  }
  return max_us_;
}

WindowCounts* TrafficTally::Find(const std::string& window) {
  const auto found = windows_.find(window);
  return found == windows_.end() ? nullptr : &found->second;
}

void TrafficTally::EnterWindow(const std::string& window, absl::Duration now) {
  if (window == current_) return;
  if (WindowCounts* const left = Find(current_)) left->EndGap(now);
  current_ = window;
  if (window.empty() || windows_.size() >= kMostWindows) return;
  windows_.try_emplace(window, users_);
}

const std::string& TrafficTally::Due(absl::Duration due) {
  whole_.Due(due);
  if (WindowCounts* const current = Find(current_)) current->Due(due);
  return current_;
}

void TrafficTally::NotSent() {
  whole_.NotSent();
  if (WindowCounts* const current = Find(current_)) current->NotSent();
}

void TrafficTally::Sent() {
  whole_.Sent();
  if (WindowCounts* const current = Find(current_)) current->Sent();
}

void TrafficTally::Failed(const std::string& window, RequestFailure failure) {
  whole_.Failed(failure);
  if (WindowCounts* const counts = Find(window)) counts->Failed(failure);
}

void TrafficTally::WrongResponse(const std::string& window, unsigned status, const std::string& mismatch) {
  whole_.WrongResponse(status, mismatch);
  if (WindowCounts* const counts = Find(window)) counts->WrongResponse(status, mismatch);
}

void TrafficTally::AnsweredInstead(const std::string& window, const std::string& what, absl::Duration now,
                                   bool is_failure) {
  whole_.AnsweredInstead(what, is_failure);
  if (WindowCounts* const counts = Find(window)) counts->AnsweredInstead(what, is_failure);
  // Nothing is known of the application, so neither is that it was away.
  if (is_failure) return;
  whole_.EndGap(now);
  if (WindowCounts* const current = Find(current_)) current->EndGap(now);
}

void TrafficTally::Succeeded(const std::string& window, std::size_t user, absl::Duration due, absl::Duration now,
                             SessionVerdict verdict, const std::string& node) {
  whole_.Succeeded(user, now - due, verdict, node);
  if (WindowCounts* const counts = Find(window)) counts->Succeeded(user, now - due, verdict, node);
  whole_.EndGap(now);
  if (WindowCounts* const current = Find(current_)) current->EndGap(now);
}

void TrafficTally::StoodStill(absl::Duration from, absl::Duration to) {
  whole_.StoodStill(from, to);
  if (WindowCounts* const current = Find(current_)) current->StoodStill(from, to);
}

void TrafficTally::Forget(const std::string& window) {
  whole_.Forget();
  if (WindowCounts* const counts = Find(window)) counts->Forget();
}

void TrafficTally::Finish(absl::Duration now) {
  whole_.EndGap(now);
  if (WindowCounts* const current = Find(current_)) current->EndGap(now);
}

TrafficView TrafficTally::Snapshot(absl::Duration now) const {
  TrafficView view;
  view.windows[""] = whole_.Summary(now);
  for (const auto& [window, counts] : windows_) view.windows[window] = counts.Summary(now);
  return view;
}

void WindowCounts::Due(absl::Duration due) {
  if (!gap_began_.has_value()) gap_began_ = due;
}

void WindowCounts::EndGap(absl::Duration now) {
  if (!gap_began_.has_value()) return;
  longest_gap_ = std::max(longest_gap_, now - *gap_began_);
  gap_began_.reset();
}

void WindowCounts::StoodStill(absl::Duration from, absl::Duration to) {
  stood_still_ += to - from;
  if (gap_began_.has_value()) *gap_began_ += to - from;
}

void WindowCounts::WrongResponse(unsigned status, const std::string& mismatch) {
  if (status != 0) ++failures_by_status_[status];
  if (first_wrong_response_.empty()) first_wrong_response_ = mismatch;
}

void WindowCounts::AnsweredInstead(const std::string& what, bool is_failure) {
  if (is_failure) {
    Failed(RequestFailure::kNotApplication);
  } else {
    ++not_application_;
    --requests_;
  }
  if (answered_instead_.empty()) answered_instead_ = what;
}

void WindowCounts::Succeeded(std::size_t user, absl::Duration latency, SessionVerdict verdict,
                             const std::string& node) {
  latency_.Add(latency);
  const bool room = latency_by_node_.size() < kMostNodes || latency_by_node_.count(node) > 0;
  if (!node.empty() && room) latency_by_node_[node].Add(latency);
  SessionMarks& marks = sessions_[user];
  switch (verdict) {
    case SessionVerdict::kUnknown:
    case SessionVerdict::kEstablished:
      break;
    case SessionVerdict::kKept:
      marks.lived = true;
      break;
    case SessionVerdict::kMoved:
      marks.lived = true;
      ++moved_;
      break;
    case SessionVerdict::kRegressed:
      marks.broken = true;
      ++regressed_;
      break;
    case SessionVerdict::kLost:
      marks.broken = true;
      ++lost_;
      break;
  }
}

v1::TrafficSummary WindowCounts::Summary(absl::Duration now) const {
  v1::TrafficSummary summary;
  // Until the application answers, what is still under way is not known to reach it.
  const bool only_others = not_application_ > 0 && failures_.empty() && latency_.count() == 0;
  summary.set_requests(only_others ? 0 : requests_);
  summary.set_not_sent(not_sent_);
  uint64_t failures = 0;
  for (const auto& [failure, count] : failures_) {
    failures += count;
    (*summary.mutable_failures_by_kind())[FailureName(failure)] = count;
  }
  summary.set_failures(failures);
  summary.mutable_failures_by_status()->insert(failures_by_status_.begin(), failures_by_status_.end());
  summary.set_first_wrong_response(first_wrong_response_);
  summary.set_not_application(not_application_);
  summary.set_answered_instead(answered_instead_);
  summary.set_p50_us(latency_.QuantileUs(0.5));
  summary.set_p99_us(latency_.QuantileUs(0.99));
  summary.set_max_us(latency_.max_us());
  for (const auto& [node, latency] : latency_by_node_) {
    v1::NodeLatency& fact = (*summary.mutable_by_node())[node];
    fact.set_answers(latency.count());
    fact.set_p50_us(latency.QuantileUs(0.5));
    fact.set_p99_us(latency.QuantileUs(0.99));
    fact.set_total_us(latency.total_us());
  }
  const auto kept = std::count_if(sessions_.begin(), sessions_.end(),
                                  [](const SessionMarks& marks) { return marks.lived && !marks.broken; });
  summary.set_sessions_kept(static_cast<uint32_t>(kept));
  summary.set_sessions_moved(moved_);
  summary.set_sessions_regressed(regressed_);
  summary.set_sessions_lost(lost_);
  const absl::Duration gap = gap_began_.has_value() ? std::max(longest_gap_, now - *gap_began_) : longest_gap_;
  summary.set_longest_gap_ms(Milliseconds(gap));
  summary.set_stood_still_ms(Milliseconds(stood_still_));
  return summary;
}

}  // namespace jettyfleet
