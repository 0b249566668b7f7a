"""``fuzz --world``: starts a throwaway cluster, runs the faults and checks the log."""

import contextlib
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import click

from orchestrator.backends.base import Cluster
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph
from orchestrator.console.spinner import showing_progress
from orchestrator.results.checking import check_and_explain
from orchestrator.results.run_folder import new_folder, write_verdict
from orchestrator.results.staging import clear_leftovers
from orchestrator.results.writer import new_run_name
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible, undisturbed
from orchestrator.verification.implementations import implementation_of
from orchestrator.verification.real_fuzz.options import Options
from orchestrator.verification.real_fuzz.runner import WorkloadOutcome, WorkloadRunner
from orchestrator.verification.real_fuzz.summary import Summary
from paxos.simulator.multi.fuzz import needs_reconfiguration, needs_replacement
from paxos.worlds import WorldName


def run_real_fuzz(options: Options, paths: LabPaths, *, as_json: bool) -> int:
    """Do one run, save and print its summary, and return the exit code.

    Raises:
        LabError: there is no such variant, or the cluster cannot be started.
    """
    implementation = implementation_of(options.variant, protocol=options.protocol)
    options = replace(
        options,
        replaces=options.replaces or needs_replacement(implementation),
        reconfigures=options.reconfigures or needs_reconfiguration(implementation),
    )
    console = make_console(stderr=as_json)
    nodes = "containers" if options.world == WorldName.DOCKER else "local processes"
    nodes += " that run Multi-Paxos" if options.is_multi else ""
    paragraph(
        console,
        f"Seed {options.seed}: {options.seconds:g} s of random faults on {options.node_count} "
        f"{nodes}, with {options.client_count} clients.",
    )
    if options.variant is not None:
        paragraph(console, f"UNSAFE: the nodes run the broken variant {options.variant}.", "red")
    if options.classes is not None:
        paragraph(console, options.classes.sentence)
    with (
        interruptible(),
        showing_progress("Starting the nodes", console=console) as progress,
    ):
        folder, outcome = _record(options, paths, progress)
        progress("Checking the log")
        try:
            verdict, explanations = check_and_explain(folder, is_long=True)
        except KeyboardInterrupt:
            raise KeyboardInterrupt(f"the unchecked log is in {LabPaths.shown(folder)}") from None
    verdict = verdict.with_expectations(
        expectation | {"kind": "expectation"} for expectation in outcome.expectations
    )
    write_verdict(folder, verdict, explanations)
    summary = Summary(options, outcome, verdict, folder)
    summary.save()
    if as_json:
        click.echo(indented(summary.as_json()))
    else:
        summary.show(console)
    return summary.exit_code


def _record(
    options: Options, paths: LabPaths, progress: Callable[[str], None]
) -> tuple[Path, WorkloadOutcome]:
    """Run the faults on a new cluster, and return the run directory with its unchecked log."""
    clear_leftovers(paths.logs)
    outcome = None
    with contextlib.ExitStack() as stack:
        cluster = _start_cluster(options, paths, stack)
        rpc = stack.enter_context(contextlib.closing(Clients(cluster)))
        name = new_run_name(paths, options.name)
        try:
            repair_cluster(cluster, rpc)
            with undisturbed(), stack, new_folder(paths, name, collects_garbage=True) as folder:
                outcome = WorkloadRunner(options, cluster, rpc, folder, progress).run(name)
        except NodeSilent as silent:
            raise LabError(f"the run could not start: {silent}") from silent
        except KeyboardInterrupt:
            # If Ctrl-C was deferred until the log was saved, go on and check the log anyway.
            if outcome is None:
                raise
            outcome.is_interrupted = True
    return paths.logs / name, outcome


def _start_cluster(options: Options, paths: LabPaths, stack: contextlib.ExitStack) -> Cluster:
    """Start nodes with new disks. Closing ``stack`` stops them and deletes the disks."""
    # `disk_faults` gives the run a cluster of its own. Without it, containers that run no variant
    # would reuse the names and volumes of the cluster that `make up` starts.
    spec = ClusterSpec(
        options.world,
        options.node_count,
        code=code_of(options.variant, options.classes),
        disks=DiskUse.TEMPORARY,
        disk_faults=True,
        run_name="fuzz",
        protocol=options.protocol,
        limits=",".join(f"{name}={limit}" for name, limit in options.limits.items()),
    )
    if options.world == WorldName.LOCAL:
        local = LocalCluster(paths, spec, keeps_disks=False)
        stack.callback(local.close)
        local.open()
        return local
    from orchestrator.backends.docker.compose.override import NOT_APPLYING  # noqa: PLC0415
    from orchestrator.backends.docker.provision import start_temporary  # noqa: PLC0415 - slow

    def say(progress: str) -> None:
        if progress.startswith(NOT_APPLYING):
            print(progress, file=sys.stderr)

    containers = start_temporary(paths, spec, say)
    stack.callback(containers.close)
    return containers
