"""Paxos as a library: the protocol, a deterministic simulator and a log checker.

``docs/how-to/replicate-a-service.md`` shows how to use the names exported here. The package
needs only the standard library, so it runs in a container, a test or a browser tab.
For Multi-Paxos, import :mod:`paxos.multi`.

Part: the core, except the subpackages that name another part.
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
        """Import a name on first use, because a node needs neither checker nor simulator."""
        if name in __all__:
            for part in ("protocol", "checker", "simulator"):
                if name in (module := import_module(f"paxos.{part}")).__all__:
                    return getattr(module, name)
        raise AttributeError(f"module 'paxos' has no attribute {name!r}")

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
