#include "coordinator/hold/drained_load.h"

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

// Unknown, as of an agent that does not tell, is no rest.
bool IsIdleFor(const v1::LbServerFact& server, absl::Duration idle) {
  if (!server.has_last_request_s()) return false;
  return server.last_request_s() < 0 || absl::Seconds(server.last_request_s()) >= idle;
}

}  // namespace

bool KeepsClients(const v1::LbServerFact& server) {
  return server.passes_connections_on() && server.current_sessions() > 0;
}

void DrainedLoad::Add(const v1::LbServerFact& server) {
  connections_ += server.current_sessions();
  if (time_.idle > absl::ZeroDuration() && !IsIdleFor(server, time_.idle)) is_visited_ = true;
}

bool DrainedLoad::IsOver(absl::Duration drained_for) const {
  return connections_ == 0 && !is_visited_ && drained_for >= time_.least;
}

std::string DrainedLoad::Text() const {
  if (connections_ > 0)
    return absl::StrCat(connections_, connections_ == 1 ? " connection is" : " connections are", " open");
  if (is_visited_) return absl::StrCat("a request arrived within the last ", absl::FormatDuration(time_.idle));
  return "no connection is open";
}

}  // namespace jettyfleet
