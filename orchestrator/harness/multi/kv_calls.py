"""The step runner's access to the store of real Multi-Paxos nodes."""

import threading
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from orchestrator.backends.multi.kv_client import call_store
from orchestrator.backends.rpc import Clients
from orchestrator.backends.timeouts import MANUAL_LIMIT_S, WAIT_LIMIT_S, LabTimeout
from orchestrator.harness.log_watcher import Watch
from paxos.runner.multi.kv_interface import KvReply, KvRequest
from paxos.scenario import IndexedEvents

_RECEIVED: Final = "commands_received"


class KvCalls:
    """Calls through the nodes' etcd API. Implements ``KvClient``.

    Args:
        answered: a condition variable that is locked while a reply is recorded, and notified
            afterwards.
        manual: whether messages and timers wait for manual delivery.
    """

    def __init__(
        self, clients: Clients, watch: Watch, answered: threading.Condition, *, manual: bool
    ) -> None:
        self._clients = clients
        self._watch = watch
        self._answered = answered
        self._manual = manual

    def call(self, request: KvRequest, cause: str, answer: Callable[[KvReply], None]) -> None:
        """Send a request. With manual delivery, also wait until its node has received it.

        Raises:
            LabTimeout: the node has neither received nor rejected the request.
        """
        has_ended = threading.Event()

        def on_reply(reply: KvReply) -> None:
            has_ended.set()
            with self._answered:
                answer(reply)
                self._answered.notify_all()

        if not self._manual:
            call_store(self._clients, request, cause, on_reply)
            return

        def has_arrived(events: IndexedEvents) -> bool | None:
            causes = (
                cmd.get("cause") for event in events.of(_RECEIVED) for cmd in event["commands"]
            )
            return has_ended.is_set() or cause in causes or None

        # The user may take much longer than the client's timeout to deliver the messages.
        call_store(self._clients, replace(request, timeout_s=MANUAL_LIMIT_S), cause, on_reply)
        if not self._watch.wait_for(has_arrived, WAIT_LIMIT_S):
            raise LabTimeout(f"{request.node} did not receive the {request.op} request")
