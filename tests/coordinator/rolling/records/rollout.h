// Builds the journal records and the cluster's facts of a rollout.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_ROLLOUT_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_ROLLOUT_H_

#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr char kDigest[] = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
inline constexpr char kSwitch[] = "d-1/node-01/switch/7.1";
inline constexpr char kAdmit[] = "d-1/releases/admit/7.1";
inline constexpr char kMarked[] = "d-1/node-01/release/7.1";
inline constexpr char kMark[] = "jettyfleet-release-web-app.war";
inline const std::string kOld(64, '0');  // what lay there before

// The staging's records stand before the visit's: everything is later than in a drill.
inline constexpr absl::Duration kLater = absl::Seconds(42);

inline v1::RolloutSpec* RolloutOf(Records* records) {
  v1::DrillSpec* const spec = (*records)[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  *spec->mutable_step_deadline() = ToProto(absl::Minutes(3));
  return spec->mutable_rollout();
}

inline void SetSpec(Records* records) {
  v1::RolloutSpec* const rollout = RolloutOf(records);
  rollout->set_name("app");
  rollout->set_version("2");
  rollout->set_sha256(kDigest);
  rollout->set_size(1000);
  rollout->set_target("/srv/app.war");
  *rollout->mutable_bake() = ToProto(absl::Seconds(10));
}

inline std::string StageId(const std::string& node) { return "d-1/" + node + "/stage/7.1"; }

inline v1::JournalRecord Staging(const std::string& node, absl::Duration at = absl::Seconds(3)) {
  v1::Action action;
  action.mutable_stage_archive()->set_sha256(kDigest);
  return Issued(StageId(node), node, node, action, false, Noon() + at);
}

// Planned, with the lock, and nothing staged.
inline Records PlannedOnly() {
  Records records = Visiting(v1::NODE_STEP_GATE);
  records.pop_back();
  SetSpec(&records);
  return records;
}

inline Records OnlyStaged() {
  Records records = PlannedOnly();
  for (const char* node : {"node-01", "node-02", "node-03"}) {
    records.push_back(Staging(node));
    records.push_back(EndedWith(StageId(node), v1::ActionResult::OUTCOME_DONE));
    records.back().mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(kOld);
  }
  return records;
}

inline v1::JournalRecord Marking(const std::string& id, const std::string& node,
                                 const std::vector<std::pair<std::string, std::string>>& nodes,
                                 const std::vector<std::string>& allowed, absl::Duration at) {
  v1::Action action;
  v1::MarkReleases* const marks = action.mutable_mark_releases();
  marks->set_mark(kMark);
  marks->set_clone("web-clone");
  for (const auto& [name, release] : nodes) {
    marks->add_nodes()->set_node(name);
    marks->mutable_nodes(marks->nodes_size() - 1)->set_release(release);
  }
  for (const std::string& release : allowed) marks->add_allowed(release);
  return Issued(id, "node-02", node, action, false, Noon() + at);
}

inline v1::JournalRecord Admitting() {
  return Marking(kAdmit, "", {{"node-01", kOld}, {"node-02", kOld}, {"node-03", kOld}}, {kDigest, kOld},
                 absl::Seconds(4));
}

// And who may serve which release stands in the cluster.
inline Records AllStaged() {
  return With(OnlyStaged(), {Admitting(), EndedWith(kAdmit, v1::ActionResult::OUTCOME_DONE)});
}

// The DC's CIB says so; node-01 has `release`.
inline void Allow(ClusterView* view, const std::string& release, const std::vector<std::string>& allowed) {
  v1::CibFact* const cib = view->nodes["node-02"].report.mutable_cib();
  cib->clear_release_rules();
  v1::ReleaseRuleFact* const rule = cib->add_release_rules();
  rule->set_mark(kMark);
  rule->set_resource("web-clone");
  for (const std::string& one : allowed) rule->add_allowed(one);
  for (const char* node : {"node-01", "node-02", "node-03"}) {
    rule->add_nodes()->set_node(node);
    rule->mutable_nodes(rule->nodes_size() - 1)->set_release(std::string(node) == "node-01" ? release : kOld);
  }
}

inline void Admitted(ClusterView* view) { Allow(view, kOld, {kDigest, kOld}); }

// At that step of node-01, everything being staged.
inline Records At(v1::NodeStep step) {
  const Records visit = Visiting(step);
  return With(AllStaged(), Records(visit.begin() + 4, visit.end()));
}

inline Records Gone() { return With(At(v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE)}); }

inline v1::JournalRecord Switching() {
  v1::Action action;
  action.mutable_switch_archive()->set_sha256(kDigest);
  return Issued(kSwitch, "node-01", "node-01", action, false, Noon() + absl::Seconds(25));
}

inline v1::JournalRecord SwitchedTo(const std::string& sha256) {
  v1::JournalRecord record = EndedWith(kSwitch, v1::ActionResult::OUTCOME_DONE);
  record.mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256(sha256);
  return record;
}

// And the cluster was told.
inline Records MarkedAs(Records records, const std::string& release) {
  return With(std::move(records), {Marking(kMarked, "node-01", {{"node-01", release}}, {}, absl::Seconds(26)),
                                   EndedWith(kMarked, v1::ActionResult::OUTCOME_DONE)});
}

inline Records Switched() { return MarkedAs(With(Gone(), {Switching(), SwitchedTo(kDigest)}), kDigest); }

// Its instance is gone and its release noted.
inline void LeaveMarked(ClusterView* view) {
  Leave(view);
  Allow(view, kDigest, {kDigest, kOld});
}

// Back as far as its port.
inline Records Bound() {
  return With(Switched(),
              {Entered("node-01", v1::NODE_STEP_RESTORE), Entered("node-01", v1::NODE_STEP_CLUSTER_START),
               Reached("node-01", v1::NODE_STEP_CLUSTER_START), Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE),
               Reached("node-01", v1::NODE_STEP_UNIT_ACTIVE), Reached("node-01", v1::NODE_STEP_PORT_BOUND),
               Entered("node-01", v1::NODE_STEP_HTTP_READY)});
}

// Its visit ended 11 s after noon.
inline Records Visited() {
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  return With(At(v1::NODE_STEP_GATE), {ended});
}

inline Records Restarting(Records records) {
  RolloutOf(&records)->Clear();
  RolloutOf(&records)->set_restart_only(true);
  return records;
}

inline Records WithCanary(Records records, const std::string& node) {
  RolloutOf(&records)->add_canary_nodes(node);
  return records;
}

inline Records RestingAfter(Records records, uint32_t canaries) {
  RolloutOf(&records)->set_canary_count(canaries);
  RolloutOf(&records)->set_pause_after_canaries(true);
  return records;
}

// To what node-03 and then node-01 had, and node-02 is left alone.
inline Records Back(Records records) {
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  v1::RolloutSpec* const rollout = spec->mutable_rollout();
  rollout->clear_version();
  rollout->clear_sha256();
  rollout->clear_size();
  rollout->set_rolls_back("ro-1");
  for (const auto& [node, sha256] :
       {std::pair<const char*, std::string>{"node-03", std::string(64, '3')}, {"node-01", std::string(64, '1')}}) {
    spec->add_nodes(node);
    rollout->add_back_to()->set_node(node);
    rollout->mutable_back_to(rollout->back_to_size() - 1)->set_sha256(sha256);
  }
  return records;
}

inline void Tell(ClusterView* view, const std::string& version) {
  view->description.mutable_resources(0)->mutable_health()->set_version("version (.*)");
  view->nodes["node-01"].report.mutable_http(0)->set_version(version);
}

// The node shows this version while its server is in maintenance.
inline std::function<void(ClusterView*)> ShowsWhileOut(const std::string& version) {
  return [version](ClusterView* view) {
    Tell(view, version);
    Put(view, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  };
}

inline void TakeInstance(ClusterView* view, int instance) {
  Dc(view)->mutable_instances(instance)->set_role("Stopped");
  Dc(view)->mutable_instances(instance)->clear_nodes();
}

inline v1::FailureFact* Fail(ClusterView* view, const std::string& node) {
  v1::FailureFact* const failure = Dc(view)->add_failures();
  failure->set_resource("web");
  failure->set_node(node);
  failure->set_operation("monitor");
  return failure;
}

// What was rolled out ends Jetty on node-01, and Pacemaker has given up there.
inline void Die(ClusterView* view) {
  Admitted(view);
  TakeInstance(view, 0);
  Fail(view, "node-01");
  view->nodes["node-01"].report.mutable_units(0)->set_active_state("failed");
  view->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  Server(view, "node-01")->set_status("DOWN");
}

// Held out, with what it had before the rollout.
inline Records GivenBack() {
  return Back(MarkedAs(With(Gone(), {Switching(), SwitchedTo(std::string(64, '1'))}), std::string(64, '1')));
}

inline void LeaveGivenBack(ClusterView* view) {
  Leave(view);
  Allow(view, std::string(64, '1'), {kDigest});
}

// All three, node-02 at last.
inline Records AllVisited() {
  Records records = Visited();
  for (const char* node : {"node-03", "node-02"}) {
    v1::JournalRecord ended;
    ended.mutable_node_ended()->mutable_report()->set_node(node);
    records = With(records, {Entered(node, v1::NODE_STEP_GATE), ended});
  }
  return records;
}

inline void LeaveMarkedEverywhere(ClusterView* view) {
  Allow(view, kDigest, {kDigest, kOld});
  for (v1::NodeMark& node : *view->nodes["node-02"].report.mutable_cib()->mutable_release_rules(0)->mutable_nodes()) {
    node.set_release(kDigest);
  }
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_ROLLOUT_H_
