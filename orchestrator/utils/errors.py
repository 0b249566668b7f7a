"""``LabError``, which the CLI reports with exit code 2. Loaded at start-up; imports nothing."""


class LabError(Exception):
    """A usage or environment error. The message says what to do next."""
