"""The ``site`` command, implemented in :mod:`orchestrator.course.static_site`."""

from pathlib import Path
from typing import Final

import click

from orchestrator.utils.startup import Loading

_MAX_LISTED: Final = 10


@click.command("site")
@click.option(
    "--out",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("site"),
    show_default=True,
    help="The directory to create.",
)
@click.option("--run", "runs", multiple=True, help="Include this run from logs/. Repeatable.")
def site_command(out: Path, runs: tuple[str, ...]) -> None:
    """Export the web UI as a static site."""
    with Loading():
        from orchestrator.course.site_files.replacement import users_entries  # noqa: PLC0415
        from orchestrator.course.static_site import make_site  # noqa: PLC0415
        from orchestrator.utils.paths import LabPaths  # noqa: PLC0415 - fast --help

    made = make_site(out, LabPaths.from_environment().logs, runs, with_manual=True)
    click.echo(f"{made.folder}: {made.file_count} files, {made.byte_count / 1e6:.1f} MB.")
    if kept := users_entries(made.folder):
        click.echo("Kept, because they are not part of an export:")
        for name in kept[:_MAX_LISTED]:
            click.echo(f"  {click.format_filename(name)}")
        if len(kept) > _MAX_LISTED:
            click.echo(f"  and {len(kept) - _MAX_LISTED} more")
    if made.why_unbundled is not None:
        click.echo(f"The scripts are not bundled, because {made.why_unbundled}.")
        click.echo("The site works, but its first screen takes several times as long to load.")
    click.echo(made.manual_warning or f"Manual: {made.folder / 'manual'}")
    click.echo(f"Sandbox: {made.sandbox['why']}")
    if made.core_byte_count:
        click.echo(f"The sandbox's Python archive is {made.core_byte_count / 1e3:.0f} kB.")
    click.echo(f"Try it: python3 -m http.server --bind 127.0.0.1 --directory {made.folder} 8000")
