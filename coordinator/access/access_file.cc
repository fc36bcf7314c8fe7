#include "coordinator/access/access_file.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kFileLimitBytes = 1 << 20;
constexpr std::size_t kMaxCallers = 1000;

}  // namespace

bool AccessFile::May(const Identity& who, const Wish& wish) {
  if (path_.empty()) return who.role == Role::kOperator || wish.right == Right::kLook;
  const MutexLock lock(mutex_);
  Follow();
  return policy_.May(who, wish);
}

bool AccessFile::MayDeploySomewhere(const Identity& who, const std::string& archive) {
  const MutexLock lock(mutex_);
  Follow();
  return policy_.MayDeploySomewhere(who, archive);
}

std::vector<std::string> AccessFile::ArchivesFor(const Identity& who, const v1::ClusterDescription& cluster) {
  const MutexLock lock(mutex_);
  return policy_.ArchivesFor(who, cluster);
}

bool AccessFile::Narrows(const Identity& who) {
  const MutexLock lock(mutex_);
  Follow();
  return !path_.empty() && policy_.Narrows(who.name);
}

bool AccessFile::HasAnyRight(const Identity& who) {
  const MutexLock lock(mutex_);
  return path_.empty() || policy_.HasAnyRight(who.name);
}

void AccessFile::NoteCaller(const Identity& who) {
  const MutexLock lock(mutex_);
  if (!path_.empty() && who.role == Role::kOperator && callers_.size() < kMaxCallers) callers_.insert(who.name);
}

std::map<std::string, std::string> AccessFile::OperatorsWithoutRule() {
  const MutexLock lock(mutex_);
  std::map<std::string, std::string> operators;
  for (const std::string& name : callers_) {
    if (std::string detail = policy_.ExplainMissingRule(name); !detail.empty()) operators[name] = std::move(detail);
  }
  return operators;
}

std::string AccessFile::ExplainMissingRule(const Identity& who) {
  const MutexLock lock(mutex_);
  return policy_.ExplainMissingRule(who.name);
}

void AccessFile::Remember(const std::string& text, const std::set<std::string>& ever_named) {
  if (path_.empty()) return;
  const absl::StatusOr<v1::AccessRules> rules = ParseStoredAccessRules(text, path_);
  const MutexLock lock(mutex_);
  policy_.AddEverNamed(ever_named);
  if (!rules.ok()) return;
  policy_.SetRules(*rules);
  view_.text = text;
}

std::set<std::string> AccessFile::EverNamed() {
  const MutexLock lock(mutex_);
  return policy_.ever_named();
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
  read_once_ = true;
  file_ = now;
  const absl::StatusOr<std::string> text = ReadSmallFile(path_, kFileLimitBytes);
  view_.warnings.clear();
  absl::StatusOr<v1::AccessRules> rules = text.ok() ? ParseAccessRules(*text, path_, &view_.warnings) : text.status();
  if (rules.ok()) {
    if (*text != view_.text || !policy_.suspended().empty()) ++view_.version;
    policy_.SetRules(*std::move(rules));
    view_.text = *text;
    view_.problem = absl::OkStatus();
    return LogInfo(absl::StrCat("access file ", path_, ": ", policy_.rules().rules_size(), " rules"));
  }
  if (text.ok() && policy_.SuspendUnmentioned(*text)) ++view_.version;
  const std::string removed = absl::StrJoin(policy_.suspended(), ", ");
  view_.problem = absl::Status(rules.status().code(),
                               absl::StrCat("access file ", rules.status().message(), "; ",
                                            view_.text.empty() ? "until it can be read, everyone has read-only access"
                                                               : "the last valid version stays in effect",
                                            removed.empty() ? "" : ", without the removed users: ", removed));
  LogError(view_.problem.message());
}

}  // namespace jettyfleet
