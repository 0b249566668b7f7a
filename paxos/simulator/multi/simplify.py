"""Simpler versions of a failing plan, for shrinking. Commands are removed in ``fuzz``."""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import fields, is_dataclass, replace
from typing import Any, Final

from paxos.multi_protocol.limits import LIMITS
from paxos.simulator.conditions import CALM
from paxos.simulator.multi.moves import Move, MultiPlan, Request

_MIN_NODE_COUNT: Final = 3
_TIMING_COUNT: Final = 4
"""How many seeds a smaller cluster is tried with, because it changes the timing of every message."""


def without_features(best: Callable[[], MultiPlan]) -> Iterator[MultiPlan]:
    """Yield plans that each lack one feature of the best plan so far, or equal that plan."""
    yield replace(best(), checks_liveness=False)
    yield replace(best(), lasting=())
    yield replace(best(), conditions=CALM)
    yield replace(best(), limits=LIMITS)
    yield replace(best(), limits=replace(LIMITS, epoch_slot_count=best().limits.epoch_slot_count))
    yield replace(best(), reports_links=True)


def simpler_plans(best: Callable[[], MultiPlan]) -> Iterator[MultiPlan]:
    """Yield the best plan so far with plain keys, plain values, fewer nodes or fewer settings."""
    yield _with_plain_keys(best())
    yield _with_plain_values(best())
    for count in range(_MIN_NODE_COUNT, best().node_count):
        for timing in range(_TIMING_COUNT):
            if count < (plan := best()).node_count:
                moves = tuple(move for move in plan.commands if _highest_node(move) <= count)
                yield replace(plan, timing=timing, node_count=count, commands=moves)
    for setting in best().settings:
        yield replace(best(), settings=tuple(pair for pair in best().settings if pair != setting))


def _highest_node(move: Move) -> int:
    """Return the highest node that a move names. Most moves select their nodes by role."""
    return max(map(int, re.findall(r"'n(\d+)'", repr(move))), default=0)


def _requests(plan: MultiPlan) -> list[Request]:
    actions = (move.action for move in plan.commands)
    return [act for act in actions if isinstance(act, Request) and not act.is_malformed]


def _with_plain_keys(plan: MultiPlan) -> MultiPlan:
    """Rename the keys to letters, in the same order, so that ranges cover the same keys."""
    keys = sorted({key for request in _requests(plan) for key in (request.key, request.end) if key})
    if all(key.isascii() and key.isalpha() for key in keys):
        return plan
    names = {key: chr(ord("a") + index) for index, key in enumerate(keys)}
    return replace(plan, commands=_renamed(plan.commands, names))


def _with_plain_values(plan: MultiPlan) -> MultiPlan:
    """Remove the padding that follows each value's unique name."""
    matches = (re.match(r"v\d+", request.value or "") for request in _requests(plan))
    names = {match.string: match.group() for match in matches if match}
    return replace(plan, commands=_renamed(plan.commands, names))


def _renamed(item: Any, names: Mapping[str, str]) -> Any:
    """Replace strings at any depth, so that transactions and watches use the new names too."""
    if isinstance(item, str):
        return names.get(item, item)
    if isinstance(item, tuple):
        parts = [_renamed(part, names) for part in item]
        return tuple(parts) if type(item) is tuple else type(item)(*parts)
    if is_dataclass(item) and not isinstance(item, type):
        field_names = (field.name for field in fields(item) if field.init)
        return replace(item, **{name: _renamed(getattr(item, name), names) for name in field_names})
    return item
