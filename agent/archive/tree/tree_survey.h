// Compares a tree on the disk with its record.
#ifndef JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_SURVEY_H_
#define JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_SURVEY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/archive/tree/tree_listing.h"
#include "agent/archive/tree/tree_record.h"
#include "common/unique_fd.h"

namespace jettyfleet {

struct SurveyLimits {
  std::size_t max_entries = kMaxTreeEntries;
  // Beyond this, a file that has its recorded size counts as unchanged.
  uint64_t max_hashed_bytes = std::numeric_limits<uint64_t>::max();
  // The same holds after this time.
  absl::Time hash_until = absl::InfiniteFuture();
};

// A switch happens while the node is out, so it examines only the upper levels of a large tree. The staging before it
// has examined all of them.
inline constexpr SurveyLimits kSurveyDuringSwitch = {.max_entries = 2'000, .max_hashed_bytes = 8 << 20};
// Staging does not adapt a tree that has served, so the switch to such a tree has to look deeper.
inline constexpr SurveyLimits kSurveyOfServedTree = {.max_entries = 100'000, .max_hashed_bytes = 8 << 20};

struct MissingEntry {
  std::string path;
  bool is_directory = false;
  // This is false for a directory in which the release has no file.
  bool has_content = true;
  bool has_code = false;
  // The entry was removed no later than this, which is when its directory last changed.
  int64_t removed_by_ns = 0;
};

struct SurveyedTree {
  UniqueFd top;
  std::string real_path;
  SurveyLimits limits;
  // This is true if the tree was compared with a record of what jettyfleet has unpacked.
  bool is_unpacked = false;
  // These files count as unchanged, although a limit has kept their content from being compared.
  std::set<std::string> unverified;
  // Each entry has its origin.
  TreeListing listing;
  // Of a missing directory, only the directory itself is named.
  std::vector<MissingEntry> missing;
  // At these paths, a link of the site's has taken the place of files of the release.
  std::set<std::string> covered;
};

// Without a record, the origins are guessed (installation_guess.h). The function does not take over `top`.
absl::StatusOr<SurveyedTree> SurveyTree(int top, const std::optional<TreeRecord>& record, const SurveyLimits& limits);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_TREE_TREE_SURVEY_H_
