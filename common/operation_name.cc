#include "common/operation_name.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

struct Kind {
  absl::string_view letters;  // that the id begins with, before its first dash
  absl::string_view name;
  bool has_report = false;
};

constexpr Kind kKinds[] = {
    {"d", "drill", true}, {"ro", "rollout", true}, {"fd", "drill", true}, {"fr", "rollout", true},
    {"a", "apply"},       {"rt", "route change"},  {"rs", "restore"},     {"r", "recovery"},
};
constexpr Kind kUnknownKind = {"", "operation"};

const Kind& KindOf(absl::string_view id) {
  const absl::string_view letters = id.substr(0, id.find('-'));
  for (const Kind& kind : kKinds) {
    if (kind.letters == letters) return kind;
  }
  return kUnknownKind;
}

}  // namespace

bool IsThroughFleet(absl::string_view id) { return absl::StartsWith(id, "fd-") || absl::StartsWith(id, "fr-"); }

bool IsRouteChange(absl::string_view id) { return KindOf(id).letters == "rt"; }

absl::string_view OperationKindOf(absl::string_view id) { return KindOf(id).name; }

std::string FollowCommand(absl::string_view cluster, absl::string_view id) {
  if (KindOf(id).has_report) return absl::StrCat("jettyfleet watch ", id);
  return absl::StrCat("jettyfleet events ", cluster, cluster.empty() ? "" : " ", "--follow");
}

std::string AbortCommand(absl::string_view id) { return absl::StrCat("jettyfleet abort ", id, " --why REASON"); }

}  // namespace jettyfleet
