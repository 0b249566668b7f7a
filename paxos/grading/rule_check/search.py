"""Breadth-first search over the inputs of one node, for a step that violates a role's rule.

A step is one input with its result, and a history is a sequence of steps from the node's start.
"""

import io
import sys
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from paxos import protocol
from paxos.grading.rule_check.failed_call import FailedCall
from paxos.grading.rule_check.variables import Variable, Variables
from paxos.protocol import Ballot, Instance, NodeId, Proposal, Roles, Stored

INSTANCE: Final = 12
"""Neither 1 nor a node's ID, so that code cannot use those in its place."""
ODD_VALUES: Final = ("None", " Pear ", "0")
"""Values that code might normalize, or mistake for the absence of a value."""
_MAX_CALLS: Final = 10_000
"""Ends the search of a role with endlessly many states, such as one that counts its messages."""
_MAX_HISTORY_LENGTH: Final = 24
"""Without this, such a role gets one message thousands of times, and every check rereads them all."""
_PRINTED_LIMIT_CHARS: Final = 2_000


@dataclass(frozen=True, slots=True)
class Restart:
    """Input: the node loses power, and starts from what it has synced."""


NodeInput = protocol.Input | Restart


@dataclass(frozen=True, slots=True)
class Step:
    """One input and its result. ``disk`` is what the node has synced afterwards."""

    given: NodeInput
    node: Instance
    disk: Stored
    effects: Sequence[protocol.Effect] = ()
    sends: Sequence[protocol.Send] = ()
    printed: str = ""

    def then(self, node_input: NodeInput) -> Step:
        """Give the node its next input."""
        if isinstance(node_input, Restart):
            roles = self.node.roles
            config = self.node.config
            recovered = roles.recover(self.disk)
            node = started(roles, len(config.members), config.node_id, recovered).node
            return Step(node_input, node, self.disk)
        real_stdout = sys.stdout
        output = _Output()
        sys.stdout = output
        try:
            node, effects = self.node.step(node_input)
        except BaseException:
            real_stdout.write(output.getvalue())
            raise
        finally:
            sys.stdout = real_stdout
        disk = self.disk
        written = disk
        for effect in effects:
            if isinstance(effect, protocol.Persist):
                written = written.with_record(effect.record)
                disk = written if effect.sync else disk
        sends = [effect for effect in effects if isinstance(effect, protocol.Send)]
        return Step(node_input, node, disk, effects, sends, output.getvalue())


History = tuple[Step, ...]


class OutsideState(Exception):
    """The last step of ``history`` has another result once these variables have changed."""

    def __init__(self, history: History, changed: Sequence[Variable]) -> None:
        super().__init__()
        self.history = history
        self.changed = changed


def _continued(earlier: History, node_input: NodeInput, variables: Variables) -> History:
    """Add a step. If the user's variables have changed, check that this makes no difference."""
    if not (changed := variables.changed()):
        return *earlier, earlier[-1].then(node_input)
    with variables.restarted():
        step = earlier[-1].then(node_input)
    history = (*earlier, step)
    try:
        repeated = earlier[-1].then(node_input)
    except Exception as error:
        raise OutsideState(history, changed) from error
    if (repeated.node, repeated.effects) != (step.node, step.effects):
        raise OutsideState(history, changed)
    return history


class _Output(io.StringIO):
    def write(self, text: str) -> int:
        super().write(text[: _PRINTED_LIMIT_CHARS - self.tell()])
        return len(text)


class Search(ABC):
    """The inputs that one role can get, and the rule for its results."""

    @abstractmethod
    def start(self) -> History:
        """Return the steps that precede every input."""

    @abstractmethod
    def inputs(self, history: History) -> Iterable[NodeInput]:
        """List the inputs that can come next."""

    @abstractmethod
    def failure(self, history: History) -> FailedCall | None:
        """Check the last step."""

    @abstractmethod
    def key(self, history: History) -> Hashable:
        """Return the role's state and its obligations. One history per key is continued."""

    def run(self, variables: Variables) -> FailedCall | None:
        """Return the failure with the fewest inputs, if there is one.

        Raises:
            OutsideState: a result depends on one of the variables.
        """
        queue = deque([self.start()])
        seen = {self.key(queue[0])}
        call_count = 0
        while queue and call_count < _MAX_CALLS:
            earlier = queue.popleft()
            for node_input in self.inputs(earlier):
                call_count += 1
                history = _continued(earlier, node_input, variables)
                if failure := self.failure(history):
                    return failure
                if len(history) < _MAX_HISTORY_LENGTH and (key := self.key(history)) not in seen:
                    seen.add(key)
                    queue.append(history)
        return None


def started(roles: Roles, node_count: int, node_id: NodeId, disk: Stored) -> Step:
    """Start a node from a disk."""
    members = tuple(range(1, node_count + 1))
    node = Instance.recovered(INSTANCE, node_id, members, protocol.Settings(), disk, roles)
    return Step(Restart(), node, disk)


def sent[Message](history: History, kind: type[Message]) -> list[Message]:
    """List the messages of one kind that the node has sent."""
    return [out.message for step in history for out in step.sends if isinstance(out.message, kind)]


def received[Message](history: History, kind: type[Message]) -> list[tuple[NodeId, Message]]:
    """List the messages of one kind that the node has received, each after its sender."""
    return [
        (step.given.source, step.given.message)
        for step in history
        if isinstance(step.given, protocol.Received) and isinstance(step.given.message, kind)
    ]


def tricky_ballots(node_count: int) -> tuple[Ballot, ...]:
    """Return rising ballots that sort differently as text, by round, by node or by their sum."""
    return Ballot(9, node_count), Ballot(10, 1), Ballot(10, node_count)


def copied(ballot: Ballot) -> Ballot:
    """Return an equal but not identical ballot, as the network would deliver it."""
    return Ballot(int(str(ballot.round)), ballot.node_id)


def proposals(ballot: Ballot, values: Sequence[str], used: dict[Ballot, str]) -> list[Proposal]:
    """List the proposals that a ballot can have, as new objects. A used ballot keeps its value."""
    possible = [used[ballot]] if ballot in used else values
    return [Proposal(copied(ballot), value.encode().decode()) for value in possible]
