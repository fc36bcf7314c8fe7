#include "coordinator/server/rolling/earlier_targets.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

// Its first line is this heading, and each further line is "CLUSTER PATH".
constexpr char kNote[] = "earlier-targets";
constexpr char kHeading[] = "#";

std::string DescribedTargets(const Registry& registry) {
  std::string text = kHeading;
  for (const auto& [cluster, view] : registry.clusters()) {
    for (const v1::ResourceDescription& resource : view.description.resources()) {
      for (const std::string& path : resource.identity().archives()) absl::StrAppend(&text, "\n", cluster, " ", path);
    }
  }
  return text;
}

}  // namespace

absl::Status RecallEarlierTargets(NoteStore& notes, Registry* registry) {
  const absl::StatusOr<std::optional<std::string>> stored = notes.Get(kNote);
  if (!stored.ok()) return stored.status();
  const std::string text = stored->has_value() ? **stored : DescribedTargets(*registry);
  // A coordinator has to start on a full disk too, so that it can undo. The next start tries again.
  if (const absl::Status written = stored->has_value() ? absl::OkStatus() : notes.Put(kNote, text); !written.ok()) {
    LogWarning(absl::StrCat("the archive targets of earlier descriptions could not be stored: ", written.message()));
  }
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<std::string, std::string> entry = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    registry->AddEarlierTarget(entry.first, entry.second);
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
