"""The switch between the short and the full lists of test cases."""

import pytest

THOROUGH = False
"""Whether to run the cases that take seconds and repeat a smaller case.

``pytest --thorough`` sets it before the test modules are imported.
``make test-all`` passes it.
"""


def if_thorough(*cases):
    """Return these cases for the full list, and none for the short one."""
    return cases if THOROUGH else ()


def select_list(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave the tests that are marked ``thorough`` out of the short list."""
    if not THOROUGH:
        left_out = [item for item in items if item.get_closest_marker("thorough")]
        config.hook.pytest_deselected(items=left_out)
        items[:] = [item for item in items if not item.get_closest_marker("thorough")]
