#include "coordinator/access/access_rules.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/description/label.h"
#include "common/description/yaml_fields.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::array<std::pair<const char*, Right>, 5> kRights = {{{"look", Right::kLook},
                                                                   {"drill", Right::kDrill},
                                                                   {"deploy", Right::kDeploy},
                                                                   {"patch", Right::kPatch},
                                                                   {"administer", Right::kAdminister}}};

constexpr char kByRole[] = "by-role";
constexpr char kNothing[] = "nothing";
constexpr char kLook[] = "look";

bool IsEmptyList(const YamlNode& node) {
  return node.kind == YamlNode::Kind::kNull || (node.kind == YamlNode::Kind::kSequence && node.values.empty());
}

void ReadNames(YamlFile& file, const YamlMap& map, const char* key,
               google::protobuf::RepeatedPtrField<std::string>* names) {
  for (const YamlNode* const item : map.List(key)) *names->Add() = ReadString(file, *item, map.PathOf(key));
}

// Removing a group's last member has to take effect like any other removal.
void ReadMembers(YamlFile& file, const YamlMap& map, const YamlNode& node, google::protobuf::Message* group) {
  if (!IsEmptyList(node)) ReadNames(file, map, "members", static_cast<v1::AccessGroup*>(group)->mutable_members());
}

// The usual advice for an empty list is to remove its key, which would lift the limit.
void ReadLimit(YamlFile& file, const YamlMap& map, const YamlNode& node, const char* key,
               google::protobuf::RepeatedPtrField<std::string>* names) {
  if (!IsEmptyList(node)) return ReadNames(file, map, key, names);
  file.Fail(node.at, map.PathOf(key),
            "is empty; remove the whole rule. If you remove only this key, the rule applies without this restriction");
}

void ReadClusters(YamlFile& file, const YamlMap& map, const YamlNode& node, google::protobuf::Message* rule) {
  ReadLimit(file, map, node, "clusters", static_cast<v1::AccessRule*>(rule)->mutable_clusters());
}

void ReadArchives(YamlFile& file, const YamlMap& map, const YamlNode& node, google::protobuf::Message* rule) {
  ReadLimit(file, map, node, "archives", static_cast<v1::AccessRule*>(rule)->mutable_archives());
}

constexpr YamlKey kGroup[] = {{.key = "name", .usual = nullptr},
                              {.key = "members", .usual = nullptr, .read = ReadMembers}};
constexpr YamlKey kRule[] = {{.key = "who", .usual = nullptr},
                             {.key = "may", .usual = nullptr},
                             {.key = "clusters", .read = ReadClusters},
                             {.key = "labels"},
                             {.key = "archives", .read = ReadArchives}};
constexpr YamlKey kFile[] = {
    {.key = "groups", .keys = kGroup}, {.key = "rules", .usual = nullptr, .keys = kRule}, {.key = "others"}};

template <typename List>
bool Has(const List& list, absl::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

void CheckRules(const v1::AccessRules& rules, YamlFile* file) {
  std::set<std::string> groups;
  for (int i = 0; i < rules.groups_size(); ++i) {
    if (groups.insert(rules.groups(i).name()).second) continue;
    file->FailAtPath(absl::StrCat("groups[", i, "].name"), "is already the name of another group");
  }
  for (int i = 0; i < rules.rules_size(); ++i) {
    const v1::AccessRule& rule = rules.rules(i);
    const std::string path = absl::StrCat("rules[", i, "]");
    for (const std::string& right : rule.may()) {
      const auto is_it = [&right](const auto& known) { return right == known.first; };
      if (std::any_of(kRights.begin(), kRights.end(), is_it)) continue;
      file->FailAtPath(
          path + ".may",
          absl::StrCat(QuoteInput(right), " is not a valid right; use one of ",
                       absl::StrJoin(kRights, ", ", [](std::string* out, const auto& known) { *out += known.first; })));
    }
    if (rule.labels().empty()) continue;
    const auto selector = ParseSelector(rule.labels());
    if (!selector.ok()) file->FailAtPath(path + ".labels", selector.status().message());
    if (!rule.clusters().empty())
      file->FailAtPath(path + ".labels", "cannot be combined with the key 'clusters'; write two rules");
  }
  if (rules.others().empty() || rules.others() == kByRole || rules.others() == kLook || rules.others() == kNothing)
    return;
  file->FailAtPath("others", absl::StrCat(QuoteInput(rules.others()), " is not valid; use one of ", kByRole, ", ",
                                          kLook, ", ", kNothing));
}

bool IsGroup(const v1::AccessRules& rules, const std::string& name) {
  return absl::c_any_of(rules.groups(), [&name](const v1::AccessGroup& group) { return group.name() == name; });
}

void CheckName(const std::string& name, const std::string& path, absl::string_view expected, YamlFile* file) {
  if (CheckIdentityName("name", name).ok()) return;
  file->FailAtPath(
      path,
      absl::StrCat(QuoteInput(name), " is not ", expected,
                   "; a certificate's name has only letters, digits, '.', '-' and '_', and commas separate names"));
}

// A mistake in a name would leave the person who was meant without a rule.
void CheckNames(const v1::AccessRules& rules, YamlFile* file) {
  for (int i = 0; i < rules.rules_size(); ++i) {
    for (const std::string& name : rules.rules(i).who()) {
      if (IsGroup(rules, name)) continue;
      CheckName(name, absl::StrCat("rules[", i, "].who"), "a group or the name of a certificate", file);
    }
  }
  for (int i = 0; i < rules.groups_size(); ++i) {
    const v1::AccessGroup& group = rules.groups(i);
    const std::string path = absl::StrCat("groups[", i, "]");
    for (const std::string& member : group.members()) {
      CheckName(member, path + ".members", "the name of a certificate", file);
    }
  }
}

void CheckGroupsAreUsed(const v1::AccessRules& rules, YamlFile* file) {
  for (int i = 0; i < rules.groups_size(); ++i) {
    const v1::AccessGroup& group = rules.groups(i);
    if (absl::c_any_of(rules.rules(), [&group](const v1::AccessRule& rule) { return Has(rule.who(), group.name()); })) {
      continue;
    }
    file->FailAtPath(absl::StrCat("groups[", i, "].name"),
                     absl::StrCat("group ", QuoteInput(group.name()),
                                  " is not used by any rule; add the group to a rule's 'who' list, or remove it"));
  }
}

absl::StatusOr<v1::AccessRules> Parse(absl::string_view text, absl::string_view file, bool checks_names,
                                      std::vector<std::string>* warnings = nullptr) {
  const absl::StatusOr<YamlNode> tree = ParseYaml(SavedText(text), file);
  if (!tree.ok()) return tree.status();
  YamlFile yaml{std::string(file)};
  v1::AccessRules rules;
  ReadKeys(yaml, *tree, "", kFile, &rules);
  if (yaml.status().ok()) CheckRules(rules, &yaml);
  if (yaml.status().ok() && checks_names) CheckNames(rules, &yaml);
  if (!yaml.status().ok()) return yaml.status();
  if (checks_names) CheckGroupsAreUsed(rules, &yaml);
  if (yaml.status().ok()) return rules;
  if (warnings == nullptr) return yaml.status();
  warnings->emplace_back(yaml.status().message());
  return rules;
}

// Returns the rules that name somebody for whom `matches` is true, directly or through a group.
template <typename Matches>
std::vector<const v1::AccessRule*> RulesNaming(const v1::AccessRules& rules, Matches matches) {
  std::set<absl::string_view> groups;
  for (const v1::AccessGroup& group : rules.groups()) {
    if (absl::c_any_of(group.members(), matches)) groups.insert(group.name());
  }
  std::vector<const v1::AccessRule*> found;
  for (const v1::AccessRule& rule : rules.rules()) {
    if (absl::c_any_of(rule.who(), [&](const std::string& name) { return matches(name) || groups.contains(name); })) {
      found.push_back(&rule);
    }
  }
  return found;
}

auto Exactly(const std::string& name) {
  return [&name](const std::string& other) { return other == name; };
}

auto InAnyCase(const std::string& name) {
  return [&name](const std::string& other) { return absl::EqualsIgnoreCase(other, name); };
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
  if (rule.archives().empty() || wish.right != Right::kDeploy) return true;
  return !wish.has_other_target &&
         absl::c_all_of(wish.archives, [&rule](const std::string& archive) { return Has(rule.archives(), archive); });
}

std::string Sorted(const google::protobuf::RepeatedPtrField<std::string>& names) {
  return absl::StrJoin(std::set<std::string>(names.begin(), names.end()), ", ");
}

// The lines do not depend on the order or the layout of the file.
// Returns true if `outer` allows everything that `rule` allows.
bool IsWithin(const v1::AccessRule& rule, const v1::AccessRule& outer) {
  const auto is_subset = [](const auto& some, const auto& all) {
    return !some.empty() && absl::c_all_of(some, [&all](const std::string& one) { return Has(all, one); });
  };
  const bool covers =
      outer.labels().empty()
          ? outer.clusters().empty() || (rule.labels().empty() && is_subset(rule.clusters(), outer.clusters()))
          : rule.labels() == outer.labels();
  if (!covers || Has(outer.may(), RightName(Right::kAdminister))) return covers;
  return absl::c_all_of(rule.may(), [&](const std::string& right) {
    const bool is_limited = right == RightName(Right::kDeploy) && !outer.archives().empty();
    return right == RightName(Right::kLook) ||
           (Has(outer.may(), right) && (!is_limited || is_subset(rule.archives(), outer.archives())));
  });
}

std::set<std::string> StatementsOf(const v1::AccessRules& rules) {
  std::set<std::string> lines;
  for (const v1::AccessGroup& group : rules.groups()) {
    for (const std::string& member : group.members()) lines.insert(absl::StrCat(member, " is in group ", group.name()));
  }
  for (const v1::AccessRule& rule : rules.rules()) {
    std::string where = "every cluster";
    if (!rule.clusters().empty()) where = Sorted(rule.clusters());
    if (!rule.labels().empty()) where = absl::StrCat("clusters with ", rule.labels());
    if (!rule.archives().empty()) absl::StrAppend(&where, " (archives: ", Sorted(rule.archives()), ")");
    for (const std::string& who : rule.who())
      lines.insert(absl::StrCat(who, " may ", Sorted(rule.may()), " on ", where));
  }
  if (!rules.others().empty()) lines.insert(absl::StrCat("others: ", rules.others()));
  return lines;
}

}  // namespace

absl::string_view RightName(Right right) {
  const auto found =
      std::find_if(kRights.begin(), kRights.end(), [right](const auto& one) { return one.second == right; });
  return found == kRights.end() ? "change" : found->first;
}

absl::StatusOr<v1::AccessRules> ParseAccessRules(absl::string_view text, absl::string_view file,
                                                 std::vector<std::string>* warnings) {
  return Parse(text, file, /*checks_names=*/true, warnings);
}

absl::StatusOr<v1::AccessRules> ParseStoredAccessRules(absl::string_view text, absl::string_view file) {
  return Parse(text, file, /*checks_names=*/false);
}

AccessPolicy::AccessPolicy() { rules_.set_others(kLook); }

void AccessPolicy::SetRules(v1::AccessRules rules) {
  rules_ = std::move(rules);
  suspended_.clear();
  for (const v1::AccessGroup& group : rules_.groups())
    ever_named_.insert(group.members().begin(), group.members().end());
  for (const v1::AccessRule& rule : rules_.rules()) ever_named_.insert(rule.who().begin(), rule.who().end());
}

bool AccessPolicy::SuspendUnmentioned(absl::string_view invalid_text) {
  std::set<std::string> people;
  for (const v1::AccessRule& rule : rules_.rules()) people.insert(rule.who().begin(), rule.who().end());
  for (const v1::AccessGroup& group : rules_.groups()) people.erase(group.name());
  for (const v1::AccessGroup& group : rules_.groups()) people.insert(group.members().begin(), group.members().end());
  std::set<std::string> unmentioned = people;
  const std::string text(SavedText(std::string(invalid_text)));
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    for (const absl::string_view word :
         absl::StrSplit(line.substr(0, line.find('#')), absl::ByAnyChar(" \t\r,:;[]{}\"'"))) {
      unmentioned.erase(std::string(word));
    }
  }
  if (unmentioned == people) return false;
  return std::exchange(suspended_, unmentioned) != unmentioned;
}

void AccessPolicy::AddEverNamed(const std::set<std::string>& names) { ever_named_.insert(names.begin(), names.end()); }

AccessPolicy::Entitlement AccessPolicy::EntitlementOf(const std::string& name) const {
  if (suspended_.contains(name)) return {};
  if (auto rules = RulesNaming(rules_, Exactly(name)); !rules.empty()) return {.rules = std::move(rules)};
  const bool remembers = rules_.others() != kByRole;
  if (rules_.others() == kNothing || (remembers && ever_named_.contains(name))) return {};
  const bool only_looks = rules_.others() == kLook;
  // A name in another case probably means this person, so its rules limit them. It never gives more than `others`.
  if (auto rules = RulesNaming(rules_, InAnyCase(name)); !rules.empty()) {
    return {.rules = std::move(rules), .only_looks = only_looks};
  }
  if (remembers && absl::c_any_of(ever_named_, InAnyCase(name))) return {};
  return {.without_rule = true, .only_looks = only_looks};
}

bool AccessPolicy::May(const Identity& who, const Wish& wish) const {
  const Entitlement entitlement = EntitlementOf(who.name);
  if ((who.role != Role::kOperator || entitlement.only_looks) && wish.right != Right::kLook) return false;
  return entitlement.without_rule || absl::c_any_of(entitlement.rules, [&wish](const v1::AccessRule* rule) {
           return Covers(*rule, wish) && Grants(*rule, wish);
         });
}

bool AccessPolicy::MayDeploySomewhere(const Identity& who, const std::string& archive) const {
  const Entitlement entitlement = EntitlementOf(who.name);
  if (who.role != Role::kOperator || entitlement.only_looks) return false;
  return entitlement.without_rule || absl::c_any_of(entitlement.rules, [&archive](const v1::AccessRule* rule) {
           return Grants(*rule, {Right::kDeploy, nullptr, {archive}});
         });
}

std::vector<std::string> AccessPolicy::ArchivesFor(const Identity& who, const v1::ClusterDescription& cluster) const {
  const Wish wish{Right::kDeploy, &cluster, {}};
  if (!May(who, wish)) return {};
  std::vector<std::string> archives;
  for (const v1::AccessRule* const rule : EntitlementOf(who.name).rules) {
    if (!Covers(*rule, wish) || !Grants(*rule, wish)) continue;
    if (rule->archives().empty() || Has(rule->may(), RightName(Right::kAdminister))) return {};
    archives.insert(archives.end(), rule->archives().begin(), rule->archives().end());
  }
  return archives;
}

bool AccessPolicy::Narrows(const std::string& name) const {
  const Entitlement entitlement = EntitlementOf(name);
  return !entitlement.without_rule || entitlement.only_looks;
}

bool AccessPolicy::HasAnyRight(const std::string& name) const {
  const Entitlement entitlement = EntitlementOf(name);
  return entitlement.without_rule || !entitlement.rules.empty();
}

std::string AccessPolicy::ExplainMissingRule(const std::string& name) const {
  if (!RulesNaming(rules_, Exactly(name)).empty()) return "";
  const Entitlement entitlement = EntitlementOf(name);
  if (!entitlement.without_rule && !RulesNaming(rules_, InAnyCase(name)).empty()) {
    return absl::StrCat("the name in the access file differs only by case; change it there to '", name, "'");
  }
  if (entitlement.without_rule) {
    return rules_.others().empty() ? "may do everything; give them a rule, or write 'others: nothing'" : "";
  }
  return rules_.others() == kNothing ? "" : "may do nothing, because the access file no longer names them";
}

std::string AccessPolicy::FindPersonWithMoreRightsThan(const AccessPolicy& other) const {
  std::set<std::string> people = ever_named_;
  people.insert(other.ever_named_.begin(), other.ever_named_.end());
  // No certificate can have this name.
  people.insert("anybody without a rule");
  const auto rules_of = [](const Entitlement& entitlement) {
    std::vector<v1::AccessRule> rules;
    for (const v1::AccessRule* const rule : entitlement.rules) rules.push_back(*rule);
    if (entitlement.without_rule) rules.emplace_back().add_may(std::string(RightName(Right::kAdminister)));
    for (v1::AccessRule& rule : rules) {
      if (entitlement.only_looks) rule.clear_may();
    }
    return rules;
  };
  for (const std::string& person : people) {
    const std::vector<v1::AccessRule> allowed = rules_of(other.EntitlementOf(person));
    for (const v1::AccessRule& rule : rules_of(EntitlementOf(person))) {
      if (absl::c_none_of(allowed, [&rule](const v1::AccessRule& outer) { return IsWithin(rule, outer); }))
        return person;
    }
  }
  return "";
}

std::vector<std::string> DescribeChanges(const v1::AccessRules& before, const v1::AccessRules& after) {
  const std::set<std::string> old_lines = StatementsOf(before);
  const std::set<std::string> new_lines = StatementsOf(after);
  std::vector<std::string> changes;
  for (const std::string& line : old_lines) {
    if (!new_lines.contains(line)) changes.push_back(absl::StrCat("removed: ", line));
  }
  for (const std::string& line : new_lines) {
    if (!old_lines.contains(line)) changes.push_back(absl::StrCat("added: ", line));
  }
  return changes;
}

}  // namespace jettyfleet
