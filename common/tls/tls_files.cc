#include "common/tls/tls_files.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/file.h"
#include "common/log.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kPemLimitBytes = 256 << 10;

absl::Status Wrong(const char* kind, const std::string& path, absl::string_view what) {
  return absl::FailedPreconditionError(absl::StrCat(kind, " ", path, ": ", what));
}

std::string OwnUser() {
  const passwd* const user = getpwuid(geteuid());
  return user == nullptr ? absl::StrCat(geteuid()) : user->pw_name;
}

absl::StatusOr<std::string> Read(const char* kind, const std::string& path) {
  absl::StatusOr<std::string> content = ReadSmallFile(path, kPemLimitBytes);
  if (content.ok()) return SavedText(*content);
  const std::string remedy = absl::IsPermissionDenied(content.status())
                                 ? absl::StrCat("change its owner to user ", OwnUser())
                                 : "`jettyfleet pki issue` creates ca.pem, cert.pem and key.pem";
  return absl::Status(content.status().code(), absl::StrCat(kind, " ", content.status().message(), "; ", remedy));
}

absl::Status CheckKeyMode(const std::string& path) {
  struct stat about;
  if (stat(path.c_str(), &about) < 0) return Wrong("key", path, std::strerror(errno));
  if ((about.st_mode & (S_IRWXG | S_IRWXO)) == 0) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrFormat(
      "key %s: is accessible to other users (mode %04o); run: chmod 600 %s", path, about.st_mode & 07777, path));
}

absl::Status CheckValidity(const std::string& path, const CertificateInfo& info, absl::Time now) {
  const auto date = [](absl::Time time) { return absl::FormatTime("%Y-%m-%d %H:%M:%SZ", time, absl::UTCTimeZone()); };
  if (now > info.not_after) {
    return Wrong("certificate", path,
                 absl::StrCat("expired at ", date(info.not_after), "; issue a new one with `jettyfleet pki issue`"));
  }
  if (now < info.not_before) {
    return Wrong("certificate", path,
                 absl::StrCat("is valid only from ", date(info.not_before), "; check this host's clock"));
  }
  return absl::OkStatus();
}

absl::Status CheckMaterial(const TlsFiles& files, const TlsMaterial& material, absl::Time now) {
  if (absl::Status valid = CheckValidity(files.certificate, material.info, now); !valid.ok()) return valid;
  const absl::Status belongs = CheckKeyBelongs(material.certificate_pem, material.key_pem);
  if (!belongs.ok()) {
    return Wrong("key", files.key, absl::StrCat(belongs.message(), " (certificate ", files.certificate, ")"));
  }
  const absl::Status chain = CheckChain(material.certificate_pem, material.ca_pem, now);
  if (!chain.ok()) {
    return Wrong("certificate", files.certificate,
                 absl::StrCat("not accepted by the CA in ", files.ca, ": ", chain.message(),
                              "; use the CA, certificate and key files from a single run of `jettyfleet pki issue`"));
  }
  return absl::OkStatus();
}

absl::StatusOr<TlsMaterial> LoadOf(const Identity& identity, const TlsFiles& files, absl::Time now) {
  absl::StatusOr<TlsMaterial> loaded = LoadTlsFiles(files, now);
  if (!loaded.ok() || loaded->identity == identity) return loaded;
  return absl::FailedPreconditionError(
      absl::StrCat("certificate ", files.certificate, ": now belongs to ", DescribeIdentity(loaded->identity),
                   ", not to ", DescribeIdentity(identity), "; restart this program to use the new certificate"));
}

}  // namespace

TlsFiles TlsFilesIn(const std::string& directory) {
  return TlsFiles{directory + "/ca.pem", directory + "/cert.pem", directory + "/key.pem"};
}

bool AreMissing(const TlsFiles& files) {
  const auto missing = [](const std::string& path) { return access(path.c_str(), F_OK) < 0 && errno == ENOENT; };
  return missing(files.ca) && missing(files.certificate) && missing(files.key);
}

absl::StatusOr<TlsMaterial> LoadTlsFiles(const TlsFiles& files, absl::Time now) {
  absl::StatusOr<std::string> ca = Read("CA", files.ca);
  if (!ca.ok()) return ca.status();
  absl::StatusOr<std::string> certificate = Read("certificate", files.certificate);
  if (!certificate.ok()) return certificate.status();
  absl::StatusOr<std::string> key = Read("key", files.key);
  if (!key.ok()) return key.status();
  if (absl::Status mode = CheckKeyMode(files.key); !mode.ok()) return mode;
  return CheckTlsTexts(files, {*std::move(ca), *std::move(certificate), *std::move(key)}, now);
}

absl::StatusOr<TlsMaterial> CheckTlsTexts(const TlsFiles& files, TlsMaterial material, absl::Time now) {
  absl::StatusOr<CertificateInfo> info = InspectCertificate(material.certificate_pem);
  if (!info.ok()) return Wrong("certificate", files.certificate, info.status().message());
  absl::StatusOr<Identity> identity = ParseIdentity(info->uri);
  if (!identity.ok()) return Wrong("certificate", files.certificate, identity.status().message());
  material.identity = *std::move(identity);
  material.info = *std::move(info);
  if (absl::Status good = CheckMaterial(files, material, now); !good.ok()) return good;
  return material;
}

bool Renewal::Renewed(absl::Time now) {
  const Versions versions = Look();
  if (versions == taken_) {
    problem_ = absl::OkStatus();
    return false;
  }
  absl::StatusOr<TlsMaterial> loaded = LoadOf(material_.identity, files_, now);
  if (loaded.ok()) {
    material_ = *std::move(loaded);
    taken_ = versions;
    problem_ = absl::OkStatus();
    LogInfo(absl::StrCat("new certificate ", material_.info.serial, ", valid until ",
                         absl::FormatTime("%Y-%m-%d", material_.info.not_after, absl::UTCTimeZone())));
    return true;
  }
  // Files are put into place one after the other.
  if (versions == refused_ && loaded.status() != problem_) {
    problem_ = loaded.status();
    LogWarning(absl::StrCat("the new certificate was not loaded: ", problem_.message()));
  }
  refused_ = versions;
  return false;
}

}  // namespace jettyfleet
