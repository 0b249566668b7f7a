"""Multi-Paxos recipes of earlier releases.

A recipe's commands name messages and count events. An optimization that a later release added can
remove the very messages that the user delivered. So a recipe runs on today's nodes, with the
optimizations that its release lacked turned off. Safety depends on none of them.
"""

from dataclasses import replace
from typing import Final

from paxos._multi.effects import Effect
from paxos._multi.marker import Marker
from paxos.simulator._multi.world import MultiParts
from paxos.simulator.parts import Parts

LAST_UNNAMED: Final = "0.9.0"
"""The last release whose recipes do not name their release."""
LAST_WITHOUT_MARK: Final = "0.8.0"
"""The last release without the chosen mark. It also stands for all earlier ones."""
_FIRST_WITH_MARK: Final = (0, 9, 0)
FIRST_WITH_PRE_VOTE: Final = (0, 10, 0)


class _NoMarker(Marker):
    """A marker that stores no chosen mark, so a restarted node has to learn its log again."""

    def with_mark(self, effect: Effect) -> Effect:
        return effect


def is_before(release: str | None, version: tuple[int, ...]) -> bool:
    """Return whether a recipe's release is older than a version."""
    return release is not None and tuple(map(int, release.split("."))) < version


def parts_of_release(parts: Parts, release: str | None) -> Parts:
    """Return the parts of a node, without the chosen mark if a release had none."""
    if not is_before(release, _FIRST_WITH_MARK):
        return parts
    multi = parts if isinstance(parts, MultiParts) else MultiParts()
    return replace(multi, replica=type("Replica", (multi.replica,), {"marker_class": _NoMarker}))
