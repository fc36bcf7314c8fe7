// Observes this node's check ports: whether they are open, whether they answer, and whether anybody asks them.
#ifndef JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_OBSERVER_H_
#define JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_OBSERVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/loop.h"
#include "agent/observe/check_port_state.h"
#include "agent/observe/client_connections.h"
#include "agent/observe/http_probe.h"
#include "agent/observe/server_observer.h"
#include "agent/sockets/listeners.h"
#include "agent/sockets/tcp_tap.h"

namespace jettyfleet {

// It asks the kernel every few seconds, and on request.
class CheckPortObserver final : public ServerObserver {
 public:
  // The loop must not run between the end of this observer and the end of `probe`.
  CheckPortObserver(Loop& loop, HttpProbe& probe, NodeFacts node, std::function<void(v1::HostChange)> on_change);

  void SetWatched(std::vector<v1::WatchedServer> servers) override;
  void Read(std::function<void()> done) override;
  const std::vector<v1::LbServerFact>& servers() const override { return servers_; }
  void SetCoordinator(const v1::Welcome& welcome);

 private:
  struct Port {
    CheckPortState state;
    // Checks are seen as packets, because one that only connects may end before the port has accepted it.
    absl::StatusOr<TcpTap> tap;
    bool is_asking = false;
    absl::Time own_request_at = absl::InfinitePast();
  };

  void Look(bool report_all);
  absl::StatusOr<v1::LbServerFact> LookAt(const v1::WatchedServer& watched);
  void NoteChecks(Port* port) const;
  void SendOwnRequest(const Listener& listener, Port* port);

  Loop& loop_;
  HttpProbe& probe_;
  const NodeFacts node_;
  const std::function<void(v1::HostChange)> on_change_;
  std::vector<v1::WatchedServer> watched_;
  std::map<uint32_t, Port> ports_;
  std::vector<v1::LbServerFact> servers_;
  std::unique_ptr<Timer> next_;
  bool may_report_enabled_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_CHECK_PORT_OBSERVER_H_
