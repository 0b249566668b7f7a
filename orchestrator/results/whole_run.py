"""The verdict of a whole run that is stored in several directories.

A long live run is split into parts, and a part's ``verdict.json`` covers only that part. Every
reader that shows such a verdict asks :class:`StoredRuns` for the verdict of the whole run.
That is the worst verdict of any part. Each part keeps the earlier parts' results in ``parts.json``,
so those may be deleted. A part whose result is kept nowhere counts as unknown.

This module reads stored results and checks nothing, so that listing the runs stays fast.
"""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any, Final, Self

from orchestrator.utils.json_io import compact, object_in
from orchestrator.utils.paths import LabPaths

PARTS_FILE: Final = "parts.json"
"""The results of a part and of all parts before it. They outlast the earlier directories."""

_VERDICTS: Final = ("ok", "unknown", "violated")
_EXIT_CODES: Final = (0, 3, 2, 1)
"""From best to worst: passed, unknown, not checked because of an error, failed."""
_NAME: Final = re.compile(
    r"(?P<first>\d{8}-\d{6}-live(-\d+)?)(-part-(?P<number>\d{1,5}))?(?P<joined>-joined)?"
)
_SAFETY: Final = {
    "ok": "Whole run: safety held.",
    "violated": "Whole run: safety was violated.",
    "unknown": "Whole run: safety is unknown.",
}
_MAX_LISTED_PARTS: Final = 10


def worst_verdict(verdicts: Iterable[str]) -> str:
    """Return the worst verdict, or ``ok`` if there is none."""
    return max(verdicts, key=_VERDICTS.index, default="ok")


def worst_exit_code(codes: Iterable[int]) -> int:
    """Return the exit code of a run, given those of its parts."""
    return max(codes, key=_EXIT_CODES.index)


@dataclass(frozen=True, slots=True)
class PartSafety:
    """The result of one part, or of the joined logs of several.

    Attributes:
        run: the name of its directory.
        note: why the result says less than a complete check would, if it does.
    """

    run: str
    verdict: str
    exit_code: int
    note: str = ""

    @classmethod
    def of_verdict(cls, run: str, verdict: Mapping[str, Any]) -> Self:
        """Return the result that the content of a ``verdict.json`` implies."""
        safety = verdict.get("verdict")
        if safety not in _VERDICTS:
            return cls(run, "unknown", 3, "it has no saved verdict")
        expectations = verdict.get("expectations")
        is_met = not isinstance(expectations, list) or all(
            isinstance(check, dict) and check.get("met") for check in expectations
        )
        conformance = verdict.get("conformance")
        departed = isinstance(conformance, dict) and conformance.get("verdict") == "departed"
        if safety == "violated" or departed or not is_met:
            return cls(run, safety, 1)
        return cls(run, safety, 0 if safety == "ok" else 3)

    @property
    def rank(self) -> tuple[int, int]:
        """A key that sorts results from best to worst."""
        return self.verdict == "violated", _EXIT_CODES.index(self.exit_code)

    @property
    def label(self) -> str:
        """The verdict, or ``failed`` if safety was not violated but another check did not pass."""
        return "failed" if self.exit_code == 1 and self.verdict != "violated" else self.verdict


@dataclass(frozen=True, slots=True)
class WholeRun:
    """The results of all parts of a run, oldest first. A missing part is ``unknown``.

    Attributes:
        logs: the directory that contains the parts.
    """

    logs: Path
    parts: tuple[PartSafety, ...]

    @property
    def verdict(self) -> str:
        """The worst verdict of any part."""
        return worst_verdict(part.verdict for part in self.parts)

    @property
    def exit_code(self) -> int:
        """The worst exit code of any part."""
        return worst_exit_code(part.exit_code for part in self.parts)

    def with_result(self, result: PartSafety) -> WholeRun:
        """Return a copy with the result of a new check of one part, if that is worse."""
        parts = {part.run: part for part in self.parts}
        if result.run not in parts or result.rank > parts[result.run].rank:
            parts[result.run] = result
        return replace(self, parts=tuple(parts.values()))

    def worst_folder(self) -> Path | None:
        """Return the directory of the first failed part, or else of the last of the worst parts."""
        kept = [part for part in self.parts if (self.logs / part.run / "run.json").is_file()]
        if not any(part.exit_code == 1 for part in kept):
            kept.reverse()
        return self.logs / max(kept, key=lambda part: part.rank).run if kept else None

    def sentence(self) -> str:
        """Return the verdict as a sentence."""
        return _SAFETY[self.verdict]

    def rows(self) -> list[str]:
        """Return a line for each part. Of many parts, only the worst are listed."""
        worst = sorted(self.parts, key=lambda part: part.rank, reverse=True)[:_MAX_LISTED_PARTS]
        rows = []
        for part in filter(worst.__contains__, self.parts):
            rows.append(f"  {part.label:<8}  {LabPaths.shown(self.logs / part.run)}")
            if part.note:
                rows.append(f"{'':12}({part.note})")
        if hidden_count := len(self.parts) - len(worst):
            rows.append(f"  and {hidden_count:,} more, none of them worse")
        return rows

    def as_json(self) -> dict[str, Any]:
        """Return the keys that are added to the verdict of one of the parts."""
        parts = [asdict(part) for part in self.parts]
        whole_run = {"verdict": self.verdict, "exit_code": self.exit_code, "parts": parts}
        return {"covers": "part", "whole_run": whole_run}


class StoredRuns:
    """The live runs in a directory, with their parts. Each run's results are read only once."""

    def __init__(self, logs: Path) -> None:
        self._logs = logs
        self._folders: dict[str, dict[str, Path]] = defaultdict(dict)
        self._whole_runs: dict[str, WholeRun | None] = {}
        for folder in logs.glob("*-live*"):
            if match := _NAME.fullmatch(folder.name):
                self._folders[match["first"]][folder.name] = folder

    def folders_of(self, run: str) -> list[Path]:
        """Return the existing directories of the live run with this part, oldest first."""
        match = _NAME.fullmatch(run)
        folders = self._folders[match["first"]] if match else {}
        return [folders[name] for name in sorted(folders, key=_position)]

    def whole_run(self, folder: Path) -> WholeRun | None:
        """Return the run that has this part, or ``None`` if the directory is a whole run."""
        name = run_name(folder)
        if not (match := _NAME.fullmatch(name)):
            return None
        first = match["first"]
        if name != folder.name:
            # The user has copied or renamed the directory.
            return self._read(first, self._folders[first] | {name: folder})
        if first not in self._whole_runs:
            self._whole_runs[first] = self._read(first, self._folders[first] | {name: folder})
        return self._whole_runs[first]

    def _read(self, first: str, folders: Mapping[str, Path]) -> WholeRun | None:
        names = sorted(folders, key=_position)
        count, _ = _position(names[-1])
        last = folders.get(_part_name(first, count))
        if last is not None and object_in(last / "run.json").get("next_part"):
            count += 1
        if count == 1:
            return None
        results = next(filter(None, (_saved_results(folders[name]) for name in names[::-1])), {})
        for name, folder in folders.items():
            # A part that could not be checked at the time may have been checked since.
            if name not in results or results[name].verdict == "unknown":
                own = PartSafety.of_verdict(name, object_in(folder / "verdict.json"))
                if name not in results or own.verdict == "violated":
                    results[name] = own
        for number in range(1, count + 1):
            name = _part_name(first, number)
            results.setdefault(name, PartSafety(name, "unknown", 3, "its directory is missing"))
        return WholeRun(self._logs, tuple(results[name] for name in sorted(results, key=_position)))


def whole_run_of(path: Path) -> WholeRun | None:
    """Return the run of several parts to which a directory or a log file belongs, if any."""
    if not path.exists():
        return None
    folder = path.resolve() if path.is_dir() else path.resolve().parent
    return StoredRuns(folder.parent).whole_run(folder)


def verdict_with_whole_run(folder: Path) -> bytes | None:
    """Return a part's ``verdict.json`` with the whole run's result, or ``None`` if it is no part."""
    whole_run = whole_run_of(folder)
    if whole_run is None or not (verdict := object_in(folder / "verdict.json")):
        return None
    return json.dumps(verdict | whole_run.as_json()).encode()


def run_name(folder: Path) -> str:
    """Return the name that a run gave its directory."""
    return str(object_in(folder / "run.json").get("run") or folder.name)


def save_results(folder: Path, outcomes: Iterable[Mapping[str, Any]]) -> None:
    """Write the results of the parts so far into the directory of the newest."""
    parts = [
        PartSafety(
            part["run"],
            part["verdict"],
            part["exit_code"],
            part.get("log_failure") or part.get("note", ""),
        )
        for part in outcomes
    ]
    (folder / PARTS_FILE).write_bytes(compact({"v": 1, "parts": list(map(asdict, parts))}) + b"\n")


def _saved_results(folder: Path) -> dict[str, PartSafety]:
    """Read a part's ``parts.json``. Return nothing if it is missing or malformed."""
    try:
        parts = [
            PartSafety(part["run"], part["verdict"], part["exit_code"], str(part["note"]))
            for part in object_in(folder / PARTS_FILE)["parts"]
        ]
        is_valid = all(
            _NAME.fullmatch(part.run)
            and part.verdict in _VERDICTS
            and part.exit_code in _EXIT_CODES
            for part in parts
        )
    except KeyError, TypeError:
        return {}
    return {part.run: part for part in parts} if is_valid else {}


def _part_name(first: str, number: int) -> str:
    return first if number == 1 else f"{first}-part-{number}"


def _position(name: str) -> tuple[int, bool]:
    """Return a part's number, and whether the name is that of its joined logs."""
    match = _NAME.fullmatch(name)
    assert match is not None, f"{name!r} must be the name of a part of a live run"
    return int(match["number"] or 1), bool(match["joined"])
