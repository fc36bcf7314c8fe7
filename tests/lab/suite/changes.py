"""Asks git which commit is tested, and what has changed since an earlier result."""
from __future__ import annotations

import functools
import subprocess
from typing import Optional, Sequence

from suite.catalogue import REPOSITORY


def tested_commit() -> str:
    """Returns the commit as the programs' version names it, such as "3baea0cb" or "3baea0cb.dirty"."""
    version = subprocess.run([REPOSITORY / "scripts/version"], capture_output=True, text=True, check=True).stdout
    return version.strip().partition("+")[2].removeprefix("g")


@functools.cache
def _changed_files(commit: str) -> Optional[list[str]]:
    """Returns None if this clone does not have the commit."""
    # Naming the directory lets root read another user's checkout, and without optional locks git does not write to it.
    done = subprocess.run(["git", "--no-optional-locks", "--git-dir=.git", "--work-tree=.", "-c",
                           "diff.autoRefreshIndex=false", "diff", "--numstat", "--no-renames", commit, "--"],
                          cwd=REPOSITORY, capture_output=True, text=True)
    return [line.split("\t", 2)[2] for line in done.stdout.splitlines()] if done.returncode == 0 else None


def touches(files: Sequence[str], paths: Sequence[str]) -> bool:
    return any(file == path or file.startswith(f"{path}/") for file in files for path in paths)


def has_changed(paths: Sequence[str], commit: str) -> bool:
    """Returns whether one of the files or folders differs from the commit. An unknown commit counts as a change."""
    files = _changed_files(commit.removesuffix(".dirty"))
    return files is None or touches(files, paths)
