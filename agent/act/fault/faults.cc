#include "agent/act/fault/faults.h"

#include <algorithm>
#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "agent/act/cib/cib.h"
#include "agent/act/fault/control_group.h"
#include "agent/act/fault/packet_filter.h"
#include "agent/act/outcome.h"
#include "agent/addresses.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

// Not waiting for it: a JVM may take its time, and whatever else this agent has to undo must not wait for that.
std::vector<std::string> StopCommand(const std::string& unit) {
  return {"systemctl", "stop", "--no-block", absl::StrCat(unit, ".service")};
}

// DONE: systemd has taken the job. Order, here and for a kill: the unit, the gate, the note that it was begun, the act.
Task<v1::ActionResult> StopUnit(FaultHands& hands, v1::StopUnit act) {
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(hands.cib.tools(), act.unit());
  if (!unit.ok()) co_return Refused(unit.status());
  const v1::ActionResult begun = co_await BeginFault(hands, act.unit(), /*fenced=*/"");
  if (begun.outcome() != v1::ActionResult::OUTCOME_DONE) co_return begun;
  const CommandResult stopped = co_await hands.cib.tools().Run(StopCommand(act.unit()));
  if (stopped.Worked()) co_return Done();
  co_return WithoutEffect("systemctl stop", stopped);
}

// DONE: the main process was sent SIGKILL; it is one of the unit's control group, and was held on to by a pidfd.
Task<v1::ActionResult> KillUnit(FaultHands& hands, v1::KillUnit act) {
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(hands.cib.tools(), act.unit());
  if (!unit.ok()) co_return Refused(unit.status());
  const pid_t process = unit->main_process;
  const ControlGroup group(hands.options.paths, unit->control_group);
  if (process <= 1 || !group.Has(process)) {
    co_return Refused(absl::StrCat("the main process of ", act.unit(), ".service (", process,
                                   ") is not in its control group ", group.name()));
  }
  const v1::ActionResult begun = co_await BeginFault(hands, act.unit(), /*fenced=*/"");
  if (begun.outcome() != v1::ActionResult::OUTCOME_DONE) co_return begun;
  co_return ResultOf(SignalProcess(process, SIGKILL, [&] { return group.Has(process); }));
}

// The tag is for Pacemaker's own log and history.
std::vector<std::string> RebootCommand(const std::string& node) {
  return {"stonith_admin", absl::StrCat("--reboot=", node), "--tag=jettyfleet"};
}

// `stonith_admin --reboot`, which is all that `pcs stonith fence` runs, and which blocks until the
// fencing has succeeded or failed. REFUSED for this host itself: its agent would not live to tell.
Task<v1::ActionResult> FenceNode(FaultHands& hands, v1::FenceNode act) {
  if (act.node() == hands.options.node) {
    co_return Refused(absl::StrCat(act.node(), " is this host itself: ask the agent of another node"));
  }
  const v1::ActionResult begun = co_await BeginFault(hands, /*unit=*/"", act.node());
  if (begun.outcome() != v1::ActionResult::OUTCOME_DONE) co_return begun;
  const CommandResult fenced = co_await hands.cib.tools().Run(RebootCommand(act.node()));
  if (fenced.Worked()) co_return Done();
  co_return WithoutEffect("stonith_admin --reboot", fenced);
}

// No `default:` here and below: a fault that is carried out by nobody, or undone by nobody, does not compile.
Task<v1::ActionResult> CarryLeased(FaultHands& hands, HostFault fault, v1::Action action) {
  switch (fault) {
    case HostFault::kUnitFreeze:
      co_return co_await FreezeUnit(hands, action.freeze_unit());
    case HostFault::kPortBlackhole:
      co_return co_await BlackholePort(hands, action.blackhole_port());
    case HostFault::kPeerPartition:
      co_return co_await PartitionNode(hands, action.partition_node());
    case HostFault::kStoreOutage:
      co_return co_await BlockStore(hands, action.block_store());
    case HostFault::kDiskFull:
      co_return co_await FillDisk(hands, action.fill_disk());
  }
  co_return Failed("this agent does not support that fault");
}

// Of fields.cc's bound for partition_node.
constexpr size_t kMostPeers = 64;

std::vector<std::string> LinksCommand() { return {"corosync-cfgtool", "-n"}; }

// Empty: the line names no address in the expected place.
std::string PeerOf(absl::string_view line) {
  const size_t arrow = line.find("->");
  const size_t end = line.find(')', arrow == absl::string_view::npos ? 0 : arrow);
  if (arrow == absl::string_view::npos || end == absl::string_view::npos) return "";
  return CanonicalAddress(std::string(line.substr(arrow + 2, end - arrow - 2)));
}

// The peers' addresses in what `corosync-cfgtool -n` prints, on all links, each once, in the order of their first line.
// Unavailable: no link to any node is told of, or one not in this form. Source: Corosync 3.1.7, transport knet:
// "   LINK: 0 udp (10.99.0.11->10.99.0.12) enabled connected mtu: 1397". Pure.
absl::StatusOr<std::vector<std::string>> ParsePeers(absl::string_view text) {
  std::vector<std::string> peers;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripLeadingAsciiWhitespace(line);
    if (!absl::StartsWith(line, "LINK:")) continue;
    std::string peer = PeerOf(line);
    if (peer.empty()) {
      return absl::UnavailableError(absl::StrCat("corosync-cfgtool -n: no peer address in \"", OneLine(line), "\""));
    }
    if (std::count(peers.begin(), peers.end(), peer) == 0) peers.push_back(std::move(peer));
  }
  if (peers.empty()) return absl::UnavailableError("corosync-cfgtool -n shows no link to another node");
  if (peers.size() > kMostPeers) {
    return absl::UnavailableError(
        absl::StrCat("corosync-cfgtool -n shows ", peers.size(), " peers; at most ", kMostPeers, " can be cut off"));
  }
  return peers;
}

// Runs it. Unavailable also where Corosync does not.
Task<absl::StatusOr<std::vector<std::string>>> ReadPeers(Tools& tools) {
  const CommandResult result = co_await tools.Run(LinksCommand());
  if (!result.Worked()) {
    co_return absl::UnavailableError(absl::StrCat("corosync-cfgtool -n: ", WhyItFailed(result)));
  }
  co_return ParsePeers(result.out);
}

void Set(v1::Answer available, absl::string_view why, v1::FaultMean* mean) {
  mean->set_available(available);
  mean->set_why(OneLine(why));
}

// FailedPrecondition is a no; any other error is not knowing.
void TellMean(const absl::Status& status, v1::FaultMean* mean) {
  if (status.ok()) return Set(v1::ANSWER_YES, "", mean);
  Set(absl::IsFailedPrecondition(status) ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED, status.message(), mean);
}

}  // namespace

Task<v1::ActionResult> CarryFault(FaultHands& hands, v1::Action action) {
  if (const std::optional<ArmedFault> armed = ArmedBy(action); armed.has_value()) {
    co_return co_await CarryLeased(hands, armed->fault, std::move(action));
  }
  if (action.has_stop_unit()) co_return co_await StopUnit(hands, action.stop_unit());
  if (action.has_kill_unit()) co_return co_await KillUnit(hands, action.kill_unit());
  if (action.has_kill_daemon()) co_return co_await KillDaemon(hands, action.kill_daemon());
  if (action.has_fence_node()) co_return co_await FenceNode(hands, action.fence_node());
  co_return Failed("the action is not a fault");
}

Task<absl::Status> LiftFault(Tools& tools, HostPaths paths, v1::LeaseRecord record) {
  const std::optional<HostFault> fault = FaultOf(record.lease());
  if (!fault.has_value()) {
    co_return absl::DataLossError(absl::StrCat("lease ", record.lease().id(), " does not belong to a fault"));
  }
  switch (*fault) {
    case HostFault::kUnitFreeze:
      co_return ThawUnit(paths, record);
    case HostFault::kPortBlackhole:
    case HostFault::kPeerPartition:
    case HostFault::kStoreOutage:
      co_return co_await RemoveTable(tools, record.lease().id());
    case HostFault::kDiskFull:
      co_return EmptyDisk(paths, record);
  }
  co_return absl::DataLossError(
      absl::StrCat("lease ", record.lease().id(), " is for a fault that this agent cannot undo"));
}

Task<v1::ActionResult> AddInspectedMeans(Tools& tools, HostPaths paths, std::string state_dir,
                                         v1::ActionResult inspected, v1::ActionResult means) {
  v1::FaultMeans& told = *means.mutable_fault_means();
  if (inspected.inspection().resources_size() != 1) {
    const absl::Status unseen =
        absl::UnavailableError(absl::StrCat("the application's files were not inspected: ", inspected.message()));
    TellMean(unseen, told.mutable_store());
    TellMean(unseen, told.mutable_disk());
    co_return means;
  }
  const v1::ResourceInspection& seen = inspected.inspection().resources(0);
  const absl::StatusOr<std::vector<v1::StoreEndpoint>> stores = co_await FindStores(tools, seen);
  TellMean(stores.status(), told.mutable_store());
  if (stores.ok()) *told.mutable_stores() = {stores->begin(), stores->end()};
  const absl::StatusOr<std::string> disk = FindDisk(paths, state_dir, seen);
  TellMean(disk.status(), told.mutable_disk());
  if (disk.ok()) told.set_disk_mount_point(*disk);
  co_return means;
}

absl::StatusOr<std::vector<std::string>> FilesOfFaults() {
  const absl::StatusOr<std::vector<std::string>> mounts = LocalMounts();
  return mounts.ok() ? FindFillingFiles(*mounts) : mounts;
}

Task<v1::ActionResult> LookAtFaultMeans(Tools& tools, HostPaths paths, std::string node, v1::LookAtFaultMeans act) {
  v1::ActionResult result = Done();
  v1::FaultMeans& means = *result.mutable_fault_means();
  const absl::Status filter = co_await CheckPacketFilter(tools);
  // A program that cannot be started is not there.
  TellMean(absl::IsUnavailable(filter) ? absl::FailedPreconditionError(filter.message()) : filter,
           means.mutable_packet_filter());
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(tools, act.unit());
  if (!unit.ok()) {
    Set(v1::ANSWER_UNSPECIFIED, unit.status().message(), means.mutable_freezer());
  } else if (ControlGroup(paths, unit->control_group).HasFreezer()) {
    Set(v1::ANSWER_YES, "", means.mutable_freezer());
  } else {
    Set(v1::ANSWER_NO, absl::StrCat(unit->control_group, " has no cgroup.freeze: its processes would be sent SIGSTOP"),
        means.mutable_freezer());
  }
  if (unit.ok() && unit->stop_timeout.has_value()) *means.mutable_stop_timeout() = ToProto(*unit->stop_timeout);
  const absl::StatusOr<std::vector<std::string>> peers = co_await ReadPeers(tools);
  if (peers.ok()) {
    means.mutable_peers()->Assign(peers->begin(), peers->end());
  } else {
    means.set_peers_error(OneLine(absl::string_view(peers.status().message())));
  }
  const absl::Status starts = co_await CheckStartsAtBoot(tools);
  TellMean(starts, means.mutable_starts_at_boot());
  Cib cib(tools);
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) {
    Set(v1::ANSWER_UNSPECIFIED, document.status().message(), means.mutable_fencing());
    co_return result;
  }
  const absl::Status fencing = co_await CheckFencing(tools, *document, node);
  TellMean(fencing, means.mutable_fencing());
  co_return result;
}

}  // namespace jettyfleet
