"""The ``new`` command, which creates a scenario file from a template."""

import shlex
from pathlib import Path
from typing import Final

import click

from orchestrator.cli.options import protocol_option
from orchestrator.scenarios.finding import has_yaml_suffix
from orchestrator.scenarios.writing import schema_comment
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError
from orchestrator.utils.manual import with_manual_paths
from paxos.protocols import ProtocolName

TEMPLATE: Final = Path(__file__).with_name("new_scenario.yml")
_MULTI_TEMPLATE: Final = TEMPLATE.with_name("new_multi_scenario.yml")
_GUIDE: Final = (
    "# Fields: docs/reference/scenario-format.md. Events: docs/reference/log-format.md.\n"
)


@click.command("new")
@click.argument("name")
@protocol_option("Write a scenario of single-decree Paxos (the default) or of Multi-Paxos.")
def new_command(name: str, *, protocol: ProtocolName = ProtocolName.SINGLE) -> None:
    """Create a scenario file from a template.

    Writes NAME.yaml, which has comments and runs as it is. NAME may be a path. An existing file is
    never overwritten.
    """
    path = Path(name if has_yaml_suffix(name) else f"{name}.yaml")
    if path.name.strip().startswith("."):
        raise LabError(f"{name!r} is not a valid scenario name; try `paxos-lab new my-story`")
    if not path.parent.is_dir():
        raise LabError(
            f"the directory {path.parent} does not exist; create it, or give only a name"
        )
    template = _MULTI_TEMPLATE if protocol == ProtocolName.MULTI else TEMPLATE
    text = schema_comment(path) + with_manual_paths(_GUIDE) + template.read_text(encoding="utf-8")
    try:
        path.touch(exist_ok=False)
    except FileExistsError as error:
        raise LabError(f"{path} exists and was not changed; choose another name") from error
    try:
        path.write_text(text, encoding="utf-8")
    except OSError:
        path.unlink()
        raise
    run = f"{command('paxos-lab scenario')} {shlex.quote(str(path))}"
    print(f"Wrote {path}. Run it in the simulator, or on local processes:")
    print(f"  {run} --world sim\n  {run} --world local")
