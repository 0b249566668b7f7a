"""Plain wording for the logged texts that the log format freezes."""

import re
from typing import Final

from paxos.events.event_format import CATALOGUE
from paxos.events.multi.slots import with_slot_names

# A log is untrusted input, so bound the time that a regular expression can take.
_MAX_REWORDED_CHARS: Final = 300
_TEXTS_WITH_SLOTS: Final = frozenset({"reason", "evidence", "failure"})


def display_text(path: str, text: str) -> str:
    """Return the catalogue's display wording for a logged text, or else the text itself."""
    if path in _TEXTS_WITH_SLOTS:
        text = with_slot_names(text)
    if len(text) <= _MAX_REWORDED_CHARS:
        for entry in CATALOGUE["plain"]["fields"].get(path, ()):
            if match := re.fullmatch(entry["logged"], text):
                shown: str = entry["shown"]
                return shown.format(text, *match.groups())
    return text


def unmet_text(expectation: str, evidence: str) -> str:
    """Return the display wording for an unmet expectation and its evidence."""
    expected = display_text("expectation", expectation)
    return f'expected "{expected}", got "{display_text("evidence", evidence)}"'
