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


def true_causes(causes: Sequence[Cause], answer: Answer) -> list[tuple[Cause, str]]:
    """What an answer names that this site does have, as its traits say; each with the line that names it."""
    named = [(cause, re.search(f".*({cause.pattern}).*", answer.text)) for cause in causes]
    return [(cause, " ".join(line[0].split())) for cause, line in named if line]


def untrue(question: Question, answer: Answer) -> str:
    """Empty if the answer is true of the site."""
    found = re.search(question.pattern, answer.text)
    if bool(found) == question.is_true:
        return ""
    return f"{answer.typed} says '{found[0]}'" if found else f"{answer.typed} does not say '{question.pattern}'"


def last_words(answer: Answer) -> str:
    """The lines that tell a person what came of it."""
    lines = [" ".join(line.split()) for line in answer.text.splitlines() if line.strip()]
    telling = [line for line in lines if line.startswith(("result", "jettyfleet:")) or "gate closed" in line]
    return f"{answer.typed[:60]}: exit {answer.code}: {' | '.join((telling or lines[-2:])[:3])[:400]}"
