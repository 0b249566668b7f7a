"""A log that is too long for the web UI to keep in memory, so that it builds an index."""

import json
import re
from typing import Final

from paxos.events import Event
from tests.support.core.big_log import log_lines
from tests.support.thorough import THOROUGH
from tests.support.web.server import text_of

EVENT_COUNT: Final = 25_000 if THOROUGH else 3_000
_MEMORY_BYTES: Final = 5_000_000
"""The limit in ``web/open/log.js``."""


def long_log() -> list[Event]:
    """Return ``EVENT_COUNT`` events. The short lists exceed the limit with long values instead."""
    text = text_of(log_lines(EVENT_COUNT))
    if not THOROUGH:
        text = re.sub(r'"value":"[^"]+', lambda match: match[0] + "x" * 4_000, text)
    assert len(text) > _MEMORY_BYTES, len(text)
    return [json.loads(row) for row in text.splitlines()]
