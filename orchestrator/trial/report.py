"""What came of a trial, part by part: for people, as JSON, and as JUnit for a course."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final
from xml.etree import ElementTree as ET

from orchestrator.utils.paths import Places
from orchestrator.utils.wrapping import wrapped
from paxos.events.rules import rule_label


class Outcome(enum.StrEnum):
    """How a part ended; only the first is a pass."""

    KEPT = "kept"
    BROKEN = "broken"
    NOT_JUDGED = "not judged"
    OUT_OF_TIME = "out of time"
    UNUSABLE = "unusable"
    """The program does not start, or ended by itself: no rule is broken, and none is kept."""


_WORDS: Final = {
    Outcome.KEPT: "passed",
    Outcome.BROKEN: "FAILED",
    Outcome.NOT_JUDGED: "not checked",
    Outcome.OUT_OF_TIME: "timed out",
    Outcome.UNUSABLE: "error",
}
"""The terminal's word for each outcome. JSON and JUnit use the enumeration's values."""

_ENDS: Final = {
    Outcome.BROKEN: (1, "Failed."),
    Outcome.UNUSABLE: (2, "Error: the test could not run to its end, so there is no verdict."),
    Outcome.OUT_OF_TIME: (3, "No verdict: the test timed out. Use --time to raise the limit."),
    Outcome.KEPT: (0, "Passed"),
    Outcome.NOT_JUDGED: (3, "No verdict: no part could be checked."),
}
"""Exit code and last row of a trial; the first outcome that any part has is that of all."""


@dataclass(frozen=True)
class Result:
    """What came of one part.

    Attributes:
        detail: a few words for its row: what was tried, or why nothing was.
        rule: the one that is broken, as ``R2``.
        sentence: what went wrong.
        story: the steps that lead there, without numbers; a tab parts a step from its answer.
        run: a folder for the page and for ``check``.
        output: the end of what the program printed, where that may tell why.
    """

    outcome: Outcome
    detail: str = ""
    rule: str | None = None
    sentence: str = ""
    story: Sequence[str] = ()
    run: Path | None = None
    output: str = ""

    def row(self, name: str, width: int) -> str:
        """Its row in the table of parts."""
        detail = ": ".join(filter(None, (rule_label(self.rule or ""), self.detail)))
        head = f" {name:<21} {_WORDS[self.outcome]:<12}"
        return "\n".join(wrapped(detail, width, head, " " * len(head))) or head.rstrip()

    def told(self, width: int) -> list[str]:
        """The rows that tell what went wrong."""
        rows = wrapped(self.sentence, width)
        steps = [step.partition("\t") for step in self.story]
        column = max((len(step) for step, tab, _ in steps if tab), default=0)
        for number, (step, tab, answer) in enumerate(steps, 1):
            head = f"{number:>3}. " + (f"{step:<{column}}   " if tab else "")
            rows += wrapped(answer or step, width, head, " " * len(head))
        if self.output:
            rows += ["Last output of the program:", *(f"  | {r}" for r in self.output.split("\n"))]
        if self.run and rows:
            rows += [
                "Run directory, for `paxos-lab web` and `paxos-lab check`:",
                f"  {Places.shown(self.run)}",
            ]
        return rows


@dataclass(frozen=True)
class Report:
    """All parts of a trial.

    Attributes:
        judged_as: ``acceptor``, ``node``, ``class``; ``nothing`` where it never answered.
        results: by the names of the parts, which a course may rely on.
        required: the parts without which the whole is not kept.
    """

    judged_as: str
    results: dict[str, Result]
    required: frozenset[str] = frozenset()

    @property
    def missed(self) -> list[str]:
        """The required parts that are not kept."""
        kept = {name for name, result in self.results.items() if result.outcome is Outcome.KEPT}
        return sorted(self.required - kept)

    @property
    def outcome(self) -> Outcome:
        """That of the whole."""
        found = {result.outcome for result in self.results.values()}
        if self.missed:
            found.discard(Outcome.KEPT)
        return next((outcome for outcome in _ENDS if outcome in found), Outcome.NOT_JUDGED)

    @property
    def exit_code(self) -> int:
        """0 kept, 1 broken, 2 unusable, 3 no verdict."""
        return _ENDS[self.outcome][0]

    def ending(self, width: int) -> str:
        """What follows the table: the story of the first failure, and the verdict."""
        alike = [result for result in self.results.values() if result.outcome is self.outcome]
        rows = next(filter(None, (result.told(width) for result in alike)), [])
        last = _ENDS[self.outcome][1]
        if self.outcome is Outcome.KEPT:
            left = len(self.results) - len(alike)
            last += ", as an acceptor only" if self.judged_as == "acceptor" else ""
            last += f": {len(alike)} of {len(self.results)} parts"
            last += f"; {left} not checked." if left else "."
        elif self.outcome is Outcome.NOT_JUDGED and self.missed:
            last = f"No verdict: required parts were not checked: {', '.join(self.missed)}."
        return "\n".join(["", *(rows and [*rows, ""]), *wrapped(last, width)])

    def as_json(self) -> dict[str, Any]:
        """For a program; every part has every field."""
        parts = [
            {
                "name": name,
                **vars(result),
                "story": [step.replace("\t", ": ") for step in result.story],
                "run": result.run and str(result.run),
            }
            for name, result in self.results.items()
        ]
        return {
            "judged_as": self.judged_as,
            "outcome": self.outcome,
            "exit_code": self.exit_code,
            "parts": parts,
        }

    def as_junit(self, width: int) -> bytes:
        """A test case for each part; only one that is kept has no child.

        One that is not judged is skipped if the whole is kept, and else an error.
        """
        suite = ET.Element("testsuite", name="paxos-lab try", tests=str(len(self.results)))
        about = ET.SubElement(suite, "properties")
        ET.SubElement(about, "property", name="judged_as", value=self.judged_as)
        tags = {Outcome.BROKEN: "failure", Outcome.NOT_JUDGED: "skipped"}
        for name, result in self.results.items():
            case = ET.SubElement(suite, "testcase", classname=name.partition(".")[0], name=name)
            if result.outcome is not Outcome.KEPT:
                tag = tags.get(result.outcome, "error")
                # Many graders count what is skipped as passed.
                if tag == "skipped" and self.exit_code:
                    tag = "error"
                why = ET.SubElement(case, tag)
                why.set("type", result.rule or result.outcome.value)
                why.set("message", printable(result.sentence or result.detail))
                why.text = printable("\n".join(result.told(width)))
        for count, tag in {"failures": "failure", "errors": "error", "skipped": "skipped"}.items():
            suite.set(count, str(len(suite.findall(f"testcase/{tag}"))))
        ET.indent(suite)
        return bytes(ET.tostring(suite, encoding="utf-8", xml_declaration=True)) + b"\n"


def printable(text: str) -> str:
    """Neither XML nor a terminal can take every sign that a program can send."""
    return "".join(sign if sign.isprintable() or sign == "\n" else "?" for sign in text)
