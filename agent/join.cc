#include "agent/join.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "agent/addresses.h"
#include "agent/haproxy/blocking_socket.h"
#include "agent/haproxy/configuration.h"
#include "common/file.h"
#include "common/pki/certificate.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostSettingsBytes = 1 << 20;
constexpr absl::Duration kBetweenLooks = absl::Milliseconds(200);
constexpr char kAgent[] = "jettyfleet-agent.service";
constexpr char kSweep[] = "jettyfleet-sweep.service";
constexpr absl::string_view kConnected = "connected to coordinator ";

bool IsSocket(const std::string& path) {
  struct stat about;
  return stat(path.c_str(), &about) == 0 && S_ISSOCK(about.st_mode);
}

// A socket's file outlasts the configuration that created it.
bool IsListening(const std::string& socket) {
  std::string error;
  AskHaproxyAndWait(socket, "show cli level", &error);
  return error.empty();
}

std::string Quoted(absl::string_view value) { return absl::StrCat("\"", value, "\""); }

std::string Coordinators(const HostFile& file) {
  if (file.coordinators.size() == 1) return Quoted(file.coordinators[0]);
  return absl::StrCat("[",
                      absl::StrJoin(file.coordinators, ", ",
                                    [](std::string* out, const std::string& one) { out->append(Quoted(one)); }),
                      "]");
}

absl::string_view KeyOf(absl::string_view line) { return absl::StripAsciiWhitespace(line.substr(0, line.find('='))); }

std::string FirstLine(const CommandResult& result) {
  if (!result.status.ok()) return std::string(result.status.message());
  const absl::string_view said = absl::StripAsciiWhitespace(result.err.empty() ? result.out : result.err);
  return said.empty() ? absl::StrCat("exit ", result.exit_code) : std::string(said.substr(0, said.find('\n')));
}

// agent.conf for a host that has none yet.
std::string AgentSettings(const Identity& identity, const HostFile& file) {
  std::string text = absl::StrCat("coordinator = ", Coordinators(file), "\nnode = ", Quoted(identity.name), "\n");
  if (identity.role == Role::kAgent) {
    absl::StrAppend(&text, "cluster = ", Quoted(identity.cluster), "\nkind = \"node\"\n");
  } else {
    absl::StrAppend(&text, "kind = \"lb\"\n");
  }
  if (!file.haproxy_socket.empty()) absl::StrAppend(&text, "haproxy-socket = ", Quoted(file.haproxy_socket), "\n");
  return text;
}

// Replaces the first line that sets `key` and comments out the others, or else appends `key = value`.
std::string WithSetting(const std::string& saved, const std::string& key, const std::string& value) {
  const std::string text = SavedText(saved);
  const std::string wanted = absl::StrCat(key, " = ", value);
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  bool replaced = false;
  for (std::string& line : lines) {
    if (KeyOf(line) != key) continue;
    line = replaced ? absl::StrCat("#", line) : wanted;
    replaced = true;
  }
  if (replaced) return absl::StrJoin(lines, "\n");
  return absl::StrCat(text, text.empty() || absl::EndsWith(text, "\n") ? "" : "\n", wanted, "\n");
}

}  // namespace

absl::Status Join::Run(const std::string& path) {
  const absl::StatusOr<std::string> text = path == "-"
                                               ? ReadDescriptor(STDIN_FILENO, "standard input", kMostHostFileBytes)
                                               : ReadSmallFile(path, kMostHostFileBytes);
  if (!text.ok()) return text.status();
  absl::StatusOr<HostFile> file = ParseHostFile(*text);
  if (!file.ok()) return absl::InvalidArgumentError(absl::StrCat(path, ": ", file.status().message()));
  if (!file->haproxy_socket.empty() && !IsListening(file->haproxy_socket)) {
    const std::string own =
        ReadHaproxyConfiguration({options_.haproxy_configuration}).value_or(HaproxyConfiguration()).admin_socket;
    if (IsListening(own) && CheckSocketPath(own).ok()) file->haproxy_socket = own;
  }
  const absl::StatusOr<Identity> identity = Check(*file);
  if (!identity.ok())
    return absl::Status(identity.status().code(), absl::StrCat(path, ": ", identity.status().message()));
  if (absl::Status fits = CheckHost(*identity, *file); !fits.ok()) return fits;

  if (absl::Status made = MakeDirectory(options_.pki); !made.ok()) return made;
  bool renewed = false;
  for (const auto& [name, content] : {std::pair{"/ca.pem", file->ca_pem},
                                      {"/key.pem", file->own.key_pem},
                                      {"/cert.pem", file->own.certificate_pem}}) {
    const absl::StatusOr<bool> kept = Keep(options_.pki + name, content);
    if (!kept.ok()) return kept.status();
    renewed = renewed || *kept;
  }
  const absl::StatusOr<bool> set = KeepSettings(*identity, *file);
  if (!set.ok()) return set.status();
  out_ << DescribeIdentity(*identity) << ": "
       << (renewed ? "certificate put into " + options_.pki : "certificate unchanged") << ", " << options_.settings
       << (*set ? " written" : " unchanged") << std::endl;
  // New certificates are taken by the agent that runs.
  if (absl::Status started = StartAgent(*set); !started.ok()) return started;
  return AwaitCoordinator();
}

absl::StatusOr<Identity> Join::Check(const HostFile& file) {
  if (absl::Status fits = CheckKeyBelongs(file.own.certificate_pem, file.own.key_pem); !fits.ok()) return fits;
  const absl::Time now = clock_.WallNow();
  if (absl::Status chain = CheckChain(file.own.certificate_pem, file.ca_pem, now); !chain.ok()) return chain;
  const absl::StatusOr<CertificateInfo> info = InspectCertificate(file.own.certificate_pem);
  if (!info.ok()) return info.status();
  absl::StatusOr<Identity> identity = ParseIdentity(info->uri);
  if (!identity.ok()) return identity.status();
  if (identity->role == Role::kAgent || identity->role == Role::kLb) return identity;
  return absl::FailedPreconditionError(absl::StrCat("the certificate in this file is for ", DescribeIdentity(*identity),
                                                    ", not for an agent or a load balancer's host"));
}

absl::Status Join::CheckHost(const Identity& identity, const HostFile& file) {
  if (!options_.cluster.empty() && identity.role == Role::kLb) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this host is node ", options_.node, " of cluster ", options_.cluster,
        ", and one agent serves both the node and its HAProxy; create one file for both with 'jettyfleet pki hosts "
        "--cluster ",
        options_.cluster, " --nodes ", options_.node, " --lb ", options_.node, "'"));
  }
  if (!options_.node.empty() && (options_.node != identity.name || options_.cluster != identity.cluster)) {
    return absl::FailedPreconditionError(
        absl::StrCat(options_.settings, " is for node ", options_.node, ", cluster ", Quoted(options_.cluster),
                     ", but the file given to 'join' is for ", DescribeIdentity(identity),
                     "; use the file that was created for this host, or remove ", options_.settings,
                     " to change this host's identity"));
  }
  const bool has_socket = file.haproxy_socket.empty() || IsSocket(file.haproxy_socket);
  if (identity.role == Role::kAgent) {
    // The cluster may run HAProxy on another node now.
    if (!has_socket) {
      out_ << "HAProxy is not running here: there is no socket " << file.haproxy_socket
           << "; HAProxy's configuration needs 'stats socket " << file.haproxy_socket << " mode 660 level admin'"
           << std::endl;
    }
    return CheckNode(identity.name);
  }
  if (has_socket) return absl::OkStatus();
  if (Call({"systemctl", "is-active", "--quiet", "haproxy.service"}).exit_code > 0) {
    out_ << "HAProxy is not running here; for nginx, Apache or another load balancer, set 'driver' in the description"
         << std::endl;
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "there is no socket ", file.haproxy_socket, "; start HAProxy with 'stats socket ", file.haproxy_socket,
      " mode 660 level admin', or create this host's file again with 'jettyfleet pki hosts' and --haproxy-socket"));
}

absl::Status Join::CheckNode(const std::string& node) {
  const CommandResult asked = Call({"crm_node", "--name"});
  if (!asked.Worked()) {
    if (asked.status.ok()) return CheckStoppedNode(node);
    return absl::FailedPreconditionError(absl::StrCat("cannot run crm_node (", FirstLine(asked),
                                                      "); install Pacemaker and its command-line tools first"));
  }
  const absl::string_view name = absl::StripAsciiWhitespace(asked.out);
  if (name == node) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("the file is for node ", node,
                                                    ", but this host's Pacemaker node name is ", name,
                                                    "; use the file that was created for this host"));
}

// A reinstalled node has to join before its cluster starts, or Jetty could start with the release of its image.
absl::Status Join::CheckStoppedNode(const std::string& node) {
  const std::string host = FirstLine(Call({"uname", "--nodename"}));
  const auto without_domain = [](const std::string& name) { return name.substr(0, name.find('.')); };
  if (absl::EqualsIgnoreCase(without_domain(host), without_domain(node))) return absl::OkStatus();
  // Clusters often call a node by another name, which has one of its addresses.
  const std::set<std::string> own = OwnAddresses().value_or(std::set<std::string>());
  const CommandResult resolved = Call({"getent", "ahosts", node});
  for (const absl::string_view word : absl::StrSplit(resolved.out, absl::ByAnyChar(" \t\n"), absl::SkipEmpty())) {
    if (own.contains(CanonicalAddress(std::string(word)))) return absl::OkStatus();
  }
  if (options_.node == node) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the file is for node ", node, ", but this host is called ", host, ". Pacemaker is not running here, ",
      "so the node name cannot be verified. Use the file that was created for this host. If this is the right file, "
      "run 'jettyfleet-agent --node ",
      node, " --cluster CLUSTER join FILE'"));
}

absl::StatusOr<bool> Join::Keep(const std::string& path, const std::string& content) {
  const absl::StatusOr<std::string> there = ReadSmallFile(path, kMostSettingsBytes);
  if (there.ok() && *there == content) return false;
  if (absl::Status written = ReplaceFile(path, content); !written.ok()) return written;
  return true;
}

absl::StatusOr<bool> Join::KeepSettings(const Identity& identity, const HostFile& file) {
  const absl::StatusOr<std::string> there = ReadSmallFile(options_.settings, kMostSettingsBytes);
  if (absl::IsNotFound(there.status())) {
    if (!file.coordinators.empty()) return Keep(options_.settings, AgentSettings(identity, file));
    return absl::FailedPreconditionError(
        absl::StrCat("there is no ", options_.settings,
                     ", and this file only renews a certificate; use a file made by 'jettyfleet pki hosts'"));
  }
  if (!there.ok()) return there.status();
  std::string text = *there;
  if (!file.coordinators.empty()) text = WithSetting(text, "coordinator", Coordinators(file));
  if (!file.haproxy_socket.empty()) text = WithSetting(text, "haproxy-socket", Quoted(file.haproxy_socket));
  return Keep(options_.settings, text);
}

absl::Status Join::StartAgent(bool anew) {
  for (std::vector<std::string> argv : {std::vector<std::string>{"systemctl", "enable", "--quiet", kSweep, kAgent},
                                        {"systemctl", anew ? "restart" : "start", kAgent}}) {
    const CommandResult done = Call(std::move(argv));
    if (!done.Worked()) {
      return absl::UnavailableError(
          absl::StrCat("the agent failed to start: ", FirstLine(done), "; see journalctl -u ", kAgent));
    }
  }
  return absl::OkStatus();
}

absl::Status Join::AwaitCoordinator() {
  const absl::Duration until = clock_.MonotonicNow() + options_.patience;
  for (;;) {
    const CommandResult shown = Call({"systemctl", "show", "--property=StatusText", "--value", kAgent});
    const absl::string_view said = absl::StripAsciiWhitespace(shown.out);
    if (absl::StartsWith(said, kConnected)) {
      out_ << said << std::endl;
      return absl::OkStatus();
    }
    if (clock_.MonotonicNow() >= until) {
      return absl::UnavailableError(absl::StrCat("the agent is running but not connected yet, and keeps trying: ",
                                                 said.empty() ? "it has not reported why" : said,
                                                 "; see journalctl -u ", kAgent));
    }
    bool waited = false;
    const std::unique_ptr<Timer> wait = loop_.After(kBetweenLooks, [&waited] { waited = true; });
    while (!waited) sd_event_run(loop_.event(), UINT64_MAX);
  }
}

CommandResult Join::Call(std::vector<std::string> argv) {
  std::optional<CommandResult> result;
  processes_.Run({.argv = std::move(argv)}, [&result](CommandResult done) { result = std::move(done); });
  while (!result.has_value()) sd_event_run(loop_.event(), UINT64_MAX);
  return *std::move(result);
}

}  // namespace jettyfleet
