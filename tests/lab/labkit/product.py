"""Installs jettyfleet on the lab's hosts, as a site would: programs, units, certificates, settings."""
import concurrent.futures
import shutil

from . import balancer, certificate, examples, layout, machine, several
from .progress import say
from .shell import LabError, run

PACKAGES = layout.REPOSITORY / "packages"
PROGRAMS = ["agent/jettyfleet-agent", "agent/archive/jettyfleet-stager", "agent/inspect/jettyfleet-inspect",
            "coordinator/jettyfleet-coordinator", "client/jettyfleet"]
PORT = 7411
# The certificate authority stays on the operator's host.
AUTHORITY = "/etc/jettyfleet/authority"

DESCRIPTION = """\
# What `jettyfleet apply -f cluster.yaml` makes of this cluster.
apiVersion: jettyfleet/v1
kind: Cluster
cluster: {cluster}
labels: {{site: lab, part: "{number}"}}
resources:
  - name: jetty
    unit: {places.jetty_unit}
    monitor_interval: 10s
    clone: {{node_max: 1}}
    ports: [8080]
    health: {{port: 8080, path: /counter/, status: 200, timeout: 2s, version: "version=([0-9.]+)"}}
    identity: {{archives: [{places.jetty_base}/webapps/counter.war]}}
    configuration: {{jetty-base: {places.jetty_settings}, options: {places.options}}}
    min_serving: {min_serving}
    paths: {{volatile: [{places.jetty_logs}]{shared}}}
    sessions: {{affinity: cookie, cookie: {cookie}, store: {store}, cache_null: {cache_null}}}
{several}load_balancers:
{load_balancers}traffic:
  url: {url}/counter/
  requests_per_second: {rate}
  virtual_users: 20
  timeout: 5s
  counter_pattern: 'count=([0-9]+)'
  node_pattern: 'node=([A-Za-z0-9-]+)'
{authorities}"""
LOAD_BALANCER = """\
  - host: {host}
    resource: {resource}
    backend: {backend}
    servers: {{{servers}}}
"""


def install(lab, folder=None, other_packages=None):
    """From the packages; or, with a folder of programs and units, as version 0.1 was installed: copied."""
    if folder and lab.settings.machines:
        raise LabError("--bin: a lab with a machine takes packages only")
    if folder:
        say(f"jettyfleet: programs on {len(lab.hosts)} hosts")
        for host in lab.hosts:
            _copy(lab, host, layout.pathlib.Path(folder))
    else:
        packages = sorted(layout.pathlib.Path(other_packages).glob("*.deb")) if other_packages else _packages(lab)
        say(f"jettyfleet: packages on {len(lab.hosts)} hosts")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda host: _unpack(lab, host, packages), lab.hosts))
    say("jettyfleet: certificates and settings")
    if lab.settings.shape == "site":
        _write(lab, "ops-01", certificate.AUTHORITY, certificate.text(lab))
    _authority(lab)
    _coordinator(lab, "/etc/jettyfleet/pki" if folder else "/etc/jettyfleet/coordinator")
    for number, cluster in enumerate(lab.clusters, 1):
        _write(lab, "ops-01", f"/root/cluster{'' if number == 1 else f'-{number}'}.yaml", _description(lab, cluster, number))
    examples.write(lab, _description(lab, lab.clusters[0], 1))
    if folder:
        _set_up_by_hand(lab)
    else:
        _join(lab)


def _packages(lab):
    built = max(((layout.REPOSITORY / "bazel-bin" / program).stat().st_mtime for program in PROGRAMS
                 if (layout.REPOSITORY / "bazel-bin" / program).exists()), default=0)
    is_debian = lab.settings.family == "debian"
    found = sorted(PACKAGES.glob("*.deb" if is_debian else "rpm/*.rpm"))
    if not found or min(package.stat().st_mtime for package in found) < built:
        command = "scripts/package" if is_debian else "scripts/package --rpm"
        raise LabError(f"{PACKAGES} has no packages of what was built last; {command}")
    return found


def _unpack(lab, host, packages):
    """The client and the coordinator where operators work, the agent everywhere else."""
    packages = [package for package in packages if package.name.startswith("jettyfleet-agent") == (host != "ops-01")]
    machine.execute(lab, host, "sh", "-c", "rm -rf /var/cache/jettyfleet && mkdir /var/cache/jettyfleet")
    for package in packages:
        machine.put(lab, host, f"/var/cache/jettyfleet/{package.name}", package)
    # Both also where this version is installed, or a newer one.
    install = "dpkg --install" if lab.settings.family == "debian" else "rpm --upgrade --replacepkgs --oldpackage"
    machine.execute(lab, host, "sh", "-c", f"{install} /var/cache/jettyfleet/* && rm -r /var/cache/jettyfleet")


def _coordinator(lab, pki):
    _certificate(lab, "ops-01", pki, "--role", "coordinator")
    _write(lab, "ops-01", "/etc/jettyfleet/coordinator.conf", f'listen = "0.0.0.0:{PORT}"\nhost = "ops-01"\n')
    _certificate(lab, "ops-01", "/root/.config/jettyfleet", "--role", "operator", "--name", "admin")
    if lab.settings.family == "enterprise":
        machine.execute(lab, "ops-01", "sh", "-ec", "firewall-cmd --reload; "
                        "firewall-cmd --permanent --add-service=jettyfleet-coordinator; firewall-cmd --reload")
    say("jettyfleet: starting the coordinator and the agents")
    _start(lab, "ops-01", "jettyfleet-coordinator.service")


def _join(lab):
    """One file a host."""
    made = "/run/hosts"
    machine.execute(lab, "ops-01", "rm", "-rf", made)
    for cluster in lab.clusters:
        machine.execute(lab, "ops-01", "jettyfleet", "pki", "hosts", "--dir", AUTHORITY, "--coordinator", f"ops-01:{PORT}",
                        "--cluster", cluster.name, "--nodes", ",".join(cluster.nodes), "--out", made)
    machine.execute(lab, "ops-01", "jettyfleet", "pki", "hosts", "--dir", AUTHORITY, "--coordinator", f"ops-01:{PORT}",
                    "--lb", ",".join(lab.load_balancers), "--haproxy-socket", lab.settings.places.haproxy_socket,
                    "--out", made)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda host: _join_host(lab, host, f"{made}/{host}.host"), [*lab.nodes, *lab.load_balancers]))
    machine.execute(lab, "ops-01", "rm", "-r", made)


def _join_host(lab, host, made):
    text = machine.execute(lab, "ops-01", "cat", made).stdout
    machine.execute(lab, host, "sh", "-c", "umask 077 && cat > /root/host.file", text=text)
    done = machine.execute(lab, host, "jettyfleet-agent", "join", "/root/host.file", check=False)
    machine.execute(lab, host, "rm", "/root/host.file")
    if done.returncode != 0:
        raise LabError(f"{host} does not join: {done.stderr.strip() or done.stdout.strip()}")


def _set_up_by_hand(lab):
    for host in lab.nodes:
        cluster = lab.cluster_of(host).name
        _certificate(lab, host, "/etc/jettyfleet/pki", "--role", "agent", "--cluster", cluster, "--name", host)
        _write(lab, host, "/etc/jettyfleet/agent.conf",
               f'coordinator = "ops-01:{PORT}"\nnode = "{host}"\ncluster = "{cluster}"\nkind = "node"\n')
    for host in lab.load_balancers:
        _certificate(lab, host, "/etc/jettyfleet/pki", "--role", "lb", "--name", host)
        _write(lab, host, "/etc/jettyfleet/agent.conf", f'coordinator = "ops-01:{PORT}"\nnode = "{host}"\nkind = "lb"\n'
               'haproxy-socket = "/run/haproxy/admin.sock"\n')
    for host in [*lab.nodes, *lab.load_balancers]:
        machine.execute(lab, host, "systemctl", "enable", "-q", "jettyfleet-sweep.service")
        _start(lab, host, "jettyfleet-agent.service")


def _description(lab, cluster, number):
    backends = [("jetty", cluster.backend, cluster.nodes),
                *((name, name, several.nodes_of(cluster, name)) for name in several.names(lab))]
    return DESCRIPTION.format(
        places=lab.settings.places, cluster=cluster.name, number=number, url=_clients_url(lab, cluster),
        several=several.described(lab, cluster),
        rate=5 if all(map(lab.is_machine, cluster.nodes)) else 50,  # an emulated Jetty alone bears no more
        authorities=f"  authorities: {certificate.AUTHORITY}\n" if lab.settings.shape == "site" else "",
        min_serving=max(1, len(cluster.nodes) - 1), cookie=balancer.COOKIE,
        store="application" if lab.settings.sessions == "redis" else lab.settings.sessions,
        shared=f", shared: [{machine.SESSION_FILES}]" if lab.settings.sessions == "file" else "",
        cache_null="true" if lab.settings.session_cache == "null" else "false",
        load_balancers="".join(
            LOAD_BALANCER.format(host=host, resource=resource, backend=backend,
                                 servers=", ".join(f"{node}: {node}" for node in nodes))
            for host in cluster.load_balancers for resource, backend, nodes in backends))


def _clients_url(lab, cluster):
    host = cluster.load_balancers[0]
    if lab.settings.shape == "site":
        return f"https://{host}" + ("" if cluster.tls_port == 443 else f":{cluster.tls_port}")
    return f"http://{host}" + ("" if cluster.port == 80 else f":{cluster.port}")


def _copy(lab, host, folder):
    root = lab.root(host)
    for program in (layout.pathlib.PurePath(path).name for path in PROGRAMS):
        if not (folder / program).is_file():
            raise LabError(f"{folder / program} is not there")
        half = root / "usr/bin" / f".{program}.new"
        shutil.copyfile(folder / program, half)
        half.chmod(0o755)
        half.rename(root / "usr/bin" / program)
    for unit in folder.glob("*.service"):
        shutil.copyfile(unit, root / "etc/systemd/system" / unit.name)
    machine.execute(lab, host, "systemctl", "daemon-reload")


def _authority(lab):
    if machine.execute(lab, "ops-01", "test", "-e", f"{AUTHORITY}/ca.pem", check=False).returncode != 0:
        machine.execute(lab, "ops-01", "mkdir", "-p", "/etc/jettyfleet")
        machine.execute(lab, "ops-01", "jettyfleet", "pki", "init", "--dir", AUTHORITY, "--fleet", "lab")


def _certificate(lab, host, place, *identity):
    """Issues a certificate on ops-01 and carries it to the host; an existing one is kept."""
    if machine.execute(lab, host, "test", "-e", f"{place}/cert.pem", check=False).returncode == 0:
        return
    issued = f"/run/issued-{host}"
    run_on_ops = lambda *argv: machine.execute(lab, "ops-01", *argv)  # noqa: E731
    run_on_ops("rm", "-rf", issued)
    run_on_ops("jettyfleet", "pki", "issue", "--dir", AUTHORITY, *identity, "--out", issued)
    machine.execute(lab, host, "mkdir", "-p", "-m", "0700", place)
    for name in ("ca.pem", "cert.pem", "key.pem"):
        text = run_on_ops("cat", f"{issued}/{name}").stdout
        machine.execute(lab, host, "sh", "-c", f"umask 077 && cat > {place}/{name}", text=text)
    run_on_ops("rm", "-rf", issued)


def _write(lab, host, path, text):
    machine.execute(lab, host, "sh", "-c", f"mkdir -p $(dirname {path}) && cat > {path}", text=text)


def _start(lab, host, unit):
    machine.execute(lab, host, "systemctl", "enable", "-q", unit)
    done = machine.execute(lab, host, "systemctl", "restart", unit, check=False)
    if done.returncode != 0:
        log = machine.execute(lab, host, "journalctl", "-u", unit, "-n", "3", "-o", "cat", "--no-pager", check=False)
        raise LabError(f"{unit} does not start on {host}: {' | '.join(log.stdout.strip().splitlines())}")
