"""The process that grades one file. It checks each answer in a fork, and never runs the file itself.

Its arguments are the file's ``Access`` as JSON, the file, the limit on each answer's CPU time in
seconds, and the parts to run. A fork sends its result through a pipe, and only this process writes
to the folder from which the launcher reads the results.
"""

import json
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, replace
from pathlib import Path
from typing import Final

from node import custom_roles
from orchestrator.trial.classes.access import Access
from orchestrator.trial.classes.denials import Denials
from orchestrator.trial.classes.fork_setup import preparation
from orchestrator.trial.classes.helper_modules import allowing_for_encoding, convert_modules
from orchestrator.trial.classes.limits import MEMORY_LIMIT_BYTES, Send, Stopped, run_limited
from orchestrator.trial.classes.results import (
    EXERCISE_PARTS,
    HEADING,
    ExerciseResult,
    decode_result,
    encode_result,
    publish,
)
from orchestrator.trial.classes.user_errors import check_result, error_result, located
from orchestrator.trial.classes.working_copy import copy_folder
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.utils.manual import with_manual_paths
from paxos.grading.added_arguments import UnknownArguments
from paxos.grading.attribution import CheckerError, checker_error
from paxos.grading.calls import InvalidCall
from paxos.grading.exercises.grade import Grade
from paxos.grading.exercises.missing import Missing
from paxos.grading.exercises.statements import Skipped
from paxos.grading.exercises.texts import Exercise
from paxos.grading.loading import Failure
from paxos.grading.versions import version_advice
from paxos.sandbox.user_code.checks import Check
from paxos.sandbox.user_code.grade import Graded, SeveralClasses, check_answer
from paxos.text import EncodingError
from paxos.user_classes.module import cache_lines
from paxos.user_classes.source import decoded, rename_advice

_FATAL_LIMIT_COUNT: Final = 5
"""How many statements outside the answers may end the process, or use up its time."""
_LOADED: Final = b"loaded\n"
"""The message with which a fork reports that the file has run, and that the checks begin."""


def _main(folder: Path, path: Path, time_s: int, parts: list[str], access: Access | None) -> None:
    publish(folder, HEADING, "Checking each exercise, with Paxos Lab's code for the others.\n")
    sys.dont_write_bytecode = True
    sys.argv = [path.name]
    try:
        text = decoded(path.read_bytes())
    except (OSError, EncodingError) as error:
        if isinstance(error, EncodingError):
            sentence = f"{path.name}, line {error.line}: {error}."
        else:
            sentence = f"{path} cannot be read: {error.strerror}. {rename_advice(path)}".rstrip()
        for part in parts:
            publish(folder, part, asdict(ExerciseResult(Outcome.UNUSABLE, sentence=sentence)))
        return
    copy_folder(path.parent, folder / "submission", access)
    path = folder / "submission" / path.name
    encoding_errors = convert_modules(path.parent)
    cache_lines(path, text)
    enter = preparation(path, access)
    fatal: list[Failure] = []
    for part in parts:
        try:
            result = _grade(path, text, EXERCISE_PARTS.get(part), time_s, fatal, enter)
        except Exception as error:  # No code of the student runs in this process.
            result = ExerciseResult(Outcome.UNUSABLE, sentence=str(CheckerError(error)))
        publish(folder, part, asdict(allowing_for_encoding(result, encoding_errors)))


def _grade(
    path: Path,
    text: str,
    exercise: Exercise | None,
    time_s: int,
    fatal: list[Failure],
    enter: Callable[[], Denials],
) -> ExerciseResult:
    """Return a part's result. Add to ``fatal`` each statement that stops the file from loading."""

    def check(send: Send) -> None:
        denials = enter()

        def on_check(_: str) -> None:
            denials.on_loaded()
            send(_LOADED)

        graded = check_answer(text, str(path), exercise, None, on_check, fatal)
        try:
            result = denials.allowed_for(_result(graded, exercise, path))
        except Exception as error:
            # Describing an exception runs its __str__, which the student may have written.
            if not (ours := checker_error(error, str(path), lambda: None)):
                raise
            result = ExerciseResult(Outcome.UNUSABLE, sentence=str(ours))
        send(encode_result(result))

    while True:
        sent, stopped = run_limited(check, time_s)
        _, is_loaded, encoded = sent.rpartition(_LOADED)
        if stopped is None:
            with suppress(ValueError):
                return decode_result(encoded)
            stopped = Stopped("the process running this code ended without a result", False, [])
        lines = [line for name, line in stopped.frames if name == str(path)]
        if lines and not is_loaded and len(fatal) < _FATAL_LIMIT_COUNT:
            fatal.append((lines, stopped.reason))
            continue
        sentence = f"{custom_roles.place(path, stopped.frames) or path.name}: {stopped.reason}."
        if stopped.is_timeout:
            return ExerciseResult(Outcome.OUT_OF_TIME, sentence=sentence, grade=Grade.TIMED_OUT)
        grade = Grade.FAILED if is_loaded else Grade.ERROR
        return ExerciseResult(Outcome.UNUSABLE, sentence=sentence, grade=grade)


def _result(graded: Graded, exercise: Exercise | None, path: Path) -> ExerciseResult:
    def described(skipped: Skipped) -> str:
        return f"{path.name}, line {skipped.line}: {skipped.problem.removesuffix('.')}."

    match cause := graded.cause:
        case Check(failure="") if exercise:
            result = PartResult(Outcome.KEPT, exercise.title)
        case Check():
            result = check_result(cause)
        case Missing():
            result = PartResult(Outcome.UNUSABLE, cause.reason, sentence=cause.sentence(path.name))
        case Skipped():
            result = PartResult(Outcome.UNUSABLE, sentence=described(cause))
        case SeveralClasses() | UnknownArguments():
            result = PartResult(Outcome.UNUSABLE, sentence=f"{path.name}: {cause}.")
        case CheckerError():
            result = error_result(cause)
        case InvalidCall():
            result = error_result(located(path, cause))
            if isinstance(cause.problem, MemoryError):
                limit = f"An answer may use {MEMORY_LIMIT_BYTES >> 30} GiB of memory."
                result = replace(result, sentence=f"{result.sentence} {limit}")
        case _:
            result = error_result(custom_roles.raised(path, cause, "the file", path.name))
    if graded.last_call:
        result = replace(result, hint=f"The call was {graded.last_call}.")
    if graded.needs_newer_python:
        advice = with_manual_paths(version_advice())
        result = replace(result, sentence=f"{result.sentence} {advice}")
    skipped = [described(statement) for statement in graded.skipped]
    return ExerciseResult(
        **vars(result), methods=graded.methods, grade=graded.grade, skipped=skipped
    )


if __name__ == "__main__":
    _access, _path, _time_s, *_parts = sys.argv[1:]
    _fields = json.loads(_access)
    _folder = Path(os.environ["PAXOS_STATE_DIR"])
    _main(_folder, Path(_path), int(_time_s), _parts, Access(*_fields) if _fields else None)
