#include "coordinator/history/seconds_keeper.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/drill/traffic_rows.h"
#include "common/log.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

void AddMarks(const std::string& node, const std::map<v1::NodeStep, absl::Time>& times, bool seen,
              std::vector<v1::StepMark>* marks) {
  for (const auto& [step, at] : times) {
    v1::StepMark& mark = marks->emplace_back();
    *mark.mutable_at() = ToProto(at);
    mark.set_node(node);
    mark.set_step(step);
    mark.set_seen(seen);
  }
}

}  // namespace

void SecondsKeeper::Resume(const std::string& operation_id) {
  absl::StatusOr<std::vector<v1::TrafficSecond>> stored = store_.FindSeconds(operation_id);
  if (stored.ok()) {
    before_ = *std::move(stored);
  } else {
    LogWarning(stored.status().message());
  }
}

std::vector<v1::TrafficSecond> SecondsKeeper::Rows(const TrafficProbe* probe) const {
  std::vector<v1::TrafficSecond> rows = before_;
  if (probe != nullptr) {
    for (v1::TrafficSecond& row : probe->Seconds()) rows.push_back(std::move(row));
  }
  BoundRows(kMostTrafficRows, &rows);
  return rows;
}

void SecondsKeeper::Keep(const std::string& operation_id, const TrafficProbe& probe) {
  const absl::Duration now = clock_.MonotonicNow();
  if (next_ == absl::InfiniteDuration()) next_ = now + kInterval;
  if (now < next_) return;
  next_ = now + kInterval;
  KeepLast(operation_id, probe);
}

void SecondsKeeper::KeepLast(const std::string& operation_id, const TrafficProbe& probe) {
  const absl::Status stored = store_.StoreSeconds(operation_id, Rows(&probe));
  if (stored.ok() || complained_) return;
  complained_ = true;
  LogWarning(absl::StrCat("operation ", operation_id,
                          ": the per-second traffic statistics could not be stored: ", std::string(stored.message())));
}

std::vector<v1::StepMark> StepMarks(const Operation& operation) {
  std::vector<v1::StepMark> marks;
  for (const NodeVisit& visit : operation.visits) {
    AddMarks(visit.node, visit.entered, /*seen=*/false, &marks);
    AddMarks(visit.node, visit.reached, /*seen=*/true, &marks);
  }
  std::stable_sort(marks.begin(), marks.end(), [](const v1::StepMark& one, const v1::StepMark& other) {
    return FromProto(one.at()) < FromProto(other.at());
  });
  return marks;
}

}  // namespace jettyfleet
