"""The difference between a broken variant's source code and the correct code.

A broken variant is a version of the protocol with one deliberate bug. A handler is a method of a
role, such as the acceptor's ``on_prepare``.
"""

import difflib
from typing import Final

from rich.console import Console
from rich.text import Text

_STYLES: Final = {"-": "red", "+": "green"}
_CONTEXT_LINE_COUNT: Final = 100
"""Lines of context in a diff, enough to show a complete handler."""


def source_diff(correct: list[str], broken: list[str]) -> list[str]:
    """Return the lines of a unified diff, without its headers."""
    if any("super()." in line for line in broken):
        # The broken handler calls the correct one, whose code thus still runs. Show only additions.
        correct = []
    lines = list(difflib.unified_diff(correct, broken, lineterm="", n=_CONTEXT_LINE_COUNT))[2:]
    return [line for line in lines if not line.startswith("@@")]


def print_diff(console: Console, lines: list[str]) -> None:
    """Print a diff in colour, between empty lines."""
    console.print()
    for line in lines:
        console.print(Text(line, _STYLES.get(line[0], "")), soft_wrap=True)
    console.print()
