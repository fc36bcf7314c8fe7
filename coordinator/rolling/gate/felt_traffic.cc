#include "coordinator/rolling/gate/felt_traffic.h"

#include <algorithm>

#include "coordinator/fleet/view.h"
#include "coordinator/rolling/timing.h"
#include "coordinator/rolling/traffic_window.h"

namespace jettyfleet {
namespace {

const v1::ApplicationReport& ReportOf(const NodeVisit& visit, const std::string& resource) {
  const v1::ApplicationReport* const other =
      FindBy(visit.report.applications(), &v1::ApplicationReport::resource, resource);
  return other == nullptr ? v1::ApplicationReport::default_instance() : *other;
}

}  // namespace

bool HasEnoughAnswers(const Operation& operation, const TrafficView& traffic, const NodeVisit& visit) {
  const uint64_t enough = operation.spec.enough_answers();
  const auto answers = [](const v1::TrafficSummary& summary) { return summary.requests() - summary.failures(); };
  const auto has = [&](const std::string& resource) {
    const v1::TrafficSummary* const now =
        FeltIn(TrafficFelt(operation, traffic, resource), BaselineWindow(operation, visit));
    uint64_t all = now == nullptr ? 0 : answers(*now);
    if (all < std::min<uint64_t>(enough, kFewestAnswers)) return false;
    for (const NodeVisit& earlier : operation.visits) {
      if (earlier.ended && earlier.along_with.empty()) all += answers(ReportedBefore(operation, earlier, resource));
    }
    return all >= enough;
  };
  return enough > 0 && has(operation.spec.resource()) &&
         std::all_of(traffic.others.begin(), traffic.others.end(), [&](const auto& other) { return has(other.first); });
}

const TrafficWindows& TrafficFelt(const Operation& operation, const TrafficView& traffic, const std::string& resource) {
  static const TrafficWindows& nothing = *new TrafficWindows();
  if (resource == operation.spec.resource()) return traffic.windows;
  const auto other = traffic.others.find(resource);
  return other == traffic.others.end() ? nothing : other->second;
}

const v1::TrafficSummary* FeltIn(const TrafficWindows& windows, const std::string& window) {
  const auto found = windows.find(window);
  return found == windows.end() ? nullptr : &found->second;
}

const v1::TrafficSummary& ReportedBefore(const Operation& operation, const NodeVisit& visit,
                                         const std::string& resource) {
  return resource == operation.spec.resource() ? visit.report.baseline() : ReportOf(visit, resource).baseline();
}

const v1::TrafficSummary& ReportedOut(const Operation& operation, const NodeVisit& visit, const std::string& resource) {
  return resource == operation.spec.resource() ? visit.report.traffic() : ReportOf(visit, resource).traffic();
}

bool IsJudged(const Operation& operation, const TrafficView& traffic, const std::string& resource) {
  if (resource == operation.spec.resource() && !traffic.is_guessed) return true;
  if (operation.visits.empty()) return false;
  const NodeVisit& first = operation.visits.front();
  const v1::TrafficSummary* const before =
      first.ended ? &ReportedBefore(operation, first, resource)
                  : FeltIn(TrafficFelt(operation, traffic, resource), BaselineWindow(operation, first));
  return before != nullptr && before->requests() > before->not_application() && before->failures() == 0;
}

}  // namespace jettyfleet
