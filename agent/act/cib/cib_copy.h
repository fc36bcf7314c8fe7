// Private files on which changes of the cluster are simulated.
#ifndef JETTYFLEET_AGENT_ACT_CIB_CIB_COPY_H_
#define JETTYFLEET_AGENT_ACT_CIB_CIB_COPY_H_

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "agent/process.h"

namespace jettyfleet {

// One prediction owns the copy, and its files are removed with it.
struct CibCopy {
  // The names of the files begin with `scratch`, which is a path.
  explicit CibCopy(const std::string& scratch) : now(scratch + "-cib.xml"), next(scratch + "-next.xml") {}

  // Both files exist afterwards: crm_simulate would make the next one readable for a group, but keeps the mode of one
  // that is there.
  absl::Status Write(absl::string_view cib) const {
    if (absl::Status written = now.Write(cib); !written.ok()) return written;
    return next.Write("");
  }

  ScratchFile now;
  ScratchFile next;
};

inline std::vector<std::string> QueryCib() { return {"cibadmin", "--query"}; }

// This command runs the transition that `copy.now` calls for, and writes the resulting CIB to `copy.next`.
inline std::vector<std::string> Simulate(const CibCopy& copy) {
  return {"crm_simulate",  "--simulate",    "--output-as=xml", "--xml-file",
          copy.now.path(), "--save-output", copy.next.path()};
}

// Runs Simulate after an event, which is given as options of crm_simulate, such as --node-fail and a node. With an
// empty `event` it simulates the copy as it is. `copy` must outlive the task.
Task<CommandResult> SimulateAfter(Tools& tools, CibCopy& copy, std::vector<std::string> event);

inline std::string ReadText(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_CIB_CIB_COPY_H_
