"""One part of ``try --kv``: it runs episodes on a cluster, and turns the history into a result."""

import contextlib
import random
import re
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from orchestrator.trial import runner
from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.acceptor.file_system import Unobservable
from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.lab import Lab
from orchestrator.trial.kv.observations import Stall, describe_stall
from orchestrator.trial.kv.plans import EpisodePlan
from orchestrator.trial.kv.results import SkippedResult, StoreResult
from orchestrator.trial.kv.schedule import NoFailover, Schedule
from orchestrator.trial.kv.waits import StoreTimedOut, Violated
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.targets.base import TrialError
from paxos.checker.registers import History, Violation, check_history

_SLOW_FAILOVER_S: Final = 1.5
_NO_DISK_HINT: Final = (
    "The restarted nodes had saved nothing in their working directories. A node must save its "
    "promises and votes there, and load them when it starts. Until you have written that code, "
    "--no-restarts tests the rest."
)
_SYNC_HINT: Final = (
    "Sync a promise or vote before you send or count it. If you already do, check which ballot a "
    "restarted node uses, and how nodes treat messages from before the restart."
)
_STEP: Final = re.compile(r" *\d+\. (.*)")


class PartRun:
    """The episodes of one part.

    Attributes:
        violation: what the check of the history found, if anything.
        stall: the wait that left the part without a verdict, if any.
    """

    def __init__(
        self, plan: EpisodePlan, cluster: StoreCluster, trial: runner.Trial, seed: int
    ) -> None:
        self.stall: Stall | None = None
        self.violation: Violation | None = None
        self._plan = plan
        self._cluster = cluster
        rng = random.Random(seed)  # noqa: S311
        self._lab = Lab(cluster, rng.getrandbits(64), trial.deadline, restarts=trial.restarts)
        self.schedule = Schedule(plan, self._lab, trial, rng)

    def result(self, show: Callable[[str], None]) -> PartResult:
        """Run the episodes and check the history. A violation outranks every other outcome."""
        stopped: PartResult | None = None
        try:
            with contextlib.suppress(Violated):
                self.schedule.run(show, lambda: show(self._summary()))
        except StoreTimedOut as timeout:
            stopped = self._unanswered(timeout)
        except Unobservable as why:
            stopped = PartResult(Outcome.NOT_CHECKED, str(why))
        except TrialError as error:
            stopped = StoreResult(
                Outcome.UNUSABLE, sentence=str(error), hint=self._disk_hint, output=error.output
            )
        for node in self._cluster.nodes.values():
            with contextlib.suppress(TrialError):
                node.kill()
        checked = check_history(History(self._cluster.clients.operations, self._cluster.faults))
        self.violation = checked.violation
        if checked.violation:
            return self._failure(checked.violation)
        if stopped and self._plan.needs_strace and not self.schedule.has_begun:
            state_dir = self._cluster.nodes["n0"].process.state_dir
            return replace(
                stopped, outcome=Outcome.NOT_CHECKED, detail=traced_power.why_it_stopped(state_dir)
            )
        if not stopped and checked.unchecked_keys:
            return (SkippedResult if self._plan.is_optional else StoreResult)(
                Outcome.NOT_CHECKED,
                "the search for a linearization reached its limit",
                sentence=f"Key {checked.unchecked_keys[0]} had too many requests open at once.",
            )
        return stopped or StoreResult(
            Outcome.KEPT, self._summary(), messages_per_request=self.schedule.messages_per_request
        )

    @property
    def _disk_hint(self) -> str:
        return _NO_DISK_HINT if self._lab.has_restarted and not self._lab.has_saved else ""

    def _unanswered(self, silence: StoreTimedOut) -> PartResult:
        """Return why the part has no verdict."""
        is_late = self._lab.waits.is_late
        if is_late and self._plan.is_optional:
            return PartResult(Outcome.NOT_CHECKED, "no time left")
        if isinstance(silence, NoFailover):
            self.stall = silence.stall
        else:
            self.stall = describe_stall(self._cluster, silence.since_ns)
        what = str(silence)
        duration_s = self.stall.duration_s
        return (SkippedResult if isinstance(silence, NoFailover) else StoreResult)(
            Outcome.NOT_CHECKED,
            what,
            sentence=f"{what.capitalize()}. This is what happened in the last {duration_s:.0f} s:",
            story=self.stall.story,
            output=self.stall.output,
            hint="The time limit was reached; raise it with --time." if is_late else "",
        )

    def _failure(self, violation: Violation) -> StoreResult:
        steps = [match[1] for line in violation.lines if (match := _STEP.fullmatch(line))]
        omissions = [line for line in violation.lines if not _STEP.fullmatch(line)]
        hint = self._disk_hint
        if self._plan.needs_strace and (files := sorted(self._lab.lost_files)):
            hint = f"Unsynced writes were lost in: {', '.join(files[:3])}. {_SYNC_HINT}"
        return StoreResult(
            Outcome.BROKEN,
            violation.sentence,
            violation.anomaly,
            " ".join([f"The operations on key {violation.key} are not linearizable.", *omissions]),
            [re.sub(" {3,}", "\t", step, count=1) for step in steps],
            hint=hint,
        )

    def _summary(self) -> str:
        clients = self._cluster.clients
        count = self.schedule.fault_count
        served_count = self._cluster.traffic.served_count
        text = f"{served_count:,} of {len(clients.operations):,} requests served"
        if self._plan.fault:
            text = f"{count} {self._plan.fault}{'' if count == 1 else 's'}; {text}"
        if (cost := self.schedule.messages_per_request) is not None:
            text += f"; {cost} messages between nodes per request"
        if clients.uncoded_count:
            text += f"; {clients.uncoded_count:,} errors without an integer code count as unknown"
        waits = self._lab.waits
        if self._plan.is_optional and waits.failovers_s and waits.failover_s > _SLOW_FAILOVER_S:
            text += (
                f"; a new leader took about {waits.failover_s:.1f} s, so a shorter election "
                "timeout or a longer --time would test more"
            )
        return text
