"""What a rule finds, and what the rules share: the steps they go through, and their words."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final, Protocol

from paxos.checker.facts import Fact, Found, Tell
from paxos.checker.gaps import Doubt
from paxos.checker.history import BallotKey, Durable, History, InstanceHistory, quoted
from paxos.events import Line, line_id, narrate
from paxos.events.rules import RULEBOOK

NO_BALLOT: Final[BallotKey] = (0, 0)
"""Below every ballot: none yet."""

_REASON: Final = frozenset({"reported_by", "reported_ballot", "wanted"})


@dataclass(frozen=True, slots=True)
class Violation:
    """A rule was broken.

    Attributes:
        rule: its short name; ``part`` is ``a`` or ``b`` for R6, else empty.
        sentence: what is wrong, with the names of the lines that show it.
        lines: the lines that prove it. First stand the two that contradict each
            other, in merged order: the rule's witness, where it has one, and ``at``.
            What else shows it follows, in merged order, too.
        at: the line with which the rule was broken, one of ``lines``.
        place: where that line stands in the merged sequence.
    """

    rule: str
    part: str
    instance: int
    sentence: str
    lines: tuple[Line, ...]
    at: Line
    place: int

    def tell(self, line: Line) -> str:
        """The sentence of a line that proves it.

        An Accept names the reason that its node had for the value. Where it broke
        the rule that was none, and is left out.
        """
        if line["event"] == "accept_sent" and line_id(line) == line_id(self.at):
            line = {name: field for name, field in line.items() if name not in _REASON}
        return narrate(line)


@dataclass(slots=True)
class Findings:
    """What one rule found: ``judged`` counts what it looked at, ``tell`` is who asks why."""

    rule: str
    history: History
    tell: Tell | None = None
    judged: int = 0
    violations: list[Violation] = field(default_factory=list)
    doubts: list[Doubt] = field(default_factory=list)

    def broken(
        self,
        instance: InstanceHistory,
        at: Line,
        sentence: str,
        evidence: Iterable[Line] = (),
        part: str = "",
    ) -> None:
        """Report a breach at a line, with the lines that prove it beside that one.

        The first of these is the witness: who has room for no more is shown that one.
        """
        place = self.history.order.place
        lines = list({id(line): line for line in evidence if line is not at}.values())
        ordered = (*sorted([*lines[:1], at], key=place), *sorted(lines[1:], key=place))
        self.violations.append(
            Violation(self.rule, part, instance.number, sentence, ordered, at, place(at))
        )

    def voted(self, instance: InstanceHistory, node: str, at: Line, deed: str) -> None:
        """Report what a recovered node did that only one with a vote may do."""
        since = self.history.voteless[node]
        when = "before this log" if since is None else line_id(since)
        sentence = (
            f"{node} is non-voting after losing its disk ({when}), but {deed} ({line_id(at)})"
        )
        self.broken(instance, at, sentence, [] if since is None else [since])

    def told(self, instance: InstanceHistory, line: Line, found: Found) -> None:
        """Tell whoever asks why; for callers that have seen that somebody does."""
        assert self.tell is not None, "explanations were requested"
        self.tell(Fact(self.rule, instance.number, line, found))

    def lacks_what_led_to(
        self, instance: InstanceHistory, line: Line, unseen_from: Iterable[str] = ()
    ) -> bool:
        """Whether lines are gone that may have led to a line; then no absence breaks a rule at it.

        That is a doubt where the runner saw the line, and hearsay where it did not.

        Args:
            line: what would break the rule.
            unseen_from: nodes from which messages without a cause may have led to it.
        """
        history = self.history
        node = history.lost_before(line)
        reason = f"{line_id(line)} depends on events of {node} that are missing from its log"
        if node is None:
            hiding = (known for known in unseen_from if history.may_hide_before(known, line))
            node = next(hiding, None)
            reason = (
                f"{line_id(line)} may depend on events of {node} after the recorded end of its "
                "log: a message without a cause cannot be traced"
            )
        if node is not None and history.was_seen_by_runner(line):
            self.doubtful(instance, reason, node)
        return node is not None

    def doubtful(self, instance: InstanceHistory, reason: str, node: str | None = None) -> None:
        """Report that a case cannot be decided."""
        self.doubts.append(Doubt((self.rule,), reason, node, instance.number))


class Rule(Protocol):
    """A rule as a function; with ``tell`` it tells why as it goes."""

    def __call__(self, history: History, tell: Tell | None = None) -> Findings:
        """Apply the rule."""


FUNCTIONS: Final[dict[str, Rule]] = {}
"""What :func:`judges` has marked, by the rule's short name."""


def judges(name: str) -> Callable[[Rule], Rule]:
    """Mark the function that judges a rule."""

    def mark(function: Rule) -> Rule:
        assert name in RULEBOOK, f"{name} has no entry in paxos/events/rules.py"
        assert name not in FUNCTIONS, f"two functions check {name}"
        FUNCTIONS[name] = function
        return function

    return mark


def acceptors_of(
    history: History,
) -> Iterator[tuple[InstanceHistory, str, list[Line | Durable]]]:
    """Each acceptor of each instance, with its steps: its replies and what its disk held, in order."""
    for instance in history.instances.values():
        for node, steps in instance.acceptors.items():
            yield instance, node, steps


def lines_of(steps: Iterable[Line | Durable], *events: str) -> Iterator[Line]:
    """The lines of these events among an acceptor's or a learner's steps."""
    for step in steps:
        if type(step) is not Durable and step["event"] in events:
            yield step


def reply_name(line: Line) -> str:
    """What a reply is called in a sentence."""
    return "a Promise" if line["event"] == "promise_sent" else "an Accepted"


def proposal_text(proposal: Line) -> str:
    """A value and its ballot, as a sentence names them."""
    return f"{quoted(proposal['value'])} at {proposal['ballot']}"
