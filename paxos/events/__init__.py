"""The event log: its schema, its encoding and the sentences that describe events.

An event (type ``Event``) is one JSON object on one line. Its header names the writer and
gives the event's position in that writer's log; ``catalogue.json`` lists the other fields.
Nodes, the simulator and the orchestrator write events, and the checker and the web UI
read them. Client requests and faults are events too, so readers need no other input.
``docs/reference/log-format.md`` is the reference.

This package imports nothing else from the project, so the checker, which is built on
it, shares no code with the protocol that it checks.

Part: the core.
"""

from paxos.events.closing import closing_fields, ends_together
from paxos.events.event_format import (
    CATALOGUE,
    HEADER,
    LONG_VALUE_BYTES,
    SCHEMA_VERSION,
    Event,
    LogFormatError,
    ballot_key,
    decode,
    encode,
    event_id_of,
    has_half_character,
    logged_value,
    node_key,
    problems,
)
from paxos.events.narration import (
    Bundle,
    bundled,
    level_of,
    narrate,
    narrate_key_moment,
    show,
    weight_of,
)

__all__ = [
    "CATALOGUE",
    "HEADER",
    "LONG_VALUE_BYTES",
    "SCHEMA_VERSION",
    "Bundle",
    "Event",
    "LogFormatError",
    "ballot_key",
    "bundled",
    "closing_fields",
    "decode",
    "encode",
    "ends_together",
    "event_id_of",
    "has_half_character",
    "level_of",
    "logged_value",
    "narrate",
    "narrate_key_moment",
    "node_key",
    "problems",
    "show",
    "weight_of",
]
