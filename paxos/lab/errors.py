"""How the lab and its worlds fail."""


class WorldError(Exception):
    """A world did not do what it was asked to; the text says why."""


class LabError(WorldError):
    """The machine or the call is not as it must be; the text says what to do. Exit code 2."""


class NotPossible(LabError):
    """What is asked for cannot be done as things are, or not in this world."""


class StepFailed(Exception):
    """A step did not come to its end; the text says what it lacked."""
