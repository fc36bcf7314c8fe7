#include "coordinator/access/access_file.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/label.h"
#include "common/description/yaml_fields.h"
#include "common/log.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kFileLimitBytes = 1 << 20;

constexpr std::array<std::pair<const char*, Right>, 5> kRights = {{{"look", Right::kLook},
                                                                   {"drill", Right::kDrill},
                                                                   {"deploy", Right::kDeploy},
                                                                   {"patch", Right::kPatch},
                                                                   {"administer", Right::kAdminister}}};

constexpr char kByRole[] = "by-role";
constexpr char kNothing[] = "nothing";
constexpr char kLook[] = "look";

constexpr YamlKey kGroup[] = {{.key = "name", .usual = nullptr}, {.key = "members", .usual = nullptr}};
constexpr YamlKey kRule[] = {{.key = "who", .usual = nullptr},
                             {.key = "may", .usual = nullptr},
                             {.key = "clusters"},
                             {.key = "labels"},
                             {.key = "archives"}};
constexpr YamlKey kFile[] = {{.key = "groups", .keys = kGroup},
                             {.key = "rules", .usual = nullptr, .keys = kRule},
                             {.key = "others", .usual = kByRole}};

template <typename List>
bool Has(const List& list, absl::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

void CheckRules(const v1::AccessRules& rules, YamlFile* file) {
  std::set<std::string> groups;
  for (int i = 0; i < rules.groups_size(); ++i) {
    if (groups.insert(rules.groups(i).name()).second) continue;
    file->FailAtPath(absl::StrCat("groups[", i, "].name"), "is the name of another group, too");
  }
  for (int i = 0; i < rules.rules_size(); ++i) {
    const v1::AccessRule& rule = rules.rules(i);
    const std::string path = absl::StrCat("rules[", i, "]");
    for (const std::string& right : rule.may()) {
      const auto is_it = [&right](const auto& known) { return right == known.first; };
      if (std::any_of(kRights.begin(), kRights.end(), is_it)) continue;
      file->FailAtPath(
          path + ".may",
          absl::StrCat(QuoteInput(right), " is no right; give one of ",
                       absl::StrJoin(kRights, ", ", [](std::string* out, const auto& known) { *out += known.first; })));
    }
    if (rule.labels().empty()) continue;
    const auto selector = ParseSelector(rule.labels());
    if (!selector.ok()) file->FailAtPath(path + ".labels", selector.status().message());
    if (!rule.clusters().empty()) file->FailAtPath(path + ".labels", "cannot stand beside clusters; write two rules");
  }
  if (rules.others() == kByRole || rules.others() == kLook || rules.others() == kNothing) return;
  file->FailAtPath("others", absl::StrCat(QuoteInput(rules.others()), " is not known here; give one of ", kByRole, ", ",
                                          kLook, ", ", kNothing));
}

bool Names(const v1::AccessRules& rules, const v1::AccessRule& rule, const std::string& name) {
  return Has(rule.who(), name) ||
         std::any_of(rules.groups().begin(), rules.groups().end(), [&](const v1::AccessGroup& group) {
           return Has(rule.who(), group.name()) && Has(group.members(), name);
         });
}

bool IsNamed(const v1::AccessRules& rules, const std::string& name) {
  return std::any_of(rules.rules().begin(), rules.rules().end(),
                     [&](const v1::AccessRule& rule) { return Names(rules, rule, name); });
}

bool Covers(const v1::AccessRule& rule, const Wish& wish) {
  const bool is_for_all = rule.clusters().empty() && rule.labels().empty();
  if (wish.cluster == nullptr) return is_for_all;
  if (!rule.labels().empty()) {
    const auto selector = ParseSelector(rule.labels());
    return selector.ok() && Matches(*selector, *wish.cluster);
  }
  return is_for_all || Has(rule.clusters(), wish.cluster->cluster());
}

bool Grants(const v1::AccessRule& rule, const Wish& wish) {
  // Whoever may do anything there may look.
  if (wish.right == Right::kLook || Has(rule.may(), RightName(Right::kAdminister))) return true;
  if (!Has(rule.may(), RightName(wish.right))) return false;
  return rule.archives().empty() || wish.right != Right::kDeploy ||
         std::all_of(wish.archives.begin(), wish.archives.end(),
                     [&rule](const std::string& archive) { return Has(rule.archives(), archive); });
}

}  // namespace

absl::string_view RightName(Right right) {
  const auto found =
      std::find_if(kRights.begin(), kRights.end(), [right](const auto& one) { return one.second == right; });
  return found == kRights.end() ? "change" : found->first;
}

absl::StatusOr<v1::AccessRules> ParseAccessRules(absl::string_view text, absl::string_view file) {
  const absl::StatusOr<YamlNode> tree = ParseYaml(SavedText(text), file);
  if (!tree.ok()) return tree.status();
  YamlFile yaml{std::string(file)};
  v1::AccessRules rules;
  ReadKeys(yaml, *tree, "", kFile, &rules);
  if (yaml.status().ok()) CheckRules(rules, &yaml);
  if (!yaml.status().ok()) return yaml.status();
  return rules;
}

bool May(const v1::AccessRules& rules, const Identity& who, const Wish& wish) {
  if (who.role == Role::kViewer && wish.right != Right::kLook) return false;
  if (!IsNamed(rules, who.name)) {
    return rules.others() == kByRole || (rules.others() == kLook && wish.right == Right::kLook);
  }
  return std::any_of(rules.rules().begin(), rules.rules().end(), [&](const v1::AccessRule& rule) {
    return Names(rules, rule, who.name) && Covers(rule, wish) && Grants(rule, wish);
  });
}

bool AccessFile::May(const Identity& who, const Wish& wish) {
  const MutexLock lock(mutex_);
  Follow();
  return path_.empty() || jettyfleet::May(rules_, who, wish);
}

bool AccessFile::MayDeploySomewhere(const Identity& who, const std::string& archive) {
  const MutexLock lock(mutex_);
  Follow();
  return who.role == Role::kOperator &&
         std::any_of(rules_.rules().begin(), rules_.rules().end(), [&](const v1::AccessRule& rule) {
           return Names(rules_, rule, who.name) && Grants(rule, {Right::kDeploy, nullptr, {archive}});
         });
}

std::vector<std::string> AccessFile::ArchivesFor(const Identity& who, const v1::ClusterDescription& cluster) {
  const MutexLock lock(mutex_);
  std::vector<std::string> archives;
  for (const v1::AccessRule& rule : rules_.rules()) {
    const Wish wish{Right::kDeploy, &cluster, {}};
    if (!Names(rules_, rule, who.name) || !Covers(rule, wish) || !Grants(rule, wish)) continue;
    if (rule.archives().empty() || Has(rule.may(), RightName(Right::kAdminister))) return {};
    archives.insert(archives.end(), rule.archives().begin(), rule.archives().end());
  }
  return archives;
}

bool AccessFile::Narrows(const Identity& who) {
  const MutexLock lock(mutex_);
  Follow();
  return !path_.empty() && (rules_.others() != kByRole || IsNamed(rules_, who.name));
}

void AccessFile::Remember(const std::string& text) {
  const absl::StatusOr<v1::AccessRules> rules = ParseAccessRules(text, path_);
  const MutexLock lock(mutex_);
  if (!rules.ok() || path_.empty()) return;
  rules_ = *rules;
  view_.text = text;
}

AccessFile::View AccessFile::Look() {
  const MutexLock lock(mutex_);
  Follow();
  return view_;
}

void AccessFile::Follow() {
  if (path_.empty()) return;
  const FileVersion now = VersionOf(path_);
  if (read_once_ && now == file_) return;
  if (!read_once_ && view_.text.empty()) rules_.set_others(kLook);
  read_once_ = true;
  file_ = now;
  const absl::StatusOr<std::string> text = ReadSmallFile(path_, kFileLimitBytes);
  absl::StatusOr<v1::AccessRules> rules = text.ok() ? ParseAccessRules(*text, path_) : text.status();
  if (rules.ok()) {
    if (*text != view_.text) ++view_.version;
    rules_ = *std::move(rules);
    view_.text = *text;
    view_.problem = absl::OkStatus();
    return LogInfo(absl::StrCat("access file ", path_, ": ", rules_.rules_size(), " rules"));
  }
  view_.problem = absl::Status(rules.status().code(),
                               absl::StrCat("access file ", rules.status().message(), "; ",
                                            view_.text.empty() ? "until it can be read, everybody may only look"
                                                               : "what was read of it last counts"));
  LogError(view_.problem.message());
}

}  // namespace jettyfleet
