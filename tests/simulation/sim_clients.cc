#include "tests/simulation/sim_clients.h"

namespace jettyfleet {

void SimClients::Start(const ClientsSetup& setup) {
  setup_ = setup;
  if (setup.requests_per_second > 0) SendForOneSecond();
}

void SimClients::AddTo(v1::LbServerFact* fact) const {
  const auto node = cluster_->nodes().find(fact->server());
  if (node != cluster_->nodes().end() && node->second.http) {
    fact->set_current_sessions(fact->current_sessions() + setup_.streams);
  }
  const auto counted = by_server_.find(fact->server());
  if (counted == by_server_.end()) return;
  v1::ClientCount* const count = fact->mutable_clients();
  *count = counted->second;
  count->set_requests(count->requests() + backend_->ProbeRequestsTo(fact->server()));
  count->set_responses(count->requests());
  count->set_balanced(count->requests());
  fact->set_balance("roundrobin");
}

void SimClients::SendForOneSecond() {
  for (const auto& [name, node] : cluster_->nodes()) {
    v1::ClientCount& count = by_server_[name];
    const int requests = backend_->InRotation(name) && cluster_->Serves(name) ? setup_.requests_per_second : 0;
    const int percent_missing = setup_.release_lacks_pages && node.serves == kSimNew ? 50 : 5;
    uint64_t missing = 0;
    for (int i = 0; i < requests; ++i) missing += chance_->Percent(percent_missing);
    count.set_requests(count.requests() + requests);
    count.set_status_3xx(0);
    count.set_status_4xx(count.status_4xx() + (cluster_->is_database_away ? 0 : missing));
    const int failed_orders = events_->WallNow() >= node.fails_orders_from ? requests / 2 : 0;
    count.set_errors(count.errors() + (cluster_->is_database_away ? requests : failed_orders));
  }
  events_->After(absl::Seconds(1), [this] { SendForOneSecond(); });
}

}  // namespace jettyfleet
