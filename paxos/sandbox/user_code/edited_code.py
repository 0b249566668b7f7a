"""Parsing of code from the web UI's editor.

A message about one line of the code starts with "line N", and the editor marks that line.
"""

import ast
import re
import textwrap
from typing import Final

from paxos.grading.exercises.layout import symbol_table
from paxos.grading.versions import web_version_hint
from paxos.sandbox.recipe import SandboxError

SOURCE_LIMIT_CHARS: Final = 50_000


def normalized(source: str) -> str:
    """Remove common indentation and tabs. Every line keeps its number."""
    text = re.sub(r"\r\n?", "\n", source.removeprefix("\N{BYTE ORDER MARK}"))
    # Code that is copied from a web page or a slide is often indented with no-break spaces.
    text = re.sub(r"(?m)^[ \xa0]+", lambda indent: " " * len(indent[0]), text)
    return textwrap.dedent(text.expandtabs(4)).rstrip() + "\n"


def parsed(source: str) -> ast.Module:
    """Parse edited code.

    Raises:
        SandboxError: the code is too long, or is not valid Python.
    """
    if len(source) > SOURCE_LIMIT_CHARS:
        raise SandboxError(f"a handler may have at most {SOURCE_LIMIT_CHARS:,} characters")
    try:
        # The parser alone misses some errors, such as two parameters with one name.
        symbol_table(normalized(source), "<editor>")
        return ast.parse(normalized(source))
    except SyntaxError as error:
        # Some errors, such as a NUL byte in the source, have no line number.
        where = "" if error.lineno is None else f"line {error.lineno}: "
        problem = f"this is not valid Python: {error.msg}{web_version_hint(error)}"
        raise SandboxError(where + problem) from error
    except (ValueError, RecursionError, MemoryError) as error:
        raise SandboxError(f"this is not valid Python: {error}") from error
