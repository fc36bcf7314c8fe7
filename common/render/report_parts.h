// Builds the parts of an operation's report that the text report, the HTML report and the web page share.
#ifndef JETTYFLEET_COMMON_RENDER_REPORT_PARTS_H_
#define JETTYFLEET_COMMON_RENDER_REPORT_PARTS_H_

#include <string>
#include <vector>

#include "common/render/text.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

struct ReportFact {
  std::string label;
  Cell value;
};

// Returns what a report's head says about a rollout: its versions, how many nodes are done, and how its rollback ended.
// It is empty for a drill.
std::vector<ReportFact> RolloutFacts(const v1::OperationReport& report);

// Returns one line for each node that the operation has left out of rotation.
std::vector<std::string> KeptOutLines(const v1::OperationReport& report);

// These three return indented lines of text, or "" if there is nothing to show.
std::string RenderRolloutFacts(const v1::OperationReport& report, bool colour);
std::string RenderSmokeTests(const v1::OperationReport& report, bool colour);
std::string RenderUnitFailures(const v1::OperationReport& report, bool colour);

// Returns the last lines that the task has printed on each node, or only on those where it still runs or has failed.
enum class TaskOutputs { kAll, kOfProblems };
std::string RenderTaskOutput(const v1::OperationReport& report, TaskOutputs which);

// Returns the real clients' requests to each updated node, next to its own past and to the nodes with the old release.
Table OldAndNewTrafficTable(const v1::OperationReport& report);

// Returns `table` without the counts of sessions if the application keeps none.
Table WithoutUnusedSessionColumns(const Table& table, const v1::OperationReport& report);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_REPORT_PARTS_H_
