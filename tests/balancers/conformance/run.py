#!/usr/bin/env python3
"""Sends one list of awkward traffic and one list of faults through each configuration that `route render` generates.

It needs root. Each load balancer runs with Debian's own main configuration, in a copy of the lab's root file system and
in a network that has only loopback. The last line is `N passed, N failed`.
"""
from __future__ import annotations

import argparse
import fcntl
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "lab"))
sys.dont_write_bytecode = True

from labkit import image, layer, layout, settings  # noqa: E402

# This maps each kind to the directory that the manual names for --out.
FOLDERS = {"haproxy": "/", "nginx": "/etc/nginx", "apache": "/etc/apache2"}
PACKAGES = ["nginx", "apache2"]
DESCRIPTION = """apiVersion: jettyfleet/v1
kind: Cluster
cluster: blue
resources: [{{name: jetty, unit: jetty9, health: {{port: 8080, path: /health}}}}]
addresses: {{node-01: 127.0.0.11, node-02: 127.0.0.12, node-03: 127.0.0.13}}
load_balancers:
  - {{host: lb-01, driver: {kind}, resource: jetty, backend: jetty,
     servers: {{node-01: node-01, node-02: node-02, node-03: node-03}}}}
"""
# The arguments are the layers, a scratch folder, this folder, the kind, and the kind's directory.
ENTER = """mount -t tmpfs tmpfs "$2/overlay" && cd "$2/overlay" && mkdir upper work root
mount -t overlay overlay -o "lowerdir=$1,upperdir=upper,workdir=work" root
mount -t proc proc root/proc && mount --bind /dev root/dev && ip link set lo up
cp -r "$3" root/conformance && cp -r --preserve=mode "$2/rendered/." "root$5"
exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot root python3 -B -u /conformance/suite.py "$4"
"""


def layers() -> str:
    lower = str(image.make(settings.Settings()))
    with open(layout.CACHE / "web-servers.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return layer.above(lower, "web-servers", " ".join(PACKAGES).encode(),
                           lambda root: layer.Archive(root).install(PACKAGES, root))


def start(kind: str, scratch: pathlib.Path, lower: str, arguments: argparse.Namespace) -> subprocess.Popen[str]:
    (scratch / "overlay").mkdir(parents=True)
    subprocess.run([arguments.client, "route", "render", kind, "-f", "-", "--out", scratch / "rendered"], check=True,
                   input=DESCRIPTION.format(kind=kind), text=True, stdout=subprocess.DEVNULL)
    return subprocess.Popen(["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "sh", "-ec", ENTER, "sh",
                             lower, scratch, HERE, kind, FOLDERS[kind]],
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", choices=list(FOLDERS), help="this load balancer; may be repeated")
    parser.add_argument("--client", default=layout.REPOSITORY / "bazel-bin/client/jettyfleet",
                        help="the program that renders the configurations")
    arguments = parser.parse_args()
    lower = layers()
    passed = failed = 0
    with tempfile.TemporaryDirectory() as scratch:
        suites = [start(kind, pathlib.Path(scratch, kind), lower, arguments) for kind in arguments.only or FOLDERS]
        for suite in suites:
            printed = suite.communicate(timeout=600)[0]
            print(printed, end="")
            passed += printed.count("  PASS  ") + printed.count("  LIMIT  ")
            failed += printed.count("  FAIL  ") + (suite.returncode != 0)
    print(f"conformance: {passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
