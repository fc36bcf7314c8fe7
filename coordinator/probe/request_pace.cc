#include "coordinator/probe/request_pace.h"

#include <algorithm>
#include <cstddef>

namespace jettyfleet {
namespace {

// A lower rate would notice an outage of a second only by chance.
constexpr uint32_t kLowestRate = 5;
constexpr uint32_t kPartAtStart = 8;
constexpr std::size_t kFewestAnswersInStep = 3;
constexpr absl::Duration kStepAtStart = absl::Milliseconds(250);
constexpr absl::Duration kLaterStep = absl::Seconds(1);
// The site counts as overloaded if its median exceeds the best one by both this factor and this time.
constexpr int kOverloadFactor = 3;
constexpr absl::Duration kOverloadMargin = absl::Milliseconds(100);

}  // namespace

RequestPace::RequestPace(uint32_t described_rate, absl::Duration start)
    : described_rate_(described_rate),
      bearable_rate_(std::max(kLowestRate, described_rate / kPartAtStart)),
      considered_at_(start) {}

void RequestPace::AddAnswer(absl::Duration response_time, absl::Duration now) {
  response_times_.push_back(response_time);
  const bool is_starting = !was_overloaded_ && bearable_rate_ < described_rate_;
  const absl::Duration step = is_starting ? kStepAtStart : kLaterStep;
  if (response_times_.size() < kFewestAnswersInStep || now - considered_at_ < step) return;

  const auto middle = response_times_.begin() + std::ssize(response_times_) / 2;
  std::nth_element(response_times_.begin(), middle, response_times_.end());
  const absl::Duration median = *middle;
  response_times_.clear();
  considered_at_ = now;
  best_median_ = std::min(best_median_, median);
  if (median > std::max(kOverloadFactor * best_median_, best_median_ + kOverloadMargin)) {
    was_overloaded_ = true;
    bearable_rate_ = std::max(kLowestRate, bearable_rate_ / 2);
  } else {
    bearable_rate_ =
        std::min(described_rate_, bearable_rate_ + (is_starting ? bearable_rate_ : bearable_rate_ / 4 + 1));
  }
}

uint32_t RequestPace::Rate() const {
  const uint32_t rate = std::min(described_rate_, bearable_rate_);
  return limit_ == 0 ? rate : std::min(rate, std::max(kLowestRate, limit_));
}

}  // namespace jettyfleet
