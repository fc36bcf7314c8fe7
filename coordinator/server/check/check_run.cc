#include "coordinator/server/check/check_run.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/check/input.h"
#include "coordinator/limits/time_limits.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostPaths = 256;
constexpr std::size_t kMostTexts = 32;

bool Marked(const v1::ResourceInspection& resource) {
  const auto is_marked = [](const v1::PathFact& path) { return path.marked(); };
  return absl::c_any_of(resource.paths(), is_marked) || absl::c_any_of(resource.release_directories(), is_marked);
}

bool LeftMarker(const v1::Inspection& inspection) {
  return std::any_of(inspection.resources().begin(), inspection.resources().end(), Marked);
}

std::string FileOf(const v1::TreeFact& tree, const v1::FileFact& file) {
  return file.path().empty() ? tree.root() : absl::StrCat(tree.root(), "/", file.path());
}

// Were there no affinity among two nodes, and chance decided, all would stay by chance once in 4096 times.
constexpr int kSessions = 4;
constexpr uint32_t kRequestsPerSession = 4;
constexpr absl::Duration kLongest = absl::Seconds(10);

bool IsFolder(const v1::TreeFact& tree) {
  return tree.error().empty() && (tree.files().empty() || !tree.files(0).path().empty());
}

bool IsConfigurationDirectory(const v1::ClusterDescription& description, const std::string& path) {
  return absl::c_any_of(description.resources(), [&path](const v1::ResourceDescription& resource) {
    return absl::c_any_of(resource.configuration(), [&path](const auto& entry) { return entry.second == path; });
  });
}

constexpr absl::Duration kDeadline = absl::Seconds(10);
// With every file read again: 100 GB from a disk of 400 MB/s.
constexpr absl::Duration kRehashDeadline = absl::Minutes(5);
// Longer than the looks that come after the marker.
constexpr absl::Duration kMarkerLife = absl::Minutes(1);

absl::Status Failure(const v1::ActionResult& result) {
  return absl::UnavailableError(result.message().empty() ? "its agent returned no result and no error message"
                                                         : result.message());
}

Inspections WhatCame(const std::map<std::string, HostLook>& hosts) {
  Inspections inspections;
  for (const auto& [node, look] : hosts) {
    if (look.inspection.ok()) inspections[node] = *look.inspection;
  }
  return inspections;
}

}  // namespace

std::string MarkerName(absl::string_view random, std::size_t index, absl::string_view node) {
  return absl::StrCat("jettyfleet-marker-", random, MarkerEnd(index, node));
}

v1::Inspect InspectOrder(const v1::ClusterDescription& description, bool rehash,
                         const std::vector<std::string>& targets) {
  v1::Inspect order;
  order.set_rehash(rehash);
  for (const v1::ResourceDescription& described : description.resources()) {
    v1::InspectedResource* const resource = order.add_resources();
    resource->set_resource(described.name());
    resource->set_unit(described.unit());
    std::set<std::string> paths(described.paths().local().begin(), described.paths().local().end());
    paths.insert(described.paths().shared().begin(), described.paths().shared().end());
    paths.insert(described.paths().volatile_().begin(), described.paths().volatile_().end());
    for (const std::string& target : targets) {
      const auto is_target = [&target](const auto& entry) { return entry.second == target; };
      if (absl::c_any_of(described.configuration(), is_target)) {
        paths.insert(target);
      } else if (!IsConfigurationDirectory(description, target)) {
        resource->add_targets(target);
      }
    }
    *resource->mutable_paths() = {paths.begin(), paths.end()};
    *resource->mutable_archives() = described.identity().archives();
    *resource->mutable_configuration() = described.identity().configuration();
    resource->set_store_address(described.sessions().store_address());
  }
  return order;
}

v1::LookForMarkers LookOrder(const v1::ClusterDescription& description, const Inspections& inspections,
                             const std::map<std::string, std::string>& markers, const std::string& node) {
  v1::LookForMarkers order;
  for (const auto& [other, marker] : markers) {
    const auto inspected = inspections.find(other);
    if (other != node && inspected != inspections.end() && LeftMarker(inspected->second)) order.add_markers(marker);
  }
  if (order.markers().empty()) return order;
  std::map<std::string, std::set<std::string>> marked;  // by resource
  for (const auto& [other, inspection] : inspections) {
    for (const v1::ResourceInspection& resource : inspection.resources()) {
      std::set<std::string>& paths = marked[resource.resource()];
      for (const v1::PathFact& path : resource.paths()) {
        // A described path that is read-only for the unit has its marker too, without `marked`.
        const bool is_described = path.source() == v1::PathFact::SOURCE_DESCRIPTION && path.exists() == v1::ANSWER_YES;
        if ((path.marked() || is_described) && paths.size() < kMostPaths) paths.insert(path.path());
      }
      const auto add = [&paths](const std::string& folder) {
        if (!folder.empty() && paths.size() < kMostPaths) paths.insert(folder);
      };
      for (const v1::PathFact& path : resource.release_directories()) add(path.marked() ? path.path() : "");
      for (const v1::TreeFact& archives : resource.archives()) {
        add(IsFolder(archives) ? archives.root() : archives.root().substr(0, archives.root().rfind('/')));
      }
      for (const v1::TreeFact& files : resource.configuration()) add(IsFolder(files) ? files.root() : "");
    }
  }
  for (const v1::ResourceDescription& described : description.resources()) {
    const std::set<std::string>& paths = marked[described.name()];
    if (paths.empty()) continue;
    v1::MarkedResource* const resource = order.add_resources();
    resource->set_resource(described.name());
    resource->set_unit(described.unit());
    *resource->mutable_paths() = {paths.begin(), paths.end()};
  }
  return order;
}

std::vector<std::string> DifferingConfiguration(const Inspections& inspections) {
  std::map<std::string, std::map<std::string, std::string>> digests;  // by file and node
  for (const auto& [node, inspection] : inspections) {
    for (const v1::ResourceInspection& resource : inspection.resources()) {
      for (const v1::TreeFact& tree : resource.configuration()) {
        for (const v1::FileFact& file : tree.files()) digests[FileOf(tree, file)][node] = file.sha256();
      }
    }
  }
  std::vector<std::string> differing;
  for (const auto& [file, by_node] : digests) {
    const bool same = by_node.size() == inspections.size() &&
                      std::all_of(by_node.begin(), by_node.end(),
                                  [&](const auto& entry) { return entry.second == by_node.begin()->second; });
    if (!same && differing.size() < kMostTexts) differing.push_back(file);
  }
  return differing;
}

std::vector<TrafficLook> LookAtTraffic(const std::vector<ReachQuestion>& questions, const std::atomic<bool>& stop) {
  std::vector<TrafficLook> looks;
  for (const ReachQuestion& question : questions) {
    TrafficLook look{question, AskUntilAllAnswer(question, stop), {}};
    // Where nobody answers there is no session either.
    const bool answered = look.reach.requests > look.reach.failures;
    const absl::Time end = absl::Now() + kLongest;
    for (int i = 0; answered && i < kSessions && !stop && absl::Now() < end; ++i) {
      WalkOrder order;
      order.traffic = question.traffic;
      order.urls = {question.traffic.url()};
      order.requests = kRequestsPerSession;
      order.longest = end - absl::Now();
      order.answerers = {question.nodes, question.node_of_server};
      look.sessions.push_back(WalkSession(order, stop));
    }
    looks.push_back(std::move(look));
  }
  return looks;
}

void CheckRun::Step(const ClusterView& view, absl::Time now) {
  if (phase_ == Phase::kBegin) Begin(view, now);
  if (!observed_) ObserveAll(view, now);
  while (phase_ != Phase::kOver && Gather(now)) {
    if (phase_ == Phase::kInspect && !abandoned_) {
      phase_ = Phase::kLook;
      BeginLook(view, now);
      BeginTexts(view, now);
    } else if (phase_ == Phase::kInspect || phase_ == Phase::kLook) {
      phase_ = Phase::kRemove;
      BeginRemove(view, now);
    } else {
      phase_ = Phase::kOver;
    }
  }
}

void CheckRun::Begin(const ClusterView& view, absl::Time now) {
  phase_ = Phase::kInspect;
  since_ = now;
  const auto connected =
      std::count_if(view.nodes.begin(), view.nodes.end(), [](const auto& node) { return node.second.connected; });
  v1::Action action;
  *action.mutable_inspect() = InspectOrder(view.description, order_.rehash, order_.targets);
  std::size_t index = 0;
  for (const auto& [node, host] : view.nodes) {
    HostLook& look = hosts_[node];
    look.inspection = absl::UnavailableError("its agent is not connected");
    look.sightings = look.inspection.status();
    const std::string marker = MarkerName(order_.marker_random, index++, node);
    // One node alone has nobody to share with.
    if (connected > 1) {
      action.mutable_inspect()->set_marker(marker);
      *action.mutable_inspect()->mutable_marker_life() =
          ToProto(kMarkerLife + (order_.rehash ? kRehashDeadline : kDeadline));
    }
    if (Issue(view, node, Purpose::kInspect, action, now) && connected > 1) markers_[node] = marker;
  }
  BeginBalancers(view, now);
}

void CheckRun::BeginBalancers(const ClusterView& view, absl::Time now) {
  v1::Action action;
  action.mutable_inspect()->set_balancer(true);
  for (const auto& [balancer, host] : view.load_balancers) {
    balancers_[balancer] = absl::UnavailableError("its agent is not connected");
    Issue(view, balancer, Purpose::kBalancer, action, now);
  }
}

void CheckRun::ObserveAll(const ClusterView& view, absl::Time now) {
  bool waiting = agents_.ObserveNodes(view, since_);
  for (const auto& [balancer, host] : view.load_balancers) {
    waiting |= agents_.ObserveBalancer(view.cluster, balancer, host, since_);
  }
  observed_ = !waiting || now >= since_ + std::max(kDeadline, InteractiveObservation(view.description));
}

void CheckRun::BeginLook(const ClusterView& view, absl::Time now) {
  const Inspections inspections = WhatCame(hosts_);
  for (const auto& [node, inspection] : inspections) {
    v1::Action action;
    *action.mutable_look_for_markers() = LookOrder(view.description, inspections, markers_, node);
    if (action.look_for_markers().markers().empty()) {
      hosts_[node].sightings =
          absl::FailedPreconditionError("no other node wrote a marker file for the shared-directory test");
      continue;
    }
    Issue(view, node, Purpose::kLook, std::move(action), now);
  }
}

void CheckRun::BeginTexts(const ClusterView& view, absl::Time now) {
  const Inspections inspections = WhatCame(hosts_);
  const std::vector<std::string> files = DifferingConfiguration(inspections);
  if (files.empty()) return;
  v1::Action action;
  *action.mutable_inspect() = InspectOrder(view.description, false);
  *action.mutable_inspect()->mutable_texts() = {files.begin(), files.end()};
  for (const auto& [node, inspection] : inspections) Issue(view, node, Purpose::kTexts, action, now);
}

void CheckRun::BeginRemove(const ClusterView& view, absl::Time now) {
  for (const auto& [node, marker] : markers_) {
    v1::Action action;
    action.mutable_remove_markers()->set_marker(marker);
    Issue(view, node, Purpose::kRemove, std::move(action), now);
  }
}

bool CheckRun::Issue(const ClusterView& view, const std::string& node, Purpose purpose, v1::Action action,
                     absl::Time now) {
  const absl::Duration time = purpose == Purpose::kInspect && order_.rehash ? kRehashDeadline : kDeadline;
  constexpr const char* kNames[] = {"inspect", "texts", "look", "remove", "balancer"};
  const std::string name = absl::StrCat(node, "/", kNames[static_cast<int>(purpose)]);
  const Flight flight{node, purpose, now, std::nullopt};
  const auto answered = [this, name](const v1::ActionResult& result) { flights_.at(name).answer = result; };
  if (!agents_.Look(view, node, order_.id, name, std::move(action), time, answered)) {
    Miss(flight, absl::UnavailableError("its agent is not connected"));
    return false;
  }
  flights_[name] = flight;
  return true;
}

bool CheckRun::Gather(absl::Time now) {
  for (auto flight = flights_.begin(); flight != flights_.end();) {
    if (!flight->second.answer.has_value()) {
      ++flight;
      continue;
    }
    NoteClock(*flight->second.answer, flight->second, now);
    Take(flight->second, *flight->second.answer);
    flight = flights_.erase(flight);
  }
  return flights_.empty();
}

void CheckRun::Take(const Flight& flight, v1::ActionResult result) {
  if (result.outcome() != v1::ActionResult::OUTCOME_DONE) return Miss(flight, Failure(result));
  switch (flight.purpose) {
    case Purpose::kBalancer:
      if (!result.inspection().has_balancer()) {
        return Miss(flight, absl::UnimplementedError("its agent is too old for this check; update it"));
      }
      balancers_[flight.node] = std::move(*result.mutable_inspection()->mutable_balancer());
      return;
    case Purpose::kInspect:
      if (!result.has_inspection()) return Miss(flight, Failure(result));
      hosts_[flight.node].inspection = std::move(*result.mutable_inspection());
      return;
    case Purpose::kTexts:
      for (v1::ResourceInspection& known : *hosts_[flight.node].inspection->mutable_resources()) {
        for (v1::ResourceInspection& read : *result.mutable_inspection()->mutable_resources()) {
          if (read.resource() == known.resource()) known.mutable_texts()->Swap(read.mutable_texts());
        }
      }
      return;
    case Purpose::kLook:
      hosts_[flight.node].sightings =
          std::vector<v1::MarkerSighting>(result.sightings().begin(), result.sightings().end());
      return;
    case Purpose::kRemove:
      return;
  }
}

void CheckRun::Miss(const Flight& flight, const absl::Status& why) {
  switch (flight.purpose) {
    case Purpose::kBalancer:
      balancers_[flight.node] = why;
      return;
    case Purpose::kInspect:
      hosts_[flight.node].inspection = why;
      hosts_[flight.node].sightings = why;
      return;
    case Purpose::kLook:
      hosts_[flight.node].sightings = why;
      return;
    case Purpose::kTexts:
      // The files are known to differ; how is what is missing then.
      LogWarning(absl::StrCat("check ", order_.id, ": texts from ", flight.node, ": ", why.message()));
      return;
    case Purpose::kRemove:
      LogWarning(absl::StrCat("check ", order_.id, ": marker ", markers_[flight.node], " on ", flight.node,
                              " was not removed; its agent will remove it: ", why.message()));
      return;
  }
}

void CheckRun::NoteClock(const v1::ActionResult& result, const Flight& flight, absl::Time now) {
  if (flight.purpose == Purpose::kBalancer) return;
  if (!result.has_began_at() || !result.has_ended_at()) return;
  // By our clock it began at `sent_at` or later, and ended by `now`.
  const absl::Duration most = FromProto(result.began_at()) - flight.sent_at;
  const absl::Duration least = FromProto(result.ended_at()) - now;
  HostLook& look = hosts_[flight.node];
  const bool first = !look.clock_least.has_value();
  const bool stepped = !first && (least > *look.clock_most || most < *look.clock_least);
  if (first || stepped) {
    // Of a clock that was set meanwhile nothing is known but what it has shown.
    look.clock_least = std::min(look.clock_least.value_or(least), least);
    look.clock_most = std::max(look.clock_most.value_or(most), most);
  } else {
    look.clock_least = std::max(*look.clock_least, least);
    look.clock_most = std::min(*look.clock_most, most);
  }
}

}  // namespace jettyfleet
