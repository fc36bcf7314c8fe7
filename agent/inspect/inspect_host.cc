#include "agent/inspect/inspect_host.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <future>
#include <memory>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "agent/addresses.h"
#include "agent/guarded/credentials.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/balancer/backends.h"
#include "agent/inspect/balancer/balancer_setup.h"
#include "agent/inspect/digest/as_pushed.h"
#include "agent/inspect/digest/digest_cache.h"
#include "agent/inspect/digest/tree_digest.h"
#include "agent/inspect/host/host_fact.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/jetty/masked_text.h"
#include "agent/inspect/jetty/session_stores.h"
#include "agent/inspect/path/path_inspection.h"
#include "agent/inspect/start_directories.h"
#include "agent/inspect/unit/java_process.h"
#include "agent/inspect/unit/unit_reader.h"
#include "agent/pacemaker/tool_facts.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "common/run_command.h"

namespace jettyfleet {
namespace {

struct Resource {
  const v1::InspectedResource* asked = nullptr;
  UnitState unit;
  JettyFacts jetty;
  std::vector<std::string> archives;
  std::vector<std::string> configuration;
  v1::ResourceInspection inspection;
  // Only paths: where releases go. They are marked as well, and as the host sees them: the unit need not write there.
  v1::ResourceInspection releases;
  UnitState on_host;
};

std::vector<std::string> Together(const std::vector<std::string>& found,
                                  const google::protobuf::RepeatedPtrField<std::string>& described) {
  std::set<std::string> all(found.begin(), found.end());
  all.insert(described.begin(), described.end());
  return {all.begin(), all.end()};
}

// What the links right below a deployment directory lead to elsewhere: a tree's digest takes a link by its text, and
// what is deployed is what it leads to. The links of a released tree lead to the site's data, which may differ.
std::vector<std::string> WithLinked(std::vector<std::string> roots, const std::vector<std::string>& deployments) {
  constexpr std::size_t kMostLinked = 1000;
  std::set<std::string> linked;
  std::error_code ignored;
  for (const std::string& root : roots) {
    const bool is_released_tree = std::filesystem::is_symlink(root, ignored) && !root.ends_with("/webapps") &&
                                  std::count(deployments.begin(), deployments.end(), root) == 0;
    for (auto entry = std::filesystem::directory_iterator(root, ignored);
         entry != std::filesystem::directory_iterator(); entry.increment(ignored)) {
      if (ignored || linked.size() >= kMostLinked) break;
      if (!entry->is_symlink(ignored)) continue;
      const std::filesystem::path target = std::filesystem::canonical(entry->path(), ignored);
      if (is_released_tree && target.extension() != ".war" && target.extension() != ".jar") continue;
      if (!ignored && !absl::StartsWith(target.string(), absl::StrCat(root, "/"))) linked.insert(target.string());
    }
  }
  roots.insert(roots.end(), linked.begin(), linked.end());
  return roots;
}

std::vector<WantedPath> WantedPaths(const v1::InspectedResource& asked, const JettyFacts& jetty) {
  std::vector<WantedPath> wanted;
  // First, so that it is known for one where the description names it as well.
  if (!jetty.session_store_directory.empty()) {
    wanted.push_back({jetty.session_store_directory, v1::PathFact::SOURCE_SESSION_STORE});
  }
  for (const std::string& path : asked.paths()) wanted.push_back({path, v1::PathFact::SOURCE_DESCRIPTION});
  for (const std::string& path : jetty.writable_paths) wanted.push_back({path, v1::PathFact::SOURCE_JETTY_BASE});
  return wanted;
}

// Returns the resolved paths of the deployed directories that have no WEB-INF. A marker would have to go into their top
// directory, where any change makes Jetty deploy them again.
std::set<std::filesystem::path> DeployedStaticDirectories(const JettyFacts& jetty) {
  std::error_code ignored;
  std::set<std::filesystem::path> directories;
  for (const std::string& deployments : jetty.deployment_directories) {
    for (const std::filesystem::path& entry : PathsIn(deployments, &ignored)) {
      const bool has_web_inf =
          std::filesystem::is_directory(std::filesystem::symlink_status(entry / "WEB-INF", ignored));
      if (has_web_inf || !std::filesystem::is_directory(entry, ignored)) continue;
      directories.insert(std::filesystem::canonical(entry, ignored));
    }
  }
  return directories;
}

MarkedUnit UnitToMark(const UnitState& unit, const std::set<std::filesystem::path>& static_directories,
                      v1::ResourceInspection* inspection) {
  MarkedUnit marked{&unit, inspection};
  for (v1::PathFact& fact : *inspection->mutable_paths()) {
    // Resolving a path whose file server has not answered would block.
    if (!fact.error().empty()) continue;
    std::error_code ignored;
    if (static_directories.contains(std::filesystem::canonical(fact.path(), ignored))) {
      marked.exempt_paths.insert(fact.path());
      fact.set_exempt_from_marker(true);
    }
  }
  return marked;
}

std::vector<WantedPath> ReleaseFolders(const Resource& resource) {
  std::error_code ignored;
  std::vector<WantedPath> folders;
  for (const std::string& target : resource.asked->targets()) {
    // A switch writes into a directory, and replaces a file or a link within its parent.
    if (std::filesystem::is_directory(target, ignored)) folders.push_back({target});
    if (!std::filesystem::is_directory(std::filesystem::symlink_status(target, ignored))) {
      folders.push_back({std::filesystem::path(target).parent_path().string()});
    }
  }
  for (const std::string& path : resource.archives) {
    const bool is_folder = std::filesystem::is_directory(path, ignored);
    folders.push_back({is_folder ? path : std::filesystem::path(path).parent_path().string()});
  }
  for (const std::string& path : resource.configuration) {
    if (std::filesystem::is_directory(path, ignored)) folders.push_back({path});
  }
  // The unit's mount namespace may show a directory read-only that a deployment writes to.
  for (const v1::PathFact& fact : resource.inspection.paths()) {
    if (fact.source() == v1::PathFact::SOURCE_DESCRIPTION && fact.writable() == v1::ANSWER_NO) {
      folders.push_back({fact.path()});
    }
  }
  return folders;
}

dev_t DeviceOf(const std::filesystem::path& path) {
  struct stat about = {};
  return stat(path.c_str(), &about) == 0 ? about.st_dev : 0;
}

// No marker covers a static directory that a link or a mount puts elsewhere, so `releases` has to show its mount. It
// has the links' destinations already. One that the description names under another path is left to the description.
void ListStaticDirectories(const std::set<std::filesystem::path>& directories, Resource* resource) {
  std::vector<WantedPath> mounted;
  for (const std::filesystem::path& directory : directories) {
    if (DeviceOf(directory) != DeviceOf(directory.parent_path())) mounted.push_back({directory.string()});
  }
  auto& releases = *resource->releases.mutable_paths();
  if (!mounted.empty()) {
    for (v1::PathFact& path : InspectPaths(mounted, resource->on_host)) {
      const auto is_same = [&path](const v1::PathFact& other) { return other.path() == path.path(); };
      if (std::none_of(releases.begin(), releases.end(), is_same)) *releases.Add() = std::move(path);
    }
  }
  std::error_code ignored;
  for (const v1::PathFact& described : resource->inspection.paths()) {
    if (!described.error().empty()) continue;
    const std::filesystem::path real = std::filesystem::canonical(described.path(), ignored);
    if (real == described.path() || !directories.contains(real)) continue;
    const auto is_real = [&real](const v1::PathFact& path) { return path.path() == real; };
    releases.erase(std::remove_if(releases.begin(), releases.end(), is_real), releases.end());
  }
}

std::vector<StoreAddress> Stores(const v1::InspectedResource& asked, const JettyFacts& jetty) {
  if (asked.store_address().empty()) return jetty.stores;
  return {ParseHostPort(asked.store_address(), jetty.sessions.store(), 0)};
}

Resource Begin(const MarkerOptions& options, const v1::InspectedResource& asked) {
  Resource resource;
  resource.asked = &asked;
  resource.unit = WithJavaProcess(ReadUnitOn(options.open_bus, asked.unit()));
  resource.jetty = ReadJetty(resource.unit);
  resource.archives = Together(resource.jetty.archive_roots, asked.archives());
  if (const FileRights rights(resource.jetty.user); rights.status().ok()) {
    resource.archives = WithLinked(std::move(resource.archives), resource.jetty.archive_roots);
  }
  resource.configuration = Together(resource.jetty.configuration_roots, asked.configuration());
  resource.inspection.set_resource(asked.resource());
  *resource.inspection.mutable_unit() = resource.unit.facts;
  *resource.inspection.mutable_runtime() = resource.jetty.runtime;
  *resource.inspection.mutable_sessions() = resource.jetty.sessions;
  for (v1::PathFact& path : InspectPaths(WantedPaths(asked, resource.jetty), resource.unit)) {
    *resource.inspection.add_paths() = std::move(path);
  }
  resource.on_host.unit = resource.unit.unit;
  resource.on_host.user = resource.unit.user;
  resource.on_host.group = resource.unit.group;
  for (v1::PathFact& path : InspectPaths(ReleaseFolders(resource), resource.on_host)) {
    // A path of the description may have to be shared, which only a marker of every node proves.
    const bool is_described = std::ranges::count(asked.paths(), path.path()) > 0;
    if (!is_described && IsOwnStartDirectory(path, resource.jetty.base)) continue;
    *resource.releases.add_paths() = std::move(path);
  }
  // These come last and get no marker: the application names them, and the unit's user may be root.
  if (asked.archives().empty()) {
    const std::vector<std::string>& found = resource.jetty.release_paths;
    resource.archives.insert(resource.archives.end(), found.begin(), found.end());
  }
  return resource;
}

// With the rights of Jetty's user, unless only an administrator has a say in where that root leads: who described it,
// or made each link on the way. `described`: the roots that are.
v1::TreeFact DigestFor(const JettyFacts& jetty, const google::protobuf::RepeatedPtrField<std::string>& described,
                       const std::string& root, const TreeLimits& limits, DigestCache* cache) {
  const bool named = std::find(described.begin(), described.end(), root) != described.end();
  const bool administrators = (named || jetty.administrators.count(root) > 0) && IsAdministratorsAlone(root);
  std::unique_ptr<const FileRights> rights;
  if (!administrators) rights = std::make_unique<const FileRights>(jetty.user);
  if (rights == nullptr || rights->status().ok()) return DigestTree(root, cache, limits);
  v1::TreeFact unread;
  unread.set_root(root);
  unread.set_error(std::string(rights->status().message()));
  return unread;
}

// What stands in this node's configuration and in no other's.
std::vector<std::string> OwnNames(const std::string& node, const Resource& resource) {
  std::vector<std::string> names = {node};
  const std::string& worker = resource.jetty.sessions.worker_name();
  if (!worker.empty()) names.push_back(absl::StrCat("workerName=", worker));
  for (const InterfaceAddress& own : InterfaceAddresses().value_or(std::vector<InterfaceAddress>())) {
    if (!own.is_loopback) names.push_back(own.text);
  }
  return names;
}

void Digest(const MarkerOptions& options, const v1::Inspect& asked, const TreeLimits& limits, DigestCache* cache,
            Resource* resource) {
  for (const std::string& root : resource->archives) {
    *resource->inspection.add_archives() = DigestFor(resource->jetty, resource->asked->archives(), root, limits, cache);
  }
  for (const std::string& root : resource->configuration) {
    v1::TreeFact* const tree = resource->inspection.add_configuration();
    *tree = DigestFor(resource->jetty, resource->asked->configuration(), root, limits, cache);
    TakeAsPushed(options.state_dir, tree);
  }
  if (asked.texts().empty()) return;
  const std::vector<std::string> names = OwnNames(options.node, *resource);
  const FileRights rights(resource->jetty.user);
  if (!rights.status().ok()) return;
  for (const std::string& path : asked.texts()) {
    v1::TextFact text = ReadMaskedText(path, resource->configuration, names);
    if (text.error().empty()) *resource->inspection.add_texts() = std::move(text);
  }
}

constexpr char kTooMuch[] = "omitted: the response would be too large";

// What `check` asks of the cluster beyond what agents watch: links, fail counts, constraints.

// The first line that says something, of what a failed program wrote.
std::string FirstLine(const CommandOutput& output) {
  for (const std::string* const text : {&output.err, &output.out}) {
    for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipWhitespace())) {
      return std::string(line.substr(0, 200));
    }
  }
  return "no word";
}

// On a thread of its own; here and now where the system has none left.
std::future<CommandOutput> Start(std::vector<std::string> argv, absl::Duration deadline) {
  const auto run = [argv = std::move(argv), deadline] { return RunCommand(argv, deadline); };
  try {
    return std::async(std::launch::async, run);
  } catch (const std::system_error&) {
    return std::async(std::launch::deferred, run);
  }
}

template <typename Fact>
void Take(absl::StatusOr<std::vector<Fact>> parsed, const CommandOutput& output, absl::string_view what,
          google::protobuf::RepeatedPtrField<Fact>* facts, std::vector<std::string>* problems) {
  if (!output.status.ok()) {
    problems->push_back(absl::StrCat(what, ": ", output.status.message()));
  } else if (!parsed.ok()) {
    problems->push_back(absl::StrCat(what, ": ", parsed.status().message()));
  } else {
    facts->Assign(parsed->begin(), parsed->end());
  }
}

// The ring, fail counts and constraints of an inspection; nothing where Corosync and Pacemaker's tools are not
// installed. Its `error` names fail counts and constraints that could not be read: then they are empty and unknown. The
// ring has an `error` of its own. Runs corosync-cfgtool, crm_mon and cibadmin side by side; each has `deadline`. Any
// thread.
v1::Inspection ReadClusterDetails(absl::Duration deadline) {
  std::future<CommandOutput> ring_output = Start({"corosync-cfgtool", "-s"}, deadline);
  // The same words as the agent's own observation: fail counts are in it.
  std::future<CommandOutput> status_output =
      Start({"crm_mon", "--one-shot", "--inactive", "--output-as", "xml"}, deadline);
  std::future<CommandOutput> cib_output = Start({"cibadmin", "--query"}, deadline);
  const CommandOutput ring = ring_output.get(), status = status_output.get(), cib = cib_output.get();
  v1::Inspection details;
  if (absl::IsNotFound(ring.status) && absl::IsNotFound(status.status)) return details;
  std::vector<std::string> problems;
  if (!ring.status.ok()) {
    details.mutable_ring()->set_error(std::string(ring.status.message()));
  } else {
    *details.mutable_ring() = ParseRingStatus(ring.out);
    if (!details.ring().error().empty() && ring.exit_code != 0) {
      details.mutable_ring()->set_error(
          absl::StrCat("corosync-cfgtool -s: exit code ", ring.exit_code, ": ", FirstLine(ring)));
    }
  }
  Take(ParseFailCounts(status.out), status, "fail counts", details.mutable_fail_counts(), &problems);
  if (cib.status.ok() && cib.exit_code != 0) {
    problems.push_back(absl::StrCat("constraints: cibadmin --query: exit code ", cib.exit_code, ": ", FirstLine(cib)));
  } else {
    Take(ParseConstraints(cib.out), cib, "constraints", details.mutable_constraints(), &problems);
  }
  details.set_error(absl::StrJoin(problems, "; "));
  return details;
}

}  // namespace

v1::ActionResult InspectHost(const MarkerOptions& options, const v1::Inspect& asked, absl::Time until) {
  v1::ActionResult result;
  v1::Inspection& inspection = *result.mutable_inspection();
  *inspection.mutable_observed_at() = ToProto(absl::Now());
  std::vector<std::string> problems;
  std::future<v1::Inspection> host = std::async(std::launch::async, [] { return ReadHost(); });
  std::future<v1::Inspection> cluster =
      std::async(std::launch::async, [] { return ReadClusterDetails(absl::Seconds(2)); });

  std::vector<Resource> resources;
  for (const v1::InspectedResource& resource : asked.resources()) resources.push_back(Begin(options, resource));
  std::vector<std::future<std::vector<v1::StoreFact>>> stores;
  for (const Resource& resource : resources) {
    stores.push_back(std::async(
        std::launch::async, [addresses = Stores(*resource.asked, resource.jetty)] { return ReachStores(addresses); }));
  }
  if (!asked.marker().empty()) {
    std::vector<MarkedUnit> units;
    for (Resource& resource : resources) {
      const std::set<std::filesystem::path> static_directories = DeployedStaticDirectories(resource.jetty);
      ListStaticDirectories(static_directories, &resource);
      units.push_back(UnitToMark(resource.unit, static_directories, &resource.inspection));
      units.push_back(UnitToMark(resource.on_host, static_directories, &resource.releases));
    }
    const absl::Status placed = PlaceMarkers(options, asked.marker(), FromProto(asked.marker_life()), units);
    if (!placed.ok()) problems.push_back(std::string(placed.message()));
  }
  DigestCache cache(absl::StrCat(options.state_dir, "/digests"), asked.rehash(), absl::Now());
  TreeLimits limits;
  limits.until = until;
  for (Resource& resource : resources) Digest(options, asked, limits, &cache, &resource);
  // A failure costs the next inspection time, nothing else. Saving drops the entries that were not used, so the
  // inspection of a load balancer, which reads no file of a resource, must not save.
  const absl::Status kept = resources.empty() ? absl::OkStatus() : cache.Save();
  if (!kept.ok()) problems.push_back(std::string(kept.message()));
  for (std::size_t i = 0; i < resources.size(); ++i) {
    for (v1::StoreFact& store : stores[i].get()) *resources[i].inspection.add_stores() = std::move(store);
    *resources[i].inspection.mutable_release_directories() = resources[i].releases.paths();
    *inspection.add_resources() = std::move(resources[i].inspection);
  }

  if (asked.balancer()) {
    const UnitState haproxy = ReadUnit("haproxy");
    *inspection.mutable_balancer() = ReadBalancerSetup(haproxy);
    if (asked.backends()) ReadBackends(haproxy, inspection.mutable_balancer());
  }
  for (const v1::Inspection& part : {host.get(), cluster.get()}) {
    inspection.MergeFrom(part);
    if (!part.error().empty()) problems.push_back(part.error());
  }
  inspection.set_error(absl::StrJoin(problems, "; "));
  result.set_outcome(v1::ActionResult::OUTCOME_DONE);
  return result;
}

void FitResult(std::size_t most_bytes, v1::ActionResult* result) {
  if (result->ByteSizeLong() <= most_bytes) return;
  std::vector<v1::TreeFact*> trees;
  for (v1::ResourceInspection& resource : *result->mutable_inspection()->mutable_resources()) {
    for (v1::TextFact& text : *resource.mutable_texts()) {
      text.clear_text();
      text.set_error(kTooMuch);
    }
    for (v1::TreeFact& tree : *resource.mutable_archives()) trees.push_back(&tree);
    for (v1::TreeFact& tree : *resource.mutable_configuration()) trees.push_back(&tree);
  }
  std::sort(trees.begin(), trees.end(), [](const v1::TreeFact* one, const v1::TreeFact* other) {
    return one->ByteSizeLong() > other->ByteSizeLong();
  });
  for (v1::TreeFact* const tree : trees) {
    if (result->ByteSizeLong() <= most_bytes) return;
    tree->clear_files();
    tree->set_files_cut_short(true);
  }
}

}  // namespace jettyfleet
