#include "client/setup/setup_command.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/setup/local_host.h"
#include "client/setup/setup_steps.h"
#include "common/archive/release_kind.h"
#include "common/balancer_driver.h"
#include "common/file.h"
#include "common/render/text.h"
#include "common/run_command.h"
#include "common/text.h"
#include "common/tls/credentials.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kShownOutputLines = 12;
constexpr std::size_t kLargestDescription = 1 << 20;
// The agents have only just connected, and the coordinator may not have their first reports yet.
constexpr absl::Duration kFirstReports = absl::Seconds(30);
constexpr absl::Duration kLongestDescribe = absl::Minutes(2);

// A name survives a change of address, but this host may be the only one that knows it.
std::string ChooseCoordinatorHost(const std::vector<SetupHost>& hosts, bool may_ask_hosts) {
  const auto may_know_name = [may_ask_hosts](const SetupHost& host) {
    return !may_ask_hosts || RunInUsersShell(MayKnowNameCommand(host, OwnHostName())).has_succeeded;
  };
  return HasUsableOwnName() && absl::c_all_of(hosts, may_know_name) ? OwnHostName() : OwnAddressFor(hosts.front().name);
}

absl::StatusOr<SetupSite> SurveySite(const Settings& settings, const SetupArguments& arguments) {
  absl::StatusOr<std::vector<SetupHost>> hosts =
      ParseSetupHosts(arguments.cluster, arguments.nodes, arguments.balancers);
  if (!hosts.ok()) return hosts.status();
  const absl::StatusOr<PackageFiles> coordinator = FindPackageFiles(arguments.packages, "jettyfleet-coordinator");
  if (!coordinator.ok()) return coordinator.status();
  const absl::StatusOr<PackageFiles> agent = FindPackageFiles(arguments.packages, "jettyfleet-agent");
  if (!agent.ok()) return agent.status();
  std::string address = settings.coordinator;
  if (IsLoopback(address) && CheckHostAndPort(address).ok())
    address = ChooseCoordinatorHost(*hosts, !arguments.only_prints) + address.substr(address.rfind(':'));
  for (const std::string& one : CoordinatorsIn(address)) {
    if (const absl::Status checked = CheckHostAndPort(one); !checked.ok()) return checked;
  }
  std::error_code ignored;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return SetupSite{.cluster = arguments.cluster,
                   .hosts = *std::move(hosts),
                   .coordinator = address,
                   .program = program == "/usr/bin/jettyfleet" || program.empty() ? "jettyfleet" : program,
                   .own_host = OwnHostName(),
                   .operator_name = OwnUserName(),
                   .certs = std::filesystem::absolute(settings.certs, ignored),
                   .is_root = geteuid() == 0,
                   .coordinator_package = *coordinator,
                   .agent_package = *agent};
}

void PrintCommands(const SetupSite& site, const SetupArguments& arguments, std::ostream& out) {
  const auto print = [&out](const std::string& host, const std::vector<SetupStep>& steps) {
    // If the script is piped into a shell, ssh would otherwise read the rest of it.
    for (const SetupStep& step : steps) {
      out << "\n# " << host << ": " << step.action << "\n(" << step.command << ") </dev/null\n";
    }
  };
  out << "set -e\n";
  print(site.own_host, CoordinatorSteps(site));
  print(site.own_host,
        {{"", "printing the command that opens the firewall, if one is needed", FirewallAdviceCommand(site)}});
  for (const SetupHost& host : site.hosts) {
    print(host.name, AgentSteps(site, host));
    print(host.name, {DoctorStep(host)});
  }
  out << "\n# If the release is a directory, setup also adds its path to archives-below in each node's agent.conf.\n"
      << "test -e " << ShellWord(arguments.out) << " || " << ShellWord(site.program) << " describe "
      << ShellWord(site.cluster) << (arguments.url.empty() ? "" : " --url " + ShellWord(arguments.url)) << " >"
      << ShellWord(arguments.out) << std::endl;
}

// Prints one line for each host, which grows with each step.
class SetupProgress {
 public:
  SetupProgress(const Console& console, const SetupSite& site) : console_(console), width_(site.own_host.size()) {
    for (const SetupHost& host : site.hosts) width_ = std::max(width_, host.name.size());
  }

  void PrintLine(const std::string& label, const std::string& text) const {
    console_.out << Label(label) << Harmless(text) << std::endl;
  }

  // Stops at the first step that fails, shows the end of its output, and returns false.
  bool Run(const std::string& host, const std::vector<SetupStep>& steps) const {
    console_.out << Label(host) << std::flush;
    const char* separator = "";
    for (const SetupStep& step : steps) {
      const ShellResult result = RunInUsersShell(step.command);
      if (!result.has_succeeded) {
        console_.out << separator << Paint("FAILED", Tone::kBad, console_.colour) << " while " << Harmless(step.action)
                     << ":\n";
        PrintEnd(result.output);
        if (!step.diagnosis.empty()) CheckRequirements(host, step.diagnosis);
        return false;
      }
      if (!step.result.empty()) console_.out << std::exchange(separator, ", ") << Harmless(step.result) << std::flush;
    }
    console_.out << std::endl;
    return true;
  }

  // Prints the advice of `jettyfleet-agent doctor` and returns false if a requirement is missing.
  bool CheckRequirements(const std::string& host, const std::string& doctor_command) const {
    const ShellResult result = RunInUsersShell(doctor_command);
    if (result.has_succeeded) return true;
    PrintLine(host, "a requirement is missing; 'jettyfleet-agent doctor' says:");
    const std::size_t advice = result.output.find("to do:\n");
    PrintEnd(result.output.substr(advice == std::string::npos ? 0 : result.output.find('\n', advice)));
    return false;
  }

 private:
  std::string Label(const std::string& text) const {
    return text + std::string(std::max(width_, text.size()) + 2 - text.size(), ' ');
  }

  void PrintEnd(const std::string& output) const {
    const std::vector<std::string> lines = absl::StrSplit(output, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
    for (std::size_t i = lines.size() - std::min(lines.size(), kShownOutputLines); i < lines.size(); ++i)
      PrintLine("", std::string(absl::StripAsciiWhitespace(lines[i])));
  }

  const Console& console_;
  std::size_t width_;
};

grpc::Status DescribeNewCluster(Session& session, const SetupArguments& arguments, v1::DescribeResponse* response) {
  v1::DescribeRequest request;
  request.set_cluster(arguments.cluster);
  request.set_url(arguments.url);
  const absl::Time end = absl::Now() + kFirstReports;
  for (;;) {
    const grpc::Status status = session.Call(&FleetStub::Describe, request, response, kLongestDescribe);
    if (!IsCoordinatorUnavailable(status) || absl::Now() >= end) return status;
    absl::SleepFor(absl::Seconds(1));
  }
}

void PrintFindings(const SetupProgress& progress, const v1::DescribeResponse& found) {
  const v1::ClusterDescription& description = found.description();
  for (const v1::ResourceDescription& resource : description.resources()) {
    const std::string archives = absl::StrJoin(resource.identity().archives(), ", ");
    progress.PrintLine(
        "found", absl::StrCat(resource.unit(), " on port ", absl::StrJoin(resource.ports(), ", "), ", health check ",
                              resource.health().path(), archives.empty() ? "" : ", release at ", archives));
  }
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.check_port() != 0) continue;
    progress.PrintLine("found", absl::StrCat(balancer.driver(), balancer.driver().empty() ? "" : "'s ", "backend ",
                                             WithoutDriver(balancer.backend()), " on ", balancer.host(), " with ",
                                             Count(balancer.servers().size(), "server")));
  }
  if (description.has_traffic()) progress.PrintLine("found", "traffic URL " + description.traffic().url());
  for (const std::string& remark : found.remarks()) progress.PrintLine("note", remark);
}

// Returns the trees that are the only release of their resource. Those of the system's packages are never allowed.
std::vector<std::string> TreesToAllow(const v1::ClusterDescription& description) {
  std::vector<std::string> trees;
  for (const v1::ResourceDescription& resource : description.resources()) {
    if (resource.identity().archives_size() != 1) continue;
    const std::string& path = resource.identity().archives(0);
    const bool is_systems =
        absl::StartsWith(path, "/etc/") || (absl::StartsWith(path, "/usr/") && !absl::StartsWith(path, "/usr/local/"));
    const bool fits_settings = path.find_first_of("\"\\$") == std::string::npos && absl::c_count(path, '/') > 1;
    if (!IsWarPath(path) && !IsJarPath(path) && !is_systems && fits_settings) trees.push_back(path);
  }
  return trees;
}

ExitCode WriteDescription(const Console& console, const std::string& wanted, const std::string& text) {
  // A file that somebody may have edited is never replaced.
  const auto is_free = [&text](const std::string& path) {
    const absl::StatusOr<std::string> present = ReadSmallFile(path, kLargestDescription);
    std::error_code ignored;
    return present.ok() ? *present == text || present->empty() : !std::filesystem::exists(path, ignored);
  };
  std::string path = wanted;
  for (int number = 1; !is_free(path); ++number)
    path = absl::StrCat(wanted, ".new", number > 1 ? absl::StrCat(number) : "");
  const bool keeps = path != wanted;
  if (const absl::Status written = ReplaceFile(path, text); !written.ok())
    return FailWith(console, written.message(), kExitNo);
  if (keeps) {
    console.out << "kept " << Harmless(wanted) << ", and wrote " << Harmless(path) << ". Copy what you need from it";
  } else {
    console.out << "wrote " << Harmless(path) << ". Read it";
  }
  console.out << ", then run: jettyfleet apply -f " << Harmless(ShellWord(wanted)) << std::endl;
  return kExitYes;
}

}  // namespace

ExitCode RunSetup(Session& session, const SetupArguments& arguments) {
  const Console& console = session.console();
  const absl::StatusOr<SetupSite> site = SurveySite(session.settings(), arguments);
  if (!site.ok()) return FailUsage(console, site.status().message());
  if (arguments.only_prints) {
    PrintCommands(*site, arguments, console.out);
    return kExitYes;
  }
  const auto stop = [&console] {
    return FailWith(console, "setup is incomplete; correct the cause above, and run the same command again", kExitNo);
  };
  const SetupProgress progress(console, *site);
  if (!progress.Run(site->own_host, CoordinatorSteps(*site))) return stop();
  if (const ShellResult firewall = RunInUsersShell(FirewallAdviceCommand(*site));
      firewall.has_succeeded && !firewall.output.empty()) {
    progress.PrintLine(site->own_host, "its firewall has no rule for the coordinator's port; to open it, run:");
    progress.PrintLine("", std::string(absl::StripAsciiWhitespace(firewall.output)));
  }
  bool have_all_joined = true;
  bool are_requirements_met = true;
  for (const SetupHost& host : site->hosts) {
    if (!progress.Run(host.name, AgentSteps(*site, host))) {
      have_all_joined = false;
    } else if (!progress.CheckRequirements(host.name, DoctorStep(host).command)) {
      are_requirements_met = false;
    }
  }
  if (!have_all_joined) return stop();

  if (const ExitCode opened = session.Open(); opened != kExitYes) return opened;
  v1::DescribeResponse found;
  if (const grpc::Status status = DescribeNewCluster(session, arguments, &found); !status.ok())
    return session.Fail(status);
  PrintFindings(progress, found);
  for (const std::string& tree : TreesToAllow(found.description())) {
    for (const SetupHost& host : site->hosts) {
      if (host.is_node && !progress.Run(host.name, {AllowTreeStep(host, tree)})) return stop();
    }
  }
  // A missing requirement does not hold the description back, because a new node's application may only be stopped.
  const ExitCode written = WriteDescription(console, arguments.out, DescriptionWithRemarks(found));
  if (written != kExitYes || are_requirements_met) return written;
  return FailWith(console, "a host lacks a requirement; see the advice above before you apply the description",
                  kExitNo);
}

}  // namespace jettyfleet
