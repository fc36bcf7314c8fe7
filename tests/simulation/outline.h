// The order of an operation's decisions, for golden tests.
#ifndef JETTYFLEET_TESTS_SIMULATION_OUTLINE_H_
#define JETTYFLEET_TESTS_SIMULATION_OUTLINE_H_

#include <string>

#include "tests/simulation/history.h"

namespace jettyfleet {

// Returns one line for each step, change, audit and result, made of names and enum values. It has no times, messages,
// polling or lease renewals, so rewording a message or changing a delay leaves it as it is.
std::string Outline(const History& history);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_OUTLINE_H_
