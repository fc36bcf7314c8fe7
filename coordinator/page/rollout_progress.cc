#include "coordinator/page/rollout_progress.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "coordinator/page/node_boxes.h"
#include "coordinator/page/time_left.h"

namespace jettyfleet {
namespace {

// An empty value is unknown, and is shown as a dash.
std::string FigureHtml(absl::string_view label, const Cell& value, const std::string& note) {
  return absl::StrCat("<div><dt>", HtmlText(label), "</dt><dd class=\"figure ", ToneClass(value.tone), "\">",
                      value.text.empty() ? "-" : HtmlText(value.text), "</dd>",
                      note.empty() ? "" : absl::StrCat("<dd class=\"faint\">", HtmlText(note), "</dd>"), "</div>\n");
}

std::string CurrentStepFigure(const v1::OperationReport& rollout) {
  const auto& spans = rollout.seconds().spans();
  return FigureHtml("current step", {spans.empty() ? "" : spans.rbegin()->step()},
                    rollout.current_node().empty() ? "" : absl::StrCat("on ", rollout.current_node()));
}

std::string TimeLeftFigure(const v1::OperationReport& rollout, absl::Time now) {
  const std::optional<absl::Duration> left = EstimateTimeLeft(rollout, now);
  return FigureHtml("time left", {left.has_value() ? ApproximateTimeText(*left) : ""},
                    left.has_value() ? "at the pace of the finished nodes" : "");
}

std::string ClientErrorsFigure(const v1::ClientsReport& clients) {
  constexpr char kLabel[] = "real clients' errors";
  if (clients.requests() == 0 && clients.errors() == 0) return FigureHtml(kLabel, {}, "no requests were counted");
  std::string note = "5xx or no complete response";
  if (clients.errors() > 0) absl::StrAppend(&note, "; ", clients.expected(), " at the earlier rate");
  if (clients.status_4xx() > 0) absl::StrAppend(&note, "; another ", clients.status_4xx(), " got a 4xx");
  if (clients.incomplete()) absl::StrAppend(&note, "; counts are incomplete");
  return FigureHtml(kLabel,
                    {absl::StrCat(clients.errors(), " of ", Count(clients.requests(), "request")),
                     clients.unusual() > 0 ? Tone::kBad : Tone::kPlain},
                    note);
}

}  // namespace

bool HasProgressToShow(const v1::OperationReport& report) {
  return report.spec().has_rollout() && !report.spec().rollout().task().has_by_hand() && !HasEnded(report.state());
}

std::string RolloutProgressHtml(const v1::OperationReport& rollout, const v1::ClusterStatus& cluster, absl::Time now) {
  return absl::StrCat("<section class=\"progress\" aria-label=\"Progress\">\n<dl>\n", CurrentStepFigure(rollout),
                      TimeLeftFigure(rollout, now), ClientErrorsFigure(rollout.clients()), "</dl>\n",
                      NodeBoxesHtml(rollout, cluster), "</section>\n");
}

std::string RolloutProgressText(const v1::OperationReport& rollout, absl::Time now) {
  if (rollout.nodes().empty()) return "";
  const auto done = absl::c_count_if(rollout.nodes(), [](const v1::NodeReport& node) {
    return node.step() == v1::NODE_STEP_DONE && node.problem().empty();
  });
  const std::optional<absl::Duration> left = EstimateTimeLeft(rollout, now);
  return absl::StrCat(done, " of ", Count(rollout.nodes_size(), "node"), " done",
                      left.has_value() ? absl::StrCat(", ", ApproximateTimeText(*left), " left") : "");
}

}  // namespace jettyfleet
