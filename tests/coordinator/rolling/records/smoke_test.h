// Builds the journal records and the description of a rollout with a smoke test.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_SMOKE_TEST_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_SMOKE_TEST_H_

#include <string>

#include "absl/time/time.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {

inline Records WithSmokeTest(Records records) {
  records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_ON);
  return records;
}

inline Situation SiteWithSmokeTest(absl::Duration now) {
  Situation site = HealthySite(now);
  site.description.mutable_resources(0)->mutable_smoke_test()->add_requests()->set_path("/cart");
  return site;
}

// Returns the records of a test that has run on `node`. `purpose` is "smoke" or "trial".
inline Records Tested(const std::string& node, const std::string& purpose, bool has_passed) {
  const std::string id = "d-1/" + node + "/" + purpose + "-web/7.1";
  v1::Action action;
  action.mutable_run_smoke_test()->set_resource("web");
  action.mutable_run_smoke_test()->set_is_trial(purpose == "trial");
  v1::JournalRecord answer = EndedWith(id, v1::ActionResult::OUTCOME_DONE);
  answer.mutable_action_ended()->mutable_result()->mutable_smoke_test()->set_passed(has_passed);
  return {Issued(id, node, node, action, /*undo=*/false, Noon()), answer};
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_SMOKE_TEST_H_
