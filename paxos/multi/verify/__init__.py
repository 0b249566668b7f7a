"""The test of a user's state machine, :func:`verify_machine`.

Part: the library.
"""
