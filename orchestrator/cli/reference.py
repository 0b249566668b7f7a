"""Generator of ``docs/reference/cli.md``, which ``make cli-docs`` runs."""

import inspect
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

import click

from orchestrator.cli.main import app
from orchestrator.cli.root_group import RootGroup, step_commands
from paxos.scenario import steps
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.shapes import Field
from paxos.scenario.shared_rows import Row, SharedRows

_INTRODUCTION: Final = """\
# Command line

<!-- `make cli-docs` generates this page from the help texts; do not edit it. -->

In a clone, `. .venv/bin/activate` puts `paxos-lab` on your path, and `make help-all` lists \
shortcuts. Every command takes `-h` or `--help`, and `paxos-lab --version` prints the version.

Slow work, such as a scenario or `check`, shows its progress beside a spinner on a terminal. In a \
pipe, standard error gets a line every five seconds instead. `scenario` and `check` omit those \
lines with `--json`, and `scenario` also with `--quiet`.

## Variables of `make`

`make` passes a variable such as `NODES=3` on as the option of the same name. If no given target \
uses a variable on its command line, `make` prints a warning and continues; called by another \
`make`, it omits the warning. A target fails instead if it would delete more than you asked for, or \
check something else:

| Target | Fails with |
|---|---|
| `clean` | `WORLD`, `PROTOCOL`, `NODE` |
| `demo`, `bench` | `CLASSES`, `VARIANT` |
| `scenario-NAME` | `SEEDS` |
| `scenarios` | `CLASSES`, `VARIANT`, `SEEDS` |
| `check` | `RUNS` |
| `fuzz` | `SEED`, in the simulator |
| `explore` | `CLASSES`; `NODES` or `DISK_FAULTS`, if the model does not have that bound |
| `variants` | `CLASSES` |

## Shared options

Each command lists the shared options that it takes.
"""

_STEPS: Final = """\
## Steps as commands

The commands in the following sections apply a [scenario step](scenario-format.md#steps) to a \
[running cluster](../how-to/run-a-cluster.md), and each links to its step. A step's required \
fields are the arguments, and its other fields are the options. All these commands also take \
`--world`, `--nodes` and `--json`. They differ from a scenario file as follows:

- Commas separate the nodes or kinds in an option, as in `--from n1,n2`. Spaces separate the \
groups of a partition: `partition n1,n2,n3 n4,n5`. Every node must be in a group.
- A message filter's name is optional: `drop 50 --to n2`, `hold --kinds accept`. The default is \
the first free one of `drop-1`, `drop-2` and so on, and `--json` prints it as `name`. A node, a \
kind of message or a number is refused as a name.
- `cut-one-way n1 n2` cuts from n1 to n2. `--from` or `--to` alone also gives a direction, and a \
cut without a direction is refused.
- Except in a message filter, `--instance` defaults to the current instance. \
`propose --instance new` starts the next one, or takes the run's first instance if that is \
still current and unused.
- Without arguments, `start`, `resume` and `heal` apply to all nodes or faults, and `release` \
to the only active `hold`.
- After `--background`, `await` prints the reply.
- `wait` takes patterns such as `value_learned node=n2`, or YAML as in a file. It [warns](scenario-format.md#warnings) about a pattern that cannot match, and refuses one that [tests nothing](scenario-format.md#checks-that-test-nothing).
- `cas --absent KEY VALUE` sets the key only if it does not exist.
- `restart` stops nodes and starts them again. With `-v`, it and `start` also print each node's \
incarnation.
- Write `--` before the arguments if one of them starts with a dash.
"""

_OUTPUT_FILES: Final = """\
## Output files

Before they start their work, `--save`, `--junit` and `--csv` check the file that they would write. \
They recognise it by its content, whatever its name.

| The path is | Result |
|---|---|
| New, an empty file, a pipe, or a device such as `/dev/stdout` | It is written. `reach` needs a \
name that ends in `.yaml` or `.yml` |
| A file of the kind that the option writes: a scenario with the fields `version`, `title` and \
`steps`, a JUnit report, or a table of grades from `try` \
| It is replaced, even if you wrote or edited it yourself |
| An input of the command, also through a link | It is kept, and the exit code is 2 |
| Any other file, such as a scenario without `version`, a program, a workbook or your own CSV file \
| It is kept, and the exit code is 2 |
"""

_EXIT_CODES: Final = """\
## Exit codes

| Command | 0 | 1 | 3 |
|---|---|---|---|
| `demo`, `scenario`, `scenarios`, `check` | Safety held and every expectation was met | \
A rule was violated, an expectation was not met, a step failed or timed out, or the checker found a logged step that the protocol code would not have taken | \
The log cannot show whether safety held |
| `broken` | Each scenario violated the expected rule first | At least one did not | |
| `explore` | Every property holds, and everything that must be reachable was reached | \
A property is violated, or something that must be reachable is not | \
The search stopped early and found no violation |
| `whatif` | Safe within the bounds | A violation is reachable or has already happened | \
Inconclusive |
| `reach` | The state can occur | It cannot | |
| `fuzz` | No seed failed | A seed failed | No seed chose a value, or a seed was not completely checked, or a Multi-Paxos variant only stalled |
| `fuzz` on real nodes | Safety held, and every node learned every instance (Multi-Paxos: answered and applied the last slot) | A rule was violated, an instance stayed undecided or unlearned, a Multi-Paxos node did not answer or catch up or garbled a message, a node exited by itself, or a fault could not be injected or healed | The log cannot show whether safety held, a step timed out, or no fault was injected |
| `variants`, `variant` | Each bug was caught, and correct Paxos was not flagged | Otherwise | |
| `try` | Every part that could be checked passed | \
A part failed. With several files or `--csv`: a file did not pass, for any reason | \
Time ran out, or a required part was not checked. With `--kv`, also: the store answered too \
little, or the search reached its limit, in a part other than `kv.elections` |
| `down` | The cluster has stopped. An unknown verdict gives 0 too, except as under 3 | \
A rule was violated (also in the saved events of a killed daemon), a fault could not be undone, \
a node departed from the protocol core, or an error in your classes stopped a node | \
The log could not be written, or [the daemon was killed](../how-to/run-a-cluster.md#the-daemon) \
and the verdict is unknown. The latter gives 0 if the run had no request or fault, or if `down` \
also ends a newer run |
| Live cluster commands | Done. For a proposal: a value was chosen, possibly another client's | \
The wait timed out, or a request or its comparison failed | \
The request got no answer, and may still take effect |

When `explore` searches several models, it returns the worst code: 1 before 3 before 0.

A series of scenarios continues after a timeout or a failed call to a node, and ends with its \
summary. A run counts as 2 if it could not start, or was aborted because a fault could not be undone \
or a node's log could not be collected. The series returns the worst code: 1 before 2 before 3 \
before 0. See [Slow machines](scenario-format.md#slow-machines).

| Code | Meaning for every command |
|---|---|
| 2 | Usage or environment error, explained on standard error. Also: a live cluster command was \
refused, the program under `try` did not start or exited, or paxos-lab itself crashed |
| 130 | Interrupted with Ctrl-C |
| 141 | Standard output was closed, as by `head` |

`make` turns every non-zero code into 2, and prints the original code in its error message. The \
node process has [its own exit codes](settings.md#exit-codes-of-a-node).
"""

_STEP_OPTIONS: Final = ("world", "nodes", "as_json")


def markdown() -> str:
    """Return the text of the page."""
    assert isinstance(app, RootGroup), "the root command must be a RootGroup group"
    root = click.Context(app, info_name="paxos-lab", **app.context_settings)
    sections = {
        title: {name: _load(root, name, command) for name, command in commands.items()}
        for title, commands in app.sections(root).items()
    }
    step_titles = [title for title in sections if sections[title].keys() <= step_commands().keys()]
    options = {
        name: _options(context)
        for title, contexts in sections.items()
        if title not in step_titles
        for name, context in contexts.items()
    }
    shared = SharedRows(options)
    blocks = [_INTRODUCTION, _table(shared.rows())]
    for title, contexts in sections.items():
        if title in step_titles:
            if title == step_titles[0]:
                blocks.append(_STEPS)
            blocks += [f"### {title}", _step_list(contexts)]
            continue
        blocks.append(f"## {title}")
        for name, context in contexts.items():
            blocks.append(f"### `{_usage(name, context)}`")
            blocks.extend(_paragraphs(context.command.help or ""))
            blocks.append(_table([row for row in options[name] if row not in shared]))
            if flags := [_flag(row) for row in options[name] if row in shared]:
                blocks.append(f"[Shared](#shared-options): {', '.join(flags)}.")
    blocks += [_OUTPUT_FILES, _EXIT_CODES]
    return "\n\n".join(block.strip() for block in blocks if block) + "\n"


def _load(root: click.Context, name: str, command: click.Command) -> click.Context:
    """Return a context for the command. A lazy command has parameters only in its context."""
    return command.make_context(name, [], parent=root, resilient_parsing=True)


def _anchor_of(action: str) -> str | None:
    """Return the anchor at which the scenario format describes an action, if it does."""
    verb = steps.VERBS.get(action)
    if verb is None:
        return action if action in MULTI_VERBS else None
    return "steps" if isinstance(verb.content, Field) else action


def _usage(name: str, context: click.Context) -> str:
    return " ".join([name, *context.command.collect_usage_pieces(context)[1:]])


def _step_list(contexts: Mapping[str, click.Context]) -> str:
    """List step commands with their flags, and link to the scenario format for their meaning."""
    items = []
    for name, context in contexts.items():
        usage = f"`{_usage(name, context)}`"
        if anchor := _anchor_of(name.replace("-", "_")):
            usage = f"[{usage}](scenario-format.md#{anchor})"
        flags = ", ".join(
            re.sub(r"--\S+ / --no-", "--[no-]", row[0]) for row in _options(context, _STEP_OPTIONS)
        )
        items.append(f"- {usage}: {flags}" if flags else f"- {usage}")
    return "\n".join(items)


def _paragraphs(help_text: str) -> Iterator[str]:
    """Convert a help text to Markdown, without its exit codes, which have their own section."""
    for paragraph in inspect.cleandoc(help_text).split("\n\n"):
        text = paragraph.removeprefix("\b\n")
        if text.startswith("Exit codes"):
            continue
        yield _inline(text) if text == paragraph else f"```text\n{text}\n```"


def _options(context: click.Context, omitted: Collection[str | None] = ()) -> list[Row]:
    rows: list[Row] = []
    for option in context.command.params:
        record = option.get_help_record(context)
        if isinstance(option, click.Option) and record and option.name not in omitted:
            variable = f" Environment variable: `{option.envvar}`." if option.envvar else ""
            usage = record[0].removesuffix(" RANGE")  # The meaning ends with the range.
            rows.append((f"`{usage}`", _inline(record[1]) + variable))
    return rows


def _flag(row: Row) -> str:
    """Return an option's first flag, without its value."""
    return re.split(r"[ ,]", row[0])[0].rstrip("`") + "`"


def _table(rows: Sequence[Row]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in rows]
    return "\n".join(["| Option | Meaning |", "|---|---|", *lines]) if rows else ""


def _inline(text: str) -> str:
    """Join the lines of a paragraph, and turn the paths of docs pages into links."""
    return re.sub(r"docs/([\w/-]+\.md)", r"[\1](../\1)", " ".join(text.split()))


if __name__ == "__main__":
    print(markdown(), end="")
