#!/usr/bin/env python3
"""Tests how run-tests orders, stops and counts its parts, and the compile cache. The scripts run in a copy, in which
stand-ins replace the programs that they call."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).absolute().parents[2]
PARTS = ["tests/lab/suite/summary.py", "scripts/lint", "scripts/build", "scripts/count-unit-tests", "scripts/package",
         "tests/page/page_test.py", "tests/balancers/conformance/run.py", "tests/lab/suite/run.py"]
OUTPUT = {"scripts/count-unit-tests": "SKIPPED //a:b\nunit: 10 passed, 0 failed, 1 skipped",
          "tests/page/page_test.py": "3 passed, 0 failed",
          "tests/balancers/conformance/run.py": "conformance: 4 passed, 0 failed",
          "tests/lab/suite/host_checks.py": "host: 2 passed, 0 failed, 0 flaky",
          "tests/lab/suite/run.py": "FLAKY plain/a.test_b\nlab: 5 passed, 0 failed, 1 flaky"}


class Checkout(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts", self.root / "scripts")
        shutil.copy(ROOT / "run-tests", self.root)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def start(self, *argv):
        environment = os.environ | {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "HOME": str(self.root)}
        return subprocess.run(argv, cwd=self.root, env=environment, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=50)


class RunTestsTest(Checkout):
    def setUp(self):
        super().setUp()
        self.write("scripts/preflight.sh", 'preflight() { :; }\nhas_word() { [[ " ${*:2} " == *" $1 "* ]]; }\n')
        self.write("scripts/in-debian12", '#!/bin/sh\nexec "$@"\n')
        self.write("bin/id", "#!/bin/sh\necho 0\n")
        for name in (*PARTS, *OUTPUT, "scripts/install-packages", "scripts/bazel", "scripts/check-arrows",
                     "scripts/print-reference", "tests/docs/check_promises.py",
                     "tests/lab/lab", "bin/lintian"):
            self.stand_in(name, f"echo '{OUTPUT.get(name, '')}'")

    def stand_in(self, name, script):
        self.write(name, f'#!/bin/sh\necho "{name} $*" >>{self.root}/calls\n{script}\n')

    def calls(self, names=PARTS):
        lines = (self.root / "calls").read_text().splitlines()
        (self.root / "calls").unlink()
        return [line.strip() for line in lines if line.split()[0] in names]

    def test_the_totals_count_and_name_skipped_and_flaky_tests(self):
        done = self.start("./run-tests", "--all")
        self.assertEqual(done.returncode, 0, done)
        self.assertEqual(done.stdout.splitlines()[-4:],
                         ["SKIPPED //a:b", "FLAKY plain/a.test_b", "1 skipped, 1 flaky", "27 passed, 0 failed"])
        self.assertIn("--nocache_test_results", self.calls(["scripts/bazel"])[-1])

    def test_each_part_ends_the_run_when_it_fails(self):
        for number, name in enumerate(PARTS):
            self.stand_in(name, "exit 1")
            done = self.start("./run-tests", "--all")
            self.assertEqual([call.split()[0] for call in self.calls()], PARTS[:number + 1])
            self.assertEqual(done.returncode, 1, done)
            self.assertRegex(done.stdout, r" passed, 1 failed\n$")
            self.assertEqual(done.stdout.count("NOT RUN"), len(PARTS) - number - 1, done)
            self.stand_in(name, f"echo '{OUTPUT.get(name, '')}'")

    def test_a_finding_of_lintian_is_shown_and_ends_the_run(self):
        self.stand_in("bin/lintian", "echo 'W: jettyfleet: no-manual-page'; exit 2")
        done = self.start("./run-tests", "--all")
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stdout, r"(?s)no-manual-page.*NOT RUN lab tests.* passed, 1 failed\n$")

    def test_a_promise_that_has_lost_its_test_ends_the_run(self):
        self.stand_in("tests/docs/check_promises.py", "exit 1")
        done = self.start("./run-tests", "--all")
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stdout, r"(?s)NOT RUN lint.* passed, 1 failed\n$")

    def test_a_failure_of_bazel_counts_although_its_reports_are_good(self):
        self.stand_in("scripts/bazel", "exit 1")
        self.assertEqual(self.start("./run-tests").returncode, 1)

    def test_the_deadline_stops_a_part_that_hangs(self):
        with open(self.root / "scripts/common.sh", "a", encoding="utf-8") as common:
            common.write("started_at=$((started_at - 55))\n")
        self.stand_in("scripts/build", "exec sleep 100")
        done = self.start("./run-tests", "--deadline", "1")
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stdout, "deadline .* build\nNOT RUN unit tests\n")

    def test_a_slice_goes_on_to_the_labs_after_a_failed_check(self):
        slow = ["tests/lab/suite/host_checks.py", "tests/lab/suite/run.py"]
        self.stand_in(slow[0], "echo 'host: 1 passed, 1 failed, 0 flaky'; exit 1")
        done = self.start("./run-tests", "--slice", "20")
        self.assertEqual(self.calls(slow), [f"{slow[0]} --slice 5", f"{slow[1]} --slice 20"])
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "8 passed, 1 failed"))

    def test_bad_options_run_nothing(self):
        for options in ("--slice", "--slice 0", "--slice 2x", "--all --slice 5", "--slice 5 --sites 5", "--quick"):
            done = self.start("./run-tests", *options.split())
            self.assertEqual((done.returncode, done.stderr.count("\n")), (1, 1), done)
        self.assertFalse((self.root / "calls").exists())


class CountUnitTestsTest(Checkout):
    def bazel_knows(self, rules):
        self.write("query.xml", f'<?xml version="1.1" encoding="UTF-8" standalone="no"?>\n<query>{rules}</query>')
        self.write("bin/bazel", "#!/bin/sh\ncat query.xml\n")

    def test_every_shard_counts_and_a_report_from_before_the_sharding_does_not(self):
        self.bazel_knows('<rule name="//a:cc"><int name="shard_count" value="3"/></rule>')
        for folder in ("cc", "cc/shard_1_of_3", "cc/shard_3_of_3", "cc/shard_2_of_2"):
            self.write(f"bazel-testlogs/a/{folder}/test.xml", '<testsuites><testcase name="One"/></testsuites>')
            self.write(f"bazel-testlogs/a/{folder}/test.log", "")
        done = self.start("scripts/count-unit-tests")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "unit: 2 passed, 1 failed, 0 skipped"))
        self.assertIn("shard_2_of_3", done.stdout)

    def test_skipped_tests_do_not_count_as_passed(self):
        self.bazel_knows('<rule name="//a:cc"/><rule name="//a:python"/><rule name="//a:crashed"/>')
        self.write("bazel-testlogs/a/cc/test.xml",
                   '<testsuites><testcase name="One"/><testcase name="Two"><skipped/></testcase>'
                   '<testcase name="DISABLED_Three" status="notrun"/></testsuites>')
        self.write("bazel-testlogs/a/cc/test.log", "")
        self.write("bazel-testlogs/a/python/test.xml", '<testsuites><testcase name="a/python"/></testsuites>')
        self.write("bazel-testlogs/a/python/test.log", "..sss\n---\nRan 5 tests in 0.001s\n\nOK (skipped=3)\n")
        done = self.start("scripts/count-unit-tests")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "unit: 3 passed, 1 failed, 5 skipped"))
        self.assertIn("SKIPPED //a:cc Two\n", done.stdout)


class CompileCacheTest(Checkout):
    def setUp(self):
        super().setUp()
        self.write("debian/control", (ROOT / "debian/control").read_text())

    def settings(self, installed, compiler="16.2.0"):
        self.write("bin/g++", f"#!/bin/sh\necho {compiler}\n")
        self.write("installed", installed)
        self.write("bin/dpkg-query", '#!/bin/sh\nfor name; do grep -e "^$name " installed; done\n')
        self.assertEqual(self.start("scripts/compile-cache").returncode, 0)
        return (self.root / ".bazelrc.cache").read_text()

    def test_the_key_changes_with_the_compiler_and_the_libraries_only(self):
        installed = "libc6-dev 2.36-14\nlibgrpc-dev 1.51.1-3\ngit 2.39\n"
        first = self.settings(installed)
        self.assertIn(f'--disk_cache="{self.root}/.cache/', first)
        self.assertEqual(self.settings(installed.replace("2.39", "2.40")), first)
        self.assertNotEqual(self.settings(installed.replace("-14", "-15")), first)
        self.assertNotEqual(self.settings(installed.replace("-3", "-4")), first)
        self.assertNotEqual(self.settings(installed, compiler="16.3.0"), first)

    def test_the_least_recently_used_entries_go_and_other_files_stay(self):
        entries = [self.write(f"my cache/cas/{digit * 64}", "x" * 400_000) for digit in "abc"]
        other = self.write("my cache/notes", "x" * 2_000_000)
        for path, used in zip((*entries, other), (3000, 1000, 2000, 1)):
            os.utime(path, (used, 1))
        self.assertEqual(self.start("scripts/compile-cache", str(self.root / "my cache"), "1").returncode, 0)
        self.assertEqual([path.exists() for path in (*entries, other)], [True, False, True, True])

    def test_an_old_entry_that_every_build_reads_stays(self):
        prune = ("scripts/compile-cache", str(self.root / "cache"), "1")
        entries = []
        for digit in "abc":
            entries.append(self.write(f"cache/cas/{digit * 64}", "x" * 400_000))
            time.sleep(0.05)  # File times advance in ticks.
            entries[0].read_bytes()
            self.assertEqual(self.start(*prune).returncode, 0)
        self.assertEqual([path.exists() for path in entries], [True, False, True])


if __name__ == "__main__":
    unittest.main()
