#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/proto_time.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// In the drawing's own units; the page scales it.
constexpr double kLeft = 110;
constexpr double kRight = 1090;
constexpr double kRow = 30;
constexpr double kErrorRow = 22;
constexpr double kPanel = 90;
constexpr double kGap = 34;
constexpr double kLetter = 6.4;

struct Phase {
  const char* style;
  const char* name;
};

constexpr Phase kBefore = {"before", "before"};
constexpr Phase kDrains = {"drains", "draining"};
constexpr Phase kLeaves = {"leaves", "leaving"};
constexpr Phase kWorks = {"works", "task runs"};
constexpr Phase kReboots = {"reboots", "rebooting"};
constexpr Phase kReturns = {"returns", "coming back"};
constexpr Phase kSettles = {"settles", "settling"};

struct ErrorClass {
  const char* style;
  const char* name;
  uint32_t (v1::NodeErrors::*count)() const;
};

constexpr ErrorClass kErrorClasses[] = {{"client-5xx", "5xx", &v1::NodeErrors::status_5xx},
                                        {"client-4xx", "4xx", &v1::NodeErrors::status_4xx}};

const Phase& PhaseOf(v1::NodeStep step) {
  switch (step) {
    case v1::NODE_STEP_DRAIN:
    case v1::NODE_STEP_MAINT:
      return kDrains;
    case v1::NODE_STEP_ACT:
    case v1::NODE_STEP_LEAVE:
      return kLeaves;
    case v1::NODE_STEP_TASK_RUNS:
      return kWorks;
    case v1::NODE_STEP_REBOOTS:
      return kReboots;
    case v1::NODE_STEP_RESTORE:
    case v1::NODE_STEP_CLUSTER_START:
    case v1::NODE_STEP_UNIT_ACTIVE:
    case v1::NODE_STEP_PORT_BOUND:
    case v1::NODE_STEP_HTTP_READY:
    case v1::NODE_STEP_LB_READY:
      return kReturns;
    case v1::NODE_STEP_CLUSTER_IDLE:
    case v1::NODE_STEP_AUDIT:
    case v1::NODE_STEP_NEXT:
      return kSettles;
    default:
      return kBefore;
  }
}

// Seen while the node is at another step, and a phase of its own.
bool IsOfTask(v1::NodeStep step) { return step == v1::NODE_STEP_TASK_RUNS || step == v1::NODE_STEP_REBOOTS; }

class Drawing {
 public:
  Drawing(const v1::OperationReport& report, absl::Time now)
      : report_(report),
        from_(FromProto(report.began_at())),
        to_(std::max(from_ + absl::Seconds(1), report.has_ended_at() ? FromProto(report.ended_at()) : now)) {
    AddOperation();
    AddNodes();
    AddRequests();
    AddLatency();
    AddAxis();
    AddLegend();
  }

  std::string Render() const {
    return absl::StrFormat(
        "<div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"Timeline\"><svg viewBox=\"0 0 1100 %.0f\" "
        "role=\"img\" aria-labelledby=\"timeline\">"
        "<title id=\"timeline\">%s</title>\n%s%s</svg></div>\n",
        y_ + 8,
        HtmlText(
            absl::StrCat("Each node's phases and its real clients' errors over time, test requests and failures per "
                         "second, and the p99 latency; the tables below have the same figures")),
        grid_, body_);
  }

 private:
  double X(absl::Time time) const {
    const double share = absl::FDivDuration(std::clamp(time, from_, to_) - from_, to_ - from_);
    return kLeft + share * (kRight - kLeft);
  }

  void Text(double x, double y, const char* anchor, absl::string_view text, const char* style = "") {
    absl::StrAppendFormat(&body_, "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\" class=\"%s\">%s</text>\n", x, y,
                          anchor, style, HtmlText(text));
  }

  // Draws the timeline's first row, with the steps of the whole operation. That row also covers the time in which no
  // node is worked on, such as a bake time or a pause.
  void AddOperation() {
    if (report_.seconds().spans().empty()) return;
    Text(kLeft - 8, y_ + kRow / 2 + 4, "end", OperationNoun(report_.spec()));
    for (const v1::StepSpan& span : report_.seconds().spans()) {
      const Phase phase = {"operation", span.step().c_str()};
      AddPhase(&phase, FromProto(span.from()), FromProto(span.to()));
    }
    y_ += kRow;
  }

  // From the beginning of a step to that of the next; neighbours of one phase are one.
  void AddNodes() {
    for (const v1::NodeReport& node : report_.nodes()) {
      Text(kLeft - 8, y_ + kRow / 2 + 4, "end", node.node());
      const Phase* phase = nullptr;
      absl::Time since;
      for (const v1::StepMark& mark : report_.seconds().marks()) {
        if (mark.node() != node.node() || (mark.seen() && !IsOfTask(mark.step()))) continue;
        const Phase* const next = mark.step() == v1::NODE_STEP_DONE ? nullptr : &PhaseOf(mark.step());
        if (next == phase) continue;
        AddPhase(phase, since, FromProto(mark.at()));
        phase = next;
        since = FromProto(mark.at());
      }
      AddPhase(phase, since, node.has_ended_at() ? FromProto(node.ended_at()) : to_);
      y_ += kRow;
      AddClientErrors(node.node());
    }
    std::set<std::string> others;
    for (const v1::NodeErrors& errors : report_.seconds().node_errors()) others.insert(errors.node());
    for (const v1::NodeReport& node : report_.nodes()) others.erase(node.node());
    for (const std::string& node : others) {
      Text(kLeft - 8, y_ + kRow / 2 + 4, "end", node);
      y_ += kRow;
      AddClientErrors(node);
    }
  }

  // Draws a row for each class of status with which the node has answered real clients. All rows have the same scale.
  void AddClientErrors(const std::string& node) {
    for (const ErrorClass& kind : kErrorClasses) {
      uint64_t most = 1;
      uint64_t total = 0;
      for (const v1::NodeErrors& errors : report_.seconds().node_errors()) {
        most = std::max<uint64_t>({most, errors.status_5xx(), errors.status_4xx()});
        if (errors.node() == node) total += (errors.*kind.count)();
      }
      if (total == 0) continue;
      Text(kLeft - 8, y_ + kErrorRow - 6, "end", absl::StrCat(total, " with ", kind.name), kind.style);
      for (const v1::NodeErrors& errors : report_.seconds().node_errors()) {
        if (errors.node() == node && (errors.*kind.count)() > 0) AddErrorBar(errors, kind, most);
      }
      y_ += kErrorRow;
    }
  }

  void AddErrorBar(const v1::NodeErrors& errors, const ErrorClass& kind, uint64_t most) {
    const absl::Time at = FromProto(errors.at());
    const uint32_t count = (errors.*kind.count)();
    const double height = std::max(5.0, (kErrorRow - 4) * count / static_cast<double>(most));
    absl::StrAppendFormat(&body_,
                          "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" class=\"%s\"><title>%s: %s with "
                          "%s</title></rect>\n",
                          X(at), y_ + kErrorRow - 2 - height,
                          std::max(2.0, X(at + absl::Seconds(errors.seconds())) - X(at) - 0.5), height, kind.style,
                          TimeOfDayText(errors.at()), Count(count, "client request"), kind.name);
  }

  void AddPhase(const Phase* phase, absl::Time since, absl::Time until) {
    if (phase == nullptr || until <= since) return;
    const double width = X(until) - X(since);
    absl::StrAppendFormat(&body_,
                          "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" class=\"%s\"><title>%s, "
                          "%s</title></rect>\n",
                          X(since), y_ + 3, std::max(1.0, width), kRow - 6, phase->style, HtmlText(phase->name),
                          SpanText(until - since));
    const double needed = static_cast<double>(absl::string_view(phase->name).size()) * kLetter + 6;
    if (width > needed) Text((X(since) + X(until)) / 2, y_ + kRow / 2 + 4, "middle", phase->name, "inside");
  }

  void AddRequests() {
    uint64_t most = 1;
    for (const v1::TrafficSecond& row : report_.seconds().rows()) most = std::max(most, PerSecond(row, row.requests()));
    BeginPanel("test requests/s", absl::StrCat(most));
    for (const v1::TrafficSecond& row : report_.seconds().rows()) {
      AddBar(row, PerSecond(row, row.requests()), most, "requests");
      // One failure among thousands is what somebody looks for.
      if (row.failures() > 0) AddBar(row, std::max(PerSecond(row, row.failures()), most / 12 + 1), most, "failures");
    }
    EndPanel();
  }

  static uint64_t PerSecond(const v1::TrafficSecond& row, uint64_t count) {
    const uint64_t seconds = std::max(1u, row.seconds());
    return (count + seconds - 1) / seconds;
  }

  void AddBar(const v1::TrafficSecond& row, uint64_t value, uint64_t most, const char* style) {
    const absl::Time at = FromProto(row.at());
    const double x = X(at);
    const double height = kPanel * static_cast<double>(std::min(value, most)) / static_cast<double>(most);
    absl::StrAppendFormat(&body_, "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" class=\"%s\">", x,
                          y_ + kPanel - height,
                          std::max(0.8, X(at + absl::Seconds(std::max(1u, row.seconds()))) - x - 0.3), height, style);
    absl::StrAppend(&body_, "<title>", TimeOfDayText(row.at()), ": ", Count(row.requests(), "request"), ", ",
                    row.failures(), " failed</title></rect>\n");
  }

  void AddLatency() {
    uint32_t most = 1;
    for (const v1::TrafficSecond& row : report_.seconds().rows()) most = std::max(most, row.p99_us());
    BeginPanel("p99", LatencyText(most));
    std::string points;
    for (const v1::TrafficSecond& row : report_.seconds().rows()) {
      absl::StrAppendFormat(&points, "%.1f,%.1f ", X(FromProto(row.at()) + absl::Milliseconds(500)),
                            y_ + kPanel * (1 - static_cast<double>(row.p99_us()) / most));
    }
    absl::StrAppend(&body_, "<polyline class=\"latency\" points=\"", points, "\"/>\n");
    EndPanel();
  }

  void BeginPanel(const std::string& name, const std::string& most) {
    y_ += kGap / 2;
    Text(kLeft - 8, y_ + 11, "end", most, "axis");
    Text(kLeft - 8, y_ + kPanel / 2 + 4, "end", name);
    Text(kLeft - 8, y_ + kPanel, "end", "0", "axis");
  }

  void EndPanel() {
    y_ += kPanel;
    absl::StrAppendFormat(&body_, "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%.1f\" y2=\"%.1f\" class=\"grid\"/>\n", kLeft,
                          kRight, y_, y_);
  }

  void AddAxis() {
    int64_t step = 1;
    for (const int64_t longer : {1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400}) {
      step = longer;
      if (absl::ToInt64Seconds(to_ - from_) / step <= 8) break;
    }
    const double bottom = y_;
    y_ += 18;
    for (int64_t at = (absl::ToUnixSeconds(from_) / step + 1) * step; at <= absl::ToUnixSeconds(to_); at += step) {
      const double x = X(absl::FromUnixSeconds(at));
      absl::StrAppendFormat(&grid_, "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"0\" y2=\"%.1f\" class=\"grid\"/>\n", x, x,
                            bottom);
      Text(x, y_, "middle", absl::FormatTime("%H:%M:%S", absl::FromUnixSeconds(at), absl::UTCTimeZone()), "axis");
    }
    Text(0, y_, "start", "UTC", "axis");
  }

  // A phase may be too short for its name.
  void AddLegend() {
    y_ += 22;
    double x = kLeft;
    std::vector<Phase> phases = {kBefore, kDrains, kLeaves};
    if (report_.spec().rollout().has_task()) phases.insert(phases.end(), {kWorks, kReboots});
    phases.insert(phases.end(), {kReturns, kSettles});
    if (!report_.seconds().node_errors().empty()) {
      phases.insert(phases.end(), {{"client-5xx", "real clients' 5xx"}, {"client-4xx", "their 4xx"}});
    }
    for (const Phase& phase : phases) {
      absl::StrAppendFormat(&body_, "<rect x=\"%.1f\" y=\"%.1f\" width=\"12\" height=\"12\" class=\"%s\"/>\n", x,
                            y_ - 10, phase.style);
      Text(x + 17, y_, "start", phase.name, "axis");
      x += 17 + static_cast<double>(absl::string_view(phase.name).size()) * kLetter + 24;
    }
  }

  const v1::OperationReport& report_;
  const absl::Time from_;
  const absl::Time to_;
  double y_ = 0;
  std::string grid_;
  std::string body_;
};

}  // namespace

std::string RenderTimeline(const v1::OperationReport& report, absl::Time now) {
  if (report.seconds().marks().empty() && report.seconds().rows().empty()) return "";
  return Drawing(report, now).Render();
}

}  // namespace jettyfleet
