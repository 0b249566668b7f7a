"""The state of single-decree nodes when a live run starts.

The state of the latest instance is for display only, so the checker never sees it. If a command
addresses an instance from before the run, :class:`InitialDisks` has its state, which is logged for
the checker.
"""

import json
import zlib
from collections.abc import Sequence
from functools import partial
from typing import Any

from node.wire.paxos_pb2 import LearnedValue, Proposal
from orchestrator.backends.ballots import ballot_text
from orchestrator.backends.base import Cluster
from orchestrator.backends.rpc import Clients
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events import logged_value
from paxos.protocol import Stored
from paxos.recorder import stored_fields

Data = dict[str, Any]


def latest_instance(clients: Clients, nodes: Sequence[str], instance: int) -> Data:
    """Return each node's state in the highest instance so far, or nothing if that is 0."""
    if not instance:
        return {}
    replies = at_once(partial(clients.status, instance=instance), nodes)
    node_states = {
        node: {
            "promised": ballot_text(state.promised),
            "accepted": _proposal(state.accepted) if state.HasField("accepted") else None,
            "learned": _proposal(state.learned) if state.HasField("learned") else None,
        }
        for node, states in zip(nodes, replies, strict=True)
        for state in states
    }
    return {"instance": instance, "nodes": node_states}


def _proposal(proposal: Proposal | LearnedValue) -> Data:
    value = logged_value(proposal.value.decode(errors="replace"))
    return {"ballot": ballot_text(proposal.ballot), "value": value}


class InitialDisks:
    """A copy of the stored instances of ``nodes``. It is compressed, because few runs need it."""

    def __init__(self, cluster: Cluster, clients: Clients, nodes: Sequence[str]) -> None:
        def read(node: str) -> tuple[str, bytes] | None:
            try:
                instances = cluster.read_disk(node)["instances"]
            except LabError:
                # The verdict names a node whose disk is not in the log.
                return None
            info = clients.info(node)
            read_at = f"{node}/{info.incarnation}/{info.seq}"
            return read_at, zlib.compress(json.dumps(instances).encode(), zlib.Z_BEST_SPEED)

        copies = zip(nodes, at_once(read, nodes), strict=True) if nodes else ()
        self._copies = {node: copy for node, copy in copies if copy is not None}

    def states_of(self, number: int) -> list[dict[str, Any]]:
        """Return the fields of each node's ``earlier_state``, or none if no disk had the instance."""
        states = []
        is_stored = False
        for node, (read_at, packed) in self._copies.items():
            instances = json.loads(zlib.decompress(packed))
            stored = next((fields for fields in instances if fields["instance"] == number), None)
            is_stored |= stored is not None
            state = stored or stored_fields(number, Stored())
            states.append({"of": node, **state, "read_at": read_at})
        return states if is_stored else []
