#include "agent/archive/tree/tree_record.h"

#include <fcntl.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl.h>
#include <google/protobuf/util/delimited_message_util.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/file.h"
#include "proto/tree_record.pb.h"

namespace jettyfleet {
namespace {

constexpr uint32_t kTreeRecordSchema = 1;
// An entry with the longest name and link text is smaller than this.
constexpr std::size_t kMaxRecordedEntryBytes = 2048;

v1::RecordedDirectory ToMessage(const std::string& path, const std::vector<TreeEntry>& entries) {
  v1::RecordedDirectory directory;
  directory.set_path(path);
  for (const TreeEntry& entry : entries) {
    v1::RecordedEntry* const recorded = directory.add_entries();
    recorded->set_name(entry.name);
    if (entry.type == TreeEntry::Type::kDirectory) recorded->set_type(v1::RecordedEntry::TYPE_DIRECTORY);
    if (entry.type == TreeEntry::Type::kLink) recorded->set_type(v1::RecordedEntry::TYPE_LINK);
    recorded->set_content(entry.content);
    recorded->set_packed_mode(entry.packed_mode);
    recorded->set_inode(entry.inode);
    recorded->set_size(entry.size);
    recorded->set_modified_ns(entry.modified_ns);
    recorded->set_changed_ns(entry.changed_ns);
  }
  return directory;
}

std::vector<TreeEntry> FromMessage(const v1::RecordedDirectory& directory) {
  std::vector<TreeEntry> entries;
  entries.reserve(directory.entries().size());
  for (const v1::RecordedEntry& recorded : directory.entries()) {
    TreeEntry& entry = entries.emplace_back();
    entry.name = recorded.name();
    if (recorded.type() == v1::RecordedEntry::TYPE_DIRECTORY) entry.type = TreeEntry::Type::kDirectory;
    if (recorded.type() == v1::RecordedEntry::TYPE_LINK) entry.type = TreeEntry::Type::kLink;
    entry.content = recorded.content();
    entry.packed_mode = recorded.packed_mode();
    entry.inode = recorded.inode();
    entry.size = recorded.size();
    entry.modified_ns = recorded.modified_ns();
    entry.changed_ns = recorded.changed_ns();
  }
  return entries;
}

std::ptrdiff_t LevelOf(const std::string& directory) { return directory.empty() ? -1 : absl::c_count(directory, '/'); }

}  // namespace

absl::StatusOr<TreeRecord> RecordUnpackedTree(int top) {
  absl::StatusOr<TreeListing> listing = ListTree(top, kMaxTreeEntries);
  if (!listing.ok()) return listing.status();
  TreeFileHasher hasher;
  for (auto& [path, entries] : listing->directories) {
    const UniqueFd directory = OpenTreeDirectory(top, path);
    for (TreeEntry& entry : entries) {
      if (entry.attributes == nullptr) return TreeProblem("examine", top, JoinTreePath(path, entry.name), EXDEV);
      entry.packed_mode = entry.attributes->mode & 0777;
      if (entry.type != TreeEntry::Type::kFile) continue;
      entry.content = hasher.Hash(directory.get(), entry);
      if (entry.content.empty()) return TreeProblem("read", top, JoinTreePath(path, entry.name), errno);
    }
  }
  return TreeRecord{.is_unpacked = true, .listing = *std::move(listing)};
}

TreeRecord RecordInstallation(const TreeListing& listing) {
  TreeRecord record;
  for (const auto& [path, entries] : listing.directories) {
    std::vector<TreeEntry>& recorded = record.listing.directories[path];
    for (const TreeEntry& entry : entries) {
      if (entry.origin == TreeEntry::Origin::kRelease) recorded.push_back(entry);
    }
  }
  return record;
}

void CopyInodesAndTimes(const TreeListing& listing, TreeRecord* record) {
  for (auto& [path, entries] : record->listing.directories) {
    const auto directory = listing.directories.find(path);
    if (directory == listing.directories.end()) continue;
    for (TreeEntry& recorded : entries) {
      const TreeEntry* const entry = FindTreeEntry(directory->second, recorded.name);
      if (entry == nullptr || entry->type != recorded.type || entry->origin != TreeEntry::Origin::kRelease) continue;
      recorded.inode = entry->inode;
      recorded.modified_ns = entry->modified_ns;
      recorded.changed_ns = entry->changed_ns;
    }
  }
}

absl::Status WriteTreeRecord(const std::string& path, const TreeRecord& record) {
  std::vector<std::pair<std::ptrdiff_t, const std::string*>> by_level;
  for (const auto& [directory, entries] : record.listing.directories) {
    by_level.emplace_back(LevelOf(directory), &directory);
  }
  absl::c_stable_sort(by_level, [](const auto& one, const auto& other) { return one.first < other.first; });
  v1::TreeRecordHeader header;
  header.set_schema(kTreeRecordSchema);
  header.set_unpacked(record.is_unpacked);
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream stream(&bytes);
    google::protobuf::util::SerializeDelimitedToZeroCopyStream(header, &stream);
    for (const auto& [level, directory] : by_level) {
      const v1::RecordedDirectory message = ToMessage(*directory, record.listing.directories.at(*directory));
      google::protobuf::util::SerializeDelimitedToZeroCopyStream(message, &stream);
    }
  }
  return ReplaceFile(path, bytes);
}

std::optional<TreeRecord> ReadTreeRecord(const std::string& path, std::size_t max_entries) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file.ok()) return std::nullopt;
  google::protobuf::io::FileInputStream input(file.get());
  google::protobuf::io::CodedInputStream stream(&input);
  v1::TreeRecordHeader header;
  const bool has_header = google::protobuf::util::ParseDelimitedFromCodedStream(&header, &stream, nullptr);
  if (!has_header || header.schema() != kTreeRecordSchema) return std::nullopt;
  TreeRecord record{.is_unpacked = header.unpacked()};
  std::size_t remaining = max_entries;
  std::string bytes;
  for (int length = 0; remaining > 0 && stream.ReadVarintSizeAsInt(&length);) {
    if (static_cast<std::size_t>(length) / kMaxRecordedEntryBytes > remaining) {
      if (!stream.Skip(length)) return std::nullopt;
      remaining /= 2;
      continue;
    }
    v1::RecordedDirectory directory;
    if (!stream.ReadString(&bytes, length) || !directory.ParseFromString(bytes)) return std::nullopt;
    if (directory.entries().size() > remaining) {
      remaining /= 2;
      continue;
    }
    remaining -= directory.entries().size();
    record.listing.directories[directory.path()] = FromMessage(directory);
  }
  if (input.GetErrno() != 0) return std::nullopt;
  return record;
}

}  // namespace jettyfleet
