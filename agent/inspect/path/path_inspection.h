// Where an application writes to: each directory as the unit itself sees it.
#ifndef JETTYFLEET_AGENT_INSPECT_PATH_PATH_INSPECTION_H_
#define JETTYFLEET_AGENT_INSPECT_PATH_PATH_INSPECTION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

struct WantedPath {
  std::string path;
  v1::PathFact::Source source = v1::PathFact::SOURCE_UNSPECIFIED;
};

// Of one unit, each path once: the first source that names it counts, then the unit's own paths are added, and its
// working directory where its user may write there. At most 64; the last fact's `error` says where there are more.
//
// In the unit's mount namespace while it runs, else in this program's. Blocks for 2 s at most, also where a file server
// does not answer: then that path's `error` says so. `writable` is unset while the unit is stopped, and
// `writable_error` says so. Nothing is written. Any thread. The program has to call RunPathWorker (below) first
// thing in main.
std::vector<v1::PathFact> InspectPaths(const std::vector<WantedPath>& wanted, const UnitState& unit);

// The process that looks at paths: this program started again, alone with one thread, as only such a process can enter
// another's mount namespace. What it is asked, and how its answers come back.

// What the path worker is asked to do, as the arguments that it is started with. Pure.

struct PathJob {
  enum class Kind {
    kInspect,  // answers a PathFact for each path
    // These answer a MarkerSighting for each path and marker, in an ActionResult.
    kPlaceMarker,  // seen: it is there, with `content`
    kLookForMarker,
    kRemoveMarker,  // seen: it is still there
  };
  Kind kind = Kind::kInspect;
  // Whose mount namespace and user; 0: this program's namespace, and `user` and `group` as a unit names them.
  uint32_t main_pid = 0;
  std::string user;
  std::string group;
  std::vector<std::string> markers;  // one for placing and removing
  std::string content;               // for placing
  std::vector<std::string> paths;
  // A removal waits for a moment while one of these processes is listing the directory.
  std::vector<uint32_t> reader_pids;
};

inline constexpr char kPathWorkerName[] = "look-at-paths";

// Without the program: kPathWorkerName first.
std::vector<std::string> ToArguments(const PathJob& job);

// InvalidArgument: not what ToArguments makes.
absl::StatusOr<PathJob> FromArguments(const std::vector<std::string>& arguments);

// An answer for each path of the job, in its order: serialized as PathJob says, or one line that says why there is
// none. Blocks for 3 s at most. Any thread.
std::vector<absl::StatusOr<std::string>> AskPathWorker(const PathJob& job);

void AppendFrame(absl::string_view content, std::string* stream);

// All frames of the stream; none where it ends within one.
std::optional<std::vector<std::string>> ReadFrames(absl::string_view stream);

// In that process.

// First thing in main, before any thread: none means that this is no such process. Otherwise everything is done and
// main has to return the value.
std::optional<int> RunPathWorker(int argc, char** argv);

// Runs `work` for 0 ... count - 1, each in a fork of this process, which must have one thread; all at the same time.
// Answers what each returned (1 MiB at most), after `deadline` at the latest. DeadlineExceeded: it had not answered and
// was killed; if the kernel does not let it go it stays behind, and holds nothing of ours. Internal: it died.
// Unavailable: it could not be started. Children have /dev/null (where there is none, an empty file) as stdin, stdout
// and stderr, no other descriptor, and run no exit handlers.
std::vector<absl::StatusOr<std::string>> RunInChildren(std::size_t count,
                                                       const std::function<std::string(std::size_t)>& work,
                                                       absl::Duration deadline);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_PATH_PATH_INSPECTION_H_
