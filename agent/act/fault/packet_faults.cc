#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/act/fault/faults.h"
#include "agent/act/fault/packet_filter.h"
#include "agent/act/outcome.h"
#include "agent/addresses.h"
#include "agent/sockets/listeners.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

// Empty: the unit alone listens on the port.
std::string WhyNotItsPort(const v1::BlackholePort& act, const std::string& control_group, const HostPaths& paths) {
  const absl::StatusOr<std::vector<Listener>> listeners = DumpListeners();
  if (!listeners.ok()) return OneLine(absl::string_view(listeners.status().message()));
  bool any = false;
  for (const Listener& listener : *listeners) {
    if (listener.port != act.port()) continue;
    any = true;
    const v1::Answer owned = OwnedByControlGroup(listener, control_group, paths.groups);
    if (owned == v1::ANSWER_UNSPECIFIED) return absl::StrCat("cannot find out which unit listens on port ", act.port());
    if (owned == v1::ANSWER_NO) return absl::StrCat("port ", act.port(), " is used by a process outside ", act.unit());
  }
  return any ? "" : absl::StrCat("nothing listens on port ", act.port(), " of this host");
}

std::vector<std::string> PeersOf(const v1::PartitionNode& act) {
  std::vector<std::string> peers;
  for (const std::string& peer : act.peers()) peers.push_back(CanonicalAddress(peer));
  std::sort(peers.begin(), peers.end());
  return peers;
}

// Empty: none of these is one that must stay reachable.
std::string WhyNotThese(const std::vector<std::string>& peers, const ActorOptions& options) {
  const std::string coordinator =
      CanonicalAddress(options.coordinator_address ? options.coordinator_address() : std::string());
  if (coordinator.empty())
    return "the coordinator's address is not known, so the fault might cut off the coordinator as well";
  const absl::StatusOr<std::set<std::string>> own = OwnAddresses();
  if (!own.ok()) return OneLine(absl::string_view(own.status().message()));
  for (const std::string& peer : peers) {
    if (peer == coordinator) return absl::StrCat(peer, " is also the coordinator's address, so it must not be blocked");
    if (own->count(peer) > 0) return absl::StrCat(peer, " is this host's own address, not a peer's");
  }
  return "";
}

using Server = std::pair<std::string, uint16_t>;  // address, port

constexpr std::size_t kMostStores = 64;
// ssh, pcsd, pacemaker-remote, corosync-qnetd, dlm: a cluster or its administrator may need each of them.
constexpr uint16_t kNeverBlocked[] = {22, 2224, 3121, 5403, 21064};

std::string TextOf(const Server& server) {
  const bool is_v6 = server.first.find(':') != std::string::npos;
  return absl::StrCat(is_v6 ? "[" : "", server.first, is_v6 ? "]:" : ":", server.second);
}

// Empty: these may be blocked. Then `servers` has each once, in order.
std::string ReadServers(const v1::BlockStore& act, const ActorOptions& options, std::vector<Server>* servers) {
  std::set<Server> all;
  const std::string coordinator =
      CanonicalAddress(options.coordinator_address ? options.coordinator_address() : std::string());
  for (const v1::StoreEndpoint& store : act.stores()) {
    const std::string address = CanonicalAddress(store.address());
    if (address.empty()) {
      return absl::StrCat("field stores: '", store.address().substr(0, 100), "' is not an IPv4 or IPv6 address");
    }
    if (store.port() < 1 || store.port() > 65535) return absl::StrCat("field stores: invalid port ", store.port());
    const Server server(address, static_cast<uint16_t>(store.port()));
    if (std::count(std::begin(kNeverBlocked), std::end(kNeverBlocked), server.second) > 0) {
      return absl::StrCat(
          "port ", server.second,
          " was given as the session store's port, but cannot be blocked: the cluster or its administrator needs that "
          "port");
    }
    for (const std::string& known : options.stager.coordinators) {
      if (address == coordinator && absl::EndsWith(known, absl::StrCat(":", server.second))) {
        return absl::StrCat(TextOf(server), " is the coordinator's own address and port");
      }
    }
    all.insert(server);
  }
  if (all.empty() || all.size() > kMostStores) {
    return absl::StrCat("field stores has ", all.size(), " entries: it must be 1 to ", kMostStores);
  }
  servers->assign(all.begin(), all.end());
  return "";
}

// `host` came from a configuration.
std::vector<std::string> LookUpCommand(const std::string& host) { return {"getent", "ahosts", "--", host}; }

// "HOST:PORT" or "[V6]:PORT" as jettyfleet-inspect writes it; an empty host: it is none.
std::pair<std::string, uint32_t> SplitAddress(absl::string_view text) {
  const std::size_t colon = text.rfind(':');
  uint32_t port = 0;
  if (colon == text.npos || !absl::SimpleAtoi(text.substr(colon + 1), &port) || port < 1 || port > 65535) return {};
  absl::string_view host = text.substr(0, colon);
  if (absl::ConsumePrefix(&host, "[")) absl::ConsumeSuffix(&host, "]");
  return {std::string(host), port};
}

}  // namespace

Task<v1::ActionResult> BlackholePort(FaultHands& hands, v1::BlackholePort act) {
  Tools& tools = hands.cib.tools();
  const absl::Status filter = co_await CheckPacketFilter(tools);
  if (!filter.ok()) co_return Refused(filter);
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(tools, act.unit());
  if (!unit.ok()) co_return Refused(unit.status());
  const std::string why_not = WhyNotItsPort(act, unit->control_group, hands.options.paths);
  if (!why_not.empty()) co_return Refused(why_not);
  const v1::LeaseRecord wanted =
      FaultRecord(hands, HostFault::kPortBlackhole, act.lease_id(), absl::StrCat(act.unit(), ":", act.port()));
  const FaultAct drop = [&](const v1::LeaseRecord&) {
    return DropToPort(tools, act.lease_id(), static_cast<uint16_t>(act.port()));
  };
  co_return co_await BreakOnLease(hands, act.unit(), /*fenced=*/"", wanted, FromProto(act.duration()), drop);
}

Task<v1::ActionResult> PartitionNode(FaultHands& hands, v1::PartitionNode act) {
  Tools& tools = hands.cib.tools();
  const absl::Status filter = co_await CheckPacketFilter(tools);
  if (!filter.ok()) co_return Refused(filter);
  const std::vector<std::string> peers = PeersOf(act);
  const std::string why_not = WhyNotThese(peers, hands.options);
  if (!why_not.empty()) co_return Refused(why_not);
  const v1::LeaseRecord wanted =
      FaultRecord(hands, HostFault::kPeerPartition, act.lease_id(), absl::StrJoin(peers, " "));
  const FaultAct drop = [&](const v1::LeaseRecord&) { return DropPeers(tools, act.lease_id(), peers); };
  co_return co_await BreakOnLease(hands, /*unit=*/"", hands.options.node, wanted, FromProto(act.duration()), drop);
}

Task<v1::ActionResult> BlockStore(FaultHands& hands, v1::BlockStore act) {
  Tools& tools = hands.cib.tools();
  const absl::Status filter = co_await CheckPacketFilter(tools);
  if (!filter.ok()) co_return Refused(filter);
  std::vector<Server> servers;
  const std::string why_not = ReadServers(act, hands.options, &servers);
  if (!why_not.empty()) co_return Refused(why_not);
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(tools, act.unit());
  if (!unit.ok()) co_return Refused(unit.status());
  const std::string target =
      absl::StrJoin(servers, " ", [](std::string* out, const Server& server) { out->append(TextOf(server)); });
  const v1::LeaseRecord wanted = FaultRecord(hands, HostFault::kStoreOutage, act.lease_id(), target);
  const FaultAct drop = [&](const v1::LeaseRecord&) { return DropToServers(tools, act.lease_id(), servers); };
  co_return co_await BreakOnLease(hands, act.unit(), /*fenced=*/"", wanted, FromProto(act.duration()), drop);
}

Task<absl::StatusOr<std::vector<v1::StoreEndpoint>>> FindStores(Tools& tools, v1::ResourceInspection seen) {
  std::set<std::pair<std::string, uint32_t>> found;
  for (const v1::StoreFact& store : seen.stores()) {
    const std::pair<std::string, uint32_t> address = SplitAddress(store.address());
    if (address.first.empty()) continue;  // a directory, or not known
    const CommandResult looked_up = co_await tools.Run(LookUpCommand(address.first));
    if (!looked_up.Worked()) {
      co_return absl::UnavailableError(
          absl::StrCat("the session store's address ", store.address(), ": getent: ", WhyItFailed(looked_up)));
    }
    for (const absl::string_view line : absl::StrSplit(looked_up.out, '\n', absl::SkipWhitespace())) {
      const std::string ip = CanonicalAddress(std::string(line.substr(0, line.find(' '))));
      if (!ip.empty()) found.emplace(ip, address.second);
    }
  }
  if (found.empty()) {
    const std::string& why = seen.sessions().error();
    if (!why.empty()) co_return absl::UnavailableError(absl::StrCat("the session store is unknown: ", OneLine(why)));
    const std::string& store = seen.sessions().store();
    co_return absl::FailedPreconditionError(
        absl::StrCat("the application does not keep its sessions in a network session store",
                     store.empty() ? "" : absl::StrCat(" (", store, ")")));
  }
  std::vector<v1::StoreEndpoint> stores;
  for (const auto& [ip, port] : found) {
    stores.emplace_back().set_address(ip);
    stores.back().set_port(port);
  }
  co_return stores;
}

}  // namespace jettyfleet
