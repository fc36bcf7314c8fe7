#include "common/render/fleet_views.h"

#include <cstring>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/proto_time.h"
#include "common/render/junit.h"

namespace jettyfleet {
namespace {

Cell OrUnknown(const std::string& text) { return text.empty() ? Cell{"?", Tone::kUnknown} : Cell{text}; }

std::string Attributes(const google::protobuf::RepeatedPtrField<v1::MetaAttribute>& attributes) {
  return absl::StrJoin(attributes, " ", [](std::string* out, const v1::MetaAttribute& attribute) {
    absl::StrAppend(out, attribute.name(), "=", attribute.value());
  });
}

std::string JavaPorts(const v1::UnitFact& unit) {
  std::set<uint32_t> ports;
  for (const v1::ListenerFact& listener : unit.java_listeners()) ports.insert(listener.port());
  return ports.empty() ? "-" : absl::StrJoin(ports, ", ");
}

Cell ApplyState(v1::ApplyProgress::State state) {
  switch (state) {
    case v1::ApplyProgress::STATE_STARTED:
      return {"...", Tone::kFaint};
    case v1::ApplyProgress::STATE_DONE:
      return {"done", Tone::kGood};
    case v1::ApplyProgress::STATE_UNCHANGED:
      return {"unchanged", Tone::kFaint};
    case v1::ApplyProgress::STATE_FAILED:
      return {"FAILED", Tone::kBad};
    default:
      return {"unknown", Tone::kUnknown};
  }
}

std::string PredictionWords(const v1::Prediction& prediction, bool colour) {
  if (prediction.predicted() != v1::ANSWER_YES) {
    return Paint(
        absl::StrCat("cannot be predicted", prediction.error().empty() ? "" : ": ", Harmless(prediction.error())),
        Tone::kUnknown, colour);
  }
  std::string words;
  std::string last;
  for (const v1::PredictedOperation& operation : prediction.operations()) {
    const std::string what = absl::StrCat(operation.task(), " ", operation.resource(), " on ");
    if (what == last) {
      absl::StrAppend(&words, ", ", operation.node());
    } else {
      absl::StrAppend(&words, words.empty() ? "" : "; ", what, operation.node());
    }
    last = what;
  }
  return words.empty() ? "nothing" : Harmless(words);
}

std::string Body(const v1::Finding& finding) {
  std::string text = finding.summary();
  for (const v1::Evidence& evidence : finding.evidence()) {
    absl::StrAppend(&text, "\n", evidence.host(), evidence.host().empty() ? "" : ": ", evidence.value());
  }
  if (!finding.remedy().empty()) absl::StrAppend(&text, "\nremedy: ", finding.remedy());
  if (const std::string silence = SilenceOf(finding); !silence.empty()) absl::StrAppend(&text, "\n", silence);
  return text;
}

JunitCase CaseOf(const v1::Finding& finding) {
  JunitCase out;
  out.classname = AreaOf(finding.id());
  // Without the nodes, so that a test case keeps its name whatever fails.
  out.name = finding.resource().empty() ? finding.id() : absl::StrCat(finding.id(), " ", finding.resource());
  out.message = finding.summary();
  out.type = SeverityName(finding.severity());
  out.body = Body(finding);
  if (finding.silenced()) {
    out.result = JunitCase::Result::kSkipped;
    out.message = SilenceOf(finding);
  } else if (finding.not_applicable()) {
    out.result = JunitCase::Result::kSkipped;
  } else if (finding.passed() == v1::ANSWER_YES) {
    return out;
  } else if (finding.severity() == v1::SEVERITY_INFO) {
    out.output = Body(finding);
  } else {
    out.result = finding.passed() == v1::ANSWER_NO ? JunitCase::Result::kFailure : JunitCase::Result::kError;
  }
  return out;
}

}  // namespace

std::string RenderDiscovery(const v1::DiscoverResponse& response, bool colour) {
  std::string out = absl::StrCat("cluster ", Harmless(response.cluster()), "\n\n");
  Table units({{"NODE"}, {"UNIT"}, {"STATE"}, {"AT BOOT"}, {"PID", Align::kRight}, {"DROP-INS", Align::kRight},
               {"JAVA PORTS"}});
  for (const v1::DiscoveredUnit& found : response.units()) {
    const v1::UnitFact& unit = found.unit();
    const std::string state = unit.active_state().empty()
                                  ? ""
                                  : absl::StrCat(unit.active_state(), unit.sub_state().empty() ? "" : " (",
                                                 unit.sub_state(), unit.sub_state().empty() ? "" : ")");
    units.AddRow({{found.node()},
                  {unit.unit()},
                  OrUnknown(state),
                  OrUnknown(unit.unit_file_state()),
                  {unit.main_pid() == 0 ? "-" : absl::StrCat(unit.main_pid())},
                  {absl::StrCat(unit.drop_ins_size())},
                  {JavaPorts(unit)}});
  }
  out += units.empty()
             ? absl::StrCat(kIndent, "no Jetty unit was found, nor any other unit with a JVM listening on a port\n")
             : units.Render(colour, kIndent);
  Table resources({{"RESOURCE"}, {"AGENT"}, {"MONITOR"}, {"CLONE"}, {"META"}});
  for (const v1::PrimitiveFact& primitive : response.resources()) {
    std::vector<std::string> agent = {primitive.resource_class()};
    if (!primitive.provider().empty()) agent.push_back(primitive.provider());
    agent.push_back(primitive.type());
    std::vector<std::string> meta;
    if (!primitive.clone_meta().empty()) meta.push_back(Attributes(primitive.clone_meta()));
    if (!primitive.meta().empty()) meta.push_back(absl::StrCat("on the primitive: ", Attributes(primitive.meta())));
    resources.AddRow({{primitive.id()},
                      {absl::StrJoin(agent, ":")},
                      OrUnknown(primitive.monitor_interval()),
                      {primitive.clone().empty() ? "not cloned" : primitive.clone()},
                      {absl::StrJoin(meta, "; ")}});
  }
  out += "\n";
  out +=
      resources.empty() ? absl::StrCat(kIndent, "the cluster has no resources\n") : resources.Render(colour, kIndent);
  if (!response.remarks().empty()) out += "\n";
  for (const std::string& remark : response.remarks()) {
    absl::StrAppend(&out, kIndent, "remark: ", Harmless(remark), "\n");
  }
  return out;
}

std::string RenderApplyProgress(const v1::ApplyProgress& progress, bool colour) {
  std::string line = absl::StrCat(TimeOfDayText(progress.at()), "  ", Harmless(progress.step()), ": ",
                                  Paint(ApplyState(progress.state()), colour));
  if (!progress.detail().empty()) absl::StrAppend(&line, " (", Harmless(progress.detail()), ")");
  return line + "\n";
}

std::string RenderVerification(const v1::VerifyResponse& response, bool colour) {
  const Cell passed = response.passed() == v1::ANSWER_YES  ? Cell{"as described", Tone::kGood}
                      : response.passed() == v1::ANSWER_NO ? Cell{"NOT as described", Tone::kBad}
                                                           : Cell{"unknown", Tone::kUnknown};
  std::string out =
      absl::StrCat("cluster ", Harmless(response.cluster()), ": ", Paint(passed.text, passed.tone, colour), "\n\n");
  Table table({{"PASSED"}, {"WHAT"}, {"DETAIL"}});
  for (const v1::VerifyFinding& finding : response.findings()) {
    table.AddRow({AnswerCell(finding.passed()), {finding.subject()}, {finding.detail()}});
  }
  return out + (table.empty() ? absl::StrCat(kIndent, "nothing was checked\n") : table.Render(colour, kIndent));
}

std::string RenderRestoration(const v1::RestoreResponse& response, bool colour) {
  Table table({{"UNDONE"}, {"WHAT"}, {"DETAIL"}});
  for (const v1::RestoreItem& item : response.items()) {
    table.AddRow({AnswerCell(item.undone()), {item.what()}, {item.detail()}});
  }
  return table.empty() ? "nothing to restore\n" : table.Render(colour);
}

std::string RenderPlan(const v1::PlanResponse& response, bool colour) {
  std::string headline;
  if (!response.refused().empty()) {
    headline = Paint("refused", Tone::kBad, colour);
  } else if (response.steps().empty()) {
    headline = response.stores().empty() ? Paint("nothing to change", Tone::kGood, colour)
                                         : "no change to the cluster; the stored description changes";
  } else {
    headline = absl::StrCat(response.steps_size(), response.steps_size() == 1 ? " step" : " steps");
  }
  std::string out = absl::StrCat("cluster ", Harmless(response.cluster()), ": ", headline,
                                 response.dc().empty() ? "" : "   DC ", Harmless(response.dc()), "\n");
  const std::size_t digits = absl::StrCat(response.steps_size()).size();
  const std::string detail(strlen(kIndent) + digits + 2, ' ');
  for (int i = 0; i < response.steps_size(); ++i) {
    const v1::PlannedStep& step = response.steps(i);
    const std::string number = absl::StrCat(i + 1);
    absl::StrAppend(&out, "\n", kIndent, std::string(digits - number.size(), ' '), number, ". ", Harmless(step.what()),
                    "\n");
    absl::StrAppend(&out, detail, "because    ", Harmless(step.found()), "\n");
    if (!step.command().empty()) {
      absl::StrAppend(&out, detail, "command    ", Harmless(step.command()),
                      step.host().empty() ? "" : absl::StrCat("   (on ", Harmless(step.host()), ")"), "\n");
    }
    absl::StrAppend(&out, detail, "Pacemaker  ", PredictionWords(step.prediction(), colour), "\n");
    if (!step.disrupts().empty()) {
      absl::StrAppend(
          &out, detail,
          Paint(absl::StrCat("STOPS      ", Harmless(absl::StrJoin(step.disrupts(), ", "))), Tone::kBad, colour),
          "; apply needs --allow-disruption\n");
    }
  }
  if (!response.stores().empty() && response.refused().empty()) {
    absl::StrAppend(&out, "\n", kIndent, "changes to the stored description:\n");
    for (const absl::string_view line : absl::StrSplit(response.stores(), '\n')) {
      absl::StrAppend(&out, detail, Harmless(line), "\n");
    }
  }
  if (!response.remarks().empty()) out += "\n";
  for (const std::string& remark : response.remarks()) {
    absl::StrAppend(&out, kIndent, "remark: ", Harmless(remark), "\n");
  }
  return out;
}

std::string AreaOf(absl::string_view id) { return std::string(id.substr(0, id.find('.'))); }

const char* SeverityName(v1::Severity severity) {
  switch (severity) {
    case v1::SEVERITY_FATAL:
      return "fatal";
    case v1::SEVERITY_WARNING:
      return "warning";
    case v1::SEVERITY_INFO:
      return "info";
    default:
      return "unknown severity";
  }
}

std::string SubjectOf(const v1::Finding& finding) {
  std::string subject = finding.id();
  if (!finding.resource().empty()) absl::StrAppend(&subject, ", ", finding.resource());
  if (!finding.nodes().empty()) absl::StrAppend(&subject, ", ", absl::StrJoin(finding.nodes(), " "));
  return subject;
}

bool Counts(const v1::Finding& finding) { return !finding.silenced() && finding.severity() != v1::SEVERITY_INFO; }

v1::Answer PassedOf(const Findings& findings) {
  v1::Answer passed = v1::ANSWER_YES;
  for (const v1::Finding& finding : findings) {
    if (!Counts(finding) || finding.passed() == v1::ANSWER_YES) continue;
    if (finding.passed() == v1::ANSWER_NO) return v1::ANSWER_NO;
    passed = v1::ANSWER_UNSPECIFIED;
  }
  return passed;
}

std::string SilenceOf(const v1::Finding& finding) {
  if (finding.silence_reason().empty()) return "";
  return absl::StrCat(finding.silenced() ? "silenced" : "lowered", " until ", finding.silence_until(), ": ",
                      finding.silence_reason());
}

std::string RenderCheckJunit(const v1::CheckReport& report) {
  JunitSuite suite;
  suite.name = absl::StrCat("jettyfleet check ", report.cluster());
  suite.at = FromProto(report.at());
  suite.took = FromProto(report.took());
  for (const v1::Finding& finding : report.findings()) suite.cases.push_back(CaseOf(finding));
  return RenderJunit(suite);
}

}  // namespace jettyfleet
