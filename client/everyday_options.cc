// Declares the options of `setup`, `deploy`, `rollback`, `patch` and `restart`.
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <set>
#include <string>

#include "client/options.h"

namespace jettyfleet {
namespace {

void AddJunitFile(CLI::App& command, DeployArguments* deploy) {
  command.add_option("--junit", deploy->junit, "Also write the result to this JUnit XML file");
}

// The help shows the usual options, and leaves the rest to that of `rollout start`.
void HideOptionsExcept(CLI::App& command, const std::set<std::string>& usual) {
  for (CLI::Option* const option : command.get_options()) {
    const std::string name = option->get_single_name();
    option->group(name == "help" || usual.contains(name) ? "Options" : "");
  }
}

void AddWaitForTurn(CLI::App& command, DeployArguments* deploy) {
  AddDurationOption(command, "--wait", "Maximum time to wait for earlier operations on the cluster (default 15m)",
                    [deploy](absl::Duration time) { deploy->wait = time; });
}

void AddNodeWorkOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy) {
  AddClusterArgument(command, &arguments->cluster);
  command.add_option("--why", arguments->why, "The reason, for the journal");
  CLI::Option* const continues =
      command.add_flag("--continue", deploy->continues, "Continue and follow a paused operation");
  command.add_flag("--dry-run", arguments->dry_run, "Show the plan, but change no node; not with --junit")
      ->excludes(continues);
  AddWaitForTurn(command, deploy);
  AddJunitFile(command, deploy);
}

}  // namespace

CLI::Option* AddClusterArgument(CLI::App& command, std::string* cluster, const char* what) {
  return command.add_option("cluster,--cluster", *cluster, what);
}

void AddArchiveOptions(CLI::App& command, Arguments* arguments) {
  command
      .add_option_function<std::string>(
          "--kind",
          [arguments](const std::string& kind) {
            arguments->release_kind = kind == "tree" ? v1::RELEASE_KIND_TREE : v1::RELEASE_KIND_FILE;
          },
          "How to deploy the archive. file: copy it as is, without checking its format; tree: unpack it into a "
          "directory (default: detected from its content and name)")
      ->check(CLI::IsMember({"file", "tree"}));
  command.add_flag("--cannot-go-back", arguments->cannot_go_back,
                   "Declare that this version cannot be rolled back, for example because it migrates the database. By "
                   "default, a failed rollout then pauses instead of rolling back");
}

void AddDeployOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy) {
  AddDeploymentOptions(command, arguments);
  HideOptionsExcept(command, {"canary", "pause-after-canaries", "no-canary", "bake", "resource"});
  command.add_option(
      "file", arguments->file,
      "A WAR, a jar, a tree as tar or zip, a configuration directory, or a stored archive's NAME:VERSION (then "
      "--kind, --name and --version are ignored)");
  AddClusterArgument(command, &arguments->cluster);
  command.add_option("--name", arguments->name, "The release's name (default: from the file's name)");
  command.add_option("--version", arguments->version,
                     "The version (default: from the file's name, manifest or checksum)");
  command.add_option("--why", arguments->why, "The reason, for the journal");
  AddArchiveOptions(command, arguments);
  CLI::Option* const continues =
      command.add_flag("--continue", deploy->continues, "Continue and follow a paused deployment");
  command
      .add_flag("--dry-run", arguments->dry_run,
                "Upload the file and show the plan, but change no node; not with --junit")
      ->excludes(continues);
  command.add_flag("--despite-blackout", deploy->despite_blackout, "Deploy even on a day that the description blocks");
  AddWaitForTurn(command, deploy);
  AddJunitFile(command, deploy);
}

void AddRollbackOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy) {
  AddClusterArgument(command, &arguments->cluster);
  CLI::Option* const to = command.add_option(
      "--to", deploy->to, "The version or checksum to roll back to (default: the one before the latest deployment)");
  command.add_option("--id", arguments->id, "Undo the single-cluster deployment with this ID (default: the latest)")
      ->excludes(to);
  command.add_option("--resource", arguments->resource, "The resource; optional if only one has deployments");
  command.add_flag("--force", arguments->force,
                   "Roll back even a version that was pushed with --cannot-go-back or has since been replaced");
  command.add_flag("--skip-smoke-test", arguments->skip_smoke_test,
                   "Return the nodes to service without a smoke test, if the previous release cannot pass it");
  command.add_option("--why", arguments->why, "The reason, for the journal");
  AddJunitFile(command, deploy);
}

void AddPatchOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy) {
  AddPatchSpecOptions(command, arguments);
  HideOptionsExcept(command, {"node", "only-reboot", "reboot", "task"});
  AddNodeWorkOptions(command, arguments, deploy);
  command.get_option("--node")->description(
      "Only this node; may be repeated (default: all nodes, except after 'node out'; the DC last)");
  command.get_option("--dry-run")
      ->description("Download the updates and show the plan, but install nothing; not with --junit");
  command.add_flag("--despite-blackout", deploy->despite_blackout, "Patch even on a day that the description blocks");
}

void AddRestartOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy) {
  AddRestartSpecOptions(command, arguments);
  HideOptionsExcept(command, {"node", "resource"});
  command.get_option("--node")->description(
      "Only this node; may be repeated (default: all nodes with a running or failed instance; the DC last, unless "
      "broken)");
  AddNodeWorkOptions(command, arguments, deploy);
}

void AddSetupOptions(CLI::App& command, SetupArguments* setup) {
  AddClusterArgument(command, &setup->cluster, "The name that jettyfleet gives the cluster")->required();
  command
      .add_option("--nodes", setup->nodes, "The nodes, by their names in Pacemaker, such as a,b,c or admin@a,admin@b")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->required();
  command.add_option("--lb", setup->balancers, "The hosts that run the load balancer, which may be nodes too")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--url", setup->url,
                     "A URL that your clients use (default with one application: from the load balancer's "
                     "configuration)");
  command
      .add_option("--packages", setup->packages,
                  "The directory with the .deb or .rpm files; without them, the hosts use their repositories")
      ->capture_default_str();
  command.add_option("--out", setup->out, "The description to write; an existing file is kept")->capture_default_str();
  command.add_flag("--print", setup->only_prints, "Only print the commands, and connect to no host");
}

}  // namespace jettyfleet
