"""Verification that a user's handlers are pure functions that return the right types."""

from collections.abc import Callable, Hashable
from typing import Any, Final, NamedTuple

from paxos import protocol
from paxos.events.messages import REPLIES
from paxos.protocol.kinds import message_kind
from paxos.user_classes.handler_errors import (
    CHANGED_IN_PLACE,
    content_error,
    field_values,
    shape_error,
)
from paxos.user_classes.output import CallOutput

_MAX_STORED_CALLS: Final = 5_000
"""The number of calls that are stored with their results, to be repeated later."""


class Call(NamedTuple):
    """One call of a handler."""

    name: str
    handler: Callable[..., Any]
    state: Any
    given: tuple[Any, ...]
    named: tuple[tuple[str, Any], ...]


class InvalidCall(Exception):
    """A call that failed.

    Attributes:
        problem: the exception that it raised, or a text that follows the handler's name.
        printed: what it printed.
        effects: the effects that it returned, if the problem is in the content of its result.
    """

    def __init__(
        self, call: Call, problem: BaseException | str, printed: str, effects: tuple[Any, ...] = ()
    ) -> None:
        super().__init__(call.name)
        self.call = call
        self.problem = problem
        self.printed = printed
        self.effects = effects


class CallMonitor:
    """The checks around the handlers of role classes.

    Args:
        convert: returns the exception to raise for an invalid call.

    Attributes:
        running: a token that identifies the running call; ``None`` between calls.
        replies_unasked: whether a handler sent a reply that no gRPC call would be waiting for.
    """

    def __init__(self, convert: Callable[[InvalidCall], Exception] = lambda call: call) -> None:
        self.running: object = None
        self.replies_unasked = False
        self._convert = convert
        self._results: dict[Call, Hashable] = {}
        self._output = CallOutput()

    def wrap(self, role: str, user_class: type) -> None:
        """Add the checks to each handler of a class."""
        for name in dir(getattr(protocol.ROLES, role)):
            if name.startswith("on_") or name == "begin":
                setattr(user_class, name, self._checked(name, getattr(user_class, name)))

    def repeat_calls(self) -> None:
        """Repeat earlier calls. A different result reveals state kept outside the dataclass."""
        for call, result in self._results.items():
            self._compare(call, result, self._result(call, is_repeat=True))

    def forget_calls(self) -> None:
        """Discard the stored calls, because the classes have changed since."""
        self._results.clear()

    def _checked(self, name: str, handler: Callable[..., Any]) -> Callable[..., Any]:
        def checked(state: Any, *args: Any, **kwargs: Any) -> Any:
            if self.running is not None:
                # A call from one handler to another is internal to the class, and is not checked.
                return handler(state, *args, **kwargs)
            call = Call(name, handler, state, args, tuple(kwargs.items()))
            result = self._result(call)
            earlier_result = self._results.get(call)
            if earlier_result is None:
                self._examine(call, *result)
                earlier_result = self._result(call, is_repeat=True)
                if len(self._results) < _MAX_STORED_CALLS:
                    self._results[call] = earlier_result
            self._compare(call, earlier_result, result)
            return result[0], list(result[1])

        return checked

    def _result(self, call: Call, *, is_repeat: bool = False) -> tuple[Any, tuple[Any, ...]]:
        _, handler, state, args, kwargs = call
        values = field_values(state.__class__)
        before = values(state)
        self.running = object()
        self._output.is_muted = is_repeat
        try:
            with self._output:
                result = handler(state, *args, **dict(kwargs))
        except BaseException as error:  # User code may raise anything.
            raise self._invalid(call, error) from error
        finally:
            self.running = None
        if values(state) != before:
            raise self._invalid(call, CHANGED_IN_PLACE)
        if problem := shape_error(state, result):
            raise self._invalid(call, problem)
        return result[0], tuple(result[1])

    def _examine(self, call: Call, after: Any, effects: tuple[Any, ...]) -> None:
        if problem := content_error(call.state, after, effects):
            raise self._invalid(call, problem, effects)
        sends = (effect for effect in effects if isinstance(effect, protocol.Send))
        replied = [send.to for send in sends if message_kind(send.message) in REPLIES]
        self.replies_unasked |= replied not in ([], [*call.given[:1]])

    def _compare(self, call: Call, first: Hashable, second: Hashable) -> None:
        if first != second:
            raise self._invalid(
                call,
                "returned different results for the same state and input. It must not use "
                "randomness or a clock, or keep state outside the fields of its dataclass",
            )

    def _invalid(
        self, call: Call, problem: BaseException | str, effects: tuple[Any, ...] = ()
    ) -> Exception:
        return self._convert(InvalidCall(call, problem, self._output.text, effects))
