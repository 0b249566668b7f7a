"""The click context of every command."""

import click


class HelpContext(click.Context):
    """A context whose help text names the manual's pages where they are installed."""

    def get_help(self) -> str:
        """Insert the paths after click has wrapped the text, so that it cannot split them."""
        from orchestrator.utils._manual import with_manual_paths  # noqa: PLC0415 - only for --help

        return with_manual_paths(super().get_help())
