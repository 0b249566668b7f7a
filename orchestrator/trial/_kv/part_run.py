"""One part of ``try --kv``: it runs episodes on a cluster, and turns the history into a result."""

import contextlib
import random
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from orchestrator.trial import runner
from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._kv.election_steps import NoFailover
from orchestrator.trial._kv.episodes import Episode, Silence, Violated
from orchestrator.trial._kv.plans import Plan
from orchestrator.trial._kv.results import StoreResult
from orchestrator.trial.acceptor import _traced_power
from orchestrator.trial.acceptor._file_system import Unobservable
from orchestrator.trial.report import Outcome, Result
from orchestrator.trial.targets.base import Trouble
from paxos.checker._registers import History, Status, Violation, check_history

_REQUEST_LIMIT_COUNT: Final = 100_000
_EXTRAS_S: Final = 4
"""For how long a part starts its extras even if its share of the time is over."""
_SPARE_S: Final = 90
"""How much time must be left for that, so that the later parts can still finish."""
_NO_DISK_HINT: Final = "If the program keeps no state on disk, use --no-restarts."
_SYNC_HINT: Final = (
    "Sync a promise or vote before you send or count it. If you already do, check which ballot a "
    "restarted node uses, and how nodes treat messages from before the restart."
)
_STEP: Final = re.compile(r" *\d+\. (.*)")


class PartRun:
    """The episodes of one part.

    Attributes:
        has_begun: whether the store has served reads and writes.
        violation: what the check of the history found, if anything.
    """

    def __init__(
        self,
        plan: Plan,
        cluster: Cluster,
        trial: runner.Trial,
        seed: int,
        *,
        has_disk: bool = False,
    ) -> None:
        """Prepare the part. ``has_disk`` says that the store has passed a part with restarts."""
        self._has_disk = has_disk
        self.has_begun = False
        self.violation: Violation | None = None
        self._plan = plan
        self._cluster = cluster
        self._trial = trial
        self._rng = random.Random(seed)  # noqa: S311
        self._episodes = plan.player(
            cluster, self._rng.getrandbits(64), trial.deadline, restarts=trial.restarts
        )

    def result(self, show: Callable[[str], None]) -> Result:
        """Run the episodes and check the history. A violation outranks every other outcome."""
        stopped: Result | None = None
        try:
            with contextlib.suppress(Violated):
                self._play(show)
        except Silence as silence:
            stopped = self._unanswered(silence)
        except NoFailover:
            stopped = Result(Outcome.NOT_JUDGED, "no write succeeded without the leader")
        except Unobservable as why:
            stopped = Result(Outcome.NOT_JUDGED, str(why))
        except Trouble as trouble:
            stopped = StoreResult(
                Outcome.UNUSABLE, sentence=str(trouble), hint=self._disk_hint, output=trouble.output
            )
        for node in self._cluster.nodes.values():
            with contextlib.suppress(Trouble):
                node.kill()
        checked = check_history(History(self._cluster.clients.operations, self._cluster.faults))
        self.violation = checked.violation
        if checked.violation:
            return self._failure(checked.violation)
        if stopped and self._plan.needs_strace and not self.has_begun:
            state_dir = self._cluster.nodes["n0"].process.state_dir
            return replace(
                stopped, outcome=Outcome.NOT_JUDGED, detail=_traced_power.why_it_stopped(state_dir)
            )
        if not stopped and checked.unchecked_keys:
            detail = "the search for a linearization reached its limit"
            if self._plan.is_optional:
                return Result(Outcome.NOT_JUDGED, detail)
            return StoreResult(
                Outcome.NOT_JUDGED,
                detail,
                sentence=f"Key {checked.unchecked_keys[0]} had too many requests open at once.",
            )
        return stopped or StoreResult(Outcome.KEPT, self._summary())

    def _play(self, show: Callable[[str], None]) -> None:
        self._episodes.begin()
        self.has_begun = True
        for play, episode in self._schedule():
            show(self._summary())
            play(episode)
        self._episodes.finish()

    def _schedule(self) -> Iterator[tuple[Callable[[Episode], None], Episode]]:
        """Yield the episodes, each with the method that runs it, for as long as there is time."""
        plan, player = self._plan, self._episodes
        kinds = self._rng.sample(plan.episodes, len(plan.episodes))
        if player.is_like_paxos:
            kinds = [*plan.paxos_episodes, *kinds]
        for count, episode in enumerate(kinds):
            if count < len(plan.episodes) or self._has_room():
                yield player.play, episode
        end = time.monotonic() + _EXTRAS_S
        for episode in plan.extras:
            if self._has_room() or time.monotonic() < min(end, self._trial.deadline - _SPARE_S):
                yield player.play_extra, episode
        kinds += plan.extras
        while True:
            for episode in self._rng.sample(kinds, len(kinds)):
                if not self._has_room():
                    return
                yield player.play_extra if episode in plan.extras else player.play, episode

    def _has_room(self) -> bool:
        request_count = len(self._cluster.clients.operations)
        return self._trial.has_time() and request_count < _REQUEST_LIMIT_COUNT

    @property
    def _is_complete(self) -> bool:
        needed_count = 1 if self._plan.is_optional else len(self._plan.episodes)
        return self._episodes.fault_count >= needed_count

    @property
    def _disk_hint(self) -> str:
        return _NO_DISK_HINT if self._episodes.has_restarted and not self._has_disk else ""

    def _unanswered(self, silence: Silence) -> Result | None:
        """Return why the part has no verdict, unless the deadline only cut optional work short."""
        is_late = time.monotonic() >= self._trial.deadline
        if is_late and self._is_complete:
            return None
        if is_late and self._plan.is_optional:
            return Result(Outcome.NOT_JUDGED, "no time left")
        what, node = str(silence), self._cluster.nodes.get(silence.node)
        return StoreResult(
            Outcome.NOT_JUDGED,
            what,
            sentence=f"The program answered too little: {what}. {silence.advice}",
            hint="The time limit was reached; raise it with --time."
            if is_late
            else "Either the program is stuck, or the machine is too busy.",
            output=node.process.output() if node else "",
        )

    def _failure(self, violation: Violation) -> StoreResult:
        steps = [found[1] for line in violation.lines if (found := _STEP.fullmatch(line))]
        omissions = [line for line in violation.lines if not _STEP.fullmatch(line)]
        hint = self._disk_hint
        if self._plan.needs_strace and (files := sorted(self._episodes.lost_files)):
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
        clients, count = self._cluster.clients, self._episodes.fault_count
        served_count = sum(one.status is not Status.FAILED for one in clients.answered)
        text = f"{served_count:,} of {len(clients.operations):,} requests served"
        if self._plan.fault:
            text = f"{count} {self._plan.fault}{'' if count == 1 else 's'}; {text}"
        if clients.uncoded_count:
            text += f"; {clients.uncoded_count:,} errors without an integer code count as unknown"
        return text
