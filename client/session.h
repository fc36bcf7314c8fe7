// A command's connection to the coordinator, and the ways in which its answers and errors are told.
#ifndef JETTYFLEET_CLIENT_SESSION_H_
#define JETTYFLEET_CLIENT_SESSION_H_

#include <google/protobuf/message.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/status.h>

#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/console.h"
#include "client/coordinators.h"
#include "client/interrupt.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {

// How long an ordinary answer may take.
constexpr absl::Duration kUsual = absl::Seconds(10);

using FleetStub = v1::FleetService::Stub;
using WaveStub = v1::WaveService::Stub;

// A call of one of the coordinator's services, such as &FleetStub::GetStatus.
template <typename Stub, typename Request, typename Response>
using Rpc = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Response*);
// A call that is answered by a stream.
template <typename Stub, typename Request, typename Response>
using StreamRpc = std::unique_ptr<grpc::ClientReader<Response>> (Stub::*)(grpc::ClientContext*, const Request&);

// "jettyfleet: LINE", as one line.
void PrintError(const Console& console, absl::string_view line);
// The same, and returns `code`.
ExitCode FailWith(const Console& console, absl::string_view line, ExitCode code);
// The same of what somebody typed, or of a file on this host, and the exit code for that.
ExitCode FailUsage(const Console& console, absl::string_view line);

// Returns true if a call failed because the coordinator is unreachable, not ready or stopping, so that a later attempt
// may succeed. A caller that can cancel its own call has to check for that first.
bool IsCoordinatorUnavailable(const grpc::Status& status);

// Owned by the function that runs a command; one thread.
class Session {
 public:
  // Borrowed: `console` outlives it. Connects at the first call.
  Session(const Settings& settings, const Console& console);

  // Reads the certificates. Prints the error and returns its exit code; kExitYes when calls can be made.
  ExitCode Open();

  const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
  const Console& console() const { return console_; }
  const Settings& settings() const { return settings_; }
  Output output() const { return settings_.output; }
  bool json() const { return settings_.output == Output::kJson; }

  // Prints an answer: as JSON where that is asked for, or else `text`. Returns kExitYes.
  ExitCode Print(const google::protobuf::Message& response, const std::string& text) const;
  // The same with one line, which is made harmless.
  ExitCode PrintLine(const google::protobuf::Message& response, const std::string& line) const;
  // The same with what `render` makes of it for a terminal.
  template <typename Response>
  ExitCode Print(const Response& response, std::string (*render)(const Response& response, bool colour)) const {
    return Print(response, json() ? "" : render(response, console_.colour));
  }

  // Makes one call, and prints nothing. `usual` is Context's, here and below.
  template <typename Stub, typename Request, typename Response>
  grpc::Status Call(Rpc<Stub, Request, Response> rpc, const Request& request, Response* response,
                    absl::Duration usual = kUsual) const {
    if (grpc::Status known = CheckSafeguards(request); !known.ok()) return known;
    return (Stub(channel_).*rpc)(Context(usual).get(), request, response);
  }

  // Makes a call that only looks. The exit code is that of `then(response)`, or of Fail.
  template <typename Stub, typename Request, typename Response, typename Then>
  ExitCode Ask(Rpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual, Then then) const {
    Response response;
    const grpc::Status status = Call(rpc, request, &response, usual);
    return status.ok() ? then(response) : Fail(status);
  }

  // Asks, and prints the answer.
  template <typename Stub, typename Request, typename Response>
  ExitCode Show(Rpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual,
                std::string (*render)(const Response& response, bool colour)) const {
    return Ask(rpc, request, usual, [&](const Response& response) { return Print(response, render); });
  }

  // Makes a call that changes something. The exit code is that of `then(response)`, or of FailMutation.
  template <typename Stub, typename Request, typename Response, typename Then>
  ExitCode Change(Rpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual,
                  absl::string_view look, Then then) const {
    Response response;
    const grpc::Status status = Call(rpc, request, &response, usual);
    return status.ok() ? then(response) : FailMutation(status, look);
  }

  // Sends a request that begins an operation. Returns `then(response)` if it is accepted, and otherwise what
  // FailToStart returns.
  template <typename Stub, typename Request, typename Response, typename Then>
  ExitCode Start(Rpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual, absl::string_view look,
                 Then then) const {
    Response response;
    const grpc::Status status = Call(rpc, request, &response, usual);
    return status.ok() ? then(response) : FailToStart(status, look);
  }

  // Gives each message of a stream to `take`, until the stream ends or one of `interrupts` comes.
  template <typename Stub, typename Request, typename Response, typename Take>
  grpc::Status Read(StreamRpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual, Take take,
                    InterruptWatch* interrupts = nullptr) const {
    const auto take_all = [&take](Response& response) {
      take(response);
      return true;
    };
    return ReadWhile(rpc, request, usual, take_all, interrupts);
  }

  // Does the same, but cancels the stream as soon as `take` returns false.
  template <typename Stub, typename Request, typename Response, typename Take>
  grpc::Status ReadWhile(StreamRpc<Stub, Request, Response> rpc, const Request& request, absl::Duration usual,
                         Take take, InterruptWatch* interrupts = nullptr) const {
    if (grpc::Status known = CheckSafeguards(request); !known.ok()) return known;
    Stub stub(channel_);
    const auto context = Context(usual);
    if (interrupts != nullptr) interrupts->OnInterrupt([&context] { context->TryCancel(); });
    const auto stream = (stub.*rpc)(context.get(), request);
    bool wants_more = true;
    for (Response response; stream->Read(&response);) {
      wants_more = wants_more && take(response);
      if (!wants_more) context->TryCancel();
    }
    const grpc::Status status = stream->Finish();
    if (interrupts != nullptr) interrupts->OnInterrupt(nullptr);
    return status;
  }

  // For one call. The operator's --timeout, where there is one, comes before `usual`; absl::InfiniteDuration() for
  // streams that go on.
  std::unique_ptr<grpc::ClientContext> Context(absl::Duration usual) const;

  // Between two attempts of a call that could not be made: sleeps for `pause`, and then until the coordinator is
  // reached, for some seconds at most. Without that a channel that has lost its coordinator finds no other one: gRPC
  // goes on with connecting only while somebody waits for it. True: interrupted.
  bool PauseBeforeRetry(InterruptWatch& interrupts, absl::Duration pause) const;

  // Returns one line that says what is wrong, where, and what to do.
  std::string Explain(const grpc::Status& status) const;
  // Prints that line, and returns the exit code.
  ExitCode Fail(const grpc::Status& status) const;
  // For calls that change something: an answer that did not come does not mean that nothing was done; `look` is the
  // command that shows it.
  ExitCode FailMutation(const grpc::Status& status, absl::string_view look) const;
  // Reports a failed request to begin an operation, as FailMutation does. With `-o json`, it also prints a refusal and
  // its code as JSON.
  ExitCode FailToStart(const grpc::Status& status, absl::string_view look) const;

 private:
  ExitCode Dial(const std::shared_ptr<grpc::ChannelCredentials>& credentials);
  // Returns UNIMPLEMENTED if `request` has a safeguard that the coordinator would ignore.
  grpc::Status CheckSafeguards(const google::protobuf::Message& request) const;

  const Settings settings_;
  const Console& console_;
  std::shared_ptr<grpc::Channel> channel_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_SESSION_H_
