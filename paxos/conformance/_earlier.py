"""Which steps can be replayed in an instance that began before the run.

The log gives such an instance's state on disk, but not its timers, tallies or pending requests.
Until the node restarts, only steps that cannot depend on those are replayed.
"""

from typing import Final

from paxos.conformance import inputs
from paxos.events import Line
from paxos.protocol import Stored

_REQUESTS: Final = frozenset(
    {"propose_received", "prepare_received", "accept_received", "learn_received", "status_received"}
)


def stored_at_start(disk: Line) -> Stored:
    """Return the state that an ``earlier_state`` event describes."""
    return inputs.stored_of(inputs.body_of(disk))


def follows_from_disk(disk: Line, line: Line, *, votes: bool) -> bool:
    """Return whether an ``earlier_state`` suffices to replay an event of the same incarnation."""
    if line["seq"] <= int(disk["read_at"].rpartition("/")[2]):
        # The disk may have been read before or after this event.
        return False
    if disk["learned"] is not None:
        return line["event"] in _REQUESTS or line["event"] not in inputs.INPUTS
    # A voting node writes to its disk as soon as it takes part in an instance.
    return votes and stored_at_start(disk) == Stored()
