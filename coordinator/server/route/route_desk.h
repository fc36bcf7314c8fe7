// The load balancers: what operators ask of them, and the changes under way.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROUTE_ROUTE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROUTE_ROUTE_DESK_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/change/change.h"
#include "coordinator/rpc/response_stream.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/desk.h"
#include "proto/route.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. A change goes on when nobody watches it any more. One that its
// coordinator's death has ended is not taken up again: all that it can have left is on leases, and each change begins
// with a look.
class RouteDesk : public Desk {
 public:
  using ProgressStream = ResponseStream<v1::RouteProgress>;

  // Who asks for a change. `cluster` is known to the registry.
  struct Caller {
    std::string cluster;
    std::string who;  // in words, for records
    std::string why;
    std::shared_ptr<ProgressStream> stream;
  };

  RouteDesk(const Desk& desk, ChangeDesk& changes, FreshLook& look) : Desk(desk), changes_(changes), look_(look) {}

  // `cluster` is known. Has every host look again first.
  void Show(const std::string& cluster, v1::RouteShowResponse* response, Done done);

  // Refused (FAILED_PRECONDITION) while another operation holds the cluster.
  void Apply(const v1::RouteApplyRequest& request, const Caller& caller);
  void Drain(const v1::RouteDrainRequest& request, const Caller& caller);
  void Restore(const v1::RouteRestoreRequest& request, const Caller& caller);
  void Shift(const v1::RouteShiftRequest& request, const Caller& caller);

 private:
  void Begin(const std::string& what, const std::vector<std::string>& nodes, const Caller& caller,
             std::unique_ptr<ChangeRun> run);

  ChangeDesk& changes_;
  FreshLook& look_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROUTE_ROUTE_DESK_H_
