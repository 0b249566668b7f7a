"""Functions that find the Docker Compose program and run it for a cluster."""

import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

import docker

from orchestrator.backends.docker.compose.compose_file import compose_file
from orchestrator.backends.docker.compose.override import override_in
from orchestrator.backends.docker.compose.ports import (
    default_ports,
    merged_ports,
    need_free,
    other_ports,
)
from orchestrator.backends.docker.containers import with_current_names
from orchestrator.backends.docker.engine import containers_of, missing_limits
from orchestrator.backends.docker.in_use import need_no_copies
from orchestrator.backends.docker.names import BEING_REPLACED
from orchestrator.backends.docker.teardown import remove_container
from orchestrator.backends.timeouts import LabTimeout
from orchestrator.backends.topology import (
    IDENTITY_VARIABLE,
    SUBNET_PREFIX_VARIABLE,
    Layout,
)
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import PROJECT
from orchestrator.utils.threads import at_once
from paxos.events import node_key

_COMPOSE_LIMIT_S: Final = 300.0
_ASK_LIMIT_S: Final = 60.0
_COMPOSE_SINCE: Final = (1, 29)
_REPLACES_SINCE: Final = (2, 0)
_HASH: Final = "com.docker.compose.config-hash"
"""The label in which Compose stores the hash of a container's configuration."""
_PLUGIN: Final = "install Docker's plugin `docker compose`"
OTHER_PORTS: Final = other_ports()
# Fragments of Docker's errors, with advice for each. The first match wins.
_HINTS: Final = {
    "forbidden by its access permissions": "Windows has reserved a port (`netsh interface ipv4 "
    f"show excludedportrange protocol=tcp` lists them); {OTHER_PORTS}",
    "ports are not available": OTHER_PORTS,
    "port is already allocated": OTHER_PORTS,
    "address already in use": OTHER_PORTS,
    "pool overlaps": f"choose other addresses: set {SUBNET_PREFIX_VARIABLE}=10.214 for `make up`",
    "minimum supported api version": f"this Compose is too old for the engine: {_PLUGIN}",
    "needs to be recreated": "the cluster was created with other settings: run `make down` first",
}

Compose = tuple[list[str], tuple[int, int]]
"""The command prefix that runs Compose, and its version."""


def find_compose() -> Compose:
    """Find Compose, as a Docker plugin or as the older standalone program.

    Raises:
        LabError: neither is installed, or the version is too old.
    """
    for argv in (["docker", "compose"], ["docker-compose"]):
        if shutil.which(argv[0]) is None:
            continue
        done = _run([*argv, "version", "--short"], _ASK_LIMIT_S)
        if done.returncode != 0:
            continue
        number = re.search(r"(\d+)\.(\d+)", done.stdout)
        version = (int(number[1]), int(number[2])) if number else _REPLACES_SINCE
        if version < _COMPOSE_SINCE:
            raise LabError(
                f"`{' '.join(argv)}` is version {done.stdout.strip()}, but 1.29 or newer is "
                f"needed: {_PLUGIN}, or use {local_processes()}"
            )
        return argv, version
    raise LabError(
        "neither `docker compose` nor `docker-compose` is installed: install one of them, "
        f"or use {local_processes()}"
    )


def compose_up(
    api: docker.APIClient,
    layout: Layout,
    compose: Compose,
    nodes: Sequence[str],
    identity: str = "",
    *,
    start: bool = True,
) -> None:
    """Start these nodes' containers. With no nodes, start the container that formats the disks.

    Without ``start``, the containers are only created.
    """
    program, version = compose
    command, override = _command(api, layout, program)
    variables = {**os.environ, IDENTITY_VARIABLE: identity}
    wanted = {}
    existing = containers_of(api, layout)
    need_no_copies(api, layout, existing)
    if version < _REPLACES_SINCE and any(f"{layout.project}_{node}" in existing for node in nodes):
        rows = _run(
            [*command, "config", "--hash", "*"], _ASK_LIMIT_S, variables
        ).stdout.splitlines()
        hashes = {row.split()[0]: row.split()[-1] for row in rows if row}
        wanted = {f"{layout.project}_{node}": hashes[node] for node in nodes if node in hashes}
    _remove_old(api, layout, wanted)
    mode = "--detach" if start else "--no-start"
    argv = ["up", mode, "--no-build", "--no-deps", *(nodes or ["format"])]
    done = _run([*command, *argv], _COMPOSE_LIMIT_S, variables)
    if done.returncode == 0:
        return
    output = (done.stderr + done.stdout).strip()
    hint = next((f"; {hint}" for text, hint in _HINTS.items() if text in output.lower()), "")
    hint = hint.replace(OTHER_PORTS, other_ports(override))
    last = "\n".join(output.splitlines()[-8:])
    raise LabError(f"`{' '.join(program)} … up` exited with code {done.returncode}{hint}:\n{last}")


def _command(
    api: docker.APIClient, layout: Layout, program: Sequence[str]
) -> tuple[list[str], Path | None]:
    """Return the Compose command with a cluster's files, and the override file that it applies."""
    file = compose_file(PROJECT, layout, missing_limits(api))
    override = override_in(PROJECT) if file.parent == PROJECT else None
    command = [*program, "-p", layout.project, "-f", str(file)]
    return [*command, "-f", str(override)] if override else command, override


def need_ports(api: docker.APIClient, layout: Layout, compose: Compose) -> None:
    """Check that no other program uses the ports of the nodes that are down.

    If containers fail to start, they can leave behind a network that some engines cannot remove
    until the engine is restarted.

    Raises:
        LabError: a port is in use, or the override file is unusable.
    """
    command, override = _command(api, layout, compose[0])
    ports = default_ports(layout)
    if override:
        done = _run([*command, "config"], _ASK_LIMIT_S)
        if done.returncode != 0:
            last = "\n".join(done.stderr.strip().splitlines()[-8:])
            hint = "; `!override` needs Compose 2.24.4 or newer" if "!override" in last else ""
            raise LabError(f"Compose cannot apply {override.name}{hint}:\n{last}")
        ports = merged_ports(done.stdout, layout.members, override)
    containers = containers_of(api, layout)
    named = with_current_names(layout, containers)
    for node, needed in ports.items():
        state = containers.get(named.container_name(node_key(node)), {}).get("State")
        if state not in {"running", "paused"}:
            for port in needed:
                need_free(node, port, override)


def _remove_old(api: docker.APIClient, layout: Layout, wanted: Mapping[str, str]) -> None:
    """Remove containers left by an interrupted replacement, and those that are out of date.

    Args:
        wanted: the configuration hash that each container should have. Needed only for
            Compose 1, which cannot replace a container on newer engines.
    """
    containers = containers_of(api, layout)
    old = [name for name in containers if BEING_REPLACED.match(name)]
    old += [
        name
        for name in wanted
        if name in containers and containers[name]["Labels"].get(_HASH) != wanted[name]
    ]
    at_once(lambda name: remove_container(api, name), old)


def _run(
    command: Sequence[str], limit_s: float, environment: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            command,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=limit_s,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise LabTimeout(
            f"`{' '.join(command[:2])}` did not finish within {limit_s:g} s: "
            "is the engine overloaded? `make down` cleans up"
        ) from None
