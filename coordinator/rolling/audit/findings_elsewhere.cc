#include "coordinator/rolling/audit/findings_elsewhere.h"

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kAuditsOfEntireCluster[] = {"cib-unchanged", "cib-identical", "one-partition", "one-dc"};
constexpr absl::string_view kAuditsOfEachNode[] = {"node-states", "instances",  "failed-actions",
                                                   "processes",   "core-dumps", "disk-space"};

}  // namespace

void AcceptFindingsElsewhere(const std::set<std::string>& own_nodes, std::vector<v1::AuditFinding>* findings) {
  for (v1::AuditFinding& finding : *findings) {
    const bool is_elsewhere =
        absl::c_linear_search(kAuditsOfEntireCluster, finding.id()) ||
        (absl::c_linear_search(kAuditsOfEachNode, finding.id()) && !own_nodes.contains(finding.node()));
    if (finding.verdict() != v1::AuditFinding::VERDICT_FAILED || !is_elsewhere) continue;
    finding.set_verdict(v1::AuditFinding::VERDICT_PASSED);
    finding.set_is_elsewhere(true);
  }
}

}  // namespace jettyfleet
