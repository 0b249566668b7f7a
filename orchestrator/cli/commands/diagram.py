"""The ``diagram`` command, which prints a recorded run as Markdown."""

import shlex
import sys
from pathlib import Path

import click

from orchestrator.cli.commands.runs import complete_run
from orchestrator.console.slides.document import markdown_of
from orchestrator.results.flow_options import FlowOptions
from orchestrator.results.latest import is_idle, latest_run, newer_unfinished_run, store_histories
from orchestrator.results.store import kept_runs
from orchestrator.results.truncated import is_truncated
from orchestrator.results.whole_run import PartSafety, whole_run_of
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.check import needs_shards
from paxos.checker import VIOLATED, LogFormatError, check_path, log_files, merge, whole_events


@click.command("diagram")
@click.argument("run", required=False, shell_complete=complete_run)
def diagram_command(run: str | None) -> None:
    """Print a run as a Mermaid sequence diagram, in Markdown.

    RUN is the name of a run, its directory, or a .jsonl file. It defaults to the latest run. Each
    message is drawn where it arrives. A table lists what each acceptor promised, accepted and
    refused, and the scenario's expectations follow. A long run gets several diagrams.

    Save the output in a .md file, or paste it into GitHub, Marp or reveal.js.
    """
    path = _find_run(LabPaths.from_environment(), run)
    whole_run = whole_run_of(path)
    if whole_run and whole_run.verdict == VIOLATED and (run is None or path.name == "latest"):
        path = whole_run.worst_folder() or path
    name = LabPaths.shown(path.resolve())
    if store_histories(path):
        raise LabError(f"{name} is a run of `try --kv`, which has no Paxos messages; name another")
    try:
        files = log_files(path)
        if not all(file.is_file() for file in files):
            raise LabError(f"{path} is a pipe or a device; save the log to a file first")
        if needs_shards(files):
            raise LabError(f"the log of {name} is too large to draw; record a shorter run")
        verdict = check_path(path)
        events = merge(whole_events(files))
    except LogFormatError as error:
        raise LabError(str(error)) from error
    folder = files[0].parent
    if not any(event["event"] == "run_started" for event in events):
        raise LabError(f"{name} has no run_started event; give the directory of a whole run")
    print(f"Run: {name}", file=sys.stderr)
    print(markdown_of(events, verdict, FlowOptions.read(folder)))
    if is_truncated(folder) or not any(event["event"] == "run_finished" for event in events):
        print("\nThe log ends before the run does.")
    elif verdict.unknown:
        print("\nThe log is incomplete, so the diagram and the table may be wrong.")
    if whole_run is not None:
        whole_run = whole_run.with_result(PartSafety.of_verdict(verdict.run, verdict.as_json()))
        print(f"\nThis is one of several parts of a run. {whole_run.sentence()}")
    if sys.stdout.isatty():
        print(f"\n{_next_step(run)}", file=sys.stderr)


def _next_step(run: str | None) -> str:
    again = command(shlex.join(["paxos-lab", "diagram", *([run] if run else [])]))
    text = (
        f"This is Markdown. To see the pictures, save it with `{again} > slides.md`, and open "
        "that file in a viewer that draws Mermaid, such as GitHub or Marp."
    )
    return "\n".join(wrapped(text, text_width()))


def _find_run(paths: LabPaths, name: str | None) -> Path:
    path = Path(name) if name and Path(name).exists() else paths.logs / (name or "latest")
    if problem := read_problem(paths, path):
        raise LabError(problem)
    if name:
        if not path.exists():
            raise LabError(f"there is no run {name!r}; `paxos-lab runs` lists the runs")
        return path
    # A scenario on local processes leaves an idle live run, which the user does not mean.
    if (newer := newer_unfinished_run(path)) and not is_idle(newer):
        return newer
    if (latest := latest_run(path)).exists():
        return latest
    for kept in kept_runs(paths.logs)[:1]:
        return paths.logs / kept.run
    raise LabError("there is no run to draw yet; record one with `paxos-lab scenario basic`")
