"""Discovery of the daemons that control live runs.

A daemon writes its port and token to a discovery file in ``state/live/`` that only its user
can read. The process holds a lock on the file until it exits, and readers ignore an unlocked
file. So the file of a killed process is never trusted, even if another process has reused the port
or the process ID.

A Unix socket would not do, because macOS limits its path to 104 bytes.

A cluster's daemon exits with its run. The daemon of the web UI's own nodes lasts as long as the
server, because a new interpreter for each run would take longer than starting the nodes.
"""

import contextlib
import fcntl
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.spec_wording import describe_options
from orchestrator.admin.stored_spec import discovery_record, read_client, spec_record
from orchestrator.backends.spec import ClusterSpec
from orchestrator.results.killed import mark_killed
from orchestrator.utils import interpreter
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import lock, writing
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.utils.protocol_errors import other_is_running
from paxos.worlds import WorldName

READY: Final = "ready"
"""The daemon's message to its parent after a successful start. Any other text is an error."""
_CONTAINER_SUFFIX: Final = ".container"
"""The suffix of a discovery file that was written in a container; see ``container_client``."""
_DISCOVERY_STEM: Final = re.compile(r"\d{8}-\d{6}-live(-\d+)?-[a-z0-9_]{8}")

# The client for containers is imported only if it is needed, because the Docker SDK loads slowly.
# ruff: noqa: PLC0415


def _folder(paths: LabPaths) -> Path:
    return paths.state / "live"


@contextlib.contextmanager
def noted(paths: LabPaths, run_owner: LiveClient) -> Iterator[Path]:
    """Publish this process's discovery file for the duration of the block, and yield its path."""
    folder = _folder(paths)
    suffix = ".json"
    if IN_CONTAINER:
        from orchestrator.admin.clients.container_client import ContainerClient

        run_owner = ContainerClient.of_this_process(run_owner)
        suffix = _CONTAINER_SUFFIX
    folder.mkdir(parents=True, exist_ok=True)
    # The file is private to this user, and is complete and locked before it gets its final name.
    handle, temporary = tempfile.mkstemp(dir=folder, prefix=f"{run_owner.run}-")
    path = Path(temporary)
    try:
        lock(handle, fcntl.LOCK_EX)
        os.write(handle, json.dumps(discovery_record(run_owner)).encode())
        path = path.rename(f"{temporary}{suffix}")
        yield path
    finally:
        path.unlink(missing_ok=True)
        os.close(handle)


def run_owners(
    paths: LabPaths,
    world: WorldName | None = None,
    node_count: int | None = None,
    *,
    tidies: bool = True,
) -> list[LiveClient]:
    """List the daemons that have a live run, optionally by world and size.

    Args:
        tidies: whether to remove and report the discovery files of dead processes.

    Raises:
        LabError: a discovery file belongs to another user.
    """
    owners = []
    for path in sorted(_folder(paths).glob("*")):
        try:
            if path.suffix == ".json":
                # A container may not see the host's locks, so it leaves the host's files alone.
                owners += _read_locked(paths, path, tidies=tidies and not IN_CONTAINER)
            elif path.suffix == _CONTAINER_SUFFIX:
                owners += _read_of_container(paths, path, tidies=tidies)
        except FileNotFoundError:
            continue
        except PermissionError:
            raise LabError(
                f"the live run in {LabPaths.shown(path)} belongs to another user, and only that user "
                "can control it; end it with `make down` as that user (for root, with sudo), "
                f"or set {HOME_VARIABLE} to a directory of your own"
            ) from None
    return [
        owner
        for owner in owners
        if world in {None, owner.world} and node_count in {None, owner.node_count}
    ]


def _read_locked(paths: LabPaths, path: Path, *, tidies: bool) -> list[LiveClient]:
    """Return the client in a discovery file, if its process still holds the lock."""
    with path.open("rb") as file:
        text = file.read()
        try:
            lock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return [read_client(LiveClient, json.loads(text))]
    if tidies and _is_discovery_file(path, text, LiveClient):
        _forget_dead_daemon(paths, path)
        _report_dead_process(paths, text, LiveClient)
    return []


def _read_of_container(paths: LabPaths, path: Path, *, tidies: bool) -> list[LiveClient]:
    """Return the client in a discovery file, if its container is still running."""
    from orchestrator.admin.clients.container_client import ContainerClient

    text = path.read_bytes()
    try:
        # After a power loss the file may be incomplete.
        with contextlib.suppress(ValueError, TypeError):
            if (client := read_client(ContainerClient, json.loads(text))).is_alive():
                return [client]
    except LabError:
        # The engine does not answer. Local processes can still be used.
        return []
    if tidies and _is_discovery_file(path, text, ContainerClient):
        _forget_dead_daemon(paths, path)
        _report_dead_process(paths, text, ContainerClient)
    return []


def _is_discovery_file(path: Path, text: bytes, kind: type[LiveClient]) -> bool:
    """Return whether a live run wrote a file. After a power loss, only its name may show that."""
    try:
        read_client(kind, json.loads(text))
    except ValueError, TypeError:
        return bool(_DISCOVERY_STEM.fullmatch(path.stem))
    return True


def cluster_daemons(
    paths: LabPaths,
    world: WorldName | None = None,
    node_count: int | None = None,
    *,
    tidies: bool = True,
) -> list[LiveClient]:
    """Do the same as :func:`run_owners`, but leave out the nodes that the web UI has started."""
    owners = run_owners(paths, world, node_count, tidies=tidies)
    return [owner for owner in owners if not owner.is_of_web_ui]


def forget_container_daemon(paths: LabPaths, token: str) -> None:
    """Remove the discovery file of a dead daemon, which is trusted while its container runs."""
    for path in _folder(paths).glob(f"*{_CONTAINER_SUFFIX}"):
        with contextlib.suppress(OSError):
            if token.encode() in path.read_bytes():
                _forget_dead_daemon(paths, path)


def _forget_dead_daemon(paths: LabPaths, discovery_file: Path) -> None:
    """Remove a discovery file, and mark its run so that `down` checks it."""
    # After a power loss the file may be incomplete, but its name begins with that of the run.
    mark_killed(paths.logs, discovery_file.stem.rpartition("-")[0])
    discovery_file.unlink()


def _daemon_for(paths: LabPaths, spec: ClusterSpec) -> LiveClient | None:
    """Return the daemon whose nodes have the ports that a spec needs, if there is one."""
    for owner in cluster_daemons(paths, spec.world, spec.node_count):
        # Throwaway containers have ports of their own, so they can run beside the ordinary ones.
        if spec.world == WorldName.LOCAL or owner.spec.is_throwaway == spec.is_throwaway:
            return owner
    return None


def _report_dead_process(paths: LabPaths, content: bytes, kind: type[LiveClient]) -> None:
    # After a power loss the file may be incomplete.
    with contextlib.suppress(ValueError, TypeError):
        dead_owner = read_client(kind, json.loads(content))
        drop_empty(daemon_stderr_path(paths, dead_owner.spec))
        consequence = (
            "ended with it" if dead_owner.world == WorldName.LOCAL else "keep their faults"
        )
        print(
            "The process that controlled the live run was killed, or the machine was restarted. "
            f"Its {dead_owner.cluster} {consequence}. Its log is in {LabPaths.shown(paths.logs / dead_owner.run)}"
            f"{' and its later parts' if any(paths.logs.glob(f'{dead_owner.run}-part-*')) else ''}.",
            file=sys.stderr,
        )


def ensure_daemon(paths: LabPaths, spec: ClusterSpec, *, owner_pid: int = 0) -> LiveClient:
    """Return the client for a cluster's daemon, and start the daemon if it is not running.

    Args:
        spec: containers that are already up keep their protocol.
        owner_pid: the ID of this process, if a new daemon should exit with it. A daemon that has
            received a command from a terminal stays.

    Raises:
        LabError: the daemon could not start its run and has exited.
    """
    folder = _folder(paths)
    with writing(paths, folder), contextlib.ExitStack() as stack:
        folder.mkdir(parents=True, exist_ok=True)
        folder_lock = os.open(folder, os.O_RDONLY)
        stack.callback(os.close, folder_lock)
        lock(folder_lock, fcntl.LOCK_EX)
        if _daemon_for(paths, spec) is None:
            _start(paths, spec, owner_pid)
        daemon = _daemon_for(paths, spec)
    if daemon is None:
        raise LabError(f"the daemon exited at once; check that {folder} supports file locks")
    starts_nodes = spec.world == WorldName.LOCAL or spec.is_throwaway
    if starts_nodes and daemon.protocol != spec.protocol:
        raise other_is_running(daemon.cluster, daemon.protocol, spec.protocol)
    if not daemon.spec.has_options_of(spec):
        options_text = (
            f"with {describe_options(daemon.spec)}"
            if daemon.spec.is_throwaway
            else f"without {describe_options(spec)}"
        )
        raise LabError(
            f"{daemon.cluster} are already running {options_text}; stop them with `make down`"
        )
    if spec.classes and (running := daemon.state()["classes"]) != spec.classes.as_json():
        version = "another version of " if running["name"] == spec.classes.name else ""
        raise LabError(
            f"{daemon.cluster} are already running {version}{running['name']}; "
            "stop them with `make down`, and repeat this command"
        )
    return daemon


def drop_empty(path: Path) -> None:
    """Remove a file if it is empty."""
    with contextlib.suppress(OSError):
        if not path.stat().st_size:
            path.unlink()


def daemon_stderr_path(paths: LabPaths, spec: ClusterSpec) -> Path:
    """Return the path of the file that receives a daemon's standard error."""
    kind = "docker-unsafe" if spec.world == WorldName.DOCKER and spec.is_throwaway else spec.world
    return _folder(paths) / f"{kind}-{spec.node_count}.stderr"


def _start(paths: LabPaths, spec: ClusterSpec, owner_pid: int) -> None:
    output = None
    if spec.is_ordinary_docker:
        from orchestrator.admin.clients.container_client import start_daemon

        # While the `lab` service is up, the host also starts the daemon in a container, because
        # commands in the service's containers cannot reach a process on the host.
        output = start_daemon(paths, spec)
    if output is None:
        output = _start_process(paths, spec, owner_pid)
    if output != READY:
        stderr_path = daemon_stderr_path(paths, spec)
        drop_empty(stderr_path)
        raise LabError(
            output or f"the daemon crashed while starting; see {LabPaths.shown(stderr_path)}"
        )


def _start_process(paths: LabPaths, spec: ClusterSpec, owner_pid: int) -> str:
    """Start the daemon as a process, and return what it reports."""
    stderr_path = daemon_stderr_path(paths, spec)
    fields = spec_record(spec, owner_pid)
    with stderr_path.open("wb") as errors, tempfile.TemporaryFile(dir=_folder(paths)) as classes:
        # The text of the classes may be too long for a command line.
        if snapshot := fields.pop("classes"):
            classes.write(json.dumps(snapshot).encode())
            classes.seek(0)
        process = subprocess.Popen(
            interpreter.command("orchestrator.web.daemon", json.dumps(fields)),
            stdin=classes,
            stdout=subprocess.PIPE,
            stderr=errors,
            cwd=paths.home,
            env={**interpreter.surroundings(), HOME_VARIABLE: str(paths.home)},
            # Detach it, so that it survives Ctrl-C and the closing of the terminal.
            start_new_session=True,
        )
    assert process.stdout is not None, "the daemon must be started with its output piped"
    output = ""
    with process.stdout:
        try:
            output = process.stdout.read().decode()
        except KeyboardInterrupt:
            process.terminate()
            raise
        finally:
            if output != READY:
                process.wait()
                drop_empty(stderr_path)
    # Reap the daemon when it exits, or a long-running web UI server would collect zombies.
    threading.Thread(target=process.wait, daemon=True).start()
    return output
