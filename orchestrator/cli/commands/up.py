"""The ``up`` command, which starts a cluster of containers or of local processes."""

import contextlib
from dataclasses import replace
from pathlib import Path

import click

from orchestrator.admin import live_client, live_session
from orchestrator.admin.current import make_current, need_not_borrowed
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.backends.docker.inventory import throwaway_containers
from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, ComposeSettings
from orchestrator.cli import other_parts
from orchestrator.cli.classes_option import CLASSES, read_classes
from orchestrator.cli.commands.up_summary import print_docker_summary, print_local_summary
from orchestrator.cli.options import NODES, PROTOCOLS, TAKE_OVER, UNSAFE_OLDER_DISK_OPTION, WORLDS
from orchestrator.cli.step_progress import StepProgress
from orchestrator.console.spinner import showing_progress
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.container import need_host
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.protocol_errors import other_is_running
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

# Slow imports are deferred, to keep the other commands fast.
# ruff: noqa: PLC0415


@click.command()
@NODES
@TAKE_OVER
@click.option("--world", type=WORLDS, help="Containers (the default), or local processes.")
@click.option(
    "--protocol",
    type=PROTOCOLS,
    default=ProtocolName.SINGLE,
    help="Single-decree Paxos (the default), or Multi-Paxos with a key-value store for etcdctl.",
)
@click.option("--disk-faults", is_flag=True, help="Use throwaway disks, to allow disk faults.")
@click.option("--manual", is_flag=True, help="Like --disk-faults, and messages wait for `deliver`.")
@click.option("--variant", help="UNSAFE: like --disk-faults, with this broken Multi-Paxos variant.")
@CLASSES
@UNSAFE_OLDER_DISK_OPTION
def up(
    nodes: str | None,
    *,
    take_over: bool,
    world: WorldName | None = None,
    disk_faults: bool = False,
    manual: bool = False,
    protocol: ProtocolName = ProtocolName.SINGLE,
    variant: str | None = None,
    classes: str | None = None,
    unsafe_older_disk: bool = False,
) -> None:
    """Start a live cluster, on containers or local processes.

    Returns when every node and link is ready. The cluster runs until `paxos-lab down`.
    """
    count = int(nodes or DEFAULT_NODE_COUNT)
    on_host = ClusterHints(WorldName.DOCKER, count, protocol).up
    need_host("`up`", "Compose runs on the host", f"run `{on_host}` there")
    paths = LabPaths.from_environment()
    need_not_borrowed(paths, world or WorldName.DOCKER, count)
    if snapshot := read_classes(classes, protocol=protocol, variant=variant):
        # Later commands check the file for edits, and may have another working directory.
        snapshot = replace(snapshot, path=str(Path(snapshot.path).absolute()))
    if variant is not None:
        _need_variant(variant, protocol)
    is_throwaway = snapshot or variant or manual or disk_faults
    spec = ClusterSpec(
        world or WorldName.DOCKER,
        count,
        protocol=protocol,
        code=code_of(variant, snapshot),
        disks=DiskUse.THROWAWAY if is_throwaway else DiskUse.KEPT,
        manual=manual,
    )
    if world == WorldName.LOCAL:
        if unsafe_older_disk:
            _allow_older_local_disks(paths, spec)
        _up_local(paths, spec)
    else:
        _up_docker(paths, spec, take_over=take_over, allows_older_disks=unsafe_older_disk)


def _up_docker(
    paths: LabPaths, spec: ClusterSpec, *, take_over: bool, allows_older_disks: bool
) -> None:
    """Create or repair a cluster of containers, and print how to use it."""
    from orchestrator.backends.docker import provision, teardown
    from orchestrator.backends.docker.engine import layout_for

    count = spec.node_count
    protocol = spec.protocol
    _need_same_nodes(paths, spec)
    if spec.is_throwaway:
        borrowed_cluster = live_session.borrowed(paths, [], throwaway=spec)
    else:
        borrowed_cluster = live_session.borrowed(
            paths, [(WorldName.DOCKER, count)], protocol=protocol
        )
    with borrowed_cluster, StepProgress() as progress:
        if take_over:
            teardown.take_over([count])
        membership = provision.start_majority(
            paths, spec, progress.say, allows_older_disks=allows_older_disks
        )
        if protocol == ProtocolName.MULTI:
            # Normally the first lab command starts the live run. An external client such as etcdctl
            # cannot do that, so start the run now.
            progress.say("starting the live run, which records all events")
            live_client.ensure_daemon(paths, spec)
        elapsed_s = progress.elapsed_s
    make_current(paths, spec)
    print_docker_summary(spec, layout_for(spec), membership, elapsed_s)


def _erased_disks_notice(paths: LabPaths, spec: ClusterSpec) -> list[str]:
    """Return a sentence if starting these local processes will erase earlier throwaway disks."""
    from orchestrator.backends.local.cluster import LocalCluster

    folder, _, _ = LocalCluster(paths, spec).disks
    if not spec.is_throwaway or not any(folder.glob("n?/segment-*")):
        return []
    place = LabPaths.shown(folder)
    return [f"An earlier cluster's throwaway disks in {place} were erased, with its decisions."]


def _allow_older_local_disks(paths: LabPaths, spec: ClusterSpec) -> None:
    """Let local nodes start on outdated disks. A running cluster is restarted for that."""
    from node.state.outdated import allow_outdated
    from orchestrator.backends.local.cluster import LocalCluster
    from paxos.events.older_disk import older_disk_sentence
    from paxos.protocol import node_name
    from paxos.storage import StorageError

    if spec.is_throwaway:
        # Throwaway disks are new at each start of the cluster.
        return
    cluster = LocalCluster(
        paths, ClusterSpec(WorldName.LOCAL, spec.node_count, protocol=spec.protocol)
    )
    borrowed_cluster = live_session.borrowed(
        paths, [(WorldName.LOCAL, spec.node_count)], protocol=spec.protocol
    )
    with borrowed_cluster, contextlib.closing(cluster):
        cluster.own()
        try:
            node_ids = allow_outdated(*cluster.disks, protocol=spec.protocol)
        except StorageError as error:
            raise LabError(str(error)) from error
    if node_ids:
        live_session.print_paragraphs(older_disk_sentence(map(node_name, node_ids)), aside=True)


def _up_local(paths: LabPaths, spec: ClusterSpec) -> None:
    """Start local processes and their live run, and print how to use them."""
    from orchestrator.backends.local.cluster import PORT_BASE

    count = spec.node_count
    was_up = bool(live_client.cluster_daemons(paths, WorldName.LOCAL, count))
    spec = replace(spec, port_base=ComposeSettings.from_environment().port_base or PORT_BASE)
    erased = [] if was_up else _erased_disks_notice(paths, spec)
    with showing_progress(f"Starting {count} processes ..."):
        daemon = live_client.ensure_daemon(paths, spec)
    make_current(paths, replace(spec, port_base=daemon.spec.port_base))
    print_local_summary(spec, daemon, erased, was_up=was_up)


def _need_variant(variant: str, protocol: ProtocolName) -> None:
    """Check the value of ``--variant``.

    Raises:
        LabError: there is no such Multi-Paxos variant.
    """
    if protocol != ProtocolName.MULTI:
        raise LabError(
            f"`up` runs only variants of Multi-Paxos; add {option('protocol', ProtocolName.MULTI)}, "
            "or run a scenario with this variant"
        )
    names = other_parts.multi_variant_names()
    if variant not in names:
        raise LabError(f"there is no Multi-Paxos variant {variant!r}; use {', '.join(names)}")


def _need_same_nodes(paths: LabPaths, spec: ClusterSpec) -> None:
    """Check that existing containers have a spec's settings, before their live run is ended.

    Raises:
        LabError: they have other settings or other classes.
    """
    for owner in live_client.cluster_daemons(paths, spec.world, spec.node_count):
        has_same_names = owner.spec.is_throwaway == spec.is_throwaway
        if has_same_names and owner.protocol != spec.protocol:
            raise other_is_running(owner.cluster, owner.protocol, spec.protocol)
    if (
        spec.is_throwaway
        and (existing := throwaway_containers(paths).get(spec.node_count, spec)) != spec
    ):
        is_edited = existing.classes and spec.classes and existing.classes != spec.classes
        raise LabError(
            f"{describe_cluster(existing)} already exist, and have other "
            f"{'code' if is_edited else 'options'} than you asked for; remove them with "
            "`make down`, and repeat this command"
        )
