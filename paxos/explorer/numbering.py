"""Numbers for objects, and sets of such numbers as the bits of an integer."""

from collections.abc import Callable, Hashable, Iterator


class Interned[T, Number: int = int]:
    """A table that numbers objects in the order in which they are first seen.

    Args:
        key: returns what distinguishes two objects; by default the object itself.
    """

    def __init__(self, key: Callable[[T], Hashable] | None = None) -> None:
        self.items: list[T] = []
        self._key = key
        self._numbers: dict[Hashable, Number] = {}

    def number(self, item: T) -> Number:
        """Return an object's number, assigning one if the object is new."""
        key = item if self._key is None else self._key(item)
        # A ``Number`` is a plain integer at run time.
        number = self._numbers.setdefault(key, len(self.items))  # type: ignore[arg-type]
        if number == len(self.items):
            self.items.append(item)
        return number

    def __len__(self) -> int:
        return len(self.items)


def bits_of(bits: int) -> Iterator[int]:
    """Yield the positions of the set bits, lowest first."""
    while bits:
        lowest_bit = bits & -bits
        yield lowest_bit.bit_length() - 1
        bits ^= lowest_bit
