#include "tests/coordinator/rolling/real_traffic/model_site.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

constexpr int kModelUsers = 20;
constexpr int kProbeRequestsPerSecond = 50;
constexpr uint64_t kHaproxyWindow = 512;

std::string NodeName(int node) { return absl::StrCat("node-0", node + 1); }
std::string BalancerName(int balancer) { return absl::StrCat("lb-0", balancer + 1); }

uint64_t DivideRoundingUp(uint64_t a, uint64_t b) { return (a + b - 1) / b; }

void CountResponse(const ModelResponse& response, v1::LbServerFact* server, uint64_t* time_sum) {
  v1::ClientCount* const count = server->mutable_clients();
  server->set_current_sessions(server->current_sessions() - 1);
  count->set_errors(count->errors() + (response.status / 100 == 5) + response.is_counted_twice);
  // HAProxy answers with a 504 itself, and counts neither a response nor its time for the server.
  if (response.status == 504) return;
  count->set_responses(count->responses() + 1);
  count->set_status_3xx(count->status_3xx() + (response.status / 100 == 3));
  count->set_status_4xx(count->status_4xx() + (response.status / 100 == 4));
  if (count->responses() > kHaproxyWindow) *time_sum -= DivideRoundingUp(*time_sum, kHaproxyWindow);
  *time_sum += static_cast<uint64_t>(response.ms);
  count->set_response_ms(DivideRoundingUp(*time_sum, std::min(count->responses(), kHaproxyWindow)));
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const std::optional<AwaitedRealTraffic>& awaited) {
  return awaited.has_value() ? out << awaited->node << ": " << awaited->what : out;
}

ModelSite::ModelSite(ModelSetup setup)
    : setup_(std::move(setup)),
      generator_(setup_.seed),
      nodes_(setup_.nodes),
      clients_(setup_.clients),
      probe_users_(kModelUsers),
      time_sums_(setup_.balancers, std::vector<uint64_t>(setup_.nodes)),
      node_counts_(setup_.nodes) {
  operation.spec.set_resource("shop");
  operation.spec.mutable_budget()->set_slower_percent(50);
  *operation.spec.mutable_rollout()->mutable_bake() = ToProto(absl::Seconds(setup_.bake_seconds));
  operation.spec.mutable_rollout()->set_bake_may_end_early(setup_.is_bake_default);
  operation.policy = PolicyOf(operation.spec);
  view.description.add_resources()->set_name("shop");
  if (setup_.is_counted_by_nodes) {
    view.description.mutable_resources(0)->mutable_health()->set_path("/health");
    view.description.mutable_traffic()->set_url(setup_.tests_health_page ? "http://lb-01/health" : "http://lb-01/");
  }
  for (int node = 0; node < setup_.nodes; ++node) operation.instance_nodes.push_back(NodeName(node));
  operation.nodes = operation.instance_nodes;
  operation.planned = true;
  for (int i = 0; i < setup_.balancers; ++i) {
    v1::LoadBalancerDescription* const described = view.description.add_load_balancers();
    described->set_host(BalancerName(i));
    described->set_backend("web");
    described->set_resource("shop");
    HostView& balancer = view.load_balancers[BalancerName(i)];
    balancer.connected = true;
    for (const std::string& node : operation.instance_nodes) {
      (*described->mutable_servers())[node] = node;
      v1::LbServerFact* const server = balancer.report.add_lb_servers();
      server->set_backend("web");
      server->set_server(node);
      server->set_balance(setup_.affinity == ModelSetup::Affinity::kAddress ? "source" : "roundrobin");
      server->mutable_clients()->set_status_3xx(0);
      server->mutable_clients()->set_status_4xx(0);
      if (setup_.affinity == ModelSetup::Affinity::kCookie) server->set_cookie(absl::StrCat("s-", node));
    }
  }
  for (int i = 0; i < setup_.open_pages; ++i) open_pages_.push_back({.node = i % setup_.nodes, .is_open_page = true});
  traffic.users.resize(kModelUsers);
  traffic.windows[""].set_p50_us(2000);
  // An agent also reports HAProxy's counters of some minutes earlier.
  for (auto& [name, balancer] : view.load_balancers) {
    for (v1::LbServerFact& server : *balancer.report.mutable_lb_servers())
      *server.mutable_clients_before() = server.clients();
  }
  for (int second = 0; second < setup_.seconds_before; ++second) {
    now_ += absl::Seconds(1);
    FinishSlowRequests();
    SendRealRequests();
  }
}

void ModelSite::RollOut() {
  while (operation.visits.size() < nodes_.size() && Problem().empty()) {
    UpdateNextNode();
    Bake();
  }
}

void ModelSite::UpdateNextNode() {
  const int node = static_cast<int>(operation.visits.size());
  NodeVisit& run = operation.visits.emplace_back();
  run.node = NodeName(node);
  run.step = v1::NODE_STEP_BASELINE;
  if (!traffic.may_next_node_follow) RunSeconds(8);
  run.step = v1::NODE_STEP_DRAIN;
  nodes_[node].is_draining = true;
  RunSeconds(setup_.seconds_draining);
  nodes_[node].is_draining = false;
  run.step = v1::NODE_STEP_MAINT;
  SetOut(node, true);
  const absl::Time stop_at = now_ + kLongerForRealTraffic;
  for (; traffic.first_verdict_awaits.has_value() && now_ < stop_at && Problem().empty();
       ++seconds_before_second_stop) {
    RunSecond();
  }
  run.step = v1::NODE_STEP_LEAVE;
  RunSeconds(setup_.seconds_out);
  SetOut(node, false);
  ++nodes_[node].restarts;
  nodes_[node].returned_at = now_;
  run.step = v1::NODE_STEP_LB_READY;
  run.entered[v1::NODE_STEP_LB_READY] = now_;
  for (const auto& [resource, nodes] : operation.others) run.others[resource].reached[v1::NODE_STEP_HTTP_READY] = now_;
  RunSeconds(3);
  run.ended = true;
  run.ended_at = now_;
  // The engine replaces half of the probe's users, so that some reach the returned node.
  for (int user = node % 2; user < kModelUsers; user += 2) probe_users_[user] = {};
  watch_.Update(operation, ObservedView(), now_, &traffic);
}

int ModelSite::Bake() {
  const absl::Time end = WatchedUntil(operation);
  int seconds = 0;
  const auto& awaited = traffic.real_traffic_awaits;
  while (Problem().empty() &&
         (awaited.has_value() ? now_ < end + awaited->longest : now_ < end && !traffic.may_next_node_follow)) {
    RunSecond();
    ++seconds;
  }
  return seconds;
}

void ModelSite::RunSeconds(int seconds) {
  for (int i = 0; i < seconds && Problem().empty(); ++i) RunSecond();
}

void ModelSite::RunWithAllNodesDown(int seconds) {
  for (const bool are_down : {true, false}) {
    are_all_down_ = are_down;
    for (auto& [name, balancer] : view.load_balancers) {
      for (v1::LbServerFact& server : *balancer.report.mutable_lb_servers()) {
        server.set_is_down(are_down ? v1::ANSWER_YES : v1::ANSWER_NO);
      }
    }
    if (are_down) RunSeconds(seconds);
  }
}

std::string ModelSite::Problem() const {
  const v1::RealTrafficReport* const worse =
      FindBy(traffic.real_traffic, &v1::RealTrafficReport::verdict, v1::RealTrafficReport::VERDICT_WORSE);
  return worse == nullptr ? "" : worse->reason();
}

double ModelSite::Random() { return static_cast<double>(generator_() >> 11) * 0x1p-53; }

int ModelSite::NodeOfAddress(uint64_t address) const {
  for (std::minstd_rand hash(address);;) {
    const int node = static_cast<int>(hash() % nodes_.size());
    if (!nodes_[node].is_out && !nodes_[node].is_draining) return node;
  }
}

void ModelSite::Send(Client* client, bool is_probe) {
  if (are_all_down_) return;
  const bool is_bound = client->node >= 0 && setup_.affinity != ModelSetup::Affinity::kNone;
  bool has_lost_session =
      is_bound && (nodes_[client->node].is_out || nodes_[client->node].restarts != client->restarts_seen);
  const bool is_by_address = setup_.affinity == ModelSetup::Affinity::kAddress;
  const bool is_balanced = !is_bound || is_by_address || nodes_[client->node].is_out;
  if (is_by_address) {
    uint64_t& address = is_probe ? probe_address_ : client->address;
    if (address == 0) address = generator_();
    const int earlier_node = std::exchange(client->node, NodeOfAddress(address));
    // A client returns to its first node as soon as that serves again, and leaves its session behind.
    has_lost_session = has_lost_session || (is_bound && client->node != earlier_node);
  } else if (is_balanced) {
    do {
      client->node = static_cast<int>(balanced_++ % nodes_.size());
    } while (nodes_[client->node].is_out || nodes_[client->node].is_draining);
  }
  const Node& node = nodes_[client->node];
  client->restarts_seen = node.restarts;
  if (client->is_open_page && has_lost_session) client->is_stale = true;
  const ModelRequest request = {.node = client->node,
                                .is_updated = node.restarts > 0,
                                .seconds_since_return = static_cast<int>(absl::ToInt64Seconds(now_ - node.returned_at)),
                                .has_lost_session = has_lost_session,
                                .is_from_stale_page = client->is_stale,
                                .is_from_bot = client->is_bot,
                                .earlier_requests = client->requests++,
                                .chance = Random()};
  const ModelResponse response =
      is_probe ? ModelResponse{.ms = setup_.test_ms ? setup_.test_ms(request) : 2} : setup_.respond(request);
  client->last_ms = response.ms;
  const bool is_slow = response.ms >= 1000;
  failed += request.is_updated && !client->is_bot && (response.status >= 300 || response.hangs || is_slow);
  requests_to_first_node += request.is_updated && !is_probe && client->node == 0;
  const int balancer = is_probe ? 0 : static_cast<int>(generator_() % setup_.balancers);
  v1::LbServerFact* const server = view.load_balancers[BalancerName(balancer)].report.mutable_lb_servers(client->node);
  server->set_current_sessions(server->current_sessions() + 1 + response.repeats);
  server->mutable_clients()->set_requests(server->clients().requests() + 1 + response.repeats);
  for (int i = 0; i < response.repeats; ++i) CountResponse(response, server, &time_sums_[balancer][client->node]);
  server->mutable_clients()->set_balanced(server->clients().balanced() + is_balanced);
  v1::ResponseFact& at_node = node_counts_[client->node];
  if (is_probe && setup_.tests_health_page) {
    at_node.set_checks(at_node.checks() + 1);
  } else {
    const bool is_for_test_page = is_probe || client->requests % setup_.requests_per_test_page == 0;
    at_node.set_test_path_requests(at_node.test_path_requests() + is_for_test_page);
    at_node.set_open_requests(at_node.open_requests() + 1 + response.repeats);
    for (int i = response.hangs || is_slow ? 1 : 0; i <= response.repeats; ++i) CountAtNode(client->node, response);
  }
  if (response.hangs) return;
  if (!is_slow) return CountResponse(response, server, &time_sums_[balancer][client->node]);
  slow_requests_.push_back({now_ + absl::Milliseconds(response.ms), balancer, client->node, response});
}

void ModelSite::CountAtNode(int node, const ModelResponse& response) {
  v1::ResponseFact& counts = node_counts_[node];
  counts.set_open_requests(counts.open_requests() - 1);
  counts.set_responses(counts.responses() + 1);
  counts.set_status_3xx(counts.status_3xx() + (response.status / 100 == 3));
  counts.set_status_4xx(counts.status_4xx() + (response.status / 100 == 4));
  counts.set_status_404(counts.status_404() + (response.status == 404));
  counts.set_status_5xx(counts.status_5xx() + (response.status / 100 == 5));
  counts.set_response_time_us(counts.response_time_us() + static_cast<uint64_t>(response.ms * 1000));
  counts.set_slow_responses(counts.slow_responses() + (response.ms > 2000));
}

ClusterView ModelSite::ObservedView() const {
  ClusterView seen = view;
  if (!setup_.is_counted_by_nodes) return seen;
  for (auto& [name, balancer] : seen.load_balancers) {
    for (v1::LbServerFact& server : *balancer.report.mutable_lb_servers()) {
      server.clear_clients();
      server.clear_clients_before();
      server.clear_cookie();
    }
  }
  for (int node = 0; node < setup_.nodes; ++node) {
    HostView& host = seen.nodes[NodeName(node)];
    host.host = NodeName(node);
    host.connected = host.counts_responses = true;
    host.fresh.responses = now_ + absl::Microseconds(setup_.do_counts_arrive_one_by_one ? node : 0);
    *host.report.add_responses() = node_counts_[node];
    host.report.mutable_responses(0)->set_resource("shop");
    if (change_node) change_node(&host);
  }
  return seen;
}

void ModelSite::ShowNodesOneByOne(const ClusterView& seen) {
  last_seen_.description = seen.description;
  last_seen_.load_balancers = seen.load_balancers;
  std::vector<std::string> order = operation.nodes;
  std::rotate(order.begin(), order.begin() + static_cast<int>(generator_() % order.size()), order.end());
  for (const std::string& node : order) {
    last_seen_.nodes[node] = seen.nodes.at(node);
    if (last_seen_.nodes.size() == order.size()) watch_.Update(operation, last_seen_, now_, &traffic);
  }
}

void ModelSite::FinishSlowRequests() {
  std::erase_if(slow_requests_, [this](const SlowRequest& request) {
    if (request.ends_at > now_) return false;
    CountAtNode(request.node, request.response);
    auto& report = view.load_balancers[BalancerName(request.balancer)].report;
    CountResponse(request.response, report.mutable_lb_servers(request.node),
                  &time_sums_[request.balancer][request.node]);
    return true;
  });
}

void ModelSite::SendRealRequests() {
  if (setup_.busy_seconds < 1) {
    // Such rare requests would otherwise keep in step with the probe's, and all reach the same node.
    balanced_ += generator_() % nodes_.size();
    if (Random() >= setup_.busy_seconds) return;
  }
  if (Random() < setup_.bot_seconds) bot_requests_due_ += Random() < 0.04 ? 12 : 1;
  const int between_pairs = setup_.seconds_between_bot_pairs;
  if (between_pairs > 0 && absl::ToUnixSeconds(now_) % between_pairs == 0) bot_requests_due_ += 2;
  int bot_requests = std::min(bot_requests_due_, 5);
  bot_requests_due_ -= bot_requests;
  for (int left = setup_.requests_per_second + bot_requests; left > 0; --left) {
    if (Random() * left < bot_requests) {
      --bot_requests;
      Client bot = {.is_bot = true};
      Send(&bot, /*is_probe=*/false);
      continue;
    }
    Client& client = clients_[generator_() % clients_.size()];
    if (Random() * setup_.session_requests < 1) client = {};
    Send(&client, /*is_probe=*/false);
  }
  for (Client& page : open_pages_) {
    if (Random() * setup_.poll_seconds < 1) Send(&page, /*is_probe=*/false);
  }
}

void ModelSite::SendProbeRequests(int count) {
  for (int i = 0; i < count; ++i) {
    const std::size_t user = probe_requests_++ % kModelUsers;
    Send(&probe_users_[user], /*is_probe=*/true);
    traffic.users[user].cookies = absl::StrCat("JSESSIONID=abc; SERVER=s-", NodeName(probe_users_[user].node));
    ++traffic.users[user].requests;
    if (setup_.test_ms && !are_all_down_) {
      ++traffic.users[user].answers;
      traffic.users[user].response_time += absl::Milliseconds(probe_users_[user].last_ms);
    }
    traffic.windows[""].set_requests(probe_requests_);
    traffic.users[user].failures += are_all_down_;
    traffic.windows[""].set_failures(traffic.windows[""].failures() + are_all_down_);
  }
}

void ModelSite::RunSecond() {
  if (setup_.reload_every_seconds > 0 && ++seconds_ % setup_.reload_every_seconds == 0) {
    for (v1::LbServerFact& server : *view.load_balancers[BalancerName(0)].report.mutable_lb_servers()) {
      server.clear_clients();
      server.mutable_clients()->set_status_3xx(0);
      server.mutable_clients()->set_status_4xx(0);
    }
    time_sums_[0].assign(nodes_.size(), 0);
  }
  traffic.windows[""].set_sessions_lost(traffic.windows[""].sessions_lost() + lost_test_sessions_per_second);
  const int limit = static_cast<int>(traffic.test_rate_limits["shop"]);
  const int probe_rate = limit > 0 ? std::min(limit, kProbeRequestsPerSecond) : kProbeRequestsPerSecond;
  // The probe goes on for up to 100 ms while HAProxy's counters travel to the coordinator.
  const int late = static_cast<int>(generator_() % (probe_rate / 10 + 1));
  FinishSlowRequests();
  SendRealRequests();
  SendProbeRequests(probe_rate - late);
  now_ += absl::Seconds(1);
  for (auto& [name, balancer] : view.load_balancers) balancer.fresh.lb_servers = now_;
  const ClusterView seen = ObservedView();
  SendProbeRequests(late);
  if (setup_.do_counts_arrive_one_by_one) ShowNodesOneByOne(seen);
  watch_.Update(operation, seen, now_, &traffic);
}

void ModelSite::SetOut(int node, bool is_out) {
  nodes_[node].is_out = is_out;
  for (auto& [name, balancer] : view.load_balancers) {
    balancer.report.mutable_lb_servers(node)->set_admin_state(is_out ? v1::LbServerFact::ADMIN_STATE_MAINT
                                                                     : v1::LbServerFact::ADMIN_STATE_READY);
  }
}

}  // namespace jettyfleet
