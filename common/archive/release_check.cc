#include "common/archive/release_check.h"

#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/archive/archive_content.h"
#include "common/archive/archive_reader.h"
#include "common/archive/release_kind.h"
#include "common/archive/tree_archive.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kHeadBytes = 64 << 10;
constexpr std::size_t kMaxManifestBytes = 1 << 20;
constexpr absl::string_view kZipMagic = "PK\3\4";
constexpr absl::string_view kGzipMagic = "\x1f\x8b";

// Holds what the names of a zip's members say about it. Of a tar, only the format is found.
struct ArchiveSurvey {
  bool is_tar = false;
  bool is_zip = false;
  std::size_t files = 0;
  bool has_web_inf = false;
  bool has_page = false;
  bool has_index_page = false;
  bool has_manifest = false;
  bool has_main_class = false;
  std::string manifest_version;
  std::string manifest_title;
  std::string inner_archive;
  std::string inner_application;
};

bool HasSuffix(absl::string_view path, std::initializer_list<absl::string_view> suffixes) {
  return absl::c_any_of(suffixes, [path](absl::string_view suffix) { return absl::EndsWithIgnoreCase(path, suffix); });
}

void NoteName(const std::string& path, ArchiveSurvey* survey) {
  const bool is_page = !absl::StrContains(path, '/') && HasSuffix(path, {".html", ".jsp"});
  survey->has_page |= is_page;
  survey->has_index_page |= is_page && absl::StartsWith(path, "index.");
  survey->has_web_inf |= absl::StartsWith(path, "WEB-INF/");
  if (IsWarPath(path) || (IsJarPath(path) && survey->inner_archive.empty())) survey->inner_archive = path;
  if (const std::size_t at = path.find("/WEB-INF/"); at != std::string::npos) {
    survey->inner_application = path.substr(0, at);
  }
}

// A jar that is cut off behind an uncompressed inner jar would be read as that inner one. Only a complete zip has an
// end record whose comment ends with the file (PKWARE's APPNOTE.TXT, 4.3.16).
bool EndsAsAZip(int fd) {
  constexpr std::size_t kEndRecordBytes = 22;
  const off_t start = std::max<off_t>(lseek(fd, 0, SEEK_END) - static_cast<off_t>(kHeadBytes), 0);
  const std::string tail = ReadAt(fd, "", static_cast<uint64_t>(start), kHeadBytes).value_or("");
  const std::size_t record = tail.rfind("PK\5\6");
  if (record == std::string::npos || record + kEndRecordBytes > tail.size()) return false;
  const std::size_t comment = record + kEndRecordBytes;
  const std::size_t length = static_cast<uint8_t>(tail[comment - 2]) | static_cast<uint8_t>(tail[comment - 1]) << 8;
  // Some tools pad their output with zeros.
  return comment + length <= tail.size() && tail.find_first_not_of('\0', comment + length) == std::string::npos;
}

// A blank line ends the main section of a manifest, and a line that begins with a space continues the one before.
std::string ManifestValue(const std::string& manifest, absl::string_view key) {
  const std::string unfolded = absl::StrReplaceAll(absl::StrReplaceAll(manifest, {{"\r\n", "\n"}}), {{"\n ", ""}});
  for (absl::string_view line : absl::StrSplit(unfolded, '\n')) {
    if (line.empty()) break;
    if (absl::ConsumePrefix(&line, key)) return std::string(absl::StripAsciiWhitespace(line));
  }
  return "";
}

ArchiveSurvey Survey(int fd) {
  ArchiveSurvey survey;
  ArchiveReader reader(fd);
  std::string manifest;
  const absl::Status read = reader.ForEachMember([&](const ArchiveMember& member) {
    survey.is_tar = !reader.is_zip();
    if (survey.is_tar) return absl::CancelledError();
    if (member.type != ArchiveMember::Type::kDirectory) ++survey.files;
    NoteName(member.path, &survey);
    if (member.path != "META-INF/MANIFEST.MF" || std::exchange(survey.has_manifest, true)) return absl::OkStatus();
    // Main-Class comes before the digests that make the manifest of a signed jar long.
    const auto take = [&manifest](absl::string_view piece) {
      absl::StrAppend(&manifest, piece.substr(0, kMaxManifestBytes));
      return manifest.size() < kMaxManifestBytes ? absl::OkStatus() : absl::CancelledError();
    };
    const absl::Status content = reader.ReadContent(take, [](uint64_t /*hole*/) { return absl::OkStatus(); });
    return absl::IsCancelled(content) ? absl::OkStatus() : content;
  });
  survey.is_zip = read.ok() && survey.files > 0 && EndsAsAZip(fd);
  survey.has_main_class = absl::StrContains(manifest, "Main-Class:");
  survey.manifest_version = ManifestValue(manifest, "Implementation-Version:");
  survey.manifest_title = ManifestValue(manifest, "Implementation-Title:");
  return survey;
}

absl::Status NotAZip(const std::string& name, const std::string& head, const ArchiveSurvey& survey) {
  const char* cause = "it may be an error page; build or download it again";
  if (absl::StrContains(head, kZipMagic)) cause = "it is truncated or damaged; build or download it again";
  if (survey.is_tar) cause = "it is a tar archive; push it with --kind tree to have it unpacked";
  return absl::InvalidArgumentError(absl::StrCat(name, " is not a zip file, so it cannot be a WAR or JAR: ", cause));
}

absl::Status ZipAround(const std::string& name, const std::string& member) {
  return absl::InvalidArgumentError(absl::StrCat(name, " is only a wrapper: it contains the archive ",
                                                 absl::CHexEscape(member),
                                                 "; extract the inner archive and push it instead"));
}

absl::Status CheckSurveyedWar(const std::string& name, const std::string& head, const ArchiveSurvey& survey) {
  if (!survey.is_zip) return NotAZip(name, head, survey);
  if (survey.has_main_class) return absl::OkStatus();
  if (!absl::StartsWith(head, kZipMagic)) {
    return absl::InvalidArgumentError(absl::StrCat(
        name,
        " begins with a launch script, but has no Main-Class for the script to start; build it without the script"));
  }
  if (survey.has_web_inf || survey.has_page) return absl::OkStatus();
  // Jetty would deploy either of these as a folder of files, and answer 404.
  if (IsWarPath(survey.inner_archive)) return ZipAround(name, survey.inner_archive);
  if (survey.inner_application.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(name, " has an extra top-level directory: all its files are in ",
                                                 absl::CHexEscape(survey.inner_application),
                                                 "; create the archive from the contents of that directory"));
}

// libarchive does not verify the checksum of a gzip stream.
bool HasValidGzipChecksum(int fd) {
  gzFile stream = lseek(fd, 0, SEEK_SET) == 0 ? gzdopen(dup(fd), "rb") : nullptr;
  if (stream == nullptr) return false;
  std::string buffer(kHeadBytes, '\0');
  int read = 0;
  do {
    read = gzread(stream, buffer.data(), kHeadBytes);
  } while (read > 0);
  return gzclose(stream) == Z_OK && read == 0;
}

// Finds the mistakes in a tree that can be unpacked, but would not come out as it was meant.
class TreeReview final : public TreeSink {
 public:
  explicit TreeReview(const ArchiveReader& reader) : reader_(reader) {}

  absl::Status Add(const ArchiveMember& member) override {
    // A tar has the bytes of a Unix name, but a zip has text, and does not say in which code page.
    if (reader_.is_zip() && FindInvalidUtf8(member.path) != std::string::npos) {
      return absl::InvalidArgumentError(
          absl::StrCat("the name of its member '", absl::CHexEscape(member.path),
                       "' is in a code page that the zip does not state; pack it with UTF-8 names, as 'jar cfM' does"));
    }
    if (member.type == ArchiveMember::Type::kDirectory) return absl::OkStatus();
    if (HasSuffix(member.path, {".zip", ".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz", ".tar.bz2", ".tar.zst"})) {
      inner_archive_ = member.path;
      ++archives_;
    } else if (!HasSuffix(member.path, {".asc", ".md5", ".sha1", ".sha256", ".sha512", "SUMS"})) {
      has_other_files_ = true;
    }
    return absl::OkStatus();
  }

  // Returns the path of the only archive in the tree, if the tree has nothing else but checksums.
  std::string WrappedArchive() const { return archives_ == 1 && !has_other_files_ ? inner_archive_ : ""; }

 private:
  const ArchiveReader& reader_;
  std::string inner_archive_;
  std::size_t archives_ = 0;
  bool has_other_files_ = false;
};

absl::StatusOr<CheckedRelease> CheckTree(int fd, const std::string& path, const std::string& head, bool is_stated) {
  ArchiveReader reader(fd);
  TreeReview review(reader);
  absl::StatusOr<TreeShape> shape = ReadTreeArchive(reader, review);
  if (shape.ok() && !is_stated && !review.WrappedArchive().empty()) return ZipAround(path, review.WrappedArchive());
  if (shape.ok() &&
      (absl::StartsWith(head, kGzipMagic) ? !HasValidGzipChecksum(fd) : reader.is_zip() && !EndsAsAZip(fd))) {
    shape = absl::InvalidArgumentError("it is truncated or damaged; build or download it again");
  }
  if (shape.ok()) return CheckedRelease{v1::RELEASE_KIND_TREE, std::move(shape->left_out)};
  return absl::InvalidArgumentError(absl::StrCat(path, " cannot be unpacked: ", shape.status().message()));
}

// Checks a file that is neither a tar nor a zip, and whose name promises neither.
absl::Status CheckOtherFile(const std::string& path, const std::string& head) {
  const bool is_script = absl::StartsWith(head, "#!");
  const char* problem = nullptr;
  if (absl::StartsWith(head, kZipMagic) || (is_script && absl::StrContains(head, kZipMagic))) {
    problem = "is a truncated or damaged zip file";
  } else if (absl::StartsWith(head, kGzipMagic)) {
    problem = "is compressed, but is not a complete tar archive";
  } else if (absl::StartsWith(head, "!<arch>\ndebian") || absl::StartsWith(head, "\xed\xab\xee\xdb")) {
    problem = "is an OS package, which must be installed by a task (jettyfleet patch --task)";
  } else if (!is_script && !absl::StrContains(head, '\0')) {
    problem = "is text, and may be an error page";
  }
  if (problem == nullptr) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(path, " ", problem, "; to deploy it as it is, add --kind file"));
}

// A jar of Javadoc has pages too.
bool LacksWebApplication(const std::string& path, const ArchiveSurvey& survey) {
  return !survey.has_web_inf && (!survey.has_page || IsJarPath(path));
}

absl::StatusOr<CheckedRelease> FileIfOk(const absl::Status& checked, const std::string& path,
                                        const ArchiveSurvey& survey) {
  if (!checked.ok()) return checked;
  return CheckedRelease{.manifest_version = survey.manifest_version,
                        .manifest_title = survey.manifest_title,
                        .lacks_web_application = LacksWebApplication(path, survey)};
}

}  // namespace

absl::StatusOr<CheckedRelease> CheckRelease(int fd, const std::string& path, v1::ReleaseKind stated) {
  const absl::StatusOr<std::string> head = ReadAt(fd, path, 0, kHeadBytes);
  if (!head.ok()) return head.status();
  if (head->empty()) return absl::InvalidArgumentError(absl::StrCat(path, " is empty; build or download it again"));
  if (stated == v1::RELEASE_KIND_FILE) return CheckedRelease();
  if (stated == v1::RELEASE_KIND_TREE) return CheckTree(fd, path, *head, /*is_stated=*/true);

  const ArchiveSurvey survey = Survey(fd);
  if (IsWarPath(path)) return FileIfOk(CheckSurveyedWar(path, *head, survey), path, survey);
  if (IsJarPath(path)) return FileIfOk(survey.is_zip ? absl::OkStatus() : NotAZip(path, *head, survey), path, survey);
  if (survey.is_zip) {
    const bool has_launcher = !absl::StartsWith(*head, "PK");
    if (survey.has_web_inf || survey.has_manifest || survey.has_index_page || has_launcher) {
      return CheckedRelease{.lacks_web_application = LacksWebApplication(path, survey)};
    }
    // Build servers wrap an artifact in a zip for its download.
    if (survey.files == 1 && !survey.inner_archive.empty()) return ZipAround(path, survey.inner_archive);
  }
  const bool is_named_as_tree = HasSuffix(path, {".zip", ".tar", ".gz", ".tgz", ".xz", ".txz", ".bz2", ".zst", ".7z"});
  if (survey.is_zip || survey.is_tar || is_named_as_tree) return CheckTree(fd, path, *head, /*is_stated=*/false);
  return FileIfOk(CheckOtherFile(path, *head), path, survey);
}

absl::Status CheckWar(int fd, const std::string& name) {
  const absl::StatusOr<std::string> head = ReadAt(fd, name, 0, kHeadBytes);
  return head.ok() ? CheckSurveyedWar(name, *head, Survey(fd)) : head.status();
}

}  // namespace jettyfleet
