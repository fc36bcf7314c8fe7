#include "coordinator/server/access/access_desk.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/log.h"
#include "common/pki/certificate.h"
#include "common/sha256.h"
#include "common/text.h"
#include "coordinator/access/access_notes.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxRecordedChanges = 200;
constexpr absl::Duration kInterval = absl::Seconds(5);
// A list of as many fits into the message that brings it.
constexpr std::size_t kMostSerials = 50'000;
constexpr std::size_t kMostNamed = 5;

absl::StatusOr<Serials> StoredSerials(NoteStore& notes, const char* key) {
  const auto text = notes.Get(key);
  if (!text.ok()) return text.status();
  absl::StatusOr<Serials> serials = ParseDenyList(text->value_or(""));
  if (serials.ok()) return serials;
  return absl::DataLossError(absl::StrCat("the stored deny list: ", serials.status().message()));
}

absl::Status TakeSerials(const google::protobuf::RepeatedPtrField<std::string>& texts, Serials* serials) {
  for (const std::string& text : texts) {
    absl::StatusOr<std::string> serial = NormaliseSerial(text);
    if (!serial.ok()) return serial.status();
    serials->insert(*std::move(serial));
  }
  return absl::OkStatus();
}

// Those of `serials` that are not in `others`, in words; empty: there are none.
std::string Named(absl::string_view before, const Serials& serials, const Serials& others, absl::string_view after) {
  std::vector<std::string> named;
  std::size_t all = 0;
  for (const std::string& serial : serials) {
    if (others.contains(serial)) continue;
    if (++all <= kMostNamed) named.push_back(serial);
  }
  if (all == 0) return "";
  const std::string more = all > named.size() ? absl::StrCat(" and ", all - named.size(), " more") : "";
  return absl::StrCat(before, all == 1 ? "certificate " : "certificates ", absl::StrJoin(named, ", "), more, after);
}

}  // namespace

absl::Status AccessDesk::Open() {
  const absl::StatusOr<Serials> told = StoredSerials(notes_, kRevokedSerialsNote);
  if (!told.ok()) return told.status();
  list_.SetTold(*told);
  const absl::StatusOr<Serials> listed = StoredSerials(notes_, kListedSerialsNote);
  if (!listed.ok()) return listed.status();
  stored_ = *listed;
  list_.Remember(*listed);
  const auto rules = notes_.Get(kAccessRulesNote);
  if (!rules.ok()) return rules.status();
  // The rules have been switched off, so a backup must not take them for a restriction that is in effect.
  if (rules->has_value() && rules_.path().empty()) {
    const absl::Status removed = notes_.Remove(kAccessRulesNote);
    if (!removed.ok()) LogWarning(absl::StrCat("the earlier access rules could not be dropped: ", removed.message()));
  }
  const auto named = notes_.Get(kEverNamedNote);
  if (!named.ok()) return named.status();
  stored_rules_ = rules->value_or("");
  rules_.Remember(stored_rules_, absl::StrSplit(named->value_or(""), '\n', absl::SkipEmpty()));
  return absl::OkStatus();
}

void AccessDesk::FollowRules() {
  const AccessFile::View now = rules_.Look();
  if (!now.problem.ok() && now.problem != rules_problem_)
    note_(OneLine(absl::StrCat("not applied: ", now.problem.message())));
  rules_problem_ = now.problem;
  if (now.version == rules_version_) return;
  rules_version_ = now.version;
  gate_.EndLooking(absl::UnavailableError("the access rules have changed"));
  RecordChanges(now.text);
  const absl::Status kept =
      notes_.Change({{kAccessRulesNote, now.text}, {kEverNamedNote, absl::StrJoin(rules_.EverNamed(), "\n")}});
  if (!kept.ok()) LogWarning(absl::StrCat("the access rules could not be stored: ", kept.message()));
}

void AccessDesk::RecordChanges(const std::string& text) {
  const auto parse = [this](const std::string& rules) {
    return ParseStoredAccessRules(rules, rules_.path()).value_or(v1::AccessRules());
  };
  const std::vector<std::string> changes = DescribeChanges(parse(stored_rules_), parse(text));
  stored_rules_ = text;
  note_(absl::StrCat("the access rules have changed: ", rules_.path(), ", SHA-256 ", Sha256Hex(text), ", ",
                     changes.size(), changes.size() == 1 ? " change" : " changes"));
  for (std::size_t i = 0; i < std::min(changes.size(), kMaxRecordedChanges); ++i) {
    note_(OneLine(absl::StrCat(kRuleChangePrefix, changes[i])));
  }
}

absl::Status AccessDesk::Deny(const v1::DenyCertificatesRequest& request, v1::DenyCertificatesResponse* response) {
  Serials denied;
  Serials allowed;
  if (absl::Status taken = TakeSerials(request.denied(), &denied); !taken.ok()) return taken;
  if (absl::Status taken = TakeSerials(request.allowed(), &allowed); !taken.ok()) return taken;
  const DenyList::View before = list_.Look();
  Serials told = before.told;
  for (const std::string& serial : allowed) told.erase(serial);
  told.insert(denied.begin(), denied.end());
  if (told.size() > kMostSerials) {
    return absl::InvalidArgumentError(absl::StrCat("more than ", kMostSerials, " certificates would be revoked"));
  }
  if (told != before.told) {
    if (absl::Status kept = notes_.Put(kRevokedSerialsNote, absl::StrJoin(told, "\n")); !kept.ok()) return kept;
    list_.SetTold(told);
    for (const std::string& text : {Named("", told, before.told, " revoked by the CA"),
                                    Named("", before.told, told, " no longer revoked by the CA")}) {
      if (!text.empty()) note_(text);
    }
  }
  gate_.EndUnwelcome();
  response->set_deny_list(list_.path());
  for (const std::string& serial : allowed) {
    if (before.listed.contains(serial)) response->add_still_denied(serial);
  }
  Serials all = before.listed;
  all.insert(told.begin(), told.end());
  response->set_refused(static_cast<uint32_t>(all.size()));
  return absl::OkStatus();
}

void AccessDesk::Look() {
  core_.PostAfter(kInterval, [this] { Look(); });
  gate_.EndUnwelcome();
  StoreFiles();
}

void AccessDesk::StoreFiles() {
  FollowRules();
  Serials listed = list_.Look().listed;
  if (listed == stored_) return;
  const absl::Status kept = notes_.Put(kListedSerialsNote, absl::StrJoin(listed, "\n"));
  if (!kept.ok()) return LogWarning(absl::StrCat("the deny list could not be stored: ", kept.message()));
  stored_ = std::move(listed);
}

}  // namespace jettyfleet
