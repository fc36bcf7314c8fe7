// Reads from an operation's journal which smoke tests are due, and what has come of them.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_SMOKE_SMOKE_PROGRESS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_SMOKE_SMOKE_PROGRESS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/clearance/clearance.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// A test whose verdict stays unknown counts as failed, because an operation cannot wait for ever.
enum class SmokeState { kPending, kCleared, kFailed };

// These return the prefixes of the action ids of a test and of its trial.
std::string SmokeTestPurpose(const Operation& operation, const std::string& node, const std::string& resource);
std::string SmokeTrialPurpose(const Operation& operation, const std::string& node, const std::string& resource);

// Returns true if the last of these attempts is final: the agent has given a verdict or refused, or has failed to
// answer too often.
bool AreAttemptsOver(const Operation& operation, const std::vector<const IssuedAction*>& attempts);

// Returns the front pages that worked on `node` before the change, or on another node if it had no trial itself. A
// release that has failed before also keeps the pages that it was tested with then.
std::vector<std::string> WorkingFrontPages(const Operation& operation, const std::string& node,
                                           const std::string& resource);

// Returns the test that `resource` has to pass on `node`, or nullopt if none is due.
std::optional<SmokeTestPlan> DueSmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                                          const std::string& node, const std::string& resource);

// Returns whether the resource may have clients on the node, given the result of its health check there.
Clearance ClearanceOf(const Operation& operation, const v1::ClusterDescription& description, const std::string& node,
                      const std::string& resource, v1::Answer is_healthy);

SmokeState SmokeStateOf(const Operation& operation, const v1::ClusterDescription& description, const std::string& node,
                        const std::string& resource);

// Returns true if the application has passed its smoke test on the node, or needs none.
bool IsClearedBySmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                          const std::string& node, const std::string& resource);

// Returns the verdict for the node's report: a failed test of any application, or else that of the operation's own.
// Returns null if there is none.
const v1::SmokeTestResult* SmokeVerdictOn(const Operation& operation, const std::string& node);

// Returns true if the deployment has tried the smoke test before its first change, and every node has passed the trial.
bool DidPreviousReleasePassSmokeTest(const Operation& deployment);

// Returns how long the node's smoke tests have taken, or may still take. That time is not part of its recovery.
absl::Duration TimeForSmokeTests(const Operation& operation, const std::string& node);

// Returns the report's remarks on nodes that got clients without a smoke test.
std::vector<v1::Remark> SmokeTestRemarks(const Operation& operation, const v1::ClusterDescription& description);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_SMOKE_SMOKE_PROGRESS_H_
