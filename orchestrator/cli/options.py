"""Options shared by several commands."""

import functools
import re
from collections.abc import Callable
from enum import StrEnum
from typing import Any, Final, override

import click

from orchestrator.backends.topology import TAKE_OVER_VARIABLE
from paxos.protocols import ProtocolName
from paxos.worlds import REAL_WORLDS, WorldName

Decorator = Callable[[Callable[..., None]], Callable[..., None]]


class ValueChoice[Member: StrEnum](click.Choice[Member]):
    """A choice among members of an enum, by their values. ``click.Choice`` takes their names."""

    @override
    def normalize_choice(self, choice: object, ctx: click.Context | None) -> str:
        return super().normalize_choice(str(choice), ctx)


PROTOCOLS: Final = ValueChoice(ProtocolName)
ALL_WORLDS: Final = ValueChoice(WorldName)
WORLDS: Final = ValueChoice(REAL_WORLDS)

NODES: Final = click.option(
    "--nodes", type=click.Choice(["3", "5", "7", "9"]), help="Number of nodes."
)
REAL_WORLD: Final = click.option(
    "--world",
    type=WORLDS,
    envvar="WORLD",
    help="Containers or local processes. Default: the current cluster.",
)
TAKE_OVER: Final = click.option(
    "--take-over",
    is_flag=True,
    envvar=TAKE_OVER_VARIABLE,
    help="Take over a cluster that was created from another lab directory.",
)
FORCE: Final = click.option("--force", is_flag=True, help="Do not ask for confirmation.")
UNSAFE_OLDER_DISK_OPTION: Final = click.option(
    "--unsafe-older-disk",
    is_flag=True,
    help="UNSAFE: start a node even on an older copy of its disk.",
)
JSON: Final = click.option("--json", "as_json", is_flag=True, help="Print JSON.")


def _address(_context: click.Context, _option: click.Parameter, given: str | None) -> str | None:
    if given is not None and not re.fullmatch(r"(\w+://)?[^/\s]+:\d+", given):
        raise click.BadParameter(f"{given!r} is not an address like tcp://HOST:8786.")
    return given


SCHEDULER: Final = click.option(
    "--scheduler",
    metavar="tcp://HOST:PORT",
    callback=_address,
    is_eager=True,  # Parsed first, so that the --jobs callback can see it.
    help="Run on the Dask cluster that has this scheduler.",
)


def jobs_option(default: str) -> Decorator:
    """Return the ``--jobs`` option for a command that also has ``--scheduler``.

    ``default`` only describes the default in the help text.
    """

    def alone(context: click.Context, _option: click.Parameter, jobs: int | None) -> int | None:
        if jobs is not None and isinstance(context.params.get("scheduler"), str):
            raise click.UsageError("--jobs cannot be combined with --scheduler.")
        return jobs

    return click.option(
        "--jobs",
        type=click.IntRange(1, 256),
        callback=alone,
        help=f"Number of worker processes. Default: {default}.",
    )


def last_option(default: int, help_text: str) -> Decorator:
    """Return ``--last``, the number of newest items to show; ``help_text`` is its help text."""
    return click.option(
        "--last", type=click.IntRange(min=0), default=default, show_default=True, help=help_text
    )


def protocol_option(text: str) -> Decorator:
    """Return ``--protocol`` with this help text."""
    return click.option("--protocol", type=PROTOCOLS, default=ProtocolName.SINGLE, help=text)


def _quorum_sizes(
    _context: click.Context, _option: click.Parameter, text: str | None
) -> tuple[int, int] | None:
    if text is None:
        return None
    match = re.fullmatch(r"\s*(-?[0-9]{1,9})\s*,\s*(-?[0-9]{1,9})\s*", text)
    if match is None:
        raise click.BadParameter(
            f"give the quorum sizes of phase 1 and phase 2, such as 3,1, not {text!r:.40}"
        )
    return int(match[1]), int(match[2])


QUORUMS: Final = click.option(
    "--quorums",
    metavar="P,A",
    callback=_quorum_sizes,
    help="Quorum sizes of phase 1 and phase 2, instead of majorities. Single-decree Paxos only.",
)


def with_detail(command: Callable[..., None]) -> Callable[..., None]:
    """Add the ``--verbose`` and ``--quiet`` options, combined into one ``detail`` argument."""

    @functools.wraps(command)
    def combined(*, detail: int, quiet: bool, **others: Any) -> None:
        command(detail=-1 if quiet else detail, **others)

    verbose_option = click.option(
        "-v",
        "--verbose",
        "detail",
        count=True,
        help="Print every log event as it arrives; -vv adds internal events.",
    )
    quiet_option = click.option("-q", "--quiet", is_flag=True, help="Print only the verdict.")
    return verbose_option(quiet_option(combined))
