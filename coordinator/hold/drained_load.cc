#include "coordinator/hold/drained_load.h"

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/balancer/balancer_kind.h"

namespace jettyfleet {
namespace {

// Unknown, as of an agent that does not tell, is no rest.
bool IsIdleFor(const v1::LbServerFact& server, absl::Duration idle) {
  // A load balancer without a drain state has disabled the server, so no user can reach it any more.
  if (!server.has_last_request_s()) return server.admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
  return server.last_request_s() < 0 || absl::Seconds(server.last_request_s()) >= idle;
}

}  // namespace

bool KeepsClients(const v1::LbServerFact& server) {
  return server.passes_connections_on() && server.current_sessions() > 0;
}

void DrainedLoad::Add(const v1::LbServerFact& server) {
  connections_ += server.current_sessions();
  may_maint_cut_requests_ = may_maint_cut_requests_ || KindOfBackend(server.backend()).MayMaintCutRequests(server);
  is_change_pending_ = is_change_pending_ || server.change_pending();
  if (time_.idle > absl::ZeroDuration() && !IsIdleFor(server, time_.idle)) is_visited_ = true;
}

void DrainedLoad::AddCountOfNode(std::optional<uint64_t> connections) {
  connections_ += connections.value_or(0);
  is_uncounted_ = is_uncounted_ || !connections.has_value();
}

bool DrainedLoad::IsOver(absl::Duration drained_for) const {
  const bool can_go_on = time_.waits_in_maint && !may_maint_cut_requests_ && !is_change_pending_;
  return (IsEmpty() || can_go_on) && !is_visited_ && drained_for >= time_.least;
}

std::string DrainedLoad::Text() const {
  if (connections_ > 0)
    return absl::StrCat(connections_, connections_ == 1 ? " connection is" : " connections are", " open");
  if (is_change_pending_) return "the load balancer may not have noticed the drain yet";
  if (is_uncounted_) return "neither the load balancer nor the node's agent counts the open connections";
  if (is_visited_) return absl::StrCat("a request arrived within the last ", absl::FormatDuration(time_.idle));
  return "no connection is open";
}

}  // namespace jettyfleet
