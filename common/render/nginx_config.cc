#include "common/render/nginx_config.h"

#include <array>
#include <bit>
#include <bitset>
#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/render/driver_config.h"

namespace jettyfleet {
namespace {

constexpr char kNginxHead[] = R"(# Rendered by `jettyfleet route render nginx` from a cluster's description.
# Each line "File:" begins a file. The option --out writes these files into the folder of nginx.conf.
)";

constexpr char kNginxProxySettings[] = R"(proxy_http_version 1.1;
# A request goes to another server if it has not been sent yet, or if its method is idempotent.
proxy_connect_timeout 2s;
proxy_next_upstream error timeout;
proxy_next_upstream_tries 3;
# An upload is passed on as it arrives, so that a drain sees it and waits for it.
proxy_request_buffering off;
# The application decides how large an upload may be. Change this line for a limit of your own.
client_max_body_size 0;
# A response may have headers as large as Jetty allows.
proxy_buffer_size 16k;
proxy_buffers 8 16k;
# nginx ends a request or WebSocket that is silent for proxy_read_timeout (60s), and drops request headers with '_' in
# their name unless the server block has "underscores_in_headers on". It does not understand 103 Early Hints.
proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
proxy_set_header X-Forwarded-Proto $scheme;
)";

uint32_t NginxCrc32(const std::string& text) {
  uint32_t crc = ~0U;
  for (const unsigned char byte : text) {
    crc ^= byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * 0xEDB88320U);
  }
  return ~crc;
}

// Free nginx cannot select a server by name. This returns a key that `hash ... consistent` maps to the server,
// whatever the other servers and the weights are: its CRC equals the server's first point on the ketama ring.
std::string NginxKeyFor(const ProxiedServer& server) {
  std::string point = server.endpoint + std::string(4, '\0');
  point[point.rfind(':')] = '\0';
  // The key has 32 binary digits. Each of them flips fixed bits of the CRC, so Gaussian elimination finds them.
  struct Row {
    uint32_t flips = 0;
    uint32_t digits = 0;
  };
  std::array<Row, 33> by_width;
  const auto reduce = [&by_width](Row row) {
    while (by_width[std::bit_width(row.flips)].flips != 0) {
      const Row& pivot = by_width[std::bit_width(row.flips)];
      row = {row.flips ^ pivot.flips, row.digits ^ pivot.digits};
    }
    return row;
  };
  const auto key = [](uint32_t digits) { return std::bitset<32>(digits).to_string(); };
  const uint32_t base = NginxCrc32(key(0));
  for (uint32_t digit = 1; digit != 0; digit <<= 1) {
    const Row row = reduce({NginxCrc32(key(digit)) ^ base, digit});
    by_width[std::bit_width(row.flips)] = row;
  }
  return key(reduce({NginxCrc32(point) ^ base, 0}).digits);
}

// Variables are global, and a backend's name may be too long for one or have characters that are not allowed.
std::string NginxVariable(const ProxiedBackend& backend, const char* purpose) {
  return absl::StrCat("$jettyfleet_", purpose, "_", absl::Hex(NginxCrc32(backend.name), absl::kZeroPad8));
}

std::string NginxPattern(const std::string& name) {
  return absl::StrReplaceAll(name, {{".", "\\."}, {"[", "\\["}, {"]", "\\]"}});
}

std::string NginxAffinityMaps(const ProxiedBackend& backend) {
  if (backend.affinity == v1::SessionsDescription::AFFINITY_NONE) return "";
  const bool own_cookie = backend.affinity == v1::SessionsDescription::AFFINITY_COOKIE;
  std::string keys = absl::StrCat(
      "# Each key below hashes to one server's address. Regenerate this file if an address or port changes.\n"
      "# Clients without a key are distributed round-robin.\n"
      "map $http_cookie ",
      NginxVariable(backend, "key"), " {\n");
  std::string cookies = absl::StrCat(
      "# Set the cookie, unless the client's cookie already points to the server that answered.\n"
      "map \"",
      NginxVariable(backend, "key"), " $upstream_addr\" ", NginxVariable(backend, "cookie"), " {\n");
  for (const ProxiedServer& server : backend.servers) {
    const std::string key = NginxKeyFor(server);
    absl::StrAppend(&keys, "    \"~(?:^|; *)", NginxPattern(backend.cookie), own_cookie ? "=" : "=[^;]*\\.",
                    NginxPattern(server.node), "(?:;|$)\" ", key, ";\n");
    absl::StrAppend(&cookies, "    \"~^(?!", key, ").* ", NginxPattern(server.endpoint), "$\" \"", backend.cookie, "=",
                    server.node, "; Path=/; HttpOnly\";\n");
  }
  return absl::StrCat(keys, "}\n", own_cookie ? cookies + "}\n" : "");
}

std::string NginxHttpFile(const ProxiedBackend& backend) {
  std::string text =
      absl::StrCat(ConfigFileHeading(backend.name + ".conf"), "# Include this file in the http block.\n");
  absl::StrAppend(&text, "upstream ", backend.name, " {\n");
  if (backend.affinity != v1::SessionsDescription::AFFINITY_NONE) {
    absl::StrAppend(&text, "    hash ", NginxVariable(backend, "key"), " consistent;\n");
  }
  absl::StrAppend(&text, "    include jettyfleet/", backend.name, ".servers;\n",
                  "    # Since 1.29.7 nginx keeps connections, and a request on one hangs if its node has lost power.\n"
                  "    keepalive_requests 1;\n}\n");
  absl::StrAppend(&text, "map $http_host ", NginxVariable(backend, "host"),
                  " {\n    \"\" $server_addr;\n    default $http_host;\n}\n");
  absl::StrAppend(&text, "map $http_upgrade ", NginxVariable(backend, "upgrade"),
                  " {\n    ~*^websocket$ websocket;\n}\n");
  absl::StrAppend(&text, "map $http_upgrade ", NginxVariable(backend, "connection"),
                  " {\n    ~*^websocket$ upgrade;\n}\n");
  return text + NginxAffinityMaps(backend);
}

std::string NginxTlsLines(const v1::HealthDescription& health) {
  std::string lines;
  const std::string name = health.host().substr(0, health.host().rfind(':'));
  if (name.find(':') == std::string::npos && absl::c_any_of(name, absl::ascii_isalpha)) {
    absl::StrAppend(&lines, "proxy_ssl_server_name on;\nproxy_ssl_name ", name, ";\n");
  }
  if (health.client_certificate().empty()) return lines;
  const std::string file = absl::StrCat("jettyfleet/", health.client_certificate(), ".pem;\n");
  return absl::StrCat(lines, "# The nodes require a client certificate. Put it and its key in this file (mode 600).\n",
                      "proxy_ssl_certificate ", file, "proxy_ssl_certificate_key ", file);
}

std::string NginxLocationFile(const ProxiedBackend& backend) {
  std::string text = absl::StrCat(
      ConfigFileHeading(backend.name + ".proxy"),
      "# Include this file in a location block. Copy any add_header and proxy_set_header lines from outer blocks\n"
      "# into that block, because a block with its own such lines does not inherit them.\n");
  absl::StrAppend(&text, "proxy_pass ", backend.tls ? "https://" : "http://", backend.name, ";\n", kNginxProxySettings);
  absl::StrAppend(&text, "proxy_set_header Host ", NginxVariable(backend, "host"), ";\n");
  absl::StrAppend(&text, "proxy_set_header Upgrade ", NginxVariable(backend, "upgrade"), ";\n");
  absl::StrAppend(&text, "proxy_set_header Connection ", NginxVariable(backend, "connection"), ";\n");
  if (backend.affinity == v1::SessionsDescription::AFFINITY_COOKIE) {
    absl::StrAppend(&text, "add_header Set-Cookie ", NginxVariable(backend, "cookie"), " always;\n");
  }
  return backend.tls ? text + NginxTlsLines(backend.resource.health()) : text;
}

absl::StatusOr<std::string> NginxFiles(const ProxiedBackend& backend) {
  std::string servers =
      absl::StrCat(ConfigFileHeading(backend.name + ".servers"),
                   "# jettyfleet adds and removes the \"down\" parameter in this file, and changes nothing else.\n"
                   "# Without max_fails=0, one request for a broken page would take every server out for 10 s.\n"
                   "# nginx has no health checks. A request to a node without power is delayed by 2 s, and one to\n"
                   "# a frozen node by proxy_read_timeout, until that node is drained.\n");
  for (const ProxiedServer& server : backend.servers) {
    if (backend.affinity == v1::SessionsDescription::AFFINITY_COOKIE && !server.has_ip_address) {
      return CannotRender(
          "addresses." + server.node,
          "nginx needs the node's IP address to set a cookie for affinity; add it, or change sessions.affinity");
    }
    absl::StrAppend(&servers, "server ", server.endpoint, " max_fails=0; # name=", server.name, "\n");
  }
  return absl::StrCat(NginxHttpFile(backend), servers, NginxLocationFile(backend));
}

}  // namespace

absl::StatusOr<std::string> RenderNginx(const v1::ClusterDescription& description, const std::string& host) {
  const absl::StatusOr<std::string> files = RenderDriverBackends(description, "nginx", host, NginxFiles);
  if (!files.ok()) return files.status();
  return kNginxHead + *files;
}

}  // namespace jettyfleet
