"""A limit on the loops in a user's code, so that an endless loop raises an exception.

Each loop is compiled with a call that counts its iterations. Unlike a signal or a thread, this
works in a browser, and unlike tracing, it does not slow down the code around the user's.
"""

import ast
import inspect
import time
import traceback
from types import CodeType, FrameType
from typing import Any, Final

ITERATION_LIMIT_COUNT: Final = 1_000_000
"""The limit for all loops in one call of the user's code."""
CPU_LIMIT_S: Final = 3
"""The limit for a loop whose iterations get ever slower, as when it copies a growing list."""
_CHECK_INTERVAL_COUNT: Final = 200
_COUNTER: Final = "__count_iteration__"


class EndlessLoop(BaseException):
    """A loop that reached a limit. As in a ``SyntaxError``, two attributes give its place."""

    def __init__(self, filename: str, lineno: int) -> None:
        super().__init__("this loop does not end. Check its condition, and what its body changes")
        self.filename = filename
        self.lineno = lineno


def compile_limited(
    tree: ast.Module, filename: str, names: dict[str, Any], flags: int = 0
) -> CodeType:
    """Add the limit to a tree, and compile it for execution in the namespace ``names``."""
    loops: list[range] = []

    def count(node: ast.stmt | ast.expr | ast.ExceptHandler) -> ast.expr:
        loops.append(range(node.lineno, (node.end_lineno or node.lineno) + 1))
        return ast.Call(ast.Name(_COUNTER, ast.Load()), [ast.Constant(len(loops) - 1)], [])

    for node in list(ast.walk(tree)):
        match node:
            # Counting in ``except`` and ``finally`` raises again, so they cannot hide the error.
            case ast.While() | ast.For() | ast.ExceptHandler():
                node.body.insert(0, ast.Expr(count(node)))
            case ast.Try(finalbody=[first, *_]):
                node.finalbody.insert(0, ast.Expr(count(first)))
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
                for generator in node.generators:
                    generator.ifs.insert(0, count(node))
            case _:
                pass
    ast.fix_missing_locations(tree)
    names[_COUNTER] = _Counter(filename, loops, sleeps="sleep(" in ast.unparse(tree)).count
    code: CodeType = compile(tree, filename, "exec", flags, dont_inherit=True)
    return code


def running_frames(filename: str) -> list[FrameType]:
    """List a file's frames on the stack. The first is the outermost, and identifies the call."""
    stack = traceback.walk_stack(inspect.currentframe())
    return [frame for frame, _ in stack if frame.f_code.co_filename == filename][::-1]


class _Counter:
    """The iterations of one file's loops. An outer loop is listed before its inner loops."""

    def __init__(self, filename: str, loops: list[range], *, sleeps: bool) -> None:
        # A check is too slow for every iteration, but a loop that sleeps has only a few. Such a
        # loop also uses almost no CPU time.
        self._interval_count = 1 if sleeps else _CHECK_INTERVAL_COUNT
        self._clock = time.monotonic if sleeps else time.process_time
        # The wall clock jumps if the machine is busy or suspended.
        self._step_limit_s = CPU_LIMIT_S / 6 if sleeps else CPU_LIMIT_S
        self._filename = filename
        self._loops = loops
        self._total = 0
        self._last_iterations = [0] * len(loops)
        self._next_check = 0
        self._call: FrameType | None = None
        self._total_at_start = 0
        self._checked_at_s = 0.0
        self._elapsed_s = 0.0
        self._error: EndlessLoop | None = None

    def count(self, loop: int) -> bool:
        self._total += 1
        self._last_iterations[loop] = self._total
        if self._total >= self._next_check:
            self._check()
        return True

    def _check(self) -> None:
        frames = running_frames(self._filename)
        now_s = self._clock()
        self._elapsed_s += min(now_s - self._checked_at_s, self._step_limit_s)
        self._checked_at_s = now_s
        if frames[0] is not self._call:
            self._call = frames[0]
            self._error = None
            self._total_at_start = self._total
            self._elapsed_s = 0.0
        elif (
            self._total - self._total_at_start >= ITERATION_LIMIT_COUNT
            or self._elapsed_s >= CPU_LIMIT_S
        ):
            self._error = self._error or EndlessLoop(self._filename, self._endless_line(frames))
            raise self._error
        self._next_check = self._total + self._interval_count

    def _endless_line(self, frames: list[FrameType]) -> int:
        """Find the outermost running loop that still advanced in the second half of the call."""
        halfway = (self._total_at_start + self._total) // 2
        for frame in frames:
            for lines, last in zip(self._loops, self._last_iterations, strict=True):
                if frame.f_lineno in lines and last > halfway:
                    return lines.start
        return frames[-1].f_lineno
