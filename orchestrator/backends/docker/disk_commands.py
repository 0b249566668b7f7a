"""Disk commands of ``python -m node``, run in a container that mounts all of a cluster's volumes.

Only such a container sees the same file permissions and locks as a node.
"""

import contextlib
import io
import json
import secrets
import shutil
import tarfile
import tempfile
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any, Final

import docker
from docker.errors import NotFound
from docker.types import LogConfig

from node.state.failure_codes import FailureCode
from node.state.files import LOCK
from node.state.inspection import Finding, Health, Survey, survey
from node.state.recovery import Replacement
from orchestrator.backends.disk_owner import volume_advice, volume_problem
from orchestrator.backends.docker.engine import COUNT_LABEL, doing, inspect, volumes_of
from orchestrator.backends.docker.names import LABEL
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.membership import Membership, ThrowawayMembership, Uninspected
from orchestrator.backends.topology import STATES_FOLDER, Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import owner_problem
from paxos.events import node_key
from paxos.protocols import protocol_info
from paxos.worlds import WorldName

STATE_FOLDER: Final = "/state"
"""The mount point of the volume in a node's container."""

_COMMAND_TIMEOUT_S: Final = 300
_COPY_ATTEMPTS: Final = 3


class MissingImage(LabError):
    """The image that should run a disk command does not exist."""


class CommandFailed(LabError):
    """A disk command failed. ``code`` names the cause."""

    def __init__(self, message: str, code: FailureCode) -> None:
        super().__init__(message)
        self.code = code


def membership_by_disks(
    api: docker.APIClient, layout: Layout, removed: Collection[str]
) -> Membership:
    """Find out from the volumes which nodes are available, and which of them vote.

    Args:
        removed: the nodes that have no container. At least one node must have one.
    """
    nodes = [node for node in layout.members if node not in removed]

    def copy(number: int, target: Path) -> None:
        copy_state(api, layout.container_name(number), STATE_FOLDER, target)

    disks = survey_with(api, layout, image_for(api, layout, nodes[0]))
    disks = disks or survey_copies(layout, [*map(node_key, nodes)], copy)
    kind = ThrowawayMembership if layout.unsafe else Membership
    return kind.of(WorldName.DOCKER, disks, removed, protocol=layout.protocol)


def survey_volumes(api: docker.APIClient, layout: Layout, image: str) -> Survey:
    """Report the health of all disks, without changing their state.

    If the image is missing, every disk is reported as unreadable.

    Raises:
        LabError: the engine refused.
    """
    survey = survey_with(api, layout, image)
    return survey or Survey("", tuple(not_inspected(layout, n) for n in layout.node_ids))


def replace_volume(api: docker.APIClient, layout: Layout, node_id: int, above: int) -> Replacement:
    """Run :func:`node.state.recovery.replace_disk` on an existing volume.

    Raises:
        LabError: the replacement was refused.
    """
    argv = ["recover", "--node", f"n{node_id}", "--above", str(above)]
    result = run_disk_command(api, layout, layout.image, argv)
    return Replacement(result["incarnation"], result["aside"], tuple(result["voters"]))


def survey_with(api: docker.APIClient, layout: Layout, image: str) -> Survey | None:
    """Survey the disks in a container; return ``None`` if the image is missing."""
    with contextlib.suppress(MissingImage):
        return parse_survey(run_disk_command(api, layout, image, ["survey"]), layout)
    return None


def parse_survey(answer: Any, layout: Layout) -> Survey:
    """Parse a container's survey, and add advice to each permission error in it."""
    parsed = Survey.from_json(answer)

    def with_advice(finding: Finding) -> Finding:
        # Another owner would not make the disk of another cluster usable.
        if finding.node_id not in parsed.permission_denied or finding.health is Health.FOREIGN:
            return finding
        advice = volume_advice(layout.volume_name(finding.node_id), layout.image)
        return replace(finding, reason=f"{finding.reason}; {advice}")

    return replace(parsed, findings=tuple(map(with_advice, parsed.findings)))


def survey_copies(
    layout: Layout, node_ids: Collection[int], copy: Callable[[int, Path], None]
) -> Survey:
    """Survey copies of the disks, which needs no image but cannot detect a full disk.

    Args:
        node_ids: the nodes whose disks can be copied. The others are reported as unreadable.
        copy: copies a node's disk to a directory.
    """
    with tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder:

        def survey_after_copying(numbers: Collection[int]) -> Survey:
            for number in numbers:
                copy(number, Path(folder, f"n{number}"))
            members = tuple(layout.node_ids)
            return survey(Path(folder), layout.project, members, protocol=layout.protocol)

        latest_survey = survey_after_copying(node_ids)
        for _ in range(_COPY_ATTEMPTS - 1):
            # A copy that was made while the node was writing can look damaged.
            if damaged := latest_survey.having(Health.DAMAGED):
                latest_survey = survey_after_copying(damaged)
    findings = (
        finding if finding.node_id in node_ids else not_inspected(layout, finding.node_id)
        for finding in latest_survey.findings
    )
    return Survey(latest_survey.identity, tuple(findings))


class _UninspectedFinding(Finding, Uninspected):
    __slots__ = ()


def not_inspected(layout: Layout, node_id: int) -> Finding:
    """Return the finding for a disk that no available image can read."""
    reason = f"its disk was not inspected, because the image {layout.image} is missing"
    return _UninspectedFinding(node_id, Health.UNREADABLE, reason)


def image_for(api: docker.APIClient, layout: Layout, node: str) -> str:
    """Return the image for a helper container that works on a node's volume.

    That is the ID of the node's image, or the image's name if that ID no longer exists. The ID is
    preferred, because another checkout may have built other code under the same name. The
    containerd image store deletes a replaced image even while containers use it.
    """
    image_id: str = inspect(api, layout.container_name(node_key(node)), node)["Image"]
    with doing(f"inspecting the image of {layout.project}"), contextlib.suppress(NotFound):
        api.inspect_image(image_id)  # type: ignore[no-untyped-call]
        return image_id
    return layout.image


def answer_of(api: docker.APIClient, container: str) -> Any:
    """Wait for a disk command's container to exit, and return its JSON output.

    Raises:
        LabError: the command failed. The message is the last line of its error output.
    """
    with doing(f"waiting for {container}"):
        code = api.wait(container, timeout=_COMMAND_TIMEOUT_S)["StatusCode"]
        output = _last_line(api.logs(container, stdout=True, stderr=False))
        if code == 0:
            return json.loads(output)
        last = _last_line(api.logs(container, stdout=False, stderr=True))
    refusal = last.removeprefix("error: ").rstrip(".") or f"{container} exited with code {code}"
    raise CommandFailed(refusal, _printed_code(output))


def _last_line(output: bytes) -> str:
    return output.decode("utf-8", errors="replace").strip().rpartition("\n")[2]


def _printed_code(output: str) -> FailureCode:
    """Return the code in a failed command's output, or ``OTHER`` if it has no known code."""
    try:
        return FailureCode(json.loads(output)["error"])
    except ValueError, KeyError, TypeError:
        return FailureCode.OTHER


def run_disk_command(api: docker.APIClient, layout: Layout, image: str, argv: Sequence[str]) -> Any:
    """Run a disk command in a temporary container, and return its JSON output."""
    # Mount only existing volumes, because the engine would create missing ones.
    volumes = volumes_of(api, layout)
    # Mount the volumes writable, as a node does, because the survey checks for write access.
    binds = [
        f"{layout.volume_name(n)}:{STATES_FOLDER}/n{n}"
        for n in layout.node_ids
        if layout.volume_name(n) in volumes
    ]
    # The name is random, because several commands may inspect the volumes at once.
    name = f"{layout.project}_{argv[0]}-{secrets.token_hex(4)}"
    with doing(f"inspecting the volumes of {layout.project}"):
        try:
            api.create_container(
                image,
                command=[*argv, *layout.disk_flags],
                name=name,
                environment=dict(protocol_info(layout.protocol).environment) or None,
                labels={LABEL: "1", COUNT_LABEL: str(layout.node_count)},
                # Even the network `none` takes the engine as long to set up as the container.
                network_disabled=True,
                host_config=api.create_host_config(
                    binds=binds,
                    network_mode="none",
                    read_only=True,
                    cap_drop=["ALL"],
                    security_opt=["no-new-privileges:true"],
                    log_config=LogConfig(type="json-file"),
                ),
            )
        except NotFound as error:
            raise MissingImage(f"there is no image {image}: `make up` builds it") from error
        try:
            api.start(name)
            return answer_of(api, name)
        finally:
            api.remove_container(name, force=True)


def copy_state(api: docker.APIClient, container: str, folder: str, target: Path) -> str:
    """Copy a state directory out of a container, which need not be running.

    Args:
        folder: the path of the state directory in the container.
        target: the directory to create or replace.

    Returns:
        The problem and its fix if the node has exited with a permission error, and otherwise "".

    Raises:
        LabError: the engine refused, or the copy cannot be written.
    """
    with doing(f"copying {folder} of {container}"):
        stream, _ = api.get_archive(container, folder)
        data = io.BytesIO(b"".join(with_timeout(stream, api.timeout)))
    staging = target.with_name(f".{target.name}.new")
    try:
        shutil.rmtree(staging, ignore_errors=True)
        staging.mkdir(parents=True)
        with tarfile.open(fileobj=data) as archive:
            for member in archive:
                # Copy only the top-level files. A subdirectory holds an old disk that `recover`
                # set aside, and its files have the same names as the current ones.
                _, _, name = member.name.partition("/")
                is_state = member.isfile() and "/" not in name
                content = archive.extractfile(member) if is_state else None
                if content is not None and name != LOCK:
                    (staging / name).write_bytes(content.read())
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(target)
        staging.rename(target)
    except OSError as error:
        raise LabError(
            owner_problem(LabPaths.from_environment(), target, error)
            or f"{LabPaths.shown(target)} cannot be written: {error.strerror}"
        ) from error
    details = inspect(api, container)
    if details["State"]["Status"] == "exited" and details["State"]["ExitCode"]:
        # Some logging drivers cannot be read.
        with contextlib.suppress(LabError):
            errors = error_output(api, container, details["State"]["StartedAt"])
            return volume_problem(errors, details, folder)
    return ""


def error_output(api: docker.APIClient, container: str, started_at: str) -> str:
    """Return a container's standard error since the time of its last start."""
    since = datetime.fromisoformat(started_at[:19] + "+00:00")
    with doing(f"reading the standard error of {container}"):
        data = api.logs(container, stdout=False, stderr=True, since=since.timestamp())
    return data.decode("utf-8", errors="replace").strip()
