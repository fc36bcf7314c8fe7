#include "coordinator/releases/release_events.h"

#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/history.h"

namespace jettyfleet {
namespace {

using Event = v1::ReleaseEvent;

// `rollback --to` takes a checksum of this length.
constexpr std::size_t kDigitsInRollbackName = 8;

std::string AuthorOf(const std::string& operation_id, const ClusterView& view) {
  for (const v1::Deployment& deployment : view.deployments) {
    if (deployment.operation_id() == operation_id) return deployment.who();
    if (deployment.has_rollback() && deployment.rollback().id() == operation_id) return deployment.rollback().who();
  }
  return "";
}

Event EventOfServedRelease(const v1::ReleaseHistory::Entry& entry, bool has_several_targets, const ClusterView& view) {
  const v1::RolloutPart& part = entry.part();
  Event event;
  event.set_kind(entry.operation_id().empty() ? Event::KIND_INSTALLED_BY_SITE
                 : entry.is_return()          ? Event::KIND_RESTORED
                                              : Event::KIND_DEPLOYED);
  // The site's own release is only noticed when a deployment replaces it.
  if (!entry.operation_id().empty()) *event.mutable_at() = entry.since();
  event.set_rollback_name(part.version().empty() ? part.sha256().substr(0, kDigitsInRollbackName)
                          : has_several_targets  ? absl::StrCat(part.name(), ":", part.version())
                                                 : part.version());
  event.set_by(AuthorOf(entry.operation_id(), view));
  event.set_operation_id(entry.operation_id());
  return event;
}

Event EventOfIncompleteDeployment(const v1::Deployment& deployment) {
  Event event;
  event.set_kind(IsUnderWay(deployment.state()) ? Event::KIND_UNDER_WAY
                 : deployment.is_partial()      ? Event::KIND_PARTIAL
                 : deployment.has_failed()      ? Event::KIND_FAILED
                                                : Event::KIND_STOPPED);
  if (deployment.has_ended_at()) *event.mutable_at() = deployment.ended_at();
  event.set_release(absl::StrJoin(deployment.parts(), " and ", [](std::string* out, const v1::RolloutPart& part) {
    absl::StrAppend(out, part.name(), " ", part.version());
  }));
  event.set_by(deployment.who());
  event.set_operation_id(deployment.operation_id());
  return event;
}

}  // namespace

std::vector<v1::ReleaseEvent> ListReleaseEvents(const ClusterView& view, const std::string& resource,
                                                absl::FunctionRef<std::string(const std::string&)> name_of) {
  std::vector<std::pair<absl::Time, Event>> timed;
  const auto& entries = HistoryOf(view, resource).entries();
  const bool has_several_targets = absl::c_any_of(
      entries, [&entries](const auto& entry) { return entry.part().target() != entries[0].part().target(); });
  for (const v1::ReleaseHistory::Entry& entry : entries) {
    Event event = EventOfServedRelease(entry, has_several_targets, view);
    event.set_release(entry.part().sha256().empty() ? "the site's own files" : name_of(entry.part().sha256()));
    timed.emplace_back(FromProto(entry.since()), std::move(event));
  }
  for (const v1::Deployment& deployment : view.deployments) {
    const bool has_reached_all = deployment.state() == v1::OPERATION_STATE_PASSED && !deployment.is_partial();
    if (deployment.resource() != resource || has_reached_all) continue;
    timed.emplace_back(IsUnderWay(deployment.state()) ? absl::InfiniteFuture() : FromProto(deployment.ended_at()),
                       EventOfIncompleteDeployment(deployment));
  }
  absl::c_stable_sort(timed, [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<Event> events;
  for (auto entry = timed.rbegin(); entry != timed.rend(); ++entry) events.push_back(std::move(entry->second));
  return events;
}

}  // namespace jettyfleet
