"""Options that a message suggests adding to the command that the user has just typed."""

import os

from orchestrator.utils.command_hints import typed
from paxos.worlds import WorldName


def option(name: str, value: object = None) -> str:
    """Spell an option as a variable if make has started this process, and otherwise as a flag.

    Without a value, return only its name.
    """
    if _is_from_make():
        return name.upper() if value is None else f"{name.upper()}={value}"
    return f"--{name}" if value is None or name == "force" else f"--{name} {value}"


def flag_of(name: str, subcommand: str) -> str:
    """Spell a flag that has no make variable. A user of make also learns which command has it.

    The result is not a whole command, because that would need the user's other arguments.
    """
    if _is_from_make():
        return typed(f"--{name} of `paxos-lab {subcommand}`")
    return f"--{name}"


def local_processes() -> str:
    """Name the alternative to containers, with the option that selects it."""
    return f"local processes ({option('world', WorldName.LOCAL)})"


def _is_from_make() -> bool:
    return bool(os.environ.get("PAXOS_LAB_FROM_MAKE"))
