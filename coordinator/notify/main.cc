// jettyfleet-notify: started by systemd for each notice that the coordinator sends, which is all that it reads. It
// answers on the same socket, and ends.
#include <google/protobuf/util/json_util.h>
#include <unistd.h>

#include <iostream>
#include <string>

#include "common/file.h"
#include "common/version.h"
#include "coordinator/notify/recipients.h"

namespace {

using namespace jettyfleet;

constexpr char kRecipients[] = "/etc/jettyfleet/notify.conf";
constexpr char kPrograms[] = "/usr/lib/jettyfleet/notify";
constexpr char kState[] = "/var/lib/jettyfleet-notify";
constexpr std::size_t kLongestNotice = 64 << 10;

v1::NoticeAnswer Answer(const absl::StatusOr<std::string>& text) {
  v1::NoticeAnswer answer;
  v1::Notice notice;
  const bool asks_for_warnings = text.ok() && *text == kSettingsQuestion;
  if (!asks_for_warnings && (!text.ok() || !google::protobuf::util::JsonStringToMessage(*text, &notice).ok())) {
    answer.set_error("the message received is not a valid notification");
    return answer;
  }
  // Nobody wants to be told.
  if (access(kRecipients, F_OK) != 0) return answer;
  const absl::StatusOr<std::string> file = ReadSmallFile(kRecipients, kNotifyConfLimitBytes);
  if (!file.ok()) {
    answer.set_error(std::string(file.status().message()));
    return answer;
  }
  FileDiagnostics diagnostics{kRecipients};
  const std::vector<Recipient> recipients = ReadNotifyConf(*file, &diagnostics);
  if (asks_for_warnings) {
    for (const std::string& warning : diagnostics.warnings) answer.add_warnings(warning);
    return answer;
  }
  if (recipients.empty() && !diagnostics.errors.empty()) {
    answer.set_error(diagnostics.errors.front());
    return answer;
  }
  return Tell(recipients, notice, {.programs = kPrograms, .state = kState});
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1) {
    const bool version = std::string(argv[1]) == "--version";
    std::cout << (version ? kVersion
                          : "jettyfleet-notify sends the coordinator's notifications. systemd starts it; the "
                            "recipients are in /etc/jettyfleet/notify.conf.\n\nUsage: jettyfleet-notify "
                            "[--version]")
              << std::endl;
    return version || std::string(argv[1]) == "--help" ? 0 : 2;
  }
  const v1::NoticeAnswer answer = Answer(ReadDescriptor(STDIN_FILENO, "the notice", kLongestNotice));
  std::string json;
  if (!google::protobuf::util::MessageToJsonString(answer, &json).ok()) return 1;
  std::cout << json << std::flush;
  return 0;
}
