"""What each acceptor did with each Prepare and Accept that reached it."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from paxos.events import Event, event_id_of

REQUESTS: Final = frozenset({"prepare", "accept"})
_MAX_WAITING_COUNT: Final = 1_000
"""The most requests of one acceptor for which a reply is awaited."""


class Reaction(StrEnum):
    """An acceptor's reaction to a request."""

    PROMISED = "promised"
    ACCEPTED = "accepted"
    REFUSED = "refused"
    IGNORED = "ignored"
    DECIDED = "no vote: already chosen"
    """A Multi-Paxos node that has applied the slot replies with what was chosen."""
    UNANSWERED = "no reply"
    NO_VOTE = "no vote"
    """Like ``UNANSWERED``, in Multi-Paxos, where a node that is behind asks for slots instead."""


_OUTCOMES: Final = {
    "promise": Reaction.PROMISED,
    "accepted": Reaction.ACCEPTED,
    "nack": Reaction.REFUSED,
    "entries": Reaction.DECIDED,
    "snapshot": Reaction.DECIDED,
}


@dataclass(slots=True)
class ArrivedRequest:
    """A Prepare or Accept that arrived, and the acceptor's reply if it sent one."""

    arrival: Event
    outcome: Reaction
    reply: Event | None = None

    @property
    def is_prepare(self) -> bool:
        """Whether the request is a Prepare."""
        return message_kind(self.arrival, "_received") == "prepare"

    @property
    def remark(self) -> str:
        """The outcome, with the reason for a refusal."""
        if self.reply is None:
            is_done = self.outcome in {Reaction.PROMISED, Reaction.ACCEPTED}
            return f"{self.outcome}, no reply" if is_done else self.outcome
        if self.outcome is Reaction.REFUSED:
            return f"refused: promised {self.reply['promised']}"
        return self.outcome

    def is_answered_by(self, reply: Event, kind: str) -> bool:
        """Return whether a reply of the acceptor belongs to this request."""
        arrival = self.arrival
        if reply["to"] != arrival["source"]:
            return False
        if _OUTCOMES[kind] is Reaction.DECIDED:
            is_covered = arrival["slot"] <= reply.get("last", reply["slot"])
            return is_covered and self.outcome is Reaction.NO_VOTE
        return kind in {"nack", "promise" if self.is_prepare else "accepted"} and all(
            reply.get(field) == arrival.get(field) for field in ("ballot", "slot")
        )

    def take_record(self, record: Event) -> None:
        """Take the outcome from a record on disk, because a crash may prevent the reply."""
        arrival = self.arrival
        accepted = record.get("accepted") or {}
        if self.is_prepare:
            if record.get("promised") == arrival["ballot"]:
                self.outcome = Reaction.PROMISED
        elif record.get("slot") == arrival.get("slot") and all(
            accepted.get(field) == arrival[field] for field in ("ballot", "value")
        ):
            self.outcome = Reaction.ACCEPTED


def message_kind(event: Event, suffix: str) -> str | None:
    """Return the kind of message between nodes that an event of either protocol sends or receives."""
    name: str = event["event"]
    if not name.endswith(suffix) or ("to" if suffix == "_sent" else "source") not in event:
        return None
    return name.removeprefix("multi_").removesuffix(suffix)


def _records(recovered: Event) -> list[Event]:
    """Return what a node found on its disk, in the form of the events that log a write."""
    if recovered["event"] == "state_recovered":
        return [recovered]
    votes = [{"slot": pair["slot"], "accepted": pair} for pair in recovered["accepted"]]
    return [{"promised": recovered["promised"]}, *votes]


def requests_of(events: Iterable[Event]) -> dict[str, ArrivedRequest]:
    """Return the requests in the order of their arrival, by the ID of the receiving event."""
    requests = {}
    unanswered: dict[tuple[object, ...], list[ArrivedRequest]] = {}
    for event in events:
        acceptor = event["node"], event["incarnation"], event.get("instance")
        waiting = unanswered.setdefault(acceptor, [])
        if message_kind(event, "_received") in REQUESTS:
            outcome = Reaction.NO_VOTE if "slot" in event else Reaction.UNANSWERED
            request = ArrivedRequest(event, Reaction.IGNORED if "ignored" in event else outcome)
            requests[event_id_of(event)] = request
            if request.outcome is not Reaction.IGNORED:
                waiting[:] = [*waiting[-_MAX_WAITING_COUNT:], request]
        elif event["event"] in {"state_persisted", "multi_persisted"}:
            for request in waiting:
                request.take_record(event)
        elif event["event"] == "epoch_started":
            # The node has not answered the requests that came before it entered their epoch.
            waiting[:] = [r for r in waiting if r.arrival["slot"] <= event["slot"]]
        elif event["event"] in {"state_recovered", "multi_recovered"}:
            # A write can survive a crash although its sync never returned.
            crashed = event["node"], event["incarnation"] - 1, event.get("instance")
            for request in unanswered.get(crashed, ()):
                for record in _records(event):
                    request.take_record(record)
        elif (kind := message_kind(event, "_sent") or "") in _OUTCOMES:
            answered = next((r for r in waiting if r.is_answered_by(event, kind)), None)
            if answered:
                answered.outcome = _OUTCOMES[kind]
                answered.reply = event
                waiting.remove(answered)
    return requests
