"""The guide to adding and removing nodes, run as pasted against ``examples/tickets.py``."""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.support.multi.library_nodes import reserved_addresses
from tests.support.thorough import THOROUGH
from tests.support.watchdog import marked

ZSH = pytest.param("zsh -f", marks=pytest.mark.needs("zsh"))
PORTS = [*range(8001, 8009), *range(9001, 9010)]

# An added node restarts with its ticket. Then a used number and a malformed address are refused.
BEFORE_THE_END = """
stop n8
start 8 --join-ticket $(cat $data/n8.join)
await_vote 8
curl --silent -X PUT --data 127.0.0.1:9001 127.0.0.1:8006/members/1 | cut -d : -f 1
curl --silent -X PUT --data nowhere -o /dev/null -w '%{http_code}\\n' 127.0.0.1:8006/members/9
"""


def with_addresses(script, addresses):
    """Replace the guide's ports with reserved ones."""
    ports = [address.split(":")[1] for address in addresses]
    cases = " ".join(f"{old}) echo {new};;" for old, new in zip(PORTS, ports, strict=True))
    script = script.replace('run "$@"', 'run "$@" --http-port 800$1 --addresses $founders')
    script = script.replace("$founders", " ".join(f"127.0.0.1:900{n}" for n in (1, 2, 3)))
    script = re.sub(r"\b[89]00\$?\d\b", r"$(port \g<0>)", script)
    return f"port() {{ case $1 in {cases} esac; }}\n{script}"


@pytest.mark.needs("curl")
@pytest.mark.parametrize("shell", ["bash", ZSH] if THOROUGH else ["bash"])
def test_guide_prints_its_output_when_each_block_is_pasted_twice(root, tmp_path, shell):
    guide = (root / "docs/how-to/operate-a-service.md").read_text(encoding="utf-8")
    *steps, stop = re.findall(r"(?s)```sh\n(.*?)```", guide)
    expected = "".join(text * 2 for text in re.findall(r"(?s)```text\n(.*?)```", guide))
    script = "".join([*(step * 2 for step in steps), BEFORE_THE_END, stop * 2])
    script = script.replace(". venv/bin/activate\n", "")
    program = shlex.join([sys.executable, "tickets.py"])
    shutil.copy(root / "examples/tickets.py", tmp_path)
    with (
        reserved_addresses(len(PORTS)) as addresses,
        subprocess.Popen(
            [
                *shell.split(),
                "-c",
                with_addresses(script, addresses).replace("python tickets.py", program),
            ],
            cwd=tmp_path,
            env=marked({"PATH": os.environ["PATH"]}),
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as process,
    ):
        try:
            output, _ = process.communicate(timeout=240)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    assert output == expected + "n8 votes\nfailed\n400\n"
    acknowledged = (tmp_path / "moving/acknowledged").read_text(encoding="utf-8")
    writing_nodes = set(re.findall(r"-(\d) ", acknowledged))
    assert writing_nodes >= set("12345")


@pytest.mark.parametrize(
    ("action", "ticket", "error"),
    [
        ("create", "c/3/n4-0000@127.0.0.1:9004", "needs no create"),
        ("run", "c/3/n5-0000@127.0.0.1:9005", "PUT /members/4"),
        ("run", "c/3/n4-0000@127.0.0.1:9004", "mistyped"),
    ],
)
def test_misused_join_ticket_is_refused_and_formats_nothing(root, tmp_path, action, ticket, error):
    command = [sys.executable, root / "examples/tickets.py", action, "4", "--join-ticket", ticket]
    command += ["--data", tmp_path / "n4"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode != 0
    assert error in done.stderr.splitlines()[-1]
    assert "Traceback" not in done.stderr
    assert not (tmp_path / "n4").exists()
