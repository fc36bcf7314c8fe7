// The rules of the access file: their syntax, and who may do what under them. Pure.
#ifndef JETTYFLEET_COORDINATOR_ACCESS_ACCESS_RULES_H_
#define JETTYFLEET_COORDINATOR_ACCESS_ACCESS_RULES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/identity.h"
#include "common/tls/caller.h"
#include "proto/access.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// Returns InvalidArgument with "FILE:LINE:COLUMN: what is wrong". A group that no rule uses is an error unless there
// are `warnings` to add it to.
absl::StatusOr<v1::AccessRules> ParseAccessRules(absl::string_view text, absl::string_view file,
                                                 std::vector<std::string>* warnings = nullptr);
// Parses rules that an earlier version has accepted, which did not check names and unused groups.
absl::StatusOr<v1::AccessRules> ParseStoredAccessRules(absl::string_view text, absl::string_view file);

// Returns "look", "drill" and so on.
absl::string_view RightName(Right right);

// What somebody asks for.
struct Wish {
  Right right = Right::kLook;
  // The cluster's name and labels count. A null pointer stands for all present and future clusters.
  const v1::ClusterDescription* cluster = nullptr;
  // The names of the archives that are deployed.
  std::vector<std::string> archives;
  // An archive goes to a target that the description does not give to its name.
  bool has_other_target = false;
};

// The rules in force, and the names that keep a shorter file from allowing more.
class AccessPolicy {
 public:
  // Without rules, everybody may only look.
  AccessPolicy();

  void SetRules(v1::AccessRules rules);
  // An invalid file cannot grant anything, but it can take rights away. Until the next SetRules, the people of the
  // present rules whom `invalid_text` no longer mentions have none. A text that mentions nobody changes nothing,
  // because it is probably empty or half written. Returns true if that set of people has changed.
  bool SuspendUnmentioned(absl::string_view invalid_text);
  const std::set<std::string>& suspended() const { return suspended_; }
  const v1::AccessRules& rules() const { return rules_; }
  // These are all people whom the present or earlier rules have named.
  const std::set<std::string>& ever_named() const { return ever_named_; }
  void AddEverNamed(const std::set<std::string>& names);

  // A viewer's certificate never gives more than looking.
  bool May(const Identity& who, const Wish& wish) const;
  bool MayDeploySomewhere(const Identity& who, const std::string& archive) const;
  // Returns the archives that they may deploy there. An empty list means any, or none.
  std::vector<std::string> ArchivesFor(const Identity& who, const v1::ClusterDescription& cluster) const;
  // Returns true if the person may do less than their certificate's role allows.
  bool Narrows(const std::string& name) const;
  bool HasAnyRight(const std::string& name) const;
  // Says what a person without a rule may do, and why. It is empty if a rule or the key `others` covers them.
  std::string ExplainMissingRule(const std::string& name) const;
  // Returns somebody whom these rules may allow something that `other` does not, or an empty string. It errs on the
  // side of finding somebody, for example if the two select clusters by different labels.
  std::string FindPersonWithMoreRightsThan(const AccessPolicy& other) const;

 private:
  struct Entitlement {
    // The rules that apply.
    std::vector<const v1::AccessRule*> rules;
    // No rule is needed.
    bool without_rule = false;
    bool only_looks = false;
  };

  Entitlement EntitlementOf(const std::string& name) const;

  v1::AccessRules rules_;
  std::set<std::string> ever_named_;
  std::set<std::string> suspended_;
};

// The journal has each of the following lines behind this prefix.
inline constexpr char kRuleChangePrefix[] = "access rule ";

// Returns one line for each membership, rule and default that was removed or added.
std::vector<std::string> DescribeChanges(const v1::AccessRules& before, const v1::AccessRules& after);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ACCESS_ACCESS_RULES_H_
