// What people are told of without asking, in words. Pure.
#ifndef JETTYFLEET_COORDINATOR_NOTICE_NOTICES_H_
#define JETTYFLEET_COORDINATOR_NOTICE_NOTICES_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/report/operation_news.h"
#include "proto/notice.pb.h"
#include "proto/schedule.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

// nullopt: nobody is told, as of an operation that is taken up again, or of one of many that goes well.
std::optional<v1::Notice> NoticeOf(const OperationNews& news);
// Of one through many clusters that has begun or ended.
v1::Notice NoticeOf(const v1::FleetOperation& operation);
// Of a window in which no drill began; nullopt: its drills were told of.
std::optional<v1::Notice> NoticeOf(const std::string& cluster, const v1::ScheduleOpening& opening);
// Of what the coordinator itself cannot use, in the words of `jettyfleet status`.
v1::Notice NoticeOfTrouble(const std::string& trouble);

// An instance that has run for a while does not serve, by its own node's look: that does not pass as a start does.
bool HasSilentInstance(const ClusterView& view);

// What is wrong for as long as it is: each is told of once, however long that lasts. Owned by who tells.
class Conditions {
 public:
  // `told`: those that an earlier coordinator told of and that were not over.
  explicit Conditions(std::map<std::string, std::string> told) : told_(std::move(told)) {}

  // To be called for every cluster before News, at once or little by little. `held`: an operation has the cluster, and
  // its effects are none of this.
  void Judge(const ClusterView& view, bool held, absl::Time now);
  // What has begun or ended since the last call; to be called after `next_look`. What befalls many clusters at once is
  // one notice.
  std::vector<v1::Notice> News(absl::Time now);
  absl::Duration next_look() const { return next_look_; }

  // By key: the cluster it is about.
  const std::map<std::string, std::string>& told() const { return told_; }

 private:
  std::map<std::string, std::string> told_;
  std::map<std::string, absl::Time> changing_since_;  // by key: it is not as it was told
  std::map<std::string, v1::Notice> wrong_;           // by key; since the last News
  std::set<std::string> held_;                        // clusters; since the last News
  std::set<std::string> silent_;                      // the same, of those that have a silent instance
  absl::Duration next_look_;
};

// Of a node that somebody had taken out by hand, and has given back: what was told at its visit lasts until then.
v1::Notice NoticeOfReturn(const std::string& cluster, const std::string& node, const v1::MaintenanceFact& task);

// Tells, while operations run, which node is out of service just now and when it is back at the latest: for who would
// otherwise take it for an outage; and of a rollout that waits for a person.
// Owned by who tells. Another coordinator's begins anew: a visit may be told of twice, and its end once more.
class VisitNotices {
 public:
  // What has begun, been prolonged or ended since the last call with that operation.
  std::vector<v1::Notice> News(const Operation& operation, const ClusterView& view, absl::Time now);

 private:
  std::map<std::string, std::map<std::string, absl::Time>> told_;  // by operation and node: until when
  std::set<std::string> paused_;                                   // operations of which that was told
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_NOTICE_NOTICES_H_
