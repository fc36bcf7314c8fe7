#!/usr/bin/env python3
"""os-update with this machine's apt, in directories of its own, and package sources on loopback."""
import fcntl
import functools
import hashlib
import http.server
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import unittest

PROGRAM = pathlib.Path(__file__).absolute().parents[2] / "deploy" / "tasks" / "os-update"
SETTINGS = "/etc/jettyfleet/os-update.conf"
INSTALLED = """Package: {}
Status: install ok {}
Version: {}
Architecture: all
Maintainer: site <root@localhost>
Description: of the site

"""


class Quiet(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        if self.path.startswith("/moved/"):
            self.send_response(302)
            self.send_header("Location", f"http://localhost:{self.server.server_address[1]}{self.path[6:]}")
            self.send_header("Content-Length", "0")
            return self.end_headers()
        # Files change within a second here, and their times tell seconds only.
        del self.headers["If-Modified-Since"]
        super().do_GET()

    def log_message(self, *_):
        pass


class Plan(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        self.addCleanup(shutil.rmtree, self.top)
        for name in ("state/lists/partial", "cache/archives/partial", "etc/apt.conf.d", "etc/preferences.d", "log",
                     "dpkg/info", "dpkg/updates", "dpkg/triggers", "root", "bin", "www"):
            (self.top / name).mkdir(parents=True)
        (self.top / "dpkg/available").touch()
        (self.top / "apt.conf").write_text(f"""
Dir::State "{self.top}/state"; Dir::State::status "{self.top}/dpkg/status"; Dir::Cache "{self.top}/cache";
Dir::Etc "{self.top}/etc"; Dir::Log "{self.top}/log"; APT::Sandbox::User "{os.environ.get('USER', 'root')}";
Dpkg::Options {{ "--admindir={self.top}/dpkg"; "--instdir={self.top}/root"; "--force-script-chrootless";
"--force-not-root"; "--log=/dev/null"; }};
""")
        self.settings = self.top / "os-update.conf"
        self.settings.write_text("MANAGER=apt\nLOCK_WAIT=1\n")
        program = self.top / "os-update"
        program.write_text(PROGRAM.read_text().replace(SETTINGS, str(self.settings)))
        self.have(site_library="1")
        self.port = self.serve()
        self.source("site", {"site-library": "2"})

    def serve(self):
        server = http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), functools.partial(Quiet, directory=str(self.top / "www")))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def have(self, state="installed", **packages):
        with open(self.top / "dpkg/status", "a", encoding="utf-8") as status:
            for name, version in packages.items():
                status.write(INSTALLED.format(name.replace("_", "-"), state, version))

    def source(self, name, packages, release="", script=""):
        """A source of packages; `script` is what each does once it is unpacked."""
        folder = self.top / "www" / name
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        index = ""
        for package, version in packages.items():
            tree = self.top / "tree"
            (tree / "DEBIAN").mkdir(parents=True)
            control = INSTALLED.format(package, "", version).replace("Status: install ok \n", "").rstrip() + "\n"
            (tree / "DEBIAN/control").write_text(control)
            if script:
                (tree / "DEBIAN/postinst").write_text(f"#!/bin/sh\n{script}\n")
                (tree / "DEBIAN/postinst").chmod(0o755)
            subprocess.run(["dpkg-deb", "--root-owner-group", "-Zgzip", "-b", tree, folder / f"{package}.deb"],
                           check=True, stdout=subprocess.DEVNULL)
            shutil.rmtree(tree)
            data = (folder / f"{package}.deb").read_bytes()
            index += (f"{control}Filename: ./{package}.deb\nSize: {len(data)}\n"
                      f"SHA256: {hashlib.sha256(data).hexdigest()}\n\n")
        (folder / "Packages").write_text(index)
        digest = hashlib.sha256(index.encode()).hexdigest()
        (folder / "Release").write_text(f"Origin: {name}\n{release}SHA256:\n {digest} {len(index.encode())} Packages\n")

    def sources(self, *urls):
        lines = [f"deb [trusted=yes] {url} ./\n" for url in urls or [f"http://127.0.0.1:{self.port}/site"]]
        (self.top / "etc/sources.list").write_text("".join(lines))

    def task(self, what="plan", cluster="blue"):
        return subprocess.run(["sh", self.top / "os-update", what], capture_output=True, text=True, timeout=120, env={
            "PATH": f"{self.top}/bin:{os.environ['PATH']}:/usr/sbin:/sbin",
            "APT_CONFIG": str(self.top / "apt.conf"), "DPKG_ADMINDIR": str(self.top / "dpkg"),
            "JETTYFLEET_CLUSTER": cluster, "DEBIAN_FRONTEND": "noninteractive"})

    def refused(self, *words):
        told = self.task()
        self.assertNotIn(told.returncode, (0, 101, 102), told)
        reason = told.stderr.strip().splitlines()[-1]
        for word in words:
            self.assertIn(word, reason)
        return reason

    def index_is_damaged(self):
        """A new one: apt does not fetch an index that it has already."""
        self.source("site", {"site-library": "1", "other": "1"})
        (self.top / "www/site/Packages").write_text("Package: other\n")

    def test_an_update_is_named_and_downloaded(self):
        self.sources()
        told = self.task()
        self.assertEqual(told.returncode, 0, told)
        self.assertIn("site-library [1] (2", told.stdout)
        self.assertTrue(list((self.top / "cache/archives").glob("site-library_2_*.deb")))

    def test_nothing_to_do_is_said_by_a_source_that_answered(self):
        self.source("site", {"site-library": "1"})
        self.sources()
        self.assertEqual(self.task().returncode, 101)

    def test_a_source_that_does_not_answer_is_not_nothing_to_do(self):
        self.source("site", {"site-library": "1"})
        self.sources()
        self.assertEqual(self.task().returncode, 101)
        for name, breaks in {
                "404": lambda: shutil.rmtree(self.top / "www/site"),
                "out of date": lambda: self.source("site", {"site-library": "1"},
                                                   "Date: Thu, 01 Jan 2026 00:00:00 UTC\n"
                                                   "Valid-Until: Thu, 08 Jan 2026 00:00:00 UTC\n"),
                "hashes": self.index_is_damaged,
                "refused": lambda: self.sources("http://127.0.0.1:9/site"),
                "none": lambda: (self.top / "etc/sources.list").write_text("")}.items():
            with self.subTest(name):
                self.source("site", {"site-library": "1"})
                breaks()
                self.refused("package source")

    def test_one_source_of_several_is_named_and_ends_nothing(self):
        self.sources(f"http://127.0.0.1:{self.port}/site", f"http://127.0.0.1:{self.port}/vendor")
        told = self.task()
        self.assertEqual(told.returncode, 0, told)
        self.assertIn(f"unavailable: http://127.0.0.1:{self.port}/vendor ./ (", told.stdout)
        self.assertIn("site-library", told.stdout)

    def test_the_system_s_own_source_is_not_one_of_several(self):
        self.have(base_files="12")
        self.source("debian", {"base-files": "12"})
        self.sources(f"http://127.0.0.1:{self.port}/site", f"http://127.0.0.1:{self.port}/debian")
        self.assertEqual(self.task().returncode, 0)
        shutil.rmtree(self.top / "www/debian")
        self.refused("the distribution's package sources", "/debian")

    def test_what_the_mirror_has_lost_ends_the_plan(self):
        self.sources()
        (self.top / "www/site/site-library.deb").unlink()
        self.refused("cannot be downloaded", "404")

    def test_what_is_kept_back_is_named(self):
        self.sources()
        status = self.top / "dpkg/status"
        status.write_text(status.read_text().replace("install ok installed", "hold ok installed"))
        told = self.task()
        self.assertEqual(told.returncode, 101, told)
        self.assertIn("are not installed: site-library; 'apt-get -s install PACKAGE'", told.stdout)
        self.assertIn("held or phased", told.stdout)

    def test_a_held_lock_is_named(self):
        self.sources()
        for lock in ("dpkg/lock-frontend", "state/lists/lock"):
            with self.subTest(lock), open(self.top / lock, "w", encoding="utf-8") as held:
                fcntl.lockf(held, fcntl.LOCK_EX)
                self.refused("lock", f"process {os.getpid()}")

    def test_the_holder_of_a_lock_is_named_where_apt_waits_silently(self):
        self.sources()
        wrapper = self.top / "bin/apt-get"
        wrapper.write_text(f"#!/bin/bash\nset -o pipefail\n{shutil.which('apt-get')} \"$@\" | sed '/^Waiting for/d'\n")
        wrapper.chmod(0o755)
        with open(self.top / "dpkg/lock-frontend", "w", encoding="utf-8") as held:
            fcntl.lockf(held, fcntl.LOCK_EX)
            self.refused("lock", f"process {os.getpid()}")

    def test_a_full_disk_is_named(self):
        self.sources()
        stat = self.top / "bin/stat"
        for full, needs in (("*", "updating the package lists needs"), ("*/cache*", "reading the package lists needs")):
            stat.write_text(f"#!/bin/sh\ncase $* in {full}) echo '3 * 4096' ;; *) echo '9999 * 1048576' ;; esac\n")
            stat.chmod(0o755)
            self.refused("the disk is full", needs)

    def test_what_is_half_configured_is_named_and_may_be_allowed(self):
        self.sources()
        self.have("half-configured", site_bootloader="1")
        reason = self.refused("half configured: site-bootloader")
        subprocess.run(["sh", "-c", reason.split("anyway: ")[1]], check=True)
        self.assertEqual(self.task().returncode, 0)

    def test_all_nodes_of_a_cluster_get_the_same_phased_updates(self):
        """Each has a machine-id of its own; apt takes the one that it is given."""
        self.sources()
        seen = self.top / "bin/apt-get"
        seen.write_text(f"#!/bin/sh\necho \"$*\" >>{self.top}/calls\nexec /usr/bin/apt-get \"$@\"\n")
        seen.chmod(0o755)
        for cluster in ("blue", "blue", "green"):
            self.task(cluster=cluster)
        ids = {word for word in (self.top / "calls").read_text().split() if word.startswith("APT::Machine-ID=")}
        self.assertEqual(len(ids), 2, ids)

    def test_the_others_are_installed_beside_what_is_half_configured(self):
        self.source("site", {"site-bootloader": "1"}, script="exit 1")
        self.sources()
        self.have("half-configured", site_bootloader="1")
        self.settings.write_text("MANAGER=apt\nHALF_CONFIGURED=site-bootloader\n")
        postinst = self.top / "dpkg/info/site-bootloader.postinst"
        postinst.write_text("#!/bin/sh\nexit 1\n")
        postinst.chmod(0o755)
        for name in ("site-library", "site-bootloader"):
            (self.top / f"dpkg/info/{name}.list").write_text("/.\n")
        self.source("site", {"site-library": "2"})
        self.assertEqual(self.task().returncode, 0)
        ran = self.task("run")
        self.assertEqual(ran.returncode, 0, ran)
        self.assertIn("warning: still half configured, as before: site-bootloader", ran.stdout)
        self.assertIn("Setting up site-library (2)", ran.stdout)

    def test_a_locked_dpkg_is_waited_for_whatever_it_calls_the_other_program(self):
        """dpkg 1.21 and 1.22.22 tell it so."""
        self.source("site", {"site-library": "1"})
        self.sources()
        self.settings.write_text("MANAGER=apt\nLOCK_WAIT=30\n")
        dpkg = self.top / "bin/dpkg"
        for who in ("another", "/usr/bin/python3.11"):
            with self.subTest(who):
                (self.top / "locked").touch()
                error = f"dpkg: error: dpkg frontend lock was locked by {who} process with pid 47"
                dpkg.write_text(f"#!/bin/sh\nif [ -e {self.top}/locked ]; then rm {self.top}/locked\n"
                                f"echo '{error}' >&2; exit 1; fi\nexec /usr/bin/dpkg \"$@\"\n")
                dpkg.chmod(0o755)
                ran = self.task("run")
                self.assertEqual(ran.returncode, 0, ran)
                self.assertIn("trying again", ran.stdout)

    def two_kinds_of_updates(self) -> None:
        """Offers a security update, and an ordinary one whose name sounds like one."""
        self.have(site_security_tools="1")
        self.source("site", {"site-security-tools": "2"})
        self.source("fixes", {"site-library": "2"}, "Label: Debian-Security\n")
        self.sources(f"http://127.0.0.1:{self.port}/site", f"http://127.0.0.1:{self.port}/fixes")

    def test_every_spelling_of_security_only_is_obeyed(self) -> None:
        self.two_kinds_of_updates()
        for text in ("SECURITY_ONLY=yes", "SECURITY_ONLY=True\n", "SECURITY_ONLY=1\n", "SECURITY_ONLY=yes\r\n",
                     "\ufeffSECURITY_ONLY='Yes'\n", '  export SECURITY_ONLY = "true"  # the auditor\'s wish\n',
                     "# SECURITY_ONLY=no\n\nSECURITY_ONLY=no\nSECURITY_ONLY=on\n",
                     "LOCK_WAIT=5 SECURITY_ONLY=yes; export SECURITY_ONLY\n"):
            with self.subTest(text):
                self.settings.write_bytes(f"{text}\nMANAGER=apt".encode())
                plan = self.task()
                self.assertEqual(plan.returncode, 0, plan)
                self.assertIn("site-library [1]", plan.stdout)
                self.assertNotIn("site-security-tools", plan.stdout)
                self.assertIn("os-update: security updates only", plan.stdout)

    def test_the_plan_says_that_it_takes_all_updates(self) -> None:
        self.two_kinds_of_updates()
        for text in ("", "SECURITY_ONLY=no", "SECURITY_ONLY=False", "SECURITY_ONLY=0\nMANAGER=\nHALF_CONFIGURED="):
            with self.subTest(text):
                self.settings.write_text(f"{text}\nMANAGER=apt\n")
                plan = self.task()
                self.assertIn("site-security-tools [1]", plan.stdout)
                self.assertIn("os-update: all updates", plan.stdout)

    def test_a_wrong_setting_is_refused_with_its_line(self) -> None:
        self.sources()
        for line, words in (("SECURITY_ONYL=yes", "SECURITY_ONYL is not a setting"),
                            ("security_only=yes", "security_only is not a setting"),
                            ("SECURITY_ONLY=maybe", "yes or no"), ("SECURITY_ONLY=", "yes or no"),
                            ("SECURITY_ONLY", "NAME=VALUE"), ("SECURITY_ONLY: yes", "NAME=VALUE"),
                            ("SECURITY_ONLY={{ security }}", "yes or no"), ('SECURITY_ONLY="yes', "quote"),
                            ("S\0E\0C\0", "NAME=VALUE"), ("LOCK_WAIT=10m", "seconds"), ("MANAGER=yum", "apt or dnf"),
                            ("HALF_CONFIGURED=a b", "NAME=VALUE"), ("HALF_CONFIGURED=$(false)", "NAME=VALUE"),
                            ("export SECURITY_ONLY=maybe", "yes or no"),
                            ("PROXY=http://ada:s3cret@127.0.0.1", "PROXY is not a setting")):
            with self.subTest(line):
                self.settings.write_text(f"MANAGER=apt\n# a comment\n{line}\n")
                self.assertNotIn("s3cret", self.refused(f"{self.settings}:3: ", words))

    def test_a_file_that_was_written_for_a_shell_is_run_with_a_warning(self) -> None:
        self.two_kinds_of_updates()
        (self.top / "site.sh").write_text("SECURITY_ONLY=yes\n")
        self.settings.write_text(f"MANAGER=apt\nexport NEEDRESTART_MODE=a\n. {self.top}/site.sh\n")
        plan = self.task()
        self.assertEqual(plan.returncode, 0, plan)
        self.assertIn(f"warning: {self.settings}:2: NEEDRESTART_MODE is not a setting", plan.stdout)
        self.assertIn("os-update: security updates only", plan.stdout)
        self.settings.chmod(0o666)
        self.refused("NEEDRESTART_MODE is not a setting")

    def test_settings_that_cannot_be_read_are_not_the_defaults(self) -> None:
        self.sources()
        self.settings.unlink()
        self.settings.symlink_to(self.top / "gone")
        self.refused(f"{self.settings} cannot be read")

    def test_lists_of_packages_as_a_shell_reads_them(self) -> None:
        self.sources()
        self.have("half-configured", site_bootloader="1", site_firmware="1")
        for text in ('HALF_CONFIGURED="site-bootloader \\\n  site-firmware"',
                     "HALF_CONFIGURED=site-bootloader\\ site-firmware",
                     'HALF_CONFIGURED=site-bootloader\nHALF_CONFIGURED="$HALF_CONFIGURED site-firmware"'):
            with self.subTest(text):
                self.settings.write_text(f"MANAGER=apt\n{text}\n")
                plan = self.task()
                self.assertEqual(plan.returncode, 0, plan)

    def test_a_proxy_in_the_settings_is_used(self) -> None:
        self.sources()
        self.settings.write_text("MANAGER=apt\nexport http_proxy=http://127.0.0.1:9/\n")
        self.refused("no package source can be read", "127.0.0.1:9")

    def spellings(self, name: str, port: int) -> dict[str, str]:
        """Returns ways to write the address of one source."""
        address = f"127.0.0.1:{port}/{name}"
        (self.top / f"{name}.list").write_text(f"# mirrors\nhttp://ada:s3cret@{address}/\tpriority:1\n")
        return {"login": f"http://ada:s3cret@{address}",
                "escapes": f"http://ada:s3cret%40@127.0.0.1:{port}/%2F{name}//",
                "mirror list": f"mirror+file://{self.top}/{name}.list",
                "file": f"file://{self.top}/www/{name}", "copy": f"copy:{self.top}/www/{name}"}

    def distribution(self, name: str, suite: str, packages: dict[str, str]) -> None:
        """Makes a source with the layout of a distribution."""
        self.source(name, packages)
        folder = self.top / "www" / name
        index = folder / "dists" / suite / "main/binary-all/Packages"
        index.parent.mkdir(parents=True)
        (folder / "Packages").rename(index)
        release = (folder / "Release").read_text().replace(" Packages", " main/binary-all/Packages")
        (index.parents[2] / "Release").write_text(f"Suite: {suite}\nComponents: main\nArchitectures: all\n{release}")

    def add_source(self, address: str, suite: str) -> None:
        with open(self.top / "etc/sources.list", "a", encoding="utf-8") as sources:
            sources.write(f"deb [trusted=yes] {address} {suite} main\n")

    def test_a_server_that_is_down_is_noticed_in_every_spelling(self) -> None:
        for spelling in ("login", "escapes", "mirror list"):
            with self.subTest(spelling):
                self.distribution("debian", "stable", {"site-library": "1"})
                server = http.server.HTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=self.top / "www"))
                threading.Thread(target=server.serve_forever, daemon=True).start()
                (self.top / "etc/sources.list").write_text("")
                self.add_source(self.spellings("debian", server.server_address[1])[spelling], "stable")
                healthy = self.task()
                server.shutdown()
                server.server_close()
                self.assertEqual(healthy.returncode, 101, healthy)
                self.assertNotIn("unavailable", healthy.stdout)
                self.assertNotIn("s3cret", self.refused("no package source can be read"))

    def test_the_system_s_own_source_is_recognised_in_every_spelling(self) -> None:
        self.have(base_files="12")
        for spelling, address in self.spellings("debian", self.port).items():
            with self.subTest(spelling):
                # The lists of file: and copy: have the same names, and those of file: are only links.
                shutil.rmtree(self.top / "state/lists")
                (self.top / "state/lists/partial").mkdir(parents=True)
                self.source("debian", {"base-files": "12"})
                self.sources(f"http://127.0.0.1:{self.port}/site", address)
                self.assertEqual(self.task().returncode, 0)
                shutil.rmtree(self.top / "www/debian")
                self.assertNotIn("s3cret", self.refused("the distribution's package sources", "debian"))

    def test_a_vendor_that_is_gone_ends_nothing_in_any_spelling(self) -> None:
        for spelling, address in self.spellings("vendor", self.port).items():
            with self.subTest(spelling):
                self.sources(f"http://127.0.0.1:{self.port}/site", address)
                plan = self.task()
                self.assertEqual(plan.returncode, 0, plan)
                self.assertRegex(plan.stdout, r"unavailable: \S*vendor\S* \./ \(.+\)")
                self.assertNotIn("s3cret", plan.stdout + plan.stderr)

    def test_a_vendor_that_is_gone_does_not_hide_the_security_source(self) -> None:
        self.sources(f"http://127.0.0.1:{self.port}/site")
        self.add_source(f"http://127.0.0.1:{self.port}/vendor", "tools")
        self.add_source(f"mirror+file:{self.top}/debian.list", "stable-security")
        (self.top / "debian.list").write_text("http://127.0.0.2:9/debian\n")
        self.refused("the distribution's package sources", "stable-security")

    def test_the_system_s_own_source_is_needed_even_if_it_was_never_read(self) -> None:
        self.have(base_files="12")
        self.sources()
        self.add_source(f"http://127.0.0.1:{self.port}/debian", "stable")
        self.refused("the distribution's package sources", "/debian stable")
        self.distribution("mirror", "stable", {"base-files": "12"})
        self.add_source(f"http://127.0.0.1:{self.port}/mirror", "stable")
        self.assertEqual(self.task().returncode, 0)

    def test_a_list_of_mirrors_on_a_server_is_followed(self) -> None:
        self.have(base_files="12")
        (self.top / "www/mirrors.list").write_text("http://127.0.0.2:9/debian\n")
        self.sources()
        self.add_source(f"mirror+http://127.0.0.1:{self.port}/mirrors.list", "stable")
        self.refused("package source", "cannot be read", "127.0.0.2:9")

    def test_an_error_of_no_known_source_ends_the_plan(self) -> None:
        self.sources(f"http://127.0.0.1:{self.port}/site", f"http://127.0.0.1:{self.port}/vendor")
        (self.top / "etc/apt.conf.d/hook").write_text('APT::Update::Post-Invoke { "false"; };\n')
        self.refused("apt-get update failed", "Post-Invoke")

    def test_an_empty_mirror_in_a_list_with_a_good_one_is_no_error(self) -> None:
        self.distribution("debian", "stable", {"site-library": "2"})
        (self.top / "mirrors.list").write_text(
            f"http://127.0.0.1:{self.port}/empty\tpriority:1\nhttp://127.0.0.1:{self.port}/debian\tpriority:2\n")
        self.add_source(f"mirror+file:{self.top}/mirrors.list", "stable")
        plan = self.task()
        self.assertEqual(plan.returncode, 0, plan)
        self.assertNotIn("unavailable", plan.stdout)

    def test_sources_behind_a_redirect(self) -> None:
        self.have(base_files="12")
        self.distribution("debian", "stable", {"base-files": "13"})
        self.add_source(f"http://127.0.0.1:{self.port}/debian", "stable")
        with open(self.top / "etc/sources.list", "a", encoding="utf-8") as sources:
            sources.write(f"deb http://127.0.0.1:{self.port}/moved/vendor stable main\n")
        plan = self.task()
        self.assertEqual(plan.returncode, 0, plan)
        self.assertIn(f"unavailable: http://127.0.0.1:{self.port}/moved/vendor stable (", plan.stdout)
        self.add_source(f"http://127.0.0.1:{self.port}/moved/debian", "stable-security")
        self.refused("stable-security")

    def test_no_updates_is_not_claimed_for_a_vendor_that_is_gone(self) -> None:
        self.source("site", {"site-library": "1"})
        self.sources(f"http://127.0.0.1:{self.port}/site", f"http://127.0.0.1:{self.port}/vendor")
        plan = self.task()
        self.assertEqual(plan.returncode, 101, plan)
        self.assertIn("no updates in the sources that could be read", plan.stdout)


if __name__ == "__main__":
    unittest.main()
