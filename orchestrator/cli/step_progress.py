"""The progress display of the commands that start and stop containers."""

import contextlib
import time
from typing import Self

from orchestrator.backends.docker.context import engine_address
from orchestrator.console.spinner import showing_progress


class StepProgress:
    """A progress display that also prints each step as it starts."""

    def __init__(self, first: str = "") -> None:
        from orchestrator.console.console import make_console  # noqa: PLC0415 - slow to load

        self.console = make_console()
        self._began = time.monotonic()
        # By default, name the Docker engine: a command waits for it first, and it may hang.
        self._first = first or f"connecting to the Docker engine at {engine_address()}"
        self._display = contextlib.ExitStack()

    def __enter__(self) -> Self:
        # A pipe gets each step from `say`, so further lines would only repeat it.
        display = showing_progress(self._first, console=self.console, spinner_only=True)
        self._show = self._display.enter_context(display)
        return self

    def __exit__(self, *_: object) -> None:
        self._display.close()

    @property
    def elapsed_s(self) -> float:
        """The seconds since this display was created."""
        return time.monotonic() - self._began

    def say(self, sentence: str) -> None:
        """Print that a step has started."""
        self.console.print(f"{self.elapsed_s:6.1f} s  {sentence}", soft_wrap=True)
        self._show(sentence)
