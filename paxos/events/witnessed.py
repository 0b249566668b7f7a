"""How a log says that it was written from the wire: ``witnessed`` of ``node_started``."""

from collections.abc import Iterable
from typing import Final

from paxos.events.lines import Line

NODE: Final = "node"
"""A stranger's program, in all its roles."""
ACCEPTOR: Final = "acceptor"
"""A stranger's acceptor, which the lab's guests ask by no rule."""
PLAYED: Final = "played"
"""No program: the lab answers in this member's name."""

NOT_JUDGED: Final = "not judged"
"""The verdict of a rule that such a log cannot show to be kept."""


def witnessed(lines: Iterable[Line]) -> dict[str, str]:
    """The nodes that did not write their lines themselves, and what each was."""
    return {line["node"]: line["witnessed"] for line in lines if "witnessed" in line}
