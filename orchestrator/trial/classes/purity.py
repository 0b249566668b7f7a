"""A guard that verifies that the user's handlers are pure functions, like those of the core.

The model checker calls a handler once for each state and input, and reuses the result in every
interleaving. If the result depended on anything else, the model checker would report
counterexamples that cannot happen.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from node import custom_roles
from node.runtime.bad_class import BadClass
from orchestrator.trial.classes.user_errors import located
from orchestrator.utils.classes_file import ClassesFile
from paxos import protocol
from paxos.grading.calls import CallMonitor
from paxos.grading.exercises.clashes import clash_problem
from paxos.grading.exercises.file import empty_exercises, fill_in
from paxos.user_classes.handler_errors import mutable_part

Handler = Callable[..., Any]
Call = tuple[str, Handler, Any, tuple[Any, ...], tuple[tuple[str, Any], ...]]
"""The handler's name, the handler, the state, and the positional and keyword arguments."""


class Guard:
    """The loader and monitor of a file of classes. An invalid handler call raises ``BadClass``.

    What that call printed is attached to the exception as a note.

    Attributes:
        snapshot: the file as it was loaded, for the record of a saved run.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.snapshot: ClassesFile | None = None
        self._monitor = CallMonitor(partial(located, path))

    @property
    def call(self) -> object:
        """A token that identifies the running call of the user's code; ``None`` between calls.

        The worker detects a hang when the token stays the same for too long.
        """
        return self._monitor.running

    @call.setter
    def call(self, token: object) -> None:
        self._monitor.running = token

    @property
    def replies_unasked(self) -> bool:
        """Whether a handler sent a reply that no gRPC call would be waiting for."""
        return self._monitor.replies_unasked

    @replies_unasked.setter
    def replies_unasked(self, has_replied: bool) -> None:
        self._monitor.replies_unasked = has_replied

    def load(self) -> dict[str, Any]:
        """Load the classes, wrap their handlers with checks, and return them by role."""
        self._monitor = CallMonitor(partial(located, self.path))
        self.call = object()
        classes = custom_roles.load(self.path, self._prepare, clash_problem)
        self.snapshot = ClassesFile.of(self.path, self.path.read_bytes())
        for role, kind in classes.items():
            self._make_one(role, kind)
            self._wrap_handlers(role, kind)
        self.call = None
        return classes

    def _prepare(self, text: str, classes: list[type]) -> None:
        fill_in(classes, empty_exercises(text))

    def _wrap_handlers(self, role: str, kind: type) -> None:
        self._monitor.wrap(role, kind)

    def ask_again(self) -> None:
        """Repeat earlier calls. A different result reveals state kept outside the dataclass."""
        self._monitor.repeat_calls()

    def _make_one(self, role: str, kind: Any) -> None:
        where = custom_roles.place_of(self.path, kind)
        try:
            roles = protocol.Roles(**{role: kind})
            made = protocol.Instance.new(1, 1, (1, 2, 3), protocol.Settings(), roles)
            replace(getattr(made, role))
        except BaseException as error:  # User code may raise anything.
            raise custom_roles.raised(
                self.path, error, f"making a {kind.__name__}", where
            ) from error
        if wrong := mutable_part(getattr(made, role)):
            raise BadClass(f"{where}: {kind.__name__} has {wrong}.")
