"""A seeded random number generator that gives the same numbers on every Python and platform.

The algorithm is SplitMix64 (Steele, Lea, Flood: "Fast Splittable Pseudorandom
Number Generators", OOPSLA 2014): one 64-bit word of state and no floats. Use it
for jitter and simulated faults, never for secrets.

Each step adds the same constant to the state, so an output can be computed without the
previous outputs. For speed, 32 outputs are computed at once in one big integer. Each output gets
128 bits of that integer (a *lane*), which is enough for the product of two 64-bit words.
"""

import struct
from collections.abc import Sequence
from typing import Final

_MASK: Final = (1 << 64) - 1
_LANE_COUNT: Final = 32
_LANES: Final = struct.Struct("<" + "Q8x" * _LANE_COUNT)
_IN_EACH: Final = sum(1 << 128 * lane for lane in range(_LANE_COUNT))
_MASKS: Final = _MASK * _IN_EACH
# The highest lane holds the first of the 32 outputs, and the lowest lane holds the last.
_STEPS: Final = sum(
    0x9E3779B97F4A7C15 * (_LANE_COUNT - lane) << 128 * lane for lane in range(_LANE_COUNT)
)


class Rng:
    """A stream of pseudorandom numbers, determined by its seed."""

    __slots__ = ("_drawn", "_left_count", "_state")

    def __init__(self, seed: int) -> None:
        """Start the stream of ``seed``; seeds that are equal modulo 2**64 are the same."""
        self._state = seed & _MASK
        self._drawn: tuple[int, ...] = ()
        self._left_count = 0

    def word(self) -> int:
        """Return the next 64 bits."""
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
        """Return a uniformly distributed integer from ``least`` to ``most``, inclusive."""
        assert least <= most, f"no integer lies between {least} and {most}"
        count = most - least + 1
        word = self.word()
        # If 2**64 is not a multiple of `count`, the largest words would favour small results,
        # so they are rejected. Only the top `count` words can be affected, so `limit`, which
        # costs a division, is computed only for those words.
        if word > _MASK - count:
            limit = _MASK + 1 - (_MASK + 1) % count
            while word >= limit:
                word = self.word()
        return least + word % count

    def percent(self, percent: int) -> bool:
        """Return true with a probability of ``percent`` in 100."""
        return self.between(1, 100) <= percent

    def among[Thing](self, things: Sequence[Thing]) -> Thing:
        """Return a uniformly chosen element."""
        return things[self.between(0, len(things) - 1)]
