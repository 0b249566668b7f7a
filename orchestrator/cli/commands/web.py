"""The implementation of the ``web`` command: start the server and print its status.

This module passes the course's routes and the names of the variants to the server.
"""

import contextlib
from collections.abc import Sequence
from typing import Final

import click

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.course.assets.background_download import ANNOUNCEMENT, BackgroundDownload
from orchestrator.course.generated import sandbox_state
from orchestrator.course.routes import CourseRoutes
from orchestrator.live.offer import WantedCluster
from orchestrator.results.staging import clear_leftovers
from orchestrator.utils.command_hints import typed
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.utils.wrapping import text_width, wrapped
from orchestrator.web.files import list_runs
from orchestrator.web.live.proxy import Relay
from orchestrator.web.security import host_name
from orchestrator.web.serve import serve
from paxos.protocols import ProtocolName
from paxos.variants.multi import VARIANTS
from paxos.worlds import WorldName

_INDENT: Final = 9


def run_web(
    paths: LabPaths,
    port: int,
    world: WorldName | None,
    node_count: int | None,
    *,
    disk_faults: bool = False,
    host_names: Sequence[str] = (),
    protocol: ProtocolName | None = None,
) -> None:
    """Serve the web UI until Ctrl-C. :class:`WantedCluster` selects the live cluster.

    Raises:
        PageError: the port is not available, the web UI's files are missing, or a host name
            is invalid.
        LabError: the last live run did not end cleanly, or left a fault active.
    """
    names = [host_name(name) for name in host_names]
    published = None
    if IN_CONTAINER:
        from orchestrator.backends.docker.lab import lab_service  # noqa: PLC0415 - slow to load

        published = lab_service.web_address(port)
        # Print the URL after the nodes' first log events, which would push it off the screen.
        lab_service.await_nodes()
    clear_leftovers(paths.logs)
    download = BackgroundDownload(lambda outcome: click.echo(_labelled_text("Sandbox", outcome)))
    wanted = WantedCluster(
        paths,
        world,
        node_count,
        disk_faults=disk_faults,
        protocol=protocol or ProtocolName.SINGLE,
        is_strict=protocol is not None,
    )
    relay = Relay(paths, wanted, tuple(VARIANTS))

    def print_status(address: str) -> None:
        # Print the URL first, unwrapped and on its own line, because users copy it.
        click.echo(f"The web UI is at {address}")
        daemon = relay.daemon()
        leaves = "leaves the live run as it is" if daemon else "undoes the faults of any live run"
        stops = f"Ctrl-C stops the server and {leaves}."
        if IN_CONTAINER:
            # Compose may run detached, and then Ctrl-C does not reach the container.
            stops = "`docker compose --profile lab stop` stops the server and the nodes."
        for label, sentence in (
            ("Runs", _runs(paths)),
            ("Live", _live(daemon) if daemon else wanted.offer().why),
            ("Sandbox", ANNOUNCEMENT if download.is_needed else str(sandbox_state()["why"])),
            ("", stops),
        ):
            click.echo(_labelled_text(label, sentence))
        download.start()

    with contextlib.closing(download):
        serve(
            paths.logs,
            port,
            relay.answer,
            print_status,
            names,
            extras=[CourseRoutes(names)],
            on_stop=relay.let_go,
            _published=published,
        )
    for result in relay.last_words:
        click.echo(_labelled_text("", result))


def _live(daemon: LiveClient) -> str:
    try:
        return daemon.state()["why"]
    except LabError as error:
        # Recorded runs and the sandbox work without the live run.
        return typed(f"Not available: {error}.")


def _runs(paths: LabPaths) -> str:
    count = len(list_runs(paths.logs))
    shown = LabPaths.shown(paths.logs)
    if problem := read_problem(paths, paths.logs, "[0-9]*"):
        return f"Not all runs could be read ({problem})."
    if not count:
        return typed(f"None in {shown} yet; `make demo` records some.")
    return f"{count} in {shown}." if count > 1 else f"One in {shown}."


def _labelled_text(label: str, sentence: str) -> str:
    return "\n".join(wrapped(sentence, text_width(), f"{label:<{_INDENT}}", " " * _INDENT))
