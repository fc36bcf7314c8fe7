#include "agent/act/maintain/task_program.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "agent/guarded/trusted_program.h"
#include "common/maintenance/task_name.h"
#include "common/secrets/mask_secrets.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kUnavailable = "unavailable: ";

}  // namespace

absl::StatusOr<std::string> FindTaskProgram(const std::string& directory, const std::string& task) {
  if (!IsTaskName(task)) return absl::InvalidArgumentError(absl::StrCat("a task name must be ", kTaskNameForm));
  const std::string path = absl::StrCat(directory, "/", task);
  const absl::Status trusted = CheckTrustedProgram(path);
  if (absl::IsNotFound(trusted)) {
    return absl::NotFoundError(absl::StrCat(path, " does not exist; install the task's program there"));
  }
  if (!trusted.ok()) return trusted;
  return path;
}

std::string MaskedLine(absl::string_view line) { return OneLine(MaskNumbering().Apply(MaskValue(line))); }

std::optional<std::string> WarningIn(absl::string_view line) {
  if (absl::ConsumePrefix(&line, "warning: ") || absl::StartsWith(line, kUnavailable)) return MaskedLine(line);
  return std::nullopt;
}

std::string UnavailableIn(absl::string_view line) {
  if (!absl::ConsumePrefix(&line, kUnavailable)) return "";
  return MaskedLine(line.substr(0, line.find(" (")));
}

std::vector<std::string> TaskEnvironment(const v1::MaintenanceRecord& record) {
  const v1::MaintainNode& asked = record.asked();
  return {
      "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      "LC_ALL=C.UTF-8",
      "HOME=/root",
      // Debian's tools neither ask questions nor restart services of the node by themselves.
      "DEBIAN_FRONTEND=noninteractive",
      "NEEDRESTART_SUSPEND=1",
      absl::StrCat("JETTYFLEET_NODE=", OneLine(record.node())),
      absl::StrCat("JETTYFLEET_CLUSTER=", OneLine(asked.cluster())),
      absl::StrCat("JETTYFLEET_OPERATION=", record.maintenance().operation_id()),
      absl::StrCat("JETTYFLEET_WHO=", OneLine(asked.who())),
      absl::StrCat("JETTYFLEET_WHY=", OneLine(asked.why())),
  };
}

}  // namespace jettyfleet
