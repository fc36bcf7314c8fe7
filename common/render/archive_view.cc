#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

std::string Named(const v1::ArchiveEntry& entry) {
  return Harmless(absl::StrCat("archive ", entry.name(), " ", entry.version()));
}

}  // namespace

std::string RenderArchives(const v1::ListArchivesResponse& response, bool colour) {
  if (response.entries().empty()) return "no archives; 'jettyfleet deploy FILE' stores what it deploys\n";
  Table table({{"ARCHIVE"}, {"VERSION"}, {"SIZE", Align::kRight}, {"SHA-256"}, {"PUSHED"}, {"BY"}, {"WHY"}});
  for (const v1::ArchiveEntry& entry : response.entries()) {
    table.AddRow({{entry.name()},
                  {absl::StrCat(entry.version(), entry.kind() == v1::RELEASE_KIND_TREE ? " (tree)" : "",
                                entry.cannot_go_back() ? " (no rollback)" : "")},
                  {BytesText(entry.size())},
                  {entry.sha256().substr(0, kDigestShown)},
                  {DateTimeText(entry.pushed_at())},
                  {entry.pushed_by()},
                  {entry.why()}});
  }
  return absl::StrCat(table.Render(colour), BytesText(response.stored_bytes()), " stored, at most ",
                      BytesText(response.most_bytes()), "\n");
}

std::string RenderPush(const v1::PushArchiveResponse& response) {
  const std::string moved =
      response.moved_bytes() == 0 ? "already stored" : absl::StrCat(BytesText(response.moved_bytes()), " sent");
  const char* const kind = response.entry().kind() == v1::RELEASE_KIND_TREE ? " (tree)" : "";
  return absl::StrCat(Named(response.entry()), kind, ": ", moved, ", SHA-256 ", Harmless(response.entry().sha256()),
                      "\n");
}

std::string RenderRemoval(const v1::RemoveArchiveResponse& response) {
  if (response.is_content_needed()) {
    return absl::StrCat(Named(response.removed()),
                        " removed: its space is freed when no cluster runs it or could go back to it\n");
  }
  const std::string freed = response.freed_bytes() == 0
                                ? "no space freed, because the same content is also stored under another name"
                                : absl::StrCat(BytesText(response.freed_bytes()), " freed");
  return absl::StrCat(Named(response.removed()), " removed: ", freed, "\n");
}

std::string RenderEvidence(const v1::ListEvidenceResponse& response, bool colour) {
  if (response.evidence().empty())
    return "no evidence has been saved; it is collected when an instance stops responding while its unit is active\n";
  Table table(
      {{"ID"}, {"CLUSTER"}, {"NODE"}, {"BEGAN"}, {"THREAD DUMPS", Align::kRight}, {"SIZE", Align::kRight}, {"WHY"}});
  for (const v1::HostEvidence& one : response.evidence()) {
    const v1::EvidenceFact& evidence = one.evidence();
    table.AddRow({{evidence.id()},
                  {one.cluster()},
                  {one.host()},
                  {DateTimeText(evidence.began_at())},
                  {absl::StrCat(evidence.thread_dumps())},
                  {BytesText(evidence.bytes())},
                  {evidence.why()}});
  }
  return absl::StrCat(table.Render(colour), "view an entry with: jettyfleet evidence show ID\n");
}

}  // namespace jettyfleet
