#include "common/pki/issued.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/file.h"
#include "common/pki/certificate.h"

namespace jettyfleet {
namespace {

constexpr char kTime[] = "%Y-%m-%dT%H:%M:%SZ";
constexpr char kNames[] = "  # dns: ";
// Some 100,000 certificates.
constexpr std::size_t kMostBytes = 16 << 20;
constexpr char kHead[] = "# Certificates issued by this CA: serial number, owner, expiry.\n";

std::string PathIn(const std::string& directory) { return directory + "/issued"; }

absl::StatusOr<IssuedCertificate> ParseLine(absl::string_view line) {
  const std::vector<absl::string_view> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
  if (fields.size() != 3) return absl::InvalidArgumentError("expected SERIAL URI TIME");
  absl::StatusOr<std::string> serial = NormaliseSerial(fields[0]);
  if (!serial.ok()) return serial.status();
  absl::StatusOr<Identity> identity = ParseIdentity(fields[1]);
  if (!identity.ok()) return identity.status();
  absl::Time not_after;
  std::string problem;
  if (!absl::ParseTime(kTime, fields[2], &not_after, &problem)) return absl::InvalidArgumentError(problem);
  return IssuedCertificate{*std::move(serial), *std::move(identity), not_after, std::nullopt};
}

constexpr std::size_t kMostListBytes = 1 << 20;

std::string ListIn(const std::string& directory) { return directory + "/denied"; }

// Whether a line of the list is about `serial`, which is normalised.
bool IsOf(absl::string_view line, const std::string& serial) {
  const absl::StatusOr<std::string> named = NormaliseSerial(absl::StripAsciiWhitespace(line.substr(0, line.find('#'))));
  return named.ok() && *named == serial;
}

// A line's comment has this if the certificate itself was revoked, as for a lost laptop, and not only its holder.
constexpr char kBySerial[] = "by serial ";

// Returns true if the list has a line about `serial` that contains `remark`.
bool Lists(absl::string_view text, const std::string& serial, absl::string_view remark = "") {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (IsOf(line, serial) && absl::StrContains(line, remark)) return true;
  }
  return false;
}

absl::Status AddToList(const std::string& directory, const std::string& serial, absl::string_view remark,
                       absl::Time now) {
  const absl::StatusOr<std::string> normal = NormaliseSerial(serial);
  if (!normal.ok()) return normal.status();
  const std::string path = ListIn(directory);
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMostListBytes);
  if (!text.ok()) return text.status();
  if (Lists(*text, *normal, remark)) return absl::OkStatus();
  const char* const gap = text->empty() || absl::EndsWith(*text, "\n") ? "" : "\n";
  return AppendToFile(path, absl::StrCat(gap, *normal, "  # denied ", remark, "at ",
                                         absl::FormatTime(kTime, now, absl::UTCTimeZone()), "\n"));
}

// The coordinator, which is another user, reads it while it is replaced.
absl::Status ReplaceReadable(const std::string& path, const std::string& text) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  struct stat about;
  if (error || stat(real.c_str(), &about) < 0) {
    return absl::FailedPreconditionError(absl::StrCat(path, ": ", error ? error.message() : std::strerror(errno)));
  }
  const std::string beside = real.string() + ".allowed";
  std::filesystem::remove(beside, error);
  if (absl::Status written = WriteNewFile(beside, text, about.st_mode & 0777); !written.ok()) return written;
  if (chown(beside.c_str(), about.st_uid, about.st_gid) < 0) {
    return absl::FailedPreconditionError(absl::StrCat(beside, ": ", std::strerror(errno)));
  }
  std::filesystem::rename(beside, real, error);
  if (error) return absl::FailedPreconditionError(absl::StrCat(path, ": ", error.message()));
  return SyncDirectoryOf(real.string());
}

}  // namespace

std::string FormatIssued(const IssuedCertificate& issued) {
  // Earlier versions read the names as a comment.
  const std::string names =
      issued.dns_names.has_value() ? absl::StrCat(kNames, absl::StrJoin(*issued.dns_names, ",")) : "";
  return absl::StrCat(issued.serial, " ", FormatIdentity(issued.identity).value_or("?"), " ",
                      absl::FormatTime(kTime, issued.not_after, absl::UTCTimeZone()), names, "\n");
}

absl::StatusOr<std::vector<IssuedCertificate>> ParseIssued(absl::string_view text) {
  std::vector<IssuedCertificate> all;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view entry = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (entry.empty()) continue;
    absl::StatusOr<IssuedCertificate> issued = ParseLine(entry);
    if (!issued.ok()) return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", issued.status().message()));
    if (const std::size_t names = line.find(kNames); names != absl::string_view::npos) {
      issued->dns_names =
          absl::StrSplit(absl::StripAsciiWhitespace(line.substr(names + sizeof kNames - 1)), ',', absl::SkipEmpty());
    }
    all.push_back(*std::move(issued));
  }
  return all;
}

std::map<std::string, IssuedCertificate> NewestByIdentity(const std::vector<IssuedCertificate>& issued) {
  std::map<std::string, IssuedCertificate> newest;
  for (const IssuedCertificate& certificate : issued) {
    newest.insert_or_assign(FormatIdentity(certificate.identity).value_or(""), certificate);
  }
  return newest;
}

absl::Status NoteIssued(const std::string& directory, const IssuedCertificate& issued) {
  const std::string path = PathIn(directory);
  if (const absl::Status made = WriteNewFile(path, kHead, 0600); !made.ok() && !absl::IsAlreadyExists(made))
    return made;
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMostBytes);
  if (!text.ok()) return text.status();
  // An editor, or a disk that became full, may have left the last line without its end.
  const char* const gap = text->empty() || absl::EndsWith(*text, "\n") ? "" : "\n";
  return AppendToFile(path, absl::StrCat(gap, FormatIssued(issued)));
}

absl::StatusOr<std::vector<IssuedCertificate>> ReadIssued(const std::string& directory) {
  const std::string path = PathIn(directory);
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMostBytes);
  if (absl::IsNotFound(text.status())) return std::vector<IssuedCertificate>();
  if (!text.ok()) return text.status();
  absl::StatusOr<std::vector<IssuedCertificate>> issued = ParseIssued(*text);
  if (issued.ok()) return issued;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", issued.status().message(), "; correct that line"));
}

absl::Status DenySerial(const std::string& directory, const std::string& serial, absl::Time now) {
  return AddToList(directory, serial, kBySerial, now);
}

absl::StatusOr<std::vector<IssuedCertificate>> DenyName(const std::string& directory, const std::string& name,
                                                        absl::Time now) {
  const absl::StatusOr<std::vector<IssuedCertificate>> issued = ReadIssued(directory);
  if (!issued.ok()) return issued.status();
  std::vector<IssuedCertificate> denied;
  for (const IssuedCertificate& certificate : *issued) {
    if (certificate.identity.name != name || certificate.not_after <= now) continue;
    if (absl::Status added = AddToList(directory, certificate.serial, "", now); !added.ok()) return added;
    denied.push_back(certificate);
  }
  if (!denied.empty()) return denied;
  return absl::NotFoundError(absl::StrCat(directory,
                                          "/issued has no valid certificate of that name; `jettyfleet pki list` shows "
                                          "all certificates. To revoke an unlisted certificate, use --serial"));
}

absl::Status AllowSerial(const std::string& directory, const std::string& serial) {
  const absl::StatusOr<std::string> normal = NormaliseSerial(serial);
  if (!normal.ok()) return normal.status();
  const std::string path = ListIn(directory);
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMostListBytes);
  if (!text.ok()) return text.status();
  if (!Lists(*text, *normal)) return absl::OkStatus();
  std::vector<absl::string_view> lines = absl::StrSplit(*text, '\n');
  std::erase_if(lines, [&normal](absl::string_view line) { return IsOf(line, *normal); });
  return ReplaceReadable(path, absl::StrJoin(lines, "\n"));
}

absl::StatusOr<std::vector<IssuedCertificate>> AllowName(const std::string& directory, const std::string& name) {
  const absl::StatusOr<std::vector<IssuedCertificate>> issued = ReadIssued(directory);
  if (!issued.ok()) return issued.status();
  const absl::StatusOr<std::string> list = ReadSmallFile(ListIn(directory), kMostListBytes);
  if (!list.ok()) return list.status();
  std::vector<IssuedCertificate> allowed;
  std::vector<std::string> still_revoked;
  for (const IssuedCertificate& certificate : *issued) {
    if (certificate.identity.name != name) continue;
    if (Lists(*list, certificate.serial, kBySerial)) {
      still_revoked.push_back(certificate.serial);
      continue;
    }
    if (absl::Status taken = AllowSerial(directory, certificate.serial); !taken.ok()) return taken;
    allowed.push_back(certificate);
  }
  if (!allowed.empty()) return allowed;
  if (!still_revoked.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("every certificate of that name was revoked by its serial number (",
                     absl::StrJoin(still_revoked, ", "), "); issue a new one, or allow one with --serial"));
  }
  return absl::NotFoundError(
      absl::StrCat(directory, "/issued has no certificate of that name; `jettyfleet pki list` shows all certificates"));
}

}  // namespace jettyfleet
