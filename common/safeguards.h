// Lists the fields of requests that protect a site, and that an earlier coordinator would silently ignore.
#ifndef JETTYFLEET_COMMON_SAFEGUARDS_H_
#define JETTYFLEET_COMMON_SAFEGUARDS_H_

#include <google/protobuf/message.h>

#include <vector>

#include "absl/types/span.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

struct Safeguard {
  // This is MESSAGE.FIELD, without the package.
  const char* field;
  // This is the key or option by which a user sets it.
  const char* name;
  // This is true if the released coordinators of 0.3 that do not list their safeguards act on it.
  bool is_in_all_of_0_3 = false;
};

absl::Span<const Safeguard> Safeguards();

// Returns those that are set anywhere in `request`.
std::vector<const Safeguard*> SafeguardsIn(const google::protobuf::Message& request);

// Returns true if the coordinator that has sent `status` acts on the safeguard.
bool ActsOn(const v1::GetStatusResponse& status, const Safeguard& safeguard);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SAFEGUARDS_H_
