"""One run of ``try --kv``, which gives each part a new cluster and a directory."""

import contextlib
import functools
import random
import time
from collections.abc import Generator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from orchestrator.console.spinner import showing_progress
from orchestrator.results.store_trials import new_store_trial
from orchestrator.trial import runner
from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.node import absolute
from orchestrator.trial.kv.part_run import PartRun
from orchestrator.trial.kv.plans import PLANS
from orchestrator.trial.kv.results import StoreReport, StoreResult
from orchestrator.trial.kv.saving import save
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.paths import LabPaths
from paxos.checker import OK, UNKNOWN, VIOLATED

DEFAULT_LIMIT_S: Final = 180
"""The time limit without ``--time``. Only a slow program needs more than the parts' shares."""


class StoreTrial:
    """One run of ``try --kv``. Each part gets a new cluster with empty disks.

    Args:
        quiet: whether to show no progress on standard error.
    """

    def __init__(
        self,
        argv: Sequence[str],
        node_count: int,
        seed: int,
        time_s: int | None,
        *,
        quiet: bool = False,
    ) -> None:
        self._program = LocalProgram(absolute(argv))
        self._node_count = node_count
        self._seed = seed
        self._time_s = time_s
        self._quiet = quiet
        self._has_no_answers = False
        self._held = contextlib.ExitStack()
        self._report = StoreReport("kv", {})

    def play(
        self, names: Sequence[str], *, restarts: bool, keep_going: bool = False
    ) -> Generator[tuple[str, PartResult]]:
        """Run the named parts until one fails, or all of them if ``keep_going`` is true."""
        parts = [
            runner.Part(
                name,
                functools.partial(self._part, name),
                PLANS[name].share_s,
                needs_restarts=PLANS[name].needs_restarts,
            )
            for name in names
        ]
        deadline = time.monotonic() + (self._time_s or DEFAULT_LIMIT_S)
        rows = runner.play(
            self._program, parts, frozenset(), deadline, restarts=restarts, keep_going=keep_going
        )
        # If the run is interrupted, the remaining parts prevent a pass.
        self._report.results.update(dict.fromkeys(names, StoreResult(Outcome.NOT_CHECKED)))
        with self._held:
            for name, result in rows:
                self._report.results[name] = result
                yield name, result

    @functools.cached_property
    def _folder(self) -> Path:
        def verdict() -> str:
            return {Outcome.KEPT: OK, Outcome.BROKEN: VIOLATED}.get(self._report.outcome, UNKNOWN)

        logs = LabPaths.from_environment().logs
        settings = {"seed": self._seed, "nodes": self._node_count}
        return self._held.enter_context(new_store_trial(logs, settings, verdict))

    def _part(self, name: str, trial: runner.Trial) -> PartResult:
        plan = PLANS[name]
        now = time.monotonic()
        if plan.needs_strace and not traced_power.works():
            return PartResult(Outcome.NOT_CHECKED, "needs strace, and permission to trace")
        if self._has_no_answers or now >= trial.deadline:
            why = "an earlier part got no answers" if self._has_no_answers else "no time left"
            return (PartResult if plan.is_optional else StoreResult)(Outcome.NOT_CHECKED, why)
        if not self._time_s:
            trial = replace(trial, share_ends=min(trial.share_ends, now + plan.share_s))
        # Create the directory first, so that an unwritable place does not waste a run.
        (folder := self._folder / name).mkdir()
        seed = random.Random(f"{self._seed} {name}").getrandbits(64)  # noqa: S311
        with (
            StoreCluster(self._node_count, seed, traced=plan.needs_strace) as cluster,
            showing_progress(f"{name}: starting the nodes", quiet=self._quiet) as show,
        ):
            cluster.create(self._program)
            run = PartRun(plan, cluster, trial, seed)
            result = run.result(lambda text: show(f"{name}: {text}"))
            save(cluster, folder, result, run.violation, run.stall)
        self._has_no_answers = not run.schedule.has_begun and result.outcome is not Outcome.BROKEN
        # The complete output is saved already, so pass on only the excerpt's text.
        return replace(result, run=folder, output=str(result.output))
