"""The report of a trial (one run of ``paxos-lab try``), as terminal text, JSON or JUnit XML."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final
from xml.etree import ElementTree as ET

from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped
from paxos.events.rules import rule_label
from paxos.grading.rule_check import FailedCall


class Outcome(enum.StrEnum):
    """The outcome of one part (one test) of a trial. Only ``KEPT`` is a pass."""

    KEPT = "kept"
    BROKEN = "broken"
    NOT_CHECKED = "not judged"
    OUT_OF_TIME = "out of time"
    UNUSABLE = "unusable"
    """The program did not start or exited unexpectedly, so it neither passed nor failed."""


EXERCISE_MISSING: Final = "an exercise is missing"
"""The ``detail`` of a part that needs an exercise which has no answer."""

_LABELS: Final = {
    Outcome.KEPT: "passed",
    Outcome.BROKEN: "FAILED",
    Outcome.NOT_CHECKED: "not checked",
    Outcome.OUT_OF_TIME: "timed out",
    Outcome.UNUSABLE: "error",
}
"""The terminal's word for each outcome. JSON and JUnit use the enumeration's values."""

_VERDICTS: Final = {
    Outcome.BROKEN: (1, "Failed."),
    Outcome.UNUSABLE: (2, "Error: the test could not run to its end, so there is no verdict."),
    Outcome.OUT_OF_TIME: (3, "No verdict: the test timed out. Use --time to raise the limit."),
    Outcome.KEPT: (0, "Passed"),
    Outcome.NOT_CHECKED: (3, "No verdict: no part could be checked."),
}
"""The exit code and last line for each outcome of a trial.

The entries are in order of precedence. If the parts have different outcomes, the trial gets the
one that is listed first here.
"""


@dataclass(frozen=True)
class PartResult:
    """The result of one part.

    Attributes:
        detail: a few words for the results table: what was tested, or why the part was skipped.
        rule: the violated rule, such as ``R2``.
        sentence: what went wrong.
        story: the steps that led to the failure, one string each. The report numbers them when
            it prints them. In a step that has a request and a reply, a tab separates the two.
        run: the run directory, for the web UI and for ``check``.
        output: an excerpt of the program's output, if it may explain the failure.
        hint: what the user could do next.
        output_file: the file with the program's complete output.
        call: the smallest call in which a Python class breaks a rule. It is shown in place of
            ``sentence``.
    """

    outcome: Outcome
    detail: str = ""
    rule: str | None = None
    sentence: str = ""
    story: Sequence[str] = ()
    run: Path | None = None
    output: str = ""
    hint: str = ""
    output_file: Path | None = None
    call: FailedCall | None = field(default=None, kw_only=True)

    @property
    def lacks_answer(self) -> bool:
        """Whether the only problem is an exercise that is not answered."""
        return self.detail == EXERCISE_MISSING

    @property
    def _label(self) -> str:
        return _LABELS[self.outcome]

    @property
    def _junit_type(self) -> str:
        return self.rule or self.outcome.value

    def row(self, name: str, width: int) -> str:
        """Format the part's row in the table of parts."""
        head = f" {name:<20} {self._label:<13}"
        return "\n".join(wrapped(_reason(self), width, head, " " * len(head))) or head.rstrip()

    def explanation_rows(self, width: int) -> list[str]:
        """Return the lines that explain what went wrong."""
        lines = wrapped(self.sentence, width)
        if self.call:
            lines = printable(self.call.text()).split("\n")
        steps = [step.partition("\t") for step in self.story]
        column = max((len(step) for step, tab, _ in steps if tab), default=0)
        for number, (step, tab, answer) in enumerate(steps, 1):
            head = f"{number:>3}. " + (f"{step:<{column}}   " if tab else "")
            first, *others = (answer or step).split("\n")
            indent = " " * len(head)
            lines += wrapped(first, width, head, indent)
            lines += [
                row
                for text in others
                for row in wrapped(text, width, indent + "  ", indent + "    ")
            ]
        lines += [row for text in self.hint.split("\n") for row in wrapped(text, width)]
        if self.output:
            lines += ["Output of the program:", *(f"  | {r}" for r in self.output.split("\n"))]
        if self.output_file:
            lines += ["Complete output:", f"  {LabPaths.shown(self.output_file)}"]
        if self.run and lines:
            lines += _run_rows(self.run)
        return lines


def _run_rows(run: Path) -> list[str]:
    return ["Run directory, for `paxos-lab web` and `paxos-lab check`:", f"  {LabPaths.shown(run)}"]


def _reason(result: PartResult) -> str:
    return ": ".join(filter(None, (rule_label(result.rule or ""), result.detail)))


@dataclass(frozen=True)
class Report:
    """The results of all parts of a trial.

    Attributes:
        checked_as: what the program was tested as: ``acceptor``, ``node``, ``class`` or ``kv``.
            It is ``nothing`` if the program never answered.
        results: the result of each part, by name. Grading scripts may rely on these names.
        required: the parts that must pass for the trial to pass.
        restarts: false if ``--no-restarts`` was given, so that durability was not checked.
        times_s: how long each part took, by name.
        seed: the seed of the random faults. It is ``None`` for an acceptor and for classes.
    """

    checked_as: str
    results: dict[str, PartResult]
    required: frozenset[str] = frozenset()
    restarts: bool = True
    times_s: dict[str, float] = field(default_factory=dict)
    seed: int | None = None

    @property
    def missed(self) -> list[str]:
        """The required parts that did not pass."""
        passed = {name for name, result in self.results.items() if result.outcome is Outcome.KEPT}
        return sorted(self.required - passed)

    @property
    def outcome(self) -> Outcome:
        """The outcome of the trial."""
        outcomes = {result.outcome for result in self.results.values()}
        if self.missed:
            outcomes.discard(Outcome.KEPT)
        return next((outcome for outcome in _VERDICTS if outcome in outcomes), Outcome.NOT_CHECKED)

    @property
    def exit_code(self) -> int:
        """The exit code: 0 passed, 1 failed, 2 error, 3 no verdict."""
        return _VERDICTS[self.outcome][0]

    def ending(self, width: int) -> str:
        """Format the text below the table: the steps to each failure, and the verdict."""
        decisive = [result for result in self.results.values() if result.outcome is self.outcome]
        if self.checked_as == "nothing" and decisive and not decisive[0].output:
            return f"Error: {decisive[0].sentence}"
        lines = self._several_failures(width) or next(
            filter(None, (self._explanation(result, width) for result in decisive)), []
        )
        if self.checked_as == "class" and not lines:
            lines = [row for r in self.results.values() if r.run for row in _run_rows(r.run)]
        verdict = _VERDICTS[self.outcome][1]
        if self.outcome is Outcome.KEPT:
            unchecked_count = len(self.results) - len(decisive)
            verdict += ", as an acceptor only" if self.checked_as == "acceptor" else ""
            verdict += f": {len(decisive)} of {len(self.results)} parts"
            verdict += f"; {unchecked_count} not checked." if unchecked_count else "."
        elif self.outcome is Outcome.NOT_CHECKED and self.missed:
            verdict = f"No verdict: required parts were not checked: {', '.join(self.missed)}."
        elif self.outcome is Outcome.NOT_CHECKED and len(decisive) < len(self.results):
            verdict = "No verdict: some parts could not be checked."
        elif decisive and all(result.lacks_answer for result in decisive):
            verdict = "No verdict: an exercise has no answer yet."
        elif any(result.detail == "endless loop" for result in decisive):
            verdict = "No verdict: the code has an endless loop."
        if not self.restarts:
            verdict += " Durability was not checked, because of --no-restarts."
        summary = [row for text in (*self._gaps(), verdict) for row in wrapped(text, width)]
        return "\n".join(["", *(lines and [*lines, ""]), *summary])

    def _several_failures(self, width: int) -> list[str]:
        """Explain each failure and error under its part's name, unless they are all the same."""
        parts: dict[tuple[str, ...], list[str]] = {}
        for name, result in self.results.items():
            if self._is_explained(result):
                parts.setdefault(tuple(self._explanation(result, width)), []).append(name)
        lines = [
            row
            for explanation, names in parts.items()
            for row in ("", *wrapped(f"{', '.join(names)}:", width), *explanation)
        ]
        return lines[1:] if len(parts) > 1 else []

    def _explanation(self, result: PartResult, width: int) -> list[str]:
        return result.explanation_rows(width)

    def _is_explained(self, result: PartResult) -> bool:
        """Return whether a part's explanation is printed even beside that of another part."""
        return result.outcome in (Outcome.BROKEN, Outcome.UNUSABLE)

    def _gaps(self) -> list[str]:
        """List the parts that got no verdict. Return nothing if the trial failed or had an error."""
        if self.outcome in (Outcome.BROKEN, Outcome.UNUSABLE):
            return []
        groups: dict[str, list[str]] = {}
        for name, result in self.results.items():
            if result.outcome is Outcome.OUT_OF_TIME:
                groups.setdefault("Timed out", []).append(name)
            elif result.outcome is Outcome.NOT_CHECKED:
                why = " for lack of time (raise --time)" if result.detail == "no time left" else ""
                groups.setdefault(f"Not checked{why}", []).append(name)
        return [f"{heading}: {', '.join(names)}." for heading, names in groups.items()]

    def as_json(self) -> dict[str, Any]:
        """Return the report as JSON data. Every part has every field."""
        parts = [
            {
                "name": name,
                **vars(result),
                "story": [step.replace("\t", ": ") for step in result.story],
                "run": result.run and str(result.run),
                "output_file": result.output_file and str(result.output_file),
                "call": result.call and result.call.as_json(),
            }
            for name, result in self.results.items()
        ]
        return {
            "judged_as": self.checked_as,
            "outcome": self.outcome,
            "exit_code": self.exit_code,
            "restarts": self.restarts,
            "seed": self.seed,
            "parts": parts,
        }

    def as_junit(self, width: int) -> bytes:
        """Return JUnit XML with one test case per part.

        Every case that did not pass contains a ``failure``, ``error`` or ``skipped`` element.
        A part that was not checked gets a ``skipped`` element if the trial passed, and an
        ``error`` element otherwise. A case that passed is empty, and graders rely on that, so the
        suite's ``system-out`` says what those parts did and did not check.
        """
        suite = ET.Element("testsuite", name="paxos-lab try", tests=str(len(self.results)))
        suite.set("time", f"{sum(self.times_s.values()):.3f}")
        properties = ET.SubElement(suite, "properties")
        for name, value in self._junit_properties().items():
            ET.SubElement(properties, "property", name=name, value=printable(value))
        tags = {Outcome.BROKEN: "failure", Outcome.NOT_CHECKED: "skipped"}
        for name, result in self.results.items():
            case = ET.SubElement(suite, "testcase", classname=name.partition(".")[0], name=name)
            case.set("time", f"{self.times_s.get(name, 0):.3f}")
            if result.outcome is not Outcome.KEPT:
                tag = tags.get(result.outcome, "error")
                # Many grading tools count a skipped test as passed, so report an error instead.
                if tag == "skipped" and self.exit_code:
                    tag = "error"
                why = ET.SubElement(case, tag)
                why.set("type", result._junit_type)
                heading = ": ".join(filter(None, (result._label, _reason(result))))
                why.set("message", printable(result.sentence or result.detail or heading))
                # GitLab shows only the element's text, so the text must name the rule too.
                why.text = printable("\n".join([heading, *result.explanation_rows(width)]))
        if notes := [
            f"{name}: {result.detail}"
            for name, result in self.results.items()
            if result.outcome is Outcome.KEPT and result.detail
        ]:
            ET.SubElement(suite, "system-out").text = printable("\n".join(notes))
        for count, tag in {"failures": "failure", "errors": "error", "skipped": "skipped"}.items():
            suite.set(count, str(len(suite.findall(f"testcase/{tag}"))))
        ET.indent(suite)
        return bytes(ET.tostring(suite, encoding="utf-8", xml_declaration=True)) + b"\n"

    def _junit_properties(self) -> dict[str, str]:
        seed = {} if self.seed is None else {"seed": str(self.seed)}
        return {"judged_as": self.checked_as, "restarts": str(self.restarts).lower(), **seed}


def printable(text: str) -> str:
    """Replace unprintable characters, which could corrupt XML or control a terminal."""
    return "".join(
        character if character.isprintable() or character == "\n" else "?" for character in text
    )
