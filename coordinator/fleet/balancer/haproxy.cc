// Describes HAProxy, which an agent on its host steers through the admin socket.
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "coordinator/fleet/balancer/kinds.h"

namespace jettyfleet {
namespace {

class HaproxyBalancer final : public BalancerKind {
 public:
  bool HasDrainState() const override { return true; }
  bool MayMaintCutRequests(const v1::LbServerFact& fact) const override { return !fact.requests_survive_maint(); }
  bool CanDrainSessions(const v1::LbServerFact& /*fact*/) const override { return true; }
  bool ReportsChecksAndTraffic() const override { return true; }
  bool CanSetWeightsAndAddresses() const override { return true; }
  v1::Answer IsDown(const v1::LbServerFact& fact) const override { return jettyfleet::IsDown(fact); }
  bool ConnectsFromItsHost(const v1::LbServerFact& /*fact*/) const override { return true; }
  std::string ResourceAgentOf(const v1::LoadBalancerDescription& /*described*/) const override { return ":haproxy"; }

  std::string DescribeState(const v1::LbServerFact& fact) const override {
    const v1::LbServerFact::ServerState state = ServerStateOf(fact);
    std::string words = fact.status();
    if (!fact.check_status().empty()) {
      absl::StrAppend(&words, ", check ", LastCheckText(fact));
    } else if (state == v1::LbServerFact::SERVER_STATE_AWAITS_CHECK) {
      words += ", not yet checked";
    }
    // HAProxy has a word for either, and shows others while the server's check fails.
    const bool is_drained = fact.admin_state() == v1::LbServerFact::ADMIN_STATE_DRAIN;
    if (is_drained && !absl::StartsWith(fact.status(), "DRAIN")) words += ", in drain";
    const bool is_maintained = fact.admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
    if (is_maintained && !absl::StartsWith(fact.status(), "MAINT")) words += ", in maint";
    if (state == v1::LbServerFact::SERVER_STATE_NOT_CHECKED) {
      words +=
          ": HAProxy does not check the application over HTTP, so it sends clients to this server even if every "
          "response is an error; add 'option httpchk' to the backend and 'check' to the server (see 'jettyfleet route "
          "render haproxy')";
    }
    return words;
  }

  std::string AdviseOnFailingCheck(const v1::LbServerFact& fact) const override {
    if (fact.check_code() == 0)
      return "check that the load balancer can reach the node, and that HAProxy's health check matches the description";
    return "HAProxy's health check differs from the agent's: compare it with 'jettyfleet route render haproxy -f "
           "cluster.yaml'";
  }
};

}  // namespace

const BalancerKind& HaproxyKind() {
  static const auto* const kind = new HaproxyBalancer();
  return *kind;
}

}  // namespace jettyfleet
