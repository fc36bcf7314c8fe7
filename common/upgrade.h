// Notices that a package's upgrade has put another program, or another library, in the place of what runs here.
#ifndef JETTYFLEET_COMMON_UPGRADE_H_
#define JETTYFLEET_COMMON_UPGRADE_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {

// The first file that a process runs code from and that is no longer there under its name; empty: none. `maps` is the
// text of its /proc/PID/maps.
std::string ReplacedFileIn(absl::string_view maps);

// The same of this process. Empty, too, where it cannot be told.
std::string ReplacedFile();

// Runs the program that is now installed in place of this one, with this one's arguments, as far as it reads its
// settings. Returns why it would not start.
absl::Status TryInstalledProgram();

// Whether a daemon should end, so that systemd starts the new version. One thread.
class Upgrade {
 public:
  explicit Upgrade(std::function<std::string()> replaced_file = ReplacedFile,
                   std::function<absl::Status()> try_installed = TryInstalledProgram)
      : replaced_file_(std::move(replaced_file)), try_installed_(std::move(try_installed)) {}

  // To be asked every kLookEverySeconds. True, and logged, once something was replaced and `idle` says twice in a row
  // that nothing is in flight: the package manager may still be at work on other files.
  bool Due(const std::function<bool()>& idle);

  // Says why this process goes on although it was replaced. It is empty unless the new version would not start.
  const std::string& problem() const { return problem_; }

  static constexpr int kLookEverySeconds = 10;

 private:
  const std::function<std::string()> replaced_file_;
  const std::function<absl::Status()> try_installed_;
  std::string problem_;
  bool was_ready_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_UPGRADE_H_
