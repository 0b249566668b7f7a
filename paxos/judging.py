"""The judge: a log by the rules, by a replay through the core, and why it was so.

Terminal, server and tab all ask here, whether their lines are in memory or in files.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from paxos.checker import Run, Verdict, check_lines, load_run, log_files, run_told, whole_lines
from paxos.checker.log import Log
from paxos.checker.reader import load
from paxos.checker.verdict import judge
from paxos.checker.why import ALSO, explain, explain_log
from paxos.conformance import (
    SKIPPED,
    Conformance,
    OutOfOrder,
    RunSetup,
    conform,
    conform_in_any_order,
)
from paxos.events import Line

_MIXED: Final = "the log mixes several runs that use the same event IDs"


def judge_lines(
    lines: Sequence[Line], table: Mapping[str, Any] | None, *, trusted: bool = False
) -> Verdict:
    """Judge the lines of a run.

    Args:
        lines: merged.
        table: the content of ``run.json``; without one, what the log says of itself.
        trusted: the lines were made here, and are known to be of this format.

    Raises:
        LogFormatError: a line or the table is not of this format.
    """
    verdict = check_lines(lines, table, trusted=trusted)
    run = run_told(lines) if table is None else Run.parse(table)
    return verdict.with_conformance(conform(lines, replay_table(run)).as_json())


def verdict_and_why(
    lines: Sequence[Line], table: Mapping[str, Any] | None, *, trusted: bool = False
) -> dict[str, Any]:
    """As :func:`judge_lines`, with the reasons: ``verdict`` and ``why`` as their files hold them."""
    return {
        "verdict": judge_lines(lines, table, trusted=trusted).as_json(),
        "why": explain(lines, table, trusted=trusted),
    }


def judge_path(*paths: str | Path) -> Verdict:
    """Judge a run's folder, or one or more files of lines.

    Raises:
        LogFormatError: it is no log; the text says which file and line.
    """
    log = load(*paths)
    verdict, run, strangers = judge(log), log.run, frozenset(log.strangers)
    if log.is_mixed:
        mixed = Conformance(SKIPPED, (_MIXED,), 0, 0, 0, ())
        return verdict.with_conformance(mixed.as_json())
    # The replay reads the lines once more, and needs the room.
    del log
    return verdict.with_conformance(_replayed(log_files(*paths), run, strangers))


def by_the_rules(log: Log) -> tuple[Verdict, dict[str, Any]]:
    """Verdict and whys of a log that was read once, with ``ALSO``; without a replay."""
    return judge(log.without(ALSO)), explain_log(log)


def conformance_of(*paths: str | Path) -> dict[str, Any]:
    """What a replay of a log through the core finds, as ``verdict.json`` has it.

    Raises:
        LogFormatError: it is no log; the text says which file and line.
    """
    files = log_files(*paths)
    return _replayed(files, load_run(files))


def _replayed(
    files: list[Path], run: Run | None, strangers: Collection[str] = ()
) -> dict[str, Any]:
    """The same for the files of a run, without the lines of those that are of another."""
    table = replay_table(run)

    def lines() -> Iterator[Line]:
        return (line for line in whole_lines(files) if line["node"] not in strangers)

    try:
        found = conform(lines(), table)
    except OutOfOrder:
        found = conform_in_any_order(lines(), table)
    return found.as_json()


def replay_table(run: Run | None) -> RunSetup | None:
    """What a replay must know of the runner's table."""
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
    )
