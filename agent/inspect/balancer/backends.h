// Lists the backends of the HAProxy on this host, for `jettyfleet describe`.
#ifndef JETTYFLEET_AGENT_INSPECT_BALANCER_BACKENDS_H_
#define JETTYFLEET_AGENT_INSPECT_BALANCER_BACKENDS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "agent/haproxy/configuration.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// `servers_state` is HAProxy's answer to `show servers state`, which has the addresses that host names stand for.
std::vector<v1::BackendFact> ListBackends(const HaproxyConfiguration& configuration, absl::string_view servers_state);

// Sets `backends` or `backends_error`. It blocks.
void ReadBackends(const UnitState& haproxy, v1::BalancerSetupFact* setup);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_BALANCER_BACKENDS_H_
