"""Runs the real coordinator and client on loopback, with mutual TLS and without agents. The journal was recorded on a
lab: it has one described cluster and one drill that passed."""
import contextlib
import pathlib
import shutil
import socket
import sqlite3
import subprocess
import tempfile
import time
import unittest

# Bazel starts a test in the folder that holds its data.
ROOT = pathlib.Path.cwd()
CLIENT = ROOT / "client/jettyfleet"
COORDINATOR = ROOT / "coordinator/jettyfleet-coordinator"
JOURNAL = ROOT / "tests/fixtures/version-0.1/journal.db"
CLUSTER, DRILL = "u", "d-20261220-032608-3e69"
UNREACHABLE_OR_REFUSED = 3


def free_port():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        return unused.getsockname()[1]


def add_cluster(journal, name):
    """Stores a description that has only the cluster's name, which is field 1 of the message."""
    with contextlib.closing(sqlite3.connect(journal)) as database, database:
        database.execute("INSERT INTO descriptions VALUES (?, ?)", (name, bytes([0x0A, len(name)]) + name.encode()))


class FleetTest(unittest.TestCase):
    """The certificate "admin" is an operator's."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.address = f"127.0.0.1:{free_port()}"
        self.succeeds("pki", "init", "--dir", "authority", "--fleet", "lab")
        self.issue("coordinator", "--role", "coordinator", "--dns", "localhost")
        self.issue("admin", "--role", "operator", "--name", "admin")

    def issue(self, folder, *identity):
        self.succeeds("pki", "issue", "--dir", "authority", "--out", folder, *identity)

    def start_coordinator(self, *options, other_clusters=()):
        state = self.folder / "state"
        state.mkdir(mode=0o700)
        pathlib.Path(shutil.copy(JOURNAL, state)).chmod(0o600)
        for name in other_clusters:
            add_cluster(state / JOURNAL.name, name)
        # The recorded drill must not expire.
        process = subprocess.Popen([COORDINATOR, "--config=/dev/null", f"--listen={self.address}", f"--state={state}",
                                    f"--pki={self.folder}/coordinator", f"--notify={self.folder}/no-socket",
                                    "--keep-days=36500", *options], stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        end = time.monotonic() + 60
        while (asked := self.client("clusters")).returncode == UNREACHABLE_OR_REFUSED:
            self.assertTrue(process.poll() is None and time.monotonic() < end, asked)
            time.sleep(0.1)

    def client(self, *argv, who="admin", address=None):
        return subprocess.run([CLIENT, "--coordinator", address or self.address, "--certs", who, *argv],
                              cwd=self.folder, env={"HOME": str(self.folder)}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120)

    def client_with(self, environment, *argv):
        """Runs the client without any option that says who it is or where the coordinator is."""
        return subprocess.run([CLIENT, *argv], cwd=self.folder, env={"HOME": str(self.folder), **environment},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)

    def succeeds(self, *argv, who="admin"):
        done = self.client(*argv, who=who)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout
