"""The switch between the short and the full lists of test cases."""

THOROUGH = False
"""Whether to run the cases that take seconds and repeat a smaller case.

``pytest --thorough`` sets it before the test modules are imported. ``make test-all`` passes it.
"""
