// Answers the question "may this node have clients?" from its health check, its version and its smoke test.
#ifndef JETTYFLEET_COORDINATOR_CLEARANCE_CLEARANCE_H_
#define JETTYFLEET_COORDINATOR_CLEARANCE_CLEARANCE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/clearance/smoke_plan.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {

// A test without a result, or an implicit one that has failed, is repeated after this time.
inline constexpr absl::Duration kSmokeRetryDelay = absl::Seconds(2);

struct SmokeAttempt {
  // This is the infinite future until the attempt has ended.
  absl::Time ended_at = absl::InfiniteFuture();
  // The outcome is TIMED_OUT if no answer came.
  v1::ActionResult result;
  // An attempt whose answer was lost in a restart of the coordinator does not count against the agent.
  bool counts = true;
};

// An implicit test counts only if it works on a node that serves. This is what is known about that.
enum class TrialResult { kWorks, kDoesNotWork, kNotTried, kNoAnswer };

struct NodeEvidence {
  // This is YES if the node passes its health check with the expected version.
  v1::Answer is_healthy = v1::ANSWER_UNSPECIFIED;
  // The node needs no smoke test if this is unset.
  std::optional<SmokeTestPlan> test;
  std::vector<SmokeAttempt> attempts;
  TrialResult trial = TrialResult::kWorks;
};

struct Clearance {
  enum class Verdict { kPassed, kFailed, kUnknown };
  // This is what an unknown verdict lacks. It is kNothing if no further attempt is due, so the verdict stays unknown.
  enum class Missing { kNothing, kHealth, kTest, kAnswer, kTrial };

  Verdict verdict = Verdict::kUnknown;
  Missing missing = Missing::kNothing;
  // This completes a sentence about the node, such as "failed its smoke test: ...". It is set if nothing is missing and
  // the node has not passed.
  std::string problem;
  // The missing test may be sent from this time on.
  absl::Time test_at = absl::InfinitePast();
};

Clearance MayHaveClients(const NodeEvidence& evidence);

// Returns whether the health page shows `version`. The answer is YES if no version is expected or can be seen.
v1::Answer ShowsVersion(const HostView& host, const v1::ResourceDescription& resource, const std::string& version);

// Returns true if the last attempt is final: the agent has given a verdict or refused, or has failed to answer too
// often.
bool AreAttemptsOver(const std::vector<SmokeAttempt>& attempts);

// Returns true if the agent cannot run the test at all, for example because it is too old.
bool WasRejected(const v1::ActionResult& result);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CLEARANCE_CLEARANCE_H_
