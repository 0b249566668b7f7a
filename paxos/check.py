"""The combined check of a log: safety rules, conformance replay and explanations.

The CLI, the server and the browser sandbox all use it, for events in memory or in files.
Long files are checked in shards of instances, so that they need not fit in memory.

The functions come in three groups, in this order:

1. ``check_and_replay`` and its variants apply the rules and replay the log.
2. ``check_and_explain_log`` and its variants apply the rules and explain events, without a replay.
3. ``conformance_of`` and its helpers only replay the log.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryFile
from typing import Any, Final

from paxos.checker import Run, Verdict, check_lines, load_run, log_files, run_from_log, whole_events
from paxos.checker.input.reader import load
from paxos.checker.input.sources import GZ
from paxos.checker.log import Log
from paxos.checker.multi.kinds import is_multi
from paxos.checker.multi.start import Start
from paxos.checker.results.checking import check_log, multi_verdict
from paxos.checker.results.explanations import (
    ALSO,
    LIMIT,
    check_and_explain_slots,
    explain,
    explain_log,
)
from paxos.checker.shards.history import load_spooled
from paxos.checker.shards.results import check_and_explain_in_shards, check_in_shards
from paxos.conformance import (
    SKIPPED,
    Conformance,
    OutOfOrder,
    RunSetup,
    conform,
    conform_in_any_order,
)
from paxos.conformance.shards import conform_in_shards
from paxos.events import Event
from paxos.events.earlier import EARLIER_PREFIX, EARLIER_STATE
from paxos.protocols import ProtocolName

# The reasons for which a log is not replayed.
_MIXED: Final = "the log mixes several runs that use the same event IDs"
_SINGLE_ONLY: Final = "the replay applies only to single-decree Paxos, and this is Multi-Paxos"
_UNKNOWN_QUORUMS: Final = "the quorum sizes are unknown"

_LONG_BYTES: Final = 50_000_000
"""A larger log is checked in shards. At about this size, sharding starts to save memory."""
_GZIP_RATIO: Final = 15
"""About how much gzip shrinks a log."""
SHARD_EVENTS: Final = 50_000
"""How many events of a long log the rules hold in memory at a time."""
SHARD_INSTANCES: Final = 1_000
"""How many instances of a long log are replayed at a time."""


def check_and_replay(
    events: Sequence[Event], run_description: Mapping[str, Any] | None, *, trusted: bool = False
) -> Verdict:
    """Check a run's events against the rules, and replay them through the protocol core.

    Args:
        events: the events, in merged order.
        run_description: the content of ``run.json``. By default the log's own description is used.
        trusted: skip validation, because this program produced the events.

    Raises:
        LogFormatError: an event or ``run_description`` is malformed.
    """
    verdict = check_lines(events, run_description, trusted=trusted)
    if verdict.protocol == ProtocolName.MULTI:
        return verdict.with_conformance(not_applicable())
    if verdict.members and not verdict.quorum:
        return verdict.with_conformance(_skipped(_UNKNOWN_QUORUMS))
    run = run_from_log(events) if run_description is None else Run.parse(run_description)
    return verdict.with_conformance(
        conform(events, _setup_with_earlier_state(run, events)).as_json()
    )


def verdict_and_why(
    events: Sequence[Event], run_description: Mapping[str, Any] | None, *, trusted: bool = False
) -> dict[str, Any]:
    """Run :func:`check_and_replay`, and return the content of ``verdict.json`` and ``why.json``."""
    return {
        "verdict": check_and_replay(events, run_description, trusted=trusted).as_json(),
        "why": explain(events, run_description, trusted=trusted),
    }


def check_and_replay_path(*paths: str | Path) -> Verdict:
    """Check and replay a run directory, or one or more log files.

    Raises:
        LogFormatError: the input is not a log. The message names the file and line.
    """
    if needs_shards(log_files(*paths)):
        with TemporaryFile() as file:
            log = load_spooled(paths, file)
            verdict = check_in_shards(log, file, SHARD_EVENTS)
    else:
        log = load(*paths)
        verdict = check_log(log)
    if verdict.protocol == ProtocolName.MULTI:
        return verdict.with_conformance(not_applicable())
    run = log.run
    foreign_logs = frozenset(log.foreign_logs)
    if log.is_mixed:
        return verdict.with_conformance(_skipped(_MIXED))
    if verdict.members and not verdict.quorum:
        return verdict.with_conformance(_skipped(_UNKNOWN_QUORUMS))
    # The replay reads the events again, so free the memory first.
    del log
    return verdict.with_conformance(_replay_files(log_files(*paths), run, foreign_logs))


def check_and_explain_log(log: Log) -> tuple[Verdict, dict[str, Any]]:
    """Return the verdict and explanations of a log loaded with ``also=ALSO``; do not replay."""
    if is_multi(log) and not log.is_mixed:
        checked, whys = check_and_explain_slots(log, None, LIMIT)
        return multi_verdict(log, checked), whys
    return check_log(log.without(ALSO)), explain_log(log)


def check_and_explain_path(*paths: str | Path) -> tuple[Verdict, dict[str, Any]]:
    """Return the result of :func:`check_and_explain_log` for a run directory, or for log files."""
    if not needs_shards(log_files(*paths)):
        return check_and_explain_log(load(*paths, also=ALSO))
    with TemporaryFile() as file:
        return check_and_explain_in_shards(load_spooled(paths, file, ALSO), file, SHARD_EVENTS)


def check_part(folder: Path) -> tuple[Verdict, dict[str, Any], Start]:
    """Check a part of a Multi-Paxos run, and also return the start of the next part."""
    with TemporaryFile() as file:
        is_long = needs_shards(log_files(folder))
        log = load_spooled([folder], file) if is_long else load(folder)
        checked, whys = check_and_explain_slots(
            log, file if is_long else None, LIMIT, hands_over=True
        )
        assert checked.next_start is not None, "the check was asked to hand over"
        verdict = multi_verdict(log, checked).with_conformance(not_applicable())
    return verdict, whys, checked.next_start


def explain_slot(slot: int, *paths: str | Path) -> dict[str, Any] | None:
    """Return all explanations of one slot, or ``None`` if the log is not of Multi-Paxos."""
    with TemporaryFile() as file:
        is_long = needs_shards(log_files(*paths))
        log = load_spooled(paths, file) if is_long else load(*paths)
        if not is_multi(log) or log.is_mixed:
            return None
        return check_and_explain_slots(log, file if is_long else None, LIMIT, slot)[1]


def needs_shards(files: list[Path]) -> bool:
    """Return whether a log should be checked in shards. The result is the same either way."""
    size = sum(file.stat().st_size * (_GZIP_RATIO if file.suffix == GZ else 1) for file in files)
    return size > _LONG_BYTES


def conformance_of(*paths: str | Path) -> dict[str, Any]:
    """Replay a log through the protocol core; return ``conformance`` for ``verdict.json``.

    Raises:
        LogFormatError: the input is not a log. The message names the file and line.
    """
    files = log_files(*paths)
    return _replay_files(files, load_run(files))


def not_applicable() -> dict[str, Any]:
    """Return the ``conformance`` of a Multi-Paxos log."""
    return _skipped(_SINGLE_ONLY)


def _skipped(reason: str) -> dict[str, Any]:
    return Conformance(SKIPPED, (reason,), 0, 0, 0, ()).as_json()


def replay_setup(run: Run | None) -> RunSetup | None:
    """Extract the part of a run description that a replay needs."""
    if run is None:
        return None
    return RunSetup(
        members=run.members,
        instances=frozenset(run.instances.values()),
        begins={
            node: (pieces[0].incarnation, pieces[0].first)
            for node, pieces in run.pieces.items()
            if pieces
        },
        settings=run.settings,
        variant=run.variant,
        quorums=run.quorums,
    )


def _replay_files(
    files: list[Path], run: Run | None, foreign_logs: Collection[str] = ()
) -> dict[str, Any]:
    """Replay a run's files, skipping the writers that are from another run."""
    setup = _setup_with_earlier_state(run, whole_events(files))

    def events() -> Iterator[Event]:
        return (event for event in whole_events(files) if event["node"] not in foreign_logs)

    try:
        if needs_shards(files):
            with TemporaryFile() as file:
                conformance = conform_in_shards(events(), setup, file, SHARD_INSTANCES)
        else:
            conformance = conform(events(), setup)
    except OutOfOrder:
        conformance = conform_in_any_order(events(), setup)
    return conformance.as_json()


def _setup_with_earlier_state(run: Run | None, events: Iterable[Event]) -> RunSetup | None:
    """Return a replay's setup. Read ``events`` only if an instance began before the run."""
    setup = replay_setup(run)
    if run and setup and any(name.startswith(EARLIER_PREFIX) for name in run.instances):
        return replace(setup, earlier=tuple(e for e in events if e["event"] == EARLIER_STATE))
    return setup
