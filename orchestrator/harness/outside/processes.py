"""The comparison of each node's container with the recorded state of its process."""

import signal
from datetime import datetime
from typing import Final

from orchestrator.backends.docker.engine import Container
from orchestrator.backends.docker.tracker import Process, process_of
from orchestrator.harness.log_watcher import write_log_lost
from orchestrator.harness.outside.record import Record
from paxos.events import Event, narrate
from paxos.runner.backend import KILLED, SECOND
from paxos.runner.outcomes import Exit
from paxos.scenario import model as do

STOP_CODES: Final = {0: "a clean shutdown", KILLED: "SIGKILL", 128 + signal.SIGTERM: "SIGTERM"}
"""The exit codes that Docker's commands cause, each with its reason."""
_OWN_ENDS: Final = frozenset({"failpoint_hit", "power_lost"})


class ProcessChanges:
    """Records exits, starts, pauses, removals and new containers.

    Attributes:
        removed: the nodes whose containers were removed during the run.
        restarted: the nodes that were started from outside. The caller removes entries.
        losses: for each node whose log may lack events, a sentence that says why.
        policy_restarts: for each node that Docker restarted by itself, a sentence that says why.
    """

    def __init__(self, record: Record) -> None:
        self.removed: set[str] = set()
        self.restarted: set[str] = set()
        self.losses: dict[str, str] = {}
        self.policy_restarts: dict[str, str] = {}
        self._record = record
        self._tracker = record.cluster.tracker
        # Each node's last process whose log was read to the end.
        self._drained: dict[str, Process] = {}

    def compare(self, node: str, container: Container | None) -> Container | None:
        """Record what has happened to a node, and return its container, which may be a new one."""
        record = self._record
        is_new = container is not None and process_of(container) != self._tracker.processes[node]
        if container is not None and (is_new or container["State"].get("Restarting")):
            self._note_policy(node, container)
        has_ended = container is None or is_new or not container["State"]["Running"]
        if has_ended and node not in record.faults.down:
            self._note_exit(node, container, is_restarted=is_new)
        if container is None:
            if node not in self.removed:
                self._note_removal(node)
            if (container := self._tracker.adopt(node)) is None:
                return None
            self._note_recreation(node, container)
        process = process_of(container)
        state = container["State"]
        is_new = process != self._tracker.processes[node]
        self._tracker.processes[node] = process
        if node in record.faults.down and (state["Running"] or is_new):
            self.restarted.add(node)
            self._note("start", node)
            if not state["Running"]:
                self._note_exit(node, container, is_restarted=False)
        if not state["Running"]:
            if self._drained.get(node) != process and record.follower.drain(node, 0):
                self._drained[node] = process
        elif state["Paused"] != (node in record.faults.paused):
            self._note("pause" if state["Paused"] else "resume", node)
        return container

    def recreate(self, node: str) -> None:
        """Give a removed node a new container, without starting it."""
        container = self._tracker.recreate(node)
        self._drained[node] = process_of(container)
        self._note_recreation(node, container, by_lab="it has the same volume")

    def note_loss(self, node: str, reason: str) -> None:
        """Log that events may be missing, unless the node's log is known to be complete."""
        is_drained = self._drained.get(node) == self._tracker.processes[node]
        if not is_drained and self._last_event(node).get("event") != "node_stopped":
            backend = self._record.backend
            self.losses[node] = narrate(
                write_log_lost(backend.journal, backend.watch, node, reason)
            )

    def _note_policy(self, node: str, container: Container) -> None:
        # Docker counts only the restarts that a policy has made since the last `docker start`.
        if container.get("RestartCount"):
            policy = container["HostConfig"]["RestartPolicy"]["Name"]
            self.policy_restarts[node] = (
                f"Docker restarted {node} because of its restart policy '{policy}': remove "
                "`restart:` from docker-compose.override.yml, and run `make up`"
            )

    def _note_exit(self, node: str, container: Container | None, *, is_restarted: bool) -> None:
        record = self._record
        record.follower.drain(node, 0)
        last = self._last_event(node)
        if container is not None and not is_restarted:
            code = container["State"]["ExitCode"]
            is_own_end = container["State"]["OOMKilled"] or last.get("event") in _OWN_ENDS
            if is_own_end or code not in STOP_CODES:
                record.log_crash(node)
                return
        else:
            code = self._tracker.events.exit_code(self._tracker.processes[node][0])
        exit_: Exit | None = Exit(code, STOP_CODES.get(code, "it ended by itself"))
        if code is None:
            code = 0 if last.get("event") == "node_stopped" else KILLED
            exit_ = Exit(code, "assumed, because Docker no longer shows it")
        if container is not None and is_restarted and _is_from(last, container):
            # Readers of the log would take an exit that is logged this late for the new process's.
            exit_ = None
        if node in record.faults.paused:
            # A scenario cannot stop a paused node.
            record.on_change(do.Command("resume", (node,)))
        self._note("kill" if code == KILLED else "stop", node, exit_)

    def _note_removal(self, node: str) -> None:
        self.removed.add(node)
        self._record.faults.abandon(node)
        self._record.log("remove", node, is_active=True)
        self.note_loss(node, "its container was removed before its log was read to the end")

    def _note_recreation(self, node: str, container: Container, by_lab: str = "") -> None:
        self.removed.remove(node)
        self._record.log("remove", node, is_active=False, by_lab=by_lab)
        self._record.follower.switch(node, container["Id"])

    def _note(self, verb: str, node: str, exit_: Exit | None = None) -> None:
        record = self._record
        record.faults.observe_node(verb, node, record.origin, exit_)
        record.on_change(do.Command(verb, (node,)))
        if verb in {"start", "resume"}:
            record.outside.discard(node)
        else:
            record.outside.add(node)

    def _last_event(self, node: str) -> Event:
        return next(reversed(self._record.backend.watch.of_node(node)), {})


def _is_from(event: Event, container: Container) -> bool:
    """Return whether a container's latest process logged an event. Both use the engine's clock."""
    started = datetime.fromisoformat(container["State"]["StartedAt"])
    return bool(event.get("at_ns", 0) > started.timestamp() * SECOND)
