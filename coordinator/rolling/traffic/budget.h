// What the clients of the load balancer may suffer, and whether they suffered more. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_BUDGET_H_
#define JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_BUDGET_H_

#include <optional>
#include <string>

#include "coordinator/fleet/traffic_view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// One line what was overspent, by the clients of whichever application the operation takes out; nullopt while the
// budget holds for each. Counts that an earlier life of the coordinator wrote into ended visits are added to what this
// life's probe has seen since.
std::optional<std::string> OverspentBudget(const Operation& operation, const v1::ClusterDescription& description,
                                           const TrafficView& traffic);

// Returns a clause such as "3 of 90 test requests failed (3 x timeout)".
std::string DescribeFailedTestRequests(const v1::TrafficSummary& tests);

// Returns the report of an updated node that is worse than the others, or null.
const v1::RealTrafficReport* FindWorseNode(const Operation& operation, const TrafficView& traffic);

// What the clients of each application felt during an operation, from what this life of the coordinator has measured
// and what earlier ones wrote into ended visits; and whether it can be judged.

// Whether what was answered while all nodes served is enough to touch the next one: since the last one's return, and in
// all baselines together, of each application that is measured. Never where an operator has said how long to measure.
bool HasEnoughAnswers(const Operation& operation, const TrafficView& traffic, const NodeVisit& visit);

// What has been counted of the resource's clients in this life.
const TrafficWindows& TrafficFelt(const Operation& operation, const TrafficView& traffic, const std::string& resource);
// The same in one window; nullptr: nothing was.
const v1::TrafficSummary* FeltIn(const TrafficWindows& windows, const std::string& window);

// Whether failures of these clients count for the budget. Those of the operation's own application always do, where its
// traffic is described. At a guessed address, and of another application, all has to have gone well before anything was
// touched.
bool IsJudged(const Operation& operation, const TrafficView& traffic, const std::string& resource);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_TRAFFIC_BUDGET_H_
