// Keeps a summary of each ended drill and rollout for years, and reads them for the yearly report.
#ifndef JETTYFLEET_COORDINATOR_SERVER_YEAR_YEAR_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_YEAR_YEAR_DESK_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/journal/stores.h"
#include "coordinator/rpc/response_stream.h"
#include "coordinator/server/desk.h"
#include "proto/operation.pb.h"
#include "proto/year.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. The summaries are notes, by the month and second of their end.
class YearDesk : public Desk {
 public:
  // The report of an ended operation; an error where its records are gone.
  using Find = std::function<absl::Status(const std::string& id, v1::OperationReport* report)>;
  using Stream = ResponseStream<v1::ReadYearResponse>;

  YearDesk(const Desk& desk, HistoryStore& history, NoteStore& notes, std::string fleet, Find find)
      : Desk(desk), history_(history), notes_(notes), fleet_(std::move(fleet)), find_(std::move(find)) {}

  // Summarises what ended before there were summaries, or while none could be stored; a few at a time. Again each day.
  void Start();

  void OnEnded(const std::string& id);

  void Read(const v1::ReadYearRequest& request, const std::shared_ptr<Stream>& stream);

 private:
  struct Reading {
    v1::YearReport report;  // without clusters
    std::map<std::string, v1::ClusterYear> clusters;
    absl::CivilMonth month;  // to be read next
    std::shared_ptr<Stream> stream;
  };

  void CatchUp(std::shared_ptr<std::vector<KeptOperation>> operations, std::size_t next);
  absl::Status Summarise(const std::string& id);
  void RemoveOld();
  void ReadMonth(const std::shared_ptr<Reading>& reading);
  void Answer(const Reading& reading) const;
  // Since when there are summaries; the future where there are none.
  absl::StatusOr<absl::Time> Since() const;

  HistoryStore& history_;
  NoteStore& notes_;
  const std::string fleet_;
  const Find find_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_YEAR_YEAR_DESK_H_
