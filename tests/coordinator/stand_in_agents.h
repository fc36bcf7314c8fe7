// The hosts of a small cluster as a coordinator meets them: each with a stream of its own over mutual TLS. What they
// report is plain values, and what they are told changes them as it would change the real thing.
#ifndef JETTYFLEET_TESTS_COORDINATOR_STAND_IN_AGENTS_H_
#define JETTYFLEET_TESTS_COORDINATOR_STAND_IN_AGENTS_H_

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "coordinator/fleet/view.h"
#include "proto/agent_service.grpc.pb.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {

class StandInAgents {
 public:
  // With the reports of `view`'s nodes and load balancers. Connects at once.
  StandInAgents(const ClusterView& view, const TestFleet& fleet, int port);
  // Ends every stream.
  ~StandInAgents();
  StandInAgents(const StandInAgents&) = delete;
  StandInAgents& operator=(const StandInAgents&) = delete;

  // Changes what a host reports, and has it say so.
  void Change(const std::string& host, const std::function<void(v1::HostReport*)>& change);
  // From now on, what is told of this kind of action is answered right before the next of kind `until` is.
  void AnswerLate(const std::string& kind, const std::string& until);
  // "set_lb_server to lb-01", in their order.
  std::vector<std::string> Told() const;
  // Returns the pings that `host` has received so far.
  std::vector<v1::Ping> PingsOf(const std::string& host) const;

 private:
  struct Agent {
    std::string host;
    v1::HostReport report;
    std::vector<v1::Ping> pings;
    grpc::ClientContext context;
    std::unique_ptr<v1::AgentService::Stub> stub;
    std::unique_ptr<grpc::ClientReaderWriter<v1::AgentMessage, v1::CoordinatorMessage>> stream;
    std::thread thread;
  };

  void Serve(Agent* agent, const v1::Hello& hello);
  // With the mutex held.
  void Report(Agent* agent);
  void Act(Agent* agent, const v1::Action& action);
  void SetServer(Agent* agent, const v1::Action& action);

  mutable std::mutex mutex_;  // of everything below, the writing of streams included
  std::list<Agent> agents_;
  std::vector<std::string> told_;
  std::string late_kind_;  // empty: every answer goes out at once
  std::string late_until_;
  std::vector<std::pair<Agent*, v1::AgentMessage>> late_answers_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_STAND_IN_AGENTS_H_
