"""The explanation of two values in one slot by the lists of voters that the leaders used."""

from itertools import combinations

from paxos.checker.history import quoted_value, value_key
from paxos.checker.multi.projection import Slot
from paxos.events import Event, event_id_of, show
from paxos.events.quorums import majority


def rival_quorums(slot: Slot, voters: tuple[str, ...], members: tuple[str, ...]) -> Event | None:
    """Describe two quorums for different values, if one of them is no majority of the voters.

    Returns:
        An entry of ``rival_quorums`` in ``verdict.json``, with the values still in full.
    """
    for pair in combinations(slot.counted, 2):
        first, second = pair
        if value_key(first["value"]) == value_key(second["value"]) or all(
            _is_majority(learned["acceptors"], voters) for learned in pair
        ):
            continue
        quorums = [_quorum(slot, learned, members) for learned in pair]
        sentences = list(map(_sentence, quorums, pair, strict=True))
        if set(first["acceptors"]).isdisjoint(second["acceptors"]):
            sentences.append("The groups that they counted share no node")
        sentence = ". ".join([*sentences, _voters_sentence(voters, members)])
        return {
            "slot": slot.number,
            "voters": list(voters),
            "sentence": sentence,
            "quorums": quorums,
        }
    return None


def _is_majority(acceptors: list[str], voters: tuple[str, ...] | list[str]) -> bool:
    return len(set(acceptors).intersection(voters)) >= majority(len(voters))


def _quorum(slot: Slot, learned: Event, members: tuple[str, ...]) -> Event:
    lists = (
        list(opened.get("voters", members))
        for opened in slot.opened
        if opened["ballot"] == learned["ballot"]
    )
    acceptors = learned["acceptors"]
    fitting = (own for own in lists if set(acceptors) <= set(own) and _is_majority(acceptors, own))
    fields = {name: learned[name] for name in ("node", "ballot", "acceptors")}
    return fields | {"voters": next(fitting, None), "line": event_id_of(learned)}


def _voters_sentence(voters: tuple[str, ...], members: tuple[str, ...]) -> str:
    if voters == members:
        return f"All {len(members)} nodes are voters of this slot"
    if len(voters) == 1:
        return f"The only voter of this slot is {voters[0]}"
    return f"The voters of this slot are only {show('acceptors', list(voters))}"


def _sentence(quorum: Event, learned: Event) -> str:
    own = quorum["voters"]
    kind = f"a majority of its list ({', '.join(own)})" if own else "a quorum"
    return (
        f"{quorum['node']} learned {quoted_value(learned['value'])} ({quorum['line']}) because it counted "
        f"{show('acceptors', quorum['acceptors'])} as {kind}"
    )
