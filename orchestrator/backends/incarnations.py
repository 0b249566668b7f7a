"""A search of logs for the highest incarnation of a node whose disk is lost.

An incarnation is one start of a node; a node numbers its starts and puts the number in event IDs.
Logs are searched as bytes, because they may be large, truncated or damaged. A result that is too
high is harmless, but reusing an incarnation would give two events the same ID.
"""

import contextlib
import re
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Final

from node.state.recovery import INCARNATION_LIMIT
from paxos.limits import read_json
from paxos.worlds import WorldName

_CHUNK_BYTES: Final = 1 << 20
_OVERLAP_BYTES: Final = 100


def highest_in(node: str, chunks: Iterable[bytes]) -> int:
    """Return the highest incarnation in a log's events, event IDs and disk snapshots."""
    # A session such as "n4/23456789/1" is not an event ID. Its eight characters name a disk.
    in_event_id = r"/(?![0-9a-f]{8}/)"
    in_field = r'", ?"incarnation(?:_read)?": ?'
    named = re.compile(rf'"{node}(?:{in_event_id}|{in_field})(\d{{1,10}})\D'.encode())
    highest = 0
    rest = b""
    for chunk in chunks:
        text = rest + chunk
        # Ignore huge numbers. A proposed value can look like an event ID, and a huge number in it
        # would leave the node no incarnation numbers for later starts.
        numbers = (int(digits) for digits in set(named.findall(text)))
        highest = max([highest, *(number for number in numbers if number <= INCARNATION_LIMIT)])
        rest = text[-_OVERLAP_BYTES:]
    return highest


def highest_in_files(node: str, paths: Iterable[Path]) -> int:
    """Return the highest incarnation in several files, skipping missing ones.

    Raises:
        OSError: a file exists but cannot be read.
    """
    incarnations = [0]
    for path in paths:
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            incarnations.append(highest_in(node, iter(partial(file.read, _CHUNK_BYTES), b"")))
    return max(incarnations)


def logs_of_runs(logs: Path, world: WorldName, node_count: int) -> Iterator[Path]:
    """Yield the log files of all runs, even incomplete ones, that may be from this cluster."""
    for folder in logs.glob("*/"):
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            table = read_json(folder / "run.json")
            if (table["world"], len(table["members"])) != (world, node_count):
                continue
        yield from folder.glob("*.jsonl")
