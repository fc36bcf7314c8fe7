#include "coordinator/rolling/real_traffic/mixed_release_errors.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

constexpr int kIntervalsOfOnset = 3;
// A bot's burst of requests for missing pages is shorter than this.
constexpr int kFewestIntervalsWithErrors = 8;
constexpr double kFewestExcessErrors = 18;
constexpr double kFewestErrorsOnEachSide = 3;
constexpr double kFactorOverPast = 4;
// A site has no affinity if no more than this part of its real requests is bound to a node.
constexpr double kMostBoundPart = 0.2;

std::string ErrorsOf(const RequestCounts& counts) {
  return absl::StrCat(std::llround(counts.status_4xx), " of ",
                      std::llround(std::max(counts.requests, counts.status_4xx)));
}

}  // namespace

void MixedReleaseErrors::Add(const RequestCounts& updated_nodes, const RequestCounts& old_nodes,
                             const RequestCounts& past) {
  past_ = past;
  if (updated_nodes.requests < 1 && updated_nodes.status_4xx <= 0 && intervals_ == 0) return;
  updated_nodes_.Add(updated_nodes);
  old_nodes_.Add(old_nodes);
  ++intervals_;
  if (updated_nodes.status_4xx + old_nodes.status_4xx <= 0) return;
  ++intervals_with_errors_;
  began_at_once_ = began_at_once_ || intervals_ <= kIntervalsOfOnset;
}

std::string MixedReleaseErrors::Problem(double allowed) const {
  RequestCounts site = updated_nodes_;
  site.Add(old_nodes_);
  const double usual =
      site.requests * (past_.status_4xx + std::sqrt(past_.status_4xx) + 1) / std::max(1.0, past_.requests);
  const bool is_steady =
      intervals_with_errors_ >= kFewestIntervalsWithErrors && intervals_with_errors_ * 3 >= intervals_ * 2;
  const bool is_unusual =
      site.status_4xx > kFactorOverPast * usual && site.status_4xx - usual >= std::max(kFewestExcessErrors, allowed);
  // Each side gets about as many requests for the other's files as it causes there.
  const double smaller_side = std::min(updated_nodes_.status_4xx, old_nodes_.status_4xx);
  const bool hits_both = smaller_side >= std::max(kFewestErrorsOnEachSide, site.status_4xx / 4);
  const bool lacks_affinity = site.bound_requests <= kMostBoundPart * site.requests;
  if (!began_at_once_ || !is_steady || !is_unusual || !hits_both || !lacks_affinity) return "";
  return absl::StrCat(
      "since both releases serve, each answers real requests with 4xx: the new one ", ErrorsOf(updated_nodes_),
      ", the old one ", ErrorsOf(old_nodes_), ", compared with ", ErrorsOf(past_),
      " before. Browsers probably ask one release for the files of the other. Session affinity at the load balancer, "
      "such as a cookie, cures that; 'report_only: [4xx]' in the description accepts the errors");
}

}  // namespace jettyfleet
