#include <deque>
#include <set>
#include <string>
#include <utility>

#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kHistory = absl::Minutes(1);
constexpr absl::Duration kListAgainAfter = absl::Seconds(1);
constexpr uint32_t kUsualOnTerminal = 50;
// Further back than what is printed: units that stopped as a part of a visit are known by its beginning.
constexpr uint32_t kReadBack = 10;

// Nodes that an operation has out: their units stop and start, which its own events say.
class Visits {
 public:
  // False: the event is a part of a visit.
  bool IsNews(const v1::JournalRecord& event) {
    if (event.has_step_entered()) nodes_.emplace(event.cluster(), event.step_entered().node());
    if (event.has_node_ended()) nodes_.erase({event.cluster(), event.node_ended().report().node()});
    return !event.has_host_event() || !nodes_.contains({event.cluster(), event.host_event().host()});
  }

 private:
  std::set<std::pair<std::string, std::string>> nodes_;  // by cluster
};

// What people read, or all that the journal has.
std::string Line(const Session& session, const Arguments& arguments, const v1::JournalRecord& event, Visits* visits) {
  const Console& console = session.console();
  if (session.json()) return ToJsonLine(event);
  if (arguments.events.details || !console.terminal) return RenderEvent(event, console.colour);
  if (!visits->IsNews(event)) return "";
  return RenderBriefEvent(event, /*with_cluster=*/arguments.cluster.empty(), console.colour);
}

// One stream, printed as it comes. `last` is the cursor, moved on with every event.
grpc::Status PrintEvents(Session& session, const Arguments& arguments, InterruptWatch* interrupts, uint64_t* last,
                         bool* connected) {
  const Console& console = session.console();
  const EventsArguments& events = arguments.events;
  auto request = RequestOf<v1::ListEventsRequest>(arguments);
  request.set_after(*last);
  request.set_follow(events.follow);
  const bool is_usual = console.terminal && !session.json() && *last == 0 && !events.since.has_value();
  const uint32_t newest = events.last > 0 ? events.last : is_usual ? kUsualOnTerminal : 0;
  request.set_newest(events.follow ? newest : newest * kReadBack);
  const absl::Time since = events.since.value_or(absl::InfinitePast());
  if (events.since.has_value()) *request.mutable_since() = ToProto(since);
  std::deque<std::string> lines;  // that may be too many
  Visits visits;
  const auto take = [&](const v1::ListEventsResponse& response) {
    *connected = true;
    *last = response.event().sequence();
    if (FromProto(response.event().at()) < since) return;
    const std::string line = Line(session, arguments, response.event(), &visits);
    if (newest == 0 || events.follow) {
      console.out << line << std::flush;
    } else if (!line.empty()) {
      lines.push_back(line);
      if (lines.size() > newest) lines.pop_front();
    }
  };
  const absl::Duration usual = events.follow ? absl::InfiniteDuration() : kHistory;
  const grpc::Status status = session.Read(&FleetStub::ListEvents, request, usual, take, interrupts);
  for (const std::string& line : lines) console.out << line;
  console.out << std::flush;
  return status;
}

}  // namespace

ExitCode RunEvents(Session& session, const Arguments& arguments) {
  uint64_t last = arguments.events.after;
  bool connected = false;
  if (!arguments.events.follow) {
    const grpc::Status status = PrintEvents(session, arguments, nullptr, &last, &connected);
    return status.ok() ? kExitYes : session.Fail(status);
  }
  InterruptWatch interrupts;
  bool told = false;
  for (;;) {
    bool came = false;
    const grpc::Status status = PrintEvents(session, arguments, &interrupts, &last, &came);
    if (interrupts.interrupted()) return kExitYes;
    connected = connected || came;
    if (came) told = false;
    const bool lost = status.ok() || IsCoordinatorUnavailable(status);
    if (!lost || !connected) return session.Fail(status);
    if (!told) PrintError(session.console(), "lost the connection to the coordinator; retrying");
    told = true;
    if (session.PauseBeforeRetry(interrupts, kListAgainAfter)) return kExitYes;
  }
}

}  // namespace jettyfleet
