#include "coordinator/rolling/real_traffic/absence_cost.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace jettyfleet {
namespace {

constexpr absl::Duration kTimeForSiteProblemToShow = absl::Milliseconds(1500);

}  // namespace

void AbsenceCostCounter::Add(double test_failures, double client_errors, bool has_site_problem, absl::Time now) {
  if (test_failures + client_errors > 0) unconfirmed_.push_back({now, test_failures, client_errors});
  if (has_site_problem) unconfirmed_.clear();
  for (; !unconfirmed_.empty() && now - unconfirmed_.front().at >= kTimeForSiteProblemToShow;
       unconfirmed_.pop_front()) {
    confirmed_.test_failures += unconfirmed_.front().test_failures;
    confirmed_.client_errors += unconfirmed_.front().client_errors;
  }
}

CostOfAbsence AbsenceCostCounter::Cost(double cut_connections) const {
  const auto rounded = [](double count) { return static_cast<uint64_t>(std::llround(std::max(0.0, count))); };
  return {rounded(confirmed_.test_failures), rounded(confirmed_.client_errors - cut_connections)};
}

}  // namespace jettyfleet
