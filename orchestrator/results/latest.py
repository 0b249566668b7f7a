"""Detection of runs that are newer than the target of ``logs/latest``."""

import re
from pathlib import Path
from typing import Final

_STAMP: Final = re.compile(r"\d{8}-\d{6}(?=-)")
_STORE_TRIAL: Final = "-try-kv-"
"""Marks the name of a run of ``try --kv``. Such a run has no verdict file and is never linked."""
_ACTIVITY: Final = re.compile(rb'"event":"(propose_received|commands_received|fault_applied)"')


def store_histories(run: Path) -> list[Path]:
    """Return the histories in the directory of a ``try --kv`` run, sorted by their parts' names."""
    return sorted(run.glob("kv.*/**/history.edn"))


def latest_run(link: Path) -> Path:
    """Return the newest run of ``try --kv`` if it began after the linked run, or else the link."""

    def age(folder: Path) -> tuple[str, float]:
        return _stamp(folder), folder.stat().st_mtime

    runs = [run for run in link.parent.glob(f"*{_STORE_TRIAL}*") if store_histories(run)]
    return max([link, *runs] if link.exists() else runs, key=age, default=link)


def newer_unfinished_run(link: Path) -> Path | None:
    """Return the newest run without a verdict that began no earlier than the linked run.

    If the link leads nowhere, every run counts as newer. Return ``None`` if there is no such run,
    or if ``link`` is not a ``latest`` symlink.
    """
    if link.name != "latest" or (link.exists() and not (link.is_symlink() and _stamp(link))):
        return None
    newer = [
        (_stamp(folder), folder)
        for folder in link.parent.glob("[!.]*/")
        if _stamp(folder) and not began_after(link, folder)
        if folder.resolve() != link.resolve() and not (folder / "verdict.json").exists()
        if _STORE_TRIAL not in folder.name
    ]
    return max(newer)[1] if newer else None


def began_after(run: Path, other: Path) -> bool:
    """Return whether a run exists, and began in a later second than another."""
    return run.exists() and _stamp(run) > _stamp(other)


def _stamp(run: Path) -> str:
    """Return the start time in a run's name, or an empty text if it has none."""
    stamp = _STAMP.search(run.resolve().name)
    return stamp[0] if stamp else ""


def is_idle(run: Path) -> bool:
    """Return whether an unfinished run has logged neither a client request nor a fault."""
    try:
        with (run / "events.jsonl").open("rb") as events:
            return not any(map(_ACTIVITY.search, events))
    except FileNotFoundError:
        return True
