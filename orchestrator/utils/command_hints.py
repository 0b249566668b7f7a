"""Rewriting of commands in messages: `make up` in a clone, `paxos-lab up` when installed.

Messages in the source use the `make` form, or `paxos-lab …` if there is no make target. In the
``lab`` container they become Compose commands, and outside the clone's directory they name its
program in full. ``cluster_hints`` builds the commands that depend on a cluster's world, size and
protocol.
"""

import re
import shlex
import shutil
from typing import Final

from orchestrator.utils import container
from orchestrator.utils.manual import with_absolute_pages
from orchestrator.utils.resources import CODE, IS_INSTALLED, NAME

_PROGRAM: Final = CODE / ".venv" / "bin" / NAME
_VALUE: Final = r"(?:'[^']*'|[^` ')])+"
_MAKE: Final = re.compile(rf"`make ([a-z0-9-]+)((?: [A-Z_]+={_VALUE})*)`")
_SETTING: Final = re.compile(rf"\b([A-Z_]+)=({_VALUE})")
_BARE_VARIABLE: Final = re.compile(r"\b(WORLD|FORCE)=(\w+)")
"""Make variables outside a command, as in "(WORLD=local)"."""
_SWITCHES: Final = ("DISK_FAULTS", "FORCE", "STEP")
"""Make variables whose flag takes no value."""
_ARGUMENTS: Final = ("NODE", "RUN")
"""Make variables that become positional arguments."""
_IN_COMPOSE: Final = {
    "`make up`": f"`{container.START_NODES}`",
    "`make up PROTOCOL=multi`": f"`{container.START_MULTI_NODES}`",
    "`make web`": f"`{container.START_WEB}`",
    "`make clean`": f"`{container.REMOVE_ALL}`",
}
_HOST_ONLY: Final = frozenset({"up", "web", "clean", "recover", "base-image", "pyodide"})
"""Make targets that `docker compose run` cannot replace."""
_MAKE_ONLY: Final = frozenset({"setup-dev", "setup-manual"})
"""Make targets that are no command of ``paxos-lab``."""
_DEFAULT_SETTINGS: Final = re.compile(
    r"(`make (?:up|web|clean))(?: WORLD=docker| NODES=5)+(?=`| PROTOCOL=)"
)
_IN_CLONE: Final = f"`.venv/bin/{NAME} "

_knows_readers_directory = True


def typed(text: str, *, installed: bool = IS_INSTALLED) -> str:
    """Rewrite the commands and manual pages in a text so that they work in this installation.

    Args:
        text: a message with commands in backquotes, written for a clone.
        installed: whether this is an installed package, which has no Makefile.
    """
    if container.IN_CONTAINER:
        return _for_container(text)
    if installed:
        return with_absolute_pages(_BARE_VARIABLE.sub(_flag, _MAKE.sub(_installed_command, text)))
    if _knows_readers_directory and not is_in_clone():
        return _for_any_directory(text)
    # In a clone, paxos-lab is usually not on PATH.
    return text.replace(f"`{NAME} ", _IN_CLONE)


def command(text: str) -> str:
    """Rewrite a single command, without backquotes, so that it works in the current directory."""
    is_elsewhere = not (container.IN_CONTAINER or IS_INSTALLED or is_in_clone())
    return (_for_any_directory if is_elsewhere else typed)(f"`{text}`").strip("`")


def ignore_working_directory() -> None:
    """Make :func:`typed` write for the clone's directory, wherever this process runs.

    A daemon does not know where its reader is. The command that prints its message rewrites it.
    """
    global _knows_readers_directory  # noqa: PLW0603 - a property of the whole process
    _knows_readers_directory = False


def is_in_clone() -> bool:
    """Return whether the current directory is the top of the clone."""
    try:
        return CODE.samefile(".")
    except OSError:
        return False


def _for_any_directory(text: str) -> str:
    """Replace make, the program's relative path and the pages, which need the clone's directory."""

    def rewrite(match: re.Match[str]) -> str:
        if match[1] in _MAKE_ONLY:
            return f"`make -C {shlex.quote(str(CODE))} {match[1]}{match[2]}`"
        return _installed_command(match)

    text = with_absolute_pages(_MAKE.sub(rewrite, text)).replace(_IN_CLONE, f"`{NAME} ")
    if f"`{NAME} " not in text or shutil.which(NAME) == str(_PROGRAM):
        return text
    return text.replace(f"`{NAME} ", f"`{shlex.quote(str(_PROGRAM))} ")


def _for_container(text: str) -> str:
    def rewrite(match: re.Match[str]) -> str:
        if match[1] in _HOST_ONLY:
            return _IN_COMPOSE.get(match[0], match[0])
        return _installed_command(match)

    text = _MAKE.sub(rewrite, _DEFAULT_SETTINGS.sub(r"\1", text))
    # The pieces at odd indexes were in backquotes, so they are commands. Rewrite make variables
    # only outside them, because a command that still uses make needs its variables.
    parts = text.replace("`paxos-lab ", f"`{container.RUN} ").split("`")
    return "`".join(
        part if i % 2 else _BARE_VARIABLE.sub(_flag, part) for i, part in enumerate(parts)
    )


def _installed_command(match: re.Match[str]) -> str:
    if match[1] in _MAKE_ONLY:
        return match[0]
    verb = match[1].replace("-", " ", 1) if match[1].startswith("scenario-") else match[1]
    return f"`paxos-lab {verb}{_SETTING.sub(_flag, match[2])}`"


def _flag(setting: re.Match[str]) -> str:
    name, value = setting.groups()
    flag = "--" + name.lower().replace("_", "-")
    return value if name in _ARGUMENTS else flag if name in _SWITCHES else f"{flag} {value}"
