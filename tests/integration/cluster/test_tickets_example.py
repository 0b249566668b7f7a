"""``examples/tickets.py`` on real processes, driven by the commands of its guides."""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.support.library_scripts import SERVICE_GUIDE
from tests.support.multi.library_nodes import reserved_addresses
from tests.support.watchdog import marked

# A sync fails, which must end the process. Then the last node must report the lost majority.
AFTER_THE_GUIDE = """
await_health 1 200
curl --silent 127.0.0.1:${ports[1]}/status | grep -o '"votes": true, "connected": '
rm -r $data/n3
curl --silent --fail -X PUT 127.0.0.1:${ports[3]}/tickets/erin > /dev/null
ticket 1 erin
wait $(cat $data/n3.pid)
echo "exit $?"
grep -c '^error: ' $data/n3.log
crash 2
await_health 1 503
"""


@pytest.mark.needs("curl")
def test_guide_prints_its_output_and_a_failed_node_ends_its_process(root, tmp_path):
    """``tests/project/test_installation.py`` covers the guide's installation."""
    _install, *steps, stop = re.findall(r"(?s)```sh\n(.*?)```", SERVICE_GUIDE)
    expected = "".join(re.findall(r"(?s)```text\n(.*?)```", SERVICE_GUIDE))
    program = shlex.join([sys.executable, str(root / "examples/tickets.py")])
    with reserved_addresses(6) as addresses:
        peers, ports = " ".join(addresses[:3]), [address.split(":")[1] for address in addresses[3:]]
        script = "".join([f"ports=(none {' '.join(ports)})\n", *steps, AFTER_THE_GUIDE, stop])
        script = re.sub(
            r"\.py (run|rejoin) (\S+)",
            rf"\g<0> --addresses {peers} --http-port ${{ports[\2]}}",
            script,
        )
        script = script.replace("800$1", "${ports[$1]}")
        script = script.replace("python -c", f"{shlex.quote(sys.executable)} -c")
        shutil.copy(root / "examples/tickets.py", tmp_path)
        with subprocess.Popen(
            ["bash", "-c", script.replace("python tickets.py", program)],
            cwd=tmp_path,
            env=marked({"PATH": os.environ["PATH"]}),
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as shell:
            try:
                output, _ = shell.communicate(timeout=120)
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
    assert output == expected + '200\n"votes": true, "connected": \n5\nexit 1\n1\n503\n'


def test_repeated_blocks_of_the_guide_never_move_a_disk_into_another(tmp_path):
    blocks = [
        block for block in re.findall(r"(?s)```sh\n(.*?)```", SERVICE_GUIDE) if "mv " in block
    ]
    without_nodes = """
        data=.
        mkdir n2 && touch n2/first
        crash() { :; }; start() { :; }; ticket() { :; }; curl() { echo 200 503; }
        python() { [ $2 = rejoin ] && mkdir n2 && touch n2/second; }
    """
    script = "\n".join([without_nodes, *(block * 2 for block in blocks)])
    subprocess.run(["bash", "-c", script], cwd=tmp_path, timeout=60, check=True)
    files = {path.relative_to(tmp_path).as_posix() for path in tmp_path.glob("*/*")}
    assert files == {"n2.old/first", "n2/second"}


def test_refused_action_prints_one_line_that_names_the_right_action(root, tmp_path):
    data = tmp_path / "n1"

    def tickets(action, node="1"):
        command = [sys.executable, root / "examples/tickets.py", action, node, "--cluster", "c"]
        command += ["--data", data, "--addresses", *addresses]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert len(done.stderr.splitlines()) == done.returncode, done.stderr
        return done.stderr

    with reserved_addresses(3) as addresses:
        assert "the action `rejoin`" in tickets("run")
        assert not data.exists()
        assert tickets("create") == ""
        assert "use the action run" in tickets("rejoin")
        assert tickets("rejoin", node="2").startswith(f"error: {data}: ")
