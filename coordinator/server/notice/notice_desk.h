// Tells people: keeps each notice until it has arrived, and tries again.
#ifndef JETTYFLEET_COORDINATOR_SERVER_NOTICE_NOTICE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_NOTICE_NOTICE_DESK_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/journal/stores.h"
#include "coordinator/notice/notices.h"
#include "coordinator/server/desk.h"
#include "proto/notice.pb.h"

namespace jettyfleet {

class NoticeDesk : public Desk {
 public:
  struct Hands {
    // SendNotice: blocks, and is called on the thread beside the core's.
    std::function<absl::StatusOr<v1::NoticeAnswer>(const v1::Notice& notice)> send;
    // The operation that holds the cluster; empty: none does.
    std::function<std::string(const std::string& cluster)> holder;
    // This is AskForNotifyWarnings, and is called like `send`.
    std::function<std::vector<std::string>()> read_warnings = [] { return std::vector<std::string>(); };
  };
  using Tested = std::function<void(const absl::StatusOr<v1::NoticeAnswer>& answer)>;

  // `aside` is for sending alone: who receives may be slow. `fleet` and `coordinator_uuid` tell notices apart from
  // others'.
  NoticeDesk(const Desk& desk, CoreLoop& aside, NoteStore& notes, std::string fleet, std::string coordinator_uuid,
             Hands hands)
      : Desk(desk),
        aside_(aside),
        notes_(notes),
        fleet_(std::move(fleet)),
        coordinator_uuid_(std::move(coordinator_uuid)),
        hands_(std::move(hands)) {}

  // Reads what has not arrived yet.
  absl::Status Open();
  // Begins to look for conditions.
  void Start();

  // The cluster's view has changed.
  void OnChanged(const std::string& cluster);

  void Tell(std::optional<v1::Notice> notice);
  // Sends one at once; it is neither kept nor tried again.
  void Test(const std::string& who, Tested tested);

  // These are about notify.conf. They are read at the start, and then every minute until they are gone.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  struct Waiting {
    v1::Notice notice;
    absl::Duration again_at = -absl::InfiniteDuration();  // by the monotonic clock
    absl::Duration backoff;
  };

  // Instead of the look that is to come or under way.
  void LookIn(absl::Duration delay);
  // At the clusters that come after this one, a few at a time.
  void LookFrom(const std::string& after, uint64_t look);
  void TellNews();
  void ReadWarnings();
  // The oldest whose time has come.
  void SendNext();
  void OnAnswer(uint64_t number, const absl::StatusOr<v1::NoticeAnswer>& answer);
  void Forget(uint64_t number);
  // Of a visit that is over: told late, it would silence what follows.
  void ForgetBeginning(const v1::Notice& end);
  v1::Notice Complete(v1::Notice notice, const std::string& number) const;

  CoreLoop& aside_;
  NoteStore& notes_;
  const std::string fleet_;
  const std::string coordinator_uuid_;
  const Hands hands_;
  std::optional<Conditions> conditions_;
  std::map<uint64_t, Waiting> waiting_;  // by number, oldest first
  absl::Time looked_at_ = absl::InfinitePast();
  std::set<std::string> silent_;  // clusters with a silent instance
  uint64_t last_look_ = 0;
  bool looking_ = false;
  uint64_t last_number_ = 0;
  bool sending_ = false;
  std::string complaint_;  // the last that was logged
  std::vector<std::string> warnings_;
};

// The coordinator's side of the socket of jettyfleet-notify.
// Blocks until everybody was told or given up, `timeout` at most, or until `stop`. Unavailable: nobody listens at
// `socket`, or there was no answer; the message says what to look at.
absl::StatusOr<v1::NoticeAnswer> SendNotice(const std::string& socket, const v1::Notice& notice, absl::Duration timeout,
                                            const std::atomic<bool>& stop);

// Blocks like SendNotice. Returns nothing if jettyfleet-notify does not answer.
std::vector<std::string> AskForNotifyWarnings(const std::string& socket, absl::Duration timeout,
                                              const std::atomic<bool>& stop);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_NOTICE_NOTICE_DESK_H_
