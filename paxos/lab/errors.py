"""Exceptions of the step runner and its backends."""


class NotPossible(Exception):
    """An action is impossible in the cluster's current state or on this backend."""


class StepFailed(Exception):
    """A step did not complete. The message says why."""
