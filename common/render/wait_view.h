// Shows what a running operation is waiting for.
#ifndef JETTYFLEET_COMMON_RENDER_WAIT_VIEW_H_
#define JETTYFLEET_COMMON_RENDER_WAIT_VIEW_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns one line for each wait, such as "node-02: watching real traffic, 120 of 200 requests, at most 1m20s more".
std::vector<std::string> WaitLines(const google::protobuf::RepeatedPtrField<v1::Wait>& waits);

// Decides when the client prints what an operation is waiting for. Short waits are not printed, and a long one is
// repeated so that the client is never silent for ten seconds.
class WaitAnnouncer {
 public:
  // Returns the lines to print for `report`, if any are due. Call it for every report, with `has_other_output` set if
  // the client has just printed other lines.
  std::vector<std::string> LinesToPrint(const v1::OperationReport& report, bool has_other_output, absl::Time now);

 private:
  absl::Time last_output_at_ = absl::InfinitePast();
  std::vector<std::string> announced_reasons_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_WAIT_VIEW_H_
