"""Disk commands of ``python -m node``, run in a container that mounts all of a cluster's volumes.

Only such a container sees the same file permissions and locks as a node.
"""

import contextlib
import json
import secrets
import tempfile
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Any, Final

import docker
from docker.errors import NotFound
from docker.types import LogConfig

from node.runtime.shutdown import EXIT_CONFIGURATION
from node.state.inspection import Finding, Health, Survey, survey
from node.state.recovery import Replacement
from orchestrator.backends.docker.engine import COUNT_LABEL, LABEL, doing, volumes_of
from orchestrator.backends.membership import _NOT_INSPECTED
from orchestrator.backends.topology import STATES_FOLDER, Layout
from orchestrator.utils.errors import LabError
from paxos._protocols import protocol_info

_LIMIT_S: Final = 300
_COPY_COUNT: Final = 3


class _NoSuchCommand(LabError):
    """The image is missing, or is from release 0.1.0 and lacks the command."""


def survey_volumes(api: docker.APIClient, layout: Layout, image: str) -> Survey:
    """Report the health of all disks, without changing them.

    If the image is missing or has no ``survey`` command, every disk is reported as unreadable.

    Raises:
        LabError: the engine refused.
    """
    found = _survey_with(api, layout, image)
    return found or Survey("", tuple(_not_inspected(layout, n) for n in layout.node_ids))


def _survey_with(api: docker.APIClient, layout: Layout, image: str) -> Survey | None:
    """Survey the disks in a container; return ``None`` if the image cannot do that."""
    with contextlib.suppress(_NoSuchCommand):
        return Survey.from_json(_run(api, layout, image, ["survey"]))
    return None


def _survey_copies(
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

        found = survey_after_copying(node_ids)
        for _ in range(_COPY_COUNT - 1):
            # A copy that was made while the node was writing can look damaged.
            if damaged := found.having(Health.DAMAGED):
                found = survey_after_copying(damaged)
    findings = (
        one if one.node_id in node_ids else _not_inspected(layout, one.node_id)
        for one in found.findings
    )
    return Survey(found.identity, tuple(findings))


def _not_inspected(layout: Layout, node_id: int) -> Finding:
    reason = f"{_NOT_INSPECTED}, because the image {layout.image} is missing or too old"
    return Finding(node_id, Health.UNREADABLE, reason)


def _image_or_name(api: docker.APIClient, layout: Layout, image_id: str) -> str:
    """Return the ID of a container's image, or the image's name if that ID no longer exists.

    The ID is preferred, because another checkout may have built other code under the same name.
    The containerd image store deletes a replaced image even while containers use it.
    """
    with doing(f"inspecting the image of {layout.project}"), contextlib.suppress(NotFound):
        api.inspect_image(image_id)  # type: ignore[no-untyped-call]
        return image_id
    return layout.image


def replace_volume(api: docker.APIClient, layout: Layout, node_id: int, above: int) -> Replacement:
    """Run :func:`node.state.recovery.replace_disk` on an existing volume.

    Raises:
        LabError: the replacement was refused.
    """
    words = ["recover", "--node", f"n{node_id}", "--above", str(above)]
    done = _run(api, layout, layout.image, words)
    return Replacement(done["incarnation"], done["aside"], tuple(done["voters"]))


def _swap_volume(
    api: docker.APIClient, layout: Layout, image: str, command: str, **flags: object
) -> str:
    """Run ``new-disk`` or ``restore-disk``, and return the directory with the disk set aside.

    Raises:
        LabError: the command was refused, or the image lacks it.
    """
    words = [word for name, value in flags.items() for word in (f"--{name}", str(value))]
    try:
        return str(_run(api, layout, image, [command, *words])["aside"])
    except _NoSuchCommand as error:
        raise LabError(
            f"the nodes' image cannot exchange a disk ({error}); `make up PROTOCOL=multi` "
            "builds a current image"
        ) from error


def answer_of(api: docker.APIClient, container: str) -> Any:
    """Wait for a disk command's container to exit, and return its JSON output.

    Raises:
        LabError: the command failed. The message is the last line of its error output.
    """
    with doing(f"waiting for {container}"):
        code = api.wait(container, timeout=_LIMIT_S)["StatusCode"]
        said = api.logs(container, stdout=code == 0, stderr=code != 0)
    last = said.decode("utf-8", errors="replace").strip().rpartition("\n")[2]
    if code == 0:
        return json.loads(last)
    refusal = last.removeprefix("error: ").rstrip(".") or f"{container} exited with code {code}"
    raise (_NoSuchCommand if code == EXIT_CONFIGURATION else LabError)(refusal)


def _run(api: docker.APIClient, layout: Layout, image: str, words: Sequence[str]) -> Any:
    # Mount only existing volumes, because the engine would create missing ones.
    there = volumes_of(api, layout)
    # Mount the volumes writable, as a node does, because the survey checks for write access.
    binds = [
        f"{layout.volume_name(n)}:{STATES_FOLDER}/n{n}"
        for n in layout.node_ids
        if layout.volume_name(n) in there
    ]
    # The name is random, because several commands may inspect the volumes at once.
    name = f"{layout.project}_{words[0]}-{secrets.token_hex(4)}"
    with doing(f"inspecting the volumes of {layout.project}"):
        try:
            api.create_container(
                image,
                command=[*words, *layout.disk_flags],
                name=name,
                environment=dict(protocol_info(layout.protocol).environment) or None,
                labels={LABEL: "1", COUNT_LABEL: str(layout.node_count)},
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
            raise _NoSuchCommand(f"there is no image {image}: `make up` builds it") from error
        try:
            api.start(name)
            return answer_of(api, name)
        finally:
            api.remove_container(name, force=True)
