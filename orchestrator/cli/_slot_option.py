"""The type of the options that take a Multi-Paxos slot."""

import click

from paxos.events._multi.slots import parse_slot


def slot_number(text: str) -> int:
    """Convert a number or a name such as ``e2:17``. Use this as the ``type`` of an option."""
    # A slot's number could always be written in any form that ``int`` accepts.
    try:
        slot = int(text)
    except ValueError:
        slot = parse_slot(text) or 0
    if slot < 1:
        raise click.BadParameter(f"{text!r} is not a number from 1, or a slot such as e2:17")
    return slot
