// The cluster's configuration for acting: quorum first, then changes by id, each looked at again afterwards.
#ifndef JETTYFLEET_AGENT_ACT_CIB_CIB_H_
#define JETTYFLEET_AGENT_ACT_CIB_CIB_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/pacemaker/cib_document.h"
#include "proto/action.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// One for each action; loop thread only. It holds no policy: what may be removed is its caller's to decide.
class Cib {
 public:
  // `scratch`: what the names (paths) of its private files begin with; only ChangeByPcs has any.
  explicit Cib(Tools& tools, std::string scratch = "") : tools_(tools), scratch_(std::move(scratch)) {}

  // OK only when crm_mon's DC has quorum AND corosync-quorumtool exits 0. Anything else, not being able to find out
  // included, is an error that says why: in a minority cibadmin and pcs succeed, and that CIB can win afterwards.
  Task<absl::Status> CheckQuorum();
  // The same, with the name of that DC.
  Task<absl::StatusOr<std::string>> QuorateDc();
  // The last question before an act. DONE: the cluster has quorum and, unless `also_in_transition`, is at rest. REFUSED
  // otherwise, with in_transition while the DC is not idle, or does not say.
  Task<v1::ActionResult> CheckQuorumAndRest(bool also_in_transition);

  // Unavailable: this host has no cibadmin. FailedPrecondition: the cluster does not run on this host. InvalidArgument:
  // what was printed is no CIB. DeadlineExceeded, Internal: cibadmin hung or failed.
  Task<absl::StatusOr<CibDocument>> Read();
  // The same, and what was read is kept for ChangeByPcs.
  Task<absl::StatusOr<CibDocument>> ReadToChange();
  // Whether `read` (of Read) says that this host is no node of a cluster. A load balancer may have Pacemaker's tools
  // installed, too; a host without HAProxy on which the cluster does not run is a node that is down.
  bool IsNoClusterNode(const absl::Status& read) const;

  // As cibadmin ended. Exit 0 does not mean that something was changed: --delete of what an XPath does not find is 0 as
  // well. 108: the id to be created exists. 105: the XPath to be modified or replaced finds nothing. [measured
  // on 2.1.5]
  Task<CommandResult> Create(std::string scope, std::string xml);
  Task<CommandResult> Modify(std::string xpath, std::string xml);
  Task<CommandResult> Delete(std::string xpath);
  // All that any of them finds, by one change.
  Task<CommandResult> Delete(std::vector<std::string> xpaths);
  // Puts one element in the place of another, at once.
  Task<CommandResult> Replace(std::string xpath, std::string xml);

  // Has pcs carry out `argv` ("pcs", ...) on a copy of what ReadToChange has read, and then put in what differs from it.
  // Left to itself, many a command of pcs reads the whole configuration and writes it back whole, which undoes what
  // others wrote in between. As the first command ended that did not work, or the last. The difference does not fit any
  // more where somebody has removed what it is about: cibadmin fails.
  Task<CommandResult> ChangeByPcs(std::vector<std::string> argv);

  Tools& tools() { return tools_; }

 private:
  Tools& tools_;
  const std::string scratch_;
  std::string read_;  // by ReadToChange
};

// Finds exactly this entry and, where it has an end, only while it still has it: whoever armed it anew under the same
// id keeps it. Empty when the entry's id could not stand in an XPath.
std::string XpathOf(const v1::CibEntryFact& entry);

// Ends as they are written into the CIB: UTC, whole seconds, rounded up.
absl::Time RoundUpToSecond(absl::Time time);
std::string CibTime(absl::Time time);

// "jettyfleet-lock of operation O, held by H until T".
std::string Describe(const v1::CibEntryFact& entry);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_CIB_CIB_H_
