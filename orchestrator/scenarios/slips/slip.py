"""The report of a slip: a part of a valid scenario that cannot do what its author meant."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Final

from paxos.limits import shortened
from paxos.scenario import Path as DataPath
from paxos.scenario.pattern import Is, Pattern

_MAX_LISTED_COUNT: Final = 16


@dataclass(frozen=True, slots=True)
class ScenarioWarning:
    """A part of a scenario that probably does not do what its author meant.

    Attributes:
        path: its place in the scenario. Steps are numbered with every ``repeat`` expanded, and a
            single pattern counts as a list of one.
        text: what was seen. It says what to write instead only if no correct file can get it.
        is_note: a correct file may have this too.
        is_error: a check could pass without being tested, so the run fails.
        check_index: the check that it is in, if any. The entries of ``expectations`` are counted
            first, then those of ``must_happen``.
        file, line: its place in the file, if that is known.
    """

    path: DataPath
    text: str
    is_note: bool = False
    file: str | None = None
    line: int | None = None
    is_error: bool = False
    check_index: int | None = None

    @property
    def level(self) -> str:
        """``error``, ``warning`` or ``note``."""
        if self.is_error:
            return "error"
        return "note" if self.is_note else "warning"

    def as_json(self) -> dict[str, Any]:
        """Return an entry of ``warnings`` in ``--json``."""
        return {"level": self.level, "file": self.file, "line": self.line, "text": self.text}

    @property
    def located_text(self) -> str:
        """The text, after the file and line if they are known."""
        place = ":".join(str(part) for part in (self.file, self.line) if part)
        return f"{place}: {self.text}" if place else self.text

    def __str__(self) -> str:
        return f"{self.level}: {self.located_text}"


def quoted(value: object) -> str:
    """Format a value from the file, so that a string looks different from a number."""
    return shortened(repr(value))


def listed(texts: Iterable[str]) -> str:
    """Format the first texts, each once."""
    distinct = list(dict.fromkeys(texts))
    shown = ", ".join(map(quoted, distinct[:_MAX_LISTED_COUNT]))
    more_count = len(distinct) - _MAX_LISTED_COUNT
    return f"{shown} and {more_count} more" if more_count > 0 else shown


def passes_unmatched(pattern: Pattern, path: str) -> bool:
    """Return whether a pattern is satisfied if no event has a field at this path."""
    condition = dict(pattern.conditions).get(path)
    return pattern.absent or (isinstance(condition, Is) and None in condition.values)


def failed_search(error: Exception) -> ScenarioWarning:
    """Return the error that replaces an exception, so that the run is still saved."""
    text = f"the patterns could not be checked, because of a bug in Paxos Lab: {error!r}"
    return ScenarioWarning((), text, is_error=True)
