// Tests the decisions of the step `baseline`.
#include "absl/types/optional.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/audit.h"
#include "tests/coordinator/rolling/records/fault.h"

namespace jettyfleet {
namespace {

// A baseline of 5 s; `resumed`: a coordinator took the operation up again that long after noon.
std::vector<v1::JournalRecord> Measuring(absl::optional<absl::Duration> resumed) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_BASELINE);
  records.push_back(BaselineTaken());
  records.push_back(PredictionTaken());
  if (resumed.has_value()) records.push_back(Resumed(*resumed));
  return records;
}

// The same where so many answers are enough.
std::vector<v1::JournalRecord> MeasuringUntil(uint32_t enough) {
  std::vector<v1::JournalRecord> records = Measuring(absl::nullopt);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_enough_answers(enough);
  spec->mutable_budget()->set_failed_requests(9);
  return records;
}

std::function<void(Situation*)> Answered(uint64_t requests, uint64_t failures) {
  return [requests, failures](Situation* s) {
    s->description.mutable_traffic()->set_url("http://lb-01/app/");
    s->traffic.running = true;
    s->traffic.windows["baseline"].set_requests(requests);
    s->traffic.windows["baseline"].set_failures(failures);
  };
}

// The DC was asked, and has answered so; `resumed`: another coordinator went on that long after noon.
Records Predicting(absl::optional<absl::Duration> resumed, v1::ActionResult::Outcome outcome) {
  v1::Action look;
  look.mutable_predict_transition()->set_node("node-01");
  Records records =
      With(Visiting(v1::NODE_STEP_BASELINE), {BaselineTaken(), Issued("d-1/node-01/predict/7.1", "node-02", "node-01",
                                                                      look, false, Noon() + absl::Seconds(8))});
  v1::JournalRecord ended = EndedWith("d-1/node-01/predict/7.1", outcome);
  ended.mutable_action_ended()->mutable_result()->add_predictions()->set_predicted(v1::ANSWER_YES);
  records.push_back(ended);
  if (!resumed.has_value()) return records;
  v1::JournalRecord again;
  again.mutable_operation_resumed();
  records.push_back(RecordedAt(*resumed, again));
  return records;
}

// Three times without an answer that tells anything.
Records PredictingInVain() {
  Records records = Predicting(absl::nullopt, v1::ActionResult::OUTCOME_FAILED);
  for (const char* const id : {"d-1/node-01/predict/7.2", "d-1/node-01/predict/7.3"}) {
    v1::Action look;
    look.mutable_predict_transition()->set_node("node-01");
    records.push_back(Issued(id, "node-02", "node-01", look, false, Noon() + absl::Seconds(9)));
    records.push_back(EndedWith(id, v1::ActionResult::OUTCOME_FAILED));
  }
  return records;
}

v1::JournalRecord NothingPredicted() {
  v1::JournalRecord record;
  record.mutable_transition_predicted()->set_node("node-01");
  record.mutable_transition_predicted()->mutable_predicted()->set_node("node-01");
  record.mutable_transition_predicted()->mutable_predicted()->set_error("no CIB");
  return record;
}

// As where Pacemaker recovers the instance in place.
v1::JournalRecord RecoveryPredicted() {
  v1::JournalRecord record = PredictionTaken();
  v1::PredictedTransition* const predicted = record.mutable_transition_predicted()->mutable_predicted();
  *predicted->add_operations() = predicted->operations(0);
  predicted->mutable_operations(1)->set_task("start");
  predicted->mutable_placements(0)->add_nodes("node-01");
  return record;
}

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"a_baseline_is_measured_in_full", Measuring(absl::nullopt), nothing, absl::Milliseconds(9900), ""},
      {"before_the_drain", Measuring(absl::nullopt), nothing, absl::Seconds(10),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"a_prediction_is_not_accepted_unread_while_the_dc_is_away", Measuring(absl::nullopt),
       [](ClusterView* v) { v->nodes["node-02"].connected = false; }, absl::Seconds(10), ""},
      {"a_dc_that_stays_away_closes_the_gate", Measuring(absl::nullopt),
       [](ClusterView* v) { v->nodes["node-02"].connected = false; }, absl::Seconds(40),
       "stop GATE: gate closed for node-01: there is currently no DC with quorum\n"},
      {"fewer_answers_than_are_enough", MeasuringUntil(100), Answered(99, 0), absl::Seconds(8), ""},
      {"failures_are_no_answers", MeasuringUntil(100), Answered(104, 5), absl::Seconds(8), ""},
      {"enough_of_them_end_the_baseline", MeasuringUntil(100), Answered(105, 5), absl::Seconds(8),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"too_few_of_another_application_do_not", MeasuringUntil(100),
       [](Situation* s) {
         Answered(105, 5)(s);
         s->traffic.others["blog"]["baseline"].set_requests(99);
       },
       absl::Seconds(8), ""},
      {"nobody_waits_for_answers_without_traffic", MeasuringUntil(100), nothing, absl::Seconds(8),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"after_a_restart_a_shorter_one", Measuring(absl::Seconds(6)), nothing, absl::Milliseconds(8900), ""},
      {"is_enough", Measuring(absl::Seconds(6)), nothing, absl::Seconds(9),
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BaselineInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesWithAudits() {
  const auto nothing = [](ClusterView*) {};
  const Records baseline = With(Visiting(v1::NODE_STEP_BASELINE), {PredictionTaken()});
  return {
      {"every_node_looks_while_the_traffic_is_measured", baseline, nothing, absl::Seconds(7),
       "act d-1/node-01/before-node-01/7.1 on node-01\n"
       "act d-1/node-01/before-node-02/7.1 on node-02\n"
       "act d-1/node-01/before-node-03/7.1 on node-03\n"},
      {"what_they_say_is_the_baseline", With(baseline, AllLooked("node-01/before", absl::Seconds(7))), nothing, kNow,
       "baseline of node-01\n"},
      {"with_it_the_node_may_be_touched", With(baseline, {BaselineTaken()}), nothing, kNow,
       "enter node-01 DRAIN\ntraffic node-01/visit\n"},
      {"the_dc_predicts_what_comes", With(Visiting(v1::NODE_STEP_BASELINE), {BaselineTaken()}), nothing, kNow,
       "act d-1/node-01/predict/7.1 on node-02\n"},
      {"its_answer_is_kept", Predicting(absl::nullopt, v1::ActionResult::OUTCOME_DONE), nothing, kNow,
       "prediction for node-01\n"},
      {"one_that_tells_nothing_is_asked_for_again", Predicting(absl::nullopt, v1::ActionResult::OUTCOME_FAILED),
       nothing, kNow, "act d-1/node-01/predict/7.2 on node-02\n"},
      {"at_last_it_is_kept_that_there_is_none", PredictingInVain(), nothing, kNow, "prediction for node-01\n"},
      {"and_the_node_is_left_alone", With(PredictingInVain(), {NothingPredicted()}), nothing, kNow,
       "stop GATE: gate closed for node-01: Pacemaker's reaction to taking out node-01 is unknown: no CIB\n"},
      {"another_coordinator_asks_again", Predicting(absl::Seconds(9), v1::ActionResult::OUTCOME_DONE), nothing, kNow,
       "act d-1/node-01/predict/7.2 on node-02\n"},
      {"a_lost_look_is_taken_again",
       With(baseline,
            [] {
              Records looks = AllLooked("node-01/before", absl::Seconds(7));
              looks[1].mutable_action_ended()->set_unanswered(true);
              return looks;
            }()),
       nothing, kNow, "act d-1/node-01/before-node-01/7.2 on node-01\n"},
      {"a_node_that_says_nothing_is_waited_for",
       With(baseline, With(Looked("node-01/before", "node-01", absl::Seconds(7)),
                           Looked("node-01/before", "node-02", absl::Seconds(7)))),
       [](ClusterView* v) { v->nodes["node-03"].connected = false; }, absl::Seconds(39), ""},
      {"but_not_longer_than_a_gate",
       With(baseline, With(Looked("node-01/before", "node-01", absl::Seconds(7)),
                           Looked("node-01/before", "node-02", absl::Seconds(7)))),
       [](ClusterView* v) { v->nodes["node-03"].connected = false; }, absl::Seconds(41),
       "stop GATE: the initial state needed to audit node-01 could not be recorded: the agent of node "
       "node-03 is not connected\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BaselineWithAudits, Decides, testing::ValuesIn(CasesWithAudits()), CaseName);

std::vector<DecideCase> CasesWithAFault() {
  constexpr auto kKill = v1::SCENARIO_UNIT_KILL;
  const auto nothing = [](ClusterView*) {};
  return {
      {"nothing_is_drained_beforehand",
       [] {
         auto records = Hit(kKill, v1::NODE_STEP_BASELINE);
         records.push_back(BaselineTaken());
         records.push_back(RecoveryPredicted());
         return records;
       }(),
       [](Situation* v) {
         v->traffic.running = true;
         v->description.mutable_traffic()->set_url("http://lb-01/");
         v->traffic.windows["baseline"].set_requests(1);
       },
       kNow, "enter node-01 ACT\ntraffic node-01/visit\n"},
      {"one_that_would_not_come_back_is_not_hit",
       With(Hit(kKill, v1::NODE_STEP_BASELINE), {BaselineTaken(), PredictionTaken()}), nothing, kNow,
       "stop GATE: gate closed for node-01: Pacemaker would not start web on node-01 again after it failed: check "
       "its migration-threshold, which may come from the resource defaults, and its monitor's on-fail\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BaselineWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

}  // namespace
}  // namespace jettyfleet
