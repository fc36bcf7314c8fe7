#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/check/check.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

// Written by Pacemaker where it manages an instance, and gone again: no difference between nodes.
bool IsPacemakers(const v1::FileFact& drop_in) {
  return absl::StartsWith(drop_in.path(), "/run/systemd/") && absl::StrContains(drop_in.path(), "pacemaker");
}

// What that drop-in changes, what differs by nature, and what agents of earlier versions do not tell.
const std::set<std::string>& NotCompared() {
  static const auto* const names = new std::set<std::string>{"Restart", "NeedDaemonReload", "RemainAfterExit",
                                                                "UnitFileState"};
  return *names;
}

using UnitLook = std::function<Seen(const v1::UnitSettingsFact&)>;

// With `look` on those of `nodes` whose unit is known.
Verdict OnEachUnit(const CheckInput& input, const v1::ResourceDescription& resource,
                   const std::vector<std::string>& nodes, const UnitLook& look, const std::string& when_good,
                   const std::string& when_bad) {
  const auto on = [&](const std::string& node) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) return NotSeen(WhyNotInspected(input, node));
    return look(inspected->unit());
  };
  return OnEach(nodes, on, when_good, when_bad);
}

// A setting is good where it is one of `values`; or, without `is_among`, where it is none of them.
UnitLook Setting(const std::string& name, bool is_among, const std::set<std::string>& values) {
  return [=](const v1::UnitSettingsFact& unit) {
    const std::optional<std::string> value = SettingOf(unit.settings(), name);
    if (!value.has_value()) return NotSeen(absl::StrCat("systemd does not report ", name));
    const std::string text = absl::StrCat(name, "=", *value);
    return values.contains(*value) == is_among ? Good(text) : Bad(text);
  };
}

UnitLook Is(const std::string& name, const std::string& value) { return Setting(name, true, {value}); }
UnitLook IsNot(const std::string& name, const std::set<std::string>& values) { return Setting(name, false, values); }

Verdict Found(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(input, resource, NodesOf(input), Is("LoadState", "loaded"),
                    absl::StrCat(resource.unit(), ".service exists on every node"),
                    absl::StrCat(resource.unit(), ".service is not loaded"));
}

Verdict NotMasked(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(input, resource, NodesOf(input), IsNot("LoadState", {"masked"}), "not masked on any node",
                    "masked");
}

Verdict NotAtBoot(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(input, resource, NodesOf(input), IsNot("UnitFileState", {"enabled", "enabled-runtime"}),
                    "only the cluster starts the unit",
                    "systemd starts the unit at boot, independently of the cluster,");
}

Verdict NoTimers(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(
      input, resource, NodesOf(input),
      [](const v1::UnitSettingsFact& unit) {
        return unit.started_by().empty() ? Good("nothing") : Bad(absl::StrJoin(unit.started_by(), ", "));
      },
      "no timer or other unit starts the unit", "a timer or another unit starts the unit");
}

// Pacemaker sets Restart=no with a drop-in of its own when it starts an instance: only there does it count.
Verdict NoRestart(const CheckInput& input, const v1::ResourceDescription& resource) {
  const std::vector<std::string> running = RunningNodes(input, resource);
  if (running.empty()) return Unknown("no instance is started");
  return OnEachUnit(input, resource, running, Is("Restart", "no"), "systemd does not restart the unit",
                    "systemd restarts the unit without telling the cluster");
}

Verdict EndsWithJetty(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(input, resource, NodesOf(input), Is("RemainAfterExit", "no"),
                    "the unit stops when its processes exit",
                    "Pacemaker would not notice a Jetty crash, because the unit stays active after its processes exit");
}

// systemd reports these settings with specifiers such as %H expanded, and takes them from the unit's files alone.
bool MayHoldSpecifier(const std::string& setting) {
  return absl::StartsWith(setting, "Exec") || setting == "Environment" || absl::EndsWith(setting, "Directory") ||
         absl::EndsWith(setting, "Paths");
}

// Returns whether all files of the unit were read, and are those that systemd has loaded.
bool AreFilesCurrent(const v1::UnitSettingsFact& unit) {
  const auto was_read = [](const v1::FileFact& file) { return !file.sha256().empty(); };
  return SettingOf(unit.settings(), "NeedDaemonReload") == "no" && was_read(unit.fragment()) &&
         std::all_of(unit.drop_ins().begin(), unit.drop_ins().end(), was_read);
}

Verdict Identical(const CheckInput& input, const v1::ResourceDescription& resource) {
  ValuesByName values;  // of settings
  std::vector<std::string> known;
  std::vector<std::string> unknown;
  bool files_are_current = true;
  for (const std::string& node : NodesOf(input)) {
    const v1::ResourceInspection* const inspected = InspectionOf(input, node, resource);
    if (inspected == nullptr) {
      unknown.push_back(node);
      continue;
    }
    known.push_back(node);
    files_are_current &= AreFilesCurrent(inspected->unit());
    for (const v1::SettingFact& setting : inspected->unit().settings()) {
      if (!NotCompared().contains(setting.name())) values[setting.name()][node] = setting.value();
    }
    const auto file = [&](const char* what, const v1::FileFact& fact) {
      values[absl::StrCat(what, " ", fact.path())][node] =
          fact.error().empty() ? absl::StrCat("SHA-256 ", Hex(fact.sha256())) : fact.error();
    };
    if (!inspected->unit().fragment().path().empty()) file("file", inspected->unit().fragment());
    for (const v1::FileFact& drop_in : inspected->unit().drop_ins()) {
      if (!IsPacemakers(drop_in)) file("drop-in", drop_in);
    }
    for (const v1::FileFact& environment : inspected->unit().environment_files()) file("environment file", environment);
  }
  Verdict verdict = Passed("the same on every node");
  std::vector<std::string> differing = Differing(values, known);
  if (files_are_current && !differing.empty() && std::all_of(differing.begin(), differing.end(), MayHoldSpecifier)) {
    verdict.summary = absl::StrCat(
        "the unit files are the same on every node; systemd expands specifiers to node-specific values in ",
        absl::StrJoin(differing, ", "));
    differing.clear();
  }
  for (const std::string& name : differing) {
    for (const auto& [node, value] : values.at(name)) {
      verdict.evidence.emplace_back(node, absl::StrCat(name, ": ", value));
    }
  }
  if (!differing.empty()) return Failed(verdict, absl::StrCat("nodes differ in ", absl::StrJoin(differing, ", ")));
  if (unknown.empty()) return verdict;
  return {v1::ANSWER_UNSPECIFIED, absl::StrCat("unknown on ", absl::StrJoin(unknown, ", ")), unknown};
}

Verdict StopTimeout(const CheckInput& input, const v1::ResourceDescription& resource) {
  const v1::CibFact* const cib = DcCib(input);
  const v1::PrimitiveFact* const primitive = cib == nullptr ? nullptr : FindResource(resource, *cib);
  if (primitive == nullptr) return Unknown("the timeout of the cluster's stop operation is unknown");
  const int64_t theirs = StopTimeoutMilliseconds(*primitive);
  return OnEachUnit(
      input, resource, NodesOf(input),
      [&](const v1::UnitSettingsFact& unit) {
        const std::string own = SettingOf(unit.settings(), "TimeoutStopUSec").value_or("");
        int64_t microseconds = 0;
        if (own == "infinity") return Bad("TimeoutStopSec=infinity");
        if (!absl::SimpleAtoi(own, &microseconds)) return NotSeen("systemd does not report TimeoutStopUSec");
        const std::string text = absl::StrCat("TimeoutStopSec=", microseconds / 1'000'000, "s");
        return microseconds / 1000 < theirs ? Good(text) : Bad(text);
      },
      absl::StrCat("TimeoutStopSec is shorter than the stop operation's timeout of ", theirs / 1000, " s"),
      absl::StrCat("TimeoutStopSec is not shorter than the stop operation's timeout (", theirs / 1000, " s)"));
}

Verdict Reloaded(const CheckInput& input, const v1::ResourceDescription& resource) {
  return OnEachUnit(input, resource, NodesOf(input), Is("NeedDaemonReload", "no"),
                    "systemd has loaded the current unit files", "unit files changed since systemd loaded them");
}

}  // namespace

std::vector<Check> UnitChecks() {
  return {
      {"unit.found", v1::SEVERITY_FATAL, "The unit exists on every node", "the unit's LoadState",
       "Without the unit, no instance can start on that node.", "install Jetty on that node with the same unit name",
       nullptr, Found},
      {"unit.masked", v1::SEVERITY_FATAL, "The unit is not masked", "the unit's LoadState",
       "Nothing can start a masked unit, not even the cluster.", "run 'systemctl unmask UNIT'", nullptr, NotMasked},
      {"unit.identical", v1::SEVERITY_WARNING, "The unit is identical on every node",
       "the unit's settings, and the content of its file, drop-ins and environment files (ignoring Pacemaker's own "
       "drop-in and the values of specifiers such as %H)",
       "With different limits, users or Java options, nodes behave differently.",
       "compare 'systemctl cat UNIT' between nodes; make the files the same, then run 'systemctl daemon-reload'",
       nullptr, Identical},
      {"unit.reloaded", v1::SEVERITY_WARNING, "systemd has loaded the current unit files",
       "the unit's NeedDaemonReload property",
       "Until it reloads the files, systemd starts the unit with the old settings.",
       "run 'systemctl daemon-reload'", nullptr, Reloaded},
      {"unit.enabled-at-boot", v1::SEVERITY_WARNING, "The unit is not started at boot",
       "the unit's UnitFileState property",
       "At boot, systemd would start the unit before the cluster has decided where it may run.",
       "run 'systemctl disable UNIT', or 'jettyfleet apply -f cluster.yaml', which does the same", nullptr, NotAtBoot},
      {"unit.started-by", v1::SEVERITY_WARNING, "No timer or other unit starts the unit",
       "the unit's TriggeredBy, WantedBy, RequiredBy, UpheldBy and BoundBy properties, except targets",
       "A timer that starts the unit interferes with the cluster.",
       "run 'systemctl disable --now TIMER'", nullptr, NoTimers},
      {"unit.restart", v1::SEVERITY_WARNING, "systemd does not restart the unit",
       "the unit's Restart= setting, on nodes where it is running",
       "If systemd restarts the unit automatically, Pacemaker does not notice the failure.",
       "Pacemaker sets Restart=no when it next starts the unit, as in 'jettyfleet restart CLUSTER'; if the setting "
       "remains, remove the drop-in that has it",
       nullptr, NoRestart},
      {"unit.remains-active", v1::SEVERITY_FATAL, "The unit stops when Jetty exits",
       "the unit's RemainAfterExit property",
       "Pacemaker monitors only the unit, so it misses a dead Jetty while the unit stays active.",
       "write a unit that runs Java in the foreground, without RemainAfterExit=yes (see 'A Jetty of your own' in "
       "/usr/share/doc/jettyfleet*/reference/install.md), and run 'systemctl daemon-reload'",
       nullptr, EndsWithJetty},
      {"unit.stop-timeout", v1::SEVERITY_WARNING, "systemd's stop timeout is shorter than the cluster's",
       "TimeoutStopSec, compared with the timeout of the stop operation",
       "With fencing enabled, a node is fenced if stopping takes longer than the cluster's timeout.",
       "increase operations.stop.timeout in the description and run 'jettyfleet apply -f cluster.yaml', or decrease "
       "TimeoutStopSec",
       nullptr, StopTimeout},
  };
}

}  // namespace jettyfleet
