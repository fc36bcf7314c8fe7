#include "common/render/apache_config.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/render/driver_config.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kApacheLongestCheckPath = 63;

// Only root can bind port 488, so no other user can receive the key while Apache is stopped.
constexpr char kApacheHead[] = R"conf(# Rendered by `jettyfleet route render apache` from a cluster's description.
# Each line "File:" begins a file. The option --out writes these files into Apache's ServerRoot.
# Apache needs the modules proxy, proxy_http, proxy_balancer, proxy_hcheck, lbmethod_byrequests and headers.

# File: jettyfleet/manager.conf
# Include this file outside every <VirtualHost>. The key keeps other users of this host out.
# `route render apache --out` creates it, and so does this command:
#     (umask 077; echo "Define JETTYFLEET_KEY $(cat /proc/sys/kernel/random/uuid)" > jettyfleet/manager.key)
Include jettyfleet/manager.key
Listen 127.0.0.1:488
<VirtualHost 127.0.0.1:488>
    ServerName localhost
    CustomLog /dev/null common
    <Location /jettyfleet-manager>
        ProxyPass !
        SetHandler balancer-manager
    </Location>
    <Location />
        Require expr "%{HTTP:X-Jettyfleet-Key} == '${JETTYFLEET_KEY}'"
    </Location>
</VirtualHost>
)conf";

// Apache's checks go to the member's own port without headers or data, and its files cannot quote every character.
// They also ignore the TLS settings of a <Proxy> section, and would fail on every member.
bool ApacheCanRequestHealth(const v1::ResourceDescription& resource) {
  const v1::HealthDescription& health = resource.health();
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains("/-._~?&=%+,:;@", c); };
  return health.port() == resource.ports(0) && !health.tls() && health.host().empty() && health.headers().empty() &&
         health.credentials().empty() && health.data().empty() &&
         (health.method().empty() || health.method() == "GET" || health.method() == "HEAD") &&
         health.path().size() <= kApacheLongestCheckPath && absl::c_all_of(health.path(), is_plain);
}

std::string ApacheTlsLines(const v1::HealthDescription& health) {
  std::string lines =
      "    # This needs the module ssl. The nodes' certificates are not verified.\n"
      "    SSLProxyEngine on\n"
      "    SSLProxyCheckPeerName off\n"
      "    SSLProxyCheckPeerExpire off\n";
  if (health.client_certificate().empty()) return lines;
  return absl::StrCat(lines,
                      "    # The nodes require a client certificate. Put it and its key in this file (mode 600).\n",
                      "    SSLProxyMachineCertificateFile jettyfleet/", health.client_certificate(), ".pem\n");
}

std::string ApacheBalancerFile(const ProxiedBackend& backend) {
  const v1::HealthDescription& health = backend.resource.health();
  std::string text =
      absl::StrCat(ConfigFileHeading(backend.name + ".conf"), "# Include this file outside every <VirtualHost>.\n");
  if (ApacheCanRequestHealth(backend.resource)) {
    absl::StrAppend(&text, "ProxyHCExpr jettyfleet", health.status(), " {%{REQUEST_STATUS} -eq ", health.status(),
                    "}\n");
  }
  absl::StrAppend(&text, "<Proxy balancer://", backend.name, ">\n");
  absl::StrAppend(&text, "    Include jettyfleet/", backend.name, ".members\n");
  if (backend.affinity != v1::SessionsDescription::AFFINITY_NONE) {
    absl::StrAppend(&text, "    ProxySet stickysession=", backend.cookie, "\n");
  }
  if (backend.affinity == v1::SessionsDescription::AFFINITY_COOKIE) {
    absl::StrAppend(&text, "    Header add Set-Cookie \"", backend.cookie,
                    "=.%{BALANCER_WORKER_ROUTE}e; Path=/; HttpOnly\" env=BALANCER_ROUTE_CHANGED\n");
  }
  return absl::StrCat(text, backend.tls ? ApacheTlsLines(health) : "", "</Proxy>\n");
}

std::string ApacheMembersFile(const ProxiedBackend& backend) {
  const v1::HealthDescription& health = backend.resource.health();
  std::string text =
      absl::StrCat(ConfigFileHeading(backend.name + ".members"),
                   "# jettyfleet changes only the \"status\" parameter in this file.\n"
                   "# Each request gets a new connection. If Apache cannot connect, it tries another member.\n"
                   "# Apache's checks wait as long as clients do, so a frozen node gets clients until it is drained.\n"
                   "# Apache also adds up failed checks that were not in a row, which is why hcfails is high.\n");
  std::string check = "TCP";
  if (ApacheCanRequestHealth(backend.resource)) {
    check = absl::StrCat(health.method().empty() ? "GET" : health.method(), " hcuri=", health.path(),
                         " hcexpr=jettyfleet", health.status());
  } else {
    text += "# Apache cannot send the description's health request, so it uses plain TCP checks.\n";
  }
  for (const ProxiedServer& server : backend.servers) {
    if (server.name != server.node) absl::StrAppend(&text, "# name=", server.name, "\n");
    absl::StrAppend(
        &text, "BalancerMember ", backend.tls ? "https://" : "http://", server.endpoint, " route=", server.node,
        " connectiontimeout=2 retry=5 disablereuse=On upgrade=websocket \\\n    hcinterval=1 hcfails=10 hcmethod=",
        check, "\n");
  }
  return text;
}

absl::StatusOr<std::string> ApacheFiles(const ProxiedBackend& backend) {
  if (backend.name == "manager") {
    return CannotRender("load_balancers",
                        "the file generated for backend 'manager' would overwrite manager.conf; rename the backend");
  }
  return absl::StrCat(ApacheBalancerFile(backend), ApacheMembersFile(backend),
                      ConfigFileHeading(backend.name + ".proxy"),
                      "# Include this file in the <VirtualHost> that clients use.\n"
                      "ProxyPreserveHost On\n"
                      "# Paths reach the application as the client has encoded them, and uploads may have any size.\n"
                      "AllowEncodedSlashes NoDecode\n"
                      "LimitRequestBody 0\n"
                      "RequestHeader set X-Forwarded-Proto expr=%{REQUEST_SCHEME}\n"
                      "ProxyPass / balancer://",
                      backend.name, "/ nocanon\n");
}

}  // namespace

absl::StatusOr<std::string> RenderApache(const v1::ClusterDescription& description, const std::string& host) {
  const absl::StatusOr<std::string> files = RenderDriverBackends(description, "apache", host, ApacheFiles);
  if (!files.ok()) return files.status();
  return kApacheHead + *files;
}

}  // namespace jettyfleet
