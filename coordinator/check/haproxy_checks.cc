#include "coordinator/check/haproxy_checks.h"

#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/haproxy/keep_states.h"
#include "common/haproxy/power_cut.h"
#include "common/proto_time.h"
#include "coordinator/check/backends.h"
#include "coordinator/fleet/balancer/kinds.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

bool IsHaproxy(const v1::LoadBalancerDescription& described) { return &KindOf(described) == &HaproxyKind(); }

Seen UploadsTo(const Backend& backend, const v1::LbServerFact& server, const std::string& /*node*/) {
  if (!IsHaproxy(*backend.described)) return Good("");
  if (!server.has_user_timeout())
    return NotSeen("has an unknown tcp-ut setting: the agent is too old or cannot read HAProxy's configuration");
  const absl::Duration timeout = FromProto(server.user_timeout());
  if (!BreaksSlowUploads(timeout, FromProto(server.server_timeout()))) return Good("");
  return Bad(absl::StrCat("has tcp-ut ", absl::ToInt64Milliseconds(timeout), "ms"));
}

Verdict Uploads(const CheckInput& input) {
  const auto& described = input.view.description.load_balancers();
  if (!described.empty() && absl::c_none_of(described, IsHaproxy)) return Passed("the description lists no HAProxy");
  Verdict verdict = OnEachServer(input, UploadsTo, "no server has a 'tcp-ut' that is shorter than 'timeout server'",
                                 "tcp-ut breaks uploads that the application does not read immediately");
  if (verdict.passed != v1::ANSWER_NO) return verdict;
  verdict.evidence.emplace_back("",
                                absl::StrCat("instead of tcp-ut, use these lines to handle a node that loses power:\n",
                                             absl::StrJoin(kPowerCutSettings, "\n")));
  return verdict;
}

// How HAProxy keeps over a reload what was set at run time. Sites have it from our own pages, which were wrong twice:
// what was saved held HAProxy to an earlier port and to plain text, and where nothing could be saved it did not reload.

// Of the columns of `show servers state`: whether the server speaks TLS.
constexpr absl::string_view kBlottedTls = "$18";

bool StopsReload(absl::string_view line, const v1::TextFact& program) {
  return absl::StartsWith(line, absl::StrCat("ExecReload=", program.path()));
}

std::string Troubles(const v1::BalancerSetupFact& setup) {
  std::vector<std::string> troubles;
  if (!setup.unchecked_at_reload().empty()) {
    troubles.push_back(absl::StrCat("HAProxy reads ", absl::StrJoin(setup.unchecked_at_reload(), ", "),
                                    ", which the ExecReload command of haproxy.service does not validate. A reload may "
                                    "therefore reject a correct configuration or accept a broken one"));
  }
  for (const v1::TextFact& program : setup.programs()) {
    if (!absl::StrContains(program.text(), kBlottedTls)) {
      troubles.push_back(absl::StrCat(program.path(),
                                      " saves the full server state, so HAProxy keeps a server's old port, address or "
                                      "TLS setting even after you change the configuration"));
    }
    for (const v1::TextFact& drop_in : setup.drop_ins()) {
      for (const absl::string_view line : absl::StrSplit(drop_in.text(), '\n')) {
        if (!StopsReload(line, program)) continue;
        troubles.push_back(absl::StrCat(drop_in.path(), ": HAProxy does not reload if ", program.path(), " fails"));
      }
    }
  }
  return absl::StrJoin(troubles, "\n");
}

Verdict SavedStates(const CheckInput& input) {
  std::set<std::string> hosts;
  for (const v1::LoadBalancerDescription& balancer : input.view.description.load_balancers()) {
    if (IsHaproxy(balancer) && !IsTakenOut(input.view, balancer)) hosts.insert(balancer.host());
  }
  if (hosts.empty() && !input.view.description.load_balancers().empty())
    return Passed("the description lists no HAProxy");
  if (hosts.empty()) return Unknown("the description lists no load balancer");
  Verdict verdict = OnEach(
      {hosts.begin(), hosts.end()},
      [&input](const std::string& host) {
        const auto found = input.balancers.find(host);
        const bool is_seen = found != input.balancers.end() && ConnectedLoadBalancer(input.view, host) != nullptr;
        if (!is_seen) return NotSeen("its agent is not connected");
        const absl::StatusOr<v1::BalancerSetupFact>& setup = found->second;
        if (!setup.ok()) return NotSeen(std::string(setup.status().message()));
        if (!setup->error().empty()) return NotSeen(setup->error());
        const std::string troubles = Troubles(*setup);
        return troubles.empty() ? Good("") : Bad(troubles);
      },
      "HAProxy uses the configured ports and TLS settings after a reload",
      "an HAProxy reload might not apply configuration changes");
  if (verdict.passed != v1::ANSWER_NO) return verdict;
  verdict.evidence.emplace_back("", absl::StrCat("the drop-in of haproxy.service should be:\n", kKeepStatesDropIn));
  verdict.evidence.emplace_back("", absl::StrCat("/usr/local/sbin/save-server-states should be:\n", kSaveServerStates));
  return verdict;
}

}  // namespace

Check UploadsCheck() {
  return {"routing.uploads",
          v1::SEVERITY_WARNING,
          "HAProxy does not abort uploads when the application is slow to read them",
          "the 'tcp-ut' and 'timeout server' settings in HAProxy's configuration files",
          "With tcp-ut, an upload to a healthy node fails if the application stalls for longer than that timeout, "
          "for example because of busy threads or a JVM pause.",
          "remove tcp-ut from the server lines, add the suggested lines to the backend, and reload HAProxy",
          Uploads,
          nullptr};
}

Check SavedStatesCheck() {
  return {
      "routing.saved-states",
      v1::SEVERITY_WARNING,
      "An HAProxy reload applies configuration changes",
      "how the drop-ins of haproxy.service save server states, and which configuration files are validated before a "
      "reload",
      "Saved server state can override the configuration: a server that you switch to TLS still receives plain-text "
      "requests, which fail with 502. A reload can also fail if only some of the configuration files are validated.",
      "replace the drop-in and the save-server-states script with the versions shown in the finding, run 'systemctl "
      "daemon-reload', and restart HAProxy",
      SavedStates,
      nullptr};
}

}  // namespace jettyfleet
