#include "coordinator/rolling/real_traffic/probe_spread.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <vector>

namespace jettyfleet {
namespace {

// The clients are not spread evenly, and the counts are not read at the same instant. A node is therefore taken to
// have all test requests if it shows at least this part of them.
constexpr double kNearlyAllTestRequests = 0.7;

}  // namespace

std::map<std::string, double> ProportionalShares(std::map<std::string, double> seen) {
  double all = 0;
  for (const auto& [node, count] : seen) all += count;
  for (auto& [node, count] : seen) count = all > 0 ? count / all : 1.0 / std::ssize(seen);
  return seen;
}

std::map<std::string, double> ProbeSpread::Shares(const std::map<std::string, double>& seen, double sent) {
  std::vector<double> counts = {0, 0};
  for (const auto& [node, count] : seen) counts.push_back(count);
  std::sort(counts.begin(), counts.end(), std::greater());
  if (counts[1] > 0) {
    lead_of_busiest_node_ += counts[0] - counts[1];
    sent_ += sent;
  }
  is_on_one_node_ = sent_ > 0 && lead_of_busiest_node_ >= kNearlyAllTestRequests * sent_ &&
                    counts[0] >= kNearlyAllTestRequests * sent;
  if (!is_on_one_node_) return ProportionalShares(seen);
  std::map<std::string, double> of_busiest_node = seen;
  for (auto& [node, count] : of_busiest_node) count = count < counts[0] ? 0 : count;
  return ProportionalShares(of_busiest_node);
}

}  // namespace jettyfleet
