#include "coordinator/rolling/model/release_parts.h"

#include <utility>

#include "absl/algorithm/container.h"

namespace jettyfleet {
namespace {

template <typename Part, typename Message>
std::vector<Part> ListOfAllParts(Part first, const Message& message) {
  std::vector<Part> parts = {std::move(first)};
  parts.insert(parts.end(), message.also().begin(), message.also().end());
  return parts;
}

// In `back_to`, an entry without a target refers to the release's first part.
bool IsEntryFor(const v1::NodeContent& entry, const v1::RolloutSpec& rollout, const std::string& node,
                const std::string& target) {
  return entry.node() == node && (entry.target().empty() ? rollout.target() : entry.target()) == target;
}

}  // namespace

std::vector<v1::RolloutPart> PartsOf(const v1::RolloutSpec& rollout) {
  v1::RolloutPart first;
  first.set_name(rollout.name());
  first.set_version(rollout.version());
  first.set_sha256(rollout.sha256());
  first.set_size(rollout.size());
  first.set_target(rollout.target());
  first.set_kind(rollout.kind());
  return ListOfAllParts(std::move(first), rollout);
}

std::vector<v1::PartRelease> PartsOf(const v1::NodeRelease& release, const v1::RolloutSpec& rollout) {
  v1::PartRelease first;
  first.set_target(rollout.target());
  first.set_before_sha256(release.before_sha256());
  first.set_sha256(release.sha256());
  return ListOfAllParts(std::move(first), release);
}

std::vector<v1::PartOutcome> PartsOf(const v1::ArchiveOutcome& outcome, const v1::RolloutSpec& rollout) {
  v1::PartOutcome first;
  first.set_target(rollout.target());
  first.set_in_place_sha256(outcome.in_place_sha256());
  first.set_previous_sha256(outcome.previous_sha256());
  return ListOfAllParts(std::move(first), outcome);
}

std::vector<v1::MarkReleases> PartsOf(const v1::MarkReleases& marks) {
  v1::MarkReleases first = marks;
  first.clear_also();
  return ListOfAllParts(std::move(first), marks);
}

void SetParts(const std::vector<v1::RolloutPart>& parts, v1::RolloutSpec* rollout) {
  const v1::RolloutPart& first = parts.front();
  rollout->set_name(first.name());
  rollout->set_version(first.version());
  rollout->set_sha256(first.sha256());
  rollout->set_size(first.size());
  rollout->set_target(first.target());
  rollout->set_kind(first.kind());
  rollout->mutable_also()->Assign(parts.begin() + 1, parts.end());
}

void SetParts(const std::vector<v1::PartRelease>& parts, v1::NodeRelease* release) {
  release->set_before_sha256(parts.front().before_sha256());
  release->set_sha256(parts.front().sha256());
  release->mutable_also()->Assign(parts.begin() + 1, parts.end());
}

void SetParts(const std::vector<v1::SwitchedPart>& parts, v1::SwitchArchive* action) {
  action->set_target(parts.front().target());
  action->set_kind(parts.front().kind());
  action->set_sha256(parts.front().sha256());
  action->mutable_also()->Assign(parts.begin() + 1, parts.end());
}

void SetParts(const std::vector<v1::MarkReleases>& parts, v1::MarkReleases* marks) {
  *marks = parts.front();
  marks->mutable_also()->Assign(parts.begin() + 1, parts.end());
}

std::string DigestToRestore(const v1::RolloutSpec& rollout, const std::string& node, const std::string& target) {
  for (const v1::NodeContent& entry : rollout.back_to()) {
    if (IsEntryFor(entry, rollout, node, target)) return entry.sha256();
  }
  return "";
}

void SetDigestToRestore(const std::string& node, const std::string& target, const std::string& sha256,
                        v1::RolloutSpec* rollout) {
  auto& entries = *rollout->mutable_back_to();
  const auto known =
      absl::c_find_if(entries, [&](const v1::NodeContent& entry) { return IsEntryFor(entry, *rollout, node, target); });
  v1::NodeContent* const entry = known == entries.end() ? entries.Add() : &*known;
  entry->set_node(node);
  entry->set_target(target == rollout->target() ? "" : target);
  entry->set_sha256(sha256);
}

}  // namespace jettyfleet
