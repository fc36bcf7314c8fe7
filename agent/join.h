// `jettyfleet-agent join`: sets this host up from the one file that `jettyfleet pki hosts` made for it.
#ifndef JETTYFLEET_AGENT_JOIN_H_
#define JETTYFLEET_AGENT_JOIN_H_

#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/loop.h"
#include "agent/process.h"
#include "common/clock.h"
#include "common/identity.h"
#include "common/pki/host_file.h"

namespace jettyfleet {

// Owned by main. Everything is checked before anything is changed; a second run with the same file changes nothing.
class Join {
 public:
  struct Options {
    std::string settings;  // agent.conf
    std::string pki;
    // What agent.conf says already; empty: nothing.
    std::string node;
    std::string cluster;
    absl::Duration patience = absl::Seconds(30);  // for the coordinator
    // The admin socket in this file is used if nothing listens on the one in the host file.
    std::string haproxy_configuration = "/etc/haproxy/haproxy.cfg";
  };

  // Borrowed; they outlive it. `out` gets a line for each thing that was done.
  Join(Loop& loop, ProcessRunner& processes, const Clock& clock, Options options, std::ostream& out)
      : loop_(loop), processes_(processes), clock_(clock), options_(std::move(options)), out_(out) {}

  // OK: the coordinator knows this host's agent. Otherwise one line: what is wrong, and what to do.
  absl::Status Run(const std::string& path);

 private:
  absl::StatusOr<Identity> Check(const HostFile& file);
  absl::Status CheckHost(const Identity& identity, const HostFile& file);
  absl::Status CheckNode(const std::string& node);
  absl::Status CheckStoppedNode(const std::string& node);
  // True: it was written, or changed.
  absl::StatusOr<bool> Keep(const std::string& path, const std::string& content);
  absl::StatusOr<bool> KeepSettings(const Identity& identity, const HostFile& file);
  absl::Status StartAgent(bool anew);
  absl::Status AwaitCoordinator();
  CommandResult Call(std::vector<std::string> argv);

  Loop& loop_;
  ProcessRunner& processes_;
  const Clock& clock_;
  const Options options_;
  std::ostream& out_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_JOIN_H_
