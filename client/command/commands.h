// The commands, one function each, and what a command line says to them. ExitCode says what each answer means.
#ifndef JETTYFLEET_CLIENT_COMMAND_COMMANDS_H_
#define JETTYFLEET_CLIENT_COMMAND_COMMANDS_H_

#include <google/protobuf/message.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/console.h"
#include "client/interrupt.h"
#include "client/session.h"
#include "common/pki/directory.h"
#include "common/random.h"
#include "proto/archive.pb.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"
#include "proto/route.pb.h"
#include "proto/standby.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

struct CheckArguments {
  bool rehash = false;
  bool diff = false;
  bool all = false;
  std::string only;  // an area or an id; empty: everything
  bool watch = false;
  absl::Duration interval = absl::Seconds(10);
  bool list = false;
  std::string explain;
};

struct EventsArguments {
  uint64_t after = 0;
  bool follow = false;
  std::optional<absl::Time> since;
  uint32_t last = 0;  // 0: as many as there are, or the usual number on a terminal
  bool details = false;
};

struct RouteArguments {
  bool take_over = false;
  v1::RouteDrainRequest drain;  // its times only
  // For shift.
  std::vector<uint32_t> steps;
  std::optional<absl::Duration> hold;
  uint32_t budget_failures = 0;
};

inline constexpr char kUsualAuthorityDirectory[] = "/etc/jettyfleet/authority";

struct PkiArguments {
  std::string directory = kUsualAuthorityDirectory;
  std::string replaced_directory;  // of the authority that it replaces
  std::string fleet;
  std::string role;
  std::string serial;
  std::string bundle;
  int authority_days = kAuthorityDays;
  int days = kCertificateDays;
  int within_days = 30;
  std::vector<std::string> dns_names;  // none: a renewal keeps those that the coordinator had
  std::vector<std::string> load_balancers;
  std::string haproxy_socket = "/run/haproxy/admin.sock";
};

// What --scenario names that is no scenario of a node; the spec's then stays unset.
enum class OtherScenario { kNone, kAll, kCoordinator };

// What was typed, by the names of the options; their help texts explain them. A command reads those that it has.
struct Arguments {
  std::string cluster;  // empty: the only one, or all
  std::string selector;
  std::string resource;
  std::string node;
  std::vector<std::string> nodes;
  std::string host;
  std::string schedule;
  std::string id;  // empty: the operation that runs, else the newest
  std::string earlier_id;
  std::string name;  // of an archive, or in a certificate
  std::string version;
  std::string why;
  std::string file;
  std::string out;
  std::string state;
  std::string since;
  std::string until;
  std::string url;
  absl::Duration wait;  // for other operations on the cluster, at most
  absl::Duration out_for;
  bool skip_smoke_test = false;
  bool force = false;
  bool is_full_backup = false;
  bool detach = false;
  bool dry_run = false;
  bool with_seconds = false;
  bool with_history = false;
  bool as_plugin = false;
  bool stored = false;  // the description that the coordinator has
  bool with_configuration = false;
  bool tells_changes = false;
  bool allow_disruption = false;
  bool cannot_go_back = false;
  bool reuse_version = false;
  v1::ReleaseKind release_kind = v1::RELEASE_KIND_UNSPECIFIED;
  OtherScenario other_scenario = OtherScenario::kNone;
  v1::DrillSpec drill;    // without cluster and reason
  v1::DrillSpec rollout;  // likewise
  v1::FleetSpec fleet;    // where one of them goes through many clusters
  v1::StandbyReport standby;
  CheckArguments check;
  EventsArguments events;
  RouteArguments route;
  PkiArguments pki;
};

// The session is open, except for commands that need no coordinator.
using CommandFunction = ExitCode (*)(Session& session, const Arguments& arguments);

// A request with those of the usual fields that its type has. Each has a new request id.
template <typename Request>
Request RequestOf(const Arguments& arguments) {
  Request request;
  if constexpr (requires { request.request_id(); }) request.set_request_id(RandomUuid());
  if constexpr (requires { request.cluster(); }) request.set_cluster(arguments.cluster);
  if constexpr (requires { request.node(); }) request.set_node(arguments.node);
  if constexpr (requires { request.schedule(); }) request.set_schedule(arguments.schedule);
  if constexpr (requires { request.operation_id(); }) request.set_operation_id(arguments.id);
  if constexpr (requires { request.name(); }) request.set_name(arguments.name);
  if constexpr (requires { request.version(); }) request.set_version(arguments.version);
  if constexpr (requires { request.why(); }) request.set_why(arguments.why);
  return request;
}

// Commands that look.

// Yes only when every cluster (or the named one) is healthy, and there is one. With `as_plugin` one line, and the exit
// code of a plugin for Icinga or Nagios: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.
ExitCode RunStatus(Session& session, const Arguments& arguments);
// All of them at a glance, or those with such labels; yes however they are.
ExitCode RunClusters(Session& session, const Arguments& arguments);
// Lists what runs where, in one cluster, in all, or in those with such labels.
ExitCode RunReleases(Session& session, const Arguments& arguments);
ExitCode RunDiscover(Session& session, const Arguments& arguments);
// Yes only when everything is as described.
ExitCode RunVerify(Session& session, const Arguments& arguments);
// Yes: everything that counts passed; where `only` is given, everything of it.
//
// With `watch` until Ctrl-C: the whole once, then what changes. A connection that is lost is made again; a coordinator
// that cannot be reached at first is an error. The exit code is then that of the last report.
ExitCode RunCheck(Session& session, const Arguments& arguments);
// With `follow`, a connection that is lost is made again and goes on after the last event that was printed, until
// Ctrl-C. A coordinator that cannot be reached at first is an error.
ExitCode RunEvents(Session& session, const Arguments& arguments);
ExitCode RunEvidenceList(Session& session, const Arguments& arguments);
ExitCode RunEvidenceShow(Session& session, const Arguments& arguments);
// `jettyfleet report`. Days as YYYY-MM-DD, in UTC as all times here; `until` is part of it, and empty: today.
ExitCode RunYear(Session& session, const Arguments& arguments);
ExitCode RunAccessTest(Session& session, const Arguments& arguments);
// `jettyfleet ui`: prints an address that signs the operator in to the coordinator's page.
ExitCode RunPage(Session& session, const Arguments& arguments);

// All clusters that match, with what `summary` leaves of them. An empty selector matches all, though there be none.
// Otherwise prints why not: kExitUsage where the selector cannot be read or matches nothing.
ExitCode ChooseClusters(Session& session, const std::string& selector, v1::GetStatusResponse* chosen);

// What only the coordinator knows, for the shells' completion.
enum class Asked { kNothing, kClusters, kNodes, kOperations, kArchives, kServedVersions };
// Asks once; what cannot be had is nothing. Archives are NAME:VERSION. If `cluster` is given, versions are its own.
std::vector<std::string> KnownWords(Session& session, Asked asked, const std::string& cluster);

// Commands about a cluster's description. They read `file` and check it here; usage errors name file, line and key.

// Yes: nothing is to be changed. No: something is, and it is shown. Refused: apply would not do it.
// `tells_changes`: kExitChanges where there is something to do.
ExitCode RunPlan(Session& session, const Arguments& arguments);
// Shows each step, until every instance is ready.
ExitCode RunApply(Session& session, const Arguments& arguments);
// Prints a description of what the cluster has, made by hand or not, whose plan is empty.
ExitCode RunDescribe(Session& session, const Arguments& arguments);
// Returns the description as YAML, with the remarks as comments above it.
std::string DescriptionWithRemarks(const v1::DescribeResponse& response);
// `describe --configuration`: writes what a node has, a folder for each place, as `archive push` takes them.
ExitCode RunDescribeConfiguration(Session& session, const Arguments& arguments);
// Needs no coordinator. `host` empty: the one configuration that all load balancers share.
ExitCode RunRenderHaproxy(Session& session, const Arguments& arguments);
ExitCode RunRenderNginx(Session& session, const Arguments& arguments);
ExitCode RunRenderApache(Session& session, const Arguments& arguments);

// Commands that give back what is in force.

// Of any kind of operation. An empty id: the drill or rollout that runs.
ExitCode RunAbort(Session& session, const Arguments& arguments);
// Yes only when everything of ours that was in force has been undone.
ExitCode RunRestore(Session& session, const Arguments& arguments);
// The same, and another coordinator's lock, too.
ExitCode RunRestoreAndUnlock(Session& session, const Arguments& arguments);

// Commands about the load balancers.

// Yes: the cluster, the nodes and every load balancer agree.
ExitCode RunRouteShow(Session& session, const Arguments& arguments);
// These show each step. Refused: a gate said no, or something else is under way.
ExitCode RunRouteApply(Session& session, const Arguments& arguments);
ExitCode RunRouteDrain(Session& session, const Arguments& arguments);
ExitCode RunRouteRestore(Session& session, const Arguments& arguments);
ExitCode RunRouteShift(Session& session, const Arguments& arguments);

// `jettyfleet node ...`.

// Has the node leave its cluster, drained, and returns once it may be switched off. `out_for`: how long it is expected
// to be out; nobody gives it back then but a person.
ExitCode RunNodeOut(Session& session, const Arguments& arguments);
// Yes once the node serves again and the cluster is as described.
ExitCode RunNodeBack(Session& session, const Arguments& arguments);

// `jettyfleet archive`: the archives that the coordinator keeps.

// The file is checked and hashed before anything is sent. What the coordinator has of it is not sent again, also after
// a break; a break is tried again a few times.
ExitCode RunArchivePush(Session& session, const Arguments& arguments);
ExitCode RunArchiveList(Session& session, const Arguments& arguments);
ExitCode RunArchiveRemove(Session& session, const Arguments& arguments);

// `jettyfleet drill ...`. Commands that take an id find by it whether it is of an operation through many clusters
// (common/operation_name.h).

// Starts it and, unless `detach`, watches it to its end. With `dry_run` shows what it would do; the exit code is then 4
// where the gate would refuse a node now.
ExitCode RunDrillStart(Session& session, const Arguments& arguments);
// Prints what drills there are; needs no coordinator.
ExitCode RunDrillScenarios(Session& session, const Arguments& arguments);
ExitCode RunDrillList(Session& session, const Arguments& arguments);
ExitCode RunDrillShow(Session& session, const Arguments& arguments);
ExitCode RunDrillWatch(Session& session, const Arguments& arguments);
// An empty id means no rollout here.
ExitCode RunDrillAbort(Session& session, const Arguments& arguments);
// The exit code is that of the drill's result.
ExitCode RunDrillReport(Session& session, const Arguments& arguments);
// What has changed from one drill to another. Empty ids: the newest one, and the last of its kind before it.
ExitCode RunDrillCompare(Session& session, const Arguments& arguments);

// The newest operations of `cluster`, or of all, the oldest of them first; `kind` is "drill", "rollout" or empty for
// both. Anything but yes: the error has been printed.
ExitCode ReadOperations(Session& session, const std::string& cluster, const std::string& kind,
                        v1::ListOperationsResponse* operations);

// Returns true if the rollout has ended after a failure in a way that lets an operator continue it.
bool HasPausedAfterFailure(const v1::OperationReport& rollout);

// Returns null if there is none. A catch-up may follow a paused rollout by itself, and nobody means to continue that,
// so it counts only while it runs, or if `with_catch_ups` is set.
const v1::OperationReport* NewestRollout(const v1::ListOperationsResponse& all, bool with_catch_ups);

// `jettyfleet rollout ...`.

// With a selector these two take every cluster whose labels match, side by side. Nothing is begun unless each would be
// taken.
ExitCode RunRolloutPlan(Session& session, const Arguments& arguments);
ExitCode RunRolloutStart(Session& session, const Arguments& arguments);
ExitCode RunRolloutList(Session& session, const Arguments& arguments);
ExitCode RunRolloutHistory(Session& session, const Arguments& arguments);
// Says which rollout a command means without an id. If there are several clusters and none is named, kToStop and
// kToResume mean the only rollout that is running or paused, and kDeploymentInEffect is refused.
enum class DefaultRollout { kNewestAnywhere, kToStop, kToResume, kDeploymentInEffect };
// Runs a command that takes a rollout's id, and chooses the rollout if the id is empty.
ExitCode RunOnRollout(Session& session, Arguments arguments, DefaultRollout choice, CommandFunction run);
// Begins the rollout that takes that one back and, unless `detach`, watches it to its end.
ExitCode RunRolloutRollback(Session& session, const Arguments& arguments);
// It rests before its next node, or goes on with it.
ExitCode RunRolloutPause(Session& session, const Arguments& arguments);
ExitCode RunRolloutResume(Session& session, const Arguments& arguments);

// Drills and rollouts through many clusters.

// Starts `operation` through all clusters that match, or only shows its waves.
ExitCode RunFleetStart(Session& session, const Arguments& arguments, const v1::DrillSpec& operation, bool only_plan);
// Text for the end of a list of operations; empty where there are none, or none can be asked for.
std::string FleetList(Session& session, bool rollouts);

// `jettyfleet schedule ...` and `notify test`.

ExitCode RunScheduleList(Session& session, const Arguments& arguments);
ExitCode RunScheduleHistory(Session& session, const Arguments& arguments);
ExitCode RunSchedulePause(Session& session, const Arguments& arguments);
// No where nothing was paused or at rest.
ExitCode RunScheduleResume(Session& session, const Arguments& arguments);
ExitCode RunScheduleNow(Session& session, const Arguments& arguments);
// No where somebody could not be told.
ExitCode RunNotifyTest(Session& session, const Arguments& arguments);

// Commands about the coordinator itself.

// Takes a copy of the coordinator's journal to `file`, mode 0600, which must not be there yet. It gets its name when
// all of it is on the disk and is what the coordinator has checked; until then it is FILE.partial.
ExitCode RunBackup(Session& session, const Arguments& arguments);
// On the coordinator's host, which needs no running coordinator. The work is the coordinator's program's, which knows
// the journal: `program`, found beside this one. `state_directory` empty: as in the coordinator's settings.
ExitCode RunRestoreBackup(const Console& console, const std::string& program, const std::string& file,
                          const std::string& state_directory);
// Where the coordinator's program is: in the folder of this one.
std::string CoordinatorProgram();
// `drill start --scenario coordinator`: has another host take over and, unless `detach`, waits until it runs there.
ExitCode RunTakeover(Session& session, const Arguments& arguments);
// For jettyfleet-standby alone: tells what the host says of itself, and prints the host from which it is to take over
// now, if it is to.
ExitCode RunStandbyReport(Session& session, const Arguments& arguments);

// `jettyfleet pki ...`: the fleet's certificates. Their sessions are not open.

ExitCode RunPkiInit(Session& session, const Arguments& arguments);
ExitCode RunPkiIssue(Session& session, const Arguments& arguments);
// No when the certificate in `file` is not valid now.
ExitCode RunPkiShow(Session& session, const Arguments& arguments);
// A host file (common/pki/host_file) for each; nothing is issued where one of them could not be.
ExitCode RunPkiHosts(Session& session, const Arguments& arguments);
// What the authority has issued, the newest of everybody last.
ExitCode RunPkiList(Session& session, const Arguments& arguments);
// New certificates for everybody whose own ends soon.
ExitCode RunRenew(Session& session, const Arguments& arguments);
// Both change the authority's list first, then tell the coordinator all that stands in it, as whoever holds the
// authority's key. kExitUnreachable: the coordinator has not confirmed it, and goes on as before.
ExitCode RunDeny(Session& session, const Arguments& arguments);
ExitCode RunAllow(Session& session, const Arguments& arguments);

// Starting an operation once nobody else is changing the cluster, and following one to its end.

// Shows the live view until the operation has ended, then its report; the exit code is that of its result. Ctrl-C
// leaves: the operation goes on, and what to type next is said; the exit code is then "no", since nothing is known of
// the result. `interrupts` is made by the caller before the first call, so that no signal is lost in between. An empty
// id: the running one, else the newest. An id may be that of an operation through many clusters.
ExitCode WatchOperation(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                        const std::string& id);

// Returns the exit code of an operation on many clusters. It is refused if every cluster that it came to refused it.
ExitCode ExitCodeOf(const v1::FleetOperation& operation);

// Prints what has begun, by the coordinator's `response`, and how to follow and to stop it.
ExitCode TellBegun(const Session& session, const google::protobuf::Message& response, const std::string& id,
                   const v1::DrillSpec& spec);

// The client watches what has begun to its end, or, with `detach`, only tells of it.
template <typename Response>
ExitCode FollowOrTell(Session& session, InterruptWatch& interrupts, const v1::DrillSpec& spec, const Response& response,
                      bool detach) {
  if (detach) return TellBegun(session, response, response.operation_id(), spec);
  return WatchOperation(session, interrupts, spec.cluster(), response.operation_id());
}

// Calls `start` once; again where it was refused while another operation had the cluster, as soon as that has ended,
// for `longest` at most. Says for whom it waits. The status of the last call.
grpc::Status StartInTurn(Session& session, InterruptWatch& interrupts, const std::string& cluster,
                         absl::Duration longest, const std::function<grpc::Status()>& start);

// Repeats `ask` while the coordinator says that other rollouts come first, until `end` at most.
grpc::Status AskUntilItsTurn(Session& session, InterruptWatch& interrupts, absl::Time end,
                             const std::function<grpc::Status(bool waits)>& ask);

// Does the same for a rollout, which starts after those with an earlier `requested_at`. It also waits for a coordinator
// that restarts, and prints the answer's warnings.
grpc::Status StartRolloutInTurn(Session& session, InterruptWatch& interrupts, v1::StartRolloutRequest request,
                                absl::Duration longest, v1::StartRolloutResponse* response);

// Converts a time of this host's clock to the coordinator's, whose `status` has just arrived.
google::protobuf::Timestamp CoordinatorTimeOf(absl::Time local, const v1::ClusterStatus& status);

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
  if (!status.ok()) return session.FailToStart(status, look);
  return FollowOrTell(session, interrupts, spec, response, arguments.detach);
}

// Has an operation through many clusters pause, go on or stop; `words` say that it was taken note of.
template <typename Request, typename Response>
ExitCode TellFleet(Session& session, Rpc<WaveStub, Request, Response> rpc, const Arguments& arguments,
                   const std::string& words) {
  return session.Change(rpc, RequestOf<Request>(arguments), kUsual, "jettyfleet status",
                        [&](const Response& response) { return session.PrintLine(response, words); });
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMMAND_COMMANDS_H_
