"""The check that a single-decree ``deliver`` step without a ballot is unambiguous."""

from collections.abc import Iterable

from paxos.events import ballot_key
from paxos.lab.errors import NotPossible
from paxos.protocol import Message
from paxos.recorder import carried_by
from paxos.scenario.model import Deliver


def check_unambiguous(deliver: Deliver, matching: Iterable[Message]) -> None:
    """Raise ``NotPossible`` if the messages that match a step have different ballots."""
    ballots = {ballot for message in matching if (ballot := carried_by(message).get("ballot"))}
    if len(ballots) > 1:
        raise NotPossible(
            f"more than one {deliver.kind} from {deliver.source} to {deliver.to} matches; "
            f"add `ballot` with one of {', '.join(sorted(ballots, key=ballot_key))}"
        )
