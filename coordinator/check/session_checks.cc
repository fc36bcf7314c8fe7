#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/check/check.h"
#include "coordinator/check/judge.h"

namespace jettyfleet {
namespace {

using Sessions = v1::SessionsDescription;

bool IsExternal(const std::string& store) { return store != "memory" && store != "file" && store != "unknown"; }

// With `look` on what Jetty's configuration says, on each node where that is known.
Verdict OnEachJetty(const CheckInput& input, const v1::ResourceDescription& resource,
                    const std::function<Seen(const v1::SessionConfigurationFact&)>& look, const std::string& when_good,
                    const std::string& when_bad) {
  const auto on = [&](const std::string&, const v1::ResourceInspection& inspected) {
    const v1::SessionConfigurationFact& sessions = inspected.sessions();
    if (!sessions.store().empty() && sessions.store() != "unknown") return look(sessions);
    return NotSeen(sessions.error().empty() ? "could not determine which session store this node uses"
                                            : sessions.error());
  };
  return OnEachInspected(input, resource, on, when_good, when_bad);
}

std::string Words(const v1::SessionConfigurationFact& sessions) {
  return absl::StrCat(sessions.store() == "memory" ? "in memory" : absl::StrCat("store ", sessions.store()),
                      ", cache ", sessions.cache());
}

bool Alone(const CheckInput& input) { return NodesOf(input).size() == 1; }
bool NoSessions(const v1::ResourceDescription& resource) { return resource.sessions().store() == Sessions::STORE_NONE; }
// There are none, or the application has a store of its own: what Jetty is told about sessions concerns nobody.
bool NoneOfJettys(const v1::ResourceDescription& resource) {
  return NoSessions(resource) || resource.sessions().store() == Sessions::STORE_APPLICATION;
}
// Any node may answer: nobody promises that a client stays where its session is.
bool NoAffinity(const v1::ResourceDescription& resource) {
  return resource.sessions().affinity() == Sessions::AFFINITY_NONE;
}

// A fault that only a site without affinity has is no fact while the description does not say whether there is any.
Seen BadWithoutAffinity(const v1::ResourceDescription& resource, const std::string& text) {
  if (resource.has_sessions()) return Bad(text);
  return NotSeen(absl::StrCat(text, "; the description has no 'sessions' section, so the affinity is unknown"));
}

bool HasAffinity(const v1::ResourceDescription& resource) { return resource.has_sessions() && !NoAffinity(resource); }

Verdict NoJettyConfiguration() { return NotApplicable("this check works only with a standalone Jetty"); }

bool IsDescribedAsLocal(const v1::ResourceDescription& resource) {
  return resource.sessions().store() == Sessions::STORE_MEMORY || resource.sessions().store() == Sessions::STORE_FILE;
}

Verdict Declared(const CheckInput&, const v1::ResourceDescription& resource) {
  if (!resource.has_sessions()) return Failed("the description has no 'sessions' section");
  return Passed("the description has a 'sessions' section");
}

Verdict Mode(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  if (!resource.has_sessions()) return Unknown("the description has no 'sessions' section");
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  const Sessions::Store store = resource.sessions().store();
  const bool cache_null = resource.sessions().cache_null();
  const auto fits = [&](const v1::SessionConfigurationFact& sessions) {
    switch (store) {
      case Sessions::STORE_MEMORY:
        return sessions.store() == "memory";
      case Sessions::STORE_JDBC:
        return sessions.store() == "jdbc";
      case Sessions::STORE_FILE:
        return sessions.store() == "file";
      default:
        return IsExternal(sessions.store()) && sessions.store() != "jdbc";
    }
  };
  return OnEachJetty(
      input, resource,
      [&](const v1::SessionConfigurationFact& sessions) {
        const bool good = fits(sessions) && cache_null == (sessions.cache() == "null");
        return good ? Good(Words(sessions)) : Bad(Words(sessions));
      },
      "Jetty keeps sessions as described", "Jetty does not keep sessions as described");
}

Verdict WorkerNames(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  const bool needed = resource.sessions().affinity() == Sessions::AFFINITY_WORKER_NAME;
  if (NoneOfJettys(resource) && !needed) return Passed("Jetty keeps no sessions");
  std::map<std::string, std::vector<std::string>> nodes;  // by worker name
  for (const std::string& node : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected != nullptr) nodes[inspected->sessions().worker_name()].push_back(node);
  }
  return OnEachInspected(
      input, resource,
      [&](const std::string&, const v1::ResourceInspection& inspected) {
        const std::string& name = inspected.sessions().worker_name();
        if (name.empty()) {
          if (!inspected.sessions().error().empty()) return NotSeen(inspected.sessions().error());
          return needed && !Alone(input)
                     ? Bad("the worker name is not set, and the default (node0) is the same on every node")
                     : Good("not set, and not needed");
        }
        if (nodes[name].size() < 2) return Good(name);
        return Bad(absl::StrCat(name, ", the same on ", absl::StrJoin(nodes[name], " and ")));
      },
      needed ? "each node has its own worker name" : "no worker name is used twice",
      "worker names are not distinct");
}

Verdict LoginLoop(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  if (Alone(input)) return Passed("the cluster has only one node");
  if (HasAffinity(resource)) return Passed("affinity keeps each client on the node that has its session");
  if (RunsOtherServer(input, resource)) {
    if (!resource.has_sessions()) return Unknown("the description has no 'sessions' section");
    if (!IsDescribedAsLocal(resource)) return NoJettyConfiguration();
    return Failed("logins are lost: the description says that each node keeps its own sessions, without affinity");
  }
  return OnEachJetty(
      input, resource,
      [&resource](const v1::SessionConfigurationFact& sessions) {
        return sessions.store() == "memory" ? BadWithoutAffinity(resource, Words(sessions)) : Good(Words(sessions));
      },
      "no node keeps its sessions only in memory",
      "logins are lost when a client moves to another node: there is no affinity, and sessions are kept only in "
      "memory");
}

Verdict StaleCopies(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  if (Alone(input) || HasAffinity(resource)) return Passed("affinity keeps each session on one node");
  return OnEachJetty(
      input, resource,
      [&resource](const v1::SessionConfigurationFact& sessions) {
        return IsExternal(sessions.store()) && sessions.cache() != "null"
                   ? BadWithoutAffinity(resource, Words(sessions))
                   : Good(Words(sessions));
      },
      "no node uses a locally cached copy of a session",
      "session updates are lost because Jetty uses locally cached sessions");
}

Verdict Flushed(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  if (Alone(input) || HasAffinity(resource)) return Passed("affinity keeps each session on one node");
  return OnEachJetty(
      input, resource,
      [&resource](const v1::SessionConfigurationFact& sessions) {
        if (!IsExternal(sessions.store())) return Good(Words(sessions));
        const std::string flush = SettingOf(sessions.properties(), "jetty.session.flushOnResponseCommit").value_or("");
        return flush == "true" ? Good("flushOnResponseCommit=true")
                               : BadWithoutAffinity(resource, absl::StrCat("flushOnResponseCommit=",
                                                                           flush.empty() ? "not set" : flush));
      },
      "sessions are stored before the response is sent",
      "session updates can be lost because Jetty sends the response before storing the session");
}

Verdict FileStore(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  if (Alone(input)) return Passed("the cluster has only one node");
  const std::string shared = SharedDirectory(input, resource, {});
  const std::string unknown = WhySharingIsUnknown(input, resource, {});
  return OnEachJetty(
      input, resource,
      [&](const v1::SessionConfigurationFact& sessions) {
        if (sessions.store() != "file") return Good(Words(sessions));
        if (!shared.empty()) return Bad(shared);
        if (NoAffinity(resource)) return Bad("store file, without affinity");
        if (!HasAffinity(resource)) return BadWithoutAffinity(resource, "store file");
        return unknown.empty() ? Good("store file, with affinity") : NotSeen(unknown);
      },
      "no node depends on session files of other nodes",
      "nodes do not see each other's sessions, because Jetty reads the session files only at startup");
}

Verdict SecondLevel(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (RunsOtherServer(input, resource)) return NoJettyConfiguration();
  if (NoneOfJettys(resource)) return Passed("Jetty keeps no sessions");
  return OnEachJetty(
      input, resource,
      [](const v1::SessionConfigurationFact& sessions) {
        return sessions.store() == "memcached" ? Bad("memcached, without a store behind it") : Good(Words(sessions));
      },
      "no node uses memcached as its only session store", "memcached is only a cache, and no store is configured");
}

Verdict StoreReachable(const CheckInput& input, const v1::ResourceDescription& resource) {
  const bool is_named = !resource.sessions().store_address().empty();
  if (!is_named && (NoneOfJettys(resource) || IsDescribedAsLocal(resource)) && RunsOtherServer(input, resource)) {
    return NotApplicable("the description does not specify an external session store");
  }
  if (NoneOfJettys(resource) && !is_named) return Passed("Jetty keeps no sessions");
  return OnEachInspected(
      input, resource,
      [&](const std::string&, const v1::ResourceInspection& inspected) {
        if (inspected.stores().empty()) {
          const std::string& store = inspected.sessions().store();
          if (store == "memory" || store == "file") {
            return Good(absl::StrCat("needs none (", Words(inspected.sessions()), ")"));
          }
          return NotSeen("the session store's address is unknown; set sessions.store_address in the description");
        }
        std::vector<std::string> texts;
        v1::Answer reachable = v1::ANSWER_YES;
        for (const v1::StoreFact& store : inspected.stores()) {
          // The kind is what Jetty's configuration says.
          const std::string where = absl::StrCat(NoneOfJettys(resource) ? "" : store.kind() + " ", store.address());
          texts.push_back(store.reachable() == v1::ANSWER_YES
                              ? absl::StrCat(where, " in ", store.latency_us() / 1000, ".",
                                             store.latency_us() / 100 % 10, " ms")
                              : absl::StrCat(where, ": ", store.error().empty() ? "unknown" : store.error()));
          reachable = Both(reachable, store.reachable());
        }
        return Seen{reachable, absl::StrJoin(texts, "; ")};
      },
      "every node can reach the session store", "the session store is unreachable");
}

bool IsServedWithoutSessions(const TrafficLook& look) {
  return look.reach.usable.ok() && !look.sessions.empty() && absl::c_all_of(look.sessions, [](const WalkAnswer& walk) {
           return walk.usable.ok() && walk.requests > 0 && walk.failures == 0 &&
                  walk.kept + walk.moved + walk.regressed + walk.lost == 0;
         });
}

// Measured by clients that keep their cookies, and not read from the load balancer's configuration.
Verdict Affinity(const CheckInput& input, const v1::ResourceDescription& resource) {
  if (NoSessions(resource)) return Passed("the application keeps no sessions");
  if (!resource.has_sessions()) return Unknown("the description has no 'sessions' section");
  if (input.traffic.empty()) {
    return Unknown(
        "cannot send test requests: either the description has no top-level traffic.url, or no instance is running "
        "behind a load balancer");
  }
  const bool may_move = resource.sessions().affinity() == Sessions::AFFINITY_NONE;
  if (absl::c_all_of(input.traffic, IsServedWithoutSessions)) {
    return NotApplicable("traffic.url starts no session; give a page that does to measure the affinity");
  }
  Verdict verdict;
  verdict.passed = v1::ANSWER_YES;
  for (const TrafficLook& look : input.traffic) {
    WalkAnswer sum;
    absl::Status usable = look.reach.usable;
    for (const WalkAnswer& walk : look.sessions) {
      usable.Update(walk.usable);
      sum.requests += walk.requests;
      sum.failures += walk.failures;
      sum.kept += walk.kept;
      sum.moved += walk.moved;
      sum.regressed += walk.regressed;
      sum.lost += walk.lost;
      if (sum.first_failure.empty()) sum.first_failure = walk.first_failure;
    }
    std::string text = absl::StrCat(look.sessions.size(), " clients, ", sum.requests, " requests: ", sum.kept, " kept, ",
                                    sum.moved, " on another node, ", sum.regressed, " regressed, ", sum.lost, " lost");
    v1::Answer answer = v1::ANSWER_YES;
    if (sum.lost > 0 || sum.regressed > 0 || (sum.moved > 0 && !may_move)) {
      answer = v1::ANSWER_NO;
    } else if (!usable.ok()) {
      answer = v1::ANSWER_UNSPECIFIED;
      text = std::string(usable.message());
    } else if (sum.failures > 0 || sum.kept + sum.moved == 0) {
      answer = v1::ANSWER_UNSPECIFIED;
      const bool is_served = sum.failures == 0 && sum.requests > 0;
      if (!is_served) verdict.remedy = "fix the cause of the failed requests, and check again";
      absl::StrAppend(&text, is_served           ? "; no response set a session cookie"
                             : sum.requests == 0 ? "; no client was served"
                                                 : absl::StrCat("; ", sum.failures, " failed: ", sum.first_failure));
    }
    verdict.evidence.emplace_back(look.question.traffic.url(), text);
    verdict.passed = Both(verdict.passed, answer);
  }
  verdict.summary = verdict.passed == v1::ANSWER_YES  ? may_move ? "sessions are kept, whichever node answers"
                                                                 : "clients stay on the node that has their session"
                    : verdict.passed == v1::ANSWER_NO ? "clients do not keep their sessions"
                                                      : "could not be measured";
  return verdict;
}

}  // namespace

std::vector<Check> SessionChecks() {
  static constexpr char kAffinity[] =
      "configure session affinity on the load balancer, such as a cookie in HAProxy, or ip_hash in an nginx "
      "upstream without a backup server, and set sessions.affinity in the description";
  return {
      {"sessions.declared", v1::SEVERITY_WARNING, "The description states how sessions are kept",
       "the 'sessions' section of the description", "The other session checks depend on it.",
       "add 'sessions' to the description (/usr/share/doc/jettyfleet*/reference/cluster-yaml.md)", nullptr, Declared},
      {"sessions.mode", v1::SEVERITY_FATAL, "Jetty keeps sessions as described",
       "session modules, XML and properties of Jetty's configuration on each node",
       "If a node does not use the session store, clients that move to that node lose their sessions.",
       "enable the same session modules on every node (start.d), or correct the description", nullptr, Mode},
      {"sessions.worker-names", v1::SEVERITY_FATAL, "Worker names are distinct",
       "jetty.sessionIdManager.workerName, XML and JETTY_WORKER_INSTANCE on each node",
       "With affinity by worker name, the load balancer cannot distinguish two nodes with the same worker name.",
       "set jetty.sessionIdManager.workerName on each node, or JETTY_WORKER_INSTANCE in the unit's environment",
       nullptr, WorkerNames},
      {"sessions.login-loop", v1::SEVERITY_FATAL, "Logins last longer than one request",
       "where Jetty keeps sessions, and the affinity in the description",
       "With sessions in memory and no affinity, the next request may reach a node without the user's session.",
       kAffinity, nullptr, LoginLoop},
      {"sessions.stale-copies", v1::SEVERITY_FATAL, "No node answers from a stale cached session",
       "the session cache in Jetty's configuration, and the affinity in the description",
       "Jetty's default cache keeps returning a session that another node has since changed. Updates are lost.",
       "run 'java -jar start.jar --add-to-start=session-cache-null' on every node and set sessions.cache_null, or use "
       "affinity",
       nullptr, StaleCopies},
      {"sessions.flushed", v1::SEVERITY_WARNING, "Sessions are stored before the response is sent",
       "jetty.session.flushOnResponseCommit, with an external store and no affinity",
       "By default Jetty stores a session after sending the response, so the next request may reach another node first.",
       "set jetty.session.flushOnResponseCommit=true and jetty.session.savePeriod.seconds=60 in start.d on every node",
       nullptr, Flushed},
      {"sessions.file-store", v1::SEVERITY_FATAL, "Nodes do not depend on a file store to share sessions",
       "the session store in Jetty's configuration, and the affinity in the description",
       "Running instances do not share sessions through files, not even in a shared directory.",
       "use session-store-jdbc, or use affinity and a separate session directory on each node", nullptr, FileStore},
      {"sessions.second-level", v1::SEVERITY_FATAL, "memcached is backed by a session store",
       "the session store in Jetty's configuration",
       "Without a backing store, a session is lost when memcached evicts it.",
       "enable a session store in addition to session-store-cache", nullptr, SecondLevel},
      {"sessions.store-reachable", v1::SEVERITY_FATAL, "Every node can reach the session store",
       "whether each node can connect to the store (PING if Jetty's configuration names Redis, otherwise TLS or TCP)",
       "A node that cannot reach the store loses sessions or stalls requests.",
       "check that node's connection to the store, and sessions.store_address in the description",
       nullptr, StoreReachable},
      {"sessions.affinity", v1::SEVERITY_FATAL, "Clients keep their sessions",
       "the sessions of four test clients at the top-level traffic.url, even for other applications; n/a if it starts "
       "no session",
       "If affinity is configured but does not work, users are logged out repeatedly.", kAffinity, nullptr, Affinity},
  };
}

}  // namespace jettyfleet
