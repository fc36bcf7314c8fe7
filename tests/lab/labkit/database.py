"""PostgreSQL on ops-01 as the store of Jetty's sessions, and its driver on the nodes. Jetty's store opens a connection
for everything that it asks, two or three for a request; PgBouncer takes them, since each would cost PostgreSQL a process."""
import time

from . import machine
from .progress import say
from .shell import LabError

DATABASE, USER = "sessions", "jetty"
PORT = 6432  # PgBouncer's
# PostgreSQL accepts 100 connections by default, and a few of them are reserved for its administrator.
MAX_CONNECTIONS = 90
URL = f"jdbc:postgresql://ops-01:{PORT}/{DATABASE}?user={USER}"

# Nothing but the lab's own hosts can reach it, so that no password has to be kept.
ACCESS = f"host {DATABASE} {USER} 10.99.0.0/24 trust\n"
# A lab's sessions need not outlive a power cut.
SETTINGS = "listen_addresses = '*'\nsynchronous_commit = off\n"
POOL = f"""\
[databases]
{DATABASE} = host=ops-01 user={USER}
[pgbouncer]
listen_addr = *
listen_port = {PORT}
auth_type = any
unix_socket_dir =
logfile = /var/log/postgresql/pgbouncer.log
pidfile = /var/run/postgresql/pgbouncer.pid
ignore_startup_parameters = extra_float_digits
max_client_conn = 1000
log_connections = 0
log_disconnections = 0
"""
DRIVER = "/usr/share/java/postgresql.jar"


def prepare(lab, host):
    root = lab.root(host)
    if host in lab.nodes:
        (root / "usr/share/jetty9/lib/ext/postgresql.jar").symlink_to(DRIVER)
    if host != "ops-01":
        machine.disable(root, "postgresql.service", "pgbouncer.service")
        return
    # Each connection that Jetty keeps open occupies one of PgBouncer's, which has only 20 by default.
    size = f"default_pool_size = {MAX_CONNECTIONS}\n" if lab.settings.database_pool else ""
    (root / "etc/pgbouncer/pgbouncer.ini").write_text(POOL + size)
    for cluster in (root / "etc/postgresql").glob("*/main"):
        (cluster / "conf.d").mkdir(exist_ok=True)
        (cluster / "conf.d/lab.conf").write_text(SETTINGS)
        with open(cluster / "pg_hba.conf", "a", encoding="utf-8") as access:
            access.write(ACCESS)


def create(lab):
    """The role and the database; Jetty makes its table itself."""
    def psql(*statements):
        commands = [word for statement in statements for word in ("-c", statement)]
        return machine.execute(lab, "ops-01", "runuser", "-u", "postgres", "--", "psql", "-q", "-v", "ON_ERROR_STOP=1",
                               *commands, check=False)

    end = time.monotonic() + 60
    while psql("SELECT 1").returncode != 0:
        if time.monotonic() > end:
            raise LabError(f"PostgreSQL does not answer after 60 s; "
                           f"tests/lab/lab --name {lab.name} exec ops-01 journalctl -u 'postgresql@*'")
        time.sleep(0.3)
    made = psql(f"CREATE ROLE {USER} LOGIN", f"CREATE DATABASE {DATABASE} OWNER {USER}")
    if made.returncode != 0:
        raise LabError(f"PostgreSQL: {(made.stderr.strip().splitlines() or ['no output'])[-1]}")
    say("sessions: PostgreSQL on ops-01")
