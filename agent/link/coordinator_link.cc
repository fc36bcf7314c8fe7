#include "agent/link/coordinator_link.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <deque>
#include <latch>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/mutex.h"

namespace jettyfleet {
namespace {

// Where the coordinator may be on another host: one without power does not refuse, and gRPC itself waits 20 s for it.
constexpr int kFirstConnectTimeoutMs = 3'000;
constexpr int kLongestConnectTimeoutMs = 20'000;

// It grows with the dials since the last welcome. The TLS handshake counts, too: a coordinator that thousands dial at
// once needs longer for each, and would never finish if all gave up and began anew.
int ConnectTimeoutMs(std::size_t dials, std::size_t coordinators) {
  const std::size_t doublings = std::min<std::size_t>(dials / (2 * coordinators), 3);
  return std::min(kFirstConnectTimeoutMs << doublings, kLongestConnectTimeoutMs);
}

}  // namespace

// One stream. The On... functions run on the queue's thread; they lock, move bytes and post. Send and Cancel are the
// loop's. One read and one write are in flight at most.
class CoordinatorLink::Stream final {
 public:
  Stream(CoordinatorLink& link, v1::AgentService::Stub& stub, std::size_t queue_limit)
      : link_(link), queue_limit_(queue_limit), call_(stub.PrepareAsyncSession(&context_, &link.queue_)) {
    call_->StartCall(&start_event_);
  }

  void Send(v1::AgentMessage message) {
    const MutexLock lock(mutex_);
    if (closed_) return;
    if (outgoing_.size() >= queue_limit_) {
      context_.TryCancel();
      return;
    }
    outgoing_.push_back(std::move(message));
    WriteNext();
  }

  void Cancel() { context_.TryCancel(); }

  // Until gRPC has given back all that it was handed. After Cancel that is at once.
  void WaitForEnd() const { given_back_.wait(); }

  std::string Peer() const { return context_.peer(); }

 private:
  void OnStarted(bool ok) {
    if (!ok) return Finish();
    {
      const MutexLock lock(mutex_);
      started_ = true;
      WriteNext();
    }
    call_->Read(&incoming_, &read_event_);
  }

  void OnReadDone(bool ok) {
    if (!ok) return Finish();
    link_.loop_.Post([this, message = incoming_] { link_.OnRead(this, message); });
    call_->Read(&incoming_, &read_event_);
  }

  void OnWriteDone(bool ok) {
    {
      const MutexLock lock(mutex_);
      writing_ = false;
      outgoing_.pop_front();
      closed_ = closed_ || !ok;
      WriteNext();
      if (!has_status_) return;
    }
    ReportEnd();
  }

  // There is nothing more to read: asks for the status.
  void Finish() {
    {
      const MutexLock lock(mutex_);
      closed_ = true;
    }
    call_->Finish(&status_, &status_event_);
  }

  void OnStatus() {
    {
      const MutexLock lock(mutex_);
      has_status_ = true;
      if (writing_) return;
    }
    ReportEnd();
  }

  void ReportEnd() {
    given_back_.count_down();
    // The loop destroys this stream then.
    link_.loop_.Post([this, status = status_] { link_.OnDone(this, status); });
  }

  void WriteNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!started_ || closed_ || writing_ || outgoing_.empty()) return;
    writing_ = true;
    call_->Write(outgoing_.front(), &write_event_);
  }

  CoordinatorLink& link_;
  const std::size_t queue_limit_;
  Event start_event_ = [this](bool ok) { OnStarted(ok); };
  Event read_event_ = [this](bool ok) { OnReadDone(ok); };
  Event write_event_ = [this](bool ok) { OnWriteDone(ok); };
  Event status_event_ = [this](bool) { OnStatus(); };
  std::latch given_back_{1};
  grpc::ClientContext context_;
  v1::CoordinatorMessage incoming_;
  grpc::Status status_;
  Mutex mutex_;
  std::deque<v1::AgentMessage> outgoing_ ABSL_GUARDED_BY(mutex_);  // the front is what is being written
  bool started_ ABSL_GUARDED_BY(mutex_) = false;
  bool writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;  // nothing more is written
  bool has_status_ ABSL_GUARDED_BY(mutex_) = false;
  const std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::AgentMessage, v1::CoordinatorMessage>> call_;
};

CoordinatorLink::CoordinatorLink(Loop& loop, Credentials credentials, Options options, Handlers handlers)
    : loop_(loop),
      credentials_(std::move(credentials)),
      options_(std::move(options)),
      handlers_(std::move(handlers)),
      backoff_(options_.first_backoff) {}

CoordinatorLink::~CoordinatorLink() {
  if (stream_ != nullptr) {
    stream_->Cancel();
    stream_->WaitForEnd();
  }
  queue_.Shutdown();
  if (queue_thread_.joinable()) queue_thread_.join();
}

void CoordinatorLink::Start() {
  queue_thread_ = std::thread([this] {
    void* event = nullptr;
    bool ok = false;
    while (queue_.Next(&event, &ok)) (*static_cast<Event*>(event))(ok);
  });
  Dial();
}

void CoordinatorLink::Dial() {
  redial_.reset();
  dialled_ = options_.coordinators[next_coordinator_ % options_.coordinators.size()];
  ++next_coordinator_;
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 10'000);
  // As patient as the coordinator is: thousands that dial anew because it stood still for a moment would keep it busy.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 15'000);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Measures the line whenever something comes, with a ping and a timer, for more throughput than this stream needs.
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 200);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 5'000);
  // Is the connect timeout as well.
  if (options_.coordinators.size() > 1) {
    arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, ConnectTimeoutMs(dials_, options_.coordinators.size()));
  }
  ++dials_;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // Clusters are reached directly; a proxy meant for the web must not see this.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(kMaxMessageBytes);
  arguments.SetMaxSendMessageSize(kMaxMessageBytes);
  channel_ = grpc::CreateCustomChannel(dialled_, credentials_(), arguments);
  stub_ = v1::AgentService::NewStub(channel_);
  stream_ = std::make_unique<Stream>(*this, *stub_, options_.queue_limit);
  v1::AgentMessage hello;
  *hello.mutable_hello() = handlers_.make_hello();
  stream_->Send(std::move(hello));
}

void CoordinatorLink::Send(v1::AgentMessage message) {
  if (welcomed_ && stream_ != nullptr) stream_->Send(std::move(message));
}

std::string CoordinatorLink::CoordinatorAddress() const {
  return welcomed_ && stream_ != nullptr ? AddressOfPeer(stream_->Peer()) : "";
}

void CoordinatorLink::Restart(const std::string& why) {
  LogWarning(absl::StrCat("ending the stream to coordinator ", dialled_, ": ", why));
  if (stream_ != nullptr) stream_->Cancel();
}

void CoordinatorLink::OnRead(Stream* stream, v1::CoordinatorMessage message) {
  if (stream != stream_.get()) return;
  if (message.has_welcome()) {
    if (welcomed_) return Restart("the coordinator sent a second welcome message on the same stream");
    welcomed_ = true;
    backoff_ = options_.first_backoff;
    dials_ = 0;
    last_problem_.clear();
    if (options_.coordinators.size() > 1) {
      const absl::Status watched = WatchHostOf(stream->Peer());
      if (!watched.ok()) {
        LogDebug(absl::StrCat("detecting a coordinator host failure will be slower: ", watched.message()));
      }
    }
    const std::string words =
        absl::StrCat("connected to coordinator ", dialled_, ", epoch ", message.welcome().epoch());
    LogInfo(words);
    handlers_.on_state(words);
    handlers_.on_welcome(message.welcome());
    return;
  }
  if (!welcomed_) return Restart("a message before the welcome");
  handlers_.on_message(message);
}

void CoordinatorLink::OnDone(Stream* stream, const grpc::Status& status) {
  if (stream != stream_.get()) return;
  const bool was_welcomed = welcomed_;
  welcomed_ = false;
  stream_.reset();
  const std::string problem = absl::StrCat("no connection to coordinator ", dialled_, ": ",
                                           status.ok() ? "it closed the connection" : status.error_message());
  // The same problem every few seconds is one line in the log.
  if (was_welcomed || problem != last_problem_) LogWarning(absl::StrCat(problem, "; retrying"));
  last_problem_ = problem;
  handlers_.on_state(problem);
  if (was_welcomed) handlers_.on_lost();
  // The others of the list are tried at once.
  const bool tried_all = next_coordinator_ % options_.coordinators.size() == 0;
  redial_ = loop_.After(
      tried_all ? backoff_ : options_.first_backoff, [this] { Dial(); }, absl::Milliseconds(50));
  if (tried_all) backoff_ = std::min(backoff_ * 2, options_.longest_backoff);
}

}  // namespace jettyfleet
