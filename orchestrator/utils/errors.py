"""What the lab cannot go on with, in a module that is loaded at once: every command ends by it."""


class LabError(Exception):
    """The machine or the call is not as it must be; the text says what to do. Exit code 2."""
