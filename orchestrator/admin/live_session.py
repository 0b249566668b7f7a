"""Ending a live run, either permanently or while another run needs its cluster."""

import contextlib
import shlex
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Final

import click

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.clients.replies import EndReply, RefusalReply
from orchestrator.admin.current import (
    borrowed_error,
    mark_borrowed,
)
from orchestrator.admin.live_client import cluster_daemons, ensure_daemon
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.console.spinner import showing_progress
from orchestrator.results.whole_run import PartSafety
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.events.faults import DONE_OUTSIDE
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

_POLL_EVERY_S: Final = 1.0


def print_paragraphs(*sentences: str, aside: bool = False) -> None:
    """Print each sentence as a paragraph. ``aside`` uses standard error, to keep JSON clean."""
    for sentence in sentences:
        click.echo("\n".join(wrapped(typed(sentence), text_width())), err=aside)


def end(
    paths: LabPaths, run_owner: LiveClient, *, aside: bool = False, stop_nodes: bool = False
) -> int:
    """End a live run, print its verdict, and return the exit code for ``down``.

    The verdict ``unknown`` is not an error here, unless the log could not be written.

    Args:
        stop_nodes: stop the containers of `make up` before the log is closed. Other nodes always
            stop with their run.

    Raises:
        LabError: the run is still going.
    """
    ended = end_with_progress(run_owner, stop_nodes=stop_nodes)
    return _report_end(paths, run_owner, ended, aside=aside)


def _report_end(
    paths: LabPaths, run_owner: LiveClient, ended: EndReply | RefusalReply, *, aside: bool
) -> int:
    """Print the reply to ``live/end``, and return or raise as :func:`end` does."""
    if not ended["ok"]:
        if "run" in ended:
            raise LabError(
                "another command is ending the live run, or too many commands are queued; "
                "try again soon"
            )
        print_paragraphs(as_seen_here(paths, run_owner, ended["sentence"]), aside=aside)
        return 2
    headline = ended.get("headline", "")
    if headline:
        # Not through print_paragraphs(), which would rewrite a value that looks like a command.
        click.echo("\n".join(wrapped(headline, text_width())), err=aside)
    rest = ended["sentence"].removeprefix(headline).lstrip()
    print_paragraphs(as_seen_here(paths, run_owner, rest), aside=aside)
    if "warning" in ended:
        print_paragraphs(ended["warning"], aside=aside)
    code = ended.get("exit_code", 2)
    parts = ended.get("parts", [])
    for part in parts if len(parts) > 1 else ():
        label = PartSafety(part["run"], part["verdict"], part["exit_code"]).label
        click.echo(f"  {label:<8}  {LabPaths.shown(paths.logs / part['run'])}", err=aside)
    worst = [
        part["run"]
        for part in parts
        if part["exit_code"] == code
        and part.get("headline", "") == headline
        and not (code == 3 and part.get("is_empty"))
    ]
    if not parts:
        worst = [run_owner.run]
    if code in {1, 3} and worst:
        folder = shlex.quote(LabPaths.shown(paths.logs / worst[0]))
        print_paragraphs(f"For details, run `paxos-lab check {folder}`.", aside=aside)
    return 0 if code == 3 and "log_failure" not in ended else code


def _is_uneventful(ended: EndReply | RefusalReply) -> bool:
    """Return whether a run has ended without an error, and each part passed or was empty."""
    if not ended["ok"] or "warning" in ended or not ended.get("is_undone", True):
        return False
    if not (parts := ended.get("parts")):
        return ended.get("exit_code") == 0
    # An empty part has the verdict `unknown`, and so exit code 3.
    return all(
        part["exit_code"] == (3 if part.get("is_empty") else 0) and "note" not in part
        for part in parts
    )


def as_seen_here(paths: LabPaths, run_owner: LiveClient, message: str) -> str:
    """Return the message about a run's end, with its directory relative to the current one."""
    folder = LabPaths.shown(paths.logs / run_owner.run)
    return message.replace(f" logs/{run_owner.run}", f" {folder}")


@contextlib.contextmanager
def borrowed(
    paths: LabPaths,
    clusters: Iterable[tuple[WorldName, int]],
    *,
    but_for: str = "",
    protocol: ProtocolName = ProtocolName.SINGLE,
    throwaway: ClusterSpec | None = None,
) -> Iterator[None]:
    """End the live runs on these clusters for the block, and restart them afterwards.

    Containers keep running without a live run, so theirs is not restarted.
    A live run's result is printed only if it has a problem, so that it does not distract from
    the result of the block.

    Args:
        clusters: the world and size of each cluster.
        but_for: a node that is about to be recovered. If this node is down, the user is not asked
            to confirm that the fault may be undone.
        protocol: only live runs with this protocol are ended. The other protocol has its own disks.
        throwaway: a cluster with throwaway disks to borrow too. Other such clusters are left alone.

    Raises:
        LabError: injected faults are active, and the user did not agree to undo them.
    """
    real = [cluster for cluster in dict.fromkeys(clusters) if cluster[0] != WorldName.SIM]
    daemons = {
        owner: owner.spec
        for cluster in real
        for owner in cluster_daemons(paths, *cluster)
        if not owner.spec.is_throwaway and owner.protocol == protocol
    }
    if throwaway is not None:
        owners = cluster_daemons(paths, throwaway.world, throwaway.node_count)
        if owner := next((client for client in owners if client.spec.is_throwaway), None):
            daemons[owner] = throwaway
        elif throwaway.needs_daemon:
            raise borrowed_error(throwaway)
    faults_of_node = f"{but_for} is down", f"{but_for} has no container"
    for daemon in daemons:
        # A run that has lost the Docker engine cannot list its faults, and must still be ended.
        reply = daemon.try_look()
        reported_faults = reply.get("standing", []) if reply["ok"] else []
        active_faults = [fault for fault in reported_faults if not fault.startswith(faults_of_node)]
        if active_faults:
            _confirm_undo(daemon, active_faults)
    with contextlib.ExitStack() as afterwards:
        for daemon, spec in daemons.items():
            restarts = spec.needs_daemon
            # Throwaway containers are marked too, so that `up` and `down` leave them alone.
            if restarts or spec.is_throwaway:
                afterwards.enter_context(mark_borrowed(paths, spec))
            print_paragraphs(
                f"Ending the live run on {daemon.cluster} to free the cluster.", aside=True
            )
            ended = end_with_progress(daemon, is_quiet=True)
            if not _is_uneventful(ended):
                _report_end(paths, daemon, ended, aside=True)
            if restarts:
                afterwards.callback(_restart_daemon, paths, spec)
        yield


def _confirm_undo(daemon: LiveClient, active_faults: list[str]) -> None:
    faults = f"are still active on the {daemon.cluster}: {'; '.join(active_faults)}"
    if sys.stdin.isatty() and sys.stderr.isatty():
        print_paragraphs(f"Injected faults {faults}.", aside=True)
        if click.confirm("Undo them and continue?", err=True):
            return
    elif all(fault.endswith(f"{DONE_OUTSIDE})") for fault in active_faults):
        # Scripts use `make up` to repair what their Docker commands have broken.
        return
    raise LabError(
        f"injected faults {faults}. Nothing was done. End the live run with `make down`, or undo "
        "each fault: `paxos-lab heal` for the network, `paxos-lab start all`, "
        "`paxos-lab resume all`, `paxos-lab restart NODE` for a node that is set to crash, and "
        "`paxos-lab configure` with a setting's earlier value"
    )


def _restart_daemon(paths: LabPaths, spec: ClusterSpec) -> None:
    cluster = describe_cluster(spec)
    try:
        ensure_daemon(paths, spec)
    except LabError as error:
        # This error must not replace the verdict of the run that used the cluster.
        print_paragraphs(f"The {cluster} could not be restarted: {error}.", aside=True)
    else:
        print_paragraphs(f"The {cluster} are up again.", aside=True)


def end_with_progress(
    run_owner: LiveClient, *, stop_nodes: bool = False, is_quiet: bool = False
) -> EndReply | RefusalReply:
    """End the run, however long its check takes, and return the reply.

    With ``is_quiet``, progress appears only on a terminal, where it is erased afterwards.

    Raises:
        LabError: the process that controls the run is unresponsive or has exited.
    """
    ended = threading.Event()

    def follow(show: Callable[[str], None]) -> None:
        while not ended.wait(_POLL_EVERY_S):
            # A busy process may miss a poll. Only the request itself reports an error.
            with contextlib.suppress(LabError):
                if progress := run_owner.state().get("progress"):
                    show(progress)

    heading = f"Ending the live run on {run_owner.cluster} and checking its log ..."
    if not (is_quiet or sys.stderr.isatty()):
        print(heading, file=sys.stderr, flush=True)
    with showing_progress(heading, spinner_only=is_quiet) as show:
        threading.Thread(target=follow, args=(show,), name="progress", daemon=True).start()
        try:
            return run_owner.end(stop_nodes=stop_nodes)
        finally:
            ended.set()
