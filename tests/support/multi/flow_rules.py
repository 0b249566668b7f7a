"""The rules of flow control and of the back-off, and a switch for each.

A switch replaces one expression in one method. The core itself has no switches.
"""

import inspect
import sys
import textwrap
from collections import Counter
from typing import NamedTuple

from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.election import Elector
from paxos.multi_protocol.flow_control.admission import Admission
from paxos.multi_protocol.flow_control.back_off import ResendBackOff
from paxos.multi_protocol.flow_control.link import Link
from paxos.multi_protocol.flow_control.outbox import Outbox
from paxos.multi_protocol.flow_control.peer_progress import PeerProgress
from paxos.multi_protocol.flow_control.source import CatchUpSource
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.timeout import ElectionTimeout


class Rule(NamedTuple):
    """``off`` is the value that ``expression`` would have without the rule."""

    owner: type
    method: str
    expression: str
    off: str


RULES = {
    "no large copies": Rule(
        Link, "try_send", "self.repeated_bytes + size_bytes > limits.small_bytes", "False"
    ),
    "small copies": Rule(
        Link, "try_send", "self.repeated_bytes + size_bytes > limits.small_bytes", "True"
    ),
    "full link": Rule(Link, "try_send", "self.in_flight_bytes >= 2 * limits.window_bytes", "False"),
    "silent peer": Rule(
        ResendBackOff,
        "try_resend",
        "is_silent and self.waited_ms < _SILENT_INTERVAL_COUNT * interval_ms",
        "False",
    ),
    "snapshot delay": Rule(PeerProgress, "try_snapshot", "self.snapshot_back_off.delay_ms", "0"),
    "admission window": Rule(
        Admission, "_take_fitting", "self.admitted_bytes < self.window_bytes", "True"
    ),
    "shrink": Rule(Admission, "shrink_window", "self.admitted_bytes <= batch_bytes", "True"),
    "report excuse": Rule(
        Admission, "are_links_busy", "self.outbox.traffic.has_long_report", "False"
    ),
    "source excuse": Rule(Admission, "are_links_busy", "self.is_catching_up", "False"),
    "busy excuse": Rule(
        Admission,
        "are_links_busy",
        "is_moving and work_bytes >= limits.batch_bytes // 2",
        "False",
    ),
    "limit of excuses": Rule(
        Admission, "are_links_busy", "self._excuse_count < _MAX_EXCUSE_COUNT", "True"
    ),
    "passed command": Rule(ElectionTimeout, "on_timer", "admission.is_oldest_passed", "False"),
    "later source": Rule(CatchUpSource, "_timeout_ms", "self._has_replaced_source", "False"),
    "offer of values": Rule(PeerProgress, "_needs_offer", "not is_source", "False"),
    "offer of a snapshot": Rule(
        PeerProgress, "try_snapshot", "is_large and not is_source", "False"
    ),
    "gap only": Rule(
        PeerProgress, "_gap_only", "self.link.is_in_flight(entries.slot + count)", "False"
    ),
    "no Accepts in a transfer": Rule(Outbox, "_try_accept", "not progress.takes_accepts", "False"),
    "slow start": Rule(
        PeerProgress,
        "_continue_transfer",
        "self.transfer_window_bytes",
        "2 * link.limits.window_bytes",
    ),
    "kept log": Rule(
        Learner,
        "may_keep",
        "kept_bytes <= _KEPT_LOG_FACTOR * (state_bytes + self.context.limits.window_bytes)",
        "False",
    ),
    "probe of the direct link": Rule(ElectionTimeout, "_end", "elector.uses_relay", "False"),
    "heard back-off": Rule(Elector, "follow", "Timer.ELECTION in self.context.timers", "False"),
    "shorter timeout": Rule(
        Clients, "_time_new_commands", "self.elector.attempt_count <= 1", "True"
    ),
}


def install_switches(patch, off=None):
    """Switch one rule off, or none. Return a counter of how often each rule makes a difference."""

    def switch(name, value, off_value):
        fired[name] += value != off_value and bool(value or off_value)
        return off_value if name == off else value

    fired, sources = Counter(), {}
    for name, (owner, method, expression, off_value) in RULES.items():
        source = sources.get((owner, method)) or inspect.getsource(getattr(owner, method))
        assert source.count(expression) == 1, f"the rule {name!r} has changed; update its switch"
        switched = f"flow_switch({name!r}, {expression}, {off_value})"
        sources[owner, method] = source.replace(expression, switched)
    for (owner, method), source in sources.items():
        module, defined = sys.modules[owner.__module__], {}
        patch.setattr(module, "flow_switch", switch, raising=False)
        exec(textwrap.dedent(source), vars(module), defined)  # noqa: S102 - the project's own source
        patch.setattr(owner, method, defined[method])
    return fired
