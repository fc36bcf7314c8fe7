#include "coordinator/claim/cluster_claims.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/operation_name.h"
#include "common/random.h"
#include "common/result_codes.h"
#include "coordinator/journal/records.h"

namespace jettyfleet {
namespace {

std::string Holds(const std::string& cluster, const Claimant& holder) {
  return absl::StrCat("cluster ", cluster, " is in use by ", OperationKindOf(holder.id), " ", holder.id, " (",
                      holder.who, ")");
}

}  // namespace

void ClusterClaims::Release::operator()(const std::string* cluster) const {
  claims->holders_.erase(claims->holders_.find(*cluster));
}

std::string ClusterClaims::InUse(const std::string& cluster) const {
  const auto held = holders_.find(cluster);
  if (held == holders_.end()) return "";
  const Claimant& holder = held->second;
  // An abort would leave a deployment's release in service, and `watch` names the right way to stop any rollout.
  if (holder.abort != nullptr && OperationKindOf(holder.id) == "rollout") {
    return absl::StrCat(Holds(cluster, holder), "; follow it with '", FollowCommand(cluster, holder.id), "'");
  }
  return absl::StrCat(Holds(cluster, holder),
                      holder.abort == nullptr ? "; it ends within about a minute, so try again then"
                                              : absl::StrCat("; follow it with '", FollowCommand(cluster, holder.id),
                                                             "' or abort it with '", AbortCommand(holder.id), "'"));
}

absl::StatusOr<ClusterClaims::Claim> ClusterClaims::Take(const std::string& cluster, Claimant claimant) {
  if (const auto held = holders_.find(cluster); held != holders_.end()) {
    NoteRefusal(cluster, claimant, Holds(cluster, held->second));
    return RefusalError(v1::RESULT_CODE_CLUSTER_IN_USE, InUse(cluster));
  }
  const auto taken = holders_.emplace(cluster, std::move(claimant)).first;
  return Claim(&taken->first, Release{this});
}

std::vector<std::string> ClusterClaims::Held() const {
  std::vector<std::string> clusters;
  for (const auto& [cluster, holder] : holders_) clusters.push_back(cluster);
  return clusters;
}

std::string ClusterClaims::HolderOf(const std::string& cluster) const {
  const auto held = holders_.find(cluster);
  return held == holders_.end() ? "" : held->second.id;
}

absl::Status ClusterClaims::Abort(const std::string& cluster, const std::string& id, const std::string& by) {
  for (const auto& [name, holder] : holders_) {
    if (holder.id != id || (!cluster.empty() && name != cluster)) continue;
    if (holder.abort == nullptr) {
      return absl::FailedPreconditionError(
          absl::StrCat(OperationKindOf(id), " ", id, " cannot be aborted; it ends within about a minute"));
    }
    // A copy: it may end at once, and take this entry with it.
    const std::function<void(const std::string&)> abort = holder.abort;
    abort(by);
    return absl::OkStatus();
  }
  return absl::NotFoundError(
      absl::StrCat("operation ", id, " is not running; 'jettyfleet events' shows what became of it"));
}

void ClusterClaims::NoteRefusal(const std::string& cluster, const Claimant& refused, const std::string& holder) {
  const std::string text = absl::StrCat(OperationKindOf(refused.id), " refused: ", holder);
  std::vector records{EventRecord({clock_.WallNow(), "", cluster, refused.who, refused.why}, "", text)};
  if (const absl::Status kept = journal_.Append(&records, RecordUse::kOrdinary); !kept.ok()) {
    LogWarning(absl::StrCat("a refusal could not be recorded: ", kept.message()));
  }
}

std::string NewOperationId(absl::string_view kind, absl::Time now) {
  return absl::StrCat(kind, "-", absl::FormatTime("%Y%m%d-%H%M%S", now, absl::UTCTimeZone()), "-", RandomHex(4));
}

}  // namespace jettyfleet
