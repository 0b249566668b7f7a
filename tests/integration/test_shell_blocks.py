"""Each shell block of the docs works as pasted, into bash and into an interactive zsh."""

import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from textwrap import dedent

import pytest

from tests.support.paths import ROOT

PAGES = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("examples/skeletons/*/*.md")]
EXAMPLES = [*ROOT.glob("examples/*.py"), *ROOT.glob("examples/*.js")]
SHELLS = [
    pytest.param(["bash", "--norc"], marks=pytest.mark.needs("bash"), id="bash"),
    pytest.param(["zsh", "-f"], marks=pytest.mark.needs("zsh"), id="zsh"),
]

FENCED = re.compile(r"(?ms)^ *```(\w*)\n(.*?)^ *```$")
INDENTED = re.compile(r"(?m)(?:^    \S.*\n)+")
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""")
MISREAD = {
    "comment": r"(?:^|\s)#",
    # A star in a folder's name, as in lib/python3*/, is meant as a pattern.
    "pattern": r"(?<!\$)\?|\[(?!\[? )|\*(?!/)",
    "zsh expansion": r"\s=\w|\$\w+:[a-zA-Z]",
    "placeholder": r"<[\w-]+>|…|\s\.\.\.(?:\s|$)",
}
HISTORY_EXPANSION = re.compile(r"(?<!\$)![^\s=(]")
TAKES_THE_TERMINAL = (
    r"\b(?:make|paxos-lab) (?:web|logs)\b",
    r"\b(?:make|paxos-lab) clean\b(?!.*(?:FORCE=1|--force))",
    r"STEP=1|--step\b",
    r"compose\b.* (?:run\b|up\b(?!.* (?:-d|--detach)\b))",
    r"docker (?:run|exec)\b.* -t?it?\b",
    r"-m (?:http\.server|node serve)",
    r"^(?:ssh |sudo -v)",
)
"""Commands that read the terminal or run until Ctrl-C, and so keep the next line from running."""
NEEDS_THE_PATH = re.compile(r"(?:^|[;&|(]|\bdo|\bthen)\s*(?:paxos-lab|python|pip) ")


@dataclass
class Block:
    commands: list[str]
    text_before: str
    is_session: bool = False
    """A session shows each command with its output, so a reader copies one command at a time."""


def events_of(script):
    """Return the lines of a script, with continued lines joined."""
    return [line.strip() for line in script.replace("\\\n", " ").splitlines() if line.strip()]


def fenced_blocks(text):
    for fence in FENCED.finditer(text):
        language, content = fence.groups()
        events = events_of(content)
        if language in ("sh", "bash", "zsh", "shell"):
            yield Block(events, text[: fence.start()])
        elif language == "console":
            commands = [event.removeprefix("$ ") for event in events if event.startswith("$ ")]
            yield Block(commands, text[: fence.start()], is_session=True)


def blocks_of(path):
    text = path.read_text(encoding="utf-8")
    if not path.is_relative_to(ROOT / "examples"):
        return list(fenced_blocks(text))
    if path in EXAMPLES:
        header = re.match(r'(?s)""".*?"""|(?://[^\n]*\n)+', text)[0]
        text = re.sub(r"(?m)^// ?", "", header)
    return [Block(events_of(match[0]), text[: match.start()]) for match in INDENTED.finditer(text)]


def misread_commands(block):
    """Yield each command that a shell would not run as written, with the kind of problem."""
    for position, command in enumerate(block.commands, start=1):
        unquoted = QUOTED.sub("quoted", command)
        for kind, pattern in MISREAD.items():
            if re.search(pattern, unquoted):
                yield kind, command
        # Double quotes do not prevent history expansion.
        if HISTORY_EXPANSION.search(re.sub(r"'[^']*'", "", command)):
            yield "history expansion", command
        is_followed = position < len(block.commands) and not block.is_session
        if is_followed and any(re.search(pattern, unquoted) for pattern in TAKES_THE_TERMINAL):
            yield "must end its block", command


def commands_without_a_path(block):
    """Yield each command that needs an environment which the page has not activated yet."""
    text_before = block.text_before
    for command in block.commands:
        if NEEDS_THE_PATH.search(command) and "bin/activate" not in text_before:
            yield command
        text_before += command


@pytest.fixture(scope="module")
def blocks():
    """Every block of the project, with the name of its file."""
    return [
        (path.relative_to(ROOT).as_posix(), block)
        for path in sorted(PAGES + EXAMPLES)
        for block in blocks_of(path)
    ]


def test_blocks_of_each_kind_of_file_are_read(blocks):
    commands = {(name, command) for name, block in blocks for command in block.commands}
    assert commands >= {
        ("README.md", "make demo"),
        ("README.md", "make state RECORDS=n4"),
        ("examples/node.py", "pip install grpcio grpcio-tools"),
        ("examples/acceptor.js", "paxos-lab try -- node acceptor.js"),
        ("examples/skeletons/go/README.md", "go mod tidy"),
    }


def test_no_block_has_a_command_that_a_shell_misreads(blocks):
    """Put an explanation into the sentence before the block, and quote special characters."""
    assert [(name, *problem) for name, block in blocks for problem in misread_commands(block)] == []


def test_page_activates_the_environment_before_a_command_needs_it(blocks):
    """The manual's index says it once for all its pages. The examples also work without a clone."""
    for page in ("docs/index.md", "docs/how-to/install.md"):
        assert "bin/activate" in (ROOT / page).read_text(encoding="utf-8"), page
    assert [
        (name, command)
        for name, block in blocks
        if not name.startswith(("docs/", "examples/"))
        for command in commands_without_a_path(block)
    ] == []


@pytest.mark.parametrize(
    ("script", "kinds"),
    [
        ("make demo  # four scenarios", ["comment"]),
        ("pip install .[dask]", ["pattern"]),
        ("curl localhost/?key=1", ["pattern"]),
        ("grep -r --include=*.py x", ["pattern"]),
        ("docker run -v $volume:ro", ["zsh expansion"]),
        ("paxos-lab check <run>", ["placeholder"]),
        ('paxos-lab propose n1 "a!b"', ["history expansion"]),
        ("make web\nmake test", ["must end its block"]),
        ("make clean\nmake up", ["must end its block"]),
        ("make scenario-basic \\\n STEP=1\nmake down", ["must end its block"]),
        ("docker compose run --rm lab state\nls", ["must end its block"]),
        ("make clean FORCE=1\ndocker compose up -d\nmake web", []),
        ("pip install '.[dask]' 'a # b!c'\n[ -d lib/python3*/site ] & echo $! $?", []),
    ],
)
def test_check_reports_only_commands_that_are_misread(script, kinds):
    (block,) = fenced_blocks(f"```sh\n{script}\n```\n")
    assert [kind for kind, _ in misread_commands(block)] == kinds


def test_check_reports_only_commands_before_the_activation():
    page = """\
        ```sh
        .venv/bin/paxos-lab list
        paxos-lab up
        . .venv/bin/activate
        paxos-lab down
        ```
        """
    (block,) = fenced_blocks(dedent(page))
    assert list(commands_without_a_path(block)) == ["paxos-lab up"]


def run_shell(arguments, script, folder):
    return subprocess.run(
        arguments,
        input=script,
        cwd=folder,
        env={"PATH": os.environ["PATH"], "HOME": str(folder)},
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        # An interactive shell would otherwise take over the terminal of the test run.
        start_new_session=True,
        timeout=60,
        check=False,
    )


@pytest.mark.parametrize("shell", SHELLS)
def test_shell_parses_every_block(shell, blocks, tmp_path):
    for name, block in blocks:
        parsed = run_shell([*shell, "-n"], "\n".join(block.commands), tmp_path)
        assert (parsed.returncode, parsed.stderr) == (0, ""), (name, block.commands)


@pytest.mark.parametrize("shell", SHELLS)
def test_interactive_shell_passes_on_the_words_of_each_simple_command(shell, blocks, tmp_path):
    """The commands do not run: each becomes the arguments of ``printf``."""
    commands = [
        command
        for _, block in blocks
        for command in block.commands
        if not re.search(r"[$`;&|<>(){}~]|\*/", re.sub(r"'[^']*'", "", command))
    ]
    assert len(commands) > 200
    script = "".join(f"printf '[%s]' {command}\necho\n" for command in commands)
    printed = run_shell([*shell, "-i"], script, tmp_path).stdout
    assert printed.splitlines() == [
        "".join(f"[{word}]" for word in shlex.split(command, comments=True)) for command in commands
    ]
