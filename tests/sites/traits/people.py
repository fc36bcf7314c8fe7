"""What goes on meanwhile: people who type, tools that tidy, other loads."""
from site_model import DATABASE_PORT, PORT, Cause, Meanwhile, Site
from traits import trait


@trait()
def people_who_look(site: Site) -> None:
    """Somebody has `pcs status` and HAProxy's statistics on the screen all the time."""
    site.meanwhile += [
        Meanwhile(site.nodes[1], "while sleep 2; do pcs status --full; crm_mon -1rfA; done"),
        Meanwhile("lb-01", "while sleep 1; do echo 'show stat' | socat - /run/haproxy/admin.sock; done"),
    ]


@trait(only_for=("rollout", "broken-release", "failing-release"))
def canary_by_default(site: Site) -> None:
    """The team keeps its way to deploy in the description, as users of Kamal and Argo Rollouts do."""
    site.of_resource.append("deploy: {canary: 1, on_failure: rollback}")


@trait()
def people_who_make_resources(site: Site) -> None:
    """Somebody makes and removes another resource with pcs meanwhile."""
    colleague = Meanwhile(
        site.nodes[0],
        "while sleep 5; do pcs resource create try-out ocf:pacemaker:Dummy; sleep 5; pcs resource delete try-out; done",
    )
    site.meanwhile.append(colleague)
    site.may_change.append("try-out")
    # The manual says that a drill ends when somebody changes the configuration.
    site.true_causes.append(Cause("try-out|configuration has changed|wrote back an older", asked_to_stop=colleague))


@trait(only_for=("restart", "rollout", "patch-night"))
def people_who_edit_the_cluster(site: Site) -> None:
    """Somebody sets a harmless property of the cluster meanwhile, which no rollout may hold against its release."""
    edit = 'n=0; while sleep 8; do n=$((n + 1)); crm_attribute --name pe-warn-series-max --update "500$n"; done'
    site.meanwhile.append(Meanwhile(site.nodes[0], edit))
    site.may_change.append("pe-warn-series-max")


@trait()
def people_who_clean_up(site: Site) -> None:
    """Somebody types `pcs resource cleanup` now and then, as guides advise."""
    site.meanwhile.append(Meanwhile(site.nodes[1], "while sleep 9; do pcs resource cleanup; done"))


@trait()
def reloads_of_haproxy(site: Site) -> None:
    """Certificates are renewed, and HAProxy is reloaded each time (haproxy#93, #228)."""
    site.meanwhile.append(Meanwhile("lb-01", "while sleep 12; do systemctl reload haproxy; done"))


@trait()
def one_reload_before(site: Site) -> None:
    """Long requests began before HAProxy was reloaded, and go on in its old process (haproxy#1078)."""
    site.meanwhile.append(Meanwhile("lb-01", "sleep 1; systemctl reload haproxy"))


@trait()
def visitors_who_get_404(site: Site) -> None:
    """One request in twenty asks for a page that no release has, as old links and scanners do."""
    visit = f"curl -sk -m 5 -o /dev/null {site.url}$page"
    pick = 'n=$((n + 1)); page=health.jsp; [ $((n % 20)) = 0 ] && page=gone.html'
    site.meanwhile.append(Meanwhile("ops-01", f"n=0; while sleep 0.1; do {pick}; {visit}; done"))


@trait()
def visitors_who_upload(site: Site) -> None:
    """Among many quick requests, somebody sends a form that takes 3 s about twice a second."""
    site.has_default_times = True
    upload = f"curl -sk -m 20 -o /dev/null -d order=7 '{site.url}upload.jsp?wait=3'"
    site.meanwhile.append(Meanwhile("ops-01", f"while sleep 0.6; do {upload} & done"))


@trait(
    only_for=("rollout",),
    not_with=dict.fromkeys(
        ["connections-handed-on", "of-another-team", "checks-that-only-connect", "behind-nginx", "behind-apache"],
        "this balancer gives out no count of errors, so nothing shows the outage",
    ),
)
def database_is_away_at_a_start(site: Site) -> None:
    """The database is down while the first node restarts. Orders fail on all nodes, and the new release does not
    start."""
    site.application.needs_database = True
    database = f"python3 -m http.server {DATABASE_PORT}"
    all_answer = " && ".join(f"curl -s -m 2 -o /dev/null {site.addresses[node]}:{PORT}/" for node in site.runs_on)
    site.meanwhile += [
        Meanwhile(
            "ops-01",
            f"{database} & while {all_answer}; do sleep 0.2; done; kill $!; "
            f"until {all_answer}; do sleep 0.2; done; sleep 2; {database}",
        ),
        Meanwhile("ops-01", f"sleep 1; while sleep 0.1; do curl -sk -m 5 -o /dev/null {site.url}orders.jsp; done"),
    ]
    site.pauses_for = "the entire site had a problem"


@trait()
def streams_that_never_end(site: Site) -> None:
    """Open pages hold a stream of events, and connect again when it ends (haproxy#182, jetty.project#11765)."""
    stream = f"curl -skN -o /dev/null '{site.url}report.jsp?s=3600'"
    site.meanwhile += [Meanwhile("ops-01", f"while sleep 1; do {stream}; done") for _ in site.nodes]


@trait()
def busy_node(site: Site) -> None:
    """A nightly job takes all of a node's processors."""
    site.meanwhile.append(Meanwhile(site.nodes[1], "nice -n 5 sh -c 'while :; do :; done'"))


@trait()
def configuration_tool(site: Site) -> None:
    """Every few seconds a tool such as Puppet has systemd read its units anew."""
    site.meanwhile += [Meanwhile(node, "while sleep 7; do systemctl daemon-reload; done") for node in site.nodes]


@trait(not_with={"configuration-tool": "Pacemaker 2.1.5 fails a start if another slow reload follows its own"})
def slow_reloads(site: Site) -> None:
    """A generator delays each reload of systemd by three seconds, in which systemd answers no request."""
    folder = "/etc/systemd/system-generators"
    site.jetty.after_chown.append(
        f"mkdir -p {folder}; printf '#!/bin/sh\\nsleep 3\\n' > {folder}/slow; chmod 755 {folder}/slow")
    site.jetty.gone.append(f"rm -f {folder}/slow")


@trait()
def exporter_beside_jetty(site: Site) -> None:
    """A unit whose name begins with "jetty" starts at boot, and is not the cluster's."""
    file = "/etc/systemd/system/jetty-exporter.service"
    unit = "[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n"
    site.jetty.after_chown.append(f"printf '{unit}' > {file}; systemctl enable --now -q jetty-exporter")
    site.jetty.gone.append(f"systemctl disable --now -q jetty-exporter; rm -f {file}")


@trait()
def logs_are_rotated(site: Site) -> None:
    """journald and HAProxy's log are rotated while it works."""
    site.meanwhile.append(Meanwhile(site.nodes[0], "while sleep 6; do journalctl --rotate; done"))


@trait()
def monitoring_on_the_balancer(site: Site) -> None:
    """A monitor on the load balancer's host asks each node directly, also one that is drained."""
    for node in site.nodes:
        site.meanwhile.append(Meanwhile("lb-01", f"while sleep 2; do curl -s -m 1 -o /dev/null {node}:8080/; done"))


@trait()
def agent_installed_again(site: Site) -> None:
    """A node's agent has just lost its identity, so the node counts as reinstalled while its Jetty runs."""
    reinstall = "rm -f /var/lib/jettyfleet-agent/installation-id; systemctl restart jettyfleet-agent"
    site.before_operation.append(Meanwhile(site.nodes[-1], reinstall))


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def node_is_still_starting(site: Site) -> None:
    """A node has just left standby. Its Jetty answers, but its unit still fills a cache when the operation begins."""
    flag, node = "/run/cache-is-cold", site.runs_on[0]
    site.jetty.service.append(f"ExecStartPost=+/bin/sh -c 'if rm {flag} 2>/dev/null; then sleep 25; fi'")
    restart = f"pcs node standby --wait; touch {flag}; pcs node unstandby; sleep 12"
    site.before_operation.append(Meanwhile(node, restart))
    # The facts from before the operation are read during the start, so its end shows as a change.
    started = len(set(site.runs_on) - set(site.stopped_on))
    site.may_change += [
        rf"^- ({node}: Jetty's unit is disabled activating|\S+ is started {started - 1} times)$",
        rf"^\+ ({node}: Jetty's unit is disabled active|\S+ is started {started} times)$",
    ]


@trait()
def description_from_a_template(site: Site) -> None:
    """A template wrote the description, with a merge key, an empty list, and a duration in Pacemaker's spelling."""
    site.of_resource.append("<<: &defaults {back_within: 5min}")
    site.of_cluster.append("blackouts: []")
