// Runs a ReadmissionController on a healthy cluster of three nodes, with a clock that the test moves. The agents carry
// out what they are asked, unless the test silences them.
#ifndef JETTYFLEET_TESTS_COORDINATOR_READMISSION_HOLD_FIXTURE_H_
#define JETTYFLEET_TESTS_COORDINATOR_READMISSION_HOLD_FIXTURE_H_

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordinator/server/readmission/controller.h"
#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/coordinator/fake_agents.h"
#include "tests/testing/journal/memory_journal.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {

class HoldFixture : public testing::Test {
 protected:
  using Requests = std::vector<std::string>;

  HoldFixture();

  ClusterView& view() { return *Editable(registry_->Find("c")); }
  v1::ResourceDescription& resource() { return *view().description.mutable_resources(0); }
  v1::CibFact& cib() { return *view().nodes.at("node-02").report.mutable_cib(); }
  v1::HostReport& balancer() { return view().load_balancers.at("lb-01").report; }

  // Lets time pass, and returns what was asked of agents meanwhile, such as "maint node-03" or "test node-01".
  Requests Pass(absl::Duration duration = absl::Seconds(1));

  // Replaces the controller and the registry. The new ones have the notes, the journal and the agents' reports.
  void RestartCoordinator();

  // Returns the records of a restart that has ended with node-03 out of rotation, perhaps after a failed smoke test.
  static std::vector<v1::JournalRecord> StoppedRestart(bool has_failed);
  // Writes the records into the journal, and returns their operation.
  Operation Record(std::vector<v1::JournalRecord> records);
  // Puts node-03 into maintenance under a lease of the operation.
  void LeaveLease(absl::Duration time_left = absl::Minutes(29));
  // Ends such a restart, and returns the requests of the next second.
  Requests Quarantine(bool has_failed, absl::Duration time_left = absl::Minutes(29));

  Requests NodeBack(bool force = false);
  void ReportTask(v1::MaintenanceFact::Phase phase, const std::string& out_by = "operator test");
  void SetHealthy(const std::string& node, bool is_healthy);
  bool IsInRotation(const std::string& node);

  const HostKey third_{"c", "node-03"};
  FakeClock clock_;
  MemoryJournal journal_;
  MemoryNoteStore notes_;
  std::unique_ptr<Registry> registry_;
  std::unique_ptr<ReadmissionController> controller_;

  // These say how the site behaves. A node without a problem passes its smoke test.
  std::map<std::string, std::string> test_problems_;
  std::set<std::string> silent_hosts_;
  std::string holder_;
  absl::Status result_of_work_;

  // These say what has happened.
  v1::Action last_action_;
  std::vector<ReleaseWork> work_;
  std::vector<std::string> events_;
  std::map<std::string, int> cib_polls_;
  absl::Status answer_to_node_back_ = absl::UnknownError("no answer");

 private:
  void StartCoordinator(const ClusterView& reported);
  void Post(absl::Duration delay, std::function<void()> call);
  void Observe(const std::string& host, const v1::Observe& facts);
  void CarryOut(const std::string& host, const v1::Action& action);
  void SetServer(const v1::Action& action);
  void ChangeCib(const v1::Action& action);

  FakeAgents agents_;
  std::multimap<absl::Duration, std::function<void()>> timers_;
  Requests requests_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_READMISSION_HOLD_FIXTURE_H_
