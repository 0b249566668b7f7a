"""Execution of a user's code with limits on its loops and output, and reports of its errors."""

import __future__

import ast
import io
import sys
import traceback
from types import FrameType
from typing import Any, Final

from paxos.user_classes.handler_errors import attribute_hint, method_hint
from paxos.user_classes.loops import EndlessLoop, compile_limited, running_frames

_OUTPUT_LIMIT_CHARS: Final = 2_000
_MESSAGE_LIMIT_CHARS: Final = 500


class CallPrinter:
    """A replacement for ``print`` that limits and keeps the output of the latest call.

    Attributes:
        call: the outermost frame of the edited code when it last printed.
        text: the output of that call.
    """

    def __init__(self, filename: str) -> None:
        self._filename = filename
        self.call: FrameType | None = None
        self.text = ""

    def __call__(self, *values: object, file: Any = None, **options: Any) -> None:
        """Print, unless this call of the edited code has reached the limit."""
        if file not in (None, sys.stdout, sys.stderr):
            print(*values, file=file, **options)
            return
        call = next(iter(running_frames(self._filename)), None)
        if call is not self.call:
            self.call = call
            self.text = ""
        if len(self.text) <= _OUTPUT_LIMIT_CHARS:
            output = io.StringIO()
            print(*values, file=output, **options)
            self.text += output.getvalue()
            sys.stdout.write(output.getvalue())

    def paragraph(self) -> str:
        """Return the output after a blank line, or "" if there is none."""
        omission = "\n(further output is left out)" if len(self.text) > _OUTPUT_LIMIT_CHARS else ""
        return f"\n\n{self.text[:_OUTPUT_LIMIT_CHARS]}".rstrip() + omission


def execute(tree: ast.Module, filename: str, names: dict[str, Any]) -> CallPrinter:
    """Run edited code in a namespace, with limits on its loops and output. Return its ``print``."""
    printer = CallPrinter(filename)
    names["print"] = printer
    code = compile_limited(tree, filename, names, __future__.annotations.compiler_flag)
    exec(code, names)  # noqa: S102 - the user's own code, in the user's own tab
    return printer


def error_lines(error: BaseException, filename: str) -> list[int]:
    """List the lines of a file that led to an exception. The last is the closest to its cause."""
    frames = traceback.walk_tb(error.__traceback__)
    lines = [line for frame, line in frames if frame.f_code.co_filename == filename]
    if isinstance(error, SyntaxError | EndlessLoop) and error.filename == filename and error.lineno:
        lines.append(error.lineno)
    return lines


def described(error: BaseException) -> str:
    """Describe an exception from edited code in one line."""
    if isinstance(error, EndlessLoop):
        return str(error)
    if isinstance(error, SyntaxError):
        return f"this is not valid Python: {error.msg}"
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    if frames and frames[-1].f_code.co_name == "__setattr__":
        return "a state cannot be changed in place. Return a copy: replace(self, field=value)"
    text = " ".join(str(error).split())[:_MESSAGE_LIMIT_CHARS]
    hint = attribute_hint(error) + method_hint(error)
    return ": ".join(filter(None, (type(error).__name__, text))) + hint


def printed_before(error: BaseException) -> str:
    """Return the output of the call that raised an exception, as a paragraph to append."""
    for frame, _ in traceback.walk_tb(error.__traceback__):
        printer = frame.f_globals.get("print")
        if isinstance(printer, CallPrinter) and printer.call is frame:
            return printer.paragraph()
    return ""
