#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "common/description/checks.h"
#include "common/description/requests.h"
#include "common/haproxy/keep_states.h"
#include "common/haproxy/power_cut.h"
#include "common/health_headers.h"
#include "common/http/described_request.h"
#include "common/proto_time.h"
#include "common/render/config_files.h"
#include "common/render/fleet_views.h"

namespace jettyfleet {
namespace {

using Sessions = v1::SessionsDescription;

constexpr char kDefaultCookie[] = "JETTYFLEET";
constexpr char kJettysCookie[] = "JSESSIONID";
// High enough that a few per cent of it are a weight of their own (route shift).
constexpr int kWeight = 100;

// `text` is what goes into files, and is shown as comments.
std::string Indented(absl::string_view text) {
  std::string lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty()))
    absl::StrAppend(&lines, "#     ", line, "\n");
  return lines;
}

std::string Head() {
  return absl::StrCat(
      R"(# Rendered by `jettyfleet route render haproxy` from a cluster's description: change that, and render again.
#
# A reload discards run-time settings (drain, maint, weights) unless they were saved first. The option --out writes
# complete files for that. To do it by hand, put this in `global`:
#
#     stats socket /run/haproxy/admin.sock mode 660 level admin
#     server-state-file /var/lib/haproxy/server-state
#
# in a drop-in of haproxy.service:
#
)",
      Indented(kKeepStatesDropIn),
      R"(#
# and in /usr/local/sbin/save-server-states, with mode 755:
#
)",
      Indented(kSaveServerStates));
}

absl::Status Refused(const std::string& path, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat("key \"", path, "\": ", what));
}

// "500ms" or "2s": HAProxy knows both, and no fractions.
std::string TimeText(absl::Duration time) {
  const int64_t milliseconds = absl::ToInt64Milliseconds(time);
  return milliseconds % 1000 == 0 ? absl::StrCat(milliseconds / 1000, "s") : absl::StrCat(milliseconds, "ms");
}

bool IsName(const std::string& address) {
  return !absl::StrContains(address, ':') && absl::c_any_of(address, absl::ascii_isalpha);
}

std::string AddressOf(const v1::ClusterDescription& description, const std::string& node) {
  const auto found = description.addresses().find(node);
  return found == description.addresses().end() ? node : found->second;
}

// Whole inside double quotes, as HAProxy reads them.
std::string Quoted(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (absl::ascii_iscntrl(c)) {
      absl::StrAppend(&quoted, "\\x", absl::Hex(c, absl::kZeroPad2));
      continue;
    }
    if (c == '"' || c == '\\' || c == '$') quoted += '\\';
    quoted += c;
  }
  return quoted + "\"";
}

struct Backend {
  const v1::ClusterDescription& description;
  const v1::LoadBalancerDescription& balancer;
  const v1::ResourceDescription& resource;
  std::map<std::string, std::string> servers;  // by node
};

std::string HostName(const v1::HealthDescription& health) { return health.host().substr(0, health.host().rfind(':')); }

std::string CertificateFile(const v1::HealthDescription& health) {
  return absl::StrCat("/etc/haproxy/", health.client_certificate(), ".pem");
}

// Certificates are between HAProxy and its own nodes; whose they are is not judged, as agents do not judge it.
std::string TlsWords(const Backend& backend) {
  const v1::HealthDescription& health = backend.resource.health();
  const bool is_traffic = health.port() == backend.resource.ports(0);
  std::string words = is_traffic ? " ssl verify none check-ssl" : " check-ssl verify none";
  if (!health.client_certificate().empty()) absl::StrAppend(&words, " crt ", CertificateFile(health));
  const std::string name = HostName(health);
  if (!IsName(name)) return words;
  if (is_traffic) absl::StrAppend(&words, " sni str(", name, ")");
  return absl::StrCat(words, " check-sni ", name);
}

// Of the environment, where HAProxy finds what no description holds.
std::string VariableOf(const v1::HealthDescription& health) {
  std::string name = absl::AsciiStrToUpper(health.credentials());
  absl::c_replace_if(
      name, [](char c) { return !absl::ascii_isalnum(c); }, '_');
  return absl::StrCat("HEALTH_", name);
}

// Returns `text` in quotes, with the variable PREFIX_USER in place of ${user} and so on. Adds those to `variables`.
std::string QuotedWithVariables(const std::string& text, const std::string& prefix, std::set<std::string>* variables) {
  std::string quoted = Quoted(text);
  for (const char* const name : {"user", "password", "secret"}) {
    const std::string variable = absl::StrCat(prefix, "_", absl::AsciiStrToUpper(name));
    if (absl::StrReplaceAll({{absl::StrCat("\\${", name, "}"), absl::StrCat("${", variable, "}")}}, &quoted) > 0) {
      variables->insert(variable);
    }
  }
  return quoted;
}

std::string CredentialsNote(const v1::HealthDescription& health, const std::set<std::string>& variables) {
  if (health.credentials().empty()) return "";
  if (!variables.empty()) {
    return absl::StrCat(
        "    # The credentials are not in the description. Put the lines below in a file (mode 600), and load it "
        "from a\n"
        "    # drop-in of haproxy.service: EnvironmentFile=FILE\n    #     ",
        absl::StrJoin(variables, "='TEXT'\n    #     "),
        "='TEXT'\n"
        "    # HAProxy does not encode TEXT. For a header, write % as %%. For a body or query, use the exact text.\n");
  }
  return absl::StrCat("    # The password is not in the description. Write ", VariableOf(health),
                      "=TEXT to a file with mode 600, where TEXT is the output of\n"
                      "    # `printf USER:PASSWORD | base64`. Load that file from a drop-in of haproxy.service: "
                      "EnvironmentFile=FILE\n");
}

std::string CertificateNote(const v1::HealthDescription& health) {
  if (health.client_certificate().empty()) return "";
  return absl::StrCat("    # The nodes require a client certificate. Write the certificate and its key to\n    # ",
                      CertificateFile(health), ", with mode 600.\n");
}

// Returns the line that sends the agents' request, after the notes on what it needs.
std::string SendLines(const v1::HealthDescription& health) {
  const v1::HttpRequest request = HealthRequestOf(health);
  std::set<std::string> variables;
  std::string line =
      absl::StrCat("    http-check send meth ", MethodOf(request), " uri ",
                   QuotedWithVariables(health.path(), VariableOf(health) + "_QUERY", &variables), " ver HTTP/1.1");
  for (const auto& [name, value] :
       HealthRequestHeaders(DefaultHealthAddress(health.port()), health.host(), HeadersOf(request))) {
    // HAProxy reads the value as a log format, in which a single '%' starts a variable.
    absl::StrAppend(&line, " hdr ", name, " ",
                    QuotedWithVariables(absl::StrReplaceAll(value, {{"%", "%%"}}), VariableOf(health), &variables));
  }
  if (!health.credentials().empty() && !HasPlaceholders(request)) {
    absl::StrAppend(&line, " hdr Authorization \"Basic ${", VariableOf(health), "}\"");
  }
  if (!health.data().empty()) {
    absl::StrAppend(&line, " body ", QuotedWithVariables(health.data(), VariableOf(health) + "_DATA", &variables));
  }
  return absl::StrCat(CredentialsNote(health, variables), CertificateNote(health), line, "\n");
}

std::string CheckLines(const Backend& backend) {
  const v1::HealthDescription& health = backend.resource.health();
  // `inter` also limits the time in which a check has to connect, and a busy JVM needs longer for a TLS handshake.
  const char* const intervals = health.tls() ? "inter 2s fastinter 500ms downinter 500ms" : "inter 500ms";
  std::string line = absl::StrCat("    default-server check ", intervals, " fall 2 rise 2 weight ", kWeight);
  if (health.port() != backend.resource.ports(0)) absl::StrAppend(&line, " port ", health.port());
  for (const auto& [node, server] : backend.servers) {
    if (!IsName(AddressOf(backend.description, node))) continue;
    // A name that cannot be looked up must not keep HAProxy from starting.
    absl::StrAppend(&line, " init-addr last,libc,none");
    break;
  }
  if (health.tls()) absl::StrAppend(&line, TlsWords(backend));
  if (health.proxy_protocol()) {
    absl::StrAppend(&line, health.port() == backend.resource.ports(0) ? " send-proxy" : "", " check-send-proxy");
  }
  return absl::StrCat("    option httpchk\n", SendLines(health), "    http-check expect status ", health.status(), "\n",
                      "    timeout check ", TimeText(FromProto(health.timeout())), "\n", line, "\n");
}

absl::StatusOr<std::string> AffinityLines(const Backend& backend) {
  const Sessions& sessions = backend.resource.sessions();
  if (RenderedAffinity(backend.resource) == Sessions::AFFINITY_COOKIE) {
    const std::string& cookie = sessions.cookie().empty() ? kDefaultCookie : sessions.cookie();
    // A cookie that HAProxy inserts under the name of Jetty's own would replace it, and end every session.
    const bool is_jettys = cookie == kJettysCookie;
    return absl::StrCat(backend.resource.has_sessions() ? ""
                                                        : "    # The description has no 'sessions' key, so each client "
                                                          "stays with its server (the safe default).\n",
                        "    cookie ", cookie, is_jettys ? " prefix" : " insert indirect", " nocache\n");
  }
  if (sessions.affinity() == Sessions::AFFINITY_NONE) {
    if (sessions.store() == Sessions::STORE_NONE) {
      return std::string("    # No affinity: the application keeps no sessions.\n");
    }
    if (sessions.store() == Sessions::STORE_APPLICATION) {
      return std::string("    # No affinity: the application keeps its sessions itself, and all nodes share them.\n");
    }
    if (sessions.store() == Sessions::STORE_MEMORY || !sessions.cache_null()) {
      return Refused(absl::StrCat("resources.", backend.resource.name(), ".sessions.affinity"),
                     "'none' needs an external store and cache_null: true, or sessions are lost");
    }
    return std::string("    # No affinity: each node reads the session from the store for each request.\n");
  }
  const std::string& cookie = sessions.cookie();
  std::string lines =
      "    # Jetty appends its worker name to the session id. The worker name must be the node's name. A drained "
      "server\n"
      "    # still receives requests for its existing sessions; a server that is down or in maintenance does not.\n";
  for (const auto& [node, server] : backend.servers) {
    if (absl::StrContains(node, '.')) {
      return Refused(absl::StrCat("resources.", backend.resource.name(), ".sessions.affinity"),
                     absl::StrCat("worker-name cannot be used with node ", node,
                                  ": Jetty allows no '.' in a worker name; use affinity cookie"));
    }
    absl::StrAppend(&lines, "    use-server ", server, " if { req.cook(", cookie, ") -m end .", node, " }\n");
  }
  return lines;
}

std::string ServerLines(const Backend& backend) {
  const bool by_cookie = RenderedAffinity(backend.resource) == Sessions::AFFINITY_COOKIE;
  std::string lines;
  for (const auto& [node, server] : backend.servers) {
    const std::string address = AddressOf(backend.description, node);
    const bool ipv6 = absl::StrContains(address, ':');
    absl::StrAppend(&lines, "    server ", server, " ", ipv6 ? absl::StrCat("[", address, "]") : address, ":",
                    backend.resource.ports(0));
    // The node's name and not the server's: it means the same on every load balancer.
    if (by_cookie) absl::StrAppend(&lines, " cookie ", node);
    lines += "\n";
  }
  return lines;
}

std::string ConnectionLines(const v1::LoadBalancerDescription& balancer) {
  if (balancer.connections() == v1::LoadBalancerDescription::CONNECTIONS_PER_REQUEST) {
    // If a request says "Connection: close", Jetty ends a response of unknown length by closing the connection, and
    // nobody could tell that response from one that a crash has cut short.
    return absl::StrCat("    ", kConnectionPerRequest, "\n    option http-pretend-keepalive\n");
  }
  return "    # A request that reuses a connection to that node in those 3 s gets 504 after `timeout server`. To "
         "prevent\n"
         "    # that at the price of throughput, set `connections: per-request` in the description.\n";
}

absl::StatusOr<std::string> RenderBackend(const Backend& backend) {
  absl::StatusOr<std::string> affinity = AffinityLines(backend);
  if (!affinity.ok()) return affinity.status();
  return absl::StrCat(
      "\nbackend ", backend.balancer.backend(),
      "\n"
      "    mode http\n"
      "    balance roundrobin\n"
      "    # A node that loses power leaves its connections open. HAProxy notices within 3 s, and retries GET, HEAD\n"
      "    # and undelivered requests on another node. A JVM pause does not cause a retry. Do not add\n"
      "    # a TCP user timeout to the servers: it breaks uploads that the application does not read at once.\n"
      "    ",
      absl::StrJoin(kPowerCutSettings, "\n    "), "\n", ConnectionLines(backend.balancer),
      "    # A WebSocket may be silent for longer than a page may take.\n"
      "    timeout tunnel 1h\n"
      "    load-server-state-from-file global\n",
      CheckLines(backend), *affinity, ServerLines(backend));
}

absl::StatusOr<std::string> RenderHost(const v1::ClusterDescription& description, const std::string& host) {
  std::string text;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.host() != host || balancer.check_port() != 0 || !balancer.driver().empty()) continue;
    const v1::ResourceDescription* const resource = ResourceNamed(description, balancer.resource());
    if (resource == nullptr || resource->ports().empty()) {
      return Refused(absl::StrCat("load_balancers.", host, ".resource"), "must name a resource that has a port");
    }
    const absl::StatusOr<std::string> backend =
        RenderBackend({description, balancer, *resource, {balancer.servers().begin(), balancer.servers().end()}});
    if (!backend.ok()) return backend.status();
    text += *backend;
  }
  return text;
}

}  // namespace

absl::StatusOr<std::string> RenderHaproxyBackends(const v1::ClusterDescription& description, const std::string& host) {
  std::set<std::string> hosts;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.check_port() == 0 && balancer.driver().empty()) hosts.insert(balancer.host());
  }
  if (hosts.empty() && !description.load_balancers().empty()) {
    return Refused("load_balancers", "has no HAProxy entry; every entry sets 'driver' or 'check_port'");
  }
  if (hosts.empty()) return Refused("load_balancers", "is empty; describe where HAProxy runs and what its servers are");
  if (!host.empty()) {
    if (!hosts.contains(host)) {
      return Refused("load_balancers",
                     absl::StrCat("has no host ", host, "; the available hosts are ", absl::StrJoin(hosts, ", ")));
    }
    return RenderHost(description, host);
  }
  const absl::StatusOr<std::string> first = RenderHost(description, *hosts.begin());
  for (const std::string& other : hosts) {
    if (!first.ok()) return first;
    const absl::StatusOr<std::string> text = RenderHost(description, other);
    if (!text.ok()) return text;
    if (*text != *first) {
      return Refused("load_balancers", absl::StrCat(*hosts.begin(), " and ", other,
                                                    " need different configurations; choose one with --host"));
    }
  }
  return first;
}

absl::StatusOr<std::string> RenderHaproxy(const v1::ClusterDescription& description, const std::string& host) {
  const absl::StatusOr<std::string> backends = RenderHaproxyBackends(description, host);
  if (!backends.ok()) return backends.status();
  return Head() + *backends;
}

}  // namespace jettyfleet
