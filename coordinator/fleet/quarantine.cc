#include "coordinator/fleet/quarantine.h"

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {

const v1::QuarantinedNode* FindQuarantine(const ClusterView& view, const std::string& node,
                                          const std::string& resource) {
  const v1::QuarantinedNode* const quarantine = FindAnyQuarantine(view, node, resource);
  return quarantine == nullptr || quarantine->has_clients() ? nullptr : quarantine;
}

const v1::QuarantinedNode* FindAnyQuarantine(const ClusterView& view, const std::string& node,
                                             const std::string& resource) {
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (quarantine.node() == node && quarantine.resource() == resource) return &quarantine;
  }
  return nullptr;
}

const v1::QuarantinedNode* QuarantineOfLease(const ClusterView& view, const std::string& load_balancer,
                                             const v1::LeaseFact& lease) {
  if (lease.kind() != kServerLease) return nullptr;
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    for (const ServerRef& server : ServersFor(view, quarantine.resource(), quarantine.node())) {
      const bool is_its_server =
          server.host == load_balancer && lease.target() == absl::StrCat(server.backend, "/", server.server);
      if (is_its_server) return &quarantine;
    }
  }
  return nullptr;
}

bool HasFailed(const v1::QuarantinedNode& quarantine) { return quarantine.cause() != v1::QUARANTINE_CAUSE_UNTESTED; }

std::string DescribeQuarantine(const v1::QuarantinedNode& quarantine) {
  const std::string subject = absl::StrCat(quarantine.resource(), " on ", quarantine.node());
  const std::string advice =
      quarantine.next_command().empty() ? "" : absl::StrCat("; run '", quarantine.next_command(), "'");
  if (quarantine.has_clients()) {
    return absl::StrCat(subject, " serves as a last resort until enough other nodes serve, even though ",
                        quarantine.problem().empty() ? "it is untested" : quarantine.problem(), advice);
  }
  if (quarantine.problem().empty()) {
    return absl::StrCat(subject, " is in quarantine until it passes its health check and smoke test", advice);
  }
  return absl::StrCat(subject, " is in quarantine because ", quarantine.problem(), advice);
}

}  // namespace jettyfleet
