// Shows operations and releases in the operator's words, for the everyday commands. Everything here is pure.
#ifndef JETTYFLEET_COMMON_RENDER_DEPLOY_VIEW_H_
#define JETTYFLEET_COMMON_RENDER_DEPLOY_VIEW_H_

#include <string>

#include "absl/time/time.h"
#include "common/render/text.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns a line such as "blue: app 1.4.1 -> 1.4.2, about 1m (ro-20270104-101500-3f9c)".
std::string RenderDeployHeading(const v1::OperationReport& report, const v1::DurationEstimate& estimate);

// Returns one line for each node. A terminal draws this over the last picture.
std::string RenderDeployNodes(const v1::OperationReport& report, absl::Time now, bool colour);

// Returns a line for each node that has got further since `before`, for a log.
std::string RenderDeployChanges(const v1::OperationReport& before, const v1::OperationReport& report, absl::Time now);

// Returns a text such as "app 1.1 on node-01 and app 1.0 on node-02; 2 of 2 nodes serving".
std::string WhatRunsText(const google::protobuf::RepeatedPtrField<v1::NodesWithRelease>& releases);

// Returns a text such as "2 of 3 nodes serving".
std::string ServingText(const v1::ApplicationStatus& application);

// Returns the next step if there is one, and then the line that says what runs now.
std::string RenderDeployResult(const v1::DeployResult& result, bool colour);

// Adds an entry for each of the cluster's resources.
void AddReleases(const v1::ClusterStatus& cluster, v1::ReleaseList* list);

std::string RenderReleases(const v1::ReleaseList& list, absl::Time now, bool colour);

// Lists the histories of the resources, each with its newest entry first.
Table ReleaseHistoryTable(const v1::ReleaseList& list);
std::string RenderReleaseHistory(const v1::ReleaseList& list, bool colour);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_DEPLOY_VIEW_H_
