#!/usr/bin/env python3
"""Makes and restores full backups with the real programs. The test runs in namespaces of its own, in which it is root
and has its own /etc. SEED=N damages the coordinator's files in other places."""
import base64
import ctypes
import errno
import hashlib
import json
import os
import pathlib
import platform
import random
import shutil
import socket
import struct
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import zipfile
import zlib

from fleet import CLIENT, CLUSTER, COORDINATOR, JOURNAL, free_port

SEED = int(os.environ.get("SEED", "1"))
ETC = pathlib.Path("/etc/jettyfleet")
RULES = "rules:\n  - {who: [root], may: [administer]}\n  - {who: [former], may: [look]}\nothers: nothing\n"
# A part is a path below /etc/jettyfleet or the state directory.
PARTS = ("etc/coordinator.conf", "etc/access.yaml", "etc/denied", "etc/coordinator", "etc/coordinator/key.pem",
         "etc/coordinator/cert.pem", "etc/coordinator/ca.pem", "etc/credentials/africa-keycloak", "etc/authority",
         "state/journal.db", "state/journal.db-wal", "state/archives", "state/archives/index.json",
         "state/archives/content", "state/archives/content/*", "state/archives/removed/*")
# The kernel stored this for `setfacl -m u::rwx,u:0:rwx,g::r-x,o::---`.
ACL = bytes.fromhex("0200000001000700ffffffff020007000000000004000500ffffffff10000700ffffffff20000000ffffffff")
LINK_CALLS = {"x86_64": (86, 265), "aarch64": (37,)}


def run(*argv):
    subprocess.run([str(word) for word in argv], check=True)


def forbid_hard_links():
    """Makes link(2) fail in this process and its children, as it does on exFAT and on many network file systems."""
    load_number, jump_if_equal, give, allow, fail = 0x20, 0x15, 0x06, 0x7fff0000, 0x50000 | errno.EPERM
    steps = [(load_number, 0, 0, 0)]
    for call in LINK_CALLS[platform.machine()]:
        steps += [(jump_if_equal, 0, 1, call), (give, 0, 0, fail)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in [*steps, (give, 0, 0, allow)]))
    no_new_privileges, set_seccomp, filter_mode = 38, 22, 2
    libc = ctypes.CDLL(None)
    program = struct.pack("HP", len(steps) + 1, ctypes.addressof(code))
    assert libc.prctl(no_new_privileges, 1, 0, 0, 0) == 0 and libc.prctl(set_seccomp, filter_mode, program, 0, 0) == 0


class BackupTest(unittest.TestCase):
    """The coordinator has access rules, a deny list, a credential, two archives and a version that was removed."""

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.state, cls.backups, cls.programs = cls.folder / "state", cls.folder / "backups", cls.folder / "bin"
        cls.programs.mkdir()
        for program in (CLIENT, COORDINATOR):
            shutil.copy(program, cls.programs)

    def setUp(self):
        self.address = f"127.0.0.1:{free_port()}"
        self.process = None
        self.mounts = []
        self.addCleanup(self.empty_host)
        if not (self.folder / "original").exists():
            self.install()
        self.reset()

    def install(self):
        self.succeeds("pki", "init", "--fleet", "lab")
        self.succeeds("pki", "issue", "--role", "coordinator", "--dns", "localhost", "--out", ETC / "coordinator")
        for name in ("root", "guest", "former"):
            self.succeeds("pki", "issue", "--role", "operator", "--name", name, "--out", name)
        issued = (ETC / "authority/issued").read_text().splitlines()
        (ETC / "denied").write_text(next(line.split()[0] for line in issued if "former" in line) + "\n")
        (ETC / "access.yaml").write_text(RULES)
        (ETC / "credentials").mkdir()
        (ETC / "credentials/africa-keycloak").write_text("password = secret\n")
        (ETC / "coordinator.conf").write_text(f"access = {ETC}/access.yaml\ndeny-list = {ETC}/denied\n"
                                              f"state = {self.state}\n")
        self.state.mkdir(mode=0o700)
        pathlib.Path(shutil.copy(JOURNAL, self.state)).chmod(0o600)
        self.assertTrue(self.start())
        for version in ("1", "2", "3"):
            self.push(version)
        self.succeeds("archive", "remove", "app", "3")
        self.stop()
        shutil.copytree(ETC, self.folder / "original/etc")
        shutil.copytree(self.state, self.folder / "original/state")

    def empty_host(self):
        self.stop()
        while self.mounts:
            run("umount", "--lazy", self.mounts.pop())
        for folder in (ETC, self.state):
            shutil.rmtree(folder, ignore_errors=True)

    def reset(self):
        self.empty_host()
        shutil.rmtree(self.backups, ignore_errors=True)
        shutil.copytree(self.folder / "original/etc", ETC)
        shutil.copytree(self.folder / "original/state", self.state)
        self.assertTrue(self.start())

    def start(self):
        """Returns False if the coordinator refuses to start."""
        with open(self.folder / "log", "w", encoding="utf-8") as log:
            self.process = subprocess.Popen([self.programs / COORDINATOR.name, f"--listen={self.address}",
                                             f"--notify={self.folder}/notify", "--keep-days=36500"], stderr=log)
        while "listening on" not in (self.folder / "log").read_text():
            if self.process.poll() is not None:
                return False
            time.sleep(0.01)
        return True

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def client(self, *argv, who="root", before=None):
        return subprocess.run([self.programs / CLIENT.name, "--coordinator", self.address, "--certs", who, *argv],
                              cwd=self.folder, env={"HOME": str(self.folder)}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, preexec_fn=before)

    def succeeds(self, *argv, **options):
        done = self.client(*argv, **options)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def war(self, content):
        with zipfile.ZipFile(self.folder / "app.war", "w") as war:
            war.writestr(zipfile.ZipInfo("WEB-INF/web.xml"), content)
        return self.folder / "app.war"

    def push(self, version, size=1000):
        self.succeeds("archive", "push", self.war(os.urandom(size)), "--name", "app", "--version", version)

    def mount(self, point, *source):
        run("mount", *source, point)
        self.mounts.append(point)

    def back_up(self, *options, before=None):
        return self.client("backup", "--all", self.backups, *options, before=before)

    def restore_on_empty_host(self):
        self.empty_host()
        said = self.succeeds("restore-backup", self.backups)
        self.assertTrue(self.start(), (self.folder / "log").read_text())
        return said

    def portrait(self):
        """Returns what people can find out about the coordinator, and its files."""
        questions = (("archive", "list"), ("describe", "--stored", CLUSTER), ("drill", "list"))
        answers = {question: json.loads(self.client("-o", "json", *question).stdout or "{}") for question in questions}
        answers["archive", "list"] = answers["archive", "list"].get("entries")
        rights = {who: self.client("archive", "list", who=who).returncode for who in ("root", "guest", "former")}
        files = [*ETC.rglob("*"), *self.state.glob("archives/removed/*")]
        return answers, rights, {str(file): file.read_bytes() for file in files
                                 if file.is_file() and file.name != "ca-key.pem"}

    def assert_archives_are_intact(self):
        entries = json.loads(self.succeeds("-o", "json", "archive", "list"))["entries"]
        self.assertTrue(entries)
        for entry in entries:
            content = (self.state / "archives/content" / entry["sha256"]).read_bytes()
            self.assertEqual(hashlib.sha256(content).hexdigest(), entry["sha256"])

    def spoil(self, path, how, chance):
        if how == "hidden":
            self.mount(path, *(("-t", "tmpfs", "tmpfs") if path.is_dir() else ("--bind", "/dev/null")))
        elif how == "removed":
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        else:
            path = chance.choice(sorted(file for file in [path, *path.rglob("*")] if file.is_file()))
            with open(path, "r+b") as file:
                file.seek(chance.randrange(max(1, path.stat().st_size)))
                file.truncate() if chance.random() < 0.3 else file.write(chance.randbytes(chance.randint(1, 64)))

    def test_a_backup_restores_an_equal_coordinator_or_fails(self):
        chance = random.Random(SEED)
        codes = set()
        for part in PARTS:
            for how in ("damaged", "removed", "hidden"):
                with self.subTest(part=part, how=how, seed=SEED):
                    self.reset()
                    if chance.random() < 0.5:
                        self.assertEqual(self.back_up().returncode, 0)
                    top, _, pattern = part.partition("/")
                    self.spoil(chance.choice(sorted((ETC if top == "etc" else self.state).glob(pattern))), how, chance)
                    before = self.portrait()
                    done = self.back_up("-o", "json")
                    codes.add(done.returncode)
                    self.assertIn(done.returncode, (0, 1), done)
                    self.assertEqual(bool(json.loads(done.stdout)["missing"]), done.returncode == 1, done)
                    if done.returncode == 0:
                        self.restore_on_empty_host()
                        self.assertEqual(self.portrait(), before)
                        self.assert_archives_are_intact()
        self.assertEqual(codes, {0, 1})

    def test_what_is_missing_is_reported_everywhere_until_a_backup_is_complete(self):
        with socket.socket(socket.AF_UNIX) as notifier:
            notifier.bind(str(self.folder / "notify"))
            self.addCleanup((self.folder / "notify").unlink)
            notifier.listen()
            notifier.settimeout(60)
            for content in self.state.glob("archives/content/*"):
                content.write_bytes(b"damaged")
            done = self.back_up()
            self.assertEqual(done.returncode, 1, done)
            self.assertIn("archive app:1", done.stderr)
            heard = ""
            while "archive app:1" not in heard:
                with notifier.accept()[0] as connection:
                    heard = connection.recv(1 << 16).decode()
                    connection.sendall(b"{}")
        self.stop()
        self.assertTrue(self.start())
        self.assertIn("archive app:1", self.client("-o", "json", "status").stdout)
        for version in ("1", "2"):
            self.succeeds("archive", "remove", "app", version)
        self.assertEqual(self.back_up().returncode, 0)
        self.assertNotIn("backup", self.client("-o", "json", "status").stdout)

    def test_only_files_with_the_key_of_the_ca_are_left_out(self):
        key = (ETC / "authority/ca-key.pem").read_bytes()
        (ETC / "old.txt").write_bytes(b"Just in case:\r\n" + key.replace(b"\n", b"\r\n"))
        for compression in ("gz", "xz"):
            with tarfile.open(ETC / f"spare.tar.{compression}", f"w:{compression}") as spare:
                spare.add(ETC / "authority")
        with zipfile.ZipFile(ETC / "spare.zip", "w", zipfile.ZIP_DEFLATED) as spare:
            spare.writestr("key", key)
        der = base64.b64decode(b"".join(key.splitlines()[1:-1]))
        copies = {"vars.yml": b"ca_key: |\n" + b"".join(b"  " + line for line in key.splitlines(True)),
                  "vars.json": json.dumps({"key": key.decode()}).encode(),
                  "secret.yaml": b"data:\n  key: " + base64.b64encode(key) + b"\n  other: eA==\n",
                  "utf-16.txt": key.decode().encode("utf-16"),
                  "keystore": b"header" + der + b"trailer",
                  "objects.pack": b"PACK" + zlib.compress(b"text") + b"\x35" + zlib.compress(b"blob 241\0" + key)}
        for name, content in copies.items():
            (ETC / name).write_bytes(content)
        (ETC / "authority/README").write_text("The key is in the safe.")
        (ETC / "other-key.txt").write_bytes(base64.b64encode((ETC / "coordinator/key.pem").read_bytes()))
        left_out = json.loads(self.back_up("-o", "json").stdout)["filesWithCaKey"]
        names = ("authority/ca-key.pem", "old.txt", "spare.tar.gz", "spare.tar.xz", "spare.zip", *copies)
        self.assertEqual(left_out, sorted(str(ETC / name) for name in names))
        files = {str(file) for file in ETC.rglob("*")}
        self.restore_on_empty_host()
        self.assertEqual({str(file) for file in ETC.rglob("*")}, files - set(left_out))

    def test_an_acl_is_restored(self):
        credential = ETC / "credentials/africa-keycloak"
        os.setxattr(credential, "system.posix_acl_access", ACL)
        self.assertEqual(self.back_up().returncode, 0)
        self.restore_on_empty_host()
        self.assertEqual(os.getxattr(credential, "system.posix_acl_access"), ACL)

    def test_a_file_system_needs_no_hard_links(self):
        for _ in range(2):
            done = self.back_up(before=forbid_hard_links)
            self.assertEqual(done.returncode, 0, done)
        self.assertEqual([file.stat().st_nlink for file in self.backups.glob("*/archives/content/*")], [1] * 4)
        self.restore_on_empty_host()
        self.assert_archives_are_intact()

    def test_old_backups_make_room_but_only_if_that_is_enough(self):
        self.backups.mkdir()
        self.mount(self.backups, "-t", "tmpfs", "-o", "size=12m", "tmpfs")
        for night in range(6):
            self.push(f"night-{night}", 3 << 20)
            done = self.back_up()
            self.assertEqual(done.returncode, 0, done)
            self.succeeds("archive", "remove", "app", f"night-{night}")
        self.assertIn("removed to make room", done.stdout)
        kept, free = sorted(self.backups.iterdir()), shutil.disk_usage(self.backups).free
        self.push("large", 9 << 20)
        done = self.back_up()
        self.assertEqual(done.returncode, 1, done)
        self.assertEqual((sorted(self.backups.iterdir()), shutil.disk_usage(self.backups).free), (kept, free))
        self.assertIn("the backup needs", self.client("-o", "json", "status").stdout)

    def test_a_restored_coordinator_does_not_start_without_its_rules(self):
        self.assertEqual(self.back_up().returncode, 0)
        self.empty_host()
        ETC.mkdir()
        (ETC / "coordinator.conf").write_text(f"state = {self.state}\ndeny-list = {ETC}/denied\n")
        restored = self.client("restore-backup", self.backups)
        self.assertEqual(restored.returncode, 1, restored)
        self.assertIn("revocations since", restored.stdout)
        self.assertFalse(self.start())
        with open(ETC / "coordinator.conf", "a", encoding="utf-8") as settings:
            settings.write(restored.stderr.split("'")[1] + "\n")
        self.assertTrue(self.start())
        self.assertEqual([self.client("archive", "list", who=who).returncode for who in ("root", "guest")], [0, 3])


def enter_namespaces():
    """Runs this file again as root of its own mounts, and there puts a nearly empty /etc and /run in place."""
    if "OWN_ETC" not in os.environ:
        unshare = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
        if subprocess.run([*unshare, "true"], check=False).returncode != 0:
            unittest.skip("no mount namespace")(BackupTest)
            return
        with tempfile.TemporaryDirectory() as etc:
            for name in ("passwd", "group", "nsswitch.conf", "hosts", "ld.so.cache"):
                shutil.copy(f"/etc/{name}", etc)
            environment = {**os.environ, "OWN_ETC": etc}
            sys.exit(subprocess.run([*unshare, sys.executable, *sys.argv], env=environment, check=False).returncode)
    run("mount", "--bind", os.environ["OWN_ETC"], "/etc")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()
