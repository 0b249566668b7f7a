"""The plan of faults: a pure function of the seed, the members and the rate."""

import heapq
import itertools
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from paxos.events import node_key
from paxos.multi_protocol import messages
from paxos.rng import Rng

_KILLS: Final = ("kill", "power_loss", "long_absence", "cluster_power_loss")
CRASHES: Final = (*_KILLS, "stop")
"""The faults that end processes. ``long_absence`` is a kill with a late restart."""
PROCESS_FAULTS: Final = (*CRASHES, "pause")
MESSAGE_FAULTS: Final = ("drop", "delay", "duplicate", "reorder")
KINDS: Final = (*_KILLS, "pause", "isolate", "partition", "cut_one_way", *MESSAGE_FAULTS)
_ONLY_MULTI: Final = ("stop", "cut_link", "hold")
MULTI_KINDS: Final = (*KINDS, *_ONLY_MULTI)
REPLACE: Final = "replace"
"""An optional kind. It has no planned end: it lasts until the node votes again."""
RECONFIGURE: Final = "reconfigure"
"""An optional kind, which lasts until some voters have been added or removed."""

# Kinds are drawn like cards from a shuffled deck, so that even a short run has most of them.
_DECK: Final = (*KINDS, *("kill", "power_loss", "pause", "isolate", "partition") * 3)
_MULTI_DECK: Final = (*_DECK, *_ONLY_MULTI, "cut_link", "hold", "hold")
_REPLACE_CARD_COUNT: Final = 4
_RECONFIGURE_CARD_COUNT: Final = 6
_FIRST_POWER_LOSS_MS: Final = 2_000
_POWER_LOSS_GAP_COUNT: Final = 25
"""A Multi-Paxos plan has a power loss early, and then at least once in about this many faults."""
_HOLD_MS: Final = (1_000, 8_000)
"""Long enough for several elections, and for restarts of the receivers."""
_MAX_HELD_KIND_COUNT: Final = 3
_ABSENCE_MS: Final = (5_000, 30_000)
_SLOW_PERCENT: Final = 10
_SLOW_MS: Final = (1_000, 3_000)
"""Some faults last this long regardless of the fault rate, to outlast the nodes' timeouts."""
_RESTART_SPACING: Final = 0.01
"""The least time between two restarts, as a share of the time since the start of the run.

A restarted node logs every instance on its disk. With restarts at a constant rate, the log would
grow with the square of the run's length.
"""


@dataclass(frozen=True, slots=True)
class Fault:
    """One planned fault. Times count from the start of the run.

    Attributes:
        nodes: the affected nodes: one side of a partition, or the senders of the affected messages.
        held_kinds: the kinds of message that a ``hold`` keeps back.
    """

    number: int
    kind: str
    nodes: tuple[str, ...]
    start_ms: int
    end_ms: int
    held_kinds: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Step:
    """The injection or the healing of a fault."""

    at_ms: int
    heals: bool
    fault: Fault


def plan_faults(
    seed: int,
    members: Sequence[str],
    rate: float,
    *,
    replaces: bool = False,
    reconfigures: bool = False,
    kinds_at: Callable[[int], Collection[str]] | None = None,
) -> Iterator[Fault]:
    """Yield faults without end, ordered by their start, at about ``rate`` per second.

    Faults overlap, but a node has at most one process fault at a time.

    Args:
        kinds_at: for Multi-Paxos, returns which of ``MULTI_KINDS`` may start at a time in ms.
    """
    rng = Rng(seed)
    deck = [*(_MULTI_DECK if kinds_at else _DECK), *[REPLACE] * (_REPLACE_CARD_COUNT * replaces)]
    deck += [RECONFIGURE] * (_RECONFIGURE_CARD_COUNT * reconfigures)
    kinds = (kind for _ in itertools.count() for kind in shuffled(rng, deck))
    gap_ms = max(1, round(1000 / rate))
    free_at_ms = dict.fromkeys(members, 0)
    next_crash_ms = 0
    next_absence_ms = 0
    next_hold_ms = 0
    now_ms = 0
    power_loss_due_ms = _FIRST_POWER_LOSS_MS
    for number in itertools.count(1):
        now_ms += rng.between(1, 2 * gap_ms)
        free = [node for node in members if free_at_ms[node] <= now_ms]
        excluded = set(MULTI_KINDS).difference(kinds_at(now_ms)) if kinds_at else set()
        if not free:
            excluded.update(PROCESS_FAULTS)
        if now_ms < next_crash_ms:
            excluded.update(CRASHES)
        if now_ms < next_absence_ms:
            excluded.add("long_absence")
        if now_ms < next_hold_ms:
            excluded.add("hold")
        if excluded.issuperset(deck):
            continue
        is_due = kinds_at and now_ms >= power_loss_due_ms and "power_loss" not in excluded
        kind = "power_loss" if is_due else next(kind for kind in kinds if kind not in excluded)
        if kind == "power_loss":
            power_loss_due_ms = now_ms + _POWER_LOSS_GAP_COUNT * gap_ms
        nodes = _targets(rng, kind, members, free)
        end_ms = now_ms + _duration_ms(rng, kind, gap_ms)
        if kind in PROCESS_FAULTS:
            free_at_ms.update(dict.fromkeys(nodes, end_ms))
        if kind in CRASHES:
            next_crash_ms = now_ms + round(now_ms * _RESTART_SPACING * len(nodes))
        if kind == "long_absence":
            # After the node returns, start no other long absence for as long as this one lasted.
            next_absence_ms = end_ms + (end_ms - now_ms)
        held_kinds: tuple[str, ...] = ()
        if kind == "hold":
            # Holds are long at any rate, and many at once would stop the cluster.
            held_kinds = _held_kinds(rng)
            next_hold_ms = (now_ms + end_ms) // 2
        yield Fault(number, kind, nodes, now_ms, end_ms, held_kinds)


def steps_of(faults: Iterator[Fault]) -> Iterator[Step]:
    """Yield the injection and the healing of each fault, in the order of their times."""
    active: list[tuple[int, int, Fault]] = []
    for fault in faults:
        while active and active[0][0] <= fault.start_ms:
            end_ms, _, ended = heapq.heappop(active)
            yield Step(end_ms, heals=True, fault=ended)
        yield Step(fault.start_ms, heals=False, fault=fault)
        heapq.heappush(active, (fault.end_ms, fault.number, fault))


def _targets(rng: Rng, kind: str, members: Sequence[str], free: Sequence[str]) -> tuple[str, ...]:
    if kind == "cluster_power_loss":
        return tuple(free)
    if kind in PROCESS_FAULTS:
        return (rng.among(free),)
    if kind in {"isolate", "cut_one_way", "hold", REPLACE}:
        return (rng.among(members),)
    sizes = {"partition": len(members) // 2, "cut_link": 2}
    count = sizes.get(kind) or rng.between(1, len(members))
    return tuple(sorted(shuffled(rng, members)[:count], key=node_key))


def _held_kinds(rng: Rng) -> tuple[str, ...]:
    kinds = shuffled(rng, list(messages.KINDS.values()))
    return tuple(kinds[: rng.between(1, _MAX_HELD_KIND_COUNT)])


def _duration_ms(rng: Rng, kind: str, gap_ms: int) -> int:
    if kind == "hold":
        return rng.between(*_HOLD_MS)
    if kind == "long_absence":
        return rng.between(*_ABSENCE_MS)
    if kind == "cluster_power_loss":
        return rng.between(1, gap_ms)
    if rng.percent(_SLOW_PERCENT):
        return rng.between(*_SLOW_MS)
    return rng.between(1, 4 * gap_ms)


def shuffled[Item](rng: Rng, items: Sequence[Item]) -> list[Item]:
    """Return the items in a random order."""
    return sorted(items, key=lambda _item: rng.word())
