#include "agent/act/cib/cluster_acts.h"

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "agent/act/cib/cib_change.h"
#include "agent/act/outcome.h"

namespace jettyfleet {
namespace {

// As `pcs resource cleanup` does it, in a tenth of the time, and a node waits for it to come back.
std::vector<std::string> CleanupCommand(const v1::CleanupResource& act) {
  std::vector<std::string> words = {"crm_resource", "--cleanup", "--resource", act.resource()};
  if (!act.node().empty()) words.insert(words.end(), {"--node", act.node()});
  return words;
}

std::vector<std::string> FailCommand(const v1::FailInstance& act) {
  return {"crm_resource", "--fail", "--resource", act.resource(), "--node", act.node()};
}

constexpr std::size_t kMostTimers = 16;

std::vector<std::string> ShowTriggers(const std::string& service) {
  return {"systemctl", "show", "--property=TriggeredBy", "--value", service};
}

std::vector<std::string> Systemctl(const std::string& verb, const std::vector<std::string>& units) {
  std::vector<std::string> argv = {"systemctl", verb};
  argv.insert(argv.end(), units.begin(), units.end());
  return argv;
}

std::vector<std::string> WithTimers(const std::string& service, const std::string& triggers) {
  std::vector<std::string> units = {service};
  for (const absl::string_view word : absl::StrSplit(triggers, absl::ByAnyChar(" \n"), absl::SkipEmpty())) {
    if (absl::EndsWith(word, ".timer") && units.size() <= kMostTimers) units.emplace_back(word);
  }
  return units;
}

// What `systemctl is-enabled` printed about each of `units`, one word a line, in their order. Its exit code says less.
// What is enabled until the next boot only (enabled-runtime) is not started by one.
struct AtBoot {
  bool known = false;
  std::vector<std::string> enabled;
};

AtBoot ReadAtBoot(const std::vector<std::string>& units, const CommandResult& asked) {
  const std::vector<std::string> words = absl::StrSplit(asked.out, absl::ByAnyChar(" \n"), absl::SkipEmpty());
  AtBoot at_boot;
  at_boot.known = asked.status.ok() && words.size() == units.size();
  for (std::size_t i = 0; at_boot.known && i < units.size(); ++i) {
    if (words[i] == "enabled") at_boot.enabled.push_back(units[i]);
  }
  return at_boot;
}

}  // namespace

Task<v1::ActionResult> Configure(Cib& cib, v1::Action action) {
  absl::StatusOr<CibDocument> document = co_await cib.ReadToChange();
  if (!document.ok()) co_return Refused(document.status());
  // Failures that an operation has caused are cleaned up even where it has lost its lock.
  const auto check = action.has_cleanup_resource() ? CheckNoOtherHoldsLock : CheckLockAllows;
  const v1::ActionResult allowed = check(*document, action.operation_id(), cib.tools().clock().WallNow());
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  CibChange change = ChangeFor(action, *document);
  if (change.state == CibChange::State::kThere) co_return Done();
  if (change.state == CibChange::State::kImpossible) co_return Refused(change.what);
  const v1::ActionResult fit = co_await cib.CheckQuorumAndRest(action.also_in_transition());
  if (fit.outcome() != v1::ActionResult::OUTCOME_DONE) co_return fit;
  if (action.has_cleanup_resource()) {
    // It changes the cluster's history, not its configuration: there is nothing to look at but how it ended.
    const CommandResult acted = co_await cib.tools().Run(CleanupCommand(action.cleanup_resource()));
    if (acted.Worked()) co_return Done();
    // An orphan that went by itself, or by an earlier try.
    const std::string& resource = action.cleanup_resource().resource();
    const bool gone = acted.status.ok() && !document->HasResource(resource) &&
                      absl::StrContains(acted.err, absl::StrCat("Resource '", resource, "' not found"));
    if (gone) co_return Done();
    co_return WithoutEffect("crm_resource --cleanup", acted);
  }
  const CommandResult acted = co_await cib.ChangeByPcs(PcsCommand(action, *document));
  document = co_await cib.Read();
  if (!document.ok()) co_return WithoutEffect("cannot determine the result: pcs", acted);
  change = ChangeFor(action, *document);
  if (change.state == CibChange::State::kThere) co_return Done();
  if (change.state == CibChange::State::kImpossible) co_return Failed(absl::StrCat("pcs finished, but ", change.what));
  if (acted.Worked()) {
    co_return Failed(absl::StrCat(change.what, ", although pcs reported success; ", kWrittenOver));
  }
  co_return WithoutEffect(absl::StrCat(change.what, ": pcs"), acted);
}

Task<v1::ActionResult> FailInstance(Cib& cib, std::string operation_id, v1::FailInstance act) {
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status());
  const v1::ActionResult allowed = CheckNoOtherHoldsLock(*document, operation_id, cib.tools().clock().WallNow());
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  if (!document->FindPrimitive(act.resource()).has_value()) {
    co_return Refused(absl::StrCat("the cluster has no primitive resource ", act.resource()));
  }
  const v1::ActionResult fit = co_await cib.CheckQuorumAndRest(/*also_in_transition=*/false);
  if (fit.outcome() != v1::ActionResult::OUTCOME_DONE) co_return fit;
  const CommandResult told = co_await cib.tools().Run(FailCommand(act));
  if (told.Worked()) co_return Done();
  co_return WithoutEffect("crm_resource --fail", told);
}

Task<v1::ActionResult> DisableUnit(Cib& cib, std::string operation_id, v1::DisableUnit act) {
  Tools& tools = cib.tools();
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status());
  const v1::ActionResult allowed = CheckLockAllows(*document, operation_id, tools.clock().WallNow());
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  const std::string service = absl::StrCat(act.unit(), ".service");
  const CommandResult triggers = co_await tools.Run(ShowTriggers(service));
  if (!triggers.Worked()) {
    co_return Refused(absl::StrCat("cannot ask systemd what starts ", service, ": ", WhyItFailed(triggers)));
  }
  const std::vector<std::string> units = WithTimers(service, triggers.out);
  CommandResult asked = co_await tools.Run(Systemctl("is-enabled", units));
  AtBoot at_boot = ReadAtBoot(units, asked);
  if (!at_boot.known) {
    co_return Refused(absl::StrCat("cannot find out what is enabled at boot: systemctl is-enabled ", service, ": ",
                                   WhyItFailed(asked)));
  }
  if (at_boot.enabled.empty()) co_return Done();
  const CommandResult acted = co_await tools.Run(Systemctl("disable", at_boot.enabled));
  asked = co_await tools.Run(Systemctl("is-enabled", units));
  at_boot = ReadAtBoot(units, asked);
  if (at_boot.known && at_boot.enabled.empty()) co_return Done();
  const std::string found = at_boot.known ? absl::StrCat(absl::StrJoin(at_boot.enabled, " and "), " still enabled")
                                          : absl::StrCat("cannot verify that start at boot is disabled for ", service);
  co_return WithoutEffect(absl::StrCat(found, ": systemctl"), acted);
}

}  // namespace jettyfleet
