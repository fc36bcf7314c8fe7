#include <google/protobuf/struct.pb.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/coordinators.h"
#include "client/credentials_bundle.h"
#include "client/session.h"
#include "common/file.h"
#include "common/identity.h"
#include "common/pki/certificate.h"
#include "common/render/text.h"
#include "common/tls/credentials.h"
#include "common/tls/deny_list.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostNodeListBytes = 1 << 20;
constexpr std::size_t kMostPemBytes = 256 << 10;

std::string DayText(absl::Time time) { return absl::FormatTime("%Y-%m-%d", time, absl::UTCTimeZone()); }

std::string DateText(absl::Time time) { return absl::FormatTime("%Y-%m-%d %H:%M:%SZ", time, absl::UTCTimeZone()); }

std::string ValidityText(const CertificateInfo& info, absl::Time now) {
  if (now > info.not_after) return "expired";
  if (now < info.not_before) return "not yet valid";
  return "valid";
}

std::vector<std::pair<std::string, std::string>> Describe(const CertificateInfo& info, absl::Time now) {
  const absl::StatusOr<Identity> identity = ParseIdentity(info.uri);
  std::string who = "none: not a jettyfleet certificate";
  if (info.is_ca) who = "a fleet's CA";
  if (identity.ok()) who = absl::StrCat(DescribeIdentity(*identity), " in fleet ", identity->fleet);
  return {{"identity", who},
          {"uri", info.uri.empty() ? "none" : info.uri},
          {"serial", info.serial},
          {"issuer", info.issuer},
          {"from", DateText(info.not_before)},
          {"until", DateText(info.not_after)},
          {"now", ValidityText(info, now)}};
}

ExitCode PrintCertificate(const Session& session, const CertificateInfo& info, absl::Time now) {
  google::protobuf::Struct json;
  std::string text;
  for (const auto& [key, value] : Describe(info, now)) {
    (*json.mutable_fields())[key].set_string_value(Harmless(value));
    absl::StrAppend(&text, key, std::string(10 - key.size(), ' '), Harmless(value), "\n");
  }
  return session.Print(json, text);
}

// Names, one a line, or what `crm_node -l` prints ("1 node-01 member"). InvalidArgument: a line is neither, or there is
// none.
absl::StatusOr<std::vector<std::string>> ParseNodeList(absl::string_view text) {
  std::vector<std::string> nodes;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const std::vector<std::string> words = absl::StrSplit(absl::StripAsciiWhitespace(line), ' ', absl::SkipEmpty());
    if (words.empty()) continue;
    const bool listed = words.size() >= 2 && std::all_of(words[0].begin(), words[0].end(), absl::ascii_isdigit);
    if (words.size() > 1 && !listed) {
      return absl::InvalidArgumentError(
          absl::StrCat("standard input, line ", number, ": expected a node name or a line of crm_node -l output"));
    }
    nodes.push_back(listed ? words[1] : words[0]);
  }
  if (nodes.empty()) return absl::InvalidArgumentError("standard input contains no node names");
  return nodes;
}

struct WantedHost {
  Identity identity;
  std::string path;
  bool has_haproxy = false;
};

absl::StatusOr<std::vector<WantedHost>> WantedHosts(const Arguments& arguments) {
  std::vector<std::string> nodes = arguments.nodes;
  if (nodes == std::vector<std::string>{"-"}) {
    const absl::StatusOr<std::string> text = ReadDescriptor(STDIN_FILENO, "standard input", kMostNodeListBytes);
    if (!text.ok()) return text.status();
    absl::StatusOr<std::vector<std::string>> listed = ParseNodeList(*text);
    if (!listed.ok()) return listed.status();
    nodes = *std::move(listed);
  }
  if (nodes.empty() != arguments.cluster.empty()) {
    return absl::InvalidArgumentError("--cluster and --nodes must be given together");
  }
  std::vector<WantedHost> wanted;
  std::set<std::string> names;
  const auto add = [&](Identity identity) {
    // As it will be asked of the authority, whose fleet is not known here.
    Identity checked = identity;
    checked.fleet = "fleet";
    if (const absl::StatusOr<std::string> uri = FormatIdentity(checked); !uri.ok()) return uri.status();
    if (!names.insert(identity.name).second) {
      return absl::InvalidArgumentError(absl::StrCat(identity.name, " is named twice"));
    }
    wanted.push_back({identity, absl::StrCat(arguments.out, "/", identity.name, ".host")});
    if (access(wanted.back().path.c_str(), F_OK) < 0) return absl::OkStatus();
    return absl::AlreadyExistsError(absl::StrCat(wanted.back().path, ": already exists; choose another --out"));
  };
  for (const std::string& node : nodes) {
    if (absl::Status added = add({"", Role::kAgent, arguments.cluster, node}); !added.ok()) return added;
  }
  for (const std::string& host : arguments.pki.load_balancers) {
    const auto is_node = [&host](const WantedHost& known) { return known.identity.name == host && !known.has_haproxy; };
    const auto node = std::find_if(wanted.begin(), wanted.end(), is_node);
    if (node == wanted.end()) {
      if (absl::Status added = add({"", Role::kLb, "", host}); !added.ok()) return added;
      wanted.back().has_haproxy = true;
    } else {
      node->has_haproxy = true;
    }
  }
  if (wanted.empty()) return absl::InvalidArgumentError("no host given; use --nodes with --cluster, --lb, or both");
  return wanted;
}

Cell StateCell(const IssuedCertificate& certificate, const Serials& denied, bool newest, absl::Time now) {
  if (denied.contains(certificate.serial)) return {"denied", Tone::kBad};
  if (certificate.not_after <= now) return {"ended", newest ? Tone::kBad : Tone::kFaint};
  return newest ? Cell{"valid", Tone::kGood} : Cell{"replaced", Tone::kFaint};
}

// By the record; earlier versions kept none, but where this is the coordinator's host, its certificate says it.
std::optional<std::vector<std::string>> DnsNamesOf(const IssuedCertificate& certificate) {
  if (certificate.dns_names.has_value()) return certificate.dns_names;
  for (const char* path : {"/etc/jettyfleet/coordinator/cert.pem", "/etc/jettyfleet/pki/cert.pem"}) {
    const absl::StatusOr<std::string> pem = ReadSmallFile(path, kMostPemBytes);
    const absl::StatusOr<CertificateInfo> info = pem.ok() ? InspectCertificate(*pem) : pem.status();
    if (info.ok() && info->serial == certificate.serial) return info->dns_names;
  }
  return std::nullopt;
}

// Prints what it has made.
absl::Status Renew(const Console& console, const Arguments& arguments, const IssuedCertificate& old, absl::Time now) {
  const Identity& who = old.identity;
  if (who.role == Role::kAgent || who.role == Role::kLb) {
    const std::string path =
        absl::StrCat(arguments.out, "/", who.cluster, who.cluster.empty() ? "" : "/", who.name, ".host");
    const auto issued = IssueHostFile(arguments.pki.directory, who, arguments.pki.days, HostFile(), path, now);
    if (!issued.ok()) return issued.status();
    console.out << path << "  " << DescribeIdentity(who) << ", until " << DayText(issued->not_after) << "\n";
    return absl::OkStatus();
  }
  const std::string path = absl::StrCat(arguments.out, "/", RoleName(who.role), who.name.empty() ? "" : "-", who.name);
  IssueOptions options;
  options.days = arguments.pki.days;
  bool known = true;
  if (who.role == Role::kCoordinator) {
    const std::optional<std::vector<std::string>> names =
        arguments.pki.dns_names.empty() ? DnsNamesOf(old) : std::optional(arguments.pki.dns_names);
    known = names.has_value();
    options.dns_names = names.value_or(std::vector<std::string>());
  }
  const auto issued = IssueTo(arguments.pki.directory, who, options, path, now);
  if (!issued.ok()) return issued.status();
  console.out << path << "  " << DescribeIdentity(who) << ", until " << DayText(issued->not_after)
              << (options.dns_names.empty() ? "" : absl::StrCat(", for ", absl::StrJoin(options.dns_names, ", ")))
              << "\n";
  if (!known) {
    PrintError(console, absl::StrCat(path,
                                     ": the new certificate has no DNS name. If browsers or Prometheus use it, remove "
                                     "this directory and renew again with --dns NAME"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReadAuthorityCertificate(const std::string& directory) {
  absl::StatusOr<std::string> pem = ReadSmallFile(directory + "/ca.pem", kMostPemBytes);
  if (!pem.ok()) return pem;
  const absl::Status checked = FleetOf(*pem).status();
  return checked.ok() ? pem : absl::InvalidArgumentError(absl::StrCat(directory, "/ca.pem: ", checked.message()));
}

// Checks that `pki` names two different authorities of one fleet.
absl::Status CheckReplacement(const PkiArguments& pki) {
  const absl::StatusOr<std::string> old_pem = ReadAuthorityCertificate(pki.replaced_directory);
  if (!old_pem.ok()) return old_pem.status();
  const absl::StatusOr<std::string> new_pem = ReadAuthorityCertificate(pki.directory);
  if (!new_pem.ok()) return new_pem.status();
  const std::string fleet = *FleetOf(*old_pem);
  const bool same_fleet = fleet == *FleetOf(*new_pem);
  if (same_fleet && *old_pem != *new_pem) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(pki.directory, same_fleet ? " has the same CA as " : " belongs to a different fleet than ",
                   pki.replaced_directory, "; create the new CA with 'jettyfleet pki init --fleet ", fleet,
                   "' in an empty directory"));
}

// Issues, by the new authority, a certificate for everybody whom the old one lets in. Nobody gains access by that:
// denied and expired certificates are left out, and the others keep their lifetime, rounded up to whole days.
ExitCode ReissueAll(const Console& console, const Arguments& arguments, const std::vector<IssuedCertificate>& issued,
                    const Serials& denied, absl::Time now) {
  for (const auto& [uri, certificate] : NewestByIdentity(issued)) {
    Arguments reissue = arguments;
    // A fleet always needs its coordinator, whose old certificate may be the very reason for the replacement.
    if (certificate.identity.role != Role::kCoordinator) {
      const bool is_denied = denied.contains(certificate.serial);
      if (is_denied || certificate.not_after <= now) {
        console.out << "left out: " << DescribeIdentity(certificate.identity) << ", whose newest certificate "
                    << (is_denied ? "is revoked" : "has expired") << "\n";
        continue;
      }
      const int64_t days_left = absl::ToInt64Hours(absl::Ceil(certificate.not_after - now, absl::Hours(24))) / 24;
      reissue.pki.days = static_cast<int>(std::min<int64_t>(arguments.pki.days, days_left));
    }
    if (const absl::Status made = Renew(console, reissue, certificate, now); !made.ok()) {
      return FailUsage(console, made.message());
    }
  }
  console.out << "Install the new certificates in the order given under \"Replace the authority\" in the manual "
                 "(reference/access.md): otherwise the agents and the coordinator will reject each other."
              << std::endl;
  return kExitYes;
}

absl::StatusOr<CertificateInfo> IssueBundle(const Session& session, const PkiArguments& pki, const Identity& identity,
                                            absl::Time now) {
  if (identity.role != Role::kOperator && identity.role != Role::kViewer)
    return absl::InvalidArgumentError("--bundle is for the roles operator and viewer; for a host, use 'pki hosts'");
  if (access(pki.bundle.c_str(), F_OK) == 0)
    return absl::AlreadyExistsError(absl::StrCat(pki.bundle, ": already exists; choose another --bundle"));
  HostFile settings;
  settings.coordinators = CoordinatorsIn(session.settings().coordinator);
  for (const std::string& coordinator : settings.coordinators) {
    if (absl::Status checked = CheckHostAndPort(coordinator); !checked.ok()) return checked;
    if (!IsLoopback(coordinator)) continue;
    PrintError(session.console(), absl::StrCat("warning: the bundle has the address ", coordinator,
                                               ", which only this host can reach; set another with --coordinator"));
  }
  const absl::StatusOr<IssuedText> issued = IssueAsText(pki.directory, identity, pki.days, std::move(settings), now);
  if (!issued.ok()) return issued.status();
  if (absl::Status written = WriteNewFile(pki.bundle, MakeBundle(issued->text), 0600); !written.ok()) return written;
  return issued->info;
}

}  // namespace

ExitCode RunPkiInit(Session& session, const Arguments& arguments) {
  const PkiArguments& pki = arguments.pki;
  const absl::Status made = InitPki(pki.directory, pki.fleet, pki.authority_days, absl::Now());
  if (!made.ok()) return FailUsage(session.console(), made.message());
  session.console().out << "created the CA for fleet " << pki.fleet << " in " << pki.directory << "; keep "
                        << pki.directory << "/ca-key.pem secret and off the cluster" << std::endl;
  return kExitYes;
}

ExitCode RunPkiIssue(Session& session, const Arguments& arguments) {
  const PkiArguments& pki = arguments.pki;
  const absl::StatusOr<Role> role = ParseRole(pki.role);
  if (!role.ok()) return FailUsage(session.console(), role.status().message());
  const absl::Time now = absl::Now();
  const Identity identity{"", *role, arguments.cluster, arguments.name};
  const absl::StatusOr<CertificateInfo> issued =
      pki.bundle.empty()
          ? IssueTo(pki.directory, identity, {.days = pki.days, .dns_names = pki.dns_names}, arguments.out, now)
          : IssueBundle(session, pki, identity, now);
  if (!issued.ok()) return FailUsage(session.console(), issued.status().message());
  return PrintCertificate(session, *issued, now);
}

ExitCode RunPkiShow(Session& session, const Arguments& arguments) {
  const absl::StatusOr<std::string> pem = ReadSmallFile(arguments.file, kMostPemBytes);
  if (!pem.ok()) return FailUsage(session.console(), pem.status().message());
  const absl::StatusOr<CertificateInfo> info = InspectCertificate(*pem);
  if (!info.ok()) return FailUsage(session.console(), absl::StrCat(arguments.file, ": ", info.status().message()));
  const absl::Time now = absl::Now();
  PrintCertificate(session, *info, now);
  return now >= info->not_before && now <= info->not_after ? kExitYes : kExitNo;
}

ExitCode RunPkiHosts(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  const std::vector<std::string> coordinators = CoordinatorsIn(session.settings().coordinator);
  for (const std::string& coordinator : coordinators) {
    if (const absl::Status checked = CheckHostAndPort(coordinator); !checked.ok())
      return FailUsage(console, checked.message());
    if (IsLoopback(coordinator)) {
      return FailUsage(console, absl::StrCat("other hosts cannot reach ", coordinator,
                                             ": specify an address that they can reach with --coordinator HOST:PORT"));
    }
  }
  if (const absl::Status path = CheckSocketPath(arguments.pki.haproxy_socket); !path.ok())
    return FailUsage(console, path.message());
  const absl::StatusOr<std::vector<WantedHost>> wanted = WantedHosts(arguments);
  if (!wanted.ok()) return FailUsage(console, wanted.status().message());
  const bool prints = arguments.out == "-";
  if (prints && wanted->size() > 1) return FailUsage(console, "--out - works for one host at a time");
  const absl::Time now = absl::Now();
  for (const WantedHost& host : *wanted) {
    HostFile file;
    file.coordinators = coordinators;
    if (host.has_haproxy) file.haproxy_socket = arguments.pki.haproxy_socket;
    if (prints) {
      const auto text = IssueAsText(arguments.pki.directory, host.identity, arguments.pki.days, std::move(file), now);
      if (!text.ok()) return FailUsage(console, text.status().message());
      console.out << text->text << std::flush;
      return kExitYes;
    }
    const absl::StatusOr<CertificateInfo> issued =
        IssueHostFile(arguments.pki.directory, host.identity, arguments.pki.days, std::move(file), host.path, now);
    if (!issued.ok()) return FailUsage(console, issued.status().message());
    console.out << host.path << "  " << DescribeIdentity(host.identity)
                << (host.has_haproxy && host.identity.role == Role::kAgent ? " and its HAProxy" : "") << ", until "
                << DayText(issued->not_after) << "\n";
  }
  console.out << "Copy each file to its host, then run as root on that host: jettyfleet-agent join FILE" << std::endl;
  return kExitYes;
}

ExitCode RunPkiList(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  const absl::StatusOr<std::vector<IssuedCertificate>> issued = ReadIssued(arguments.pki.directory);
  if (!issued.ok()) return FailUsage(console, issued.status().message());
  const absl::StatusOr<Serials> denied = ReadDenyList(arguments.pki.directory + "/denied");
  if (!denied.ok()) return FailUsage(console, denied.status().message());
  const std::map<std::string, IssuedCertificate> newest = NewestByIdentity(*issued);
  const absl::Time now = absl::Now();
  Table table({{"SUBJECT"}, {"EXPIRES"}, {"STATE"}, {"SERIAL"}});
  google::protobuf::Struct json;
  auto* const list = (*json.mutable_fields())["certificates"].mutable_list_value();
  for (const IssuedCertificate& certificate : *issued) {
    const std::string uri = FormatIdentity(certificate.identity).value_or("");
    const Cell state = StateCell(certificate, *denied, newest.at(uri).serial == certificate.serial, now);
    table.AddRow(
        {{DescribeIdentity(certificate.identity)}, {DayText(certificate.not_after)}, state, {certificate.serial}});
    auto& fields = *list->add_values()->mutable_struct_value()->mutable_fields();
    fields["uri"].set_string_value(uri);
    fields["until"].set_string_value(
        absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", certificate.not_after, absl::UTCTimeZone()));
    fields["state"].set_string_value(state.text);
    fields["serial"].set_string_value(certificate.serial);
  }
  return session.Print(json, table.Render(console.colour));
}

ExitCode RunRenew(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  const bool replaces = !arguments.pki.replaced_directory.empty();
  if (const absl::Status fits = replaces ? CheckReplacement(arguments.pki) : absl::OkStatus(); !fits.ok()) {
    return FailUsage(console, fits.message());
  }
  const std::string& records = replaces ? arguments.pki.replaced_directory : arguments.pki.directory;
  const absl::StatusOr<std::vector<IssuedCertificate>> issued = ReadIssued(records);
  if (!issued.ok()) return FailUsage(console, issued.status().message());
  const absl::StatusOr<Serials> denied = ReadDenyList(records + "/denied");
  if (!denied.ok()) return FailUsage(console, denied.status().message());
  const absl::Time now = absl::Now();
  if (issued->empty()) {
    return FailUsage(console,
                     absl::StrCat(records,
                                  ": this CA is from version 0.1 and has no list of its certificates; create "
                                  "new ones with 'jettyfleet pki hosts' and 'jettyfleet pki issue'"));
  }
  if (replaces) return ReissueAll(console, arguments, *issued, *denied, now);
  const absl::Time soon = now + absl::Hours(24) * arguments.pki.within_days;
  int renewed = 0;
  for (const auto& [uri, certificate] : NewestByIdentity(*issued)) {
    if (certificate.not_after > soon || denied->contains(certificate.serial)) continue;
    if (const absl::Status made = Renew(console, arguments, certificate, now); !made.ok())
      return FailUsage(console, made.message());
    ++renewed;
  }
  if (renewed == 0) {
    console.out << "nothing to renew: no certificate from this CA expires before " << DayText(soon);
  } else {
    console.out << "Copy each file or directory to its host. For a .host file, run 'jettyfleet-agent join FILE' on "
                   "that host; for a directory, replace the old files with the new ones. Nothing has to be restarted.";
  }
  console.out << std::endl;
  return kExitYes;
}

}  // namespace jettyfleet
