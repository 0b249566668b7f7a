"""Plain wording for the logged texts that the log format freezes."""

import re
from typing import Final

from paxos.events.lines import CATALOGUE

# A log is untrusted input, so bound the time that a regular expression can take.
_MAX_REWORDED_CHARS: Final = 300


def display_text(path: str, text: str) -> str:
    """Return the catalogue's display wording for a logged text, or else the text itself."""
    if len(text) <= _MAX_REWORDED_CHARS:
        for entry in CATALOGUE["plain"]["fields"].get(path, ()):
            if match := re.fullmatch(entry["logged"], text):
                shown: str = entry["shown"]
                return shown.format(text, *match.groups())
    return text
