// Defines the inputs of Decide that come neither from the journal nor from the observed state of the cluster.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_INPUT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_INPUT_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Holds Prometheus's latest answer to the query alerts.stop_on.
struct StopOnAnswer {
  // The query was sent at this time, which is the infinite past if there is no recent answer.
  absl::Time asked_at = absl::InfinitePast();
  // This says why there is no recent answer. It is empty while the first one is still awaited.
  std::string problem;
  // This maps each node that stood for "${node}" to the series that were returned. The empty key stands for no node.
  std::map<std::string, std::set<std::string>> series;
};

// Holds the agents' answers, the traffic probe's counts, alerts and operators' requests, which the caller of Decide
// collects.
struct OperationInput {
  // These are the agents' answers to the operation's actions, by action id.
  std::map<std::string, v1::ActionResult> results;
  TrafficView traffic;
  // The traffic probe was first told to stop at this time. Its last requests may still be under way.
  std::optional<absl::Time> traffic_stopped_at;
  // This text describes the firing alerts that keep the next node from leaving. It is empty if there are none.
  std::string alerts;
  // If this is set, `alerts` says why Prometheus has not answered, and it is unknown whether anything fires.
  bool are_alerts_unknown = false;
  StopOnAnswer stop_on;
  // Prometheus last began to answer again at this time, after an error or a timeout.
  absl::Time prometheus_returned_at = absl::InfinitePast();
  // This text names a directory that nodes share although each needs its own. It is empty if there is none, and
  // nullopt while the agents are still checking.
  std::optional<std::string> shared_directory = "";
  // This names the operator who has aborted the operation, as "WHO" or "WHO: WHY". It is empty if nobody has.
  std::string aborted_by;
  struct PauseRequest {
    bool pause = false;
    // This names the operator who asked to pause or to continue, as "WHO" or "WHO: WHY".
    std::string by;
    absl::Time at;
  };
  // Only the latest request to pause or to continue is kept.
  std::optional<PauseRequest> pause_request;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_OPERATION_INPUT_H_
