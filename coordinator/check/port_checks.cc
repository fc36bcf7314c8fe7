#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/certificate_notice.h"
#include "common/proto_time.h"
#include "coordinator/check/check.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"

namespace jettyfleet {
namespace {

bool IsAny(const std::string& address) { return address == "0.0.0.0" || address == "::"; }
bool IsLoopback(const std::string& address) { return absl::StartsWith(address, "127.") || address == "::1"; }

// Java asks for IPv4 by IPv6 sockets, which show ::ffff:192.0.2.1.
std::string Plain(const std::string& address) {
  constexpr char kMapped[] = "::ffff:";
  const std::size_t length = sizeof kMapped - 1;
  const bool mapped = absl::StartsWith(address, kMapped) && absl::StrContains(address, ".");
  return mapped ? address.substr(length) : address;
}

// The resource's ports on one node; empty: not known.
std::vector<v1::PortFact> PortsOn(const CheckInput& input, const v1::ResourceDescription& resource,
                                  const std::string& node) {
  std::vector<v1::PortFact> ports;
  const HostView* const host = FreshHost(input, node, &Freshness::units);
  if (host == nullptr) return ports;
  for (const v1::PortFact& port : host->report.ports()) {
    if (port.resource() != resource.name()) continue;
    ports.push_back(port);
    for (v1::ListenerFact& listener : *ports.back().mutable_listeners()) listener.set_address(Plain(listener.address()));
  }
  return ports;
}

// All that listens on the resource's ports for its own unit.
std::vector<v1::ListenerFact> OwnListeners(const CheckInput& input, const v1::ResourceDescription& resource,
                                           const std::string& node) {
  std::vector<v1::ListenerFact> own;
  for (const v1::PortFact& port : PortsOn(input, resource, node)) {
    for (const v1::ListenerFact& listener : port.listeners()) {
      if (listener.owned_by_unit() == v1::ANSWER_YES) own.push_back(listener);
    }
  }
  return own;
}

// Unknown as long as one port is.
Seen OfPorts(const CheckInput& input, const v1::ResourceDescription& resource, const std::string& node,
             const std::function<Seen(const v1::PortFact&)>& look) {
  const std::vector<v1::PortFact> ports = PortsOn(input, resource, node);
  std::vector<std::string> texts;
  v1::Answer good = v1::ANSWER_YES;
  for (const uint32_t wanted : resource.ports()) {
    const auto port = FindBy(ports, &v1::PortFact::port, wanted);
    const Seen seen = port == nullptr ? NotSeen("not observed") : look(*port);
    texts.push_back(absl::StrCat("port ", wanted, ": ", seen.text));
    if (good != v1::ANSWER_NO && seen.good != v1::ANSWER_YES) good = seen.good;
  }
  return {good, absl::StrJoin(texts, "; ")};
}

// With `look` on every node where an instance is started.
Verdict WhereItRuns(const CheckInput& input, const v1::ResourceDescription& resource,
                    const std::function<Seen(const std::string&)>& look, const std::string& when_good,
                    const std::string& when_bad) {
  const std::vector<std::string> running = RunningNodes(input, resource);
  if (running.empty()) return Unknown("no instance is started");
  return OnEach(running, look, when_good, when_bad);
}

Verdict BoundEverywhere(const CheckInput& input, const v1::ResourceDescription& resource) {
  return WhereItRuns(
      input, resource,
      [&](const std::string& node) {
        return OfPorts(input, resource, node, [](const v1::PortFact& port) {
          if (!port.error().empty()) return Seen{port.bound(), port.error()};
          return Seen{port.bound(), port.bound() == v1::ANSWER_YES ? "bound" : "NOT bound"};
        });
      },
      absl::StrCat(absl::StrJoin(resource.ports(), ", "), " bound on every node that runs an instance"),
      "an instance is running but not listening");
}

Verdict NoStranger(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEach(
      NodesOf(input),
      [&](const std::string& node) {
        return OfPorts(input, resource, node, [](const v1::PortFact& port) {
          if (port.bound() == v1::ANSWER_UNSPECIFIED) return NotSeen(port.error());
          Seen own = Good("free, or in use by the unit");
          for (const v1::ListenerFact& listener : port.listeners()) {
            if (listener.owned_by_unit() == v1::ANSWER_YES || own.good == v1::ANSWER_NO) continue;
            own.good = listener.owned_by_unit();
            own.text = absl::StrCat("held by ", listener.owner().empty() ? "an unknown process" : listener.owner(),
                                    " at ", listener.address());
          }
          return own;
        });
      },
      "no other process uses the application's ports", "a port is held by another process");
}

// A load balancer whose check asks the instance from outside and is answered: a proxy on the node passes it on. Empty:
// none.
std::string ReachedFrom(const CheckInput& input, const v1::ResourceDescription& resource, const std::string& node) {
  for (const ServerRef& server : ServersFor(input.view, resource.name(), node)) {
    const bool is_outside = server.host != node && server.fact != nullptr;
    if (is_outside && ServerStateOf(*server.fact) == v1::LbServerFact::SERVER_STATE_IN_SERVICE) return server.host;
  }
  return "";
}

Verdict NotOnLoopbackOnly(const CheckInput& input, const v1::ResourceDescription& resource) {
  return WhereItRuns(
      input, resource,
      [&](const std::string& node) {
        const std::string balancer = ReachedFrom(input, resource, node);
        return OfPorts(input, resource, node, [&balancer](const v1::PortFact& port) {
          std::vector<std::string> addresses;
          bool outward = false;
          for (const v1::ListenerFact& listener : port.listeners()) {
            if (listener.owned_by_unit() != v1::ANSWER_YES) continue;
            addresses.push_back(listener.address());
            outward |= !IsLoopback(listener.address());
          }
          if (addresses.empty()) return NotSeen("not observed");
          const std::string text = absl::StrCat("listens on ", absl::StrJoin(addresses, ", "));
          if (outward) return Good(text);
          return balancer.empty() ? Bad(text)
                                  : Good(absl::StrCat(text, ", and ", balancer, " can reach the instance anyway"));
        });
      },
      "reachable from other hosts", "only reachable from the host itself");
}

Verdict OnOwnAddress(const CheckInput& input, const v1::ResourceDescription& resource) {
  const auto& addresses = input.view.description.addresses();
  std::map<std::string, std::set<std::string>> listening;  // nodes by specific address
  for (const std::string& node : RunningNodes(input, resource)) {
    for (const v1::ListenerFact& listener : OwnListeners(input, resource, node)) {
      if (!IsAny(listener.address()) && !IsLoopback(listener.address())) listening[listener.address()].insert(node);
    }
  }
  return WhereItRuns(
      input, resource,
      [&](const std::string& node) {
        const std::vector<v1::ListenerFact> own = OwnListeners(input, resource, node);
        if (own.empty()) return NotSeen("no listening socket was found for the unit");
        for (const v1::ListenerFact& listener : own) {
          const auto nodes = listening.find(listener.address());
          if (nodes != listening.end() && nodes->second.size() > 1) {
            return Bad(absl::StrCat("listens on ", listener.address(), ", an address shared by ",
                                    absl::StrJoin(nodes->second, " and ")));
          }
          for (const auto& [other, address] : addresses) {
            if (other != node && address == listener.address()) {
              return Bad(absl::StrCat("listens on ", address, ", which belongs to ", other));
            }
          }
        }
        return Good(IsAny(own[0].address()) ? "listens on every address" : absl::StrCat("listens on ", own[0].address()));
      },
      "no node listens on another node's address", "the instance uses another node's address");
}

Verdict SameEverywhere(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> running = RunningNodes(input, resource);
  if (running.empty()) return Unknown("no instance is started");
  return SameOnAll(
      running,
      [&](const std::string& node) -> std::optional<std::string> {
        std::set<std::string> listeners;
        for (const v1::ListenerFact& listener : OwnListeners(input, resource, node)) {
          const bool v6 = absl::StrContains(listener.address(), ":");
          const char* const where = IsAny(listener.address())        ? "every address"
                                    : IsLoopback(listener.address()) ? "loopback"
                                                                     : "one address";
          listeners.insert(absl::StrCat(listener.port(), " on ", where, v6 ? " (IPv6)" : " (IPv4)"));
        }
        if (listeners.empty()) return std::nullopt;
        return absl::StrJoin(listeners, ", ");
      },
      "listening sockets");
}

Verdict HttpAnswers(const CheckInput& input, const v1::ResourceDescription& resource) {
  return WhereItRuns(
      input, resource,
      [&](const std::string& node) {
        const HostView* const host = FreshHost(input, node, &Freshness::http);
        if (host == nullptr) return NotSeen("no current health check result from the agent on this host");
        const v1::HttpFact* const http = HttpOf(*host, resource);
        if (http == nullptr) return NotSeen("the description defines no health check");
        if (!http->error().empty()) return Seen{http->healthy(), http->error()};
        return Seen{http->healthy(), absl::StrCat("HTTP ", http->status(), " in ", http->latency_us() / 1000, " ms",
                                                  http->body_matches() == v1::ANSWER_NO
                                                      ? ", but the response body does not match health.text"
                                                      : "")};
      },
      "the health check passes on every node", "the health check fails");
}

// The certificates that instances themselves show, where they speak TLS.
Verdict InstanceCertificates(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEach(
      RunningNodes(input, resource),
      [&](const std::string& node) {
        const HostView* const host = FreshHost(input, node, &Freshness::http);
        if (host == nullptr) return NotSeen("no current data from the agent on this host");
        const v1::HttpFact* const fact = HttpOf(*host, resource);
        if (fact == nullptr) return NotSeen("the certificate was not checked");
        if (!fact->has_certificate_ends_at()) return Good(fact->tls() ? "" : "plain text");
        const absl::Time end = FromProto(fact->certificate_ends_at());
        const std::string day = absl::FormatTime("%Y-%m-%d %H:%M:%SZ", end, absl::UTCTimeZone());
        if (end < input.now) return Bad(absl::StrCat("expired at ", day));
        return end < input.now + kCertificateNotice ? Bad(absl::StrCat("expires at ", day)) : Good(day);
      },
      "no certificate expires within three weeks", "an instance's certificate has expired or expires soon");
}

}  // namespace

std::vector<Check> PortChecks() {
  return {
      {"ports.bound", v1::SEVERITY_FATAL, "The unit listens on the described ports",
       "listening sockets wherever an instance runs (sock_diag)",
       "A unit can be active without listening, and Pacemaker does not notice.",
       "run 'journalctl -u UNIT' on that node", nullptr, BoundEverywhere},
      {"ports.stranger", v1::SEVERITY_FATAL, "No other process holds the described ports",
       "the control group of each listening socket's owner",
       "Another process on the port prevents Jetty from starting, or takes some of its connections.",
       "run ss -ltnp 'sport = :PORT' on that node, and stop the other process. If that process is Jetty in a "
       "container, run the container in the unit's control group",
       nullptr, NoStranger},
      {"ports.loopback", v1::SEVERITY_FATAL, "Other hosts can reach the ports",
       "addresses of the unit's listening sockets; loopback passes if an outside load balancer reports a passed "
       "health check",
       "If the application listens only on loopback, the local health check passes although no client can "
       "connect.",
       "remove the listening address, such as jetty.http.host in start.d, or use an address of the node", nullptr,
       NotOnLoopbackOnly},
      {"ports.own-address", v1::SEVERITY_FATAL, "Each node listens on its own addresses",
       "addresses of the unit's listening sockets, compared between nodes and with the description",
       "If instances listen on a floating address, only the node that holds it can be reached.",
       "set the listening address, such as jetty.http.host, to the node's own", nullptr, OnOwnAddress},
      {"ports.same-everywhere", v1::SEVERITY_WARNING, "All nodes listen on the same ports and kinds of address",
       "each node's listening ports and kinds of address",
       "A differently configured node goes unnoticed until it is the only one in service.",
       "compare settings such as jetty.http.host and jetty.http.port between nodes", nullptr, SameEverywhere},
      {"http.answers", v1::SEVERITY_FATAL, "Every instance answers HTTP as described",
       "the HTTP status of each node's local health check, and the response body if health.text is set",
       "An instance that Pacemaker considers active may still answer 503 to every client.",
       "run 'curl -i \"http://127.0.0.1:PORT/PATH\"' (adjust scheme and address) and 'journalctl -u UNIT' on that node",
       nullptr, HttpAnswers},
      {"http.certificate", v1::SEVERITY_WARNING, "Jetty's own certificate is valid for three more weeks",
       "the certificate that each instance presents on its health port",
       "Once the certificate expires, load balancers and clients that verify it reject the instance.",
       "renew the certificate in Jetty's keystore, then run 'jettyfleet restart CLUSTER' (with --resource if there are "
       "several)",
       nullptr,
       InstanceCertificates},
  };
}

}  // namespace jettyfleet
