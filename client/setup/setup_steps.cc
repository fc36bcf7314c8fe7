#include "client/setup/setup_steps.h"

#include <cstddef>
#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "common/identity.h"
#include "common/text.h"
#include "common/tls/credentials.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostSetupHosts = 64;
// On Ubuntu, needrestart would restart every service that has an outdated library, including Corosync.
constexpr char kAptInstall[] =
    "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install -y -o DPkg::Lock::Timeout=300";
constexpr char kDnfInstall[] = "dnf install -y";

// Returns the command that has `sh -c` run `launcher` on the host, with `script` as its $0. ssh passes both through the
// login shell there, which may be tcsh or fish. These agree on one line of single-quoted words, except that tcsh
// expands a "!" even there. A terminal would damage the files that are sent.
std::string OverSsh(const SetupHost& host, const std::string& launcher, const std::string& script) {
  const std::string line =
      absl::StrReplaceAll(absl::StrCat("sh -c ", ShellWord(launcher), " ", ShellWord(script)), {{"!", "'\\!'"}});
  return absl::StrCat("ssh -T -- ", ShellWord(host.destination), " \"",
                      absl::StrReplaceAll(line, {{"\\", "\\\\"}, {"\"", "\\\""}, {"$", "\\$"}, {"`", "\\`"}}), "\"");
}

// Returns the command that runs `script` as root on the host.
std::string OnHost(const SetupHost& host, const std::string& script) {
  return OverSsh(host, "$(test $(id -u) = 0 || echo sudo -n) sh -ec \"$0\"", script);
}

// Returns the step that tries the coordinator's port from the host. A join would wait half a minute, and not say why.
SetupStep ReachStep(const SetupSite& site, const SetupHost& host) {
  std::string script = "command -v bash >/dev/null || exit 0; ";
  for (const std::string& address : CoordinatorsIn(site.coordinator)) {
    const std::size_t colon = address.rfind(':');
    const std::string name = absl::StrReplaceAll(address.substr(0, colon), {{"[", ""}, {"]", ""}});
    absl::StrAppend(&script, "timeout 10 bash -c \"exec 3<>/dev/tcp/", name, "/", address.substr(colon + 1),
                    "\" && exit; ");
  }
  absl::StrAppend(&script, "echo this host cannot connect to the coordinator at ", ShellWord(site.coordinator),
                  ". Open that port in the firewall of ", ShellWord(site.own_host),
                  ", or name an address that this host can reach with --coordinator; exit 1");
  return {"", "trying the coordinator's port", OnHost(host, script)};
}

std::string InstallFromRepository(const std::string& sudo, const std::string& package) {
  return absl::Substitute("if command -v apt-get; then $0$1 $3; else $0$2 $3; fi", sudo, kAptInstall, kDnfInstall,
                          package);
}

// The file arrives on standard input. apt reads it as a user of its own.
std::string InstallFileOnHost(const SetupHost& host, const char* installer, const std::string& file) {
  const std::string script =
      absl::Substitute("d=$$(mktemp -d); trap \"rm -rf $$d\" EXIT; chmod 755 $$d; cat >$$d/agent$0; $1 $$d/agent$0",
                       std::filesystem::path(file).extension().string(), installer);
  return absl::StrCat(OnHost(host, script), " <", ShellWord(file));
}

std::string InstallAgent(const SetupHost& host, const PackageFiles& package) {
  if (package.deb.empty() && package.rpm.empty()) return OnHost(host, InstallFromRepository("", package.name));
  if (package.rpm.empty()) return InstallFileOnHost(host, kAptInstall, package.deb);
  if (package.deb.empty()) return InstallFileOnHost(host, kDnfInstall, package.rpm);
  return absl::StrCat("if ", OnHost(host, "command -v apt-get"), "; then ",
                      InstallFileOnHost(host, kAptInstall, package.deb), "; else ",
                      InstallFileOnHost(host, kDnfInstall, package.rpm), "; fi");
}

std::string InstallCoordinator(const std::string& sudo, const PackageFiles& package) {
  const auto file_or_name = [&package](const std::string& file) {
    return ShellWord(file.empty() ? package.name : file);
  };
  return absl::Substitute("if command -v apt-get; then $0$1 $3; else $0$2 $4; fi", sudo, kAptInstall, kDnfInstall,
                          file_or_name(package.deb), file_or_name(package.rpm));
}

std::string Sudo(const SetupSite& site) { return site.is_root ? "" : "sudo "; }

std::string Pki(const SetupSite& site) { return absl::StrCat(Sudo(site), ShellWord(site.program), " pki"); }

// A fleet's name is a host name in certificates, so it cannot have the capitals and underscores that a cluster's can.
std::string FleetNameFor(const std::string& cluster) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(cluster), {{"_", "-"}});
}

// Returns a script that exits with 10 if the host is not a node yet. A node is never moved to another cluster, because
// the new name may be the mistake.
std::string CheckCluster(const std::string& cluster) {
  return absl::Substitute(
      "c=$$(sed -n 's/^ *cluster *=[^[:alnum:]]*\\([[:alnum:]_.-]*\\).*/\\1/p' /etc/jettyfleet/agent.conf || :); "
      "test -n \"$$c\" || exit 10; test \"$$c\" = $0 || "
      "{ echo this host is a node of cluster $$c: to move it to $0, remove /etc/jettyfleet/agent.conf there first; "
      "exit 1; }; ",
      ShellWord(cluster));
}

absl::Status AddSetupHost(const std::string& cluster, const std::string& destination, bool is_node,
                          std::vector<SetupHost>* hosts) {
  const std::string name = destination.substr(destination.rfind('@') + 1);
  const Identity identity{"fleet", is_node ? Role::kAgent : Role::kLb, is_node ? cluster : "", name};
  if (const absl::StatusOr<std::string> uri = FormatIdentity(identity); !uri.ok()) return uri.status();
  auto host = absl::c_find_if(*hosts, [&name](const SetupHost& known) { return known.name == name; });
  if (host == hosts->end()) host = hosts->insert(host, {destination, name});
  (is_node ? host->is_node : host->is_balancer) = true;
  if (hosts->size() <= kMostSetupHosts) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("there are more than ", kMostSetupHosts, " hosts"));
}

}  // namespace

absl::StatusOr<std::vector<SetupHost>> ParseSetupHosts(const std::string& cluster,
                                                       const std::vector<std::string>& nodes,
                                                       const std::vector<std::string>& balancers) {
  std::vector<SetupHost> hosts;
  absl::Status status;
  for (const std::string& node : nodes) status.Update(AddSetupHost(cluster, node, /*is_node=*/true, &hosts));
  for (const std::string& host : balancers) status.Update(AddSetupHost(cluster, host, /*is_node=*/false, &hosts));
  if (!status.ok()) return status;
  return hosts;
}

std::vector<SetupStep> CoordinatorSteps(const SetupSite& site) {
  const std::string sudo = Sudo(site);
  const std::string certs = ShellWord(site.certs);
  // A second CA would lock out every host that the first one has certified.
  const std::string authority = absl::Substitute(
      "if ! $0test -e /etc/jettyfleet/authority/ca-key.pem; then\n"
      "  if $0test -e /etc/jettyfleet/coordinator/cert.pem || $0test -e /etc/jettyfleet/pki/cert.pem; then\n"
      "    echo 'this host has a certificate, but its CA is not in /etc/jettyfleet/authority; put it there, or add "
      "hosts by hand (reference/install.md)'; exit 1\n"
      "  fi\n"
      "  $1 init --fleet $2\n"
      "fi",
      sudo, Pki(site), ShellWord(FleetNameFor(site.cluster)));
  const std::string start = absl::Substitute(
      "$0test -e /etc/jettyfleet/coordinator/cert.pem || $1 issue --role coordinator --out "
      "/etc/jettyfleet/coordinator\n"
      "$0systemctl start jettyfleet-coordinator",
      sudo, Pki(site));
  std::string own =
      absl::Substitute("if ! test -e $0/cert.pem; then\n  mkdir -p $0\n  $1 issue --role operator --name $2 --out $0\n",
                       certs, Pki(site), ShellWord(site.operator_name));
  if (!site.is_root) absl::StrAppend(&own, "  sudo chown -hR \"$(id -u):$(id -g)\" ", certs, "\n");
  absl::SubstituteAndAppend(&own, "fi\ntest -e $0/client.conf || echo $1 >$0/client.conf", certs,
                            ShellWord(absl::StrCat("coordinator = ", site.coordinator)));
  // A backup needs both root's rights and a certificate, also when its timer starts it.
  if (!site.is_root) {
    absl::SubstituteAndAppend(&own,
                              "\nif ! sudo test -e $0/cert.pem; then\n  sudo mkdir -p $0\n  $1 issue --role operator "
                              "--name root --out $0\nfi",
                              "~root/.config/jettyfleet", Pki(site));
  }
  return {{"CA in place", "creating the CA", authority},
          {"coordinator running", "starting the coordinator",
           absl::StrCat("command -v jettyfleet-coordinator || ", InstallCoordinator(sudo, site.coordinator_package),
                        "\n", start)},
          {absl::StrCat("your certificate is in ", site.certs), "issuing your certificate", own}};
}

std::vector<SetupStep> AgentSteps(const SetupSite& site, const SetupHost& host) {
  // The script reads this fleet's CA, whose second line has its serial number. It exits with 10 if the host has yet
  // to join.
  const std::string has_joined = absl::StrCat(
      "test -e /etc/jettyfleet/pki/ca.pem || exit 10; "
      "grep -qF -e \"$(sed -n 2p)\" /etc/jettyfleet/pki/ca.pem || "
      "{ echo this host belongs to another fleet: purge jettyfleet-agent there first; exit 1; }; ",
      host.is_node ? CheckCluster(site.cluster) : "",
      host.is_balancer ? "grep -q ^haproxy-socket /etc/jettyfleet/agent.conf || exit 10; " : "",
      "systemctl show -P StatusText jettyfleet-agent | grep -q ^connected || exit 10");
  std::string identity =
      host.is_node ? absl::StrCat(" --cluster ", ShellWord(site.cluster), " --nodes ", host.name) : "";
  if (host.is_balancer) absl::StrAppend(&identity, " --lb ", host.name);
  // The host's key goes from one program to the other, and is written only where the agent keeps it.
  const std::string join = absl::Substitute(
      "$0cat /etc/jettyfleet/authority/ca.pem | $1 && exit\n"
      "test $$? = 10\n"
      "$2 hosts --coordinator $3$4 --out - | $5",
      Sudo(site), OnHost(host, has_joined), Pki(site), ShellWord(site.coordinator), identity,
      OnHost(host, "jettyfleet-agent join -"));
  return {
      {"", "connecting with ssh as root, or as a user whose sudo needs no password", OnHost(host, "true")},
      {"agent installed", "installing the agent",
       absl::StrCat(OnHost(host, "command -v jettyfleet-agent"), " ||\n  ", InstallAgent(host, site.agent_package))},
      ReachStep(site, host),
      {"joined", "joining the fleet", join, /*diagnosis=*/DoctorStep(host).command}};
}

std::string FirewallAdviceCommand(const SetupSite& site) {
  // A reload of firewalld would drop the rules that others have added at run time.
  return absl::Substitute(
      "if $0firewall-cmd --state >/dev/null 2>&1; then\n"
      "  $0firewall-cmd -q --query-port=$1/tcp || { test $1 = 7411 && $0firewall-cmd -q --query-service=$2; } ||\n"
      "    echo '$0firewall-cmd --add-port=$1/tcp && $0firewall-cmd --permanent --add-port=$1/tcp'\n"
      "elif $0env LC_ALL=C ufw status 2>/dev/null | grep -q '^Status: active'; then\n"
      "  $0ufw status | grep -qw $1 || echo '$0ufw allow $1/tcp'\n"
      "fi",
      Sudo(site), site.coordinator.substr(site.coordinator.rfind(':') + 1), "jettyfleet-coordinator");
}

std::string MayKnowNameCommand(const SetupHost& host, const std::string& name) {
  // ssh exits with 255 if it cannot connect, which a later step reports.
  return absl::StrCat(OverSsh(host, "getent ahostsv4 \"$0\"", name), " </dev/null || test $? = 255");
}

SetupStep DoctorStep(const SetupHost& host) {
  return {"requirements met", "checking the requirements", OnHost(host, "jettyfleet-agent doctor")};
}

SetupStep AllowTreeStep(const SetupHost& host, const std::string& path) {
  const std::string script = absl::Substitute(
      "grep -qxF -e $0 /etc/jettyfleet/agent.conf || "
      "{ printf \"\\n%s\\n\" $0 >>/etc/jettyfleet/agent.conf; systemctl restart jettyfleet-agent; }",
      ShellWord(absl::StrCat("archives-below = \"", path, "\"")));
  return {absl::StrCat("deployments may replace ", path), absl::StrCat("allowing deployments to ", path),
          OnHost(host, script)};
}

}  // namespace jettyfleet
