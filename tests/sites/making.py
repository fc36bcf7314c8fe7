"""Makes a lab into a site. Nothing here knows jettyfleet."""
from __future__ import annotations

import concurrent.futures
import shlex
import time
from typing import Callable

import archives
from haproxy_file import haproxy_file
from lab_hosts import Lab, web_servers
from site_model import JETTY_HOME, PORT, Jetty, Site

FIRST = "1.0"
AUTHORITY = "/etc/ssl/site.pem"

BASE = """rm -rf {base}; mkdir -p {base}/webapps {base}/start.d {base}/tmp {base}/resources; cd {base}
printf '%s\\n' --module=deploy,http,jsp,ext,resources,sessions jetty.http.port={port} \\
    jetty.sessionIdManager.workerName=$(hostname) > start.ini
cp /run/first.war webapps/counter.war
{ini}{before}
chown -R jetty: {base}
{after}
{unit}
systemctl daemon-reload
"""
UNIT = """[Unit]
Description=Portal
{unit_section}[Service]
Type={unit_type}
User=jetty
WorkingDirectory={base}
ExecStart=/usr/bin/java {java} -Djava.io.tmpdir={base}/tmp -jar {home}/start.jar jetty.home={home} jetty.base={base}
{service}[Install]
WantedBy=multi-user.target
"""
# What Jetty's own examples begin with.
CONTEXT = """<?xml version="1.0"?>
<!DOCTYPE Configure PUBLIC "-//Jetty//Configure//EN" "https://www.eclipse.org/jetty/configure_9_3.dtd">
<Configure class="org.eclipse.jetty.webapp.WebAppContext">
{}</Configure>
"""
INIT_SCRIPT = """cp {home}/bin/jetty.sh /etc/init.d/{unit}; chmod 755 /etc/init.d/{unit}
printf '%s\\n' JETTY_HOME={home} JETTY_BASE={base} JETTY_USER=jetty JETTY_RUN={base}/tmp \\
    JETTY_START_TIMEOUT=100 TMPDIR={base}/tmp 'JAVA_OPTIONS="{java}"' > /etc/default/{unit}"""


def unit_text(jetty: Jetty) -> str:
    return UNIT.format(
        base=jetty.base,
        java=" ".join(jetty.java),
        home=JETTY_HOME,
        unit_type=jetty.unit_type,
        unit_section="".join(f"{line}\n" for line in jetty.unit_section),
        service="".join(f"{line}\n" for line in jetty.service),
    )


def context_file(jetty: Jetty) -> str:
    settings = {"contextPath": "/counter", "war": jetty.archive_path, **jetty.context}
    return CONTEXT.format("".join(f'  <Set name="{name}">{value}</Set>\n' for name, value in settings.items()))


def jetty_script(site: Site) -> str:
    """Run on each node, with the archive at /run/first.war."""
    jetty = site.jetty
    if jetty.init_script:
        unit = INIT_SCRIPT.format(home=JETTY_HOME, base=jetty.base, unit=jetty.unit, java=" ".join(jetty.java))
    else:
        file = f"/etc/systemd/system/{jetty.unit_file or jetty.unit}.service"
        unit = f"printf %s {shlex.quote(unit_text(jetty))} > {file}"
    context = [f"printf %s {shlex.quote(context_file(jetty))} > webapps/counter.xml"] if jetty.context else []
    return BASE.format(
        base=jetty.base,
        port=PORT,
        before="\n".join([*context, *jetty.before_chown]),
        unit=unit,
        after="\n".join(jetty.after_chown),
        ini="".join(f"echo {shlex.quote(line)} >> start.ini\n" for line in jetty.ini),
    )


def put_jetty(lab: Lab, site: Site) -> None:
    first, script = archives.release(site.application, FIRST), jetty_script(site)

    def put(node: str) -> None:
        lab.put(node, "/run/first.war", first)
        shell(lab, node, [script])

    each(put, site.nodes)


def put_balancer(lab: Lab, site: Site) -> None:
    for line in site.balancer.before:
        lab.must("lb-01", "sh", "-c", line)
    if site.balancer.driver:
        lab.must("lb-01", "systemctl", "stop", "haproxy")
        web_servers.write_own_files(lab, site.balancer.driver, site.balancer.files)
        web_servers.start(lab, site.balancer.driver, 80)
    else:
        lab.write("lb-01", "/etc/haproxy/haproxy.cfg", haproxy_file(site))
        lab.must("lb-01", "haproxy", "-c", "-q", "-f", "/etc/haproxy/haproxy.cfg")
        lab.must("lb-01", "systemctl", "restart", "haproxy")
    if site.host:
        shell(
            lab, "ops-01", [f"grep -q {site.host} /etc/hosts || echo $(getent hosts lb-01) {site.host} >> /etc/hosts"]
        )
    if site.authority:
        lab.write("ops-01", AUTHORITY, lab.must("lb-01", "cat", site.authority))


def shell(lab: Lab, host: str, lines: list[str]) -> None:
    if lines:
        lab.must(host, "sh", "-c", "\n".join(["set -e", *lines]), timeout=180)


def make(lab: Lab, site: Site) -> bool:
    """False: Jetty does not serve there, where people have made its resource already."""
    put_jetty(lab, site)
    put_balancer(lab, site)
    shell(lab, site.nodes[0], site.before_resource)
    shell(lab, site.nodes[0], site.made_by_hand)
    if not site.made_by_hand:
        return True
    shell(lab, site.nodes[0], site.after_resource)
    # On a busy machine Pacemaker starts one after the other.
    return wait_until_served(lab, site, FIRST, 120 + len(site.runs_on) * site.application.start_seconds)


def each(act: Callable[[str], None], hosts: list[str]) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(act, hosts))


def serves(lab: Lab, site: Site, node: str) -> str:
    """The release that a node's Jetty answers with when HAProxy's check asks it, or "none"."""
    headers = {**site.headers, **({"Host": site.host} if site.host else {})}
    given = [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    page = lab.run(
        "ops-01", "curl", "-s", "-m", "3", *given, f"http://{site.addresses[node]}:{PORT}/counter/health.jsp"
    ).out
    return page.split("version=")[-1].split()[0] if "version=" in page else "none"


def releases(lab: Lab, site: Site) -> dict[str, str]:
    return {node: serves(lab, site, node) for node in site.runs_on}


def wait_until_served(lab: Lab, site: Site, version: str, seconds: float) -> bool:
    """Every node, and HAProxy counts on each."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        servers = 0 if site.balancer.driver else len(site.runs_on) * (1 + len(site.more_backends))
        if set(releases(lab, site).values()) == {version} and len(up(lab)) >= servers:
            return True
        time.sleep(1)
    return False


def up(lab: Lab) -> list[str]:
    return [f"{row[0]}/{row[1]}" for row in _servers(lab) if row[17] == "UP"]


def wait_for_haproxy(lab: Lab) -> None:
    """Until it has made up its mind: no server is half up or half down, and none is in its slow start."""
    throttle = 29
    lab.wait_until(
        "HAProxy to rest", lambda: not any("/" in row[17] or row[throttle] for row in _servers(lab)), seconds=60
    )


def _servers(lab: Lab) -> list[list[str]]:
    stat = lab.run("lb-01", "sh", "-c", "echo 'show stat' | socat - /run/haproxy/admin.sock").out
    rows = [line.split(",") for line in stat.splitlines() if line.count(",") > 29 and line[0] != "#"]
    return [row for row in rows if row[1] not in ("FRONTEND", "BACKEND")]
