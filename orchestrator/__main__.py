"""Where ``paxos-lab`` begins: next to nothing is loaded before Ctrl-C is quiet."""

from orchestrator.utils.startup import Loading


def main(arguments: tuple[str, ...] | list[str] | None = None) -> None:
    """Run the command line, and end with its exit code."""
    with Loading():
        from orchestrator.cli.main import run  # noqa: PLC0415 - it is what takes time
    run(arguments)


def __getattr__(name: str) -> object:
    """Lend what makes up the command line, ``app`` above all, to whoever looks for it here."""
    # To import anything from here, Python itself asks for names like __path__.
    if name.startswith("__"):
        raise AttributeError(name)
    from orchestrator.cli import main as command_line  # noqa: PLC0415 - as above

    return getattr(command_line, name)


if __name__ == "__main__":
    main()
