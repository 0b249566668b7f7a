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


class _NoMarker(Marker):
    """A marker that stores no chosen mark, so a restarted node has to learn its log again."""

    def with_mark(self, effect: Effect) -> Effect:
        return effect


_ADDITIONS: Final = (((0, 9, 0), {"marker_class": _NoMarker}),)
"""Each release that added an optimization, with the attributes of ``Replica`` that turn it off."""


def parts_of_release(parts: Parts, release: str | None) -> Parts:
    """Return the parts of a node without the optimizations that were added after a release."""
    if release is None:
        return parts
    version = tuple(map(int, release.split(".")))
    for added_in, attributes in _ADDITIONS:
        if version < added_in:
            multi = parts if isinstance(parts, MultiParts) else MultiParts()
            parts = replace(multi, replica=type("Replica", (multi.replica,), attributes))
    return parts
