// Starting an operation once nobody else is changing the cluster, and following one to its end.
#ifndef JETTYFLEET_CLIENT_COMMAND_WATCH_OPERATION_H_
#define JETTYFLEET_CLIENT_COMMAND_WATCH_OPERATION_H_

#include <google/protobuf/message.h>

#include <functional>
#include <string>

#include "absl/time/time.h"
#include "client/command/commands.h"
#include "client/console.h"
#include "client/interrupt.h"
#include "client/session.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Shows the live view until the operation has ended, then its report; the exit code is that of its result. Ctrl-C
// leaves: the operation goes on, and what to type next is said; the exit code is then "no", since nothing is known of
// the result. `interrupts` is made by the caller before the first call, so that no signal is lost in between. An empty
// id: the running one, else the newest. An id may be that of an operation through many clusters.
ExitCode WatchOperation(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                        const std::string& id);

// Prints what has begun, by the coordinator's `response`, and how to follow and to stop it.
ExitCode TellBegun(const Session& session, const google::protobuf::Message& response, const std::string& id);

// The client watches what has begun to its end, or, with `detach`, only tells of it.
template <typename Response>
ExitCode FollowOrTell(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                      const Response& response, bool detach) {
  if (detach) return TellBegun(session, response, response.operation_id());
  return WatchOperation(session, interrupts, cluster, response.operation_id());
}

// Calls `start` once; again where it was refused while another operation had the cluster, as soon as that has ended,
// for `longest` at most. Says for whom it waits. The status of the last call.
grpc::Status StartInTurn(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                         absl::Duration longest, const std::function<grpc::Status()>& start);

// Asks once for a drill or rollout to begin.
template <typename Request, typename Response>
grpc::Status Begin(Session& session, Rpc<FleetStub, Request, Response> rpc, const v1::DrillSpec& spec,
                   Response* response) {
  auto request = RequestOf<Request>({});
  *request.mutable_spec() = spec;
  return session.Call(rpc, request, response);
}

// Starts a drill or rollout in its turn, then follows it or tells of it. `look` is FailMutation's.
template <typename Request, typename Response>
ExitCode StartOperation(Session& session, Rpc<FleetStub, Request, Response> rpc, const v1::DrillSpec& spec,
                        const Arguments& arguments, absl::string_view look) {
  // From here on Ctrl-C must not end the program between the start and the word on how to go on.
  InterruptWatch interrupts;
  Response response;
  const auto begin = [&] { return Begin(session, rpc, spec, &response); };
  const grpc::Status status = StartInTurn(session, interrupts, spec.cluster(), arguments.wait, begin);
  if (!status.ok()) return session.FailMutation(status, look);
  return FollowOrTell(session, interrupts, spec.cluster(), response, arguments.detach);
}

// Has an operation through many clusters pause, go on or stop; `words` say that it was taken note of.
template <typename Request, typename Response>
ExitCode TellFleet(Session& session, Rpc<WaveStub, Request, Response> rpc, const Arguments& arguments,
                   const std::string& words) {
  return session.Change(rpc, RequestOf<Request>(arguments), kUsual, "jettyfleet rollout list",
                        [&](const Response& response) { return session.PrintLine(response, words); });
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMMAND_WATCH_OPERATION_H_
