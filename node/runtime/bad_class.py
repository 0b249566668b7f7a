"""The error of a user's role classes, which a node can catch without importing their loader."""


class BadClass(Exception):
    """A file or class that cannot be used. The message gives the file and line."""
