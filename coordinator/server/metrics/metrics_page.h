// GET /metrics: who may read it, and what it says.
#ifndef JETTYFLEET_COORDINATOR_SERVER_METRICS_METRICS_PAGE_H_
#define JETTYFLEET_COORDINATOR_SERVER_METRICS_METRICS_PAGE_H_

#include <functional>
#include <string>
#include <utility>

#include "common/tls/deny_list.h"
#include "coordinator/http/http_server.h"
#include "coordinator/journal/stores.h"
#include "coordinator/metrics/exposition.h"
#include "coordinator/server/desk.h"

namespace jettyfleet {

// Owned by the Coordinator. Core thread only, but for Answer.
class MetricsPage : public Desk {
 public:
  MetricsPage(const Desk& desk, DenyList& deny_list, NoteStore& notes, std::string fleet,
              std::function<v1::GetCoordinatorHostsResponse()> hosts)
      : Desk(desk), deny_list_(deny_list), notes_(notes), fleet_(std::move(fleet)), hosts_(std::move(hosts)) {}

  // Reads when the last backup was made.
  absl::Status Open();

  // Any thread.
  void Answer(const HttpRequest& request, HttpServer::Answered answered);

  void OnOperation(const OperationNews& news) { counts_.Count(news); }
  void OnBackup(absl::Time at);

 private:
  DenyList& deny_list_;
  NoteStore& notes_;
  const std::string fleet_;
  const std::function<v1::GetCoordinatorHostsResponse()> hosts_;
  OperationCounts counts_;
  absl::Time last_backup_ = absl::InfinitePast();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_METRICS_METRICS_PAGE_H_
