"""``examples/tickets.py`` on real processes, driven by the commands of its guide."""

import os
import re
import shlex
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.support.multi.library_nodes import reserved_addresses

pytestmark = pytest.mark.needs("curl")

# The next sync fails, which must end the process.
BREAK_DISK = """
rm -r $data/n3
curl --silent --fail -X PUT 127.0.0.1:${ports[3]}/tickets/erin > /dev/null
ticket 1 erin
wait $(cat $data/n3.pid)
echo "exit $?"
grep -o -m 1 StorageFailed $data/n3.log
"""


def test_guide_prints_its_output_and_a_failed_node_ends_its_process(root, tmp_path):
    guide = (root / "docs/how-to/replicate-a-service.md").read_text(encoding="utf-8")
    _setup, *steps, clean_up = re.findall(r"(?s)```sh\n(.*?)```", guide)
    expected = "".join(re.findall(r"(?s)```text\n(.*?)```", guide))
    with reserved_addresses(6) as addresses:
        peers, ports = " ".join(addresses[:3]), [one.split(":")[1] for one in addresses[3:]]
        script = (
            "".join([f"ports=(none {' '.join(ports)})\n", *steps, BREAK_DISK, clean_up])
            .replace("python ", f"{shlex.quote(sys.executable)} ")
            .replace("serve $1", f"serve $1 --addresses {peers} --http-port 800$1")
            .replace("800$1", "${ports[$1]}")
        )
        with subprocess.Popen(
            ["bash", "-c", script],
            cwd=root,
            env={"PATH": os.environ["PATH"], "TMPDIR": str(tmp_path)},
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as shell:
            try:
                output, _ = shell.communicate(timeout=120)
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
    assert output == expected + "5\nexit 1\nStorageFailed\n"
