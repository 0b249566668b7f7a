"""The ``fuzz`` command, implemented in :mod:`orchestrator.verification.fuzz`."""

import math
import sys

import click

from orchestrator.cli.options import JSON, SCHEDULER, jobs_option
from orchestrator.utils.errors import LabError


@click.command("fuzz")
@click.option("--seeds", metavar="A..B", help="A range of seeds, or a count from a random seed.")
@click.option("--nodes", type=click.Choice(["3", "4", "5", "7", "9"]), help="Number of nodes.")
@click.option("--variant", help="UNSAFE: fuzz this broken variant instead of correct Paxos.")
@click.option("--time", "seconds", type=click.FloatRange(min=0), help="Time limit in seconds.")
@jobs_option("one per core")
@SCHEDULER
@click.option("--recover", is_flag=True, help="Let nodes lose their disk and return as non-voting.")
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
) -> None:
    """Fuzz Paxos with random clients and faults in the simulator.

    The first seed that violates a rule, or does not choose a value in time, is shrunk to the steps
    that the failure needs and saved as a scenario that reproduces it.
    """
    from orchestrator.utils.paths import Places  # noqa: PLC0415
    from orchestrator.utils.system import core_count  # noqa: PLC0415
    from orchestrator.verification.fuzz import run_fuzz, seed_range  # noqa: PLC0415 - fast --help
    from orchestrator.verification.fuzz_batches import FuzzOrder  # noqa: PLC0415

    if seconds is not None and not math.isfinite(seconds):
        raise LabError(f"--time must be a finite number of seconds, not {seconds}")
    first, count = seed_range(seeds, bounded=seconds is not None)
    node_counts = () if nodes is None else (int(nodes),)
    jobs = jobs or core_count()
    order = FuzzOrder(first, count, node_counts, variant, seconds, jobs, recover, scheduler)
    sys.exit(run_fuzz(order, Places.from_environment(), as_json=as_json))
