#include "coordinator/fleet/own_traffic.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

// A second's, and users: fewer would show an outage of a second by chance only.
constexpr uint32_t kFewestRequests = 5;

// Of "https://lb-01:8443/shop/?a=b": where "/shop/?a=b" begins.
std::size_t PathAt(absl::string_view url) {
  const std::size_t scheme = url.find("://");
  return std::min(url.find('/', scheme == absl::string_view::npos ? 0 : scheme + 3), url.size());
}

absl::string_view WithoutQuery(absl::string_view path) { return path.substr(0, path.find('?')); }

// The folder that a page is in: "/shop/" of "/shop/health.jsp".
absl::string_view FolderOf(absl::string_view path) { return path.substr(0, path.rfind('/') + 1); }

// How much of `path` lies in the resource's own part of the address space; 0: it is another's.
std::size_t Fits(const v1::ResourceDescription& resource, absl::string_view path) {
  const absl::string_view folder = FolderOf(WithoutQuery(resource.health().path()));
  const bool is_folder_itself = path == absl::StripSuffix(folder, "/");
  return is_folder_itself || absl::StartsWith(path, folder) ? folder.size() : 0;
}

// nullptr: it cannot be told.
const v1::ResourceDescription* OwnerOf(const v1::ClusterDescription& description, absl::string_view path) {
  const v1::ResourceDescription* owner = nullptr;
  std::size_t most = 0;
  for (const v1::ResourceDescription& resource : description.resources()) {
    const std::size_t fits = Fits(resource, path);
    if (fits < most || fits == 0) continue;
    owner = fits == most ? nullptr : &resource;
    most = fits;
  }
  return owner;
}

// How far chance takes a count from what is expected, in standard deviations.
constexpr double kDeviations = 3;
// What is too rare to have been seen among N is expected less than so many times among the next N, as surely.
constexpr double kUnseen = 3;

std::set<std::string> BackendsOn(const v1::ClusterDescription& description, const std::string& host) {
  std::set<std::string> backends;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.host() == host) backends.insert(balancer.backend());
  }
  return backends;
}

// Returns the requests and failures that were added from `before` to `now`.
v1::TrafficSummary CountsBetween(const v1::TrafficSummary& before, v1::TrafficSummary now) {
  now.set_requests(now.requests() - std::min(now.requests(), before.requests()));
  now.set_failures(now.failures() - std::min(now.failures(), before.failures()));
  for (const auto& [kind, count] : before.failures_by_kind()) {
    uint64_t& later = (*now.mutable_failures_by_kind())[kind];
    later -= std::min(later, count);
  }
  return now;
}

}  // namespace

OwnTraffic TrafficOf(const v1::ClusterDescription& description, const std::string& name) {
  const v1::ResourceDescription* const resource = FindResource(description, name);
  if (resource == nullptr) return {};
  if (resource->has_traffic()) return {resource->traffic()};
  const std::string& url = description.traffic().url();
  if (url.empty() || description.resources_size() == 1) return {description.traffic()};
  const v1::ResourceDescription* const owner = OwnerOf(description, WithoutQuery(url).substr(PathAt(url)));
  // What could be anybody's is measured for all, as it was before applications could have traffic of their own.
  if (owner == nullptr || owner == resource) return {description.traffic()};
  const v1::HealthDescription& health = resource->health();
  const bool answers_clients = health.status() >= 200 && health.status() < 400 && health.host().empty();
  // At "/" whoever is the load balancer's default answers.
  const bool is_its_own = FolderOf(WithoutQuery(health.path())).size() > 1;
  if (!answers_clients || !is_its_own || OwnerOf(description, WithoutQuery(health.path())) != resource) return {};
  OwnTraffic own{description.traffic(), /*is_guessed=*/true};
  own.traffic.set_url(absl::StrCat(url.substr(0, PathAt(url)), health.path()));
  // The requests and the login are meant for another application.
  own.traffic.clear_requests();
  own.traffic.clear_credentials();
  own.traffic.clear_url_login_key();
  auto& headers = *own.traffic.mutable_headers();
  for (auto header = headers.begin(); header != headers.end();) {
    header = absl::StrContains(header->second, "${") ? headers.erase(header) : std::next(header);
  }
  return own;
}

v1::TrafficDescription TrafficBeside(const v1::ClusterDescription& description, const std::string& name) {
  OwnTraffic own = TrafficOf(description, name);
  // What belongs to nobody in particular is measured as the operation's own.
  const bool is_shared =
      !own.is_guessed && own.traffic.url() == description.traffic().url() &&
      OwnerOf(description, WithoutQuery(own.traffic.url()).substr(PathAt(own.traffic.url()))) == nullptr;
  if (is_shared) return {};
  if (!own.is_guessed) return own.traffic;
  const uint32_t others = std::max(1, description.resources_size() - 1);
  own.traffic.set_requests_per_second(std::max(kFewestRequests, own.traffic.requests_per_second() / others));
  own.traffic.set_virtual_users(std::max(kFewestRequests, own.traffic.virtual_users() / others));
  return own.traffic;
}

bool HasTraffic(const v1::ClusterDescription& description) {
  const auto& resources = description.resources();
  return !description.traffic().url().empty() ||
         std::any_of(resources.begin(), resources.end(),
                     [](const v1::ResourceDescription& resource) { return resource.has_traffic(); });
}

uint64_t FailuresWith4xx(const v1::TrafficSummary& traffic) {
  uint64_t failures = 0;
  for (const auto& [kind, count] : traffic.failures_by_kind()) {
    if (absl::StartsWith(kind, "status_4") || kind == "rate_limited") failures += count;
  }
  return failures;
}

void ClientErrors::TakeBackend(const std::string& host, const v1::LbServerFact& fact,
                               const std::vector<Window*>& windows) {
  const std::string key = absl::StrCat(host, "/", fact.backend());
  const v1::ClientCount& now = fact.clients();
  const auto found = backends_.find(key);
  if (found == backends_.end()) {
    Backend& first = backends_[key];
    first.last = now;
    if (fact.has_clients_before()) {
      first.usual_requests = now.backend_requests() - fact.clients_before().backend_requests();
      first.usual_errors = now.backend_errors() - fact.clients_before().backend_errors();
    }
    return;
  }
  Backend& backend = found->second;
  // HAProxy was reloaded, or its counts were cleared.
  const bool goes_on = now.backend_requests() >= backend.last.backend_requests() &&
                       now.backend_errors() >= backend.last.backend_errors();
  for (Window* const window : windows) {
    if (!goes_on) {
      window->incomplete = true;
      continue;
    }
    window->backends[key].requests += now.backend_requests() - backend.last.backend_requests();
    window->backends[key].errors += now.backend_errors() - backend.last.backend_errors();
  }
  backend.last = now;
}

void ClientErrors::TakeServer(const std::string& host, const v1::LbServerFact& fact,
                              const std::vector<Window*>& windows) {
  const v1::ClientCount& now = fact.clients();
  auto& servers = backends_[absl::StrCat(host, "/", fact.backend())].servers;
  const v1::ClientCount before = std::exchange(servers.try_emplace(fact.server(), now).first->second, now);
  const auto growth = [](uint64_t earlier, uint64_t later) { return later - std::min(earlier, later); };
  const uint64_t errors = growth(before.errors(), now.errors());
  uint64_t cut = 0;
  const auto left = cuts_left_.find(fact.node());
  if (left != cuts_left_.end() && fact.admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT) {
    cut = std::min(left->second, std::max(errors, growth(before.aborted(), now.aborted())));
    left->second -= cut;
  }
  for (Window* const window : windows) {
    window->cut += cut;
    if (errors > cut) window->by_server[absl::StrCat(fact.backend(), "/", fact.server())] += errors - cut;
    if (!before.has_status_4xx() || !now.has_status_4xx()) continue;
    window->status_4xx = window->status_4xx.value_or(0) + growth(before.status_4xx(), now.status_4xx());
  }
}

void ClientErrors::SetRepairsOver(bool are_over, const TrafficWindows& sent) {
  if (!are_over) {
    test_traffic_at_end_of_repairs_.reset();
    windows_.erase(kAfterRepairsWindow);
  } else if (!test_traffic_at_end_of_repairs_.has_value()) {
    test_traffic_at_end_of_repairs_ = sent.contains("") ? sent.at("") : v1::TrafficSummary();
  }
}

void ClientErrors::Take(const ClusterView& view, const std::string& window) {
  std::vector<Window*> windows = {&windows_[""]};
  if (!window.empty()) windows.push_back(&windows_[window]);
  if (test_traffic_at_end_of_repairs_.has_value()) windows.push_back(&windows_[kAfterRepairsWindow]);
  for (const auto& [host, balancer] : view.load_balancers) {
    // Before it was asked, its counts may be of long ago.
    if (!balancer.connected || balancer.fresh.lb_servers < began_) continue;
    const std::set<std::string> described = BackendsOn(view.description, host);
    std::set<std::string> taken;
    for (const v1::LbServerFact& fact : balancer.report.lb_servers()) {
      if (!fact.has_clients() || !described.contains(fact.backend())) continue;
      if (taken.insert(fact.backend()).second) TakeBackend(host, fact, windows);
      TakeServer(host, fact, windows);
    }
  }
}

v1::ClientsReport ClientErrors::ReportOf(const Window& window, const v1::TrafficSummary* sent) const {
  double expected = 0;
  double variance = 0;
  double unseen = 0;
  uint64_t requests = 0;
  uint64_t errors = 0;
  v1::ClientsReport report;
  report.set_incomplete(window.incomplete);
  for (const auto& [key, sum] : window.backends) {
    requests += sum.requests;
    errors += sum.errors;
    const Backend& backend = backends_.at(key);
    if (backend.usual_requests == 0) {
      // Whatever it is may be usual.
      expected += static_cast<double>(sum.errors);
      report.set_incomplete(true);
      continue;
    }
    const double times = static_cast<double>(sum.requests) / static_cast<double>(backend.usual_requests);
    const double usual = static_cast<double>(backend.usual_errors) * times;
    expected += usual;
    // Of the count, and of the one that it is expected by.
    variance += usual * (1 + times);
    unseen += kUnseen * times;
  }
  errors -= std::min(errors, window.cut);
  const uint64_t own_4xx = sent == nullptr ? 0 : FailuresWith4xx(*sent);
  if (window.status_4xx.has_value()) report.set_status_4xx(*window.status_4xx - std::min(*window.status_4xx, own_4xx));
  const uint64_t own_requests = sent == nullptr ? 0 : std::min(requests, sent->requests());
  const uint64_t own_errors = sent == nullptr ? 0 : std::min(errors, sent->failures() - own_4xx);
  const double share = requests == 0 ? 0 : static_cast<double>(requests - own_requests) / static_cast<double>(requests);
  report.set_requests(requests - own_requests);
  report.set_errors(errors - own_errors);
  report.set_expected(static_cast<uint64_t>(std::llround(expected * share)));
  const double most = (expected + unseen) * share + kDeviations * std::sqrt(variance * share);
  report.set_unusual(static_cast<uint64_t>(std::max(0.0, static_cast<double>(report.errors()) - std::ceil(most))));
  const auto worst = std::max_element(window.by_server.begin(), window.by_server.end(),
                                      [](const auto& a, const auto& b) { return a.second < b.second; });
  if (worst != window.by_server.end()) {
    report.set_worst(worst->first);
    report.set_worst_errors(worst->second);
  }
  return report;
}

std::map<std::string, v1::ClientsReport> ClientErrors::Counted(const TrafficWindows& sent) const {
  std::map<std::string, v1::ClientsReport> counted;
  if (backends_.empty()) return counted;
  for (const auto& [name, window] : windows_) {
    const auto own = sent.find(name);
    counted[name] = ReportOf(window, own == sent.end() ? nullptr : &own->second);
  }
  if (windows_.contains(kAfterRepairsWindow) && sent.contains("")) {
    const v1::TrafficSummary since = CountsBetween(*test_traffic_at_end_of_repairs_, sent.at(""));
    counted[kAfterRepairsWindow] = ReportOf(windows_.at(kAfterRepairsWindow), &since);
  }
  return counted;
}

}  // namespace jettyfleet
