// Plans and applies: what operators order, and what an earlier coordinator left unfinished.
#ifndef JETTYFLEET_COORDINATOR_SERVER_APPLY_APPLY_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_APPLY_APPLY_DESK_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/description/url_login.h"
#include "coordinator/change/apply_run.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/stores.h"
#include "coordinator/plan/describe.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/unknown_names.h"
#include "coordinator/rpc/response_stream.h"
#include "coordinator/server/agent/agent_desk.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/apply/left_servers.h"
#include "coordinator/server/apply/url_login_store.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/desk.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. `who` is the caller's identity in words, for records. Clusters named in
// requests have to be known to the registry; what is not is NOT_FOUND.
class ApplyDesk : public Desk {
 public:
  using ProgressStream = ResponseStream<v1::ApplyProgress>;

  ApplyDesk(const Desk& desk, ChangeDesk& changes, AgentDesk& agents, FreshLook& look, const Journal& journal,
            FleetStore& store, NoteStore& notes)
      : Desk(desk), changes_(changes), agents_(agents), look_(look), journal_(journal), store_(store), logins_(notes) {}

  struct Follower {
    // It has another description.
    std::function<void(const std::string& cluster)> described = [](const std::string&) {};
    // An apply has ended that may have changed it.
    std::function<void(const std::string& cluster, const std::string& id)> changed = [](const std::string&,
                                                                                        const std::string&) {};
  };
  // Before anything else.
  void set_follower(Follower follower) { follower_ = std::move(follower); }

  // Reads the logins of traffic URLs, and takes up the applies that began and did not end. After the descriptions were
  // read, before any agent connects.
  absl::Status Resume();

  void Apply(const v1::ApplyRequest& request, const std::string& who, std::shared_ptr<ProgressStream> stream);

  // Looks again, plans, and has the DC's agent predict each step. Changes nothing. Without `shows_secrets`, the
  // descriptions are compared with their secrets hidden, so that the difference cannot confirm a guess.
  void Plan(const v1::PlanRequest& request, bool shows_secrets, v1::PlanResponse* response, Done done);

  // `cluster` is known. A description of what exists, whose plan is empty.
  void Describe(const std::string& cluster, const std::string& url, v1::DescribeResponse* response, Done done);

 private:
  struct Applying {
    const ApplyRun* run = nullptr;
    std::function<void()> next;  // another apply, which has taken its place
  };

  // Has hosts look at what is described, which they otherwise watch from its first apply on.
  void AskAbout(const v1::ClusterDescription& description);
  // What has been seen of them is known until their hosts answer to that.
  void ForgetPlannedServers(const std::string& cluster);
  void CheckNamesAndStart(const v1::ApplyRequest& request, const std::string& who,
                          std::shared_ptr<ProgressStream> stream);
  void Start(const v1::ApplyRequest& request, const std::string& who, std::shared_ptr<ProgressStream> stream);
  // Valid, of a known cluster, its units chosen.
  absl::Status Prepare(v1::ClusterDescription* description) const;
  // A null `stream`: nobody watches.
  absl::Status Begin(ChangeDesk::Order order, std::unique_ptr<ApplyRun> run, std::shared_ptr<ProgressStream> stream,
                     std::shared_ptr<LeftServers> left_servers = nullptr);
  // Stores the description and its logins, and makes them the cluster's.
  absl::Status Store(const v1::ClusterDescription& description, const UrlLogins& logins);
  // Tries the URLs that were found on a thread of its own, and then answers.
  void FinishDescribe(DescribeResult found, v1::DescribeResponse* response, Done done);
  void FinishPlan(v1::ClusterDescription description, const TasksByNode& tasks, bool shows_secrets,
                  v1::PlanResponse* response, Done done);

  ChangeDesk& changes_;
  AgentDesk& agents_;
  FreshLook& look_;
  const Journal& journal_;
  FleetStore& store_;
  UrlLoginStore logins_;
  Follower follower_;
  SideThreads url_trials_{core_};
  std::map<std::string, Applying> applying_;  // by cluster
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_APPLY_APPLY_DESK_H_
