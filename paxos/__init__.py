"""Paxos as a library: the protocol, a cluster in virtual time, and a checker of logs.

``docs/how-to/use-the-library.md`` shows the names that stand here. Nothing in this package needs more than
the standard library, so all of it runs in a container, in a test and in a browser tab alike.
"""

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = [
    "Accept",
    "Accepted",
    "Acceptor",
    "Ballot",
    "Conditions",
    "Instance",
    "Learner",
    "LogFormatError",
    "Nack",
    "Persist",
    "Prepare",
    "Promise",
    "Proposal",
    "ProposeRequested",
    "Proposer",
    "Received",
    "Roles",
    "Send",
    "Settings",
    "Verdict",
    "World",
    "check_lines",
    "check_path",
]

if TYPE_CHECKING:
    from paxos.checker import *
    from paxos.protocol import *
    from paxos.simulator import *
else:

    def __getattr__(name: str) -> object:
        """Load a name when it is asked for: a node needs neither checker nor simulator."""
        if name in __all__:
            for part in ("protocol", "checker", "simulator"):
                if name in (module := import_module(f"paxos.{part}")).__all__:
                    return getattr(module, name)
        raise AttributeError(f"module 'paxos' has no attribute {name!r}")

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
