#include <map>
#include <pugixml.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/cib/cib_change.h"
#include "agent/act/cib/cib_copy.h"
#include "agent/act/cib/cluster_acts.h"
#include "agent/act/outcome.h"
#include "agent/pacemaker/cib_document.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

v1::Prediction Unknown(absl::string_view why) {
  v1::Prediction prediction;
  prediction.set_error(OneLine(why));
  return prediction;
}

v1::Prediction Nothing() {
  v1::Prediction prediction;
  prediction.set_predicted(v1::ANSWER_YES);
  return prediction;
}

// Needed: pcs may try it. The same judgement as before the act itself.
CibChange Judge(const v1::Action& action, const absl::StatusOr<CibDocument>& document) {
  if (!document.ok()) return {CibChange::State::kImpossible, std::string(document.status().message())};
  if (PcsCommand(action, *document).empty()) {
    return {CibChange::State::kImpossible, "the step does not change the configuration"};
  }
  return ChangeFor(action, *document);
}

using Look = v1::PredictTransition;

std::vector<std::string> EventOfCause(const Look& look, const std::string& interval) {
  if (look.cause() == Look::CAUSE_MONITOR_FAILS) {
    return {"--op-inject", absl::StrCat(look.resource(), "_monitor_", interval, "@", look.node(), "=7")};
  }
  if (look.cause() == Look::CAUSE_NODE_LOST) return {"--node-fail", look.node()};
  return {};
}

std::vector<std::string> EventOfReturn(const Look& look) {
  if (look.cause() == Look::CAUSE_NODE_LOST) return {"--node-up", look.node()};
  return {};
}

v1::Prediction PredictionFrom(const CommandResult& simulated) {
  return simulated.Worked() ? ReadSimulation(simulated.out)
                            : Unknown(absl::StrCat("crm_simulate: ", WhyItFailed(simulated)));
}

v1::ActionResult DoneWith(v1::Prediction prediction) {
  v1::ActionResult result = Done();
  *result.add_predictions() = std::move(prediction);
  return result;
}

constexpr int kMostOperations = 1000;

bool IsAboutInstances(const std::string& task) {
  return task == "start" || task == "stop" || task == "promote" || task == "demote" || task == "migrate_to" ||
         task == "migrate_from";
}

// Instances of a clone are listed one by one under the same id, or with a number after a colon.
std::string PrimitiveOf(const std::string& id) { return id.substr(0, id.find(':')); }

}  // namespace

Task<v1::ActionResult> PredictActions(Tools& tools, std::string scratch, v1::PredictActions act) {
  const CommandResult cib = co_await tools.Run(QueryCib());
  if (!cib.Worked()) co_return Refused(absl::StrCat("cannot read the CIB: cibadmin: ", WhyItFailed(cib)));
  CibCopy copy(scratch);
  const absl::Status written = copy.Write(cib.out);
  if (!written.ok()) co_return Failed(written);
  v1::ActionResult result = Done();
  std::string broken;  // why the copy no longer says what would be
  for (const v1::Action& action : act.actions()) {
    v1::Prediction* const prediction = result.add_predictions();
    if (action.has_disable_unit()) {
      *prediction = Nothing();
      continue;
    }
    if (action.has_cleanup_resource()) {
      *prediction =
          Unknown("the step changes Pacemaker's operation history, which cannot be simulated on a copy of the CIB");
      continue;
    }
    if (!broken.empty()) {
      *prediction = Unknown(absl::StrCat("an earlier step could not be simulated: ", broken));
      continue;
    }
    const std::string text = ReadText(copy.now.path());
    const absl::StatusOr<CibDocument> document = CibDocument::Parse(text);
    const CibChange change = Judge(action, document);
    if (change.state == CibChange::State::kThere) {
      *prediction = Nothing();
      continue;
    }
    if (change.state == CibChange::State::kImpossible) {
      broken = change.what;
      *prediction = Unknown(broken);
      continue;
    }
    const absl::StatusOr<std::string> after = CibAfter(action, text);
    const absl::Status put = after.ok() ? copy.now.Write(*after) : after.status();
    if (absl::IsUnimplemented(put)) {
      const CommandResult changed = co_await tools.Run(PcsCommand(action, *document, copy.now.path()));
      if (!changed.Worked()) broken = absl::StrCat("pcs: ", WhyItFailed(changed));
    } else if (!put.ok()) {
      broken = std::string(put.message());
    }
    if (!broken.empty()) {
      *prediction = Unknown(broken);
      continue;
    }
    const CommandResult simulated = co_await tools.Run(Simulate(copy));
    if (!simulated.Worked()) {
      broken = absl::StrCat("crm_simulate: ", WhyItFailed(simulated));
      *prediction = Unknown(broken);
      continue;
    }
    *prediction = ReadSimulation(simulated.out);
    prediction->set_command(ShellLine(PcsCommand(action, *document)));
    copy.now.Swap(copy.next);
  }
  co_return result;
}

Task<v1::ActionResult> Predict(Tools& tools, std::string scratch, Look look) {
  const CommandResult cib = co_await tools.Run(QueryCib());
  if (!cib.Worked()) co_return Refused(absl::StrCat("cannot read the CIB: cibadmin: ", WhyItFailed(cib)));
  co_return co_await PredictOn(tools, scratch, look, cib.out);
}

Task<v1::ActionResult> PredictOn(Tools& tools, std::string scratch, Look look, std::string cib) {
  const absl::StatusOr<std::string> tried = CibWith(look, cib);
  if (!tried.ok()) co_return DoneWith(Unknown(tried.status().message()));
  std::string interval;
  if (look.cause() == Look::CAUSE_MONITOR_FAILS) {
    const absl::StatusOr<std::string> found = MonitorInterval(look, cib);
    if (!found.ok()) co_return DoneWith(Unknown(found.status().message()));
    interval = *found;
  }
  CibCopy copy(scratch);
  const absl::Status written = copy.Write(*tried);
  if (!written.ok()) co_return Failed(written);
  const CommandResult simulated = co_await SimulateAfter(tools, copy, EventOfCause(look, interval));
  v1::ActionResult result = DoneWith(PredictionFrom(simulated));
  if (!look.and_return() || result.predictions(0).predicted() != v1::ANSWER_YES) co_return result;
  v1::Prediction* const on_return = result.add_predictions();
  const absl::StatusOr<std::string> over = CibWithout(look, ReadText(copy.next.path()));
  const absl::Status kept = over.ok() ? copy.Write(*over) : over.status();
  if (!kept.ok()) {
    *on_return = Unknown(kept.message());
    co_return result;
  }
  const CommandResult returned = co_await SimulateAfter(tools, copy, EventOfReturn(look));
  *on_return = PredictionFrom(returned);
  co_return result;
}

v1::Prediction ReadSimulation(const std::string& xml) {
  v1::Prediction prediction;
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node root = document.document_element();
  const pugi::xml_node revised = root.child("revised_cluster_status").child("resources");
  if (!parsed || !revised) return Unknown("crm_simulate printed no revised status");
  // It is there, and empty, when nothing would be done.
  const pugi::xml_node transition = root.child("transition");
  if (!transition) return Unknown("crm_simulate printed no transition");
  for (const pugi::xml_node action : transition.children("rsc_action")) {
    const std::string task = action.attribute("op").value();
    if (!IsAboutInstances(task)) continue;
    if (prediction.operations_size() >= kMostOperations) {
      return Unknown(absl::StrCat("crm_simulate expects more than ", kMostOperations, " operations"));
    }
    v1::PredictedOperation* const operation = prediction.add_operations();
    operation->set_task(OneLine(task));
    operation->set_resource(OneLine(action.attribute("resource").value()));
    operation->set_node(OneLine(action.attribute("node").value()));
  }
  for (const pugi::xml_node action : transition.children("fencing_action")) {
    if (prediction.operations_size() >= kMostOperations) break;
    v1::PredictedOperation* const operation = prediction.add_operations();
    operation->set_task("fence");
    operation->set_node(OneLine(action.attribute("target").value()));
  }
  std::map<std::string, std::set<std::string>> nodes;
  for (const pugi::xpath_node& found : revised.select_nodes(".//resource")) {
    const pugi::xml_node resource = found.node();
    std::set<std::string>& running = nodes[PrimitiveOf(resource.attribute("id").value())];
    if (std::string(resource.attribute("role").value()) == "Stopped") continue;
    for (const pugi::xml_node node : resource.children("node")) running.insert(node.attribute("name").value());
  }
  for (const auto& [id, running] : nodes) {
    v1::PredictedPlacement* const placement = prediction.add_placements();
    placement->set_resource(OneLine(id));
    for (const std::string& node : running) placement->add_nodes(OneLine(node));
  }
  prediction.set_predicted(v1::ANSWER_YES);
  return prediction;
}

}  // namespace jettyfleet
