"""The acceptors' actions that no reply shows under the same caption.

The flow lists a reply when it is received. With manual delivery that may be under a later caption,
or never, so the acceptor's action then needs a row of its own.
"""

from collections.abc import Iterable
from typing import Final

from orchestrator.console.rows import Row
from paxos.events import Event, event_id_of
from paxos.events.multi.slots import slot_name
from paxos.events.narration import show

_REQUESTS: Final = frozenset({"prepare_received", "accept_received"})
_REPLIES: Final = frozenset({"promise_sent", "accepted_sent", "nack_sent"})


def unshown_actions(events: Iterable[Event]) -> dict[str, str]:
    """Return the text of each such action, by the ID of the event that received the request."""
    texts = {}
    last_requests: dict[str, Event] = {}
    # The request of each reply that was sent under the current caption.
    request_ids: dict[str, str] = {}
    for event in events:
        name = event["event"].removeprefix("multi_")
        if name == "step_started":
            request_ids.clear()
        elif name in _REQUESTS:
            last_requests[event["node"]] = event
        elif name in _REPLIES and (request := last_requests.pop(event["node"], None)):
            request_ids[event_id_of(event)] = event_id_of(request)
            texts[event_id_of(request)] = _action_text(event)
        elif event.get("cause") in request_ids and _is_listed(event):
            del texts[request_ids.pop(event["cause"])]
    return texts


def add_action[RowT: Row](section: list[RowT], row: RowT) -> RowT:
    """Append an action's row, or join it to an equal last row. Return the row that is kept."""
    if not section or (section[-1].text, section[-1].instance) != (row.text, row.instance):
        section.append(row)
    section[-1].peers |= row.peers
    return section[-1]


def _is_listed(event: Event) -> bool:
    """Return whether an event receives a reply that the flow lists."""
    is_counted = event["event"].endswith("_received") and "ignored" not in event
    return is_counted or event["event"].endswith("nack_received")


def _action_text(reply: Event) -> str:
    match reply["event"]:
        case "promise_sent" | "multi_promise_sent":
            return f"promised {reply['ballot']}."
        case "accepted_sent":
            return f"accepted ({reply['ballot']}, {show('value', reply['value'])})."
        case "multi_accepted_sent":
            return f"accepted slot {slot_name(reply['slot'])} in ballot {reply['ballot']}."
        case _:
            return f"rejected ballot {reply['ballot']}, having promised {reply['promised']}."
