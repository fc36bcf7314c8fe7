#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/audit/audit.h"

namespace jettyfleet {
namespace {

// Only what differs from before.
void JudgeState(const v1::ClusterNodeFact& before, const v1::ClusterNodeFact& now, bool by_operator,
                Findings* findings) {
  const std::string& name = now.name();
  const std::string look = absl::StrCat("see 'crm_mon -1' and Pacemaker's log on ", name);
  if (now.unclean() && !before.unclean()) findings->Fail(name, "the node is unclean", look);
  if (now.pending() && !before.pending()) {
    findings->Unknown(name, "the node is still joining");
  } else if (now.online() != before.online()) {
    findings->Fail(name, now.online() ? "the node is online, but was offline before" : "the node is offline", look);
  }
  if (now.standby() != before.standby()) {
    if (by_operator) {
      findings->Remark(name,
                       "the node was put into standby outside jettyfleet during the operation, and is left in standby");
    } else if (now.standby()) {
      findings->Fail(name, "jettyfleet put the node into standby, and it is still in standby",
                     "run 'jettyfleet restore'");
    } else {
      findings->Remark(name, "the node was taken out of standby outside jettyfleet during the operation");
    }
  }
  if (now.standby_onfail() && !before.standby_onfail()) {
    findings->Fail(name, "Pacemaker has put the node into standby after a failure", look);
  }
  if (now.maintenance() != before.maintenance()) {
    findings->Fail(name, now.maintenance() ? "the node is in maintenance" : "the node is no longer in maintenance",
                   "find out who or what made this change");
  }
  if (now.shutdown() && !before.shutdown()) findings->Fail(name, "the node is shutting down", look);
}

void JudgeStates(AuditCase* audit) {
  audit->findings.Begin("node-states");
  const HostView* const dc = SeenDc(audit);
  if (dc == nullptr) return;
  // Who holds a node out stands in the CIB.
  if (SeenCib(audit) == nullptr) return;
  const v1::ClusterFact& fact = dc->report.cluster();
  const std::set<std::string> by_operator = HeldByOperator(*audit);
  for (const v1::ClusterNodeFact& before : audit->baseline.nodes()) {
    const v1::ClusterNodeFact* const now = FindMember(fact.nodes(), before.name());
    if (now == nullptr) {
      audit->findings.Fail(before.name(), "the node is no longer a member of the cluster", "see 'pcs status nodes'");
    } else {
      JudgeState(before, *now, by_operator.count(before.name()) > 0, &audit->findings);
    }
  }
  for (const v1::ClusterNodeFact& now : fact.nodes()) {
    if (!now.online() && absl::c_linear_search(audit->expected.absent, now.name())) continue;
    if (FindMember(audit->baseline.nodes(), now.name()) == nullptr) {
      audit->findings.Remark(now.name(), "the node joined the cluster during the operation");
    }
  }
  if (fact.maintenance_mode() != audit->baseline.maintenance_mode()) {
    audit->findings.Fail("",
                         fact.maintenance_mode() ? "the cluster is in maintenance mode"
                                                 : "the cluster is no longer in maintenance mode",
                         "find out who or what made this change");
  }
}

// nullptr after saying that it is not known how the node sees the cluster.
const v1::ClusterFact* SeenBy(const std::string& node, AuditCase* audit) {
  const HostView* const host = HeardNode(node, audit);
  if (host == nullptr) return nullptr;
  if (host->fresh.cluster < audit->now.since) {
    audit->findings.Unknown(node, "the node has not reported its view of the cluster yet");
    return nullptr;
  }
  return &host->report.cluster();
}

// A loss of quorum that nobody has watched leaves no other trace than a new ring id.
void CheckMembershipWasKept(AuditCase* audit) {
  const std::string& before = audit->baseline.ring_id();
  if (!audit->expected.keeps_membership || before.empty()) return;
  for (const v1::ClusterNodeFact& node : audit->baseline.nodes()) {
    const HostView* const host = ConnectedNode(audit->now.view, node.name());
    if (host == nullptr || host->fresh.cluster < audit->now.since) continue;
    const std::string& now = host->report.cluster().quorum().ring_id();
    if (now.empty()) continue;
    if (now == before) return;
    return audit->findings.Fail(node.name(),
                                absl::StrCat("Corosync has formed a new membership (ring ", now, ", before ", before,
                                             "), so the cluster may have lost quorum meanwhile"),
                                "see 'journalctl -u corosync' on that node");
  }
  audit->findings.Unknown("", "no node has reported whether Corosync's membership has changed");
}

void JudgePartition(AuditCase* audit) {
  audit->findings.Begin("one-partition");
  const std::string remedy = "see 'corosync-quorumtool -s' and 'corosync-cfgtool -n' on that node";
  for (const v1::ClusterNodeFact& before : audit->baseline.nodes()) {
    const v1::ClusterFact* const fact = SeenBy(before.name(), audit);
    if (fact == nullptr) continue;
    if (fact->connected() == v1::ANSWER_NO) {
      audit->findings.Fail(before.name(), "the node is not connected to the cluster", remedy);
    } else if (fact->quorum().quorate() == v1::ANSWER_NO) {
      audit->findings.Fail(before.name(), "the node has no quorum", remedy);
    } else if (fact->connected() != v1::ANSWER_YES || fact->quorum().quorate() != v1::ANSWER_YES) {
      audit->findings.Unknown(
          before.name(),
          absl::StrCat("the node cannot determine whether it has quorum: ", fact->error(), fact->quorum().error()));
    } else {
      for (const v1::ClusterNodeFact& other : audit->baseline.nodes()) {
        const v1::ClusterNodeFact* const seen = FindMember(fact->nodes(), other.name());
        if (!other.online() || (seen != nullptr && (seen->online() || seen->pending()))) continue;
        audit->findings.Fail(before.name(), absl::StrCat("this node does not see node ", other.name(), " online"),
                             remedy);
      }
    }
  }
}

void JudgeDc(AuditCase* audit) {
  audit->findings.Begin("one-dc");
  std::set<std::string> named;
  for (const v1::ClusterNodeFact& before : audit->baseline.nodes()) {
    const v1::ClusterFact* const fact = SeenBy(before.name(), audit);
    if (fact == nullptr) continue;
    if (fact->dc().empty() || fact->dc_present() != v1::ANSWER_YES) {
      audit->findings.Unknown(before.name(), "the node does not report a DC yet");
      continue;
    }
    named.insert(fact->dc());
    if (fact->dc_with_quorum() == v1::ANSWER_NO) {
      audit->findings.Fail(before.name(), absl::StrCat("its DC ", fact->dc(), " has no quorum"),
                           "see 'crm_mon -1' on that node");
    } else if (fact->dc_with_quorum() != v1::ANSWER_YES) {
      audit->findings.Unknown(before.name(),
                              absl::StrCat("the node cannot determine whether DC ", fact->dc(), " has quorum"));
    }
    const int claims = std::count_if(fact->nodes().begin(), fact->nodes().end(),
                                     [](const v1::ClusterNodeFact& node) { return node.is_dc(); });
    if (claims > 1)
      audit->findings.Fail(before.name(), absl::StrCat("the node sees ", claims, " DCs"),
                           "see 'crm_mon -1' on that node");
  }
  if (named.size() < 2) return;
  audit->findings.Fail("", absl::StrCat("the nodes report different DCs: ", absl::StrJoin(named, ", ")),
                       "the cluster may be partitioned; run 'corosync-cfgtool -n' on each node");
}

// nullptr after saying that it is not known.
const v1::CibFact* CibOf(const std::string& node, AuditCase* audit) {
  const HostView* const host = HeardNode(node, audit);
  if (host == nullptr) return nullptr;
  if (host->fresh.cib < audit->now.since) {
    audit->findings.Unknown(node, "the node's CIB has not been read yet");
  } else if (!host->report.cib().error().empty()) {
    audit->findings.Unknown(node, host->report.cib().error());
  } else if (host->report.cib().configuration_digest().empty()) {
    audit->findings.Unknown(
        node,
        "the node's agent did not report a digest of the configuration; the agent may be older than the coordinator");
  } else {
    return &host->report.cib();
  }
  return nullptr;
}

void JudgeIdentical(AuditCase* audit) {
  audit->findings.Begin("cib-identical");
  const v1::CibFact* const dc = SeenCib(audit);
  if (dc == nullptr) return;
  for (const v1::ClusterNodeFact& node : audit->baseline.nodes()) {
    const v1::CibFact* const cib = CibOf(node.name(), audit);
    if (cib == nullptr || cib->configuration_digest() == dc->configuration_digest()) continue;
    audit->findings.Fail(
        node.name(), absl::StrCat("the node's CIB (", cib->version(), ") differs from the DC's (", dc->version(), ")"),
        "compare 'cibadmin --query --local' on both nodes");
  }
}

void JudgeUnchanged(AuditCase* audit) {
  audit->findings.Begin("cib-unchanged");
  const v1::CibFact* const dc = SeenCib(audit);
  if (dc == nullptr) return;
  if (dc->configuration_digest().empty() || audit->baseline.configuration_digest().empty()) {
    return audit->findings.Unknown("", "no digest of the configuration is available to compare");
  }
  if (dc->configuration_digest() == audit->baseline.configuration_digest()) return;
  audit->findings.Fail("", "the cluster's configuration has changed",
                       "compare 'pcs config' with your last known configuration; Pacemaker's log shows who changed it");
}

void JudgeLeftovers(AuditCase* audit) {
  audit->findings.Begin("cib-leftovers");
  const std::string remedy = absl::StrCat("'jettyfleet restore ", audit->now.view.cluster, "' removes it");
  for (const v1::ClusterNodeFact& node : audit->baseline.nodes()) {
    const v1::CibFact* const cib = CibOf(node.name(), audit);
    if (cib == nullptr) continue;
    for (const v1::CibEntryFact& entry : cib->ours()) {
      const bool our_lock = IsLockOf(entry, audit->now.view, audit->expected.operation_id);
      const bool is_kept = audit->expected.kept_leases.contains(entry.id()) ||
                           IsAddressBanOf(entry, audit->expected.rolled_back);
      if (our_lock || is_kept || audit->now.view.quarantine_bans.contains(entry.id())) continue;
      audit->findings.Fail(node.name(), absl::StrCat("the node's CIB still holds ", entry.id()), remedy);
    }
  }
}

// Constraints that are neither cli-... nor ours count in the digest.
void JudgeConstraints(AuditCase* audit) {
  audit->findings.Begin("constraints");
  const v1::CibFact* const dc = SeenCib(audit);
  if (dc == nullptr) return;
  const auto& before = audit->baseline.locations();
  std::set<std::string> now;
  for (const v1::LocationFact& location : dc->locations()) {
    now.insert(location.id());
    const bool is_new = std::find(before.begin(), before.end(), location.id()) == before.end();
    if (is_new && absl::StartsWith(location.id(), "cli-")) {
      audit->findings.Remark(
          location.node(),
          absl::StrCat(location.id(), " was created outside jettyfleet during the operation; it is left unchanged"));
    }
  }
  for (const std::string& id : before) {
    if (now.count(id) > 0 || !absl::StartsWith(id, "cli-")) continue;
    audit->findings.Remark("",
                           absl::StrCat(id, " was removed outside jettyfleet during the operation, or has expired"));
  }
}

}  // namespace

void AuditCluster(AuditCase* audit) {
  JudgeStates(audit);
  JudgePartition(audit);
  CheckMembershipWasKept(audit);
  JudgeDc(audit);
}

void AuditCib(AuditCase* audit) {
  JudgeIdentical(audit);
  JudgeUnchanged(audit);
  JudgeLeftovers(audit);
  JudgeConstraints(audit);
}

}  // namespace jettyfleet
