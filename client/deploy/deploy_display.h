// Shows the progress of a deployment or rollback on a terminal, in a log, or as JSON.
#ifndef JETTYFLEET_CLIENT_DEPLOY_DEPLOY_DISPLAY_H_
#define JETTYFLEET_CLIENT_DEPLOY_DEPLOY_DISPLAY_H_

#include <utility>

#include "absl/time/time.h"
#include "client/command/follow_operation.h"
#include "client/session.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// It has enough when the rollout pauses after its canaries. It outlasts a pause that somebody has asked for.
class DeployDisplay final : public ReportDisplay {
 public:
  DeployDisplay(const Session& session, v1::DurationEstimate estimate)
      : session_(session), estimate_(std::move(estimate)), picture_(session.console().out) {}

  bool Show(const v1::OperationReport& before, const v1::OperationReport& report) override;
  void OnOtherOutput() override { picture_.Keep(); }

 private:
  const Session& session_;
  const v1::DurationEstimate estimate_;
  TerminalPicture picture_;
  absl::Time last_news_at_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_DEPLOY_DEPLOY_DISPLAY_H_
