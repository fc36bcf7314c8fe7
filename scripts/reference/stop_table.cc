#include "scripts/reference/stop_table.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/stop_rules.h"

namespace jettyfleet {
namespace {

absl::string_view BlameWords(v1::Blame blame) {
  switch (blame) {
    case v1::BLAME_CHANGE:
      return "change";
    case v1::BLAME_UNCLEAR:
      return "unclear";
    case v1::BLAME_OPERATOR:
      return "operator";
    default:
      return "environment";
  }
}

absl::string_view EndWords(StopRule::End end) {
  switch (end) {
    case StopRule::End::kAsRequested:
      return "";
    case StopRule::End::kNeverRollsBack:
      return "; never rolled back";
    case StopRule::End::kAborted:
      return "; ends as ABORTED";
    case StopRule::End::kAbortedOnceChanged:
      return "; ends as ABORTED once a node has the new release";
  }
  return "";
}

}  // namespace

std::string StopTable() {
  std::string table = "| rule | meaning | blame | what to do |\n|---|---|---|---|\n";
  for (const StopRule& rule : StopRules()) {
    if (rule.cause == v1::StopRequested::CAUSE_GATE) continue;
    absl::StrAppend(&table, "| `", absl::StripPrefix(v1::ResultCode_Name(rule.code), "RESULT_CODE_"), "` | ",
                    rule.meaning, " | ", BlameWords(rule.blame), EndWords(rule.end), " | ", rule.advice, " |\n");
  }
  return table;
}

}  // namespace jettyfleet
