"""The parts of ``try --kv``: their episodes, and how a run of them becomes a result."""

import contextlib
import functools
import itertools
import random
import re
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from orchestrator.trial import runner
from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._kv.elections import Elections
from orchestrator.trial._kv.episodes import Episode, Episodes, Silence, Violated
from orchestrator.trial._kv.node import absolute
from orchestrator.trial._output import Excerpt
from orchestrator.trial.acceptor import _traced_power
from orchestrator.trial.acceptor._file_system import Unobservable
from orchestrator.trial.report import Outcome, Report, Result
from orchestrator.trial.targets.base import Trouble
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.paths import Places
from paxos.checker._registers import History, Status, Violation, check_history, to_edn

DEFAULT_LIMIT_S: Final = 180
"""The time limit without ``--time``. Only a slow program needs more than the parts' shares."""
_REQUEST_LIMIT_COUNT: Final = 100_000
_NO_DISK_HINT: Final = "If the program keeps no state on disk, use --no-restarts."
_STEP: Final = re.compile(r" *\d+\. (.*)")


@dataclass(frozen=True)
class Plan:
    """What a part does. It must complete each of its episodes once, and repeats them if it can.

    Attributes:
        fault: the word with which the report counts the faults.
        player: the class whose methods the episodes are.
        is_optional: whether the part only uses the time that is left. One fault then completes
            it, and a store that does not answer in it can still pass the trial.
    """

    episodes: Sequence[Episode]
    share_s: float
    fault: str = ""
    needs_restarts: bool = False
    player: type[Episodes] = Episodes
    is_optional: bool = False

    @property
    def needs_strace(self) -> bool:
        """Whether the nodes lose power."""
        return Episodes.lose_power in self.episodes


PLANS: Final = {
    # A program without a disk fails the last three parts, so it gets all other results first.
    "kv.quiet": Plan([Episodes.quiet], 1),
    "kv.partitions": Plan(
        [Episodes.isolate_leader, Episodes.swap_leaders, Episodes.deafen_leader], 5, "partition"
    ),
    "kv.pauses": Plan([Episodes.pause_leader], 1, "pause"),
    "kv.random": Plan([Episodes.random_faults], 2, "random fault"),
    "kv.kills": Plan([Episodes.kill_leader, Episodes.kill_all], 2, "kill", needs_restarts=True),
    "kv.power": Plan([Episodes.lose_power], 2, "power failure", needs_restarts=True),
    "kv.elections": Plan(
        [Elections.rotate, Elections.duel, Elections.delay_vote, Elections.interrupt_leaders],
        36,
        "changed quorum",
        player=Elections,
        is_optional=True,
    ),
}


class StoreResult(Result):
    """A result whose ``run`` directory holds a client history, and no logs of Paxos nodes."""

    def told(self, width: int) -> list[str]:
        """Return the lines that explain what went wrong."""
        rows = Result.told(replace(self, run=None), width)
        if self.run and rows:
            rows += [
                "The history (for `paxos-lab check`), the messages and each node's stderr:",
                f"  {Places.shown(self.run)}",
            ]
        return rows


class StoreReport(Report):
    """A report in which silence is no pass.

    A part that cannot run on this machine or with this program has a plain :class:`Result`, and
    is left out of the verdict. A :class:`StoreResult` that is not checked prevents a pass.
    """

    @property
    def outcome(self) -> Outcome:
        """The outcome of the trial."""
        is_inconclusive = any(
            isinstance(result, StoreResult) and result.outcome is Outcome.NOT_JUDGED
            for result in self.results.values()
        )
        outcome = super().outcome
        return Outcome.NOT_JUDGED if is_inconclusive and outcome is Outcome.KEPT else outcome


class StoreTrial:
    """One run of ``try --kv``. Each part gets a new cluster with empty disks."""

    def __init__(self, argv: Sequence[str], node_count: int, seed: int, time_s: int | None) -> None:
        self._program = LocalProgram(absolute(argv))
        self._node_count = node_count
        self._seed = seed
        self._time_s = time_s
        self._has_no_answers = False

    def play(self, names: Sequence[str], *, restarts: bool) -> Iterator[tuple[str, Result]]:
        """Run the named parts until one fails."""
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
        return runner.play(self._program, parts, frozenset(), deadline, restarts=restarts)

    @functools.cached_property
    def _folder(self) -> Path:
        logs = Places.from_environment().logs
        logs.mkdir(parents=True, exist_ok=True)
        prefix = time.strftime("%Y%m%d-%H%M%S-try-kv-", time.gmtime())
        return Path(tempfile.mkdtemp(prefix=prefix, dir=logs))

    def _part(self, name: str, trial: runner.Trial) -> Result:
        plan, now = PLANS[name], time.monotonic()
        if plan.needs_strace and not _traced_power.works():
            return Result(Outcome.NOT_JUDGED, "needs strace, and permission to trace")
        if self._has_no_answers or now >= trial.deadline:
            why = "an earlier part got no answers" if self._has_no_answers else "no time left"
            return (Result if plan.is_optional else StoreResult)(Outcome.NOT_JUDGED, why)
        if not self._time_s:
            trial = replace(trial, share_ends=min(trial.share_ends, now + plan.share_s))
        # Create the directory first, so that an unwritable place does not waste a run.
        (folder := self._folder / name).mkdir()
        seed = random.Random(f"{self._seed} {name}").getrandbits(64)  # noqa: S311
        with (
            Cluster(self._node_count, seed, traced=plan.needs_strace) as cluster,
            _progress(name) as show,
        ):
            cluster.create(self._program)
            run = _Run(plan, cluster, trial, seed)
            result = run.result(show)
            _save(cluster, folder)
        self._has_no_answers = not run.has_begun
        if plan.is_optional and result.outcome is Outcome.NOT_JUDGED:
            return Result(Outcome.NOT_JUDGED, result.detail)
        # The complete output is saved already, so pass on only the excerpt's text.
        return replace(result, run=folder, output=str(result.output))


class _Run:
    """The episodes of one part.

    Attributes:
        has_begun: whether the store has served reads and writes.
    """

    def __init__(self, plan: Plan, cluster: Cluster, trial: runner.Trial, seed: int) -> None:
        self.has_begun = False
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
        except Unobservable as why:
            stopped = Result(Outcome.NOT_JUDGED, str(why))
        except Trouble as trouble:
            hint = _NO_DISK_HINT if self._episodes.has_restarted else ""
            stopped = StoreResult(
                Outcome.UNUSABLE, sentence=str(trouble), hint=hint, output=trouble.output
            )
        for node in self._cluster.nodes.values():
            with contextlib.suppress(Trouble):
                node.kill()
        checked = check_history(History(self._cluster.clients.operations, self._cluster.faults))
        if checked.violation:
            return self._failure(checked.violation)
        if stopped and self._plan.needs_strace and not self.has_begun:
            state_dir = self._cluster.nodes["n0"].process.state_dir
            return replace(
                stopped, outcome=Outcome.NOT_JUDGED, detail=_traced_power.why_it_stopped(state_dir)
            )
        if not stopped and checked.unchecked_keys:
            return StoreResult(
                Outcome.NOT_JUDGED,
                "the search for a linearization reached its limit",
                sentence=f"Key {checked.unchecked_keys[0]} had too many requests open at once.",
            )
        return stopped or StoreResult(Outcome.KEPT, self._summary())

    def _play(self, show: Callable[[str], None]) -> None:
        self._episodes.begin()
        self.has_begun = True
        clients, kinds = self._cluster.clients, self._plan.episodes
        rounds = (self._rng.sample(kinds, len(kinds)) for _ in itertools.count())
        for count, episode in enumerate(itertools.chain.from_iterable(rounds)):
            has_room = self._trial.has_time() and len(clients.operations) < _REQUEST_LIMIT_COUNT
            if count >= len(kinds) and not has_room:
                break
            show(self._summary())
            self._episodes.play(episode)
        self._episodes.finish()

    @property
    def _is_complete(self) -> bool:
        needed_count = 1 if self._plan.is_optional else len(self._plan.episodes)
        return self._episodes.fault_count >= needed_count

    def _unanswered(self, silence: Silence) -> StoreResult | None:
        """Return why the part has no verdict, unless only optional work was cut short."""
        is_late = time.monotonic() >= self._trial.deadline
        if (is_late or self._plan.is_optional) and self._is_complete:
            return None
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
        hint = ""
        if self._plan.needs_strace and (files := sorted(self._episodes.lost_files)):
            hint = f"Unsynced writes were lost in: {', '.join(files[:3])}. Sync before you send."
        elif self._episodes.has_restarted:
            hint = _NO_DISK_HINT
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


def _save(cluster: Cluster, folder: Path) -> None:
    history = History(cluster.clients.operations, cluster.faults)
    (folder / "history.edn").write_text(to_edn(history), encoding="utf-8")
    (folder / "messages.log").write_bytes(cluster.journal.read())
    for name, node in cluster.nodes.items():
        output = node.process.output()
        assert isinstance(output, Excerpt), "a local process keeps its complete output"
        (folder / f"{name}.stderr").write_bytes(output.complete)


@contextlib.contextmanager
def _progress(name: str) -> Iterator[Callable[[str], None]]:
    """Yield a function that shows a part's progress, if standard error is a terminal."""
    if not sys.stderr.isatty():
        yield lambda _: None
        return
    from orchestrator.console.narrator import make_console  # noqa: PLC0415 - slow to import

    with make_console(stderr=True).status(f"{name}: starting the nodes") as status:
        yield lambda text: status.update(f"{name}: {text}")
