// Other programs: started as a child with its pipes, in place of this one, or run to their end by whoever waits.
#ifndef JETTYFLEET_COMMON_RUN_COMMAND_H_
#define JETTYFLEET_COMMON_RUN_COMMAND_H_

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "common/unique_fd.h"

namespace jettyfleet {

struct CommandOutput {
  // OK: it ran and exited by itself, whatever its exit code. NotFound: no such program. DeadlineExceeded: killed, with
  // its process group. ResourceExhausted: it wrote more than the limit and was killed. Aborted: a signal ended it.
  // Unavailable: it could not be started. Messages are one line and begin with the program's name.
  absl::Status status;
  int exit_code = -1;
  std::string out;
  std::string err;
};

struct CommandInput {
  std::string text;                      // all that it can read from stdin
  std::vector<std::string> environment;  // NAME=VALUE, beside PATH and LC_ALL=C
};

// Blocks until the program has ended, `deadline` at most. argv[0] is a path, or is looked up in
// /usr/sbin:/usr/bin:/sbin:/bin; the environment holds that PATH and LC_ALL=C. Nothing that the program started in its
// process group is left behind. `limit_bytes` is for stdout and stderr each. Any thread.
CommandOutput RunCommand(const std::vector<std::string>& argv, absl::Duration deadline,
                         std::size_t limit_bytes = 4 << 20, const CommandInput& input = {});

struct ShellResult {
  bool has_succeeded = false;
  // This is the end of what the script wrote to standard output and standard error.
  std::string output;
};

// Runs a script with `sh -e` for the person at the client. Unlike all other programs it gets that person's environment
// and terminal, so that ssh and sudo find their agents and can ask their questions. No daemon may call it.
ShellResult RunInUsersShell(const std::string& script);

// Starting another program: as a child with its pipes, or in place of this one.

// A name with a '/' is a path and stays as it is, there or not. Others are looked up in /usr/sbin, /usr/bin, /sbin and
// /bin, the PATH that the child has; empty: it is in none of them.
std::string FindProgram(const std::string& name);

// What a child writes to and this process reads from without waiting; the child's writes wait. Returns 0 or an errno.
int OpenPipe(UniqueFd* read_end, UniqueFd* write_end);

// The descriptors that a child has on stdin, stdout and stderr, and what its environment holds beside PATH and
// LC_ALL=C.
struct ChildSide {
  int in = -1;  // -1: /dev/null
  int out = -1;
  int err = -1;
  std::vector<std::string> environment;  // NAME=VALUE
};

// Starts `program` (a path): nothing else open, no signal blocked or ignored, and a process group of its own. Returns 0
// or an errno.
int SpawnInOwnGroup(const std::string& program, const std::vector<std::string>& argv, const ChildSide& side,
                    pid_t* pid);

// Its environment is `environment` (NAME=VALUE) and nothing else. Root passes on only what it has made itself:
// variables steer programs, the dynamic linker first. argv[0] is a path. Returns only where that fails: an errno.
int BecomeProgram(const std::vector<std::string>& argv, const std::vector<std::string>& environment);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RUN_COMMAND_H_
