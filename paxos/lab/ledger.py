"""What is in force, and how it is undone."""

from collections.abc import Callable
from dataclasses import dataclass, field


@dataclass(slots=True)
class Ledger:
    """Every fault in force with its undoing, in the order in which they were applied.

    An undoing is entered *before* its fault is applied: one that was applied
    in part, or whose confirmation failed, is undone as well.

    Attributes:
        errors: those of the world.
    """

    errors: tuple[type[Exception], ...]
    _undo: dict[str, Callable[[], object]] = field(default_factory=dict)

    def enter(self, key: str, undo: Callable[[], object]) -> None:
        """Note how a fault that is about to be applied is undone."""
        self._undo[key] = undo

    def strike(self, key: str) -> None:
        """Forget a fault that is over."""
        self._undo.pop(key, None)

    def undo_all(self, notice: Callable[[], bool] = lambda: False) -> None:
        """Undo every fault, the last one first.

        Args:
            notice: looks, when an undoing fails, whether a node has ended meanwhile,
                and takes note of it: then it is tried once more.

        Raises:
            Exception: the first of the errors, if some could not be undone; all others
                are, and the text names those that are left.
        """
        failures = []
        while self._undo:
            key, undo = self._undo.popitem()
            failure = _tried(undo, self.errors)
            if failure is not None and notice():
                failure = _tried(undo, self.errors)
            if failure is not None:
                failures.append(f"{key} ({failure})")
        if failures:
            raise self.errors[0]("not everything could be undone: " + "; ".join(failures))


def _tried(undo: Callable[[], object], errors: tuple[type[Exception], ...]) -> str | None:
    """Undo one fault; what went wrong."""
    try:
        undo()
    except errors as error:
        return str(error)
    except Exception as error:
        # The root of a task: whatever one undoing meets, the others must be tried.
        return repr(error)
    return None
