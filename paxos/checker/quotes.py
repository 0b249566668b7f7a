"""Whether logs fit each other by what they quote.

A line that receives a message quotes the one that sent it, and in one run both
say the same. A file of another run among them has lines of the same names that
say something else, so quotes do not fit: most of its own, or none in the order
of a clock that all had in common. A node that lies about one message is no
such file, and stays for the rules to judge.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker.order import Key, key_of, named
from paxos.events import Line, line_id, logged_value
from paxos.events.messages import FIELDS

_SENT: Final[Mapping[str, tuple[str, tuple[str, ...]]]] = {
    "propose_received": ("propose_invoked", ("value",)),
    **{f"{kind}_received": (f"{kind}_sent", tuple(has)) for kind, has in FIELDS.items() if has},
}
"""For each message as received: how it was sent, and what both lines must say alike."""

# Worlds in which all lines are of one clock, with by how much it may be set back meanwhile.
# The lab's own clock and that of the containers may be two.
_SET_BACK_NS: Final = {"sim": 0, "local": 1_000_000_000}
_LEAST_WRONG_COUNT: Final = 2


@dataclass(slots=True)
class _Quotes:
    """What one node quotes of another.

    Attributes:
        sound: how many lines are as they are quoted.
        wrong: how many are there and say something else.
        early: how many messages arrived before they were sent.
        lost: how many are not there.
        shown: the first quote that is wrong or early, and why.
        missed: the first that is lost.
    """

    sound: int = 0
    wrong: int = 0
    early: int = 0
    lost: int = 0
    shown: str = ""
    missed: str = ""


def compare_quotes(
    lines: Mapping[str, Sequence[Line]],
    is_there: Callable[[str, Key], bool],
    world: str,
    odd_ends: Collection[str] = (),
) -> tuple[dict[str, str], dict[str, str]]:
    """The writers whose logs are of another run than the others'.

    Args:
        lines: of each writer, those that a rule can use, in its order.
        is_there: whether a line of this writer and key was read, used or not.
        world: where the run was played, as far as that is known.
        odd_ends: those that end elsewhere than the runner says. Of them one wrong quote is
            enough.

    Returns:
        For each of them a quote that shows it. Then the same for those that fit no
        other log because what they quote, or others of them, is not there: these may
        also have been cut.
    """
    set_back = _SET_BACK_NS.get(world)
    quotes = _compare(lines, is_there, set_back)
    found: dict[str, str] = {}
    while True:
        odd = {
            node: its
            for node, its in _sums(quotes, found).items()
            if its.wrong >= max(_LEAST_WRONG_COUNT, its.sound)
            or (its.wrong and node in odd_ends)
            or (its.early and (set_back == 0 or its.early * 4 >= its.sound))
        }
        if not odd:
            break
        node = max(odd, key=lambda one: (_share(odd[one]), odd[one].wrong, one))
        found[node] = odd[node].shown
    misfits = {
        node: its.missed
        for node, its in _sums(quotes, found).items()
        if not its.sound and its.lost >= _LEAST_WRONG_COUNT
    }
    return found, misfits


def _sums(quotes: Mapping[tuple[str, str], _Quotes], gone: Collection[str]) -> dict[str, _Quotes]:
    """What each has to do with all others, be it that it quotes them or that they quote it."""
    sums: dict[str, _Quotes] = {}
    for pair, its in quotes.items():
        if any(node in gone for node in pair):
            continue
        for node in pair:
            known = sums.setdefault(node, _Quotes())
            known.sound += its.sound
            known.wrong += its.wrong
            known.early += its.early
            known.lost += its.lost
            known.shown = known.shown or its.shown
            known.missed = known.missed or its.missed
    return sums


def _share(its: _Quotes) -> float:
    odd = its.wrong + its.early
    return odd / (odd + its.sound)


def _compare(
    lines: Mapping[str, Sequence[Line]],
    is_there: Callable[[str, Key], bool],
    set_back: int | None,
) -> dict[tuple[str, str], _Quotes]:
    """Hold each message as received against the line that sent it."""
    sent = {node: {key_of(line): line for line in own} for node, own in lines.items()}
    quotes: dict[tuple[str, str], _Quotes] = {}
    for node, own in lines.items():
        for line in own:
            cause = line.get("cause")
            kind = _SENT.get(line["event"])
            if cause is None or kind is None:
                continue
            sender, key = named(cause)
            if sender == node or sender not in sent:
                continue
            its = quotes.get((sender, node))
            if its is None:
                its = quotes[sender, node] = _Quotes()
            said = sent[sender].get(key)
            if said is None:
                # What is not there proves nothing: a log may have been cut.
                wrong, early = is_there(sender, key), False
            else:
                wrong = not _is_same(said, line, node, kind)
                early = set_back is not None and said["at_ns"] > line["at_ns"] + set_back
            its.wrong += wrong
            its.early += early
            if wrong or early:
                what = "which is a different event" if wrong else "which was written later"
            elif said is None:
                its.lost += 1
                its.missed = its.missed or f"{line_id(line)} refers to {cause}, which is missing"
                continue
            else:
                its.sound += 1
                continue
            its.shown = its.shown or f"{line_id(line)} refers to {cause}, {what}"
    return quotes


def _is_same(said: Line, line: Line, node: str, kind: tuple[str, tuple[str, ...]]) -> bool:
    event, fields = kind
    return (
        said["event"] == event
        and said["to"] == node
        and said["instance"] == line["instance"]
        and all(
            said.get(name) == line.get(name) or _logged(said.get(name)) == _logged(line.get(name))
            for name in fields
        )
    )


def _logged(field: Any) -> Any:
    """A value, or a pair with one, as nodes log it: the runner may spell a long one out."""
    if isinstance(field, str):
        return logged_value(field)
    if isinstance(field, dict) and "value" in field:
        return {**field, "value": _logged(field["value"])}
    return field
