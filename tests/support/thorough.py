"""The switch between the short and the full lists of test cases."""

THOROUGH = False
"""Whether to run the cases that take seconds and repeat a smaller case.

``pytest --thorough`` sets it before the test modules are imported.
``make test-all`` and the numbered shares of ``make test-share`` pass it.
"""


def if_thorough(*cases):
    """Return these cases for the full list, and none for the short one."""
    return cases if THOROUGH else ()
