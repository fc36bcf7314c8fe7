// Everything that checks judge: plain values, gathered by whoever asks for a check.
#ifndef JETTYFLEET_COORDINATOR_CHECK_INPUT_H_
#define JETTYFLEET_COORDINATOR_CHECK_INPUT_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/probe/reach_check.h"
#include "proto/action.pb.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// What was found out of one host by looking closely.
struct HostLook {
  // Unavailable: not connected, or no answer in time; else the error that the agent gave.
  absl::StatusOr<v1::Inspection> inspection;
  // The host's clock minus the coordinator's lies between these. Unset: it said no time.
  std::optional<absl::Duration> clock_least;
  std::optional<absl::Duration> clock_most;
  // Of others' markers. Not OK: nothing was looked for, or nothing came back, and why.
  absl::StatusOr<std::vector<v1::MarkerSighting>> sightings;
};

// What one load balancer answered.
struct TrafficLook {
  ReachQuestion question;
  ReachAnswer reach;
  // One client each, which keeps its cookies.
  std::vector<WalkAnswer> sessions;
  // HAProxy counted these responses of each node meanwhile (verify/server_counters.h).
  std::map<std::string, uint32_t> counted = {};
  // The nodes' agents saw these requests meanwhile (verify/arrival_counts.h).
  std::map<std::string, uint32_t> arrivals = {};
};

struct CheckInput {
  const ClusterView& view;
  absl::Time since;  // what was observed before is not known
  absl::Time now;
  std::map<std::string, HostLook> hosts;  // nodes that were looked at, by name
  std::vector<TrafficLook> traffic;
  // Evidence is to show how texts of configuration differ.
  bool with_texts = false;
  // How the load balancers' hosts start HAProxy, by name. Not OK: nobody said.
  std::map<std::string, absl::StatusOr<v1::BalancerSetupFact>> balancers = {};
  // These remedies have been tried on a copy of the CIB since the check began.
  google::protobuf::RepeatedPtrField<v1::RemedyTrial> trials = {};
};

// Whose a marker is, by the end of its name. Pure.

// "07-node-01": of `node`, the `index`th of its cluster. Agents take a to z, 0 to 9 and '-' only, so what else a node's
// name has is written as those; the index tells apart whose names are alike then.
inline std::string MarkerEnd(std::size_t index, absl::string_view node) {
  std::string end = absl::StrCat(absl::Dec(index, absl::kZeroPad2), "-", absl::AsciiStrToLower(node));
  for (char& c : end) {
    if (!absl::ascii_isalnum(c)) c = '-';
  }
  return end;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHECK_INPUT_H_
