"""The HTTP side of live runs: the event stream, and the proxy to a daemon."""

from paxos import _compat

_compat.install(__name__)
