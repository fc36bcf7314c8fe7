// What the page shows, by the same tables and words as the client's commands. Pure.
#ifndef JETTYFLEET_COORDINATOR_PAGE_VIEWS_H_
#define JETTYFLEET_COORDINATOR_PAGE_VIEWS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/page/fleet_row.h"
#include "proto/fleet.pb.h"
#include "proto/journal.pb.h"
#include "proto/operation.pb.h"
#include "proto/schedule.pb.h"

namespace jettyfleet {

struct PageView {
  std::string title;
  std::string content;  // HTML
  // The cluster whose changes it shows; "*": any; empty: it stays as it is.
  std::string follows;
};

// Every cluster, the worst first, as far as all words of `search` are in its row. `all` are summaries.
// `coordinator`: a line about its hosts, or empty.
PageView FleetPage(const v1::GetStatusResponse& all, const std::string& search, const std::string& coordinator,
                   const RunningRollouts& rollouts = {});
// With the newest operations on it.
PageView ClusterPage(const v1::ClusterStatus& cluster, const v1::ListOperationsResponse& operations, absl::Time now);
// This is the home page of a user who sees only one cluster. `coordinator` is as for FleetPage.
PageView OnlyClusterPage(const v1::GetStatusResponse& status, const v1::ListOperationsResponse& operations,
                         const std::string& coordinator, absl::Time now);
PageView OperationsPage(const v1::ListOperationsResponse& operations, absl::Time now);
// `cluster` has what the operation holds right now; `records` are its own.
PageView OperationPage(const v1::OperationReport& report, const v1::ClusterStatus& cluster,
                       const std::vector<v1::JournalRecord>& records, absl::Time now);
PageView SchedulesPage(const v1::ListSchedulesResponse& schedules);
// Whether somebody has to do with it, or it says how something went; the steps in between are the operation's own.
bool IsNews(const v1::JournalRecord& record);
// `records` in their order; those before `earlier` are on another page (0: there are none). An empty `cluster` stands
// for all.
PageView JournalPage(const std::vector<v1::JournalRecord>& records, const std::string& cluster, uint64_t earlier);
// Where there is nothing else to show, and why.
PageView NoticePage(const std::string& title, const std::string& text);

// The whole document. `who` is signed in; empty: nobody is.
std::string Document(const PageView& view, const std::string& who, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_VIEWS_H_
