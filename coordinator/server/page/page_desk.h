// The page that people look at: who may, what each address shows, and when it has changed.
#ifndef JETTYFLEET_COORDINATOR_SERVER_PAGE_PAGE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_PAGE_PAGE_DESK_H_

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "common/tls/deny_list.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/http/http_server.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/stores.h"
#include "coordinator/page/address.h"
#include "coordinator/page/views.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"
#include "proto/page.pb.h"
#include "proto/schedule.pb.h"

namespace jettyfleet {

// How long an invitation can be taken.
inline constexpr absl::Duration kInvitation = absl::Minutes(1);
// However long the certificate is good for.
inline constexpr absl::Duration kLongestSession = absl::Hours(24 * 7);

// Who is signed in to the page.
// Core thread only. Sessions outlive the coordinator's process; of their secrets only digests are stored.
class PageSessions {
 public:
  explicit PageSessions(NoteStore& notes) : notes_(notes) {}

  // Reads those that are stored.
  absl::Status Open();

  // A word that SignIn takes once, within kInvitation. ResourceExhausted: too many have not been taken yet.
  absl::StatusOr<std::string> Invite(const v1::PageHolder& holder, absl::Time now);
  // The session's secret. NotFound: nobody was invited by that word, or it has been used, or it is too late.
  absl::StatusOr<std::string> SignIn(const std::string& word, absl::Time now);
  // nullptr: it is no session's, or that one is over.
  const v1::PageHolder* Find(const std::string& secret, absl::Time now) const;
  void End(const std::string& secret);

 private:
  void Forget(absl::Time now);

  NoteStore& notes_;
  std::map<std::string, std::pair<v1::PageHolder, absl::Time>> invited_;  // by digest; until when
  std::map<std::string, v1::PageHolder> sessions_;                        // by digest
};

// Owned by the Coordinator. Core thread only, but for Answer. It changes nothing but its own sessions.
class PageDesk {
 public:
  // As the client's requests are answered.
  struct Sources {
    std::function<absl::Status(const v1::GetStatusRequest&, v1::GetStatusResponse*)> status;
    std::function<absl::Status(const v1::ListOperationsRequest&, v1::ListOperationsResponse*)> operations;
    std::function<absl::Status(const std::string& id, v1::OperationReport*)> operation;  // with its seconds
    std::function<void(const v1::ListSchedulesRequest&, v1::ListSchedulesResponse*)> schedules;
    // Clusters that an operation has right now: what clients feel changes every second.
    std::function<std::vector<std::string>()> busy;
    // The access file allows `who` less than everything; and `strip` takes out what they may not look at. False: it is
    // all about that.
    std::function<bool(const std::string& who)> narrows;
    std::function<bool(const std::string& who, google::protobuf::Message*)> strip;
    // On which host the coordinator runs, and who could take over; empty: there is one host alone.
    std::function<std::string()> coordinator;
  };

  // `aside` makes the documents, which takes longer than the core has time.
  PageDesk(CoreLoop& core, CoreLoop& aside, DenyList& deny_list, const Journal& journal, NoteStore& notes,
           const Clock& clock, Sources sources)
      : core_(core),
        aside_(aside),
        deny_list_(deny_list),
        journal_(journal),
        sessions_(notes),
        clock_(clock),
        sources_(std::move(sources)) {}

  absl::Status Open() { return sessions_.Open(); }
  void Start() { Tick(); }

  // An address that signs `holder` in, once. `plain`: without TLS.
  absl::StatusOr<std::string> Invite(const v1::PageHolder& holder) {
    return sessions_.Invite(holder, clock_.WallNow());
  }
  void OnChanged(const std::string& cluster);

  // Any thread.
  void Answer(const HttpRequest& request, HttpServer::Answered answered);
  // Browsers reach it by HTTPS, so that its cookie goes nowhere else. Before anything is answered.
  void set_secure(bool secure) { secure_ = secure; }

 private:
  struct Listener {
    std::string session;
    HttpServer::Answered tell;
    std::shared_ptr<const std::atomic<bool>> gone;
  };
  using Answered = HttpServer::Answered;
  using Make = std::function<PageView()>;

  void Serve(const HttpRequest& request, const Answered& answered);
  void SignIn(const std::string& word, const Answered& answered);
  void Listen(const HttpRequest& request, const std::string& session, const Answered& answered);
  // Makes the document aside. `make` holds all that it needs.
  void Show(const std::string& who, Make make, const Answered& answered, unsigned status = 200);
  void ShowNotice(const std::string& who, const std::string& title, const std::string& text, const Answered& answered,
                  unsigned status);
  void Refuse(const std::string& who, const absl::Status& status, const Answered& answered);
  // Of a cluster that `who` may not look at.
  void Hide(const std::string& who, const Answered& answered);

  void ShowFleet(const std::string& who, const PageAddress& address, const Answered& answered);
  void ShowCluster(const std::string& who, const std::string& name, bool is_home_page, const Answered& answered);
  void ShowOperations(const std::string& who, const PageAddress& address, const Answered& answered);
  // Returns an empty status if the cluster is gone.
  v1::ClusterStatus StatusOfCluster(const std::string& who, const std::string& name) const;
  void ShowOperation(const std::string& who, const std::string& id, const Answered& answered);
  void SendReport(const std::string& who, const std::string& id, const Answered& answered);
  void ShowSchedules(const std::string& who, const Answered& answered);
  void ShowJournal(const std::string& who, const PageAddress& address, const Answered& answered);

  // nullptr: nobody is signed in there, or is shut out by now.
  const v1::PageHolder* HolderOf(const std::string& session);
  // The summaries of all clusters, read once a second at most.
  std::shared_ptr<const v1::GetStatusResponse> Fleet();
  RunningRollouts ReadRunningRollouts(const v1::GetStatusResponse& fleet) const;
  void Tick();

  CoreLoop& core_;
  CoreLoop& aside_;
  DenyList& deny_list_;
  const Journal& journal_;
  PageSessions sessions_;
  const Clock& clock_;
  const Sources sources_;
  bool secure_ = true;
  std::list<Listener> listeners_;
  std::set<std::string> changed_;
  std::shared_ptr<const v1::GetStatusResponse> fleet_;
  // These reports are read together with `fleet_`.
  std::shared_ptr<const RunningRollouts> rollouts_;
  absl::Duration fleet_at_ = -absl::InfiniteDuration();  // by the monotonic clock
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_PAGE_PAGE_DESK_H_
