#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/act/cib/cib.h"
#include "agent/act/cib/cluster_acts.h"
#include "agent/act/lease/lease_store.h"
#include "agent/act/outcome.h"
#include "agent/act/task.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "proto/action.pb.h"

namespace jettyfleet {
namespace {

// What is to be put into the CIB for one lease.
struct CibLease {
  v1::CibEntryFact::Kind kind;
  std::string id;
  std::string node;
  std::string operation_id;
  absl::Time end;  // whole seconds
  bool ends_in_silence = false;
};

bool Holds(const v1::CibEntryFact& entry, const CibLease& lease) {
  return entry.kind() == lease.kind && entry.node() == lease.node && entry.has_ends_at();
}

std::vector<std::string> XpathsOf(const std::vector<std::string>& lease_ids) {
  std::vector<std::string> paths;
  for (const std::string& id : lease_ids) {
    for (const auto kind : {v1::CibEntryFact::KIND_EVICT_RULE, v1::CibEntryFact::KIND_STANDBY_SET}) {
      v1::CibEntryFact entry;
      entry.set_kind(kind);
      entry.set_id(id);
      if (std::string path = XpathOf(entry); !path.empty()) paths.push_back(std::move(path));
    }
  }
  return paths;
}

// The answer to a lease id that is taken: DONE with its end where the CIB already holds just this and it is still in
// force, REFUSED where it is something else or over. Empty: the id is free.
std::optional<v1::ActionResult> AnswerFromCib(const CibDocument& cib, const CibLease& lease, absl::Time now) {
  const std::optional<v1::CibEntryFact> entry = cib.FindOurs(lease.id);
  if (!entry.has_value() && cib.MissesEndsOfRules()) {
    return Refused(
        "cluster-recheck-interval is 0, so Pacemaker would not notice that a lease has expired; set it to a time "
        "above 0");
  }
  if (!entry.has_value()) return std::nullopt;
  // An agent that died between the act and its answer is asked again.
  if (Holds(*entry, lease) && FromProto(entry->ends_at()) > now) return DoneUntil(FromProto(entry->ends_at()));
  return Refused(absl::StrCat("lease id ", lease.id, " is already in use: ", Describe(*entry),
                              "; remove that lease first, or use another id"));
}

// The last step before the act, after the question for quorum: the durable record. Not OK: nothing was done, and the
// message says why.
absl::Status RecordCibLease(LeaseStore& leases, const CibLease& lease, const Clock& clock) {
  v1::LeaseRecord record;
  v1::LeaseFact& fact = *record.mutable_lease();
  fact.set_id(lease.id);
  fact.set_operation_id(lease.operation_id);
  fact.set_kind(std::string(lease.kind == v1::CibEntryFact::KIND_STANDBY_SET ? kStandbyLease : kEvictLease));
  fact.set_target(lease.node);
  *fact.mutable_armed_at() = ToProto(clock.WallNow());
  *fact.mutable_ends_at() = ToProto(lease.end);
  fact.set_ends_in_silence(lease.ends_in_silence);
  const absl::Status saved = leases.Save(std::move(record));
  if (!saved.ok()) {
    return absl::Status(saved.code(),
                        absl::StrCat("the lease cannot be recorded, so nothing was changed: ", saved.message()));
  }
  // A slow disk or a stopped machine: a rule written after its end would do nothing and look like success.
  if (clock.WallNow() < lease.end) return absl::OkStatus();
  if (const absl::Status removed = leases.Remove(lease.id); !removed.ok()) LogWarning(removed.message());
  return absl::FailedPreconditionError("too late: the lease expired before it could take effect");
}

// The step after the act, by the CIB as it was read since: DONE only when it holds the element with its node and end.
// Where it holds no such element the record is dropped again: nothing is in force.
v1::ActionResult JudgeCibLease(const absl::StatusOr<CibDocument>& cib, LeaseStore& leases, const CibLease& lease,
                               const std::string& tool, const CommandResult& acted) {
  const bool worked = acted.Worked();
  if (!cib.ok()) {
    if (!worked) return WithoutEffect(tool, acted);
    const std::string message =
        absl::StrCat("cannot find out whether ", tool, " took effect: ", cib.status().message());
    return absl::IsDeadlineExceeded(cib.status()) ? TimedOut(message) : Failed(message);
  }
  const std::optional<v1::CibEntryFact> entry = cib->FindOurs(lease.id);
  if (!entry.has_value()) {
    if (const absl::Status removed = leases.Remove(lease.id); !removed.ok()) LogWarning(removed.message());
    if (!worked) return WithoutEffect(tool, acted);
    return Failed(absl::StrCat(tool, " reported success, but the CIB does not contain ", lease.id, "; ", kWrittenOver));
  }
  if (Holds(*entry, lease) && FromProto(entry->ends_at()) == lease.end) return DoneUntil(lease.end);
  return Failed(absl::StrCat("after ", tool, " ran, the CIB contains an unexpected entry: ", Describe(*entry),
                             "; expected an entry for node ", lease.node, " until ", CibTime(lease.end)));
}

// An act whose rule is still to be written, or its answer.
struct Eviction {
  CibLease lease;
  std::string clone;
  std::optional<v1::ActionResult> answer;
};

std::string RuleXml(const Eviction& eviction) {
  const std::string& id = eviction.lease.id;
  return absl::StrCat("<rsc_location id=\"", id, "\" rsc=\"", eviction.clone, "\"><rule id=\"", id,
                      "-rule\" score=\"-INFINITY\" boolean-op=\"and\"><expression id=\"", id,
                      "-node\" attribute=\"#uname\" operation=\"eq\" value=\"", eviction.lease.node,
                      "\"/><date_expression id=\"", id, "-date\" operation=\"lt\" end=\"", CibTime(eviction.lease.end),
                      "\"/></rule></rsc_location>");
}

std::optional<v1::ActionResult> AnswerAtOnce(const CibDocument& cib, const Eviction& eviction, absl::Time now) {
  const CibLease& lease = eviction.lease;
  v1::ActionResult allowed = CheckLockAllows(cib, lease.operation_id, now);
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) return allowed;
  if (cib.NodeId(lease.node).empty()) return Refused(absl::StrCat("the cluster has no node ", lease.node));
  if (!cib.HasResource(eviction.clone)) return Refused(absl::StrCat("the cluster has no resource ", eviction.clone));
  std::optional<v1::ActionResult> answer = AnswerFromCib(cib, lease, now);
  if (answer.has_value() && answer->outcome() == v1::ActionResult::OUTCOME_DONE &&
      cib.ResourceOfRule(lease.id) != eviction.clone) {
    return Refused(absl::StrCat("lease id ", lease.id, " is already used for another resource"));
  }
  return answer;
}

std::vector<Eviction> Begin(const absl::StatusOr<CibDocument>& cib, const std::vector<const v1::Action*>& actions,
                            absl::Time now) {
  std::vector<Eviction> evictions;
  for (const v1::Action* const action : actions) {
    const v1::EvictNode& act = action->evict_node();
    Eviction& eviction = evictions.emplace_back();
    eviction.lease = {.kind = v1::CibEntryFact::KIND_EVICT_RULE,
                      .id = act.lease_id(),
                      .node = act.node(),
                      .operation_id = action->operation_id(),
                      .end = RoundUpToSecond(now + FromProto(act.duration())),
                      .ends_in_silence = act.ends_in_silence()};
    eviction.clone = act.clone();
    eviction.answer = cib.ok() ? AnswerAtOnce(*cib, eviction, now) : Refused(cib.status());
  }
  return evictions;
}

std::vector<v1::ActionResult> Answers(std::vector<Eviction> evictions) {
  std::vector<v1::ActionResult> answers;
  for (Eviction& eviction : evictions) answers.push_back(*std::move(eviction.answer));
  return answers;
}

constexpr int kNothingFound = 105;  // cibadmin's exit where an XPath matches nothing

// Highest score: a `standby=off` in another set would win over an equal one.
std::string SetXml(const CibLease& lease, const std::string& node_id) {
  return absl::StrCat("<node id=\"", node_id, "\"><instance_attributes id=\"", lease.id, "\" score=\"INFINITY\">",
                      "<rule id=\"", lease.id, "-rule\" score=\"0\" boolean-op=\"and\"><date_expression id=\"",
                      lease.id, "-date\" operation=\"lt\" end=\"", CibTime(lease.end), "\"/></rule><nvpair id=\"",
                      lease.id, "-standby\" name=\"standby\" value=\"on\"/></instance_attributes></node>");
}

std::vector<std::string> TransientStandbyQuery(const std::string& node) {
  return {"cibadmin", "--query", "--xpath",
          absl::StrCat("//node_state[@uname='", node, "']/transient_attributes//nvpair[@name='standby']")};
}

// `crm_standby --lifetime reboot` sets the attribute in the status section, which the configuration does not show.
Task<std::string> TransientStandby(Tools& tools, std::string node) {
  const CommandResult result = co_await tools.Run(TransientStandbyQuery(node));
  if (result.status.ok() && result.exit_code == kNothingFound) co_return std::string();
  if (!result.Worked()) {
    co_return absl::StrCat("cannot find out whether ", node,
                           " is in transient standby (until reboot): ", WhyItFailed(result));
  }
  if (result.out.find("value=\"off\"") != std::string::npos ||
      result.out.find("value=\"false\"") != std::string::npos) {
    co_return std::string();
  }
  co_return absl::StrCat("node ", node,
                         " was put into transient standby (until reboot) outside jettyfleet; it is left unchanged");
}

std::string OtherStandbyOfOurs(const CibDocument& cib, const CibLease& lease, absl::Time now) {
  for (const v1::CibEntryFact& entry : cib.Ours()) {
    const bool over = entry.has_ends_at() && FromProto(entry.ends_at()) <= now;
    if (entry.kind() == lease.kind && entry.node() == lease.node && entry.id() != lease.id && !over) {
      return Describe(entry);
    }
  }
  return "";
}

// What the CIB holds under its id is the same, with an earlier end.
bool Outlasts(const CibLease& lease, const CibDocument& cib) {
  const std::optional<v1::CibEntryFact> held = cib.FindOurs(lease.id);
  return held.has_value() && Holds(*held, lease) && FromProto(held->ends_at()) < lease.end;
}

// Nobody has to be asked again: the node is out already.
Task<v1::ActionResult> Renew(Cib& cib, LeaseStore& leases, CibLease lease, std::string node_id) {
  const absl::Status quorum = co_await cib.CheckQuorum();
  const absl::Status armed = quorum.ok() ? RecordCibLease(leases, lease, cib.tools().clock()) : quorum;
  if (!armed.ok()) co_return Refused(armed);
  // Matches only while the set is there: whoever has removed it meanwhile has given the node back.
  const CommandResult acted = co_await cib.Modify(
      absl::StrCat("//nodes/node[@uname='", lease.node, "'][instance_attributes/@id='", lease.id, "']"),
      SetXml(lease, node_id));
  const absl::StatusOr<CibDocument> after = co_await cib.Read();
  co_return JudgeCibLease(after, leases, lease, "cibadmin --modify", acted);
}

}  // namespace

Task<std::vector<v1::ActionResult>> EvictNodes(Cib& cib, LeaseStore& leases,
                                               std::function<std::vector<const v1::Action*>()> together) {
  absl::StatusOr<CibDocument> document = co_await cib.Read();
  std::vector<Eviction> evictions = Begin(document, together(), cib.tools().clock().WallNow());
  const auto is_open = [](const Eviction& eviction) { return !eviction.answer.has_value(); };
  if (std::none_of(evictions.begin(), evictions.end(), is_open)) co_return Answers(std::move(evictions));

  const absl::Status quorum = co_await cib.CheckQuorum();
  std::string rules;
  for (Eviction& eviction : evictions) {
    if (!is_open(eviction)) continue;
    const absl::Status armed = quorum.ok() ? RecordCibLease(leases, eviction.lease, cib.tools().clock()) : quorum;
    if (armed.ok()) {
      absl::StrAppend(&rules, RuleXml(eviction));
    } else {
      eviction.answer = Refused(armed);
    }
  }
  if (rules.empty()) co_return Answers(std::move(evictions));
  // All or, where an id has been taken meanwhile, none.
  const CommandResult acted =
      co_await cib.Create("constraints", absl::StrCat("<constraints>", rules, "</constraints>"));
  document = co_await cib.Read();
  for (Eviction& eviction : evictions) {
    if (is_open(eviction)) {
      eviction.answer = JudgeCibLease(document, leases, eviction.lease, "cibadmin --create", acted);
    }
  }
  co_return Answers(std::move(evictions));
}

Task<v1::ActionResult> StandbyNode(Cib& cib, LeaseStore& leases, std::string operation_id, v1::StandbyNode act) {
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  if (!document.ok()) co_return Refused(document.status());
  const absl::Time now = cib.tools().clock().WallNow();
  const v1::ActionResult allowed = CheckLockAllows(*document, operation_id, now);
  if (allowed.outcome() != v1::ActionResult::OUTCOME_DONE) co_return allowed;
  const std::string node_id = document->NodeId(act.node());
  if (node_id.empty()) co_return Refused(absl::StrCat("the cluster has no node ", act.node()));
  const CibLease lease = {.kind = v1::CibEntryFact::KIND_STANDBY_SET,
                          .id = act.lease_id(),
                          .node = act.node(),
                          .operation_id = operation_id,
                          .end = RoundUpToSecond(now + FromProto(act.duration())),
                          .ends_in_silence = act.ends_in_silence()};
  if (act.renews() && Outlasts(lease, *document)) co_return co_await Renew(cib, leases, lease, node_id);
  const std::optional<v1::ActionResult> answer = AnswerFromCib(*document, lease, now);
  if (answer.has_value()) co_return *answer;
  const std::string set = act.renews() ? "" : document->ForeignStandby(act.node());
  if (!set.empty()) {
    co_return Refused(absl::StrCat("node ", act.node(), " was put into standby outside jettyfleet (attribute set ", set,
                                   "); it is left unchanged"));
  }
  if (const std::string other = OtherStandbyOfOurs(*document, lease, now); !other.empty()) {
    co_return Refused(absl::StrCat("node ", act.node(), " is already in standby: ", other));
  }
  if (!act.renews()) {
    const std::string transient = co_await TransientStandby(cib.tools(), act.node());
    if (!transient.empty()) co_return Refused(transient);
  }
  const absl::Status quorum = co_await cib.CheckQuorum();
  const absl::Status armed = quorum.ok() ? RecordCibLease(leases, lease, cib.tools().clock()) : quorum;
  if (!armed.ok()) co_return Refused(armed);
  // Matches only while the node has no set of this id, so that of two writers one fails.
  const CommandResult acted = co_await cib.Modify(
      absl::StrCat("//nodes/node[@uname='", act.node(), "'][not(instance_attributes/@id='", lease.id, "')]"),
      SetXml(lease, node_id));
  const absl::StatusOr<CibDocument> after = co_await cib.Read();
  co_return JudgeCibLease(after, leases, lease, "cibadmin --modify", acted);
}

Task<std::vector<v1::ActionResult>> RemoveCibLeases(Cib& cib, LeaseStore& leases,
                                                    std::function<std::vector<std::string>()> lease_ids) {
  const absl::Status quorum = co_await cib.CheckQuorum();
  if (!quorum.ok()) co_return std::vector<v1::ActionResult>(lease_ids().size(), Refused(quorum.message()));
  const std::vector<std::string> ids = lease_ids();
  // Whatever they are, and whatever their ends: it is these ids that shall go.
  const CommandResult deleted = co_await cib.Delete(XpathsOf(ids));
  const absl::StatusOr<CibDocument> document = co_await cib.Read();
  std::vector<v1::ActionResult> results;
  for (const std::string& id : ids) {
    if (!document.ok()) {
      results.push_back(WithoutEffect(
          absl::StrCat("cannot find out whether ", id, " is gone: ", document.status().message()), deleted));
    } else if (!document->FindOurs(id).has_value()) {
      // The undo is done; a record that is left is swept later.
      if (const absl::Status removed = leases.Remove(id); !removed.ok()) LogWarning(removed.message());
      results.push_back(Done());
    } else if (!deleted.Worked()) {
      results.push_back(WithoutEffect(absl::StrCat(id, " is still in the CIB: cibadmin"), deleted));
    } else {
      results.push_back(
          Failed(absl::StrCat(id, " is still in the CIB, although cibadmin reported success; ", kWrittenOver)));
      results.back().set_written_back(true);
    }
  }
  co_return results;
}

}  // namespace jettyfleet
