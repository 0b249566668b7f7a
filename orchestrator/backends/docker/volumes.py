"""The node's commands about all disks of a cluster, run in a container beside its volumes.

Only there are files seen with a node's rights, and locks as a node holds them.
"""

import json
import secrets
from collections.abc import Sequence
from typing import Any, Final

import docker
from docker.errors import ImageNotFound
from docker.types import LogConfig

from node.runtime.shutdown import EXIT_CONFIGURATION
from node.state.inspection import Finding, Health, Survey
from node.state.recovery import Replacement
from orchestrator.backends.docker.engine import COUNT_LABEL, LABEL, doing, volumes_of
from orchestrator.backends.topology import STATES_FOLDER, Layout
from orchestrator.utils.errors import LabError

_LIMIT_S: Final = 300


class _NoSuchCommand(LabError):
    """The image is gone, or is that of release 0.1.0."""


def survey_volumes(api: docker.APIClient, layout: Layout, image: str) -> Survey:
    """How the disks are; nothing is changed.

    Where the image can't tell, each volume passes for sound until its node refuses it:
    nodes of release 0.1.0 read no disk that has an identity of its own.

    Raises:
        LabError: the engine refused.
    """
    try:
        return Survey.from_json(_run(api, layout, image, ["survey"]))
    except _NoSuchCommand:
        return Survey("", tuple(Finding(n, Health.SOUND, votes=True) for n in layout.node_ids))


def replace_volume(api: docker.APIClient, layout: Layout, node_id: int, above: int) -> Replacement:
    """:func:`node.state.recovery.replace_disk`, on a volume that is there.

    Raises:
        LabError: it was refused.
    """
    words = ["recover", "--node", f"n{node_id}", "--above", str(above)]
    done = _run(api, layout, layout.image, words)
    return Replacement(done["incarnation"], done["aside"], tuple(done["voters"]))


def answer_of(api: docker.APIClient, container: str) -> Any:
    """Wait for such a command; what it has printed.

    Raises:
        LabError: it refused, in these words.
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
    # The engine would make a volume that is not there.
    there = volumes_of(api, layout)
    # Writable, as a node has them: whether it could write is part of a survey.
    binds = [
        f"{layout.volume_name(n)}:{STATES_FOLDER}/n{n}"
        for n in layout.node_ids
        if layout.volume_name(n) in there
    ]
    # Several may look at once.
    name = f"{layout.project}_{words[0]}-{secrets.token_hex(4)}"
    with doing(f"inspecting the volumes of {layout.project}"):
        try:
            api.create_container(
                image,
                command=[*words, *layout.disk_flags],
                name=name,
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
        except ImageNotFound as error:
            raise _NoSuchCommand(f"there is no image {image}: `make up` builds it") from error
        try:
            api.start(name)
            return answer_of(api, name)
        finally:
            api.remove_container(name, force=True)
