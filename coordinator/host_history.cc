#include "coordinator/host_history.h"

#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr char kNote[] = "coordinator-hosts";
constexpr int kMostHosts = 8;

}  // namespace

bool NoteStart(const std::string& host, const std::string& version, absl::Time now, v1::CoordinatorHosts* known) {
  auto* const hosts = known->mutable_hosts();
  if (!hosts->empty() && hosts->Get(0).host() == host) {
    hosts->Mutable(0)->set_version(version);
    return false;
  }
  const bool moved = !hosts->empty();
  hosts->erase(std::remove_if(hosts->begin(), hosts->end(), [&host](const auto& one) { return one.host() == host; }),
               hosts->end());
  v1::CoordinatorHost* const present = hosts->Add();
  present->set_host(host);
  present->set_version(version);
  *present->mutable_moved_at() = ToProto(now);
  std::rotate(hosts->pointer_begin(), hosts->pointer_end() - 1, hosts->pointer_end());
  if (hosts->size() > kMostHosts) hosts->DeleteSubrange(kMostHosts, hosts->size() - kMostHosts);
  return moved;
}

absl::StatusOr<HostHistory> RecordStart(const std::string& host, const std::string& version, absl::Time now,
                                        NoteStore& notes) {
  const auto stored = notes.Get(kNote);
  if (!stored.ok()) return stored.status();
  const std::string before = stored->value_or("");
  HostHistory history;
  if (!history.known.ParseFromString(before)) return absl::DataLossError("journal: its list of hosts cannot be read");
  history.moved = NoteStart(host, version, now, &history.known);
  const std::string after = history.known.SerializeAsString();
  if (after == before) return history;
  if (const absl::Status put = notes.Put(kNote, after); !put.ok()) return put;
  return history;
}

bool IsRunByPacemaker(const std::string& unit, const std::string& units) {
  return access(absl::StrCat(units, "/", unit, ".d/50-pacemaker.conf").c_str(), F_OK) == 0;
}

std::string WaitingUpgradeTrouble(absl::string_view replaced) {
  if (replaced.empty()) return "";
  return absl::StrCat(
      "newer version of ", replaced,
      " is installed but not running yet, because Pacemaker runs the coordinator; to switch to the new version, "
      "install it on the other host too and move the coordinator to that host: pcs resource move RESOURCE");
}

}  // namespace jettyfleet
