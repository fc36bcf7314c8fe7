"""Follows the includes of nginx's configuration to an upstream's file of servers, or to a main directive."""
from __future__ import annotations

import glob
import os
import re

import driver_files
from driver_command import DriverError

MAX_FILES = 20000
STRING_OR_COMMENT = re.compile(r"""("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|(?<![^\s;{}])#.*""")
INCLUDE = re.compile(r"""(?<![^\s;{}])include\s+["']?([^;"'\n]+?)["']?\s*;""")
INNERMOST_BLOCK = re.compile(r"\{[^{}]*\}")


def main_context(configuration: str) -> str:
    """Returns the directives outside all blocks, with those of the files that are included there."""
    folder = glob.escape(os.path.dirname(configuration))
    paths, directives = [configuration], ""
    for path in paths:
        try:
            text = STRING_OR_COMMENT.sub(lambda found: re.sub("[{}]", "", found[1] or ""), driver_files.read(path))
        except (OSError, DriverError):
            continue  # The other files may still have the directive.
        blocks = 1
        while blocks:
            text, blocks = INNERMOST_BLOCK.subn(";", text)
        directives += text + "\n"
        included = {found for pattern in INCLUDE.findall(text) for found in glob.glob(os.path.join(folder, pattern))}
        paths += sorted(included.difference(paths))[:MAX_FILES - len(paths)]
    return directives


def chain(configuration: str, backend: str, servers: str) -> list[str]:
    """Returns the files that lead from `configuration` to `servers`, or none if the upstream does not include it."""
    # The upstream may contain a block, such as one of Lua.
    upstream = re.compile(rf"""\bupstream\s+["']?{re.escape(backend)}["']?\s*\{{((?:[^{{}}]|\{{[^{{}}]*\}})*)""")
    folder = glob.escape(os.path.dirname(configuration))

    def included(text: str) -> list[str]:
        return [path for pattern in INCLUDE.findall(text) for path in glob.glob(os.path.join(folder, pattern))]

    chains = [[configuration]]
    seen = {configuration}
    for files in chains:
        try:
            text = STRING_OR_COMMENT.sub(r"\1", driver_files.read(files[-1]))
        except (OSError, DriverError):
            continue  # Another file may still lead to the upstream.
        in_upstream = {os.path.realpath(path) for body in upstream.findall(text) for path in included(body)}
        if os.path.realpath(servers) in in_upstream:
            return [*files, servers]
        for path in included(text):
            if path not in seen and len(seen) < MAX_FILES:
                seen.add(path)
                chains.append([*files, path])
    return []
