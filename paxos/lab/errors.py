"""How the lab and its worlds fail."""


class NotPossible(Exception):
    """What is asked for cannot be done as things are, or not in this world."""


class StepFailed(Exception):
    """A step did not come to its end; the text says what it lacked."""
