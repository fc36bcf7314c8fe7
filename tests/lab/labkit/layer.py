"""Layers above a root file system, each made once and kept under the cache; and Debian's packages for them."""
from __future__ import annotations

import hashlib
import pathlib
import shutil
import tempfile
from collections.abc import Callable, Sequence

from . import layout
from .progress import say
from .shell import run


def above(lower: str, name: str, recipe: bytes, change: Callable[[pathlib.Path], None]) -> str:
    """The layer and what it lies on, as overlays name them. `change` gets the mounted root; another `recipe` makes
    another layer. The caller keeps other labs from making the same one meanwhile."""
    layer = layout.CACHE / f"{name}-{hashlib.sha256(recipe + lower.encode()).hexdigest()[:12]}"
    if not layer.is_dir():
        say(f"root file system: layer {name}")
        _make(lower, layer, change)
    return f"{layer}:{lower}"


def _make(lower: str, layer: pathlib.Path, change: Callable[[pathlib.Path], None]) -> None:
    building = layer.with_name(f"{layer.name}.building")
    upper, work, root = (building / part for part in ("upper", "work", "root"))
    run("umount", str(root), check=False)  # of an attempt that was cut short
    shutil.rmtree(building, ignore_errors=True)
    for folder in (upper, work, root):
        folder.mkdir(parents=True)
    run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={lower},upperdir={upper},workdir={work}", str(root))
    try:
        change(root)
    finally:
        run("umount", str(root))
    upper.rename(layer)
    shutil.rmtree(building)


def in_root(root: pathlib.Path, script: str) -> None:
    """A shell's script in a root file system that is not booted."""
    run("unshare", "--mount", "--pid", "--fork", "chroot", str(root), "sh", "-e", timeout=900,
        text=f"mount -t proc proc /proc\n{script}")


class Archive:
    """Debian's archive as a root file system would see it. This machine's apt asks it: a lab's hosts never do."""

    def __init__(self, root: pathlib.Path) -> None:
        self._place = tempfile.TemporaryDirectory()
        place = pathlib.Path(self._place.name)
        (place / "lists/partial").mkdir(parents=True)
        self._options = [f"-o{option}" for option in (
            f"Dir::State::status={root}/var/lib/dpkg/status", f"Dir::State::lists={place}/lists",
            f"Dir::State::extended_states={place}/states", f"Dir::Etc::sourcelist={root}/etc/apt/sources.list",
            "Dir::Etc::sourceparts=-", f"Dir::Cache={place}", "APT::Sandbox::User=root", "Acquire::Languages=none")]
        run("apt-get", *self._options, "update", "--error-on=any")

    def versions(self, package: str) -> list[str]:
        """The newest first."""
        listed = run("apt-cache", *self._options, "madison", package).stdout
        return list(dict.fromkeys(line.split("|")[1].strip() for line in listed.splitlines()))

    def fetch(self, packages: Sequence[str], folder: pathlib.Path) -> None:
        """The packages, and those that they need and the root file system lacks, as files in `folder`."""
        (folder / "partial").mkdir(parents=True)
        run("apt-get", *self._options, f"-oDir::Cache::archives={folder}", "install", "--yes", "--download-only",
            "--no-install-recommends", *packages, timeout=900)
        (folder / "partial").rmdir()
        (folder / "lock").unlink()

    def install(self, packages: Sequence[str], root: pathlib.Path) -> None:
        """No service is started."""
        self.fetch(packages, root / "tmp/packages")
        in_root(root, """
            printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
            export DEBIAN_FRONTEND=noninteractive
            dpkg --force-unsafe-io --force-confold --install /tmp/packages/*.deb </dev/null
            rm -r /usr/sbin/policy-rc.d /tmp/packages""")


def fetched(lower: str, package: str) -> list[pathlib.Path]:
    """The files that install the newest version of a package on that root file system, for the lab's mirror."""
    place = above(lower, f"packages-{package}", b"", lambda root: Archive(root).fetch([package], root / "debs"))
    return sorted(pathlib.Path(place.split(":")[0], "debs").glob("*.deb"))
