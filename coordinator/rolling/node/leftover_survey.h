// Asks every node's agent to list what an operation could leave behind, such as packet filter tables, timers and core
// dumps. One such round of requests, a survey, is made before a node is taken out, and one for the audit afterwards.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_LEFTOVER_SURVEY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_LEFTOVER_SURVEY_H_

#include <map>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/audit.pb.h"

namespace jettyfleet {

struct LeftoverSurvey {
  // This name, such as "node-01/before", is part of the ids of the requests.
  std::string name;
  // Answers to requests that were sent before this time are ignored.
  absl::Time since;
  // This maps each node to the time, by its own clock, after which core dumps are listed. A node without an entry lists
  // all.
  std::map<std::string, absl::Time> cores_since;
  // These nodes are asked again although they have answered, because their answer did not pass the audit.
  std::set<std::string> repeat_on;
};

// Asks each connected node for its list of leftovers, unless it has a request in flight or has answered and is not in
// `survey.repeat_on`. Returns Done if no request was due.
StepResult RequestLeftoverLists(const LeftoverSurvey& survey, StepContext* context);

// Returns the latest list of leftovers from each node that has answered since `survey.since`.
std::map<std::string, v1::Leftovers> LeftoversByNode(const LeftoverSurvey& survey, const StepContext& context);

// Polls the cluster status, CIB, units and servers for an audit, if they are older than `max_age` or `survey.since`.
void PollAuditFacts(const LeftoverSurvey& survey, absl::Duration max_age, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_LEFTOVER_SURVEY_H_
