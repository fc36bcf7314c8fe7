#include "coordinator/fleet/host_news.h"

#include "absl/strings/str_cat.h"
#include "common/unit_process.h"
#include "coordinator/fleet/membership.h"

namespace jettyfleet {
namespace {

void AddUnits(const v1::HostChange& change, const HostView& known, std::vector<HostNews>* news) {
  for (const v1::UnitFact& unit : change.units()) {
    std::string was = "unknown";
    bool had_process = false;
    for (const v1::UnitFact& before : known.report.units()) {
      if (before.unit() != unit.unit() || before.active_state().empty()) continue;
      was = before.active_state();
      had_process = before.main_pid() != 0;
    }
    const std::string is = unit.active_state().empty() ? "unknown" : unit.active_state();
    if (was == "active" && is == was && had_process && HasFailedProcess(unit)) {
      news->push_back(
          {known.host, absl::StrCat("unit ", unit.unit(), ": active -> process ended (", unit.result(), ")")});
    }
    if (was == is) continue;
    news->push_back({known.host, absl::StrCat("unit ", unit.unit(), ": ", was, " -> ", is,
                                              is == "failed" ? absl::StrCat(" (", unit.result(), ")") : "")});
  }
}

void AddPorts(const v1::HostChange& change, const HostView& known, std::vector<HostNews>* news) {
  for (const v1::PortFact& port : change.ports()) {
    for (const v1::PortFact& before : known.report.ports()) {
      const bool is_it = before.resource() == port.resource() && before.port() == port.port();
      if (!is_it || before.bound() == port.bound() || port.bound() == v1::ANSWER_UNSPECIFIED) continue;
      news->push_back({known.host, absl::StrCat("port ", port.port(), " of ", port.resource(), ": ",
                                                port.bound() == v1::ANSWER_YES ? "bound" : "no longer bound")});
    }
  }
}

// Whoever did it: an operator, or an operation, whose own records say so.
void AddNode(const v1::ClusterNodeFact& node, const v1::ClusterNodeFact& before, std::vector<HostNews>* news) {
  const auto add = [&node, news](bool is, bool was, const char* what) {
    if (is != was) news->push_back({node.name(), absl::StrCat("the node is ", is ? "" : "no longer ", what)});
  };
  add(node.standby(), before.standby(), "in standby");
  add(node.maintenance(), before.maintenance(), "in maintenance");
  add(node.online(), before.online(), "online");
}

void AddCluster(const v1::ClusterFact& cluster, const HostView& known, std::vector<HostNews>* news) {
  const v1::ClusterFact& was = known.report.cluster();
  if (cluster.dc() != was.dc()) {
    news->push_back({known.host, absl::StrCat("DC as seen here: ", was.dc().empty() ? "none" : was.dc(), " -> ",
                                              cluster.dc().empty() ? "none" : cluster.dc())});
  }
  if (cluster.dc() != known.host) return;
  for (const v1::ClusterNodeFact& node : cluster.nodes()) {
    if (const v1::ClusterNodeFact* const before = FindMember(was.nodes(), node.name())) AddNode(node, *before, news);
  }
}

bool Has(const v1::CibFact& cib, const std::string& location) {
  return FindBy(cib.locations(), &v1::LocationFact::id, location) != nullptr;
}

// Bans and preferences of operators.
void AddLocations(const v1::CibFact& cib, const HostView& known, std::vector<HostNews>* news) {
  const v1::CibFact& was = known.report.cib();
  if (known.report.cluster().dc() != known.host || !cib.error().empty() || !was.error().empty()) return;
  for (const v1::LocationFact& location : cib.locations()) {
    if (Has(was, location.id())) continue;
    news->push_back({location.node().empty() ? known.host : location.node(),
                     absl::StrCat("location constraint ", location.id(), " of ", location.resource(), ", score ",
                                  location.score(), ", was added")});
  }
  for (const v1::LocationFact& location : was.locations()) {
    if (Has(cib, location.id())) continue;
    news->push_back({location.node().empty() ? known.host : location.node(),
                     absl::StrCat("location constraint ", location.id(), " was removed")});
  }
}

}  // namespace

std::vector<HostNews> NewsIn(const v1::HostChange& change, const HostView& known) {
  std::vector<HostNews> news;
  AddUnits(change, known, &news);
  AddPorts(change, known, &news);
  for (const v1::EvidenceFact& evidence : change.evidence()) {
    news.push_back({known.host, absl::StrCat(evidence.unit(), " was active but did not respond correctly (",
                                             evidence.why(), "); run 'jettyfleet evidence show ", evidence.id(), "@",
                                             known.host, "' to see ", evidence.thread_dumps(), " thread dumps")});
  }
  if (change.has_cluster() && known.report.has_cluster()) AddCluster(change.cluster(), known, &news);
  if (change.has_cib() && known.report.has_cib()) AddLocations(change.cib(), known, &news);
  return news;
}

}  // namespace jettyfleet
