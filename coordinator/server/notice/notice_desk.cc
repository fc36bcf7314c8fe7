#include "coordinator/server/notice/notice_desk.h"

#include <google/protobuf/util/json_util.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/settings/notify_conf.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

// Clusters that are judged before others get a turn.
constexpr int kAtOnce = 50;
constexpr absl::Duration kFirstBackoff = absl::Seconds(10);
constexpr absl::Duration kLongestBackoff = absl::Minutes(10);
constexpr absl::Duration kGivenUpAfter = absl::Hours(24);
constexpr absl::Duration kWarningsInterval = absl::Minutes(1);
constexpr std::size_t kMostWaiting = 1000;

constexpr char kWaiting[] = "notice/";
constexpr char kTold[] = "told/";
constexpr char kLastNumber[] = "notices-counted";

// All of one length, so that the store has them in their order.
std::string KeyOf(uint64_t number) { return absl::StrCat(absl::Dec(number, absl::kZeroPad16)); }

// Why not everybody was told; empty: everybody was.
std::string Complaint(const absl::StatusOr<v1::NoticeAnswer>& answer) {
  if (!answer.ok()) return std::string(answer.status().message());
  std::vector<std::string> problems;
  if (!answer->error().empty()) problems.push_back(answer->error());
  for (const v1::NoticeResult& result : answer->results()) {
    if (!result.told()) problems.push_back(absl::StrCat(result.recipient(), ": ", result.error()));
  }
  return absl::StrJoin(problems, "; ");
}

constexpr std::size_t kMostAnswered = 64 << 10;
constexpr absl::Duration kLookAtStop = absl::Milliseconds(500);

absl::Status Unreachable(const std::string& socket, absl::string_view why) {
  return absl::UnavailableError(
      absl::StrCat("jettyfleet-notify at ", socket, ": ", why, "; run 'systemctl status jettyfleet-notify.socket'"));
}

// Returns 0 or an errno.
int Exchange(int fd, absl::string_view text, absl::Time until, const std::atomic<bool>& stop, std::string* answer) {
  while (!text.empty()) {
    const ssize_t sent = send(fd, text.data(), text.size(), MSG_NOSIGNAL);
    if (sent < 0) return errno;
    text.remove_prefix(static_cast<std::size_t>(sent));
  }
  if (shutdown(fd, SHUT_WR) < 0) return errno;
  char buffer[4096];
  for (;;) {
    const ssize_t got = recv(fd, buffer, sizeof buffer, 0);
    if (got < 0 && errno == EAGAIN && !stop && absl::Now() < until) continue;
    if (got < 0) return errno;
    if (got == 0) return 0;
    answer->append(buffer, std::min(static_cast<std::size_t>(got), kMostAnswered - answer->size()));
  }
}

absl::StatusOr<v1::NoticeAnswer> AskNotifier(const std::string& socket, const std::string& text, absl::Duration timeout,
                                             const std::atomic<bool>& stop) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  if (socket.size() >= sizeof address.sun_path) return Unreachable(socket, "the path is too long for a socket");
  std::memcpy(address.sun_path, socket.c_str(), socket.size());
  const UniqueFd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval longest = absl::ToTimeval(kLookAtStop);
  if (!fd.ok() || setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &longest, sizeof longest) < 0 ||
      setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &longest, sizeof longest) < 0 ||
      connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) < 0) {
    return Unreachable(socket, std::strerror(errno));
  }
  std::string answer;
  const int error = Exchange(fd.get(), text, absl::Now() + timeout, stop, &answer);
  if (error == EAGAIN) return Unreachable(socket, absl::StrCat("no answer within ", absl::FormatDuration(timeout)));
  if (error != 0) return Unreachable(socket, std::strerror(error));
  v1::NoticeAnswer parsed;
  if (answer.empty() || !google::protobuf::util::JsonStringToMessage(answer, &parsed).ok()) {
    return Unreachable(socket, "the program exited without responding; see journalctl -u 'jettyfleet-notify@*'");
  }
  return parsed;
}

}  // namespace

absl::Status NoticeDesk::Open() {
  const auto waiting = notes_.All(kWaiting);
  if (!waiting.ok()) return waiting.status();
  for (const auto& [key, value] : *waiting) {
    uint64_t number = 0;
    Waiting one{.backoff = kFirstBackoff};
    if (!absl::SimpleAtoi(key, &number) || !one.notice.ParseFromString(value)) {
      return absl::DataLossError(absl::StrCat("notice ", key, " cannot be read"));
    }
    waiting_.emplace(number, std::move(one));
    last_number_ = std::max(last_number_, number);
  }
  auto told = notes_.All(kTold);
  if (!told.ok()) return told.status();
  conditions_.emplace(*std::move(told));
  const auto counted = notes_.GetInt(kLastNumber);
  if (!counted.ok()) return counted.status();
  last_number_ = std::max(last_number_, static_cast<uint64_t>(counted->value_or(0)));
  return absl::OkStatus();
}

void NoticeDesk::Start() {
  LookIn(absl::ZeroDuration());
  ReadWarnings();
}

void NoticeDesk::ReadWarnings() {
  aside_.Post([this] {
    core_.Post([this, warnings = hands_.read_warnings()] {
      warnings_ = warnings;
      if (!warnings_.empty()) core_.PostAfter(kWarningsInterval, [this] { ReadWarnings(); });
    });
  });
}

void NoticeDesk::OnChanged(const std::string& cluster) {
  const auto view = registry_.clusters().find(cluster);
  if (view == registry_.clusters().end() || !HasSilentInstance(view->second)) {
    silent_.erase(cluster);
  } else if (silent_.insert(cluster).second && !looking_) {
    LookIn(absl::ZeroDuration());
  }
}

void NoticeDesk::LookIn(absl::Duration delay) {
  core_.PostAfter(delay, [this, look = ++last_look_] { LookFrom("", look); });
}

void NoticeDesk::LookFrom(const std::string& after, uint64_t look) {
  if (look != last_look_) return;
  looking_ = true;
  const auto& clusters = registry_.clusters();
  auto next = clusters.upper_bound(after);
  for (int looked = 0; next != clusters.end() && looked < kAtOnce; ++next, ++looked) {
    conditions_->Judge(next->second, !hands_.holder(next->first).empty(), clock_.WallNow());
  }
  if (next == clusters.end()) return TellNews();
  core_.Post([this, last = std::prev(next)->first, look] { LookFrom(last, look); });
}

void NoticeDesk::TellNews() {
  const std::map<std::string, std::string> before = conditions_->told();
  const absl::Time looked_at = std::exchange(looked_at_, clock_.WallNow());
  for (v1::Notice& notice : conditions_->News(looked_at_)) Tell(std::move(notice));
  // The clock was set back: since when something is wrong is counted anew.
  if (looked_at_ < looked_at) conditions_.emplace(std::map<std::string, std::string>(conditions_->told()));
  const std::map<std::string, std::string>& now = conditions_->told();
  NoteStore::Changes changes;
  for (const auto& [key, cluster] : now) {
    if (!before.contains(key)) changes[kTold + key] = cluster;
  }
  for (const auto& [key, cluster] : before) {
    if (!now.contains(key)) changes[kTold + key] = std::nullopt;
  }
  if (!changes.empty()) notes_.Change(changes).IgnoreError();
  SendNext();
  looking_ = false;
  LookIn(conditions_->next_look());
}

v1::Notice NoticeDesk::Complete(v1::Notice notice, const std::string& number) const {
  notice.set_id(absl::StrCat(coordinator_uuid_, "/", number));
  *notice.mutable_at() = ToProto(clock_.WallNow());
  notice.set_fleet(fleet_);
  return notice;
}

void NoticeDesk::Tell(std::optional<v1::Notice> notice) {
  if (!notice.has_value()) return;
  if (notice->kind() == "visit-ended") ForgetBeginning(*notice);
  const uint64_t number = ++last_number_;
  Waiting one{.notice = Complete(*std::move(notice), absl::StrCat(number)), .backoff = kFirstBackoff};
  // Numbers are never given twice, or the second would count as told.
  const absl::Status kept =
      notes_.Change({{kWaiting + KeyOf(number), one.notice.SerializeAsString()}, {kLastNumber, absl::StrCat(number)}});
  if (!kept.ok()) {
    LogWarning(
        absl::StrCat("a notification could not be stored, and is lost if the coordinator stops now: ", kept.message()));
  }
  waiting_.emplace(number, std::move(one));
  if (waiting_.size() > kMostWaiting) {
    LogWarning(absl::StrCat("more than ", kMostWaiting, " notifications are waiting; the oldest is dropped: ",
                            waiting_.begin()->second.notice.text()));
    Forget(waiting_.begin()->first);
  }
  SendNext();
}

void NoticeDesk::ForgetBeginning(const v1::Notice& end) {
  std::vector<uint64_t> late;
  for (const auto& [number, one] : waiting_) {
    const bool is_its = one.notice.kind() == "visit-began" && one.notice.operation() == end.operation() &&
                        one.notice.host() == end.host();
    if (is_its) late.push_back(number);
  }
  for (const uint64_t number : late) Forget(number);
}

void NoticeDesk::Forget(uint64_t number) {
  waiting_.erase(number);
  notes_.Remove(kWaiting + KeyOf(number)).IgnoreError();
}

void NoticeDesk::SendNext() {
  if (sending_) return;
  const absl::Duration now = clock_.MonotonicNow();
  const auto due =
      std::find_if(waiting_.begin(), waiting_.end(), [now](const auto& one) { return one.second.again_at <= now; });
  if (due == waiting_.end()) return;
  sending_ = true;
  aside_.Post([this, number = due->first, notice = due->second.notice] {
    core_.Post([this, number, answer = hands_.send(notice)] {
      sending_ = false;
      OnAnswer(number, answer);
      SendNext();
    });
  });
}

void NoticeDesk::OnAnswer(uint64_t number, const absl::StatusOr<v1::NoticeAnswer>& answer) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;
  const std::string complaint = Complaint(answer);
  if (complaint != complaint_ && !complaint.empty()) {
    LogWarning(absl::StrCat("some recipients could not be notified; retrying: ", complaint));
  }
  complaint_ = complaint;
  if (complaint.empty()) return Forget(number);
  Waiting& one = found->second;
  // Tried for long in this life, too: a clock that is wrong after a boot loses no notice.
  if (clock_.WallNow() - FromProto(one.notice.at()) > kGivenUpAfter && one.backoff == kLongestBackoff) {
    LogError(absl::StrCat("giving up after ", absl::FormatDuration(kGivenUpAfter),
                          "; some recipients did not receive this notification: ", one.notice.text()));
    return Forget(number);
  }
  one.again_at = clock_.MonotonicNow() + one.backoff;
  one.backoff = std::min(2 * one.backoff, kLongestBackoff);
}

void NoticeDesk::Test(const std::string& who, Tested tested) {
  v1::Notice notice;
  notice.set_kind("test");
  notice.set_severity("info");
  notice.set_text(absl::StrCat("test notification from jettyfleet, requested by ", who));
  notice = Complete(std::move(notice), absl::StrCat("test-", absl::ToUnixMicros(clock_.WallNow())));
  aside_.Post([this, notice, tested = std::move(tested)] {
    core_.Post([tested, answer = hands_.send(notice)] { tested(answer); });
  });
}

absl::StatusOr<v1::NoticeAnswer> SendNotice(const std::string& socket, const v1::Notice& notice, absl::Duration timeout,
                                            const std::atomic<bool>& stop) {
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(notice, &text).ok()) {
    return absl::InvalidArgumentError("a notification contains text that is not valid UTF-8");
  }
  return AskNotifier(socket, text, timeout, stop);
}

std::vector<std::string> AskForNotifyWarnings(const std::string& socket, absl::Duration timeout,
                                              const std::atomic<bool>& stop) {
  const v1::NoticeAnswer answer = AskNotifier(socket, kSettingsQuestion, timeout, stop).value_or(v1::NoticeAnswer());
  return {answer.warnings().begin(), answer.warnings().end()};
}

}  // namespace jettyfleet
