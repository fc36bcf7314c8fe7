#include "agent/archive/release_part.h"

#include "absl/strings/str_cat.h"
#include "agent/act/outcome.h"
#include "agent/archive/configuration_part.h"
#include "agent/archive/file_part.h"
#include "agent/archive/linked_file.h"
#include "agent/archive/linked_tree.h"
#include "common/archive/archive_content.h"
#include "common/archive/release_kind.h"

namespace jettyfleet {

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenPart(const PartRequest& request, const StagerPlaces& places,
                                                      const WriteCall& write, bool create) {
  if (absl::Status checked = CheckReleaseTarget(request.kind, request.target); !checked.ok()) return checked;
  if (!IsSha256Hex(request.sha256)) return absl::InvalidArgumentError("the SHA-256 is not 64 lowercase hex digits");
  if (request.kind == v1::RELEASE_KIND_CONFIGURATION) return OpenConfigurationPart(request, places);
  if (request.kind == v1::RELEASE_KIND_TREE) return OpenLinkedTree(request, places);
  return IsLinkedFile(request.target) ? OpenLinkedFile(request, places) : OpenFilePart(request, places, write, create);
}

std::vector<PartRequest> PartsOfSwitch(const v1::SwitchArchive& act) {
  v1::ConfigurationPlace place = act.place();
  if (place.unit().empty()) place.set_unit(act.unit());
  std::vector<PartRequest> parts = {{act.target(), ReleaseKindOf(act), act.sha256(), place, act.tree_rules()}};
  for (const v1::SwitchedPart& part : act.also()) {
    parts.push_back({part.target(), ReleaseKindOf(part), part.sha256(), place, act.tree_rules()});
  }
  return parts;
}

v1::ActionResult NoLongerKept(const v1::StageArchive& act) {
  return Refused(absl::StrCat(act.sha256(), " is no longer stored for ", act.target(),
                              " on this node; push that archive and roll it out"));
}

}  // namespace jettyfleet
