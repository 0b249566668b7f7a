"""The ``reach`` command, implemented in :mod:`paxos.reach`."""

import os
import re
import shlex
import sys
from pathlib import Path
from typing import Any, Final

import click

from orchestrator.cli.output_file import SCENARIO, check_output
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.reach.answer import Answer, answer
from paxos.reach.question import QuestionError
from paxos.text import EncodingError, decode_text

_INPUT_LIMIT_BYTES: Final = 1 << 16


class _ReachCommand(click.Command):
    """A command that does not silently drop ``--``, which tables also use as a mark for nothing."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        after = args[args.index("--") + 1 :] if "--" in args else None
        rest = super().parse_args(ctx, args)
        # An entry such as -1:none would look like an option without the "--".
        if ctx.resilient_parsing or after is None or any(re.match(r"-\d", arg) for arg in after):
            return rest
        advice = "Write none for an acceptor that has accepted nothing"
        if len(ctx.params["entries"]) > len(after):
            raise LabError(f"'--' could be an acceptor or the end of the options. {advice}")
        click.echo(f"The first '--' ends the options, and is not an acceptor.\n{advice}.", err=True)
        return rest


@click.command("reach", cls=_ReachCommand)
@click.argument("entries", nargs=-1, metavar="ENTRY...")
@click.option(
    "--save",
    type=click.Path(path_type=Path, dir_okay=False),
    help="If the state is possible, write a scenario that leads to it to this .yaml file. "
    "Replaces a scenario that has a version field, but no other file.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def reach_command(entries: tuple[str, ...], save: Path | None, *, as_json: bool) -> None:
    """Decide whether Paxos can reach given acceptor states.

    Give an ENTRY for each of 2 to 5 acceptors: the ballot and the value that it has accepted, or
    'none'. If you know its promise, add it after '@'. A single '-' reads the entries from standard
    input.

    \b
    paxos-lab reach 1:x 2:y none
    paxos-lab reach "(1, x), (2, y), (3, z)"
    paxos-lab reach 1.n1:x@2.n3 2.n3:y none@2.n3

    Exit codes: 0 possible; 1 impossible; 2 bad input.

    See docs/how-to/answer-an-exam-question.md.
    """  # noqa: D301 - \b tells click not to rewrap a paragraph
    if save:
        check_output("--save", save, SCENARIO)
    try:
        result = answer(_from_input() if entries == ("-",) else _from_arguments(entries))
    except QuestionError as error:
        raise LabError(str(error)) from error
    if save and result.scenario:
        _save(save, result.scenario)
    click.echo(indented(result.as_json()) if as_json else _text(result, text_width()))
    if save and result.scenario:
        command = f"paxos-lab scenario {shlex.quote(str(save))}"
        click.echo(f"\nSaved the history. To run it:\n  {command}", err=as_json)
    elif save:
        click.echo("\nNothing was saved, because there is no such run.", err=as_json)
    sys.exit(0 if result.possible else 1)


def _from_input() -> str:
    data = sys.stdin.buffer.read(_INPUT_LIMIT_BYTES + 1)
    if len(data) > _INPUT_LIMIT_BYTES:
        raise LabError(
            f"standard input is larger than {_INPUT_LIMIT_BYTES >> 10} KiB; give only the table"
        )
    try:
        return decode_text(data)
    except EncodingError as error:
        raise LabError(f"standard input:{error.line}: {error}") from error


def _from_arguments(entries: tuple[str, ...]) -> str:
    # An argument cannot hold the zero bytes of UTF-16, so such a table arrives incomplete.
    try:
        return os.fsencode(" ".join(entries)).decode()
    except UnicodeError as error:
        raise LabError(
            "the entries are not valid UTF-8; for a file in UTF-16, use `paxos-lab reach - < FILE`"
        ) from error


def _save(path: Path, scenario: dict[str, Any]) -> None:
    from orchestrator.scenarios import finding, writing  # noqa: PLC0415 - slow to load

    if not finding.has_yaml_suffix(path.name):
        raise LabError(f"--save writes a scenario, so {path} must end in .yaml")
    writing.write_scenario(path, scenario)


def _text(result: Answer, width: int) -> str:
    history = [
        line for step in result.history for line in wrapped(step["text"], width, "  ", "    ")
    ]
    assumed = [line for text in result.assumptions for line in wrapped(text, width, "- ", "  ")]
    paragraphs = [
        wrapped(f"{result.headline.removesuffix('.')}: {result.question}", width),
        wrapped(result.disagreement, width) if result.disagreement else [],
        history,
        [line for text in result.explanation for line in wrapped(text, width)],
        ["Assumptions:", *assumed],
    ]
    return "\n\n".join("\n".join(lines) for lines in paragraphs if lines)
