// Describes a load balancer that jettyfleet can neither ask nor command, and that checks a port on each node.
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/balancer/kinds.h"

namespace jettyfleet {
namespace {

class CheckPortBalancer final : public BalancerKind {
 public:
  bool IsSteeredOnEachNode() const override { return true; }

  // Agents of earlier versions make up a verdict from their own health check.
  v1::Answer IsDown(const v1::LbServerFact& /*fact*/) const override { return v1::ANSWER_UNSPECIFIED; }

  std::string DescribeState(const v1::LbServerFact& fact) const override {
    if (!fact.detail().empty()) return absl::StrCat(fact.status(), ", ", fact.detail());
    return fact.admin_state() == v1::LbServerFact::ADMIN_STATE_READY ? "open" : "closed";
  }

  std::string AdviseOnFailingCheck(const v1::LbServerFact& /*fact*/) const override {
    return "see journalctl -u 'jettyfleet-check@*' on the node";
  }

  std::string DescribeBlindSpot(const v1::LoadBalancerDescription& described) const override {
    return absl::StrCat("jettyfleet cannot observe the load balancer that polls port ", described.check_port(),
                        " on the nodes, and assumes that the load balancer needs up to ",
                        absl::FormatDuration(FromProto(described.notices_within())), " to notice each change");
  }

  // `route apply --take-over` would only start the socket, which is then closed again after the next boot.
  std::string AdviseOnSwitchingOn(const v1::LoadBalancerDescription& described) const override {
    return absl::StrCat("run 'systemctl enable --now jettyfleet-check@", described.check_port(),
                        ".socket' on the node");
  }

  void CompleteWatch(const v1::LoadBalancerDescription& described, const v1::ResourceDescription& resource,
                     v1::WatchedServer* watched) const override {
    watched->set_check_port(described.check_port());
    *watched->mutable_notices_within() = described.notices_within();
    watched->set_resource(resource.name());
    if (!resource.ports().empty()) watched->set_port(resource.ports(0));
  }
};

}  // namespace

const BalancerKind& CheckPortKind() {
  static const auto* const kind = new CheckPortBalancer();
  return *kind;
}

}  // namespace jettyfleet
