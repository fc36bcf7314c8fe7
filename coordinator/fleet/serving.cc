#include "coordinator/fleet/serving.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/haproxy/server_state.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

constexpr int kShownJournalLines = 3;

Serving PortServes(const v1::PortFact* fact, uint32_t port) {
  if (fact == nullptr || fact->bound() == v1::ANSWER_UNSPECIFIED) {
    const std::string why = fact == nullptr ? "" : fact->error();
    return {v1::ANSWER_UNSPECIFIED,
            absl::StrCat("port ", port, " could not be observed", why.empty() ? "" : ": ", why)};
  }
  if (fact->bound() == v1::ANSWER_NO) return {v1::ANSWER_NO, absl::StrCat("unit active, port ", port, " not bound")};
  if (fact->bound_by_unit() == v1::ANSWER_YES) return {v1::ANSWER_YES, ""};
  std::string owner;
  for (const v1::ListenerFact& listener : fact->listeners()) {
    if (listener.owned_by_unit() != v1::ANSWER_YES) owner = listener.owner();
  }
  return {fact->bound_by_unit(),
          absl::StrCat("port ", port, " is held by ", owner.empty() ? "an unknown process" : owner,
                       fact->bound_by_unit() == v1::ANSWER_NO ? ", not by the unit" : "")};
}

}  // namespace

v1::Answer TakesTraffic(const v1::LbServerFact& fact) {
  switch (ServerStateOf(fact)) {
    case v1::LbServerFact::SERVER_STATE_IN_SERVICE:
    case v1::LbServerFact::SERVER_STATE_ENABLED:
      return v1::ANSWER_YES;
    case v1::LbServerFact::SERVER_STATE_NOT_CHECKED:
    case v1::LbServerFact::SERVER_STATE_FAILING:
    case v1::LbServerFact::SERVER_STATE_OUT:
      return v1::ANSWER_NO;
    default:
      return v1::ANSWER_UNSPECIFIED;
  }
}

bool ServesClients(const ClusterView& view, const ServerRef& server) {
  if (server.fact == nullptr || TakesTraffic(*server.fact) != v1::ANSWER_YES) return false;
  if (ServerStateOf(*server.fact) == v1::LbServerFact::SERVER_STATE_IN_SERVICE) return true;
  const HostView* const node = ConnectedNode(view, server.node);
  return node != nullptr && HttpHealthy(*node, *server.resource) == v1::ANSWER_YES;
}

v1::Answer IsServerDown(const ClusterView& view, const ServerRef& server) {
  const v1::Answer verdict = server.fact == nullptr ? v1::ANSWER_UNSPECIFIED : server.kind().IsDown(*server.fact);
  if (verdict != v1::ANSWER_UNSPECIFIED || server.kind().ReportsChecksAndTraffic()) return verdict;
  const HostView* const node = ConnectedNode(view, server.node);
  const HostView* const dc = DcView(view);
  const bool is_stopped = node != nullptr
                              ? UnitActive(*node, *server.resource) == v1::ANSWER_NO
                              : dc != nullptr && !HoldsInstance(dc->report.cluster(), *server.resource, server.node);
  const bool is_refused = node != nullptr && HttpHealthy(*node, *server.resource) == v1::ANSWER_NO &&
                          PortsBound(*node, *server.resource) == v1::ANSWER_NO;
  return is_stopped || is_refused ? v1::ANSWER_YES : v1::ANSWER_UNSPECIFIED;
}

std::string StateWords(const v1::LbServerFact& fact) {
  if (!fact.error().empty()) return fact.error();
  if (fact.status().empty()) return "not observed";
  return KindOfBackend(fact.backend()).DescribeState(fact);
}

bool IsSpare(const v1::ResourceDescription& resource, const std::set<std::string>& started, const std::string& node) {
  return resource.clone_max() > 0 && started.size() >= resource.clone_max() && started.count(node) == 0;
}

Serving ServerFits(const v1::LbServerFact& fact, const v1::ResourceDescription& resource,
                   const std::set<std::string>& started, const std::string& node) {
  const ServerState state = ServerStateOf(fact);
  const std::string words = StateWords(fact);
  if (started.count(node) > 0 || state == v1::LbServerFact::SERVER_STATE_UNSPECIFIED ||
      state == v1::LbServerFact::SERVER_STATE_OUT) {
    return {TakesTraffic(fact), words};
  }
  const bool gets_clients =
      state == v1::LbServerFact::SERVER_STATE_IN_SERVICE || state == v1::LbServerFact::SERVER_STATE_NOT_CHECKED;
  if (!gets_clients && IsSpare(resource, started, node)) {
    return {v1::ANSWER_YES, absl::StrCat(words, "; ", node,
                                         " is a spare node: all instances that clone.max allows run on other nodes")};
  }
  return {v1::ANSWER_NO, absl::StrCat("ready (", words, "), but the cluster runs no instance on ", node)};
}

Serving NodeServes(const HostView& host, const v1::ResourceDescription& resource, absl::Time since) {
  if (!host.connected) return {v1::ANSWER_UNSPECIFIED, "its agent is not connected"};
  const v1::UnitFact* const unit = FindBy(host.report.units(), &v1::UnitFact::unit, resource.unit() + ".service");
  if (unit == nullptr || unit->active_state().empty() || host.fresh.units < since) {
    return {v1::ANSWER_UNSPECIFIED,
            unit != nullptr && !unit->error().empty() ? unit->error() : "its unit has not been observed yet"};
  }
  if (unit->active_state() != "active") {
    const std::string result = unit->result().empty() ? "" : absl::StrCat(" (", unit->result(), ")");
    // The end of it: what the unit died of. All of it would fill a screen.
    const auto& lines = unit->journal_tail();
    const auto last = lines.end() - std::min(lines.size(), kShownJournalLines);
    const std::string journal =
        lines.empty() ? "" : absl::StrCat("; journal: ", absl::StrJoin(last, lines.end(), " | "));
    return {v1::ANSWER_NO, absl::StrCat("unit ", unit->unit(), " is ", unit->active_state(), result, journal)};
  }
  for (const uint32_t port : resource.ports()) {
    Serving bound = PortServes(PortOf(host, resource, port), port);
    if (bound.answer != v1::ANSWER_YES) return bound;
  }
  const v1::HttpFact* const http = HttpOf(host, resource);
  if (http == nullptr || host.fresh.http < since) return {v1::ANSWER_UNSPECIFIED, "HTTP has not been checked yet"};
  if (http->healthy() == v1::ANSWER_YES) {
    return {v1::ANSWER_YES,
            absl::StrCat("active, bound, HTTP ", http->status(), " in ", http->latency_us() / 1000.0, " ms")};
  }
  return {http->healthy(),
          absl::StrCat("unit active, port bound, HTTP ",
                       http->error().empty() ? absl::StrCat("answered ", http->status()) : http->error())};
}

}  // namespace jettyfleet
