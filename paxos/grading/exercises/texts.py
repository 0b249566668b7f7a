"""The tasks, help and solutions of the exercises."""

from dataclasses import dataclass
from typing import Final

RULES: Final = {
    "1b": "On Prepare(b): if you promised a higher ballot, reply Nack(b, that ballot). Otherwise "
    "promise b, sync, then reply Promise(b) with the ballot and value that you last accepted, "
    "if any.",
    "2a": "Wait for Promises for b from a majority, counting each acceptor once. Pick v only once "
    "for b: the value reported with the highest ballot, or the client's if none is reported. "
    "Send Accept(b, v) to all.",
    "2b": "On Accept(b, v): if you promised a higher ballot, reply Nack. Otherwise accept (b, v), "
    "also promise b, sync, then reply Accepted(b, v).",
    "learn": "Wait for Accepted(b, v) for the same b from a majority, counting each acceptor once, "
    "or for Learn(v). Only then report v as chosen, to clients and with Learn(v). Report a "
    "request as failed only if no Accept was or will be sent for it.",
}
"""The printed rules. A test compares them with ``docs/explanation/paxos.md``."""


@dataclass(frozen=True, slots=True)
class Exercise:
    """One method that the student writes.

    Attributes:
        name: the method's name. Stored code is found by it, so it must not change.
        owner: the method's class in ``my_paxos.txt``.
        rule: the key of the printed rule.
        task: the method's docstring.
        reference: the names that a solution needs, each with its meaning.
        example: a use of these names that is not part of the solution.
        body: the solution, without the signature.
        variant: a broken variant of the same handler, which selects the models to check.
    """

    name: str
    owner: str
    parameters: str
    title: str
    rule: str
    task: str
    reference: tuple[tuple[str, str], ...]
    example: str
    hint: str
    body: str
    variant: str

    @property
    def role(self) -> str:
        """The role that the method belongs to, such as "acceptor"."""
        return self.owner.removeprefix("My").lower()

    @property
    def starter(self) -> str:
        """The method with an empty body."""
        return self._method("\n    ...\n")

    @property
    def solution(self) -> str:
        """The method with our solution."""
        return self._method(self.body)

    def _method(self, body: str) -> str:
        return f'def {self.name}(self, {self.parameters}):\n    """{self.task}"""{body}'


_HANDLER_TASK: Final = "Return the next state, and a list of effects to carry out in order."
_ACCEPTOR: Final = (
    ("self.promised", "the highest ballot promised; at first, one that is lower than all others"),
    ("self.accepted", "the last accepted Proposal(ballot, value), or None"),
    ("replace(self, promised=b)", "returns a copy of the state with other values for fields"),
    ("state.persist()", "the effect that writes a state to disk and syncs it"),
)
_MAJORITY: Final = ("self.config.quorum", "the number of acceptors in a majority")
_NACK: Final = ("Nack(self.instance, b, promised)", "the reply that rejects ballot b")

EXERCISES: Final = (
    Exercise(
        name="on_prepare",
        owner="MyAcceptor",
        parameters="source, message",
        title="Answer a Prepare",
        rule="1b",
        task=_HANDLER_TASK,
        reference=(
            ("message.ballot", "the ballot b; compare ballots with <, == and >"),
            *_ACCEPTOR,
            ("Promise(self.instance, b, accepted)", "the reply that promises ballot b"),
            _NACK,
            ("Send(source, reply)", "the effect that sends a reply to the proposer"),
        ),
        example="""\
# Reject this Prepare, and keep the state.
b = message.ballot
nack = Nack(self.instance, b, self.promised)
return self, [Send(source, nack)]""",
        hint="Write two branches. A Nack leaves the state as it is. A Promise needs a new state, "
        "and the node can lose power between any two effects.",
        body="""
    if message.ballot < self.promised:
        nack = Nack(self.instance, message.ballot, self.promised)
        return self, [Send(source, nack)]
    state = replace(self, promised=message.ballot)
    promise = Promise(self.instance, message.ballot, self.accepted)
    return state, [state.persist(), Send(source, promise)]
""",
        variant="promise-omits-accepted",
    ),
    Exercise(
        name="on_accept",
        owner="MyAcceptor",
        parameters="source, message",
        title="Answer an Accept",
        rule="2b",
        task=_HANDLER_TASK,
        reference=(
            ("message.ballot, message.value", "the ballot b and the value v"),
            *_ACCEPTOR,
            ("Accepted(self.instance, b, v)", "the reply that confirms the vote"),
            _NACK,
            ("Send(source, reply)", "the effect that sends a reply to the proposer"),
        ),
        example="""\
# Store the proposal, and do nothing else.
proposal = Proposal(message.ballot, message.value)
state = replace(self, accepted=proposal)
return state, [state.persist()]""",
        hint="An Accept usually has exactly the ballot that you promised. It can also have a "
        "higher one, if its Prepare was lost. Set both fields of the state.",
        body="""
    if message.ballot < self.promised:
        nack = Nack(self.instance, message.ballot, self.promised)
        return self, [Send(source, nack)]
    proposal = Proposal(message.ballot, message.value)
    state = replace(self, promised=message.ballot, accepted=proposal)
    reply = Accepted(self.instance, message.ballot, message.value)
    return state, [state.persist(), Send(source, reply)]
""",
        variant="accept-below-promise",
    ),
    Exercise(
        name="pick_value",
        owner="MyProposer",
        parameters="reports, client_value",
        title="Pick the value for phase 2",
        rule="2a",
        task="A majority has promised. Return the value v to send in Accept(b, v).",
        reference=(
            ("reports", "a list with an item for each Promise: a Proposal, or None if it has none"),
            ("report.ballot", "the ballot of a Proposal; compare ballots with <, == and >"),
            ("report.value", "the value of a Proposal"),
            ("client_value", "the client's value; it may be None, and you may return that"),
        ),
        example="values = [report.value for report in reports if report]",
        hint="Leave out each None. Among the rest, only the ballots matter: not the order of the "
        "reports, and not how many have the same value.",
        body="""
    proposals = [report for report in reports if report is not None]
    if not proposals:
        return client_value
    return max(proposals, key=lambda proposal: proposal.ballot).value
""",
        variant="lowest-report",
    ),
    Exercise(
        name="find_chosen",
        owner="MyLearner",
        parameters="votes",
        title="Decide that a value is chosen",
        rule="learn",
        task="Return the value that these votes prove to be chosen, or else None.",
        reference=(
            ("votes", "a list of the Accepted messages so far; the network can repeat a message"),
            ("vote.source", "the ID of the acceptor that sent one"),
            ("vote.ballot, vote.value", "the ballot b and the value v that it accepted"),
            _MAJORITY,
        ),
        example="ballots = {vote.ballot for vote in votes}  # A set.",
        hint="For each ballot, collect the set of acceptors that voted in it. Then compare the "
        "size of each set with a majority.",
        body="""
    for vote in votes:
        voters = {other.source for other in votes if other.ballot == vote.ballot}
        if len(voters) >= self.config.quorum:
            return vote.value
    return None
""",
        variant="across-ballots",
    ),
    Exercise(
        name="on_promise",
        owner="MyProposer",
        parameters="source, message",
        title="Count the Promises",
        rule="2a",
        task=_HANDLER_TASK,
        reference=(
            ("message.ballot, message.accepted", "the promised ballot, and the reported Proposal"),
            ("source", "the ID of the acceptor that sent this Promise"),
            ("self.ballot", "the ballot b that this proposer started last"),
            ("self.phase", "Phase.PREPARING as long as b is in phase 1"),
            ("self.promises", "a tuple of the Report(node, accepted) that you have added for b"),
            _MAJORITY,
            (
                "state.start_phase_2()",
                "calls pick_value, and returns the state in phase 2 and the Accepts to send",
            ),
        ),
        example="""\
report = Report(source, message.accepted)
state = replace(self, promises=(*self.promises, report))
return state, []  # Keep waiting.""",
        hint="Three kinds of Promise must not count: one for another ballot, one that arrives "
        "after phase 1, and a second one from the same acceptor.",
        body="""
    if message.ballot != self.ballot or self.phase != Phase.PREPARING:
        return self, []
    if any(report.node == source for report in self.promises):
        return self, []
    report = Report(source, message.accepted)
    state = replace(self, promises=(*self.promises, report))
    if len(state.promises) < self.config.quorum:
        return state, []
    return state.start_phase_2()
""",
        variant="stale-promises",
    ),
)
"""The exercises in their order."""


def label(exercise: Exercise) -> str:
    """Return a name such as "exercise 1 (on_prepare)"."""
    return f"exercise {EXERCISES.index(exercise) + 1} ({exercise.name})"
