// HAProxy's servers, as its admin socket on this host tells them.
#ifndef JETTYFLEET_AGENT_OBSERVE_LB_OBSERVER_H_
#define JETTYFLEET_AGENT_OBSERVE_LB_OBSERVER_H_

#include <sys/types.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "agent/haproxy/admin_socket.h"
#include "agent/haproxy/configuration.h"
#include "agent/loop.h"
#include "agent/observe/after_all.h"
#include "agent/observe/moved_connections.h"
#include "agent/observe/server_observer.h"
#include "proto/observation.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// What HAProxy counted some minutes ago, so that what is usual is known when an operation begins.

// Owned by who reads HAProxy, again and again; 21 counts of each server that was read last.
class ClientHistory {
 public:
  static constexpr absl::Duration kLooksBack = absl::Minutes(5);
  static constexpr absl::Duration kCountsEvery = absl::Seconds(15);

  // Remembers the counts, and gives each fact an earlier one to tell what is usual: since when there were the most
  // errors for as many requests, at least a minute ago. What began shortly before an operation does not come of it.
  void Add(absl::Time now, std::vector<v1::LbServerFact>* facts);

 private:
  struct Count {
    absl::Time at;
    v1::ClientCount clients;
  };
  static const Count& Worst(const std::deque<Count>& counts, absl::Time now, const v1::ClientCount& clients);
  static v1::RecentRequests LastMinute(const std::deque<Count>& counts, absl::Time now, const v1::ClientCount& clients);

  std::map<std::pair<std::string, std::string>, std::deque<Count>> counts_;  // by backend and server
};

// Every server that HAProxy tells of.

// Every watched server, and without a node the others of their backends.
//
// Owned by HostObserver; loop thread only. HAProxy offers no events: it is asked every few seconds, and on request.
class LbObserver final : public ServerObserver {
 public:
  LbObserver(Loop& loop, std::string socket, std::function<void(v1::HostChange)> on_change,
             absl::Duration interval = absl::Seconds(5));

  void SetWatched(std::vector<v1::WatchedServer> servers) override;
  // Reads now; `done` after every watched server's fact has been passed on.
  void Read(std::function<void()> done) override;

  const std::vector<v1::LbServerFact>& servers() const override { return servers_; }

 private:
  void Begin();
  void TakeInfo(absl::StatusOr<std::string> text);
  void TakeStat(absl::StatusOr<std::string> csv);
  void TakeStates(std::vector<v1::LbServerFact> found, absl::StatusOr<std::string> text);
  // After a reload HAProxy's earlier process goes on with what its clients are in the middle of, and the one that
  // answers knows nothing of it: its connections count as well.
  absl::Status AddEarlier(std::vector<v1::LbServerFact>* found);
  // Either an error, or what was found.
  void End(const std::string& error, const std::vector<v1::LbServerFact>& found);
  // Servers of a watched backend that are watched for no node: somebody should know of them.
  void AddUnmapped(const std::vector<v1::LbServerFact>& found, std::vector<v1::LbServerFact>* now) const;
  // Adds what was passed on earlier and is not among `now`.
  void AddGone(const std::vector<v1::LbServerFact>& now, v1::HostChange* change);
  void ScheduleNext();

  Loop& loop_;
  AdminSocket socket_;
  const std::function<void(v1::HostChange)> on_change_;
  const absl::Duration interval_;
  std::vector<v1::WatchedServer> watched_;
  std::vector<v1::LbServerFact> servers_;
  std::set<std::pair<std::string, std::string>> passed_on_;  // backend and server
  ClientHistory clients_;
  MovedConnections moved_;
  pid_t answering_ = 0;         // HAProxy's process
  // That process was started with this configuration, which is empty if it could not be read.
  HaproxyConfiguration configuration_;
  std::vector<pid_t> earlier_;  // the others that there were when it first answered
  Readings readings_{[this] { Begin(); }};
  std::unique_ptr<Timer> next_;
};

// What HAProxy's `show stat` says of one server. Pure.

// Servers only, no frontends or backends; the administrative state comes from ReadAdminStates. Columns are found by
// their names in the header. InvalidArgument: no header, a needed column is missing, or a number is none.
absl::StatusOr<std::vector<v1::LbServerFact>> ParseShowStat(const std::string& csv);

// Sets admin_state, weights and address from `show servers state` (srv_admin_state's bits: 0x01 maint, 0x08 drain, and
// what is inherited).
// A server that is not in it keeps ADMIN_STATE_UNSPECIFIED. InvalidArgument: not that text.
absl::Status ReadAdminStates(const std::string& text, std::vector<v1::LbServerFact>* servers);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_LB_OBSERVER_H_
