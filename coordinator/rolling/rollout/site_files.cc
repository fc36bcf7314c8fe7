#include "coordinator/rolling/rollout/site_files.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxNodeFileRemarks = 60;

}  // namespace

bool HasTree(const v1::RolloutSpec& rollout) {
  return absl::c_any_of(PartsOf(rollout),
                        [](const v1::RolloutPart& part) { return part.kind() == v1::RELEASE_KIND_TREE; });
}

v1::TreeRules TreeRulesFor(const v1::ClusterDescription& description, const v1::DrillSpec& spec, const Policy& policy,
                           const std::string& node) {
  v1::TreeRules rules;
  // The release is also staged on the nodes that the rollout leaves alone.
  const bool is_switched = spec.nodes().empty() || absl::c_linear_search(spec.nodes(), node);
  const v1::RolloutSpec& rollout = spec.rollout();
  rules.set_refuse_to_leave_files(is_switched && !rollout.leave_files_behind() &&
                                  policy.release != Policy::Release::kPrevious);
  rules.set_keep_tree_with_site_files(!is_switched || policy.release == Policy::Release::kSameAsServingNodes);
  const v1::ResourceDescription* const resource = FindResource(description, spec.resource());
  if (resource == nullptr) return rules;
  *rules.mutable_volatile_paths() = resource->paths().volatile_();
  const std::map<std::string, std::string> links(resource->paths().links().begin(), resource->paths().links().end());
  for (const auto& [path, destination] : links) {
    v1::SharedLink* const link = rules.add_links();
    link->set_path(path);
    link->set_destination(destination);
  }
  return rules;
}

std::string RestagingPurpose(const Operation& operation, const std::string& node, std::size_t part) {
  return absl::StrCat(PurposeOn(operation, node, "restage"), "-", part + 1);
}

absl::Time TreesRestagedAt(const Operation& operation, const std::string& node) {
  absl::Time latest = absl::InfinitePast();
  for (std::size_t part = 0; part < PartsOf(operation.spec.rollout()).size(); ++part) {
    const IssuedAction* const last = operation.LastAttempt(RestagingPurpose(operation, node, part));
    if (last != nullptr && last->ended) latest = std::max(latest, last->ended_at);
  }
  return latest;
}

std::vector<std::string> NodeFileRemarks(const Operation& operation) {
  std::vector<std::string> remarks;
  std::map<std::string, std::set<std::string>> nodes_by_remark;
  for (const IssuedAction& action : operation.actions) {
    for (const std::string& remark : action.result.archive().remarks()) {
      if (!nodes_by_remark.contains(remark)) remarks.push_back(remark);
      nodes_by_remark[remark].insert(action.host);
    }
  }
  for (std::string& remark : remarks) remark = absl::StrCat(absl::StrJoin(nodes_by_remark[remark], ", "), ": ", remark);
  if (const std::size_t count = remarks.size(); count > kMaxNodeFileRemarks) {
    remarks.resize(kMaxNodeFileRemarks);
    remarks.push_back(absl::StrCat("the nodes have made ", count - kMaxNodeFileRemarks,
                                   " more remarks about their files; 'jettyfleet events -o json' has them"));
  }
  return remarks;
}

}  // namespace jettyfleet
