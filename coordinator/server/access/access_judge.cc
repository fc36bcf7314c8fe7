#include "coordinator/server/access/access_judge.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/description/label.h"
#include "common/text.h"
#include "coordinator/access/hidden_secrets.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/rolling/model/archive_place.h"
#include "coordinator/rolling/model/release_content.h"
#include "proto/journal.pb.h"

namespace jettyfleet {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr absl::Duration kToldAgain = absl::Minutes(1);
constexpr std::size_t kMostTold = 1000;
constexpr Right kChanges[] = {Right::kDrill, Right::kDeploy, Right::kPatch, Right::kAdminister};

// nullptr: the request has no such part.
template <typename Part>
const Part* PartOf(const Message& request, const char* name) {
  const FieldDescriptor* const field = request.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr || field->message_type() != Part::descriptor()) return nullptr;
  return static_cast<const Part*>(&request.GetReflection()->GetMessage(request, field));
}

// nullopt: the request has no such text.
std::optional<std::string> TextOf(const Message& message, const char* name) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr || field->cpp_type() != FieldDescriptor::CPPTYPE_STRING || field->is_repeated()) {
    return std::nullopt;
  }
  return message.GetReflection()->GetString(message, field);
}

Right RightToStart(const v1::DrillSpec& spec) {
  if (!spec.has_rollout()) return Right::kDrill;
  return spec.rollout().has_task() ? Right::kPatch : Right::kDeploy;
}

std::vector<std::string> ArchivesOf(const v1::RolloutSpec& rollout) {
  std::vector<std::string> archives;
  if (!rollout.name().empty()) archives.push_back(rollout.name());
  for (const v1::RolloutPart& part : rollout.also()) archives.push_back(part.name());
  return archives;
}

}  // namespace

absl::Status AccessJudge::Judge(const Identity& who, absl::string_view method, const Message& request) {
  const std::optional<Right> right = RightFor(method);
  if (!right.has_value()) return absl::OkStatus();
  file_.NoteCaller(who);
  if (!file_.Narrows(who)) return absl::OkStatus();
  if (*right == Right::kLook && method != "TestAccess" && !file_.HasAnyRight(who)) {
    return Refuse(who, "look at any cluster");
  }
  // The archive store has a thread of its own, which must not read the registry.
  if (method == "ListArchives") return absl::OkStatus();
  const std::optional<std::string> archive = TextOf(request, "name");
  if (*right == Right::kDeploy && archive.has_value()) return MayPush(who, *archive);
  const Asked asked = WhatIsAsked(request);
  if (const auto* const node_back = dynamic_cast<const v1::ReturnNodeRequest*>(&request);
      node_back != nullptr && asked.clusters.size() == 1) {
    return JudgeReturn(who, *node_back, asked.clusters.front());
  }
  if (*right == Right::kLook && asked.everywhere) return absl::OkStatus();  // Strip judges the answer
  std::vector<const v1::ClusterDescription*> clusters;
  if (asked.everywhere) clusters.push_back(nullptr);
  for (const v1::ClusterDescription& cluster : asked.clusters) clusters.push_back(&cluster);
  const Right needed = *right == Right::kOperation ? RightToStart(asked.spec) : *right;
  const std::vector<std::string> archives = ArchivesOf(asked.spec.rollout());
  for (const v1::ClusterDescription* const cluster : clusters) {
    const bool may = needed == Right::kAnyChange ? std::any_of(std::begin(kChanges), std::end(kChanges),
                                                               [&](Right change) {
                                                                 return file_.May(who, {change, cluster, {}});
                                                               })
                                                 : file_.May(who, {needed, cluster, archives});
    if (!may) return RefuseOn(who, RightName(needed), cluster);
    if (*right != Right::kOperation || !asked.starts || cluster == nullptr) continue;
    if (absl::Status placed = JudgeTargets(who, asked.spec, *cluster); !placed.ok()) return placed;
  }
  return absl::OkStatus();
}

absl::Status AccessJudge::JudgeReturn(const Identity& who, const v1::ReturnNodeRequest& request,
                                      const v1::ClusterDescription& cluster) {
  const ClusterView& view = registry_.clusters().at(cluster.cluster());
  bool is_quarantined = false;
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (quarantine.node() != request.node()) continue;
    is_quarantined = true;
    if (!request.skip_smoke_test() || (!HasFailed(quarantine) && !quarantine.has_new_release())) continue;
    // A rule may limit the right to deploy to some archives, so the right has to cover the resource's latest ones.
    std::vector<std::string> archives;
    for (const v1::Deployment& deployment : view.deployments) {
      if (deployment.resource() != quarantine.resource()) continue;
      archives.clear();
      for (const v1::RolloutPart& part : deployment.parts()) archives.push_back(part.name());
    }
    if (file_.May(who, {Right::kDeploy, &cluster, archives})) continue;
    return RefuseOn(who, RightName(Right::kDeploy), &cluster,
                    "only somebody who may deploy can give clients to a node that has failed, without a test");
  }
  // The right to deploy is enough to end a quarantine, but not to return a node that is out for maintenance.
  const bool may_end_quarantine =
      is_quarantined && !view.hosts_out.contains(request.node()) && file_.May(who, {Right::kDeploy, &cluster, {}});
  if (may_end_quarantine || file_.May(who, {Right::kPatch, &cluster, {}})) return absl::OkStatus();
  return RefuseOn(who, RightName(Right::kPatch), &cluster);
}

std::optional<v1::RolloutPart> AccessJudge::ForbiddenPart(const Identity& who, const v1::DrillSpec& spec,
                                                          const v1::ClusterDescription& cluster) {
  const auto known = registry_.clusters().find(cluster.cluster());
  if (RightToStart(spec) != Right::kDeploy || known == registry_.clusters().end()) return std::nullopt;
  for (const v1::RolloutPart& part : PartsOf(spec.rollout())) {
    if (part.name().empty()) continue;
    const bool is_described = IsDescribedTarget(known->second.description, spec.resource(), part);
    if (!file_.May(who, {Right::kDeploy, &cluster, {part.name()}, !is_described})) return part;
  }
  return std::nullopt;
}

absl::Status AccessJudge::JudgeTargets(const Identity& who, const v1::DrillSpec& spec,
                                       const v1::ClusterDescription& cluster) {
  const std::optional<v1::RolloutPart> part = ForbiddenPart(who, spec, cluster);
  if (!part.has_value()) return absl::OkStatus();
  const std::string name = OneLine(part->name());
  const std::string target = part->target().empty() ? "an undescribed target" : OneLine(part->target());
  return RefuseOn(who, absl::StrCat("deploy ", name, " to ", target), &cluster,
                  absl::StrCat("your access rule allows only the target path that the description specifies for ", name,
                               " (in 'identity.archives', or in 'configuration' for a folder)"));
}

bool AccessJudge::MayStart(const v1::DrillSpec& spec) {
  const Identity who = IdentityOf(spec.who());
  const v1::ClusterDescription cluster = LabelsOf(spec.cluster());
  return file_.May(who, {RightToStart(spec), &cluster, ArchivesOf(spec.rollout())}) &&
         !ForbiddenPart(who, spec, cluster).has_value();
}

absl::Status AccessJudge::JudgeTargets(const v1::DrillSpec& spec) {
  return JudgeTargets(IdentityOf(spec.who()), spec, LabelsOf(spec.cluster()));
}

absl::Status AccessJudge::JudgeRollback(const v1::DrillSpec& spec) {
  const Identity who = IdentityOf(spec.who());
  const v1::ClusterDescription cluster = LabelsOf(spec.cluster());
  if (!file_.Narrows(who) || file_.May(who, {Right::kDeploy, &cluster, ArchivesOf(spec.rollout())}))
    return absl::OkStatus();
  return RefuseOn(who, RightName(Right::kDeploy), &cluster);
}

bool AccessJudge::DeploysOnlyElsewhere(const std::string& who, const std::string& cluster, const std::string& archive) {
  const Identity identity = IdentityOf(who);
  const v1::ClusterDescription labels = LabelsOf(cluster);
  return file_.Narrows(identity) && file_.MayDeploySomewhere(identity, archive) &&
         !file_.May(identity, {Right::kDeploy, &labels, {archive}});
}

absl::Status AccessJudge::RefuseOn(const Identity& who, absl::string_view what, const v1::ClusterDescription* cluster,
                                   const std::string& advice) {
  const std::string name = cluster == nullptr ? "" : cluster->cluster();
  const std::string refusal = absl::StrCat(what, " on ", name.empty() ? "every cluster" : name);
  Record(who, refusal, name);
  const bool is_hidden = cluster != nullptr && !MayLookAt(who, name);
  return Denial(who, is_hidden ? absl::StrCat(what, " on a cluster that is hidden from you") : refusal, advice);
}

absl::Status AccessJudge::Refuse(const Identity& who, const std::string& what, const std::string& advice) {
  Record(who, what, "");
  return Denial(who, what, advice);
}

void AccessJudge::Record(const Identity& who, const std::string& what, const std::string& cluster) {
  const std::string text = absl::StrCat("refused: ", DescribeIdentity(who), " may not ", what);
  const MutexLock lock(mutex_);
  if (told_.size() >= kMostTold) told_.clear();
  absl::Time& told = told_.try_emplace(text, absl::InfinitePast()).first->second;
  if (clock_.WallNow() < told + kToldAgain) return;
  told = clock_.WallNow();
  sources_.note(cluster, text);
}

absl::Status AccessJudge::Denial(const Identity& who, const std::string& what, std::string advice) {
  if (const std::string missing = file_.ExplainMissingRule(who); advice.empty() && !missing.empty()) {
    advice = absl::StrCat(who.name, " is not in any rule: ", missing);
  }
  if (advice.empty()) advice = "'jettyfleet access test' shows what you may do";
  return absl::PermissionDeniedError(absl::StrCat(DescribeIdentity(who), " may not ", what, "; ", advice));
}

bool AccessJudge::MayLookAt(const Identity& who, const std::string& cluster) {
  const v1::ClusterDescription labels = LabelsOf(cluster);
  return file_.May(who, {Right::kLook, &labels, {}});
}

bool AccessJudge::NamesHiddenCluster(const Identity& who, absl::string_view text) {
  for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" ,;:'\"()"), absl::SkipEmpty())) {
    const std::string name(word);
    if (registry_.clusters().contains(name) && !MayLookAt(who, name)) return true;
  }
  return false;
}

void AccessJudge::AddOperatorsWithoutRule(const std::string& who, v1::GetStatusResponse* response) {
  if (!file_.May(IdentityOf(who), {Right::kLook, nullptr, {}})) return;
  for (const auto& [name, detail] : file_.OperatorsWithoutRule()) {
    v1::OperatorWithoutRule* const entry = response->add_operators_without_rule();
    entry->set_name(name);
    entry->set_detail(detail);
  }
}

absl::Status AccessJudge::MayPush(const Identity& who, const std::string& archive) {
  if (!file_.Narrows(who) || file_.MayDeploySomewhere(who, archive)) return absl::OkStatus();
  return Refuse(who, absl::StrCat("deploy, push or remove ", OneLine(archive)));
}

absl::Status AccessJudge::MayRemove(const Identity& who, const v1::ArchiveEntry& entry) {
  if (entry.pushed_by() == DescribeIdentity(who) || file_.May(who, {Right::kDeploy, nullptr, {entry.name()}})) {
    return absl::OkStatus();
  }
  return Refuse(who, absl::StrCat("remove archive ", entry.name(), " ", entry.version()),
                absl::StrCat("other clusters may need this version; ask ", entry.pushed_by(),
                             " (who pushed it) or a user who may deploy the archive on every cluster"));
}

// Whoever may apply a description has to be able to read it back.
bool AccessJudge::MaySeeSecrets(const Identity& who, const std::string& cluster) {
  if (who.role != Role::kOperator) return false;
  if (!file_.Narrows(who)) return true;
  const v1::ClusterDescription labels = LabelsOf(cluster);
  return file_.May(who, {Right::kAdminister, cluster.empty() ? nullptr : &labels, {}});
}

bool AccessJudge::Strip(const Identity& who, Message* answer) {
  if (!MaySeeSecrets(who, "")) {
    HideSecretsIn(answer, [&](const std::string& cluster) { return MaySeeSecrets(who, cluster); });
  }
  std::map<std::string, bool> may_look;
  return !file_.Narrows(who) || StripPart(who, answer, &may_look);
}

bool AccessJudge::StripPart(const Identity& who, Message* part, std::map<std::string, bool>* may_look) {
  const std::string cluster = TextOf(*part, "cluster").value_or("");
  if (!cluster.empty()) {
    const auto [known, is_new] = may_look->try_emplace(cluster, false);
    if (is_new) known->second = MayLookAt(who, cluster);
    if (!known->second) return false;
  }
  // Texts about the whole fleet may name single clusters.
  if (const auto* const record = dynamic_cast<const v1::JournalRecord*>(part); record != nullptr && cluster.empty()) {
    const std::string& text = record->host_event().text();
    if (NamesHiddenCluster(who, text)) return false;
    if (text.starts_with(kRuleChangePrefix) && !file_.May(who, {Right::kLook, nullptr, {}})) return false;
  }
  if (auto* const status = dynamic_cast<v1::GetStatusResponse*>(part); status != nullptr) {
    auto& troubles = *status->mutable_troubles();
    const auto is_hidden = [&](const std::string& trouble) { return NamesHiddenCluster(who, trouble); };
    troubles.erase(std::remove_if(troubles.begin(), troubles.end(), is_hidden), troubles.end());
    // They quote the coordinator's files, such as the names of groups.
    if (!file_.May(who, {Right::kAdminister, nullptr, {}})) status->clear_warnings();
  }
  const google::protobuf::Reflection& reflection = *part->GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(*part, &fields);
  for (const FieldDescriptor* const field : fields) {
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE || field->is_map()) continue;
    if (!field->is_repeated()) {
      if (!StripPart(who, reflection.MutableMessage(part, field), may_look)) return false;
      continue;
    }
    int kept = 0;
    for (int i = 0; i < reflection.FieldSize(*part, field); ++i) {
      if (!StripPart(who, reflection.MutableRepeatedMessage(part, field, i), may_look)) continue;
      if (i != kept) reflection.SwapElements(part, field, i, kept);
      ++kept;
    }
    while (reflection.FieldSize(*part, field) > kept) reflection.RemoveLast(part, field);
  }
  return true;
}

v1::ClusterDescription AccessJudge::LabelsOf(const std::string& cluster) const {
  v1::ClusterDescription labels;
  const auto known = registry_.clusters().find(cluster);
  if (known != registry_.clusters().end()) *labels.mutable_labels() = known->second.description.labels();
  labels.set_cluster(cluster);
  return labels;
}

void AccessJudge::AddCluster(const std::string& name, Asked* asked) const {
  std::string cluster;
  if (registry_.Resolve(name, &cluster).ok()) {
    asked->clusters.push_back(LabelsOf(cluster));
  } else if (name.empty()) {
    asked->everywhere = true;
  }  // else the answer is that there is no such cluster
}

void AccessJudge::AddOperation(const std::string& id, Asked* asked) const {
  v1::OperationReport report;
  if (sources_.operation(id, &report)) {
    asked->spec = report.spec();
    return AddCluster(report.spec().cluster(), asked);
  }
  v1::FleetOperation fleet;
  if (sources_.fleet(id, &fleet)) {
    asked->spec = fleet.spec().operation();
    for (const v1::FleetPart& part : fleet.parts()) asked->clusters.push_back(LabelsOf(part.cluster()));
    return;
  }
  for (const auto& [name, view] : registry_.clusters()) {
    if (sources_.holder(name) == id) AddCluster(name, asked);
  }
}

AccessJudge::Asked AccessJudge::WhatIsAsked(const Message& request) const {
  Asked asked;
  if (const auto* const description = PartOf<v1::ClusterDescription>(request, "description")) {
    // By the labels that it has, and by those that it would have.
    asked.clusters = {LabelsOf(description->cluster()), *description};
    return asked;
  }
  if (const auto* const fleet = PartOf<v1::FleetSpec>(request, "spec")) {
    asked.spec = fleet->operation();
    asked.starts = true;
    const auto selector = ParseSelector(fleet->selector());
    for (const auto& [name, view] : registry_.clusters()) {
      if (fleet->selector().empty() || (selector.ok() && Matches(*selector, view.description)))
        AddCluster(name, &asked);
    }
    return asked;
  }
  const std::string id = TextOf(request, "operation_id").value_or("");
  if (const auto* const spec = PartOf<v1::DrillSpec>(request, "spec")) {
    asked.spec = *spec;
    asked.starts = true;
    // Left out where there are several, it is asked for.
    if (!spec->cluster().empty() || registry_.clusters().size() == 1) AddCluster(spec->cluster(), &asked);
  } else if (const auto* const rollback = dynamic_cast<const v1::RollbackRolloutRequest*>(&request);
             rollback != nullptr && !rollback->resource().empty()) {
    // Its archives are judged when it is known which deployment is meant.
    AddCluster(rollback->cluster(), &asked);
  } else if (!id.empty()) {
    AddOperation(id, &asked);
  } else if (const std::optional<std::string> cluster = TextOf(request, "cluster"); cluster.has_value()) {
    AddCluster(*cluster, &asked);
  } else {
    asked.everywhere = true;
  }
  return asked;
}

Identity AccessJudge::IdentityOf(const std::string& who) {
  const std::size_t space = who.find(' ');
  const absl::StatusOr<Role> role = ParseRole(who.substr(0, space));
  return {"", role.value_or(Role::kNone), "", space == std::string::npos ? "" : who.substr(space + 1)};
}

void AccessJudge::Test(const std::string& caller, const v1::TestAccessRequest& request,
                       v1::TestAccessResponse* response) {
  const Identity who = request.name().empty() ? IdentityOf(caller) : Identity{"", Role::kOperator, "", request.name()};
  response->set_who(DescribeIdentity(who));
  response->set_file(file_.path());
  for (const auto& [name, view] : registry_.clusters()) {
    const v1::ClusterDescription labels = LabelsOf(name);
    v1::TestAccessResponse::Cluster cluster;
    cluster.set_cluster(name);
    for (const Right right : {Right::kLook, Right::kDrill, Right::kDeploy, Right::kPatch, Right::kAdminister}) {
      if (file_.May(who, {right, &labels, {}})) cluster.add_may(std::string(RightName(right)));
    }
    for (const std::string& archive : file_.ArchivesFor(who, labels)) cluster.add_archives(archive);
    if (cluster.may_size() > 0) *response->add_clusters() = std::move(cluster);
  }
}

}  // namespace jettyfleet
