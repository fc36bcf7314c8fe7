#include "coordinator/server/metrics/metrics_page.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

constexpr char kLastBackup[] = "backup-made-at";
constexpr char kText[] = "text/plain; charset=utf-8";

// Without a query, which Prometheus may send.
bool IsFor(const std::string& target, const std::string& path) { return target.substr(0, target.find('?')) == path; }

}  // namespace

absl::Status MetricsPage::Open() {
  const auto noted = notes_.GetInt(kLastBackup);
  if (!noted.ok()) return noted.status();
  if (noted->has_value()) last_backup_ = absl::FromUnixSeconds(**noted);
  return absl::OkStatus();
}

void MetricsPage::OnBackup(absl::Time at) {
  last_backup_ = at;
  if (const absl::Status kept = notes_.Put(kLastBackup, absl::StrCat(absl::ToUnixSeconds(at))); !kept.ok()) {
    LogWarning(absl::StrCat("the time of the last backup could not be stored: ", kept.message()));
  }
}

void MetricsPage::Answer(const HttpRequest& request, HttpServer::Answered answered) {
  // Without a peer it is served on a loopback address only.
  if (request.peer.has_value()) {
    const Identity& who = request.peer->identity;
    const bool reads = who.role == Role::kViewer || who.role == Role::kOperator;
    const absl::Status denied = deny_list_.Check(request.peer->serial);
    if (who.fleet != fleet_ || !reads || !denied.ok()) {
      return answered({403, kText,
                       denied.ok()
                           ? "a viewer certificate for this fleet is required: jettyfleet pki issue --role viewer\n"
                           : absl::StrCat(denied.message(), "\n")});
    }
    // TLS looks at that when the connection begins, and Prometheus keeps one for good.
    if (request.peer->ends_at < clock_.WallNow()) {
      return answered({403, kText,
                       "the certificate has expired; renew it with 'jettyfleet pki renew --dir "
                       "/etc/jettyfleet/authority --out new'\n"});
    }
  }
  if (!IsFor(request.target, "/metrics")) return answered({404, kText, "not found; the only page is /metrics\n"});
  core_.Post([this, answered = std::move(answered)] {
    answered({200, "text/plain; version=0.0.4; charset=utf-8",
              Exposition({registry_.clusters(), registry_.load_balancers(), counts_, last_backup_,
                          registry_.certificate_end(), hosts_(), clock_.WallNow()})});
  });
}

}  // namespace jettyfleet
