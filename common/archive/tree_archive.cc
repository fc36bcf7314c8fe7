#include "common/archive/tree_archive.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/archive/release_kind.h"

namespace jettyfleet {
namespace {

using MemberType = ArchiveMember::Type;

constexpr std::size_t kMaxPathBytes = 1024;
constexpr std::size_t kMaxShownBytes = 200;
constexpr int kMaxLinksInAPath = 40;

// These are parts of an application, and never a directory around one.
constexpr absl::string_view kInnerDirectories[] = {"WEB-INF", "bin", "conf", "config", "etc", "lib"};

std::string Quoted(absl::string_view path) {
  return absl::StrCat("'", absl::CHexEscape(path.substr(0, kMaxShownBytes)), "'");
}

absl::Status BadMember(absl::string_view path, absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat("its member ", Quoted(path), " ", problem));
}

std::vector<std::string> PathParts(absl::string_view path) {
  return absl::StrSplit(path, '/', [](absl::string_view part) { return !part.empty() && part != "."; });
}

// A server would try to load "._library.jar", and "__MACOSX" would hide that there is one top directory.
bool IsMacMetadata(const std::string& name) {
  return name == "__MACOSX" || name == ".DS_Store" || absl::StartsWith(name, "._");
}

bool IsWindowsMetadata(const std::string& name) {
  return absl::EqualsIgnoreCase(name, "Thumbs.db") || absl::EqualsIgnoreCase(name, "desktop.ini");
}

// Returns true for the name of a file that is meant for people, or that describes the download.
bool IsAccompanyingFile(const std::string& name) {
  constexpr absl::string_view kBeginnings[] = {"change", "copying", "licen", "notice", "readme", "release", "version"};
  constexpr absl::string_view kEnds[] = {".asc", ".md", ".md5", ".pdf", ".sha1", ".sha256", ".sha512", ".txt"};
  const std::string lower = absl::AsciiStrToLower(name);
  return absl::c_any_of(kBeginnings, [&lower](absl::string_view text) { return absl::StartsWith(lower, text); }) ||
         absl::c_any_of(kEnds, [&lower](absl::string_view text) { return absl::EndsWith(lower, text); });
}

bool HasVersion(const std::string& name) {
  return absl::c_any_of(name, absl::ascii_isdigit) && absl::StrContains(name, '.');
}

bool IsProgram(const ArchiveMember& file) {
  return IsJarPath(file.path) || IsWarPath(file.path) || (file.size > 0 && (file.mode & 0100) != 0);
}

class TreeReading {
 public:
  TreeReading(ArchiveReader& reader, TreeSink& sink, const UnpackLimits& limits)
      : reader_(reader), sink_(sink), limits_(limits) {}

  absl::Status Visit(ArchiveMember member) {
    if (absl::Status counted = Count(member); !counted.ok()) return counted;
    const std::vector<std::string> parts = PathParts(member.path);
    if (absl::Status checked = CheckPath(member.path, parts); !checked.ok()) return checked;
    if (parts.empty() || absl::c_any_of(parts, IsMacMetadata)) return absl::OkStatus();
    if (IsWindowsMetadata(parts.front())) return absl::OkStatus();
    member.path = absl::StrJoin(parts, "/");
    if (absl::Status added = AddParents(member.path); !added.ok()) return added;
    top_names_.insert(parts.front());
    switch (member.type) {
      case MemberType::kFile:
        if (IsProgram(member)) top_names_with_programs_.insert(parts.front());
        return AddFile(member);
      case MemberType::kHardLink:
        return AddHardLink(std::move(member));
      case MemberType::kSymbolicLink:
        links_[member.path] = member.link;
        return Add(member, member.type);
      case MemberType::kDirectory:
        return Add(member, member.type);
      case MemberType::kSpecial:
        break;
    }
    return BadMember(member.path, "is a device, pipe or socket; leave it out");
  }

  absl::StatusOr<TreeShape> Finish() const {
    if (!has_file_) return absl::InvalidArgumentError("it has no files");
    TreeShape shape{.top = TopDirectory()};
    for (const std::string& name : top_names_) {
      if (!shape.top.empty() && name != shape.top) shape.left_out.push_back(name);
    }
    for (const auto& [path, text] : links_) {
      if (StaysInside(path, shape.top.empty() ? 0 : 1)) continue;
      return BadMember(
          path,
          absl::StrCat(
              "is a link to ", Quoted(text),
              ", which does not resolve to a path inside the archive; remove the link, or include its target instead"));
    }
    return shape;
  }

 private:
  absl::Status Count(const ArchiveMember& member) {
    bytes_of_names_ += member.path.size() + member.link.size();
    if (++members_ > limits_.max_members) {
      return absl::InvalidArgumentError(
          absl::StrCat("the archive exceeds the limit of ", limits_.max_members, " entries"));
    }
    if (bytes_of_names_ <= limits_.max_bytes_of_names) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("the total length of the file names in the archive exceeds the limit of ",
                     limits_.max_bytes_of_names, " bytes"));
  }

  absl::Status CheckPath(const std::string& path, const std::vector<std::string>& parts) const {
    if (path.empty())
      return absl::InvalidArgumentError("a file name in the archive is not valid UTF-8; rename that file");
    if ((path.front() == '/' && !parts.empty()) || absl::c_linear_search(parts, "..")) {
      return BadMember(path,
                       "has an absolute path, or a path that contains '..'; recreate the archive with relative paths");
    }
    if (path.size() <= kMaxPathBytes && parts.size() <= limits_.max_depth) return absl::OkStatus();
    return BadMember(path, absl::StrCat("has a path that exceeds the limit of ", kMaxPathBytes, " bytes or ",
                                        limits_.max_depth, " levels"));
  }

  bool Has(const std::string& path, MemberType type) const {
    const auto found = types_.find(path);
    return found != types_.end() && found->second == type;
  }

  // Archives need not list their directories.
  absl::Status AddParents(const std::string& path) {
    for (std::size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
      const ArchiveMember parent{.type = MemberType::kDirectory, .path = path.substr(0, end), .mode = 0755};
      if (Has(parent.path, MemberType::kDirectory)) continue;
      if (types_.contains(parent.path))
        return BadMember(
            path, "has a parent that is a link or file, not a directory; add it to the archive under its real path");
      if (absl::Status counted = Count(parent); !counted.ok()) return counted;
      if (absl::Status added = Add(parent, parent.type); !added.ok()) return added;
    }
    return absl::OkStatus();
  }

  absl::Status Add(const ArchiveMember& member, MemberType type) {
    if (types_.try_emplace(member.path, type).first->second == type) return sink_.Add(member);
    return BadMember(member.path, "appears twice, with different file types; recreate the archive");
  }

  absl::Status AddHardLink(ArchiveMember member) {
    member.link = absl::StrJoin(PathParts(member.link), "/");
    // GNU tar stores a member that it is given twice as a link to itself.
    if (member.link == member.path && types_.contains(member.path)) return absl::OkStatus();
    if (Has(member.link, MemberType::kFile)) return Add(member, MemberType::kFile);
    return BadMember(member.path,
                     absl::StrCat("is a hard link to ", Quoted(member.link),
                                  ", which is not a file in the archive; include the file instead of the link"));
  }

  absl::Status AddFile(const ArchiveMember& member) {
    has_file_ = true;
    if (absl::Status added = Add(member, member.type); !added.ok()) return added;
    // The reader passes on no more than the size in the member's header.
    if (member.size > limits_.max_bytes - bytes_) {
      return absl::InvalidArgumentError(
          absl::StrCat("the unpacked size exceeds the limit of ", limits_.max_bytes >> 20, " MiB"));
    }
    bytes_ += member.size;
    const absl::Status read = reader_.ReadContent([this](absl::string_view piece) { return sink_.Append(piece); },
                                                  [this](uint64_t bytes) { return sink_.AppendHole(bytes); });
    return read.ok() ? sink_.FinishFile(member) : read;
  }

  std::string TopDirectory() const {
    std::vector<std::string> directories;
    for (const std::string& name : top_names_) {
      if (Has(name, MemberType::kFile) && IsAccompanyingFile(name)) continue;
      if (!Has(name, MemberType::kDirectory) || absl::c_linear_search(kInnerDirectories, name)) return "";
      directories.push_back(name);
    }
    if (directories.size() == 1 && top_names_.size() == 1) return directories.front();
    // A README may lie beside "NAME-VERSION", and Nexus ships a skeleton of its data directory there.
    if (top_names_with_programs_.size() != 1) return "";
    const std::string& name = *top_names_with_programs_.begin();
    const bool is_application = directories == std::vector{name} || Has(name + "/bin", MemberType::kDirectory);
    return HasVersion(name) && is_application ? name : "";
  }

  // Resolves `path` as the kernel would, because ".." behind another link can lead further up than the text shows.
  bool StaysInside(const std::string& path, std::size_t top_depth) const {
    std::vector<std::string> ahead = PathParts(path);
    absl::c_reverse(ahead);
    std::vector<std::string> reached;
    for (int followed = 0; !ahead.empty();) {
      std::string name = std::move(ahead.back());
      ahead.pop_back();
      if (name == "..") {
        if (reached.size() <= top_depth) return false;
        reached.pop_back();
        continue;
      }
      reached.push_back(std::move(name));
      const auto link = links_.find(absl::StrJoin(reached, "/"));
      if (link == links_.end()) continue;
      const std::string& text = link->second;
      if (text.empty() || text.front() == '/' || text.size() > kMaxPathBytes) return false;
      if (++followed > kMaxLinksInAPath) return false;
      reached.pop_back();
      const std::vector<std::string> parts = PathParts(text);
      ahead.insert(ahead.end(), parts.rbegin(), parts.rend());
    }
    return true;
  }

  ArchiveReader& reader_;
  TreeSink& sink_;
  const UnpackLimits& limits_;
  std::map<std::string, MemberType> types_;
  std::map<std::string, std::string> links_;
  std::set<std::string> top_names_;
  std::set<std::string> top_names_with_programs_;
  std::size_t members_ = 0;
  std::size_t bytes_of_names_ = 0;
  uint64_t bytes_ = 0;
  bool has_file_ = false;
};

}  // namespace

absl::StatusOr<TreeShape> ReadTreeArchive(ArchiveReader& reader, TreeSink& sink, const UnpackLimits& limits) {
  TreeReading reading(reader, sink, limits);
  const absl::Status read = reader.ForEachMember([&](const ArchiveMember& member) { return reading.Visit(member); });
  if (!read.ok()) return read;
  return reading.Finish();
}

}  // namespace jettyfleet
