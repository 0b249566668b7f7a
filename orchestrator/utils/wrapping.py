"""Texts in rows: what one copies from a terminal, a command or a path, stays in one piece."""

import os
import re
import shutil
import sys
import textwrap
from typing import Final

import click

WIDTH: Final = 80
"""Of what is no terminal."""
MOST_WIDTH: Final = 100
"""The eye finds no way back to the next row of a wider text."""
NO_READER: Final = 141
"""The exit code where whoever read (`| head`) has gone: that of SIGPIPE in a shell."""

_COMMAND: Final = re.compile(r"`[^`]*`")
_TIED: Final = "\x00"
"""Stands for a blank at which no row ends; no sentence holds one."""


def text_width() -> int:
    """How wide a text for standard output is to be."""
    return _terminal_width() if sys.stdout.isatty() else WIDTH


def _terminal_width() -> int:
    # Where standard output is redirected, the terminal is that of the errors.
    fallback = os.get_terminal_size(2) if os.isatty(2) else (WIDTH, 0)
    return min(MOST_WIDTH, shutil.get_terminal_size(fallback).columns or WIDTH)


def wrapped(text: str, width: int, first: str = "", later: str | None = None) -> list[str]:
    """Break a text into rows; a command in backquotes, or a long word, may stand out.

    Args:
        first: begins the first row.
        later: begins the others; without it, ``first`` does.
    """
    tied = _COMMAND.sub(lambda command: command[0].replace(" ", _TIED), text)
    rows = textwrap.wrap(
        tied,
        width,
        initial_indent=first,
        subsequent_indent=first if later is None else later,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return [row.replace(_TIED, " ") for row in rows]


def print_error(text: str) -> None:
    """Say what is wrong: in rows that fit a terminal, and unbroken to a program."""
    for line in f"error: {text}".split("\n"):
        rows = wrapped(line, _terminal_width(), later="  ") if sys.stderr.isatty() else [line]
        click.echo("\n".join(rows), err=True)
