// A target that is a symbolic link to one of several releases, which lie side by side. An application behind such a
// link finds its libraries, settings or data relative to its real path.
#ifndef JETTYFLEET_AGENT_ARCHIVE_LINKED_RELEASE_H_
#define JETTYFLEET_AGENT_ARCHIVE_LINKED_RELEASE_H_

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/link_record.h"
#include "agent/archive/release_part.h"
#include "agent/archive/work_directory.h"
#include "agent/guarded/guarded_path.h"
#include "common/unique_fd.h"

namespace jettyfleet {

// Holds the open directories of a linked target.
struct LinkPlace {
  static absl::StatusOr<LinkPlace> Open(const std::string& target, const StagerPlaces& places);

  GuardedDirectory parent;
  KeptDirectory kept;
};

// Has what a link to a tree and a link to a file have in common: the link itself, and the records of its releases.
class LinkedRelease : public ReleasePart {
 public:
  KeptDirectory* kept() final { return &kept_; }
  absl::Status Lock() final;
  absl::StatusOr<std::vector<std::string>> OtherReleases() final;
  void Abandon() final;

  // Looks at the link. Returns FailedPrecondition unless it leads to the right type of file, or a tree has no link yet.
  absl::Status ReadLink();

 protected:
  LinkedRelease(const PartRequest& request, StagerPlaces places, LinkPlace place);

  // Records where the link leads, so that it can be restored. `in_place` is the result of HashInPlace.
  absl::Status KeepInPlace(const std::string& in_place);
  // Opens the directory of the deployed release, or that of the link if there is none. Returns FailedPrecondition if a
  // user other than root could have chosen a place that this node does not allow.
  absl::StatusOr<UniqueFd> OpenReleaseDirectory() const;
  absl::StatusOr<std::unique_ptr<WorkDirectory>> CreateWorkDirectory() const;
  // Opens a release of the right type. The result is closed if there is none at `path`.
  UniqueFd OpenRelease(const std::filesystem::path& path) const;
  // Returns the record for a new release in `directory`, under a name that is not in use there.
  LinkRecord NewRecord(int directory, uint64_t inode) const;
  // Gives the complete `item` of `work` the name `name` in the parent of `work`, and stores its record.
  absl::Status Publish(const WorkDirectory& work, const std::string& item, const std::string& name,
                       const LinkRecord& record) const;
  // Names what else uses the release at `path`, or returns an empty string.
  std::string FindUser(const std::filesystem::path& path) const;

  // The first function has to be called before a release is retired. The second then says whether its files may be
  // removed within `scope`.
  void NoteRetirement(const LinkRecord& record);
  bool IsInScope(const LinkRecord& record, const RemovalScope& scope) const;

  // If the requested release has no record, takes one from a kept directory that is no longer trusted. The release has
  // to lie beside the deployed one, and `matches_digest` has to confirm that it is the requested one.
  void RecoverLinkRecord(absl::FunctionRef<bool(const LinkRecord&)> matches_digest);

  // The first function creates the link to the release, and the second puts it in place. Without a prepared link, the
  // second returns NotFound.
  absl::Status PrepareLink(const LinkRecord& record);
  absl::Status PutLink();

  // A jar that is not deployed may have this suffix (linked_file.h).
  static constexpr char kParkedSuffix[] = ".kept";

  const PartRequest request_;
  const std::filesystem::path target_;
  const StagerPlaces places_;
  const GuardedDirectory parent_;
  KeptDirectory kept_;
  // This is what the link leads to. It is closed if there is no link.
  UniqueFd deployed_;

 private:
  bool is_tree() const { return request_.kind == v1::RELEASE_KIND_TREE; }
  bool HasRightType(int fd) const;

  std::string link_text_;
  struct stat about_link_ = {};
  // These are the paths of the releases that this action has retired before they ever served.
  std::set<std::filesystem::path> never_served_;
};

// Returns 0 if there is no such file.
uint64_t InodeAt(int directory, const std::string& name);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_LINKED_RELEASE_H_
