"""HTTP client for the daemon of a live run. ``live_client`` finds that daemon."""

import json
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final, cast

from orchestrator.admin.clients.replies import (
    EndReply,
    LiveState,
    LookReply,
    PlainReply,
    RefusalReply,
    StepReply,
)
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

TOKEN_HEADER: Final = "X-Paxos-Lab-Token"  # noqa: S105 - the name of a header
_STATE_TIMEOUT_S: Final = 20.0
COMMAND_LIMIT_BYTES: Final = 7 * 65_536
"""The size limit of a command. JSON may escape each byte of the largest value (65,536 bytes) as six
bytes, and the other fields need room too."""
_ON_THE_HOST: Final = (
    "the live run was started on the host, and a container cannot reach its process; run this "
    "command on the host, or end that run there with `.venv/bin/paxos-lab down`"
)


@dataclass(frozen=True, slots=True)
class LiveClient:
    """The contents of a discovery file, and a client for the process that wrote it.

    Attributes:
        port: the port of the process itself.
        is_of_web_ui: whether the web UI has started the nodes, so that they end with its server.
    """

    run: str
    spec: ClusterSpec
    process: int
    port: int
    token: str = field(repr=False)
    is_of_web_ui: bool = field(default=False, kw_only=True)

    @property
    def world(self) -> WorldName:
        """The world of the run's cluster."""
        return self.spec.world

    @property
    def node_count(self) -> int:
        """The size of the run's cluster."""
        return self.spec.node_count

    @property
    def protocol(self) -> ProtocolName:
        """The protocol of the run's cluster."""
        return self.spec.protocol

    @property
    def cluster(self) -> str:
        """A description of the cluster, such as ``5 containers``."""
        return f"{self.node_count} {'containers' if self.world == WorldName.DOCKER else 'local processes'}"

    def request(self, path: str, data: Mapping[str, Any] | None = None) -> bytes:
        """Build a GET request, or a POST request if there is data.

        It uses HTTP/1.0, so the server marks the end of its reply by closing the connection.
        """
        host = f"127.0.0.1:{self.port}"
        if data is None:
            token = f"{TOKEN_HEADER}: {self.token}"
            return f"GET {path} HTTP/1.0\r\nHost: {host}\r\n{token}\r\n\r\n".encode()
        body = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
        content = body.encode(errors="backslashreplace")
        return (
            f"POST {path} HTTP/1.0\r\nHost: {host}\r\nOrigin: http://{host}\r\n"
            f"{TOKEN_HEADER}: {self.token}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(content)}\r\n\r\n"
        ).encode() + content

    def state(self) -> LiveState:
        """Fetch the process's ``live.json``."""
        return cast("LiveState", self._exchange(self.request("/live.json"), _STATE_TIMEOUT_S))

    def order(self, step: Mapping[str, Any]) -> StepReply | RefusalReply:
        """Carry out one step, which may be a step that waits."""
        return cast("StepReply | RefusalReply", self.ask("/terminal/order", step))

    def try_look(self) -> LookReply | RefusalReply:
        """Fetch the nodes' conditions and the active faults."""
        return cast("LookReply | RefusalReply", self.ask("/terminal/look"))

    def look(self) -> LookReply:
        """Do the same as :meth:`try_look`, but raise ``LabError`` for a refusal."""
        reply = self.try_look()
        if not reply["ok"]:
            raise LabError(reply["sentence"])
        return reply

    def end(self, *, stop_nodes: bool = False) -> EndReply | RefusalReply:
        """End the run, and wait until its log has been checked."""
        return cast("EndReply | RefusalReply", self.ask("/live/end", {"stop_nodes": stop_nodes}))

    def let_go(self) -> EndReply | PlainReply | RefusalReply:
        """Report that the web UI's server stops. This ends the run, unless the CLI has used it."""
        return cast("EndReply | PlainReply | RefusalReply", self.ask("/terminal/let-go"))

    def ask(self, path: str, data: Mapping[str, Any] | None = None) -> Mapping[str, object]:
        """Send a POST and wait without a timeout. The methods above give each reply its type.

        Raises:
            LabError: the command is too large, or the process is unresponsive or has exited.
        """
        request = self.request(path, data or {})
        # Check the size before sending. On an oversized command the server closes the connection
        # early, which would look as if the server had exited.
        if (size := len(request.partition(b"\r\n\r\n")[2])) > COMMAND_LIMIT_BYTES:
            raise LabError(
                f"the command has {size:,} bytes as JSON, but the limit is "
                f"{COMMAND_LIMIT_BYTES:,}, so nothing was done; use a shorter value"
            )
        # Check first that the process responds. A suspended process would otherwise run the
        # command when it resumes, long after the user has stopped waiting.
        self.state()
        return self._exchange(request, None)

    def _exchange(self, request: bytes, timeout_s: float | None) -> Mapping[str, object]:
        try:
            with self.connect(timeout_s) as connection:
                connection.sendall(request)
                with connection.makefile("rb") as answer:
                    return dict(json.loads(answer.read().partition(b"\r\n\r\n")[2]))
        except TimeoutError:
            raise LabError(self._silence()) from None
        except (OSError, ValueError) as error:
            raise LabError(
                f"the live run {self.run} ended before it answered; check with `make status`"
            ) from error

    def connect(self, timeout_s: float | None) -> socket.socket:
        """Open a connection on which to send a :meth:`request`. ``None`` means no timeout.

        Raises:
            LabError: the process is on the host, and this is a container.
            OSError: the process cannot be reached.
        """
        if IN_CONTAINER:
            raise LabError(_ON_THE_HOST)
        return socket.create_connection(("127.0.0.1", self.port), timeout_s)

    def _silence(self) -> str:
        return (
            f"process {self.process}, which controls the live run, does not answer, so nothing "
            f"was done; resume it with `kill -CONT {self.process}`, "
            f"or end it with `kill -9 {self.process}`"
        )
