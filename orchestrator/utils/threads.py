"""Blocking calls in parallel threads."""

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor


def at_once[Item, Result](do: Callable[[Item], Result], each: Iterable[Item]) -> list[Result]:
    """Call a function on each item in parallel threads, and return the results in order.

    Raises:
        Exception: the first exception in item order, after all calls have finished.
    """
    items = list(each)
    if len(items) <= 1:
        return [do(argument) for argument in items]
    with ThreadPoolExecutor(max_workers=min(len(items), 32)) as pool:
        return list(pool.map(do, items))
