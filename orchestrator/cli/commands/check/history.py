"""``paxos-lab check`` for a history of registers in Jepsen's format."""

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from orchestrator.console.spinner import showing_progress
from orchestrator.results.latest import store_histories
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.text_io import read_text
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.checker import OK, UNKNOWN, VIOLATED
from paxos.checker.multi.summary import counted
from paxos.checker.registers import History, Result, Violation, check_history
from paxos.checker.registers.edn import FormatError
from paxos.checker.registers.jepsen import from_edn
from paxos.checker.registers.story import value_text
from paxos.text import decode_text

_MAX_BYTES: Final = 64 << 20
_HEAD_BYTES: Final = 4096
_MAX_LISTED_KEY_COUNT: Final = 5
_EXIT_CODES: Final = {OK: 0, VIOLATED: 1, UNKNOWN: 3}
_PAGES: Final = (
    "A history is linearizable if each operation appears to take effect at one instant between "
    "its call and its reply. For the rest of this report, see docs/reference/stored-formats.md."
)
_HISTORY_START: Final = re.compile(r"(?:[\s\[(]|;.*+)*+(?:#[\w.]+\s*)?\{\s*:")
"""The first map of a history. No line of JSON begins like this."""


def history_file(paths: Sequence[Path]) -> Path | None:
    """Return the history or ``try --kv`` run that the arguments name, or ``None`` for a log."""
    files = [path / "history.edn" if path.is_dir() else path for path in paths]
    history = next(filter(_is_history, files), None)
    history = history or next((p for p in paths if p.is_dir() and store_histories(p)), None)
    if history and len(paths) > 1:
        raise LabError(f"{history} is a history, which cannot be merged; check it alone")
    return history


def _is_history(path: Path) -> bool:
    # The reader of logs reports a path that is missing.
    with suppress(OSError):
        if path.is_file() and path.suffix == ".edn":
            return True
        if path.is_file():
            with path.open("rb") as file:
                return bool(_HISTORY_START.match(decode_text(file.read(_HEAD_BYTES), "replace")))
    return False


def check_history_file(path: Path, run_lines: Sequence[str], *, as_json: bool) -> int:
    """Check a history or each history of a run, print the result, and return the exit code.

    Args:
        run_lines: the line that names the run, if the user has not named it.
    """
    code = (_check_run if path.is_dir() else _check_file)(path, as_json=as_json)
    if not as_json:
        print("", *run_lines, *wrapped(typed(_PAGES), text_width()), sep="\n")
    return code


def _check_file(path: Path, *, as_json: bool) -> int:
    report = _checked(path, as_json=as_json)
    if not report["operation_count"]:
        raise LabError(f"{path} has no operations; give the history.edn of a finished run")
    if as_json:
        print(indented(report))
    else:
        _print(report)
    return _EXIT_CODES[report["verdict"]]


def _check_run(run: Path, *, as_json: bool) -> int:
    parts = {
        str(path.parent.relative_to(run)): _checked(path, as_json=as_json)
        for path in store_histories(run)
    }
    names = sorted(parts, key=lambda name: (VIOLATED, UNKNOWN, OK).index(parts[name]["verdict"]))
    worst_verdict = parts[names[0]]["verdict"]
    if as_json:
        *_, last_worst = (part for part in parts.values() if part["verdict"] == worst_verdict)
        print(indented(last_worst | {"parts": parts}))
    else:
        for name in names:
            _print(parts[name], f"{name}: ")
    return _EXIT_CODES[worst_verdict]


def _checked(path: Path, *, as_json: bool) -> dict[str, Any]:
    """Check one history, and return the result in the form of ``--json``."""
    with showing_progress("Checking the history ...", spinner_only=as_json):
        try:
            history = from_edn(read_text(path, _MAX_BYTES))
        except FormatError as error:
            raise LabError(f"{path}, {error}") from error
        result = check_history(history)
    verdict, sentence = _verdict(history, result)
    return _as_json(history, result) | {"verdict": verdict, "summary": sentence}


def _print(report: dict[str, Any], label: str = "") -> None:
    print(*wrapped(label + report["summary"], text_width()), sep="\n")
    if report["violation"]:
        print("", *(f"  {line}" for line in report["violation"]["lines"]), sep="\n")


def _verdict(history: History, result: Result) -> tuple[str, str]:
    if violation := result.violation:
        name = "" if violation.anomaly == "not linearizable" else f" ({violation.anomaly})"
        return VIOLATED, f"Not linearizable{name}: {violation.sentence}."
    if keys := result.unchecked_keys:
        listed = ", ".join(map(value_text, keys[:_MAX_LISTED_KEY_COUNT]))
        listed += ", ..." if len(keys) > _MAX_LISTED_KEY_COUNT else ""
        where = "" if keys == (None,) else f" on {counted(len(keys), 'key')} ({listed})"
        advice = "Record fewer concurrent or unanswered operations on each key."
        return UNKNOWN, f"Not checked: the search reached its limit{where}. {advice}"
    operations = history.operations
    observed_count = sum(op.has_seen or op.is_mismatch for op in operations)
    if not observed_count:
        return UNKNOWN, "Not checked: no read or cas has an answer that shows what a key held."
    key_count = len({op.key for op in operations})
    return OK, (
        f"Linearizable: {counted(len(operations), 'operation')} on {counted(key_count, 'key')}, "
        f"of which {observed_count:,} observed a key's state."
    )


def _as_json(history: History, result: Result) -> dict[str, Any]:
    return {
        "kind": "history",
        "operation_count": len(history.operations),
        "unchecked_keys": list(result.unchecked_keys),
        "violation": result.violation and _violation_json(result.violation),
    }


def _violation_json(violation: Violation) -> dict[str, Any]:
    names = ("process", "node", "f", "value", "expected", "status", "start", "end")
    return {
        "anomaly": violation.anomaly,
        "key": violation.key,
        "operations": [{name: getattr(x, name) for name in names} for x in violation.operations],
        "lines": list(violation.lines),
    }
