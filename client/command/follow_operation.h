// Follows an operation's reports through lost connections, for the commands that show them.
#ifndef JETTYFLEET_CLIENT_COMMAND_FOLLOW_OPERATION_H_
#define JETTYFLEET_CLIENT_COMMAND_FOLLOW_OPERATION_H_

#include <cstddef>
#include <optional>
#include <ostream>
#include <string>

#include "client/interrupt.h"
#include "client/session.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Draws text over the text that it has drawn before.
class TerminalPicture {
 public:
  explicit TerminalPicture(std::ostream& out) : out_(out) {}

  void Draw(const std::string& picture);
  // Something else has been printed, so the next picture goes below it.
  void Keep() { lines_ = 0; }

 private:
  std::ostream& out_;
  std::ptrdiff_t lines_ = 0;
};

class ReportDisplay {
 public:
  virtual ~ReportDisplay() = default;

  // `before` is empty for the first report. Returns false if the command needs no further report.
  virtual bool Show(const v1::OperationReport& before, const v1::OperationReport& report) = 0;
  // An error has been printed below what was shown.
  virtual void OnOtherOutput() = 0;
};

struct OperationToFollow {
  std::string cluster;
  // If this is empty, the running operation is meant, or else the newest.
  std::string id;
  // The coordinator has just named the operation, so it is waited for even before its first report.
  bool is_known = false;
};

// Shows reports until the operation has ended or the display has enough, and leaves the last one in `last`. If the
// operator interrupts it or the coordinator stays away, it says so and returns the command's exit code.
std::optional<ExitCode> FollowOperation(Session& session, InterruptWatch& interrupts,
                                        const OperationToFollow& operation, ReportDisplay* display,
                                        v1::OperationReport* last);

// Says that the operation goes on without this client, and how to follow or stop it.
ExitCode Detach(Session& session, const v1::OperationReport& last, const std::string& id);

// A coordinator may be away for this long in the middle of a command. It resumes its operations when it is back.
inline constexpr absl::Duration kMayBeAway = absl::Minutes(5);
inline constexpr absl::Duration kLookAgain = absl::Seconds(1);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMMAND_FOLLOW_OPERATION_H_
