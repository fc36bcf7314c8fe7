// jettyfleet-maintain: carries a task of a rollout through on this host. systemd starts it when the agent asks for it,
// and at each boot, so that a task whose host went down meanwhile goes on.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstring>
#include <iostream>
#include <string>

#include "agent/act/maintain/maintenance_run.h"
#include "agent/act/maintain/record.h"
#include "agent/act/maintain/task_program.h"
#include "agent/act/task.h"
#include "agent/loop.h"
#include "agent/process_runner.h"
#include "agent/restart_sequence.h"
#include "common/log.h"
#include "common/run_command.h"
#include "common/version.h"

namespace {

using namespace jettyfleet;

int Fail(absl::string_view line) {
  std::cerr << "jettyfleet-maintain: " << line << "\n";
  return 1;
}

// In place of this program: its end, its output and its signals are the task's own.
int BecomeTask(const std::string& state, const std::string& task, const std::string& what, const std::string& cluster) {
  const absl::StatusOr<std::string> program = FindTaskProgram(kTaskDirectory, task);
  if (!program.ok()) return Fail(program.status().message());
  v1::MaintenanceRecord record = MaintenanceFiles(state).Read().value_or(v1::MaintenanceRecord());
  if (what == "plan") {
    // The record is of an earlier operation.
    record.mutable_asked()->Clear();
    record.mutable_asked()->set_cluster(cluster);
    record.mutable_maintenance()->clear_operation_id();
  }
  const int failed = BecomeProgram({*program, what}, TaskEnvironment(record));
  return Fail(*program + ": " + std::strerror(failed));
}

int RunHere(MaintenanceOptions options) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  const absl::StatusOr<std::unique_ptr<Loop>> loop = Loop::Create();
  if (!loop.ok()) return Fail(loop.status().message());
  const std::unique_ptr<ProcessRunner> processes = CreateProcessRunner(**loop);
  MaintenanceRun run(**loop, *processes, SystemClock(), std::move(options));
  return RunToEnd(**loop, run.Run());
}

}  // namespace

int main(int argc, char** argv) {
  MaintenanceOptions options;
  options.state_dir = "/var/lib/jettyfleet-agent";
  std::string task;
  std::string what;
  std::string cluster;
  CLI::App app("jettyfleet-maintain: carries out a maintenance task on this host, for the agent");
  app.set_version_flag("--version", kVersion);
  app.add_option("--state", options.state_dir, "The agent's state directory");
  app.require_subcommand(1);
  CLI::App* const run = app.add_subcommand("run", "Resume the recorded task, if there is one");
  CLI::App* const as_task = app.add_subcommand("task", "Replace this process with a task's program");
  as_task->add_option("name", task)->required();
  as_task->add_option("what", what)->required()->check(CLI::IsMember({"plan", "run"}));
  as_task->add_option("cluster", cluster, "For a plan: the cluster's name");
  CLI11_PARSE(app, argc, argv);
  if (!run->parsed()) return BecomeTask(options.state_dir, task, what, cluster);
  SetUpLog(/*debug=*/false);
  options.program = "/usr/bin/jettyfleet-maintain";
  options.boot_id = BootId();
  return RunHere(std::move(options));
}
