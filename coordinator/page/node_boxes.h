// Draws each node of a rollout as a box in the colour of its release.
#ifndef JETTYFLEET_COORDINATOR_PAGE_NODE_BOXES_H_
#define JETTYFLEET_COORDINATOR_PAGE_NODE_BOXES_H_

#include <string>

#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns an HTML list of the rollout's nodes in its order, followed by the resource's other nodes. Each box names the
// release that `cluster` reports for the node, or has a dash and no colour. The latest deployment's release always has
// the same colour, also during its rollback.
std::string NodeBoxesHtml(const v1::OperationReport& rollout, const v1::ClusterStatus& cluster);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_NODE_BOXES_H_
