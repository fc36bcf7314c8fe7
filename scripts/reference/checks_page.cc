#include "scripts/reference/checks_page.h"

#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

constexpr char kBeginning[] = R"md(# Checking a cluster

    jettyfleet check blue

This command checks that the nodes are identical where they must be, and that each node has its own files, addresses and
names where required. Run it before and after you change a cluster.

| option | what it does |
|---|---|
| `--all` | also lists the checks that passed |
| `--only AREA`, `--only ID` | reports only the given checks, such as `--only ports` or `--only ports.bound` |
| `--diff` | shows how up to 20 configuration files differ, with secrets masked |
| `--rehash` | recomputes the checksum of every file; takes up to five minutes |
| `--watch [--interval 10s]` | repeats the checks and prints only changes; keeps running if the coordinator restarts |
| `--list`, `--explain ID` | lists all checks, or explains one |
| `-o json`, `-o junit` | prints machine-readable output. JUnit reports a failed check as a failure and an unknown result as an error. Silenced and `n/a` checks are reported as skipped, and those of severity *info* pass |

`-o junit` excludes `--watch`, `--list` and `--explain`.

| severity | meaning |
|---|---|
| fatal | Clients get wrong responses or none, now or eventually, or operating the cluster is unsafe. |
| warning | The problem would make the next failure worse, or could hide a failure. |
| info | The finding is for information only. |

A check whose result could not be observed is **unknown**. It counts as not passed, and the finding gives the reason.
The exit code is 0 if every check passed, except silenced and *info* checks. The description can
[silence a check or lower its severity](cluster-yaml.md#check-keys) for a limited time.

## Checks that do not apply

Some checks read `jetty.home` and `jetty.base` of a standalone Jetty. If every node runs something else, such as Tomcat
or a jar with an embedded Jetty, these checks are listed as `n/a` with the reason, and do not affect the exit code. In
JSON they appear as passed, with `notApplicable` set.

| check | when it is `n/a` for such an application |
|---|---|
| `identity.jetty` | always; `identity.archives` compares the jars or WARs instead |
| `identity.configuration` | if the application has no environment file, no Tomcat `conf` directory, and nothing under `identity.configuration` |
| `paths.proven` | if the application runs on every node, the unit and `paths` name no writable directory, and Tomcat's `logs` and `work` are absent |
| `sessions.mode`, `.worker-names`, `.stale-copies`, `.flushed`, `.file-store`, `.second-level` | always; `sessions.affinity` measures whether clients keep their sessions |
| `sessions.login-loop` | if `sessions.store` is `jdbc` or `other`, without affinity |
| `sessions.store-reachable` | if `sessions` exists, without `store_address`, and `store` is neither `jdbc` nor `other` |

If a node's kind of server is unknown, for example because its agent is too old, these checks report unknown for
what they cannot read.

## Commands in a remedy

Before a remedy suggests a `pcs` command that changes the cluster, the command is tried on a copy of the CIB, where
`crm_simulate` predicts Pacemaker's reaction. The command is printed after `run:`, and in the JSON field `commands`,
only if both conditions are met:

- No resource stops, restarts, moves or is demoted, and no node is fenced. This includes resources that jettyfleet does
  not manage. Fence devices may move, and an instance that has already failed may be stopped.
- After the change, the check would pass or report fewer problems. The remedy says whether the fix is complete or
  partial.

Otherwise the remedy says `no command is offered` and gives one of these reasons:

| reason | what to do |
|---|---|
| `would stop`, `would demote`, `would fence` | Make the change when a disruption is acceptable, or remove its cause. |
| `would not help` | The finding has another cause, for example a setting on a group or in the resource defaults. |
| `cannot be predicted while` | Pacemaker never stops an unmanaged resource, so the simulation would hide the disruption. First end maintenance mode, or make the resource managed again. |
| `could not be tried` | See the error message. The agent on the DC must not be older than the coordinator. |
| `was not tried` | Further simulations are skipped after 45 seconds in total, or while an operation is waiting for the check. Fix the other findings, and check again. |
| `while operation` | Wait until the operation has ended. |

Each finding's commands are simulated separately, against the cluster's current state, so check again after
each fix. A simulation uses only what Pacemaker knows. It cannot tell whether a failed start will succeed
next time, or what was changed manually in maintenance mode. Nothing is simulated for checks that pass or are silenced.

## Requirements

| to check | you need |
|---|---|
| files, paths, packages | `jettyfleet-inspect`, installed with the agent |
| whether the application can write | a running unit, because access is tested as the unit's user in the unit's own mount namespace |
| affinity and reachability | `load_balancers` and the top-level `traffic.url`, for test requests |
| whether a server's forwarded address is right | `addresses` in the description |

A check that lacks one of these reports unknown.

## What it does on the nodes

- **Marker files.** In each [known directory](#paths) that the application writes to, or whose files the check compares,
  every node creates a file `jettyfleet-marker-…` with two comment lines. If another node sees the file, the directory
  is shared. Single configuration files, and archives found only through the JVM, get no marker. Markers are removed
  right after the check, or when the caller disconnects. If the application is listing the directory, each removal
  attempt waits up to 0.8 s. A timer or the agent removes leftovers within minutes. Nothing else is changed.
- **Directories that Jetty lists at its start.** Jetty exits if a file disappears from `modules`, `resources` or `lib`
  while it lists them. They get a marker only if they are on a bind mount or not on a local disk, or if `paths`
  or the unit names them.
- **Exploded applications.** Jetty deploys a directory in `webapps` again when its entries change, so the marker goes
  into its `WEB-INF`. A directory without `WEB-INF` gets no marker. Its mount decides instead: it counts as shared
  if two nodes have the same directory of one file server. The result is unknown on a type of file system that may be
  local or shared, such as most FUSE types.
- **Requests.** New clients request `traffic.url` until every serving node has answered, for at most ten seconds and
  twelve clients per node. Then, within ten seconds, four clients send four requests each, or `traffic.requests` at
  least twice. If the URL names a load balancer's host, this is repeated for the others.
- **Files.** Jetty's files are read as Jetty's user. Root reads only the unit's own files, and everything
  under a compared path that no other user can replace. An unchanged file is read again every four to seven days.
  Without `--rehash`, reading stops after seven seconds; the remaining files are unknown, and the next check continues
  with them.
- **Secrets** are masked before they leave the node. Masking covers PEM private keys, credentials in URLs, and the values of
  settings such as `DB_PASS`, `STOP.KEY`, `api.key` or `clientSecret`, but not `keyStorePath`. It applies to
  files (including XML) and to the unit's environment and command lines. A secret with an unusual name is not masked. A
  masked value appears as `***` and four hexadecimal digits, which show whether it differs between nodes. If a file is
  not world-readable, `--diff` masks each entire line in this way. Only names that identify the node remain visible,
  after the masked line.

All nodes are checked at the same time, using only data collected after you started the command. If a cluster is being
checked already, new commands wait and share a later run.

The rest of this page lists every check. `scripts/print-reference` generates it from the code.
)md";

const std::map<std::string, std::string>& Areas() {
  static const auto* const areas = new std::map<std::string, std::string>{
      {"cluster", "Pacemaker, Corosync, and the hosts themselves"},
      {"unit", "The systemd unit of each described resource"},
      {"resource", "The resource in the cluster"},
      {"ports", "Listening sockets"},
      {"http", "Jetty's HTTP responses"},
      {"paths",
       "The directories that the application writes to, according to the unit, jetty.base and the description"},
      {"identity", "What must be the same on every node"},
      {"sessions", "Whether clients keep their sessions"},
      {"routing", "The load balancers"},
      {"description", "The description itself"},
  };
  return *areas;
}

const char* Name(v1::Severity severity) {
  return severity == v1::SEVERITY_FATAL ? "fatal" : severity == v1::SEVERITY_WARNING ? "warning" : "info";
}

}  // namespace

std::string ChecksPage(const v1::ListChecksResponse& list) {
  std::string page = kBeginning;
  std::string area;
  for (const v1::CheckText& check : list.checks()) {
    const std::string own = check.id().substr(0, check.id().find('.'));
    if (own != area) {
      area = own;
      std::string title = area;
      title[0] = absl::ascii_toupper(static_cast<unsigned char>(title[0]));
      const auto words = Areas().find(area);
      absl::StrAppend(&page, "\n## ", title, "\n\n", words == Areas().end() ? "" : absl::StrCat(words->second, ".\n"));
    }
    absl::StrAppend(&page, "\n### ", check.id(), "\n\n", check.title(), " (*", Name(check.severity()), "*).\n\n",
                    "- Looks at: ", check.looks_at(), ".\n- Why: ", check.why(), "\n- What to do: ", check.remedy(),
                    ".\n");
  }
  return page;
}

}  // namespace jettyfleet
