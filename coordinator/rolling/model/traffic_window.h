// What the traffic that is felt during a visit is counted under (view.h). Nodes that are out together share it: nobody
// can tell which of them a client missed.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_TRAFFIC_WINDOW_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_TRAFFIC_WINDOW_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// The first nodes' baseline may begin before they are chosen, so its name has no node in it.
inline constexpr char kFirstBaselineWindow[] = "baseline";

// Before the node is touched: what was felt since the nodes before it are all back, where that was measured without a
// break; or else what is measured for it alone.
std::string BaselineWindow(const Operation& operation, const NodeVisit& visit);
// Since when that is measured; InfiniteFuture: it has not begun.
absl::Time BaselineSince(const Operation& operation, const NodeVisit& visit);
// From then until it is back.
std::string VisitWindow(const NodeVisit& visit);
// Afterwards, until the next node is touched: while a rollout watches it, or else from when it takes traffic again.
std::string BakeWindow(const NodeVisit& visit);
// `visit` is the last of those that are visited together which takes traffic again, and what clients feel from now on
// is what the next node is compared with.
bool ServesForNext(const Operation& operation, const NodeVisit& visit);

// Of failures that are no node's: a limit, a certificate, a page of the load balancer's own; begins with "; ". Empty:
// there are none.
std::string NobodysFault(const v1::TrafficSummary& traffic);

// Why nothing is known of clients where none was served: who answered instead, if anybody did.
std::string WhyNoAnswer(const std::string& url, const v1::TrafficSummary* traffic);

// A node that answered none of the operation's clients before it was taken out, although others did: what its clients
// felt was not measured. Empty: it answered, or it is not known who did.
std::string NotMeasured(const std::string& node, const v1::TrafficSummary& baseline);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_TRAFFIC_WINDOW_H_
