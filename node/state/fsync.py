"""Portable fsync, which the nodes share with the library."""

from paxos.storage._fsync import sync_content, sync_names

__all__ = ["sync_content", "sync_names"]
