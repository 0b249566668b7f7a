"""A guard that stops a replica whose step was interrupted."""


def interruption_error(node: int, cause: BaseException | None) -> RuntimeError:
    """Return the error with which an interrupted node stops."""
    error = RuntimeError(
        f"node {node} has stopped, because an exception interrupted its work. Its records are "
        "intact: start a new Node or Replica from them, with a new machine if it has one"
    )
    error.__cause__ = cause
    return error


class StepGuard:
    """A context manager around each change to a replica's state.

    An exception, such as ``KeyboardInterrupt``, can end a step anywhere. The replica may then have
    applied half a slot, so it must never write or send again. Its synced records are still correct.
    """

    def __init__(self, node: int) -> None:
        self._node = node
        self._is_in_step = False
        self._cause: BaseException | None = None

    def check(self) -> None:
        """Raise ``RuntimeError`` unless every step so far has finished."""
        if self._is_in_step:
            raise interruption_error(self._node, self._cause)

    def __enter__(self) -> None:
        self.check()
        # Set before the step, so that an interrupt inside `__exit__` also leaves it set.
        self._is_in_step = True

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        self._is_in_step = error is not None
        self._cause = error
