#include "coordinator/check/judge.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "common/drill/scenarios.h"
#include "common/proto_time.h"
#include "common/secrets/mask_secrets.h"
#include "coordinator/check/advice.h"
#include "coordinator/check/check.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

Verdict Overrides(const CheckInput& input);
Verdict Drilled(const CheckInput& input);

// About the description itself: it stands here because it looks at the catalogue.
std::vector<Check> DescriptionChecks() {
  return {
      {"description.checks", v1::SEVERITY_WARNING, "All check overrides are valid and current",
       "the ids and end dates under 'checks' in the description",
       "An override is ignored if it has expired or names an unknown check.",
       "correct 'checks' in cluster.yaml, then run 'jettyfleet apply -f cluster.yaml'", Overrides, nullptr},
      {"description.drilled", v1::SEVERITY_WARNING, "Drills pass as often as the description requires",
       "drilled_every in the description, and when the last drill of each scheduled scenario passed",
       "A passed drill proves only that the cluster could survive the loss of a node at that time. Later changes may "
       "break failover.",
       "run 'jettyfleet drill start CLUSTER --scenario evict --why TEXT', or the overdue scenario (add --resource "
       "if there are several applications); 'jettyfleet schedule history CLUSTER' shows why scheduled drills did not "
       "pass",
       Drilled, nullptr},
  };
}

const std::vector<Check>& AllChecks() {
  static const auto* const checks = [] {
    auto* const all = new std::vector<Check>;
    for (const auto& part : {ClusterChecks(), UnitChecks(), ResourceChecks(), PortChecks(), PathChecks(),
                             IdentityChecks(), SessionChecks(), RoutingChecks(), DescriptionChecks()}) {
      all->insert(all->end(), part.begin(), part.end());
    }
    return all;
  }();
  return *checks;
}

std::string Today(const CheckInput& input) { return absl::FormatTime("%Y-%m-%d", input.now, absl::UTCTimeZone()); }

Verdict Overrides(const CheckInput& input) {
  Verdict verdict = Passed(absl::StrCat(input.view.description.checks_size(), " checks overridden"));
  for (const v1::CheckOverride& override : input.view.description.checks()) {
    const bool known = FindBy(AllChecks(), &Check::id, override.id()) != nullptr;
    if (!known) verdict.evidence.emplace_back("", absl::StrCat(override.id(), ": unknown check"));
    // Dates of this form are in the order of their letters.
    if (known && override.until() < Today(input)) {
      verdict.evidence.emplace_back("", absl::StrCat(override.id(), ": expired after ", override.until()));
    }
  }
  if (verdict.evidence.empty()) return verdict;
  return Failed(verdict, absl::StrCat(verdict.evidence.size(), " of ", input.view.description.checks_size(),
                                      " overrides have no effect"));
}

Verdict Drilled(const CheckInput& input) {
  const v1::ClusterDescription& description = input.view.description;
  if (!description.has_drilled_every()) return Passed("drilled_every is not set in the description");
  const absl::Duration every = FromProto(description.drilled_every());
  // By application and scenario; for one that no schedule names any scenario will do.
  std::map<std::pair<std::string, int>, absl::Time> passed;
  for (const v1::ResourceDescription& resource : description.resources()) {
    bool is_scheduled = false;
    for (const v1::ScheduleDescription& schedule : description.schedules()) {
      if (!schedule.resource().empty() && schedule.resource() != resource.name()) continue;
      for (const int scenario : schedule.scenarios()) passed.emplace(std::pair(resource.name(), scenario), absl::InfinitePast());
      is_scheduled = is_scheduled || !schedule.scenarios().empty();
    }
    if (!is_scheduled) passed.emplace(std::pair(resource.name(), v1::SCENARIO_UNSPECIFIED), absl::InfinitePast());
  }
  for (const v1::DrillPass& pass : input.view.passed_drills) {
    for (auto& [wanted, at] : passed) {
      const auto& [resource, scenario] = wanted;
      const bool is_its = pass.resource().empty() || pass.resource() == resource;
      const bool fits = scenario == v1::SCENARIO_UNSPECIFIED || scenario == pass.scenario();
      if (is_its && fits) at = std::max(at, FromProto(pass.at()));
    }
  }
  const std::string asked = absl::StrCat("every ", absl::ToInt64Hours(every) / 24, " days");
  Verdict verdict = Passed(absl::StrCat("drills have passed ", asked));
  for (const auto& [wanted, at] : passed) {
    if (input.now - at <= every) continue;
    const ScenarioDefinition* const known = FindScenario(static_cast<v1::Scenario>(wanted.second));
    verdict.evidence.emplace_back(
        "", absl::StrCat(known == nullptr ? "drill" : known->name,
                         description.resources_size() > 1 ? absl::StrCat(" of ", wanted.first) : "", ": ",
                         at == absl::InfinitePast()
                             ? "no successful drill on record"
                             : absl::FormatTime("last passed on %Y-%m-%d", at, absl::UTCTimeZone())));
  }
  if (verdict.evidence.empty()) return verdict;
  return Failed(verdict, absl::StrCat("a drill is overdue: the description requires a successful drill ", asked));
}

// Commands are to be typed as they stand.
std::string Remedy(const CheckInput& input, const v1::ResourceDescription* resource, const Verdict& verdict,
                   const std::string& text) {
  std::vector<std::pair<std::string, std::string>> names = {{"CLUSTER", input.view.cluster}};
  if (resource != nullptr) {
    // By the name that the cluster has for it.
    const v1::CibFact* const cib = DcCib(input);
    const v1::PrimitiveFact* const found = cib == nullptr ? nullptr : FindResource(*resource, *cib);
    names.emplace_back("RESOURCE", found == nullptr ? resource->name() : found->id());
    names.emplace_back("UNIT", resource->unit());
    if (resource->ports_size() == 1) names.emplace_back("PORT", absl::StrCat(resource->ports(0)));
    names.emplace_back("/PATH", resource->health().path());
  }
  if (verdict.hosts.size() == 1) names.emplace_back("NODE", verdict.hosts[0]);
  return absl::StrReplaceAll(text, names);
}

void AddFinding(const CheckInput& input, const Check& check, const v1::ResourceDescription* resource,
                CheckResults* results) {
  const auto evaluate = [&check, resource](const CheckInput& of) {
    return resource == nullptr ? check.of_cluster(of) : check.of_resource(of, *resource);
  };
  const Verdict verdict = evaluate(input);
  v1::Finding finding;
  finding.set_id(check.id);
  finding.set_severity(check.severity);
  finding.set_passed(verdict.passed);
  finding.set_not_applicable(verdict.not_applicable);
  if (resource != nullptr) finding.set_resource(resource->name());
  *finding.mutable_nodes() = {verdict.hosts.begin(), verdict.hosts.end()};
  MaskNumbering masks;
  finding.set_summary(masks.Apply(verdict.summary));
  for (const auto& [host, value] : verdict.evidence) {
    v1::Evidence* const evidence = finding.add_evidence();
    evidence->set_host(host);
    evidence->set_value(masks.Apply(value));
  }
  if (verdict.passed != v1::ANSWER_YES) finding.set_remedy(Remedy(input, resource, verdict, verdict.remedy.empty() ? check.remedy : verdict.remedy));
  for (const v1::CheckOverride& override : input.view.description.checks()) {
    if (override.id() != check.id || override.until() < Today(input)) continue;
    finding.set_silence_reason(override.reason());
    finding.set_silence_until(override.until());
    finding.set_silenced(override.severity() == v1::SEVERITY_UNSPECIFIED);
    if (!finding.silenced()) finding.set_severity(override.severity());
  }
  if (!finding.silenced()) {
    const Advice advice = Advise(input, verdict, evaluate);
    for (const std::string& line : advice.lines) absl::StrAppend(finding.mutable_remedy(), "\n", line);
    finding.mutable_commands()->Add(advice.commands.begin(), advice.commands.end());
    if (!results->untried.has_value()) results->untried = advice.untried;
  }
  results->findings.push_back(std::move(finding));
}

// Where instances fail and their archive was replaced, that comes first, and whoever replaced it had no luck.
void NameReplaced(std::vector<v1::Finding>* findings) {
  for (v1::Finding& release : *findings) {
    if (release.id() != "identity.release" || release.passed() != v1::ANSWER_NO) continue;
    for (v1::Finding& finding : *findings) {
      if (finding.id() != "http.answers" || finding.passed() != v1::ANSWER_NO) continue;
      if (finding.resource() != release.resource()) continue;
      release.set_remedy(absl::StrReplaceAll(release.remedy(), {{kUnlessMeant, "even if it was a hotfix, "}}));
      finding.set_remedy(absl::StrCat(release.summary(), "; ", release.remedy()));
    }
  }
}

}  // namespace

std::vector<v1::Finding> JudgeChecks(const CheckInput& input) { return EvaluateChecks(input).findings; }

CheckResults EvaluateChecks(const CheckInput& input) {
  const v1::ClusterDescription& description = input.view.description;
  // Checks ask of the described nodes; a resource may be for some of them only.
  const std::size_t all = AllowedNodes(description, input.view).size();
  std::map<std::string, ClusterView> narrowed;
  for (const v1::ResourceDescription& resource : description.resources()) {
    const std::set<std::string> nodes = AllowedNodes(description, resource, input.view);
    if (nodes.empty() || nodes.size() == all) continue;
    ClusterView& view = narrowed.emplace(resource.name(), input.view).first->second;
    *view.description.mutable_nodes() = {nodes.begin(), nodes.end()};
  }
  CheckResults results;
  for (const Check& check : AllChecks()) {
    if (check.of_cluster != nullptr) {
      AddFinding(input, check, nullptr, &results);
      continue;
    }
    for (const v1::ResourceDescription& resource : description.resources()) {
      const auto view = narrowed.find(resource.name());
      if (view == narrowed.end()) {
        AddFinding(input, check, &resource, &results);
        continue;
      }
      const CheckInput its{view->second, input.since, input.now, input.hosts, input.traffic, input.with_texts,
                           {}, input.trials};
      AddFinding(its, check, &resource, &results);
    }
  }
  NameReplaced(&results.findings);
  return results;
}

v1::Answer OverallOf(const std::vector<v1::Finding>& findings) {
  v1::Answer overall = v1::ANSWER_YES;
  for (const v1::Finding& finding : findings) {
    if (finding.silenced() || finding.severity() == v1::SEVERITY_INFO) continue;
    overall = Both(overall, finding.passed());
  }
  return overall;
}

v1::ListChecksResponse ListOfChecks() {
  v1::ListChecksResponse response;
  for (const Check& check : AllChecks()) {
    v1::CheckText* const text = response.add_checks();
    text->set_id(check.id);
    text->set_severity(check.severity);
    text->set_title(check.title);
    text->set_looks_at(check.looks_at);
    text->set_why(check.why);
    text->set_remedy(check.remedy);
  }
  return response;
}

}  // namespace jettyfleet
