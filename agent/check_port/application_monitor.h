// Decides whether the application behind a check port serves.
#ifndef JETTYFLEET_AGENT_CHECK_PORT_APPLICATION_MONITOR_H_
#define JETTYFLEET_AGENT_CHECK_PORT_APPLICATION_MONITOR_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/check_port/health_page.h"
#include "agent/check_port/settings.h"
#include "common/file.h"

namespace jettyfleet {

struct CheckPortOptions {
  uint32_t port = 0;
  TcpAddress jetty;
  std::string directory;
};

// The application stops serving when one of its ports refuses a connection, or when its health page keeps failing.
// Silence changes nothing. A port that relays everything has no health page: the load balancer judges its own. This
// class follows the settings files, and runs on the thread of `io`.
class ApplicationMonitor {
 public:
  using Waiter = std::function<void(const HealthPageResult&)>;

  // `on_change` is first called when the ports have been tried once.
  ApplicationMonitor(boost::asio::io_context& io, CheckPortOptions options, std::function<void(bool serves)> on_change);

  // Returns null while the agent has written no settings.
  const CheckSettings* settings() const { return page_ == nullptr ? nullptr : &page_->settings(); }
  bool is_described() const { return settings_path_ == DescribedPortFile(options_.directory, options_.port); }
  CheckPortRelay relay() const { return RelayOf(options_.directory, options_.port); }
  const TcpAddress& jetty() const { return options_.jetty; }

  // Calls `waiter` with a current result, possibly at once, unless it has expired by then. Checks that come at almost
  // the same time share one request, which bounds the load on the application.
  void Check(const std::shared_ptr<Waiter>& waiter);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct SharedRequest {
    Time started_at;
    std::optional<HealthPageResult> result;
    std::vector<std::weak_ptr<Waiter>> waiters;
  };

  void Poll();
  void ReloadSettings();
  void TryPorts(std::vector<TcpAddress> addresses);
  void OnPortsAccept();
  void SchedulePoll();
  void RequestPage();
  void OnPage(const HealthPageResult& result, Time started_at);
  void SetServes(bool serves, const std::string& reason);

  boost::asio::io_context& io_;
  const CheckPortOptions options_;
  const std::function<void(bool)> on_change_;
  boost::asio::steady_timer timer_;
  std::string settings_path_;
  FileVersion settings_version_;
  std::shared_ptr<HealthPage> page_;
  std::shared_ptr<SharedRequest> latest_;
  std::optional<bool> serves_;
  bool port_refuses_ = false;
  // The result of a request that started before this time is out of date.
  Time observed_at_;
  std::optional<Time> failing_since_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CHECK_PORT_APPLICATION_MONITOR_H_
