"""Chance from integers, so that a seed means the same on every Python and platform.

The generator is SplitMix64 (Steele, Lea, Flood: "Fast Splittable Pseudorandom
Number Generators", OOPSLA 2014): one 64-bit word of state, no floats. It is
for jitter and for simulated faults, never for secrets.

Its states are evenly spaced, so no word needs the one before it. 32 are mixed at
once, side by side in one integer, each in a lane wide enough for a product.
"""

import struct
from collections.abc import Sequence
from typing import Final, TypeVar

_MASK: Final = (1 << 64) - 1
_LANE_COUNT: Final = 32
_LANES: Final = struct.Struct("<" + "Q8x" * _LANE_COUNT)
_IN_EACH: Final = sum(1 << 128 * lane for lane in range(_LANE_COUNT))
_MASKS: Final = _MASK * _IN_EACH
# The highest lane is the next word, the lowest the last.
_STEPS: Final = sum(
    0x9E3779B97F4A7C15 * (_LANE_COUNT - lane) << 128 * lane for lane in range(_LANE_COUNT)
)

_Thing = TypeVar("_Thing")


class Chance:
    """A stream of chance that its seed decides."""

    __slots__ = ("_drawn", "_left_count", "_state")

    def __init__(self, seed: int) -> None:
        """Start the stream of ``seed``; seeds that are equal modulo 2**64 are the same."""
        self._state = seed & _MASK
        self._drawn: tuple[int, ...] = ()
        self._left_count = 0

    def word(self) -> int:
        """The next 64 bits."""
        if not self._left_count:
            mixed = (self._state * _IN_EACH + _STEPS) & _MASKS
            self._state = mixed & _MASK
            mixed = ((mixed ^ (mixed >> 30)) & _MASKS) * 0xBF58476D1CE4E5B9 & _MASKS
            mixed = ((mixed ^ (mixed >> 27)) & _MASKS) * 0x94D049BB133111EB & _MASKS
            self._drawn = _LANES.unpack((mixed ^ (mixed >> 31)).to_bytes(_LANES.size, "little"))
            self._left_count = _LANE_COUNT
        self._left_count -= 1
        return self._drawn[self._left_count]

    def between(self, least: int, most: int) -> int:
        """An integer from ``least`` to ``most``, both included, each as likely as the others."""
        assert least <= most, f"no integer lies between {least} and {most}"
        count = most - least + 1
        word = self.word()
        # Words from the last, incomplete stretch would favour small results.
        # That stretch is shorter than `count`: most words need no division.
        if word > _MASK - count:
            limit = _MASK + 1 - (_MASK + 1) % count
            while word >= limit:
                word = self.word()
        return least + word % count

    def percent(self, percent: int) -> bool:
        """True in ``percent`` of 100 cases."""
        return self.between(1, 100) <= percent

    def among(self, things: Sequence[_Thing]) -> _Thing:
        """One of some things, each as likely as the others."""
        return things[self.between(0, len(things) - 1)]
