#include "coordinator/rolling/real_traffic/node_comparison.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jettyfleet {
namespace {

using Peers = ComparedInterval::Peers;

// Clients whose sessions the restart has lost get 401 or 403 for a moment, so 4xx have to outlast so many intervals.
constexpr int kIntervalsOfLostSessions = 10;
// The first node is watched for so many requests, and for twice as many if errors are usual at the site.
constexpr double kEnoughRealRequests = 100;
constexpr double kUsualErrorShare = 0.01;
// A returned node's share of the requests is not known before this time.
constexpr absl::Duration kTimeToGetClients = absl::Seconds(20);
constexpr double kWeightOfEarlierIntervals = 0.9;
// The past stands in for this many peers like the node.
constexpr double kPeersOfThePast = 2;

uint64_t Rounded(double count) { return static_cast<uint64_t>(std::llround(std::max(0.0, count))); }

RequestCost CostOf(const RealTraffic& traffic, double RealTraffic::*cost) { return {traffic.requests, traffic.*cost}; }

// A client learns that its session is lost with its next request, which may come minutes after the node's return. The
// time in which the node was out shows how many 4xx such clients get.
RequestCost Usual4xx(const TrafficBeforeUpdate& before) {
  const RealTraffic& out = before.site_while_out;
  const double share_while_out = out.status_4xx / std::max(kFewestRealRequests, out.requests);
  return {before.site.requests, std::max(before.site.status_4xx, share_while_out * before.site.requests)};
}

// A node that clearly had more errors than the others before its update may go on having them.
SequentialComparison CompareErrors(const TrafficBeforeUpdate& before, double RealTraffic::*errors,
                                   const RequestCost& usual) {
  const RequestCost own = CostOf(before.node, errors);
  const RequestCost site = CostOf(before.site, errors);
  const RequestCost own_at_least = {std::max(own.requests, own.cost), own.cost - 2 * std::sqrt(own.cost)};
  const RequestCost others_at_most = {std::max(1.0, site.requests - own.requests),
                                      std::max(0.0, site.cost - own.cost) + 1};
  SequentialComparison::Rules rules = kErrorRules;
  rules.tolerance *= std::max(1.0, own_at_least.PerRequest() / others_at_most.PerRequest());
  return {rules, usual};
}

// Returns what `requests` would have cost in the past, with an allowance of one standard deviation.
RealTraffic TrafficLikePast(const RealTraffic& past, double requests) {
  const auto errors = [&](double count) {
    return std::max(0.0, requests) * (count + std::sqrt(count)) / std::max(1.0, past.requests);
  };
  return {.requests = requests, .status_4xx = errors(past.status_4xx), .status_5xx = errors(past.status_5xx)};
}

uint64_t RequestsOf(const RealTraffic& traffic) {
  return std::max(Rounded(traffic.requests), Rounded(traffic.status_4xx) + Rounded(traffic.status_5xx));
}

uint32_t MeanMs(const RealTraffic& traffic) {
  return static_cast<uint32_t>(Rounded(CostOf(traffic, &RealTraffic::time_ms).PerRequest()));
}

v1::RealTrafficCounts CountsOf(const RealTraffic& traffic, bool has_details) {
  v1::RealTrafficCounts counts;
  counts.set_requests(RequestsOf(traffic));
  counts.set_status_5xx(Rounded(traffic.status_5xx));
  if (!has_details) return counts;
  counts.set_status_4xx(Rounded(traffic.status_4xx));
  // HAProxy's rounding makes the mean of fewer requests meaningless.
  if (traffic.requests >= kFewestRealRequests) counts.set_mean_response_ms(MeanMs(traffic));
  return counts;
}

const char* NameOfPeers(Peers peers) {
  return peers == Peers::kUpdatedNodes ? "the other updated nodes" : "the nodes with the old release";
}

}  // namespace

NodeComparison::NodeComparison(std::string node, const v1::TrafficBudget& budget, const TrafficBeforeUpdate& before,
                               bool fails_on_4xx)
    : node_(std::move(node)),
      budget_(budget),
      before_(before),
      fails_on_4xx_(fails_on_4xx),
      status_5xx_(CompareErrors(before, &RealTraffic::status_5xx, CostOf(before.site, &RealTraffic::status_5xx))),
      status_4xx_(CompareErrors(before, &RealTraffic::status_4xx, Usual4xx(before))) {
  if (budget.slower_percent() == 0) return;
  response_time_.emplace(before.slowness * (1 + budget.slower_percent() / 100.0),
                         CostOf(before.site, &RealTraffic::time_ms));
}

void NodeComparison::Add(const ComparedInterval& interval) {
  if (!problem_.empty()) return;
  const RealTraffic& node = interval.node.real;
  watched_ += interval.length;
  if (node.requests >= 1 || node.status_4xx > 0) ++busy_intervals_;
  after_.Add(node);
  (interval.kind == Peers::kUpdatedNodes ? updated_nodes_ : old_nodes_).Add(interval.peers);
  last_peers_ = interval.kind;
  has_details_ = has_details_ && interval.has_details;

  const bool is_past = interval.kind == Peers::kPast;
  const RealTraffic peers =
      is_past ? TrafficLikePast(before_.site, kPeersOfThePast * interval.node.requests_at_most) : interval.peers;
  recent_node_requests_ = kWeightOfEarlierIntervals * recent_node_requests_ + interval.node.requests_at_most;
  recent_requests_ = kWeightOfEarlierIntervals * recent_requests_ + node.requests + peers.requests;
  const double measured_share = recent_requests_ > 0 ? recent_node_requests_ / recent_requests_ : 1;
  const double share = std::clamp(measured_share, interval.least_share, 1.0);
  const auto costs = [&](double RealTraffic::*cost) -> SequentialComparison::Interval {
    return {CostOf(node, cost), CostOf(peers, cost), CostOf(interval.site, cost), share};
  };
  status_5xx_.Add(costs(&RealTraffic::status_5xx));
  SequentialComparison::Interval with_4xx = costs(&RealTraffic::status_4xx);
  // The requests still count, so that an earlier doubt can end.
  if (!interval.judges_4xx) with_4xx.node.cost = with_4xx.peers.cost = with_4xx.site.cost = 0;
  if (has_details_) status_4xx_.Add(with_4xx);
  // A node that serves alone has more load than in the past, which would explain longer response times.
  if (has_details_ && response_time_.has_value() && !is_past) {
    response_time_->Add(costs(&RealTraffic::time_ms), interval.length);
  }

  had_more_4xx_ |= with_4xx.node.cost > 0 && busy_intervals_ > kIntervalsOfLostSessions && ExceedsBudget(status_4xx_);
  if (node.status_5xx > 0 && ExceedsBudget(status_5xx_)) {
    problem_ = DescribeErrors("5xx or not at all", &RealTraffic::status_5xx);
  } else if (had_more_4xx_ && fails_on_4xx_) {
    problem_ = DescribeErrors("4xx", &RealTraffic::status_4xx);
    if (!budget_.has_client_errors())
      problem_ +=
          "; if the release removes pages on purpose, use --budget-client-errors, or 'report_only: [4xx]' in the "
          "description";
  } else if (response_time_.has_value() && response_time_->IsWorse()) {
    problem_ = DescribeResponseTime();
  }
}

bool NodeComparison::IsSuspect() const {
  return status_5xx_.IsSuspect() || (fails_on_4xx_ && status_4xx_.IsSuspect()) ||
         (response_time_.has_value() && response_time_->IsSuspect());
}

bool NodeComparison::HasEnoughRequests() const {
  return Requests() >= RequestsNeeded() && busy_intervals_ > kIntervalsOfLostSessions;
}

uint64_t NodeComparison::Requests() const { return static_cast<uint64_t>(std::max(0.0, after_.requests)); }

uint64_t NodeComparison::RequestsNeeded() const {
  const RealTraffic& past = before_.site;
  const bool are_errors_usual = past.status_4xx + past.status_5xx > kUsualErrorShare * past.requests;
  return static_cast<uint64_t>((are_errors_usual ? 2 : 1) * kEnoughRealRequests);
}

bool NodeComparison::MayBeJudgedWithin(absl::Duration time) const {
  if (watched_ < kTimeToGetClients) return true;
  return after_.requests * absl::FDivDuration(watched_ + time, watched_) >= kFewestRealRequests;
}

v1::RealTrafficReport NodeComparison::Report() const {
  v1::RealTrafficReport report;
  report.set_node(node_);
  if (!before_.is_lost) *report.mutable_before() = CountsOf(before_.node, has_details_);
  *report.mutable_after() = CountsOf(after_, has_details_);
  *report.mutable_old_nodes() = CountsOf(old_nodes_, has_details_);
  if (!problem_.empty()) {
    report.set_verdict(v1::RealTrafficReport::VERDICT_WORSE);
    report.set_reason(problem_);
    return report;
  }
  std::vector<std::string> reasons = {WhyNotJudged()};
  const bool is_judged = reasons.front().empty();
  if (is_judged) reasons.push_back(WhatWasLeftOut());
  if (before_.is_lost) reasons.emplace_back("requests before the coordinator's restart were not evaluated");
  std::erase(reasons, "");
  report.set_verdict(is_judged ? v1::RealTrafficReport::VERDICT_NO_WORSE : v1::RealTrafficReport::VERDICT_NOT_JUDGED);
  report.set_reason(absl::StrJoin(reasons, "; "));
  return report;
}

bool NodeComparison::ExceedsBudget(const SequentialComparison& errors) const {
  return errors.IsWorse() && (!budget_.has_client_errors() || errors.Excess() > budget_.client_errors());
}

std::string NodeComparison::DescribeErrors(const char* status, double RealTraffic::*errors) const {
  const auto part = [errors](const RealTraffic& traffic) {
    return absl::StrCat(Rounded(traffic.*errors), " of ", RequestsOf(traffic));
  };
  std::vector<std::string> references;
  if (last_peers_ != Peers::kPast) {
    const RealTraffic& peers = last_peers_ == Peers::kUpdatedNodes ? updated_nodes_ : old_nodes_;
    references.push_back(absl::StrCat(part(peers), " on ", NameOfPeers(last_peers_)));
  }
  if (!before_.is_lost) references.push_back(absl::StrCat(part(before_.site), " on all nodes before the update"));
  return absl::StrCat("since its update, ", node_, " answered ", part(after_), " real requests with ", status,
                      ", compared with ", absl::StrJoin(references, " and "));
}

std::string NodeComparison::DescribeResponseTime() const {
  const RealTraffic& peers = last_peers_ == Peers::kUpdatedNodes ? updated_nodes_ : old_nodes_;
  return absl::StrCat("since its update, ", node_, " took ", MeanMs(after_), " ms on average for ", RequestsOf(after_),
                      " real requests, compared with ", MeanMs(peers), " ms for ", RequestsOf(peers), " on ",
                      NameOfPeers(last_peers_), "; --budget-slower allows ", budget_.slower_percent(), " % more");
}

std::string NodeComparison::DescribeDoubt() const {
  if (status_5xx_.IsDoubtful()) return "more 5xx";
  if (fails_on_4xx_ && status_4xx_.IsDoubtful()) return "more 4xx";
  return response_time_.has_value() && response_time_->IsDoubtful() ? "longer response times" : "";
}

std::string NodeComparison::WhyNotJudged() const {
  if (had_more_4xx_) return absl::StrCat(DescribeErrors("4xx", &RealTraffic::status_4xx), "; 4xx are only reported");
  if (after_.requests < kFewestRealRequests) return "too few real requests";
  const double compared =
      last_peers_ == Peers::kPast ? before_.site.requests : old_nodes_.requests + updated_nodes_.requests;
  if (std::max(compared, old_nodes_.requests) < kFewestRealRequests) return "too few real requests to other nodes";
  const std::string doubt = DescribeDoubt();
  if (doubt.empty()) return "";
  return absl::StrCat(
      doubt,
      " than other nodes, but the difference is either within the budget or too small to attribute to the release");
}

std::string NodeComparison::WhatWasLeftOut() const {
  if (!has_details_) return "4xx and response time were not evaluated; update the agents of the load balancers";
  if (response_time_.has_value() && !response_time_->HasResult()) {
    return "the response time was not evaluated, because monitoring ended before the node had warmed up";
  }
  return "";
}

}  // namespace jettyfleet
