"""The process that checks one store. Each set of runs is played in a fork with limits.

Its arguments are the ``StoreJob`` as JSON, the file, and the parts.
"""

import os
import shlex
import sys
from collections.abc import Callable
from dataclasses import asdict, replace
from pathlib import Path
from typing import Final

from node.custom_roles import place
from orchestrator.trial.classes.denials import Denials
from orchestrator.trial.classes.fork_setup import preparation
from orchestrator.trial.classes.limits import Send, run_limited
from orchestrator.trial.classes.results import (
    ExerciseResult,
    decode_result,
    encode_result,
    publish,
)
from orchestrator.trial.classes.working_copy import copy_folder
from orchestrator.trial.report import Outcome
from orchestrator.trial.store.job import StoreJob
from orchestrator.trial.store.loading import StoreCode
from orchestrator.trial.store.search import SearchOutcome, search
from orchestrator.trial.store.stages import STAGES, RunSet, Stage
from orchestrator.trial.store.story import REAL_PROCESSES
from orchestrator.trial.store.surroundings import Surroundings
from paxos.grading.exercises.grade import Grade

_CPU_LIMIT_S: Final = 180
"""The limit for one set of runs, which takes about ten seconds."""
_GRADES: Final = {Outcome.KEPT: Grade.PASSED, Outcome.BROKEN: Grade.FAILED}


def _main(folder: Path, job: StoreJob, path: Path, parts: list[str]) -> None:
    if job.access:
        copy_folder(path.parent, folder / "submission", job.access)
        path = folder / "submission" / path.name
    enter = preparation(path, job.access)
    results: dict[RunSet, ExerciseResult] = {}
    for stage in STAGES:
        if stage.name in parts:
            result = _stage_result(stage, results, lambda runs: _in_fork(job, path, runs, enter))
            publish(folder, stage.name, asdict(result))


def _stage_result(
    stage: Stage, results: dict[RunSet, ExerciseResult], play: Callable[[RunSet], ExerciseResult]
) -> ExerciseResult:
    """Play the runs that are not yet in ``results``. The stage's own are first, for ``--seed``."""
    for runs in stage.needs:
        if runs in results and results[runs].grade is not Grade.PASSED:
            sentence = f"It needs {runs}, which did not pass."
            earlier = results[runs]
            return ExerciseResult(
                earlier.outcome, f"needs {runs}", None, sentence, grade=earlier.grade
            )
    for runs in (stage.runs, *stage.needs):
        if runs not in results:
            results[runs] = play(runs)
        if results[runs].grade is not Grade.PASSED:
            return results[runs]
    return results[stage.runs]


def _in_fork(
    job: StoreJob, path: Path, runs: RunSet, enter: Callable[[], Denials]
) -> ExerciseResult:
    def check(send: Send) -> None:
        denials = enter()
        denials.on_loaded()
        code, surroundings = StoreCode(path), Surroundings(f"{path.parent}/")
        with code.importable(), surroundings.simulated(), surroundings.guarded():
            outcome = search(code, surroundings, runs, job.seed, job.extra_s)
        result = _result(job, code, runs, outcome, reads_clock=surroundings.reads_clock)
        send(encode_result(denials.allowed_for(result)))

    sent, stopped = run_limited(check, _CPU_LIMIT_S + round(job.extra_s))
    if not stopped:
        try:
            return decode_result(sent)
        except ValueError:
            return ExerciseResult(Outcome.UNUSABLE, sentence="The check ended without a result.")
    sentence = f"{place(path, stopped.frames) or path.name}: {stopped.reason}."
    if stopped.is_timeout:
        sentence += " A method must never wait, or loop forever."
        return ExerciseResult(Outcome.OUT_OF_TIME, sentence=sentence, grade=Grade.TIMED_OUT)
    return ExerciseResult(Outcome.UNUSABLE, sentence=sentence)


def _result(
    job: StoreJob, code: StoreCode, runs: RunSet, outcome: SearchOutcome, *, reads_clock: bool
) -> ExerciseResult:
    """Grade a result, and add what the student should do next."""
    result, failed = outcome.result, outcome.failed
    hints = [result.hint] if result.hint else []
    is_misuse = failed and failed.kind in (AttributeError, TypeError, NameError)
    if is_misuse and code.has_changed_plumbing(job.skeleton):
        result = replace(result, outcome=Outcome.UNUSABLE)
        hints.append(
            "You have changed IO, Disk or encode, but this check uses those of the skeleton. Move "
            f"your additions into Node, or test real processes with {REAL_PROCESSES}."
        )
    if reads_clock and result.outcome is Outcome.KEPT:
        result = replace(result, detail=f"{result.detail}; the store read a simulated clock")
    elif reads_clock:
        hints.append(
            "The store reads the clock, which is simulated here, and jumps when a timer fires "
            f"early. To test it with the real clock, run {REAL_PROCESSES}."
        )
    if failed and result.outcome is Outcome.BROKEN:
        setup = failed.cluster.setup
        words = [
            "paxos-lab",
            "try",
            "--only",
            runs.value,
            "--seed",
            str(setup.seed),
            job.shown_path,
        ]
        hints.append(
            f"To repeat this run of {setup.node_count} nodes, with --pdb also under the debugger:"
        )
        hints.append(f"`{shlex.join(words)}`")
    fields = vars(replace(result, hint="\n".join(hints)))
    return ExerciseResult(**fields, grade=_GRADES.get(result.outcome, Grade.ERROR))


if __name__ == "__main__":
    _job, _path, *_parts = sys.argv[1:]
    _main(Path(os.environ["PAXOS_STATE_DIR"]), StoreJob.from_json(_job), Path(_path), _parts)
