#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/archive/release_kind.h"
#include "common/archive/tree_paths.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "common/text.h"
#include "coordinator/check/check.h"
#include "coordinator/check/judge.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/releases/differences.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/node_release.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostNamed = 20;
constexpr char kNone[] = "none";

using Trees = google::protobuf::RepeatedPtrField<v1::TreeFact>;

// What each node has, by absolute path: a digest, or why there is none.
struct Content {
  ValuesByName files;                                               // by path, by node
  std::vector<std::string> inspected;                               // nodes
  std::vector<std::pair<std::string, std::string>> unknown;         // node, why
  // Maps the path of each file in a compared directory to its path in that directory.
  std::map<std::string, std::string> inner_paths;
};

std::string FileOf(const v1::TreeFact& tree, const v1::FileFact& file) {
  return file.path().empty() ? tree.root() : absl::StrCat(tree.root(), "/", file.path());
}

Content ContentOf(const CheckInput& input, const v1::ResourceDescription& resource,
                  const Trees& (v1::ResourceInspection::*trees)() const) {
  Content content;
  for (const std::string& node : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) {
      content.unknown.emplace_back(node, WhyNotInspected(input, node));
      continue;
    }
    content.inspected.push_back(node);
    for (const v1::TreeFact& tree : (inspected->*trees)()) {
      if (!tree.error().empty()) content.unknown.emplace_back(node, absl::StrCat(tree.root(), ": ", tree.error()));
      for (const v1::FileFact& file : tree.files()) {
        if (!file.error().empty()) content.unknown.emplace_back(node, absl::StrCat(FileOf(tree, file), ": ", file.error()));
        content.files[FileOf(tree, file)][node] = file.sha256();
        if (!file.path().empty()) content.inner_paths[FileOf(tree, file)] = file.path();
      }
      // Beyond what is listed only the digest over all tells.
      if (!tree.files_cut_short()) continue;
      content.files[absl::StrCat(tree.root(), " (all)")][node] = tree.sha256();
      content.inner_paths[absl::StrCat(tree.root(), " (all)")] = "";
    }
  }
  return content;
}

std::string DigestOn(const Content& content, const std::string& path, const std::string& node) {
  const auto& by_node = content.files.at(path);
  const auto found = by_node.find(node);
  return found == by_node.end() ? kNone : absl::StrCat("sha256 ", Hex(found->second), "…");
}

void AddDifference(const Content& content, const std::string& path, Verdict* verdict) {
  for (const std::string& node : content.inspected) {
    verdict->evidence.emplace_back(node, absl::StrCat(path, ": ", DigestOn(content, path, node)));
  }
}

Verdict Judge(const Content& content, const std::vector<std::string>& differing, const std::string& what) {
  Verdict verdict;
  if (!differing.empty()) {
    verdict =
        Failed(absl::StrCat(differing.size(), differing.size() == 1 ? " file differs or is" : " files differ or are",
                            " missing on some nodes"));
    for (std::size_t i = 0; i < differing.size() && i < kMostNamed; ++i) AddDifference(content, differing[i], &verdict);
    if (differing.size() > kMostNamed) {
      verdict.evidence.emplace_back("", absl::StrCat("and ", differing.size() - kMostNamed, " more"));
    }
  } else if (!content.unknown.empty()) {
    verdict = Unknown(absl::StrCat("some ", what, " could not be read"));
  } else if (content.files.empty()) {
    verdict = Unknown(absl::StrCat("no ", what, " found"));
  } else {
    verdict = Passed(absl::StrCat(content.files.size(), content.files.size() == 1 ? " file" : " files",
                                  ", the same on ", absl::StrJoin(content.inspected, ", ")));
  }
  verdict.evidence.insert(verdict.evidence.end(), content.unknown.begin(), content.unknown.end());
  return verdict;
}

Verdict Archives(const CheckInput& input, const v1::ResourceDescription& resource) {
  const Content content = ContentOf(input, resource, &v1::ResourceInspection::archives);
  std::vector<std::string> differing;
  std::vector<std::string> written;
  for (const std::string& path : Differing(content.files, content.inspected)) {
    const auto inner = content.inner_paths.find(path);
    const bool may_be_written = inner != content.inner_paths.end() && !IsJarPath(path) && !IsWarPath(path);
    const auto contains = [&path](const std::string& directory) {
      return path == directory || PathInTree(path, directory).has_value();
    };
    if (may_be_written &&
        (IsLogOrTemporaryPath(inner->second) || absl::c_any_of(resource.paths().volatile_(), contains))) {
      continue;
    }
    differing.push_back(path);
    if (may_be_written && !IsCompiledCode(path)) written.push_back(path);
  }
  Verdict verdict = Judge(content, differing, "archives");
  if (written.empty()) return verdict;
  verdict.remedy = absl::StrCat(
      "find out who wrote ", written.front(), written.size() > 1 ? " and the other files" : "",
      " before you deploy anything. Move data and settings out of the release and link to them (paths.links), or list "
      "them under paths.volatile if they need not be kept");
  return verdict;
}

// Returns the digest of the file on each node that has an instance and could be inspected. A missing file has none.
std::map<std::string, std::string> DigestsOfFile(const CheckInput& input, const v1::ResourceDescription& resource,
                                                 const Content& content, const std::string& path) {
  std::map<std::string, std::string> digests;
  const auto by_node = content.files.find(path);
  // A link is listed by where it leads.
  if (by_node == content.files.end()) return digests;
  for (const std::string& node : NodesWithInstance(input.view, resource)) {
    if (std::ranges::any_of(content.unknown, [&node](const auto& one) { return one.first == node; })) continue;
    const auto there = by_node->second.find(node);
    digests[node] = there == by_node->second.end() ? "" : absl::BytesToHexString(there->second);
  }
  return digests;
}

Verdict CompareWithWantedRelease(const CheckInput& input, const v1::ResourceDescription& resource,
                                 bool accepts_common_release) {
  const Content content = ContentOf(input, resource, &v1::ResourceInspection::archives);
  std::vector<std::string> names;
  std::vector<std::string> archives;
  std::map<std::string, std::string> problems;
  for (const std::string& target : resource.identity().archives()) {
    const v1::ReleaseHistory::Entry* const wanted = WantedAt(HistoryOf(input.view, resource.name()), target);
    if (wanted == nullptr || wanted->part().name().empty() || ReleaseKindOf(wanted->part()) != v1::RELEASE_KIND_FILE)
      continue;
    const v1::RolloutPart& part = wanted->part();
    const std::map<std::string, std::string> digests = DigestsOfFile(input, resource, content, target);
    std::set<std::string> distinct;
    for (const auto& [node, digest] : digests) distinct.insert(digest);
    if (accepts_common_release && distinct.size() == 1 && !distinct.contains(part.sha256()) && !distinct.contains("")) {
      return Passed(
          absl::StrCat("all nodes have the same ", target, ", which has replaced ", part.name(), " ", part.version()));
    }
    names.push_back(absl::StrCat(part.name(), " ", part.version()));
    archives.push_back(absl::StrCat(part.name(), ":", part.version()));
    for (const auto& [node, digest] : digests) {
      if (digest == part.sha256() || IsOfOpenDeployment(input.view, resource.name(), target, digest)) continue;
      problems[node] = absl::StrCat(target, digest.empty() ? " is gone" : " has different content");
    }
  }
  if (names.empty()) return Passed("jettyfleet has deployed no file");
  const std::string release = absl::StrJoin(names, " and ");
  const std::set<std::string> nodes = NodesWithInstance(input.view, resource);
  Verdict verdict = OnEach(
      {nodes.begin(), nodes.end()},
      [&](const std::string& node) {
        const auto unknown =
            std::ranges::find_if(content.unknown, [&node](const auto& one) { return one.first == node; });
        if (unknown != content.unknown.end()) return NotSeen(unknown->second);
        return problems.contains(node) ? Bad(problems.at(node)) : Good("");
      },
      absl::StrCat(release, " is in place"), absl::StrCat("somebody has replaced ", release, " without a rollout"));
  if (verdict.passed == v1::ANSWER_NO) {
    verdict.remedy =
        absl::StrCat(kUnlessMeant, "put ", release, " back: ", DeployCommand(input.view.cluster, archives),
                     " --why \"it was replaced\"; the deployment saves the current file, so a rollback can restore it");
  }
  return verdict;
}

// A release that the site has put on all nodes is no problem, unless an instance fails with it.
Verdict Release(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::set<std::string> nodes = NodesWithInstance(input.view, resource);
  const auto is_failing = [&](const auto& node) {
    const v1::HttpFact* const http = FindBy(node.second.report.http(), &v1::HttpFact::resource, resource.name());
    return http != nullptr && http->healthy() == v1::ANSWER_NO && nodes.contains(node.first);
  };
  return CompareWithWantedRelease(input, resource, std::ranges::none_of(input.view.nodes, is_failing));
}

// What is meant to differ: this node's own names, wherever they stand in a line.
std::string WithoutOwnNames(const CheckInput& input, const std::string& node, const v1::ResourceInspection& inspected,
                            const std::string& text) {
  std::string without = text;
  // Whole words: an address may be the beginning of another one.
  const auto replace = [&](const std::string& name, const char* stand_in) {
    if (!name.empty()) RE2::GlobalReplace(&without, absl::StrCat("\\b", RE2::QuoteMeta(name), "\\b"), stand_in);
  };
  // A worker name is often short: only where it is set.
  const std::string& worker = inspected.sessions().worker_name();
  if (!worker.empty()) replace(absl::StrCat("workerName=", worker), "workerName=WORKER");
  replace(DescribedAddress(input.view, node), "ADDRESS");
  replace(node, "NODE");
  return without;
}

const v1::TextFact* TextOf(const v1::ResourceInspection& inspected, const std::string& path) {
  return FindBy(inspected.texts(), &v1::TextFact::path, path);
}

// Whether nothing but the nodes' own names differs. Texts have their secrets masked, so that two secrets still differ.
bool DiffersByNamesOnly(const CheckInput& input, const v1::ResourceDescription& resource, const Content& content,
                        const std::string& path) {
  std::set<std::string> texts;
  std::set<std::string> as_they_are;
  for (const std::string& node : content.inspected) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    const v1::TextFact* const text = inspected == nullptr ? nullptr : TextOf(*inspected, path);
    if (text == nullptr || text->cut_short() || !text->error().empty()) return false;
    as_they_are.insert(text->text());
    texts.insert(WithoutOwnNames(input, node, *inspected, text->text()));
  }
  // Where masked texts are the same, it is in what is masked that they differ.
  return texts.size() == 1 && as_they_are.size() > 1;
}

// Of the first node's text against each other one's.
void AddTexts(const CheckInput& input, const v1::ResourceDescription& resource, const Content& content,
              const std::string& path, Verdict* verdict) {
  const v1::TextFact* first = nullptr;
  for (const std::string& node : content.inspected) {
    const v1::TextFact* const text = TextOf(*InspectionOf(input, node, resource), path);
    if (text == nullptr || !text->error().empty()) continue;
    if (first == nullptr) {
      first = text;
      continue;
    }
    const std::string difference = TextDiff(first->text(), text->text());
    if (!difference.empty()) verdict->evidence.emplace_back(node, absl::StrCat(path, "\n", difference));
  }
}

Verdict Configuration(const CheckInput& input, const v1::ResourceDescription& resource) {
  const Content content = ContentOf(input, resource, &v1::ResourceInspection::configuration);
  if (content.files.empty() && content.unknown.empty() && resource.identity().configuration().empty() &&
      RunsOtherServer(input, resource)) {
    return NotApplicable("there is no jetty.base, and identity.configuration lists no files");
  }
  std::vector<std::unique_ptr<RE2>> patterns;
  for (const std::string& pattern : resource.identity().may_differ()) {
    patterns.push_back(std::make_unique<RE2>(pattern, RE2::Quiet));
  }
  std::vector<std::string> differing;
  int meant = 0;
  for (const std::string& path : Differing(content.files, content.inspected)) {
    const bool may = std::any_of(patterns.begin(), patterns.end(),
                                 [&](const auto& pattern) { return pattern->ok() && RE2::PartialMatch(path, *pattern); });
    if (may || DiffersByNamesOnly(input, resource, content, path)) {
      ++meant;
    } else {
      differing.push_back(path);
    }
  }
  Verdict verdict = Judge(content, differing, "configuration");
  if (input.with_texts) {
    for (std::size_t i = 0; i < differing.size() && i < kMostNamed; ++i) {
      AddTexts(input, resource, content, differing[i], &verdict);
    }
  }
  if (verdict.passed == v1::ANSWER_YES && meant > 0) {
    absl::StrAppend(&verdict.summary, ", except ", meant, meant == 1 ? " file" : " files", " that may differ");
  }
  return verdict;
}

// Adds the agents' reasons to a verdict that is unknown.
Verdict WithRuntimeErrors(const CheckInput& input, const v1::ResourceDescription& resource, Verdict verdict) {
  if (verdict.passed != v1::ANSWER_UNSPECIFIED) return verdict;
  for (auto& [node, value] : verdict.evidence) {
    if (std::count(verdict.hosts.begin(), verdict.hosts.end(), node) == 0) continue;
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    const std::string why = inspected == nullptr ? WhyNotInspected(input, node) : inspected->runtime().error();
    if (why.empty()) continue;
    absl::StrAppend(&value, ": ", why);
    verdict.remedy = "fix the error shown for each node, and check again";
  }
  return verdict;
}

Verdict Java(const CheckInput& input, const v1::ResourceDescription& resource) {
  const Verdict verdict = SameOnAll(
      NodesOf(input),
      [&](const std::string& node) -> std::optional<std::string> {
        const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
        if (inspected == nullptr || inspected->runtime().java_version().empty()) return std::nullopt;
        const v1::RuntimeFact& runtime = inspected->runtime();
        return absl::StrCat(runtime.java_version(), runtime.java_vendor().empty() ? "" : " of ", runtime.java_vendor());
      },
      "Java");
  return WithRuntimeErrors(input, resource, verdict);
}

Verdict Jetty(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NotApplicable("the application is not a standalone Jetty");
  const Verdict verdict = SameOnAll(
      NodesOf(input),
      [&](const std::string& node) -> std::optional<std::string> {
        const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
        if (inspected == nullptr || inspected->runtime().jetty_version().empty()) return std::nullopt;
        return inspected->runtime().jetty_version();
      },
      "Jetty");
  return WithRuntimeErrors(input, resource, verdict);
}

Verdict Packages(const CheckInput& input) {
  ValuesByName versions;  // of packages
  std::vector<std::string> inspected;
  Verdict verdict;
  for (const std::string& node : Nodes(input)) {
    const v1::Inspection* const inspection = InspectionOf(input, node);
    if (inspection == nullptr || inspection->host().packages().empty()) {
      verdict.hosts.push_back(node);
      verdict.evidence.emplace_back(node,
                                    inspection == nullptr ? WhyNotInspected(input, node) : "its packages are unknown");
      continue;
    }
    inspected.push_back(node);
    for (const v1::PackageFact& package : inspection->host().packages()) versions[package.name()][node] = package.version();
  }
  const std::vector<std::string> differing = Differing(versions, inspected);
  for (const std::string& package : differing) {
    for (const std::string& node : inspected) {
      verdict.evidence.emplace_back(node, absl::StrCat(package, " ", ValueOn(versions, package, node)));
    }
  }
  if (!differing.empty()) return Failed(verdict, absl::StrCat("different versions: ", absl::StrJoin(differing, ", ")));
  if (!verdict.hosts.empty() || inspected.empty()) {
    verdict.summary = absl::StrCat("unknown on ", absl::StrJoin(verdict.hosts, ", "));
    return verdict;
  }
  return Passed(absl::StrCat(versions.size(), " packages, the same on every node"));
}

Verdict Kernel(const CheckInput& input) {
  return SameOnAll(
      Nodes(input),
      [&](const std::string& node) -> std::optional<std::string> {
        const v1::Inspection* const inspection = InspectionOf(input, node);
        if (inspection == nullptr || inspection->host().kernel().empty()) return std::nullopt;
        return absl::StrCat(inspection->host().kernel(), ", ", inspection->host().release());
      },
      "kernel");
}

Verdict Attested(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::ParallelSafe& word = resource.parallel_safe();
  if (word.by().empty()) {
    return Failed("the description does not declare that the application may run on several nodes at once");
  }
  absl::Time end;
  std::string error;
  if (!absl::ParseTime("%Y-%m-%d", word.date(), absl::UTCTimeZone(), &end, &error)) {
    return Unknown(absl::StrCat("parallel_safe.date cannot be read: ", word.date()));
  }
  end += absl::Hours(24);
  Verdict verdict = Passed(absl::StrCat(word.by(), ", ", word.date(), word.evidence().empty() ? "" : ": ", word.evidence()));
  for (const std::string& node : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) {
      verdict.evidence.emplace_back(node, WhyNotInspected(input, node));
      if (verdict.passed == v1::ANSWER_YES) verdict.passed = v1::ANSWER_UNSPECIFIED;
      continue;
    }
    for (const v1::TreeFact& tree : inspected->archives()) {
      if (!tree.error().empty()) {
        verdict.evidence.emplace_back(node, tree.error());
        if (verdict.passed == v1::ANSWER_YES) verdict.passed = v1::ANSWER_UNSPECIFIED;
      }
      if (!tree.has_newest() || FromProto(tree.newest()) < end) continue;
      verdict.passed = v1::ANSWER_NO;
      verdict.summary =
          absl::StrCat("declared by ", word.by(), " on ", word.date(), ", but archives have changed since then");
      verdict.evidence.emplace_back(
          node, absl::StrCat(tree.root(), ": changed ",
                             absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", FromProto(tree.newest()), absl::UTCTimeZone())));
    }
  }
  if (verdict.passed == v1::ANSWER_UNSPECIFIED) verdict.summary = "the age of some archives is unknown";
  return verdict;
}

}  // namespace

std::vector<std::string> NodesWithReplacedRelease(const CheckInput& input, const v1::ResourceDescription& resource) {
  const Verdict verdict = CompareWithWantedRelease(input, resource, /*accepts_common_release=*/false);
  return verdict.passed == v1::ANSWER_NO ? verdict.hosts : std::vector<std::string>();
}

std::vector<Check> IdentityChecks() {
  return {
      {"identity.archives", v1::SEVERITY_FATAL, "Every node has the same archives",
       "SHA-256 of each file below the deployment directory, lib/ext and identity.archives, except logs, temporary "
       "files and data in paths.volatile. Without identity.archives or Jetty's deployment directory, it covers the "
       "jars, WARs or tree that the JVM runs",
       "If the archives differ, the version a client gets depends on which node answers.",
       "if a deployment is paused, run the command after 'next:' in 'jettyfleet status CLUSTER'. Otherwise 'jettyfleet "
       "archive list' shows versions and checksums; deploy the correct version with 'jettyfleet deploy NAME:VERSION "
       "CLUSTER'",
       nullptr, Archives},
      {"identity.release", v1::SEVERITY_WARNING, "Nodes have the release from the last rollout",
       "SHA-256 of the files last deployed to identity.archives, but not of trees or configurations. A file that the "
       "site has replaced on all nodes passes, as long as all instances answer",
       "A manually copied file bypasses a deployment's tests, and a rollback would restore a different file.",
       "find the correct archive with 'jettyfleet archive list', and run 'jettyfleet deploy "
       "NAME:VERSION CLUSTER'",
       nullptr, Release},
      {"identity.configuration", v1::SEVERITY_WARNING, "Every node has the same configuration",
       "SHA-256 of the configuration files (in jetty.base or Tomcat's conf), the environment files and the files in "
       "identity.configuration. A node's name, its entry in 'addresses' and its workerName property may "
       "differ, as may files that match "
       "identity.may_differ",
       "A setting that is missing on one node goes unnoticed until that node is the only one in service.",
       "run 'jettyfleet check CLUSTER --diff'; make the files the same, or add them to identity.may_differ", nullptr,
       Configuration},
      {"identity.java", v1::SEVERITY_WARNING, "Every node runs the same Java",
       "the 'release' file of the Java installation in use",
       "Garbage collection, TLS and defaults differ between versions.", "install the same Java on every node", nullptr,
       Java},
      {"identity.jetty", v1::SEVERITY_FATAL, "Every node runs the same Jetty", "the version in jetty.home's libraries",
       "One version may be unable to read sessions that the other has written.", "install the same Jetty on every node",
       nullptr, Jetty},
      {"identity.packages", v1::SEVERITY_WARNING, "All nodes have the same package versions",
       "the package versions of Pacemaker, Corosync, pcs, resource-agents, systemd, HAProxy, OpenJDK and Jetty",
       "With mixed versions, Pacemaker is limited to the features of the oldest version.",
       "run 'jettyfleet patch CLUSTER', which updates one node at a time", Packages, nullptr},
      {"identity.kernel", v1::SEVERITY_INFO, "Every node runs the same kernel", "uname and os-release",
       "A different kernel may explain why a node behaves differently.", "reboot the node with the older kernel",
       Kernel, nullptr},
      {"identity.parallel-safe", v1::SEVERITY_WARNING, "The application is declared safe to run on several nodes",
       "parallel_safe in the description, and whether the archives have changed since parallel_safe.date",
       "If an application was written for a single node, its timers, caches and files may not work correctly on "
       "several nodes.",
       "ask the developers whether the application can run on several nodes at once, then set parallel_safe in the "
       "description with today's date",
       nullptr, Attested},
  };
}

}  // namespace jettyfleet
