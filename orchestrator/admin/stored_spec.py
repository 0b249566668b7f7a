"""The JSON form of a :class:`ClusterSpec`, in ``state/`` and in the argument of a daemon.

Other releases read and write the same form. Its key ``unsafe`` is empty for kept disks. Otherwise
it is ``disk-faults`` or ``manual``, perhaps followed by `` --variant NAME``, or it is ``classes``
or ``manual --classes``. Its key ``lender`` is the ``owner_pid`` of a daemon.

The readers raise ``TypeError`` if a key is missing or unknown.
"""

from dataclasses import asdict, replace
from typing import Any

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.backends.spec import (
    BuiltInCode,
    ClassesCode,
    ClusterSpec,
    DiskUse,
    VariantCode,
    code_of,
)
from orchestrator.utils.classes_file import ClassesFile
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


def spec_record(spec: ClusterSpec, owner_pid: int = 0) -> dict[str, Any]:
    """Return an entry of ``state/current.json``, or the argument of a daemon."""
    return {
        "world": spec.world,
        "node_count": spec.node_count,
        "port_base": spec.port_base,
        "lender": owner_pid,
        "unsafe": _unsafe_text(spec),
        "protocol": spec.protocol,
        "classes": asdict(spec.classes) if spec.classes else None,
    }


def read_spec(record: dict[str, Any]) -> tuple[ClusterSpec, int]:
    """Return the arguments from which :func:`spec_record` made a record."""
    fields = {**record}
    owner_pid = fields.pop("lender", 0)
    return _spec(**fields), owner_pid


def discovery_record(client: LiveClient) -> dict[str, Any]:
    """Return the content of a discovery file. It lacks the user's classes."""
    fields = asdict(client)
    del fields["spec"]
    return {
        "run": fields.pop("run"),
        "world": client.world,
        "node_count": client.node_count,
        "port_base": client.spec.port_base,
        "is_keeper": not fields.pop("is_of_web_ui"),
        "process": fields.pop("process"),
        "port": fields.pop("port"),
        "token": fields.pop("token"),
        "unsafe": _unsafe_text(client.spec),
        "protocol": client.protocol,
        **fields,
    }


def read_client[Client: LiveClient](kind: type[Client], record: dict[str, Any]) -> Client:
    """Return the client that a discovery file describes."""
    fields = {**record}
    spec_keys = fields.keys() & {"world", "node_count", "port_base", "unsafe", "protocol"}
    spec = _spec(**{key: fields.pop(key) for key in spec_keys})
    if "is_keeper" in fields:
        fields["is_of_web_ui"] = not fields.pop("is_keeper")
    return kind(spec=spec, **fields)


def _unsafe_text(spec: ClusterSpec) -> str:
    if not spec.is_throwaway:
        return ""
    mode = "manual" if spec.manual else "disk-faults"
    match spec.code:
        case BuiltInCode():
            return mode
        case VariantCode(name):
            return f"{mode} --variant {name}"
        case ClassesCode():
            return "manual --classes" if spec.manual else "classes"


def _spec(
    *,
    world: str,
    node_count: int,
    port_base: int | None = None,
    unsafe: str = "",
    protocol: str = ProtocolName.SINGLE,
    classes: dict[str, str] | None = None,
) -> ClusterSpec:
    ordinary = ClusterSpec(
        WorldName(world), node_count, protocol=ProtocolName(protocol), port_base=port_base
    )
    if not unsafe:
        return ordinary
    mode, _, variant = str(unsafe).partition(" --variant ")
    file = ClassesFile(**classes) if classes else None
    return replace(
        ordinary,
        code=ClassesCode(file) if mode.endswith("classes") else code_of(variant, None),
        disks=DiskUse.THROWAWAY,
        manual=mode.startswith("manual"),
    )
