#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "client/options.h"
#include "common/drill/actions.h"
#include "common/drill/scenarios.h"
#include "common/human_duration.h"
#include "common/maintenance/task_name.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr char kManyClusters[] = "Many clusters";

// Gives what `add` adds a heading of its own in help texts.
void AddGroup(CLI::App& app, const char* heading, const std::function<void()>& add) {
  const std::size_t before = app.get_options().size();
  add();
  const std::vector<CLI::Option*> options = app.get_options();
  for (std::size_t i = before; i < options.size(); ++i) options[i]->group(heading);
}

void AddScenario(CLI::App& start, v1::DrillSpec* spec, OtherScenario* other) {
  using Scenario = std::pair<v1::Scenario, OtherScenario>;
  Choices<Scenario> scenarios = {{"all", {v1::SCENARIO_UNSPECIFIED, OtherScenario::kAll}},
                                 {"coordinator", {v1::SCENARIO_UNSPECIFIED, OtherScenario::kCoordinator}}};
  for (const auto& one : Scenarios()) scenarios.push_back({one.name, {one.scenario, OtherScenario::kNone}});
  const auto choose = [spec, other](const Scenario& scenario) {
    spec->set_scenario(scenario.first);
    *other = scenario.second;
  };
  const char* const what =
      "How each node is taken out of service (see 'jettyfleet drill scenarios'); dc-loss takes only the DC. 'all' "
      "runs the allowed scenarios in turn (not with -l, --wait or --detach); 'coordinator' moves jettyfleet's "
      "coordinator to its other host";
  AddChoiceOption(start, "--scenario", what, scenarios, choose)->required();
  start.add_flag_callback(
      "--allow-fencing", [spec] { spec->set_allow_fencing(true); },
      "Allow a node to be fenced; required by peer-partition, daemon-kill, node-crash and dc-loss");
  Choices<v1::KillDaemon::Daemon> daemons;
  for (const ClusterDaemon& daemon : kClusterDaemons) daemons.emplace_back(daemon.name, daemon.daemon);
  AddChoiceOption(start, "--daemon",
                  "With daemon-kill: the daemon to kill (default pacemaker-controld). With dc-loss: kill it instead "
                  "of fencing the DC",
                  daemons, [spec](auto daemon) { spec->set_daemon(daemon); });
}

void AddWhichNodes(CLI::App& start, v1::DrillSpec* spec) {
  start.add_option_function<std::string>(
      "--resource", [spec](const std::string& text) { spec->set_resource(text); },
      "The resource; optional if the cluster has only one");
  start
      .add_option_function<std::vector<std::string>>(
          "--node",
          [spec](const std::vector<std::string>& nodes) {
            for (const std::string& node : nodes) spec->add_nodes(node);
          },
          "Only this node of a single cluster; may be repeated (default: all nodes with a running or failed instance, "
          "or for a task all except after 'node out'; the DC last, unless broken)")
      ->delimiter(',')
      ->allow_extra_args(false);  // what follows may be the cluster
  start.add_flag_callback(
      "--without-fencing", [spec] { spec->set_without_fencing(true); },
      "Allow a two-node cluster without fencing, except in drills that may fence; this risks split brain if the nodes "
      "lose contact");
  start.add_option_function<uint32_t>(
      "--min-serving", [spec](uint32_t value) { spec->set_min_serving(value); },
      "How many other instances must be serving while a healthy node is out of service (default: the description's "
      "min_serving)");
  const Choices<v1::ReturnPolicy> returns = {{"stay", v1::RETURN_POLICY_STAY}, {"require", v1::RETURN_POLICY_REQUIRE}};
  AddChoiceOption(start, "--return",
                  "What happens to an instance that moved to a spare node. stay: it may remain there; require: the "
                  "original node must run an instance again when it returns (default: require for deployments, "
                  "otherwise stay)",
                  returns, [spec](auto policy) { spec->set_return_policy(policy); });
}

void AddTimes(CLI::App& start, v1::DrillSpec* spec) {
  AddDurationOption(start, "--lease",
                    "Maximum time a node is held out of service, even if jettyfleet is down; rollouts and quarantines "
                    "renew it (default 3m, or longer if draining, stopping and starting may need more time; at least "
                    "2m for an injected fault, 30m for a task)",
                    [spec](absl::Duration value) { *spec->mutable_lease() = ToProto(value); });
  AddDurationOption(start, "--drain-deadline",
                    "Maximum time in the drain state, plus a check port's notices_within; open requests get up to "
                    "twice this time (default 20s, or longer with --drain-min and --drain-idle)",
                    [spec](absl::Duration value) { *spec->mutable_drain_deadline() = ToProto(value); });
  AddDurationOption(start, "--drain-min", "Minimum time to drain, even if no connection is open",
                    [spec](absl::Duration value) { *spec->mutable_drain_min() = ToProto(value); });
  AddDurationOption(start, "--drain-idle",
                    "Drain until the server has received no request for this long; needs HAProxy, Apache or a driver "
                    "with request counts",
                    [spec](absl::Duration value) { *spec->mutable_drain_idle() = ToProto(value); });
  AddDurationOption(start, "--step-deadline",
                    "Maximum time for each step without a limit of its own (default 1m, or longer if starting or "
                    "stopping may need more time; at least 5m for a task or if the node may be fenced)",
                    [spec](absl::Duration value) { *spec->mutable_step_deadline() = ToProto(value); });
  AddDurationOption(start, "--gate-deadline",
                    "Maximum wait for a gate to open (default 30s, longer with a long health.timeout, 2m once a "
                    "rollout is under way); a longer time also applies to audits. Load balancer checks get at least "
                    "3m, and Prometheus in mid-rollout 10m",
                    [spec](absl::Duration value) { *spec->mutable_gate_deadline() = ToProto(value); });
  AddDurationOption(start, "--change-timeout",
                    "Maximum time to add a ban, 30s to 3m (default 30s, longer if the DC is slow); other CIB changes "
                    "get two thirds",
                    [spec](absl::Duration value) { *spec->mutable_change_timeout() = ToProto(value); });
  AddDurationOption(start, "--baseline",
                    "How long to measure baseline traffic before each node is taken out of service (default: up to 5s)",
                    [spec](absl::Duration value) { *spec->mutable_baseline() = ToProto(value); });
}

void AddBudget(CLI::App& start, v1::DrillSpec* spec) {
  start.add_option_function<uint32_t>(
      "--budget-failed", [spec](uint32_t value) { spec->mutable_budget()->set_failed_requests(value); },
      "Maximum number of failed test requests (default 0, apart from those in progress when a virtual IP address "
      "moves; in drills of unplanned failures, the number of requests sent in 5s; a rollout by default counts only "
      "those caused by a node's absence, and compares the rest)");
  start.add_option_function<uint32_t>(
      "--budget-client-errors", [spec](uint32_t value) { spec->mutable_budget()->set_client_errors(value); },
      "Maximum number of real clients' errors beyond their normal rate, as counted by HAProxy (default: 20, counted "
      "in a rollout as for --budget-failed; no limit in drills of unplanned failures)");
  start.add_option_function<uint32_t>(
      "--budget-cut-connections", [spec](uint32_t value) { spec->mutable_budget()->set_cut_connections(value); },
      "Maximum number of connections, such as WebSockets, cut because they outlast the drain (default: no limit, "
      "only reported)");
  start.add_option_function<uint32_t>(
      "--budget-lost",
      [spec](uint32_t value) {
        spec->mutable_budget()->set_lost_sessions(value);
        spec->mutable_budget()->set_judge_sessions(true);
      },
      "Maximum number of lost test sessions (default: no limit, but 0 with --budget-regressed)");
  start.add_option_function<uint32_t>(
      "--budget-regressed",
      [spec](uint32_t value) {
        spec->mutable_budget()->set_regressed_sessions(value);
        spec->mutable_budget()->set_judge_sessions(true);
      },
      "Maximum number of test sessions that revert to an older state (default: no limit, but 0 with --budget-lost)");
  AddDurationOption(
      start, "--budget-gap", "Maximum time without a successful test response (default: no limit)",
      [spec](absl::Duration value) {
        const int64_t gap_ms = absl::ToInt64Milliseconds(value);
        spec->mutable_budget()->set_longest_gap_ms(static_cast<uint32_t>(gap_ms));
      },
      BareNumber::kRefused);
  AddDurationOption(
      start, "--budget-p99", "Maximum 99th percentile latency while a node is out of service (default: no limit)",
      [spec](absl::Duration value) {
        const int64_t p99_ms = absl::ToInt64Milliseconds(value);
        spec->mutable_budget()->set_p99_ms(static_cast<uint32_t>(p99_ms));
      },
      BareNumber::kRefused);
}

// The options that do not say what each node goes through.
void AddVisitOptions(CLI::App& start, v1::DrillSpec* spec) {
  AddGroup(start, "Which nodes", [&] { AddWhichNodes(start, spec); });
  AddGroup(start, "Time limits", [&] { AddTimes(start, spec); });
  AddGroup(start, "When to stop", [&] { AddBudget(start, spec); });
}

// The first is the rollout's own, and the others go with it.
void SetArchives(const std::vector<std::string>& texts, v1::RolloutSpec* rollout) {
  for (const std::string& text : texts) {
    const std::string::size_type colon = text.find(':');
    if (colon == std::string::npos || colon == 0 || colon + 1 == text.size()) {
      throw CLI::ValidationError("--archive", "must be NAME:VERSION, such as app:1.4.2");
    }
    if (rollout->name().empty()) {
      rollout->set_name(text.substr(0, colon));
      rollout->set_version(text.substr(colon + 1));
      continue;
    }
    v1::RolloutPart* const part = rollout->add_also();
    part->set_name(text.substr(0, colon));
    part->set_version(text.substr(colon + 1));
  }
}

void SetTask(const std::string& name, v1::RolloutSpec* rollout) {
  if (!IsTaskName(name)) throw CLI::ValidationError("--task", absl::StrCat("must be ", kTaskNameForm));
  rollout->mutable_task()->set_name(name);
}

CLI::Option* AddTarget(CLI::App& command, v1::RolloutSpec* rollout) {
  return command.add_option_function<std::string>(
      "--target", [rollout](const std::string& text) { rollout->set_target(text); },
      "Where to deploy the archive or configuration (the first, if several); optional if the "
      "description specifies the path");
}

CLI::Option* AddTaskName(CLI::App& command, v1::RolloutSpec* rollout, const char* what) {
  return command.add_option_function<std::string>(
      "--task", [rollout](const std::string& name) { SetTask(name, rollout); }, what);
}

// Returns the option --reboot.
CLI::Option* AddTaskLimits(CLI::App& command, v1::RolloutSpec* rollout) {
  const Choices<v1::RebootPolicy> reboots = {{"always", v1::REBOOT_POLICY_ALWAYS},
                                             {"if-needed", v1::REBOOT_POLICY_IF_NEEDED},
                                             {"never", v1::REBOOT_POLICY_NEVER}};
  CLI::Option* const reboot = AddChoiceOption(
      command, "--reboot", "After the task, reboot the node: if-needed, always or never (default if-needed)", reboots,
      [rollout](auto policy) { rollout->mutable_task()->set_reboot(policy); });
  AddDurationOption(
      command, "--task-limit",
      "Time limit for each node's task; one --step-deadline later the rollout fails, but the task keeps running "
      "(default 1h)",
      [rollout](absl::Duration value) { *rollout->mutable_task()->mutable_time_limit() = ToProto(value); },
      BareNumber::kRefused);
  return reboot;
}

void AddWhat(CLI::App& command, v1::RolloutSpec* rollout) {
  CLI::Option* const archive =
      command
          .add_option_function<std::vector<std::string>>(
              "--archive", [rollout](const std::vector<std::string>& texts) { SetArchives(texts, rollout); },
              "NAME:VERSION of an archive or configuration stored on the coordinator (jettyfleet archive list); repeat "
              "to deploy several together. Nodes that already serve it are skipped (exceptions: "
              "/usr/share/doc/jettyfleet/reference/releases.md)")
          ->allow_extra_args(false);  // what follows may be the cluster
  CLI::Option* const restart = command.add_flag_callback(
      "--restart", [rollout] { rollout->set_restart_only(true); },
      "Restart the instances one by one, without deploying");
  CLI::Option* const task = AddTaskName(
      command, rollout,
      "Task from /etc/jettyfleet/tasks.d, such as os-update, to run on each node while its cluster services are "
      "stopped");
  archive->excludes(restart)->excludes(task);
  restart->excludes(task);
  command.parse_complete_callback([rollout] {
    if (rollout->has_task() && rollout->task().name().empty()) throw CLI::RequiredError("--task-limit: --task");
    if (rollout->name().empty() && !rollout->restart_only() && !rollout->has_task()) {
      throw CLI::RequiredError("--archive, --restart or --task");
    }
  });
  AddTaskLimits(command, rollout)->needs(task);
  AddTarget(command, rollout)->excludes(restart);
}

void AddSlower(CLI::App& command, v1::DrillSpec* spec) {
  command
      .add_option_function<uint32_t>(
          "--budget-slower", [spec](uint32_t percent) { spec->mutable_budget()->set_slower_percent(percent); },
          "How much slower than the others an updated node may stay, in percent; under 20ms always passes; 0 disables "
          "the check (default 50 in deployments)")
      ->check(CLI::Range(0, 10'000));
}

void AddWaveOptions(CLI::App& command, v1::FleetSpec* spec) {
  command
      .add_option_function<uint32_t>(
          "--at-once", [spec](uint32_t clusters) { spec->set_at_once(clusters); },
          "Maximum number of clusters in parallel (default 10). None starts while --max-failed clusters are running "
          "or have failed, so they go one by one unless you raise that too. With -l alone, a rollout starts on all "
          "clusters at once")
      ->check(CLI::Range(1, 1000));
  command
      .add_option_function<uint32_t>(
          "--max-failed", [spec](uint32_t clusters) { spec->set_max_failed(clusters); },
          "Start no further clusters after this many have failed (default 1)")
      ->check(CLI::Range(1, 10'000));
}

void AddRolloutWaveOptions(CLI::App& command, v1::FleetSpec* spec) {
  command
      .add_option_function<std::vector<std::string>>(
          "--waves",
          [spec](const std::vector<std::string>& waves) { spec->mutable_waves()->Assign(waves.begin(), waves.end()); },
          "Update the clusters in waves, given as cumulative counts or percentages (1,10%,100%) or as labels "
          "(ring=early). Clusters in no wave are left out. Without -l, this option, --at-once, --max-failed, "
          "--wave-bake or --take-back selects all clusters")
      ->delimiter(',')
      ->allow_extra_args(false);
  AddDurationOption(command, "--wave-bake",
                    "How long the clusters in a wave must stay healthy before the next wave starts (default 0)",
                    [spec](absl::Duration value) { *spec->mutable_bake() = ToProto(value); });
  command.add_flag_callback(
      "--take-back", [spec] { spec->set_take_back(true); },
      "When failures stop the rollout, also roll back the clusters that had passed, if the release can go back");
}

void AddHowToRollOut(CLI::App& command, v1::DrillSpec* spec) {
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  command
      .add_option_function<std::vector<std::string>>(
          "--canary",
          [spec](const std::vector<std::string>& nodes) {
            uint32_t count = 0;
            if (nodes.size() == 1 && absl::SimpleAtoi(nodes.front(), &count)) {
              if (count == 0) throw CLI::ValidationError("--canary", "must be at least 1; omit it for no canaries");
              return spec->mutable_rollout()->set_canary_count(count);
            }
            for (const std::string& node : nodes) spec->mutable_rollout()->add_canary_nodes(node);
          },
          "Nodes to update first, after any broken ones: a name (may be repeated; not in waves), or a number N for the "
          "first N in the usual order")
      ->delimiter(',')
      ->allow_extra_args(false);  // what follows may be the cluster
  command.add_flag_callback(
      "--pause-after-canaries", [spec] { spec->mutable_rollout()->set_pause_after_canaries(true); },
      "Pause once the canaries serve (default: one; broken nodes count as canaries; waves, tasks and restarts need "
      "--canary), until 'deploy --continue' or 'rollout resume'");
  command
      .add_flag_callback(
          "--no-canary", [spec] { spec->mutable_rollout()->set_without_canaries(true); },
          "Ignore the canaries and their pause in the description's `deploy` block")
      ->excludes("--canary")
      ->excludes("--pause-after-canaries");
  command
      .add_option_function<uint32_t>(
          "--max-unavailable", [spec](uint32_t nodes) { spec->mutable_rollout()->set_max_unavailable(nodes); },
          "Maximum number of healthy nodes taken out at once, after the canaries; min_serving and quorum still apply "
          "(default 1)")
      ->check(CLI::Range(1, 16));
  AddDurationOption(command, "--bake",
                    "Minimum time to monitor each updated node before the next, unless one is broken (default: 10s "
                    "after the first and last node, and after others until the change has been seen to work; 2m after "
                    "each with alerts.stop_on)",
                    [spec](absl::Duration value) { *spec->mutable_rollout()->mutable_bake() = ToProto(value); });
  AddDurationOption(
      command, "--start-deadline",
      "How long an application whose unit is active may give no answer, or its own 503, after its change, as when "
      "migrating a database; by default the rollout then pauses and leaves it running (default 10m; if you give "
      "only --step-deadline, the rollout fails after that time)",
      [spec](absl::Duration value) { *spec->mutable_start_deadline() = ToProto(value); });
  const Choices<v1::OnFailure> ways = {
      {"pause", v1::ON_FAILURE_PAUSE}, {"rollback", v1::ON_FAILURE_ROLLBACK}, {"stop", v1::ON_FAILURE_STOP}};
  AddChoiceOption(
      command, "--on-failure",
      "What to do if the rollout fails. rollback: roll back all changed nodes, unless that cannot help (default if the "
      "release is at fault and can go back); pause: keep the changes until you continue or roll back (default if the "
      "change may not be the cause); stop: keep the changes and end the rollout (default if a task or restart is at "
      "fault)",
      ways, [spec](auto way) { spec->mutable_rollout()->set_on_failure(way); });
  const Choices<v1::SmokeTestMode> modes = {
      {"no-trial", v1::SMOKE_TEST_MODE_NO_TRIAL}, {"off", v1::SMOKE_TEST_MODE_OFF}, {"on", v1::SMOKE_TEST_MODE_ON}};
  AddChoiceOption(command, "--smoke-test",
                  "When to run the smoke test. on: first against the current release as a trial, then on each updated "
                  "node before it receives traffic, except on spares (default); no-trial: only on updated nodes (if "
                  "the current release fails the test); off: never",
                  modes, [spec](auto mode) { spec->mutable_rollout()->set_smoke_test(mode); });
  command.add_flag_callback(
      "--leave-files-behind", [spec] { spec->mutable_rollout()->set_leave_files_behind(true); },
      "Replace a tree even if the new one lacks data, edited settings or mounts that the deployed one has. They stay "
      "in the old tree");
  command.add_option_function<uint64_t>(
      "--rate", [spec](uint64_t value) { spec->mutable_rollout()->set_bytes_per_second(value); },
      "Maximum download rate per node, in bytes per second (default: no limit)");
  AddVisitOptions(command, spec);
  AddGroup(command, "When to stop", [&] { AddSlower(command, spec); });
  command
      .add_flag_callback(
          "--despite-alerts", [spec] { spec->set_despite_alerts(true); },
          "Deploy even if an alert in alerts.none_of is firing or Prometheus is unreachable, for example to deploy a "
          "fix; needs --why. A new alert in alerts.stop_on still stops the rollout")
      ->group("When to stop");
}

}  // namespace

CLI::Option* AddDurationOption(CLI::App& app, const char* name, const char* what,
                               std::function<void(absl::Duration)> set, BareNumber bare, absl::Duration longest) {
  return app
      .add_option_function<std::string>(
          name,
          [name = std::string(name), set = std::move(set), bare, longest](const std::string& text) {
            const absl::StatusOr<absl::Duration> duration =
                bare == BareNumber::kSeconds ? ParseHumanDuration(text) : ParseHumanDurationWithUnit(text);
            if (!duration.ok()) throw CLI::ValidationError(name, std::string(duration.status().message()));
            if (*duration > longest) {
              throw CLI::ValidationError(name, absl::StrCat("must be at most ", absl::FormatDuration(longest)));
            }
            set(*duration);
          },
          what)
      ->type_name("DURATION");
}

void AddDrillOptions(CLI::App& start, Arguments* arguments) {
  AddScenario(start, &arguments->drill, &arguments->other_scenario);
  AddVisitOptions(start, &arguments->drill);
  AddGroup(start, kManyClusters, [&] { AddWaveOptions(start, &arguments->fleet); });
}

void AddRolloutOptions(CLI::App& command, Arguments* arguments) {
  AddWhat(command, arguments->rollout.mutable_rollout());
  AddHowToRollOut(command, &arguments->rollout);
  AddGroup(command, kManyClusters, [&] { AddWaveOptions(command, &arguments->fleet); });
  AddGroup(command, kManyClusters, [&] { AddRolloutWaveOptions(command, &arguments->fleet); });
}

void AddDeploymentOptions(CLI::App& command, Arguments* arguments) {
  AddTarget(command, arguments->rollout.mutable_rollout());
  AddHowToRollOut(command, &arguments->rollout);
}

void AddRestartSpecOptions(CLI::App& command, Arguments* arguments) { AddHowToRollOut(command, &arguments->rollout); }

void AddPatchSpecOptions(CLI::App& command, Arguments* arguments) {
  v1::RolloutSpec* const rollout = arguments->rollout.mutable_rollout();
  CLI::Option* const task =
      AddTaskName(command, rollout, "Run this program from /etc/jettyfleet/tasks.d instead of installing updates");
  command
      .add_flag_callback(
          "--only-reboot", [rollout] { SetTask("reboot", rollout); },
          "Install nothing, and reboot the nodes that need it; with --reboot always, all of them")
      ->excludes(task);
  AddTaskLimits(command, rollout);
  AddHowToRollOut(command, &arguments->rollout);
}

}  // namespace jettyfleet
