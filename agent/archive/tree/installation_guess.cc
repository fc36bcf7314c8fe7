#include "agent/archive/tree/installation_guess.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/archive/tree_paths.h"

namespace jettyfleet {
namespace {

// An installation has ended when no file has arrived for this long. The first limit is for tar, unzip and rsync -a,
// whose files can be told from those that an application writes. The second is for cp -r, whose files cannot.
constexpr int64_t kMaxPauseOfUnpackingNs = 60'000'000'000;
constexpr int64_t kMaxPauseOfCopyingNs = 2'000'000'000;
// A build writes its other files no later than this after its code.
constexpr int64_t kMaxDurationOfBuildNs = 24 * 3'600'000'000'000;

// A file that was unpacked has the time that it had in the archive, which is before its creation or in the future.
bool WasWrittenInPlace(const TreeEntry& file) {
  return file.type == TreeEntry::Type::kFile && file.modified_ns >= file.created_ns &&
         file.modified_ns <= file.changed_ns;
}

int64_t ArrivalOf(const TreeEntry& file) { return WasWrittenInPlace(file) ? file.modified_ns : file.created_ns; }

// Returns the file in the middle of the code by its arrival. A tree without code is judged by its oldest file.
const TreeEntry* TypicalInstalledFile(const std::vector<const TreeEntry*>& by_arrival) {
  std::vector<const TreeEntry*> code;
  for (const TreeEntry* const file : by_arrival) {
    if (file->type == TreeEntry::Type::kFile && IsCompiledCode(file->name)) code.push_back(file);
  }
  if (!code.empty()) return code[(code.size() - 1) / 2];
  const auto oldest =
      absl::c_find_if(by_arrival, [](const TreeEntry* file) { return file->type == TreeEntry::Type::kFile; });
  return oldest == by_arrival.end() ? by_arrival.front() : *oldest;
}

// A copy of an installation, or a restored backup, brings the site's files along. Their times still show them, because
// they are newer than all the code and than most other files.
void RemoveFilesNewerThanBuild(std::set<const TreeEntry*>* files) {
  std::vector<int64_t> of_code;
  std::vector<int64_t> of_others;
  for (const TreeEntry* const file : *files) {
    if (file->type != TreeEntry::Type::kFile) continue;
    (IsCompiledCode(file->name) ? of_code : of_others).push_back(file->modified_ns);
  }
  if (of_code.empty() || of_others.empty()) return;
  absl::c_sort(of_others);
  const int64_t built_ns = std::max(*absl::c_max_element(of_code), of_others[(of_others.size() - 1) / 2]);
  std::erase_if(*files, [built_ns](const TreeEntry* file) {
    return file->type == TreeEntry::Type::kFile && file->modified_ns > built_ns + kMaxDurationOfBuildNs;
  });
}

}  // namespace

std::set<const TreeEntry*> GuessInstalledFiles(std::vector<const TreeEntry*> files) {
  if (files.empty()) return {};
  absl::c_sort(files, [](const TreeEntry* one, const TreeEntry* other) { return ArrivalOf(*one) < ArrivalOf(*other); });
  const TreeEntry* const typical = TypicalInstalledFile(files);
  const bool was_unpacked = !WasWrittenInPlace(*typical);
  if (was_unpacked) std::erase_if(files, [](const TreeEntry* file) { return WasWrittenInPlace(*file); });

  const int64_t max_pause = was_unpacked ? kMaxPauseOfUnpackingNs : kMaxPauseOfCopyingNs;
  const auto follows_closely = [&](std::size_t index) {
    return ArrivalOf(*files[index]) - ArrivalOf(*files[index - 1]) <= max_pause;
  };
  std::size_t first = static_cast<std::size_t>(absl::c_find(files, typical) - files.begin());
  std::size_t end = first + 1;
  while (first > 0 && follows_closely(first)) --first;
  while (end < files.size() && follows_closely(end)) ++end;
  return {files.begin() + first, files.begin() + end};
}

void MarkFilesOutsideInstallation(TreeListing* listing) {
  std::vector<const TreeEntry*> files;
  listing->ForEach([&files](const std::string&, const TreeEntry& entry) {
    if (entry.type == TreeEntry::Type::kFile || entry.type == TreeEntry::Type::kLink) files.push_back(&entry);
  });
  std::set<const TreeEntry*> installed = GuessInstalledFiles(std::move(files));
  RemoveFilesNewerThanBuild(&installed);
  for (auto& [path, entries] : listing->directories) {
    for (TreeEntry& entry : entries) {
      if (entry.type == TreeEntry::Type::kDirectory) continue;
      entry.origin = installed.contains(&entry) ? TreeEntry::Origin::kRelease : TreeEntry::Origin::kSite;
    }
  }
}

}  // namespace jettyfleet
