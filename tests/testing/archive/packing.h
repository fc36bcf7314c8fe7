// Packs tars and zips for tests.
#ifndef JETTYFLEET_TESTS_TESTING_ARCHIVE_PACKING_H_
#define JETTYFLEET_TESTS_TESTING_ARCHIVE_PACKING_H_

#include <archive.h>
#include <archive_entry.h>

#include <cstddef>
#include <string>
#include <vector>

namespace jettyfleet {

struct Packed {
  // A path that ends in '/' is a directory.
  std::string path;
  std::string content;
  mode_t mode = 0644;
  std::string symlink;
  std::string hardlink;
  mode_t type = AE_IFREG;
  // In a tar, the zeros at both ends of the content become holes.
  bool has_holes = false;
};

inline constexpr time_t kPackedTime = 1'600'000'000;

// The suffix of `name` chooses the format. `options` are libarchive's, such as "zip:zip64".
inline std::string Pack(const std::string& name, const std::vector<Packed>& members, const char* options = "") {
  std::string bytes(4 << 20, '\0');
  std::size_t used = 0;
  archive* const writer = archive_write_new();
  archive_write_set_format_filter_by_ext(writer, name.c_str());
  archive_write_set_options(writer, options);
  archive_write_set_bytes_in_last_block(writer, 1);
  archive_write_open_memory(writer, bytes.data(), bytes.size(), &used);
  for (const Packed& member : members) {
    const bool is_directory = member.path.ends_with('/');
    archive_entry* const entry = archive_entry_new();
    archive_entry_set_pathname(entry, member.path.c_str());
    archive_entry_set_filetype(entry, is_directory ? AE_IFDIR : member.symlink.empty() ? member.type : AE_IFLNK);
    archive_entry_set_perm(entry, member.mode);
    archive_entry_set_uid(entry, 4711);
    archive_entry_set_mtime(entry, kPackedTime, 0);
    archive_entry_set_size(entry, static_cast<la_int64_t>(member.content.size()));
    if (!member.symlink.empty()) archive_entry_set_symlink(entry, member.symlink.c_str());
    if (!member.hardlink.empty()) archive_entry_set_hardlink(entry, member.hardlink.c_str());
    if (member.has_holes) {
      const std::size_t end = member.content.find_last_not_of('\0') + 1;
      const std::size_t start = end == 0 ? member.content.size() : member.content.find_first_not_of('\0');
      archive_entry_sparse_add_entry(entry, static_cast<la_int64_t>(start),
                                     static_cast<la_int64_t>(end == 0 ? 0 : end - start));
    }
    archive_write_header(writer, entry);
    archive_write_data(writer, member.content.data(), member.content.size());
    archive_entry_free(entry);
  }
  archive_write_free(writer);
  bytes.resize(used);
  return bytes;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_TESTING_ARCHIVE_PACKING_H_
