"""Lists that keep their items in a temporary file, for logs that do not fit in memory."""

import marshal
import zlib
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from functools import lru_cache, partial
from os import SEEK_END
from typing import IO, Any


class Spool[Item]:
    """An append-only list of JSON-like values, stored in compressed pages.

    Only the last page and a few recently used pages are in memory. Other pages are decoded again
    when needed, so reading an item twice may return two equal but distinct objects.

    Args:
        file: a temporary file, which any number of spools may share.
        page_size: the number of items in a page.
        cached_pages: the number of pages that are kept for access by index.
    """

    def __init__(
        self,
        file: IO[bytes],
        items: Iterable[Item] = (),
        page_size: int = 256,
        cached_pages: int = 16,
    ) -> None:
        self._file = file
        self._page_size = page_size
        # The offset and size of each full page.
        self._pages: list[tuple[int, int]] = []
        self._cached_page = lru_cache(cached_pages)(partial(_read_page, file))
        self._tail: list[Item] = []
        self._length = 0
        for item in items:
            self.append(item)

    def append(self, item: Item) -> None:
        """Add an item, which must not be modified afterwards."""
        self._tail.append(item)
        self._length += 1
        if len(self._tail) == self._page_size:
            self._write_page()

    def _write_page(self) -> None:
        data = zlib.compress(marshal.dumps(self._tail), 1)
        self._pages.append((self._file.seek(0, SEEK_END), len(data)))
        self._file.write(data)
        self._tail = []

    def _page(self, number: int) -> list[Item]:
        return self._tail if number == len(self._pages) else self._cached_page(self._pages[number])

    def __len__(self) -> int:
        return self._length

    def __getitem__(self, index: int) -> Item:
        number, offset = divmod(index if index >= 0 else index + self._length, self._page_size)
        return self._page(number)[offset]

    def __iter__(self) -> Iterator[Item]:
        for page in self._pages:
            yield from _read_page(self._file, page)
        yield from self._tail


class SortedSpool(Spool[int]):
    """A spool of ascending numbers, in which a search reads only one page."""

    def __init__(self, file: IO[bytes], page_size: int, cached_pages: int) -> None:
        super().__init__(file, (), page_size, cached_pages)
        self._last_of_page: list[int] = []

    def _write_page(self) -> None:
        self._last_of_page.append(self._tail[-1])
        super()._write_page()

    def count_up_to(self, limit: int) -> int:
        """Return how many of the numbers are at most ``limit``, as ``bisect_right`` does."""
        number = bisect_right(self._last_of_page, limit)
        return number * self._page_size + bisect_right(self._page(number), limit)


def _read_page(file: IO[bytes], page: tuple[int, int]) -> list[Any]:
    offset, size = page
    file.seek(offset)
    items: list[Any] = marshal.loads(zlib.decompress(file.read(size)))  # noqa: S302 - our own file
    return items
