"""The steps that one node can take from a local state, within the bounds of the model."""

from collections.abc import Iterator
from typing import NamedTuple

from paxos.explorer import node as nodes
from paxos.explorer.actions import Action, Cost, Envelope
from paxos.explorer.model import Model, ProtocolUnderTest
from paxos.explorer.node import Local
from paxos.protocol import NodeId
from paxos.storage import LostDisk


class Step(NamedTuple):
    """An action, its cost, and the local state that it leads to."""

    action: Action
    cost: Cost
    after: Local


class LocalSteps:
    """The steps of a model's nodes. A node is down while its ``Local.memory`` is ``None``.

    Attributes:
        call_count: how many times the protocol core was called.
    """

    def __init__(self, model: Model, under_test: ProtocolUnderTest) -> None:
        self._model = model
        self._under_test = under_test
        self.call_count = 0

    def spontaneous(self, node_id: NodeId, local: Local) -> Iterator[Step]:
        """Yield the steps that need no message."""
        if local.refused:
            return
        possible = self._while_down if local.memory is None else self._while_up
        yield from possible(node_id, local)

    def can_receive(self, local: Local) -> bool:
        """Return whether a node is idle, or is down and may start with a copy of a Promise."""
        if local.memory is None:
            copies = self._under_test.faults.lost is LostDisk.COPIES and not local.refused
            return copies and self._model.disk_faults > 0
        return not local.pending

    def receive(self, local: Local, envelope: Envelope) -> Local | None:
        """Return the local state after a message, or ``None`` if the node cannot use it."""
        if local.memory is not None:
            self.call_count += 1
            return nodes.deliver(local, envelope.source, envelope.message)
        # A node that lost its disk copies a Promise that a peer sent to it.
        return nodes.start_as_copy(
            local, self._under_test, self._model, envelope.to, envelope.message
        )

    def interruptions(self, local: Local, *, is_first_effect: bool) -> tuple[Step, ...]:
        """Return the faults that can hit a step before its next effect is done."""
        # A crash before the first effect equals a crash before the step.
        crashes = () if is_first_effect else self._crashes(local)
        return (*crashes, *self._disk_faults(local))

    def _while_down(self, node_id: NodeId, local: Local) -> Iterator[Step]:
        model = self._model
        under_test = self._under_test
        self.call_count += 1
        yield Step(Action("start"), Cost.NOTHING, nodes.start(local, under_test, model, node_id))
        if model.disk_faults:
            yield Step(Action("corrupt"), Cost.DISK_FAULT, nodes.corrupt(local, under_test))
            yield Step(Action("lose_disk"), Cost.DISK_FAULT, nodes.lose_disk(local, under_test))
        if node_id <= model.recovered:
            yield Step(Action("recover"), Cost.DISK_FAULT, nodes.recover(local))

    def _while_up(self, node_id: NodeId, local: Local) -> Iterator[Step]:
        if not local.pending and self._model.may_begin(node_id):
            for value in (*self._model.proposable_values, None):
                self.call_count += 1
                if started := nodes.start_ballot(local, value):
                    yield Step(Action("start_ballot", value), Cost.BALLOT, started)
            if timed_out := nodes.give_up(local):
                yield Step(Action("give_up"), Cost.NOTHING, timed_out)
        yield from self._crashes(local)
        if not self._model.whole_steps:
            yield from self._disk_faults(local)

    def _crashes(self, local: Local) -> Iterator[Step]:
        if self._model.crashes:
            yield Step(Action("kill"), Cost.CRASH, nodes.kill(local))
            yield Step(Action("power_loss"), Cost.CRASH, nodes.power_loss(local))

    def _disk_faults(self, local: Local) -> Iterator[Step]:
        """Yield the disk faults that can hit the next effect."""
        if not self._model.disk_faults:
            return
        failed = nodes.failed_sync(local, self._under_test)
        if failed is not None:
            yield Step(Action("fail_sync"), Cost.DISK_FAULT, failed)
        torn = nodes.torn_write(local, self._under_test) if self._model.crashes else None
        if torn is not None:
            yield Step(Action("torn_write"), Cost.CRASH | Cost.DISK_FAULT, torn)
