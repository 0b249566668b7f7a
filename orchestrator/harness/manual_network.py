"""The network and clock of a run with manual delivery.

In this mode, a node does not send its messages or run its timers. It hands them over to the
orchestrator instead (``node/single/manual_transport.py``).
This module keeps the messages, even after their sender has exited, and a step of the
scenario delivers one of them. After each step, every affected node is idle and has handed
over what it sent. So the order of the waiting messages does not depend on any node's speed.
"""

import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from itertools import islice
from typing import Any, Final

from node.single.manual_codec import message_in
from node.wire import control_pb2, paxos_pb2
from orchestrator.backends.base import Cluster, Condition
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.utils.errors import LabError
from paxos.events import node_key
from paxos.events.multi.slots import slot_name
from paxos.protocol import node_name
from paxos.recorder import carried_by
from paxos.runner.ambiguity import check_unambiguous
from paxos.scenario.model import Deliver, Fire

_EXIT_TIMEOUT_S: Final = 5.0
_MAX_LISTED: Final = 200
"""The number of messages, and of timers, that ``live.json`` lists at most."""


@dataclass(slots=True)
class _Waiting:
    """A message that was sent, and whether it has been delivered."""

    message: control_pb2.HandedMessage
    delivered: bool = False


class ManualNetwork:
    """Delivers messages and fires timers, one at a time.

    Args:
        instances: maps each instance's name in the scenario to its number.
    """

    def __init__(self, cluster: Cluster, clients: Clients, instances: Mapping[str, int]) -> None:
        self._cluster = cluster
        self._clients = clients
        self._instances = instances
        self._waiting: list[_Waiting] = []
        self._last_collected: dict[str, int] = {}
        self._timers: dict[str, list[control_pb2.HandedTimer]] = {}

    def started(self, node: str, limit_s: float) -> None:
        """Register a restart. The new incarnation numbers its messages from the start."""
        self._last_collected.pop(node, None)
        self.settle(node, limit_s)

    def settle(self, node: str, limit_s: float) -> None:
        """Collect the messages that a node sends, until it is idle or has exited.

        Raises:
            LabError: the node neither became idle nor exited in time.
        """
        deadline = time.monotonic() + limit_s
        while True:
            left_s = max(0.1, deadline - time.monotonic())
            try:
                reply = self._clients.settle(node, self._last_collected.get(node, 0), left_s)
            except NodeSilent as silent:
                if self._has_exited(node):
                    return
                raise LabError(f"{node} did not become idle: {silent}") from silent
            self._timers[node] = list(reply.timers)
            for message in reply.messages:
                self._waiting.append(_Waiting(message))
                self._last_collected[node] = message.number
            if reply.at_rest:
                return

    def deliver(self, deliver: Deliver, limit_s: float) -> None:
        """Deliver a message, and wait until the recipient is idle or has exited.

        Raises:
            LabError: no message matches, or the recipient is down.
            NotPossible: messages of several ballots match.
        """
        matching = [waiting for waiting in self._waiting if self._matches(waiting, deliver)]
        selected = next(islice(matching, deliver.skip, None), None)
        if selected is None:
            raise LabError(self._no_match_error(deliver))
        if not selected.message.multi:
            check_unambiguous(deliver, (carried_by(message_in(w.message)) for w in matching))
        self._check_up(deliver.to)
        self._clients.deliver(deliver.to, selected.message)
        selected.delivered = True
        self.settle(deliver.to, limit_s)

    def fire(self, fire: Fire, limit_s: float) -> None:
        """Fire a timer, and wait until the node is idle or has exited.

        Raises:
            LabError: no such timer is set, or the node is down.
        """
        self._check_up(fire.node)
        self.settle(fire.node, limit_s)
        # A Multi-Paxos timer has no instance.
        instance = self._instances.get(fire.instance, 0)
        instance_timers = [timer for timer in self._timers[fire.node] if timer.instance == instance]
        matching = [timer for timer in instance_timers if timer.timer == fire.timer]
        if not matching and fire.timer == "election":
            # The node then starts phase 1 at once.
            matching = [control_pb2.HandedTimer(timer=fire.timer)]
        if not matching:
            raise LabError(fire.lacking(timer.timer for timer in instance_timers))
        self._clients.fire(fire.node, matching[-1])
        self.settle(fire.node, limit_s)

    def held_fields(self, running: Collection[str]) -> dict[str, Any]:
        """Return the fields of ``live.json``: the oldest messages, then the nodes' timers.

        The web UI makes its delivery buttons from them. The form is that of ``paxos.sandbox.held``.
        """
        names = {number: name for name, number in self._instances.items()}
        waiting = [held.message for held in self._waiting if not held.delivered]
        # A long run forgets the names of old instances, and no step can refer to those.
        addressable = [message for message in waiting if message.multi or message.instance in names]
        messages = [_listed_message(message, names) for message in addressable[:_MAX_LISTED]]
        steps = {
            (node, timer.timer, timer.instance): {"node": node, "timer": timer.timer}
            | ({"instance": names[timer.instance]} if timer.instance else {})
            for node in running
            for timer in self._timers.get(node, ())
            if not timer.instance or timer.instance in names
        }
        timers = [{"what": "timer", **timer, "step": {"fire": timer}} for timer in steps.values()]
        return {"held": messages + timers[:_MAX_LISTED], "held_count": len(waiting)}

    def _matches(self, waiting: _Waiting, deliver: Deliver) -> bool:
        message = waiting.message
        actual = waiting.delivered, message.kind, message.source, message.to, message.instance
        if message.multi:
            ballot = _ballot(message.ballot) if message.HasField("ballot") else None
            slot = deliver.slot or message.instance
            is_addressed = actual == (
                deliver.again,
                deliver.kind,
                node_key(deliver.source),
                node_key(deliver.to),
                slot,
            )
            return is_addressed and deliver.ballot in {None, ballot}
        wanted = deliver.envelope(self._instances)
        return actual == wanted and deliver.fits(carried_by(message_in(message)))

    def messages(self, instance: str, *, delivered: bool = False) -> list[str]:
        """Describe the pending messages of an instance, or the delivered ones.

        In Multi-Paxos, the messages of all slots are described.
        """
        return [
            in_words(waiting.message)
            for waiting in self._waiting
            if waiting.delivered is delivered
            and (waiting.message.multi or waiting.message.instance == self._instances[instance])
        ]

    def _no_match_error(self, deliver: Deliver) -> str:
        messages = self.messages(deliver.instance, delivered=deliver.again)
        kind = "delivered" if deliver.again else "waiting"
        return f"{deliver.lacking()}; {kind} messages: {'; '.join(messages) or 'none'}"

    def _check_up(self, node: str) -> None:
        condition = self._cluster.condition(node)
        if condition is not Condition.RUNNING:
            raise LabError(f"{node} is {condition}, so nothing can be delivered to it")

    def _has_exited(self, node: str) -> bool:
        return self._cluster.wait_exit(node, _EXIT_TIMEOUT_S) is not None


def in_words(message: control_pb2.HandedMessage) -> str:
    """Describe a message, for example ``promise 2.n2 (accepted 1.n1) from n1 to n2``."""
    parts = [message.kind]
    if message.HasField("ballot"):
        parts.append(_ballot(message.ballot))
    if message.multi:
        parts.append(f"for slot {slot_name(message.instance)}")
    if message.value:
        parts.append(message.value.decode("utf-8"))
    if message.HasField("accepted"):
        parts.append(f"(accepted {_ballot(message.accepted.ballot)})")
    return " ".join([*parts, f"from n{message.source} to n{message.to}"])


def _ballot(ballot: paxos_pb2.Ballot) -> str:
    return f"{ballot.round}.n{ballot.node_id}"


def _listed_message(message: control_pb2.HandedMessage, names: dict[int, str]) -> dict[str, Any]:
    fields: dict[str, Any] = {
        "kind": message.kind,
        "from": node_name(message.source),
        "to": node_name(message.to),
    }
    if not message.multi:
        fields |= {"instance": names[message.instance], **carried_by(message_in(message))}
    else:
        if message.instance:
            fields["slot"] = message.instance
        if message.HasField("ballot"):
            fields["ballot"] = f"{message.ballot.round}.{node_name(message.ballot.node_id)}"
    return {"what": "message", **fields, "step": {"deliver": fields}}
