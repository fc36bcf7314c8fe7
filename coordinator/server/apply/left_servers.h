// Returns the drained servers of a load balancer to service when that load balancer leaves the description.
#ifndef JETTYFLEET_COORDINATOR_SERVER_APPLY_LEFT_SERVERS_H_
#define JETTYFLEET_COORDINATOR_SERVER_APPLY_LEFT_SERVERS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/fleet/view.h"
#include "coordinator/server/agent/agents.h"
#include "proto/action.pb.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// No command reaches such a server afterwards. A shared_ptr owns this object, which is used on the core thread only.
class LeftServers : public std::enable_shared_from_this<LeftServers> {
 public:
  // Notes the servers that have a lease in `view`, and whose backend `next` does not list.
  LeftServers(const ClusterView& view, const v1::ClusterDescription& next);

  // Calls `say` once for each server. If its return fails, the server's lease still ends by itself.
  void ReturnToService(Agents& agents, const std::string& operation_id,
                       const std::function<void(const v1::ApplyProgress&)>& say);
  // Calls `done` as soon as no answer is awaited, which may be at once.
  void WhenAnswered(std::function<void()> done);

 private:
  struct Server {
    std::string host;
    std::string name;
    v1::Action action;
  };

  const std::string cluster_;
  const uint64_t epoch_;
  std::vector<Server> servers_;
  int awaited_ = 0;
  std::function<void()> done_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_APPLY_LEFT_SERVERS_H_
