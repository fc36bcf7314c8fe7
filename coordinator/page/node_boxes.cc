#include "coordinator/page/node_boxes.h"

#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/render/html.h"

namespace jettyfleet {
namespace {

// page.css has this many colours for releases other than the latest.
constexpr int kOtherReleaseColours = 3;

// The coordinator gives this name to the group of nodes whose release it cannot tell.
constexpr char kUnknownReleaseName[] = "an unknown release";

struct BoxedRelease {
  std::string name = "-";
  std::string css_class = "release-unknown";
};

// A group's name lists the name and version of each of its archives.
bool HasReleaseOf(const v1::Deployment& deployment, const v1::NodesWithRelease& group) {
  const std::string words = absl::StrCat(" ", group.release(), " ");
  return !deployment.parts().empty() && absl::c_all_of(deployment.parts(), [&words](const v1::RolloutPart& part) {
    return absl::StrContains(words, absl::StrCat(" ", part.name(), " ", part.version(), " "));
  });
}

std::map<std::string, BoxedRelease> ReleasesByNode(const v1::ClusterStatus& cluster, const std::string& resource) {
  std::map<std::string, BoxedRelease> releases;
  int other_releases = 0;
  for (const v1::ReleaseStatus& status : cluster.releases()) {
    if (status.resource() != resource) continue;
    for (const v1::NodesWithRelease& group : status.groups()) {
      BoxedRelease release;
      if (HasReleaseOf(status.deployment(), group)) {
        release = {group.release(), "release-latest"};
      } else if (group.release() != kUnknownReleaseName) {
        release = {group.release(), absl::StrCat("release-", other_releases++ % kOtherReleaseColours + 1)};
      }
      for (const std::string& node : group.nodes()) releases[node] = release;
    }
  }
  return releases;
}

bool IsBeingChanged(const v1::NodeReport& node) { return node.has_began_at() && !node.has_ended_at(); }

Cell NodeProgressCell(const v1::NodeReport& node) {
  if (!node.problem().empty()) return {"not completed", Tone::kBad};
  if (node.step() == v1::NODE_STEP_DONE) return {"done"};
  if (node.step() == v1::NODE_STEP_WAITING) return {"waiting"};
  return {IsBeingChanged(node) ? "in progress" : "stopped early"};
}

std::string BoxHtml(const std::string& node, const BoxedRelease& release, const Cell& progress, bool is_current) {
  return absl::StrCat("<li class=\"", release.css_class, "\"", is_current ? " aria-current=\"step\"" : "", "><strong>",
                      HtmlText(node), "</strong> <span>", HtmlText(release.name), "</span> <span class=\"",
                      ToneClass(progress.tone), "\">", HtmlText(progress.text), "</span></li>\n");
}

}  // namespace

std::string NodeBoxesHtml(const v1::OperationReport& rollout, const v1::ClusterStatus& cluster) {
  if (rollout.nodes().empty()) return "";
  std::map<std::string, BoxedRelease> releases = ReleasesByNode(cluster, rollout.spec().resource());
  std::string boxes;
  for (const v1::NodeReport& node : rollout.nodes()) {
    boxes += BoxHtml(node.node(), releases[node.node()], NodeProgressCell(node), IsBeingChanged(node));
  }
  for (const v1::NodeReport& node : rollout.nodes()) releases.erase(node.node());
  for (const auto& [node, release] : releases) {
    boxes += BoxHtml(node, release, {"not in this rollout"}, /*is_current=*/false);
  }
  return absl::StrCat("<ul class=\"nodes\" aria-label=\"Nodes and their releases\">\n", boxes, "</ul>\n");
}

}  // namespace jettyfleet
