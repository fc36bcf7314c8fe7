#include "coordinator/notice/notices.h"

#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/certificate_notice.h"
#include "common/drill/scenarios.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/verify/judge.h"
#include "coordinator/verify/planned.h"

namespace jettyfleet {
namespace {

// A cluster that is not healthy for less is not worth waking anybody for; agents come back after a coordinator's
// restart within seconds.
constexpr absl::Duration kLasts = absl::Minutes(1);
// Nor is an application that is deployed again by hand. Within ten seconds people are to know of one that stays silent.
constexpr absl::Duration kSilenceLasts = absl::Seconds(4);
constexpr absl::Duration kLookEvery = absl::Seconds(10);

constexpr absl::string_view kInfo = "info";
constexpr absl::string_view kWarning = "warning";
constexpr absl::string_view kCritical = "critical";

constexpr char kUnhealthy[] = "unhealthy/";
// More of one kind at the same time are summed up.
constexpr std::size_t kMostOfAKind = 10;
constexpr std::size_t kMostNamed = 5;

v1::Notice Make(const std::string& kind, absl::string_view severity, const std::string& cluster, std::string text) {
  v1::Notice notice;
  notice.set_kind(kind);
  notice.set_severity(std::string(severity));
  notice.set_cluster(cluster);
  notice.set_text(std::move(text));
  return notice;
}

// Names the operation, who asked for it and why.
v1::Notice About(const std::string& id, const v1::DrillSpec& spec, v1::Notice notice) {
  notice.set_operation(id);
  notice.set_who(spec.who());
  notice.set_why(spec.why());
  return notice;
}

struct Event {
  absl::string_view name;
  absl::string_view severity;
};

Event EndOf(v1::OperationState state) {
  switch (state) {
    case v1::OPERATION_STATE_PASSED:
      return {"passed", kInfo};
    case v1::OPERATION_STATE_REFUSED:
      return {"refused", kWarning};
    case v1::OPERATION_STATE_ABORTED:
      return {"stopped", kWarning};
    default:
      return {"failed", kCritical};
  }
}

std::string InWords(absl::string_view event) {
  return absl::StrCat(event == "refused" || event == "stopped" ? "was " : "", event);
}

std::string WhatRuns(const OperationNews& news) {
  if (news.spec.has_rollout()) return absl::StrCat("rollout ", news.id);
  const ScenarioDefinition* const scenario = FindScenario(news.spec.scenario());
  return absl::StrCat("drill ", news.id, scenario == nullptr ? "" : absl::StrCat(" (", scenario->name, ")"));
}

// Whether clients miss a node is the first thing that people want to know of a patch night that failed.
std::string WhoServes(const OperationNews& news) {
  if (news.state == v1::OPERATION_STATE_PASSED || (news.silent.empty() && news.serving.empty())) return "";
  if (news.silent.empty()) {
    return absl::StrCat("; ", absl::StrJoin(news.serving, ", "),
                        news.serving.size() > 1 ? " are serving" : " is serving", " again");
  }
  return absl::StrCat("; ", absl::StrJoin(news.silent, ", "), news.silent.size() > 1 ? " are" : " is",
                      " not serving; 'jettyfleet status ", news.spec.cluster(), "' says why");
}

void LookAtCertificate(const std::string& cluster, const std::string& whose, absl::Time ends_at, absl::Time now,
                       std::map<std::string, v1::Notice>* found) {
  if (ends_at >= now + kCertificateNotice) return;
  const std::string day = absl::FormatTime("%Y-%m-%d", ends_at, absl::UTCTimeZone());
  // The expiry has a key of its own, so that it is reported although the warning was.
  found->emplace(absl::StrCat("certificate/", cluster, "/", whose, "/", day, ends_at < now ? "/expired" : ""),
                 Make("certificate-ends", ends_at < now ? kCritical : kWarning, cluster,
                      absl::StrCat("the certificate of ", whose, ends_at < now ? " expired on " : " expires on ", day,
                                   "; renew it with "
                                   "'jettyfleet pki renew --dir /etc/jettyfleet/authority --out new'")));
}

// By key: everything that is wrong with the cluster now.
std::map<std::string, v1::Notice> WrongWith(const ClusterView& view, absl::Time now) {
  std::map<std::string, v1::Notice> found;
  const std::string& name = view.cluster;
  // What somebody has drained is known to them.
  if (std::string trouble = UnplannedTroubleOf(view, now); !trouble.empty()) {
    found.emplace(kUnhealthy + name, Make("cluster-unhealthy", kCritical, name,
                                          absl::StrCat("cluster ", name, " is not healthy: ", trouble)));
  }
  for (const auto& [node, host] : view.nodes) {
    if (!HasLeft(view, node)) LookAtCertificate(name, node, host.certificate_ends_at, now, &found);
  }
  for (const auto& [node, task] : view.hosts_out) {
    const absl::Duration late = now - FromProto(task.due_at());
    if (late < absl::ZeroDuration()) continue;
    const std::string id = task.operation_id().empty() ? absl::StrCat(name, "/", node) : task.operation_id();
    // Its day makes it another one, and people are told again.
    found.emplace(
        absl::StrCat("by-hand/", id, "/", late / absl::Hours(24)),
        Make("node-still-out", kWarning, name,
             absl::StrCat(node, " was due back at ",
                          absl::FormatTime("%Y-%m-%d %H:%M UTC", FromProto(task.due_at()), absl::UTCTimeZone()),
                          ", and is still ", WhoHasIt(task), "; when it is ready, run 'jettyfleet node back ", node,
                          "'")));
  }
  for (const auto& [host, lease] : OverdueLeases(view, now)) {
    found.emplace(
        absl::StrCat("lease/", lease.id()),
        Make("lease-overdue", kCritical, name,
             absl::StrCat("lease ", lease.id(), " on ", host, " should have expired at ",
                          absl::FormatTime("%Y-%m-%d %H:%M:%SZ", FromProto(lease.ends_at()), absl::UTCTimeZone()),
                          "; run 'jettyfleet restore ", name, "'")));
  }
  return found;
}

// A fleet whose network is gone, or whose certificates are all of one day, is one thing to be told of.
std::vector<v1::Notice> Summed(const std::vector<v1::Notice>& news) {
  // What is critical is not hidden behind a warning of its kind.
  std::map<std::pair<std::string, std::string>, std::vector<const v1::Notice*>> by_kind;
  for (const v1::Notice& notice : news) by_kind[{notice.kind(), notice.severity()}].push_back(&notice);
  std::vector<v1::Notice> summed;
  for (const auto& [kind, notices] : by_kind) {
    if (notices.size() <= kMostOfAKind) {
      for (const v1::Notice* const notice : notices) summed.push_back(*notice);
      continue;
    }
    std::set<std::string> others;
    for (const v1::Notice* const notice : notices) {
      if (notice->cluster() != notices.front()->cluster() && others.size() < kMostNamed)
        others.insert(notice->cluster());
    }
    v1::Notice one = *notices.front();
    one.clear_cluster();
    one.set_text(absl::StrCat(one.text(), "; and ", notices.size() - 1, " more of this kind",
                              others.empty() ? "" : absl::StrCat(", on ", absl::StrJoin(others, ", "), " and others"),
                              "; see 'jettyfleet clusters'"));
    summed.push_back(std::move(one));
  }
  return summed;
}

// A lease that is prolonged by less is not worth another notice.
constexpr absl::Duration kWorthTelling = absl::Seconds(20);

std::set<std::string> NodesOut(const Operation& operation) {
  std::set<std::string> out;
  if (operation.end.has_value()) return out;
  for (const NodeVisit* const visit : operation.UnderWay()) {
    if (visit->step > v1::NODE_STEP_BASELINE) out.insert(visit->node);
  }
  return out;
}

v1::Notice OfVisit(const std::string& cluster, const std::string& operation, const std::string& node,
                   const std::string& kind, const std::string& what) {
  v1::Notice notice =
      Make(kind, "detail", cluster, absl::StrCat(node, " of ", cluster, " is ", what, " (", operation, ")"));
  notice.set_operation(operation);
  notice.set_host(node);
  return notice;
}

v1::Notice Make(const Operation& operation, const std::string& node, const std::string& kind, const std::string& what) {
  return About(operation.id, operation.spec, OfVisit(operation.cluster, operation.id, node, kind, what));
}

// Its operation has ended, and the task that it began there has not.
bool OutlastsOperation(const Operation& operation, const ClusterView& view, const std::string& node) {
  const v1::MaintenanceFact* const task = FindTask(operation, view, node);
  return task != nullptr && task->phase() != v1::MaintenanceFact::PHASE_OVER;
}

// Nobody may be looking at it any more.
v1::Notice PausedNotice(const Operation& operation) {
  v1::Notice notice = Make(operation, "", "rollout-paused", "");
  notice.set_severity("warning");
  notice.set_text(absl::StrCat("rollout ", operation.id, " on ", operation.cluster, " is paused by ",
                               operation.paused_by, "; to continue, run '",
                               ContinueCommand(operation.spec, operation.id, HintUse::kLater), "'"));
  return notice;
}

}  // namespace

std::optional<v1::Notice> NoticeOf(const OperationNews& news) {
  if (!news.ended && news.resumed) return std::nullopt;
  const std::string kind = news.spec.has_rollout() ? "rollout" : "drill";
  const auto [what, severity] = news.ended ? EndOf(news.state) : Event{"began", kInfo};
  if (!news.spec.fleet_operation().empty() && severity == kInfo) return std::nullopt;
  v1::Notice notice = Make(absl::StrCat(kind, "-", what), severity, news.spec.cluster(),
                           absl::StrCat(WhatRuns(news), " on ", news.spec.cluster(), " ", InWords(what),
                                        news.reason.empty() ? "" : ": ", news.reason, WhoServes(news)));
  return About(news.id, news.spec, std::move(notice));
}

v1::Notice NoticeOf(const v1::FleetOperation& operation) {
  const v1::DrillSpec& spec = operation.spec().operation();
  const std::string kind = spec.has_rollout() ? "rollout" : "drill";
  const Event event = operation.has_ended_at() ? EndOf(operation.state()) : Event{"began", kInfo};
  v1::Notice notice =
      Make(absl::StrCat(kind, "-", event.name), event.severity, "",
           absl::StrCat(kind, " ", operation.id(), " across ", operation.parts_size(), " clusters ",
                        InWords(event.name), operation.reason().empty() ? "" : ": ", operation.reason()));
  return About(operation.id(), spec, std::move(notice));
}

std::optional<v1::Notice> NoticeOf(const std::string& cluster, const v1::ScheduleOpening& opening) {
  if (opening.result() != v1::ScheduleOpening::RESULT_MISSED) return std::nullopt;
  v1::Notice notice =
      Make("drill-missed", kWarning, cluster,
           absl::StrCat("schedule ", opening.schedule(), " of ", cluster, " missed its window, which opened at ",
                        absl::FormatTime("%Y-%m-%d %H:%M UTC", FromProto(opening.opens_at()), absl::UTCTimeZone()),
                        ": ", opening.reason()));
  notice.set_who(absl::StrCat("schedule ", opening.schedule()));
  return notice;
}

v1::Notice NoticeOfTrouble(const std::string& trouble) {
  return Make("coordinator-trouble", kWarning, "", absl::StrCat("the coordinator's ", trouble));
}

bool HasSilentInstance(const ClusterView& view) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const auto& [name, host] : view.nodes) {
      const v1::UnitFact* const unit = UnitOf(host, resource);
      if (!host.connected || unit == nullptr || UnitActive(host, resource) != v1::ANSWER_YES) continue;
      for (const v1::HttpFact& http : host.report.http()) {
        if (http.resource() != resource.name() || http.healthy() != v1::ANSWER_NO) continue;
        if (FromProto(http.observed_at()) - FromProto(unit->active_since()) >= kLasts) return true;
      }
    }
  }
  return false;
}

void Conditions::Judge(const ClusterView& view, bool held, absl::Time now) {
  LookAtCertificate("", "the coordinator", view.certificate_ends_at, now, &wrong_);
  // Of no cluster either: several may share one, and an operation on one of them changes nothing about it.
  for (const auto& [name, host] : view.load_balancers) {
    LookAtCertificate("", absl::StrCat("load balancer ", name), host.certificate_ends_at, now, &wrong_);
  }
  if (held && IsHeard(view)) {
    held_.insert(view.cluster);
  } else {
    wrong_.merge(WrongWith(view, now));
    if (HasSilentInstance(view)) silent_.insert(view.cluster);
  }
}

std::vector<v1::Notice> Conditions::News(absl::Time now) {
  const std::map<std::string, v1::Notice> wrong = std::exchange(wrong_, {});
  const std::set<std::string> held = std::exchange(held_, {});
  const std::set<std::string> silent = std::exchange(silent_, {});
  std::vector<v1::Notice> news;
  next_look_ = kLookEvery;
  const auto has_lasted = [this, now](const std::string& key, absl::Duration lasts = kLasts) {
    return now - changing_since_.emplace(key, now).first->second >= lasts;
  };
  for (const auto& [key, notice] : wrong) {
    const bool is_silence = absl::StartsWith(key, kUnhealthy) && silent.contains(notice.cluster());
    if (told_.contains(key)) {
      changing_since_.erase(key);
    } else if (has_lasted(key, is_silence ? kSilenceLasts : kLasts)) {
      changing_since_.erase(key);
      told_.emplace(key, notice.cluster());
      news.push_back(notice);
    } else if (is_silence) {
      next_look_ = kSilenceLasts;
    }
  }
  std::vector<std::string> over;
  for (const auto& [key, cluster] : told_) {
    if (wrong.contains(key) || held.contains(cluster) || !has_lasted(key)) continue;
    over.push_back(key);
    if (absl::StartsWith(key, kUnhealthy)) {
      news.push_back(Make("cluster-healthy", kInfo, cluster, absl::StrCat("cluster ", cluster, " is healthy again")));
    }
  }
  for (const std::string& key : over) {
    told_.erase(key);
    changing_since_.erase(key);
  }
  // What came and went within that time.
  std::erase_if(changing_since_,
                [&](const auto& entry) { return !wrong.contains(entry.first) && !told_.contains(entry.first); });
  return Summed(news);
}

v1::Notice NoticeOfReturn(const std::string& cluster, const std::string& node, const v1::MaintenanceFact& task) {
  return OfVisit(cluster, task.operation_id(), node, "visit-ended", "back");
}

std::vector<v1::Notice> VisitNotices::News(const Operation& operation, const ClusterView& view, absl::Time now) {
  const std::set<std::string> out = NodesOut(operation);
  std::map<std::string, absl::Time>& told = told_[operation.id];
  std::vector<v1::Notice> news;
  const bool rests = !operation.paused_by.empty() && !operation.end.has_value() && out.empty();
  if (rests && paused_.insert(operation.id).second) news.push_back(PausedNotice(operation));
  if (!rests) paused_.erase(operation.id);
  const std::map<std::string, Absence> absences =
      out.empty() ? std::map<std::string, Absence>() : PlannedAbsences(view, now);
  for (const std::string& node : out) {
    const auto absence = absences.find(node);
    // Until it is seen that it ends by itself, there is no end to tell of.
    if (absence == absences.end() || absence->second.until == absl::InfiniteFuture()) continue;
    const absl::Time until = absence->second.until;
    const auto [before, is_new] = told.emplace(node, until);
    if (!is_new && until - before->second < kWorthTelling) continue;
    before->second = until;
    news.push_back(Make(operation, node, "visit-began",
                        absl::StrCat("out of service as planned, until ",
                                     absl::FormatTime("%H:%M:%S UTC", until, absl::UTCTimeZone()), " at the latest")));
    *news.back().mutable_until() = ToProto(until);
  }
  for (auto node = told.begin(); node != told.end();) {
    if (out.contains(node->first)) {
      ++node;
      continue;
    }
    const bool is_still_out = OutlastsOperation(operation, view, node->first);
    if (!is_still_out || !operation.policy.leaves_node_out) {
      news.push_back(Make(operation, node->first, "visit-ended",
                          is_still_out ? "still out of service for its task, longer than planned" : "back"));
    }
    node = told.erase(node);
  }
  if (operation.end.has_value()) told_.erase(operation.id);
  return news;
}

}  // namespace jettyfleet
