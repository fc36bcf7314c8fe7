#include "coordinator/hold/lb_action.h"

#include "common/proto_time.h"

namespace jettyfleet {

v1::Action SetServerAction(const ServerChange& change) {
  v1::Action action;
  v1::SetLbServer* const set = action.mutable_set_lb_server();
  set->set_backend(change.backend);
  set->set_server(change.server);
  set->set_state(change.state);
  set->set_lease_id(change.lease_id);
  if (change.lease.has_value()) *set->mutable_duration() = ToProto(*change.lease);
  set->set_ends_in_silence(change.ends_in_silence);
  set->set_until_checked(change.until_checked);
  set->set_closes_connections(change.closes_connections);
  set->set_may_be_last(change.may_be_last);
  return action;
}

}  // namespace jettyfleet
