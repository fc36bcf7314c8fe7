#include "common/tls/deny_list.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/file.h"
#include "common/log.h"
#include "common/pki/certificate.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kFileLimitBytes = 1 << 20;

// Adds every serial that can be read; the status names the first line that cannot.
absl::Status ReadLines(absl::string_view saved, Serials* serials) {
  const std::string text = SavedText(saved);
  absl::Status first;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view entry = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (entry.empty()) continue;
    absl::StatusOr<std::string> serial = NormaliseSerial(entry);
    if (serial.ok()) {
      serials->insert(*std::move(serial));
    } else if (first.ok()) {
      first = absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", serial.status().message()));
    }
  }
  return first;
}

const char* WhatMends(const absl::Status& problem) {
  if (absl::IsInvalidArgument(problem)) return "; correct that line";
  if (absl::IsNotFound(problem)) return "; restore the file, or remove `deny-list` from the coordinator's settings";
  return "";
}

}  // namespace

absl::StatusOr<Serials> ParseDenyList(absl::string_view text) {
  Serials serials;
  if (absl::Status read = ReadLines(text, &serials); !read.ok()) return read;
  return serials;
}

absl::StatusOr<Serials> ReadDenyList(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kFileLimitBytes);
  if (!text.ok()) return text.status();
  absl::StatusOr<Serials> serials = ParseDenyList(*text);
  if (serials.ok()) return serials;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", serials.status().message(), "; correct that line"));
}

DenyList::DenyList(std::string path) : path_(std::move(path)) {}

absl::Status DenyList::Check(absl::string_view serial) {
  const absl::StatusOr<std::string> normal = NormaliseSerial(serial);
  if (!normal.ok()) return absl::PermissionDeniedError("the certificate's serial cannot be read");
  const MutexLock lock(mutex_);
  Follow();
  if (!view_.listed.contains(*normal) && !view_.told.contains(*normal)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat("certificate ", *normal, " is on the coordinator's deny list; ask for a new one"));
}

void DenyList::Remember(Serials listed) {
  const MutexLock lock(mutex_);
  if (!path_.empty()) view_.listed = std::move(listed);
}

void DenyList::SetTold(Serials told) {
  const MutexLock lock(mutex_);
  view_.told = std::move(told);
}

DenyList::View DenyList::Look() {
  const MutexLock lock(mutex_);
  Follow();
  return view_;
}

void DenyList::Follow() {
  if (path_.empty()) return;
  const FileVersion now = VersionOf(path_);
  if (version_ == now) return;
  version_ = now;
  const absl::StatusOr<std::string> text = ReadSmallFile(path_, kFileLimitBytes);
  Serials listed;
  const absl::Status read = text.ok() ? ReadLines(*text, &listed) : text.status();
  if (read.ok()) {
    view_.listed = std::move(listed);
    view_.problem = absl::OkStatus();
    return LogInfo(absl::StrCat("deny list ", path_, ": ", view_.listed.size(), " serials"));
  }
  view_.listed.merge(std::move(listed));
  const std::string where = text.ok() ? absl::StrCat(path_, ": ") : "";
  view_.problem = absl::Status(
      read.code(), absl::StrCat("deny list ", where, read.message(), "; the previously loaded entries stay in effect (",
                                view_.listed.size(), " denied)", WhatMends(read)));
  LogError(view_.problem.message());
}

}  // namespace jettyfleet
