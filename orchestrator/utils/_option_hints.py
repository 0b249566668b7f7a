"""Options that a message suggests adding to the command that the user has just typed."""

import os


def option(name: str, value: object) -> str:
    """Spell an option as a variable if make has started this process, and otherwise as a flag."""
    if os.environ.get("PAXOS_LAB_FROM_MAKE"):
        return f"{name.upper()}={value}"
    return f"--{name}" if name == "force" else f"--{name} {value}"
