"""Detection of a run that is newer than the target of ``logs/latest``."""

import re
from pathlib import Path
from typing import Final

_STAMP: Final = re.compile(r"\d{8}-\d{6}(?=-)")


def newer_unfinished_run(link: Path) -> Path | None:
    """Return the newest run without a verdict that began no earlier than the linked run.

    Return ``None`` if there is no such run, or if ``link`` is not a ``latest`` symlink.
    """
    if link.name != "latest" or not (link.is_symlink() and link.is_dir()):
        return None
    target = link.resolve()
    begun = _STAMP.search(target.name)
    newer = [
        (stamp[0], folder)
        for folder in link.parent.iterdir()
        if begun and (stamp := _STAMP.search(folder.name)) and stamp[0] >= begun[0]
        if folder.name != target.name and folder.is_dir() and not (folder / "verdict.json").exists()
    ]
    return max(newer)[1] if newer else None
