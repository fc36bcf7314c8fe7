#include "coordinator/server/apply/left_servers.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/lb_action.h"

namespace jettyfleet {
namespace {

// A driver has 30 s for a change.
constexpr absl::Duration kReturnTimeout = absl::Seconds(30);
constexpr absl::Duration kReturnPatience = absl::Seconds(32);

}  // namespace

LeftServers::LeftServers(const ClusterView& view, const v1::ClusterDescription& next)
    : cluster_(view.cluster), epoch_(view.epoch) {
  // A load balancer that a person has taken out may have leases too.
  ClusterView with_all = view;
  with_all.hosts_out.clear();
  for (const ServerRef& server : ServersOf(with_all)) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    const bool stays = absl::c_any_of(next.load_balancers(), [&server](const v1::LoadBalancerDescription& balancer) {
      // A node that leaves the cluster takes its check port along, and is not to get clients again.
      const bool is_same_host = balancer.host() == server.host || server.kind().IsSteeredOnEachNode();
      return is_same_host && balancer.backend() == server.backend;
    });
    if (lease == nullptr || stays) continue;
    servers_.push_back({server.host, server.Name(),
                        SetServerAction({.backend = server.backend,
                                         .server = server.server,
                                         .state = v1::LbServerFact::ADMIN_STATE_READY,
                                         .lease_id = lease->id()})});
  }
}

void LeftServers::ReturnToService(Agents& agents, const std::string& operation_id,
                                  const std::function<void(const v1::ApplyProgress&)>& say) {
  for (Server& server : servers_) {
    server.action.set_id(absl::StrCat(operation_id, "/left-", &server - servers_.data()));
    server.action.set_operation_id(operation_id);
    server.action.set_epoch(epoch_);
    *server.action.mutable_timeout() = ToProto(kReturnTimeout);
    const auto answered = [self = shared_from_this(), name = server.name, say](const v1::ActionResult& result) {
      const bool is_done = result.outcome() == v1::ActionResult::OUTCOME_DONE;
      v1::ApplyProgress line;
      *line.mutable_at() = ToProto(absl::Now());
      line.set_step(absl::StrCat(name, ": ready"));
      line.set_state(is_done ? v1::ApplyProgress::STATE_DONE : v1::ApplyProgress::STATE_FAILED);
      line.set_detail(is_done ? "its load balancer leaves the description"
                              : absl::StrCat(result.message(), "; the server returns when its lease expires"));
      LogInfo(absl::StrCat(line.step(), ": ", line.detail()));
      say(line);
      if (--self->awaited_ == 0 && self->done_ != nullptr) std::exchange(self->done_, nullptr)();
    };
    if (agents.Ask(cluster_, server.host, server.action, kReturnPatience, answered)) ++awaited_;
  }
}

void LeftServers::WhenAnswered(std::function<void()> done) {
  if (awaited_ == 0) return done();
  done_ = std::move(done);
}

}  // namespace jettyfleet
