"""Jetty on a node: its data on a small file system of its own, a worker name of its own, and an application that counts."""
import os

from . import certificate, database, database_pool, jetty12, machine, redis, wars
from .shell import run

# The stager leaves 64 MiB free.
DATA_MEGABYTES = 256

# Each option of a lab as a file of start.d. With the worker name alone, and no module, Jetty ignores the name.
WORKER_NAME = "--module=sessions\njetty.sessionIdManager.workerName={node}\n"
STORE_JDBC = f"""--module=session-store-jdbc
db-connection-type=driver
jetty.session.jdbc.driverClass=org.postgresql.Driver
jetty.session.jdbc.driverUrl={database.URL}
"""
STORE_FILE = f"""--module=session-store-file
jetty.session.file.storeDir={machine.SESSION_FILES}
"""
# By itself this cache stores a session after the response has gone out, so that the next request may already read the
# old one on another node; and without a save period a late write of nothing but the time of access puts an older
# session over a newer one. Both were seen.
CACHE_NULL = """--module=session-cache-null
jetty.session.flushOnResponseCommit=true
jetty.session.savePeriod.seconds=60
"""


OWN_ADDRESS = "jetty.http.host={address}\n"
# In place of the connector for plain text, at its port.
TLS = f"""--module=https
jetty.ssl.port=8080
jetty.sslContext.keyStorePassword={certificate.PASSWORD}
jetty.sslContext.keyManagerPassword={certificate.PASSWORD}
jetty.sslContext.trustStorePassword={certificate.PASSWORD}
"""

# A lab starts Jetty hundreds of times on a few processors: it takes half as long (1.9 instead of 3.7 s) and half the work
# without the second compiler and the threads that tidy memory beside it.
JAVA_OPTIONS = 'JAVA_OPTIONS="-Djava.awt.headless=true -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"\n'
# Of Debian's packages.
UNITS = [f"jetty{version}.{kind}" for version in (9, 12) for kind in ("service", "timer")]


def share(lab, lower):
    """The one directory of session files, before the first node boots; Jetty's user has the same id on all hosts."""
    if lab.settings.sessions != "file":
        return
    lab.sessions.mkdir()
    owner = next(line.split(":") for line in (lower / "etc/passwd").read_text().splitlines() if line.startswith("jetty:"))
    os.chown(lab.sessions, int(owner[2]), int(owner[3]))


def prepare(lab, node):
    root, places = lab.root(node), lab.settings.places
    if lab.settings.jetty == "12":
        jetty12.prepare(root)
    data = lab.folder(node) / "jetty-data.img"
    run("truncate", "-s", f"{DATA_MEGABYTES}M", str(data))
    run("mkfs.ext4", "-q", "-F", str(data))
    place = root / places.jetty_base.strip("/")
    kept = lab.folder(node) / "jetty-data-kept"
    run("cp", "-a", str(place), str(kept))
    run("mount", "-o", "loop", str(data), str(place))
    run("cp", "-a", f"{kept}/.", str(place))
    run("rm", "-rf", str(kept))
    (place / "webapps/counter.war").write_bytes(
        wars.keeps_its_sessions("1", f"{redis.HOST}:{redis.PORT}") if lab.settings.sessions == "redis" else wars.counter("1"))
    start_d = root / places.jetty_settings.strip("/") / "start.d"
    start_d.mkdir(exist_ok=True)
    for name, text in _start_d(lab, node).items():
        (start_d / f"{name}.ini").write_text(text)
    if lab.settings.database_pool:
        database_pool.prepare(root, lab.settings)
    (root / places.options.strip("/") / places.jetty_unit).write_text(JAVA_OPTIONS)
    if lab.speaks_tls(node):
        start = root / "etc/jetty9/start.ini"
        start.write_text(start.read_text().replace("deploy,http,", "deploy,"))
        (root / "etc/jetty9/keystore").write_bytes((certificate.folder(lab) / "keystore").read_bytes())
    # The cluster starts Jetty, and nothing else does.
    machine.disable(root, f"{places.jetty_unit}.service", *UNITS)


def _start_d(lab, node):
    files = {"worker-name": WORKER_NAME.format(node=node)}
    if lab.settings.sessions == "jdbc":
        files["session-store-jdbc"] = ("--module=site-postgresql\n" if lab.settings.jetty == "12" else "") + STORE_JDBC
    if lab.settings.sessions == "file":
        files["session-store-file"] = STORE_FILE
    if lab.has_own_address(node):
        files["own-address"] = OWN_ADDRESS.format(address=lab.address(node))
    if lab.speaks_tls(node):
        files["tls"] = TLS
    if lab.settings.session_cache == "null":
        files["session-cache-null"] = CACHE_NULL
    return files
