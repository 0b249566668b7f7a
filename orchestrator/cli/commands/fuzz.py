"""The ``fuzz`` command, implemented in :mod:`orchestrator.verification.fuzz`.

With ``--world local`` or ``docker``, it runs :mod:`orchestrator.verification.real_fuzz`.
"""

import math
import os
import sys

import click

from orchestrator.cli import other_parts
from orchestrator.cli.classes_option import CLASSES, read_classes
from orchestrator.cli.options import ALL_WORLDS, JSON, PROTOCOLS, QUORUMS, SCHEDULER, jobs_option
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from paxos.protocols import ProtocolName
from paxos.quorums import NOT_WITH_VARIANT, overlap_warning, problem_with
from paxos.worlds import REAL_WORLDS, WorldName


@click.command("fuzz")
@click.option("--seeds", metavar="A..B", help="A range of seeds, or a count from a random seed.")
@click.option("--nodes", type=click.Choice(["3", "4", "5", "7", "9"]), help="Number of nodes.")
@QUORUMS
@click.option("--variant", help="UNSAFE: fuzz this broken variant instead of correct Paxos.")
@CLASSES
@click.option("--time", "seconds", type=click.FloatRange(min=0), help="Time limit in seconds.")
@jobs_option("one per core")
@SCHEDULER
@click.option("--recover", is_flag=True, help="Let nodes lose their disk and return as non-voting.")
@click.option(
    "--world",
    type=ALL_WORLDS,
    help="Run on containers, on local processes or in the simulator (the default).",
)
@click.option("--seed", type=click.IntRange(0, 2**64 - 1), help="Real nodes: seed of the faults.")
@click.option(
    "--rate",
    type=click.FloatRange(0.01, 100),
    help="Real nodes: faults per second. Default: 5 on local processes, 1 on containers.",
)
@click.option(
    "--clients", type=click.IntRange(1, 256), help="Real nodes: number of clients. Default: 8."
)
@click.option(
    "--protocol",
    type=PROTOCOLS,
    default=ProtocolName.SINGLE,
    help="Fuzz single-decree Paxos (the default), or Multi-Paxos.",
)
@click.option(
    "--replace", is_flag=True, help="With --protocol multi: also lose and replace nodes' disks."
)
@click.option(
    "--reconfigure", is_flag=True, help="With --protocol multi: also add and remove voters."
)
@click.option(
    "--short-epochs", is_flag=True, help="With --protocol multi: let a few slots fill an epoch."
)
@JSON
def fuzz_command(
    seeds: str | None,
    nodes: str | None,
    variant: str | None,
    seconds: float | None,
    jobs: int | None,
    *,
    as_json: bool,
    recover: bool = False,
    scheduler: str | None = None,
    world: WorldName | None = None,
    seed: int | None = None,
    rate: float | None = None,
    clients: int | None = None,
    protocol: ProtocolName = ProtocolName.SINGLE,
    replace: bool = False,
    reconfigure: bool = False,
    short_epochs: bool = False,
    quorums: tuple[int, int] | None = None,
    classes: str | None = None,
) -> None:
    """Fuzz Paxos with random clients and faults, simulated or on real nodes.

    In the simulator, the first seed that violates a rule, or does not choose a value in time, is
    shrunk to the steps that the failure needs and saved as a scenario that reproduces it.
    With --quorums, the default is 5 nodes.

    With --protocol multi, clients use the key-value store. A failing simulated seed is shrunk and
    saved as a run directory; to repeat seed N, give --seeds N..N.

    With --world local or docker, clients use a throwaway cluster for --time seconds (default: 30)
    while faults are injected. Then all faults are healed, every instance must be decided (with
    --protocol multi, every node must answer and catch up), and the whole log is checked. For
    Multi-Paxos, --seed also draws the kinds of fault, the settings and the requests for every 10
    seconds, and the nodes must answer under some lasting faults before the healing.
    """
    from orchestrator.backends.topology import DEFAULT_NODE_COUNT  # noqa: PLC0415
    from orchestrator.utils.paths import LabPaths  # noqa: PLC0415
    from orchestrator.verification.fuzz import seed_range  # noqa: PLC0415 - fast --help
    from orchestrator.verification.fuzz_batches import FuzzOrder  # noqa: PLC0415

    if seconds is not None and not math.isfinite(seconds):
        raise LabError(f"{option('time')} must be a finite number of seconds, not {seconds}")
    if protocol == ProtocolName.MULTI:
        single: dict[str, object] = {"--recover": recover or None, "--quorums": quorums}
        _refuse(single, "single-decree Paxos", "leave out one of the two")
    else:
        multi: dict[str, object] = {
            "--replace": replace or None,
            "--reconfigure": reconfigure or None,
            "--short-epochs": short_epochs or None,
        }
        _refuse(multi, "Multi-Paxos", "add --protocol multi")
    if quorums and classes is not None:
        raise LabError(
            "your classes are fuzzed only with majorities; leave out --quorums or --classes"
        )
    snapshot = read_classes(classes, protocol=protocol, variant=variant)
    if world in REAL_WORLDS:
        simulated: dict[str, object] = {
            "--quorums": quorums,
            "--short-epochs": short_epochs or None,
        }
        _refuse(simulated, "the simulator", f"leave out --world {world}")
        _refuse(
            {
                option("seeds"): seeds,
                option("jobs"): jobs,
                "--scheduler": scheduler,
                "--recover": recover or None,
            },
            f"the simulator, not to {option('world', world)}",
            f"for the seed of real nodes, use {option('seed', 'N')}"
            if seeds
            else "leave out one of the two",
        )
        from orchestrator.utils.seeds import new_seed  # noqa: PLC0415
        from orchestrator.verification.real_fuzz import command, options  # noqa: PLC0415

        if rate is not None and math.isnan(rate):
            raise LabError("--rate must be a number of faults per second, not nan")
        chosen = options.Options(
            world,
            new_seed() if seed is None else seed,
            rate or options.DEFAULT_RATES[world],
            options.DEFAULT_SECONDS if seconds is None else seconds,
            int(nodes or DEFAULT_NODE_COUNT),
            clients or options.DEFAULT_CLIENT_COUNT,
            variant,
            protocol=protocol,
            replaces=replace,
            reconfigures=reconfigure,
            classes=snapshot,
        )
        sys.exit(command.run_real_fuzz(chosen, LabPaths.from_environment(), as_json=as_json))
    _refuse(
        {option("seed"): seed, "--rate": rate, "--clients": clients},
        "real nodes",
        f"add {option('world', WorldName.LOCAL)} or {option('world', WorldName.DOCKER)}"
        + ("" if seed is None else f", or use {option('seeds', 'A..B')}"),
    )
    first, count = seed_range(seeds, bounded=seconds is not None)
    node_counts = () if nodes is None else (int(nodes),)
    if quorums:
        # Whether two sizes overlap depends on the number of nodes, so every seed gets the same.
        node_counts = node_counts or (DEFAULT_NODE_COUNT,)
        if problem := NOT_WITH_VARIANT if variant else problem_with(quorums, node_counts[0]):
            raise LabError(f"--quorums: {problem}")
        if warning := overlap_warning(quorums, node_counts[0]):
            click.echo(warning, err=True)
    jobs = jobs or os.process_cpu_count() or 1
    order = FuzzOrder(
        first,
        count,
        node_counts,
        variant,
        seconds,
        jobs,
        recover,
        scheduler,
        protocol=protocol,
        replaces=replace,
        reconfigures=reconfigure,
        has_short_epochs=short_epochs,
        quorums=quorums,
        classes=other_parts.simulated_classes(snapshot) if snapshot else None,
    )
    if protocol == ProtocolName.MULTI:
        from orchestrator.verification.multi.fuzz import run_multi_fuzz  # noqa: PLC0415

        sys.exit(run_multi_fuzz(order, LabPaths.from_environment(), as_json=as_json))
    from orchestrator.verification.single_fuzz import run_single_fuzz  # noqa: PLC0415

    sys.exit(run_single_fuzz(order, LabPaths.from_environment(), as_json=as_json))


def _refuse(options: dict[str, object], where: str, advice: str) -> None:
    """Raise ``LabError`` if the user set one of ``options``, which apply only to ``where``."""
    for name, value in options.items():
        if value is not None:
            raise LabError(f"{name} applies only to {where}; {advice}")
