// The coordinator's process: settings, signals and systemd.
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "common/archive/archive_name.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/grpc_start.h"
#include "common/json.h"
#include "common/log.h"
#include "common/settings/program_keys.h"
#include "common/settings_file.h"
#include "common/tls/tls_files.h"
#include "common/upgrade.h"
#include "common/version.h"
#include "coordinator/backup/active_state.h"
#include "coordinator/backup/backup_directory.h"
#include "coordinator/backup/full_backup.h"
#include "coordinator/backup/restore_backup.h"
#include "coordinator/backup/settings_copy.h"
#include "coordinator/coordinator.h"
#include "coordinator/host_history.h"
#include "coordinator/own_files.h"

namespace {

using namespace jettyfleet;

constexpr char kOwnUnit[] = "jettyfleet-coordinator.service";
// Its own, so that it can be of another user than the agent's.
constexpr char kOwnPki[] = "/etc/jettyfleet/coordinator";
constexpr char kSettingsDirectory[] = "/etc/jettyfleet";
constexpr std::size_t kMaxInventoryBytes = 16 << 20;

static_assert(kMaxKeepDays == kLongestKeepDays && kMaxKeepOperations == kMostKeptOperations);

int Fail(const std::string& line) {
  LogError(line);
  return 1;
}

std::string HostName() {
  char name[256] = {};
  return gethostname(name, sizeof name - 1) == 0 ? name : "";
}

// A backup that cannot reach the coordinator reports nothing, so only its unit knows of that failure. If systemd does
// not answer, the `known` problem stays, or people would be notified of the same failure again.
std::string NightlyBackupProblem(const std::string& known) {
  const absl::StatusOr<std::string> state = ReadActiveState("jettyfleet-backup.service");
  if (!state.ok()) return known;
  if (*state != "failed") return "";
  return "nightly backup has failed; on its host, 'journalctl -u jettyfleet-backup' shows why, and 'systemctl start "
         "jettyfleet-backup' repeats it";
}

// A signal, or an upgrade that may take over.
void WaitForEnd(Coordinator& coordinator, const sigset_t& signals) {
  Upgrade upgrade;
  std::string backup_problem;
  const timespec until_next_look = {.tv_sec = Upgrade::kLookEverySeconds, .tv_nsec = 0};
  while (sigtimedwait(&signals, nullptr, &until_next_look) < 0) {
    if (errno != EAGAIN) continue;
    const bool stays = IsRunByPacemaker(kOwnUnit);
    backup_problem = NightlyBackupProblem(backup_problem);
    std::vector<std::string> problems = {stays ? WaitingUpgradeTrouble(ReplacedFile()) : upgrade.problem(),
                                         backup_problem};
    std::erase(problems, "");
    coordinator.SetHostProblems(problems);
    if (!stays && upgrade.Due([&coordinator] { return coordinator.Idle(); })) return;
  }
}

int Run(const CoordinatorSettings& settings, const sigset_t& signals) {
  const auto coordinator = Coordinator::Start(settings);
  if (!coordinator.ok()) return Fail(std::string(coordinator.status().message()));
  LogInfo((*coordinator)->Words());
  sd_notify(0, "READY=1");
  WaitForEnd(**coordinator, signals);
  sd_notify(0, "STOPPING=1");
  return 0;
}

// For ExecCondition=, where 1 leaves the unit out and 0 starts it.
int IsSetUp(const CoordinatorSettings& settings) {
  if (settings.insecure || !AreMissing(TlsFilesIn(settings.pki))) return 0;
  return Fail(absl::StrCat("not started: there is no certificate in ", settings.pki,
                           "; create one with 'jettyfleet pki issue --role coordinator --out ", settings.pki,
                           "', then run 'systemctl start jettyfleet-coordinator'"));
}

// Runs a step of `jettyfleet backup --all`. The client passes the coordinator's inventory on standard input, and gets
// the result as JSON. Earlier clients pass nothing, and print what they get.
int RunBackupStep(decltype(&CompleteBackup) step, const std::string& directory, const CoordinatorSettings& settings) {
  BackupSources sources = {settings.state, kSettingsDirectory, {}, PathSettingsOf(settings)};
  // A host that is also a node has the agent's files in the same directory, and they must not reach another host.
  for (const char* const name : {"/agent.conf", "/pki", "/tasks.d"}) {
    const std::string path = absl::StrCat(kSettingsDirectory, name);
    const auto names_it = [&path](const auto& setting) { return setting.second == path; };
    if (std::ranges::none_of(sources.settings, names_it)) sources.excluded_settings.push_back(path);
  }
  const absl::StatusOr<std::string> input = ReadDescriptor(STDIN_FILENO, "standard input", kMaxInventoryBytes);
  absl::Status status = input.status();
  if (status.ok() && !input->empty() && !sources.inventory.emplace().ParseFromString(*input)) {
    status = absl::InvalidArgumentError("standard input is not an inventory; run 'jettyfleet backup --all' instead");
  }
  const absl::StatusOr<v1::BackupSummary> summary = status.ok() ? step(directory, sources, absl::Now()) : status;
  if (!summary.ok()) {
    std::cerr << summary.status().message() << std::endl;
    return 1;
  }
  if (sources.inventory.has_value()) {
    std::cout << ToJsonLine(*summary);
    return 0;
  }
  std::cout << "saved " << summary->directory() << "\n";
  if (summary->missing().empty()) return 0;
  std::cerr << summary->directory() << " is incomplete, and lacks " << absl::StrJoin(summary->missing(), "; ") << "\n";
  return 1;
}

// Replaces `backup` with the full backup that it stands for, and restores its settings.
absl::Status RestoreSettingsOf(std::string* backup, const std::string& config) {
  if (absl::Status stopped = CheckUnitStopped(kOwnUnit); !stopped.ok()) return stopped;
  const absl::StatusOr<std::string> found = FindFullBackup(*backup);
  if (!found.ok()) return found.status();
  *backup = *found;
  return RestoreSettings(SettingsPathIn(*backup), config, std::cout);
}

}  // namespace

int main(int argc, char** argv) {
  KeepChunkMemory();
  CoordinatorSettings settings;
  bool debug = false;
  settings.host = HostName();
  CLI::App app("jettyfleet coordinator: monitors all clusters and runs operations on them");
  app.set_version_flag("--version", kVersion);
  AddFullHelp(app);
  // A setting that nobody reads is a mistake, and its author should hear of it.
  app.allow_config_extras(CLI::config_extras_mode::error);
  app.config_formatter(SettingsFormatter(app, CoordinatorConfKeys(), &settings.warnings));
  app.set_config("--config", "/etc/jettyfleet/coordinator.conf", "Settings file, one KEY = VALUE per line");
  app.add_option("--listen", settings.listen, "ADDRESS:PORT to listen on for agents and clients");
  app.add_option("--pki", settings.pki, "Directory with ca.pem, cert.pem and key.pem");
  app.add_option("--deny-list", settings.deny_list, "File with serial numbers of revoked certificates, one per line");
  app.add_option("--access", settings.access,
                 "File that says who may do what, on which clusters (default: only certificate roles apply)");
  app.add_option("--state", settings.state, "Directory of the journal and the archives");
  app.add_option("--host", settings.host,
                 "Name of this host; used to detect whether the coordinator runs on a cluster node");
  app.add_option("--keep-days", settings.retention.keep_days, "Days to keep finished operations")
      ->transform(DurationAsDays)
      ->check(CLI::Range(1, kLongestKeepDays));
  app.add_option("--keep-operations", settings.retention.keep_operations, "Maximum number of operations to keep")
      ->check(CLI::Range(1, kMostKeptOperations));
  app.add_option(
      "--metrics", settings.metrics,
      "ADDRESS:PORT of the metrics endpoint; Prometheus needs a viewer certificate unless this is a loopback address");
  app.add_option("--page", settings.page.listen, "ADDRESS:PORT of the web interface");
  app.add_option("--page-site", settings.page.site,
                 "Address at which browsers reach the web interface, such as https://fleet.example:7413");
  app.add_option("--page-certificate", settings.page.certificate,
                 "Certificate file of the web interface, with its chain");
  app.add_option("--page-key", settings.page.key, "Key file of that certificate");
  app.add_option("--notify", settings.notify, "Socket of jettyfleet-notify, which sends notifications");
  app.add_option("--drills-at-once", settings.drills_at_once,
                 "Maximum number of clusters running scheduled drills at the same time")
      ->check(CLI::Range(1, kMaxDrillsAtOnce));
  app.add_option("--takeover-drill", settings.takeover_drill,
                 "Schedule for the drill that moves the coordinator to its standby host, such as 'Sun *-*-1..7 03:00' "
                 "(default: never)");
  app.add_flag("--insecure", settings.insecure, "No TLS for clients; loopback only, and agents cannot connect");
  app.add_flag("--debug", debug, "Log debug messages");
  std::string backup;
  CLI::App* const restore = app.add_subcommand("restore-backup", "Restore a backup, and exit");
  restore->fallthrough();
  restore->add_option("file", backup, "File or directory made by 'jettyfleet backup'")->required();
  CLI::App* const begin = app.add_subcommand("begin-backup", "Make room for a backup");
  begin->fallthrough()->group("");
  begin->add_option("directory", backup)->required();
  CLI::App* const complete = app.add_subcommand("complete-backup", "Add the archives and settings to a backup");
  complete->fallthrough()->group("");
  complete->add_option("directory", backup)->required();
  // Of our own unit only.
  const CLI::App* const is_set_up =
      app.add_subcommand("is-set-up", "Exit with 0 if the coordinator has the certificate it needs to start")
          ->fallthrough()
          ->group("");
  std::string user;
  CLI::App* const give =
      app.add_subcommand("give-files-to", "Make USER the owner of the coordinator's certificates and state");
  give->fallthrough()->group("");
  give->add_option("user", user)->required();
  CLI11_PARSE(app, argc, argv);
  SetUpLog(debug);
  const auto config = app.get_config_ptr()->as<std::string>();
  settings.config = config;
  // Without its settings the coordinator would run without its access file.
  if (std::error_code error; app.get_subcommands().empty() && std::filesystem::is_symlink(config, error) &&
                             !std::filesystem::exists(config, error)) {
    return Fail(absl::StrCat(config, " is a symbolic link that leads nowhere; restore its target, or remove the link"));
  }
  if (app.count("--pki") == 0) settings.pki = FindPki(kOwnPki, settings.pki);
  if (is_set_up->parsed()) return IsSetUp(settings);
  if (give->parsed()) {
    const absl::Status given = GiveFilesTo(user, settings.pki, settings.state);
    if (!given.ok()) return Fail(std::string(given.message()));
    // A coordinator that cannot read it starts, and says so in `jettyfleet status`.
    for (const std::string& file : {settings.deny_list, settings.access}) {
      if (const absl::Status shown = ShowFileTo(user, file); !shown.ok()) LogWarning(shown.message());
    }
    return 0;
  }
  if (begin->parsed()) return RunBackupStep(BeginBackup, backup, settings);
  if (complete->parsed()) return RunBackupStep(CompleteBackup, backup, settings);
  if (restore->parsed()) {
    RestoreCommand command = {backup, "", [] { return CheckUnitStopped(kOwnUnit); },
                              absl::StrCat(kSettingsDirectory, "/authority")};
    std::error_code unreadable;
    command.is_full = std::filesystem::is_directory(backup, unreadable);
    if (command.is_full) {
      if (const absl::Status restored = RestoreSettingsOf(&command.backup, config); !restored.ok()) {
        std::cerr << "jettyfleet: " << restored.message() << std::endl;
        return 1;
      }
      // The restored settings may name another state directory.
      CLI11_PARSE(app, argc, argv);
    }
    command.state_directory = settings.state;
    command.restrictions = {settings.access, settings.deny_list, settings.insecure};
    return RunRestoreCommand(command, SystemClock(), std::cout, std::cerr);
  }

  // Every thread inherits the mask; main waits for the signals.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  PrepareForGrpc();
  settings.is_run_by_pacemaker = IsRunByPacemaker(kOwnUnit);
  if (uint64_t microseconds = 0; sd_watchdog_enabled(/*unset_environment=*/0, &microseconds) > 0) {
    settings.watchdog_timeout = absl::Microseconds(microseconds);
    settings.feed_watchdog = [] { sd_notify(0, "WATCHDOG=1"); };
  }
  return Run(settings, signals);
}
