#include "coordinator/rolling/real_traffic/sequential_comparison.h"

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace jettyfleet {
namespace {

// A high stake finds a fault quickly where peers have no errors, and a low one survives the errors that they do have.
constexpr std::array<double, 3> kStakes = {0.2, 0.5, 0.95};
// Each interval adds this to the evidence, so that a fault is also found if it begins after hours without one. Over N
// intervals, the bound on false alarms grows by the factor 1 + N * kFreshEvidence.
constexpr double kFreshEvidence = 0.01;
// A long run of evidence must not overflow, and has to be able to fall again.
constexpr double kMostEvidence = 1e6;
// One interval multiplies the evidence by at most this, however small the node's share is.
constexpr double kMostEvidenceOfInterval = 5;
constexpr int kFewestIntervalsAgainstNode = 5;

// The node is worse at this much evidence. Less is needed if its errors are also far beyond those of the past, and
// still less if neither the peers nor the past have had any.
constexpr double kThreshold = 1000;
constexpr double kThresholdIfUnusual = 40;
constexpr double kThresholdIfClean = 10;
constexpr double kDoubtfulEvidence = 5;
constexpr double kSuspectEvidence = 2;
// These are logarithms of the evidence against the past.
constexpr double kBeyondExpected = 5.5;
constexpr double kMostBeyondExpected = 12;
// This is the logarithm of the evidence that rules out three times the errors.
constexpr double kRulesOutTriple = 6;

// A suspicion ends once the node has answered this many requests at no cost, or at none that is new to the site.
constexpr double kRequestsThatClear = 100;
constexpr double kFewestCleanRequests = 100;
constexpr double kFewestPastRequests = 30;
// The site's cost has to rise by this part of the node's excess. The rest allows for chance in the past's cost.
constexpr double kPartOfExcess = 2.0 / 3;
// A smaller part is enough once the rise is beyond doubt.
constexpr double kFewestErrorsOfClearRise = 10;

// In a flood, this part of the node's requests fails, which is at least kFloodFactor times the part elsewhere.
constexpr double kFloodPart = 0.3;
constexpr double kFloodFactor = 20;
constexpr int kFewestFloodIntervals = 2;
constexpr double kFewestFloodErrors = 5;

// Adds the logarithm of a Poisson likelihood ratio to `sum`, which starts again whenever it would fall below zero.
void AddToCumulativeSum(double errors, double expected, double* sum) {
  // The more errors are expected, the smaller a rise can be noticed.
  const double rise = 1.3 + 2.7 / (1 + expected / 0.5);
  const double without_burst = std::min(errors, 2 + 3 * expected);
  *sum = std::clamp(*sum + without_burst * std::log(rise) - (rise - 1) * expected, 0.0, kMostBeyondExpected);
}

}  // namespace

void SequentialComparison::Add(const Interval& interval) {
  node_.Add(interval.node);
  peers_.Add(interval.peers);
  run_.node.Add(interval.node);
  run_.peers.Add(interval.peers);
  run_.site.Add(interval.site);
  run_.is_ordinary = run_.is_ordinary && interval.is_ordinary;
  requests_since_cost_ = interval.node.cost > 0 ? 0 : requests_since_cost_ + interval.node.requests;
  AddEvidenceAgainstPeers(interval);
  AddEvidenceAgainstPast(interval);
  AddToFlood(interval);
  if (Evidence() > 1) return;
  // The node's own requests stay out of the past, so that a fault which is not proven yet never becomes usual. But a
  // node with few requests may have its full share of a cost that moves with its clients. Without that share, the past
  // would be too cheap, and the site's unchanged cost would later look like a rise.
  const RequestCost left_out = rules_.may_move && HasNodeFewRequests() ? RequestCost() : run_.node;
  if (run_.is_ordinary) past_.Add({run_.site.requests - left_out.requests, run_.site.cost - left_out.cost});
  run_ = {};
  intervals_against_node_ = 0;
}

void SequentialComparison::AddEvidenceAgainstPeers(const Interval& interval) {
  const double cost = interval.node.cost + interval.peers.cost;
  if (cost <= 0) return;
  cost_by_share_ += interval.share * cost;
  const double weight = tolerance_ * interval.share;
  const double allowed = std::max(1e-6, weight / (weight + 1 - interval.share));
  const double ratio = std::min(kMostEvidenceOfInterval, interval.node.cost / cost / allowed);
  for (std::size_t i = 0; i < kStakes.size(); ++i) {
    products_[i] = std::min(kMostEvidence, products_[i] * (1 + kStakes[i] * (ratio - 1)) + kFreshEvidence);
  }
  if (ratio > 1) ++intervals_against_node_;
}

// In a past of a few requests, two errors by chance would make any number of errors look usual. The requests that are
// missing are therefore taken from the peers.
double SequentialComparison::MostUsualCostPerRequest() const {
  RequestCost sample = past_;
  const double missing = std::max(0.0, std::min(kFewestPastRequests - past_.requests, run_.peers.requests));
  sample.Add({missing, missing * run_.peers.PerRequest()});
  return (sample.cost + std::sqrt(sample.cost)) / std::max(1.0, sample.requests);
}

void SequentialComparison::AddEvidenceAgainstPast(const Interval& interval) {
  const double requests = std::max(0.0, interval.share * (interval.node.requests + interval.peers.requests));
  const double usual = tolerance_ * requests * MostUsualCostPerRequest();
  const double like_peers = interval.peers.cost * interval.share / std::max(0.1, 1 - interval.share);
  cost_by_past_ += past_.PerRequest() * requests;
  has_excuse_ = interval.excused > 0 || (has_excuse_ && interval.node.cost <= 0);
  AddToCumulativeSum(interval.node.cost, usual + interval.excused, &beyond_expected_);
  AddToCumulativeSum(interval.inexcusable, like_peers > 1 + 2 * usual ? like_peers : usual, &inexcusable_beyond_usual_);
}

void SequentialComparison::AddToFlood(const Interval& interval) {
  const double part = interval.node.cost / std::max(1.0, interval.node.requests);
  // On a site that usually has errors, only real peers can show that a burst has hit the node alone.
  const bool may_be_usual_burst = interval.are_peers_estimated && interval.peers.cost > 0;
  const bool is_flood = rules_.is_urgent && interval.is_ordinary && !may_be_usual_burst && part >= kFloodPart &&
                        part >= kFloodFactor * std::max(past_.PerRequest(), interval.peers.PerRequest()) &&
                        interval.peers.requests >= interval.node.requests / 2;
  flood_intervals_ = is_flood ? flood_intervals_ + 1 : 0;
  flood_errors_ = is_flood ? flood_errors_ + interval.node.cost : 0;
}

bool SequentialComparison::IsWorse() const {
  return IsFlood() || (HasEnoughEvidence() && !IsCostExcused() && HasSiteCostRisen());
}

bool SequentialComparison::IsFlood() const {
  return flood_intervals_ >= kFewestFloodIntervals && flood_errors_ >= kFewestFloodErrors;
}

bool SequentialComparison::HasEnoughEvidence() const {
  return IsFlood() || (intervals_against_node_ >= kFewestIntervalsAgainstNode && Evidence() >= Threshold());
}

bool SequentialComparison::IsCostExcused() const {
  return has_excuse_ && std::max(beyond_expected_, inexcusable_beyond_usual_) < kBeyondExpected;
}

bool SequentialComparison::IsDoubtful() const { return Evidence() >= kDoubtfulEvidence && !IsCleared(); }

bool SequentialComparison::IsCleared() const {
  const bool has_only_moved = rules_.may_move && run_.node.requests >= kRequestsThatClear && !HasSiteCostRisen();
  return has_only_moved || requests_since_cost_ >= kRequestsThatClear;
}

bool SequentialComparison::IsSuspect() const {
  if (node_.cost <= 0 || node_.requests <= 0 || peers_.requests <= 0) return false;
  if (IsCleared()) return false;
  const auto clearly_exceeds = [this](double expected) {
    return node_.cost > std::max(tolerance_ * expected, expected + std::sqrt(expected));
  };
  return Evidence() >= kSuspectEvidence || (clearly_exceeds(cost_by_share_) && clearly_exceeds(cost_by_past_));
}

// If the node had three times the errors, it would have a larger part of all errors. This compares the likelihoods.
bool SequentialComparison::MayHaveThreeTimesTheErrors() const {
  const RequestCost others = {past_.requests + run_.peers.requests, past_.cost + run_.peers.cost};
  if (others.cost <= 0) return false;
  const double share = std::max(0.0, node_.requests) / std::max(1.0, node_.requests + others.requests);
  return (node_.cost + others.cost) * std::log(1 + 2 * share) - node_.cost * std::log(3) < kRulesOutTriple;
}

double SequentialComparison::Excess() const { return run_.node.cost - run_.node.requests * run_.peers.PerRequest(); }

double SequentialComparison::Evidence() const { return (products_[0] + products_[1] + products_[2]) / kStakes.size(); }

double SequentialComparison::Threshold() const {
  if (past_.cost + run_.peers.cost <= 0 && past_.requests + run_.peers.requests >= kFewestCleanRequests) {
    return kThresholdIfClean;
  }
  const bool is_unusual = past_.cost > 0 && beyond_expected_ >= kBeyondExpected;
  return is_unusual ? kThresholdIfUnusual : kThreshold;
}

bool SequentialComparison::HasNodeFewRequests() const { return run_.node.requests < run_.site.requests / 5; }

bool SequentialComparison::HasSiteCostRisen() const {
  // Without a past, the comparison with the peers has to do.
  if (past_.requests < kFewestPastRequests) return true;
  const double rise = run_.site.cost - run_.site.requests * past_.PerRequest();
  // Among many nodes, one node's excess is lost in the uncertainty of what the entire site would have cost.
  const double uncertainty = run_.site.requests * std::sqrt(past_.cost) / past_.requests;
  if (rise >= std::max(Excess() / 3, kFewestErrorsOfClearRise + 3 * uncertainty)) return true;
  const bool have_peers_not_improved = run_.peers.PerRequest() >= kPartOfExcess * past_.PerRequest();
  return rise + (HasNodeFewRequests() && have_peers_not_improved ? 2 * uncertainty : 0) >= kPartOfExcess * Excess();
}

}  // namespace jettyfleet
