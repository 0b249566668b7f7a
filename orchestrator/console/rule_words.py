"""The rules of the checker and the model checker, in the words of "Paxos in ten minutes"."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos.protocols import ProtocolName


class RuleWords(NamedTuple):
    """What a rule means.

    Attributes:
        demand: what must hold, as a table row.
        failure: what has happened if the rule is violated, as a clause.
        steps: the rows of the manual's table "The rules" that it checks, such as ``2a``.
    """

    demand: str
    failure: str
    steps: tuple[str, ...] = ()


RULE_WORDS: Final = {
    "R1": RuleWords(
        "An acceptor keeps its promises", "an acceptor broke its promise", ("1b", "2b")
    ),
    "R2": RuleWords(
        "A Promise reports what was last accepted",
        "a Promise did not report the last accepted proposal",
        ("1b",),
    ),
    "R3": RuleWords(
        "Each ballot has only one value",
        "a ballot had two values, or a proposer used a ballot that it must not use",
        ("1a", "2a"),
    ),
    "R4": RuleWords(
        "An Accept obeys a quorum's Promises",
        "a proposer sent an Accept that its Promises did not allow",
        ("2a",),
    ),
    "R5": RuleWords(
        "A node learns only a chosen value",
        "a node learned a value without a quorum that had accepted it",
        ("Learn",),
    ),
    "R6": RuleWords(
        "State is synced and restored",
        "a node's disk did not hold the state that it had to hold",
        ("1b", "2b", "Restart"),
    ),
    "R7": RuleWords("A client gets only true replies", "a client got a false reply", ("Learn",)),
    "agreement": RuleWords(
        "At most one value is chosen", "two different values were chosen or learned"
    ),
    "validity": RuleWords(
        "Only a proposed value is chosen", "a value was chosen before any client had proposed it"
    ),
    "L1": RuleWords(
        "Nodes apply the same slots in order",
        "a node did not follow the order of the replicated log",
        ("Learn",),
    ),
    "L2": RuleWords(
        "A snapshot matches the slots before it",
        "a node's state differed from the result of the chosen commands",
    ),
    "L3": RuleWords("A client gets only true replies", "a client got a false reply", ("Learn",)),
    "L4": RuleWords(
        "A slot holds only requested commands", "a slot held a command that was never requested"
    ),
    "L5": RuleWords("No lease expires early", "a lease expired early"),
    "L6": RuleWords(
        "A watch reports each change once", "a watch skipped, repeated or altered a change"
    ),
    "linearizable": RuleWords(
        "One order explains all clients' results",
        "no order of the clients' operations explains their results",
    ),
}


def demand_text(rule: str) -> str:
    """Return what a rule demands, for example ``Each ballot has only one value (1a, 2a)``."""
    words = RULE_WORDS[rule]
    return f"{words.demand} ({', '.join(words.steps)})" if words.steps else words.demand


def violation_sentence(rules: Sequence[str]) -> str:
    """Say what the first of the violated rules means, and whether agreement was lost too."""
    first, *others = rules
    words = RULE_WORDS[first]
    steps = f" (see rule{'s' * (len(words.steps) > 1)} {', '.join(words.steps)})"
    text = f"Safety was violated: {words.failure}{steps if words.steps else ''}."
    return f"{text} Also, {RULE_WORDS['agreement'].failure}." if "agreement" in others else text


def pages_sentence(protocol: ProtocolName, guide: str) -> str:
    """Name the page that has a protocol's rules, and the one that explains the rest of a report."""
    page = "multi-paxos" if protocol == ProtocolName.MULTI else "paxos"
    return (
        f"The rules 1a to 2b, Learn and Restart are in docs/explanation/{page}.md. "
        f"For the rest of this report, see {guide}."
    )
