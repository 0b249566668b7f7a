"""Rewriting of commands in messages: `make up` in a clone, `paxos-lab up` when installed.

Messages in the source use the `make` form, or `paxos-lab …` if there is no make target. In the
``lab`` container they become Compose commands. ``_cluster_hints`` builds the commands that depend
on a cluster's world, size and protocol.

An option without a command, as in "add PROTOCOL=multi", belongs to the command that the user has
just typed. So it remains a make variable only if make started this process.
"""

import os
import re
from typing import Final

from orchestrator.utils import _container
from orchestrator.utils._manual import with_manual_paths
from orchestrator.utils.resources import IS_INSTALLED

_VALUE: Final = r"(?:'[^']*'|[^` ')])+"
_MAKE: Final = re.compile(rf"`make ([a-z0-9-]+)((?: [A-Z_]+={_VALUE})*)`")
_SETTING: Final = re.compile(rf"\b([A-Z_]+)=({_VALUE})")
_OPTIONS: Final = "CLASSES|FORCE|INSTANCE|LAST|OUT|PROTOCOL|SEEDS?|WHY|WORLD"
"""The make variables that messages suggest without a command, as in "(WORLD=local)"."""
_COMMAND_OR_OPTION: Final = re.compile(
    rf"`[^`]*`|\bmake \S+(?: [A-Z_]+={_VALUE})+|(?<![^\s(])(?P<option>(?:{_OPTIONS})=\w+)"
)
"""Matches commands too, so that the variables inside them are not taken for options."""
_SWITCHES: Final = ("DISK_FAULTS", "FORCE", "STEP")
"""Make variables whose flag takes no value."""
_ARGUMENTS: Final = ("NODE", "RUN")
"""Make variables that become positional arguments."""
_IN_COMPOSE: Final = {
    "`make up`": f"`{_container.START_NODES}`",
    "`make up PROTOCOL=multi`": f"`{_container.START_MULTI_NODES}`",
    "`make web`": f"`{_container.START_WEB}`",
    "`make clean`": f"`{_container.REMOVE_ALL}`",
}
_HOST_ONLY: Final = frozenset({"up", "web", "clean", "recover", "base-image", "pyodide"})
"""Make targets that `docker compose run` cannot replace."""
_DEFAULT_SETTINGS: Final = re.compile(
    r"(`make (?:up|web|clean))(?: WORLD=docker| NODES=5)+(?=`| PROTOCOL=)"
)


def typed(text: str, *, installed: bool = IS_INSTALLED) -> str:
    """Rewrite the commands, options and manual pages in a text so that this user can type them.

    Args:
        text: a message with commands in backquotes, written for a clone.
        installed: whether this is an installed package, which has no Makefile.
    """
    if installed or _container.IN_CONTAINER or not os.environ.get("PAXOS_LAB_FROM_MAKE"):
        text = _COMMAND_OR_OPTION.sub(_option_as_flag, text)
    if _container.IN_CONTAINER:
        return _for_container(text)
    if installed:
        return with_manual_paths(_MAKE.sub(_of_package, text))
    # In a clone, paxos-lab is usually not on PATH.
    return text.replace("`paxos-lab ", "`.venv/bin/paxos-lab ")


def command(text: str) -> str:
    """Rewrite a single command that has no backquotes, like :func:`typed`."""
    return typed(f"`{text}`").strip("`")


def _for_container(text: str) -> str:
    def rewrite(found: re.Match[str]) -> str:
        if found[1] in _HOST_ONLY:
            return _IN_COMPOSE.get(found[0], found[0])
        return _of_package(found)

    text = _MAKE.sub(rewrite, _DEFAULT_SETTINGS.sub(r"\1", text))
    return text.replace("`paxos-lab ", f"`{_container.RUN} ")


def _option_as_flag(found: re.Match[str]) -> str:
    return _SETTING.sub(_flag, found[0]) if found["option"] else found[0]


def _of_package(found: re.Match[str]) -> str:
    verb = found[1].replace("-", " ", 1) if found[1].startswith("scenario-") else found[1]
    return f"`paxos-lab {verb}{_SETTING.sub(_flag, found[2])}`"


def _flag(setting: re.Match[str]) -> str:
    name, value = setting.groups()
    flag = "--" + name.lower().replace("_", "-")
    return value if name in _ARGUMENTS else flag if name in _SWITCHES else f"{flag} {value}"
