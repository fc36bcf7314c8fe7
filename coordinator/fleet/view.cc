#include "coordinator/fleet/view.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {
namespace {

// The DC that this host's own view names, when that view has quorum by both sources; else empty.
absl::string_view QuorateClaim(const HostView& host) {
  if (!host.connected) return "";
  const v1::ClusterFact& fact = host.report.cluster();
  const bool quorate = fact.connected() == v1::ANSWER_YES && fact.dc_present() == v1::ANSWER_YES &&
                       fact.dc_with_quorum() == v1::ANSWER_YES && fact.quorum().quorate() == v1::ANSWER_YES;
  return quorate ? absl::string_view(fact.dc()) : "";
}

}  // namespace

std::string QuorateDc(const ClusterView& view) {
  absl::string_view dc;
  for (const auto& [name, host] : view.nodes) {
    const absl::string_view claim = QuorateClaim(host);
    if (claim.empty()) continue;
    if (!dc.empty() && dc != claim) return "";
    dc = claim;
  }
  // The claim counts only when the DC itself is heard and makes it too: actions go to its agent.
  const auto own = view.nodes.find(std::string(dc));
  if (own == view.nodes.end() || QuorateClaim(own->second) != dc) return "";
  return own->first;
}

bool IsHeard(const ClusterView& view) {
  const auto is_connected = [](const auto& entry) { return entry.second.connected; };
  return std::any_of(view.nodes.begin(), view.nodes.end(), is_connected) ||
         std::any_of(view.load_balancers.begin(), view.load_balancers.end(), is_connected);
}

v1::Answer HasQuorum(const ClusterView& view, absl::Time since) {
  std::set<absl::string_view> quorate;
  bool without = false;
  std::size_t stopped = 0;
  for (const auto& [name, host] : view.nodes) {
    if (!host.connected || host.fresh.cluster < since) continue;
    const v1::ClusterFact& fact = host.report.cluster();
    if (const absl::string_view dc = QuorateClaim(host); !dc.empty()) quorate.insert(dc);
    without |= fact.dc_with_quorum() == v1::ANSWER_NO || fact.quorum().quorate() == v1::ANSWER_NO;
    if (fact.connected() == v1::ANSWER_NO) ++stopped;
  }
  if (quorate.size() == 1) return v1::ANSWER_YES;
  const bool none = without || (stopped > 0 && stopped == view.nodes.size());
  return none && quorate.empty() ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED;
}

std::string DcClaims(const ClusterView& view) {
  std::vector<std::string> claims;
  for (const auto& [name, host] : view.nodes) {
    const v1::ClusterFact& fact = host.report.cluster();
    if (!host.connected) {
      claims.push_back(absl::StrCat(name, "'s agent is not connected"));
    } else if (fact.dc_present() == v1::ANSWER_YES) {
      const bool quorum = fact.dc_with_quorum() == v1::ANSWER_YES && fact.quorum().quorate() == v1::ANSWER_YES;
      claims.push_back(absl::StrCat(name, " names ", fact.dc(), quorum ? " with quorum" : " WITHOUT quorum"));
    } else if (fact.connected() == v1::ANSWER_NO) {
      claims.push_back(absl::StrCat("cluster services are not running on ", name));
    } else if (fact.connected() == v1::ANSWER_YES) {
      claims.push_back(absl::StrCat(name, " names no DC"));
    } else {
      claims.push_back(
          absl::StrCat(name, " cannot tell which node is DC", fact.error().empty() ? "" : ": ", fact.error()));
    }
  }
  return absl::StrCat("no DC with quorum can be reached (",
                      claims.empty() ? "no agent is known" : absl::StrJoin(claims, ", "),
                      "); run 'pcs status' and 'systemctl status jettyfleet-agent' on the nodes");
}

std::string QuorumWithoutDc(const ClusterView& view, absl::Time since) {
  const bool has_quorum = HasQuorum(view, since) == v1::ANSWER_YES;
  return absl::StrCat(has_quorum ? "the connected nodes have quorum, but " : "", DcClaims(view));
}

std::string WhyNotConnected(const ClusterView& view, const HostView& host) {
  if (host.obeys_epoch == 0) {
    return "its agent is not connected, so its state is unknown; run 'systemctl status jettyfleet-agent' on that host";
  }
  return absl::StrCat(
      "its agent accepts only another coordinator. This coordinator's journal is new or outdated (epoch ", view.epoch,
      "): check that the disk with its state directory is mounted. Only if the other coordinator is permanently lost, "
      "run 'jettyfleet takeover ",
      view.cluster, " --why REASON'");
}

std::string PrimitiveOf(const std::string& instance) { return instance.substr(0, instance.find(':')); }

}  // namespace jettyfleet
