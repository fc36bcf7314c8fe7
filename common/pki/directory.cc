#include "common/pki/directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/pki/authority.h"
#include "common/pki/issued.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kPemLimitBytes = 64 << 10;
// Both ways, since the machines' clocks never agree.
constexpr absl::Duration kVoiceLasts = absl::Minutes(10);
constexpr char kDenyListHead[] =
    "# Serial numbers of certificates that the coordinator refuses, one per line, in hex; '#' begins a comment.\n";

struct NewFile {
  std::string path;
  std::string content;
  mode_t mode;
};

struct IssuedFiles {
  CertifiedKey own;
  std::string page_pem;  // certificate and key; empty: browsers ask for no name
  std::string ca_pem;
  CertificateInfo info;
};

// Comes first, so that the usual mistake changes nothing even for a moment.
absl::Status CheckNotThere(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (access(path.c_str(), F_OK) == 0) {
      return absl::AlreadyExistsError(
          absl::StrCat(path, ": already exists and was not overwritten; choose another directory or move it away"));
    }
  }
  return absl::OkStatus();
}

// All of them or none.
absl::Status WriteAllNew(const std::vector<NewFile>& files) {
  for (std::size_t i = 0; i < files.size(); ++i) {
    const absl::Status written = WriteNewFile(files[i].path, files[i].content, files[i].mode);
    if (written.ok()) continue;
    for (std::size_t made = 0; made < i; ++made) unlink(files[made].path.c_str());
    return written;
  }
  return absl::OkStatus();
}

absl::StatusOr<CertifiedKey> ReadAuthority(const std::string& directory) {
  CertifiedKey authority;
  for (auto [name, content] : {std::pair{"/ca.pem", &authority.certificate_pem}, {"/ca-key.pem", &authority.key_pem}}) {
    absl::StatusOr<std::string> read = ReadSmallFile(directory + name, kPemLimitBytes);
    if (!read.ok()) {
      return absl::Status(read.status().code(),
                          absl::StrCat(read.status().message(), "; create the fleet's CA with `jettyfleet pki init`"));
    }
    *content = *std::move(read);
  }
  return authority;
}

// Signs for `identity`, whose fleet becomes the authority's.
absl::StatusOr<IssuedFiles> Issue(const std::string& directory, Identity identity, const IssueOptions& options,
                                  absl::Time now) {
  const absl::StatusOr<CertifiedKey> authority = ReadAuthority(directory);
  if (!authority.ok()) return authority.status();
  const absl::StatusOr<CertificateInfo> own = InspectCertificate(authority->certificate_pem);
  if (!own.ok()) return own.status();
  const absl::StatusOr<Validity> validity = ValidForDays(now, options.days);
  if (!validity.ok()) return validity.status();
  if (validity->not_after > own->not_after) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the CA in ", directory, " expires on ", absl::FormatTime("%Y-%m-%d", own->not_after, absl::UTCTimeZone()),
        ", earlier than the new certificate would expire; use a smaller --days or create a new CA"));
  }
  const absl::StatusOr<std::string> fleet = FleetOf(authority->certificate_pem);
  if (!fleet.ok()) return fleet.status();
  identity.fleet = *fleet;
  absl::StatusOr<CertifiedKey> issued =
      IssueCertificate(*authority, identity, UseOf(identity.role), *validity, options.dns_names);
  if (!issued.ok()) return issued.status();
  absl::StatusOr<CertificateInfo> info = InspectCertificate(issued->certificate_pem);
  if (!info.ok()) return info.status();
  std::string page_pem;
  if (identity.role == Role::kCoordinator && !options.dns_names.empty()) {
    const absl::StatusOr<CertifiedKey> page = IssueSiteCertificate(*authority, options.dns_names, *validity);
    if (!page.ok()) return page.status();
    page_pem = absl::StrCat(page->certificate_pem, page->key_pem);
  }
  IssuedCertificate record{info->serial, identity, info->not_after, std::nullopt};
  if (identity.role == Role::kCoordinator) record.dns_names = options.dns_names;
  // Before anybody has it: what is not on the record could not be denied by its name.
  const absl::Status noted = NoteIssued(directory, record);
  if (!noted.ok()) return noted;
  return IssuedFiles{*std::move(issued), std::move(page_pem), authority->certificate_pem, *std::move(info)};
}

}  // namespace

absl::Status InitPki(const std::string& directory, const std::string& fleet, int days, absl::Time now) {
  const absl::StatusOr<Validity> validity = ValidForDays(now, days);
  if (!validity.ok()) return validity.status();
  const absl::StatusOr<CertifiedKey> authority = MakeAuthority(fleet, *validity);
  if (!authority.ok()) return authority.status();
  const std::string key = directory + "/ca-key.pem";
  const std::string certificate = directory + "/ca.pem";
  const std::string deny_list = directory + "/denied";
  if (absl::Status free = CheckNotThere({key, certificate, deny_list}); !free.ok()) return free;
  if (absl::Status made = MakeDirectory(directory); !made.ok()) return made;
  return WriteAllNew({{key, authority->key_pem, 0600},
                      {certificate, authority->certificate_pem, 0644},
                      {deny_list, kDenyListHead, 0644}});
}

absl::StatusOr<CertificateInfo> IssueTo(const std::string& directory, const Identity& identity,
                                        const IssueOptions& options, const std::string& out_directory, absl::Time now) {
  const std::string key = out_directory + "/key.pem";
  const std::string certificate = out_directory + "/cert.pem";
  const std::string ca = out_directory + "/ca.pem";
  const std::string page = out_directory + "/page.pem";
  if (absl::Status free = CheckNotThere({key, certificate, ca, page}); !free.ok()) return free;
  const absl::StatusOr<IssuedFiles> issued = Issue(directory, identity, options, now);
  if (!issued.ok()) return issued.status();
  if (absl::Status made = MakeDirectory(out_directory); !made.ok()) return made;
  std::vector<NewFile> files = {
      {key, issued->own.key_pem, 0600}, {certificate, issued->own.certificate_pem, 0644}, {ca, issued->ca_pem, 0644}};
  if (!issued->page_pem.empty()) files.push_back({page, issued->page_pem, 0600});
  if (absl::Status written = WriteAllNew(files); !written.ok()) return written;
  return issued->info;
}

absl::StatusOr<IssuedText> IssueAsText(const std::string& directory, const Identity& identity, int days,
                                       HostFile settings, absl::Time now) {
  absl::StatusOr<IssuedFiles> issued = Issue(directory, identity, {.days = days}, now);
  if (!issued.ok()) return issued.status();
  settings.own = std::move(issued->own);
  settings.ca_pem = std::move(issued->ca_pem);
  const bool is_host = identity.role == Role::kAgent || identity.role == Role::kLb;
  const std::string about = absl::StrCat(
      "For ", DescribeIdentity(identity), ", valid until ",
      absl::FormatTime("%Y-%m-%d", issued->info.not_after, absl::UTCTimeZone()), ". It contains a private key",
      is_host ? ": copy it only to that host.\nRun there as root: jettyfleet-agent join FILE" : ".");
  return IssuedText{FormatHostFile(settings, about), issued->info};
}

absl::StatusOr<CertificateInfo> IssueHostFile(const std::string& directory, const Identity& identity, int days,
                                              HostFile settings, const std::string& path, absl::Time now) {
  if (absl::Status free = CheckNotThere({path}); !free.ok()) return free;
  const absl::StatusOr<IssuedText> issued = IssueAsText(directory, identity, days, std::move(settings), now);
  if (!issued.ok()) return issued.status();
  if (absl::Status made = MakeDirectory(std::filesystem::path(path).parent_path()); !made.ok()) return made;
  if (absl::Status written = WriteNewFile(path, issued->text, 0600); !written.ok()) return written;
  return issued->info;
}

absl::StatusOr<AuthorityVoice> SpeakForAuthority(const std::string& directory, absl::Time now) {
  const absl::StatusOr<CertifiedKey> authority = ReadAuthority(directory);
  if (!authority.ok()) return authority.status();
  const absl::StatusOr<std::string> fleet = FleetOf(authority->certificate_pem);
  if (!fleet.ok()) return fleet.status();
  const Identity identity{*fleet, Role::kCoordinator, "", ""};
  absl::StatusOr<CertifiedKey> own = IssueCertificate(*authority, identity, TlsUse::kClientOnly,
                                                      {now - kVoiceLasts, now + kVoiceLasts});
  if (!own.ok()) return own.status();
  return AuthorityVoice{*std::move(own), authority->certificate_pem, identity};
}

}  // namespace jettyfleet
