#include "client/command/progress_display.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/json.h"
#include "common/render/deploy_view.h"
#include "common/render/operation_views.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

// Shorter waits are part of every node's turn. Explaining the longer ones keeps each silence below 10 s.
constexpr absl::Duration kExplainedWait = absl::Seconds(8);

bool HasPausedAfterCanaries(const v1::OperationReport& report) {
  const v1::RolloutSpec& rollout = report.spec().rollout();
  const int canaries = std::max(static_cast<int>(rollout.canary_count()), rollout.canary_nodes_size());
  return report.state() == v1::OPERATION_STATE_PAUSED && rollout.pause_after_canaries() &&
         absl::c_count_if(report.nodes(), [](const v1::NodeReport& node) { return node.has_began_at(); }) == canaries;
}

}  // namespace

bool ProgressDisplay::Show(const v1::OperationReport& before, const v1::OperationReport& report) {
  const Console& console = session_.console();
  const absl::Time now = absl::Now();
  const bool goes_on = at_canary_pause_ == AtCanaryPause::kGoesOn || !HasPausedAfterCanaries(report);
  if (session_.json()) {
    console.out << ToJsonLine(report) << std::flush;
    return goes_on;
  }
  if (before.id().empty()) console.out << RenderDeployHeading(report, estimate_);
  const std::string changes = RenderDeployChanges(before, report, now);
  const bool is_paused = report.state() == v1::OPERATION_STATE_PAUSED;
  if (!changes.empty() || before.id().empty()) last_news_at_ = now;
  const bool is_long_wait = now - last_news_at_ >= kExplainedWait;
  std::vector<std::string> waits = is_long_wait ? WaitLines(report.waits()) : std::vector<std::string>();
  if (is_paused) waits = goes_on ? std::vector{Harmless(ReasonText(report))} : std::vector<std::string>();
  if (console.terminal) {
    std::string picture = RenderDeployNodes(report, now, console.colour);
    for (const std::string& wait : waits)
      absl::StrAppend(&picture, kIndent, Paint(wait, Tone::kFaint, console.colour), "\n");
    picture_.Draw(picture);
  } else {
    console.out << changes;
    // A pause is printed only once, because it may last for days.
    if (is_paused && before.state() == report.state()) waits.clear();
    for (const std::string& wait : waits) console.out << ProgressPrefix(report, now) << wait << "\n";
    if (!waits.empty()) last_news_at_ = now;
  }
  console.out << std::flush;
  return goes_on;
}

}  // namespace jettyfleet
