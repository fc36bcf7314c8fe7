// Where Jetty keeps its sessions, by its configuration, and whether that store answers.
#ifndef JETTYFLEET_AGENT_INSPECT_JETTY_SESSION_STORES_H_
#define JETTYFLEET_AGENT_INSPECT_JETTY_SESSION_STORES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// What one of Jetty's XML files (Configure) says about sessions, as far as its text tells it. Pure.

// What <Property>, <Env> and <SystemProperty> are looked up in; all values expanded.
struct XmlLookup {
  std::map<std::string, std::string> properties;
  std::map<std::string, std::string> environment;
};

// <New class="...Resource"> that binds a data source to a name.
struct DataSourceXml {
  std::string name;               // "jdbc/sessions"
  std::vector<std::string> urls;  // that ParseStoreUrl knows
  // Of <Set name="serverName"> and portNumber, where there is no URL.
  std::string host;
  std::string port;
  std::string driver;  // the class that makes its connections
};

struct JettyXml {
  // Values of class="..." anywhere, in order.
  std::vector<std::string> classes;
  // <Set name="workerName"> and <Set name="sessionCookie"> (or their setters); set but empty: their value cannot be
  // told from the text.
  std::optional<std::string> worker_name;
  std::optional<std::string> cookie;
  // <Set name="storeDir">.
  std::optional<std::string> store_directory;
  // Texts that ParseStoreUrl knows; those of data sources are not among them.
  std::vector<std::string> store_urls;
  std::vector<DataSourceXml> data_sources;
};

// InvalidArgument: no XML. More than 20,000 elements, or more than 50 levels, are left out.
absl::StatusOr<JettyXml> ReadJettyXml(absl::string_view text, const XmlLookup& lookup);

// The session cookie's name in a web.xml or webdefault.xml: <cookie-config><name>, or Jetty's context parameter. Empty:
// none is set. InvalidArgument: no XML.
absl::StatusOr<std::string> CookieOfDescriptor(absl::string_view text);

// A session store's address, as Jetty's configuration writes it, and whether the store answers from this host.

struct StoreAddress {
  // As in SessionConfigurationFact.store: jdbc, redis, memcached, mongo, file, ...
  std::string kind;
  // Either host and port, or a directory, or neither: then `error` says why it is not known.
  std::string host;
  uint16_t port = 0;
  std::string directory;
  // The protocol begins with TLS (rediss://, mongodb with tls=true). JDBC drivers ask for it within their own protocol,
  // so it is never set for them.
  bool tls = false;
  std::string error;
};

// "HOST:PORT" with IPv6 in brackets, or the directory; empty where neither is known.
std::string StoreAddressText(const StoreAddress& address);

// "HOST:PORT", "[V6]:PORT", or HOST alone with `default_port` (0: a port is needed). `kind` and `error` are filled in
// either way.
StoreAddress ParseHostPort(absl::string_view text, absl::string_view kind, uint16_t default_port);

// Every server in a URL: jdbc:postgresql, mysql, mariadb, oracle:thin, sqlserver; redis, rediss; mongodb. Default ports
// are the drivers' own. Never empty: an address that cannot be told from the text has `error` set, which repeats no
// part of the URL (it may hold a password).
std::vector<StoreAddress> ParseStoreUrl(absl::string_view url);

// Whether the text begins like a URL that ParseStoreUrl knows.
bool IsStoreUrl(absl::string_view text);

inline constexpr absl::Duration kStoreDeadline = absl::Milliseconds(800);

// One fact for each address, in their order, all asked at once: returns after the slowest, `deadline` at most.
// - Redis: answers PING; a demand for a password counts as an answer.
// - TLS where the address says so: the handshake ends. The certificate is not judged, Jetty's trust store is not ours.
// - Otherwise a TCP connection to any of the name's addresses. It is reset before the server hears of it, since MySQL
//   shuts out hosts that connect and say nothing.
// - A directory: there, and can be opened.
// `reachable` is NO only for what was seen to fail; an address with an `error` is unknown. A name server or file system
// that does not answer leaves a thread behind, which ends with the program; nobody else's memory is touched by it.
std::vector<v1::StoreFact> ReachStores(const std::vector<StoreAddress>& addresses,
                                       absl::Duration deadline = kStoreDeadline);

// Which session store and cache Jetty's start configuration amounts to. Pure.

struct SessionSettings {
  // Enabled, those that others need included.
  std::vector<std::string> modules;
  // Expanded.
  std::map<std::string, std::string> properties;
  std::map<std::string, std::string> environment;
  // What the XML files in effect say, in the order in which Jetty reads them.
  std::vector<JettyXml> xml;
  // infinispan.client.hotrod.server_list of resources/hotrod-client.properties; empty: none.
  std::string hotrod_servers;
  // For relative directories.
  std::string working_directory;
};

struct SessionStores {
  // All but `cookie`. `error` is set where two stores contradict one another.
  v1::SessionConfigurationFact fact;
  std::string directory;
  std::vector<StoreAddress> stores;
};

// Stores are told by their modules (session-store-NAME), third-party ones by the names of modules and of classes. The
// worker name counts only where the sessions module is on (docs/architecture/tool-behaviour.md); Jetty's own default,
// node0 on every node, is "not set".
SessionStores JudgeSessions(const SessionSettings& evidence);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_JETTY_SESSION_STORES_H_
