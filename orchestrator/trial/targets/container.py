"""A node under test in a restricted container, with a state volume and one network per peer.

A call to a peer travels over that peer's network to a TCP forwarder, from there to the proxy,
and then to the peer's published port on 127.0.0.1.

A cut disconnects that network at both nodes. Resources are labelled with the orchestrator's
process, so that trials can run in parallel and remove leftovers.
"""

import contextlib
import tarfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from docker.errors import APIError
from docker.types import LogConfig, NetworkingConfig, Ulimit

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.compose.compose_file import LIMITS
from orchestrator.backends.docker.trial_resources import LeftoverResources, TrialResources
from orchestrator.backends.topology import PAXOS_PORT
from orchestrator.trial.output import Buffer, Excerpt
from orchestrator.trial.targets.base import MEMBERS, ExitText, ProgramNode, TrialError, contract
from orchestrator.trial.targets.forwarder import Forwarder
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.signals import undisturbed

WITHOUT_RELAYS: Final = "Try the program without --image, or its acceptor with --only acceptor."

_VOLUME: Final = "/paxos-lab"
_STATE: Final = "state"


class Container(ProgramNode):
    """A node that runs in a Docker container."""

    state_dir = None

    def __init__(
        self,
        resources: TrialResources,
        image: str,
        argv: Sequence[str],
        name: str,
        slot: int,
        port: int,
    ) -> None:
        self.name = name
        self.address = f"127.0.0.1:{port}"
        self.container_name: Final = f"{resources.name}_{name}-{slot}"
        self._resources = resources
        self._api = resources.api
        self._image = image
        self._argv = argv
        self._slot = slot
        self._port = port
        self._lock = threading.RLock()
        self._peer_addresses: dict[str, str] | None = None
        self._forwarders: dict[str, Forwarder] = {}
        self._unplugged: set[str] = set()
        self._ended: str | None = "was not started"

    def start(self, acceptors: Mapping[str, str] | None = None) -> None:
        """Start the node without waiting for it. A disconnected link stays disconnected."""
        with self._doing("starting"):
            self.kill()
            forwarders = {
                peer: self._open_forwarder(peer, address)
                for peer, address in (acceptors or {}).items()
            }
            try:
                if forwarders != self._peer_addresses:
                    self._recreate(forwarders)
                self._api.start(self.container_name)
            except APIError as error:
                raise TrialError(
                    f"{self.name} could not be run: {engine.reason(error)}."
                ) from error
            self._ended = None

    def kill(self) -> None:
        with self._doing("killing"):
            if self._ended is None:
                with self._unless_ended():
                    self._api.kill(self.container_name)
                self._api.wait(self.container_name, timeout=self._api.timeout)
                self._ended = "was killed"

    def stop(self) -> None:
        with self._doing("stopping"), self._unless_ended():
            self._api.kill(self.container_name, "SIGTERM")

    def pause(self) -> None:
        with self._doing("pausing"), self._unless_ended():
            if not self._state()["Paused"]:
                self._api.pause(self.container_name)

    def resume(self) -> None:
        with self._doing("resuming"), self._unless_ended():
            if self._state()["Paused"]:
                self._api.unpause(self.container_name)

    def unplug(self, peer: str) -> None:
        """Disconnect the network on which the node calls a peer."""
        with self._doing("disconnecting a link of"):
            if peer in (self._peer_addresses or ()) and peer not in self._unplugged:
                network = self._resources.towards(peer).name
                self._api.disconnect_container_from_network(self.container_name, network)
            self._unplugged.add(peer)

    def plug(self, peer: str) -> None:
        """Reconnect the network to a peer, with the same address as before."""
        with self._doing("reconnecting a link of"):
            if peer in (self._peer_addresses or ()) and peer in self._unplugged:
                self._connect(peer)
                # Reset the connections, or TCP's backoff would roughly double the outage.
                self._forwarders[peer].hang_up()
            self._unplugged.discard(peer)

    def ended(self) -> str | None:
        with self._doing("inspecting"):
            if self._ended is None and not (state := self._state())["Running"]:
                self._ended = (
                    f"was ended for taking more memory than {LIMITS['mem_limit']}"
                    if state["OOMKilled"]
                    else ExitText.of(state["ExitCode"])
                )
            return self._ended

    def output(self) -> str:
        with self._doing("reading the output of"):
            if self._peer_addresses is None:
                return ""
            buffer = Buffer()
            buffer.add(self._api.logs(self.container_name))
            return Excerpt.of(buffer.read())

    def close(self) -> None:
        """Remove the container and its volume."""
        with self._doing("removing"):
            for forwarder in self._forwarders.values():
                forwarder.close()
            self._peer_addresses = None
            self._ended = "was removed"
            LeftoverResources([self.container_name], [], [self.container_name]).remove(self._api)

    @contextlib.contextmanager
    def _doing(self, what: str) -> Iterator[None]:
        # Defer Ctrl-C. The Docker engine would complete an interrupted call anyway, and could
        # create a resource after the clean-up has run.
        with undisturbed(), self._lock, engine.doing(f"{what} {self.name}"):
            yield

    @contextlib.contextmanager
    def _unless_ended(self) -> Iterator[None]:
        try:
            yield
        except APIError:
            if not self.ended():
                raise

    def _state(self) -> Any:
        return self._api.inspect_container(self.container_name)["State"]

    def _recreate(self, forwarders: dict[str, str]) -> None:
        """Recreate the container for new peer addresses, because its environment is immutable."""
        LeftoverResources([self.container_name], [], []).remove(self._api)
        api = self._api
        control = self._resources.control()
        # Without forwarders, point the peers' addresses at a port where nothing listens.
        acceptors = forwarders or {
            peer: f"127.0.0.1:{PAXOS_PORT + (peer != self.name)}"
            for peer in sorted({*MEMBERS, self.name})
        }
        variables = contract(self.name, f"0.0.0.0:{PAXOS_PORT}", f"{_VOLUME}/{_STATE}", acceptors)
        endpoint = api.create_endpoint_config(ipv4_address=str(control.subnet[self._slot]))
        api.create_volume(self.container_name, labels=self._resources.labels)
        api.create_container(
            self._image,
            name=self.container_name,
            # Replace ENTRYPOINT and CMD, so that the same command runs as without --image.
            entrypoint=list(self._argv) or None,
            environment={"PYTHONUNBUFFERED": "1", **variables},
            use_config_proxy=False,
            labels=self._resources.labels,
            ports=[PAXOS_PORT],
            healthcheck={"test": ["NONE"]},
            networking_config=NetworkingConfig({control.name: endpoint}),  # type: ignore[arg-type] # by network
            host_config=api.create_host_config(
                network_mode=control.name,
                port_bindings={PAXOS_PORT: ("127.0.0.1", self._port)},
                binds=[f"{self.container_name}:{_VOLUME}"],
                **_confinement(engine.missing_limits(api)),
            ),
        )
        # A new volume belongs to root. Add a directory that the image's user can write to.
        folder = tarfile.TarInfo(_STATE)
        folder.type = tarfile.DIRTYPE
        folder.mode = 0o777
        api.put_archive(self.container_name, _VOLUME, folder.tobuf() + bytes(2 * tarfile.BLOCKSIZE))
        for peer in sorted(forwarders.keys() - self._unplugged - {self.name}):
            self._connect(peer)
        self._peer_addresses = forwarders

    def _open_forwarder(self, peer: str, relay: str) -> str:
        subnet = (
            self._resources.control() if peer == self.name else self._resources.towards(peer)
        ).subnet
        port = 0
        if old := self._forwarders.pop(peer, None):
            # Replace the forwarder, so that no call of an earlier incarnation reaches the proxy.
            old.close()
            port = old.port
        try:
            self._forwarders[peer] = Forwarder(str(subnet[1]), str(subnet[self._slot]), relay, port)
        except OSError as error:
            raise TrialError(
                "Containers cannot reach Paxos Lab's proxies, because Paxos Lab cannot listen on "
                f"{subnet[1]}. This happens when the engine's networks are not accessible from the "
                f"host, as with Docker Desktop and rootless Docker. {WITHOUT_RELAYS}"
            ) from error
        return self._forwarders[peer].address

    def _connect(self, peer: str) -> None:
        network = self._resources.towards(peer)
        self._api.connect_container_to_network(
            self.container_name, network.name, ipv4_address=str(network.subnet[self._slot])
        )


def _confinement(missing_limits: Sequence[str]) -> dict[str, Any]:
    """Return the same restrictions as for Paxos Lab's own nodes, but keep the image's user."""
    limits: dict[str, Any] = {
        key: limit for key, limit in LIMITS.items() if key not in missing_limits
    }
    if "cpus" in limits:
        limits["nano_cpus"] = int(limits.pop("cpus") * 1e9)
    file_bytes = LocalProgram.disk_limit_bytes
    return {
        "init": True,
        "read_only": True,
        # Java unpacks native libraries into /tmp and loads them, so it needs `exec`.
        "tmpfs": {"/tmp": "size=64m,mode=1777,exec"},  # noqa: S108 - the container's own
        "cap_drop": ["ALL"],
        "security_opt": ["no-new-privileges:true"],
        "ulimits": [Ulimit(name="fsize", soft=file_bytes, hard=file_bytes)],
        "log_config": LogConfig(type="json-file", config={"max-size": "1m", "max-file": "2"}),
        **limits,
    }
