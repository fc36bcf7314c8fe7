// What a drained node still has to do for clients, by what its load balancers say. Pure.
#ifndef JETTYFLEET_COORDINATOR_HOLD_DRAINED_LOAD_H_
#define JETTYFLEET_COORDINATOR_HOLD_DRAINED_LOAD_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// How long a drain lasts beside its deadline. Zero: not asked for.
struct DrainTime {
  absl::Duration least;
  // No request has come for so long. A drained server gets those of people who have a session there, and no others.
  absl::Duration idle;
  // The caller goes on to wait for open requests in maint. A server in drain keeps getting the requests of its sticky
  // sessions, so its connections are then waited for only if maint may cut them.
  bool waits_in_maint = false;

  bool is_given() const { return least > absl::ZeroDuration() || idle > absl::ZeroDuration(); }
};

// True for a server in mode tcp that still has connections. Its clients send further requests over them whatever its
// state is, and a Jetty that is stopping answers those with 503. A client whose connection is closed first opens a new
// one, to another node.
bool KeepsClients(const v1::LbServerFact& server);

// Of all of the node's servers.
class DrainedLoad {
 public:
  explicit DrainedLoad(const DrainTime& time) : time_(time) {}

  void Add(const v1::LbServerFact& server);

  // Adds what the node has counted for a load balancer that does not count. An empty value means that nobody has.
  void AddCountOfNode(std::optional<uint64_t> connections);

  uint64_t connections() const { return connections_; }
  // Returns true if no connection is open, as far as anybody can know, and no new one is to be expected.
  bool IsEmpty() const { return connections_ == 0 && !is_uncounted_ && !is_change_pending_; }
  // Nothing is left to be waited for, in a drain that began so long ago.
  bool IsOver(absl::Duration drained_for) const;
  // Why it is not, or that it is.
  std::string Text() const;

 private:
  const DrainTime time_;
  uint64_t connections_ = 0;
  bool is_visited_ = false;
  bool is_uncounted_ = false;
  bool is_change_pending_ = false;
  bool may_maint_cut_requests_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_DRAINED_LOAD_H_
