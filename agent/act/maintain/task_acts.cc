#include "agent/act/maintain/task_acts.h"

#include <filesystem>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/act/cib/cluster_acts.h"
#include "agent/act/maintain/reboot_due.h"
#include "agent/act/maintain/record.h"
#include "agent/act/maintain/task_program.h"
#include "agent/act/outcome.h"
#include "agent/restart_sequence.h"
#include "agent/unit_output.h"
#include "common/file.h"
#include "common/log.h"
#include "common/maintenance/task_name.h"
#include "common/proto_time.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr int kMostPlanLines = 200;
constexpr std::size_t kMaxListedTasks = 1000;

std::vector<std::string> StartMaintenance() {
  return {"systemctl", "start", "--no-block", "jettyfleet-maintain.service"};
}
Command AskTask(const std::string& maintainer, const std::string& state_dir, const v1::PlanTask& act) {
  Command command{.unit_out_path = NewUnitOutputPath(), .unit_err_path = NewUnitOutputPath()};
  command.argv = {"systemd-run", "--quiet", "--wait", "--collect",
                  absl::StrCat("--property=StandardOutput=append:", command.unit_out_path),
                  absl::StrCat("--property=StandardError=append:", command.unit_err_path),
                  // The agent gives up earlier. A plan may be ended at any time.
                  "--property=RuntimeMaxSec=30min", maintainer, absl::StrCat("--state=", state_dir), "task", act.task(),
                  "plan", act.cluster()};
  return command;
}
std::vector<std::string> ShowRebootTarget() {
  return {"systemctl", "show", "--property=UnitFileState,LoadState", "reboot.target"};
}
std::vector<std::string> AskSystemdVersion() { return {"systemctl", "--version"}; }
std::vector<std::string> ListInhibitors() { return {"systemd-inhibit", "--list", "--no-legend", "--no-pager"}; }

// "systemd 257 (257.9-1~deb13u1)", and more.
bool ObeysInhibitors(const std::string& version) {
  const std::vector<std::string> words = absl::StrSplit(version, ' ');
  int number = 0;
  return words.size() > 1 && absl::SimpleAtoi(words[1], &number) && number >= 257;
}

v1::MaintenanceRecord NewRecord(const v1::MaintainNode& act, const std::string& node, const std::string& operation_id,
                                absl::Time now) {
  v1::MaintenanceRecord record;
  record.set_node(node);
  *record.mutable_asked() = act;
  record.set_boot_id(BootId());
  v1::MaintenanceFact* const fact = record.mutable_maintenance();
  fact->set_operation_id(operation_id);
  fact->set_task(act.task().name());
  fact->set_phase(v1::MaintenanceFact::PHASE_LEAVING);
  *fact->mutable_began_at() = ToProto(now);
  const bool by_hand = act.task().has_by_hand();
  *fact->mutable_due_at() = ToProto(now + FromProto(by_hand ? act.task().by_hand() : act.task().time_limit()));
  if (by_hand) {
    fact->set_out_by(act.who().empty() ? "somebody" : OneLine(act.who()));
    fact->set_out_why(OneLine(act.why()));
  }
  return record;
}

// By a lease of ours: whoever has put it into standby otherwise expects it to stay as it is.
bool IsHeldOut(const CibDocument& cib, const std::string& node, absl::Time now) {
  for (const v1::CibEntryFact& entry : cib.Ours()) {
    const bool holds = entry.kind() == v1::CibEntryFact::KIND_STANDBY_SET && entry.node() == node;
    if (holds && FromProto(entry.ends_at()) > now) return true;
  }
  return false;
}

// A task that has not begun is not left for the host's next boot.
void Withdraw(const MaintenanceFiles& files, const std::string& why) {
  absl::StatusOr<v1::MaintenanceRecord> record = files.Read();
  if (!record.ok() || record->maintenance().phase() != v1::MaintenanceFact::PHASE_LEAVING || files.IsHeld()) return;
  v1::MaintenanceFact* const fact = record->mutable_maintenance();
  fact->set_phase(v1::MaintenanceFact::PHASE_OVER);
  fact->set_result(v1::MaintenanceFact::RESULT_FAILED);
  fact->set_problem(OneLine(absl::StrCat("the task did not begin: systemctl start jettyfleet-maintain: ", why)));
  *fact->mutable_ended_at() = fact->began_at();
  if (const absl::Status written = files.Write(*record); !written.ok()) LogError(written.message());
}

}  // namespace

v1::TaskPlan ParseTaskPlan(const CommandResult& asked) {
  v1::TaskPlan plan;
  int left_out = 0;
  for (const absl::string_view line : absl::StrSplit(asked.out, '\n', absl::SkipEmpty())) {
    if (absl::StartsWith(line, "unfinished: ")) plan.set_unfinished(true);
    const std::optional<std::string> warning = WarningIn(line);
    if (warning.has_value() && plan.warnings_size() < kMostPlanLines) {
      plan.add_warnings(*warning);
      const std::string name = UnavailableIn(line);
      if (!name.empty()) plan.add_unavailable(name);
    } else if (plan.lines_size() < kMostPlanLines) {
      plan.add_lines(MaskedLine(line));
    } else {
      ++left_out;
    }
  }
  if (left_out > 0) plan.add_lines(absl::StrCat("(further lines that are not shown: ", left_out, ")"));
  plan.set_nothing_to_do(asked.exit_code == kNothingToDo && !plan.unfinished());
  const std::optional<std::string> due = WhyRebootIsDue({});
  plan.set_reboot_due(asked.exit_code == kRebootNeeded || due.has_value() ? v1::ANSWER_YES : v1::ANSWER_NO);
  if (plan.reboot_due() == v1::ANSWER_YES) plan.set_reboot_reason(due.value_or("the task expects one"));
  return plan;
}

Task<std::string> WhyNoReboot(Tools& tools) {
  const CommandResult target = co_await tools.Run(ShowRebootTarget());
  if (absl::StrContains(target.out, "LoadState=masked")) {
    const bool until_boot = absl::StrContains(target.out, "masked-runtime");
    co_return absl::StrCat("reboot.target is masked; run 'systemctl unmask ", until_boot ? "--runtime " : "",
                           "reboot.target' on this node once the program that masked the target has finished");
  }
  // Before, systemd let root reboot all the same.
  const CommandResult version = co_await tools.Run(AskSystemdVersion());
  if (!ObeysInhibitors(version.out)) co_return "";
  const CommandResult inhibitors = co_await tools.Run(ListInhibitors());
  for (const absl::string_view line : absl::StrSplit(inhibitors.out, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.empty() || words.back() != "block" || !absl::StrContains(line, "shutdown")) continue;
    co_return absl::StrCat("a program is blocking shutdown: ", absl::StrJoin(words, " "),
                           "; try again when it has finished ('systemd-inhibit --list' on this node)");
  }
  co_return "";
}

Task<v1::ActionResult> CheckMayLeave(Cib& cib, std::string node, std::string operation_id) {
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status().message());
  const absl::Time now = cib.tools().clock().WallNow();
  v1::ActionResult allowed = CheckLockAllows(*document, operation_id, now);
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  if (!IsHeldOut(*document, node, now)) {
    co_return Refused(absl::StrCat(
        "node ", node, " is not held in standby by jettyfleet, so a task would interrupt the resources on that node"));
  }
  const absl::Status quorum = co_await cib.CheckQuorum();
  if (!quorum.ok()) co_return Refused(quorum.message());
  co_return allowed;
}

Task<v1::ActionResult> MaintainNode(Cib& cib, std::string state_dir, std::string node, std::string operation_id,
                                    v1::MaintainNode act) {
  const MaintenanceFiles files(state_dir);
  const absl::StatusOr<v1::MaintenanceRecord> before = files.Read();
  if (!before.ok() && !absl::IsNotFound(before.status())) co_return Refused(before.status().message());
  const bool is_same = before.ok() && before->maintenance().operation_id() == operation_id;
  if (before.ok() && !IsOver(*before) && !is_same) {
    co_return Refused(absl::StrCat("task ", before->maintenance().task(), " of operation ",
                                   before->maintenance().operation_id(), " is still under way on this node"));
  }
  if (!is_same) {
    const absl::StatusOr<std::string> program =
        act.task().has_by_hand() ? "" : FindTaskProgram(kTaskDirectory, act.task().name());
    if (!program.ok()) co_return Refused(program.status().message());
    std::string visited = node;
    std::string operation = operation_id;
    v1::ActionResult allowed = co_await CheckMayLeave(cib, std::move(visited), std::move(operation));
    if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
    const absl::Status written = files.Write(NewRecord(act, node, operation_id, cib.tools().clock().WallNow()));
    if (!written.ok()) co_return Refused(written.message());
  }
  // Again, where an earlier answer was lost: a unit that runs is not started twice.
  const CommandResult started = co_await cib.tools().Run(StartMaintenance());
  if (started.Worked()) co_return Done();
  Withdraw(files, WhyItFailed(started));
  co_return WithoutEffect("systemctl start jettyfleet-maintain", started);
}

v1::ActionResult RestoreNodeOut(const std::string& state_dir, const std::string& node, const std::string& operation_id,
                                const v1::RestoreNodeOut& act) {
  const MaintenanceFiles files(state_dir);
  const absl::StatusOr<v1::MaintenanceRecord> before = files.Read();
  if (before.ok() && before->maintenance().operation_id() == operation_id) return Done();
  if (before.ok() && !IsOver(*before)) {
    return Refused(absl::StrCat("task ", before->maintenance().task(), " is still under way on this node"));
  }
  v1::MaintainNode asked;
  asked.set_who(act.who());
  asked.set_why(act.why());
  asked.mutable_task()->set_name("by-hand");
  asked.mutable_task()->set_reboot(v1::REBOOT_POLICY_NEVER);
  *asked.mutable_task()->mutable_by_hand() = ToProto(FromProto(act.due_at()) - FromProto(act.began_at()));
  v1::MaintenanceRecord record = NewRecord(asked, node, operation_id, FromProto(act.began_at()));
  record.mutable_maintenance()->set_phase(v1::MaintenanceFact::PHASE_TASK);
  // The hold comes first, because a record without it means that the node is to return.
  const absl::Status held = files.Hold();
  return ResultOf(held.ok() ? files.Write(record) : held);
}

Task<v1::ActionResult> ReturnNode(Tools& tools, std::string state_dir, std::string operation_id) {
  const MaintenanceFiles files(state_dir);
  const absl::StatusOr<v1::MaintenanceRecord> record = files.Read();
  if (!record.ok() && !absl::IsNotFound(record.status())) co_return Refused(record.status().message());
  const bool is_out = record.ok() && !IsOver(*record) && !record->maintenance().out_by().empty();
  if (!is_out || record->maintenance().operation_id() != operation_id) {
    co_return Refused("this node was not taken out manually, or has already been returned to service");
  }
  if (record->maintenance().phase() == v1::MaintenanceFact::PHASE_LEAVING) {
    co_return Refused(
        "the cluster is still being stopped on this node; try again when 'jettyfleet node out' has finished");
  }
  if (record->maintenance().phase() == v1::MaintenanceFact::PHASE_TASK) {
    const absl::Status released = files.Release();
    if (!released.ok()) co_return Failed(std::string(released.message()));
  }
  const CommandResult started = co_await tools.Run(StartMaintenance());
  if (started.Worked()) co_return Done();
  co_return Failed(absl::StrCat("systemctl start jettyfleet-maintain: ", WhyItFailed(started)));
}

Task<v1::ActionResult> PlanTask(Tools& tools, std::string maintainer, std::string state_dir, v1::PlanTask act) {
  const absl::StatusOr<std::string> program = FindTaskProgram(kTaskDirectory, act.task());
  if (!program.ok()) co_return Refused(program.status().message());
  const absl::Status room = MaintenanceFiles(state_dir).TryRoom();
  if (!room.ok()) co_return Refused(absl::StrCat(room.message(), "; free disk space on this node"));
  Command question = AskTask(maintainer, state_dir, act);
  const CommandResult asked = co_await tools.RunWithinAction(std::move(question));
  const bool answered = asked.status.ok() &&
                        (asked.exit_code == 0 || asked.exit_code == kNothingToDo || asked.exit_code == kRebootNeeded);
  if (!answered) {
    const std::string why = WhyItFailed(asked);
    // The program's own words say more than its exit code.
    co_return Refused(MaskedLine(absl::StripPrefix(why, absl::StrCat("exit ", asked.exit_code, ": "))));
  }
  v1::ActionResult result = Done();
  *result.mutable_task_plan() = ParseTaskPlan(asked);
  const bool reboots = act.reboot() == v1::REBOOT_POLICY_ALWAYS ||
                       (act.reboot() != v1::REBOOT_POLICY_NEVER && result.task_plan().reboot_due() == v1::ANSWER_YES);
  if (!reboots) co_return result;
  const std::string obstacle = co_await WhyNoReboot(tools);
  if (!obstacle.empty()) co_return Refused(absl::StrCat("this node would refuse to reboot: ", obstacle));
  co_return result;
}

v1::ActionResult ListInstalledTasks(const std::string& directory) {
  std::error_code error;
  std::set<std::string> names;
  for (const std::filesystem::path& path : PathsIn(directory, &error)) {
    if (IsTaskName(path.filename().string())) names.insert(path.filename());
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return Failed(absl::StrCat("cannot list ", directory, ": ", error.message()));
  }
  if (names.size() > kMaxListedTasks) return Failed(absl::StrCat(directory, " has too many files to list"));
  v1::ActionResult result = Done();
  result.mutable_tasks()->Assign(names.begin(), names.end());
  return result;
}

}  // namespace jettyfleet
