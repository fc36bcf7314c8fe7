// Whether somebody may ask for what a request asks for, and which clusters an answer may tell them of.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_JUDGE_H_
#define JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_JUDGE_H_

#include <google/protobuf/message.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "common/identity.h"
#include "common/mutex.h"
#include "common/tls/caller.h"
#include "coordinator/access/access_file.h"
#include "coordinator/fleet/registry.h"
#include "proto/access.pb.h"
#include "proto/archive.pb.h"
#include "proto/fleet.pb.h"
#include "proto/operation.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

// Core thread only, but for what is about archives; owned by the Coordinator.
class AccessJudge final : public RequestJudge {
 public:
  struct Sources {
    // False: there is none with that id.
    std::function<bool(const std::string& id, v1::OperationReport*)> operation;
    std::function<bool(const std::string& id, v1::FleetOperation*)> fleet;
    // The operation that has the cluster to itself; empty: none.
    std::function<std::string(const std::string& cluster)> holder;
    // Writes to the journal. The archive thread calls it too.
    std::function<void(const std::string& cluster, const std::string& text)> note;
  };

  AccessJudge(AccessFile& file, const Registry& registry, const Clock& clock, Sources sources)
      : file_(file), registry_(registry), clock_(clock), sources_(std::move(sources)) {}

  absl::Status Judge(const Identity& who, absl::string_view method, const google::protobuf::Message& request) override;
  bool Strip(const Identity& who, google::protobuf::Message* answer) override;
  // An empty `cluster` stands for all of them.
  bool MaySeeSecrets(const Identity& who, const std::string& cluster) override;
  absl::Status MayPush(const Identity& who, const std::string& archive) override;
  // Only who has pushed a version, or may deploy it everywhere, may remove it. Any thread.
  absl::Status MayRemove(const Identity& who, const v1::ArchiveEntry& entry);

  // `who` as DescribeIdentity has it, which is what journals and sessions keep.
  bool Strip(const std::string& who, google::protobuf::Message* answer) { return Strip(IdentityOf(who), answer); }
  bool Narrows(const std::string& who) { return file_.Narrows(IdentityOf(who)); }
  bool MayLookAt(const std::string& who, const std::string& cluster) {
    return !Narrows(who) || MayLookAt(IdentityOf(who), cluster);
  }
  // These two take a rollout whose targets are filled in, and judge the person in its `who`.
  bool MayStart(const v1::DrillSpec& spec);
  absl::Status JudgeTargets(const v1::DrillSpec& spec);
  // Returns PermissionDenied unless the person in `who` may deploy the rollout's archives on its cluster.
  absl::Status JudgeRollback(const v1::DrillSpec& spec);
  // Returns true if `who` may deploy the archive, but not on this cluster.
  bool DeploysOnlyElsewhere(const std::string& who, const std::string& cluster, const std::string& archive);
  // Lists them only for somebody who may look at every cluster.
  void AddOperatorsWithoutRule(const std::string& who, v1::GetStatusResponse* response);
  // Cluster by cluster, for whom the request names, or else for `who`.
  void Test(const std::string& who, const v1::TestAccessRequest& request, v1::TestAccessResponse* response);

 private:
  static Identity IdentityOf(const std::string& who);

  struct Asked {
    bool everywhere = false;                       // not about single clusters
    std::vector<v1::ClusterDescription> clusters;  // names and labels
    v1::DrillSpec spec;
    // The spec is the caller's own, not that of an operation that they continue.
    bool starts = false;
  };

  // `may_look`: what was found for each cluster of the answer so far.
  bool StripPart(const Identity& who, google::protobuf::Message* part, std::map<std::string, bool>* may_look);
  Asked WhatIsAsked(const google::protobuf::Message& request) const;
  void AddCluster(const std::string& name, Asked* asked) const;
  void AddOperation(const std::string& id, Asked* asked) const;
  v1::ClusterDescription LabelsOf(const std::string& cluster) const;
  bool MayLookAt(const Identity& who, const std::string& cluster);
  bool NamesHiddenCluster(const Identity& who, absl::string_view text);
  absl::Status JudgeReturn(const Identity& who, const v1::ReturnNodeRequest& request,
                           const v1::ClusterDescription& cluster);
  // Returns the first part of a release that the person may not deploy to its target.
  std::optional<v1::RolloutPart> ForbiddenPart(const Identity& who, const v1::DrillSpec& spec,
                                               const v1::ClusterDescription& cluster);
  absl::Status JudgeTargets(const Identity& who, const v1::DrillSpec& spec, const v1::ClusterDescription& cluster);
  // These two record the refusal and return it. A null `cluster` stands for every cluster.
  absl::Status RefuseOn(const Identity& who, absl::string_view what, const v1::ClusterDescription* cluster,
                        const std::string& advice = "");
  absl::Status Refuse(const Identity& who, const std::string& what, const std::string& advice = "");
  void Record(const Identity& who, const std::string& what, const std::string& cluster);
  absl::Status Denial(const Identity& who, const std::string& what, std::string advice);

  AccessFile& file_;
  const Registry& registry_;
  const Clock& clock_;
  const Sources sources_;
  Mutex mutex_;
  std::map<std::string, absl::Time> told_
      ABSL_GUARDED_BY(mutex_);  // refusals, so that a script does not fill the journal
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_JUDGE_H_
