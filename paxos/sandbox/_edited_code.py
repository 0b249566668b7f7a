"""Parsing of code from the web UI's editor, and descriptions of its exceptions.

A message about one line of the code starts with "line N", and the editor marks that line.
"""

import ast
import textwrap
import traceback
from typing import Final

from paxos._handler_errors import attribute_hint
from paxos.sandbox.recipe import SandboxError

SOURCE_LIMIT_CHARS: Final = 50_000
_MESSAGE_LIMIT_CHARS: Final = 500


def normalized(source: str) -> str:
    """Remove common indentation and tabs. Every line keeps its number."""
    return textwrap.dedent(source.replace("\r\n", "\n").expandtabs(4)).rstrip() + "\n"


def parsed(source: str) -> ast.Module:
    """Parse edited code.

    Raises:
        SandboxError: the code is too long, or is not valid Python.
    """
    if len(source) > SOURCE_LIMIT_CHARS:
        raise SandboxError(f"a handler may have at most {SOURCE_LIMIT_CHARS:,} characters")
    try:
        return ast.parse(normalized(source))
    except SyntaxError as error:
        # Some errors, such as a NUL byte in the source, have no line number.
        where = "" if error.lineno is None else f"line {error.lineno}: "
        raise SandboxError(f"{where}this is not valid Python: {error.msg}") from error
    except (ValueError, RecursionError, MemoryError) as error:
        raise SandboxError(f"this is not valid Python: {error}") from error


def described(error: BaseException) -> str:
    """Describe an exception from edited code in one line."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    if frames and frames[-1].f_code.co_name == "__setattr__":
        return "a state cannot be changed in place. Return a copy: replace(self, field=value)"
    text = " ".join(str(error).split())[:_MESSAGE_LIMIT_CHARS]
    return ": ".join(filter(None, (type(error).__name__, text))) + attribute_hint(error)
