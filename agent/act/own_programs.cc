#include "agent/act/own_programs.h"

#include <google/protobuf/util/json_util.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "agent/act/outcome.h"
#include "agent/act/sweep.h"
#include "common/log.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

std::vector<std::string> InspectCommand(const Inspector& inspector, const std::string& request) {
  return {inspector.program, "--state", inspector.state_dir, "--node", inspector.node, "--request", request};
}

std::vector<std::string> SweepCommand(const Inspector& inspector) {
  return {inspector.program, "--state", inspector.state_dir, "--node", inspector.node, "--sweep"};
}

// Where the records cannot be read the program says why.
bool NoMarkers(const Inspector& inspector) {
  std::error_code unreadable;
  const bool empty = std::filesystem::is_empty(absl::StrCat(inspector.state_dir, "/markers"), unreadable);
  return unreadable ? unreadable == std::errc::no_such_file_or_directory : empty;
}

// The program waits 3 s for each unit's directories that do not answer.
constexpr absl::Duration kMarkerSweepTimeout = absl::Minutes(1);

// The message is an argument and not a file, so that a rollback can start on a full disk.
std::vector<std::string> StagerCommand(const StagerOptions& options, const v1::Action& action) {
  std::string json;
  static_cast<void>(google::protobuf::util::MessageToJsonString(action, &json));
  std::vector<std::string> argv = {options.program, "run", "--state=" + options.state, "--pki=" + options.pki};
  for (const std::string& coordinator : options.coordinators) argv.push_back("--coordinator=" + coordinator);
  for (const std::string& folder : options.archives_below) argv.push_back("--archives-below=" + folder);
  for (const std::string& folder : options.configuration_below) argv.push_back("--configuration-below=" + folder);
  argv.push_back("--action=" + json);
  return argv;
}

v1::ActionResult Told(const StagerOptions& options, const CommandResult& ran) {
  v1::ActionResult result;
  const bool understood = ran.Worked() && google::protobuf::util::JsonStringToMessage(ran.out, &result).ok() &&
                          result.outcome() != v1::ActionResult::OUTCOME_UNSPECIFIED;
  if (!understood) return WithoutEffect(options.program, ran);
  result.set_message(OneLine(result.message()));
  return result;
}

}  // namespace

Task<v1::ActionResult> RunInspector(Tools& tools, Inspector inspector, std::string scratch, v1::Action action) {
  const ScratchFile request(scratch + ".request");
  const absl::Status written = request.Write(action.SerializeAsString());
  if (!written.ok()) co_return Failed(written);
  const CommandResult ran = co_await tools.Run(InspectCommand(inspector, request.path()));
  if (!ran.Worked()) {
    co_return WithoutEffect(absl::StrCat("cannot inspect this host: ", inspector.program), ran);
  }
  v1::ActionResult result;
  if (!result.ParseFromString(ran.out) || result.outcome() == v1::ActionResult::OUTCOME_UNSPECIFIED) {
    co_return Failed(absl::StrCat(inspector.program, " printed ", ran.out.size(),
                                  " bytes of invalid output; its version may differ from the agent's"));
  }
  co_return result;
}

Task<SweepReport> SweepMarkers(Tools& tools, Inspector inspector) {
  SweepReport report;
  if (NoMarkers(inspector)) co_return report;
  const CommandResult ran = co_await tools.Run(SweepCommand(inspector));
  for (const absl::string_view line : absl::StrSplit(ran.out, '\n', absl::SkipEmpty())) {
    report.undone.push_back(absl::StrCat("temporary marker file ", absl::StripPrefix(line, "removed ")));
  }
  if (!ran.Worked()) {
    report.status = absl::UnavailableError(WithoutEffect("cannot remove a check's marker files", ran).message());
  }
  co_return report;
}

Inspector InspectorOf(const ActorOptions& options) {
  const std::string path =
      options.inspector_path.empty() ? PathBeside(options, "jettyfleet-inspect") : options.inspector_path;
  return {path, options.state_dir, options.node};
}

std::string PathBeside(const ActorOptions& options, absl::string_view program) {
  std::error_code unreadable;
  std::filesystem::path self = options.self_path;
  if (self.empty()) self = std::filesystem::read_symlink("/proc/self/exe", unreadable);
  return (self.parent_path() / std::string(program)).string();
}

MarkerSweeper::MarkerSweeper(ProcessRunner& processes, const Clock& clock, Inspector inspector)
    : processes_(processes), clock_(clock), inspector_(std::move(inspector)) {}

void MarkerSweeper::Begin() {
  if (tools_.has_value() && !running_.done()) return;
  running_ = Task<bool>();
  tools_.emplace(processes_, nullptr, clock_, clock_.MonotonicNow() + kMarkerSweepTimeout);
  running_ = Sweep();
  running_.Start();
}

Task<bool> MarkerSweeper::Sweep() {
  const SweepReport report = co_await SweepMarkers(*tools_, inspector_);
  if (!report.undone.empty()) LogInfo(absl::StrCat("removed leftovers: ", absl::StrJoin(report.undone, ", ")));
  // Nothing is out of service by it: the next sweep comes soon enough.
  if (!report.status.ok()) LogWarning(report.status.message());
  co_return true;
}

Task<v1::ActionResult> RunStager(Tools& tools, const StagerOptions& options, v1::Action action) {
  const CommandResult ran = co_await tools.Run(StagerCommand(options, action));
  co_return Told(options, ran);
}

StagerOptions StagerOf(const ActorOptions& options) {
  StagerOptions stager = options.stager;
  if (stager.program.empty()) stager.program = PathBeside(options, "jettyfleet-stager");
  if (stager.state.empty()) stager.state = options.state_dir;
  return stager;
}

}  // namespace jettyfleet
