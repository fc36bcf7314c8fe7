// All checks, carried out and put into words. Pure.
#ifndef JETTYFLEET_COORDINATOR_CHECK_JUDGE_H_
#define JETTYFLEET_COORDINATOR_CHECK_JUDGE_H_

#include <optional>
#include <string>
#include <vector>

#include "coordinator/check/input.h"
#include "proto/check.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// A finding for each check of the cluster, and for each check of a resource and each resource, in the order of the
// catalogue. What the description silences or lowers is as it says until the last day that it names, by UTC; a check
// that is silenced is carried out and listed nevertheless.
std::vector<v1::Finding> JudgeChecks(const CheckInput& input);

struct CheckResults {
  std::vector<v1::Finding> findings;
  // If this is set, a finding may get better advice once `CheckInput::trials` has a trial of it.
  std::optional<v1::Remedy> untried;
};

// Returns the findings of JudgeChecks, and the remedy that should be tried next.
CheckResults EvaluateChecks(const CheckInput& input);

// NO: one that counts has failed. Unset: one that counts is unknown. Silenced ones and those for information do not.
v1::Answer OverallOf(const std::vector<v1::Finding>& findings);

// A directory that nodes share where each is thought to have one of its own, and what comes of it if one of them starts
// anew or, where `targets` are named, is given a release there: one line. Empty: none was seen.
std::string SharedDirectory(const CheckInput& input, const v1::ResourceDescription& resource,
                            const std::vector<std::string>& targets);

// Says in one line why SharedDirectory may have missed such a directory. Returns "" if it cannot have.
std::string WhySharingIsUnknown(const CheckInput& input, const v1::ResourceDescription& resource,
                                const std::vector<std::string>& targets);

// Those whose archive is not the one that the last rollout left there.
std::vector<std::string> NodesWithReplacedRelease(const CheckInput& input, const v1::ResourceDescription& resource);

// Every check in words.
v1::ListChecksResponse ListOfChecks();

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHECK_JUDGE_H_
