#include "coordinator/probe/http_traffic_probe.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "coordinator/probe/answer_origin.h"

namespace jettyfleet {

HttpTrafficProbe::HttpTrafficProbe() = default;

HttpTrafficProbe::~HttpTrafficProbe() {
  if (run_ != nullptr) run_->Abandon();
  if (thread_.joinable()) thread_.join();
}

absl::Status HttpTrafficProbe::Start(const v1::TrafficDescription& description) {
  const MutexLock lock(mutex_);
  if (stopped_) return absl::FailedPreconditionError("the traffic probe has been stopped and cannot be restarted");
  if (run_ != nullptr) return absl::OkStatus();
  absl::StatusOr<TrafficSettings> settings = CheckTraffic(description);
  if (!settings.ok()) return settings.status();
  run_ = std::make_unique<TrafficRun>(*std::move(settings), window_);
  thread_ = std::thread([run = run_.get()] { run->Run(); });
  return absl::OkStatus();
}

void HttpTrafficProbe::EnterWindow(const std::string& window) {
  const MutexLock lock(mutex_);
  window_ = window;
  if (run_ != nullptr) run_->EnterWindow(window);
}

void HttpTrafficProbe::ReplaceUsers() {
  const MutexLock lock(mutex_);
  if (run_ != nullptr) run_->ReplaceUsers();
}

void HttpTrafficProbe::Reconnect(bool as_new_visitor) {
  const MutexLock lock(mutex_);
  if (run_ != nullptr) run_->Reconnect(as_new_visitor);
}

void HttpTrafficProbe::LimitRate(uint32_t requests_per_second) {
  const MutexLock lock(mutex_);
  if (run_ != nullptr) run_->LimitRate(requests_per_second);
}

void HttpTrafficProbe::Stop() {
  const MutexLock lock(mutex_);
  if (run_ == nullptr || stopped_) return;
  stopped_ = true;
  run_->StopSending();
}

std::vector<v1::TrafficSecond> HttpTrafficProbe::Seconds() const {
  const MutexLock lock(mutex_);
  return run_ == nullptr ? std::vector<v1::TrafficSecond>() : run_->Seconds();
}

TrafficView HttpTrafficProbe::Snapshot() const {
  const MutexLock lock(mutex_);
  return run_ == nullptr ? TrafficView() : run_->Snapshot();
}

namespace net = boost::asio;

namespace {

absl::Duration MonotonicNow() { return absl::FromChrono(std::chrono::steady_clock::now().time_since_epoch()); }

// Later than this is no busy machine, but one that was paused, or a process that was stopped.
constexpr absl::Duration kStandstill = absl::Seconds(1);

// For as long a name that nobody knows holds up the requests.
constexpr absl::Duration kNetworkPatience = absl::Seconds(5);
constexpr absl::Duration kNetworkPause = absl::Milliseconds(100);

std::chrono::steady_clock::time_point ToSteady(absl::Duration time) {
  return std::chrono::steady_clock::time_point(absl::ToChronoNanoseconds(time));
}

}  // namespace

TrafficRun::TrafficRun(TrafficSettings settings, const std::string& window)
    : settings_(std::move(settings)),
      io_(1),
      timer_(io_),
      address_(io_, settings_.url),
      tally_(settings_.virtual_users),
      seconds_(absl::Now(), MonotonicNow()),
      pace_(settings_.requests_per_second, MonotonicNow()) {
  for (std::size_t i = 0; i < settings_.virtual_users; ++i) {
    users_.push_back(std::make_unique<User>(io_, address_, settings_));
    idle_.push_back(i);
  }
  tally_.EnterWindow(window, MonotonicNow());
}

void TrafficRun::Run() {
  net::post(io_, [this] { Begin(MonotonicNow() + kNetworkPatience); });
  // Keeps the loop alive between the last answer and the next due time, and until StopSending.
  const auto work = net::make_work_guard(io_);
  io_.run();
}

void TrafficRun::Begin(absl::Duration latest) {
  address_.LookUp([this, latest] {
    // A look-up may take seconds itself.
    if (!stopping_ && MonotonicNow() < latest && !address_.HasRoute()) {
      timer_.expires_after(absl::ToChronoNanoseconds(kNetworkPause));
      timer_.async_wait([this, latest](boost::system::error_code) { Begin(latest); });
      return;
    }
    {
      const MutexLock lock(mutex_);
      sending_since_ = MonotonicNow();
      schedule_.emplace(*sending_since_, pace_.Rate());
    }
    if (stopping_) return FinishIfDone();
    SendDue();
  });
}

void TrafficRun::EnterWindow(const std::string& window) {
  const MutexLock lock(mutex_);
  tally_.EnterWindow(window, NoteTime());
}

absl::Duration TrafficRun::NoteTime() {
  const absl::Duration now = MonotonicNow();
  if (!awake_at_.has_value() || now - *awake_at_ < kStandstill) return now;
  tally_.StoodStill(*awake_at_, now);
  seconds_.StoodStill(*awake_at_, now);
  awake_at_ = now;
  stood_still_until_ = now;
  return now;
}

TrafficView TrafficRun::Snapshot() {
  const MutexLock lock(mutex_);
  TrafficView view = tally_.Snapshot(NoteTime());
  view.running = running_;
  view.users = user_counts_;
  if (sending_since_.has_value()) view.sending_for = MonotonicNow() - *sending_since_;
  return view;
}

std::vector<v1::TrafficSecond> TrafficRun::Seconds() {
  const MutexLock lock(mutex_);
  return seconds_.Rows(NoteTime());
}

void TrafficRun::ReplaceUsers() {
  net::post(io_, [this] {
    for (std::size_t i = next_half_; i < users_.size(); i += 2) users_[i]->is_to_go = true;
    next_half_ = 1 - next_half_;
  });
}

void TrafficRun::Reconnect(bool as_new_visitor) {
  net::post(io_, [this, as_new_visitor] {
    if (MonotonicNow() - reconnected_at_ < absl::Seconds(1)) return;
    reconnected_at_ = MonotonicNow();
    for (const auto& user : users_) user->is_to_reconnect = true;
    if (as_new_visitor) users_.front()->is_to_go = true;
  });
}

void TrafficRun::LimitRate(uint32_t requests_per_second) {
  const MutexLock lock(mutex_);
  pace_.SetLimit(requests_per_second);
}

void TrafficRun::StopSending() {
  net::post(io_, [this] {
    stopping_ = true;
    timer_.cancel();
    {
      const MutexLock lock(mutex_);
      NoteTime();
      awake_at_.reset();
    }
    FinishIfDone();
  });
}

void TrafficRun::WaitForDue() {
  {
    const MutexLock lock(mutex_);
    schedule_->SetRate(pace_.Rate());
    awake_at_ = schedule_->NextDue();
  }
  timer_.expires_at(ToSteady(schedule_->NextDue()));
  timer_.async_wait([this](boost::system::error_code) {
    if (!stopping_) SendDue();
  });
}

void TrafficRun::SendDue() {
  absl::Duration due;
  while (schedule_->TakeDue(MonotonicNow(), &due)) {
    std::string window;
    {
      const MutexLock lock(mutex_);
      NoteTime();
      if (due < stood_still_until_) continue;
      window = tally_.Due(due);
      seconds_.Due(due);
      if (idle_.empty()) {
        tally_.NotSent();
        seconds_.NotSent(due);
        continue;
      }
      tally_.Sent();
      seconds_.Sent(due);
    }
    const std::size_t user = idle_.front();
    idle_.pop_front();
    Send(user, due, window);
  }
  WaitForDue();
}

void TrafficRun::Send(std::size_t user, absl::Duration due, const std::string& window) {
  User& sender = *users_[user];
  if (std::exchange(sender.is_to_go, false)) sender.state = VirtualUser();
  if (std::exchange(sender.is_to_reconnect, false)) sender.connection.Close();
  // The route may be back by the time at which the request's failure is handled.
  is_cut_off_ = is_cut_off_ && address_.IsCutOff();
  sender.was_sent_without_route = is_cut_off_;
  const auto deadline = std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(settings_.timeout);
  const std::string cookies = sender.state.cookies.Header(settings_.TargetOf(sender.state.step), absl::Now());
  sender.connection.Send(sender.state.step, cookies, deadline,
                         [this, user, due, window, left = settings_.redirects_left](Answer answer) {
                           OnAnswer(user, due, window, left == settings_.redirects_left, std::move(answer));
                         });
}

void TrafficRun::OnAnswer(std::size_t user, absl::Duration due, const std::string& window, bool is_of_this_url,
                          Answer answer) {
  absl::Duration now;
  bool stood_still = false;
  {
    const MutexLock lock(mutex_);
    now = NoteTime();
    stood_still = due < stood_still_until_;
  }
  if (answer.failure.has_value()) is_cut_off_ = address_.IsCutOff();
  // A host without a network has no clients to speak for.
  const bool says_nothing =
      stood_still || (answer.failure.has_value() && (is_cut_off_ || users_[user]->was_sent_without_route));
  VirtualUser& sender = users_[user]->state;
  const bool has_wrong_status = !settings_.requests[sender.step].expected.AcceptsStatus(answer.status);
  const bool is_logged_out = sequence_.Receive(answer, absl::Now(), &sender);
  {
    const MutexLock lock(mutex_);
    user_counts_.resize(users_.size());
    ProbeUser& counts = user_counts_[user];
    counts.cookies = sender.cookies.Header(answer.target, absl::Now());
    ++counts.requests;
    if (!says_nothing && !answer.failure.has_value()) {
      ++counts.answers;
      counts.response_time += now - due;
      pace_.AddAnswer(now - due, now);
    } else if (!says_nothing && !is_logged_out) {
      ++counts.failures;
    }
  }
  if (says_nothing) {
    sender.step = 0;
    const MutexLock lock(mutex_);
    tally_.Forget(window);
    seconds_.Forget(due);
  } else if (is_logged_out) {
    const MutexLock lock(mutex_);
    tally_.Succeeded(window, user, due, now, SessionVerdict::kLost, /*node=*/"");
    seconds_.Succeeded(due, now);
  } else if (answer.failure.has_value()) {
    const MutexLock lock(mutex_);
    tally_.Failed(window, *answer.failure);
    if (!answer.mismatch.empty()) tally_.WrongResponse(window, has_wrong_status ? answer.status : 0, answer.mismatch);
    seconds_.Failed(due, *answer.failure);
  } else {
    CountResponse(user, due, now, window, is_of_this_url, answer);
  }
  idle_.push_back(user);
  FinishIfDone();
}

void TrafficRun::CountResponse(std::size_t user, absl::Duration due, absl::Duration now, const std::string& window,
                               bool is_of_this_url, const Answer& answer) {
  VirtualUser& sender = users_[user]->state;
  const SessionEvidence evidence = ReadEvidence(settings_, answer.body, std::string(sender.cookies.SessionValue()));
  const std::string instead = origin_.Instead(settings_, sender.step, answer, evidence);
  if (instead.empty()) {
    const SessionVerdict verdict = sequence_.Accept(answer, evidence, &sender);
    const MutexLock lock(mutex_);
    tally_.Succeeded(window, user, due, now, verdict, evidence.node);
    seconds_.Succeeded(due, now);
    return;
  }
  sender.step = 0;
  if (!origin_.has_answered()) FollowRedirect(answer, &settings_, &address_);
  const bool is_failure = origin_.has_answered() && is_of_this_url;
  const MutexLock lock(mutex_);
  tally_.AnsweredInstead(window, instead, now, is_failure);
  if (is_failure) {
    seconds_.Failed(due, RequestFailure::kNotApplication);
  } else {
    seconds_.AnsweredInstead(due, now);
  }
}

void TrafficRun::FinishIfDone() {
  if (!stopping_ || !schedule_.has_value() || idle_.size() < users_.size()) return;
  for (const auto& user : users_) user->connection.Close();
  {
    const MutexLock lock(mutex_);
    const absl::Duration now = MonotonicNow();
    tally_.Finish(now);
    seconds_.Finish(now);
    running_ = false;
  }
  io_.stop();
}

}  // namespace jettyfleet
