"""The settings of throwaway containers, as the engine reports them.

Two kinds of cluster have the same names. The containers of ``up --classes``, ``--variant``,
``--manual`` or ``--disk-faults`` last until ``down``. Temporary containers belong to one run.
"""

import base64
from dataclasses import replace
from pathlib import Path
from typing import Final

import docker

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.containers import protocol_of, with_current_names
from orchestrator.backends.docker.engine import inspect_if_exists
from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.backends.topology import Layout
from orchestrator.utils.classes_file import ClassesFile
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

_TEMPORARY: Final = "PAXOS_LAB_TEMPORARY"


def temporary_layout(spec: ClusterSpec) -> Layout:
    """Return the layout of containers that belong to one run."""
    layout = engine.layout_for(spec)
    return replace(layout, unsafe=(*layout.unsafe, (_TEMPORARY, "yes")))


def is_temporary(layout: Layout) -> bool:
    """Return whether a layout comes from :func:`temporary_layout`."""
    return _TEMPORARY in dict(layout.unsafe)


def spec_of_up(api: docker.APIClient, node_count: int) -> ClusterSpec | None:
    """Describe the throwaway containers of ``up``, if they exist."""
    _, layout = engine.layouts_of(node_count)
    containers = engine.containers_of(api, layout)
    for name in map(with_current_names(layout, containers).container_name, layout.node_ids):
        if name in containers and (container := inspect_if_exists(api, name)):
            rows = (row.partition("=") for row in container["Config"]["Env"])
            variables = {variable: text for variable, _, text in rows}
            if _TEMPORARY in variables:
                return None
            return ClusterSpec(
                WorldName.DOCKER,
                node_count,
                protocol=protocol_of(layout, containers) or ProtocolName.SINGLE,
                code=code_of(variables.get("PAXOS_UNSAFE_VARIANT"), _read_classes(variables)),
                disks=DiskUse.THROWAWAY,
                manual="PAXOS_UNSAFE_MANUAL" in variables,
            )
    return None


def _read_classes(variables: dict[str, str]) -> ClassesFile | None:
    if (source := variables.get("PAXOS_UNSAFE_CLASSES_BASE64")) is None:
        return None
    classes = ClassesFile.of(Path(variables["PAXOS_UNSAFE_CLASSES"]), base64.b64decode(source))
    sha256 = variables.get("PAXOS_LAB_CLASSES_SHA256", classes.sha256)
    return replace(classes, sha256=sha256, path="")
