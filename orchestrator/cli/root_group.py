"""The group of all commands, and their headings in ``--help``."""

import functools
import os
import sys
from typing import Any, Final

import click

from orchestrator.cli.help_context import HelpContext
from orchestrator.cli.lazy import LazyCommand
from orchestrator.utils.wrapping import NO_READER

# Import nothing slow here: --help, --version and shell completion must respond at once.
# ruff: noqa: PLC0415

_GROUPS: Final = {
    "Get started": "demo web up scenario",
    "Run and write scenarios": "list scenarios broken new reach",
    "Inspect recorded runs": "runs check diagram whatif",
    "Find bugs": "explore fuzz variants variant try",
    "Manage a live cluster": "status state logs recover replace add remove down clean",
    "Live cluster: propose and wait": "propose await learned wait measure configure next-round",
    "Live cluster: key-value store (start with `up --protocol multi`)": (
        "put get delete cas lock renew unlock watch retry workload applied"
    ),
    "Live cluster: node faults": "kill stop start restart pause resume power-loss failpoint exits",
    "Live cluster: network faults": (
        "partition isolate cut cut-one-way heal drop delay duplicate reorder hold release"
    ),
    "Live cluster: disk faults (start with `up --disk-faults`)": "disk-fault refuses new-disk restore-disk",
    "Live cluster: manual delivery (start with `up --manual`)": "deliver fire admit",
    "Benchmarks": "bench bench-explorer",
    "Set up and publish": "completion compose base-image pyodide site",
}
"""The command names under each heading of ``--help-all`` and of the CLI reference."""

_MAIN_GROUPS: Final = {
    "Get started": "demo web list scenario check",
    "Use a live cluster": "up status state propose put partition heal down",
    "Find bugs": "explore fuzz try",
}
"""The commands that ``--help`` lists. It must fit on a screen of 40 lines."""

_MORE_HELP_HINT: Final = (
    "`paxos-lab --help-all` lists all commands, such as kill, pause, drop and logs, and the exit "
    "codes. `paxos-lab COMMAND --help` explains one command."
)
_SHOWS_ALL: Final = "paxos-lab.help-all"
"""The key in ``Context.meta`` that selects the complete help."""


def print_complete_help(context: click.Context, _option: click.Parameter, is_given: bool) -> None:
    """Print the help with every command and exit, if ``--help-all`` is given."""
    if is_given and not context.resilient_parsing:
        context.meta[_SHOWS_ALL] = True
        click.echo(context.get_help())
        context.exit()


@functools.cache
def step_commands() -> dict[str, click.Command]:
    """Return a lazy command for each scenario step.

    Names and summaries come from the JSON schema, which loads faster than the table of steps.
    """
    import json

    from orchestrator.utils.resources import project

    schema = json.loads((project() / "scenarios" / "schema.json").read_bytes())
    commands: dict[str, click.Command] = {}
    for verb in schema["definitions"]["command"]["oneOf"]:
        name = verb["const"].replace("_", "-")
        commands[name] = LazyCommand(name, verb["description"], _import_step_command)
    return commands


def _import_step_command(name: str) -> click.Command:
    from orchestrator.cli.commands.steps import command_of
    from paxos.scenario.multi.verbs import MULTI_VERBS
    from paxos.scenario.verbs import VERBS

    return command_of({**MULTI_VERBS, **VERBS}[name.replace("-", "_")])


class RootGroup(click.Group):
    """The root group, which adds the step commands and handles a closed standard output.

    On a broken pipe, click exits with 1, but paxos-lab uses 1 to report a violation. This class
    exits with 141 instead.
    """

    context_class: type[click.Context] = HelpContext

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command and flush its output."""
        try:
            try:
                return super().invoke(ctx)
            finally:
                sys.stdout.flush()
        except BrokenPipeError:
            # Otherwise the interpreter's final flush would fail again.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            sys.exit(NO_READER)

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return all command names, with the step commands last."""
        return [*super().list_commands(ctx), *step_commands()]

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Look up a command. A step may also be spelled with underscores, as in a scenario."""
        command = super().get_command(ctx, cmd_name) or step_commands().get(
            cmd_name.replace("_", "-")
        )
        if command is not None:
            command.context_class = HelpContext
        elif not ctx.resilient_parsing:
            from difflib import get_close_matches

            if cmd_name == "help":
                ctx.fail("No such command 'help'. Use '--help' or 'COMMAND --help'.")
            # click's own suggestions would leave out the step commands.
            for close in get_close_matches(cmd_name, self.list_commands(ctx), 1):
                ctx.fail(f"No such command {cmd_name!r}. Did you mean {close!r}?")
        return command

    def sections(self, ctx: click.Context) -> dict[str, dict[str, click.Command]]:
        """Return the commands by heading. Commands that are in no group come last."""
        del ctx
        remaining = {**step_commands(), **self.commands}
        sections = {
            title: {name: remaining.pop(name) for name in names.split()}
            for title, names in _GROUPS.items()
        }
        return {**sections, "Other commands": remaining} if remaining else sections

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands by task, each with its full summary, which click would truncate."""
        sections = self.sections(ctx)
        if not ctx.meta.get(_SHOWS_ALL):
            all_commands = {**step_commands(), **self.commands}
            sections = {
                title: {name: all_commands[name] for name in names.split()}
                for title, names in _MAIN_GROUPS.items()
            } | {title: added for title, added in sections.items() if title not in _GROUPS}
        for title, commands in sections.items():
            with formatter.section(title):
                formatter.write_dl(
                    [(name, (cmd.help or "").split("\n\n")[0]) for name, cmd in commands.items()]
                )

    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """End the complete help with the exit codes, and the short help with where to find more."""
        if ctx.meta.get(_SHOWS_ALL):
            super().format_epilog(ctx, formatter)
        else:
            formatter.write_paragraph()
            formatter.write_text(_MORE_HELP_HINT)
