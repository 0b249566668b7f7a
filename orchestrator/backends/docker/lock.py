"""The lock that keeps two runs from using one container cluster at the same time.

The lock is on the engine, so it works across lab directories and from inside a container. It is
a running container with a fixed name, and the engine allows only one container per name. That
container runs ``cat``, whose standard input is a connection to the process that holds the lock. If
that process is killed, the connection closes, ``cat`` exits and the engine removes the container.
"""

import contextlib
import os
import socket
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path
from typing import Any, Final

import docker
import requests
from docker.errors import APIError, NotFound
from docker.types import LogConfig

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.images.builder import IMAGE_OF_TARGET, OFFICIAL_IMAGE
from orchestrator.backends.docker.images.fallback_base import BASE_IMAGE
from orchestrator.backends.docker.ownership import need_own
from orchestrator.backends.docker.volume_files import disk_folder
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import WAIT_FOR_IT, own_folder
from orchestrator.utils.paths import LabPaths
from paxos.protocols import ProtocolName

_HOLDER_LABEL: Final = "lab.paxos.holder"
_ATTEMPT_COUNT: Final = 5
_RETRY_PAUSE_S: Final = 0.1
"""The pause between attempts.

While the engine creates or removes a container, the name is taken but the container cannot be
inspected. Without a pause, all attempts could fall within that time.
"""
_EXIT_TIMEOUT_S: Final = 3
"""How long the engine may take to notice that a holder was killed, or to start a lock container."""
GONE_OR_BUSY: Final = (HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT)


def own(paths: LabPaths, layout: Layout) -> contextlib.ExitStack:
    """Lock a cluster until the returned object is closed.

    Raises:
        LabError: another run is using the cluster, another lab directory owns the cluster, or
            the Docker engine is on another machine.
    """
    engine.need_near_engine()
    with engine.connect() as api:
        need_own(api, paths, layout)
    with contextlib.ExitStack() as locks:
        locks.enter_context(locked(paths, layout))
        # Take a file lock too, because older releases do not check the container lock. The file
        # lock also protects the copies of the disks.
        what = f"the cluster {layout.project}"
        folder = disk_folder(paths, replace(layout, protocol=ProtocolName.SINGLE))
        locks.enter_context(own_folder(paths, folder, what))
        return locks.pop_all()


@contextlib.contextmanager
def locked(paths: LabPaths, layout: Layout) -> Iterator[None]:
    """Hold a cluster's lock container for the duration of the block.

    Raises:
        LabError: another run holds the lock, or the engine refused.
    """
    with engine.connect() as api, contextlib.ExitStack() as cleanup:
        with engine.doing(f"locking the cluster {layout.project}"):
            for _ in range(_ATTEMPT_COUNT):
                if _try_lock(api, paths, layout, cleanup):
                    break
                need_unlocked(api, layout)
                time.sleep(_RETRY_PAUSE_S)
            else:
                raise LabError(_busy_message(layout, {}))
        yield


def need_unlocked(api: docker.APIClient, layout: Layout) -> None:
    """Check that no run holds a cluster's lock, and remove the lock container of a killed run.

    Raises:
        LabError: a run holds the lock.
    """
    with engine.doing(f"checking the lock of {layout.project}"), _ignoring_races():
        container = api.inspect_container(_name(layout))["Id"]
        # Also wait if the container is not running yet. If runs removed each other's new containers
        # at once, none of them might get the lock.
        if _is_removed_soon(api, container):
            return
        details = api.inspect_container(container)
        if details["State"]["Running"]:
            raise LabError(_busy_message(layout, details["Config"]["Labels"]))
        # A slow process may still be about to start the container. Without `force`, the removal
        # fails if that process has started the container meanwhile. If the removal succeeds, that
        # process's start fails. Either way, at most one process holds the lock.
        with _ignoring_races():
            api.remove_container(container)
        _is_removed_soon(api, container)


def _is_removed_soon(api: docker.APIClient, container: str) -> bool:
    """Wait for a container's removal, and return false after ``_EXIT_TIMEOUT_S``."""
    try:
        api.wait(container, timeout=_EXIT_TIMEOUT_S, condition="removed")
    except requests.ReadTimeout, requests.ConnectionError:
        # The requests library reports a timeout as either of these.
        return False
    return True


def _try_lock(
    api: docker.APIClient, paths: LabPaths, layout: Layout, cleanup: contextlib.ExitStack
) -> bool:
    """Start the lock container and add its release to ``cleanup``. Return false on a conflict."""
    is_locked = False
    with _ignoring_races(), contextlib.ExitStack() as attempt:
        container = _create(api, paths, layout)
        attempt.callback(_remove, api, container)
        connection = api.attach_socket(container, {"stdin": 1, "stream": 1})
        # Close the SDK's response rather than the socket that it owns. The response's finalizer
        # fails if the socket was closed first.
        attempt.callback(getattr(connection, "_response", connection).close)
        api.start(container)
        cleanup.push(attempt.pop_all())
        is_locked = True
    return is_locked  # noqa: RET504 - a conflict leaves the block before the assignment


def _create(api: docker.APIClient, paths: LabPaths, layout: Layout) -> str:
    labels = {
        _HOLDER_LABEL: _describe_process(paths),
        # An image that Compose built has this label. Clear it, or Compose would treat the lock
        # container as part of the project.
        "com.docker.compose.project": "",
    }
    host = api.create_host_config(
        auto_remove=True,
        network_mode="none",
        read_only=True,
        cap_drop=["ALL"],
        security_opt=["no-new-privileges:true"],
        log_config=LogConfig(type="none"),
    )
    for image in _images(api, layout):
        with contextlib.suppress(NotFound):
            container = api.create_container(
                image,
                name=_name(layout),
                entrypoint=["cat"],
                user="10001:10001",
                # The SDK also sets StdinOnce, so the input ends when our connection closes.
                stdin_open=True,
                network_disabled=True,
                labels=labels,
                host_config=host,
            )
            return str(container["Id"])
    raise LabError(f"there is no image {layout.image}: `make up` builds it")


def _images(api: docker.APIClient, layout: Layout) -> Iterator[str]:
    """Yield images that contain ``cat`` and may exist, most likely first."""
    yield from (layout.image, *IMAGE_OF_TARGET.values(), OFFICIAL_IMAGE, BASE_IMAGE)
    yield from {entry["ImageID"] for entry in engine.containers_of(api, layout).values()}


def _remove(api: docker.APIClient, container: str) -> None:
    # If this fails, the container still removes itself, because its input has ended.
    with contextlib.suppress(APIError, requests.RequestException):
        with _ignoring_races():
            api.remove_container(container, force=True)
        api.wait(container, timeout=_EXIT_TIMEOUT_S, condition="removed")


@contextlib.contextmanager
def _ignoring_races() -> Iterator[None]:
    """Leave the block if another process has taken the name, or has removed the container."""
    try:
        yield
    except APIError as error:
        # Podman reports a name conflict as an internal error.
        if error.status_code not in GONE_OR_BUSY and "already in use" not in str(error):
            raise


def _name(layout: Layout) -> str:
    return f"{layout.project}_lock"


def _describe_process(paths: LabPaths) -> str:
    if Path(sys.argv[0]).stem.endswith("daemon"):
        what = "a live run, which `paxos-lab down` ends"
    else:
        what = f"`{' '.join(['paxos-lab', *sys.argv[1:2]])}`"
    return f"{what}; process {os.getpid()} on {socket.gethostname()}, in {paths.home}"


def _busy_message(layout: Layout, labels: dict[str, Any]) -> str:
    holder = f" ({labels[_HOLDER_LABEL]})" if _HOLDER_LABEL in labels else ""
    return f"another run uses the cluster {layout.project}{holder}: {WAIT_FOR_IT}"
