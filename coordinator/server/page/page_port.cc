#include "coordinator/server/page/page_port.h"

#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/certificate_notice.h"
#include "common/log.h"
#include "common/tls/credentials.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestPem = 256 << 10;

// The site's, what was issued for browsers, or the coordinator's own.
absl::StatusOr<TlsMaterial> Choose(const PageSettings& settings, const TlsMaterial* own) {
  const bool of_site = !settings.certificate.empty();
  if (!of_site && own != nullptr && !VersionOf(settings.issued).there) return *own;
  TlsMaterial material;
  for (const auto& [path, into] :
       {std::make_pair(of_site ? &settings.certificate : &settings.issued, &material.certificate_pem),
        std::make_pair(of_site ? &settings.key : &settings.issued, &material.key_pem)}) {
    absl::StatusOr<std::string> read = ReadSmallFile(*path, kLongestPem);
    if (!read.ok()) return read.status();
    *into = *std::move(read);
  }
  return material;
}

}  // namespace

absl::StatusOr<std::unique_ptr<PagePort>> PagePort::Open(const PageSettings& settings, const TlsMaterial* own,
                                                         HttpServer::Handler handler) {
  if (settings.certificate.empty() != settings.key.empty()) {
    return absl::InvalidArgumentError("page-certificate and page-key must be set together, or not at all");
  }
  // Behind a proxy, or for this host alone.
  const bool plain = settings.certificate.empty() && (own == nullptr || IsLoopback(settings.listen));
  std::unique_ptr<PagePort> port(new PagePort(settings, !plain));
  const Source source = port->Look(own);
  absl::Status problem;
  const auto start = [&](const TlsMaterial* shown) {
    auto server = HttpServer::Start(settings.listen, shown, handler, HttpCallers::kAnyone);
    if (!server.ok()) return server.status();
    port->server_ = *std::move(server);
    return absl::OkStatus();
  };
  if (plain) {
    problem = start(nullptr);
  } else {
    const absl::StatusOr<TlsMaterial> chosen = Choose(settings, own);
    problem = chosen.ok() ? start(&*chosen) : chosen.status();
    if (problem.ok()) port->Showing(source, *chosen, own);
    // Nobody is to be without a coordinator for the page's certificate. Follow tells of it, and shows it when it can.
    if (!problem.ok() && own != nullptr) problem = start(own);
  }
  if (!problem.ok()) return problem;
  return port;
}

PagePort::Source PagePort::Look(const TlsMaterial* own) const {
  return {{VersionOf(settings_.certificate), VersionOf(settings_.key), VersionOf(settings_.issued)},
          own == nullptr ? "" : own->certificate_pem};
}

void PagePort::Describe(v1::OpenPageResponse* where) const {
  where->set_site(std::string(absl::StripSuffix(settings_.site, "/")));
  where->set_port(server_->port());
  where->set_plain(!secure_);
}

bool PagePort::reached_by_tls() const {
  return settings_.site.empty() ? secure_ : absl::StartsWithIgnoreCase(settings_.site, "https://");
}

void PagePort::Follow(const TlsMaterial& own) {
  if (!secure_) return;
  const Source source = Look(&own);
  if (source == shown_) {
    problem_ = absl::OkStatus();
    return;
  }
  const absl::StatusOr<TlsMaterial> chosen = Choose(settings_, &own);
  const absl::Status shown = chosen.ok() ? server_->Show(*chosen) : chosen.status();
  if (shown.ok()) return Showing(source, *chosen, &own);
  // Files are put into place one after the other.
  if (source == refused_ && problem_ != shown) {
    problem_ = shown;
    LogWarning(absl::StrCat("the certificate of the web interface cannot be used: ", problem_.message()));
  }
  refused_ = source;
}

void PagePort::Showing(const Source& source, const TlsMaterial& shown, const TlsMaterial* own) {
  shown_ = source;
  problem_ = absl::OkStatus();
  ends_at_ = absl::InfiniteFuture();
  if (own != nullptr && shown.certificate_pem == own->certificate_pem) return;
  const absl::StatusOr<CertificateInfo> info = InspectCertificate(shown.certificate_pem);
  if (info.ok()) ends_at_ = info->not_after;
}

absl::Status PagePort::problem(absl::Time now) const {
  if (!problem_.ok()) {
    return absl::Status(problem_.code(), absl::StrCat("its certificate cannot be used: ", problem_.message()));
  }
  if (ends_at_ >= now + kCertificateNotice) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("its certificate ", ends_at_ < now ? "expired" : "expires", " on ",
                   absl::FormatTime("%Y-%m-%d", ends_at_, absl::UTCTimeZone()), "; install a new one in ",
                   settings_.certificate.empty() ? settings_.issued : settings_.certificate));
}

}  // namespace jettyfleet
