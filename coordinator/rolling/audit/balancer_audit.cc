#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/rolling/audit/audit.h"

namespace jettyfleet {
namespace {

std::string StateName(v1::LbServerFact::AdminState state) {
  if (state == v1::LbServerFact::ADMIN_STATE_READY) return "ready";
  return state == v1::LbServerFact::ADMIN_STATE_DRAIN ? "draining" : "in maintenance";
}

void JudgeServer(const v1::AuditBaseline::Server& before, const HostView& host, const AuditExpectation& expected,
                 Findings* findings) {
  const std::string target = absl::StrCat(before.backend(), "/", before.server());
  // What the operation drained is on a lease, which is looked for by itself.
  for (const v1::LeaseFact& lease : host.report.leases()) {
    const bool is_ours = lease.operation_id() == expected.operation_id || expected.kept_leases.contains(lease.id());
    if (lease.target() == target && is_ours) return;
  }
  const std::string name = absl::StrCat("server ", target);
  const v1::LbServerFact* const now = FindServer(host, before.backend(), before.server());
  if (now == nullptr || now->admin_state() == v1::LbServerFact::ADMIN_STATE_UNSPECIFIED) {
    return findings->Unknown(host.host, absl::StrCat("the state of ", name, " was not reported"));
  }
  if (now->admin_state() == before.state()) return;
  findings->Remark(host.host, absl::StrCat(name, " was ", StateName(before.state()), " and is now ",
                                           StateName(now->admin_state()), "; it was changed outside jettyfleet"));
}

}  // namespace

void AuditBalancers(AuditCase* audit) {
  audit->findings.Begin("load-balancers");
  for (const v1::LoadBalancerDescription& described : audit->now.view.description.load_balancers()) {
    if (NeedsNoReport(audit->now.view, described)) continue;
    const HostView* const host = ConnectedLoadBalancer(audit->now.view, described.host());
    if (host == nullptr) {
      audit->findings.Unknown(described.host(), "the agent is not connected");
      continue;
    }
    if (host->fresh.lb_servers < audit->now.since) {
      audit->findings.Unknown(described.host(), "the load balancer has not reported the state of its servers yet");
      continue;
    }
    for (const v1::LeaseFact* const held : LeasesOnServers(audit->now.view, *host)) {
      const v1::LeaseFact& lease = *held;
      if (lease.operation_id() != audit->expected.operation_id) continue;
      if (audit->expected.kept_leases.count(lease.id()) > 0) {
        audit->findings.Remark(described.host(),
                               absl::StrCat("the load balancer keeps ", lease.target(), " out of service on purpose"));
        continue;
      }
      audit->findings.Fail(
          described.host(),
          absl::StrCat("the load balancer still keeps ", lease.target(), " out of service under lease ", lease.id()),
          absl::StrCat("run 'jettyfleet restore ", audit->now.view.cluster, "'"));
    }
    for (const v1::AuditBaseline::Server& server : audit->baseline.servers()) {
      if (server.host() == described.host() && server.backend() == described.backend()) {
        JudgeServer(server, *host, audit->expected, &audit->findings);
      }
    }
  }
}

}  // namespace jettyfleet
