#include "coordinator/probe/reach_check.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/http/cookie_jar.h"
#include "coordinator/probe/answer_origin.h"
#include "coordinator/probe/request_sequence.h"
#include "coordinator/probe/traffic_settings.h"
#include "coordinator/probe/traffic_tally.h"
#include "coordinator/probe/user_connection.h"
#include "coordinator/probe/user_session.h"

namespace jettyfleet {
namespace {

using SteadyClock = std::chrono::steady_clock;

void Count(SessionVerdict verdict, WalkAnswer* answer) {
  switch (verdict) {
    case SessionVerdict::kEstablished:
    case SessionVerdict::kKept:
      ++answer->kept;
      return;
    case SessionVerdict::kMoved:
      ++answer->moved;
      return;
    case SessionVerdict::kRegressed:
      ++answer->regressed;
      return;
    case SessionVerdict::kLost:
      ++answer->lost;
      return;
    case SessionVerdict::kUnknown:
      ++answer->unknown;
      return;
  }
}

constexpr uint32_t kMostRequestsPerNode = 12;
constexpr std::chrono::seconds kLongest(10);

std::string DescribeFailure(const Answer& answer) {
  if (!answer.mismatch.empty()) return answer.mismatch;
  return absl::StrCat(FailureName(*answer.failure), answer.detail.empty() ? "" : ": ", answer.detail);
}

struct NewClientResult {
  Answer last;       // the first that failed, or else the last
  std::string node;  // the first that was named
  uint32_t requests = 0;
};

// Sends the requests once, as a client that has no cookies yet.
NewClientResult SendAsNewClient(const Answerers& answerers, SteadyClock::time_point end, WaitingClient* client) {
  NewClientResult result;
  CookieJar jar;
  while (result.requests < client->settings.requests.size() && !result.last.failure.has_value()) {
    const std::size_t step = result.requests++;
    result.last = client->Send(step, jar.Header(client->settings.TargetOf(step), absl::Now()), end);
    for (const std::string& cookie : result.last.set_cookies) jar.Store(cookie, result.last.target, absl::Now());
    if (!result.node.empty()) continue;
    result.node = AnsweringNode(client->settings, answerers, result.last.body, std::string(jar.SessionValue()),
                                result.last.set_cookies);
  }
  return result;
}

// An agent notes requests to a tenth of a second, and takes those that repeat at one interval for health checks. Every
// second round therefore lasts twice as long as the others.
void PauseAfterRound(uint32_t round, absl::Duration took) {
  constexpr absl::Duration kShortestRound = absl::Milliseconds(110);
  absl::SleepFor(std::min(std::max(took, kShortestRound) * (round % 2 + 1) - took, absl::Seconds(2)));
}

bool AllHaveAnswered(const ReachQuestion& question, const ReachAnswer& so_far) {
  return std::all_of(question.nodes.begin(), question.nodes.end(),
                     [&so_far](const std::string& node) { return so_far.by_node.contains(node); });
}

}  // namespace

WalkAnswer WalkSession(const WalkOrder& order, const std::atomic<bool>& stop) {
  boost::asio::io_context io;
  std::vector<std::unique_ptr<WaitingClient>> places;
  for (const std::string& url : order.urls) {
    v1::TrafficDescription traffic = order.traffic;
    traffic.set_url(url);
    absl::StatusOr<TrafficSettings> settings = CheckTraffic(traffic);
    if (!settings.ok()) return {.usable = settings.status()};
    if (!order.host.empty()) settings->url.host_header = order.host;
    if (settings->tls != nullptr && order.asks_nodes) settings->tls->set_verify_mode(boost::asio::ssl::verify_none);
    places.push_back(std::make_unique<WaitingClient>(io, *std::move(settings)));
  }
  if (places.empty()) return {.usable = absl::InvalidArgumentError("there is no request to send")};
  WalkAnswer walked;
  VirtualUser user;
  std::set<std::size_t> steps_with_counter;
  const std::size_t steps = places.front()->settings.requests.size();
  RequestSequence sequence(steps);
  // A sequence is sent at least twice, so that each step meets a session.
  const std::size_t most = steps == 1 ? order.requests : std::max<std::size_t>(order.requests, 2 * steps);
  const auto end = SteadyClock::now() + absl::ToChronoMilliseconds(order.longest);
  while (!stop && walked.requests < most && SteadyClock::now() < end) {
    WaitingClient& place = *places[walked.requests % places.size()];
    ++walked.requests;
    const std::string cookies = user.cookies.Header(place.settings.TargetOf(user.step), absl::Now());
    const Answer answer = place.Send(user.step, cookies, end);
    if (sequence.Receive(answer, absl::Now(), &user)) {
      ++walked.lost;
      continue;
    }
    if (answer.failure.has_value()) {
      ++walked.failures;
      if (walked.first_failure.empty()) walked.first_failure = DescribeFailure(answer);
      continue;
    }
    const SessionEvidence evidence =
        ReadEvidence(place.settings, answer.body, std::string(user.cookies.SessionValue()));
    if (evidence.cookie.empty() && FollowRedirect(answer, &place.settings, &place.address)) {
      --walked.requests;
      continue;
    }
    if (evidence.counter.has_value()) {
      ++walked.counted;
      steps_with_counter.insert(user.step);
    } else if (!steps_with_counter.contains(user.step)) {
      ++walked.without_counter;
    }
    walked.nodes.push_back(
        AnsweringNode(place.settings, order.answerers, answer.body, evidence.cookie, answer.set_cookies));
    Count(sequence.Accept(answer, evidence, &user), &walked);
  }
  if (steps == 1 || steps_with_counter.empty()) walked.without_counter = 0;
  return walked;
}

ReachAnswer AskUntilAllAnswer(const ReachQuestion& question, const std::atomic<bool>& stop) {
  absl::StatusOr<TrafficSettings> settings = CheckTraffic(question.traffic);
  ReachAnswer result{.url = question.traffic.url(), .usable = settings.status()};
  if (!settings.ok()) return result;
  const Answerers answerers{question.nodes, question.node_of_server};
  const auto end = SteadyClock::now() + kLongest;
  boost::asio::io_context io;
  WaitingClient client(io, *std::move(settings));
  const uint32_t most = kMostRequestsPerNode * static_cast<uint32_t>(std::max<std::size_t>(question.nodes.size(), 1));
  uint32_t clients = 0;
  absl::Time round_began = absl::Now();
  while (!stop && clients < most && SteadyClock::now() < end && !AllHaveAnswered(question, result)) {
    const auto [answer, node, requests] = SendAsNewClient(answerers, end, &client);
    ++clients;
    result.requests += requests;
    if (answer.failure.has_value()) {
      ++result.failures;
      if (*answer.failure == RequestFailure::kLimited) ++result.limited;
      if (*answer.failure == RequestFailure::kTls) ++result.untrusted;
      if (result.first_failure.empty()) result.first_failure = DescribeFailure(answer);
      continue;
    }
    if (node.empty() && FollowRedirect(answer, &client.settings, &client.address)) {
      --clients;
      --result.requests;
    } else if (node.empty() && IsRedirect(answer)) {
      ++result.redirects;
      result.redirected = RedirectWords(answer);
    } else if (node.empty()) {
      ++result.nameless;
      if (!question.is_counted_by_nodes || result.nameless % question.nodes.size() != 0) continue;
      PauseAfterRound(result.nameless / question.nodes.size(), absl::Now() - round_began);
      round_began = absl::Now();
    } else {
      ++result.by_node[node];
    }
  }
  return result;
}

}  // namespace jettyfleet
