// Shows the progress of an operation with one line for each node: on a terminal, in a log, or as JSON.
#ifndef JETTYFLEET_CLIENT_COMMAND_PROGRESS_DISPLAY_H_
#define JETTYFLEET_CLIENT_COMMAND_PROGRESS_DISPLAY_H_

#include <utility>

#include "absl/time/time.h"
#include "client/command/follow_operation.h"
#include "client/session.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// It always outlasts a pause that somebody has asked for.
class ProgressDisplay final : public ReportDisplay {
 public:
  enum class AtCanaryPause { kEnds, kGoesOn };

  ProgressDisplay(const Session& session, AtCanaryPause at_canary_pause, v1::DurationEstimate estimate = {})
      : session_(session),
        at_canary_pause_(at_canary_pause),
        estimate_(std::move(estimate)),
        picture_(session.console().out) {}

  bool Show(const v1::OperationReport& before, const v1::OperationReport& report) override;
  void OnOtherOutput() override { picture_.Keep(); }

 private:
  const Session& session_;
  const AtCanaryPause at_canary_pause_;
  const v1::DurationEstimate estimate_;
  TerminalPicture picture_;
  absl::Time last_news_at_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMMAND_PROGRESS_DISPLAY_H_
