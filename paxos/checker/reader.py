"""Reading logs: a run's folder, or any files of lines, whoever wrote them.

A :class:`Log` is what the rules are given: each writer's lines in its own
order, and what is known of how whole they are. Only lines that a rule can use
are kept, without the states (``before`` and ``after``) that a node claims:
the rules judge what nodes did. :meth:`Log.full` brings whole lines back.
"""

import json
import re
from array import array
from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from sys import intern
from typing import Any, Final

from paxos.checker.order import Key, incarnation_of, key_at, key_of, name_at, named
from paxos.checker.sources import raw_lines
from paxos.checker.strangers import differ_from_merged, find_strangers
from paxos.checker.table import (
    CLOSED,
    STARTED,
    TABLE,
    TOO_LARGE,
    VIRTUAL,
    Piece,
    Run,
    ends_told,
    run_told,
)
from paxos.events import (
    CATALOGUE,
    HEADER,
    SCHEMA_VERSION,
    Line,
    LogFormatError,
    decode,
    has_half_character,
    line_id,
    problems,
)
from paxos.events.lines import KINDS

ORCHESTRATOR: Final = "orchestrator"
MERGED: Final = "events.jsonl"
# Client operations in a form of their own; they are lines of the orchestrator too.
HISTORY: Final = "history.jsonl"

USED: Final = frozenset(
    {
        "node_started",
        "node_ready",
        "node_stopped",
        "state_recovered",
        "state_persisted",
        "propose_received",
        "propose_answered",
        "wish_passed",
        "prepare_sent",
        "prepare_received",
        "promise_sent",
        "promise_received",
        "accept_sent",
        "accept_received",
        "accepted_sent",
        "accepted_received",
        "nack_sent",
        "nack_received",
        "learn_sent",
        "learn_received",
        "value_learned",
        "failpoint_hit",
        "power_lost",
        "run_started",
        "propose_invoked",
        "propose_completed",
        "fault_applied",
        "node_exited",
        "disk_read",
        "expectation_checked",
    }
)
"""The events that some rule, or the question how whole a log is, depends on."""

_NAMES: Final = ("cause", "message", "ballot", "promised", "reported_ballot")
_PAIRS: Final = ("accepted", "learned")
# So many lines of each file are compared with the merged log, and ever fewer of the later ones.
_SAMPLED_COUNT: Final = 256
_NOBODY: Final[Mapping[str, str]] = {}
_NO_PAIR: Final = {"ballot": ""}
_INTERNED: Final = ("node", "event", "ballot", "source", "to")
_PACKED: Final = ".gz"
_NODE_FILE: Final = re.compile(r"(n[1-9][0-9]*|g[1-9]|orchestrator)\.jsonl(?:\.gz)?")
# Numbers and names of more characters than these are no log's: rounds, seqs and
# incarnations have at most 18 digits.
_NAME_CHARACTERS: Final = 48
# Of the usual names a look-up is enough; others are checked in full.
_WRITERS: Final = frozenset({ORCHESTRATOR, *(f"n{number}" for number in range(1, 100))})
_decoder: Final = json.JSONDecoder()


@dataclass(slots=True)
class Span:
    """Which lines of one incarnation are there: the numbers of all, used or not."""

    numbers: "array[int]" = field(default_factory=lambda: array("Q"))

    def holes(self, first: int) -> Iterator[tuple[int, int]]:
        """The stretches that are missing from ``first`` on, up to the last that is there."""
        expected = first
        for number in self.numbers:
            if number > expected:
                yield expected, number - 1
            expected = max(expected, number + 1)

    @property
    def last(self) -> int:
        """The last line that is there."""
        return self.numbers[-1]


@dataclass(slots=True)
class Log:
    """The lines of a run, by writer, and how whole they are.

    Attributes:
        lines: the used lines of each writer, in its order, inside its piece.
        spans: for each writer, by incarnation, which of all its lines are there.
        torn: a sentence for each writer whose file ends in half a line;
            the key ``""`` stands for a file of several writers.
        clashes: (where, a sentence) for each pair of different lines of one name.
        strays: a sentence for each file named for a node that holds another's lines.
        early: where the log itself says how it begins: for each node the first line
            that stands before that, and yet is of an instance that is judged.
        unnamed: where the log itself says how it ends: the runner's first line that is
            of an instance that is not judged.
        strangers: a sentence for each writer whose log is of another run than the
            others'; its lines are left out.
        misfits: a sentence for each whose log may be, if lines of it are missing.
        other_table: a sentence if it is ``run.json`` that is of another run.
        runs: the names of all that began in this log.
        line_count: how many lines were read, used or not.
        other_line_count, other_instance_count: how many lines, of how many instances,
            are of none that is judged.
        outside_count: how many of judged instances are from before or after the run.
        run: the runner's table, if there is one.
        files: where the lines came from.
    """

    lines: dict[str, list[Line]] = field(default_factory=dict)
    spans: dict[str, dict[int, Span]] = field(default_factory=dict)
    torn: dict[str, str] = field(default_factory=dict)
    clashes: list[tuple[str, Key, str]] = field(default_factory=list)
    strays: dict[str, str] = field(default_factory=dict)
    early: dict[str, str] = field(default_factory=dict)
    unnamed: Line | None = None
    strangers: dict[str, str] = field(default_factory=dict)
    misfits: dict[str, str] = field(default_factory=dict)
    other_table: str = ""
    runs: tuple[str, ...] = ()
    line_count: int = 0
    other_line_count: int = 0
    other_instance_count: int = 0
    outside_count: int = 0
    run: Run | None = None
    files: tuple[Path, ...] = ()

    @property
    def is_mixed(self) -> bool:
        """Whether it holds several runs whose lines have the same names."""
        return len(self.runs) > 1 and bool(self.clashes)

    def without(self, events: Collection[str]) -> "Log":
        """The same log as if it had not been read with these events ``also``."""
        kept = {
            node: [line for line in lines if line["event"] not in events]
            for node, lines in self.lines.items()
        }
        clashes = [
            (node, key, reason)
            for node, key, reason in self.clashes
            if any(key_of(line) == key for line in kept.get(node, ()))
        ]
        lines = {node: own for node, own in kept.items() if own}
        return replace(self, lines=lines, clashes=clashes)

    def full(self, names: Iterable[str]) -> dict[str, Line]:
        """Whole lines by name, from the files again, if they came from files."""
        wanted = set(names)
        found: dict[str, Line] = {}
        for path in self.files if wanted else ():
            for _, raw in raw_lines(path):
                try:
                    line = json.loads(raw)
                    name = line_id(line)
                except (ValueError, KeyError, TypeError, RecursionError):
                    continue  # the torn last line, which load() has reported
                if name in wanted:
                    found.setdefault(name, line)
        return found


def load(*paths: str | Path, also: Collection[str] = ()) -> Log:
    """Read a run's folder, or one or more files of lines, merged or of one node each.

    Of a folder, every node's own file is read; ``events.jsonl`` only where
    there is none. ``run.json`` is taken from beside the lines. A log that shows
    to be of another run than the others is left out, as if it were not there.

    Args:
        paths: where.
        also: events of which lines are kept beside those that a rule can use.

    Raises:
        LogFormatError: a path is not there or holds no log; the text says
            which file and line, and what is wrong with it.
    """
    files = log_files(*paths)
    run = load_run(files)
    strangers: dict[str, str] = {}
    while True:
        log, found = _read(files, run, also, strangers)
        # Each time fewer are left.
        if found.keys() <= strangers.keys():
            return log
        if ORCHESTRATOR in found and run is not None:
            if run.is_told:
                # What it says of itself is said of another run.
                run = None
            elif (told := _run_told_in(files)) is not None:
                # If the nodes' logs fit the runner's, it is the table that does not.
                alone, odd = _read(files, told, also, strangers)
                if not odd:
                    alone.other_table = found[ORCHESTRATOR]
                    return alone
        strangers |= found


def _read(
    files: Sequence[Path], run: Run | None, also: Collection[str], strangers: Mapping[str, str]
) -> tuple[Log, dict[str, str]]:
    """The log in some files, and who in it is of another run, by what is known of the run."""
    collector = _Collector(run, also, strangers)
    for file in files:
        collector.take_file(file)
    log = collector.finish(tuple(files))
    return log, collector.find_strangers()


def collect(
    lines: Iterable[Line],
    run: Run | None = None,
    *,
    trusted: bool = False,
    also: Collection[str] = (),
) -> Log:
    """The log of lines that are in memory, in any order; none of them is changed.

    Args:
        lines: of all nodes and the runner.
        run: the runner's table, if there is one; else what the log says of itself.
        trusted: they are known to be of this format, and are not looked at.
        also: as for :func:`load`.

    Raises:
        LogFormatError: one of them is no line of this format.
    """
    known = list(lines)
    collector = _Collector(run or run_told(known), also)
    for number, line in enumerate(known, 1):
        try:
            collector.take(line if trusted else _checked(line))
        except ValueError as error:
            raise LogFormatError(f"line {number} of those given: {error}") from error
    return collector.finish(())


def whole_lines(files: Iterable[Path]) -> Iterator[Line]:
    """Every line of some files as it stands there, states included; a torn last one is left out.

    Raises:
        LogFormatError: the text says which file and line, and what is wrong with it.
    """
    for path in files:
        for number, raw in raw_lines(path):
            try:
                yield decode(raw)
            except LogFormatError as error:
                if number > 1 and not raw.endswith(b"\n"):
                    continue
                raise LogFormatError(f"{path}:{number} is no line of a log: {error}") from error


def torn_ends(files: Iterable[Path]) -> dict[str, str]:
    """The files whose last line is torn: by the node whose own file it is, else by ``""``."""
    found: dict[str, str] = {}
    for path in files:
        number, raw = 0, b"\n"
        for number, raw in raw_lines(path):  # noqa: B007 - the last one is what counts
            pass
        if number > 1 and not raw.endswith(b"\n"):
            try:
                decode(raw)
            except LogFormatError:
                owner = _NODE_FILE.fullmatch(path.name)
                found[owner[1] if owner else ""] = path.name
    return found


def log_files(*paths: str | Path) -> list[Path]:
    """The files that :func:`load` reads for these paths.

    Raises:
        LogFormatError: a path is not there or holds no log.
    """
    return [file for path in paths for file in _log_files(Path(path))]


def _log_files(path: Path) -> list[Path]:
    if path.is_dir():
        plain = sorted(path.glob("*.jsonl"))
        names = {file.name for file in plain}
        packed = sorted(path.glob(f"*.jsonl{_PACKED}"))
        files = plain + [file for file in packed if _plain_name(file) not in names]
        own = [file for file in files if _plain_name(file) not in {MERGED, HISTORY}]
        # The runner's lines alone are no log of nodes.
        if any(_plain_name(file) != f"{ORCHESTRATOR}.jsonl" for file in own):
            return own
        chosen = [file for file in files if _plain_name(file) == MERGED] or own
        if chosen:
            return chosen
        inner = sorted({found.parent.name for found in path.glob("*/*.jsonl*")})
        hint = f"; choose one of the folders in it: {', '.join(inner[:5])}" if inner else ""
        raise LogFormatError(f"{path} holds no log (no .jsonl file){hint}")
    if not path.exists():
        raise LogFormatError(f"{path}: there is no such file or folder")
    return [path]


def _plain_name(file: Path) -> str:
    return file.name.removesuffix(_PACKED)


def load_run(files: Sequence[Path]) -> Run | None:
    """The runner's table beside some files, if there is one.

    Without one, what the log itself says (:func:`run_told`).

    Raises:
        LogFormatError: it is none, or there are several.
    """
    tables = {file.parent / TABLE for file in files}
    found = sorted(table for table in tables if table.is_file())
    if len(found) > 1:
        raise LogFormatError(
            f"these are logs of several runs ({found[0]} and {found[1]}): check them one by one"
        )
    for table in found:
        try:
            return Run.parse(json.loads(table.read_bytes()), str(table))
        except (ValueError, RecursionError) as error:
            if isinstance(error, LogFormatError):
                raise
            raise LogFormatError(f"{table} is no runner's table: {_why_no_json(error)}") from error
    return _run_told_in(files)


def _run_told_in(files: Iterable[Path]) -> Run | None:
    return run_told(_lines_with(files, (STARTED.encode(), CLOSED.encode())))


def _why_no_json(error: Exception) -> str:
    return "it is nested too deeply" if isinstance(error, RecursionError) else str(error)


def _lines_with(files: Iterable[Path], words: Collection[bytes]) -> Iterator[Line]:
    """The lines that may hold one of some words; what is no line is for the reader to find."""
    # JSON may spell any character so; most lines hold neither.
    parts = (*words, b"\\u00")
    for file in files:
        for _, raw in raw_lines(file):
            if any(part in raw for part in parts):
                try:
                    yield decode(raw)
                except LogFormatError:
                    continue


def _parse(raw: bytes, used: Collection[str]) -> Line:
    """Read a line; of one that is not used only the header is checked.

    Raises:
        LogFormatError: it is no line of this format.
    """
    try:
        line = _decoder.decode(raw.decode("utf-8"))
    except (ValueError, RecursionError):
        return decode(raw)  # which says what is wrong
    if has_half_character(raw, line):
        return decode(raw)
    if isinstance(line, dict) and isinstance(line.get("event"), str):
        event = line["event"]
        if event in used:
            line.pop("before", None)
            line.pop("after", None)
        elif event in CATALOGUE["events"] and _has_header(line):
            return line
    return _checked(line)


def _checked(line: Any) -> Line:
    found = problems(line) or _more_problems(line)
    if found:
        raise LogFormatError("; ".join(found))
    checked: Line = line
    return checked


def _has_header(line: Line) -> bool:
    """Whether the header is as it must be; for the many lines that are only counted."""
    counts = (line.get("incarnation"), line.get("seq"))
    return (
        line.get("v") == SCHEMA_VERSION
        and isinstance(line.get("node"), str)
        and line["node"] in _WRITERS
        and KINDS["int"](line.get("at_ns"))
        and all(type(count) is int and 0 < count < TOO_LARGE for count in counts)
    )


class _Collector:
    """Sorts lines to their writers as they come."""

    def __init__(
        self, run: Run | None, also: Collection[str], strangers: Mapping[str, str] = _NOBODY
    ) -> None:
        self._log = Log(run=run, strangers=dict(strangers), strays=dict(strangers))
        # For each writer the first file that holds lines of it; some lines of each file.
        self._homes: dict[str, Path] = {}
        self._samples: dict[Path, list[bytes]] = {}
        self._others: dict[str, array[int]] = {}
        self._other_instances: set[int] = set()
        self._closing: Line | None = None
        self._odd_ends: dict[str, str] = {}
        # For each writer the run of which its log says that it is.
        self._identities: dict[str, str] = {}
        # And what its lines from before this one say, the last of them.
        self._earlier: dict[str, str] = {}
        self._used = USED.union(also)
        # Lines of no instance are used too.
        self._judged = None if run is None else {None, *run.instances.values()}
        self._first: dict[str, Key] = {}
        for node, pieces in run.pieces.items() if run is not None else ():
            # A node that was down all the time has no line in this run.
            self._first[node] = (
                key_at(pieces[0].incarnation, pieces[0].first) if pieces else key_at(1 << 40, 0)
            )

    def take_file(self, path: Path) -> None:
        owner = _NODE_FILE.fullmatch(path.name)
        homes, strangers = self._homes, self._log.strangers
        samples = self._samples.setdefault(path, [])
        next_sample = 1
        for number, raw in raw_lines(path):
            if number >= next_sample:
                samples.append(raw)
                next_sample = number + 1 + number // _SAMPLED_COUNT
            try:
                line = _parse(raw, self._used)
            except ValueError as error:
                # Half a line and nothing before it is another kind of file.
                if number > 1 and not raw.endswith(b"\n"):
                    self._take_torn(path, owner[1] if owner else "")
                    continue
                raise LogFormatError(f"{path}:{number} is no line of a log: {error}") from error
            if owner and line["node"] != owner[1]:
                self._log.strays.setdefault(
                    owner[1],
                    f"{path.name}:{number} is a line of {line['node']}, not of {owner[1]}",
                )
            if line["node"] not in homes:
                homes[line["node"]] = path
            if line["node"] in strangers:
                continue
            for name in _INTERNED:
                if isinstance(line.get(name), str):
                    line[name] = intern(line[name])
            self.take(line)

    def _take_torn(self, path: Path, owner: str) -> None:
        self._log.torn[owner] = f"the last line of {path.name} is torn"

    def take(self, line: Line) -> None:
        node = intern(line["node"])
        if self._judged is not None:
            instance = line.get("instance")
            if type(instance) is int and instance not in self._judged:
                self._others.setdefault(node, array("Q")).append(key_of(line))
                self._other_instances.add(instance)
        if key_of(line) < self._first.get(node, 0):
            self._leave_out(line)
            return
        log = self._log
        log.line_count += 1
        spans = log.spans.setdefault(node, {})
        span = spans.get(line["incarnation"])
        if span is None:
            span = spans[line["incarnation"]] = Span()
        span.numbers.append(line["seq"])
        if "identity" in line:
            self._identities.setdefault(node, str(line["identity"]))
        if not self._is_used(line):
            self._look_for_instance(line)
            return
        log.lines.setdefault(node, []).append(line)

    def _leave_out(self, line: Line) -> None:
        """A line from before the run; one of its own instances is not from before."""
        if "identity" in line:
            self._earlier[line["node"]] = str(line["identity"])
        run = self._log.run
        if run is not None and line.get("instance") in run.instances.values():
            self._log.outside_count += line["event"] in self._used
            if run.is_told:
                self._log.early.setdefault(line["node"], line_id(line))

    def _look_for_instance(self, line: Line) -> None:
        """A client's wish, or its answer, in an instance that the runner does not name."""
        if line["event"] == CLOSED:
            self._closing = line
        run = self._log.run
        if run is None or run.told is None or run.told.closed is None:
            return
        if line["node"] != ORCHESTRATOR or line["event"] not in self._used:
            return
        known = self._log.unnamed
        begin = named(run.told.started)[1]
        if key_of(line) > begin and (known is None or key_of(line) < key_of(known)):
            self._log.unnamed = line

    def _is_used(self, line: Line) -> bool:
        if line["event"] not in self._used or line.get("record", "acceptor") != "acceptor":
            return False
        return self._judged is None or line.get("instance") in self._judged

    def finish(self, files: tuple[Path, ...]) -> Log:
        log = self._log
        log.files = files
        # One may be there twice.
        log.other_line_count = sum(len(set(keys)) for keys in self._others.values())
        log.other_instance_count = len(self._other_instances)
        began: list[Line] = []
        for line in log.lines.get(ORCHESTRATOR, ()):
            if line["event"] == STARTED and line not in began:
                began.append(line)
        log.runs = tuple(line["run"] for line in began)
        for node, lines in log.lines.items():
            lines.sort(key=key_of)
            log.lines[node] = self._distinct(node, lines)
        for spans in log.spans.values():
            for span in spans.values():
                span.numbers = array("Q", sorted(span.numbers))
        if log.run is not None and not log.run.is_told:
            for node, pieces in log.run.pieces.items():
                if pieces and node in log.spans:
                    self._trim(node, pieces[-1])
        return log

    def find_strangers(self) -> dict[str, str]:
        """The writers whose logs are of another run than the rest, each with a sentence."""
        log = self._log
        # Who has no line of this run is of the one that it names last.
        self._identities = self._earlier | self._identities
        if found := self._compare_identities():
            return found
        if self._identities.keys() >= log.lines.keys():
            # Each says of itself that it is of this run.
            return self._compare_with_table()
        merged = None if log.strangers else self._compare_with_merged()
        if merged:
            return merged
        found = self._compare_with_table()
        # Lines of one file came together, and what the merged log confirms did, too.
        if found or merged is not None or len(set(self._homes.values())) < 2:
            return found
        if found := self._compare_with_pieces():
            return found
        shown, misfits = find_strangers(log.lines, self._is_there, _world_of(log), self._odd_ends)
        log.misfits = {
            node: f"{self._name_log(node)} fits no log beside it, and may be of another run: "
            f"{quote}"
            for node, quote in misfits.items()
        }
        return {
            node: f"{self._name_log(node)} is of another run than the logs beside it: {quote}"
            for node, quote in shown.items()
        }

    def _compare_identities(self) -> dict[str, str]:
        """The writers whose logs say that they are of another run than most others."""
        counts = Counter(self._identities.values())
        if len(counts) < 2:
            return {}
        lab = self._identities.get(ORCHESTRATOR)
        ours = max(counts, key=lambda identity: (counts[identity], identity == lab))
        return {
            node: f"{self._name_log(node)} is of another run than the logs beside it: it says so "
            f"where it begins ({identity}, and not {ours})"
            for node, identity in self._identities.items()
            if identity != ours
        }

    def _compare_with_merged(self) -> dict[str, str] | None:
        """Where a run's folder has its log twice, both must say the same.

        Returns:
            A sentence for each node whose file does not; ``None`` where that cannot be told.
        """
        own = {
            path: rows for path, rows in self._samples.items() if _NODE_FILE.fullmatch(path.name)
        }
        folders = {path.parent for path in own}
        merged = [folder / name for folder in folders for name in (MERGED, MERGED + _PACKED)]
        beside = [path for path in merged if path.is_file() and path not in self._samples]
        if len(folders) != 1 or not beside:
            return None
        differ = differ_from_merged(own, beside[0])
        if differ is None:
            return None
        return {
            _plain_name(path).removesuffix(".jsonl"): f"{path.name} is of another run than the "
            f"files beside it: {beside[0].name} has another {name}"
            for path, name in differ.items()
        }

    def _compare_with_table(self) -> dict[str, str]:
        """The runner's own lines must be of the run that its table describes."""
        run, lines = self._log.run, self._log.lines.get(ORCHESTRATOR, ())
        started = next((line for line in lines if line["event"] == STARTED), None)
        if run is None or run.is_told or started is None:
            return {}
        reason = run.differs_from(started, self._closing)
        if reason is None:
            return {}
        name = self._name_log(ORCHESTRATOR)
        return {ORCHESTRATOR: f"{name} is of another run than {TABLE}: {reason}"}

    def _compare_with_pieces(self) -> dict[str, str]:
        """Each node's log must be of the lines that the runner says to be the run's."""
        log = self._log
        if log.run is None:
            return {}
        closed = {} if self._closing is None else ends_told(self._closing)
        pieces = {**log.run.pieces, **closed}
        known = [node for node, its in pieces.items() if its and node in self._homes]
        # In virtual time nothing follows what was named.
        is_exact = log.run.world == VIRTUAL and bool(closed)
        found, short, odd = {}, {}, self._odd_ends
        for node in known:
            if node in log.strangers:
                continue
            spans = log.spans.get(node, {})
            if not any(_has_line_of(spans.get(piece.incarnation), piece) for piece in pieces[node]):
                begin = name_at(node, pieces[node][0].begin)
                found[node] = f"the run has {begin} and what follows, and this log no such line"
                continue
            ends = {piece.incarnation: piece.last for piece in closed.get(node, ())}
            own = {number: span.last for number, span in spans.items()}
            if is_exact and (beyond := self._keys_beyond(node, ends)):
                found[node] = f"the run ended before {name_at(node, min(beyond))}"
            elif any(own.get(number, 0) < (last or 0) for number, last in ends.items()):
                short[node] = f"the run has more lines of {node}"
        odd |= short
        is_read = ORCHESTRATOR in self._homes and ORCHESTRATOR not in log.strangers
        if is_read and len(found | odd) * 2 > len(known) > 1:
            # Where a run goes on, whoever cut the logs may have left the runner's whole.
            if not found and not is_exact and not log.early:
                odd[ORCHESTRATOR] = "it names other ends"
                return {}
            name, reason = self._name_log(ORCHESTRATOR), next(iter((found | odd).values()))
            return {ORCHESTRATOR: f"{name} is of another run than the logs beside it: {reason}"}
        return {
            node: f"{self._name_log(node)} is of another run than the runner's log: {reason}"
            for node, reason in found.items()
        }

    def _keys_beyond(self, node: str, ends: Mapping[int, int | None]) -> set[Key]:
        """The lines behind a node's ends, but for those that others caused in their instances."""
        keys = {
            key_at(incarnation, seq)
            for incarnation, span in self._log.spans.get(node, {}).items()
            if span.last > (ends.get(incarnation) or 0)
            for seq in span.numbers
            if seq > (ends.get(incarnation) or 0)
        }
        return keys.difference(self._others.get(node, ()))

    def _name_log(self, node: str) -> str:
        """How a writer's log is called: by its file, if that is its own."""
        home = self._homes[node]
        is_own = sum(path == home for path in self._homes.values()) == 1
        return home.name if is_own else f"what {home.name} holds of {node}"

    def _is_there(self, node: str, key: Key) -> bool:
        """Whether a line was read, used or not."""
        span = self._log.spans.get(node, {}).get(incarnation_of(key))
        if span is None:
            return False
        seq = key - key_at(incarnation_of(key), 0)
        at = bisect_left(span.numbers, seq)
        return at < len(span.numbers) and span.numbers[at] == seq

    def _trim(self, node: str, final: Piece) -> None:
        """Take away what a later run left in the same file.

        What stands unbroken behind the end that the runner named is kept: other
        nodes may have been seen for longer, and quote it. Of a start that
        followed an incarnation's end, what it recovered is kept.
        """
        log = self._log
        spans = log.spans[node]
        last = key_at(final.incarnation + 1, 0)
        if final.last is not None:
            span = spans.get(final.incarnation, Span())
            beyond = next((hole for hole, _ in span.holes(final.last + 1)), None)
            last = key_at(final.incarnation, beyond - 1) if beyond is not None else last
        else:
            following = min((number for number in spans if number > final.incarnation), default=0)
            for line in log.lines.get(node, []):
                if line["incarnation"] == following and line["event"] == "node_ready":
                    last = key_of(line)
        own = log.lines.get(node, [])
        log.lines[node] = [line for line in own if key_of(line) <= last]
        log.outside_count += sum("instance" in line for line in own[len(log.lines[node]) :])
        for incarnation in list(spans):
            kept = [seq for seq in spans[incarnation].numbers if key_at(incarnation, seq) <= last]
            spans[incarnation].numbers = array("Q", kept)
            if not kept:
                del spans[incarnation]

    def _distinct(self, node: str, lines: list[Line]) -> list[Line]:
        """Without repeats; two different lines of one name are a clash."""
        kept: list[Line] = []
        for line in lines:
            if not kept or key_of(kept[-1]) != key_of(line):
                kept.append(line)
            elif kept[-1] != line:
                key = key_of(line)
                self._log.clashes.append(
                    (node, key, f"two different lines are named {name_at(node, key)}")
                )
        return kept


def _has_line_of(span: Span | None, piece: Piece) -> bool:
    if span is None:
        return False
    at = bisect_left(span.numbers, piece.first)
    return at < len(span.numbers) and (piece.last is None or span.numbers[at] <= piece.last)


def _world_of(log: Log) -> str:
    """Where the run was played, by its table or by its first line."""
    if log.run is not None:
        return log.run.world
    worlds = [line["world"] for line in log.lines.get(ORCHESTRATOR, ()) if line["event"] == STARTED]
    return worlds[0] if worlds else ""


def _more_problems(line: Line) -> list[str]:
    """What the catalogue leaves open: sizes, and the items of a ``disk_read``."""
    if max(line["incarnation"], line["seq"]) >= TOO_LARGE:
        return ["incarnation or seq is too large to be a count"]
    for name in _NAMES:
        if len(line.get(name) or "") > _NAME_CHARACTERS:
            return [f"{line['event']}.{name} is too long to be a name or a ballot"]
    for name in _PAIRS:
        if len((line.get(name) or _NO_PAIR)["ballot"]) > _NAME_CHARACTERS:
            return [f"{line['event']}.{name}.ballot is too long to be a ballot"]
    return _disk_problems(line) if line["event"] == "disk_read" else []


def _disk_problems(line: Line) -> list[str]:
    """Each item of a ``disk_read`` must be a ``state_recovered`` without its header."""
    header = {name: line[name] for name in HEADER}
    for item in line["instances"]:
        if not isinstance(item, dict):
            return ["disk_read.instances is no list of objects"]
        recovered = {**item, **header, "event": "state_recovered"}
        found = problems(recovered) or _more_problems(recovered)
        if found:
            return [f"disk_read.instances: {'; '.join(found)}"]
    return []
