#include "agent/act/cib/cluster_acts.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/outcome.h"
#include "agent/pacemaker/cib_document.h"
#include "agent/pacemaker/tool_facts.h"

namespace jettyfleet {
namespace {

// What the CIB says, or is to say, of one mark.
struct Standing {
  bool has_rule = false;
  std::string resource;
  std::vector<std::string> allowed;
  std::map<std::string, std::string> releases;  // by node

  bool MayServe(const std::string& node) const {
    const auto found = releases.find(node);
    return found != releases.end() && std::count(allowed.begin(), allowed.end(), found->second) > 0;
  }
};

Standing StandingOf(const CibDocument& document, const std::string& mark) {
  Standing standing;
  standing.releases = document.Releases(mark);
  for (const v1::ReleaseRuleFact& rule : document.ReleaseRules()) {
    if (rule.mark() != mark) continue;
    standing.has_rule = true;
    standing.resource = rule.resource();
    standing.allowed.assign(rule.allowed().begin(), rule.allowed().end());
  }
  return standing;
}

Standing Changed(Standing standing, const v1::MarkReleases& act) {
  for (const v1::NodeMark& node : act.nodes()) standing.releases[node.node()] = node.release();
  if (act.allowed().empty()) return standing;
  standing.has_rule = true;
  standing.resource = act.clone();
  standing.allowed.assign(act.allowed().begin(), act.allowed().end());
  return standing;
}

bool SameRule(const Standing& a, const Standing& b) {
  return a.has_rule == b.has_rule && a.resource == b.resource && a.allowed == b.allowed;
}

// No node gets another release, and none may serve that might not before.
bool OnlyNarrows(const Standing& standing, const v1::MarkReleases& act) {
  return standing.has_rule &&
         std::all_of(act.nodes().begin(), act.nodes().end(), [](const auto& node) { return node.release().empty(); }) &&
         std::all_of(act.allowed().begin(), act.allowed().end(), [&standing](const std::string& release) {
           return std::count(standing.allowed.begin(), standing.allowed.end(), release) > 0;
         });
}

std::string UnknownNode(const Standing& standing, const v1::MarkReleases& act) {
  for (const v1::NodeMark& node : act.nodes()) {
    if (standing.releases.find(node.node()) == standing.releases.end()) return node.node();
  }
  return "";
}

// Both, those of `first` before the others.
std::vector<std::string> Union(std::vector<std::string> first, const std::vector<std::string>& others) {
  for (const std::string& other : others) {
    if (std::count(first.begin(), first.end(), other) == 0) first.push_back(other);
  }
  return first;
}

std::vector<std::string> CrmMonCommand() { return {"crm_mon", "--one-shot", "--inactive", "--output-as", "xml"}; }

std::vector<std::string> AttributeCommand(const std::string& node, const std::string& name, const std::string& value) {
  std::vector<std::string> argv = {"crm_attribute", "--type", "nodes", "--node", node, "--name", name};
  if (value.empty()) {
    argv.push_back("--delete");
  } else {
    argv.push_back("--update");
    argv.push_back(value);
  }
  return argv;
}

// Empty; or why it must not be: an instance would be stopped under its clients, or it is not known whether one would.
std::string WhoWouldBeStopped(const CommandResult& crm_mon, const std::string& clone, const Standing& after) {
  if (!after.has_rule) return "";
  if (!crm_mon.Worked()) {
    return absl::StrCat("cannot find out where instances run: crm_mon: ", WhyItFailed(crm_mon));
  }
  const absl::StatusOr<v1::ClusterFact> fact = ParseCrmMon(crm_mon.out);
  if (!fact.ok()) return absl::StrCat("cannot find out where instances run: ", fact.status().message());
  for (const v1::InstanceFact& instance : fact->instances()) {
    if (instance.clone() != clone || instance.role() == "Stopped") continue;
    for (const std::string& node : instance.nodes()) {
      if (after.MayServe(node)) continue;
      return absl::StrCat("an instance of ", clone, " runs on ", node,
                          " and would be stopped, because that node's release would no longer be allowed");
    }
  }
  return "";
}

// A node without the attribute has no value, which is not equal to anything: it is kept off as well. [seen on 2.1.5]
std::string RuleXml(const std::string& mark, const Standing& standing) {
  std::string xml = absl::StrCat("<rsc_location id=\"", mark, "\" rsc=\"", standing.resource, "\"><rule id=\"", mark,
                                 "-rule\" score=\"-INFINITY\" boolean-op=\"and\">");
  int number = 0;
  for (const std::string& release : standing.allowed) {
    absl::StrAppend(&xml, "<expression id=\"", mark, "-", ++number, "\" attribute=\"", mark,
                    "\" operation=\"ne\" type=\"string\" value=\"", release, "\"/>");
  }
  return absl::StrCat(xml, "</rule></rsc_location>");
}

Task<CommandResult> WriteRule(Cib& cib, std::string mark, Standing standing, bool is_there) {
  if (!is_there) co_return co_await cib.Create("constraints", RuleXml(mark, standing));
  co_return co_await cib.Replace(absl::StrCat("//constraints/rsc_location[@id='", mark, "']"), RuleXml(mark, standing));
}

// Ends with the first command that did not work; the CIB is read anew in any case.
Task<CommandResult> ChangeMarks(Cib& cib, std::string mark, Standing before, Standing after) {
  CommandResult done;
  bool is_there = before.has_rule;
  if (is_there && before.releases != after.releases && !before.allowed.empty()) {
    // Wide enough for both, so that no node is without a right while its attribute changes.
    Standing wide = after;
    wide.allowed = Union(after.allowed, before.allowed);
    if (!SameRule(before, wide)) {
      done = co_await WriteRule(cib, mark, wide, is_there);
      if (!done.Worked()) co_return done;
      std::swap(wide.releases, before.releases);
      before = std::move(wide);
    }
  }
  for (const auto& [node, release] : after.releases) {
    const auto old = before.releases.find(node);
    if (old != before.releases.end() && old->second == release) continue;
    done = co_await cib.tools().Run(AttributeCommand(node, mark, release));
    if (!done.Worked()) co_return done;
  }
  if (after.has_rule && !SameRule(before, after)) done = co_await WriteRule(cib, mark, after, is_there);
  co_return done;
}

// `written_back`: the commands worked, and something else stands there.
Task<v1::ActionResult> TryToMark(Cib& cib, std::string operation_id, v1::MarkReleases act, bool* written_back) {
  *written_back = false;
  absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status());
  const Standing before = StandingOf(*document, act.mark());
  // Unlike a lease it has no end: it is written under the lock. What an operation has widened it may narrow again, also
  // where it has lost its lock.
  const auto check = OnlyNarrows(before, act) ? CheckNoOtherHoldsLock : CheckLockAllows;
  const v1::ActionResult allowed = check(*document, operation_id, cib.tools().clock().WallNow());
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  if (!document->HasResource(act.clone())) co_return Refused(absl::StrCat("the cluster has no resource ", act.clone()));
  if (const std::string unknown = UnknownNode(before, act); !unknown.empty()) {
    co_return Refused(absl::StrCat("the cluster has no node ", unknown));
  }
  const Standing after = Changed(before, act);
  if (SameRule(before, after) && before.releases == after.releases) co_return Done();
  const absl::Status quorum = co_await cib.CheckQuorum();
  if (!quorum.ok()) co_return Refused(quorum);
  const CommandResult crm_mon = co_await cib.tools().Run(CrmMonCommand());
  if (const std::string stopped = WhoWouldBeStopped(crm_mon, act.clone(), after); !stopped.empty()) {
    co_return Refused(stopped);
  }
  const CommandResult changed = co_await ChangeMarks(cib, act.mark(), before, after);
  document = co_await cib.Read();
  if (!document.ok()) {
    co_return WithoutEffect(
        absl::StrCat("cannot read from the CIB which releases are allowed to run: ", document.status().message()),
        changed);
  }
  const Standing now = StandingOf(*document, act.mark());
  if (SameRule(now, after) && now.releases == after.releases) co_return Done();
  *written_back = changed.Worked();
  if (*written_back) {
    co_return Failed(
        "the location rule that restricts releases was overwritten just after it was set: a pcs command wrote back "
        "an older copy of the configuration");
  }
  co_return WithoutEffect(
      "cannot write the location rule that restricts releases, or a node attribute that the rule tests: cibadmin "
      "or crm_attribute",
      changed);
}

}  // namespace

Task<v1::ActionResult> MarkReleases(Cib& cib, std::string operation_id, v1::MarkReleases act) {
  for (const v1::MarkReleases& also : act.also()) {
    v1::ActionResult result = co_await MarkReleases(cib, operation_id, also);
    if (result.outcome() != v1::ActionResult::OUTCOME_DONE) co_return result;
  }
  bool written_back = false;
  v1::ActionResult result = co_await TryToMark(cib, operation_id, act, &written_back);
  // Without its mark a node does not serve, so this is not left to whoever did that, most likely unawares.
  if (written_back) result = co_await TryToMark(cib, operation_id, act, &written_back);
  co_return result;
}

Task<v1::ActionResult> RemoveReleaseRule(Cib& cib, v1::ReleaseRuleFact rule) {
  const absl::Status quorum = co_await cib.CheckQuorum();
  if (!quorum.ok()) co_return Refused(quorum);
  CommandResult done = co_await cib.Delete(absl::StrCat("//constraints/rsc_location[@id='", rule.mark(), "']"));
  absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok() || StandingOf(*document, rule.mark()).has_rule) {
    co_return WithoutEffect(absl::StrCat("location rule ", rule.mark(), " is still in the CIB: cibadmin"), done);
  }
  for (const v1::NodeMark& node : rule.nodes()) {
    if (node.release().empty()) continue;
    done = co_await cib.tools().Run(AttributeCommand(node.node(), rule.mark(), ""));
    if (!done.Worked())
      co_return WithoutEffect(absl::StrCat("the node attribute that records the release of ", node.node(),
                                           " could not be removed: crm_attribute"),
                              done);
  }
  co_return Done();
}

}  // namespace jettyfleet
