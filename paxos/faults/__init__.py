"""Fault injection logic without I/O, shared by real and simulated nodes.

- ``gate``: the message filter, which drops, holds, delays, duplicates or reorders messages.
- ``failpoints``: crashes at named points in the protocol.
- ``scripted``: conversion of a scenario's rule to filter rules.

Part: the core.
"""
