"""The compose file of a cluster: ``compose_frame.yml``, filled in from a layout.

The same layout gives the same bytes, so the file in the root of the tree can be held
equal to what is written here. It uses what Compose v1.29 and v2 both read.
"""

import io
from collections.abc import Collection
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap
from ruamel.yaml.scalarstring import DoubleQuotedScalarString as Quoted

from orchestrator.backends import topology as names
from orchestrator.backends.topology import DEFAULT_SETTINGS, ComposeSettings, Layout

_FRAME: Final = Path(__file__).with_name("compose_frame.yml")
LIMITS: Final = {"pids_limit": 256, "mem_limit": "512m", "cpus": 1.0}
_HEAD: Final = """\
# A cluster of {count} nodes.  Written by `make compose`; edit
# orchestrator/backends/docker/compose_file.py or compose_frame.yml instead.
#
# `make up NODES={count}` builds the image and starts it; by hand it is
# `docker-compose -p {project} up --detach`.  The project's name must be given,
# because Compose v1 reads none from the file.

"""


def compose_document(
    node_count: int,
    settings: ComposeSettings = DEFAULT_SETTINGS,
    *,
    context: str = ".",
) -> str:
    """The compose file of so many nodes, as :func:`document_of` writes it."""
    return document_of(Layout(node_count, settings), context)


def document_of(layout: Layout, context: str = ".", without: Collection[str] = ()) -> str:
    """The text of a layout's compose file.

    Args:
        context: the project's folder, seen from where the file will lie.
        without: limits that the engine can't set, as ``cpus``.
    """
    yaml = YAML()
    yaml.preserve_quotes, yaml.width = True, 4096
    yaml.indent(sequence=4, offset=2)
    document = yaml.load(_FRAME.read_text("utf-8").replace("HEALTH_FILE", names.HEALTH_FILE))
    common = document["x-common"]
    common["image"] = layout.image
    common["build"].update(context=context, target=layout.target)
    for limit, most in LIMITS.items():
        if limit not in without:
            common.insert(list(common).index("logging"), limit, most)
    _fill(document, layout)
    text = io.StringIO()
    yaml.dump(document, text)
    return _HEAD.format(count=layout.node_count, project=layout.project) + text.getvalue()


def compose_path(root: Path, node_count: int, settings: ComposeSettings) -> Path:
    """Where the compose file of so many nodes lies, as :func:`path_of` says."""
    return path_of(root, Layout(node_count, settings))


def path_of(root: Path, layout: Layout) -> Path:
    """``docker-compose.yml`` for five nodes with the default settings, else :func:`made_path`."""
    if layout == Layout(names.DEFAULT_NODE_COUNT):
        return root / "docker-compose.yml"
    return made_path(root, layout)


def made_path(root: Path, layout: Layout) -> Path:
    """Where a compose file lies that is written at each start."""
    settings, count = layout.settings, layout.node_count
    default = settings.project == names.DEFAULT_PROJECT and not layout.unsafe
    own_name = count if default else layout.project
    return root / "state" / "compose" / f"docker-compose.{own_name}.yml"


def compose_file(root: Path, layout: Layout, without: Collection[str] = ()) -> Path:
    """The compose file of a cluster, written where it is not the committed one.

    Args:
        without: limits that the engine can't set; the committed file has them all.
    """
    path = made_path(root, layout) if without else path_of(root, layout)
    if path.parent != root:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(document_of(layout, "../..", without), encoding="utf-8")
    return path


def _fill(document: CommentedMap, layout: Layout) -> None:
    """Give the frame a layout's services, networks and volumes."""
    services, networks = document["services"], document["networks"]
    nodes = {f"n{node_id}": node_id for node_id in layout.node_ids}
    services["format"].update(
        container_name=f"{layout.project}_format",
        labels=_labels(layout),
        command=["format-all", "--majority", *layout.disk_flags],
        volumes=[f"{node}:{names.STATES_FOLDER}/{node}" for node in nodes],
    )
    for spare in set(services) - {"format", *nodes}:
        del services[spare]
    for node, node_id in nodes.items():
        services[node].update(_node_service(layout, node_id))
        services.yaml_set_comment_before_after_key(node, before="\n")
    networks[names.CONTROL_NETWORK].update(
        _network(layout.control_network_name, layout.control_subnet, _labels(layout))
    )
    for cable in layout.cables:
        labels = _labels(layout, cable=cable.name)
        network = _network(layout.network_name(cable), cable.subnet, labels)
        networks[f"cable-{cable.name}"] = network | {"internal": True}
    document["volumes"] = {
        node: {"name": layout.volume_name(node_id), "labels": _labels(layout, node=node)}
        for node, node_id in nodes.items()
    }
    for section in ("networks", "volumes"):
        document.yaml_set_comment_before_after_key(section, before="\n")


def _node_service(layout: Layout, node_id: int) -> dict[str, Any]:
    node, control = f"n{node_id}", layout.control_address(node_id)
    cables = {cable.peer(node_id): cable for cable in layout.cables_of(node_id)}
    ends = {f"cable-{cable.name}": cable.address(node_id) for cable in cables.values()}
    port = names.PAXOS_PORT
    return {
        "container_name": layout.container_name(node_id),
        "hostname": node,
        "labels": _labels(layout, node=node),
        "environment": {
            "PAXOS_NODE": node,
            "PAXOS_MEMBERS": ",".join(layout.members),
            "PAXOS_CLUSTER": layout.project,
            "PAXOS_IDENTITY": f"${{{names.IDENTITY_VARIABLE}:-}}",
            "PAXOS_STATE_DIR": "/state",
            "PAXOS_LISTEN": ",".join(f"{address}:{port}" for address in (*ends.values(), control)),
            "PAXOS_CONTROL_LISTEN": f"{control}:{names.CONTROL_PORT}",
            "PAXOS_CONTROL_REFUSES": ",".join(map(str, layout.peer_sources(node_id))),
            "PAXOS_PEERS": ",".join(
                f"n{peer}={cable.address(peer)}:{port}" for peer, cable in cables.items()
            ),
            "PAXOS_HEALTH_FILE": names.HEALTH_FILE,
            # Compose v1 reads YAML 1.1, in which a bare ``yes`` is no text.
            **{name: Quoted(text) for name, text in layout.unsafe},
        },
        "volumes": [f"{node}:/state"],
        "ports": [
            Quoted(f"127.0.0.1:{layout.control_port(node_id)}:{names.CONTROL_PORT}"),
            Quoted(f"127.0.0.1:{layout.paxos_port(node_id)}:{port}"),
        ],
        "networks": {
            network: _in_a_line({"ipv4_address": str(address)})
            for network, address in {names.CONTROL_NETWORK: control, **ends}.items()
        },
    }


def _network(name: str, subnet: IPv4Network, labels: CommentedMap) -> dict[str, Any]:
    ipam = _in_a_line({"config": [{"subnet": str(subnet)}]})
    return {"name": name, "driver": "bridge", "ipam": ipam, "labels": labels}


def _labels(layout: Layout, **more: str) -> CommentedMap:
    """What the lab knows its own things by, and touches nothing else."""
    labels = {"lab.paxos": Quoted("1"), "lab.paxos.nodes": Quoted(str(layout.node_count))}
    return _in_a_line(labels | {f"lab.paxos.{key}": text for key, text in more.items()})


def _in_a_line(fields: dict[str, Any]) -> CommentedMap:
    mapping = CommentedMap(fields)
    mapping.fa.set_flow_style()
    return mapping
