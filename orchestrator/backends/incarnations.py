"""The highest incarnation of a node that anything but its disk remembers.

Logs are searched as bytes: they may be long, cut or damaged, and a number that is too
high does no harm, whereas one that is used twice gives two lines one name.
"""

import contextlib
import json
import re
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Final

from node.state.recovery import INCARNATION_LIMIT

_CHUNK_BYTES: Final = 1 << 20
_OVERLAP_BYTES: Final = 100


def highest_in(node: str, chunks: Iterable[bytes]) -> int:
    """In a log: of the node's own lines, of those that are quoted, and of its disk as it was read."""
    named = re.compile(rf'"{node}(?:/|", ?"incarnation(?:_read)?": ?)(\d{{1,10}})\D'.encode())
    highest, rest = 0, b""
    for chunk in chunks:
        text = rest + chunk
        # A client's value may look like the name of a line, and must not use up the numbers.
        numbers = (int(digits) for digits in set(named.findall(text)))
        highest = max([highest, *(number for number in numbers if number <= INCARNATION_LIMIT)])
        rest = text[-_OVERLAP_BYTES:]
    return highest


def highest_in_files(node: str, paths: Iterable[Path]) -> int:
    """The same in several files.

    Raises:
        OSError: one is there, and can't be read.
    """
    found = [0]
    for path in paths:
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            found.append(highest_in(node, iter(partial(file.read, _CHUNK_BYTES), b"")))
    return max(found)


def logs_of_runs(logs: Path, world: str, node_count: int) -> Iterator[Path]:
    """The logs of all runs, half-written ones too, that don't say they are another cluster's."""
    for folder in logs.glob("*/"):
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            table = json.loads((folder / "run.json").read_bytes())
            if (table["world"], len(table["members"])) != (world, node_count):
                continue
        yield from folder.glob("*.jsonl")
