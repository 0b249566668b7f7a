"""``paxos-lab new``: a scenario to begin with."""

import shlex
from pathlib import Path
from typing import Final

import click

from orchestrator.scenarios.files import has_yaml_suffix, schema_comment
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError

TEMPLATE: Final = Path(__file__).with_name("new_scenario.yml")
_GUIDE: Final = (
    "# Every field: docs/reference/scenario-format.md. Every event: docs/reference/log-format.md.\n"
)


@click.command("new")
@click.argument("name")
def new_command(name: str) -> None:
    """Write a scenario of your own to begin with.

    NAME.yaml has comments and runs as it is. NAME may be a path; no file is overwritten.
    """
    path = Path(name if has_yaml_suffix(name) else f"{name}.yaml")
    if path.name.strip().startswith("."):
        raise LabError(f"{name!r} is no name for a scenario; try `paxos-lab new my-story`")
    if not path.parent.is_dir():
        raise LabError(f"there is no folder {path.parent}; make it, or give a name alone")
    text = schema_comment(path) + _GUIDE + TEMPLATE.read_text(encoding="utf-8")
    try:
        path.touch(exist_ok=False)
    except FileExistsError as error:
        raise LabError(f"{path} exists, and is left as it is; give another name") from error
    try:
        path.write_text(text, encoding="utf-8")
    except OSError:
        path.unlink()
        raise
    run = f"{command('paxos-lab scenario')} {shlex.quote(str(path))}"
    print(f"Wrote {path}. Run it in virtual time, or on real processes:")
    print(f"  {run} --world sim\n  {run} --world local")
