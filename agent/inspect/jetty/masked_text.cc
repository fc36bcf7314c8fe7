#include "agent/inspect/jetty/masked_text.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/archive/archive_content.h"
#include "common/secrets/mask_secrets.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

// What of `path` lies below `root`: empty if they are the same. False: not below it.
bool Below(absl::string_view path, absl::string_view root, absl::string_view* relative) {
  while (root.size() > 1 && root.back() == '/') root.remove_suffix(1);
  if (root.empty() || !absl::ConsumePrefix(&path, root)) return false;
  if (!path.empty() && path.front() != '/' && root != "/") return false;
  absl::ConsumePrefix(&path, "/");
  *relative = path;
  return true;
}

// Whether everybody on this host may read it, or pass through it.
bool IsForAll(int fd) {
  struct stat about;
  return fstat(fd, &about) == 0 && (about.st_mode & (S_ISDIR(about.st_mode) ? S_IXOTH : S_IROTH)) != 0;
}

// Opens `relative` below `root` step by step, so that no link on the way leads elsewhere, not even one that is put
// there meanwhile. Empty: `*file` is open.
std::string Open(const std::string& root, absl::string_view relative, UniqueFd* file, bool* for_all) {
  constexpr int kFile = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY;
  if (relative.empty()) {
    *file = UniqueFd(open(root.c_str(), kFile | O_NOFOLLOW));
    if (!file->ok()) return std::strerror(errno);
    *for_all = IsForAll(file->get());
    return "";
  }
  *file = UniqueFd(open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  *for_all = file->ok() && IsForAll(file->get());
  std::vector<std::string> steps = absl::StrSplit(relative, '/', absl::SkipEmpty());
  for (std::size_t i = 0; i < steps.size() && file->ok(); ++i) {
    if (steps[i] == "." || steps[i] == "..") return "a path must not contain '.' or '..'";
    const int flags = i + 1 < steps.size() ? O_PATH | O_DIRECTORY | O_CLOEXEC : kFile;
    *file = UniqueFd(openat(file->get(), steps[i].c_str(), flags | O_NOFOLLOW));
    if (file->ok()) *for_all = *for_all && IsForAll(file->get());
  }
  if (file->ok()) return "";
  // O_DIRECTORY turns a link into ENOTDIR.
  if (errno == ELOOP || errno == ENOTDIR)
    return "part of the path is a symbolic link or not a directory; it is not followed";
  return std::strerror(errno);
}

// Empty: `*text` holds the first `limit` bytes, and whether there is more is in `*more`.
std::string Read(int fd, std::size_t limit, std::string* text, bool* more) {
  const absl::StatusOr<std::string> read = ReadAt(fd, "it", 0, limit + 1);
  if (!read.ok()) return std::string(read.status().message());
  *more = read->size() > limit;
  *text = read->substr(0, limit);
  return "";
}

std::string ValidText(absl::string_view text) {
  std::string valid;
  while (!text.empty()) {
    if (absl::StartsWith(text, "\r\n")) text.remove_prefix(1);
    const auto [character, length] = FirstUtf8Character(text);
    // C1 controls steer terminals as well.
    const bool control =
        (character < 0x20 && character != '\n' && character != '\t') || (character >= 0x7f && character < 0xa0);
    absl::StrAppend(&valid, length == 0 || control ? "?" : text.substr(0, length));
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return valid;
}

bool IsWord(char c) { return absl::ascii_isalnum(c) || c == '_'; }

// Of the longest of `names` that is a whole word at `at`; 0: none is.
std::size_t NameAt(absl::string_view line, std::size_t at, const std::vector<std::string>& names) {
  std::size_t longest = 0;
  if (at > 0 && IsWord(line[at - 1]) && IsWord(line[at])) return 0;
  for (const std::string& name : names) {
    const std::size_t end = at + name.size();
    if (name.size() <= longest || line.substr(at, name.size()) != name) continue;
    if (end < line.size() && IsWord(line[end]) && IsWord(line[end - 1])) continue;
    longest = name.size();
  }
  return longest;
}

std::string OutlineOfLine(absl::string_view line, const std::vector<std::string>& names) {
  if (line.empty()) return "";
  std::string rest;
  std::string found;
  for (std::size_t at = 0; at < line.size();) {
    const std::size_t length = NameAt(line, at, names);
    if (length == 0) {
      rest.push_back(line[at++]);
      continue;
    }
    // In no text, so that a name's place counts.
    rest.push_back('\0');
    absl::StrAppend(&found, " ", line.substr(at, length));
    at += length;
  }
  return absl::StrCat(MaskOf(rest), found);
}

}  // namespace

v1::TextFact ReadMaskedText(const std::string& path, const std::vector<std::string>& roots,
                            const std::vector<std::string>& names) {
  v1::TextFact fact;
  fact.set_path(path);
  fact.set_error("is outside the configuration directories, so it is not shown");
  for (const std::string& root : roots) {
    absl::string_view relative;
    if (!Below(path, root, &relative)) continue;
    UniqueFd file;
    bool for_all = false;
    std::string error = Open(root, relative, &file, &for_all);
    struct stat about;
    if (error.empty() && fstat(file.get(), &about) < 0) error = std::strerror(errno);
    if (error.empty() && !S_ISREG(about.st_mode)) error = "is not a regular file";
    std::string text;
    bool more = false;
    if (error.empty()) error = Read(file.get(), kMaskedTextLimit, &text, &more);
    fact.set_error(error);
    if (!error.empty()) continue;
    // Masked first: a replaced byte must not take a secret's end apart.
    std::string masked = ValidText(for_all ? MaskSecrets(text, TextKindOf(path)) : OutlineOf(text, names));
    if (masked.size() > kMaskedTextLimit) {
      std::size_t end = kMaskedTextLimit;
      while (end > 0 && (static_cast<unsigned char>(masked[end]) & 0xc0) == 0x80) --end;
      masked.resize(end);
      more = true;
    }
    fact.set_text(masked);
    fact.set_cut_short(more);
    return fact;
  }
  return fact;
}

std::string OutlineOf(absl::string_view text, const std::vector<std::string>& names) {
  std::vector<std::string> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) lines.push_back(OutlineOfLine(line, names));
  return absl::StrJoin(lines, "\n");
}

}  // namespace jettyfleet
