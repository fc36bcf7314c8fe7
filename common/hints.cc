#include "common/hints.h"

#include "absl/strings/str_cat.h"
#include "common/operation_name.h"

namespace jettyfleet {
namespace {

std::string OptionText(absl::string_view option, absl::string_view value) {
  return value.empty() ? "" : absl::StrCat(" ", option, " ", value);
}

}  // namespace

std::string ReportCommand(absl::string_view id) { return absl::StrCat("jettyfleet report ", id); }

std::string ContinueCommand(const v1::DrillSpec& spec, absl::string_view id, HintUse use) {
  const v1::RolloutSpec& rollout = spec.rollout();
  if (!rollout.rolls_back().empty() || rollout.catches_up() || rollout.task().has_by_hand())
    return ResumeByIdCommand(id);
  if (rollout.has_task()) return absl::StrCat("jettyfleet patch --continue ", spec.cluster());
  if (rollout.restart_only()) return absl::StrCat("jettyfleet restart --continue ", spec.cluster());
  return ContinueDeploymentCommand(spec.cluster()) +
         OptionText("--version", use == HintUse::kLater ? rollout.version() : "");
}

std::string ContinueDeploymentCommand(absl::string_view cluster) {
  return absl::StrCat("jettyfleet deploy --continue ", cluster);
}

std::string ResumeByIdCommand(absl::string_view id) { return absl::StrCat("jettyfleet rollout resume ", id); }

std::string RollbackCommand(absl::string_view cluster, absl::string_view resource) {
  return absl::StrCat("jettyfleet rollback ", cluster, OptionText("--resource", resource));
}

std::string RollbackByIdCommand(absl::string_view id) {
  return absl::StrCat(IsThroughFleet(id) ? "jettyfleet rollout rollback " : "jettyfleet rollback --id ", id);
}

std::string StopCommand(const v1::DrillSpec& spec, absl::string_view id) {
  const v1::RolloutSpec& rollout = spec.rollout();
  if (!rollout.rolls_back().empty() || rollout.goes_back()) return "";
  const bool can_be_rolled_back = !rollout.name().empty() && !rollout.catches_up() && !rollout.cannot_go_back();
  return can_be_rolled_back && !IsThroughFleet(id) ? RollbackByIdCommand(id) : AbortCommand(id);
}

std::string DeployCommand(absl::string_view cluster, const std::vector<std::string>& archives) {
  if (archives.size() == 1) return absl::StrCat("jettyfleet deploy ", archives.front(), " ", cluster);
  std::string command = absl::StrCat("jettyfleet rollout start ", cluster);
  for (const std::string& archive : archives) command += OptionText("--archive", archive);
  return command;
}

std::string RestartCommand(absl::string_view cluster, absl::string_view resource, absl::string_view node) {
  return absl::StrCat("jettyfleet restart ", cluster, OptionText("--resource", resource), OptionText("--node", node));
}

std::string PatchCommand(absl::string_view cluster, absl::string_view task, v1::RebootPolicy reboot,
                         const std::vector<std::string>& nodes) {
  std::string command = absl::StrCat("jettyfleet patch ", cluster);
  if (task == "reboot") {
    command += " --only-reboot";
  } else if (task != "os-update") {
    command += OptionText("--task", task);
  }
  if (reboot == v1::REBOOT_POLICY_ALWAYS) command += " --reboot always";
  if (reboot == v1::REBOOT_POLICY_NEVER) command += " --reboot never";
  for (const std::string& node : nodes) command += OptionText("--node", node);
  return command;
}

}  // namespace jettyfleet
