// Runs a single step once, without the runner and the steps around it.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_STEP_RUN_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_STEP_RUN_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/rolling/interface/step.h"
#include "coordinator/rolling/interface/step_context.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

struct StepRun {
  StepResult result;
  // This has the step's records and traffic commands, as Show prints them.
  std::string decided;

  bool waits() const { return result.state() == StepResult::State::kWaiting; }
};

// Returns a healthy site whose facts were all observed `now` after noon.
inline Situation HealthySite(absl::Duration now) { return {HealthyView(Noon() + now), {}}; }

// Runs `step` for the node that `records` have begun last.
inline StepRun RunStep(const Step& step, const Records& records, const Situation& site, absl::Duration now) {
  const Operation operation = OperationFrom(records, Noon());
  StepContext context(operation, site, site, Noon() + now);
  return {step.run(operation.visits.back(), &context), Show(context.Take())};
}

inline StepRun RunStep(const OperationStep& step, const Records& records, const Situation& site, absl::Duration now) {
  const Operation operation = OperationFrom(records, Noon());
  StepContext context(operation, site, site, Noon() + now);
  return {step.run(&context), Show(context.Take())};
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_STEP_RUN_H_
