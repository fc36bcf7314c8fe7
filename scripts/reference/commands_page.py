"""Makes the reference of commands from the client's own help."""
from __future__ import annotations

import dataclasses
import pathlib
import re
import subprocess

HEAD = """# Commands

`scripts/print-reference` writes this page from the client's help. `jettyfleet help COMMAND` prints the same for one
command. [Permissions](access.md#permissions) says who may use which, and [Scripting](scripting.md) has the exit codes.

A `DURATION`, such as `90` (seconds), `500ms`, `2min`, `1m30s` or `1d`, is at most 24 hours, except in `node out --for`.
`--since`, `--until`, `--for`, `--task-limit`, `--budget-gap` and `--budget-p99` require a unit. For `--days` and
`--within`, a plain number means days. A description's `deploy` block changes the defaults of deployments, except
in waves. `jettyfleet-agent` has [commands of its own](install.md#the-agents-commands).
"""
# The help indents a name by two columns, and its explanation by thirty. A longer name has its explanation below it, and
# may itself have a blank just before that column: in a range or a list of choices, or before a range or REQUIRED.
ENTRY = re.compile(r"^  (\S.{0,26}?) +(?<=^.{30})(?!\[|REQUIRED|[- \d]*\]|[\w, -]*})"
                   r"(\S.*(?:\n {30}.*)*)|^  (\S.*)((?:\n {30}.*)*)", re.M)
# A name that is too long for one line continues after a comma in its list of choices, or with REQUIRED.
BREAK_IN_NAME = re.compile(r"(?<=,)\n  (?=\S)|\n  (?=REQUIRED$)", re.M)


@dataclasses.dataclass(frozen=True)
class Command:
    name: str
    summary: str
    help_text: str


def _entries(text: str) -> list[tuple[str, str]]:
    """Returns the name and the explanation of each option or subcommand."""
    return [((short or long).strip(), " ".join((beside or below).split()))
            for short, beside, long, below in ENTRY.findall(BREAK_IN_NAME.sub(" ", text))]


def _help(client: pathlib.Path, *words: str) -> str:
    return subprocess.check_output([client, *words], text=True, env={"HOME": "~"})


def _commands(client: pathlib.Path) -> list[Command]:
    """Leaves out those that only group others, such as `drill`."""
    names = re.findall(r"^([a-z][a-z -]*):$", _help(client, "--help-all"), re.M)
    commands = []
    for name in names:
        if not any(other.startswith(f"{name} ") for other in names):
            text = _help(client, "help", *name.split())
            commands.append(Command(name, " ".join(text.split("\nUsage:")[0].split()), text))
    return commands


def _cell(text: str) -> str:
    parts = text.replace("|", "\\|").split("`")
    return "`".join(part if number % 2 else re.sub(r"([*<_])", r"\\\1", part) for number, part in enumerate(parts))


def _option_rows(text: str) -> list[str]:
    rows = []
    for name, meaning in _entries(text.split("\nUsage:")[1]):
        if not name.startswith(("-h,", "--help-all")):
            shown = re.sub(r"U?INT:INT in \[(\d+) - (\d+)\]", r"\1..\2", name).replace("TEXT:", "").replace("UINT", "N")
            rows.append(f"| `{shown}` | {_cell(meaning)} |")
    return rows


def _table(rows: list[str]) -> str:
    return "\n".join(["", "| argument | meaning |", "|---|---|", *rows, ""]) if rows else ""


def page(client: pathlib.Path) -> str:
    commands = _commands(client)
    text = f"{HEAD}\n| command | what it does |\n|---|---|\n"
    for command in commands:
        text += f"| [`{command.name}`](#{command.name.replace(' ', '-')}) | {_cell(command.summary)} |\n"
    general = _help(client, "--help").split("\n\nEveryday commands:")[0]
    text += f"\n## Options of every command\n{_table(_option_rows(general))}"
    options = {command.name: set(_option_rows(command.help_text)) for command in commands}
    for command in commands:
        example, _, notes = command.help_text.split("\nExample: ")[1].split("\nExit status:")[0].partition("\n")
        rows = _option_rows(command.help_text)
        text += f"\n## {command.name}\n\n    {example}\n"
        larger = [name for name, others in options.items() if len(rows) > 20 and set(rows) < others]
        if larger:
            rows, notes = [], f"Its options are among those of [`{larger[0]}`](#{larger[0].replace(' ', '-')})."
        text += _table(rows) + (f"\n{' '.join(notes.split())}\n" if notes.strip() else "")
    return text
