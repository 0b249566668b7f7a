"""The switch between the short and the full lists of test cases."""

import os

THOROUGH = os.environ.get("CI") == "true"
"""Whether to run the cases that take seconds and repeat a smaller case.

``pytest --thorough`` sets it, too, before the test modules are imported.
"""
