// The directory in which a release is built before it gets its name.
#ifndef JETTYFLEET_AGENT_ARCHIVE_WORK_DIRECTORY_H_
#define JETTYFLEET_AGENT_ARCHIVE_WORK_DIRECTORY_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "agent/archive/kept_directory.h"
#include "common/unique_fd.h"

namespace jettyfleet {

// Only root can enter the directory, and it is removed with this object. Its name is fixed, so that the next action
// removes what a power cut has left.
class WorkDirectory {
 public:
  // A release is built under this name.
  static constexpr char kItem[] = "new";

  // Creates the directory in `parent`, after waiting for another action on the same target that has one.
  static absl::StatusOr<std::unique_ptr<WorkDirectory>> Create(UniqueFd parent, const KeptDirectory& kept);
  static std::string NameFor(const KeptDirectory& kept);

  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;
  ~WorkDirectory();

  int parent() const { return parent_.get(); }
  int fd() const { return fd_.get(); }

 private:
  WorkDirectory(UniqueFd lock, UniqueFd parent, std::string name, UniqueFd fd)
      : lock_(std::move(lock)), parent_(std::move(parent)), name_(std::move(name)), fd_(std::move(fd)) {}

  const UniqueFd lock_;
  const UniqueFd parent_;
  const std::string name_;
  const UniqueFd fd_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_WORK_DIRECTORY_H_
