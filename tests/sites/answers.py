"""What jettyfleet's client answered, and what a person reads in it."""
from __future__ import annotations

import dataclasses
import re
from typing import Optional, Sequence

from site_model import Cause, Question


@dataclasses.dataclass
class Answer:
    typed: str
    code: Optional[int]  # None: there was no end within the limit
    text: str

    def __str__(self) -> str:
        ending = "no end" if self.code is None else f"exit {self.code}"
        return f"$ {self.typed}\n{self.text.rstrip()}\n({ending})\n"


def advised(text: str) -> list[str]:
    found = re.findall(r"(?:'|run: )((?:pcs|jettyfleet|crm_\w+) [^'\n;]+)", text.replace("--why TEXT", "--why advised"))
    return [command for command in found if not re.search(r"\b[A-Z]{2,}\b|\.\.\.|<|…|--help|watch|show", command)]


def starts_an_operation(command: str) -> bool:
    return re.match(r"jettyfleet ((rollout|drill) start|deploy|patch|restart)\b", command) is not None


def true_causes(causes: Sequence[Cause], answer: Answer) -> list[tuple[Cause, str]]:
    """What an answer gives as its reason that this site does have, as its traits say; each with its line."""
    reasons = _reasons(answer)
    named = [(cause, [line for line in reasons if re.search(cause.pattern, line)]) for cause in causes]
    return [(cause, lines[0]) for cause, lines in named if lines]


def untrue(question: Question, answer: Answer, stopped_on: tuple[str, ...] = ()) -> str:
    """Empty if the answer is true of the site."""
    ignored = stopped_on if question.needs_running_jetty else ()
    lines = [line for line in answer.text.splitlines(keepends=True) if not line.lstrip().startswith(ignored)]
    found = re.search(question.pattern, "".join(lines))
    if bool(found) == question.is_true:
        return ""
    return f"{answer.typed} says '{found[0]}'" if found else f"{answer.typed} does not say '{question.pattern}'"


def _reasons(answer: Answer) -> list[str]:
    """The lines that tell a person what came of it."""
    lines = [" ".join(line.split()) for line in answer.text.splitlines() if line.strip()]
    telling = [line for line in lines if line.startswith(("result", "jettyfleet:")) or "gate closed" in line]
    return sorted(telling, key=lambda line: not line.startswith("result")) or lines[-2:]


def last_words(answer: Answer) -> str:
    return f"{answer.typed[:60]}: exit {answer.code}: {' | '.join(_reasons(answer)[:3])[:400]}"
