// Receives the output of a transient unit in a file. A pipe would have to pass through the system bus, and Red Hat's
// SELinux policy denies that without a log line. The policy does not let systemd write to a named pipe either.
#ifndef JETTYFLEET_AGENT_UNIT_OUTPUT_H_
#define JETTYFLEET_AGENT_UNIT_OUTPUT_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "common/unique_fd.h"

namespace jettyfleet {

// Returns a path that no other run uses. It is in memory, because the output may have secrets and the disk may be full.
std::string NewUnitOutputPath();

// The file is removed with this object.
class UnitOutput {
 public:
  UnitOutput() = default;
  UnitOutput(const UnitOutput&) = delete;
  UnitOutput& operator=(const UnitOutput&) = delete;
  ~UnitOutput();

  // Creates the file, and its directory if that is missing.
  absl::Status Create(const std::string& path, std::size_t limit_bytes);
  // Frees the memory of everything but the last `limit_bytes`, while the unit goes on writing.
  void Trim();
  // These two return false and "" if no file was created.
  bool IsOverLimit() const;
  std::string ReadTail() const;

 private:
  std::size_t Size() const;

  std::string path_;
  std::size_t limit_bytes_ = 0;
  UniqueFd fd_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_UNIT_OUTPUT_H_
