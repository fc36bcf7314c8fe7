#include "agent/check_port/application_monitor.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/check_port/connect.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kPortInterval{500};
constexpr std::chrono::seconds kPortTimeout{1};
constexpr std::chrono::milliseconds kSharingWindow{400};
// The page is requested at these intervals unless checks have it requested anyway.
constexpr std::chrono::seconds kPageInterval{5};
constexpr std::chrono::seconds kFailingPageInterval{1};
// A page that fails for a shorter time does not close the port.
constexpr std::chrono::seconds kToleratedFailure{2};

}  // namespace

ApplicationMonitor::ApplicationMonitor(boost::asio::io_context& io, CheckPortOptions options,
                                       std::function<void(bool)> on_change)
    : io_(io), options_(std::move(options)), on_change_(std::move(on_change)), timer_(io) {
  Poll();
}

void ApplicationMonitor::Check(const std::shared_ptr<Waiter>& waiter) {
  if (port_refuses_) return (*waiter)({HealthPageResult::Kind::kNoResponse});
  if (page_ == nullptr) return (*waiter)({HealthPageResult::Kind::kServing});
  if (latest_ == nullptr || steady_clock::now() - latest_->started_at > kSharingWindow) RequestPage();
  if (latest_->result.has_value()) return (*waiter)(*latest_->result);
  std::erase_if(latest_->waiters, [](const std::weak_ptr<Waiter>& one) { return one.expired(); });
  latest_->waiters.push_back(waiter);
}

void ApplicationMonitor::Poll() {
  ReloadSettings();
  const CheckSettings* const current = settings();
  std::vector<TcpAddress> addresses = {current == nullptr ? options_.jetty : current->address};
  if (current != nullptr && current->client_address.has_value()) addresses.push_back(*current->client_address);
  TryPorts(std::move(addresses));
}

void ApplicationMonitor::ReloadSettings() {
  std::string path = DescribedPortFile(options_.directory, options_.port);
  if (!VersionOf(path).there) path = ApplicationPortFile(options_.directory, options_.jetty.port);
  if (relay() == CheckPortRelay::kEverything) path.clear();
  const FileVersion version = VersionOf(path);
  if (path == settings_path_ && version == settings_version_) return;
  settings_path_ = path;
  settings_version_ = version;
  latest_ = nullptr;
  if (!version.there) {
    page_ = nullptr;
    return LogInfo(absl::StrCat("no health page is in use; the port is open while ", FormatTcpAddress(options_.jetty),
                                " accepts connections"));
  }
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxCheckSettingsBytes);
  absl::StatusOr<CheckSettings> parsed = text.ok() ? ParseCheckSettings(*text) : text.status();
  if (!parsed.ok()) {
    return LogWarning(
        absl::StrCat("ignoring ", path, ": ", parsed.status().message(), "; remove it and restart jettyfleet-agent"));
  }
  page_ = std::make_shared<HealthPage>(io_, *std::move(parsed));
  LogInfo(absl::StrCat("using the health request in ", path));
}

void ApplicationMonitor::TryPorts(std::vector<TcpAddress> addresses) {
  if (addresses.empty()) {
    OnPortsAccept();
    return SchedulePoll();
  }
  const TcpAddress address = addresses.back();
  addresses.pop_back();
  const auto stream = std::make_shared<boost::beast::tcp_stream>(io_);
  stream->expires_after(kPortTimeout);
  ConnectToApplication(*stream, address, [this, stream, address, addresses](const boost::system::error_code& error) {
    // A timeout means that the application's backlog is full, so it is only slow.
    if (!error || error == boost::beast::error::timeout) return TryPorts(addresses);
    // Other errors, such as a lack of local ports, count only where no health page can give a better answer.
    if (error != boost::asio::error::connection_refused && page_ != nullptr) return TryPorts(addresses);
    port_refuses_ = true;
    observed_at_ = steady_clock::now();
    latest_ = nullptr;
    SetServes(false, absl::StrCat("cannot connect to ", FormatTcpAddress(address), ": ", error.message()));
    SchedulePoll();
  });
}

void ApplicationMonitor::OnPortsAccept() {
  port_refuses_ = false;
  // After a restart of this program, the port does not wait for a slow page.
  if (page_ == nullptr || !serves_.has_value()) SetServes(true, "the application accepts connections");
  if (page_ == nullptr) return;
  if (latest_ == nullptr) return RequestPage();
  const bool is_failing = latest_->result.has_value() && (serves_ == false || failing_since_.has_value());
  if (steady_clock::now() - latest_->started_at >= (is_failing ? kFailingPageInterval : kPageInterval)) RequestPage();
}

void ApplicationMonitor::SchedulePoll() {
  timer_.expires_after(kPortInterval);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) Poll();
  });
}

void ApplicationMonitor::RequestPage() {
  latest_ = std::make_shared<SharedRequest>();
  latest_->started_at = steady_clock::now();
  page_->Request([this, request = latest_](const HealthPageResult& result) {
    request->result = result;
    for (const std::weak_ptr<Waiter>& one : std::exchange(request->waiters, {})) {
      if (const std::shared_ptr<Waiter> waiter = one.lock()) (*waiter)(result);
    }
    OnPage(result, request->started_at);
  });
}

void ApplicationMonitor::OnPage(const HealthPageResult& result, Time started_at) {
  if (page_ == nullptr || result.kind == HealthPageResult::Kind::kNoResponse || started_at < observed_at_) return;
  observed_at_ = started_at;
  if (result.kind != HealthPageResult::Kind::kFailing) {
    failing_since_.reset();
    return SetServes(true, "the health page answers");
  }
  if (!failing_since_.has_value()) failing_since_ = started_at;
  if (started_at - *failing_since_ < kToleratedFailure) return;
  SetServes(false,
            absl::StrCat("the health page does not give the expected response (HTTP ", result.response.status, ")"));
}

void ApplicationMonitor::SetServes(bool serves, const std::string& reason) {
  if (std::exchange(serves_, serves) == serves) return;
  LogInfo(absl::StrCat(serves ? "opening" : "closing", " port ", options_.port, ": ", reason));
  on_change_(serves);
}

}  // namespace jettyfleet
