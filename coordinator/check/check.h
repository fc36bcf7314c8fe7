// What a check is, and what it says.
#ifndef JETTYFLEET_COORDINATOR_CHECK_CHECK_H_
#define JETTYFLEET_COORDINATOR_CHECK_CHECK_H_

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/check/input.h"
#include "coordinator/plan/remedy.h"
#include "proto/check.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// Begins the remedy for a replaced archive, as long as the application answers.
inline constexpr char kUnlessMeant[] = "unless it was a hotfix, ";

struct Verdict {
  v1::Answer passed = v1::ANSWER_UNSPECIFIED;
  std::string summary;
  std::vector<std::string> hosts;                             // that it is about
  std::vector<std::pair<std::string, std::string>> evidence;  // host, what was observed there
  std::string remedy = "";                                    // of this result; empty: the check's
  // A pcs command that changes the cluster is never written into a text. It is proposed here, the best first, and is
  // printed only after a trial (advice.h).
  std::vector<RemedyCandidate> candidates = {};
  // The remedy ends with this text if no candidate's trial shows the cause.
  std::string if_cause_unknown = "";
  bool not_applicable = false;
};

// A pure function of its input. One of the two is set: of the whole cluster, or of one described resource.
struct Check {
  const char* id;
  v1::Severity severity;
  const char* title;
  const char* looks_at;
  const char* why;
  const char* remedy;
  Verdict (*of_cluster)(const CheckInput&);
  Verdict (*of_resource)(const CheckInput&, const v1::ResourceDescription&);
};

// In the order in which an operator would go through them.
std::vector<Check> ClusterChecks();
std::vector<Check> UnitChecks();
std::vector<Check> ResourceChecks();
std::vector<Check> PortChecks();
std::vector<Check> PathChecks();
std::vector<Check> IdentityChecks();
std::vector<Check> SessionChecks();
std::vector<Check> RoutingChecks();

// How checks go from what each host shows to one verdict.

Verdict Passed(std::string summary);
Verdict Failed(std::string summary);
Verdict Unknown(std::string summary);
// Use this only if observations show that there is nothing to check. It counts as passed.
Verdict NotApplicable(const std::string& why);

// Returns whether every node was seen to run something other than a standalone Jetty, such as a jar or Tomcat.
bool RunsOtherServer(const CheckInput& input, const v1::ResourceDescription& resource);

// `verdict`, which has its evidence, as one that has failed.
Verdict Failed(Verdict verdict, std::string summary, const std::set<std::string>& hosts = {});

// What one host shows, and whether that is right.
struct Seen {
  v1::Answer good = v1::ANSWER_UNSPECIFIED;
  std::string text;  // of what was seen, or why it is not known
};
Seen Good(std::string text);
Seen Bad(std::string text);
Seen NotSeen(std::string why);
// Of several things on one host: the lines of those that are bad; else of those that are not known; else `good`.
Seen Worst(const std::vector<std::string>& bad, const std::vector<std::string>& unknown, Seen good);

// Good everywhere: passed. Bad somewhere: failed, with the hosts where it is and what was seen there. Otherwise unknown.
Verdict OnEach(const std::vector<std::string>& hosts, const std::function<Seen(const std::string& host)>& look,
               const std::string& when_good, const std::string& when_bad);

// The same of the resource's nodes. `look` gets only those that were inspected.
Verdict OnEachInspected(const CheckInput& input, const v1::ResourceDescription& resource,
                        const std::function<Seen(const std::string& node, const v1::ResourceInspection&)>& look,
                        const std::string& when_good, const std::string& when_bad);

// Values by name, and then by node.
using ValuesByName = std::map<std::string, std::map<std::string, std::string>>;
// "none" where the node has none.
std::string ValueOn(const ValuesByName& values, const std::string& name, const std::string& node);
// The names whose values are not the same on all of `nodes`.
std::vector<std::string> Differing(const ValuesByName& values, const std::vector<std::string>& nodes);

// Whether all show the same; evidence is every host's value, side by side. nullopt: not known there.
Verdict SameOnAll(const std::vector<std::string>& hosts,
                  const std::function<std::optional<std::string>(const std::string& host)>& value,
                  const std::string& what);

// ---- what is known ---------------------------------------------------------------------------------------------------
// All nodes of the cluster, as far as agents or the DC name them.
std::vector<std::string> Nodes(const CheckInput& input);
// Those on which the resource may run.
std::vector<std::string> NodesOf(const CheckInput& input);
// The DC's view since the check began; null: unknown.
const v1::ClusterFact* DcCluster(const CheckInput& input);
const v1::CibFact* DcCib(const CheckInput& input);
// The host's report since the check began, as far as `fresh` says; null: its agent is not connected or did not answer.
const HostView* FreshHost(const CheckInput& input, const std::string& host, absl::Time Freshness::*fresh);
// Null: it was not inspected, or the resource's unit could not be read; WhyNotInspected says why.
const v1::Inspection* InspectionOf(const CheckInput& input, const std::string& node);
const v1::ResourceInspection* InspectionOf(const CheckInput& input, const std::string& node,
                                           const v1::ResourceDescription& resource);
// Also returns null if the node could not read `detail`, which its inspection's error then names.
enum class ClusterDetail { kFailCounts, kConstraints };
const v1::Inspection* InspectionWith(const CheckInput& input, const std::string& node, ClusterDetail detail);
std::string WhyNotInspected(const CheckInput& input, const std::string& node);
using SettingFacts = google::protobuf::RepeatedPtrField<v1::SettingFact>;
// nullopt: not known.
std::optional<std::string> SettingOf(const SettingFacts& settings, const std::string& name);
// Of the resource, as the DC sees them; empty where that is not known.
std::vector<v1::InstanceFact> InstancesOf(const CheckInput& input, const v1::ResourceDescription& resource);
// Where one is started, of the nodes on which the resource may run.
std::vector<std::string> RunningNodes(const CheckInput& input, const v1::ResourceDescription& resource);

// What the description names itself, or what lies below it.
bool IsListed(const google::protobuf::RepeatedPtrField<std::string>& listed, const std::string& path);

// Enough of a digest to see that two differ.
std::string Hex(const std::string& bytes, std::size_t most = 6);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHECK_CHECK_H_
