"""The entry point. Before it imports the slow modules, it arranges for Ctrl-C to exit silently."""

import atexit
import gc

from orchestrator.utils.startup import Loading


def main(arguments: tuple[str, ...] | list[str] | None = None) -> None:
    """Run the command line and exit with its exit code."""
    # Python's last garbage collections would take a fifth of a short command's time.
    atexit.register(gc.freeze)
    with Loading():
        from orchestrator.cli.main import run  # noqa: PLC0415 - the slow import
    run(arguments)


def __getattr__(name: str) -> object:
    """Forward attributes such as ``app`` to :mod:`orchestrator.cli.main`."""
    # The import system looks up names like __path__, which must not load the CLI.
    if name.startswith("__"):
        raise AttributeError(name)
    from orchestrator.cli import main as command_line  # noqa: PLC0415 - as above

    return getattr(command_line, name)


if __name__ == "__main__":
    main()
