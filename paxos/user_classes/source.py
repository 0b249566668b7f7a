"""Reading of a user's Python file in the forms in which editors save it.

Commands load this module even without ``--classes``, so it imports no other module of its package.
"""

import ast
import re
from pathlib import Path
from typing import Final

from paxos.text import EncodingError, decode_text

FILE_LIMIT_BYTES: Final = 64 * 1024
"""The size limit of ``--classes``, which passes the file to a container in a variable."""

_INDENT: Final = re.compile(r"(?m)^[ \t\xa0]+")
_COMMENT_OR_STRING: Final = re.compile(
    r"""
    \#.*
    | ^[ \t\xa0]* r? (?P<docstring>"{3}|'{3}) [\s\S]*? (?P=docstring)
    | (?P<string> (?P<long>"{3}|'{3}) [\s\S]*? (?P=long) | "(?:\\.|[^"\n])*"? | '(?:\\.|[^'\n])*'? )
    """,
    re.MULTILINE | re.VERBOSE,
)


def decoded(data: bytes) -> str:
    """Return the text of a file that is to be run.

    Raises:
        EncodingError: bytes outside comments and docstrings are invalid. Replacing them could
            change what the code does.
    """
    try:
        return _with_usable_indentation(decode_text(data))
    except EncodingError:
        # Decode the code alone, so that the error names a line that matters.
        code = _COMMENT_OR_STRING.sub(_blank_unless_string, decode_text(data, "surrogateescape"))
        decode_text(code.encode(errors="surrogateescape"))
        return roughly_decoded(data)


def _blank_unless_string(match: re.Match[str]) -> str:
    return match["string"] or re.sub(r".", " ", match[0])


def roughly_decoded(data: bytes) -> str:
    """Return a file's text with invalid bytes replaced, which is enough to tell what it holds."""
    return _with_usable_indentation(decode_text(data, "replace"))


def _with_usable_indentation(text: str) -> str:
    """Indent with spaces, if Python would reject the file's mix of tabs and no-break spaces."""
    spaced = _INDENT.sub(lambda indent: " " * len(indent[0].expandtabs(4)), text)
    if spaced != text:
        try:
            ast.parse(text)
        except SyntaxError, ValueError, RecursionError, MemoryError:
            return spaced
    return text


def rename_advice(path: Path) -> str:
    """Return advice if a missing file exists with ``.txt`` added to its name, or else ``""``."""
    saved = Path(f"{path}.txt")
    if path.exists() or not saved.is_file():
        return ""
    return f"It was saved as {saved.name}; rename that to {path.name}."
