"""A cluster of containers with real networks and volumes, driven through the Docker SDK."""

import contextlib
import shlex
import signal
import socket
import tempfile
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

import requests
from docker.errors import APIError

from node.state.file_names import PENDING_RULES
from orchestrator.backends.base import (
    Condition,
    DiskChecks,
    Endpoints,
    LinkNetworks,
    Sink,
    is_reachable,
)
from orchestrator.backends.disk_guard import DiskGuard
from orchestrator.backends.disk_owner import NODE_USER, volume_problem
from orchestrator.backends.docker import engine, lock
from orchestrator.backends.docker.containers import (
    protocol_of,
    published_endpoints,
    with_current_names,
)
from orchestrator.backends.docker.disk_commands import (
    STATE_FOLDER,
    copy_state,
    error_output,
    image_for,
    membership_by_disks,
)
from orchestrator.backends.docker.engine import inspect_if_exists
from orchestrator.backends.docker.lab import lab_service
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.backends.docker.partitions import DockerLinkNetworks
from orchestrator.backends.docker.throwaway import is_temporary
from orchestrator.backends.docker.tracker import Tracker
from orchestrator.backends.docker.volume_files import copy_steadily, write_state
from orchestrator.backends.membership import Membership
from orchestrator.backends.multi.volume_swapper import VolumeSwapper
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.timeouts import WAIT_LIMIT_S, LabTimeout
from orchestrator.backends.topology import CONTROL_PORT, PAXOS_PORT, Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.threads import at_once
from paxos.events import node_key
from paxos.limits import shortened
from paxos.protocols import ProtocolName
from paxos.runner.outcomes import Exit
from paxos.worlds import WorldName

_EXIT_TIMEOUT_S: Final = WAIT_LIMIT_S
_CONNECT_TIMEOUT_S: Final = 5.0
_CONFIRM_TIMEOUT_S: Final = 5.0
_HTTP_CONFLICT: Final = 409
_MAX_EARLIER_EVENTS: Final = 2_000
"""A run's log includes up to this many events that a Multi-Paxos node logged before the run."""


class DockerCluster:
    """The containers of one cluster, which must exist already. Implements ``Cluster``.

    Args:
        paths: the lab directory.
        only_look: do not take the lock that keeps two runs from using one cluster. Use this if
            you only inspect the cluster.
        layout: the names and addresses; by default those of `make up`.
        is_tracked: refer to the containers by ID, through a :class:`Tracker`. A run needs this to
            notice that a user has removed or recreated a container.
        removal: for containers that belong to one run. It holds the cluster's lock already, and
            :meth:`close` closes it, which removes the containers with their disks.

    Raises:
        LabError: the cluster does not exist, another run uses it, or it cannot be reached
            from this machine.
    """

    world = WorldName.DOCKER
    process_mechanism = "docker"

    def __init__(
        self,
        paths: LabPaths,
        node_count: int,
        *,
        only_look: bool = False,
        layout: Layout | None = None,
        is_tracked: bool = False,
        removal: contextlib.ExitStack | None = None,
    ) -> None:
        self.outlives_run = removal is None
        self.is_tracked = is_tracked
        self._layout = layout or engine.layout_of(node_count)
        self.members = self._layout.members
        takes_lock = self.outlives_run and not only_look
        with contextlib.ExitStack() as held:
            if removal is not None:
                held.push(removal)
            if takes_lock:
                held.enter_context(lock.own(paths, self._layout))
            self._api = held.enter_context(engine.connect())
            containers = engine.containers_of(self._api, self._layout)
            self._layout = with_current_names(self._layout, containers)
            self._removed = self._find_removed(containers)
            protocol = protocol_of(self._layout, containers) or self._layout.protocol
            self._layout = replace(self._layout, protocol=protocol)
            self.membership = Membership(self.world, self.members, protocol=protocol)
            self._endpoints = (
                self._join_control()
                if IN_CONTAINER
                else {node: self._endpoints_of(node) for node in self.members}
            )
            self._named_layout = self._layout
            if is_tracked:
                self.tracker = Tracker(self._api, self._layout, self._removed)
                held.callback(self.tracker.events.close)
                self._layout = self.tracker.layout
            self.link_networks: LinkNetworks | None = DockerLinkNetworks(
                self._api, self._layout, self._removed
            )
            if takes_lock:
                self._need_answer()
            self._held = held.pop_all()
        self.state_place = (
            f"the volumes {self._layout.volume_name(1)} to {self._layout.volume_name(node_count)}"
            if self.outlives_run
            else "throwaway volumes, which have been removed"
        )
        self.disk_swapper = VolumeSwapper(self._api, self._named_layout, paths)
        self.disk_guard: DiskChecks = DiskGuard(self)

    def refresh_membership(self) -> Membership:
        """Find out which nodes are available, and which of them vote.

        Asking the nodes is fastest. If a node does not answer, or if the nodes report different
        cluster IDs, their volumes are inspected instead.
        """
        # The disks of temporary containers are not checked here, because a scenario may damage a
        # disk on purpose to see how the node reacts at start-up.
        if not is_temporary(self._layout):
            # A Multi-Paxos node does not serve the call that reports its identity.
            reported = (
                self._membership_by_nodes()
                if self._layout.protocol == ProtocolName.SINGLE
                else None
            )
            self.membership = reported or self.survey_disks()
        return self.membership

    def survey_disks(self) -> Membership:
        """Return the membership that the volumes show now."""
        return membership_by_disks(self._api, self._layout, self._removed)

    def _membership_by_nodes(self) -> Membership | None:
        if not all(at_once(lambda node: is_reachable(self, node), self.members)):
            return None
        with contextlib.closing(Clients(self)) as clients:
            try:
                replies = dict(zip(self.members, at_once(clients.greet, self.members), strict=True))
            except NodeSilent:
                return None
        if len({reply.identity for reply in replies.values()}) > 1:
            return None
        non_voting = tuple(node for node, reply in replies.items() if reply.never_votes)
        return Membership(self.world, self.members, non_voting=non_voting)

    def endpoints(self, node: str) -> Endpoints:
        """Return the addresses at which this process reaches a node."""
        return self._endpoints[node]

    def condition(self, node: str) -> Condition:
        """Return the current state of a node's container."""
        return engine.condition_of(self._state(node))

    def is_healthy(self, node: str) -> bool:
        """Return whether the engine's health check reports that a node serves."""
        return bool(self._state(node).get("Health", {}).get("Status") == "healthy")

    def kill(self, node: str) -> Exit:
        """Send SIGKILL and wait for the container to exit."""
        return self._end(node, "SIGKILL", "end")

    def stop(self, node: str) -> Exit:
        """Send SIGTERM and wait for the container to exit."""
        return self._end(node, "SIGTERM", "stop")

    def start(self, nodes: Sequence[str]) -> None:
        """Start containers that have exited."""
        try:
            at_once(self._start, nodes)
        finally:
            if self.is_tracked:
                at_once(self.tracker.note_start, nodes)

    def _start(self, node: str) -> None:
        with engine.doing(f"starting {node}"):
            self._api.start(self._container(node))

    def write_pending_rules(self, node: str, request: bytes) -> None:
        """Leave a serialized ``SetGate`` request for a node that is down or paused."""
        self.write_files(node, {PENDING_RULES: request})

    def write_files(self, node: str, contents: Mapping[str, bytes]) -> None:
        """Write files that are not state into a node's volume."""
        with tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder:
            for name, content in contents.items():
                Path(folder, name).write_bytes(content)
            write_state(self._api, self._container(node), STATE_FOLDER, Path(folder))

    def pause(self, node: str) -> str:
        """Pause a container, and confirm it with the engine."""
        with engine.doing(f"pausing {node}"):
            self._api.pause(self._container(node))
        # This text is logged. Users' scenario files may expect it, so it must not change.
        return self._confirm(node, Condition.PAUSED, "docker pause, Docker shows it paused")

    def resume(self, node: str) -> str:
        """Resume a container, and confirm it with the engine."""
        with engine.doing(f"resuming {node}"):
            self._api.unpause(self._container(node))
        return self._confirm(node, Condition.RUNNING, "docker unpause, Docker shows it running")

    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        """Wait for the container to exit; return ``None`` on timeout."""
        with engine.doing(f"waiting for {node} to exit"):
            try:
                # The SDK declares the timeout as an int, but its HTTP library accepts a float.
                answer = self._api.wait(self._container(node), timeout=max(0.05, limit_s))  # type: ignore[arg-type]
            except (requests.ReadTimeout, requests.ConnectionError) as error:
                # requests reports a read timeout as either of these exceptions.
                if "timed out" not in str(error):
                    raise
                # A slow engine may not reply in time even though the container has exited.
                state = self._state(node)
                if state.get("Status") != "exited":
                    return None
                answer = {"StatusCode": state["ExitCode"]}
        code = int(answer["StatusCode"])
        return Exit(code, self._reason(node, code))

    def complaint(self, node: str) -> str:
        """Return the end of a node's standard error since its last start."""
        with contextlib.suppress(LabError), engine.doing(f"reading the standard error of {node}"):
            if (started := self._state(node).get("StartedAt")) is None:
                return "its container was removed"
            container = self._container(node)
            text = error_output(self._api, container, started)
            if problem := volume_problem(text, engine.inspect(self._api, container), STATE_FOLDER):
                return problem
            # Start at the beginning of a line, because that is where an error names its cause.
            return shortened(text[text[:-500].rfind("\n") + 1 :])
        return ""

    def follow(self, sink: Sink) -> ContainerFollower:
        """Stream all future events to ``sink``."""
        if self._layout.protocol == ProtocolName.MULTI:
            # Follow the nodes without a usable disk too, because a replacement can start them.
            existing = (node for node in self.members if node not in self._removed)
            containers = {node: self._container(node) for node in existing}
            return ContainerFollower(self._api, containers, sink, _MAX_EARLIER_EVENTS)
        containers = {node: self._container(node) for node in self.membership.present}
        return ContainerFollower(self._api, containers, sink)

    def read_disk(self, node: str) -> dict[str, Any]:
        """Return the contents of a node's volume."""
        with tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder:
            local_copy = Path(folder) / node
            return copy_steadily(self._api, self._container(node), STATE_FOLDER, local_copy)

    def grep_command(self, node: str, pattern: str) -> str:
        """Return a shell command that prints the matching records of a node's volume."""
        layout = self._named_layout
        node_id = node_key(node)
        arguments = f"-rh {shlex.quote(pattern)} {STATE_FOLDER}"
        if self.condition(node) is Condition.RUNNING:
            return f"docker exec {layout.container_name(node_id)} grep {arguments}"
        mount = f"{layout.volume_name(node_id)}:{STATE_FOLDER}:ro"
        return f"docker run --rm -v {mount} --entrypoint grep \\\n  {layout.image} {arguments}"

    def damage_disk(self, node: str, damage: Callable[[Path], str]) -> str:
        """Inject a fault into the volume of a stopped node.

        The files are copied from the volume to a temporary directory, ``damage`` damages them
        there, and the result is copied back into the volume.
        """
        if self.condition(node) is not Condition.EXITED:
            raise LabError(f"cannot change the disk of {node} while it is running: stop it first")
        with tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder:
            local_copy = Path(folder) / node
            copy_state(self._api, self._container(node), STATE_FOLDER, local_copy)
            names = {path.name for path in local_copy.iterdir()}
            description = damage(local_copy)
            deleted = names - {path.name for path in local_copy.iterdir()}
            if deleted:
                self._remove_from_volume(node, sorted(deleted))
            write_state(self._api, self._container(node), STATE_FOLDER, local_copy)
        return description

    def _remove_from_volume(self, node: str, names: Sequence[str]) -> None:
        """Delete files with a helper container, because the engine's API cannot delete files."""
        with engine.doing(f"removing {', '.join(names)} from the volume of {node}"):
            volume = self._layout.volume_name(node_key(node))
            helper = self._api.create_container(
                image_for(self._api, self._layout, node),
                entrypoint=["rm", "--"],
                command=[f"{STATE_FOLDER}/{name}" for name in names],
                user=f"{NODE_USER}:{NODE_USER}",
                network_disabled=True,
                host_config=self._api.create_host_config(
                    binds=[f"{volume}:{STATE_FOLDER}"], network_mode="none"
                ),
            )
            try:
                self._api.start(helper)
                code = int(self._api.wait(helper, timeout=self._api.timeout)["StatusCode"])
            finally:
                self._api.remove_container(helper, force=True)
        if code != 0:
            raise LabError(f"removing files from the volume of {node} failed with exit code {code}")

    def close(self) -> None:
        """Disconnect from Docker and release the lock. Only temporary containers are removed."""
        self._held.close()

    def _container(self, node: str) -> str:
        return self._layout.container_name(node_key(node))

    def _state(self, node: str) -> dict[str, Any]:
        if node not in self._removed and (
            container := inspect_if_exists(self._api, self._container(node))
        ):
            return dict(container["State"])
        return {"Running": False, "Paused": False, "OOMKilled": False}

    def _end(self, node: str, signal_name: str, verb: str) -> Exit:
        try:
            with engine.doing(f"sending {signal_name} to {node}"):
                self._api.kill(self._container(node), signal_name)
        except LabError as error:
            # Docker refuses to signal a container that has just exited, which is not an error.
            cause = error.__cause__
            conflict = isinstance(cause, APIError) and cause.status_code == _HTTP_CONFLICT
            if not conflict or self.condition(node) is not Condition.EXITED:
                raise
        exit_ = self.wait_exit(node, _EXIT_TIMEOUT_S)
        if exit_ is None:
            raise LabTimeout(
                f"{node} did not {verb} within {_EXIT_TIMEOUT_S:g} s after {signal_name}"
            )
        return exit_

    def _reason(self, node: str, code: int) -> str:
        """Return why a container exited, for the ``reason`` of its ``node_exited`` event.

        Users' scenario files may expect these exact texts, so they must not change.
        """
        if self._state(node)["OOMKilled"]:
            # The kernel's out-of-memory killer ended the process. The text below is logged
            # and must not change. Users see a plainer sentence from the event catalogue.
            return "SIGKILL of the kernel: it used up its memory limit"
        with contextlib.suppress(ValueError):
            return signal.Signals(code - 128).name
        return "it ended by itself"

    def _confirm(self, node: str, wanted: Condition, evidence: str) -> str:
        # Just after a resume and a pause, a busy engine may briefly report the earlier state.
        deadline_s = time.monotonic() + _CONFIRM_TIMEOUT_S
        while (actual := self.condition(node)) is not wanted:
            if actual is Condition.EXITED or time.monotonic() >= deadline_s:
                raise LabError(f"{node} should be {wanted}, but Docker reports that it is {actual}")
            time.sleep(0.05)
        return evidence

    def _find_removed(self, existing: Collection[str]) -> list[str]:
        missing = [node for node in self.members if self._container(node) not in existing]
        if len(missing) == len(self.members):
            up = ClusterHints(None, self._layout.node_count, self._layout.protocol).make("up")
            raise LabError(
                f"the cluster {self._layout.project} has no container for {', '.join(missing)}: "
                f"create the containers with `{up}`"
            )
        return missing

    def _need_answer(self) -> None:
        for node in self.members:
            serves = self.is_healthy(node)
            with contextlib.suppress(LabError):
                # Docker publishes no ports of a container that is off the control network.
                serves = serves and is_reachable(self, node)
            if serves and self.condition(node) is Condition.RUNNING:
                need_answer(node, self._endpoints[node].control)
                return

    def _join_control(self) -> dict[str, Endpoints]:
        """Connect the ``lab`` container to the control network; return the nodes' addresses."""
        subnet = lab_service.join_control(self._api, self._layout)
        # The bridge has the first address, and the nodes follow in order.
        hosts = {node: subnet[1 + node_key(node)] for node in self.members}
        return {
            node: Endpoints(f"{host}:{PAXOS_PORT}", f"{host}:{CONTROL_PORT}")
            for node, host in hosts.items()
        }

    def _endpoints_of(self, node: str) -> Endpoints:
        details = (
            None if node in self._removed else engine.inspect(self._api, self._container(node))
        )
        return published_endpoints(self._layout, node, details)


def need_answer(node: str, address: str) -> None:
    """Check that a node's published port can be reached from this machine.

    The port is unreachable if the orchestrator runs in a container other than the ``lab`` service.

    Args:
        node: a node that Docker reports as healthy.

    Raises:
        LabError: nothing answers at the address.
    """
    host, _, port = address.rpartition(":")
    try:
        socket.create_connection((host, int(port)), _CONNECT_TIMEOUT_S).close()
    except OSError as error:
        raise LabError(
            f"{node} is healthy, but nothing answers at {address} ({error.strerror or error}): "
            "the engine publishes its ports on another machine, which happens when paxos-lab runs "
            f"in a container. Run it on the engine's host, or use {local_processes()}"
        ) from error
