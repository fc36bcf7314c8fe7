// Whether Jetty would start with another configuration, as far as that can be known beforehand.
#ifndef JETTYFLEET_AGENT_CONFIGURATION_PREVIEW_H_
#define JETTYFLEET_AGENT_CONFIGURATION_PREVIEW_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/configuration.pb.h"

namespace jettyfleet {

// The -X options that the files give to Java. Pure.
std::vector<std::string> JavaOptionsIn(const v1::ConfigurationSet& set);

// Starts `java` with them, and takes next to nothing of the host for it. Pure.
std::vector<std::string> JavaTrial(const std::string& java, const std::vector<std::string>& options);

// Jetty's own dry run, by which it says what it would start.
std::vector<std::string> JettyTrial(const JettyLayout& layout);

// Jetty's variables for a trial, each with a NUL behind it: without those that have every Java do something. Pure.
std::string VariablesForTrial(const std::map<std::string, std::string>& environment);

// Every XML file can be parsed. FailedPrecondition names the file, the line and what is wrong. Pure.
absl::Status CheckXmlFiles(const v1::ConfigurationSet& set);

// A folder of one trial's own, removed with all that is in it: two trials at once see nothing of each other.
class ScratchFolder {
 public:
  // In `above`, where it removes what trials have left that were killed.
  static absl::StatusOr<ScratchFolder> Make(const std::string& above);
  ScratchFolder(ScratchFolder&& other) noexcept : path_(std::exchange(other.path_, "")) {}
  ScratchFolder& operator=(ScratchFolder&&) = delete;
  ~ScratchFolder();
  const std::string& path() const { return path_; }

 private:
  explicit ScratchFolder(std::string path) : path_(std::move(path)) {}

  std::string path_;
};

struct PreviewOptions {
  std::string folders;  // ours, for the files while they are tried, in a folder for each trial
  std::string program;  // jettyfleet-stager
};

// The files that `set` has and those that are `gone` as Jetty would find them at `target`: XML that can be parsed,
// options that `java` takes, and what Jetty's own --dry-run says as the unit's user. Nothing on the node changes: it is
// tried in a mount namespace of its own, where nothing can be written. FailedPrecondition: it would not start, and why,
// without secrets. What cannot be tried here, since the kernel or the layout does not let it, is left to the first node
// that is visited.
absl::Status TryConfiguration(const UnitState& unit, const std::string& target, const v1::ConfigurationSet& set,
                              const std::vector<std::string>& gone, const PreviewOptions& options);

// What `jettyfleet-stager preview` does: lays `files` over `target` for itself alone, becomes the user, and runs
// `argv`, with the variables that stand on stdin. Returns only where that fails: an exit code.
int RunInPreview(const std::string& files, const std::string& target, const std::string& user, const std::string& group,
                 const std::vector<std::string>& argv);

// The exit code of RunInPreview where the preview could not be made.
inline constexpr int kNoPreview = 125;

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CONFIGURATION_PREVIEW_H_
