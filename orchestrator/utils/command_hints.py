"""Commands in sentences, as one types them here: `make up`, or `paxos-lab up` without a clone.

The code names them as in a clone, and what make has no words for as `paxos-lab …`.
"""

import re
from typing import Final

from orchestrator.utils.resources import IS_INSTALLED

_VALUE: Final = r"(?:'[^']*'|[^` ')])+"
_MAKE: Final = re.compile(rf"`make ([a-z0-9-]+)((?: [A-Z_]+={_VALUE})*)`")
_SETTING: Final = re.compile(rf"\b([A-Z_]+)=({_VALUE})")
_ALONE: Final = re.compile(r"\b(WORLD|FORCE)=(\w+)")
"""Settings that stand outside of a command, as in "(WORLD=local)"."""
_SWITCHES: Final = ("DISK_FAULTS", "FORCE")
"""Settings whose flag takes no value."""
_ARGUMENTS: Final = ("NODE", "RUN")
"""Settings that have no flag."""


def typed(text: str, *, installed: bool = IS_INSTALLED) -> str:
    """A text whose commands can be copied where the lab runs.

    Args:
        text: names commands in backquotes, as one types them in a clone.
        installed: whether there is no clone, and so no ``make``.
    """
    if installed:
        return _ALONE.sub(_flag, _MAKE.sub(_of_package, text))
    # There it is on nobody's PATH.
    return text.replace("`paxos-lab ", "`.venv/bin/paxos-lab ")


def command(text: str) -> str:
    """The same for a command that stands on a row of its own, without backquotes."""
    return typed(f"`{text}`").strip("`")


def _of_package(found: re.Match[str]) -> str:
    verb = found[1].replace("-", " ", 1) if found[1].startswith("scenario-") else found[1]
    return f"`paxos-lab {verb}{_SETTING.sub(_flag, found[2])}`"


def _flag(setting: re.Match[str]) -> str:
    name, value = setting.groups()
    flag = "--" + name.lower().replace("_", "-")
    return value if name in _ARGUMENTS else flag if name in _SWITCHES else f"{flag} {value}"
