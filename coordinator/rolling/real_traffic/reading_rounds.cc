#include "coordinator/rolling/real_traffic/reading_rounds.h"

#include <algorithm>
#include <utility>

namespace jettyfleet {

bool ReadingRounds::HasRoundEnded(const std::vector<absl::Time>& read_at) {
  if (read_at.empty()) return false;
  const auto [oldest, newest] = std::minmax_element(read_at.begin(), read_at.end());
  // The clock may have been set back.
  end_of_previous_round_ = std::min(end_of_previous_round_, *newest);
  if (*oldest <= end_of_previous_round_) return false;
  return std::exchange(end_of_previous_round_, *newest) != absl::InfinitePast();
}

}  // namespace jettyfleet
