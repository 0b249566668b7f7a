"""Loading of a user's role classes into this process, for ``--classes``.

An error names the user's file and line, as it does in a node. What the code prints is captured, so
that it cannot corrupt the output of ``--json``.
"""

import sys
import tempfile
import textwrap
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Any, Final

from node import custom_roles
from node.runtime.bad_class import BadClass
from orchestrator.utils.classes_file import ClassesError, ClassesFile
from orchestrator.utils.errors import LabError
from paxos.events.rules import OWN_CLASSES
from paxos.grading.exercises.clashes import clash_problem
from paxos.grading.exercises.missing import missing_text
from paxos.grading.usage import missing_or_uncalled
from paxos.protocol import ROLES, Instance, Roles, Settings
from paxos.simulator.implementation import Implementation
from paxos.user_classes.output import CallOutput

_PRINT_LIMIT_CHARS: Final = 20_000


class LoadedClasses:
    """The executed snapshot of a file.

    Raises:
        ClassesError: the file fails to run, has no usable class, or lacks an exercise.
    """

    def __init__(self, classes: ClassesFile) -> None:
        self._output = CallOutput()
        self._output.is_muted = True
        self._is_in_call = False
        self._printable_chars = 0
        with tempfile.TemporaryDirectory() as folder:
            self._path = Path(folder, classes.name)
            self._path.write_bytes(classes.source())
            with self._locating_errors("creating a role"), self._output:
                role_classes = custom_roles.load_guarded(
                    self._path, self._require_exercises, clash_problem
                )
                self._implementation = Implementation(Roles(**role_classes), name=OWN_CLASSES)
                Instance.new(1, 1, (1, 2, 3), Settings(), self._implementation.roles)
        for role, own in role_classes.items():
            for name in dir(getattr(ROLES, role)):
                if name.startswith("on_") or name == "begin":
                    setattr(own, name, self._capturing(getattr(own, name)))
        self._printed_at_load = self._output.text

    @contextmanager
    def running(self, *, prints: bool = False) -> Iterator[Implementation]:
        """Yield the classes for a simulation. With ``prints``, their output goes to stderr.

        Raises:
            ClassesError: within the block, the code raised an exception, looped endlessly, or
                returned an invalid result.
        """
        self._printable_chars = _PRINT_LIMIT_CHARS if prints else 0
        self._print(self._printed_at_load)
        self._output.text = ""
        try:
            with self._locating_errors("a run with your classes"):
                yield self._implementation
        finally:
            self._printable_chars = 0

    def _require_exercises(self, text: str, classes: list[type]) -> None:
        if missing := missing_or_uncalled(text, classes):
            raise ClassesError(f"{missing_text(missing, self._path.name)} Finish the file first.")

    def _capturing(self, handler: Callable[..., Any]) -> Callable[..., Any]:
        def capture(*given: object, **named: object) -> Any:
            if self._is_in_call:
                return handler(*given, **named)
            self._is_in_call = True
            try:
                with self._output:
                    answer = handler(*given, **named)
            finally:
                self._is_in_call = False
            self._print(self._output.text)
            return answer

        return capture

    @contextmanager
    def _locating_errors(self, subject: str) -> Iterator[None]:
        try:
            yield
        except KeyboardInterrupt, OSError, LabError:
            raise
        except BadClass as error:
            if isinstance(error.__cause__, KeyboardInterrupt):
                raise error.__cause__ from None
            raise self._error(error) from error
        except BaseException as error:  # User code outside a handler may raise anything.
            located = custom_roles.raised(self._path, error, subject, self._path.name)
            raise self._error(located) from error

    def _error(self, error: BadClass) -> ClassesError:
        text = str(error)
        if printed := self._output.text.rstrip():
            text += f"\nThe last call printed:\n{textwrap.indent(printed, '  | ')}"
        return ClassesError(text)

    def _print(self, text: str) -> None:
        if text and self._printable_chars > 0:
            print(text.removesuffix("\n"), file=sys.stderr)
            self._printable_chars -= len(text)
            if self._printable_chars <= 0:
                print(f"Further output of {self._path.name} is not shown.", file=sys.stderr)


@cache
def load_classes(classes: ClassesFile) -> LoadedClasses:
    """Execute a snapshot, once in each process."""
    return LoadedClasses(classes)
