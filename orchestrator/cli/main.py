"""The root command of ``paxos-lab``. Each subcommand imports what it needs when it runs."""

import atexit
import codecs
import contextlib
import io
import signal
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NoReturn

import click

from orchestrator.cli.commands.scenario import scenario_command, scenarios_command
from orchestrator.cli.lazy import lazy_commands
from orchestrator.cli.options import JSON, NODES, PROTOCOLS, WORLDS, protocol_option, with_detail
from orchestrator.cli.root_group import RootGroup, print_complete_help
from orchestrator.utils.errors import LabError
from orchestrator.utils.startup import Loading
from orchestrator.utils.terminal import clean_output
from orchestrator.utils.wrapping import print_error
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

# Import nothing slow here: --help, --version and shell completion must respond at once.
# ruff: noqa: PLC0415

_ENCODING_ERROR_HANDLER: Final = "paxos-lab"
_SINGLE_ONLY: Final = (
    *("whatif", "reach", "try", "recover"),
    *("propose", "learned", "measure", "bench-explorer"),
)

_HELP: Final = "Run Paxos consensus on a real cluster, inject faults, and check safety."

_EPILOG: Final = """\b
Exit codes: 0 safety held and every expectation was met
            1 a safety rule was violated, an expectation was not met, or
              a node did not follow the protocol
            2 usage or environment error
            3 inconclusive: the log cannot show whether safety held

All commands and exit codes: docs/reference/cli.md
"""


@click.group(
    cls=RootGroup,
    help=_HELP,
    epilog=_EPILOG,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 80},
)
@click.version_option(package_name="paxos-lab", prog_name="paxos-lab")
@click.option(
    "--help-all",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=print_complete_help,
    help="List all commands and exit.",
)
def app() -> None:
    """Dispatch to a subcommand."""


@app.command()
@NODES
@protocol_option("Show single-decree Paxos or Multi-Paxos.")
@with_detail
def demo(nodes: str | None, detail: int, protocol: ProtocolName = ProtocolName.SINGLE) -> None:
    """Show Paxos at work in a few short scenarios, on local processes."""
    with Loading():
        from orchestrator.cli.commands.demo import run_demo
        from orchestrator.scenarios.catalog import DEMO
        from orchestrator.scenarios.multi_catalog import MULTI_DEMO

    if protocol == ProtocolName.MULTI:
        sys.exit(run_demo(MULTI_DEMO, int(nodes or 3), detail))
    sys.exit(run_demo(DEMO, int(nodes or 5), detail))


@app.command("list")
@click.option(
    "--all",
    "with_broken",
    is_flag=True,
    help="Also list the scenarios of deliberately broken variants. --json always does.",
)
@JSON
def list_scenarios(*, as_json: bool, with_broken: bool = False) -> None:
    """List the built-in scenarios."""
    with Loading():
        from orchestrator.scenarios.catalog import print_scenarios

    print_scenarios(as_json=as_json, _brief=not with_broken)


@app.command()
@with_detail
@JSON
@protocol_option("Run the variants of single-decree Paxos (the default) or of Multi-Paxos.")
def broken(detail: int, *, as_json: bool, protocol: ProtocolName = ProtocolName.SINGLE) -> None:
    """Run scenarios with buggy nodes; the checker must catch each bug.

    Exits with 0 if, in every scenario, the first violated rule is the expected one.
    """
    with Loading():
        from orchestrator.cli.commands.demo import run_broken

    sys.exit(run_broken(detail, as_json=as_json, protocol=protocol))


@app.command()
@click.argument("path", nargs=-1, type=click.Path(path_type=Path, readable=False))
@click.option(
    "--why",
    metavar="EVENT",
    help="Explain why an event happened. EVENT is an event ID such as n1/1/20, a Multi-Paxos "
    "slot such as slot:3, or 'all'.",
)
@click.option(
    "-v",
    "--verbose",
    is_flag=True,
    help="Also list the situations that did not occur in the run, "
    "and the details of the comparison with the protocol code.",
)
@JSON
def check(path: tuple[Path, ...], why: str | None, *, as_json: bool, verbose: bool = False) -> None:
    """Check a run directory or log files against the safety rules.

    PATH defaults to the latest run. Use '-' to read standard input. The log may come from any
    implementation. PATH may also be a run of 'try --kv', or the history.edn of such a run,
    Maelstrom or Jepsen, which is checked for linearizability.

    For one part of a long live run, the last line and the exit code are those of the whole run.

    See docs/explanation/checker.md.
    """
    with Loading():
        from orchestrator.cli.commands.check.command import run_check

    sys.exit(run_check(path, why, as_json=as_json, verbose=verbose))


@app.command()
@click.option("--port", default=8642, show_default=True, help="Port to listen on; 0 picks one.")
@click.option(
    "--world",
    type=WORLDS,
    envvar="WORLD",
    help="Live cluster to use. Default: the current cluster, otherwise local processes.",
)
@click.option(
    "--disk-faults",
    is_flag=True,
    help="Create throwaway containers for each live run, to allow disk faults.",
)
@click.option(
    "--host-name",
    "host_names",
    multiple=True,
    metavar="NAME",
    help="Also accept this host name, for example behind a tunnel. Repeatable.",
)
@click.option(
    "--protocol",
    type=PROTOCOLS,
    help="Protocol of the live cluster (default: single, unless Multi-Paxos is already running).",
)
@NODES
def web(
    port: int,
    world: WorldName | None,
    nodes: str | None,
    host_names: tuple[str, ...],
    *,
    disk_faults: bool,
    protocol: ProtocolName | None = None,
) -> None:
    """Serve the web UI on 127.0.0.1.

    It shows recorded runs, a live cluster, guided stories and a sandbox. The printed URL contains
    a token: anyone who has it can control the cluster.
    """
    with Loading():
        from orchestrator.cli.commands.web import run_web
        from orchestrator.utils.paths import LabPaths
        from orchestrator.web import PageError

    count = None if nodes is None else int(nodes)
    paths = LabPaths.from_environment()
    try:
        run_web(
            paths,
            port,
            world,
            count,
            disk_faults=disk_faults,
            host_names=host_names,
            protocol=protocol,
        )
    except PageError as error:
        raise LabError(str(error)) from error


@app.command()
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print the shell completion script.

    For bash: paxos-lab completion bash >> ~/.bashrc

    In ~/.zshrc, put the script after this line: autoload -U compinit; compinit
    """
    from click.shell_completion import get_completion_class

    completion_class = get_completion_class(shell)
    assert completion_class is not None, f"click has no completion class for the shell {shell!r}"
    print(completion_class(app, {}, "paxos-lab", "_PAXOS_LAB_COMPLETE").source())


for _command in (scenario_command, scenarios_command, *lazy_commands()):
    app.add_command(_command)


def run(arguments: Sequence[str] | None = None) -> None:
    """Run the command line and exit with its exit code."""
    _print_in_any_encoding()
    # A Ctrl-C during interpreter shutdown would otherwise print a long traceback.
    atexit.register(signal.signal, signal.SIGINT, signal.SIG_DFL)
    with clean_output(), _exiting_on_error():
        app.main(args=arguments, prog_name="paxos-lab", standalone_mode=False)


@contextlib.contextmanager
def _exiting_on_error() -> Iterator[None]:
    """Print an error that the block raises, and exit with the matching code."""
    try:
        yield
    except click.ClickException as error:
        if isinstance(error, click.NoSuchOption) and error.option_name == "--protocol":
            print_error(_without_protocol(error.ctx.info_name if error.ctx else None))
        else:
            error.show()
        sys.exit(error.exit_code)
    except (KeyboardInterrupt, click.Abort) as error:
        _end_early(error)
    except LabError as error:
        from orchestrator.utils.command_hints import typed

        print_error(typed(str(error)))
        sys.exit(2)
    except OSError as error:
        print_error(_explain_os_error(error))
        sys.exit(2)
    except MemoryError:
        print_error("out of memory; use a smaller input, or a machine with more memory")
        sys.exit(2)
    except Exception:  # An uncaught exception would exit with 1, which means a violation.
        import traceback

        traceback.print_exc()
        sys.exit(2)


def _explain_os_error(error: OSError) -> str:
    """Say what the operating system refused, and what to do."""
    from orchestrator.utils.paths import LabPaths
    from orchestrator.utils.permissions import owner_problem

    if isinstance(error.filename, str | Path) and (
        problem := owner_problem(LabPaths.from_environment(), Path(error.filename), error)
    ):
        return problem
    where = "" if error.filename is None else f"{error.filename}: "
    is_missing = isinstance(error, FileNotFoundError)
    advice = (
        "check the path, or create its directory"
        if is_missing
        else "check the permissions and the free space"
    )
    return f"{where}{error.strerror or error}; {advice}"


def _without_protocol(command: str | None) -> str:
    """Explain why a command has no ``--protocol`` option."""
    if command in _SINGLE_ONLY:
        return f"{command} does not support Multi-Paxos, so it has no --protocol option"
    if command == "variant":
        return "variant has no --protocol option, because the variant determines the protocol"
    return (
        f"{command} has no --protocol option, because the cluster, the scenario or the log "
        "determines the protocol; omit the option"
    )


def _end_early(error: BaseException) -> NoReturn:
    """Report a Ctrl-C or an unanswered confirmation prompt, and exit."""
    # click turns both into Abort, with the original exception chained to it.
    reason = error.__cause__ or error.__context__ or error
    if isinstance(reason, EOFError):
        click.echo(err=True)
        print_error("cancelled: the prompt got no answer; repeat the command, and answer it")
        sys.exit(2)
    click.echo("; ".join(["Interrupted", *map(str, reason.args)]) + ".", err=True)
    sys.exit(130)


def _print_in_any_encoding() -> None:
    """Print unencodable characters as JSON escapes, so that no information is lost."""
    codecs.register_error(_ENCODING_ERROR_HANDLER, _escaped)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors=_ENCODING_ERROR_HANDLER)


def _escaped(error: UnicodeError) -> tuple[str, int]:
    assert isinstance(error, UnicodeEncodeError), "this handler supports only encoding errors"
    units = error.object[error.start : error.end].encode("utf-16-be", "surrogatepass").hex()
    return "".join(f"\\u{units[i : i + 4]}" for i in range(0, len(units), 4)), error.end
