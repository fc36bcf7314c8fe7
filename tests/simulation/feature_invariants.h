// Invariants of single features, each a function of the history alone. They hold whatever goes wrong in a run.
#ifndef JETTYFLEET_TESTS_SIMULATION_FEATURE_INVARIANTS_H_
#define JETTYFLEET_TESTS_SIMULATION_FEATURE_INVARIANTS_H_

#include <string>
#include <vector>

#include "tests/simulation/history.h"

namespace jettyfleet {

// Returns one line for each violation, beginning with the invariant's name:
//   switch-in-time  an agent was allowed to switch an archive after the rule that keeps Jetty down may have ended
//   narrowed        a rollout passed without trying to narrow the release rule, although nothing hindered it
//   one-release     Jetty started with parts of two releases
//   undo-each       a change undid its drain, but never tried to at a load balancer that it could reach
//   alert           a node that served was evicted or hit by a fault while an alert fired
//   time-to-start   an operation gave a node less time to return than the application is known to need for its start
//   site-data       a node that served was switched without consent, although its tree had data before its turn
//   window          a scheduled operation turned to another node after its window had closed
std::vector<std::string> CheckFeatureInvariants(const History& history);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_FEATURE_INVARIANTS_H_
