"""The steps of ``Node.add`` and ``Node.remove``. They share one deadline.

1. Send a *probe*, a command that changes nothing. Once it is applied, this node's members are current.
2. Refuse a change that makes no sense for these members.
3. Ask the peers whether they can vote (a *roll call*, see ``voter_check``), and refuse a change that
   would leave too few live voters.
4. Send the change. It names the epoch, so it has no effect if that epoch has ended first.
5. Start again at step 1, which ends with ``ok`` if the change has been applied. That probe was chosen
   in the new epoch, so a majority of the new voters has stored the change. Only then can the cluster
   do without a removed node.

``paxos/multi_protocol/configuration.py`` explains why a change is safe.
"""

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, replace
from typing import Final

from paxos.multi.driver import ReplicaDriver
from paxos.multi.network.routes import Routes
from paxos.multi.requests import Reply, as_failed
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.membership import node_number
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import node_name

_APPLIED: Final = frozenset({"ok", "mismatch"})
_ROLL_CALL_TIMEOUT_COUNT: Final = 2
"""The length of a roll call, in election timeouts."""
_QUESTION_COUNT: Final = 20
"""How often a roll call asks the peers within that time."""


def current_members(learner: Learner, routes: Routes) -> dict[int, str]:
    """Return each member's address. An added node knows none until it has applied a change."""
    if addresses := learner.store.configuration.addresses:
        return dict(sorted((node_number(name), address) for name, address in addresses.items()))
    return (
        {node: str(address) for node, address in routes.given.items()} if routes.is_founder else {}
    )


def probe_command(node: int) -> Command:
    """Return a probe: an ``admit`` of the original disk, which the store never carries out."""
    return Command("", 0, "admit", node_name(node), ORIGINAL_DISK, expected=0)


@dataclass(frozen=True, slots=True)
class Change:
    """One call that adds ``node`` at ``address``, or removes it if that is ``None``.

    Attributes:
        request: sends a command with a timeout, and returns its reply.
        pause: lets the running node work for some milliseconds.
    """

    node: int
    address: str | None
    deadline_ms: float
    driver: ReplicaDriver
    routes: Routes
    now_ms: Callable[[], float]
    request: Callable[[Command, float], Awaitable[Reply]]
    pause: Callable[[float], Awaitable[None]]

    async def run(self) -> Reply:
        """Carry out the steps, and return the call's reply."""
        is_sent = False
        while True:
            epoch = self._epoch
            reply = await self.request(probe_command(self.routes.node), self._remaining_ms)
            if reply.status not in _APPLIED:
                return _unconfirmed(reply) if is_sent else as_failed(reply)
            if self._epoch != epoch:
                continue
            if self._is_done():
                return Reply(reply.request, "ok")
            refusal = self._why_invalid() or await self._why_too_few_voters()
            if self._epoch != epoch:
                continue
            if refusal:
                return Reply(reply.request, "failed", reason=refusal)
            is_sent = True
            reply = await self.request(self._command(), self._remaining_ms)
            if reply.status not in _APPLIED:
                return reply

    @property
    def _learner(self) -> Learner:
        return self.driver.learner

    @property
    def _epoch(self) -> int:
        return self._learner.store.configuration.epoch

    @property
    def _members(self) -> dict[int, str]:
        """The address to record for each member. It is empty if this node lacks the present one."""
        members = current_members(self._learner, self.routes)
        if self.address is None or not self.routes.has_moved:
            return members
        # The new node will dial these addresses. If this is a copy, the log has the original's.
        return {node: str(self.routes.address_of(node) or "") for node in members}

    @property
    def _remaining_ms(self) -> float:
        return max(0, self.deadline_ms - self.now_ms())

    def _is_done(self) -> bool:
        if self.address is None:
            return self.node in self._learner.membership.removed
        is_founder = self.node <= self.routes.founder_count
        return not is_founder and self._members.get(self.node) == self.address

    def _command(self) -> Command:
        members = self._members | {self.node: self.address}
        addresses = {node_name(node): address for node, address in members.items() if address}
        op = "retire" if self.address is None else "invite"
        return Command("", 0, op, node_name(self.node), to_json(addresses), expected=self._epoch)

    def _why_invalid(self) -> str:
        members = self._members
        membership = self._learner.membership
        if self.address is None:
            if self.node not in members:
                return f"n{self.node} is not a member; the members are {_names(members)}"
            if membership.voters == {self.node}:
                return f"n{self.node} is the last voter; add another node, and wait until it votes"
            return ""
        if unknown := [node for node, address in members.items() if not address]:
            return (
                f"n{self.routes.node} has moved, and lacks the present address of {_names(unknown)}. "
                "Start it with those in peers=, or remove the nodes that are gone"
            )
        if self.node in members:
            address = members[self.node]
            return (
                f"the number {self.node} has been used for the member at {address}; choose another"
            )
        if self.node in membership.removed:
            return f"the number {self.node} has been used for a removed node; choose another"
        for node, address in members.items():
            if address.lower() == self.address.lower():
                return f"n{node} has the address {address}; choose another, or remove n{node} first"
        return ""

    async def _why_too_few_voters(self) -> str:
        """Ask the peers until enough voters have answered, or the roll call's time is over."""
        length_ms = _ROLL_CALL_TIMEOUT_COUNT * self._learner.context.settings.election_timeout_ms
        began_ms = self.now_ms()
        epoch = self._epoch
        refusal = ""
        for _ in range(_QUESTION_COUNT):
            self.driver.call_roll()
            await self.pause(min(length_ms / _QUESTION_COUNT, self._remaining_ms))
            if self._epoch != epoch:
                break  # The change may make no sense for the new members, so `run` starts again.
            refusal = self._check_answers(began_ms)
            if not refusal or not self._remaining_ms:
                break
        return refusal

    def _check_answers(self, since_ms: float) -> str:
        before = self._learner.membership
        after = replace(before, voters=before.voters - {self.node})
        voting = self.driver.roll_call.voting_since(since_ms)
        for membership in (after, before):
            if not membership.is_quorum(voting):
                return (
                    f"the change needs {membership.quorum} of {_names(membership.voters)}, but only "
                    f"{len(membership.voters & voting)} answered with a vote. Start or repair "
                    f"{_names(membership.voters - voting)} first, or remove a dead node"
                )
        return ""


def _unconfirmed(probe_reply: Reply) -> Reply:
    reason = f"the change may have taken effect, so repeat the call: {probe_reply.reason}"
    return replace(probe_reply, status="unknown", reason=reason)


def _names(nodes: Iterable[int]) -> str:
    return ", ".join(map(node_name, sorted(nodes)))
