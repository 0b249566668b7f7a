"""A node's state directory: file access, syncing, formatting, inspection and recovery.

A running node uses ``files``, ``directory`` and ``io_thread``. The commands for stopped nodes are
in ``formatting``, ``inspection`` and ``recovery``. The disk format is in :mod:`paxos.storage`.

Part: the core.
"""
