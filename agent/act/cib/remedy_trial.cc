// Tries the commands of a remedy on a copy of the CIB. Nothing here changes the cluster.
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "agent/act/cib/cib_change.h"
#include "agent/act/cib/cib_copy.h"
#include "agent/act/cib/cluster_acts.h"
#include "agent/act/cib/remedy_commands.h"
#include "agent/act/outcome.h"
#include "agent/pacemaker/tool_facts.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

absl::Status ToolFailure(const char* tool, const CommandResult& result) {
  return absl::InternalError(absl::StrCat(tool, ": ", WhyItFailed(result)));
}

std::vector<std::string> OnCopy(std::vector<std::string> pcs, const CibCopy& copy) {
  pcs.insert(pcs.begin() + 1, {"-f", copy.now.path()});
  return pcs;
}

std::vector<std::string> StatusOfCopy(const CibCopy& copy) {
  return {"crm_mon", "--one-shot", "--inactive", "--output-as", "xml", "--xml-file", copy.now.path()};
}

// Applies one command to the copy, lets Pacemaker react, and adds both to `trial`. A cleanup and the start of a node
// change only the status section, which pcs cannot do in a file, so their effect is put there in other ways.
Task<absl::Status> TryCommand(Tools& tools, const v1::RemedyStep& step, const std::vector<std::string>& command,
                              CibCopy& copy, v1::RemedyTrial& trial) {
  std::vector<std::string> event;
  if (step.kind() == v1::RemedyStep::KIND_START_NODE) {
    event.push_back(absl::StrCat("--node-up=", step.target()));
  } else if (step.kind() == v1::RemedyStep::KIND_CLEAN_UP_RESOURCE) {
    const absl::StatusOr<std::string> cleaned = CibAfterCleanup(step.target(), ReadText(copy.now.path()));
    const absl::Status written = cleaned.ok() ? copy.now.Write(*cleaned) : cleaned.status();
    if (!written.ok()) co_return written;
  } else {
    const CommandResult changed = co_await tools.Run(OnCopy(command, copy));
    if (!changed.Worked()) co_return ToolFailure("pcs", changed);
  }
  const CommandResult simulated = co_await SimulateAfter(tools, copy, event);
  if (!simulated.Worked()) co_return ToolFailure("crm_simulate", simulated);
  const v1::Prediction prediction = ReadSimulation(simulated.out);
  if (prediction.predicted() != v1::ANSWER_YES) co_return absl::InternalError(prediction.error());
  trial.add_commands(ShellLine(command));
  trial.mutable_operations()->MergeFrom(prediction.operations());
  copy.now.Swap(copy.next);
  co_return absl::OkStatus();
}

// Leaves the cluster as it would be after all steps of `trial.remedy()` in `copy.now`.
Task<absl::Status> TrySteps(Tools& tools, CibCopy& copy, v1::RemedyTrial& trial) {
  const CommandResult cib = co_await tools.Run(QueryCib());
  if (!cib.Worked()) co_return ToolFailure("cibadmin", cib);
  const absl::Status written = copy.Write(cib.out);
  if (!written.ok()) co_return written;
  for (const v1::RemedyStep& step : trial.remedy().steps()) {
    const auto commands = RemedyCommands(step, ReadText(copy.now.path()));
    if (!commands.ok()) co_return commands.status();
    for (const std::vector<std::string>& command : *commands) {
      const absl::Status tried = co_await TryCommand(tools, step, command, copy, trial);
      if (!tried.ok()) co_return tried;
    }
  }
  co_return absl::OkStatus();
}

// Reads the copy with the parsers that read the real cluster, so that the same checks can evaluate it.
Task<absl::Status> ObserveCopy(Tools& tools, const CibCopy& copy, v1::RemedyTrial& trial) {
  const CommandResult status = co_await tools.Run(StatusOfCopy(copy));
  if (!status.Worked()) co_return ToolFailure("crm_mon", status);
  const std::string text = ReadText(copy.now.path());
  const auto cluster = ParseCrmMon(status.out);
  const auto fail_counts = ParseFailCounts(status.out);
  const auto cib = ParseCib(text);
  const auto constraints = ParseConstraints(text);
  absl::Status parsed = cluster.status();
  parsed.Update(fail_counts.status());
  parsed.Update(cib.status());
  parsed.Update(constraints.status());
  if (!parsed.ok()) co_return parsed;
  *trial.mutable_cluster() = *cluster;
  *trial.mutable_cib() = *cib;
  trial.mutable_fail_counts()->Add(fail_counts->begin(), fail_counts->end());
  trial.mutable_constraints()->Add(constraints->begin(), constraints->end());
  // Each kind of fact may fill a message by itself.
  if (trial.ByteSizeLong() > kLargestCibFactBytes) co_return absl::ResourceExhaustedError("the CIB is too large");
  co_return absl::OkStatus();
}

v1::ActionResult TrialResult(v1::RemedyTrial trial, const absl::Status& status) {
  v1::ActionResult result = Done();
  if (status.ok()) {
    *result.mutable_trial() = std::move(trial);
  } else {
    *result.mutable_trial()->mutable_remedy() = trial.remedy();
    result.mutable_trial()->set_error(OneLine(status.message()));
  }
  return result;
}

}  // namespace

Task<v1::ActionResult> TryRemedy(Tools& tools, std::string scratch, v1::Remedy remedy) {
  v1::RemedyTrial trial;
  *trial.mutable_remedy() = std::move(remedy);
  CibCopy copy(scratch);
  absl::Status status = co_await TrySteps(tools, copy, trial);
  if (status.ok()) status = co_await ObserveCopy(tools, copy, trial);
  co_return TrialResult(std::move(trial), status);
}

Task<v1::ActionResult> PredictAfterRemedy(Tools& tools, std::string scratch, v1::PredictTransition look) {
  v1::RemedyTrial trial;
  *trial.mutable_remedy() = look.remedy();
  CibCopy copy(scratch + "-remedy");
  const absl::Status status = co_await TrySteps(tools, copy, trial);
  if (!status.ok()) co_return TrialResult(std::move(trial), status);
  const std::string cib = ReadText(copy.now.path());
  const v1::ActionResult predicted = co_await PredictOn(tools, scratch, look, cib);
  if (predicted.outcome() != v1::ActionResult::OUTCOME_DONE) co_return predicted;
  *trial.mutable_predictions() = predicted.predictions();
  co_return TrialResult(std::move(trial), status);
}

}  // namespace jettyfleet
