"""The exit codes of a node."""

from typing import Final

EXIT_STOPPED: Final = 0
"""Stopped by SIGTERM, SIGINT or Shutdown."""
EXIT_CONFIGURATION: Final = 2
"""Invalid setting or command line. Nothing was changed."""
EXIT_STATE_REFUSED: Final = 3
"""The state directory is damaged, missing, in use, unlockable or from another cluster.

Nothing was changed, unless the node had already started when its peers revealed that the directory
is from another cluster.
"""
EXIT_DISK_FAILED: Final = 4
"""A write or sync of the state or the log failed. It is never retried."""
EXIT_BUG: Final = 5
"""A bug, such as a failed assertion. The node's promises are on disk; report the traceback."""
