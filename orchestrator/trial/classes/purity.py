"""A guard that verifies that the user's handlers are pure functions, like those of the core.

The model checker calls a handler once for each state and input, and reuses the result in every
interleaving. If the result depended on anything else, the model checker would report
counterexamples that cannot happen.
"""

from collections.abc import Callable, Hashable
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from node import custom_roles
from node.custom_roles import BadClass
from orchestrator.utils._call_output import CallOutput
from orchestrator.utils._classes_file import ClassesFile
from paxos import protocol
from paxos._exercises.file import empty_exercises, fill_in
from paxos._handler_errors import content_error, field_values, mutable_part, shape_error
from paxos.events.messages import REPLIES
from paxos.protocol.kinds import message_kind

_MEMORY_COUNT: Final = 5_000
"""The number of calls that are stored with their results, to be repeated later."""

Handler = Callable[..., Any]
Call = tuple[str, Handler, Any, tuple[Any, ...], tuple[tuple[str, Any], ...]]
"""The handler's name, the handler, the state, and the positional and keyword arguments."""


class Guard:
    """The loader and monitor of a file of classes. An invalid handler call raises ``BadClass``.

    What that call printed is attached to the exception as a note.

    Attributes:
        call: a token that identifies the running call of the user's code; ``None`` between calls.
            The worker detects a hang when the token stays the same for too long.
        snapshot: the file as it was loaded, for the record of a saved run.
        replies_unasked: whether a handler sent a reply that no gRPC call would be waiting for.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.snapshot: ClassesFile | None = None
        self.call: object = None
        self.replies_unasked = False
        self._answers: dict[Call, Hashable] = {}
        self._output = CallOutput()

    def load(self) -> dict[str, Any]:
        """Load the classes, wrap their handlers with checks, and return them by role."""
        self.call, self._answers = object(), {}
        found = custom_roles.load(self.path, self._prepare)
        self.snapshot = ClassesFile.of(self.path, self.path.read_bytes())
        for role, kind in found.items():
            self._make_one(role, kind)
            self._wrap_handlers(role, kind)
        self.call = None
        return found

    def _prepare(self, text: str, classes: list[type]) -> None:
        fill_in(classes, empty_exercises(text))

    def _wrap_handlers(self, role: str, kind: type) -> None:
        for name in dir(getattr(protocol.ROLES, role)):
            if name.startswith("on_") or name == "begin":
                setattr(kind, name, self._guarded(name, getattr(kind, name)))

    def ask_again(self) -> None:
        """Repeat earlier calls. A different result reveals state kept outside the dataclass."""
        for call, answer in self._answers.items():
            self._compare(call, answer, self._answer(call, is_repeat=True))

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

    def _guarded(self, name: str, handler: Handler) -> Handler:
        def guarded(state: Any, *given: Any, **named: Any) -> Any:
            if self.call is not None:
                # A call from one handler to another is internal to the class, and is not checked.
                return handler(state, *given, **named)
            call = name, handler, state, given, tuple(named.items())
            answer = self._answer(call)
            known = self._answers.get(call)
            if known is None:
                self._examine(call, *answer)
                known = self._answer(call, is_repeat=True)
                if len(self._answers) < _MEMORY_COUNT:
                    self._answers[call] = known
            self._compare(call, known, answer)
            return answer[0], list(answer[1])

        return guarded

    def _answer(self, call: Call, *, is_repeat: bool = False) -> tuple[Any, tuple[Any, ...]]:
        name, handler, state, given, named = call
        values = field_values(state.__class__)
        before = values(state)
        self.call = object()
        self._output.is_muted = is_repeat
        try:
            with self._output:
                answer = handler(state, *given, **dict(named))
        except BaseException as error:  # User code may raise anything.
            located = custom_roles.raised(self.path, error, name, self._place(call))
            raise self._with_output(located) from error
        finally:
            self.call = None
        if values(state) != before:
            raise self._fault(call, custom_roles.IN_PLACE)
        if wrong := shape_error(state, answer):
            raise self._fault(call, wrong)
        return answer[0], tuple(answer[1])

    def _examine(self, call: Call, after: Any, effects: tuple[Any, ...]) -> None:
        _, _, state, given, _ = call
        if wrong := content_error(state, after, effects):
            raise self._fault(call, wrong)
        sends = (one for one in effects if isinstance(one, protocol.Send))
        replied = [one.to for one in sends if message_kind(one.message) in REPLIES]
        self.replies_unasked |= replied not in ([], [*given[:1]])

    def _compare(self, call: Call, one: Hashable, other: Hashable) -> None:
        if one != other:
            raise self._fault(
                call,
                "returned different results for the same state and input. It must not use "
                "randomness or a clock, or keep state outside the fields of its dataclass",
            )

    def _place(self, call: Call) -> str:
        """Return the source location of the handler, or of the class if it is inherited."""
        _, handler, state, _, _ = call
        where = custom_roles.place_of(self.path, handler)
        return where if where != self.path.name else custom_roles.place_of(self.path, type(state))

    def _fault(self, call: Call, did: str) -> BadClass:
        return self._with_output(BadClass(f"{self._place(call)}: {call[0]} {did}."))

    def _with_output(self, error: BadClass) -> BadClass:
        if self._output.text:
            error.add_note(self._output.text)
        return error
