"""The calls of the answer that is being graded: the method that a student wrote for an exercise."""

import inspect
from collections.abc import Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any

from paxos.grading.exercises.missing import CALLERS, Missing
from paxos.grading.exercises.texts import Exercise
from paxos.grading.rule_check.display import shown, state_lines
from paxos.protocol import ROLES
from paxos.user_classes.loops import running_frames


class AnswerObserver:
    """Records an answer's latest call, and whether it leaves its work to our code.

    Attributes:
        borrowed: the place where the answer has called our method for its own rule, if it has.
    """

    def __init__(self, filename: str) -> None:
        self.borrowed: Missing | None = None
        self._filename = filename
        self._is_running = False
        self._latest: tuple[Exercise, object, list[object]] | None = None

    @property
    def has_run(self) -> bool:
        """Whether the answer has been called."""
        return self._latest is not None

    def wrap(self, user_class: type, exercise: Exercise) -> None:
        """Observe the answer in a student's class."""
        answer = inspect.getattr_static(user_class, exercise.name)

        def observed(state: object, *args: object, **kwargs: object) -> Any:
            # The answer may change a list that it is given.
            arguments = [list(arg) if isinstance(arg, list) else arg for arg in args]
            self._latest = exercise, state, arguments
            was_running, self._is_running = self._is_running, True
            try:
                return answer.__get__(state, user_class)(*args, **kwargs)
            finally:
                self._is_running = was_running

        observed.__wrapped__ = answer  # type: ignore[attr-defined]
        setattr(user_class, exercise.name, observed)

    def last_call(self) -> str:
        """Describe the latest call, or return "" if there was none."""
        if self._latest is None:
            return ""
        exercise, state, arguments = self._latest
        call = f"{exercise.name}({', '.join(map(shown, arguments))})"
        if exercise.name in CALLERS:
            return call
        return f"{call}, with {', '.join(state_lines('self', state, exercise.role))}"

    @contextmanager
    def watching_our_method(self, exercise: Exercise | None) -> Iterator[None]:
        """Make our method for an exercise raise an exception if the answer calls it.

        Enter the block before the file runs, because the file may give that method another name.
        """
        if exercise is None:
            yield
            return
        name = CALLERS.get(exercise.name, exercise.name)
        owner = next(cls for cls in getattr(ROLES, exercise.role).__mro__ if name in vars(cls))
        original = vars(owner)[name]

        @wraps(original)
        def watched(*args: object, **kwargs: object) -> Any:
            if not self._is_running:
                return original(*args, **kwargs)
            frames = running_frames(self._filename)
            problem = f"this calls Paxos Lab's own {name}; write the rule yourself"
            self.borrowed = Missing(exercise, frames[-1].f_lineno if frames else None, problem)
            raise RuntimeError(problem)

        setattr(owner, name, watched)
        try:
            yield
        finally:
            setattr(owner, name, original)
