"""The events of one log file. Reading them also records the defects and origin of the file."""

from collections.abc import Iterator
from pathlib import Path
from sys import intern
from typing import Final

from paxos.checker.foreign_logs import OriginEvidence
from paxos.checker.input.sources import NODE_FILE, raw_lines
from paxos.checker.log import Log
from paxos.checker.parsing import parse_line
from paxos.events import Event, LogFormatError

# The first lines of each file, up to this count, are compared with the merged log. Later
# lines are sampled at growing intervals.
_SAMPLED_COUNT: Final = 256
# These fields have few distinct values, so sharing the strings saves memory.
_INTERNED: Final = ("node", "event", "ballot", "source", "to")


def events_in(
    path: Path, used: frozenset[str], log: Log, origins: OriginEvidence
) -> Iterator[Event]:
    """Yield a file's events, except those of writers whose logs are from another run.

    Raises:
        LogFormatError: a line is not a valid event. The message says which, and why.
    """
    node_file = NODE_FILE.fullmatch(path.name)
    owner = node_file[1] if node_file else None
    samples = origins.samples.setdefault(path, [])
    next_sample = 1
    for number, raw in raw_lines(path):
        if number >= next_sample:
            samples.append(raw)
            next_sample = number + 1 + number // _SAMPLED_COUNT
        try:
            event = parse_line(raw, used)
        except ValueError as error:
            # An unfinished first line means that the file is not a log at all.
            if number > 1 and not raw.endswith(b"\n"):
                log.torn[owner] = f"the last line of {path.name} is truncated"
                continue
            raise LogFormatError(f"{path}:{number} is not a log event: {error}") from error
        writer = event["node"]
        if owner is not None and writer != owner:
            log.misplaced_events.setdefault(
                owner, f"{path.name}:{number} is an event of {writer}, not of {owner}"
            )
        if writer not in origins.first_files:
            origins.first_files[writer] = path
        if writer in log.foreign_logs:
            continue
        for name in _INTERNED:
            if isinstance(event.get(name), str):
                event[name] = intern(event[name])
        yield event
