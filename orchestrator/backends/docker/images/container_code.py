"""The code in a cluster's containers, according to the list of checksums in their image."""

import contextlib
import io
import tarfile
from typing import Final

import docker
from docker.errors import NotFound

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.containers import protocol_of, with_current_names
from orchestrator.backends.docker.images.sources import CHECKSUMS_FILE
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.node_code import Checksums, is_module, outdated_warning
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.container import IN_CONTAINER, START_MULTI_NODES, START_NODES
from orchestrator.utils.errors import LabError
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

_ENGINE_LIMIT_S: Final = 5.0
_KEPT_IMAGE_COUNT: Final = 16
_by_image: dict[str, Checksums] = {}


def containers_warning(spec: ClusterSpec) -> str:
    """Return a warning if the containers of `make up` have outdated code, and otherwise ""."""
    # The caller's own work reports an engine that does not answer.
    with contextlib.suppress(LabError), engine.connect(_ENGINE_LIMIT_S) as api:
        layout = engine.layout_for(spec)
        existing = engine.containers_of(api, layout)
        names = existing.keys() & map(
            with_current_names(layout, existing).container_name, layout.node_ids
        )
        code = [_code_of(api, name, existing[name]["ImageID"]) for name in names]
        protocol = protocol_of(layout, existing) or ProtocolName.SINGLE
        up = ClusterHints(WorldName.DOCKER, spec.node_count, protocol).up
        if IN_CONTAINER:
            up = f"{START_NODES if protocol == ProtocolName.SINGLE else START_MULTI_NODES} --build"
        remedy = "repeat your `up` command" if spec.is_throwaway else f"run `{up}`"
        return outdated_warning(code, remedy)
    return ""


def _code_of(api: docker.APIClient, container: str, image: str) -> Checksums:
    if (checksums := _by_image.get(image)) is None:
        if len(_by_image) >= _KEPT_IMAGE_COUNT:
            _by_image.clear()
        rows = (row.partition("  ./") for row in _read_list(api, container).splitlines())
        checksums = {name: digest for digest, _, name in rows if is_module(name)}
        _by_image[image] = checksums
    return checksums


def _read_list(api: docker.APIClient, container: str) -> str:
    """Return the text of a container's list of checksums, or "" if its image has none."""
    with engine.doing(f"reading {CHECKSUMS_FILE} of {container}"):
        try:
            stream, _ = api.get_archive(container, CHECKSUMS_FILE)
        except NotFound:
            # This raises if the container is missing, rather than the file.
            api.inspect_container(container)
            return ""
        data = b"".join(with_timeout(stream, api.timeout))
        with tarfile.open(fileobj=io.BytesIO(data)) as archive:
            file = archive.extractfile(CHECKSUMS_FILE.lstrip("/"))
            return file.read().decode(errors="replace") if file else ""
