"""Detection of the accesses that a submission is denied, which may fail a correct answer.

The exception that ends a check does not show them, because the code may have caught the denial or
raised another exception instead. So every exception that reaches the submission's code is examined.
"""

import os
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from types import CodeType
from typing import Final

from orchestrator.trial.classes.results import ExerciseResult
from orchestrator.trial.report import Outcome
from paxos.grading.exercises.grade import Grade
from paxos.limits import shortened

_TOOL_ID: Final = sys.monitoring.DEBUGGER_ID
_CHAIN_LIMIT_COUNT: Final = 20
_SQLITE_DENIALS: Final = ("SQLITE_CANTOPEN", "SQLITE_IOERR", "SQLITE_PERM", "SQLITE_READONLY")
"""SQLite opens its files in C, and reports no ``OSError``."""


class Denials:
    """The first denial while a submission's file is loaded, and the first while it is checked.

    Args:
        own_folders: the folders that the submission may use, which include all its code.
    """

    def __init__(self, own_folders: Sequence[Path]) -> None:
        self._own_prefixes = tuple(f"{folder}{os.sep}" for folder in own_folders)
        self._is_loaded = False
        self._in_loading = ""
        self._in_checks = ""

    def watch(self) -> None:
        """Examine the exceptions of this process from now on."""
        raised = sys.monitoring.events.RAISE
        sys.monitoring.use_tool_id(_TOOL_ID, __name__)
        sys.monitoring.register_callback(_TOOL_ID, raised, self._on_raise)
        sys.monitoring.set_events(_TOOL_ID, raised)

    def on_loaded(self) -> None:
        """Record that the file has run, and that the checks begin."""
        self._is_loaded = True

    def allowed_for(self, result: ExerciseResult) -> ExerciseResult:
        """Leave a failure to the lecturer if a denial may have caused it."""
        # A denial during loading leaves a name without its value, which raises an exception later.
        denial = self._in_checks or (self._in_loading if result.outcome is Outcome.UNUSABLE else "")
        if result.grade is not Grade.FAILED or not denial:
            return result
        cause = "" if denial in result.sentence else f"The code was denied an access: {denial}. "
        advice = "A submission may use only its own files. Remove this access, and grade again."
        sentence = f"{result.sentence} {cause}{advice}"
        return replace(result, outcome=Outcome.UNUSABLE, grade=Grade.ERROR, sentence=sentence)

    def _on_raise(self, code: CodeType, _offset: int, error: BaseException | None) -> None:
        if not code.co_filename.startswith(self._own_prefixes):
            return
        for _ in range(_CHAIN_LIMIT_COUNT):
            if error is None:
                return
            if self._is_denial(error):
                text = shortened(f"{type(error).__name__}: {error}").rstrip(".")
                if self._is_loaded:
                    self._in_checks = self._in_checks or text
                else:
                    self._in_loading = self._in_loading or text
                return
            error = error.__context__

    def _is_denial(self, error: BaseException) -> bool:
        match error:
            case PermissionError() | subprocess.CalledProcessError():
                return True
            case OSError(filename=str(name)):
                # A folder of the student's computer, for example, does not exist here.
                return not f"{os.path.realpath(name)}{os.sep}".startswith(self._own_prefixes)
            case OSError(errno=int()):
                return True
            case _:
                return getattr(error, "sqlite_errorname", "").startswith(_SQLITE_DENIALS)
