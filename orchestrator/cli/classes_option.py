"""The ``--classes`` option."""

import os
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from orchestrator.cli import other_parts
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from paxos.protocols import ProtocolName

if TYPE_CHECKING:
    from orchestrator.utils.classes_file import ClassesFile

CLASSES: Final = click.option(
    "--classes",
    metavar="FILE",
    help="Run the role classes in this Python file, such as your my_paxos.py.",
)


def read_classes(
    path: str | None, *, protocol: ProtocolName | None = None, variant: str | None = None
) -> ClassesFile | None:
    """Read the file that the option names, and execute it once to validate it.

    Raises:
        LabError: the file cannot be used, or another option conflicts with it.
    """
    if path is None:
        if os.environ.get("PAXOS_UNSAFE_CLASSES"):
            click.echo(
                "PAXOS_UNSAFE_CLASSES is ignored, because it is a setting of a single node.\n"
                "To run your classes, use --classes FILE (with make: CLASSES=FILE).",
                err=True,
            )
        return None
    if protocol == ProtocolName.MULTI:
        raise LabError(
            f"{option('classes')} applies only to single-decree Paxos; "
            f"leave out {option('protocol', ProtocolName.MULTI)}"
        )
    if variant is not None:
        raise LabError(
            f"{option('classes')} and {option('variant')} both replace the roles; "
            "leave out one of the two"
        )
    from orchestrator.utils.classes_file import read_snapshot  # noqa: PLC0415 - fast --help

    # A shell does not always expand the tilde in CLASSES=~/my_paxos.py.
    classes = read_snapshot(Path(os.path.expanduser(path)))  # noqa: PTH111 - this never raises
    other_parts.check_classes(classes)
    return classes
