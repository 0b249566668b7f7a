"""Description of the wrong contents of a store that violates rule L2.

The log has only a store's digest, so the checker can name few differences. The simulator has the
store itself.
"""

import json
from collections.abc import Iterable, Mapping
from typing import Any

from paxos.checker.multi.commands import can_run
from paxos.checker.multi.data import sha256
from paxos.checker.multi.model import Model
from paxos.events import Event


def describe_wrong_store(
    event: Event, events: list[Event], stores: Iterable[str], limits: Mapping[str, int]
) -> str:
    """Compare the store of an event with the checker's model. Return "" if either is unknown."""
    text = next((store for store in stores if sha256(store) == event.get("digest")), None)
    if text is None or (model := _model_at(event["slot"], events, limits)) is None:
        return ""
    try:
        actual, expected = _items(text), _items(model.dump())
    except ValueError, TypeError, AttributeError:
        return f"{event['node']}'s store is malformed."
    # Numbers such as the revision come last, because they differ as a consequence.
    for name in sorted(expected | actual, key=lambda key: (key.startswith("field"), key)):
        if actual.get(name) != expected.get(name):
            return (
                f"In {event['node']}'s store, the {name} is {actual.get(name, 'absent'):.200}, "
                f"but should be {expected.get(name, 'absent'):.200}."
            )
    return ""


def _model_at(slot: int, events: list[Event], limits: Mapping[str, int]) -> Model | None:
    batches = {str(e["value"]): e["commands"] for e in events if e["event"] == "slot_opened"}
    applied = {
        event["slot"]: batches.get(str(event["value"]))
        for event in reversed(events)
        if event["event"] == "slot_applied" and event["slot"] <= slot
    }
    model = Model(limits)
    for _, commands in sorted(applied.items()):
        if commands is None or not all(map(can_run, commands)):
            return None
        for command in commands:
            model.run(command)
    return model


def _items(text: str) -> dict[str, str]:
    """Return each key, lease, session and other field of a store as JSON, by its name."""
    store = json.loads(text)
    entries = [*store.pop("entries", {}).items(), *store.pop("binary", ())]
    items: dict[str, Any] = {f"key {key!r}": entry for key, entry in entries}
    for name, (ttl_s, stamp) in store.pop("leases", {}).items():
        items[f"lease {name}"] = {"ttl_s": ttl_s, "stamp": stamp}
    items |= {f"session {name!r}": session for name, session in store.pop("sessions", {}).items()}
    items |= {f"field {name!r}": value for name, value in store.items()}
    return {name: json.dumps(value, sort_keys=True) for name, value in items.items()}
