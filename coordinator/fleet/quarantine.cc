#include "coordinator/fleet/quarantine.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"

namespace jettyfleet {

const v1::QuarantinedNode* FindQuarantine(const ClusterView& view, const std::string& node,
                                          const std::string& resource) {
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (quarantine.node() == node && quarantine.resource() == resource && !quarantine.has_clients()) return &quarantine;
  }
  return nullptr;
}

const v1::QuarantinedNode* QuarantineOfLease(const ClusterView& view, const std::string& load_balancer,
                                             const v1::LeaseFact& lease) {
  if (lease.kind() != kServerLease) return nullptr;
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    const bool is_its_lease = quarantine.operation_id() == lease.operation_id() &&
                              quarantine.node() == NodeOfServer(view.description, load_balancer, lease.target());
    if (is_its_lease) return &quarantine;
  }
  return nullptr;
}

bool IsLastServer(const ClusterView& view, const std::string& node, const std::string& resource) {
  return absl::c_all_of(ServersOf(view), [&](const ServerRef& server) {
    if (server.resource == nullptr || server.resource->name() != resource || server.node == node) return true;
    return server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT) || IsServerDown(view, server) == v1::ANSWER_YES;
  });
}

std::string DescribeQuarantine(const v1::QuarantinedNode& quarantine) {
  if (quarantine.has_clients()) {
    return absl::StrCat(quarantine.resource(), " on ", quarantine.node(),
                        " received traffic as a last resort (no other node was serving), even though ",
                        quarantine.problem().empty() ? "it is untested" : quarantine.problem(),
                        "; roll out a fix, or test it again with 'jettyfleet node back ", quarantine.node(), "'");
  }
  const std::string subject = absl::StrCat(quarantine.resource(), " on ", quarantine.node(), " is out of rotation ");
  if (quarantine.problem().empty()) return absl::StrCat(subject, "until it passes its health check and smoke test");
  return absl::StrCat(subject, "because ", quarantine.problem(), "; roll out a fix, or test it again with ",
                      "'jettyfleet node back ", quarantine.node(), "'");
}

}  // namespace jettyfleet
