"""What a lab was asked to be, remembered in its lab.json for the commands that come after `up`."""
import dataclasses
import json

from .shell import LabError

MOST_NODES = 7
MOST_LOAD_BALANCERS = 2
MOST_CLUSTERS = 2
LEAST_NODES = 2
CHOICES = {
    "debian": ("bookworm", "trixie"),
    "sessions": ("memory", "jdbc", "file", "redis"),
    "session_cache": ("default", "null"),
    "shape": ("plain", "site", "several", "empty", "spare", "uninstalled"),
    "family": ("debian", "enterprise"),
    "jetty": ("9", "12"),
}


@dataclasses.dataclass(frozen=True)
class Places:
    """Where hosts of a family have what the lab sets up."""
    jetty_unit: str
    jetty_base: str  # with webapps; a file system of its own
    jetty_settings: str  # with start.d
    jetty_logs: str
    options: str  # of the files that units read
    haproxy_socket: str


PLACES = {
    "debian": Places("jetty9", "/var/lib/jetty9", "/etc/jetty9", "/var/log/jetty9", "/etc/default",
                     "/run/haproxy/admin.sock"),
    "enterprise": Places("jetty", "/opt/jetty-base", "/opt/jetty-base", "/opt/jetty-base/logs", "/etc/sysconfig",
                         "/var/lib/haproxy/stats"),
}
JETTY_12 = Places("jetty", "/opt/jetty-base", "/opt/jetty-base", "/opt/jetty-base/logs", "/etc/default",
                  "/run/haproxy/admin.sock")


@dataclasses.dataclass(frozen=True)
class Settings:
    nodes: int = 3
    clusters: int = 1
    load_balancers: int = 1
    debian: str = "bookworm"
    sessions: str = "memory"
    session_cache: str = "default"
    database_pool: bool = False
    ansible: bool = False
    ubuntu_defaults: bool = False
    shape: str = "plain"
    family: str = "debian"
    jetty: str = "9"
    machines: list = dataclasses.field(default_factory=list)
    selinux: bool = False

    @property
    def places(self):
        return JETTY_12 if self.jetty == "12" else PLACES[self.family]

    @staticmethod
    def largest():
        """Has every host that any lab can have."""
        return Settings(nodes=MOST_NODES, load_balancers=MOST_LOAD_BALANCERS, shape="spare")

    @staticmethod
    def asked(arguments):
        """From the command line; what is not given there has its default. Raises LabError for what cannot be."""
        given = {field.name: getattr(arguments, field.name) for field in dataclasses.fields(Settings)
                 if getattr(arguments, field.name, None) is not None}
        # With Jetty's own cache in front of a shared store, nodes answer from stale copies and updates are lost.
        if given.get("sessions", "memory") in ("jdbc", "file"):
            given.setdefault("session_cache", "null")
        settings = Settings(**given)
        if not 1 <= settings.clusters <= MOST_CLUSTERS:
            raise LabError(f"--clusters {settings.clusters}: a lab has 1 or {MOST_CLUSTERS}")
        if not LEAST_NODES <= settings.nodes or settings.nodes * settings.clusters > MOST_NODES:
            raise LabError(f"--nodes {settings.nodes}: a cluster has at least {LEAST_NODES}, "
                           f"and all clusters of a lab together have at most {MOST_NODES}")
        if not 1 <= settings.load_balancers <= MOST_LOAD_BALANCERS:
            raise LabError(f"--load-balancers {settings.load_balancers}: a lab has 1 or {MOST_LOAD_BALANCERS}")
        if settings.sessions in ("memory", "redis") and settings.session_cache == "null":
            raise LabError("--session-cache null: Jetty's sessions are in that cache alone, none would be kept; "
                           "give --sessions jdbc or file as well")
        if settings.database_pool and settings.sessions != "jdbc":
            raise LabError("--database-pool: the lab has no database; give --sessions jdbc as well")
        alone = Settings(nodes=settings.nodes, clusters=settings.clusters, load_balancers=settings.load_balancers,
                         family=settings.family, shape="uninstalled" if settings.shape == "uninstalled" else "plain")
        if settings.family != "debian" and settings != alone:
            raise LabError(f"--family {settings.family}: goes with --nodes, --clusters, --load-balancers and "
                           "--shape uninstalled alone; leave the other options out")
        simple = Settings(nodes=settings.nodes, debian=settings.debian, shape=settings.shape)
        if settings.shape in ("empty", "spare") and settings != simple:
            raise LabError(f"--shape {settings.shape}: only --nodes and --debian go with it; leave the other options out")
        if settings.jetty == "12" and (settings.debian != "trixie" or settings.shape not in ("plain", "uninstalled")
                                       or settings.sessions not in ("memory", "jdbc")):
            raise LabError("--jetty 12: Debian 13 has it; give --debian trixie, no --shape but uninstalled, and no "
                           "--sessions but jdbc")
        if settings.machines and settings.sessions == "file":
            raise LabError("--machine: a machine cannot see the containers' session files; give --sessions jdbc")
        if settings.selinux and not settings.machines:
            raise LabError("--selinux: only a machine has a kernel for it; give --machine HOST as well")
        return settings

    @staticmethod
    def load(path):
        """What was saved, or None. A lab of an older version of these programs had fewer settings."""
        try:
            saved = json.loads(path.read_text())
            return Settings(**{field.name: saved[field.name] for field in dataclasses.fields(Settings)
                               if field.name in saved})
        except (OSError, ValueError, TypeError):
            return None

    def save(self, path):
        path.write_text(json.dumps(dataclasses.asdict(self)))
