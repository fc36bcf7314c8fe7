#include "agent/doctor/host_examination.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/doctor/balancer_settings.h"
#include "agent/doctor/haproxy_backends.h"
#include "agent/doctor/selinux_booleans.h"
#include "agent/haproxy/admin_socket.h"
#include "agent/haproxy/configuration.h"
#include "common/file.h"
#include "common/identity.h"
#include "common/render/text.h"
#include "common/text.h"
#include "common/tls/tls_files.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostTextBytes = 1 << 20;
constexpr uint64_t kLeastFreeBytes = 200 << 20;
constexpr absl::Duration kSoon = absl::Hours(24 * 21);

std::string FirstLine(const CommandOutput& ran) {
  if (!ran.status.ok()) return std::string(ran.status.message());
  const absl::string_view said = absl::StripAsciiWhitespace(ran.out.empty() ? ran.err : ran.out);
  return OneLine(said.substr(0, said.find('\n')));
}

class Examination {
 public:
  Examination(ExaminationOptions options, const HostHands& hands, absl::Time now)
      : options_(std::move(options)), hands_(hands), now_(now) {}

  std::vector<HostFinding> Run() {
    System();
    // Until it joins nobody has said what it is.
    if (options_.coordinators.empty() && !options_.is_balancer && Has({"haproxy", "-v"}) &&
        !Has({"pacemakerd", "--version"})) {
      options_.is_balancer = true;
      Add("kind of host", "load balancer: it has HAProxy and no Pacemaker");
    }
    if (!options_.is_balancer) Cluster();
    if (!options_.is_balancer) Jetty();
    Balancer();
    for (HostFinding& finding : ExamineBalancerSettings(options_, hands_)) findings_.push_back(std::move(finding));
    for (HostFinding& finding : ExamineSelinuxBooleans(hands_)) findings_.push_back(std::move(finding));
    Clock();
    Disk();
    Certificate();
    for (const std::string& coordinator : options_.coordinators) Coordinator(coordinator);
    return std::move(findings_);
  }

 private:
  void Add(std::string what, std::string found, HostFinding::Verdict verdict = HostFinding::kFine,
           std::string advice = "") {
    findings_.push_back({std::move(what), std::move(found), verdict, std::move(advice)});
  }

  std::string Install(absl::string_view packages) const {
    return absl::StrCat(is_red_hats_ ? "dnf install " : "apt install ", packages);
  }

  void System() {
    std::map<std::string, std::string> release;
    const absl::StatusOr<std::string> text = ReadSmallFile(options_.os_release, kMostTextBytes);
    for (const absl::string_view line : absl::StrSplit(text.ok() ? *text : "", '\n')) {
      const std::pair<absl::string_view, absl::string_view> pair = absl::StrSplit(line, absl::MaxSplits('=', 1));
      release[std::string(pair.first)] = std::string(absl::StripPrefix(absl::StripSuffix(pair.second, "\""), "\""));
    }
    const std::string like = absl::StrCat(release["ID"], " ", release["ID_LIKE"]);
    is_red_hats_ =
        absl::StrContains(like, "rhel") || absl::StrContains(like, "fedora") || absl::StrContains(like, "centos");
    Add("system", release["PRETTY_NAME"].empty() ? "not known" : release["PRETTY_NAME"]);
    Add("systemd", FirstLine(hands_.run({"systemctl", "--version"})));
    const bool is_root = geteuid() == 0;
    Add("rights", is_root ? "root" : "not root", is_root ? HostFinding::kFine : HostFinding::kMissing,
        is_root ? "" : "run this as root: most of the following checks need root privileges");
    if (!is_red_hats_) return;
    const CommandOutput selinux = hands_.run({"getenforce"});
    if (selinux.status.ok()) Add("SELinux", FirstLine(selinux));
    const absl::StatusOr<std::string> fips = ReadSmallFile("/proc/sys/crypto/fips_enabled", 16);
    if (fips.ok()) Add("FIPS mode", absl::StartsWith(*fips, "1") ? "on" : "off");
  }

  bool Has(const std::vector<std::string>& argv) const { return !absl::IsNotFound(hands_.run(argv).status); }

  // Whether the program is there; `found` is its first line.
  bool Program(const std::string& what, const std::vector<std::string>& argv, const std::string& packages,
               HostFinding::Verdict without = HostFinding::kMissing) {
    const CommandOutput ran = hands_.run(argv);
    const bool is_there = !absl::IsNotFound(ran.status);
    if (is_there && (!ran.status.ok() || ran.exit_code != 0)) {
      Add(what, FirstLine(ran), HostFinding::kNote,
          absl::StrCat("'", absl::StrJoin(argv, " "), "' failed; run it manually to see why"));
      return true;
    }
    Add(what, is_there ? FirstLine(ran) : "not installed", is_there ? HostFinding::kFine : without,
        is_there ? "" : Install(packages));
    return is_there;
  }

  void Cluster() {
    const std::string extra = is_red_hats_ ? " (from the high availability repository)" : "";
    if (!Program("Pacemaker", {"pacemakerd", "--version"}, absl::StrCat("pacemaker corosync pcs", extra))) return;
    Program("pcs", {"pcs", "--version"}, absl::StrCat("pcs", extra));
    const CommandOutput name = hands_.run({"crm_node", "--name"});
    const bool runs = name.status.ok() && name.exit_code == 0;
    Add("node's name in the cluster", FirstLine(name), runs ? HostFinding::kFine : HostFinding::kMissing,
        runs ? "" : "start the cluster on this node: pcs cluster start");
  }

  void Jetty() {
    const CommandOutput listed =
        hands_.run({"systemctl", "list-unit-files", "--type=service", "--no-legend", "--no-pager", "*jetty*"});
    std::vector<std::string> units;
    for (const absl::string_view line : absl::StrSplit(listed.out, '\n', absl::SkipWhitespace())) {
      const absl::string_view unit = line.substr(0, line.find(' '));
      if (!absl::StartsWith(unit, "jettyfleet")) units.emplace_back(absl::StripSuffix(unit, ".service"));
    }
    for (const auto& [service, listeners] : hands_.java_listeners()) {
      const std::string unit(absl::StripSuffix(service, ".service"));
      std::set<uint32_t> ports;
      for (const v1::ListenerFact& listener : listeners) ports.insert(listener.port());
      std::erase(units, unit);
      units.push_back(absl::StrCat(unit, ports.size() == 1 ? " (port " : " (ports ", absl::StrJoin(ports, ", "), ")"));
    }
    Add("application units", units.empty() ? "none" : absl::StrJoin(units, ", "),
        units.empty() ? HostFinding::kMissing : HostFinding::kFine,
        units.empty() ? "the application needs a systemd unit that Pacemaker can start; a unit without 'jetty' in its "
                        "name is found only while its JVM listens on a port"
                      : "");
    const CommandOutput java = hands_.run({"java", "-version"});
    if (java.status.ok()) Add("Java", FirstLine(java));
  }

  void Balancer() {
    const bool is_needed = options_.is_balancer || !options_.haproxy_socket.empty();
    const HostFinding::Verdict without = is_needed ? HostFinding::kMissing : HostFinding::kFine;
    const CommandOutput version = hands_.run({"haproxy", "-v"});
    if (!version.status.ok() && !is_needed) return Add("HAProxy", "not installed here");
    if (!version.status.ok()) {
      return Add("HAProxy", "not installed here", HostFinding::kNote,
                 absl::StrCat("if you use a different load balancer, set 'driver' in the description; otherwise run: ",
                              Install("haproxy")));
    }
    const auto is_any_active = [this](std::vector<std::string> units) {
      units.insert(units.begin(), {"systemctl", "is-active", "--quiet"});
      return hands_.run(units).exit_code == 0;
    };
    if (!is_any_active({"haproxy"}) && is_any_active({"nginx", "apache2", "httpd"})) {
      return Add("HAProxy", "stopped; nginx or Apache runs instead");
    }
    Add("HAProxy", FirstLine(version));
    const HaproxyConfiguration main_file =
        ReadHaproxyConfiguration({options_.haproxy_configuration}).value_or(HaproxyConfiguration());
    const std::string socket = !options_.haproxy_socket.empty() ? options_.haproxy_socket : main_file.admin_socket;
    for (const HostFinding& finding : ExamineBackends(RunningConfiguration(socket).value_or(main_file))) {
      Add(finding.what, finding.found, finding.verdict, finding.advice);
    }
    // Where the distribution's own package of HAProxy has a directory for it.
    const std::string usual = is_red_hats_ ? "/var/lib/haproxy/stats" : "/run/haproxy/admin.sock";
    const std::string line = absl::StrCat("stats socket ", socket.empty() ? usual : socket, " mode 660 level admin");
    if (socket.empty()) {
      return Add("HAProxy's admin socket", "none", without == HostFinding::kFine ? HostFinding::kNote : without,
                 absl::StrCat("add this line to the global section of ", options_.haproxy_configuration, ": ", line));
    }
    std::string error;
    // An ordinary operator's socket may read, and only an administrator's may change a server.
    const std::string answer = hands_.ask_haproxy(socket, "show cli level", &error);
    const bool is_admin = absl::StartsWith(absl::StripAsciiWhitespace(answer), "admin");
    Add("HAProxy's admin socket",
        error.empty() ? absl::StrCat(socket, ", level ", OneLine(answer)) : absl::StrCat(socket, ": ", error),
        is_admin    ? HostFinding::kFine
        : is_needed ? HostFinding::kMissing
                    : HostFinding::kNote,
        is_admin ? "" : absl::StrCat("HAProxy needs this line in its global section, and a restart: ", line));
  }

  // A running HAProxy may have been started with further files, such as those in conf.d.
  absl::StatusOr<HaproxyConfiguration> RunningConfiguration(const std::string& socket) const {
    if (socket.empty()) return absl::NotFoundError("HAProxy has no admin socket");
    std::string error;
    return ReadHaproxyConfigurationOf(AnsweringProcess(hands_.ask_haproxy(socket, "show info", &error)));
  }

  void Clock() {
    const CommandOutput shown = hands_.run({"timedatectl", "show", "--property=NTPSynchronized", "--value"});
    const bool is_known = shown.status.ok() && shown.exit_code == 0;
    const bool is_kept = absl::StartsWith(shown.out, "yes");
    Add("clock",
        !is_known ? "not known"
        : is_kept ? "synchronised"
                  : "not synchronised",
        is_kept ? HostFinding::kFine : HostFinding::kNote,
        is_kept ? "" : absl::StrCat("leases need an accurate clock; set up NTP: ", Install("chrony")));
  }

  void Disk() {
    struct statvfs about;
    const std::string folder = "/var/lib";
    if (statvfs(folder.c_str(), &about) != 0) return;
    const uint64_t free = uint64_t{about.f_bavail} * about.f_frsize;
    const bool is_enough = free >= kLeastFreeBytes;
    Add(absl::StrCat("space in ", folder), absl::StrCat(free >> 20, " MiB"),
        is_enough ? HostFinding::kFine : HostFinding::kMissing,
        is_enough ? "" : absl::StrCat("at least ", kLeastFreeBytes >> 20, " MiB must be free"));
  }

  void Certificate() {
    const TlsFiles files = TlsFilesIn(options_.pki);
    const std::string join =
        "create this host's file with 'jettyfleet pki hosts', then run 'jettyfleet-agent join FILE' here";
    if (AreMissing(files)) return Add("certificate", absl::StrCat("none in ", options_.pki), HostFinding::kNote, join);
    const absl::StatusOr<std::string> pem = ReadSmallFile(files.certificate, kMostTextBytes);
    const absl::StatusOr<CertificateInfo> info = pem.ok() ? InspectCertificate(*pem) : pem.status();
    if (!info.ok()) return Add("certificate", OneLine(info.status().message()), HostFinding::kMissing, join);
    const std::string day = absl::FormatTime("%Y-%m-%d", info->not_after, absl::UTCTimeZone());
    const bool is_over = info->not_after <= now_;
    Add("certificate", absl::StrCat(info->uri, is_over ? ", expired on " : ", valid until ", day),
        is_over                          ? HostFinding::kMissing
        : info->not_after < now_ + kSoon ? HostFinding::kNote
                                         : HostFinding::kFine,
        info->not_after < now_ + kSoon
            ? "renew it on the CA host: jettyfleet pki renew --dir /etc/jettyfleet/authority --out new"
            : "");
    if (!options_.node.empty()) CompareNames(ParseIdentity(info->uri).value_or(Identity()));
  }

  // The coordinator refuses an agent whose settings name another host than its certificate does.
  void CompareNames(const Identity& certified) {
    const Identity configured = {.fleet = certified.fleet,
                                 .role = options_.is_balancer ? Role::kLb : Role::kAgent,
                                 .cluster = options_.is_balancer ? "" : options_.cluster,
                                 .name = options_.node};
    if (configured == certified) return;
    const bool lacks_cluster = !options_.is_balancer && options_.cluster.empty();
    Add("names in agent.conf", lacks_cluster ? "'cluster' is not set" : DescribeIdentity(configured),
        HostFinding::kMissing,
        absl::StrCat("the certificate is for ", DescribeIdentity(certified),
                     "; correct 'node', 'cluster' or 'kind' in agent.conf, or install this host's own certificate"));
  }

  void Coordinator(const std::string& coordinator) {
    const std::string what = absl::StrCat("coordinator ", coordinator);
    const absl::Status reached = hands_.reach(coordinator);
    if (reached.ok()) return Add(what, "answers");
    Add(what, std::string(reached.message()), HostFinding::kMissing, ConnectionAdvice(reached));
  }

  std::string ConnectionAdvice(const absl::Status& failure) const {
    if (absl::IsInvalidArgument(failure)) return "set 'coordinator' in agent.conf to HOST:PORT, such as ops-01:7411";
    if (absl::IsNotFound(failure)) return "correct 'coordinator' in agent.conf, or add the name to DNS or /etc/hosts";
    return absl::StrCat(
        "start the coordinator, and open the port in its host's firewall",
        is_red_hats_ ? ": firewall-cmd --permanent --add-service=jettyfleet-coordinator, then firewall-cmd --reload"
                     : "");
  }

  ExaminationOptions options_;
  const HostHands& hands_;
  const absl::Time now_;
  bool is_red_hats_ = false;
  std::vector<HostFinding> findings_;
};

}  // namespace

std::vector<HostFinding> ExamineHost(const ExaminationOptions& options, const HostHands& hands, absl::Time now) {
  return Examination(options, hands, now).Run();
}

std::string RenderExamination(const std::vector<HostFinding>& findings, bool colour) {
  Table table({{"WHAT"}, {"FOUND"}, {""}});
  std::string required;
  std::string optional;
  for (const HostFinding& finding : findings) {
    const Cell verdict = finding.verdict == HostFinding::kFine   ? Cell{"ok", Tone::kGood}
                         : finding.verdict == HostFinding::kNote ? Cell{"note", Tone::kUnknown}
                                                                 : Cell{"MISSING", Tone::kBad};
    table.AddRow({{finding.what}, {finding.found}, verdict});
    if (finding.advice.empty()) continue;
    const bool is_required = finding.verdict == HostFinding::kMissing;
    absl::StrAppend(is_required ? &required : &optional, kIndent, finding.what,
                    is_required ? ": " : " (optional): ", finding.advice, "\n");
  }
  // `setup` shows only the last lines, so what is required comes last.
  const std::string to_do = optional + required;
  return absl::StrCat(table.Render(colour), to_do.empty() ? "" : absl::StrCat("\nto do:\n", to_do));
}

}  // namespace jettyfleet
