#include "coordinator/rolling/model/traffic_window.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

bool IsWatched(const Operation& operation) { return FromProto(operation.spec.rollout().bake()) > absl::ZeroDuration(); }

// The last of those who were visited before `visit` and those along with it; nullptr: there is none.
const NodeVisit* VisitedBefore(const Operation& operation, const NodeVisit& visit) {
  const NodeVisit* before = nullptr;
  for (const NodeVisit& earlier : operation.visits) {
    if (earlier.Group() == visit.Group()) break;
    before = &earlier;
  }
  return before;
}

// When the last of those along with `visit` took traffic again, or had been audited where a rollout watches it then.
absl::Time BackSince(const Operation& operation, const NodeVisit& visit) {
  absl::Time since = absl::InfinitePast();
  for (const NodeVisit& along : operation.visits) {
    if (along.Group() != visit.Group()) continue;
    since = std::max(since, IsWatched(operation) ? along.ended_at : along.Entered(v1::NODE_STEP_CLUSTER_IDLE));
  }
  return since;
}

// The one before, where what was measured since its return counts for `visit`: neither a restart of the coordinator nor
// a pause lies in between.
const NodeVisit* MeasuredAfter(const Operation& operation, const NodeVisit& visit) {
  const NodeVisit* const before = VisitedBefore(operation, visit);
  const bool counts =
      before != nullptr && BackSince(operation, *before) > std::max(operation.resumed_at, operation.continued_at);
  return counts ? before : nullptr;
}

// Fewer answers may all come from one node by chance.
constexpr uint64_t kManyAnswers = 50;

uint64_t CountOf(const v1::TrafficSummary& traffic, const char* kind) {
  const auto found = traffic.failures_by_kind().find(kind);
  return found == traffic.failures_by_kind().end() ? 0 : found->second;
}

}  // namespace

std::string BaselineWindow(const Operation& operation, const NodeVisit& visit) {
  if (VisitedBefore(operation, visit) == nullptr) return kFirstBaselineWindow;
  const NodeVisit* const before = MeasuredAfter(operation, visit);
  return before != nullptr ? BakeWindow(*before) : absl::StrCat(visit.Group(), "/baseline");
}

absl::Time BaselineSince(const Operation& operation, const NodeVisit& visit) {
  if (const NodeVisit* const before = MeasuredAfter(operation, visit)) return BackSince(operation, *before);
  const absl::Time entered = visit.Entered(v1::NODE_STEP_BASELINE);
  return entered == absl::InfinitePast() ? absl::InfiniteFuture() : std::max(entered, operation.resumed_at);
}

std::string VisitWindow(const NodeVisit& visit) { return absl::StrCat(visit.Group(), "/visit"); }

std::string BakeWindow(const NodeVisit& visit) { return absl::StrCat(visit.Group(), "/bake"); }

bool ServesForNext(const Operation& operation, const NodeVisit& visit) {
  const std::vector<const NodeVisit*> together = operation.UnderWay();
  return !IsWatched(operation) && operation.visits.size() < operation.nodes.size() &&
         std::all_of(together.begin(), together.end(), [&visit](const NodeVisit* along) {
           return along->node == visit.node || along->step >= v1::NODE_STEP_CLUSTER_IDLE;
         });
}

std::string NobodysFault(const v1::TrafficSummary& traffic) {
  std::string words;
  if (const uint64_t limited = CountOf(traffic, "rate_limited"); limited > 0) {
    absl::StrAppend(
        &words, "; ", limited,
        " were answered with 429 (too many requests), because the load balancer rate-limits the coordinator's "
        "address; exempt that address, or decrease traffic.requests_per_second");
  }
  if (const uint64_t untrusted = CountOf(traffic, "tls"); untrusted > 0) {
    absl::StrAppend(
        &words, "; ", untrusted,
        " failed because the certificate is not trusted; set traffic.authorities to a file with the CA that signed it");
  }
  if (const uint64_t own = CountOf(traffic, "not_application"); own > 0) {
    absl::StrAppend(&words, "; ", own, " were answered by the load balancer itself (", traffic.answered_instead(), ")");
  }
  if (!traffic.first_wrong_response().empty()) absl::StrAppend(&words, "; ", traffic.first_wrong_response());
  return words;
}

std::string WhyNoAnswer(const std::string& url, const v1::TrafficSummary* traffic) {
  if (traffic == nullptr || traffic->answered_instead().empty()) {
    return absl::StrCat("no request was answered at ", url, "; check traffic.url in the description");
  }
  return absl::StrCat(
      "no request reached the application at ", url, ": the load balancer itself answered (",
      traffic->answered_instead(),
      "); set traffic.url to an address at which the application answers, or remove 'traffic' from the description");
}

std::string NotMeasured(const std::string& node, const v1::TrafficSummary& baseline) {
  uint64_t answers = 0;
  for (const auto& [other, latency] : baseline.by_node()) answers += latency.answers();
  if (answers < kManyAnswers || baseline.by_node().contains(node)) return "";
  return absl::StrCat(node, " answered none of ", answers,
                      " requests before it was taken out. The load balancer routes the test traffic to other nodes (as "
                      "happens with 'balance source'), so the effect on clients of ",
                      node, " is unknown");
}

}  // namespace jettyfleet
