#include "common/render/wait_view.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kDelayBeforeAnnouncingWait = absl::Seconds(2);
// The client gets a report about once a second, so repeating after 8 s keeps every silence below 10 s.
constexpr absl::Duration kDelayBeforeRepeatingWait = absl::Seconds(8);

std::string WaitLine(const v1::Wait& wait) {
  std::string line = absl::StrCat(wait.node(), wait.node().empty() ? "" : ": ", wait.reason());
  if (wait.needed() > 0) absl::StrAppend(&line, ", ", wait.done(), " of ", wait.needed(), " ", wait.unit());
  const absl::Duration time_left = FromProto(wait.time_left());
  if (time_left > absl::ZeroDuration()) absl::StrAppend(&line, ", at most ", absl::FormatDuration(time_left), " more");
  return Harmless(line);
}

}  // namespace

std::vector<std::string> WaitLines(const google::protobuf::RepeatedPtrField<v1::Wait>& waits) {
  std::vector<std::string> lines;
  for (const v1::Wait& wait : waits) lines.push_back(WaitLine(wait));
  return lines;
}

std::vector<std::string> WaitAnnouncer::LinesToPrint(const v1::OperationReport& report, bool has_other_output,
                                                     absl::Time now) {
  if (has_other_output) last_output_at_ = now;
  std::vector<std::string> reasons;
  for (const v1::Wait& wait : report.waits()) reasons.push_back(absl::StrCat(wait.node(), ": ", wait.reason()));
  const bool is_new = reasons != announced_reasons_;
  // A pause is announced only once, because it may last for days.
  const bool repeats =
      report.state() != v1::OPERATION_STATE_PAUSED && now - last_output_at_ >= kDelayBeforeRepeatingWait;
  if (reasons.empty() || !(repeats || (is_new && now - last_output_at_ >= kDelayBeforeAnnouncingWait))) return {};
  last_output_at_ = now;
  announced_reasons_ = std::move(reasons);
  return WaitLines(report.waits());
}

}  // namespace jettyfleet
