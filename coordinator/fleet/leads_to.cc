#include "coordinator/fleet/leads_to.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

// Its bytes; empty: none.
std::string BytesOf(const std::string& text) {
  in_addr v4 = {};
  if (inet_pton(AF_INET, text.c_str(), &v4) == 1) return std::string(reinterpret_cast<const char*>(&v4), sizeof v4);
  in6_addr v6 = {};
  if (inet_pton(AF_INET6, text.c_str(), &v6) == 1) return std::string(reinterpret_cast<const char*>(&v6), sizeof v6);
  return "";
}

bool IsLoopback(const std::string& address) { return absl::StartsWith(address, "127.") || address == "::1"; }

bool Has(const HostView& host, const std::string& address) {
  const auto& own = host.report.balancer().addresses();
  return std::any_of(own.begin(), own.end(), [&](const std::string& one) { return SameIpAddress(one, address); });
}

bool TellsAddresses(const ClusterView& view, const std::string& node) {
  const auto host = view.nodes.find(node);
  return host != view.nodes.end() && host->second.connected && !host->second.report.balancer().addresses().empty();
}

}  // namespace

std::string NodeAt(const ClusterView& view, const std::string& balancer, const std::string& address) {
  if (IsLoopback(address)) return view.nodes.contains(balancer) ? balancer : "";
  for (const auto& [name, host] : view.nodes) {
    if (host.connected && Has(host, address)) return name;
  }
  for (const auto& [name, described] : view.description.addresses()) {
    if (SameIpAddress(described, address)) return name;
  }
  return "";
}

bool IsIpAddress(const std::string& text) { return !BytesOf(text).empty(); }

bool SameIpAddress(const std::string& a, const std::string& b) { return IsIpAddress(a) && BytesOf(a) == BytesOf(b); }

Serving LeadsTo(const ClusterView& view, const std::string& balancer, const v1::LbServerFact& server,
                const std::string& node) {
  const std::string described = DescribedAddress(view, node);
  const std::string& address = server.address();
  const bool can_be_set = KindOfBackend(server.backend()).CanSetWeightsAndAddresses();
  // Not every load balancer says where its servers lead. The node verifies each drain in any case.
  if (address.empty() && !can_be_set) return {v1::ANSWER_YES, ""};
  const bool is_its_own = TellsAddresses(view, node) && Has(view.nodes.at(node), address);
  const std::string at = is_its_own ? node : NodeAt(view, balancer, address);
  const std::string whose = at.empty() || at == node ? "" : absl::StrCat(", which is ", at, "'s address");
  if (IsIpAddress(described) && !SameIpAddress(address, described)) {
    return {v1::ANSWER_NO,
            absl::StrCat("leads to ", address.empty() ? "no address" : address, whose, ", but ", node, " is at ",
                         described, can_be_set ? "; run 'jettyfleet route apply --why TEXT', and" : ";",
                         " correct the load balancer's configuration")};
  }
  if (!whose.empty()) {
    return {v1::ANSWER_NO, absl::StrCat("leads to ", address, whose, ", not ", node,
                                        "'s; correct the load balancer's configuration or its name resolution")};
  }
  // Without an address it leads nowhere, which its state tells.
  const bool is_named = server.host_name() == node || (!described.empty() && server.host_name() == described);
  if (address.empty() || at == node || is_named) return {v1::ANSWER_YES, ""};
  if (!described.empty()) {
    return {v1::ANSWER_UNSPECIFIED,
            absl::StrCat("leads to ", address, ", but the description gives the name ", described,
                         "; jettyfleet cannot tell whether they match; use the IP address in the description")};
  }
  if (!TellsAddresses(view, node)) return {v1::ANSWER_YES, ""};
  return {v1::ANSWER_UNSPECIFIED,
          absl::StrCat(
              "leads to ", address, ", which is not one of ", node,
              "'s own addresses; if this address is forwarded to the node, add this to the description: addresses: {",
              node, ": ", address, "}")};
}

bool LeadsElsewhere(const ClusterView& view, const std::string& balancer, const v1::LbServerFact& server) {
  return !server.address().empty() && NodeAt(view, balancer, server.address()).empty() &&
         std::all_of(view.nodes.begin(), view.nodes.end(),
                     [&view](const auto& node) { return TellsAddresses(view, node.first); });
}

}  // namespace jettyfleet
