"""The limit on the length of a scenario, applied before ``repeat`` steps are expanded."""

from collections.abc import Mapping
from typing import Final

from paxos._limits import how_to_raise, scaled
from paxos.scenario.reading import DataNode

MOST_TIMES: Final = 1_000
_MOST_STEPS: Final = 100_000
_MOST_ENTRIES: Final = 2_000_000


def check_length(steps: DataNode) -> None:
    """Raise ``ScenarioError`` at the first step with which the scenario becomes too long."""
    most_steps, most_entries = scaled(_MOST_STEPS), scaled(_MOST_ENTRIES)
    step_count = entry_count = 0
    for step in steps.items():
        more_steps, more_entries = _expanded(step.data)
        step_count += max(1, more_steps)
        entry_count += more_entries
        if step_count > most_steps or entry_count > most_entries:
            amount = (
                f"{most_steps:,} steps" if step_count > most_steps else f"{most_entries:,} entries"
            )
            raise step.error(
                f"the scenario has more than {amount}, counting repetitions; "
                f"shorten it, or, {how_to_raise()}"
            )


def _expanded(data: object) -> tuple[int, int]:
    """Return the number of repeated steps in unvalidated data, and the number of its entries."""
    if isinstance(data, Mapping):
        # Recognise a `repeat` by its fields, because the parser also reads a misspelt one.
        times, steps = data.get("times"), data.get("steps")
        if isinstance(times, int) and 1 <= times <= MOST_TIMES and isinstance(steps, list):
            sizes = [_expanded(step) for step in steps] or [(1, 1)]
            step_count = sum(max(1, count) for count, _ in sizes)
            return times * step_count, times * sum(count for _, count in sizes)
        data = list(data.values())
    if not isinstance(data, list):
        return 0, 1
    sizes = [_expanded(entry) for entry in data]
    return sum(count for count, _ in sizes), 1 + sum(count for _, count in sizes)
