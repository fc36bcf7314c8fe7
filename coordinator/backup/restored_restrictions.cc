#include "coordinator/backup/restored_restrictions.h"

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/file.h"
#include "common/tls/deny_list.h"
#include "coordinator/access/access_notes.h"
#include "coordinator/access/access_rules.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxAccessFileBytes = 1 << 20;

absl::Status CheckAccessRules(const std::string& saved_text, const std::string& ever_named,
                              const RestrictionSettings& settings) {
  if (saved_text.empty()) return absl::OkStatus();
  if (settings.insecure) {
    return absl::FailedPreconditionError(
        "the backup has access rules, but 'insecure' lets everybody in; remove it from coordinator.conf");
  }
  if (settings.access.empty()) {
    return absl::FailedPreconditionError(
        "the backup has access rules, but coordinator.conf names no access file; add 'access = "
        "/etc/jettyfleet/access.yaml' there. While that file is missing, the backup's rules apply");
  }
  const absl::StatusOr<v1::AccessRules> saved = ParseStoredAccessRules(saved_text, "the backup's access rules");
  if (!saved.ok()) return absl::FailedPreconditionError(saved.status().message());
  const absl::StatusOr<std::string> text = ReadSmallFile(settings.access, kMaxAccessFileBytes);
  std::vector<std::string> warnings;
  const absl::StatusOr<v1::AccessRules> present =
      text.ok() ? ParseAccessRules(*text, settings.access, &warnings) : text.status();
  // The coordinator applies the saved rules as long as it cannot read the file.
  if (!present.ok()) return absl::OkStatus();
  AccessPolicy saved_policy;
  saved_policy.AddEverNamed(absl::StrSplit(ever_named, '\n', absl::SkipEmpty()));
  saved_policy.SetRules(*saved);
  AccessPolicy present_policy = saved_policy;
  present_policy.SetRules(*present);
  const std::string person = present_policy.FindPersonWithMoreRightsThan(saved_policy);
  if (person.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(settings.access, " allows ", person, " more than the backup's access rules do; move that file away ",
                   "to start with the backup's rules. If it is right, put it back once the coordinator runs"));
}

absl::Status CheckDenyList(const std::string& listed, const std::string& revoked, const RestrictionSettings& settings) {
  Serials refused = ParseDenyList(revoked).value_or(Serials());
  if (!settings.deny_list.empty()) {
    absl::StatusOr<Serials> present = ReadDenyList(settings.deny_list);
    // The coordinator applies the saved list as long as it cannot read the file.
    if (!present.ok()) return absl::OkStatus();
    refused.merge(*present);
  }
  for (const std::string& serial : ParseDenyList(listed).value_or(Serials())) {
    if (refused.contains(serial)) continue;
    const std::string remedy =
        settings.deny_list.empty()
            ? "coordinator.conf names no deny list; add 'deny-list = FILE' there. While that file is missing, the "
              "backup's list applies"
            : absl::StrCat(settings.deny_list, " does not; move that file away to start with the backup's list. If it ",
                           "is right, put it back once the coordinator runs");
    return absl::FailedPreconditionError(
        absl::StrCat("the backup's deny list has certificate ", serial, ", but ", remedy));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckKeepsRestrictions(NoteStore& notes, const RestrictionSettings& settings) {
  absl::Status status;
  const auto text_of = [&](const char* key) {
    const absl::StatusOr<std::optional<std::string>> note = notes.Get(key);
    status.Update(note.status());
    return note.value_or(std::nullopt).value_or("");
  };
  const absl::Status rules = CheckAccessRules(text_of(kAccessRulesNote), text_of(kEverNamedNote), settings);
  const absl::Status serials = CheckDenyList(text_of(kListedSerialsNote), text_of(kRevokedSerialsNote), settings);
  if (!status.ok() || (rules.ok() && serials.ok())) return status;
  const char* const separator = rules.ok() || serials.ok() ? "" : ". Also, ";
  return absl::FailedPreconditionError(absl::StrCat(rules.message(), separator, serials.message()));
}

absl::Status AdmitRestoredJournal(NoteStore& notes, const RestrictionSettings& settings) {
  const absl::StatusOr<std::optional<std::string>> restored = notes.Get(kRestoredNote);
  if (!restored.ok() || !restored->has_value()) return restored.status();
  if (const absl::Status kept = CheckKeepsRestrictions(notes, settings); !kept.ok()) {
    return absl::Status(kept.code(), absl::StrCat("not started after the restore: ", kept.message()));
  }
  return notes.Remove(kRestoredNote);
}

}  // namespace jettyfleet
