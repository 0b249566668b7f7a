"""The ``variants`` and ``variant`` commands; see :mod:`orchestrator.verification.variants`."""

import sys
from typing import Any

import click

from orchestrator.cli.options import JSON, SCHEDULER, jobs_option, protocol_option
from orchestrator.utils.startup import Loading
from paxos.protocols import ProtocolName


def _complete(_context: Any, _parameter: Any, incomplete: str) -> list[str]:
    from paxos.variants import VARIANTS  # noqa: PLC0415 - fast --help
    from paxos.variants.multi import VARIANTS as MULTI  # noqa: PLC0415

    return [name for name in (*VARIANTS, *MULTI) if name.startswith(incomplete)]


@click.command("variants")
@click.argument("names", nargs=-1, shell_complete=_complete)
@click.option("--docs", is_flag=True, help="Print docs/reference/variants.md instead.")
@jobs_option("1")
@SCHEDULER
@JSON
@protocol_option("Check the variants of single-decree Paxos (the default) or of Multi-Paxos.")
def variants_command(
    names: tuple[str, ...],
    *,
    docs: bool,
    as_json: bool,
    jobs: int | None = None,
    scheduler: str | None = None,
    protocol: ProtocolName = ProtocolName.SINGLE,
) -> None:
    """Check that the bug in each broken variant of Paxos is caught.

    NAMES selects variants; the default is all of them.

    See docs/reference/variants.md.
    """
    with Loading():
        from orchestrator.verification.multi import variants as multi_variants  # noqa: PLC0415
        from orchestrator.verification.variant_docs import markdown  # noqa: PLC0415
        from orchestrator.verification.variants import run_variants  # noqa: PLC0415 - fast --help

    if docs:
        click.echo(markdown() + multi_variants.markdown(), nl=False)
        return
    run = multi_variants.run_multi_variants if protocol == ProtocolName.MULTI else run_variants
    sys.exit(run(names, as_json=as_json, jobs=jobs or 1, scheduler=scheduler))


@click.command("variant")
@click.argument("name", shell_complete=_complete)
def variant_command(name: str) -> None:
    """Explain one broken variant and run its shortest counterexample.

    For a variant of Multi-Paxos, this simulates the scenario of the same name.
    """
    with Loading():
        from paxos.variants.multi import VARIANTS as MULTI  # noqa: PLC0415 - fast --help

    if name in MULTI:
        with Loading():
            from orchestrator.verification.multi import variants as multi_variants  # noqa: PLC0415

        multi_variants.describe(name)
        sys.exit(multi_variants.simulate(name))
    with Loading():
        from orchestrator.verification.variants import run_variant  # noqa: PLC0415 - fast --help

    sys.exit(run_variant(name))
