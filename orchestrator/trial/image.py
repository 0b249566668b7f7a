"""The implementation under test as a Docker image, for ``try --image``."""

import contextlib
import select
import socket
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from docker.errors import NotFound

from node.wire import paxos_pb2 as pb
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.trial_resources import TrialResources, abandoned
from orchestrator.backends.local.cluster import free_ports
from orchestrator.trial.report import PartResult
from orchestrator.trial.runner import Part, Trial
from orchestrator.trial.targets.base import MEMBERS, TimeIsUp, connected
from orchestrator.trial.targets.container import WITHOUT_RELAYS, Container
from orchestrator.utils.container import need_host
from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import undisturbed
from paxos.worlds import WorldName

_CALL_LIMIT_S: Final = 30
_POLL_S: Final = 0.05


@dataclass
class DirectoryContents:
    """A :class:`~orchestrator.trial.targets.base.Program` whose nodes are containers."""

    world = WorldName.DOCKER

    rack: TrialResources
    image_id: str
    words: Sequence[str]
    _reaches_proxies: bool | None = None

    @contextlib.contextmanager
    def node(self, name: str = "n1") -> Iterator[Container]:
        """Create an unstarted node with an empty disk, and remove it when the block ends."""
        with contextlib.ExitStack() as held:
            slot = held.enter_context(self.rack.slot())
            port = next(free_ports(held))
            node = Container(self.rack, self.image_id, self.words, name, slot, port)
            yield held.enter_context(contextlib.closing(node))

    def guarded(self, part: Part) -> Part:
        """Wrap a test so that it runs only if the container's calls reach the proxies.

        Otherwise a firewall could make a correct proposer fail.
        """

        def play(trial: Trial) -> PartResult:
            if self._reaches_proxies is None:
                self._reaches_proxies = self._listen(trial)
            if not self._reaches_proxies:
                raise TimeIsUp(
                    "n1 received a proposal, but Paxos Lab saw no call from it. Either n1 does "
                    "not call the addresses in PAXOS_ACCEPTORS, or a firewall blocks traffic from "
                    f"Docker's networks to this machine. {WITHOUT_RELAYS}"
                )
            return part.play(trial)

        return replace(part, play=play) if "Propose" in part.needs else part

    def _listen(self, trial: Trial) -> bool:
        """Return whether calls from the container seem to reach this machine.

        The result is true if the proposer makes a call. It is also true if the node exits or
        reports a chosen value without a call, because a firewall cannot be the cause of that.
        """
        with socket.create_server(("127.0.0.1", 0)) as relay, self.node() as node:
            node.start(dict.fromkeys(MEMBERS, f"127.0.0.1:{relay.getsockname()[1]}"))
            node.await_ready(trial.deadline)
            deadline = time.monotonic() + min(_CALL_LIMIT_S, trial.left_s())
            with connected(node.address) as stub:
                request = pb.ProposeRequest(instance=1, value=b"a", timeout_ms=1000 * _CALL_LIMIT_S)
                asked = stub.Propose.future(request)
                while time.monotonic() < deadline:
                    if select.select([relay], [], [], _POLL_S)[0] or node.ended():
                        return True
                    is_answered = asked.done() and not asked.exception()
                    if is_answered and asked.result().outcome == pb.ProposeReply.CHOSEN:
                        return True
        return False


@contextlib.contextmanager
def opened(name: str, words: Sequence[str] = ()) -> Iterator[DirectoryContents]:
    """Open a local image, and remove all resources created for it when the block ends.

    Raises:
        LabError: this machine has no Docker engine, or the engine has no such image.
    """
    need_host(
        "`try --image`",
        "it uses ports of the host",
        "install Paxos Lab on the host, or test a program with `paxos-lab try -- COMMAND`",
    )
    try:
        engine.need_near_engine()
        api = engine.connect()
    except engine.UnusableEngine as error:
        raise LabError(
            f"{error.problem}, or test a program without Docker: `paxos-lab try -- COMMAND`"
        ) from error
    with contextlib.closing(api):
        with engine.doing(f"looking for the image {name!r}"):
            try:
                # Use the ID, so that a rebuild during the trial does not change what is tested.
                image = api.inspect_image(name)["Id"]  # type: ignore[no-untyped-call]
            except NotFound as error:
                raise LabError(
                    f"the Docker engine has no image {name!r}, and Paxos Lab does not pull images; "
                    "build or pull it first (`docker images` lists the local ones)"
                ) from error
        # Another trial may be removing the same leftovers, and they do not affect this trial.
        with contextlib.suppress(LabError):
            abandoned(api).remove(api)
        rack = TrialResources(api)
        try:
            yield DirectoryContents(rack, image, words)
        finally:
            with undisturbed():
                rack.close()
