"""The mark on a run directory whose log ends early, because it could not be written.

Such a log looks like that of a shorter run. The mark is an empty file, which fits on a full disk.
"""

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from paxos.checker import Verdict

_MARK: Final = "truncated"
_REASON: Final = "the run went on after the last event that could be written to its log"


def mark_truncated(folder: Path) -> None:
    """Mark a run directory, if that is still possible."""
    with contextlib.suppress(OSError):
        (folder / _MARK).touch()


def is_truncated(folder: Path) -> bool:
    """Return whether a run directory is marked."""
    return (folder / _MARK).is_file()


def as_truncated(verdict: Verdict) -> Verdict:
    """Return the verdict on a whole run, given that on its beginning. Only violations remain."""
    # `paxos-lab runs` does not need the checker.
    from paxos.checker import OK, UNKNOWN  # noqa: PLC0415
    from paxos.checker.gaps import Uncertainty  # noqa: PLC0415

    return replace(
        verdict,
        verdict=UNKNOWN if verdict.verdict == OK else verdict.verdict,
        rules={
            name: replace(rule, verdict=UNKNOWN) if rule.verdict == OK else rule
            for name, rule in verdict.rules.items()
        },
        unknown=(Uncertainty(tuple(verdict.rules), _REASON), *verdict.unknown),
    )
